//! Checks directly that nodes keep the rules of the extensions.
//!
//! A node can break such a rule many times before an entry is lost. These checks need every single input of every
//! node, so only simulated scenarios use them.

use std::collections::BTreeMap;

use cluster::Replica;
use cluster::host::{Fact, MessageSummary};
use cluster::node::Node;
use raft_core::{Entry, Event, FollowReason, Instant, LogIndex, NodeId, Role, Term, View};

use super::voters::Voters;
use super::{Checker, Property, Violation};

type Breach = (Property, String);

/// Watches the nodes of one run. Call [`Conduct::stepped`] after [`Checker::stepped`].
#[derive(Debug, Default)]
pub(crate) struct Conduct {
    /// The first broken rule. The run continues, because a lost entry or a wrong answer shows more.
    pub(crate) first_breach: Option<Violation>,
    /// The highest term that a node has started.
    started: Term,
    /// For each node, the configuration of its log and the index of the one in force, when they were last compared.
    compared: BTreeMap<NodeId, (Voters, LogIndex)>,
}

impl Conduct {
    /// Checks a node after an input.
    pub(crate) fn stepped(&mut self, at: Instant, checker: &Checker, node: &Node, facts: &[(Instant, Fact)]) {
        if self.first_breach.is_some() || node.is_paused() {
            return;
        }
        let view = node.view();
        let voters = checker.voters_of(view.id);
        let checked = self
            .check_configuration(&view, voters)
            .and_then(|()| self.check_facts(&view, voters, facts));
        if let Err((property, detail)) = checked {
            self.first_breach = Some(Violation {
                property,
                at,
                since: None,
                node: Some(view.id),
                detail,
            });
        }
    }

    fn check_configuration(&mut self, view: &View<'_, Replica>, voters: &Voters) -> Result<(), Breach> {
        let (id, index) = (view.id, view.configuration_index);
        if self
            .compared
            .get(&id)
            .is_none_or(|known| (&known.0, known.1) != (voters, index))
        {
            if Voters::of(view.configuration) != *voters {
                return Err((
                    Property::MembersFollowLog,
                    format!("{id} does not use the last configuration of its log"),
                ));
            }
            self.compared.insert(id, (voters.clone(), index));
        }
        if view.role == Role::Leader && view.commit_index >= index && !voters.has(id) {
            return Err((
                Property::LedByMandate,
                format!("{id} still leads, although its removal from the voters is committed"),
            ));
        }
        Ok(())
    }

    fn check_facts(
        &mut self,
        view: &View<'_, Replica>,
        voters: &Voters,
        facts: &[(Instant, Fact)],
    ) -> Result<(), Breach> {
        let (id, term, leads) = (view.id, view.term, view.role == Role::Leader);
        let is_elected = || {
            facts
                .iter()
                .any(|(_, fact)| matches!(fact, Fact::Raft(Event::BecameLeader { .. })))
        };
        for (_, fact) in facts {
            match *fact {
                Fact::Raft(
                    Event::BecameCandidate { term }
                    | Event::BecameFollower {
                        term,
                        reason: FollowReason::SkippedTerm,
                        ..
                    },
                ) => {
                    self.started = self.started.max(term);
                }
                Fact::Raft(Event::Appended { first, last, .. }) if leads => {
                    (first.0..=last.0).try_for_each(|index| check_appended(view, LogIndex(index)))?;
                }
                Fact::Sent {
                    to,
                    summary: MessageSummary::PreVoteAnswer { granted: true, .. },
                    ..
                } if leads && !is_elected() => {
                    return Err((
                        Property::LeaderStays,
                        format!("{id} leads {term}, but would vote for {to}"),
                    ));
                }
                _ => {}
            }
        }
        if term > self.started {
            return Err((
                Property::LeaderStays,
                format!("{id} is in {term}, which no candidate has started"),
            ));
        }
        if leads
            && is_elected()
            && let Some((votes, all)) = voters.shortfall(|voter| view.votes.contains(&voter))
        {
            return Err((
                Property::LedByMandate,
                format!("{id} leads {term} with the votes of {votes} of {all} voters"),
            ));
        }
        Ok(())
    }
}

/// Checks that a leader appends a configuration only when the previous one is certain to stay.
fn check_appended(view: &View<'_, Replica>, index: LogIndex) -> Result<(), Breach> {
    if view
        .entry(index)
        .is_none_or(|entry| entry.configuration().is_none() || entry.term != view.term)
    {
        return Ok(());
    }
    let id = view.id;
    let committed = view.entry(view.commit_index).map(|entry| entry.term);
    if committed.or(view.snapshot.map(|snapshot| snapshot.last_included_term)) != Some(view.term) {
        return Err((
            Property::OneChangeAtATime,
            format!("{id} changed the members before it committed an entry of its term"),
        ));
    }
    if (view.commit_index.0 + 1..index.0)
        .any(|open| view.entry(LogIndex(open)).and_then(Entry::configuration).is_some())
    {
        return Err((
            Property::OneChangeAtATime,
            format!("{id} changed the members before the previous change was committed"),
        ));
    }
    Ok(())
}
