//! Finds the instants at which a line of Raft has decided something in the shown history, and goes to them.
//!
//! The recorder reads only while the page follows a line. It starts shortly before the shown instant and reads forward. A second task
//! reads everything earlier. If another run is shown, the past that both have in common is not read again.

mod classifier;
mod uses;

use std::rc::Rc;

use page_protocol::{FromRecorder, LIVE, LineUses, UsesRequest};
use raft_core::{Instant, Line};

use self::classifier::{Classifier, SentMessages, kind_matters};
use self::uses::Uses;
use super::Recording;
use crate::task::Task;

/// The rest between two readings of a running cluster, in wall milliseconds.
const REST_MS: f64 = 300.0;
/// How much is read first on each side of the shown instant, in microseconds.
const NEAR_US: u64 = 2_000_000;
/// For how long a sent message is remembered between readings, in microseconds.
const SENT_US: u64 = 60_000_000;

/// The line that the page follows, and the uses of all lines.
#[derive(Default)]
pub(crate) struct FollowedLine {
    line: Option<Line>,
    index: Index,
    /// The clicks that wait until the history is read: whether each goes forward.
    visits: Vec<bool>,
    /// The wall time of the last frame, and the one before which the running cluster is not read again, in milliseconds.
    wall_ms: f64,
    rests_until_ms: f64,
    is_stale: bool,
    sent: Option<LineUses>,
}

impl FollowedLine {
    /// Reports whether a person waits for the reading.
    pub(crate) fn is_awaited(&self) -> bool {
        !self.visits.is_empty()
    }
}

/// The part of a history that was read.
#[derive(Default)]
struct Index {
    /// The identities of its runs, latest first, each with its last instant in this history.
    history: Vec<(Rc<()>, Instant)>,
    uses: Uses,
    sent: SentMessages,
    /// The first instant that was read, and the last one.
    from: Instant,
    until: Option<Instant>,
    /// The instant from which more events could still arrive at the last reading. The next one starts here.
    unsettled: Instant,
    /// Whether a reading has reached what was then the end of the run.
    has_reached_end: bool,
    earlier: Option<Reading>,
    later: Option<Reading>,
}

/// A stretch of the history that is being read.
struct Reading {
    from: Instant,
    until: Instant,
    unsettled: Instant,
    reaches_end: bool,
    task: Task<(Uses, SentMessages)>,
}

impl Index {
    /// Continues one reading. Returns whether there was one.
    fn advance(&mut self) -> bool {
        if let Some(mut reading) = self.later.take() {
            let Some((uses, mut sent)) = reading.task.resume() else {
                self.later = Some(reading);
                return true;
            };
            self.uses.keep(self.from, reading.from);
            self.uses.join(uses);
            sent.retain(|_, (at, _)| reading.until.since(*at).0 < SENT_US);
            (self.sent, self.until, self.unsettled) = (sent, Some(reading.until), reading.unsettled);
            self.has_reached_end |= reading.reaches_end;
            return true;
        }
        let Some(reading) = &mut self.earlier else { return false };
        if let Some((uses, _)) = reading.task.resume() {
            self.uses.join(uses);
            self.from = reading.from;
            self.earlier = None;
        }
        true
    }

    /// Returns how much is read, in percent, unless all is.
    fn progress(&self) -> Option<u32> {
        if self.has_reached_end && self.earlier.is_none() {
            return None;
        }
        let read = self.unsettled.since(self.from).0 as f64;
        let (mut done, mut whole) = (read * 100.0, read + 1.0);
        for reading in self.earlier.iter().chain(&self.later) {
            let length = reading.until.since(reading.from).0 as f64;
            done += length * f64::from(reading.task.progress().percent);
            whole += length;
        }
        Some((done / whole) as u32)
    }
}

impl Recording {
    pub(crate) fn handle_uses_request(&mut self, request: UsesRequest) {
        let followed = &mut self.followed;
        match request {
            UsesRequest::Follow(name) => {
                followed.line = (Line::ALL.iter().copied()).find(|line| Some(line.name()) == name.as_deref());
                (followed.sent, followed.is_stale) = (None, true);
                followed.visits.clear();
                // A reading holds on to parts of the tape that the run may want to drop.
                (followed.index.earlier, followed.index.later) = (None, None);
                followed.index.has_reached_end = false;
            }
            UsesRequest::Visit { later } => followed.visits.extend(followed.line.map(|_| later)),
        }
    }

    /// Reads a little more of the shown history, if the page follows a line. Returns whether more work remains.
    pub(crate) fn read_uses(&mut self) -> bool {
        let Some(line) = self.followed.line else { return false };
        self.plan_readings();
        let followed = &mut self.followed;
        if followed.index.later.is_some() {
            followed.rests_until_ms = followed.wall_ms + REST_MS;
        }
        let has_read = followed.index.advance();
        followed.is_stale |= has_read;
        if followed.index.progress().is_none() && followed.index.later.is_none() {
            for later in std::mem::take(&mut followed.visits) {
                self.visit_use(line, later);
            }
        }
        has_read
    }

    /// Forgets what does not belong to the shown history.
    fn follow_shown_history(&mut self) {
        let (run, at) = self.shown();
        let first = self.first_known(run);
        let lineage = self.lineage(run, Instant::NEVER);
        let history: Vec<_> = lineage.map(|(run, until)| (Rc::clone(&run.identity), until)).collect();
        let index = &mut self.followed.index;
        let common = history.iter().find_map(|(run, until)| {
            let (_, known) = index.history.iter().find(|(known, _)| Rc::ptr_eq(known, run))?;
            Some(*until.min(known))
        });
        if common != Some(Instant::NEVER) || index.unsettled < first {
            let mut old = std::mem::take(index);
            let valid = common.unwrap_or_default().min(old.unsettled);
            if valid > old.from.max(first) {
                old.uses.keep(old.from, valid);
                (index.uses, index.from, index.unsettled) = (old.uses, old.from, valid);
            } else {
                index.from = Instant(at.0.saturating_sub(NEAR_US)).max(first);
                index.unsettled = index.from;
            }
            index.history = history;
            self.followed.is_stale = true;
        }
        if index.from < first {
            index.from = first;
            index.uses.keep(first, Instant::NEVER);
        }
    }

    /// Starts to read what the index lacks.
    fn plan_readings(&mut self) {
        self.follow_shown_history();
        let (run, at) = self.shown();
        let (first, end, index) = (self.first_known(run), run.end(), &self.followed.index);
        let rests = run.id == LIVE && self.rate > 0.0 && self.followed.wall_ms < self.followed.rests_until_ms;
        let has_grown = index.until != Some(end) || index.unsettled < self.unsettled_from();
        if index.later.is_none() && (!index.has_reached_end || (has_grown && !rests)) {
            let near = Instant(at.max(index.unsettled).0.saturating_add(NEAR_US));
            let until = if index.until.is_none() { near.min(end) } else { end };
            self.followed.index.later = Some(self.reading(index.unsettled, until, index.sent.clone()));
        }
        let index = &self.followed.index;
        if index.earlier.is_none() && first < index.from {
            self.followed.index.earlier = Some(self.reading(first, Instant(index.from.0 - 1), SentMessages::new()));
        }
    }

    /// Returns the instant from which the shown run can still get events.
    fn unsettled_from(&self) -> Instant {
        let run = self.run_shown();
        if run.id == LIVE { run.checked_run.tape.covered() } else { run.end() }
    }

    fn reading(&self, from: Instant, until: Instant, mut sent: SentMessages) -> Reading {
        let run = self.run_shown();
        let flights = self.run_at(run, from).event_index.on_the_way(Instant(from.0.saturating_sub(1)));
        let flights = flights.filter(|flight| kind_matters(&flight.summary));
        sent.extend(flights.map(|flight| (flight.id, (flight.sent, flight.summary))));
        let events = self.shown_events(from, until);
        let task = Task::new("", move |yielder| async move {
            let (mut uses, mut classifier) = (Uses::default(), Classifier::new(sent));
            let replay = events.replay(&yielder, |event| {
                if let Some((node, lines)) = classifier.lines(event).filter(|_| event.at >= from) {
                    lines.iter().for_each(|line| uses.add(*line, event.at, node));
                }
                Ok(())
            });
            // The closure never fails.
            let _ = replay.await;
            (uses, classifier.sent)
        });
        Reading {
            from,
            until,
            unsettled: self.unsettled_from().min(until).max(from),
            reaches_end: until >= run.end(),
            task,
        }
    }

    /// Shows the next or the previous instant that used a line.
    fn visit_use(&mut self, line: Line, later: bool) {
        let at = self.view.at.map_or(Instant::NEVER, |_| self.shown().1);
        let uses = &self.followed.index.uses;
        let between = |from, until| uses.between(line, from, until);
        let all = || between(Instant(0), Instant::NEVER);
        let found = if later {
            between(at, Instant::NEVER).find(|used| *used > at).or_else(|| all().next())
        } else {
            between(Instant(0), at).rfind(|used| *used < at).or_else(|| all().next_back())
        };
        if found.is_some() {
            self.look(found);
        }
    }

    /// Sends the uses of the followed line to the page if they have changed.
    pub(crate) fn send_uses(&mut self, wall_ms: f64, is_other_instant: bool) {
        self.followed.wall_ms = wall_ms;
        let Some(line) = self.followed.line else { return };
        self.plan_readings();
        if !(std::mem::take(&mut self.followed.is_stale) || is_other_instant) {
            return;
        }
        let at = self.view.at.map_or(Instant::NEVER, |_| self.shown().1);
        let (uses, reading) = (&self.followed.index.uses, self.followed.index.progress());
        let nodes = uses.nodes(line, at, at);
        let view = LineUses {
            line: line.name().to_owned(),
            count: uses.count(line, Instant::NEVER),
            position: (!nodes.is_empty() && reading.is_none()).then(|| uses.count(line, at)),
            nodes,
            reading,
        };
        if self.followed.sent.as_ref() != Some(&view) {
            self.followed.sent = Some(view.clone());
            self.out.push(FromRecorder::Uses(view));
        }
    }
}
