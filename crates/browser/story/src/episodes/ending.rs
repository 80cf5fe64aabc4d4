//! Decides when the open episode is over, and says what it means.

use ftqueue::{Command, Operation};
use node::protocol::{ITEMS_SHOWN_MAX, MessageSummary};
use raft_core::{Duration, Instant, LogIndex, Payload, Role, Timing};

use super::Sentence;
use super::calls::Call;
use super::claim::Claim;
use super::commits::{confirmed_by, will_commit};
use super::ledger::{LeaderFinding, write_id};
use super::scene::{Rank, Telling};
use super::wording::NAMED_MAX;
use crate::cluster::{Cluster, Node};
use crate::diagnosis::{
    Shortage, follows, has_unseen, is_reached, is_starting, lacks_data, may_follow, shortage, steady_leader, team,
};
use crate::flights::Flight;
use crate::journal::ToldAct;
use crate::members::{goals, longest_timeout};
use crate::recovery::{DataLoss, recovers_by_itself, reported_loss};

/// An episode gives up when it has told nothing for so many of the longest election timeouts.
const PATIENCE_TIMEOUTS: u64 = 3;
/// Its patience if most nodes have lost their data. They wait several timeouts for a node that has kept it.
const PATIENCE_TIMEOUTS_WITHOUT_DATA: u64 = 9;
/// How much longer it waits for a node that starts. The browser needs this time, whatever the timers are.
const BOOT_PATIENCE: Duration = Duration::from_millis(5_000);
/// The same for a call that waits for its turn or its queue. Time runs at full speed then, also while a busy page stands still.
const TURN_PATIENCE: Duration = Duration::from_millis(15_000);
/// The most entries among which the pushes are counted.
const COUNTED_MAX: u64 = 1_000;

impl<'a> Telling<'a> {
    /// Tells the last sentences if the episode is over, and reports whether it is.
    pub(super) fn end(&mut self) -> bool {
        let cluster = self.cluster;
        // The next step can come at any time.
        if self.is_stepwise() {
            return false;
        }
        let last = self.episode.sentences.iter().map(|sentence| sentence.at).max();
        let turn = match self.calls.of(self.scene.action).map(|call| call.client) {
            Some(Some((_, begun))) => Some(begun),
            Some(None) => steady_leader(cluster).map(|_| self.now.min(self.scene.began + TURN_PATIENCE)),
            None => None,
        };
        let silence = self.now.since(last.max(turn).unwrap_or(self.scene.began));
        self.scene.has_lacked_data |= lacks_data(cluster) && shortage(cluster).is_none();
        let timeouts = if self.scene.has_lacked_data { PATIENCE_TIMEOUTS_WITHOUT_DATA } else { PATIENCE_TIMEOUTS };
        let patience = longest_timeout(cluster, self.timing.election_max).0 * timeouts;
        if cluster.nodes().any(is_starting) && silence.0 < patience + BOOT_PATIENCE.0 {
            return false;
        }
        let gives_up = silence.0 >= patience;
        if let Some(why) = awaited_recovery(cluster) {
            self.end_unsettled(why);
            return true;
        }
        if let Some(shortage) = shortage(cluster) {
            if self.may_serve_call() {
                return false;
            }
            if !gives_up && cluster.nodes().any(|node| will_commit(cluster, node)) {
                self.scene.awaits_commit = true;
                return false;
            }
            let mut sentences = self.episode.sentences.iter().filter(|_| self.scene.gesture.repairs);
            if let Some(commit) = sentences.find(|told| matches!(told.claim, Claim::Commits { .. })) {
                // The repair has let a leader finish its work, so the cluster has not waited. The client gets its answer a moment later.
                let waits = self.calls.last_wait(cluster);
                if waits.is_some() && self.now < commit.at + self.timing.heartbeat {
                    return false;
                }
                waits.into_iter().for_each(|claim| self.tell(Rank::Last, claim));
                return true;
            }
            if let Shortage::TooFew { needed: needed @ 2.., all, .. } = shortage
                && self.scene.explains_majority
                && 2 * needed > all
            {
                self.tell(Rank::Detail, Claim::MajorityRule { needed });
            }
            self.end_unsettled(Claim::NoMajority(shortage));
            return true;
        }
        match steady_leader(cluster) {
            Some(leader) => self.end_with_leader(leader, gives_up),
            None if has_unseen(cluster) && self.tell_own_answer() => true,
            None if gives_up => {
                self.end_unsettled(if has_unseen(cluster) { Claim::Unseen } else { self.why_no_leader() });
                true
            }
            None => false,
        }
    }

    /// Returns the statement that no leader works, with the cause if the messages are too slow.
    fn why_no_leader(&self) -> Claim {
        let timeout_ms = self.timing.election_max.0 / 1_000;
        match self.round_trip_ms() {
            Some(round_trip_ms) if round_trip_ms > timeout_ms => Claim::VotesTooLate { round_trip_ms, timeout_ms },
            _ => Claim::NoLeaderYet,
        }
    }

    /// Returns the fastest round trip of this episode, without the messages from before a change of the settings.
    fn round_trip_ms(&self) -> Option<u64> {
        let is_changed = !self.scene.gesture.settings.is_empty();
        let since = if is_changed { self.now } else { self.scene.began };
        self.cluster.flights.round_trip_ms(since, self.now)
    }

    /// Reports whether a leader without a majority may still take a call, answer one that it has just committed, or commit one
    /// with the answer of a node that has stopped since.
    fn may_serve_call(&self) -> bool {
        let (cluster, heartbeat) = (self.cluster, self.timing.heartbeat);
        let Some(leader) = cluster.leader() else { return false };
        let is_new = self.now < self.scene.began + heartbeat;
        let is_late_answer = |flight: &Flight| {
            matches!(flight.summary, MessageSummary::Matched { match_index, .. } if match_index > self.scene.committed)
                && (flight.to, flight.arrives) == (leader.id, true)
                && flight.sent <= self.scene.began
                && flight.ends != Instant::NEVER
        };
        // The result follows the answer a moment later.
        let since = Instant(self.now.0.saturating_sub(heartbeat.0)).max(self.scene.began);
        let is_call = matches!(self.scene.gesture.first, ToldAct::Call(_));
        let is_committed = |call: &Call| call.entries(leader).any(|(_, index)| index <= leader.last_committed());
        (is_new && (is_call || self.calls.waiting().is_some_and(is_committed)))
            || (self.calls.waiting().is_some() && cluster.flights.between(since, self.now).any(is_late_answer))
    }

    /// Ends without a leader that works. `why` is the last sentence, unless the episode's own call waits.
    fn end_unsettled(&mut self, why: Claim) {
        self.tell_earlier_answers(true);
        self.tell_own_answer();
        let is_call = matches!(self.scene.gesture.first, ToldAct::Call(_));
        let waiting = self.calls.last_wait(self.cluster);
        let Some(waits) = waiting.filter(|_| self.has_room(Rank::Answer)) else {
            return self.tell(Rank::Last, why);
        };
        let (first, last) = if is_call { (why, waits) } else { (waits, why) };
        self.tell(Rank::Answer, first);
        self.tell(Rank::Last, last);
    }

    fn end_with_leader(&mut self, leader: &'a Node, gives_up: bool) -> bool {
        let (cluster, own_call) = (self.cluster, self.scene.action);
        let commit = leader.status.as_ref().map_or(LogIndex::ZERO, |status| status.commit_index);
        let is_fulfilled = self.request.as_ref().is_none_or(|request| request.is_fulfilled(cluster));
        let is_call_over = self.is_call_over(leader);
        // The answer of a server is quicker than its report of the commit.
        let is_answer = |told: &&Sentence| matches!(told.claim, Claim::Answered { .. });
        let answered = self.episode.sentences.iter().rfind(is_answer);
        let is_reported =
            commit == leader.last_index() || answered.is_none_or(|told| self.now >= told.at + self.timing.heartbeat);
        let is_over = is_fulfilled && self.calls.are_told(own_call, cluster) && is_call_over && is_reported;
        // Under load the commit index never rests, so the nodes must only reach the one at which all was done.
        let fixed = self.scene.goal.filter(|(term, _)| *term == leader.term());
        let goal = fixed.map_or(commit, |(_, goal)| goal);
        self.scene.goal = is_over.then_some((leader.term(), goal));
        let is_member =
            |node: &Node| leader.status.as_ref().is_some_and(|own| own.configuration.member(node.id).is_some());
        let needs_apply = self.calls.of(own_call).is_some_and(|call| call.applied_by.is_some());
        let is_level = |node: &Node| {
            let has_queues = applied(node) >= goal || (!needs_apply && node.queues == leader.queues);
            follows(leader, node) && node.last_index() >= goal && has_queues
        };
        let reached = || cluster.nodes().filter(|node| is_member(node) && is_reached(cluster, leader, node));
        // Without some rule, a node can have committed another entry. The episode lasts until it has refused the leader's.
        let has_refused = self.told(&|told| matches!(told, Claim::Protects { .. })) > 0;
        let will_refuse = |node: &Node| {
            let entries = node.entry(goal).zip(leader.entry(goal));
            !has_refused && entries.is_some_and(|(own, other)| own.term != other.term)
        };
        let lagging = reached().find(|node| !is_level(node) || will_refuse(node));
        let is_settled = is_over && lagging.is_none() && is_member(leader) && self.now >= self.scene.held_until;
        if !is_settled && !gives_up {
            return false;
        }

        self.tell_earlier_answers(true);
        // A node that joins has caught up before it got its vote, and its own sentences say so.
        let joins = |node: &Node| {
            let mut named = self.request.iter().flat_map(|request| goals(&request.body));
            named.any(|(id, _)| *id == node.id)
        };
        let missed = |node: &Node| {
            let (_, had) = self.scene.behind.iter().find(|(id, _)| *id == node.id)?;
            (node.id != leader.id && *had < goal && is_level(node) && !joins(node)).then(|| (node.id, goal.0 - had.0))
        };
        let (nodes, missed): (Vec<_>, Vec<_>) = reached().filter_map(missed).unzip();
        if let Some(&missed) = missed.first() {
            let claim = Claim::CaughtUp {
                nodes,
                index: goal,
                missed,
                pushes: count_pushes(leader, LogIndex(goal.0 - missed), goal),
            };
            self.tell(Rank::Detail, claim);
        }
        let is_deposed =
            |node: &&Node| node.role() == Some(Role::Leader) && !node.paused && node.term() < leader.term();
        if let Some(old) = cluster.nodes().find(is_deposed).filter(|_| self.needs_election()) {
            let accepts = |node: &Node| {
                may_follow(cluster, old, node)
                    || (!cluster.rules.refuse_stale_append && cluster.are_linked(old.id, node.id))
            };
            // An earlier confirmation counts for ever, so the leader may need less than a majority within its reach.
            let is_counted =
                |node: &Node| !cluster.are_linked(old.id, node.id) && confirmed_by(old, node.id) > old.last_committed();
            let (node, reach) = (old.id, cluster.tally_for(old, &accepts));
            // Without this rule, half of a change of the members can be enough.
            let is_harmless = !reach.is_enough()
                && !cluster.nodes().any(is_counted)
                && cluster.rules.commit_by_both_majorities
                && cluster.edits.is_empty();
            self.tell(Rank::Detail, Claim::StillBelieves { node, is_harmless });
        }
        let meaning = self.meaning(leader, lagging);
        self.tell(Rank::Last, meaning);
        true
    }

    /// Reports whether the episode's own call has a result, and the leader's report about it has arrived.
    fn is_call_over(&mut self, leader: &Node) -> bool {
        let is_confirmed = self.told(&|told| matches!(told, Claim::Confirmed { .. })) > 0;
        let Some(call) = self.calls.of(self.scene.action) else {
            return true;
        };
        let Some((at, _)) = call.result else {
            return call.stranded_with(self.cluster).is_some() && self.now >= self.scene.began + self.timing.heartbeat;
        };
        if call.applied_by.is_none() {
            call.applied_by = call.entries(leader).last().map(|(_, index)| index);
        }
        let is_reported = call.applied_by.is_some_and(|index| applied(leader) >= index);
        is_reported || is_confirmed || self.now >= at + self.timing.heartbeat
    }

    /// Returns the last sentence of an episode that ends with a steady leader.
    fn meaning(&mut self, leader: &Node, lagging: Option<&Node>) -> Claim {
        let finding = self.ledger.check_leader(self.now, leader);
        if let LeaderFinding::Lacks(index) = finding {
            self.tell_own_answer();
            return Claim::Lost { leader: leader.id, index };
        }
        if let Some(outcome) = self.call_outcome().or_else(|| self.request_outcome(leader)) {
            return outcome;
        }
        if let Some(waits) = self.calls.last_wait(self.cluster) {
            self.tell(Rank::Answer, waits);
        }
        if let Some(node) = lagging {
            return Claim::Lags { node: node.id, leader: leader.id };
        }
        if let (Some(node), Some((old, _))) = (self.scene.disturber, self.scene.leader) {
            return Claim::Disturbed { node, old, leader: leader.id };
        }
        if let Some(claim) = self.prevented_election() {
            return claim;
        }
        let is_about_settings = !self.scene.gesture.settings.is_empty();
        let stretched = stretched(leader, self.round_trip_ms(), &self.timing)
            .filter(|_| is_about_settings || self.needs_election());
        if let Some(claim) = stretched {
            return claim;
        }
        let goes_on = self.goes_on(leader);
        if is_about_settings {
            return goes_on;
        }
        let Some(kept) = self.items_kept(leader).filter(|_| finding == LeaderFinding::Whole) else {
            return goes_on;
        };
        let explains = |told: &Claim| matches!(told, Claim::Wins { .. } | Claim::CaughtUp { .. });
        if self.told(&explains) == 0 {
            self.tell(Rank::Detail, goes_on);
        }
        kept
    }

    /// Returns the statement that pre-vote has defeated a timer that was fired by hand.
    fn prevented_election(&self) -> Option<Claim> {
        let is_defeated = matches!(self.scene.gesture.first, ToldAct::FireTimer(_)) && !self.needs_election();
        let mut sentences = self.episode.sentences.iter().filter(|_| is_defeated);
        sentences.find_map(|told| match told.claim {
            Claim::TimesOut { node, term: None, is_unheard: false, .. } => Some(Claim::Prevented { node }),
            _ => None,
        })
    }

    /// Returns the sentence that a steady leader works.
    fn goes_on(&self, leader: &Node) -> Claim {
        if !self.needs_election() && self.told(&|told| matches!(told, Claim::KeptTerm { .. })) > 0 {
            return Claim::Undisturbed { leader: leader.id, term: leader.term() };
        }
        let team = team(self.cluster, leader);
        Claim::GoesOn { leader: leader.id, count: team.count, all: team.all }
    }

    /// Returns what has become of the episode's own call, if it has one.
    fn call_outcome(&mut self) -> Option<Claim> {
        let (cluster, own_call) = (self.cluster, self.scene.action);
        let call = self.calls.of(own_call)?;
        let Some(answered) = call.answer(cluster) else {
            return self.calls.wait_of(own_call, cluster);
        };
        let has_applied = |node: &&Node| {
            node.is_up() && call.applied_by.is_some_and(|index| applied(node) >= index) && node.term() == cluster.term()
        };
        let nodes: Vec<_> = cluster.nodes().filter(has_applied).map(|node| node.id).collect();
        let outcome = match (&call.operation, call.result) {
            (Operation::Write(write), Some((_, Ok(answer)))) if !nodes.is_empty() => {
                Claim::Done { caller: call.caller, write: write.clone(), answer, nodes }
            }
            _ => answered,
        };
        self.calls.forget(own_call);
        Some(outcome)
    }

    /// Returns what has become of a change of the members. No later episode waits for the request.
    fn request_outcome(&mut self, leader: &Node) -> Option<Claim> {
        let request = self.request.take()?;
        let is_own = matches!(self.scene.gesture.first, ToldAct::Admin(_));
        let outcome =
            if request.is_fulfilled(self.cluster) { request.outcome(self.cluster, leader)? } else { Claim::Unfinished };
        self.waits.add_request(request);
        if is_own {
            return Some(outcome);
        }
        self.tell(Rank::Turn, outcome);
        None
    }

    /// Returns where the items of the shown queue are, or else of the first with items, if a majority has them as the leader does.
    fn items_kept(&self, leader: &Node) -> Option<Claim> {
        let mut filled = leader.queues.queues.iter().filter(|queue| queue.size > 0);
        let queue =
            filled.clone().find(|queue| self.queue.is_some_and(|name| name.names(queue))).or_else(|| filled.next())?;
        // A summary has only the first items of a long queue.
        let is_whole = queue.size <= ITEMS_SHOWN_MAX as u64;
        let has = |node: &Node| {
            node.is_up() && node.queues.queues.contains(queue) && (is_whole || applied(node) == applied(leader))
        };
        let may_have_in_log = |node: &Node| node.is_up() && !has(node) && node.last_index() > applied(node);
        self.cluster.tally_for(leader, &has).is_enough().then(|| Claim::NothingLost {
            leader: leader.id,
            qid: queue.qid,
            size: queue.size,
            has_others: leader.queues.count > 1,
            has_unapplied: self.cluster.members_only().any(may_have_in_log),
            items: queue.items.iter().copied().take(NAMED_MAX).collect(),
            nodes: self.cluster.members_only().filter(|node| has(node)).map(|node| node.id).collect(),
        })
    }
}

/// Returns the statement that the cluster waits for a person to recover it, if it does.
pub(super) fn awaited_recovery(cluster: &Cluster) -> Option<Claim> {
    let DataLoss { lost, all } = reported_loss(cluster)?;
    // Servers that found a cluster are all empty, and also wait for a moment.
    let has_entries = cluster.nodes().any(|node| node.last_index() > LogIndex::ZERO);
    (has_entries && !recovers_by_itself(cluster) && !cluster.nodes().any(is_starting))
        .then_some(Claim::LacksData { lost, all })
}

/// Returns the statement that a leader has stretched its timeout, if the one that is set is too short for a round trip.
pub(super) fn stretched(leader: &Node, round_trip_ms: Option<u64>, timing: &Timing) -> Option<Claim> {
    let set_ms = timing.election_max.0 / 1_000;
    let timeout_ms = set_ms * u64::from(leader.status.as_ref()?.stretch_tenths) / 10;
    let round_trip_ms = round_trip_ms.filter(|ms| set_ms < *ms && *ms < timeout_ms)?;
    Some(Claim::Stretched { leader: leader.id, round_trip_ms, timeout_ms })
}

/// Counts the pushes in a node's log after one index and up to another, a repeated one once. Returns 0 if the node's
/// snapshot hides some of these entries, or if they are too many.
fn count_pushes(node: &Node, after: LogIndex, last: LogIndex) -> usize {
    let mut ids = Vec::new();
    for index in (after.0 + 1..=last.0).map(LogIndex) {
        let Some(entry) = node.entry(index).filter(|_| last.0 - after.0 <= COUNTED_MAX) else {
            return 0;
        };
        if matches!(&entry.payload, Payload::Command(Command::Write { write, .. }) if write.pushes().is_some())
            && !ids.contains(&write_id(entry))
        {
            ids.push(write_id(entry));
        }
    }
    ids.len()
}

fn applied(node: &Node) -> LogIndex {
    node.status.as_ref().map_or(LogIndex::ZERO, |status| status.last_applied)
}
