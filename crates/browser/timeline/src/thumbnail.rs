//! Draws a part of a run as a small picture without text, for the answer of a search for a future.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use page_protocol::Stroke;
use raft_core::{Instant, NodeId, Role, Term};

use crate::event_index::{EventIndex, FlightEnd, MarkKind};

const WIDTH: f64 = 240.0;
const HEIGHT: f64 = 110.0;
const MARGIN: f64 = 12.0;
/// The most messages. Of more, a sample is drawn.
const MESSAGES_MAX: usize = 120;

/// Returns the roles, messages, commits, crashes and violations between two instants, in the order of drawing.
pub fn thumbnail(event_index: &EventIndex, from: Instant, until: Instant) -> Vec<Stroke> {
    let length = until.since(from).0.max(1) as f64;
    let x = |at: Instant| MARGIN + at.min(until).since(from).0 as f64 / length * (WIDTH - 2.0 * MARGIN);
    let y =
        |id: NodeId| MARGIN + (f64::from(id.0) - 0.5) / event_index.members().len() as f64 * (HEIGHT - 2.0 * MARGIN);
    let coloured = |class: &str, term: Term| format!("{class} t{}", term.0 % 5);
    let mut paths: BTreeMap<(u8, String), String> = BTreeMap::new();
    let mut draw = |layer: u8, class: String, (x, y): (f64, f64), rest: &str| {
        let _ = write!(paths.entry((layer, class)).or_default(), "M{x:.1} {y:.1}{rest}");
    };
    for &id in event_index.members() {
        draw(0, "down".to_owned(), (x(from), y(id)), &format!("H{}", x(until)));
        for span in event_index.spans(id, from, until) {
            let (layer, class) = match span.role {
                Role::Follower => (1, "follows"),
                Role::PreCandidate | Role::Candidate => (3, "stands"),
                Role::Leader => (4, "leads"),
            };
            let end = format!("H{:.1}", x(span.until.unwrap_or(until)));
            draw(layer, coloured(class, span.term), (x(span.from), y(id)), &end);
        }
    }
    let sent = event_index.informative.before(from)..event_index.informative.until(until);
    let stride = sent.len().div_ceil(MESSAGES_MAX).max(1);
    let flights = event_index.informative.range(sent).step_by(stride);
    for flight in flights.filter(|flight| flight.end == FlightEnd::Arrives && flight.ends <= until) {
        let end = format!("L{:.1} {:.1}", x(flight.ends), y(flight.to));
        draw(2, coloured("sent", flight.summary.term()), (x(flight.sent), y(flight.id.from)), &end);
    }
    let marks = event_index.rare.iter().chain(event_index.commits.iter());
    for mark in marks.filter(|mark| (from..=until).contains(&mark.at)) {
        let point = (x(mark.at), y(mark.node));
        match mark.kind {
            MarkKind::Committed { .. } => draw(5, "commit".to_owned(), point, "m0-10l4 4-4 4-4-4z"),
            MarkKind::Crashed => draw(5, "crash".to_owned(), point, "m-3-3l6 6m0-6l-6 6"),
            _ => {}
        }
    }
    if let Some((at, _)) = event_index.violations.first() {
        draw(6, "violated".to_owned(), (x(*at), MARGIN / 2.0), &format!("v{}", HEIGHT - MARGIN));
    }
    paths.into_iter().map(|((_, class), path)| Stroke { class, path }).collect()
}
