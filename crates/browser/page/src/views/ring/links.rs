//! The list *Links*: network partitions that cut several links at once.

use leptos::prelude::*;
use raft_core::NodeId;
use story::diagnosis::works;

use crate::control::app::{App, app};
use crate::state::stage::halves::near_side;
use crate::views::common::menu;
use crate::views::common::widgets::act;

/// Reports whether two nodes reach each other. The arguments are the places of both nodes in the ring, the number of
/// nodes, and the leader's place.
type Reach = fn(one: usize, other: usize, count: usize, leader: usize) -> bool;

/// Separates the leader and the next nodes, too few for a majority, from the others.
fn in_halves(one: usize, other: usize, count: usize, leader: usize) -> bool {
    let is_with_leader = |position: usize| (position + count - leader) % count < count / 2;
    is_with_leader(one) == is_with_leader(other)
}

/// Returns the partitions for a cluster of `count` nodes: each with its name, and which nodes reach each other.
fn partitions(count: usize) -> Vec<(String, Reach)> {
    let mut found: Vec<(String, Reach)> = vec![("All reach all".to_owned(), |_, _, _, _| true)];
    let (smaller, larger) = (count / 2, count - count / 2);
    if smaller > 1 {
        let leads = if smaller < larger {
            ", leader in the smaller part"
        } else {
            ""
        };
        found.push((format!("Split {larger}–{smaller}{leads}"), in_halves));
    }
    if count > 1 {
        found.push(("Leader alone".to_owned(), |one, other, _, leader| {
            one != leader && other != leader
        }));
    }
    if count > 4 {
        let part = |number: usize| (0..count).filter(|position| position * 3 / count == number).count();
        found.push((
            format!("Split {}–{}–{}", part(0), part(1), part(2)),
            |one, other, count, _| one * 3 / count == other * 3 / count,
        ));
    }
    if count > 2 {
        found.push(("Chain".to_owned(), |one, other, _, _| one.abs_diff(other) == 1));
    }
    found
}

/// The list of partitions.
#[component]
pub(crate) fn Partitions() -> impl IntoView {
    let shown = Memo::new(|_| {
        app().signals.version.track();
        app().shown().configuration().voters().count()
    });
    let choices = move || {
        let choices = partitions(shown.get()).into_iter().map(|(name, reach)| {
            view! {
                <button on:click=act(move || { divide(&app(), reach); menu::close_list("details.partitions"); })>{name}</button>
            }
        });
        choices.collect_view()
    };
    view! {
        <details class="files partitions"><summary title="Cut several links at once, or repair them all">"Links"</summary><div class="files-menu">
            {choices}
            <p>"Or draw a line around some nodes to cut them off."</p>
        </div></details>
    }
}

/// Cuts the leader and too few others off from the rest.
pub(crate) fn cut_in_halves() {
    let app = app();
    let running = {
        let cluster = app.shown();
        Vec::from_iter(
            cluster
                .configuration()
                .voters()
                .map(|id| cluster.node(id).is_none_or(works)),
        )
    };
    divide(&app, |one, other, _, leader| {
        let near = near_side(&running, leader);
        near.get(one) == near.get(other)
    });
}

/// Repairs all links.
pub(crate) fn repair_all() {
    set_cuts(&app(), |_, _| Some(false));
    app().leave_cut();
}

/// Cuts every link between nodes that must not reach each other, and repairs all others.
fn divide(app: &std::rc::Rc<App>, reach: impl Fn(usize, usize, usize, usize) -> bool) {
    let nodes = app.shown().members();
    let members: Vec<NodeId> = app.shown().configuration().voters().collect();
    let leader = app.shown().leader().map(|leader| leader.id);
    let leader = leader
        .and_then(|id| members.iter().position(|member| *member == id))
        .unwrap_or(0);
    // Only voters decide which part has a majority. All other nodes stay with the voter before the leader.
    let count = members.len().max(1);
    let position = |seat: usize| {
        members
            .iter()
            .position(|id| *id == nodes[seat])
            .unwrap_or((leader + count - 1) % count)
    };
    set_cuts(app, |one, other| {
        Some(!reach(position(one), position(other), count, leader))
    });
}

/// Cuts or repairs links in both directions. For the places of two nodes in the ring, `wanted` returns whether their
/// link must be cut, or `None` to leave it as it is.
pub(crate) fn set_cuts(app: &std::rc::Rc<App>, wanted: impl Fn(usize, usize) -> Option<bool>) {
    let (members, cut): (Vec<NodeId>, Vec<(NodeId, NodeId)>) = {
        let cluster = app.shown();
        let members = cluster.members();
        let pairs = members
            .iter()
            .flat_map(|one| members.iter().map(move |other| (*one, *other)));
        let cut = pairs.filter(|(one, other)| cluster.is_cut(*one, *other)).collect();
        (members, cut)
    };
    for (position, one) in members.iter().enumerate() {
        for (behind, other) in members.iter().enumerate().skip(position + 1) {
            let Some(is_cut) = wanted(position, behind) else {
                continue;
            };
            let was_cut = (cut.contains(&(*one, *other)), cut.contains(&(*other, *one)));
            if was_cut != (is_cut, is_cut) {
                app.cut_link(*one, *other, is_cut, is_cut);
            }
        }
    }
}
