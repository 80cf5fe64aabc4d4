//! Reads the sentences of etcd's Raft library, and the warnings of etcd and PD.

use observed::{Cause, Kind, Message, MessageKind, Node, Position, Role, Trouble, Vote};

use super::cluster::{Cluster, Sentence};
use crate::values::{after, field, number_after, word};

pub(super) const PHRASES: &[&str] = &[
    "newRaft ",
    " became follower at term ",
    " became pre-candidate at term ",
    " became candidate at term ",
    " became leader at term ",
    "] sent Msg",
    "] cast Msg",
    "] rejected Msg",
    "] ignored Msg",
    " received MsgVoteResp ",
    " received MsgPreVoteResp ",
    "] received a Msg",
    "] received MsgTimeoutNow from ",
    "] starts to transfer leadership to ",
    " stepped down to follower since quorum is not active",
    " switched to configuration voters=(",
    "raft.node: ",
    "added member",
    "received signal; shutting down",
    "signal, shutting down",
    "Got signal to exit",
    "slow fdatasync",
    "sync duration of",
    "failed to send out heartbeat on time",
    "took too long",
    "lost TCP streaming connection",
    "lost the TCP streaming connection",
    "became inactive",
    "prober found high clock drift",
    "the clock difference against peer",
];

/// Reports whether a line with a phrase at this position is from this library.
pub(super) fn is_its(line: &str, phrase: usize) -> bool {
    let has_long_id = id_before(&line[..phrase]).is_some_and(|id| id.len() >= 12);
    let has_own_word = [
        "newRaft ",
        "raft.node: ",
        " MsgVote",
        " MsgPreVote",
        "local-member-id",
        "rafthttp",
    ];
    let has_logger = id_before(&line[..phrase]).is_some() && line[..phrase].contains("raft");
    has_long_id || has_logger || has_own_word.iter().any(|word| line.contains(word))
}

/// Returns the range in a prefix of CockroachDB, such as `[n3,s7,r11844/2:…]`.
pub(super) fn range(before: &str) -> Option<u64> {
    let (number, _) = after(before, ",r")?.split_once('/')?;
    number.parse().ok()
}

fn id(text: &str) -> Option<&str> {
    Some(word(text))
        .filter(|id| (1..=16).contains(&id.len()) && id.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f')))
}

/// Returns the id at the end of a text, or before its last opening bracket.
fn id_before(text: &str) -> Option<&str> {
    let in_brackets = text
        .rsplit_once(" [")
        .filter(|(_, rest)| rest.starts_with("term") || rest.starts_with("logterm"));
    let text = in_brackets.map_or(text, |(before, _)| before);
    id(text.rsplit(|letter: char| !letter.is_ascii_alphanumeric()).next()?)
}

fn position(text: &str) -> Option<Position> {
    Some(Position {
        term: number_after(text, "logterm: ")?,
        index: number_after(text, "index: ")?,
    })
}

/// `has_starts` says whether the file has any line of a start.
pub(super) fn read(it: &Sentence<'_>, has_starts: bool, cluster: &mut Cluster) -> Option<()> {
    // A file can begin in the middle of an id.
    if it.line.number == 1
        && id_before(it.before).is_some_and(|id| id.len() < 16 && it.before.split(' ').next() == Some(id))
    {
        return None;
    }
    let role = match it.phrase {
        " became follower at term " => Role::Follower,
        " became pre-candidate at term " => Role::PreCandidate,
        " became candidate at term " => Role::Candidate,
        " became leader at term " => Role::Leader,
        "newRaft " => return read_start(it, cluster),
        "raft.node: " => return read_belief(it, cluster),
        phrase if phrase.starts_with([' ', ']']) => return read_decision(it, cluster),
        _ => return read_server_line(it, cluster),
    };
    let term = word(it.after).parse().ok()?;
    let node = cluster.speaker(id_before(it.before)?);
    note_term(it, node, term, has_starts, cluster);
    cluster.push(it, Some(term), Kind::Role(role));
    Some(())
}

/// Notes the term of a new role. In a file that is filtered, only a falling term shows that the node has started without its data.
pub(super) fn note_term(it: &Sentence<'_>, node: Node, term: u64, has_starts: bool, cluster: &mut Cluster) {
    let earlier = cluster.elections.insert(node, (term, it.at_us));
    if !has_starts && earlier.is_some_and(|(earlier, _)| term < earlier) {
        cluster.push(it, None, Kind::Wipe);
        cluster.push(it, Some(term), Kind::Start { may_be_empty: false });
    }
}

fn read_start(it: &Sentence<'_>, cluster: &mut Cluster) -> Option<()> {
    let (term, last) = (
        number_after(it.after, "term: ")?,
        number_after(it.after, "lastindex: ")?,
    );
    let node = cluster.speaker(id(it.after)?);
    for peer in after(it.after, "peers: [")?
        .split(']')
        .next()?
        .split(',')
        .filter_map(id)
    {
        let peer = cluster.builder.node(peer);
        cluster.add_member(peer);
    }
    start(it, node, term, last, cluster);
    Some(())
}

/// Adds a start. The library reports the new follower first, so that line becomes the start.
pub(super) fn start(it: &Sentence<'_>, node: Node, term: u64, last_index: u64, cluster: &mut Cluster) {
    let mut kinds = [Kind::Wipe, Kind::Start { may_be_empty: false }]
        .into_iter()
        .skip(usize::from(last_index > 0 || term > 1));
    let recent = cluster.builder.run.events.iter_mut().rev().take(64);
    let follower = recent.into_iter().find(|event| event.node == Some(node));
    if let Some(follower) = follower.filter(|it| it.kind == Kind::Role(Role::Follower) && it.term == Some(term)) {
        follower.kind = kinds.next().unwrap_or(Kind::Term);
    }
    kinds.for_each(|kind| cluster.push(it, Some(term), kind));
}

fn read_belief(it: &Sentence<'_>, cluster: &mut Cluster) -> Option<()> {
    cluster.speaker(id(it.after)?);
    let leader = id(after(it.after, " elected leader ").or_else(|| after(it.after, " to "))?)?;
    let term = number_after(it.after, " at term ")?;
    let leader = cluster.builder.node(leader);
    // Another thread writes these lines, possibly after later ones. So they do not set the node's term.
    cluster.push(it, None, Kind::Names(leader, term));
    Some(())
}

/// Reads a sentence that begins with the node's id.
fn read_decision(it: &Sentence<'_>, cluster: &mut Cluster) -> Option<()> {
    let node = cluster.speaker(id_before(it.before)?);
    let own = it.before.rsplit('[').next()?;
    let at_term = number_after(it.after, " at term ");
    let mut peer = |text: Option<&str>| Some(cluster.builder.node(id(text?)?));
    let is_pre_vote = it.after.starts_with("PreVote") || it.phrase.contains("PreVote");
    let kinds = match it.phrase {
        "] sent Msg" => {
            let kind = if is_pre_vote {
                MessageKind::RequestPreVote
            } else {
                MessageKind::RequestVote
            };
            let term = Some(at_term?).filter(|_| !is_pre_vote);
            vec![Kind::Send(Box::new(Message::new(
                peer(after(it.after, " request to "))?,
                kind,
                term,
            )))]
        }
        "] cast Msg" | "] rejected Msg" | "] ignored Msg" => {
            let candidate = peer(after(it.after, " for ").or_else(|| after(it.after, " from ")))?;
            let answer = (it.phrase != "] ignored Msg").then_some(it.phrase == "] cast Msg");
            let logs = position(own).zip(position(it.after)).map(Into::into);
            answer_request(node, candidate, at_term?, is_pre_vote, answer, logs)
        }
        " received MsgVoteResp " | " received MsgPreVoteResp " => {
            let is_granted = !it.after.starts_with("rejection");
            receive_answer(node, peer(after(it.after, "from "))?, at_term?, is_pre_vote, is_granted)
        }
        "] received a Msg" => {
            let from = peer(after(it.after, " with higher term from "))?;
            higher_term(from, number_after(it.after, "[term: ")?, word(it.after))
        }
        "] received MsgTimeoutNow from " => vec![Kind::Cause(Cause::TakesOverFrom(peer(Some(it.after))?))],
        "] starts to transfer leadership to " => vec![Kind::Cause(Cause::HandsOverTo(peer(Some(it.after))?))],
        " switched to configuration voters=(" => {
            // Only here are the ids decimal.
            for voter in it
                .after
                .split(')')
                .next()?
                .split(' ')
                .filter_map(|id| id.parse::<u64>().ok())
            {
                let voter = cluster.builder.node(&format!("{voter:x}"));
                cluster.add_member(voter);
            }
            Vec::new()
        }
        _ => vec![Kind::Cause(Cause::NoQuorum)],
    };
    kinds.into_iter().for_each(|kind| cluster.push(it, at_term, kind));
    Some(())
}

/// Returns the events of a node that gets a request for its vote. Without an `answer`, it ignores the request. `term` is its own.
pub(super) fn answer_request(
    voter: Node,
    candidate: Node,
    term: u64,
    is_pre_vote: bool,
    answer: Option<bool>,
    logs: Option<[Position; 2]>,
) -> Vec<Kind> {
    let [asked, answered] = match is_pre_vote {
        true => [MessageKind::RequestPreVote, MessageKind::PreVote],
        false => [MessageKind::RequestVote, MessageKind::Vote],
    };
    // The line has the request's term only if the node has adopted it.
    let in_message = Some(term).filter(|_| !is_pre_vote && answer.is_some());
    let mut kinds = vec![Kind::Receive(Box::new(Message::new(candidate, asked, in_message)))];
    if answer == Some(true) && !is_pre_vote {
        // The line is written before the vote is flushed.
        let is_sent = false;
        kinds.push(Kind::Vote(Box::new(Vote {
            voter,
            candidate,
            term,
            is_sent,
            logs,
        })));
    }
    let reply = |is_ok| Message {
        is_ok: Some(is_ok),
        ..Message::new(candidate, answered, in_message)
    };
    kinds.extend(answer.map(|is_ok| Kind::Send(Box::new(reply(is_ok)))));
    kinds
}

/// Returns the events of a candidate that gets an answer, which can be its own vote.
pub(super) fn receive_answer(
    candidate: Node,
    voter: Node,
    term: u64,
    is_pre_vote: bool,
    is_granted: bool,
) -> Vec<Kind> {
    let kind = if is_pre_vote {
        MessageKind::PreVote
    } else {
        MessageKind::Vote
    };
    let message = Message {
        is_ok: Some(is_granted),
        ..Message::new(voter, kind, Some(term).filter(|_| !is_pre_vote))
    };
    let (is_sent, logs) = (voter != candidate, None);
    let vote = Vote {
        voter,
        candidate,
        term,
        is_sent,
        logs,
    };
    let kinds = [
        is_sent.then(|| Kind::Receive(Box::new(message))),
        (is_granted && !is_pre_vote).then(|| Kind::Vote(Box::new(vote))),
    ];
    kinds.into_iter().flatten().collect()
}

/// Returns the events of a node that learns of a higher term. `message` is the type without `Msg`.
pub(super) fn higher_term(from: Node, term: u64, message: &str) -> Vec<Kind> {
    let is_of_leader = ["App", "Append", "Heartbeat", "Snap", "Snapshot"].contains(&message);
    let proof = is_of_leader.then_some(Kind::Led(from, term));
    [Kind::Cause(Cause::HigherTerm(from, term))]
        .into_iter()
        .chain(proof)
        .collect()
}

/// Reads a line of the server around the library.
fn read_server_line(it: &Sentence<'_>, cluster: &mut Cluster) -> Option<()> {
    if let Some(own) = field(it.after, "local-member-id").and_then(id) {
        cluster.speaker(own);
    }
    let kind = match it.phrase {
        "added member" => {
            let member = field(it.after, "added-peer-id").unwrap_or(it.after.trim_start());
            let member = cluster.builder.node(id(member)?);
            cluster.add_member(member);
            return Some(());
        }
        "received signal; shutting down" | "signal, shutting down" | "Got signal to exit" => {
            Kind::Trouble(Trouble::Shutdown)
        }
        "slow fdatasync" | "sync duration of" => Kind::Trouble(Trouble::SlowDisk),
        "failed to send out heartbeat on time" => Kind::Trouble(Trouble::LateHeartbeat),
        "took too long" => Kind::Trouble(Trouble::SlowRequest),
        "prober found high clock drift" | "the clock difference against peer" => Kind::Trouble(Trouble::ClockDrift),
        _ => {
            let in_field = field(it.after, "remote-peer-id").or_else(|| field(it.after, "peer-id"));
            let peer = in_field
                .or_else(|| after(it.text, "peer "))
                .and_then(id)
                .filter(|id| id.len() > 8);
            Kind::Trouble(Trouble::Unreachable(peer.map(|peer| cluster.builder.node(peer))))
        }
    };
    cluster.push(it, None, kind);
    Some(())
}
