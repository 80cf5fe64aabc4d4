//! Lists the fields of a message under the names of the paper's figures 2 and 13.

use std::fmt::Display;

use causes::Topic;
use ftqueue::{Command, shortened};
use raft_core::{
    AppendEntries, AppendOutcome, InstallOutcome, LogIndex, Message, NodeId, Payload, ReadRound, Source, Term,
};
use story::cards::SentMessage;

use crate::messages::Field;

/// The most entries that an append lists, and the most characters of each.
const ENTRIES_MAX: usize = 4;
const LETTERS_MAX: usize = 24;

struct Fields {
    sent: SentMessage,
    list: Vec<Field>,
}

/// Returns the fields of a message.
pub(super) fn of(sent: SentMessage, message: &Message<Command>) -> Vec<Field> {
    let from = sent.id.from;
    let mut fields = Fields { sent, list: Vec::new() };
    fields.add("term", &message.term().0, "the sender’s term", Topic::Term(from));
    match message {
        Message::RequestVote(request) | Message::RequestVoteNow(request) => {
            fields.add("candidateId", &from.0, "the node that asks", Topic::Role(from));
            fields.log_end(request.last_log_index, request.last_log_term);
        }
        Message::PreVote(request) => {
            fields.add("candidateId", &from.0, "the node that asks", Topic::Role(from));
            fields.log_end(request.last_log_index, request.last_log_term);
        }
        Message::RequestVoteReply(reply) => {
            fields.add("voteGranted", &reply.granted, "whether the candidate has this vote", Topic::Vote(from));
        }
        Message::PreVoteReply(reply) => {
            fields.add("voteGranted", &reply.granted, "whether it would get this vote", Topic::Leads(sent.to));
        }
        Message::AppendEntries(append) => {
            fields.append(append);
        }
        Message::AppendEntriesReply(reply) => {
            fields.append_reply(reply.outcome);
            fields.read_round(reply.read_round);
        }
        Message::InstallSnapshot(part) => {
            let index = part.last_included_index;
            fields.add("leaderId", &from.0, "the sender, which leads", Topic::Role(from));
            fields.entry("lastIncludedIndex", &index, "it replaces all entries up to this one", index, &[from]);
            fields.entry("lastIncludedTerm", &part.last_included_term.0, "the term of that entry", index, &[from]);
            let need = || Topic::NextIndex(from, sent.to);
            fields.add("offset", &part.offset, "where this part begins", need());
            fields.add("data", &format!("{} B", part.data.len()), "the queues after that entry", need());
            fields.add("done", &part.done, "whether this is the last part", need());
        }
        Message::InstallSnapshotReply(reply) => {
            let index = reply.last_included_index;
            let is_installed = reply.outcome == InstallOutcome::Installed;
            fields.entry("installed", &is_installed, "whether it confirms the whole snapshot", index, &[from]);
            fields.cite(Source::FtQueue);
        }
        Message::TimeoutNow { .. } => {}
        Message::Rejoin(request) => {
            fields.add(
                "needsAdmission",
                &request.needs_admission,
                "whether the leader must stop counting the sender",
                Topic::State(from),
            );
        }
        Message::RejoinReply(reply) => {
            fields.log_end(reply.last_log_index, reply.last_log_term);
            if let Some(index) = reply.admitted_at {
                fields.entry("admittedAt", &index, "the receiver needs this entry before it votes", index, &[from]);
            }
        }
    }
    fields.list
}

impl Fields {
    fn add(&mut self, name: &str, value: &dyn Display, meaning: &str, topic: Topic) -> &mut Field {
        self.list.push_mut(Field {
            name: name.to_owned(),
            value: value.to_string(),
            meaning: meaning.to_owned(),
            own_source: None,
            cells: Vec::new(),
            question: format!("at instant {}, {topic}", self.sent.sent),
        })
    }

    /// Names the source of the last field, which the description of its message does not have.
    fn cite(&mut self, source: Source) {
        if let Some(field) = self.list.last_mut() {
            field.own_source = Some(source);
        }
    }

    /// Adds a field that names an entry in the logs of these nodes.
    fn entry(&mut self, name: &str, value: &dyn Display, meaning: &str, index: LogIndex, nodes: &[NodeId]) {
        let from = self.sent.id.from;
        if index == LogIndex::ZERO {
            self.add(name, value, "no entry: the log begins here", Topic::Entry(from, index.next()));
        } else {
            self.add(name, value, meaning, Topic::Entry(from, index)).cells =
                nodes.iter().map(|id| (*id, index)).collect();
        }
    }

    fn log_end(&mut self, index: LogIndex, term: Term) {
        let sender = [self.sent.id.from];
        self.entry("lastLogIndex", &index, "the sender’s last entry", index, &sender);
        self.entry("lastLogTerm", &term.0, "the term of that entry", index, &sender);
    }

    fn append(&mut self, append: &AppendEntries<Command>) {
        let from = self.sent.id.from;
        let to = self.sent.to;
        let previous = append.prev_log_index;
        self.add("leaderId", &from.0, "the sender, which leads", Topic::Role(from));
        self.entry("prevLogIndex", &previous, &format!("{to} must have this entry"), previous, &[from, to]);
        self.entry("prevLogTerm", &append.prev_log_term.0, "the term of that entry", previous, &[from, to]);
        if append.entries.is_empty() {
            self.add("entries", &"[]", "none, so this is a heartbeat", Topic::NextIndex(from, to));
        }
        for (position, entry) in append.entries.iter().enumerate().take(ENTRIES_MAX) {
            let index = LogIndex(previous.0 + 1 + position as u64);
            let term = entry.term;
            let command = match &entry.payload {
                Payload::Command(Command::Write { write, .. }) => write.short(),
                _ => entry.to_string(),
            };
            self.entry(
                &format!("entries[{position}]"),
                &shortened(&command, LETTERS_MAX),
                &format!("entry {index}, from {term}"),
                index,
                &[from],
            );
        }
        if append.entries.len() > ENTRIES_MAX {
            self.add(
                "entries.length",
                &append.entries.len(),
                "the number of all its entries",
                Topic::NextIndex(from, to),
            );
        }
        let committed = append.leader_commit;
        let field = self.add(
            "leaderCommit",
            &committed,
            "the sender has committed its log up to here",
            Topic::CommitIndex(from),
        );
        field.cells.extend((committed > LogIndex::ZERO).then_some((from, committed)));
        self.read_round(append.read_round);
    }

    fn append_reply(&mut self, outcome: AppendOutcome) {
        let from = self.sent.id.from;
        match outcome {
            AppendOutcome::Matched { match_index } => {
                self.add("success", &true, "it accepts the message", Topic::Entry(from, match_index.max(LogIndex(1))));
                self.entry("matchIndex", &match_index, "it confirms its log up to here", match_index, &[from]);
                self.cite(Source::Specification);
            }
            AppendOutcome::Conflict { prev_log_index, conflict_term, conflict_index } => {
                let both = [from, self.sent.to];
                self.entry("success", &false, "it lacks the previous entry", prev_log_index, &both);
                self.entry(
                    "conflictIndex",
                    &conflict_index,
                    "where to try again; FTQueue’s name for an optional hint",
                    conflict_index,
                    &both,
                );
                self.cite(Source::Replication);
                if let Some(term) = conflict_term {
                    self.entry(
                        "conflictTerm",
                        &term.0,
                        "the term that it has instead; a part of that hint",
                        prev_log_index,
                        &[from],
                    );
                    self.cite(Source::Replication);
                }
            }
            AppendOutcome::StaleTerm => {
                self.add("success", &false, "the leader’s term is over", Topic::Term(from));
            }
        }
    }

    fn read_round(&mut self, round: ReadRound) {
        if round != ReadRound::NONE {
            self.add(
                "readRound",
                &round.0,
                "numbers the heartbeats that confirm a read",
                Topic::Role(self.sent.id.from),
            );
            self.cite(Source::FtQueue);
        }
    }
}
