//! Collects the events of nodes between two updates of the story.

use node::protocol::{MessageSummary, NodeEvent};
use raft_core::{AppendRefusal, Duration, Event, FollowReason, IgnoreReason, Instant, LogIndex, NodeId, Term, Timing};

use super::stale_reads::StaleReads;
use super::waits::is_refusal;

/// The most events of each kind that are kept. Further ones go untold.
const EVENTS_MAX: usize = 1024;
/// A timeout belongs to an election if it is at most so many of the longest timeouts earlier.
const TIMEOUTS_OF_ELECTION: u64 = 3;

/// A leader sends or commits the entries from `first` to `last`.
#[derive(Clone, Debug)]
pub(super) struct Step {
    pub(super) at: Instant,
    pub(super) leader: NodeId,
    pub(super) first: LogIndex,
    pub(super) last: LogIndex,
    /// The voters that it counted for a commit. Empty if it sends the entries.
    pub(super) copies: Vec<NodeId>,
}

/// An election that is over.
pub(super) struct Election {
    pub(super) leader: NodeId,
    pub(super) term: Term,
    pub(super) is_alone: bool,
    /// The candidates since it began.
    pub(super) rivals: Vec<NodeId>,
    pub(super) began: Instant,
    /// When the node became leader.
    pub(super) at: Instant,
    pub(super) ended: Instant,
}

/// The events that no sentence has used yet.
#[derive(Debug, Default)]
pub(super) struct News {
    /// The rare events. Those of one node are in their order.
    events: Vec<(Instant, NodeId, Event)>,
    /// What leaders have done with entries since the last action, or since the election that is not told yet.
    pub(super) steps: Vec<Step>,
    /// The commits of leaders since the last update.
    pub(super) commits: Vec<Step>,
    pub(super) reads: StaleReads,
    /// When a node has sent the client to a leader, with these two.
    pub(super) redirections: Vec<(Instant, NodeId, NodeId)>,
    /// Whether `events` has an election that was won.
    pub(super) has_winner: bool,
}

impl News {
    /// Keeps an event if a sentence may need it. Frequent ones are needed only while an episode `is_open`.
    pub(super) fn add(&mut self, node: NodeId, at: Instant, reported: &NodeEvent, is_open: bool) {
        let (first, last, copies) = match reported {
            NodeEvent::Sent { summary: MessageSummary::Append { first, last, .. }, .. } if is_open => {
                (*first, *last, &[][..])
            }
            NodeEvent::Raft(Event::CommitAdvanced { from, to, copies }) if !copies.is_empty() => {
                (from.next(), *to, &copies[..])
            }
            NodeEvent::Raft(event) => return self.add_event(node, at, event, is_open),
            _ => return,
        };
        let step = Step { at, leader: node, first, last, copies: copies.to_vec() };
        if !copies.is_empty() && self.commits.len() < EVENTS_MAX {
            self.commits.push(step.clone());
        }
        if (is_open || self.has_winner) && self.steps.len() < EVENTS_MAX {
            self.steps.push(step);
        }
    }

    fn add_event(&mut self, node: NodeId, at: Instant, event: &Event, is_open: bool) {
        let is_needed = match event {
            Event::BecameLeader { .. } | Event::BecameCandidate { .. } | Event::ElectionTimedOut { .. } => true,
            _ if is_loss(event) || is_walk(event) => true,
            Event::BecameFollower { .. }
            | Event::BecamePreCandidate { .. }
            | Event::VoteRefused { .. }
            | Event::AppendRefused { reason: AppendRefusal::Gap { .. }, .. }
            | Event::Ignored { reason: IgnoreReason::ContradictsCommitted { .. }, .. }
            | Event::SnapshotInstalled { .. }
            | Event::ReadConfirmed { .. }
            | Event::Leadership(_)
            | Event::Membership(_) => is_open,
            _ => false,
        };
        if is_needed && self.events.len() < EVENTS_MAX {
            if matches!(event, Event::BecameLeader { .. }) && !is_open && !self.has_winner {
                self.has_winner = true;
                self.steps.clear();
            }
            self.events.push((at, node, event.clone()));
        }
    }

    /// Forgets what leaders have done with entries.
    pub(super) fn forget_entries(&mut self) {
        self.steps.clear();
    }

    /// Returns the events since the last call, in the order of their instants.
    pub(super) fn take_events(&mut self) -> Vec<(Instant, NodeId, Event)> {
        self.has_winner = false;
        std::mem::take(&mut self.events)
    }

    /// Removes the events in which a leader resigns because no majority answers, logs conflict, or a request fails. Returns them.
    pub(super) fn take_losses(&mut self) -> Vec<(Instant, NodeId, Event)> {
        self.events.extract_if(.., |(.., event)| is_loss(event) || is_walk(event)).collect()
    }

    /// Reports whether a further event may get an episode of its own.
    pub(super) fn has_more(&self) -> bool {
        self.events
            .iter()
            .any(|(.., event)| is_loss(event) || is_walk(event) || matches!(event, Event::BecameLeader { .. }))
    }

    /// Returns the next election whose winner has committed an entry, or has led for the time `wait`.
    pub(super) fn take_election(&mut self, now: Instant, wait: Duration, timing: &Timing) -> Option<Election> {
        let span = Duration(timing.election_max.0 * TIMEOUTS_OF_ELECTION);
        let won = self.events.iter().find_map(|(at, node, event)| match event {
            Event::BecameLeader { term, votes } => Some((*at, *node, *term, votes)),
            _ => None,
        });
        let Some((at, leader, term, votes)) = won else {
            self.has_winner = false;
            let latest = self.events.iter().map(|(at, ..)| *at).max()?;
            self.events.retain(|(at, ..)| latest.since(*at) <= span);
            return None;
        };
        let commits = |step: &&Step| step.leader == leader && step.at >= at && !step.copies.is_empty();
        let committed = self.steps.iter().find(commits).map(|step| step.at);
        let ended = committed.or((now.since(at) >= wait).then_some(at))?;
        // A node that is cut off times out all the time, and has no part in the election.
        let before = (self.events.iter()).filter(|(then, node, _)| votes.contains(node) && at.since(*then) <= span);
        let began = before.map(|(then, ..)| *then).min().unwrap_or(at);
        let is_alone = votes.len() == 1;
        let stood = self
            .events
            .iter()
            .filter(|(then, _, event)| (began..=at).contains(then) && matches!(event, Event::BecameCandidate { .. }));
        let rivals = stood.map(|(_, node, _)| *node).collect();
        self.events.retain(|(then, _, event)| match event {
            Event::BecameLeader { term: other, .. } => (*then, *other) != (at, term),
            _ => *then > at,
        });
        Some(Election { leader, term, is_alone, rivals, began, at, ended })
    }
}

fn is_walk(event: &Event) -> bool {
    matches!(event, Event::Backtracked { .. } | Event::AppendRefused { reason: AppendRefusal::Mismatch { .. }, .. })
}

fn is_loss(event: &Event) -> bool {
    is_refusal(event)
        || matches!(
            event,
            Event::Truncated { .. } | Event::BecameFollower { reason: FollowReason::NoMajority { .. }, .. }
        )
}
