//! What the client of a person has exchanged with the nodes. The ring draws it at *You*.

use std::collections::VecDeque;

use ftqueue::Answer;
use raft_core::{Duration, Instant, NodeId};
use serde::{Deserialize, Serialize};

/// The most messages that are remembered.
const EXCHANGES_MAX: usize = 2_048;

/// A message between the client and a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Exchange {
    /// The client sends the call with this name.
    Request(String),
    /// The node does not lead, and names the leader if it knows one.
    Redirection(Option<NodeId>),
    /// The call has ended, with an answer or without success.
    Ending(Option<Answer>),
}

/// What the ring shows of the client at an instant.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Talk {
    /// The node that it asks, or that has just answered.
    pub node: Option<NodeId>,
    /// The words of the message that was sent a moment ago, and whether it is a request.
    pub message: Option<(String, bool)>,
    /// When that message was sent.
    pub sent: Instant,
}

/// The messages of the client in one run, the oldest first.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct ClientTalks {
    exchanges: VecDeque<(Instant, NodeId, Exchange)>,
}

impl ClientTalks {
    /// Notes a message between the client and a node.
    pub fn add(&mut self, now: Instant, node: NodeId, exchange: Exchange) {
        self.exchanges.drain(..self.exchanges.len().saturating_sub(EXCHANGES_MAX));
        self.exchanges.push_back((now, node, exchange));
    }

    /// Returns the messages up to an instant, followed by those of a branch.
    pub(crate) fn continued(&self, at: Instant, branch: ClientTalks) -> ClientTalks {
        let shared = self.exchanges.iter().take_while(|(then, ..)| *then <= at);
        ClientTalks { exchanges: shared.cloned().chain(branch.exchanges).collect() }
    }

    /// Returns the node of the last message up to an instant.
    pub fn last_node(&self, at: Instant) -> Option<NodeId> {
        let until = self.exchanges.partition_point(|(then, ..)| *then <= at);
        Some(self.exchanges[until.checked_sub(1)?].1)
    }

    /// Returns what the client does with the nodes of one side at an instant. Its messages take no time, so each is shown
    /// for the time `lasts`.
    pub fn talk_at(&self, at: Instant, side: &[NodeId], lasts: Duration) -> Talk {
        let until = self.exchanges.partition_point(|(then, ..)| *then <= at);
        let mut here = (self.exchanges.range(..until).rev()).filter(|(_, node, _)| side.contains(node));
        let Some((then, node, last)) = here.next() else {
            return Talk::default();
        };
        let is_recent = at < *then + lasts;
        Talk {
            node: (is_recent || !matches!(last, Exchange::Ending(_))).then_some(*node),
            message: is_recent.then(|| (last.words(), matches!(last, Exchange::Request(_)))),
            sent: *then,
        }
    }
}

impl Exchange {
    fn words(&self) -> String {
        match self {
            Exchange::Request(name) => name.clone(),
            Exchange::Redirection(Some(leader)) => format!("ask {leader}"),
            Exchange::Redirection(None) => "no leader".to_owned(),
            Exchange::Ending(Some(Answer::Pushed | Answer::Qid(_))) => "done".to_owned(),
            Exchange::Ending(Some(answer)) => answer.to_string(),
            Exchange::Ending(None) => "error".to_owned(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_side_has_its_own_talk_at_each_instant() {
        let (mut talks, [one, two, three]) = (ClientTalks::default(), [1, 2, 3].map(NodeId));
        let push = |item: u8| Exchange::Request(format!("push {item}"));
        talks.add(Instant(100), one, push(7));
        talks.add(Instant(200), one, Exchange::Redirection(None));
        talks.add(Instant(300), two, push(7));
        talks.add(Instant(400), three, push(19));
        talks.add(Instant(500), three, Exchange::Ending(Some(Answer::Pushed)));
        let talk = |at, side: &[NodeId]| {
            let Talk { node, message, .. } = talks.talk_at(Instant(at), side, Duration(10));
            (node, message)
        };
        let said = |words: &str, is_request| Some((words.to_owned(), is_request));
        assert_eq!(talk(99, &[one, two]), (None, None));
        assert_eq!(talk(105, &[one, two]), (Some(one), said("push 7", true)));
        assert_eq!(talk(205, &[one, two]), (Some(one), said("no leader", false)));
        assert_eq!(talk(505, &[one, two]), (Some(two), None));
        assert_eq!(talk(505, &[three]), (Some(three), said("done", false)));
        assert_eq!(talk(510, &[three]), (None, None));
    }
}
