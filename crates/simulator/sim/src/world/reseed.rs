//! Copies a world and changes its seed, to see what else could have happened from an instant.

use std::borrow::Cow;

use ftqueue::{Sequence, SessionId};
use node::Node;
use raft_core::Instant;
use rand::rngs::ChaCha8Rng;
use rand::{Rng, SeedableRng};
use trace::tape::TapeSegment;

use super::due::DeadlineCache;
use super::{Event, NodeSlot, WORLD_STREAM, World};
use crate::check::Violation;
use crate::scenario::Scenario;

impl World<'_> {
    /// Returns a world that continues exactly as this one would. It has no last instant, and records no inputs.
    pub fn copy(&self) -> World<'_> {
        self.copy_with(Cow::Borrowed(&*self.scenario))
    }

    /// Returns a copy like [`World::copy`] that has its own scenario.
    pub fn detached(&self) -> World<'static> {
        self.copy_with(Cow::Owned(Scenario::clone(&self.scenario)))
    }

    /// Makes everything that is drawn from now on follow from `seed`: election timeouts, the fates of messages, the delays of clients and
    /// the times of flushes. Running timers and messages in flight keep what was drawn for them.
    ///
    /// If the world records its inputs, call this before the first event.
    pub fn change_seed(&mut self, seed: u64) {
        self.random = ChaCha8Rng::seed_from_u64(seed);
        self.random.set_stream(WORLD_STREAM);
        for link in &mut self.links {
            link.reseed(self.random.next_u64());
        }
        if let Some(segments) = &mut self.segments {
            segments.retain(|recorded| !matches!(recorded.segment, TapeSegment::Began { .. }));
        }
        for position in 0..self.slots.len() {
            let slot = &mut self.slots[position];
            slot.config.raft.seed = self.random.next_u64();
            let Some(node) = &mut slot.node else { continue };
            node.reseed(self.random.next_u64());
            if self.segments.is_some() {
                self.record_state(position);
            }
        }
    }

    /// Changes the seed after all events of an instant, and collects the events from now on.
    pub(crate) fn watch_other_seed(&mut self, after: Instant, seed: u64) {
        self.reported = Some(Vec::new());
        self.schedule(Instant(after.0.saturating_add(1)), Event::OtherSeed { seed });
    }

    /// Gives the idle clients these sessions, each with the number of its next write, and tells them the leader. The other idle clients
    /// lose their sessions, so they open one before their next write.
    pub fn set_sessions(&mut self, sessions: &[(SessionId, Sequence)]) {
        let leader = self.leading_node().map(|node| (node.view().id, node.view().term));
        let mut sessions = sessions.iter().copied();
        for caller in self.callers.iter_mut().filter(|caller| caller.is_idle()) {
            let session = sessions.next();
            caller.client.set_session(session);
            if let Some((node, term)) = session.and(leader) {
                caller.client.leading(self.now, node, term);
            }
        }
        self.due.is_stale = true;
    }

    /// Checks the answers that the clients of a scenario have received so far.
    ///
    /// # Errors
    /// No order of the operations explains them.
    pub fn judge_answers(&mut self) -> Result<(), Violation> {
        if self.has_two_histories() {
            return Ok(());
        }
        self.history_checker.judge(self.now, Instant::NEVER)
    }

    fn copy_with<'b>(&self, scenario: Cow<'b, Scenario>) -> World<'b> {
        let mut random = ChaCha8Rng::from_seed(self.random.get_seed());
        random.set_stream(WORLD_STREAM);
        random.set_word_pos(self.random.get_word_pos());
        World {
            scenario,
            now: self.now,
            last: Instant::NEVER,
            slots: self.slots.iter().map(NodeSlot::copy).collect(),
            links: self.links.clone(),
            latest_us: self.latest_us.clone(),
            old_frames: self.old_frames.clone(),
            remembers_frames: self.remembers_frames,
            heavy_tail: self.heavy_tail,
            held_frames: self.held_frames.clone(),
            callers: self.callers.clone(),
            line: self.line.clone(),
            admin: self.admin.clone(),
            admin_results: self.admin_results.clone(),
            direct_replies: self.direct_replies.clone(),
            loses_answers: self.loses_answers,
            steps_down_early: self.steps_down_early,
            scheduled: self.scheduled.clone(),
            due: DeadlineCache::not_asked(),
            next_fault: self.next_fault,
            next_operation: self.next_operation,
            active: self.active.clone(),
            effects: self.effects,
            healed: self.healed,
            epoch: self.epoch,
            checkpoint: self.checkpoint.clone(),
            spare_calls: Vec::new(),
            random,
            outbox: None,
            node_events: Vec::new(),
            fates: Vec::new(),
            reported: self.reported.clone(),
            reports_nodes: self.reports_nodes,
            segments: None,
            sent_writes: Vec::new(),
            node_watch: None,
            reports_states: self.reports_states,
            touched: None,
            requests: self.requests.clone(),
            trace: self.trace,
            events: self.events,
            sent_bytes: self.sent_bytes,
            answered: self.answered,
            faults_begun: self.faults_begun,
            faults_by_hand: self.faults_by_hand.clone(),
            checker: self.checker.clone(),
            conflicts: self.conflicts.clone(),
            history_watch: self.history_watch.clone(),
            told_members: self.told_members.clone(),
            told_of: self.told_of,
            next_sample: self.next_sample,
            leader_due: self.leader_due,
            leader_time: self.leader_time,
            trial: self.trial.clone(),
            served_until_loss: self.served_until_loss,
            step_checker: self.step_checker.clone(),
            history_checker: self.history_checker.clone(),
            coverage: self.coverage,
            slow_disks: self.slow_disks.clone(),
        }
    }
}

impl NodeSlot {
    fn copy(&self) -> NodeSlot {
        let copy =
            |node: &Node| Node::load(&node.save()).unwrap_or_else(|_| unreachable!("a saved node can be loaded"));
        NodeSlot {
            node: self.node.as_ref().map(copy),
            disk: self.disk.clone(),
            config: self.config.clone(),
            restored_disk: self.restored_disk.clone(),
            ..*self
        }
    }
}
