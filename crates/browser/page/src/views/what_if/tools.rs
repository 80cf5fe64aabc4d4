//! The tools below the offers of *What if…*. The stage folds them.

use leptos::prelude::*;
use page_protocol::{LIVE, Request};
use raft_core::NodeId;

use super::alterations;
use super::decision::WhenDecided;
use super::future::AskTheFuture;
use crate::shell::host::{model, send};
use crate::shell::signals::signals;
use crate::state::folds::Part;
use crate::state::inside::selection::Selection;
use crate::state::panel::Panel;
use crate::views::common::folding;
use crate::views::common::widgets::{self, Flag, act, panel_flag, panel_text};

/// All four tools.
#[component]
pub(super) fn Tools() -> impl IntoView {
    let is_open: Flag = Box::new(|| signals().unfolded.get().has(Part::Tools));
    let alter = act(|| {
        alterations::open(match signals().selected.get_untracked() {
            Selection::Node(id) => id,
            _ => NodeId::NOBODY,
        })
    });
    view! {
        <details class="what-if-tools" open=is_open>
            <summary>"More tools"</summary>
            <div class="future-acts">
                <button data-do="alter-run" aria-haspopup="dialog" on:click=alter>"Alter the run"</button>
                <WithAndWithout />
            </div>
            <AskTheFuture />
            <WhenDecided />
        </details>
    }
}

/// Reports whether the shown run is compared with its twin. The only other comparison is with the run that it branched from.
fn shows_twin(panel: &Panel) -> bool {
    let parent = panel
        .shown()
        .and_then(|run| run.branched_from)
        .map_or(LIVE, |(parent, _)| parent);
    panel
        .comparison
        .as_ref()
        .is_some_and(|comparison| comparison.run != parent)
}

/// The button that repeats an ablated run with all rules. A second click closes the comparison.
#[component]
fn WithAndWithout() -> impl IntoView {
    let compare = act(|| {
        folding::reveal_timeline();
        let closes = shows_twin(model().panel());
        send(if closes {
            Request::Compare(None)
        } else {
            Request::WithAndWithout
        });
    });
    view! {
        <button data-do="with-and-without" hidden=panel_flag(|panel| panel.ablation.label.is_none())
            aria-pressed=panel_text(|panel| widgets::pressed(shows_twin(panel)))
            title="Run the same schedule with all rules, and show both runs on the timeline" on:click=compare>"With and without"</button>
    }
}
