//! Shows which time the page displays (the present, a past instant or a branch), with a button to leave it.

use leptos::prelude::*;
use model::Model;
use model::player::PlayerCommand;
use model::state::glossary::words;
use model::state::panel::is_own_name;
use page_protocol::{LIVE, Request};
use shell::host::{model, send};
use shell::language::translated;
use shell::signals::signals;
use shell::{browser, frames};

use crate::common::widgets::{act, clock, flag, text};

/// The left half says what is shown, the right half is the button.
#[component]
pub(crate) fn ModePill() -> impl IntoView {
    /// Returns the style and the text for what is shown.
    fn mode(model: &Model) -> (&'static str, String) {
        match &model.shown().moment {
            None if signals().stopped.get() => ("stopped", "Stopped".to_owned()),
            None => ("live", "Live".to_owned()),
            Some(moment) if moment.run == LIVE => {
                ("past", format!("Past, {}", clock(moment.at).replace(' ', "\u{a0}")))
            }
            Some(moment) => ("branch", moment.name.clone()),
        }
    }
    let leave = act(|| {
        let model = model();
        if !model.shows_past() {
            return send(Request::Step { later: false });
        }
        send(PlayerCommand::ShowPresent);
    });
    frames::on_frame(name_document);
    view! {
        <div class=text(|model| format!("mode {}", mode(model).0)) role="group" aria-label="Time that is shown">
            <span
                data-own-text=flag(|model| matches!(mode(model), ("branch", name) if is_own_name(&name)))
                data-word=text(|model| words::mode(model.shown()).to_owned())
                title=text(|model| mode(model).1)
            >
                {text(|model| mode(model).1)}
            </span>
            <button
                data-do=text(|model| if model.shows_past() { "now" } else { "rewind" }.to_owned())
                title=text(|model| {
                    if model.shows_past() {
                        "Show the present (End)"
                    } else {
                        "Show the latest event; the cluster keeps running"
                    }
                        .to_owned()
                })
                on:click=leave
            >
                <span aria-hidden="true">
                    {text(|model| if model.shows_past() { "⇥ " } else { "⇤ " }.to_owned())}
                </span>
                {text(|model| if model.shows_past() { "Back to live" } else { "Rewind" }.to_owned())}
            </button>
        </div>
    }
}

/// Names the shown run and the cluster in the title of the browser's tab, unless it is the live run of the first cluster.
fn name_document() {
    let model = model();
    let run = model
        .shown()
        .moment
        .as_ref()
        .filter(|moment| moment.run != LIVE)
        .map(|moment| if is_own_name(&moment.name) { moment.name.clone() } else { translated(&moment.name) });
    let cluster = (model.home().slot > 0).then(|| translated(&format!("cluster {}", model.home().slot + 1)));
    let beside = model.home().beside.as_ref().map(|(name, _)| name.clone());
    let parts = run.into_iter().chain(beside.or(cluster)).chain(["FTQueue".to_owned()]);
    let title = parts.collect::<Vec<String>>().join(" · ");
    if browser::document().title() != title {
        browser::document().set_title(&title);
    }
}
