//! The button that opens the sheet.

use leptos::prelude::*;
use model::state::inside::selection::SideTab;
use shell::signals::signals;
use views::common::widgets::{act, pressed, text};
use views::rules::open;

/// The button in the top line.
#[component]
pub(crate) fn RulesButton() -> impl IntoView {
    let is_open = || signals().side_tab.get() == SideTab::Rules;
    let toggle = act(move || if untrack(is_open) { open::close() } else { open::rows(None) });
    view! {
        <button
            data-do="rules"
            aria-controls="rules"
            aria-expanded=text(move |_| pressed(is_open()))
            title="Change a rule of Raft, and find out what happens"
            on:click=toggle
        >
            "Rules"
        </button>
    }
}
