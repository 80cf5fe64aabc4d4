//! Tells from a reported event which lines of Raft have decided it. A heartbeat that changes nothing has no event, and so is no use.

use std::collections::BTreeMap;

use node::protocol::{MessageId, MessageSummary, NodeEvent};
use raft_core::Line::{self, *};
use raft_core::{AppendRefusal, CommitHold, Event, FollowReason, IgnoreReason, Instant, NodeId, Role, VoteRefusal};
use trace::{RunEvent, RunEventKind};

/// The messages that were sent and whose kind matters, each with its time. The receiver of a message reports only its id.
pub(super) type SentMessages = BTreeMap<MessageId, (Instant, MessageSummary)>;

/// Maps events to lines. It needs the events of each node in their order, from its start on.
pub(super) struct Classifier {
    nodes: BTreeMap<NodeId, Context>,
    pub(super) sent: SentMessages,
}

/// What a node has reported before its next event.
#[derive(Default)]
struct Context {
    leads: bool,
    /// The message that it has received last, and when.
    received: Option<(Instant, MessageSummary)>,
}

/// Reports whether the events of a message's receiver do not say enough without its kind.
pub(super) fn kind_matters(message: &MessageSummary) -> bool {
    matches!(message, MessageSummary::Snapshot { .. } | MessageSummary::Vote { .. })
}

impl Classifier {
    /// Creates a classifier that knows of these earlier messages.
    pub(super) fn new(sent: SentMessages) -> Classifier {
        let nodes = BTreeMap::new();
        Classifier { nodes, sent }
    }

    /// Returns the node that reported the event, and the lines that have decided it.
    pub(super) fn lines(&mut self, event: &RunEvent) -> Option<(NodeId, &'static [Line])> {
        let (node, reported) = match &event.what {
            RunEventKind::Reported { node, event: reported } => (*node, reported),
            RunEventKind::Started { node, role, .. } => {
                let (leads, received) = (*role == Role::Leader, None);
                self.nodes.insert(*node, Context { leads, received });
                return None;
            }
            _ => return None,
        };
        let context = self.nodes.entry(node).or_default();
        context.received.take_if(|(at, _)| *at != event.at);
        match reported {
            NodeEvent::Raft(decision) => Some((node, context.decided(node, decision))),
            NodeEvent::Sent { message, summary, .. } => {
                if kind_matters(summary) {
                    self.sent.insert(*message, (event.at, *summary));
                }
                matches!(summary, MessageSummary::Append { .. }).then_some((node, &[EntriesToSend]))
            }
            NodeEvent::Received { message } => {
                context.received = self.sent.get(message).map(|(_, summary)| (event.at, *summary));
                None
            }
            _ => None,
        }
    }
}

impl Context {
    fn decided(&mut self, own: NodeId, event: &Event) -> &'static [Line] {
        let received = self.received.map(|(_, summary)| summary);
        match event {
            Event::ElectionTimedOut { .. } => &[ElectionTimeout],
            Event::BecameFollower { reason, .. } => {
                self.leads = false;
                match reason {
                    FollowReason::NewerTerm { .. } => &[StepsDown, ForgetsVote],
                    FollowReason::LeaderAppeared => &[ObeysLeader],
                    _ => &[],
                }
            }
            Event::BecameLeader { .. } => {
                self.leads = true;
                &[]
            }
            Event::VoteGranted { .. } => &[IsVoteFree, IsUpToDate, RestartsTimer],
            Event::VoteRefused { reason, .. } => match reason {
                VoteRefusal::LogBehind { .. } => &[IsVoteFree, IsUpToDate, RestartsTimer],
                VoteRefusal::AlreadyVoted { .. } | VoteRefusal::Rejoining => &[IsVoteFree, RestartsTimer],
                _ if self.leads => &[],
                _ => &[RestartsTimer],
            },
            Event::VoteCounted { voter, .. } if *voter == own => &[VotesNeeded],
            Event::VoteCounted { .. } => &[CountsVote, VotesNeeded],
            Event::Ignored { reason, .. } => match (reason, received) {
                (_, Some(MessageSummary::Vote { .. })) => &[CountsVote],
                (IgnoreReason::StaleTerm { .. }, None) => &[CountsReply],
                _ => &[],
            },
            Event::Appended { .. } if !self.leads => &[ObeysLeader, ContinuesLog],
            Event::Truncated { .. } => &[DropsTail],
            Event::AppendRefused { reason, .. } => match reason {
                AppendRefusal::StaleTerm { .. } => &[ObeysLeader],
                AppendRefusal::Gap { .. } | AppendRefusal::Mismatch { .. } => &[ObeysLeader, ContinuesLog],
            },
            Event::PersistCompleted { .. } if !self.leads => &[MayReply],
            Event::SnapshotInstalled { .. } => &[KeepsLog],
            Event::Matched { .. } => &[CountsReply, MatchIndex],
            Event::Backtracked { .. } => &[CountsReply, RetryIndex],
            Event::CommitAdvanced { .. } if self.leads => &[CopiesNeeded, MayCommit],
            Event::CommitAdvanced { .. } if matches!(received, Some(MessageSummary::Snapshot { .. })) => &[KeepsLog],
            Event::CommitAdvanced { .. } => &[FollowerCommit],
            Event::CommitHeld { reason, .. } => match reason {
                CommitHold::OlderTerm { .. } => &[CopiesNeeded, MayCommit],
                _ => &[CopiesNeeded],
            },
            Event::ReadConfirmed { .. } => &[CopiesNeeded],
            _ => &[],
        }
    }
}
