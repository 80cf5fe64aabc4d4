//! Turns claims into the answer that the page, scripts and terminals get.

use ftqueue::Operation;
use node::Node;
use node::protocol::MessageSummary;
use page_protocol::{Cause, CauseMessage, Explanation, FurtherQuestion, TimePart, milliseconds};
use raft_core::{Instant, NodeId, Role};
use recorder::Recording;
use serde_json::{Value, json};
use trace::NonVoter;

use super::chain::{Reasons, Wanted};
use super::changes;
use super::claim::{Claim, Link};
use super::past::Past;
use super::topic::{Topic, WhichCall};
use super::wording::name;

/// The most followers for which a question about `nextIndex` is offered.
const FOLLOWERS_OFFERED_MAX: usize = 6;

pub(super) fn in_words(recording: &Recording, topic: &Topic, at: Instant, reasons: Reasons) -> Explanation {
    let running = topic.node().and_then(|id| Past::of(recording, id).node_at(at));
    let disk = || Some(recording.disk_at(recording.run_shown(), topic.node()?, at)?.starts_as);
    let is_durable = matches!(
        topic,
        Topic::Term(_) | Topic::Vote(_) | Topic::Entry(..) | Topic::Overwritten(..) | Topic::Committed(..)
    );
    let node = running.or_else(|| is_durable.then(disk).flatten());
    let (previous_change, next_change) = changes::around(recording, topic, at);
    let parts = reasons.parts.iter().map(|(phase, took)| TimePart {
        key: phase.key().to_owned(),
        name: phase.to_string(),
        took: *took,
    });
    Explanation {
        title: title(topic, node.as_ref(), &reasons.links[0].claim),
        run: recording.run_shown().id,
        at,
        causes: reasons.links.iter().map(|link| cause(recording, link)).collect(),
        parts: parts.collect(),
        previous_change,
        next_change,
        further: further(topic, node.as_ref()),
    }
}

fn cause(recording: &Recording, link: &Link) -> Cause {
    let message = link.message.map(|message| CauseMessage {
        to: message.to,
        flight: message.flight,
        label: match (message.flight.summary, &link.claim) {
            (
                MessageSummary::Heartbeat { leader_commit, .. } | MessageSummary::Append { leader_commit, .. },
                Claim::Learned(..),
            ) => format!("committed up to {leader_commit}"),
            (MessageSummary::Heartbeat { .. }, _) => "heartbeat".to_owned(),
            (MessageSummary::Append { first, last, .. }, _) => story::message_words::of_entries(first, last),
            (summary, _) => trace::message_words::in_election(&summary).map_or_else(|| summary.label(), str::to_owned),
        },
    });
    Cause {
        at: link.at,
        text: match &link.claim {
            Claim::Called(operation) if is_called_by_person(recording, operation, link.at) => {
                format!("You sent “{}”.", name(operation))
            }
            _ => link.to_string(),
        },
        term: link.term,
        message,
    }
}

/// Reports whether the call that a client has begun at an instant is that of a person.
fn is_called_by_person(recording: &Recording, operation: &ftqueue::Operation, at: raft_core::Instant) -> bool {
    let journal = recording.journal(recording.run_shown(), None, at);
    journal
        .open_calls(at)
        .iter()
        .any(|call| call.operation == operation && call.action.author == story::journal::Author::Person)
}

/// Returns the question with the value that the node has. `node` is `None` if it is down.
fn title(topic: &Topic, node: Option<&Node>, answer: &Claim) -> String {
    let Some(id) = topic.node() else {
        return title_without_node(topic, answer);
    };
    match (topic, answer) {
        (Topic::State(_), Claim::Crashed(_)) => return format!("Why does {id} not run?"),
        (Topic::State(_), Claim::Resumed(_)) => return format!("Why does {id} go on?"),
        (Topic::State(_), Claim::Paused(_)) => return format!("Why is {id} paused?"),
        (Topic::State(_), Claim::IsNoVoter(_, NonVoter::Outside)) => return format!("Why is {id} not a member?"),
        (Topic::State(_), Claim::IsNoVoter(..)) => return format!("Why is {id} a learner?"),
        (_, Claim::Overwrote(.., Some(write))) => {
            return format!("Why did {id} overwrite “{}”?", name(&Operation::Write(write.clone())));
        }
        (_, Claim::Overwrote(_, index, None)) => return format!("Why did {id} overwrite entry {index}?"),
        (Topic::NothingLost(_), Claim::HasAllCommits(..)) => return "Why is nothing lost?".to_owned(),
        (Topic::NothingLost(_), Claim::KnowsNoCommit(_)) => {
            return format!("Why is the commit index of {id} at {}?", 0);
        }
        (_, Claim::KnewCommit(_, index)) => return format!("Why is entry {index} committed on {id}?"),
        _ => {}
    }
    let Some(node) = node else {
        return match *topic {
            Topic::Leads(_) => format!("Why does {id} not lead?"),
            Topic::Item(_, _, item) | Topic::Occurrence(_, _, item, _) => format!("Why is item {item} not on {id}?"),
            _ => format!("Why does {id} not run?"),
        };
    };
    let view = node.view();
    match *topic {
        Topic::State(_) | Topic::Role(_) | Topic::Leads(_) if view.role == Role::Leader => {
            format!("Why does {id} lead {}?", view.term)
        }
        Topic::Leads(_) => format!("Why does {id} not lead?"),
        Topic::State(_) | Topic::Role(_) if view.role == Role::Follower => format!("Why is {id} a follower?"),
        Topic::State(_) | Topic::Role(_) if view.role == Role::Candidate => format!("Why is {id} a candidate?"),
        Topic::State(_) | Topic::Role(_) => format!("Why does {id} ask for pre-votes?"),
        Topic::Term(_) => format!("Why is {id} in {}?", view.term),
        Topic::Vote(_) => match view.voted_for.filter(|vote| *vote != NodeId::NOBODY) {
            Some(candidate) if candidate == id => format!("Why has {id} voted for itself?"),
            Some(candidate) => format!("Why has {id} voted for {candidate}?"),
            None => format!("Why has {id} not voted?"),
        },
        Topic::Timer(_) => format!("Why does the timer of {id} end at {}?", trace::seconds(view.deadline)),
        Topic::CommitIndex(_) => format!("Why is the commit index of {id} at {}?", view.commit_index),
        Topic::Entry(_, index) | Topic::Overwritten(_, index) if index <= view.last_index() => {
            format!("Why does {id} have entry {index}?")
        }
        Topic::Entry(_, index) | Topic::Overwritten(_, index) => format!("Why does {id} lack entry {index}?"),
        Topic::Committed(_, index) if index <= view.commit_index => {
            format!("Why does {id} know that entry {index} is committed?")
        }
        Topic::Committed(_, index) => format!("Why is entry {index} not committed on {id}?"),
        Topic::NextIndex(_, follower) => match view.progress.iter().find(|progress| progress.id == follower) {
            Some(progress) => format!("Why is the nextIndex for {follower} at {}?", progress.next_index),
            None => format!("Why has {id} no nextIndex for {follower}?"),
        },
        Topic::Occurrence(_, queue, item, _) if Wanted(Some(queue), item).is_on(node) => {
            format!("Why is item {item} on {id}?")
        }
        Topic::Item(_, queue, item) if Wanted(queue, item).is_on(node) => format!("Why is item {item} on {id}?"),
        Topic::Item(_, _, item) | Topic::Occurrence(_, _, item, _) => format!("Why is item {item} not on {id}?"),
        Topic::CaughtUp(_, index) if index <= view.last_index() => format!("How did {id} catch up?"),
        Topic::CaughtUp(_, index) => format!("Why does {id} lack entry {index}?"),
        Topic::NothingLost(_) => format!("Why does {id} lack a committed entry?"),
        Topic::Cluster | Topic::Verdict | Topic::Call(..) | Topic::Detour(_) => title_without_node(topic, answer),
    }
}

fn title_without_node(topic: &Topic, answer: &Claim) -> String {
    match (topic, answer) {
        (_, Claim::Took(_, took, _)) => format!("Why did this call take {}?", milliseconds(*took)),
        (Topic::Cluster, Claim::NoMajority(_)) => "Why is there no majority?".to_owned(),
        (Topic::Cluster, Claim::OutOfReach(..)) => "Why is the leader out of reach?".to_owned(),
        (Topic::Cluster, Claim::NoLeader | Claim::LacksData | Claim::Replaced(..) | Claim::Outdated(..)) => {
            "Why is there no leader?".to_owned()
        }
        (Topic::Cluster, _) => "Why is the cluster in this state?".to_owned(),
        (Topic::Detour(call), Claim::Missed(leader, ..)) => format!("Why did {leader} lack “{}”?", name(call)),
        (Topic::Detour(call), Claim::Inherited(leader, _)) => {
            format!("Why did {leader} already have “{}”?", name(call))
        }
        (Topic::Detour(call), Claim::Repeats(..)) => format!("Why is “{}” a repeat?", name(call)),
        (Topic::Call(..) | Topic::Detour(_), _) => "Why has this call no answer?".to_owned(),
        (
            Topic::Committed(_, index),
            Claim::Committed(..)
            | Claim::Learned(..)
            | Claim::InstalledSnapshot(..)
            | Claim::ReadFromDisk(_)
            | Claim::NotRecorded(_),
        ) => format!("Why is entry {index} committed?"),
        (Topic::Committed(_, index), _) => format!("Why does no running node know that entry {index} is committed?"),
        _ => "Why this verdict?".to_owned(),
    }
}

/// Returns the other values of the same node, entry or run.
fn further(topic: &Topic, node: Option<&Node>) -> Vec<FurtherQuestion> {
    let mut all: Vec<(String, Topic)> = Vec::new();
    let mut offer = |label: &str, topic: Topic| all.push((label.to_owned(), topic));
    match (topic, topic.node()) {
        (Topic::Entry(id, index) | Topic::Overwritten(id, index) | Topic::Committed(Some(id), index), _) => {
            offer("Why in this log?", Topic::Entry(*id, *index));
            offer("Committed?", Topic::Committed(Some(*id), *index));
            offer("Commit index", Topic::CommitIndex(*id));
        }
        (_, Some(id)) => {
            let view = node.map(Node::view);
            offer("Role", Topic::Role(id));
            if view.as_ref().is_none_or(|view| view.role != Role::Leader) {
                offer("Why not the leader?", Topic::Leads(id));
            }
            offer("Term", Topic::Term(id));
            offer("Vote", Topic::Vote(id));
            if let Some(view) = view {
                offer("Timer", Topic::Timer(id));
                offer("Commit index", Topic::CommitIndex(id));
                for follower in view.progress.iter().take(FOLLOWERS_OFFERED_MAX) {
                    offer(&format!("nextIndex for {}", follower.id), Topic::NextIndex(id, follower.id));
                }
            }
        }
        (Topic::Detour(call), _) => offer("How long did it take?", Topic::Call(WhichCall::Last, Some(call.clone()))),
        (_, None) => offer("Slowest call", Topic::Call(WhichCall::Slowest, None)),
    }
    let others = all.into_iter().filter(|(_, other)| match *topic {
        Topic::State(id) => *other != Topic::Role(id),
        _ => other != topic,
    });
    let question = |(label, topic): (String, Topic)| FurtherQuestion { label, question: topic.to_string() };
    others.map(question).collect()
}

/// Returns an explanation for scripts. `docs/reference/scripting.md` describes the keys.
pub fn to_json(explanation: &Explanation) -> Value {
    let message = |message: &CauseMessage| {
        json!({
            "from": message.flight.message.from.0,
            "to": message.to.0,
            "kind": message.flight.summary.kind(),
            "label": message.label,
            "sent_us": message.flight.sent.0,
            "arrives_us": message.flight.arrives.0,
        })
    };
    let cause = |cause: &Cause| json!({"at_us": cause.at.0, "text": cause.text, "message": cause.message.as_ref().map(message)});
    let part = |part: &TimePart| json!({"key": part.key, "name": part.name, "us": part.took.0});
    json!({
        "question": explanation.title,
        "answer": explanation.causes.first().map(|cause| &cause.text),
        "run": explanation.run.0,
        "at_us": explanation.at.0,
        "causes": explanation.causes.iter().map(cause).collect::<Value>(),
        "parts": explanation.parts.iter().map(part).collect::<Value>(),
        "previous_change_us": explanation.previous_change,
        "next_change_us": explanation.next_change,
        "further": explanation.further.iter().map(|further| further.question.as_str()).collect::<Value>(),
    })
}
