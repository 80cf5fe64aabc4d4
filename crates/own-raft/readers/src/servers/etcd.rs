//! Reads the sentences of etcd's Raft library, and the warnings of etcd and PD.

use observed::{Cause, Kind, Message, MessageKind, Node, Objection, Position, Role, Trouble, Vote};

use super::cluster::{Cluster, Group, Reader, Sentence};
use crate::values::{after, duration_us, field, number_after, word};

pub(super) const READER: Reader = Reader {
    name: "etcd",
    phrases: PHRASES,
    is_its,
    group: |line, phrase| range(&line[..phrase]).map_or(Group::Only, Group::Region),
    read,
    shows_starts: true,
    keeps_ids: false,
};

const PHRASES: &[&str] = &[
    "newRaft ",
    " became follower at term ",
    " became pre-candidate at term ",
    " became candidate at term ",
    " became leader at term ",
    "] sent Msg",
    "] cast Msg",
    "] rejected Msg",
    "] ignored Msg",
    "] ignored a Msg",
    " received MsgVoteResp ",
    " received MsgPreVoteResp ",
    // The same before version 3.1.
    "] sent vote",
    "] voted for ",
    "] rejected vote from ",
    " received vote ",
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
    "health check for peer",
    "prober detected unhealthy status",
    "failed to reach the peer URL",
    "cluster ID mismatch",
    "has been permanently removed from the cluster",
    " no leader at term ",
    " is starting a new election at term ",
    "etcdserver: no leader",
    "/health error; no leader",
    "/health false; no leader",
    "/health false due to no leader",
];

/// Reports whether a line with a phrase at this position is from this library.
fn is_its(line: &str, phrase: usize) -> bool {
    let has_long_id = id_before(&line[..phrase]).is_some_and(|id| id.len() >= 12);
    let has_own_word = [
        "newRaft ",
        "raft.node: ",
        " MsgVote",
        " MsgPreVote",
        "local-member-id",
        "rafthttp",
        "etcdserver",
        "etcdhttp",
        "slow fdatasync",
        "wal: sync duration",
    ];
    // Students print these words too.
    let is_common = ["] sent vote", "] voted", "] rejected vote", " received vote", " is starting"]
        .iter()
        .any(|it| line[phrase..].to_ascii_lowercase().starts_with(it));
    let has_logger = !is_common && id_before(&line[..phrase]).is_some() && line[..phrase].contains("raft");
    has_long_id || has_logger || has_own_word.iter().any(|word| line.contains(word))
}

/// Returns the range in a prefix of CockroachDB, such as `[n3,s7,r11844/2:…]`, or the region of an early TiKV.
fn range(before: &str) -> Option<u64> {
    number_after(before, "[region ").or_else(|| after(before, ",r")?.split_once('/')?.0.parse().ok())
}

fn id(text: &str) -> Option<&str> {
    Some(word(text))
        .filter(|id| (1..=16).contains(&id.len()) && id.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f')))
}

/// Returns the id at the end of a text, or before its last opening bracket.
fn id_before(text: &str) -> Option<&str> {
    let in_brackets =
        text.rsplit_once(" [").filter(|(_, rest)| rest.starts_with("term") || rest.starts_with("logterm"));
    let text = in_brackets.map_or(text, |(before, _)| before);
    id(text.rsplit(|letter: char| !letter.is_ascii_alphanumeric()).next()?)
}

fn position(text: &str) -> Option<Position> {
    Some(Position { term: number_after(text, "logterm: ")?, index: number_after(text, "index: ")? })
}

fn read(it: &Sentence<'_>, cluster: &mut Cluster) -> Option<()> {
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
    note_term(it, node, term, cluster);
    cluster.push(it, Some(term), Kind::Role(role));
    Some(())
}

/// Notes the term of a new role. In a file that is filtered, only a falling term shows that the node has started without its data.
pub(super) fn note_term(it: &Sentence<'_>, node: Node, term: u64, cluster: &mut Cluster) {
    let earlier = cluster.elections.insert(node, (term, it.at_us));
    if !it.has_starts && earlier.is_some_and(|(earlier, _)| term < earlier) {
        cluster.push(it, None, Kind::Wipe);
        cluster.push(it, Some(term), Kind::Start { may_be_empty: false });
    }
}

fn read_start(it: &Sentence<'_>, cluster: &mut Cluster) -> Option<()> {
    let (term, last) = (number_after(it.after, "term: ")?, number_after(it.after, "lastindex: ")?);
    let node = cluster.speaker(id(it.after)?);
    for peer in after(it.after, "peers: [")?.split(']').next()?.split(',').filter_map(id) {
        let peer = cluster.builder.node(peer);
        cluster.add_member(peer);
    }
    // `etcdctl snapshot restore` writes a snapshot of term 1. Only a snapshot gives a starting node its peers.
    let loss = match (term, last) {
        (0 | 1, 0) => Some(Kind::Wipe),
        (1, _) if !it.after.contains("peers: []") => Some(Kind::Reset),
        _ => None,
    };
    start(it, node, term, loss, cluster);
    Some(())
}

/// Adds a start, after the `loss` of its data. The library reports the new follower first, so that line becomes the start.
pub(super) fn start(it: &Sentence<'_>, node: Node, term: u64, loss: Option<Kind>, cluster: &mut Cluster) {
    let mut kinds = loss.into_iter().chain([Kind::Start { may_be_empty: false }]);
    let recent = cluster.builder.run.events.iter_mut().rev().take(64);
    let follower = recent.into_iter().find(|event| event.node == Some(node));
    if let Some(follower) = follower.filter(|it| it.kind == Kind::Role(Role::Follower) && it.term == Some(term)) {
        follower.kind = kinds.next().unwrap_or(Kind::Term);
    }
    kinds.for_each(|kind| cluster.push(it, Some(term), kind));
}

fn read_belief(it: &Sentence<'_>, cluster: &mut Cluster) -> Option<()> {
    cluster.speaker(id(it.after)?);
    if let Some(lost) = after(it.after, " lost leader ").filter(|rest| rest.contains(' ')).and_then(id) {
        let lost = cluster.builder.node(lost);
        cluster.push(it, None, Trouble::NoLeader(Some(lost)).into());
        return Some(());
    }
    let leader = id(after(it.after, " elected leader ").or_else(|| after(it.after, " to "))?)?;
    let term = number_after(it.after, " at term ")?;
    let leader = cluster.builder.node(leader);
    // Another thread writes these lines, possibly after later ones. So they do not set the node's term.
    cluster.push(it, None, Kind::Names(leader, Some(term)));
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
        "] sent Msg" | "] sent vote" => {
            let kind = if is_pre_vote { MessageKind::RequestPreVote } else { MessageKind::RequestVote };
            let term = (!is_pre_vote).then_some(at_term?);
            vec![Kind::Send(Box::new(Message::new(peer(after(it.after, " request to "))?, kind, term)))]
        }
        "] cast Msg" | "] rejected Msg" | "] ignored Msg" => {
            let candidate = peer(after(it.after, " for ").or_else(|| after(it.after, " from ")))?;
            let answer = (it.phrase != "] ignored Msg").then_some(it.phrase == "] cast Msg");
            let logs = position(own).zip(position(it.after)).map(Into::into);
            answer_request(node, candidate, at_term?, is_pre_vote, answer, logs)
        }
        "] voted for " | "] rejected vote from " => {
            let (candidate, answer) = (peer(Some(it.after))?, Some(it.phrase == "] voted for "));
            let logs = position(own).zip(position(it.after)).map(Into::into);
            answer_request(node, candidate, at_term?, false, answer, logs)
        }
        " received MsgVoteResp " | " received MsgPreVoteResp " | " received vote " => {
            let is_granted = !it.after.starts_with("rejection");
            let mut kinds = receive_answer(node, peer(after(it.after, "from "))?, at_term?, is_pre_vote, is_granted);
            // Only a candidate writes this, so the lines begin within its election.
            if !is_granted && !cluster.elections.contains_key(&node) {
                note_term(it, node, at_term?, cluster);
                kinds.insert(0, Kind::Role(if is_pre_vote { Role::PreCandidate } else { Role::Candidate }));
            }
            kinds
        }
        "] ignored a Msg" if is_of_leader(word(it.after)) => {
            let leader = peer(after(it.after, " with lower term from "))?;
            let named = Kind::Names(leader, Some(number_after(it.after, "[term: ")?));
            cluster.push(it, Some(number_after(own, "term: ")?), named);
            Vec::new()
        }
        "] ignored a Msg" => Vec::new(),
        "] received a Msg" => {
            let from = peer(after(it.after, " with higher term from "))?;
            higher_term(from, number_after(it.after, "[term: ")?, word(it.after))
        }
        "] received MsgTimeoutNow from " => vec![Kind::Cause(Cause::TakesOverFrom(peer(Some(it.after))?))],
        "] starts to transfer leadership to " => vec![Kind::Cause(Cause::HandsOverTo(peer(Some(it.after))?))],
        " switched to configuration voters=(" => {
            // Only here are the ids decimal.
            for voter in it.after.split(')').next()?.split(' ').filter_map(|id| id.parse::<u64>().ok()) {
                let voter = cluster.builder.node(&format!("{voter:x}"));
                cluster.add_member(voter);
            }
            Vec::new()
        }
        " no leader at term " | " is starting a new election at term " => vec![Trouble::NoLeader(None).into()],
        _ => vec![Kind::Cause(Cause::NoQuorum)],
    };
    if let [Kind::Cause(Cause::HandsOverTo(_) | Cause::NoQuorum)] = kinds[..] {
        cluster.push_as_leader(it, own.strip_prefix("term ").and_then(|term| term.parse().ok()));
    }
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
    let in_message = (!is_pre_vote && answer.is_some()).then_some(term);
    let mut kinds = vec![Kind::Receive(Box::new(Message::new(candidate, asked, in_message)))];
    if answer == Some(true) && !is_pre_vote {
        // The line is written before the vote is flushed.
        let is_sent = false;
        kinds.push(Kind::Vote(Box::new(Vote { voter, candidate, term, is_sent, logs })));
    }
    let reply = |is_ok| Message { is_ok: Some(is_ok), ..Message::new(candidate, answered, in_message) };
    kinds.extend(answer.map(|is_ok| Kind::Send(Box::new(reply(is_ok)))));
    let objection = match answer {
        Some(true) => return kinds,
        Some(false) if logs.is_some_and(|[own, theirs]| theirs < own) => Objection::WorseLog,
        Some(false) => Objection::Unknown,
        None => Objection::HasLeader,
    };
    kinds.push(Trouble::Rejects(candidate, objection).into());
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
    let kind = if is_pre_vote { MessageKind::PreVote } else { MessageKind::Vote };
    let message = Message { is_ok: Some(is_granted), ..Message::new(voter, kind, (!is_pre_vote).then_some(term)) };
    let (is_sent, logs) = (voter != candidate, None);
    let vote = Vote { voter, candidate, term, is_sent, logs };
    let kinds = [
        is_sent.then(|| Kind::Receive(Box::new(message))),
        (is_granted && !is_pre_vote).then(|| Kind::Vote(Box::new(vote))),
        (!is_granted).then(|| Trouble::RejectedBy(voter).into()),
    ];
    kinds.into_iter().flatten().collect()
}

/// Returns the events of a node that learns of a higher term. `message` is the type without `Msg`.
pub(super) fn higher_term(from: Node, term: u64, message: &str) -> Vec<Kind> {
    let proof = is_of_leader(message).then_some(Kind::Led(from, term));
    [Kind::Cause(Cause::HigherTerm(from, term))].into_iter().chain(proof).collect()
}

fn is_of_leader(message: &str) -> bool {
    ["App", "Append", "Heartbeat", "Snap", "Snapshot"].contains(&message)
}

/// Reads a line of the server around the library.
fn read_server_line(it: &Sentence<'_>, cluster: &mut Cluster) -> Option<()> {
    if let Some(own) = field(it.after, "local-member-id").and_then(id) {
        cluster.speaker(own);
    }
    let trouble = match it.phrase {
        "added member" => {
            let member = field(it.after, "added-peer-id").unwrap_or(it.after.trim_start());
            let member = cluster.builder.node(id(member)?);
            cluster.add_member(member);
            return Some(());
        }
        "received signal; shutting down" | "signal, shutting down" | "Got signal to exit" => Trouble::Shutdown,
        "slow fdatasync" | "sync duration of" => Trouble::SlowDisk,
        "failed to send out heartbeat on time" => {
            cluster.push_as_leader(it, None);
            Trouble::LateHeartbeat
        }
        "took too long" => Trouble::SlowRequest,
        "prober found high clock drift" | "the clock difference against peer" => Trouble::ClockDrift,
        "cluster ID mismatch" => Trouble::OtherCluster,
        "has been permanently removed from the cluster" => Trouble::NoVoter,
        phrase if phrase.ends_with("no leader") => Trouble::NoLeader(None),
        _ => {
            let in_field =
                ["remote-peer-id", "peer-id", "remote-member-id"].into_iter().find_map(|key| field(it.after, key));
            let peer = in_field.or_else(|| after(it.text, "peer ")).and_then(id).filter(|id| id.len() > 8);
            Trouble::Unreachable(peer.map(|peer| cluster.builder.node(peer)))
        }
    };
    cluster.push(it, None, Kind::Trouble(trouble, time_in(it.after)));
    Some(())
}

/// Returns the time that a warning complains of. `rest` follows its phrase.
fn time_in(rest: &str) -> Option<i64> {
    let in_field = ["took", "exceeded-duration", "clock-drift"].into_iter().find_map(|key| field(rest, key));
    let in_words = || ["timeout for ", "too high ["].into_iter().find_map(|words| after(rest, words));
    duration_us(in_field.or_else(in_words).unwrap_or(rest.trim_start_matches([' ', '(', '['])))
}
