//! The list *Links*: network partitions that cut several links at once.

use leptos::prelude::*;
use model::Command;
use model::state::stage::halves;
use shell::host::{model, send};
use shell::signals::signals;

use crate::common::menu;
use crate::common::widgets::act;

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
        let leads = if smaller < larger { ", leader in the smaller part" } else { "" };
        found.push((format!("Split {larger}–{smaller}{leads}"), in_halves));
    }
    if count > 1 {
        found.push(("Leader alone".to_owned(), |one, other, _, leader| one != leader && other != leader));
    }
    if count > 4 {
        let part = |number: usize| (0..count).filter(|position| position * 3 / count == number).count();
        found.push((format!("Split {}–{}–{}", part(0), part(1), part(2)), |one, other, count, _| {
            one * 3 / count == other * 3 / count
        }));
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
        signals().version.track();
        model().shown().configuration().voters().count()
    });
    let choices = move || {
        let choices = partitions(shown.get()).into_iter().map(|(name, reach)| {
            view! {
                <button on:click=act(move || {
                    let changes = halves::divide(model().shown(), &reach);
                    send(Command::ChangeLinks(changes));
                    menu::close_list("details.partitions");
                })>{name}</button>
            }
        });
        choices.collect_view()
    };
    view! {
        <details class="files partitions">
            <summary title="Cut several links at once, or repair them all">"Links"</summary>
            <div class="files-menu">{choices} <p>"Or draw a line around some nodes to cut them off."</p></div>
        </details>
    }
}
