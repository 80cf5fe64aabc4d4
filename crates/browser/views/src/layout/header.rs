//! The top line: the state of the cluster, the verdict, and warnings about this computer or browser.

use leptos::prelude::*;
use model::state::folds::Part;
use model::{Command, Model};
use node::protocol::Storage;
use shell::host::{model, send, settings_with};
use story::cluster::Node;

use super::frame::has_no_timeline;
use crate::common::dialog;
use crate::common::screen::Source;
use crate::common::widgets::{act, flag, text};
use crate::later::{self, Place};
use crate::rules::AblatedPill;
use crate::rules::verdict::VerdictPills;
use crate::settings;
use crate::settings::theme::ThemeButton;
use crate::stage::Headline;
use crate::timeline::mode::ModePill;

/// The whole line.
#[component]
pub(crate) fn Header() -> impl IntoView {
    view! {
        <Headline source=Source::Page />
        {has_no_timeline().then(|| view! { <ModePill /> }.into_any())}
        <div class="verdicts" data-why="verdict">
            <VerdictPills />
        </div>
        <AblatedPill />
        <Circumstances />
        {later::slot(Place::TopLine)}
        <button class="gear" on:click=act(|| dialog::open(dialog::SETTINGS))>
            "Settings"
        </button>
        <ThemeButton />
        <button
            class="help-button"
            aria-label="Help"
            title="All marks and keys (?)"
            on:click=act(|| dialog::open(dialog::KEYS))
        >
            "?"
        </button>
    }
}

/// Badges about this computer, browser or cluster. None is visible if all is well.
#[component]
fn Circumstances() -> impl IntoView {
    let slot = model().home().slot;
    let is_forgetful = |model: &Model| model.shown().are_processes() && model.shown().nodes().any(Node::is_in_memory);
    // The folded page says it only before the first action.
    let why_in_tab = |model: &Model| {
        let is_due = !model.shows_past() && (!model.has_person_acted() || model.is_unfolded(Part::Tools));
        model.shown().nodes().find_map(|node| match &node.storage {
            Some(Storage::Tab { why }) if is_due => Some(why.clone()),
            _ => None,
        })
    };
    view! {
        <div class="circumstances">
            <span
                class="pill storage"
                hidden=flag(move |model| why_in_tab(model).is_none())
                title=text(move |model| why_in_tab(model).unwrap_or_default())
            >
                "in memory: a reload starts afresh"
            </span>
            <span
                class="pill warn storage"
                hidden=flag(move |model| !is_forgetful(model))
                title="This is set in cluster.toml"
            >
                "logs in memory: a crash erases them"
            </span>
            <span
                class="pill processes"
                hidden=flag(|model| !model.shown().are_processes())
                title="Each node is a server process. A click kills it, like kill -9."
            >
                "real processes"
            </span>
            <span class="pill" hidden=slot == 0 data-word="tab-cluster">
                {format!("this tab: cluster {}", slot + 1)}
            </span>
            <button
                class="pill warn"
                title="The timers do not fit the delays of the links"
                hidden=flag(|model| !settings::are_timers_too_short(model))
                on:click=act(settings::open_at_timers)
            >
                "timers too short"
            </button>
            <span class="pill warn busy" role="status" hidden=flag(|model| model.too_busy().is_none())>
                <span class="sr-only">
                    {text(|model| model.too_busy().map(|busy| format!("{busy} ")).unwrap_or_default())}
                </span>
                <button
                    title=text(|model| model.too_busy().map(|busy| busy.to_string()).unwrap_or_default())
                    on:click=act(|| {
                        if let Some(busy) = model().too_busy() {
                            send(Command::ChangeSettings(settings_with(|settings| settings.rate = busy.speed)))
                        }
                    })
                >
                    {text(|model| {
                        model
                            .too_busy()
                            .map(|busy| format!("Too busy: slow to {} %", (busy.speed * 1e3).round() / 10.0))
                            .unwrap_or_default()
                    })}
                </button>
            </span>
        </div>
    }
}
