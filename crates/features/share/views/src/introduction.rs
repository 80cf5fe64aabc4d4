//! When a person opens a shared link, one line says what FTQueue is. At the end of the run, it suggests something to
//! try.

use leptos::prelude::*;
use model::{Command, LinkKind, Model};
use page_protocol::LIVE;
use shell::host::send;
use views::common::widgets::{act, flag};

/// The one line that says what a link has opened.
#[component]
pub fn IntroductionLine() -> impl IntoView {
    view! {
        <p class="introduction-line" hidden=flag(|model| model.shared_run().is_none())>
            "FTQueue shows Raft: how computers agree on one queue, even when some fail."
        </p>
    }
}

/// The line, with something to try at the end of the run, and with the way back from the reader's own cluster.
#[component]
pub(crate) fn Introduction() -> impl IntoView {
    let is_away = |model: &Model| model.shown_run() == LIVE && model.has_shared_run();
    view! {
        <div class="introduction" hidden=flag(|model| model.shared_run().is_none())>
            <IntroductionLine />
            <div>
                <b hidden=flag(|model| !is_readers_turn(model))>"Your turn: click a node to crash or start it."</b>
                <button
                    data-do="back-to-shared"
                    hidden=flag(move |model| !is_away(model))
                    on:click=act(|| send(Command::ShowSharedRun))
                >
                    "Back to the shared run"
                </button>
            </div>
            <button
                data-do="hide-introduction"
                aria-label="Hide the introduction"
                on:click=act(|| send(Command::ForgetSharedRun))
            >
                "✕"
            </button>
        </div>
    }
}

/// Reports whether the page shows the run of the link or a branch of it, and has nothing more of it to play.
fn is_readers_turn(model: &Model) -> bool {
    model.shared_run().is_some_and(|shared| {
        let is_shown = shared.start.is_some_and(|(run, _)| run == model.shown_run());
        (is_shown && shared.kind != LinkKind::Episode) || (model.shown_run() != LIVE && model.shows_other_end())
    })
}
