//! Finds what a branch takes over beside the states of the nodes: cuts, actions under way, and the calls on each side of a cut.

use netem::LinkSettings;
use raft_core::{Instant, NodeId};
use story::journal::{ActionId, OpenCall, ToldAct};
use trace::tape::ClusterAt;
use trace::{SimulatedFault, UserAction};

use super::Recording;
use crate::run::{Mark, Run};

impl Recording {
    /// Returns the first acts of a branch from an instant of a run's own tape.
    pub(super) fn inherited_acts(&self, parent: &Run, at: Instant) -> Vec<(Mark, UserAction)> {
        let journal = self.journal(parent, None, at);
        let mut calls = journal.open_calls(at);
        calls.sort_by_key(|call| call.client.is_none());
        let continued = calls.into_iter().filter_map(|OpenCall { action, operation, client, .. }| {
            let act = match client {
                Some(client) => SimulatedFault::Confine(client, operation.clone(), action.beside?),
                None => SimulatedFault::Call(action.beside?, action.label, operation.clone()),
            };
            Some((Mark::inherited(action.id), UserAction::Simulate(act)))
        });
        let faults = cuts_of_scenario(parent, at).into_iter().chain(missed_acts(parent, at));
        faults.map(|act| (Mark::inherited(ActionId(0)), act)).chain(continued).collect()
    }
}

/// Returns the acts that the journal has by an instant, and that have not reached their nodes.
fn missed_acts(parent: &Run, at: Instant) -> Vec<UserAction> {
    let moment = std::cell::LazyCell::new(|| parent.checked_run.tape.cluster_at(at));
    let running = |id| moment.nodes.iter().find(|(own, _)| *own == id)?.1.as_ref();
    let is_missed = |act: &&ToldAct| match **act {
        ToldAct::Crash(id) | ToldAct::Wipe(id) => running(id).is_some(),
        ToldAct::SetPaused(id, paused) => running(id).is_some_and(|node| node.is_paused() != paused),
        ToldAct::Link { from, to, cut } => {
            running(from).is_some_and(|node| node.cut_outbound().contains(&to) != cut)
                || running(to).is_some_and(|node| node.cut_inbound().any(|peer| peer == from) != cut)
        }
        _ => false,
    };
    parent.acts_under_way(at).into_iter().filter(is_missed).filter_map(|act| repetition(act, &moment)).collect()
}

/// Returns the act with which a branch does the same to these nodes, if it can.
pub fn repetition(act: &ToldAct, moment: &ClusterAt) -> Option<UserAction> {
    Some(match *act {
        ToldAct::Crash(id) => UserAction::Crash(id),
        ToldAct::Start(id) => UserAction::Start(id),
        ToldAct::Wipe(id) => UserAction::Wipe(id),
        ToldAct::SetPaused(id, paused) => UserAction::SetPaused(id, paused),
        ToldAct::Link { from, to, cut } => {
            // All links of a page have the same delay.
            let (_, link) = moment.nodes.iter().find_map(|(_, node)| node.as_ref()?.links().next())?;
            UserAction::SetLink { from, to, settings: LinkSettings { cut, ..link } }
        }
        ToldAct::Call(ref operation) => UserAction::Submit(operation.clone()),
        ToldAct::Admin(ref request) => UserAction::Admin(request.clone()),
        ToldAct::FireTimer(id) => UserAction::FireTimer(id),
        ToldAct::Recover => UserAction::Recover,
        ToldAct::Message(message, to, action) => UserAction::AlterMessage { to, message, action },
        ToldAct::GiveUp => UserAction::Simulate(SimulatedFault::GiveUp),
        ToldAct::Set(_) | ToldAct::CancelChange => return None,
    })
}

/// Returns the actions with which a branch cuts the links that a scenario has cut at an instant. The simulated network
/// has cut them, so the states of the nodes do not have them.
pub fn cuts_of_scenario(parent: &Run, at: Instant) -> Vec<UserAction> {
    let Some((cuts, link)) = parent.scenario_cuts.as_ref().zip(parent.links()) else {
        return Vec::new();
    };
    let settings = LinkSettings { cut: true, ..link };
    let members = parent.checked_run.tape.members_at(at);
    let of_sender = |&from: &NodeId| {
        let receivers = cuts.cut_from(from, at).into_iter().filter(|to| members.contains(to));
        receivers.map(move |to| UserAction::SetLink { from, to, settings })
    };
    members.iter().flat_map(of_sender).collect()
}
