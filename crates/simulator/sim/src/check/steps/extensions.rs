//! The rules of the extensions: pre-votes and changes of the members.

use node::Replica;
use node::protocol::{MessageSummary, NodeEvent};
use raft_core::{Entry, Event, FollowReason, Instant, LogIndex, Role, Rule, Term, View};

use super::BrokenRule;
use super::elections::MAJORITY_OF_VOTES;
use crate::check::{Checker, ConfigurationKey, Guarantee, Voters};

/// The direct check that has failed, and why.
type Failure = (Guarantee, BrokenRule);

/// The rules without which a node uses another configuration than that of its log.
const FOLLOW_THE_LOG: &[Rule] =
    &[Rule::ConfigurationAtAppend, Rule::ConfigurationFollowsTruncation, Rule::ConfigurationInSnapshot];

/// Watches the nodes of one run.
#[derive(Clone, Debug, Default)]
pub(super) struct ExtensionChecker {
    /// The highest term that a node has started.
    started: Term,
    /// The last comparison of each node, at the index of its id.
    compared: Vec<Option<Compared>>,
}

/// The configuration of a node's log, when it was last compared with the one in force.
#[derive(Clone, Debug)]
struct Compared {
    key: ConfigurationKey,
    voters: Voters,
    /// Whether the node is one of these voters.
    is_voter: bool,
    /// The index of the configuration in force.
    index: LogIndex,
}

impl ExtensionChecker {
    /// Checks a node after a step.
    pub(super) fn check(
        &mut self,
        checker: &Checker,
        view: &View<'_, Replica>,
        events: &[(Instant, NodeEvent)],
    ) -> Result<(), Failure> {
        self.check_configuration(view, checker)?;
        self.check_events(view, checker, events)
    }

    /// Takes a term for started, because it began where the checker did not look.
    pub(super) fn accept_term(&mut self, term: Term) {
        self.started = self.started.max(term);
    }

    fn check_configuration(&mut self, view: &View<'_, Replica>, checker: &Checker) -> Result<(), Failure> {
        let (id, index, key) = (view.id, view.configuration_index, checker.key_of_log(view.id));
        let is_voter = match self.compared.get(usize::from(id.0)) {
            Some(Some(known)) if (known.key, known.index) == (key, index) => known.is_voter,
            _ => self.compare(view, key, checker.voters_of(id))?,
        };
        if !is_voter && view.role == Role::Leader && view.commit_index >= index {
            return Err(failure(
                Guarantee::LedByMandate,
                &[Rule::RemovedLeaderStepsDown],
                format!("{id} still leads, although its removal from the voters is committed"),
            ));
        }
        Ok(())
    }

    /// Compares the configuration in force with that of the log, if one of them has changed. Returns whether the node is
    /// a voter.
    #[cold]
    fn compare(&mut self, view: &View<'_, Replica>, key: ConfigurationKey, voters: &Voters) -> Result<bool, Failure> {
        let (id, index, position) = (view.id, view.configuration_index, usize::from(view.id.0));
        self.compared.resize(self.compared.len().max(position + 1), None);
        let known = &mut self.compared[position];
        let has_changed = (known.as_ref()).is_none_or(|known| (&known.voters, known.index) != (voters, index));
        if has_changed && Voters::of(view.configuration) != *voters {
            return Err(failure(
                Guarantee::MembersFollowLog,
                FOLLOW_THE_LOG,
                format!("{id} does not use the last configuration of its log"),
            ));
        }
        let is_voter = voters.has(id);
        *known = Some(Compared { key, voters: voters.clone(), is_voter, index });
        Ok(is_voter)
    }

    fn check_events(
        &mut self,
        view: &View<'_, Replica>,
        checker: &Checker,
        events: &[(Instant, NodeEvent)],
    ) -> Result<(), Failure> {
        let (id, term, leads) = (view.id, view.term, view.role == Role::Leader);
        if !leads && term <= self.started {
            return Ok(()); // The node has started no term, and the other rules are those of a leader.
        }
        let mut was_elected = false;
        let is_elected =
            || events.iter().any(|(_, event)| matches!(event, NodeEvent::Raft(Event::BecameLeader { .. })));
        for (_, event) in events {
            match *event {
                NodeEvent::Raft(
                    Event::BecameCandidate { term }
                    | Event::BecameFollower { term, reason: FollowReason::SkippedTerm, .. },
                ) => {
                    self.started = self.started.max(term);
                }
                NodeEvent::Raft(Event::BecameLeader { .. }) => was_elected = true,
                NodeEvent::Raft(Event::Appended { first, last, .. }) if leads => {
                    (first.0..=last.0).try_for_each(|index| check_appended(view, LogIndex(index)))?;
                }
                NodeEvent::Sent { to, summary: MessageSummary::PreVoteAnswer { granted: true, .. }, .. }
                    if leads && !is_elected() =>
                {
                    return Err(failure(
                        Guarantee::LeaderStays,
                        &[Rule::NoVoteWhileLed],
                        format!("{id} leads {term}, but would vote for {to}"),
                    ));
                }
                _ => {}
            }
        }
        if term > self.started {
            return Err(failure(
                Guarantee::LeaderStays,
                &[Rule::PreVoteKeepsTerm, Rule::RefuseOtherEpoch],
                format!("{id} is in {term}, which no candidate has started"),
            ));
        }
        if leads
            && was_elected
            && let Some((votes, all)) = checker.voters_of(id).shortfall(|voter| view.votes.contains(&voter))
        {
            return Err(failure(
                Guarantee::LedByMandate,
                MAJORITY_OF_VOTES,
                format!("{id} leads {term} with the votes of {votes} of {all} voters"),
            ));
        }
        Ok(())
    }
}

/// Checks that a leader appends a configuration only when the previous one is certain to stay.
fn check_appended(view: &View<'_, Replica>, index: LogIndex) -> Result<(), Failure> {
    if view.entry(index).is_none_or(|entry| entry.configuration().is_none() || entry.term != view.term) {
        return Ok(());
    }
    let id = view.id;
    let committed = view.entry(view.commit_index).map(|entry| entry.term);
    if committed.or(view.snapshot.map(|snapshot| snapshot.last_included_term)) != Some(view.term) {
        return Err(failure(
            Guarantee::OneChangeAtATime,
            &[Rule::CommitBeforeChange],
            format!("{id} changed the members before it committed an entry of its term"),
        ));
    }
    if (view.commit_index.0 + 1..index.0)
        .any(|open| view.entry(LogIndex(open)).and_then(Entry::configuration).is_some())
    {
        return Err(failure(
            Guarantee::OneChangeAtATime,
            &[Rule::OneChangeAtATime],
            format!("{id} changed the members before the previous change was committed"),
        ));
    }
    Ok(())
}

#[track_caller]
fn failure(guarantee: Guarantee, rules: &'static [Rule], detail: String) -> Failure {
    (guarantee, BrokenRule::new(rules, detail))
}
