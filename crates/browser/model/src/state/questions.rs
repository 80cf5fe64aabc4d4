//! Writes the questions that the values on the page stand for. The recorder parses them.

use ftqueue::QueueId;
use page_protocol::Explanation;
use raft_core::{Instant, LogIndex, NodeId};
use story::cluster::{Cluster, Node};
use story::{Headline, Sentence};

use super::queue::results::ResultLine;

/// Stands for the number of the leader. An element can then keep its question while the leader changes.
pub const LEADER: &str = "LEADER";
/// Stands for the number of the node whose queues the page shows as those of the cluster.
const SOURCE: &str = "SOURCE";
/// Begins a question that is about another instant than the shown one. The instant and a comma follow.
const AT_INSTANT: &str = "at instant ";
/// The question about the cluster as a whole.
const CLUSTER: &str = "state of the cluster";

/// Returns a question with the numbers of its nodes in it. Without a leader, it is about the node that knows most.
pub fn completed(question: &str, cluster: &Cluster) -> String {
    let knowledge = |node: &&Node| (node.runs(), node.term(), node.status.as_ref().map(|it| it.last_applied));
    let node = cluster.leader().or_else(|| cluster.nodes().max_by_key(knowledge));
    let number = |node: Option<&Node>| node.map_or(1, |node| node.id.0).to_string();
    (question.replace(LEADER, &number(node))).replace(SOURCE, &number(story::diagnosis::queue_source(cluster)))
}

/// Returns the question about a value of a node, such as its `term`. Without a node, it is about the leader.
pub fn of_node(value: &str, node: Option<NodeId>) -> String {
    format!("{value} of node {}", number(node))
}

/// Returns the question about the word that the ring has at a node, such as *leader* or *paused*.
pub fn of_state(node: NodeId) -> String {
    of_node("state", Some(node))
}

/// Returns the question about a sentence. It contains the sentence itself, from which the recorder answers.
pub fn of_sentence(sentence: &Sentence) -> String {
    story::cards::question_about(sentence)
}

/// Returns the same question about the shown instant.
pub fn without_instant(question: &str) -> &str {
    let parts = question.strip_prefix(AT_INSTANT).and_then(|rest| rest.split_once(", "));
    parts.map_or(question, |(_, question)| question)
}

/// Returns the question about the headline.
pub fn of_headline(headline: &Headline) -> String {
    match *headline {
        Headline::Election(candidate, _) => of_node("role", Some(candidate)),
        Headline::Leads { leader, .. } => of_node("leads", Some(leader)),
        _ => CLUSTER.to_owned(),
    }
}

/// Puts the causes that follow the answer into the order of the story: the oldest first.
pub fn in_story_order(mut explanation: Explanation) -> Explanation {
    let mut causes = std::mem::take(&mut explanation.causes).into_iter();
    explanation.causes.extend(causes.next());
    for cause in causes {
        // Of two causes at one instant, the recorder names the effect first.
        let earlier = explanation.causes[1..].partition_point(|known| known.at < cause.at);
        explanation.causes.insert(1 + earlier, cause);
    }
    explanation
}

/// Returns the question about a place in a node's log: whether its entry is committed, or why it has none.
pub fn of_entry(node: &Node, index: LogIndex) -> String {
    let value = if index <= node.last_index() { "committed entry" } else { "entry" };
    of_node(&format!("{value} {index}"), Some(node.id))
}

/// Returns the question about an item on a node. Without a node, it is about the queue of the cluster.
pub fn of_item(item: i64, queue: QueueId, node: Option<NodeId>) -> String {
    let node = node.map_or(SOURCE.to_owned(), |node| node.0.to_string());
    format!("item {item} in queue {queue} of node {node}")
}

/// Returns the end of such a question that tells the item at a position from equal ones. Without it, the question is about the last.
pub fn occurrence(items: &[i64], position: usize) -> String {
    let count = |items_so_far: &[i64]| items_so_far.iter().filter(|item| **item == items[position]).count();
    match count(&items[position..]) {
        1 => String::new(),
        _ => format!(", occurrence {}", count(&items[..=position])),
    }
}

/// Returns the question about the leader's `nextIndex` for a follower.
pub fn of_next_index(leader: Option<NodeId>, follower: NodeId) -> String {
    format!("nextIndex of node {} for node {}", number(leader), follower.0)
}

/// Returns the question about a line of the console, unless no client has sent its command.
pub fn of_result(line: &ResultLine) -> Option<String> {
    // A long command is shortened, and its instant is enough to find it.
    let operation = Some(line.line.as_str()).filter(|it| node::command_line::parse(it).is_ok());
    let which = match &line.outcome {
        Some(outcome) => format!("at {}", outcome.invoked?),
        None => "unanswered".to_owned(),
    };
    Some(format!("call {which}: {}", operation.unwrap_or_default()))
}

/// Returns the question about the call of a branch or an opened run that was answered at an instant.
pub fn of_call(answered: Option<Instant>) -> String {
    answered.map_or("unanswered call".to_owned(), |at| format!("call at {at}"))
}

fn number(node: Option<NodeId>) -> String {
    node.map_or(LEADER.to_owned(), |node| node.0.to_string())
}
