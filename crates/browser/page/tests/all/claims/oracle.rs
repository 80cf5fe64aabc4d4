//! Judges the claims of the page about one instant.

mod nodes;
mod ring;

use std::cell::OnceCell;

use model::state::logs::commit::{CommitClaim, Copy, why};
use model::state::logs::entry::{self, EntryClaim};
use model::state::queue::no_queues::{NoQueues, no_queues};
use model::state::ring::availability::{Condition, Outlook, availability, second_leader};
use node::protocol::{MessageSummary, Status};
use raft_core::{Configuration, Instant, Line, LogIndex, NodeId, Role, Rules, Term};
use story::Shortage;
use story::behind::behind;
use story::cluster::{Cluster, EntryMark};
use story::quorum::Tally;
use test_kit::truth::voter_sets;
use why::state::election::{self, VoteClaim};

use super::findings::Findings;
use super::ledger::{Circumstances, Ledger, State};

/// The claims about the future that still stand.
#[derive(Default)]
pub(super) struct Promises {
    circumstances: Circumstances,
    /// While these last, this leader of this term commits nothing after this entry.
    deposed: Vec<(NodeId, Term, LogIndex)>,
    /// While these last, nobody commits anything after this entry.
    unavailable: Option<LogIndex>,
    /// Every leader after this term has this committed entry.
    never_lost: Option<(LogIndex, Term)>,
}

impl Promises {
    pub(super) fn check(&mut self, ledger: &Ledger, findings: &mut Findings) {
        let circumstances = ledger.circumstances();
        if circumstances != self.circumstances {
            (self.circumstances, self.unavailable) = (circumstances, None);
            self.deposed.clear();
        }
        if let Some(last) = self.unavailable {
            findings.require(ledger.committed() <= last, "future", &|| "Unavailable, but it committed".to_owned());
        }
        for (id, leader) in ledger.leaders() {
            let Status { term, commit_index, .. } = leader.status;
            let is_kept = self.deposed.iter().all(|it| (it.0, it.1) != (id, term) || commit_index <= it.2);
            findings.require(is_kept, "future", &|| format!("Deposed {id} committed {commit_index}"));
            if let Some((index, _)) = self.never_lost.filter(|(_, said_in)| term > *said_in && !ledger.has_lost_disk) {
                let has_it = leader.term_at(index).is_some_and(|term| ledger.is_committed(index, term));
                findings.require(has_it, "future", &|| format!("NeverLost, but {id} lacks entry {index}"));
            }
        }
    }

    fn nobody_commits(&mut self, ledger: &Ledger) {
        let ends = ledger.ids.iter().flat_map(|id| ledger.states(*id));
        let last = ends.map(|state| state.status.last_index).max().unwrap_or_default();
        self.unavailable.get_or_insert(last.max(ledger.committed()));
    }
}

struct Oracle<'a> {
    cluster: &'a Cluster,
    /// The node that the top line calls the leader. [`Oracle::top_line`] checks it.
    named: Option<NodeId>,
    /// The answer of [`Oracle::any_reaches_majority`], once it is known.
    reaches_majority: OnceCell<bool>,
    ledger: &'a Ledger,
    promises: &'a mut Promises,
    findings: &'a mut Findings,
}

/// Judges everything that the page says about the nodes of a cluster.
pub(super) fn judge(cluster: &Cluster, at: Instant, ledger: &Ledger, promises: &mut Promises, findings: &mut Findings) {
    let mut oracle = Oracle {
        cluster,
        named: cluster.leader().map(|leader| leader.id),
        reaches_majority: OnceCell::new(),
        ledger,
        promises,
        findings,
    };
    oracle.headline();
    oracle.cuts();
    oracle.top_line();
    oracle.ring_foot();
    oracle.change();
    oracle.captions();
    oracle.votes();
    oracle.queues();
    oracle.commit_index();
    oracle.entries();
    oracle.why(at, None);
    let mut seen = Vec::new();
    for node in cluster.nodes() {
        let known = node.status.as_ref().map_or(LogIndex::ZERO, |status| status.commit_index);
        for index in [known, node.last_index()] {
            if let Some(entry) = node.entry(index).filter(|entry| !seen.contains(&(index, entry.term))) {
                seen.push((index, entry.term));
                oracle.why(at, Some((node.id, index)));
            }
        }
    }
}

/// Judges the count of messages below the ring.
pub(super) fn traffic(cluster: &Cluster, at: Instant, running: &[&node::Node], findings: &mut Findings) {
    let (mut messages, mut heartbeats) = (0, 0);
    for message in running.iter().flat_map(|node| node.arriving()) {
        if message.arrives >= at && message.arrives != Instant::NEVER && message.arrives > message.sent {
            match message.summary {
                MessageSummary::Heartbeat { .. } => heartbeats += 1,
                _ => messages += 1,
            }
        }
    }
    let claim = cluster.flights.at(at);
    findings.judge(&claim.period, &claim, (claim.messages, claim.heartbeats) == (messages, heartbeats));
}

/// Reports whether a count is that of one of the sets of voters.
fn is_count(ledger: &Ledger, tally: Tally, voters: &[NodeId], has: impl Fn(NodeId) -> bool) -> bool {
    let count = voters.iter().filter(|id| has(**id)).count();
    (tally.count, tally.all) == (count, voters.len()) && tally.needed == ledger.needed(voters.len())
}

impl<'a> Oracle<'a> {
    /// Returns the configuration of which the page speaks. [`Oracle::top_line`] checks that a node has it.
    fn configuration(&self) -> &'a Configuration {
        self.cluster.configuration()
    }

    /// Reports whether some working node could collect the votes or acknowledgements of a majority.
    fn any_reaches_majority(&self) -> bool {
        *self.reaches_majority.get_or_init(|| {
            let ledger = self.ledger;
            let voters = voter_sets(self.configuration()).concat();
            let may_lead = |id: &NodeId| voters.contains(id) || ledger.leaders().any(|(leader, _)| leader == *id);
            let mut working = ledger.ids.iter().filter(|id| ledger.works(**id) && may_lead(id));
            working.any(|id| ledger.is_quorum(self.configuration(), |other| ledger.reaches(*id, other)))
        })
    }

    fn top_line(&mut self) {
        let (ledger, now, configuration) = (self.ledger, availability(self.cluster), self.configuration());
        let named = self.named;
        let leads = |id| named == Some(id) && ledger.leaders().any(|(leader, _)| leader == id);
        let (sets, working) = (voter_sets(configuration), now.claim.working);
        let tallies: Vec<Tally> = [working.voters].into_iter().chain(working.new_voters).collect();
        let mut states = ledger.ids.iter().flat_map(|id| ledger.states(*id)).peekable();
        let has_numbers = (states.peek().is_none() || states.any(|state| state.status.configuration == *configuration))
            && tallies.len() == sets.len()
            && tallies.iter().zip(&sets).all(|(tally, voters)| is_count(ledger, *tally, voters, |id| ledger.works(id)));
        let are_enough = ledger.is_quorum(configuration, |id| ledger.works(id));
        let is_rejoining = |id: &NodeId| ledger.running(*id).is_some_and(|state| state.status.is_rejoining);
        let is_true = match now.claim.condition {
            Condition::PartlyShown(hidden) => sets[0].iter().filter(|id| !ledger.ids.contains(id)).count() == hidden,
            Condition::NoneHasRun => ledger.ids.iter().all(|id| !ledger.runs(*id)),
            Condition::TooFew => !are_enough,
            Condition::TooFewWithData => !are_enough && ledger.ids.iter().any(is_rejoining),
            Condition::Split => are_enough && !self.any_reaches_majority(),
            Condition::NoLeader => named.is_none() && self.any_reaches_majority(),
            Condition::LeaderStalls(id) => leads(id) && !ledger.works(id),
            Condition::LeaderLacksMajority(id) => leads(id) && !ledger.has_followers(id),
            Condition::Led(id) => leads(id) && ledger.works(id) && ledger.has_followers(id),
        };
        self.findings.judge(
            &now.claim.condition,
            &now.text,
            is_true && (has_numbers || now.claim.condition == Condition::NoneHasRun),
        );
        let is_right = match named {
            Some(id) => leads(id) && ledger.running(id).is_some_and(|it| it.status.term == self.cluster.term()),
            None => ledger.leaders().all(|(id, _)| !ledger.has_followers(id)),
        };
        self.findings.require(is_right, "top line", &|| format!("Leader {named:?}"));
        if now.text.starts_with("unavailable") {
            self.promises.nobody_commits(ledger);
        }
    }

    fn commit_index(&mut self) {
        let (shown, truly) = (self.cluster.commit_index(), self.ledger.committed());
        // If the only node that knew of a commit loses the entry, nobody can know.
        let is_true = shown == truly || (shown < truly && self.ledger.witness.is_none());
        self.findings.require(is_true, "top line", &|| format!("Committed {shown}, truly {truly}"));
    }

    fn ring_foot(&mut self) {
        let ledger = self.ledger;
        let leads = |id, term| ledger.leaders().find(|(it, state)| (*it, state.status.term) == (id, term));
        if let Some(claim) = second_leader(self.cluster) {
            let is_true = leads(claim.node, claim.term).is_some_and(|(id, state)| {
                let Status { commit_index, last_index, .. } = state.status;
                let limit = match claim.outlook {
                    Outlook::SameTerm => {
                        return claim.beside.is_some_and(|other| other != id && leads(other, claim.term).is_some());
                    }
                    Outlook::MayBeFollowed => return ledger.has_followers(id),
                    Outlook::Unknown => return !ledger.is_raft(),
                    Outlook::MayFinish => last_index,
                    Outlook::NothingNew => commit_index,
                };
                if !self.promises.deposed.contains(&(id, claim.term, limit)) {
                    self.promises.deposed.push((id, claim.term, limit));
                }
                !ledger.has_followers(id)
            });
            self.findings.judge(&claim.outlook, &claim, is_true);
        }
        if let Some((claim, leader)) = behind(self.cluster).zip(self.leader()) {
            let ends: Vec<u64> = ledger.states(claim.node).iter().map(|state| state.status.last_index.0).collect();
            let last = leader.status.last_index.0 - claim.lacks;
            let is_true = (ends.contains(&last) || ends.is_empty() && last == 0)
                && claim.needs_snapshot == (last < leader.status.snapshot_index.0);
            self.findings.require(is_true, "ring", &|| format!("{claim:?}"));
        }
    }

    /// Returns the true state of the node that the top line calls the leader.
    fn leader(&self) -> Option<&'a State> {
        self.ledger.running(self.named?)
    }

    fn votes(&mut self) {
        let ledger = self.ledger;
        for id in ledger.ids.iter().copied() {
            let Some(candidate) = ledger.running(id).filter(|it| it.status.role != Role::Follower) else {
                continue;
            };
            let term = candidate.status.term;
            // Without this rule or with these edits, a candidate counts votes of an earlier term.
            let counts_older = ledger.ever_off.contains(&raft_core::Rule::NewerTermStepsDown)
                || [Line::StepsDown, Line::CountsVote].iter().any(|line| ledger.edits.of(*line).is_some());
            let is_of_election = |own: Term| own == term || own < term && counts_older;
            let end = |state: &State| (state.term_at(state.status.last_index), state.status.last_index);
            for vote in election::votes(self.cluster, id) {
                let (voter, runs) = (vote.voter, ledger.runs(vote.voter));
                let mut history = ledger.truth.states(voter).rev();
                let mut has_voted =
                    || history.any(|it| it.voted_for == Some(id) && is_of_election(it.term)) || ledger.is_resumed;
                let holds = |test: &dyn Fn(Term, Option<NodeId>, &State) -> bool| {
                    ledger.states(voter).iter().any(|state| match state.status.durable_hard_state {
                        _ if runs => test(state.status.term, state.status.voted_for, state),
                        on_disk => test(on_disk.term, on_disk.voted_for, state),
                    })
                };
                let is_empty = ledger.states(voter).is_empty();
                let is_true = match vote.why {
                    VoteClaim::OwnVote => voter == id && has_voted(),
                    VoteClaim::Counted => has_voted(),
                    VoteClaim::NotCounted => holds(&|own, vote, _| (own, vote) == (term, Some(id))),
                    VoteClaim::Rejoining => holds(&|_, _, state| state.status.is_rejoining),
                    VoteClaim::DownBefore(it) => it == term && !runs && (is_empty || holds(&|own, _, _| own < term)),
                    VoteClaim::Before(it) => it == term && runs && holds(&|own, _, _| own < term),
                    VoteClaim::Later(later) => later > term && holds(&|own, _, _| own == later),
                    VoteClaim::ForItself => holds(&|own, vote, _| (own, vote) == (term, Some(voter))),
                    VoteClaim::For(other) => other != id && holds(&|own, vote, _| (own, vote) == (term, Some(other))),
                    VoteClaim::NewerLog => holds(&|_, _, state| end(state) > end(candidate)),
                    VoteClaim::NoVote => {
                        holds(&|own, vote, _| own == term && vote.is_none_or(|it| it == NodeId::NOBODY))
                    }
                };
                self.findings.judge(
                    &vote.why,
                    &vote.why,
                    is_true && vote.is_for == candidate.status.votes.contains(&voter),
                );
            }
            let counted = self.cluster.node(id).and_then(election::tally);
            if let Some(tally) = counted.filter(|_| candidate.status.role != Role::PreCandidate) {
                let is_true = tally.is_enough() == (candidate.status.role == Role::Leader);
                self.findings.require(is_true, "votes", &|| format!("{tally:?} of {id}"));
            }
        }
    }

    fn queues(&mut self) {
        let states = |id: NodeId| self.ledger.states(id).iter().map(|state| state.has_queue);
        let is_long = |state: &State| hides(state, state.status.snapshot_index.next());
        for node in self.cluster.nodes().filter(|node| node.queues.count == 0) {
            let claim = no_queues(self.cluster, Some(node));
            let lacks = |id: NodeId| states(id).any(|has| !has) || states(id).next().is_none();
            let is_true = match claim {
                NoQueues::Nowhere => self.ledger.ids.iter().all(|id| lacks(*id)),
                NoQueues::Unreported => self.ledger.ids.iter().any(|id| !self.ledger.runs(*id)),
                NoQueues::Unseen => self.ledger.ids.iter().any(|id| self.ledger.states(*id).iter().any(is_long)),
                NoQueues::NotApplied => states(node.id).any(|has| has),
                NoQueues::Elsewhere => lacks(node.id) && self.ledger.ids.iter().any(|id| states(*id).any(|has| has)),
            };
            self.findings.judge(&claim, &claim.text(), is_true);
        }
    }

    /// Reports whether an entry is not committed, as far as anybody can know.
    fn is_open(&self, index: LogIndex, term: Term) -> bool {
        let is_forgotten = self.ledger.witness.is_none() && index > self.cluster.commit_index();
        !self.ledger.is_committed(index, term) || is_forgotten
    }

    fn entries(&mut self) {
        let ledger = self.ledger;
        for node in self.cluster.nodes() {
            let (states, running) = (ledger.states(node.id), ledger.running(node.id));
            // Earlier entries of a running node have had the same mark since it applied them.
            let first = running.map_or(0, |state| state.status.last_applied.0);
            for index in (first.max(node.snapshot_index.0 + 1)..=node.last_index().0).map(LogIndex) {
                let (term, mark) = (node.entry(index).unwrap().term, self.cluster.mark(node, index).unwrap());
                let is_committed = ledger.is_committed(index, term);
                let is = |flushed: bool| {
                    (states.iter())
                        .any(|state| state.has(index, term) && (index <= state.status.durable_index) == flushed)
                };
                let knows = running.is_some_and(|state| index <= state.status.commit_index);
                let has_applied = running.is_some_and(|state| index <= state.status.last_applied);
                let is_gone = |state: &State| state.status.snapshot_index >= index || hides(state, index);
                let in_snapshot = |id: &NodeId| ledger.states(*id).iter().any(is_gone);
                // Without a rule, two entries can have the same index and term.
                let has_twin = || {
                    let others = ledger.ids.iter().flat_map(|id| ledger.states(*id));
                    let mut committed =
                        others.filter(|it| it.status.commit_index >= index).filter_map(|it| it.entry(index));
                    committed.any(|other| other.term == term && Some(other) != node.entry(index))
                };
                let is_true = match mark {
                    EntryMark::Applied => is_committed && has_applied,
                    EntryMark::Committed => is_committed && knows && !has_applied,
                    EntryMark::CommittedUnawares => is_committed && !knows && is(true),
                    EntryMark::Uncommitted => (self.is_open(index, term) || has_twin()) && is(true),
                    EntryMark::Unflushed => is(false),
                    EntryMark::Undecided => index <= ledger.committed() && ledger.ids.iter().any(in_snapshot),
                };
                self.findings.judge(&mark, &"", is_true);
                // The table of the logs fills these entries.
                let is_filled = index <= node.last_committed();
                (self.findings).require(is_committed || !is_filled, "copies", &|| format!("Filled {index}"));
                if index < node.last_index() {
                    continue;
                }
                for claim in entry::claims(self.cluster, node, index) {
                    let is_true = match &claim {
                        EntryClaim::OnDisk(flushed) => is(*flushed),
                        EntryClaim::Committed => is_committed,
                        EntryClaim::Known(it) => *it == knows,
                        EntryClaim::Applied(it) => *it == has_applied,
                        EntryClaim::InForce => states.iter().any(|it| it.status.configuration_index == index),
                        EntryClaim::Repeats(first) => states.iter().any(|it| it.has_same_write(*first, index)),
                        EntryClaim::InLogs(holders) => {
                            let has = |state: &State| state.entry(index) == node.entry(index);
                            let is_listed = |id: &NodeId| holders.contains(id) || !ledger.running(*id).is_some_and(has);
                            holders.iter().all(|id| ledger.states(*id).iter().any(has))
                                && ledger.ids.iter().all(is_listed)
                        }
                    };
                    self.findings.judge(&claim, &claim, is_true);
                }
            }
        }
    }

    fn why(&mut self, at: Instant, selected: Option<(NodeId, LogIndex)>) {
        let Some(mut said) = why(self.cluster, at, selected) else {
            return;
        };
        if self.ledger.is_violated {
            said = said.after_violation();
        }
        // The entry of which the box speaks: the selected one, or else the leader's.
        let of_leader = |index| Some((index, self.leader()?.term_at(index)?));
        let entry = match (selected, &said.title) {
            (
                Some((id, index)),
                CommitClaim::Committed(_) | CommitClaim::NotCommitted(_) | CommitClaim::NotInLeadersLog(..),
            ) => Some((index, self.cluster.node(id).unwrap().entry(index).unwrap().term)),
            (_, CommitClaim::NotCommitted(index) | CommitClaim::AllCommitted(index)) => of_leader(*index),
            _ => None,
        };
        for claim in [&said.title].into_iter().chain(&said.reasons) {
            let is_true = self.holds(claim, at, entry).unwrap_or(false);
            self.findings.judge(claim, claim, is_true);
        }
        let (ledger, Some(((index, term), leader))) = (self.ledger, entry.zip(self.leader())) else {
            return;
        };
        for (id, copy) in &said.copies {
            let has_it = ledger.states(*id).iter().any(|state| state.has(index, term));
            let is_true = match copy {
                Copy::Counted => has_it && ledger.had_flushed(*id, index, term, at) && knows_of(leader, *id, index),
                Copy::CountedEarly => {
                    has_it && !ledger.had_flushed(*id, index, term, at) && knows_of(leader, *id, index)
                }
                Copy::There => has_it && ledger.runs(*id),
                Copy::Missing => ledger.runs(*id) && (!has_it || index <= leader.status.snapshot_index),
                Copy::Down => !ledger.runs(*id),
            };
            self.findings.judge(copy, &"", is_true);
        }
    }

    /// Judges a sentence of the box. Returns `None` if it speaks of a leader or an entry that does not exist.
    fn holds(&mut self, claim: &CommitClaim, at: Instant, entry: Option<(LogIndex, Term)>) -> Option<bool> {
        let (ledger, configuration, leader) = (self.ledger, self.configuration(), self.leader());
        let all = || ledger.ids.iter().flat_map(|id| ledger.states(*id));
        let has_data = |id| ledger.running(id).is_some_and(|state| !state.status.is_rejoining);
        let named = self.named;
        let is_leader = |id| named == Some(id);
        Some(match claim {
            CommitClaim::TransferAdvice | CommitClaim::SelectOne => true,
            CommitClaim::NeedsVotes => ledger.rules.full_majority && ledger.edits.is_empty(),
            CommitClaim::RuleWasOff => {
                ledger.rules == Rules::default() && (!ledger.ever_off.is_empty() || ledger.is_resumed)
            }
            CommitClaim::RuleIsOff => ledger.rules != Rules::default(),
            CommitClaim::IsEdited => !ledger.edits.is_empty(),
            CommitClaim::KnowsFewer(id) => {
                let (leader, (index, _)) = (leader?, entry?);
                is_leader(*id)
                    && !ledger.is_quorum(&leader.status.configuration, |id| {
                        knows_of(leader, id, index) && ledger.truth.states(id).all(|it| !it.is_rejoining)
                    })
            }
            CommitClaim::NoLeader | CommitClaim::NobodyLeadsMajority | CommitClaim::NobodyLeadsEnough => {
                ledger.leaders().all(|(id, _)| !ledger.has_followers(id))
            }
            &CommitClaim::NoMajority(Shortage::TooFew { count, needed, all }) => {
                let tally = Tally { count, needed, all };
                let counts = |voters: &Vec<NodeId>| is_count(ledger, tally, voters, |id| ledger.works(id));
                tally.count < tally.needed && voter_sets(configuration).iter().any(counts)
            }
            CommitClaim::TooFewWithData => {
                ledger.is_quorum(configuration, |id| ledger.runs(id)) && !ledger.is_quorum(configuration, has_data)
            }
            CommitClaim::NoMajority(Shortage::Apart) => !self.any_reaches_majority(),
            // It rests on the rules.
            CommitClaim::NoMajority(Shortage::Edited { .. }) => false,
            CommitClaim::Unobserved(id) => !ledger.ids.contains(id),
            CommitClaim::BothMajorities => leader.map_or(configuration, |it| &it.status.configuration).is_joint,
            CommitClaim::AllCommitted(last) => {
                *last == leader?.status.last_index && entry.is_none_or(|(index, term)| ledger.is_committed(index, term))
            }
            CommitClaim::LastIsOwn(id, term) => {
                is_leader(*id) && (entry?.1, leader?.status.term) == (*term, *term) && entry?.0 <= ledger.counted
            }
            CommitClaim::NothingNew => {
                self.promises.nobody_commits(ledger);
                !self.any_reaches_majority()
            }
            CommitClaim::Committed(index) => *index == entry?.0 && ledger.is_committed(*index, entry?.1),
            CommitClaim::CountedInOwnTerm => entry?.0 <= ledger.counted,
            CommitClaim::NeverLost => {
                let latest = all().map(|state| state.status.term).max()?;
                self.promises.never_lost = self.promises.never_lost.max(Some((entry?.0, latest)));
                ledger.ever_off.is_empty() && ledger.edits.is_empty()
            }
            CommitClaim::NotCommitted(index) => {
                *index == entry?.0 && (self.is_open(*index, entry?.1) || ledger.is_violated)
            }
            CommitClaim::Copies { copies, needed } => {
                let (leader, (index, _)) = (leader?, entry?);
                let fits = |voters: &Vec<NodeId>| {
                    let known = || voters.iter().filter(|id| knows_of(leader, **id, index));
                    // The copy of a node that has lost its disk does not count for a while.
                    let never_rejoined = |id: &&NodeId| ledger.truth.states(**id).all(|it| !it.is_rejoining);
                    (known().filter(never_rejoined).count()..=known().count()).contains(copies)
                        && *needed == ledger.needed(voters.len())
                };
                copies < needed && voter_sets(&leader.status.configuration).iter().any(fits)
            }
            CommitClaim::OlderTerm(id, term) => {
                let (status, (index, own)) = (&leader?.status, entry?);
                let has_copies = ledger.is_quorum(&status.configuration, |id| ledger.had_flushed(id, index, own, at));
                is_leader(*id) && own == *term && own < status.term && has_copies
            }
            CommitClaim::NotAllCount | CommitClaim::CountsEnough => {
                let (leader, (index, _)) = (leader?, entry?);
                ledger.is_quorum(&leader.status.configuration, |id| knows_of(leader, id, index))
            }
            CommitClaim::Down(nodes) => nodes.iter().all(|id| !ledger.runs(*id)),
            CommitClaim::Paused(nodes) => nodes.iter().all(|id| ledger.running(*id).is_some_and(|it| it.status.paused)),
            CommitClaim::Reported(id, _) => !knows_of(leader?, *id, entry?.0),
            CommitClaim::KnownUpTo(id, index) => {
                knows_of(leader?, *id, *index) && !knows_of(leader?, *id, index.next())
            }
            CommitClaim::NotInLeadersLog(_, index) => {
                *index <= leader?.status.snapshot_index || leader?.term_at(*index) != Some(entry?.1)
            }
            CommitClaim::OtherTerms(own, leaders) => *own == entry?.1 && leader?.term_at(entry?.0) == Some(*leaders),
            CommitClaim::LeaderEndsAt(last) => *last == leader?.status.last_index && *last < entry?.0,
            CommitClaim::LeaderHasSnapshot => entry?.0 <= leader?.status.snapshot_index,
            // The sentence after it names the nodes.
            CommitClaim::Differ => true,
            CommitClaim::NoLongerSafe | CommitClaim::Violated => ledger.is_violated,
            CommitClaim::DifferAt(one, other, index) => {
                let committed = |id: &NodeId| {
                    let knowing = ledger.states(*id).iter().find(|it| it.status.commit_index >= *index);
                    knowing?.entry(*index)
                };
                committed(one)? != committed(other)?
            }
            CommitClaim::Lost => all().all(|state| state.status.last_index < ledger.committed()),
            CommitClaim::LeaderLacks => ledger.lacks_committed(leader?, ledger.committed()),
            CommitClaim::HasOtherEntry(id, index) => {
                is_leader(*id) && leader?.term_at(*index).is_some() && ledger.lacks_committed(leader?, *index)
            }
            CommitClaim::LogEndsEarlier { committed, leader: id, last } => {
                is_leader(*id)
                    && *last == leader?.status.last_index
                    && last < committed
                    && *committed <= ledger.committed()
            }
            CommitClaim::StillOn(holders) => {
                let index = self.cluster.commit_index();
                let has = |state: &State| state.term_at(index).is_some_and(|term| ledger.is_committed(index, term));
                ledger.is_violated || holders.iter().all(|id| ledger.states(*id).iter().any(has))
            }
        })
    }
}

/// Reports whether a leader knows that a node has flushed its entry at this index.
fn knows_of(leader: &State, id: NodeId, index: LogIndex) -> bool {
    match leader.status.progress.iter().find(|follower| follower.id == id) {
        Some(follower) => follower.match_index >= index,
        None => leader.status.leader == Some(id) && leader.status.durable_index >= index,
    }
}

/// Reports whether an entry lies before the end of the log that the page gets in the past.
fn hides(state: &State, index: LogIndex) -> bool {
    index.0 + page_protocol::ENTRIES_SHOWN_MAX as u64 <= state.status.last_index.0
}
