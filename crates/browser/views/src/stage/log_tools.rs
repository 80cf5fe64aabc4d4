//! What the unfolded table of the logs adds: a way to earlier entries, and what the leader knows of each follower.

use leptos::prelude::*;
use model::Command;
use model::state::folds::Part;
use model::state::questions;
use model::state::stage::log_table::span;
use raft_core::{LogIndex, NodeId};
use shell::host::{model, send};
use shell::lesson::SNAPSHOT_SITUATION;
use web_sys::{Event, WheelEvent};

use crate::common::folding::FoldButton;
use crate::common::log_terms::TermsButton;
use crate::common::screen::Source;
use crate::common::widgets::{self, act, flag, text};
use crate::later::{self, Place};

/// How far a wheel moves for one entry, in pixels.
const WHEEL_PX: f64 = 30.0;

/// The last index that the table shows, unless it follows the newest entries.
#[derive(Clone, Copy, Default)]
pub(super) struct Scroll {
    until: RwSignal<Option<LogIndex>>,
    /// How far the wheel has moved since the last whole entry, in pixels.
    rest_px: RwSignal<f64>,
}

impl Scroll {
    /// Returns the last index to show. A snapshot may have replaced the chosen one.
    pub(super) fn until(self) -> LogIndex {
        let (first, last) = span(model().shown());
        self.until.get().map_or(last, |until| until.max(first).min(last))
    }

    /// Reports whether the table shows earlier entries.
    pub(super) fn has_left_end(self) -> bool {
        self.until.read().is_some()
    }

    /// Shows the entries up to this one.
    pub(super) fn go_to(self, index: LogIndex) {
        self.until.set((index < span(model().shown()).1).then_some(index));
    }

    /// Returns to the newest entries.
    pub(super) fn follow_newest(self) {
        self.until.set(None);
    }

    /// Follows a wheel that turns sideways, or with Shift.
    pub(super) fn turn(self, event: &WheelEvent) {
        let is_sideways = event.delta_x().abs() > event.delta_y().abs();
        if model().is_unfolded(Part::Logs) && (is_sideways || event.shift_key()) {
            event.prevent_default();
            let px = self.rest_px.get_untracked() + if is_sideways { event.delta_x() } else { event.delta_y() };
            self.rest_px.set(px % WHEEL_PX);
            self.go_to(LogIndex(untrack(|| self.until()).0.saturating_add_signed((px / WHEEL_PX) as i64)));
        }
    }
}

/// Returns the buttons in the head of the table.
pub(super) fn buttons() -> AnyView {
    view! {
        <div class="log-tools">
            {later::slot(Place::LogTools)}
            <button
                data-do="see-snapshot"
                title="Watch a leader send a snapshot, in a simulated run"
                on:click=act(|| send(Command::OpenNamedLesson(SNAPSHOT_SITUATION.to_owned())))
            >
                "Snapshot…"
            </button> <TermsButton />
        </div>
        <FoldButton part=Part::Logs title="Indexes, match, next, and all entries" />
    }
    .into_any()
}

/// Returns the slider that goes through the logs.
pub(super) fn slider(scroll: Scroll) -> AnyView {
    let choose = widgets::on(move |event: Event| {
        event_target_value(&event).parse().into_iter().for_each(|index| scroll.go_to(LogIndex(index)))
    });
    let input = NodeRef::<leptos::html::Input>::new();
    let place = Memo::new(move |_| Source::Page.read(|screen| (span(screen.cluster), scroll.until())));
    // A slider cuts its value to its bounds, so these come first.
    Effect::new(move || {
        if let (Some(input), ((first, last), until)) = (input.get(), place.get()) {
            input.set_min(&first.to_string());
            input.set_max(&last.to_string());
            input.set_value(&until.to_string());
        }
    });
    view! {
        <div class="log-slider">
            <input
                type="range"
                node_ref=input
                aria-label="Entries of the logs"
                aria-valuetext=text(move |_| format!("up to entry {}", place.get().1))
                on:input=choose
            />
            <button disabled=flag(move |_| !scroll.has_left_end()) on:click=act(move || scroll.follow_newest())>
                "latest"
            </button>
        </div>
    }
    .into_any()
}

/// Returns `matchIndex` and `nextIndex` of a follower.
pub(super) fn progress(id: NodeId) -> AnyView {
    let value = move |position: usize| {
        text(move |model| {
            let cluster = model.shown();
            let known = cluster
                .leader()
                .and_then(|leader| leader.status.as_ref()?.progress.iter().find(|known| known.id == id));
            known.map(|known| [known.match_index, known.next_index][position].to_string()).unwrap_or_default()
        })
    };
    view! {
        <span class="progress" data-why=questions::of_next_index(None, id)>
            <span title="matchIndex: the last entry that this node has confirmed">{value(0)}</span>
            <span title="nextIndex: the next entry that the leader sends to this node">{value(1)}</span>
        </span>
    }
    .into_any()
}
