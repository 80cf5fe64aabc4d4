//! Carries a story over a rollback. The open calls end, and the story goes on waiting for all else that was unfinished at that instant.

use ftqueue::Operation;
use raft_core::{Duration, Instant};

use super::calls::Call;
use super::ended_call::EndedCall;
use super::recall::Said;
use super::waits::{Request, Waits};
use super::{Claim, EPISODES_MAX, Episode, LoadCount, Story, keep_last_episodes};
use crate::cluster::Cluster;
use crate::journal::{Journal, JournalAction, Record, ToldAct};

impl Story {
    /// Notes that the cluster was rolled back to the present instant. The open episode stops without a last sentence.
    pub(crate) fn note_rollback(&mut self, now: Instant, cluster: &Cluster) {
        if self.scene.take().is_none() {
            self.tell_elections(now, Duration(0), cluster);
        } else if let Some(last) = self.episodes.last_mut() {
            last.ended = Some(now);
            self.has_changed = true;
        }
        let mut waits = std::mem::take(&mut self.waits);
        if let Some(request) = self.request.take() {
            waits.add_request(request);
        }
        waits.forget_transfers();
        waits.ended_calls.extend(self.calls.open.drain(..).map(EndedCall::of));
        self.forget_unfinished();
        self.waits = waits;
        self.said = Said { anything: self.said.anything, ..Said::default() };
        self.new_load = LoadCount::default();
        self.remembered_at = Some(now);
        self.ledger.roll_back(now);
    }

    /// Adds an episode about the calls that a rollback has ended, if there are any.
    pub(super) fn tell_ended_calls(&mut self, now: Instant, cluster: &Cluster) {
        if self.waits.ended_calls.is_empty() {
            return;
        }
        self.add_closed(now, "rollback", "The cluster was rolled back", self.recall(cluster));
        for call in std::mem::take(&mut self.waits.ended_calls) {
            self.add_sentence(now, cluster.term(), call.claim());
        }
    }

    /// Replaces the episodes from an instant on by those of another run, which leaves this one there. They can begin earlier.
    pub(crate) fn take_over(&mut self, fork: Instant, others: Vec<Episode>) {
        self.roll_back(fork);
        // The other run can continue the last episode.
        let is_last = |other: &Episode| {
            let last = self.episodes.last();
            last.is_some_and(|last| (last.began, &last.title) == (other.began, &other.title))
        };
        let first = match others.iter().position(is_last) {
            Some(position) => {
                self.episodes.pop();
                position
            }
            None => others.partition_point(|other| other.began < fork),
        };
        for episode in others.into_iter().skip(first) {
            self.count += 1;
            let number = self.count;
            self.episodes.push(Episode { number, ..episode });
        }
        keep_last_episodes(&mut self.episodes, EPISODES_MAX);
    }

    /// Drops everything after an instant, and finds again what was unfinished then.
    pub(crate) fn rewind(&mut self, at: Instant, journal: &Journal) {
        self.roll_back(at);
        // The action that has cut the last episode short is undone, too.
        if let Some(last) = self.episodes.last_mut()
            && let Some(count) = last.told_by_itself.take()
        {
            last.sentences.truncate(count);
        }
        self.queue = journal.queue_at(at);
        self.said.anything = !self.episodes.is_empty();
        self.tried.forget_lost_majority();
        let Some(last) = self.episodes.last().cloned() else {
            return;
        };
        let action = journal
            .actions(last.began)
            .rfind(|(then, action)| *then == last.began && Some(action.author) == last.author)
            .map(|(_, action)| action);
        self.waits = waits_after(&last, action);
        self.find_calls(&last, action, journal.until(at));
        let lacks_majority = |claim: &Claim| matches!(claim, Claim::NoMajority(_));
        if last.recall.has_lost_majority || last.sentences.iter().any(|told| lacks_majority(&told.claim)) {
            self.tried.note_lost_majority();
        }
    }

    /// Adds the calls that the last episode has taken over or begun, and whose results it has not told.
    fn find_calls(&mut self, last: &Episode, own: Option<&JournalAction>, entries: &[(Instant, Record)]) {
        for (at, record) in entries {
            match record {
                Record::Action(action) if action.acts == [ToldAct::GiveUp] => self.calls.cancel_line(*at),
                Record::Action(action) if Some(action) == own || last.recall.has_call(action.id) => {
                    self.calls.add(action);
                }
                Record::Begun(id, client, operation) => self.calls.begin(*id, *client, operation, *at),
                Record::Client(client, event) => drop(self.calls.follow(*client, event, *at)),
                _ => {}
            }
        }
        for told in &last.sentences {
            let operation = match &told.claim {
                Claim::Answered { operation, .. } => operation.clone(),
                Claim::Done { write, .. } => Operation::Write(write.clone()),
                _ => continue,
            };
            let is_told = |call: &Call| call.result.is_some() && call.operation == operation;
            if let Some(position) = self.calls.open.iter().position(is_told) {
                self.calls.open.remove(position);
            }
        }
    }
}

/// Returns the endings that the story owes after the sentences of an episode.
fn waits_after(episode: &Episode, action: Option<&JournalAction>) -> Waits {
    let mut waits = episode.recall.waits();
    if let Some(ToldAct::Admin(body)) = action.map(|action| &action.acts[0]) {
        waits.add_request(Request::new(body.clone(), &Cluster::default()));
    }
    for told in &episode.sentences {
        waits.note(&told.claim);
        match told.claim {
            Claim::Declines { is_transfer, .. } => drop(waits.forget_last_request(is_transfer)),
            Claim::Abandoned { .. } => waits.ended_calls.clear(),
            Claim::Answered { .. } if episode.author.is_none() => waits.ended_calls.clear(),
            _ => {}
        }
    }
    waits
}
