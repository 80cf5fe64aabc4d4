//! What only a node with [`Edits`] does.

use super::{Out, Raft, RoleState};
use crate::decider::Decider;
use crate::decisions::Decides;
use crate::{Difference, Duration, Edits, Event, FollowReason, Line, Machine, NodeId, Outbox, Rules, Term};

impl<M: Machine> Raft<M> {
    /// Returns the edits that the node follows.
    pub fn edits(&self) -> &Edits {
        &self.decider.edits
    }

    /// Reports whether the node follows Raft: it has no edit, and no rule is off.
    pub fn is_raft(&self) -> bool {
        self.config.rules == Rules::default() && self.edits().is_empty()
    }

    /// Reports whether the node decides a line as Raft does: no edit replaces it, and no rule is off that changes it.
    pub fn follows(&self, line: Line) -> bool {
        !self.decider.is_changed(line)
    }

    /// Makes the node follow these edits from the next step on, to show what a line is for. Then no guarantee holds, except that
    /// the core does not panic. Edits are not serialized: a node that boots or is deserialized has none.
    pub fn set_edits(&mut self, edits: Edits) {
        self.decider = Decider::new(self.config.rules, edits);
        self.assign_seats();
    }

    /// Lets the edits decide about the election timeout that the node has drawn at its boot. Call it once, before the first step.
    pub fn edit_first_timeout(&mut self, out: &mut Outbox<M::Command, M::Output>) {
        let timeout = Duration(self.decided_timeout(self.timer.timeout.0));
        if timeout != self.timer.timeout && matches!(self.role, RoleState::Follower) {
            (self.timer.deadline, self.timer.timeout) = (self.now + timeout, timeout);
            self.reporter.report(out, Event::ElectionTimerSet { timeout });
        }
    }

    /// Returns the first decision since [`Raft::set_edits`] in which an edit has differed from Raft. The two lines that only say how
    /// many nodes are needed never count here.
    pub fn first_difference(&self) -> Option<&Difference> {
        self.decider.first_difference.as_ref()
    }

    /// Handles the term of a message if it is not higher than ours. Raft does nothing then, but an edit can.
    #[cold]
    pub(super) fn heed_known_term(&mut self, term: Term, from: NodeId, out: &mut Out<M>) {
        let (theirs, ours) = (term.0, self.hard_state.term.0);
        if self.decider.forgets_vote(theirs, ours) {
            self.hard_state.voted_for = None;
        }
        let was_leader = matches!(self.role, RoleState::Leader(_));
        if (was_leader || matches!(self.role, RoleState::Candidate(_))) && self.decider.steps_down(theirs, ours) {
            self.become_follower(None, FollowReason::NewerTerm { from }, out);
            if was_leader {
                self.start_election_timer(out);
            }
        }
    }
}
