//! The buttons that unfold one panel, or all of them.

use leptos::prelude::*;
use model::Command;
use model::state::folds::{Part, Unfolded};
use shell::host::send;
use shell::signals::signals;
use shell::{browser, layout};

use super::widgets::{act, pressed, text};

/// The button *More* or *Less* of a panel. `title` says what it adds.
#[component]
pub(crate) fn FoldButton(part: Part, title: &'static str) -> impl IntoView {
    let toggle = act(move || {
        let before = signals().unfolded.get_untracked();
        choose(before.with(part, !before.has(part)));
    });
    view! {
        <button
            class="fold-button"
            data-fold=part.name()
            title=title
            aria-expanded=text(move |model| pressed(model.is_unfolded(part)))
            on:click=toggle
        >
            {text(move |model| if model.is_unfolded(part) { "Less" } else { "More" }.to_owned())}
        </button>
    }
}

/// The button that unfolds everything, or folds it again.
#[component]
pub(crate) fn WorkbenchButton() -> impl IntoView {
    let is_on = || signals().unfolded.get() == Unfolded::ALL;
    view! {
        <button
            class="layout-button"
            data-do="layout"
            title="Show every panel and control"
            aria-pressed=text(move |_| pressed(is_on()))
            on:click=act(move || choose(if untrack(is_on) { Unfolded::default() } else { Unfolded::ALL }))
        >
            "Workbench"
        </button>
    }
}

fn choose(unfolded: Unfolded) {
    layout::remember(unfolded);
    send(Command::SetUnfolded(unfolded));
}

/// Unfolds the timeline and scrolls to it, because an answer is drawn there.
pub fn reveal_timeline() {
    send(Command::Unfold(Part::Timeline));
    if let Some(timeline) = browser::find(".timeline") {
        timeline.scroll_into_view_with_bool(false);
    }
}
