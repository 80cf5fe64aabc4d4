//! Shows a real heartbeat slowly while the cluster is at rest, and how it refills the timers.
//!
//! The style sheet moves the dots and the arcs, so the page draws no frames for them.

use leptos::prelude::*;
use model::state::ring::resting::{Arrival, Beat};
use shell::browser;
use shell::host::model;

use super::geometry::{DRAWN_MAX, centre_of, node_radius};
use crate::common::canvas;
use crate::common::widgets::{Item, flag, item, list};

/// The time from one shown heartbeat to the next, in wall milliseconds.
const PAUSE_MS: i32 = 1_200;

/// The layer with the dots and the arcs.
#[component]
pub(crate) fn RestingBeat() -> impl IntoView {
    let beat = RwSignal::new(None);
    show_next(beat);
    let parts = list(Box::new(move || {
        beat.with(|beat| {
            beat.iter().flat_map(|beat| beat.arrivals.iter().map(|arrival| message(beat, *arrival))).collect()
        })
    }));
    view! {
        <div class="beat" aria-hidden="true" hidden=flag(|model| !model.is_at_rest())>
            {parts}
        </div>
    }
}

fn show_next(shown: RwSignal<Option<Beat>>) {
    let model = model();
    let beat = model.resting_beat().filter(|_| model.shown().nodes().count() <= DRAWN_MAX);
    drop(model);
    if shown.with_untracked(|shown| shown.as_ref().map(|it| it.sent)) != beat.as_ref().map(|it| it.sent) {
        shown.set(beat);
    }
    browser::after(PAUSE_MS, move || show_next(shown));
}

fn message(beat: &Beat, Arrival { to, took, spent }: Arrival) -> Item {
    let count = model().shown().nodes().count();
    let ((x0, y0), (x1, y1)) = (centre_of(beat.leader, count), centre_of(to, count));
    // The way leads from arc to arc.
    let edge = 1.3 * node_radius(count) / js_sys::Math::hypot(x1 - x0, y1 - y0);
    let (across, down) = (x1 - x0, y1 - y0);
    let style = format!(
        "--c:{};--node:{:.3};--x:{x1:.4};--y:{y1:.4};--across:{across:.4};--down:{down:.4};--edge:{edge:.3};--took:{took:.2};--spent:{spent:.2}",
        canvas::term_variable(beat.term),
        2.0 * node_radius(count),
    );
    item(format!("{} {}", beat.sent.0, to.0), move || {
        view! {
            <div prop:style=style>
                <i></i>
                <u></u>
            </div>
        }
    })
}
