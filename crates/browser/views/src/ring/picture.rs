//! Everything that the canvas of a ring shows in one frame.

use std::cell::Cell;

use leptos::prelude::*;
use model::Model;
use page_protocol::StagePart;
use raft_core::{Duration, Instant, NodeId};
use shell::signals::signals;
use story::cluster::Cluster;
use story::flights::Flight;

/// Messages are drawn this much later than they fly, in wall milliseconds, because the reports of their senders need
/// time to arrive.
const LAG_MS: f64 = 40.0;

thread_local! {
    /// The instant whose messages the page has drawn last.
    pub(super) static DRAWN: Cell<Instant> = const { Cell::new(Instant(0)) };
}

/// An instant, and how to draw it.
pub struct Picture<'a> {
    /// The nodes and their messages.
    pub cluster: &'a Cluster,
    /// The instant of the timers.
    pub now: Instant,
    /// The instant of the messages.
    pub flying: Instant,
    /// Whether it leaves out messages and timers.
    pub is_calm: bool,
    /// The longest election timeout.
    pub timeout_max: Duration,
    /// When a read began, if one waits.
    pub read_since: Option<Instant>,
    /// The message of the cause that a person visits, with its words.
    pub lit: Option<&'a (Flight, String)>,
    /// The node that the sentence is about.
    pub actor: Option<NodeId>,
    /// Whether it leaves out the arcs of the timers.
    pub hides_timers: bool,
    /// Whether a pre-vote that succeeds has no words.
    pub hides_pre_votes: bool,
    /// The directions of links with another delay or loss than most.
    pub unusual_links: Vec<(NodeId, NodeId)>,
}

/// Calls `paint` with the picture of the page's next frame.
pub(super) fn of_page(model: &Model, paint: impl FnOnce(&Picture)) {
    // In slow motion, the reports come early enough.
    let is_late = !(model.is_time_stopped() || model.shows_past() || model.slowed().is_some());
    let (now, lag_us) = (model.shown_at(), if is_late { LAG_MS * model.rate() * 1000.0 } else { 0.0 });
    let drawn = Instant(now.0.saturating_sub(lag_us as u64));
    DRAWN.set(drawn);
    paint(&Picture {
        cluster: model.shown(),
        now,
        flying: drawn,
        is_calm: model.is_calm(),
        timeout_max: Duration::from_millis(signals().settings.with_untracked(|settings| settings.election_ms.1)),
        read_since: model.read_since(),
        lit: model.lit_message(),
        actor: model.lit_node(),
        hides_timers: model.lesson().as_ref().is_some_and(|view| view.hides(StagePart::Timers)),
        hides_pre_votes: model.hides_pre_votes(),
        unusual_links: model.unusual_links(),
    });
}
