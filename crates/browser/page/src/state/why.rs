//! Writes the questions that the values on the page stand for. The recorder parses them.

use ftqueue::{Answer, Operation, QueueId, Write};
use page_protocol::Explanation;
use raft_core::{Instant, LogIndex, NodeId};
use story::cluster::{Cluster, Node};
use story::{Claim, Detour, Headline, Sentence};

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

/// Returns the question about what a sentence says, at the instant of that sentence. A sentence that only repeats an
/// action, such as a cut, has no cause in the cluster, and no question.
pub fn of_sentence(sentence: &Sentence) -> Option<String> {
    use Claim as C;
    let value = |value: &str, node: &NodeId| of_node(value, Some(*node));
    // A long operation is shortened, and no longer parses.
    let call = |which: &str, operation: String| {
        (node::command_line::parse(&operation).is_ok()).then(|| format!("{which} call: {operation}"))
    };
    let question = match &sentence.claim {
        C::Gone { nodes, .. } | C::Wiped { nodes } | C::Paused { nodes, .. } => of_state(*nodes.first()?),
        C::Back { node, .. } | C::Rejoins { node } | C::Learns { node, .. } | C::Members { node, .. } => {
            of_state(*node)
        }
        C::TimesOut { .. }
        | C::Stands { .. }
        | C::Competes { .. }
        | C::Wins { .. }
        | C::Elected { .. }
        | C::StepsDown { .. }
        | C::StillBelieves { .. }
        | C::Follows { .. }
        | C::Confirmed { .. }
        | C::GoesOn { .. }
        | C::Undisturbed { .. } => value("role", &sentence.claim.actor()?),
        C::Refuses { candidate: node, .. } | C::Disturbed { leader: node, .. } | C::Redirects { node, .. } => {
            value("leads", node)
        }
        C::Loses { nodes } => value("leads", nodes.first()?),
        C::RaisedTerm { node, .. } | C::KeptTerm { node, .. } => value("term", node),
        C::Lags { node, .. } | C::Protects { node, .. } => value("commit index", node),
        C::Prevented { node } => value("leads", node),
        C::Written { leader, index, .. } | C::Lost { leader, index } => value(&format!("entry {index}"), leader),
        C::Drops { node, index } | C::Overwrites { node, index, .. } => {
            value(&format!("overwritten entry {index}"), node)
        }
        C::LogEnds { node, index } | C::GetsSnapshot { node, index } => value(&format!("entry {index}"), node),
        C::CaughtUp {
            nodes, index, missed, ..
        } => value(
            &format!("caught up from entry {}", index.0.saturating_sub(*missed) + 1),
            nodes.first()?,
        ),
        C::Committed { leader, index, .. } | C::CannotCommit { leader, index, .. } => {
            value(&format!("committed entry {index}"), leader)
        }
        C::NothingLost { leader, .. } => value("nothing is lost", leader),
        C::Answered {
            operation,
            detour: Some(Detour::Survived | Detour::SentAgain | Detour::Repeated),
            ..
        } => call("detour of the", operation.to_string())?,
        C::Done {
            write: Write::Pop { qid },
            answer: Answer::Item(item),
            nodes,
            ..
        } => of_item(*item, *qid, nodes.first().copied()),
        C::AnsweredMany { .. } => "last call".to_owned(),
        C::Done {
            write: Write::Push { qid, item },
            nodes,
            ..
        } => of_item(*item, *qid, nodes.first().copied()),
        C::Answered {
            operation: Operation::Write(Write::Push { qid, item }),
            result: Ok(_),
            ..
        } => of_item(*item, *qid, None),
        C::Done { write, .. } => call("last", write.to_string())?,
        C::Answered { operation, .. } | C::OnlyReads { operation } => call("last", operation.to_string())?,
        C::Waits { operation, .. } | C::Stranded { operation, .. } => call("unanswered", operation.to_string())?,
        C::LeaderSplitOff { .. }
        | C::MajorityRule { .. }
        | C::NoMajority(_)
        | C::LacksData { .. }
        | C::NoLeaderYet
        | C::VotesTooLate { .. } => CLUSTER.to_owned(),
        C::Violated { .. } => "verdict".to_owned(),
        C::Start { .. }
        | C::CutOff { .. }
        | C::Links { .. }
        | C::Split { .. }
        | C::Set(_)
        | C::Altered { .. }
        | C::Pending
        | C::HandsOver { .. }
        | C::PlansLeave { .. }
        | C::Recovered => return None,
        // No single recorded value stands for these.
        C::BothMajorities { .. } | C::Declines { .. } | C::Unfinished | C::Stretched { .. } | C::Unseen => return None,
    };
    Some(format!("{AT_INSTANT}{}, {question}", sentence.at))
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
    let value = if index <= node.last_index() {
        "committed entry"
    } else {
        "entry"
    };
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
