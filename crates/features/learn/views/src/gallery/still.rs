//! Draws the still of a tile: the ring, and beside it the ends of the logs.

use learn::state::still::{are_linked, wall};
use leptos::prelude::*;
use page_protocol::{STILL_ENTRIES_MAX, Still};
use raft_core::{NodeId, Role, Term};
use views::common::canvas::term_variable;
use views::common::widgets::{Item, item, list};
use views::ring::geometry::{centre_of, node_radius};
use views::ring::wall_geometry::outline;

use crate::cards;
use crate::cards::Card;

/// Where the logs begin, and the room for an entry. The ring is 1 wide.
const LOGS_LEFT: f64 = 1.12;
const CELL: f64 = 0.135;

/// Shows the still of a card as soon as the recorder has played its run.
pub(super) fn still(card: Card) -> AnyView {
    let arrived = card.still.clone();
    Effect::new(move || cards::ask_for_still(&card));
    let shapes = list(Box::new(move || arrived.read().as_ref().map(shapes).unwrap_or_default()));
    view! {
        <svg class="still" viewBox="0 0 2 0.93" aria-hidden="true">
            {shapes}
        </svg>
    }
    .into_any()
}

fn shapes(still: &Still) -> Vec<Item> {
    let count = still.0.len();
    let mut all = Vec::new();
    let mut add = |class: &'static str, term: Term, path: String| {
        let colour = term_variable(term);
        all.push(item(all.len().to_string(), move || view! { <path class=class style:--c=colour d=path /> }));
    };
    let nodes = || (1..).map(NodeId).zip(&still.0);
    let place = |id| {
        let (x, y) = centre_of(id, count);
        format!("{x:.3} {y:.3}")
    };
    for (id, node) in nodes() {
        for (other_id, other) in nodes().skip(id.0.into()) {
            if node.role.and(other.role).is_some() && are_linked(still, id, other_id) {
                let is_led = node.term == other.term && [node.role, other.role].contains(&Some(Role::Leader));
                let class = if is_led { "still-led" } else { "still-link" };
                add(class, node.term, format!("M{}L{}", place(id), place(other_id)));
            }
        }
    }
    let row = (0.75 / count as f64).min(CELL);
    for (id, node) in nodes() {
        let class = match node.role {
            None => "still-down",
            Some(Role::Leader) => "still-leader",
            Some(Role::Follower) => "still-follower",
            Some(Role::Candidate | Role::PreCandidate) => "still-candidate",
        };
        let radius = 1.3 * node_radius(count);
        add(class, node.term, format!("M{}m0 -{radius:.3}a{radius:.3} {radius:.3} 0 1 0 .001 0Z", place(id)));
        let top = 0.485 + row * (f64::from(id.0) - 1.0 - count as f64 / 2.0);
        let left = LOGS_LEFT + CELL * (STILL_ENTRIES_MAX - node.log.len()) as f64 / 2.0;
        for (column, entry) in node.log.iter().enumerate() {
            let Some((term, is_committed)) = *entry else { continue };
            let class = match (node.role, is_committed) {
                (None, _) => "still-entry faded",
                (_, true) => "still-entry filled",
                (_, false) => "still-entry",
            };
            let x = left + CELL * column as f64;
            let width = 0.66 * CELL;
            let height = 0.6 * row;
            add(class, term, format!("M{x:.3} {top:.3}h{width:.3}v{height:.3}h-{width:.3}Z"));
        }
    }
    if let Some(group) = wall(still) {
        add("still-wall", Term(0), outline(group, false));
    }
    all
}
