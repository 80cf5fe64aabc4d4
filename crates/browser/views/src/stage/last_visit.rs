//! Says that the items of the queue are from an earlier visit, and offers to start over.

use ftqueue::Command;
use leptos::prelude::*;
use model::Model;
use page_protocol::LIVE;
use raft_core::{Entry, Payload};
use shell::sharing::link;
use story::cluster::Node;

use super::headline::{is_first_screen, slow_start};
use crate::common::dialog::{self, START_OVER};
use crate::common::screen::Source;
use crate::common::widgets::{act, flag, text};

/// The note and its button. Both go with a person's first action.
#[component]
pub(super) fn LastVisit() -> impl IntoView {
    let is_shown = |model: &Model| {
        let has_items = || Source::Page.peek(|screen| screen.queue().is_some_and(|queue| queue.size > 0));
        model.has_only_earlier_items() && is_first_screen(model) && (has_items() || slow_start(model).is_some())
    };
    let note = text(|model| match slow_start(model) {
        Some(_) => "The logs are from your last visit. The queue returns with a leader.".to_owned(),
        None => "The items in the queue are from your last visit.".to_owned(),
    });
    // The logs would else look as if the reload had undone their commits.
    let awaits_commit = |model: &Model| {
        let has_item = |entry: &Entry<Command>| matches!(entry.payload, Payload::Command(Command::Write { .. }));
        let is_old = |node: &Node| node.last_committed() == node.snapshot_index && node.log.iter().any(has_item);
        let is_first = || model.shown_place().is_none_or(|place| place.episode == 1);
        let has_restarted = || {
            let knows_no_commit = |node: &Node| node.last_committed() == node.snapshot_index;
            model.shown_run() == LIVE || (link().is_some() && model.shown().nodes().all(knows_no_commit))
        };
        model.shows_past() && is_first() && has_restarted() && model.shown().nodes().any(is_old)
    };
    view! {
        <p class="old-entries" hidden=flag(move |model| !awaits_commit(model))>
            "After a restart, a node does not know which entries are committed. The leader tells it."
        </p>
        <p class="last-visit" hidden=flag(move |model| !is_shown(model))>
            <span>{note}</span>
            <button data-do="start-over" on:click=act(|| dialog::open(START_OVER))>
                "Start over"
            </button>
        </p>
    }
}
