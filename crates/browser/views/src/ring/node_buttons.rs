//! The buttons for a node.

use leptos::prelude::*;
use model::{Command, Model};
use node::protocol::AdminRequest;
use page_protocol::Permission;
use raft_core::{NodeId, Role, Standing};
use shell::host::{model, send};
use shell::lesson::learning;
use story::cluster::Node;
use trace::UserAction;

use super::members;
use crate::settings::delete_dialogs;

/// A button for a node, in its menu or on its card.
pub struct NodeButton {
    /// Returns its name, which depends on the state of the node.
    pub label: fn(&Model, NodeId) -> &'static str,
    /// Carries it out.
    pub does: fn(NodeId),
    /// Reports whether the state of the node allows it.
    is_possible: fn(&Model, &Node) -> bool,
    /// Reports whether a challenge with these kinds of actions allows it.
    is_allowed: fn(&Node, &[Permission]) -> bool,
}

/// Crashes or restarts the node.
pub(crate) const CRASH: NodeButton = NodeButton {
    label: |model, id| if runs(model, id) { "Crash" } else { "Restart" },
    does: |id| send(Command::CrashOrStart(id)),
    is_possible: |_, node| node.runs() || node.is_member(),
    is_allowed: |node, allowed| allowed.contains(&if node.runs() { Permission::Crash } else { Permission::Start }),
};
/// Pauses or resumes the node.
pub(crate) const PAUSE: NodeButton = NodeButton {
    label: |model, id| if is_paused(model, id) { "Resume" } else { "Pause" },
    does: |id| send(Command::PauseOrResume(id)),
    is_possible: |_, node| node.runs(),
    is_allowed: |_, allowed| allowed.contains(&Permission::Pause),
};
/// Cuts or repairs all its links.
pub(crate) const ISOLATE: NodeButton = NodeButton {
    label: |model, id| {
        if model.shown().is_isolated(id) { "Repair its links" } else { "Isolate" }
    },
    does: |id| send(Command::IsolateOrRejoin(id)),
    is_possible: |_, _| true,
    is_allowed: |_, allowed| allowed.contains(&Permission::Links),
};
const MAKE_LEADER: NodeButton = NodeButton {
    label: |_, _| "Make leader",
    does: |id| send(UserAction::Admin(AdminRequest::TransferLeadership(Some(id)))),
    is_possible: |_, node| node.standing == Standing::Voter && node.role().is_some_and(|role| role != Role::Leader),
    is_allowed: |_, allowed| allowed.contains(&Permission::Transfer),
};
const MAKE_LEARNER: NodeButton = NodeButton {
    label: |model, id| {
        if stays_learner(model, id) { "Make voter" } else { "Make learner" }
    },
    does: |id| members::change(id, if stays_learner(&model(), id) { Standing::Voter } else { Standing::Learner }),
    is_possible: |_, _| true,
    is_allowed: |_, allowed| allowed.contains(&Permission::Members),
};
const REMOVE: NodeButton = NodeButton {
    label: |model, id| if is_removed(model, id) { "Add again" } else { "Remove" },
    does: |id| members::change(id, if is_removed(&model(), id) { Standing::Voter } else { Standing::Outside }),
    is_possible: |_, _| true,
    is_allowed: |_, allowed| allowed.contains(&Permission::Members),
};
const MAKE_DEAF: NodeButton = NodeButton {
    label: |model, id| {
        if model.shown().is_deaf(id) { "Let it hear again" } else { "Make deaf" }
    },
    does: |id| send(Command::DeafenOrHeal(id)),
    is_possible: |model, node| model.shown().nodes().count() > 1 && !model.shown().is_isolated(node.id),
    is_allowed: |_, allowed| allowed.contains(&Permission::Links),
};
const WIPE: NodeButton = NodeButton {
    label: |_, _| "Wipe disk…",
    does: delete_dialogs::ask_to_wipe,
    // Server processes have no files in the browser. In the past and in branches, every node is simulated.
    is_possible: |model, _| model.shows_past() || !model.live().are_processes(),
    is_allowed: |_, allowed| allowed.contains(&Permission::Wipe),
};
const DOWNLOAD_STATE: NodeButton = NodeButton {
    label: |_, _| "Download state",
    does: |id| send(Command::SaveState(id)),
    is_possible: |_, node| node.runs(),
    is_allowed: |_, _| true,
};
const DOWNLOAD_ACTIVITY: NodeButton = NodeButton {
    label: |_, _| "Download activity log",
    does: |id| send(Command::SaveActivity(id)),
    is_possible: |_, _| true,
    is_allowed: |_, _| true,
};
const FIRE_TIMER: NodeButton = NodeButton {
    label: |_, _| "Fire its timer",
    does: |id| send(UserAction::FireTimer(id)),
    is_possible: |_, node| node.is_up(),
    is_allowed: |_, allowed| allowed.contains(&Permission::Timers),
};
/// Lets all voters but the leader stand at once, whichever node it is asked of.
const SPLIT_VOTE: NodeButton = NodeButton {
    label: |_, _| "Split the vote",
    does: |_| send(Command::SplitVote),
    is_possible: |model, _| model.can_split_vote(),
    is_allowed: |_, allowed| allowed.contains(&Permission::Timers) && allowed.contains(&Permission::Extensions),
};
const ADD_NODE: NodeButton = NodeButton {
    label: |_, _| "Add node",
    does: |_| members::add(Standing::Voter),
    is_possible: |_, _| true,
    is_allowed: |_, allowed| allowed.contains(&Permission::Members),
};

/// The actions that the card of a node always shows.
pub const COMMON: &[NodeButton] = &[CRASH, PAUSE, ISOLATE, FIRE_TIMER, SPLIT_VOTE];
/// The actions that it unfolds.
pub const FURTHER: &[NodeButton] =
    &[MAKE_DEAF, WIPE, ADD_NODE, REMOVE, MAKE_LEADER, MAKE_LEARNER, DOWNLOAD_STATE, DOWNLOAD_ACTIVITY];

impl NodeButton {
    /// Reports whether the action is possible for the node as it is now, and allowed in the shown challenge.
    pub fn can_be_done(&self, model: &Model, id: NodeId) -> bool {
        let allowed = learning().lesson.with(|view| {
            let task = view.as_ref().filter(|view| !view.is_elsewhere)?.task.as_ref()?;
            Some(task.score.as_ref()?.allowed.clone())
        });
        let is_allowed = |node: &Node| allowed.is_none_or(|allowed| (self.is_allowed)(node, &allowed));
        model.shown().node(id).is_some_and(|node| (self.is_possible)(model, node) && is_allowed(node))
    }
}

/// Handles a press on a node: crashes it, starts it, or adds it again if it was removed.
pub(crate) fn press(id: NodeId) {
    if is_removed(&model(), id) {
        members::change(id, Standing::Voter);
    } else {
        send(Command::CrashOrStart(id));
    }
}

fn runs(model: &Model, id: NodeId) -> bool {
    model.shown().node(id).is_some_and(Node::runs)
}

fn is_paused(model: &Model, id: NodeId) -> bool {
    model.shown().node(id).is_some_and(|node| node.paused)
}

fn is_removed(model: &Model, id: NodeId) -> bool {
    model.shown().node(id).is_some_and(Node::is_removed)
}

fn stays_learner(model: &Model, id: NodeId) -> bool {
    model.shown().configuration().goal(id) == Standing::Learner
}
