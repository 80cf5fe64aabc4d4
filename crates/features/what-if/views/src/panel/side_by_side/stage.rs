//! The stage of one side of a what-if.

use leptos::html::Canvas;
use leptos::prelude::*;
use raft_core::{Duration, Instant};
use story::message_words::{Meaning, meaning};
use views::common::screen::{OnFrame, Slide, Source};
use views::queue::queue_box::QueueBox;
use views::ring::picture::Picture;
use views::ring::{painter, ring_buttons};
use views::stage::{Counts, Headline, LogTable, Walls, You};

/// Returns the stage. `motion` says how far the messages have moved to their places, from 0 to 1.
pub(super) fn stage(slide: RwSignal<Slide>, on_frame: OnFrame, motion: impl Fn() -> f64 + 'static) -> AnyView {
    let source = Source::Side(slide, on_frame);
    let canvas = NodeRef::<Canvas>::new();
    source.on_frame(Box::new(move || {
        if let Some(canvas) = canvas.get() {
            slide.with(|slide| painter::paint(&canvas, &picture(slide, motion())));
        }
    }));
    let count = Memo::new(move |_| slide.read().cluster.nodes().count());
    view! {
        <div class="pair-stage">
            <div class="pair-state">
                <Headline source />
                <QueueBox source />
            </div>
            <div class="pair-ring" inert>
                <div class="ring-space">
                    <div class="ring-stage">
                        <canvas node_ref=canvas aria-hidden="true"></canvas>
                        <Walls source />
                        {move || ring_buttons(source, count.get())}
                        <You source />
                        <Counts source />
                    </div>
                </div>
            </div>
            <LogTable source />
        </div>
    }
    .into_any()
}

fn picture(slide: &Slide, motion: f64) -> Picture<'_> {
    let cluster = &slide.cluster;
    let now = slide.still.shown.at;
    // A message that has just left would cover its sender, so the newest one goes halfway.
    let worded = cluster
        .flights
        .arriving(now)
        .filter(|flight| flight.ends != Instant::NEVER && matches!(meaning(flight, cluster, None), Meaning::Says(_)));
    let halfway = worded
        .max_by_key(|flight| flight.sent)
        .map_or(now, |flight| flight.sent + Duration(flight.ends.since(flight.sent).0 / 2));
    let drawn = now + Duration((halfway.since(now).0 as f64 * motion) as u64);
    Picture {
        cluster,
        now,
        flying: drawn,
        is_calm: slide.is_calm,
        timeout_max: slide.still.timeout_max,
        read_since: None,
        hides_timers: false,
        hides_pre_votes: true,
        unusual_links: Vec::new(),
        lit: None,
        actor: None,
    }
}
