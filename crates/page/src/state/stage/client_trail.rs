//! Remembers where the client of a person stood, and what it exchanged with the nodes. The ring draws it as *You*.

use std::collections::VecDeque;

use ftqueue::Answer;
use raft_core::{Duration, Instant, NodeId};

/// The most steps of each kind that are remembered.
const STEPS_MAX: usize = 2_048;

/// A message between the client and a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Exchange {
    /// The client sends the call with this name, for the time with this number.
    Request(String, u32),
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

/// The way of the client.
#[derive(Debug, Default)]
pub struct ClientTrail {
    /// The nodes beside which it has stood, each from an instant on.
    places: VecDeque<(Instant, NodeId)>,
    exchanges: VecDeque<(Instant, NodeId, Exchange)>,
}

impl ClientTrail {
    /// Returns the node beside which the client stood at an instant.
    pub fn place_at(&self, at: Instant) -> Option<NodeId> {
        let last = self.places.iter().rfind(|(since, _)| *since <= at);
        last.or(self.places.front()).map(|(_, node)| *node)
    }

    /// Notes that the client stands beside this node from now on.
    pub fn walk(&mut self, now: Instant, node: NodeId) {
        if self.place_at(Instant::NEVER) != Some(node) {
            self.places.drain(..self.places.len().saturating_sub(STEPS_MAX));
            self.places.push_back((now, node));
        }
    }

    /// Notes a message between the client and a node.
    pub fn add(&mut self, now: Instant, node: NodeId, exchange: Exchange) {
        self.exchanges.drain(..self.exchanges.len().saturating_sub(STEPS_MAX));
        self.exchanges.push_back((now, node, exchange));
    }

    /// Forgets everything after an instant, and ends the calls that waited then.
    pub fn roll_back(&mut self, to: Instant) {
        self.places.retain(|(since, _)| *since <= to);
        self.exchanges.clear();
    }

    /// Returns what the client does with the nodes of one side at an instant. Its messages take no time, so each is shown
    /// for the time `lasts`.
    pub fn talk_at(&self, at: Instant, side: &[NodeId], lasts: Duration) -> Talk {
        let until = self.exchanges.partition_point(|(then, ..)| *then <= at);
        let mut here = (self.exchanges.range(..until).rev()).filter(|(_, node, _)| side.contains(node));
        let tries = here.clone().find_map(|(.., exchange)| match exchange {
            Exchange::Request(_, tries) => Some(*tries),
            Exchange::Redirection(_) => None,
            Exchange::Ending(_) => Some(0),
        });
        let Some((then, node, last)) = here.next() else {
            return Talk::default();
        };
        let (is_recent, tries) = (at < *then + lasts, tries.unwrap_or(0));
        Talk {
            node: Some(*node).filter(|_| is_recent || tries > 0),
            message: is_recent.then(|| (last.words(), matches!(last, Exchange::Request(..)))),
            tries,
        }
    }
}

impl Exchange {
    fn words(&self) -> String {
        match self {
            Exchange::Request(name, _) => name.clone(),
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
        let (mut trail, [one, two, three]) = (ClientTrail::default(), [1, 2, 3].map(NodeId));
        let push = |item: u8, tries| Exchange::Request(format!("push {item}"), tries);
        trail.add(Instant(100), one, push(7, 1));
        trail.add(Instant(200), one, Exchange::Redirection(None));
        trail.add(Instant(300), two, push(7, 2));
        trail.add(Instant(400), three, push(19, 1));
        trail.add(Instant(500), three, Exchange::Ending(Some(Answer::Pushed)));
        let talk = |at, side: &[NodeId]| {
            let Talk { node, message, tries } = trail.talk_at(Instant(at), side, Duration(10));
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
    fn an_earlier_instant_has_the_place_of_that_time() {
        let mut trail = ClientTrail::default();
        trail.walk(Instant(100), NodeId(1));
        trail.walk(Instant(200), NodeId(4));
        let places = [0, 199, 200].map(|at| trail.place_at(Instant(at)).unwrap().0);
        assert_eq!(places, [1, 1, 4]);
        trail.roll_back(Instant(150));
        assert_eq!(trail.place_at(Instant::NEVER), Some(NodeId(1)));
    }
}
