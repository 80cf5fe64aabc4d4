//! Reads the state trace that etcd's library writes with the build tag `with_tla`.

use std::collections::HashMap;

use observed::{Builder, Kind, Line, Message, MessageKind, Node, Position, Role, Run, Vote};
use serde::Deserialize;

use crate::groups::read_groups;
use crate::problem::Problem;
use crate::scan::{BadLines, Scan, step_us};
use crate::timestamp::Timestamp;
use crate::values::field;

#[derive(Deserialize)]
struct TraceLine<'a> {
    ts: Option<serde_json::Value>,
    #[serde(borrow)]
    event: TraceEvent<'a>,
}

#[derive(Deserialize)]
struct TraceEvent<'a> {
    name: &'a str,
    nid: &'a str,
    role: &'a str,
    state: HardState,
    /// The last index.
    log: u64,
    msg: Option<TraceMessage<'a>>,
}

#[derive(Deserialize)]
struct HardState {
    term: u64,
    commit: u64,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct TraceMessage<'a> {
    r#type: &'a str,
    term: u64,
    from: &'a str,
    to: &'a str,
    #[serde(default)]
    log_term: u64,
    #[serde(default)]
    index: u64,
    #[serde(default)]
    reject: bool,
}

/// The role and the term, the last index and the commit index of a node. Each line repeats them, and only changes become events.
type Known = [Option<(Kind, u64)>; 3];

pub(crate) fn recognises(text: &str) -> bool {
    text.contains("\"nid\"") && text.contains("\"event\"")
}

/// Reads these files. Returns a run for each group of them.
pub(crate) fn read(scan: &mut Scan<'_>, files: &[u32], titles: &[String]) -> Result<Vec<Run>, Problem> {
    read_groups(scan, files, titles, |line| field(line, "nid").map(str::to_owned), read_run)
}

fn read_run(scan: &mut Scan<'_>, files: &[u32]) -> Result<Run, Problem> {
    let mut builder = Builder::new("etcd state trace", "");
    let mut known = HashMap::new();
    for number in files {
        let mut bad = BadLines::default();
        scan.each_line(*number, |line, text| {
            let Some(start) = text.find('{').filter(|_| text.contains("\"nid\"")) else {
                return Ok(());
            };
            match TraceLine::deserialize(&mut serde_json::Deserializer::from_str(&text[start..])) {
                Ok(parsed) => add(&parsed, line, &mut builder, &mut known),
                Err(error) => bad.add(line, error),
            }
            Ok(builder.check_size()?)
        })?;
        builder.run.notices.extend(bad.notice(scan.file(*number)));
    }
    Ok(builder.finish()?)
}

fn add(TraceLine { ts, event }: &TraceLine<'_>, line: Line, builder: &mut Builder, known: &mut HashMap<Node, Known>) {
    let time = ts.as_ref().and_then(Timestamp::of_json);
    if let Some(time) = time {
        builder.run.clock = time.clock;
    }
    let (at_us, node, term) =
        (time.map_or(step_us(line), |time| time.at_us), builder.node(event.nid), event.state.term);
    let (known, mut kinds) = (known.entry(node).or_default(), Vec::new());
    if event.name == "InitState" {
        builder.run.evidence.has_starts = true;
        *known = Known::default();
        kinds.extend((term == 0 && event.log == 0).then_some(Kind::Wipe));
        kinds.push(Kind::Start { may_be_empty: false });
    }
    let role = match event.role {
        "StateLeader" => Role::Leader,
        "StateCandidate" => Role::Candidate,
        "StatePreCandidate" => Role::PreCandidate,
        _ => Role::Follower,
    };
    let now = [(Kind::Role(role), term), (Kind::Length(event.log), 0), (Kind::Commit(event.state.commit), 0)];
    for (known, now) in known.iter_mut().zip(now) {
        if known.as_ref() != Some(&now) {
            kinds.push(known.insert(now).0.clone());
        }
    }
    if let Some(message) = &event.msg {
        let is_sent = event.name.starts_with("Send");
        let peer = builder.node(if is_sent { message.to } else { message.from });
        if is_sent && message.r#type == "MsgVoteResp" && !message.reject {
            kinds.push(Kind::Vote(Box::new(Vote {
                voter: node,
                candidate: peer,
                term: message.term,
                // The library reports a message before its host has flushed the vote.
                is_sent: false,
                logs: None,
            })));
        }
        let message = Box::new(message_of(message, peer));
        kinds.extend((peer != node).then_some(if is_sent { Kind::Send(message) } else { Kind::Receive(message) }));
    }
    for kind in kinds {
        builder.push(at_us, line, Some(node), Some(term), kind);
    }
}

fn message_of(message: &TraceMessage<'_>, peer: Node) -> Message {
    let (kind, is_answer) = match message.r#type {
        "MsgVote" => (MessageKind::RequestVote, false),
        "MsgVoteResp" => (MessageKind::Vote, true),
        "MsgApp" => (MessageKind::Append, false),
        "MsgHeartbeat" => (MessageKind::Heartbeat, false),
        "MsgAppResp" | "MsgHeartbeatResp" => (MessageKind::AppendAnswer, true),
        "MsgSnap" => (MessageKind::Snapshot, false),
        _ => (MessageKind::Other, false),
    };
    let (term, index) = (message.log_term, message.index);
    Message {
        is_ok: is_answer.then_some(!message.reject),
        // This distinguishes a sent message from others on the same link.
        previous: Some(Position { term, index }),
        ..Message::new(peer, kind, Some(message.term))
    }
}
