//! The connections between simulated machines. A node sends to another only if it knows an address at which that one listens.

use std::collections::BTreeSet;

use netem::LinkSettings;
use raft_core::{Instant, NodeId};
use trace::UserAction;

use super::machine::{Machine, Running};
use crate::World;
use crate::check::Violation;

#[derive(Default)]
pub(super) struct Network {
    /// A node without any connection, and until when.
    pub(super) isolated: Option<(NodeId, Instant)>,
    /// The sender and the receiver of each link that is cut.
    cuts: BTreeSet<(NodeId, NodeId)>,
}

impl Network {
    /// Opens and closes the connections between all machines, and cuts each link that has none.
    pub(super) fn connect(&mut self, world: &mut World<'_>, machines: &mut [Machine]) -> Result<(), Violation> {
        self.isolated = self.isolated.filter(|(_, until)| world.now() < *until);
        for from in 0..machines.len() {
            for to in 0..machines.len() {
                let Ok([sender, receiver]) = machines.get_disjoint_mut([from, to]) else {
                    continue;
                };
                let Some((link, cut)) = self.dial(sender, receiver) else {
                    continue;
                };
                let has_changed = if cut { self.cuts.insert(link) } else { self.cuts.remove(&link) };
                if has_changed {
                    let settings = LinkSettings { cut, ..LinkSettings::default() };
                    let (from, to) = link;
                    world.act(&UserAction::SetLink { from, to, settings })?;
                }
            }
        }
        Ok(())
    }

    /// Lets one machine connect to another. If both run, returns their nodes, and whether there is no connection.
    fn dial(&self, sender: &mut Machine, receiver: &mut Machine) -> Option<((NodeId, NodeId), bool)> {
        let is_contact = sender.contact.is_some() && sender.contact == receiver.member;
        let (from, peer) = (sender.running_mut()?, receiver.member.as_ref()?.id);
        let is_isolated = self.isolated.is_some_and(|(id, _)| id == from.me.id || id == peer);
        let Some(to) = receiver.running_mut().filter(|_| !is_isolated) else {
            from.addresses.set_reached(peer, None);
            return is_isolated.then_some(((from.me.id, peer), true));
        };
        let is_open = knows_address(from, to) && has_frames_for(from, to);
        if is_open || is_contact {
            from.named.insert(peer, to.addresses.members());
        }
        if is_open && from.addresses.of(peer).reached.is_none() {
            to.addresses.introduce(from.me.clone());
        }
        from.addresses.set_reached(peer, is_open.then(|| to.me.clone()));
        Some(((from.me.id, peer), !is_open))
    }
}

fn knows_address(from: &Running, to: &Running) -> bool {
    let hints = from.named.values().flatten().filter(|node| node.id == to.me.id);
    let candidates = from.addresses.of(to.me.id).candidates(hints.cloned().collect());
    candidates.iter().any(|node| node.address() == to.me.address())
}

/// A node connects to its members, and to each node that it must answer.
fn has_frames_for(from: &Running, to: &Running) -> bool {
    from.addresses.members().iter().any(|node| node.id == to.me.id) || to.addresses.of(from.me.id).reached.is_some()
}
