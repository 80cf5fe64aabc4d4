//! Cuts and repairs links.

use netem::LinkSettings;
use raft_core::NodeId;
use trace::UserAction;

use super::Model;
use super::effect::Effect;
use super::nodes::Fault;
use crate::state::stage::halves::{self, LinkChange};

impl Model {
    /// Cuts every link of a node, or repairs them, except those to nodes that are isolated themselves.
    pub(super) fn isolate_or_rejoin(&mut self, id: NodeId) {
        let isolates = !self.shown().is_isolated(id);
        if !self.shows_past() {
            self.live.set(id, |node| node.isolated = isolates);
        }
        let nodes = self.shown().nodes();
        let peers = nodes.filter(|peer| peer.id != id && (isolates || !peer.isolated));
        for peer in peers.map(|peer| peer.id).collect::<Vec<_>>() {
            self.act_on_link(id, peer, isolates);
            self.act_on_link(peer, id, isolates);
        }
        self.announce_event(format!("{id} {}", if isolates { "isolated" } else { "rejoined" }));
    }

    /// Cuts every link to a node, while its own messages still leave; or repairs these links.
    pub(super) fn deafen_or_heal(&mut self, id: NodeId) {
        let deafens = !self.shown().is_deaf(id);
        for peer in self.shown().members() {
            if peer != id && !self.shown().node(peer).is_some_and(|peer| peer.isolated) {
                self.act_on_link(peer, id, deafens);
            }
        }
        self.effect(Effect::Announce(if deafens {
            format!("{id} is deaf")
        } else {
            format!("{id} hears again")
        }));
    }

    /// Sets whether each direction of these links is cut. If one is open, neither node counts as isolated any more.
    pub(super) fn change_links(&mut self, changes: Vec<LinkChange>) {
        for change in changes {
            let is_open = !change.cuts_there || !change.cuts_back;
            if is_open && !self.shows_past() {
                self.live.set(change.one, |node| node.isolated = false);
                self.live.set(change.other, |node| node.isolated = false);
            }
            self.act_on_link(change.one, change.other, change.cuts_there);
            self.act_on_link(change.other, change.one, change.cuts_back);
        }
    }

    pub(super) fn repair_all(&mut self) {
        self.change_links(halves::changes(self.shown(), &|_, _| Some(false)));
        self.leave_cut();
    }

    /// Reports whether a link is cut at the shown instant.
    pub fn has_cuts(&self) -> bool {
        self.shown().nodes().any(|node| !node.cut.is_empty())
    }

    /// Does what the button *Cut* or *Repair* says, unless a replay has shown another state than the present has.
    pub(super) fn cut_or_repair(&mut self) {
        let showed_cuts = self.has_cuts();
        self.leave_replay();
        match (showed_cuts, self.has_cuts()) {
            (true, true) => self.repair_all(),
            (false, false) => self.cut_when_ready(),
            (true, false) | (false, true) => {}
        }
    }

    fn act_on_link(&mut self, from: NodeId, to: NodeId, cut: bool) {
        let settings = LinkSettings {
            cut,
            ..self.settings.link()
        };
        self.act(UserAction::SetLink { from, to, settings });
    }

    /// Cuts or repairs one direction of a link of the live cluster.
    pub(super) fn set_cut(&mut self, from: NodeId, to: NodeId, cut: bool) {
        self.tell_link_ends(from, to, cut);
        self.show_cuts_of(from);
        let (low, high) = (from.min(to), from.max(to));
        let text = match (self.live.is_cut(low, high), self.live.is_cut(high, low)) {
            (false, false) => None,
            (true, true) => Some(format!("link {} – {} cut", low.0, high.0)),
            (true, false) => Some(format!("link {} → {} cut", low.0, high.0)),
            (false, true) => Some(format!("link {} → {} cut", high.0, low.0)),
        };
        self.mark_fault(Fault::Cut(low, high), text);
    }

    /// Updates which links of a node are shown as cut.
    pub(super) fn show_cuts_of(&mut self, from: NodeId) {
        let cut = self.fleet.cut_from(from);
        self.live.set(from, |node| node.cut = cut);
        self.follow_sides();
        self.touch();
    }

    /// Calls [`Model::follow_sides`] if a side has lost its last member, or has got its first.
    pub(super) fn follow_members_of_sides(&mut self) {
        let has_cuts = self.live.nodes().any(|node| !node.cut.is_empty());
        if has_cuts && self.live.sides().len() != self.clients.side_count() {
            self.follow_sides();
        }
    }

    /// Tells the clients which nodes are on each side of a cut.
    pub(super) fn follow_sides(&mut self) {
        let sides = self.live.sides().into_iter().map(|side| side.nodes).collect();
        self.clients.set_sides(self.now, sides, self.live.node_at_place(None));
        self.serve_clients_soon();
    }
}
