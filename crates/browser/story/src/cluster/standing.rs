//! Which nodes belong to the cluster, and which of them count in a majority.

use page_protocol::Ablation;
use raft_core::{Configuration, Edits, Line, LogIndex, NodeId, Role, Rules, Standing, Term};
use trace::NonVoter;

use super::{Cluster, Node};
use crate::quorum::{Tally, Threshold};

impl Cluster {
    /// Returns the configuration of the leader; without a leader, that of the most up-to-date log. With server
    /// processes, it can name nodes that the page does not observe.
    pub fn configuration(&self) -> &Configuration {
        &self.configuration
    }

    /// Returns the nodes that are members, in ascending order.
    pub fn members_only(&self) -> impl Iterator<Item = &Node> {
        self.nodes().filter(|node| node.is_member())
    }

    /// Counts the voters for which `has` is true.
    pub fn tally(&self, has: &dyn Fn(&Node) -> bool) -> Tally {
        let has = |id| self.node(id).is_some_and(has);
        self.threshold().count(&self.configuration, &has).weakest()
    }

    /// Counts the voters for which `has` is true, by the configuration in force on one node.
    pub fn tally_for(&self, node: &Node, has: &dyn Fn(&Node) -> bool) -> Tally {
        let own = node.status.as_ref().map_or(&self.configuration, |status| &status.configuration);
        node.threshold.count(own, &|id| self.node(id).is_some_and(has)).weakest()
    }

    /// Counts the running voters that follow this leader and reach it.
    pub fn followers(&self, leader: &Node) -> Tally {
        let follows = |node: &Node| {
            let known = node.status.as_ref().filter(|_| node.is_up()).and_then(|status| status.leader);
            known == Some(leader.id) && node.term() == leader.term() && self.are_linked(node.id, leader.id)
        };
        self.tally_for(leader, &follows)
    }

    /// Returns how many voters the next commit needs. Without a leader, that takes an election, too, and an edit can ask more for it.
    pub fn threshold(&self) -> Threshold {
        let [votes, copies] = self.thresholds();
        let needs_more = || {
            let voters = self.configuration.voters().count();
            votes.needed(voters) > copies.needed(voters) && self.nodes().all(|node| node.role() != Some(Role::Leader))
        };
        if !self.edits.is_empty() && needs_more() { votes } else { copies }
    }

    fn thresholds(&self) -> [Threshold; 2] {
        [Line::VotesNeeded, Line::CopiesNeeded].map(|line| Threshold::of(line, self.rules, &self.edits))
    }

    /// Notes the rules that all nodes follow. The nodes do not report them.
    pub fn set_rules(&mut self, rules: Rules) {
        self.rules = rules;
        self.has_lacked_rule |= !self.follows_raft();
        let [votes, copies] = self.thresholds();
        for node in &mut self.nodes {
            (node.vote_threshold, node.threshold) = (votes.clone(), copies.clone());
        }
    }

    /// Notes the edits that all nodes follow.
    pub fn set_edits(&mut self, edits: &Edits) {
        self.edits = edits.clone();
        self.set_rules(self.rules);
    }

    /// Notes the rules and edits of a recorded instant.
    pub fn follow(&mut self, ablation: &Ablation) {
        (self.has_lacked_rule, self.rules) = (ablation.has_lacked_rule, ablation.rules);
        let none = Edits::default();
        self.set_edits(if ablation.follows_edits { &ablation.edits } else { &none });
    }

    /// Reports whether an edit replaces this line.
    pub fn is_edited(&self, line: Line) -> bool {
        self.edits.of(line).is_some()
    }

    /// Reports whether a leader counts only copies that a follower has confirmed to it in its term.
    pub fn counts_confirmations(&self) -> bool {
        !self.is_edited(Line::MatchIndex) && !self.is_edited(Line::CountsReply)
    }

    /// Reports whether a node drops all entries after one that conflicts.
    pub(crate) fn drops_tail(&self) -> bool {
        (self.edits.of(Line::DropsTail)).map_or(self.rules.drop_tail_on_conflict, |edit| edit.decide(&[1]) != 0)
    }

    /// Reports whether the nodes follow Raft: no rule is off, and no line is edited. Each claim that assumes Raft needs this.
    pub fn follows_raft(&self) -> bool {
        self.rules == Rules::default() && self.edits.is_empty()
    }

    /// Adds or drops nodes at the end, so that their numbers are 1 to `count`.
    pub fn set_node_count(&mut self, count: usize) {
        self.nodes.truncate(count);
        while self.nodes.len() < count {
            let id = NodeId(self.nodes.len() as u8 + 1);
            let [vote_threshold, threshold] = self.thresholds();
            self.nodes.push(Node {
                standing: self.configuration.standing(id),
                threshold,
                vote_threshold,
                ..Node::new(id)
            });
        }
    }

    /// Takes all nodes for voters until one of them reports a configuration.
    pub fn forget_configuration(&mut self) {
        self.adopt(Configuration::of_voters(&self.members()));
    }

    pub(super) fn follow_configuration(&mut self) {
        let best_log = || self.nodes().max_by_key(|node| (node.status.is_some(), node.last_term(), node.last_index()));
        let best = self.leader().or_else(best_log).and_then(|node| node.status.as_ref());
        if let Some(status) = best.filter(|status| status.configuration != self.configuration) {
            self.adopt(status.configuration.clone());
        }
    }

    fn adopt(&mut self, configuration: Configuration) {
        for node in &mut self.nodes {
            node.standing = configuration.standing(node.id);
        }
        self.configuration = configuration;
    }
}

impl Node {
    /// Reports whether it belongs to the cluster. A leader that removes itself does so until it steps down.
    pub fn is_member(&self) -> bool {
        self.standing != Standing::Outside || self.role() == Some(Role::Leader)
    }

    /// Reports whether it is neither a member, nor a new node that waits to become one.
    pub fn is_removed(&self) -> bool {
        !self.is_member() && (!self.runs() || self.term() > Term(0))
    }

    /// Reports whether it runs and acts as a learner, because it has lost its disk.
    pub fn is_rejoining(&self) -> bool {
        self.is_up() && self.status.as_ref().is_some_and(|status| status.is_rejoining)
    }

    /// Returns why it has no vote, unless it leads. A learner that is down counts only as crashed.
    pub fn non_voter(&self) -> Option<NonVoter> {
        match self.role() {
            Some(Role::Leader) => None,
            _ if !self.is_member() => Some(NonVoter::Outside),
            _ if self.is_rejoining() => Some(NonVoter::Rejoining),
            _ => (self.runs() && self.standing == Standing::Learner).then_some(NonVoter::Learner),
        }
    }

    /// Returns the term of its last entry. Nodes do not report the term of a snapshot, so their own stands for it.
    pub(crate) fn last_term(&self) -> Term {
        match self.log.last() {
            Some(entry) => entry.term,
            None if self.snapshot_index > LogIndex::ZERO => self.term(),
            None => Term(0),
        }
    }
}
