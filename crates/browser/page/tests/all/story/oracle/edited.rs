//! Judges the claims that only an edited run has.

use node::protocol::NodeEvent;
use raft_core::{Configuration, Event, IgnoreReason, Line, NodeId, Role};
use story::edited::{Guard, OfChange};
use test_kit::truth::{self, voter_sets};

use super::Oracle;

impl Oracle<'_> {
    /// Returns how many voters a decision by this line needs.
    pub(super) fn needed_by(&self, line: Line, voters: usize) -> usize {
        truth::needed_by(line, &self.diary.edits, voters, self.is_halved)
    }

    pub(super) fn confirms_edited(&self, statement: &OfChange) -> bool {
        match statement {
            OfChange::Asks { node, edit } => self.diary.edits.all().contains(edit) && self.is(*node, |_| true),
            OfChange::Sees { node, edit, arguments } => match (edit.line(), &arguments[..]) {
                (Line::IsUpToDate, &[.., term, index]) => self.has(*node, |own| {
                    let last = own.log.last().map(|entry| entry.term.0);
                    own.status.role == Role::Leader
                        || own.status.last_index.0 == index && last.is_none_or(|last| last == term)
                }),
                (Line::MatchIndex, &[_, confirmed, last]) => {
                    confirmed <= last && self.is(*node, |own| last <= own.last_index.0)
                }
                (Line::VotesNeeded | Line::CopiesNeeded, &[voters]) => {
                    self.is(*node, |own| own.configuration.voters().count() as u64 == voters)
                }
                (Line::ElectionTimeout, &[drawn, shortest, longest]) => (shortest..=longest).contains(&drawn),
                (_, &[.., term]) => self.ever(*node, |own| own.status.term.0 == term),
                _ => false,
            },
            OfChange::Leaderless { term } => {
                !self.any(|own| own.role == Role::Leader)
                    && self.truth.ids().any(|id| self.ever(id, |own| own.status.term == *term))
            }
            OfChange::VotesSplit { candidates, term } => {
                let stands = |id: &NodeId| {
                    self.is(*id, |own| (own.role, own.term, own.voted_for) == (Role::Candidate, *term, Some(*id)))
                };
                self.truth.ids().filter(stands).count() == *candidates
            }
            OfChange::Torn { node } | OfChange::Flipped { node } => self.window(*node).any(|state| state.is_none()),
            // The nodes cannot tell these. `edited_runs` holds them against the faults of the scenario.
            OfChange::FlushFails { .. }
            | OfChange::StoresLess { .. }
            | OfChange::FlushHangs { .. }
            | OfChange::RolledBack { .. } => true,
            // `edited_runs` holds its instant against the run of Raft.
            OfChange::Decides { edit, arguments, .. } => {
                self.diary.edits.all().contains(edit) && edit.decide(arguments) != edit.line().decide(arguments)
            }
            OfChange::Guards { node, from, guard } => self.decides(*node, |event| match (event, guard) {
                (Event::Ignored { from: sender, .. }, _) if sender != from => false,
                (Event::Ignored { reason, .. }, Guard::Committed) => {
                    matches!(reason, IgnoreReason::ContradictsCommitted { .. })
                }
                (Event::Ignored { reason, .. }, Guard::OneLeader) => {
                    matches!(reason, IgnoreReason::SecondLeader { .. })
                }
                (Event::Ignored { reason, .. }, Guard::Malformed) => matches!(reason, IgnoreReason::Malformed { .. }),
                _ => false,
            }),
            OfChange::StopsLeading { node } => {
                self.ever(*node, |own| own.status.role == Role::Leader)
                    && self.decides(*node, |event| matches!(event, Event::BecameFollower { .. }))
            }
            // The episode begins with one more election, or with none.
            OfChange::GoesOnSo { elections } => {
                let events = self.events_from(self.began).filter(|(at, ..)| *at <= self.at);
                let won = events.filter(|(.., event)| matches!(event, NodeEvent::Raft(Event::BecameLeader { .. })));
                (*elections..=elections + 1).contains(&won.count())
            }
        }
    }

    /// Reports whether the best node reaches `count` of `all` voters, and an election or a commit needs more: `needed`.
    pub(super) fn lacks_edited(&self, members: &Configuration, (count, needed, all): (usize, usize, usize)) -> bool {
        let (voters, works) = (&voter_sets(members)[0], |id: NodeId| self.is(id, |node| !node.paused));
        let always_works = |id: NodeId| self.window(id).all(|state| state.is_some_and(|node| !node.status.paused));
        let best = |works: &dyn Fn(NodeId) -> bool| {
            let reach = |id| voters.iter().filter(|other| works(**other) && self.is_linked(id, **other)).count();
            self.truth.ids().filter(|id| works(*id)).map(reach).max().unwrap_or(0)
        };
        let is_needed = [Line::VotesNeeded, Line::CopiesNeeded].iter().any(|line| self.needed_by(*line, all) == needed);
        is_needed && count < needed && all == voters.len() && (best(&always_works)..=best(&works)).contains(&count)
    }
}
