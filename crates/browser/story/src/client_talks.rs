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
    /// The client sends the call with this name, for the time with this number.
    Request(String, u32),
    /// The client sends a call once more that began in the run before a branch.
    Retry(String),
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
    /// How many requests it has sent for the call that waits. It is 0 if none waits.
    pub tries: u32,
}

/// The messages of the client in one run, the oldest first.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct ClientTalks {
    exchanges: VecDeque<(Instant, NodeId, Exchange)>,
}

impl ClientTalks {
    /// Notes a message between the client and a node.
    pub fn add(&mut self, now: Instant, node: NodeId, exchange: Exchange) {
        self.exchanges
            .drain(..self.exchanges.len().saturating_sub(EXCHANGES_MAX));
        self.exchanges.push_back((now, node, exchange));
    }

    /// Returns the messages up to an instant, followed by those of a branch. Numbers each [`Exchange::Retry`].
    pub(crate) fn continued(&self, at: Instant, branch: ClientTalks) -> ClientTalks {
        let mut talks = ClientTalks::default();
        let shared = self.exchanges.iter().take_while(|(then, ..)| *then <= at);
        for (then, node, mut exchange) in shared.cloned().chain(branch.exchanges) {
            if let Exchange::Retry(name) = exchange {
                let before = talks.exchanges.iter().rev().find_map(|(.., earlier)| match earlier {
                    Exchange::Request(of, tries) if *of == name => Some(*tries),
                    _ => None,
                });
                exchange = Exchange::Request(name, before.unwrap_or(0) + 1);
            }
            talks.add(then, node, exchange);
        }
        talks
    }

    /// Returns what the client does with the nodes of one side at an instant. Its messages take no time, so each is shown
    /// for the time `lasts`.
    pub fn talk_at(&self, at: Instant, side: &[NodeId], lasts: Duration) -> Talk {
        let until = self.exchanges.partition_point(|(then, ..)| *then <= at);
        let mut here = (self.exchanges.range(..until).rev()).filter(|(_, node, _)| side.contains(node));
        let tries = here.clone().find_map(|(.., exchange)| match exchange {
            Exchange::Request(_, tries) => Some(*tries),
            Exchange::Retry(_) => Some(1),
            Exchange::Redirection(_) => None,
            Exchange::Ending(_) => Some(0),
        });
        let Some((then, node, last)) = here.next() else {
            return Talk::default();
        };
        let (is_recent, tries) = (at < *then + lasts, tries.unwrap_or(0));
        Talk {
            node: (is_recent || tries > 0).then_some(*node),
            message: is_recent.then(|| (last.words(), matches!(last, Exchange::Request(..) | Exchange::Retry(_)))),
            tries,
        }
    }
}

impl Exchange {
    fn words(&self) -> String {
        match self {
            Exchange::Request(name, _) | Exchange::Retry(name) => name.clone(),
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
        let push = |item: u8, tries| Exchange::Request(format!("push {item}"), tries);
        talks.add(Instant(100), one, push(7, 1));
        talks.add(Instant(200), one, Exchange::Redirection(None));
        talks.add(Instant(300), two, push(7, 2));
        talks.add(Instant(400), three, push(19, 1));
        talks.add(Instant(500), three, Exchange::Ending(Some(Answer::Pushed)));
        let talk = |at, side: &[NodeId]| {
            let Talk { node, message, tries } = talks.talk_at(Instant(at), side, Duration(10));
            (node, message, tries)
        };
        let said = |words: &str, is_request| Some((words.to_owned(), is_request));
        assert_eq!(talk(99, &[one, two]), (None, None, 0));
        assert_eq!(talk(105, &[one, two]), (Some(one), said("push 7", true), 1));
        assert_eq!(talk(205, &[one, two]), (Some(one), said("no leader", false), 1));
        assert_eq!(talk(505, &[one, two]), (Some(two), None, 2));
        assert_eq!(talk(505, &[three]), (Some(three), said("done", false), 0));
        assert_eq!(talk(510, &[three]), (None, None, 0));
    }

    #[test]
    fn a_branch_counts_on_from_the_tries_before_it() {
        let (mut live, mut branch, node) = (ClientTalks::default(), ClientTalks::default(), NodeId(1));
        for tries in 1..=5 {
            live.add(Instant(tries.into()), node, Exchange::Request("pop".to_owned(), tries));
        }
        branch.add(Instant(9), node, Exchange::Retry("pop".to_owned()));
        let both = live.continued(Instant(2), branch);
        assert_eq!(
            [8, 9].map(|at| both.talk_at(Instant(at), &[node], Duration(1)).tries),
            [2, 3]
        );
    }
}
