//! Shows which time the page displays (the present, a past instant or a branch), with a button to leave it.

use leptos::prelude::*;
use page_protocol::{LIVE, Request};

use crate::control::app::{App, app};
use crate::control::browser;
use crate::control::language::translated;
use crate::state::glossary::words;
use crate::state::panel::is_own_name;
use crate::state::stage::player::Command;
use crate::views::common::widgets::{act, clock, flag, text};

/// The left half says what is shown, the right half is the button.
#[component]
pub(crate) fn ModePill() -> impl IntoView {
    /// Returns the style and the text for what is shown.
    fn mode(app: &App) -> (&'static str, String) {
        match &app.shown().moment {
            None if app.signals.stopped.get() => ("stopped", "Stopped".to_owned()),
            None => ("live", "Live".to_owned()),
            Some(moment) if moment.run == LIVE => {
                ("past", format!("Past, {}", clock(moment.at).replace(' ', "\u{a0}")))
            }
            Some(moment) => ("branch", moment.name.clone()),
        }
    }
    let leave = act(|| {
        let app = app();
        if !app.shows_past() {
            return app.request(Request::Step { later: false });
        }
        app.command(Command::ShowPresent);
    });
    app().on_frame(name_document);
    view! {
        <div class=text(|app| format!("mode {}", mode(app).0)) role="group" aria-label="Time that is shown">
            <span data-own-text=flag(|app| matches!(mode(app), ("branch", name) if is_own_name(&name)))
                data-word=text(|app| words::mode(&app.shown()).to_owned()) title=text(|app| mode(app).1)>{text(|app| mode(app).1)}</span>
            <button data-do=text(|app| if app.shows_past() { "now" } else { "rewind" }.to_owned())
                title=text(|app| if app.shows_past() { "Show the present (End)" } else { "Show the latest event; the cluster keeps running" }.to_owned())
                on:click=leave>
                <span aria-hidden="true">{text(|app| if app.shows_past() { "⇥ " } else { "⇤ " }.to_owned())}</span>
                {text(|app| if app.shows_past() { "Back to live" } else { "Rewind" }.to_owned())}
            </button>
        </div>
    }
}

/// Names the shown run and the cluster in the title of the browser's tab, unless it is the live run of the first cluster.
fn name_document() {
    let app = app();
    let run = app
        .shown()
        .moment
        .as_ref()
        .filter(|moment| moment.run != LIVE)
        .map(|moment| {
            if is_own_name(&moment.name) {
                moment.name.clone()
            } else {
                translated(&moment.name)
            }
        });
    let cluster = (app.slot.slot > 0).then(|| translated(&format!("cluster {}", app.slot.slot + 1)));
    let beside = app.slot.beside.as_ref().map(|(name, _)| name.clone());
    let parts = run.into_iter().chain(beside.or(cluster)).chain(["FTQueue".to_owned()]);
    let title = parts.collect::<Vec<String>>().join(" · ");
    if browser::document().title() != title {
        browser::document().set_title(&title);
    }
}
