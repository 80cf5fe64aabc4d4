//! The controls that change the members, and the drawing of a joint configuration.

use std::cell::Cell;
use std::fmt::Write;

use js_sys::Math;
use leptos::prelude::*;
use model::Command;
use page_protocol::Permission;
use raft_core::{Feature, NodeId, Standing};
use shell::browser;
use shell::host::{model, report, send};
use shell::lesson::learning;
use trace::UserAction;

use super::geometry::{ASPECT, centre_of, node_radius};
use crate::common::dialog::{close, open};
use crate::common::widgets::{act, flag, text};

const DIALOG: &str = "fixed-dialog";

thread_local! {
    /// The change that waits for the answer to the dialog.
    static ASKED: Cell<Option<(NodeId, Standing)>> = const { Cell::new(None) };
}

/// Reports whether the page shows a challenge that refuses some action.
fn challenge_refuses(kinds: &[Permission]) -> bool {
    learning().lesson.with(|lesson| {
        let task = lesson.as_ref().filter(|lesson| !lesson.is_elsewhere).and_then(|lesson| lesson.task.as_ref());
        task.and_then(|task| task.score.as_ref())
            .is_some_and(|score| kinds.iter().any(|kind| !score.allowed.contains(kind)))
    })
}

/// Gives a node a goal. If the members of the shown run are fixed, offers to switch changes on first, where that is possible.
pub(crate) fn change(id: NodeId, goal: Standing) {
    let model = model();
    // The page cannot switch anything on in server processes. Their leader refuses by itself.
    let cannot_switch = (browser::processes().is_some() && !model.shows_past())
        || untrack(|| challenge_refuses(&[Permission::Members, Permission::Extensions]));
    if model.options().features.change_members || cannot_switch {
        return send(Command::SetStanding(id, goal));
    }
    ASKED.set(Some((id, goal)));
    open(DIALOG);
}

/// Adds a new node with this goal.
pub(crate) fn add(goal: Standing) {
    report(model().next_node().map(|id| change(id, goal)));
}

/// The buttons that add a node.
#[component]
pub(crate) fn AddButtons() -> impl IntoView {
    let is_refused = || challenge_refuses(&[Permission::Members]);
    view! {
        <button
            class="add-node"
            data-do="add-node"
            title="Start another node. It catches up, and then votes."
            hidden=is_refused
            on:click=act(|| add(Standing::Voter))
        >
            "Add node"
        </button>
        <button
            class="add-node as-learner"
            data-do="add-learner"
            title="Start a node that receives the log, but does not vote."
            hidden=is_refused
            on:click=act(|| add(Standing::Learner))
        >
            "Add learner"
        </button>
    }
}

/// The button that cancels a change, while that is possible.
#[component]
pub(crate) fn CancelChange() -> impl IntoView {
    view! {
        <button
            data-do="cancel-change"
            aria-label="Cancel the change"
            hidden=flag(|model| !model.can_cancel_change())
            on:click=act(|| send(Command::CancelChange))
        >
            "Cancel"
        </button>
    }
}

/// The question before the first change in a run whose members are fixed, closed.
#[component]
pub(crate) fn FixedMembersDialog() -> impl IntoView {
    let switch_on = act(|| {
        close(DIALOG);
        let model = model();
        send(UserAction::SetFeatures(model.options().features.with(Feature::ChangeMembers, true)));
        if let Some((id, goal)) = ASKED.take() {
            send(Command::SetStanding(id, goal));
        }
    });
    view! {
        <dialog id=DIALOG aria-labelledby="fixed-title">
            <h2 id="fixed-title">"The members of this run are fixed"</h2>
            <p>
                "The extension “change members” is off, as in runs that an earlier version saved. Switch it on from this instant?"
            </p>
            <div class="dialog-buttons">
                <button on:click=act(|| close(DIALOG))>"Cancel"</button>
                <button class="on" autofocus on:click=switch_on>
                    "Switch it on and continue"
                </button>
            </div>
        </dialog>
    }
}

/// Two outlines during a joint configuration: a dashed one around the old voters, a solid one around the new voters.
#[component]
pub(crate) fn Memberships() -> impl IntoView {
    let around = |is_new: bool, margin: f64| {
        text(move |model| {
            let cluster = model.shown();
            let (configuration, count) = (cluster.configuration(), cluster.nodes().count());
            let voters = configuration.members.iter().filter(|member| {
                let belongs = if is_new { member.goal == Standing::Voter } else { member.is_voter };
                configuration.is_joint && belongs && cluster.node(member.id).is_some()
            });
            let centres: Vec<_> = voters.map(|member| centre_of(member.id, count)).collect();
            outline(&centres, node_radius(count) + margin)
        })
    };
    view! {
        <svg class="memberships" viewBox=format!("0 0 1 {ASPECT}") aria-hidden="true">
            <path class="old" d=around(false, 0.024) />
            <path class="new" d=around(true, 0.034) />
        </svg>
    }
}

/// Returns an SVG path at a distance around the corners of a convex shape, which are in clockwise order.
fn outline(corners: &[(f64, f64)], distance: f64) -> String {
    if let [(x, y)] = *corners {
        return outline(&[(x - 0.001, y), (x + 0.001, y)], distance);
    }
    let mut path = String::new();
    let edges = corners.iter().cycle().zip(corners.iter().cycle().skip(1));
    for (number, (&(x, y), &(next_x, next_y))) in edges.take(corners.len() + 1).enumerate() {
        let scale = distance / Math::hypot(next_x - x, next_y - y);
        let (out_x, out_y) = ((next_y - y) * scale, (x - next_x) * scale);
        let step = if number == 0 { "M".to_owned() } else { format!("A{distance} {distance} 0 0 1 ") };
        let _ = write!(path, "{step}{} {}", x + out_x, y + out_y);
        if number < corners.len() {
            let _ = write!(path, "L{} {}", next_x + out_x, next_y + out_y);
        }
    }
    path
}
