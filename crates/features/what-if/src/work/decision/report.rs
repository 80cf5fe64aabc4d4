//! Says what a curve shows, and names the events at its steepest rise.

use node::Node;
use raft_core::{Duration, Instant, NodeId, Role};
use recorder::Recording;
use recorder::run::Run;
use timeline::{Flight, FlightEnd, MarkKind, Subject, seconds};

use super::Decision;
use super::outcome::{Goal, running_at};
use crate::messages::{DecisionReport, Rise};

/// The likelihood from which an outcome counts as decided.
const DECIDED: f64 = 0.9;
/// The most events that are named for one instant.
const EVENTS_MAX: usize = 4;

impl Decision {
    /// Returns the answer so far, and prepares the curve for the timeline.
    pub(super) fn report(&mut self, recording: &Recording, run: &Run) -> DecisionReport {
        let ((tried, planned), is_finished) = (self.curve.progress(), self.curve.is_finished());
        let rises = self.curve.rises();
        let has_answer = self.curve.has_shape() && self.curve.has_hits();
        let rise = if has_answer { rises.first().copied() } else { None };
        let step = rise.filter(|rise| rise.is_one_step);
        if let Some(step) = step.filter(|step| self.named.0 != (step.from, step.to)) {
            self.named = ((step.from, step.to), events(recording, run, step, &self.outcome.goal));
        }
        let events = step.map_or_default(|_| self.named.1.clone());
        self.drawn.estimates = self.curve.estimates();
        self.drawn.steepest = rise.map(|rise| {
            let event = events.first().map(|(title, _)| title.clone()).unwrap_or_default();
            let height = format!("+{} ± {}", height_of(rise), margin_of(rise.margin));
            (rise.to, event, height)
        });
        let (headline, notes) = match rise {
            Some(rise) => (headline_of(rise), self.notes_on(rise, &rises[1..])),
            None if has_answer => self.without_rise(),
            None if is_finished => {
                let why = "Even the futures from the last instant before it end otherwise. It is very rare, or it depends on something that futures do not repeat.";
                ("No future has this outcome".to_owned(), vec![why.to_owned()])
            }
            None => ("Running futures…".to_owned(), Vec::new()),
        };
        DecisionReport {
            tried,
            planned,
            mean_length: Duration(self.simulated_us / u64::from(tried.max(1))),
            is_finished,
            headline,
            events,
            notes,
            rise,
        }
    }

    fn notes_on(&self, rise: Rise, others: &[Rise]) -> Vec<String> {
        let before = percent(rise.before);
        let after = percent(rise.after);
        let height = height_of(rise);
        let margin = margin_of(rise.margin);
        let mut notes = vec![format!(
            "The likelihood rises from {before} % to {after} %: by {height} ± {margin} points, with 95 % confidence."
        )];
        let is_as_steep = |other: &&Rise| rise.height() - other.height() <= rise.margin.hypot(other.margin);
        if let Some(other) = others.first().filter(is_as_steep) {
            let at = seconds(other.to);
            let height = height_of(*other);
            let margin = margin_of(other.margin);
            notes.push(format!("The rise at {at} may be as steep: {height} ± {margin} points."));
        }
        notes
    }

    /// Returns the headline and the notes for a curve without a clear rise.
    fn without_rise(&self) -> (String, Vec<String>) {
        let Some(first) = self.drawn.estimates.first().filter(|first| first.share >= DECIDED) else {
            let note = "No rise of the likelihood stands out from chance.";
            return ("No single event decides".to_owned(), vec![note.to_owned()]);
        };
        let low = (first.range.0 * 100.0).floor();
        let high = (first.range.1 * 100.0).ceil();
        let notes = vec![
            format!("The likelihood is already {low} % to {high} % there, with 95 % confidence."),
            "The state at that instant and the run's own actions and faults leave little to chance.".to_owned(),
            self.limit.unwrap_or("Look further back to see more.").to_owned(),
        ];
        (format!("Already decided at {}", seconds(first.at)), notes)
    }
}

fn percent(share: f64) -> i32 {
    (share * 100.0).round() as i32
}

/// Returns the height of a rise in points, so that it fits the rounded ends.
fn height_of(rise: Rise) -> i32 {
    percent(rise.after) - percent(rise.before)
}

fn margin_of(margin: f64) -> i32 {
    (margin * 100.0).ceil() as i32
}

fn headline_of(rise: Rise) -> String {
    let from = seconds(rise.from);
    let to = seconds(rise.to);
    match rise.is_one_step {
        true if rise.after >= DECIDED => format!("Decided at {to}"),
        true => format!("Steepest rise at {to}"),
        false => format!("Steepest rise between {from} and {to}"),
    }
}

/// Returns what happened in one step of the curve, each with a detail. Only a draw changes the likelihood, so the draws
/// come first.
fn events(recording: &Recording, run: &Run, step: Rise, goal: &Goal) -> Vec<(String, String)> {
    let index = &run.event_index;
    let from = Instant(step.from.0 + 1);
    let before = running_at(recording, run, step.from);
    let after = running_at(recording, run, step.to);
    let has_drawn = |node: &&Node| {
        let view = node.view();
        let mut earlier = before.iter().map(Node::view);
        view.role != Role::Leader && !earlier.any(|other| other.id == view.id && other.timeout == view.timeout)
    };
    let mut drawers: Vec<&Node> = after.iter().filter(has_drawn).collect();
    drawers.sort_by_key(|node| node.view().deadline);
    // A candidate's requests matter more than the timeout for its next attempt.
    let (followers, candidates): (Vec<_>, Vec<_>) =
        drawers.into_iter().partition(|drawer| drawer.view().role == Role::Follower);
    let is_winner = |id: NodeId| matches!(goal, Goal::Wins { node, .. } if *node == id);
    let helps =
        |flight: &Flight| (is_winner(flight.id.from) || is_winner(flight.to)) != (flight.end == FlightEnd::Lost);
    let sent = index.sent_within(from, step.to);
    let mut sent: Vec<Flight> =
        sent.filter(|flight| matches!(flight.end, FlightEnd::Arrives | FlightEnd::Lost)).collect();
    sent.sort_by_key(|flight| !helps(flight));
    let (lost, sent): (Vec<_>, Vec<_>) =
        sent.into_iter().partition(|flight| flight.end == FlightEnd::Lost && helps(flight));
    let marks = index.marks_within(from, step.to);
    let (wins, marks): (Vec<_>, Vec<_>) = marks.partition(|mark| matches!(mark.kind, MarkKind::Elected { .. }));

    let of_flight = |flight: Flight| (Subject::Flight(flight).title(), Subject::Flight(flight).when());
    let of_mark = |mark| (Subject::Mark(mark).title(), String::new());
    let events = (lost.into_iter().map(of_flight))
        .chain(wins.into_iter().map(of_mark))
        .chain(followers.into_iter().map(draw_of))
        .chain(sent.into_iter().map(of_flight))
        .chain(marks.into_iter().map(of_mark))
        .chain(candidates.into_iter().map(draw_of));
    events.take(EVENTS_MAX).collect()
}

fn draw_of(node: &Node) -> (String, String) {
    let view = node.view();
    let id = view.id;
    let ms = (view.timeout.0 + 500) / 1_000;
    let deadline = seconds(view.deadline);
    (format!("{id} draws an election timeout of {ms} ms"), format!("its timer is due at {deadline}"))
}
