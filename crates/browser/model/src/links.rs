//! Cuts, repairs and slows links.

use netem::LinkSettings;
use raft_core::NodeId;
use story::journal::{Author, Setting, ToldAct};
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
        self.effect(Effect::Announce(if deafens { format!("{id} is deaf") } else { format!("{id} hears again") }));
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

    /// Returns the delay and the loss of one direction of a link at the shown instant, if these are known.
    pub fn link(&self, from: NodeId, to: NodeId) -> Option<LinkSettings> {
        if !self.shows_past() {
            return self.fleet.link(from, to);
        }
        let mut links = self.shown().node(from)?.links.iter();
        links.find(|(peer, _)| *peer == to).map(|(_, link)| *link)
    }

    /// Returns the directions of links whose delay or loss differs from that of most. A lesson speaks of its own.
    pub fn unusual_links(&self) -> Vec<(NodeId, NodeId)> {
        let (nodes, mut all) = (self.shown().members(), Vec::new());
        for &from in nodes.iter().filter(|_| !self.shows_lesson()) {
            let known = nodes.iter().filter_map(|&to| Some((to, self.link(from, to)?)));
            all.extend(known.map(|(to, link)| ((from, to), (link.delay_us, link.loss))));
        }
        let is_usual = |values: &(u64, f64)| 2 * all.iter().filter(|(_, other)| other == values).count() >= all.len();
        let usual = all.iter().map(|(_, values)| *values).find(is_usual);
        let unusual = all.iter().filter(|(_, values)| usual.is_some_and(|usual| usual != *values));
        unusual.map(|(ends, _)| *ends).collect()
    }

    /// Reports whether a person can set the delay and the loss of a link now.
    pub fn can_tune_links(&self) -> bool {
        !self.shows_past() && !self.shows_lesson()
    }

    /// Sets the delay and the loss of one direction of a link of the live cluster.
    pub(super) fn tune_link(&mut self, from: NodeId, to: NodeId, delay_ms: u64, loss_percent: u64) {
        if self.can_tune_links() && self.fleet.link(from, to).is_some() {
            let setting = Setting::Link { from, to, delay_ms, loss_percent };
            self.note_act(Author::Person, ToldAct::Set(setting));
            self.tell_link_ends(from, to, &|link| {
                (link.delay_us, link.loss) = (delay_ms * 1_000, loss_percent as f64 / 100.0);
            });
        }
    }

    fn act_on_link(&mut self, from: NodeId, to: NodeId, cut: bool) {
        let settings = LinkSettings { cut, ..self.link(from, to).unwrap_or(self.settings.link()) };
        self.act(UserAction::SetLink { from, to, settings });
    }

    /// Cuts or repairs one direction of a link of the live cluster.
    pub(super) fn set_cut(&mut self, from: NodeId, to: NodeId, cut: bool) {
        self.tell_link_ends(from, to, &|link| link.cut = cut);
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
