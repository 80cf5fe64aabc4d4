//! Concludes roles, votes, logs and commits from the messages of a run.
//!
//! A node's threads can print in any order, and a refusal may repeat the term of its request. So this concludes only what a message
//! proves.

mod applies;
mod numbering;
mod requests;
#[cfg(test)]
mod tests;
mod unread;

use std::collections::{BTreeMap, HashMap};

use observed::published::{Record, RecordedEntry};
use observed::{MessageKind, Position, Role};
use serde_json::Value;

use crate::fields::{Append, Fields, Rpc};
use crate::transcript::{Item, Sent, Transcript, Word, name, node_named};
pub(crate) use applies::have_log_indexes;
pub(crate) use numbering::Numbering;
use requests::{Request, Unanswered};
pub(crate) use unread::unread;

/// The number of nodes in [`of_lines`].
const NODES: usize = 5;

/// What the messages have shown of a node.
#[derive(Default)]
struct Known {
    term: u64,
    role: Option<Role>,
    /// The terms of the entries that it has sent or accepted in this term.
    shown: BTreeMap<u64, Option<u64>>,
    commit: u64,
    /// An entry that it surely has, and the term in which this became known.
    has: Option<(Position, u64)>,
    /// The highest term of an append that has reached it.
    heard: u64,
    /// The highest term in which it has voted or accepted entries, and the same at its latest crash.
    promised: u64,
    stored: Option<u64>,
    /// The size of the snapshot that it has saved.
    snapshot_bytes: u64,
}

struct Translation<'a> {
    transcript: &'a Transcript,
    numbering: Numbering,
    nodes: Vec<Known>,
    /// The delivered requests, by their sender and their receiver.
    unanswered: HashMap<(usize, usize), Unanswered<'a>>,
    /// Whether requests for votes were seen to count entries as appends do.
    counts_alike: bool,
    applies_log_indexes: bool,
    records: Vec<Record>,
    now_us: u64,
    /// The program's own message from which the next records are concluded.
    original: Option<String>,
}

/// Returns the records of a run of so many nodes.
pub(crate) fn translate(transcript: &Transcript, nodes: usize) -> Vec<Record> {
    let head = Record {
        voters: Some(nodes),
        text: Some("ftq has recorded all messages. Roles and logs are concluded from them.".to_owned()),
        ..Record::new(0, "", "all_messages")
    };
    let numbering = Numbering::of(transcript);
    let mut it = Translation {
        transcript,
        applies_log_indexes: applies::have_log_indexes(transcript, &numbering),
        numbering,
        nodes: (0..nodes).map(|_| Known::default()).collect(),
        unanswered: HashMap::new(),
        counts_alike: false,
        records: vec![head],
        now_us: 0,
        original: None,
    };
    for (position, (at_us, item)) in transcript.iter().enumerate() {
        it.now_us = *at_us;
        match item {
            Item::Record(record) => it.records.push(Record::clone(record)),
            Item::Sent(sent) => it.send(position, sent),
            Item::Delivered(position) => it.deliver(*position),
            Item::Applied(applied) => it.apply(applied),
            Item::Said(node, word) => it.note(*node, word),
            Item::Crashed(node) => it.crash(*node),
            Item::Killed(node) => {
                it.nodes[*node] = Known::default();
                it.unanswered.retain(|(_, to), _| to != node);
                it.records.extend(["stop", "wipe"].map(|kind| Record::new(*at_us, &name(*node), kind)));
            }
        }
    }
    it.records
}

/// Returns the records of messages between the nodes `n0` to `n4`, one a line, each of which is delivered at once. Tests and the fuzzer
/// call this.
pub fn of_lines(text: &str, fields: &Fields) -> Vec<Record> {
    translate(&transcript_of(text, fields), NODES)
}

fn transcript_of(text: &str, fields: &Fields) -> Transcript {
    let mut transcript = Transcript::new();
    for message in text.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok()) {
        let node = |field: &str| node_named(message.get(field)?.as_str()?, NODES);
        if let (Some(from), Some(to), Some(body)) =
            (node("src"), node("dest"), message.get("body").and_then(Value::as_object))
        {
            let position = transcript.len();
            transcript.push((position as u64, Item::Sent(Sent::new(from, to, body, fields))));
            transcript.push((position as u64, Item::Delivered(position)));
        }
    }
    transcript
}

impl<'a> Translation<'a> {
    fn sent_at(&self, position: usize) -> &'a Sent {
        match &self.transcript[position].1 {
            Item::Sent(sent) => sent,
            _ => unreachable!("only messages are delivered"),
        }
    }

    fn conclude(&mut self, node: usize, kind: &str, fill: impl FnOnce(&mut Record)) {
        let record = self.records.push_mut(Record::new(self.now_us, &name(node), kind));
        (record.inferred, record.original) = (Some(true), self.original.clone());
        fill(record);
    }

    /// Marks a command that a leader takes, a snapshot, and a save that changes the snapshot. All saves would cover the timeline.
    fn note(&mut self, node: usize, word: &Word) {
        let is_news = match word {
            Word::Start { leads, .. } => *leads,
            Word::Snapshot(_) => true,
            Word::Saved { snapshot: Some(bytes), .. } => {
                std::mem::replace(&mut self.nodes[node].snapshot_bytes, *bytes) != *bytes
            }
            Word::Saved { .. } | Word::State { .. } => false,
        };
        self.records.extend(
            is_news.then(|| Record { text: Some(word.to_string()), ..Record::new(self.now_us, &name(node), "note") }),
        );
    }

    fn crash(&mut self, node: usize) {
        let known = &mut self.nodes[node];
        // A leader may send entries before it stores them.
        known.has.take_if(|(_, since)| *since > known.promised);
        (known.role, known.commit, known.stored) = (None, 0, Some(known.promised).filter(|term| *term > 0));
        self.records.push(Record::new(self.now_us, &name(node), "stop"));
    }

    /// Notes that a node has a role in a term. Reports whether this is its latest term.
    fn set_role(&mut self, node: usize, term: u64, role: Role) -> bool {
        let known = &mut self.nodes[node];
        // A late request or answer does not end the role that a node has reached in this term.
        let is_late =
            term == known.term && known.role.is_some() && (role == Role::Candidate || known.role == Some(role));
        if term >= known.term && !is_late {
            (known.term, known.role) = (term, Some(role));
            known.shown.clear();
            self.conclude(node, "role", |record| (record.role, record.term) = (Some(role), Some(term)));
        }
        self.nodes[node].term == term
    }

    fn send(&mut self, position: usize, sent: &'a Sent) {
        self.original.clone_from(&sent.original);
        let mut record = Record {
            original: sent.original.clone(),
            to: Some(name(sent.to).into()),
            id: Some(position as u64),
            ..Record::new(self.now_us, &name(sent.from), "send")
        };
        let (kind, term) = match &sent.rpc {
            Rpc::Forwarded | Rpc::Other { may_have_entries: false } => (MessageKind::Other, None),
            Rpc::Other { .. } => (MessageKind::Snapshot, None),
            Rpc::RequestVote { term, is_pre_vote: true, .. } => (MessageKind::RequestPreVote, Some(*term)),
            // Some programs ping themselves with an empty request.
            Rpc::RequestVote { term, .. } if sent.is_after_crash || sent.from == sent.to => {
                (MessageKind::RequestVote, Some(*term))
            }
            Rpc::RequestVote { term, last_index, last_term, .. } => {
                let index = self.numbering.index(*last_index);
                self.stand(sent.from, *term, Position { term: *last_term, index });
                (MessageKind::RequestVote, Some(*term))
            }
            Rpc::Append(append) => return self.lead(sent, append, record),
            Rpc::Answer { term, is_ok, .. } => {
                record.ok = Some(*is_ok);
                (self.answer(sent), Some(*term))
            }
        };
        self.records.push(Record { message: Some(kind), message_term: term, ..record });
    }

    fn stand(&mut self, node: usize, term: u64, last: Position) {
        if let Some(stored) = self.nodes[node].stored.take_if(|_| term > 0).filter(|stored| term <= *stored) {
            let text = format!(
                "asks for votes in term {term} after a restart, although it had already answered in term {stored}. It has not stored its term"
            );
            self.conclude(node, "failure", |record| record.text = Some(text));
        }
        let known = &mut self.nodes[node];
        if term <= known.term {
            return;
        }
        // What a leader has sent does not tell where its log ends, so only a follower's log is compared.
        let is_confirmed = known.role == Some(Role::Follower) && known.has.is_some_and(|(has, _)| has == last);
        self.counts_alike |= is_confirmed && last.term > 0;
        // A node's own word outranks a concluded log. If it has lost entries, that is its mistake, and not the votes that follow from it.
        if let Some((has, _)) = known.has.as_mut().filter(|_| known.heard < term) {
            *has = last.min(*has);
        }
        self.set_role(node, term, Role::Candidate);
        self.conclude(node, "vote", |record| {
            (record.candidate, record.term) = (Some(name(node).into()), Some(term));
            (record.log, record.candidate_log) = (Some(last), Some(last));
        });
    }

    /// Returns the previous entry and the entries of an append, if they can be read.
    fn contents(&self, append: &'a Append) -> Option<(Position, &'a [RecordedEntry])> {
        self.numbering.previous(append).zip(append.entries.as_deref())
    }

    fn kind_of(&self, append: &'a Append) -> MessageKind {
        match self.contents(append) {
            Some((_, [])) => MessageKind::Heartbeat,
            Some(_) => MessageKind::Append,
            None => MessageKind::Snapshot,
        }
    }

    fn lead(&mut self, sent: &Sent, append: &'a Append, mut record: Record) {
        let node = sent.from;
        let is_current = !sent.is_after_crash && self.set_role(node, append.term, Role::Leader);
        let contents = self.contents(append);
        (record.message, record.message_term) = (Some(self.kind_of(append)), Some(append.term));
        if let Some((previous, entries)) = contents.filter(|(_, entries)| !entries.is_empty()) {
            (record.index, record.previous_term) = (Some(previous.index + 1), Some(previous.term));
            record.entry_terms = Some(entries.iter().filter_map(|entry| entry.term).collect());
        }
        self.records.push(record);
        if is_current {
            contents.into_iter().for_each(|(previous, entries)| self.show(node, append.term, previous, entries));
            self.commit(node, append.term, self.numbering.commit(append));
        }
    }

    /// Notes that a node has these entries in this term.
    fn show(&mut self, node: usize, term: u64, previous: Position, entries: &[RecordedEntry]) {
        let known = &mut self.nodes[node];
        let last = entries.last().map_or(previous, |entry| Position {
            term: entry.term.unwrap_or_default(),
            index: previous.index + entries.len() as u64,
        });
        known.has = known
            .has
            .filter(|(has, since)| *since == term && *has > last)
            .or(Some((last, term)))
            // A late message does not tell what a later leader has left of the log.
            .filter(|_| term >= known.heard);
        let mut is_new = false;
        for (index, entry) in (previous.index + 1..).zip(entries) {
            is_new |= known.shown.insert(index, entry.term) != Some(entry.term);
        }
        if is_new {
            self.conclude(node, "append", |record| {
                (record.index, record.previous_term) = (Some(previous.index + 1), Some(previous.term));
                (record.entries, record.term) = (Some(entries.to_vec()), Some(term));
            });
        }
    }

    fn commit(&mut self, node: usize, term: u64, index: Option<u64>) {
        if let Some(index) = index.filter(|index| *index > self.nodes[node].commit) {
            self.nodes[node].commit = index;
            self.conclude(node, "commit", |record| (record.index, record.term) = (Some(index), Some(term)));
        }
    }

    fn deliver(&mut self, position: usize) {
        let sent = self.sent_at(position);
        let mut kind = None;
        if let Rpc::RequestVote { .. } | Rpc::Append(_) = sent.rpc {
            let unanswered = self.unanswered.entry((sent.from, sent.to)).or_default();
            let is_outdated = matches!(&sent.rpc, Rpc::Append(append) if append.term < self.nodes[sent.to].term);
            unanswered.push(Request { sent, is_outdated });
        }
        let has = self.nodes[sent.to].has;
        match &sent.rpc {
            Rpc::Append(append) => {
                kind = Some(self.kind_of(append));
                // Another leader's append can remove entries, also if the node refuses it.
                self.nodes[sent.to].has = has.filter(|(_, since)| *since >= append.term);
                self.nodes[sent.to].heard = append.term.max(self.nodes[sent.to].heard);
            }
            Rpc::Other { may_have_entries: true } => {
                (kind, self.nodes[sent.to].has) = (Some(MessageKind::Snapshot), None)
            }
            _ => {}
        }
        self.records.push(Record {
            from: Some(name(sent.from).into()),
            id: Some(position as u64),
            message: kind,
            ..Record::new(self.now_us, &name(sent.to), "receive")
        });
    }

    fn answer(&mut self, sent: &Sent) -> MessageKind {
        let Rpc::Answer { is_ok, is_vote, is_pre_vote, .. } = sent.rpc else {
            return MessageKind::Other;
        };
        let request = self.unanswered.entry((sent.to, sent.from)).or_default().answer(sent);
        let (request, is_outdated) = request.map(|it| (it.sent, it.is_outdated)).unzip();
        if let Some((asked, answer)) = request.and_then(|it| it.original.as_ref()).zip(sent.original.as_ref()) {
            self.original = Some(format!("{asked} → {answer}"));
        }
        match request.map(|request| &request.rpc) {
            Some(Rpc::RequestVote { is_pre_vote: true, .. }) => MessageKind::PreVote,
            Some(Rpc::RequestVote { term, last_index, last_term, .. }) => {
                if is_ok {
                    let index = self.numbering.index(*last_index);
                    self.vote(sent, *term, Position { term: *last_term, index });
                }
                MessageKind::Vote
            }
            Some(Rpc::Append(append)) if is_ok && is_outdated == Some(true) => {
                self.accept_outdated(sent, append);
                MessageKind::AppendAnswer
            }
            Some(Rpc::Append(append)) => {
                // Some programs accept each heartbeat, so only accepted entries tell what a log has.
                if is_ok
                    && self.set_role(sent.from, append.term, Role::Follower)
                    && let Some((previous, entries @ [_, ..])) = self.contents(append)
                {
                    self.nodes[sent.from].promised = append.term;
                    self.show(sent.from, append.term, previous, entries);
                    let last = previous.index + entries.len() as u64;
                    self.commit(sent.from, append.term, self.numbering.commit(append).map(|commit| commit.min(last)));
                }
                MessageKind::AppendAnswer
            }
            _ if is_pre_vote => MessageKind::PreVote,
            _ if is_vote => MessageKind::Vote,
            _ => MessageKind::AppendAnswer,
        }
    }

    fn accept_outdated(&mut self, answer: &Sent, append: &'a Append) {
        let Some((previous, entries @ [_, ..])) = self.contents(append) else {
            return;
        };
        let (old, leader, term) = (append.term, name(answer.to), self.nodes[answer.from].term);
        let text =
            format!("accepts entries from {leader}, the leader of term {old}, although it has reached term {term}");
        self.conclude(answer.from, "failure", |record| record.text = Some(text));
        self.show(answer.from, old, previous, entries);
    }

    fn vote(&mut self, sent: &Sent, term: u64, candidate: Position) {
        // Entries from this term can have arrived after the node decided.
        let has = self.nodes[sent.from].has.filter(|(_, since)| *since < term).map(|(has, _)| has);
        let own = has.map(|has| Position {
            index: if self.counts_alike || has.term != candidate.term {
                has.index
            } else {
                has.index.saturating_sub(1)
            },
            ..has
        });
        self.nodes[sent.from].promised = term.max(self.nodes[sent.from].promised);
        if term > self.nodes[sent.from].term {
            self.set_role(sent.from, term, Role::Follower);
        }
        self.conclude(sent.from, "vote", |record| {
            (record.candidate, record.term) = (Some(name(sent.to).into()), Some(term));
            (record.log, record.candidate_log) = (own, own.map(|_| candidate));
        });
    }
}
