//! Reads the lines of raft-rs, as TiKV writes them. Fields name the node and its region.

use observed::{Cause, Kind, Message, MessageKind, Position, Role};

use super::cluster::{Cluster, Group, Reader, Sentence};
use super::etcd::{answer_request, higher_term, note_term, receive_answer, start};
use crate::values::{after, field, number_after, shortened, word};

pub(super) const READER: Reader = Reader {
    name: "TiKV",
    phrases: PHRASES,
    is_its: |line, _| is_its(line),
    group: |line, _| number(line, "region_id").map_or(Group::Only, Group::Region),
    read,
    shows_starts: true,
    keeps_ids: true,
};

const PHRASES: &[&str] = &[
    "newRaft",
    "became follower at term ",
    "became pre-candidate at term ",
    "became candidate at term ",
    "became leader at term ",
    "broadcasting vote request",
    "sent request to ",
    "cast vote for ",
    "rejected vote from ",
    "ignored vote from ",
    "received votes response",
    "received a message with higher term from ",
    "starts to transfer leadership to ",
    "received MsgTimeoutNow from ",
    "stepped down to follower since quorum is not active",
    "leader missing longer than",
    SHUTDOWN,
];

/// A store writes this phrase when it begins to shut down. The line names no region, and applies to all regions of the store.
pub(super) const SHUTDOWN: &str = ", stopping server...";

pub(super) fn is_its(line: &str) -> bool {
    line.contains("region_id") && (line.contains("raft_id") || line.contains("peer_id"))
}

fn number(line: &str, key: &str) -> Option<u64> {
    field(line, key)?.parse().ok()
}

fn read(it: &Sentence<'_>, cluster: &mut Cluster) -> Option<()> {
    let node = cluster.speaker(field(it.after, "raft_id").or_else(|| field(it.after, "peer_id"))?);
    let message = field(it.after, "msg type").or_else(|| field(it.after, "type")).unwrap_or_default();
    let is_pre_vote = message.contains("PreVote");
    let at_term = number_after(it.text, "at term ").or_else(|| number(it.after, "term"));
    let mut peer = |id: &str| id.parse::<u64>().ok().map(|_| cluster.builder.node(id));
    // The line can match the phrase of etcd's library, which has a bracket or a space more.
    let kinds = match it.phrase.trim_matches([']', ' ']) {
        "newRaft" => {
            let is_empty = number(it.after, "last index")? == 0 && at_term? <= 1;
            start(it, node, at_term?, is_empty.then_some(Kind::Wipe), cluster);
            Vec::new()
        }
        "became follower at term" => vec![Kind::Role(Role::Follower)],
        "became pre-candidate at term" => vec![Kind::Role(Role::PreCandidate)],
        "became candidate at term" => {
            let own_vote = receive_answer(node, node, at_term?, false, true);
            [Kind::Role(Role::Candidate)].into_iter().chain(own_vote).collect()
        }
        "became leader at term" => vec![Kind::Role(Role::Leader)],
        "broadcasting vote request" => {
            let kind = if is_pre_vote { MessageKind::RequestPreVote } else { MessageKind::RequestVote };
            let voters = after(after(it.after, "to")?, "[")?.split(']').next()?.split(", ").filter_map(peer);
            let request = |voter| Kind::Send(Box::new(Message::new(voter, kind, at_term.filter(|_| !is_pre_vote))));
            voters.map(request).collect()
        }
        "sent request to" => {
            let is_pre_vote = it.after.contains("PreVote");
            let kind = if is_pre_vote { MessageKind::RequestPreVote } else { MessageKind::RequestVote };
            vec![Kind::Send(Box::new(Message::new(peer(word(it.after))?, kind, at_term.filter(|_| !is_pre_vote))))]
        }
        // Without its type, a vote cannot be told from a pre-vote.
        phrase @ ("cast vote for" | "rejected vote from" | "ignored vote from") if message.contains("Vote") => {
            let position = |text: &str| {
                let text = text.rsplit("[log").next()?;
                let (term, index) = (number_after(text, "term: ")?, number_after(text, "index: ")?);
                Some(Position { term, index })
            };
            let logs = position(it.before).zip(position(it.after.split(']').next()?)).map(Into::into);
            let answer = (phrase != "ignored vote from").then_some(phrase == "cast vote for");
            answer_request(node, peer(word(it.after))?, at_term?, is_pre_vote, answer, logs)
        }
        "received votes response" if message.contains("Vote") => {
            let voter = peer(field(it.after, "from")?)?;
            receive_answer(node, voter, at_term?, is_pre_vote, field(it.after, "vote")? == "true")
        }
        "received a message with higher term from" => {
            let (from, term) = (peer(word(it.after))?, number(it.after, "message_term")?);
            higher_term(from, term, message.trim_start_matches("Msg"))
        }
        "starts to transfer leadership to" => vec![Kind::Cause(Cause::HandsOverTo(peer(word(it.after))?))],
        "received MsgTimeoutNow from" => vec![Kind::Cause(Cause::TakesOverFrom(peer(word(it.after))?))],
        "stepped down to follower since quorum is not active" => vec![Kind::Cause(Cause::NoQuorum)],
        "leader missing longer than" => {
            let text = format!("{}{}", it.phrase, it.after.split('"').next()?);
            vec![Kind::Warning(cluster.builder.text(shortened(&text)))]
        }
        _ => Vec::new(),
    };
    if let [Kind::Cause(Cause::HandsOverTo(_) | Cause::NoQuorum)] = kinds[..] {
        cluster.push_as_leader(it, None);
    }
    // A file that is filtered has no line for a start. Only a new peer is in term 0.
    if kinds == [Kind::Role(Role::Follower)] && at_term == Some(0) {
        cluster.push(it, None, Kind::Wipe);
        cluster.elections.remove(&node);
    } else if let ([Kind::Role(_), ..], Some(term)) = (&kinds[..], at_term) {
        note_term(it, node, term, cluster);
    }
    kinds.into_iter().for_each(|kind| cluster.push(it, at_term, kind));
    Some(())
}
