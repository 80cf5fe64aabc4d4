//! Says that the items of the queue are from an earlier visit, and offers to start over.

use leptos::prelude::*;

use super::headline::{is_first_screen, slow_start};
use crate::control::app::App;
use crate::views::dialog::{self, START_OVER};
use crate::views::queue_box::with_queue;
use crate::views::widgets::{act, flag, text};

/// The note and its button. Both go with a person's first action.
#[component]
pub(super) fn LastVisit() -> impl IntoView {
    let is_shown = |app: &App| {
        let has_items = || with_queue(app, |queue| queue.is_some_and(|queue| queue.size > 0));
        app.has_only_earlier_items() && is_first_screen(app) && (has_items() || slow_start(app).is_some())
    };
    let note = text(|app| match slow_start(app) {
        Some(_) => "The logs are from your last visit. The queue returns with a leader.".to_owned(),
        None => "The items in the queue are from your last visit.".to_owned(),
    });
    view! {
        <p class="last-visit" hidden=flag(move |app| !is_shown(app))>
            <span>{note}</span>
            <button data-do="start-over" on:click=act(|| dialog::open(START_OVER))>"Start over"</button>
        </p>
    }
}
