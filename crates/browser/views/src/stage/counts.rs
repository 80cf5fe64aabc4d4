//! The counts beside candidates and leaders: slots that fill as answers arrive.

use std::rc::Rc;

use js_sys::Math;
use leptos::html::Div;
use leptos::prelude::*;
use model::state::ring::count::{Count, Counted, count};
use model::state::ring::cuts::{self, Group};
use model::state::ring::pre_votes::will_pass_pre_vote;
use model::state::stage::log_table;
use raft_core::{Duration, NodeId, Role};
use shell::browser;
use story::cluster::Node;
use web_sys::Element;

use crate::common::canvas;
use crate::common::screen::{Screen, Source};
use crate::common::widgets::{Item, Text, current, item, list};
use crate::ring::free_room::{self, Point, Room};
use crate::ring::geometry::{ASPECT, DRAWN_MAX, centre_of, node_radius};
use crate::ring::wall_geometry::are_on_one_side;

/// What a count must not cover, besides the nodes.
const TAKEN: &str = ".node-more, .side-size, .you, .tickets, .you-says";
/// The gap around a count, as a part of a node's radius. It clears the light around a node.
const GAP: f64 = 0.27;
/// At the end of a run, a sentence that is older than this says nothing about the count.
const TOLD_MAX: Duration = Duration::from_millis(5);

/// A count with its texts.
#[derive(Clone, PartialEq)]
struct Shown {
    id: NodeId,
    count: Count,
    words: (String, String),
    /// The sign of the counted entry in the table of the logs; for an entry of an earlier term, its index.
    sign: String,
    /// Whether another count matters more. This one then has no words.
    is_minor: bool,
}

/// All counts of a ring.
#[component]
pub fn Counts(source: Source) -> impl IntoView {
    let (all, layer) = (Memo::new(move |_| source.watch(shown)), NodeRef::<Div>::new());
    let arrange = move || {
        let layer = layer.try_get_untracked()??;
        place_all(&layer, &source.peek(|screen| cuts::walls(screen.cluster)))
    };
    free_room::keep_arranged(source, Signal::derive(move || !all.read().is_empty()), Rc::new(arrange));
    let counts = list(Box::new(move || current(all).iter().map(|it| one(all, it.id)).collect()));
    view! {
        <div class="counts" node_ref=layer>
            {counts}
        </div>
    }
}

fn shown(screen: &Screen) -> Vec<Shown> {
    let cluster = screen.cluster;
    if cluster.nodes().count() > DRAWN_MAX {
        return Vec::new();
    }
    // At full speed a count would only flicker, unless its leader is stuck.
    let is_fast = screen.is_calm() && screen.page().is_some_and(|page| page.slowed().is_none());
    let told = screen.page().filter(|_| !is_fast).and_then(|page| {
        page.shown_sentence().filter(|told| !page.shows_other_end() || screen.at().since(told.at) <= TOLD_MAX)
    });
    let lanes = screen.page().map(|page| page.shown_lanes());
    let is_stuck = |leader: &Node| {
        !cluster.tally_for(leader, &|it| it.runs() && !it.paused && cluster.are_linked(it.id, leader.id)).is_enough()
    };
    let counting = cluster.nodes().filter(|node| !is_fast || (node.role() == Some(Role::Leader) && is_stuck(node)));
    let mut all: Vec<Shown> = counting
        .filter(|node| !(screen.hides_pre_votes() && will_pass_pre_vote(cluster, node)))
        .filter_map(|node| {
            let count = count(cluster, node, told.as_ref().map(|it| &it.claim), lanes)?;
            let sign = match count.what {
                Counted::Confirmations(index) => log_table::sign(node, index)
                    .filter(|_| node.entry(index).is_some_and(|entry| entry.term == count.term))
                    .unwrap_or_else(|| format!("#{index}")),
                _ => String::new(),
            };
            Some(Shown { id: node.id, words: count.words(node), count, sign, is_minor: true })
        })
        .collect();
    // The large one comes first, so it has the first choice of room.
    let lit = screen.lit_node();
    if let Some(main) = (0..all.len()).min_by_key(|at| (lit != Some(all[*at].id), !all[*at].count.is_decided)) {
        all[..=main].rotate_right(1);
        all[0].is_minor = false;
    }
    all
}

fn one(all: Memo<Vec<Shown>>, id: NodeId) -> Item {
    item(id.0.to_string(), move || {
        let says = move |say: fn(&Shown) -> String| -> Text {
            Box::new(move || current(all).iter().find(|it| it.id == id).map(say).unwrap_or_default())
        };
        let row = move |position: usize| {
            list(Box::new(move || {
                current(all).iter().find(|it| it.id == id).map(|it| slots(&it.count, position)).unwrap_or_default()
            }))
        };
        view! {
            <div class=says(|it| if it.is_minor { "count minor" } else if it.count.is_decided { "count decided" } else { "count" }.to_owned()) role="img" data-count=id.0.to_string()
                aria-label=says(|it| format!("{}, {}, {}", it.id, it.words.0, it.words.1)) style:--c=says(|it| canvas::term_variable(it.count.term))>
                <p><u>{says(|it| it.sign.clone())}</u><b>{says(|it| it.words.0.clone())}</b><span class="needed">{says(|it| it.words.1.clone())}</span></p>
                <div>{row(0)}</div><div>{row(1)}</div>
            </div>
        }
    })
}

fn slots(count: &Count, position: usize) -> Vec<Item> {
    let Some(row) = count.rows.get(position) else {
        return Vec::new();
    };
    let name = (count.rows.len() > 1)
        .then(|| item(String::new(), move || view! { <small>{if position == 0 { "old" } else { "new" }}</small> }));
    let slot = |place: usize| {
        let number = row.filled.get(place).map(|id| id.0.to_string()).unwrap_or_default();
        let marks =
            [(!number.is_empty(), "filled"), (place + 1 == row.needed, "decides"), (place >= row.needed, "spare")];
        let class = marks.map(|(is_so, name)| if is_so { name } else { "" }).join(" ");
        item(format!("{place} {number} {class}"), move || view! { <i class=class>{number}</i> })
    };
    name.into_iter().chain((0..row.all).map(slot)).collect()
}

/// Puts each count on a free place beside its node, and on its side of the walls. Where the whole count has none, its slots stand alone.
/// Returns whether one has moved.
fn place_all(layer: &Element, walls: &[Group]) -> Option<bool> {
    let ring = layer.parent_element()?;
    let (stage, space) = (ring.get_bounding_client_rect(), ring.parent_element()?.get_bounding_client_rect());
    let (nodes, width) = (browser::find_all(&ring, ".node").len(), stage.width());
    let centre = |id: u8| {
        let (x, y) = centre_of(NodeId(id), nodes);
        (x * width, y * width)
    };
    let (mut room, mut has_moved) = (Room::around(&ring, TAKEN), false);
    room.avoid_corners(&ring);
    let gap = node_radius(nodes) * width * GAP;
    for element in browser::find_all(layer, ".count") {
        let own = centre(element.get_attribute("data-count")?.parse().ok()?);
        // From the best to the last resort: its form, the gap, and how much of it must be on the side of its node.
        let attempts = [
            ("wide", gap, Some(1.0)),
            ("wide", 0.0, Some(1.0)),
            ("narrow", 0.0, Some(1.0)),
            ("wide", 0.0, Some(0.0)),
            ("narrow", 0.0, Some(0.0)),
            ("slots", 0.0, Some(0.0)),
            ("slots", 0.0, None),
        ];
        let shift = attempts.into_iter().find_map(|(form, gap, part_beside)| {
            let _ = element.set_attribute("data-form", form);
            let size = element.get_bounding_client_rect();
            let half = (size.width() / 2.0, size.height() / 2.0);
            let least = (space.left() - stage.left() + half.0, space.top() - stage.top() + half.1);
            let most = (least.0 + space.width() - size.width(), least.1 + space.height() - size.height());
            let is_inside = |(x, y): Point| (least.0..=most.0).contains(&x) && (least.1..=most.1).contains(&y);
            let distance = |(x, y): Point, node: Point| {
                Math::hypot(((x - node.0).abs() - half.0).max(0.0), ((y - node.1).abs() - half.1).max(0.0))
            };
            let is_on_side =
                |(x, y): Point| are_on_one_side(walls, (x / width, y / width), (own.0 / width, own.1 / width));
            let is_beside = |place: Point, part: f64| {
                let corners = [(-part, -part), (-part, part), (part, -part), (part, part)];
                (corners.iter()).all(|(x, y)| is_on_side((place.0 + x * half.0, place.1 + y * half.1)))
                    && (1..=nodes as u8).all(|other| distance(place, centre(other)) + 1.0 >= distance(place, own))
            };
            let outwards =
                ((own.0 - width / 2.0 - 1.0).signum() * half.0, (own.1 - width * ASPECT / 2.0).signum() * half.1 / 2.0);
            let wanted = ((own.0 + outwards.0).max(least.0).min(most.0), (own.1 + outwards.1).max(least.1).min(most.1));
            let is_allowed = |place| is_inside(place) && part_beside.is_none_or(|part| is_beside(place, part));
            let (x, y) = room.take(wanted, (half.0 + gap, half.1 + gap), width / 1.5, &is_allowed)?;
            Some(format!("{}px {}px", (x - half.0) as i32, (y - half.1) as i32))
        });
        has_moved |= free_room::shift(&element, "translate", shift);
    }
    Some(has_moved)
}
