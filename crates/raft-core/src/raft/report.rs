//! Reports events, if the host listens. Nothing here changes what a node decides.

use super::quorum::Tally;
use super::{Out, Raft, RoleState};
use crate::{CommitHold, Event, IgnoreReason, LogIndex, Machine, NodeId, Outbox};

/// The switch for events. All of them pass through it.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Reporter {
    is_off: bool,
}

impl Reporter {
    /// Adds an event to the outbox, unless nobody listens.
    #[inline]
    pub(super) fn report<C, O>(self, out: &mut Outbox<C, O>, event: Event) {
        if !self.is_off {
            out.events.push(event);
        }
    }
}

impl<M: Machine> Raft<M> {
    /// Switches the reports in [`Outbox::events`] on or off. The node decides the same in both cases, but is faster without them. The switch
    /// is not serialized: a deserialized node reports events.
    pub fn set_reports_events(&mut self, is_on: bool) {
        self.reporter.is_off = !is_on;
    }

    /// Reports why the node ignores a message or an input.
    #[cold]
    pub(super) fn ignore(&mut self, from: NodeId, reason: IgnoreReason, out: &mut Out<M>) {
        self.reporter.report(out, Event::Ignored { from, reason });
    }

    /// Reports the entry that a leader has just appended.
    #[inline]
    pub(super) fn report_own_entry(&self, index: LogIndex, out: &mut Out<M>) {
        match out.events.last_mut() {
            _ if self.reporter.is_off => {}
            // Several proposals in one step share an event. An append of an older term cannot be the last event: the election came after it.
            Some(Event::Appended { last, .. }) => *last = index,
            _ => self.reporter.report(
                out,
                Event::Appended { first: index, last: index, term: self.hard_state.term },
            ),
        }
    }

    /// Reports that a leader commits up to `to`, with the voters that have this entry.
    #[inline]
    pub(super) fn report_commit(&self, to: LogIndex, out: &mut Out<M>) {
        let (RoleState::Leader(leader), false) = (&self.role, self.reporter.is_off) else {
            return;
        };
        let mut copies = Vec::with_capacity(leader.progress.len() + 1);
        let mut own = (leader.own_seats != 0 && self.counted_index() >= to).then_some(self.config.id);
        for (progress, peer) in leader.progress.iter().zip(&leader.peers) {
            if peer.seats != 0 && progress.match_index >= to {
                copies.extend(own.take_if(|own| *own < progress.id));
                copies.push(progress.id);
            }
        }
        copies.extend(own);
        self.reporter
            .report(out, Event::CommitAdvanced { from: self.commit_index, to, copies });
    }

    /// Reports how many copies the leader's last entry still lacks.
    pub(super) fn report_missing_copies(&mut self, out: &mut Out<M>) {
        let last = self.log.last_index();
        if let RoleState::Leader(leader) = &self.role
            && last > self.commit_index
            && !self.reporter.is_off
        {
            let followers = leader.progress.iter().zip(&leader.peers);
            let followers = followers.map(|(progress, peer)| (progress.match_index, peer.seats));
            let all = followers.chain([(self.counted_index(), leader.own_seats)]);
            let tally = Tally::of(
                leader.needed,
                all.map(|(held, seats)| if held >= last { seats } else { 0 }),
            );
            if !tally.is_enough() {
                self.report_hold(
                    last,
                    CommitHold::LacksCopies { copies: tally.count, needed: tally.needed },
                    out,
                );
            }
        }
    }

    /// Reports why the entry at `index` is not committed, unless the last report was the same.
    pub(super) fn report_hold(&mut self, index: LogIndex, reason: CommitHold, out: &mut Out<M>) {
        if let RoleState::Leader(leader) = &mut self.role
            && leader.explained.replace((index, reason)) != Some((index, reason))
        {
            self.reporter.report(out, Event::CommitHeld { index, reason });
        }
    }
}
