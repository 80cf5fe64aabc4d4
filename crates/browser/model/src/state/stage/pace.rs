//! Decides how fast time runs in slow motion: slowly while a message that matters is in flight, and faster while the
//! nodes only wait for their timers.
//!
//! The page learns of a message only after it was sent. So a fast stretch ends at the next instant at which a node may
//! send one, and time then crawls until the nodes have reported and a frame has shown it. On a busy machine that can take
//! any time, so time stands before such a message can be further than halfway.

use node::clock::RATE_MIN;
use raft_core::{Duration, Instant};
use story::cluster::{Cluster, Node, RunState};
use story::diagnosis::works;
use story::flights::Flight;
use story::members::longest_timeout;
use story::message_words::{Meaning, meaning};

use crate::state::settings::Settings;

/// How long the fastest message is on its way, in wall milliseconds: at first, and once slow motion has lasted for
/// [`PATIENCE_MS`]. An election with several rounds must not become tedious.
const FLIGHT_MS: (f64, f64) = (600.0, 430.0);
/// How long the longest election timeout takes, in wall milliseconds: likewise.
const TIMEOUT_MS: (f64, f64) = (2_200.0, 700.0);
const PATIENCE_MS: f64 = 3_200.0;
/// How long time crawls after an action, so that the eye finds it. In wall milliseconds.
const FIRST_LOOK_MS: f64 = 250.0;
/// How long time crawls at least after a fast stretch or a message, so that it does not jerk. In wall milliseconds.
const CRAWL_MS_MIN: f64 = 70.0;
/// After the end of a consequence: how long messages that are still in flight may take to arrive, in wall milliseconds.
const LANDING_MS: f64 = 700.0;
/// Between two stills nothing is drawn, so time runs so many times faster.
const BETWEEN_STILLS: f64 = 3.0;
/// In a replay, the fastest message in flight takes at most so many times [`FLIGHT_MS`].
const REPLAYED_FLIGHTS_MAX: f64 = 2.0;

/// How far a stretch at full speed may be ahead of the reports that the page has read. It is less than a client waits for an answer.
const LEAD: Duration = Duration::from_millis(150);

/// How time runs until [`Pacer::pace`] is called again.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Pace {
    /// Virtual seconds per second of wall time.
    pub rate: f64,
    /// The instant at which time must stand.
    pub until: Option<Instant>,
    /// Whether a message that matters is in flight.
    pub shows_message: bool,
    /// Whether this instant is a still. Time stands until [`Pacer::leave_still`] is called.
    pub is_still: bool,
    /// The last instant at which a node may have sent something that the page does not show yet. Ask the nodes, draw
    /// their reports, and call [`Pacer::note_seen`].
    pub unseen: Option<Instant>,
}

impl Pace {
    /// Returns full speed for as long as the page keeps up with the reports. A busy page would else read each answer after its client has
    /// given up on it.
    pub fn following(settings: &Settings, now: Instant, reported: Instant) -> Pace {
        Pace {
            until: Some(now.max(reported + LEAD)),
            unseen: (now.since(reported).0 > LEAD.0 / 2).then_some(reported + Duration(1)),
            ..Pace::full(settings)
        }
    }

    /// Returns the pace without slow motion.
    pub fn full(settings: &Settings) -> Pace {
        Pace { rate: settings.rate, until: None, shows_message: false, is_still: false, unseen: None }
    }
}

/// Paces one consequence. Call [`Pacer::pace`] a few dozen times a second, and let time run as it says.
#[derive(Clone, Copy, Debug)]
pub struct Pacer {
    flight_min_ms: f64,
    election_max: Duration,
    rate_max: f64,
    began_wall_ms: f64,
    crawls_until_wall_ms: f64,
    /// When the consequence ended, in wall milliseconds.
    ended_wall_ms: Option<f64>,
    /// Where the last fast stretch ends.
    stop: Option<Instant>,
    /// The page has shown everything that the nodes have done up to this instant.
    seen: Instant,
    /// The instant after the last action or request of a client.
    prompted: Instant,
    /// If a person prefers stills: messages that were sent before this instant have been shown.
    stills_from: Option<Instant>,
    is_replay: bool,
    hurries: bool,
}

impl Pacer {
    /// Starts at the instant of an action, and at this wall time. With `has_stills`, time stands in the middle of each
    /// wave of messages.
    pub fn new(settings: &Settings, at: Instant, wall_ms: f64, has_stills: bool) -> Pacer {
        Pacer {
            flight_min_ms: settings.delay_ms.max(1.0),
            election_max: Duration::from_millis(settings.election_ms.1),
            rate_max: settings.rate,
            began_wall_ms: wall_ms,
            crawls_until_wall_ms: wall_ms + FIRST_LOOK_MS,
            ended_wall_ms: None,
            stop: None,
            seen: at,
            prompted: at + Duration(1),
            stills_from: has_stills.then_some(at),
            is_replay: false,
            hurries: false,
        }
    }

    /// Makes it the pacer of a replay. Its owner knows when the next message leaves, so time need not crawl while a node
    /// flushes. Real servers can also take many times longer for a message than the settings say.
    #[must_use]
    pub fn for_replay(self) -> Pacer {
        Pacer { is_replay: true, ..self }
    }

    /// Makes it quicker if the story must catch up with a person.
    #[must_use]
    pub fn hurrying(self, hurries: bool) -> Pacer {
        Pacer { hurries, ..self }
    }

    /// Notes that the page has shown everything that the nodes have done up to this instant.
    pub fn note_seen(&mut self, until: Instant) {
        self.seen = self.seen.max(until);
    }

    /// Notes that a client has sent a request, because its receiver may send messages at once.
    pub fn note_request(&mut self, at: Instant) {
        self.prompted = at + Duration(1);
    }

    /// Reports whether time stands for stills.
    pub fn has_stills(&self) -> bool {
        self.stills_from.is_some()
    }

    /// Returns how many times slower than real time the first messages fly.
    pub fn slowest(&self) -> u32 {
        (1.0 / self.rate(self.flight_min_ms, FLIGHT_MS, self.began_wall_ms)).round() as u32
    }

    /// Returns the pace that lets time stand, so that a person can read. Messages that have just left would cover their
    /// sender, so the first of them still goes halfway.
    pub fn hold(&self, cluster: &Cluster, now: Instant, read_since: Option<Instant>) -> Pace {
        let middles = that_matter(cluster, now, read_since).into_iter().map(middle);
        let first = middles.min().filter(|_| !self.has_stills());
        Pace {
            rate: self.rate(self.flight_min_ms, FLIGHT_MS, self.began_wall_ms),
            until: Some(first.map_or(now, |middle| middle.max(now))),
            shows_message: false,
            is_still: false,
            unseen: None,
        }
    }

    /// Goes on after the still at this instant.
    pub fn leave_still(&mut self, now: Instant) {
        self.stills_from = self.stills_from.map(|_| now + Duration(1));
    }

    /// Call this with each pace after the consequence has ended. Reports whether slow motion ends too, because its last
    /// messages have arrived.
    pub fn has_landed(&mut self, pace: Pace, wall_ms: f64) -> bool {
        !pace.shows_message || wall_ms - *self.ended_wall_ms.get_or_insert(wall_ms) > LANDING_MS
    }

    /// Returns how time runs from now on. For `read_since`, see [`meaning`].
    pub fn pace(&mut self, cluster: &Cluster, now: Instant, wall_ms: f64, read_since: Option<Instant>) -> Pace {
        let matter = that_matter(cluster, now, read_since);
        let occasions = self.occasions(cluster, now, read_since);
        let first = occasions.iter().copied().min();
        let unseen = occasions.into_iter().filter(|at| *at <= now).max();
        let is_busy = |node: &Node| node.power == RunState::Starting || is_flushing(node);
        let has_stopped = self.stop.take().is_some_and(|stop| stop <= now);
        if has_stopped || !matter.is_empty() || (!self.is_replay && cluster.nodes().any(is_busy)) {
            self.crawls_until_wall_ms = self.crawls_until_wall_ms.max(wall_ms + CRAWL_MS_MIN);
        }
        let without_still = (matter.iter()).filter(|flight| self.stills_from.is_some_and(|from| flight.sent >= from));
        let still = without_still.map(|flight| middle(flight)).min();
        let (rate, until) = if unseen.is_some() || wall_ms < self.crawls_until_wall_ms {
            let halfway = first.map(|at| at + Duration((self.flight_min_ms * 1e3 / 2.0) as u64));
            let until = still.into_iter().chain(halfway).min();
            let durations = matter.iter().map(|flight| flight.ends.since(flight.sent));
            let shortest_ms = durations.min().filter(|_| self.is_replay).map_or(0.0, Duration::as_millis_f64);
            let flight_ms = self.flight_min_ms.max(shortest_ms / REPLAYED_FLIGHTS_MAX);
            (self.rate(flight_ms, FLIGHT_MS, wall_ms), until)
        } else {
            self.stop = first;
            let timeout_ms = longest_timeout(cluster, self.election_max).as_millis_f64();
            (self.rate(timeout_ms, TIMEOUT_MS, wall_ms), first)
        };
        Pace {
            rate,
            until,
            shows_message: !matter.is_empty(),
            is_still: still.is_some_and(|still| still <= now),
            unseen,
        }
    }

    /// Returns the instants that the page has not shown yet, at which a node sends a message that matters, or may.
    fn occasions(&self, cluster: &Cluster, now: Instant, read_since: Option<Instant>) -> Vec<Instant> {
        // A node that was slowed late is ahead of the page, so its messages can lie in the future.
        let flights = (cluster.flights.between(self.seen.min(now), Instant::NEVER))
            .filter(|flight| meaning(flight, cluster, read_since) != Meaning::Routine)
            .flat_map(|flight| [flight.sent, flight.ends]);
        let awake = cluster.nodes().filter(|node| node.is_up() && !node.paused);
        let deadlines = awake.filter_map(|node| Some(node.status.as_ref()?.deadline));
        let all = flights.chain(deadlines).chain([self.prompted]);
        all.filter(|at| *at > self.seen && *at != Instant::NEVER).collect()
    }

    /// Returns the rate at which so many virtual milliseconds take one of two wall times.
    fn rate(&self, virtual_ms: f64, (at_first_ms, later_ms): (f64, f64), wall_ms: f64) -> f64 {
        let takes_ms = match self.stills_from {
            Some(_) => at_first_ms / BETWEEN_STILLS,
            None if self.hurries => later_ms / 2.0,
            None if wall_ms - self.began_wall_ms < PATIENCE_MS => at_first_ms,
            None => later_ms,
        };
        (virtual_ms / takes_ms).min(self.rate_max).max(RATE_MIN)
    }
}

/// Returns the messages in flight that matter.
fn that_matter(cluster: &Cluster, now: Instant, read_since: Option<Instant>) -> Vec<&Flight> {
    (cluster.flights.between(now, now))
        .filter(|flight| flight.ends > now && flight.ends != Instant::NEVER)
        .filter(|flight| matches!(meaning(flight, cluster, read_since), Meaning::Says(_)))
        .collect()
}

fn middle(flight: &Flight) -> Instant {
    flight.sent + Duration(flight.ends.since(flight.sent).0 / 2)
}

/// Reports whether a node waits for its disk. It sends its messages as soon as the flush ends.
fn is_flushing(node: &Node) -> bool {
    let status = node.status.as_ref().filter(|_| works(node));
    status.is_some_and(|status| {
        let durable = status.durable_hard_state;
        status.durable_index < status.last_index || (durable.term, durable.voted_for) != (status.term, status.voted_for)
    })
}

#[cfg(test)]
mod tests {
    use node::protocol::{MessageId, MessageSummary};
    use raft_core::{LogIndex, NodeId, Role, Term};
    use story::cluster::example;

    use super::*;

    /// Returns how many wall milliseconds a replay needs for 100 ms of this state, after the first look.
    fn replayed_ms(cluster: &Cluster) -> f64 {
        let settings = Settings { delay_ms: 0.0, ..Settings::default() };
        let (mut pacer, now) = (Pacer::new(&settings, Instant(0), 0.0, false).for_replay(), Instant(1_000));
        pacer.note_seen(now);
        100.0 / pacer.pace(cluster, now, 2.0 * FIRST_LOOK_MS, None).rate
    }

    #[test]
    fn full_speed_waits_for_a_page_that_is_behind_the_reports() {
        let pace = |now| Pace::following(&Settings::default(), Instant(now), Instant(0));
        assert_eq!([0, 100_000, 900_000].map(|now| pace(now).until.unwrap().0), [LEAD.0, LEAD.0, 900_000]);
        assert_eq!([0, 100_000, 900_000].map(|now| pace(now).unseen.is_some()), [false, true, true]);
    }

    #[test]
    fn slow_flushes_and_messages_of_servers_do_not_make_a_replay_endless() {
        let mut cluster = example(&[(Role::Candidate, 2), (Role::Follower, 1)]);
        cluster.set(NodeId(1), |node| node.status.as_mut().unwrap().last_index = LogIndex(1));
        assert!(cluster.nodes().any(is_flushing));
        assert!(replayed_ms(&cluster) < 1_500.0);
        cluster.flights.insert(Flight {
            id: MessageId { from: NodeId(1), boot: 1, number: 1 },
            to: NodeId(2),
            sent: Instant(0),
            due: Instant(100_000),
            ends: Instant(100_000),
            arrives: true,
            summary: MessageSummary::TimeoutNow { term: Term(2) },
        });
        assert!((600.0..1_500.0).contains(&replayed_ms(&cluster)));
    }
}
