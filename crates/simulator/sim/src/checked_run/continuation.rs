//! Checks a continuation of a run with what the checkers have learned in that run.

use node::Node;
use raft_core::{Instant, LogIndex};

use super::CheckedRun;
use crate::check::{Guarantee, KnownCommit, LostWrite, Violation};

impl CheckedRun {
    /// Takes over the violations of `before` up to an instant, and its last commit by then. The states of the nodes show neither.
    pub fn inherit_verdict(&mut self, before: &CheckedRun, at: Instant) {
        let stands = |violation: &&Violation| violation.at <= at;
        self.violations = before.violations.iter().filter(stands).cloned().collect();
        self.linearizable = !self.violations.iter().any(|it| it.guarantee == Guarantee::Linearizable);
        self.cause = before.cause.clone().filter(|_| !self.violations.is_empty());
        self.remember_commit(before.last_commit(at));
    }

    /// Returns the last entry that was committed by an instant. Returns `None` after a loss of data, which could excuse its absence.
    pub fn last_commit(&self, at: Instant) -> Option<KnownCommit> {
        let has_lost_data = self.losses.iter().any(|(since, ..)| *since <= at);
        self.checker.last_commit(at).filter(|_| !has_lost_data)
    }

    /// Makes the checkers demand this entry of every later leader, even if no node knows any more that it is committed.
    pub fn remember_commit(&mut self, commit: Option<KnownCommit>) {
        self.checker.remember_commit(commit);
    }

    /// Starts the replay like [`CheckedRun::start_known_members`], as a continuation of `before`. That run is replayed up to `at`, and
    /// the members are in their states of that instant.
    ///
    /// The checkers remember what no node shows any more: earlier votes and leaders, commits, and what crashed nodes had to store.
    pub fn start_after(&mut self, before: &CheckedRun, at: Instant) {
        self.has_started = true;
        self.tape.start_known_members(&mut Vec::new());
        self.checker = before.checker.clone();
        self.inherit_losses(before, at);
        self.known.clone_from(&before.known);
        let members = self.tape.members_at(at);
        let running: Vec<&Node> = members.iter().filter_map(|id| self.tape.node(*id)).collect();
        if let Err(why) = self.checker.found(at, &running) {
            self.unjudged = Some((at, why.to_owned()));
        }
        for node in &running {
            self.step_checker.started(at, &self.checker, node);
            self.known.insert(node.view().id);
        }
        let down = members.iter().filter(|id| self.tape.node(**id).is_none());
        let down: Vec<Node> = down.filter_map(|id| Some(self.tape.disk(*id, at)?.into_promised())).collect();
        let nodes: Vec<&Node> = running.into_iter().chain(&down).collect();
        self.epoch = nodes.iter().map(|node| node.epoch()).max();
        let Some(furthest) = nodes.iter().max_by_key(|node| node.view().last_applied) else {
            return;
        };
        let applied = furthest.view().last_applied;
        if applied > LogIndex::ZERO {
            self.history_checker.found_at_work(at, applied, furthest.queues());
        }
        // The only node that knew of these commits may have crashed.
        self.checker.repeat_commands(applied, &nodes);
    }

    /// Returns the write that [`CheckReport::lost_write`](super::CheckReport::lost_write) names.
    pub fn lost_write(&self) -> Option<LostWrite> {
        self.lost_writes.named()
    }
}
