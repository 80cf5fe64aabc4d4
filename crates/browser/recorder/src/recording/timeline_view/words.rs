//! Names the rows and marks of the timeline by their keys in the page's glossary.

use timeline::{ChangeStep, EventIndex, FlightEnd, Hit, MarkKind, OVERVIEW, Scene, Subject};
use trace::NonVoter;
use trace::words::{message, role};

/// How far from the middle of a node's row the pointer is still on its bar, in pixels.
const BAR_PX: f64 = 4.0;

/// Returns the keys that explain a position of the last picture. An empty place between the nodes has none.
pub(crate) fn at(scene: &Scene, event_index: &EventIndex, x: f64, y: f64) -> Vec<&'static str> {
    let rows = scene.layout(event_index.members());
    let is_in = |top: f64, bottom: f64| top >= 0.0 && (top..bottom).contains(&y);
    let is_on_bar = rows.node_at(y).is_some_and(|node| (rows.lane(node) - y).abs() <= BAR_PX);
    match scene.hit(event_index, x, y) {
        _ if is_in(rows.term, rows.clients) => vec!["term", "term-row"],
        Hit::Subject(subject) => of(&subject),
        Hit::Node(_) => vec!["lane"],
        Hit::Run(_) => vec!["run", "branch"],
        _ if y < OVERVIEW => vec!["overview"],
        _ if y < rows.term => vec!["virtual-time", "timeline"],
        _ if is_in(rows.violations, rows.height) => vec!["guarantee"],
        _ if is_in(rows.faults, rows.violations) => vec!["fault"],
        _ if is_in(rows.heartbeats, rows.faults) => vec!["heartbeat", "heartbeat-row"],
        _ if is_on_bar => vec!["lane"],
        _ if x < scene.left_px && is_in(rows.clients, rows.heartbeats) => vec!["client", "operation"],
        _ => Vec::new(),
    }
}

fn of(subject: &Subject) -> Vec<&'static str> {
    match subject {
        Subject::Flight(flight) => match flight.end {
            FlightEnd::Arrives | FlightEnd::Held => vec![message(&flight.summary)],
            FlightEnd::Lost | FlightEnd::Down => vec![message(&flight.summary), "lost"],
            FlightEnd::Cut => vec![message(&flight.summary), "stopped"],
        },
        Subject::Mark(mark) => vec![match mark.kind {
            MarkKind::Booted { .. } => "start",
            MarkKind::Crashed => "crash",
            MarkKind::Stopped => "removed",
            MarkKind::Lost => "wipe",
            MarkKind::Candidate { .. } => "election-mark",
            MarkKind::Elected { .. } => "election",
            MarkKind::Deposed { .. } => "deposed",
            MarkKind::Committed { .. } | MarkKind::Learned { .. } => "commit-mark",
            MarkKind::Appended { .. } => "appended",
            MarkKind::Synced { .. } => "flush",
            MarkKind::Truncated { .. } => "truncated",
            MarkKind::Configured { step: ChangeStep::Joint, .. } => "joint",
            MarkKind::Configured { .. } | MarkKind::Resigned => "configuration",
            MarkKind::LostMajority { .. } => "check-quorum",
            MarkKind::Transfers { .. } | MarkKind::TransferFailed(_) => "transfer",
            MarkKind::Stretched { .. } => "stretch",
            MarkKind::Rejoined => "rejoin",
        }],
        Subject::Span(_, span) => {
            let key = match span.non_voter {
                None => role(Some(span.role)),
                Some(NonVoter::Learner) => "learner",
                Some(NonVoter::Rejoining) => "rejoin",
                Some(NonVoter::Outside) => "removed",
            };
            vec![key, "lane"]
        }
        Subject::Operation(_) => vec!["operation"],
        Subject::Fault(_) => vec!["fault"],
        Subject::Faults(_) => vec!["more"],
        Subject::Violation(..) => vec!["guarantee"],
        Subject::Entry(..) => vec!["entry"],
    }
}
