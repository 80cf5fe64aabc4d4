//! The heartbeat that a cluster at rest shows slowly: the last one that its leader has really sent.

use raft_core::{Duration, Instant, NodeId, Term};
use story::cluster::Cluster;
use story::flights::Flight;

/// How far back the page looks for a heartbeat. The reports of a dozing page come late.
const AGE_MAX: Duration = Duration::from_millis(2_000);

/// One round of heartbeats.
#[derive(Clone, Debug, PartialEq)]
pub struct Beat {
    /// When it was sent.
    pub sent: Instant,
    /// The sender.
    pub leader: NodeId,
    /// Its term.
    pub term: Term,
    /// The messages that have arrived.
    pub arrivals: Vec<Arrival>,
}

/// A heartbeat that has reached its follower.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Arrival {
    /// The follower.
    pub to: NodeId,
    /// How long it took, as a part of the time of the slowest.
    pub took: f64,
    /// The part of the follower's timeout that had passed since the heartbeat before.
    pub spent: f64,
}

/// Returns the last round of heartbeats whose first message has arrived, if there is a leader.
pub fn last_beat(cluster: &Cluster, now: Instant) -> Option<Beat> {
    let leader = cluster.leader()?;
    let is_own = |flight: &&Flight| {
        flight.is_heartbeat()
            && flight.arrives
            && flight.ends <= now
            && (flight.id.from, flight.term()) == (leader.id, leader.term())
    };
    let all = Vec::from_iter(cluster.flights.between(Instant(now.0.saturating_sub(AGE_MAX.0)), now).filter(is_own));
    // A round that is still on its way would lack some of its messages.
    let size = |sent: Instant| all.iter().filter(|flight| flight.sent == sent).count();
    let last = all.last()?.sent;
    let before = all.iter().rfind(|flight| flight.sent < last).map(|flight| flight.sent);
    let sent = before.filter(|before| size(*before) > size(last)).unwrap_or(last);
    let round = || all.iter().filter(|flight| flight.sent == sent);
    let slowest = round().map(|flight| flight.ends.since(sent).0).max()?.max(1);
    let arrival = |flight: &&Flight| {
        let timeout = cluster.node(flight.to)?.status.as_ref()?.timeout;
        let earlier = all.iter().rfind(|other| other.to == flight.to && other.sent < sent);
        let waited = earlier.map_or(0, |earlier| flight.ends.since(earlier.ends).0);
        Some(Arrival {
            to: flight.to,
            took: flight.ends.since(sent).0.max(1) as f64 / slowest as f64,
            spent: (waited as f64 / timeout.0.max(1) as f64).min(1.0),
        })
    };
    Some(Beat { sent, leader: leader.id, term: leader.term(), arrivals: round().filter_map(arrival).collect() })
}
