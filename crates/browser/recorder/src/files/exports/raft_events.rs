//! Writes our own runs in the published format *raft-events*, as any other Raft would.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Write};

use node::protocol::{MessageId, MessageSummary, NodeEvent};
use observed::published::{Record, RecordedEntry};
use observed::{MessageKind, Outcome};
use raft_core::{Event, LogIndex, NodeId, Role, Term};
use trace::export::Exporter;
use trace::{NodeChange, RunEvent, RunEventKind};

use crate::files::boots::Boots;

/// Turns the events of a run into records. The events must include [`RunEventKind::Changed`].
#[derive(Debug)]
pub struct RaftEvents<W> {
    out: W,
    /// The boots that began with an empty disk, if no event says so.
    emptied: BTreeSet<(NodeId, u32)>,
    /// The text of each fault that has begun, by its number.
    faults: BTreeMap<usize, String>,
}

impl<W: Write> Exporter for RaftEvents<W> {
    fn write_event(&mut self, event: &RunEvent) -> io::Result<()> {
        self.records(event).iter().try_for_each(|record| record.write(&mut self.out))
    }

    fn finish(&mut self) -> io::Result<()> {
        self.out.flush()
    }
}

impl<W> RaftEvents<W> {
    /// Writes a run with these boots to `out`.
    pub fn new(out: W, boots: &Boots) -> RaftEvents<W> {
        let emptied = boots.iter().filter(|(_, boot)| boot.has_lost_data).map(|(boot, _)| *boot).collect();
        let faults = BTreeMap::new();
        RaftEvents { out, emptied, faults }
    }

    /// Returns the records of an event.
    pub(crate) fn records(&mut self, event: &RunEvent) -> Vec<Record> {
        let of = |node: &dyn ToString, kind| Record::new(event.at.0, &node.to_string(), kind);
        let of_cluster = |kind, text: Option<String>| Record { text, ..of(&"", kind) };
        let answer = |client: &u16, outcome| Record { outcome: Some(outcome), ..of(&format!("c{client}"), "return") };
        match &event.what {
            RunEventKind::Changed { node, change } => of_change(change, |kind| of(node, kind)),
            RunEventKind::Reported { node, event: reported } => of_event(*node, reported, |kind| of(node, kind)),
            RunEventKind::Started { node, boot, recovery, .. } => {
                let start = Record { term: Some(recovery.hard_state.term.0), ..of(node, "start") };
                let wipe = self.emptied.contains(&(*node, *boot)).then(|| of(node, "wipe"));
                wipe.into_iter().chain([start]).collect()
            }
            RunEventKind::Crashed { node } => vec![of(node, "stop")],
            RunEventKind::Lost { node } => vec![of(node, "wipe")],
            RunEventKind::FaultBegan { fault, text } => {
                self.faults.insert(*fault, text.clone());
                vec![of_cluster("fault", Some(text.clone()))]
            }
            RunEventKind::FaultEnded { fault } => {
                let text = self.faults.remove(fault);
                text.map(|text| of_cluster("heal", Some(text))).into_iter().collect()
            }
            RunEventKind::Invoked { client, operation, .. } => vec![Record {
                f: Some("queue".to_owned()),
                text: Some(operation.short()),
                ..of(&format!("c{client}"), "call")
            }],
            RunEventKind::Returned { client, .. } => vec![answer(client, Outcome::Ok)],
            RunEventKind::GaveUp { client, .. } => vec![answer(client, Outcome::Unknown)],
            RunEventKind::Violated { text } => vec![of_cluster("failure", Some(text.clone()))],
            RunEventKind::Recovered { .. } | RunEventKind::State { .. } => Vec::new(),
        }
    }
}

pub(crate) fn role_of(role: Role) -> observed::Role {
    match role {
        Role::Follower => observed::Role::Follower,
        Role::PreCandidate => observed::Role::PreCandidate,
        Role::Candidate => observed::Role::Candidate,
        Role::Leader => observed::Role::Leader,
    }
}

fn of_change(change: &NodeChange, record: impl Fn(&'static str) -> Record) -> Vec<Record> {
    let at_index = |kind, index: LogIndex| Record { index: Some(index.0), ..record(kind) };
    let entry =
        |(term, command): &(Term, String)| RecordedEntry { term: Some(term.0), command: Some(command.as_str().into()) };
    let records = [
        change.begins_epoch.then(|| Record { node: "".into(), ..record("reset") }),
        change.role.map(|(role, term)| Record { role: Some(role_of(role)), term: Some(term.0), ..record("role") }),
        change.truncated.map(|index| at_index("truncate", index)),
        change.snapshot.map(|(index, term)| Record { entry_term: Some(term.0), ..at_index("snapshot", index) }),
        change.appended.as_ref().map(|(index, entries)| Record {
            entries: Some(entries.iter().map(entry).collect()),
            ..at_index("append", *index)
        }),
        change.commit.map(|index| at_index("commit", index)),
        change
            .applied
            .map(|(index, hash)| Record { value: Some(format!("{hash:016x}").into()), ..at_index("state", index) }),
        change.forgets_vote.then(|| record("forget_vote")),
    ];
    records.into_iter().flatten().collect()
}

fn of_event(node: NodeId, event: &NodeEvent, record: impl Fn(&'static str) -> Record) -> Vec<Record> {
    let id = |message: &MessageId| Some(u64::from(message.boot) << 32 | message.number);
    let unsent_vote = |candidate: NodeId, term: &Term| Record {
        candidate: Some(candidate.to_string().into()),
        term: Some(term.0),
        sent: Some(false),
        ..record("vote")
    };
    match event {
        NodeEvent::Raft(Event::BecameCandidate { term }) => vec![unsent_vote(node, term)],
        NodeEvent::Raft(Event::VoteGranted { candidate, term }) => vec![unsent_vote(*candidate, term)],
        NodeEvent::Received { message } => {
            vec![Record { from: Some(message.from.to_string().into()), id: id(message), ..record("receive") }]
        }
        NodeEvent::Sent { message, to, summary, .. } => {
            let (kind, ok) = kind_of(summary);
            // From now on, no crash can take the vote back.
            let candidate = match summary {
                MessageSummary::RequestVote { .. } => Some(node),
                MessageSummary::Vote { granted: true, .. } => Some(*to),
                _ => None,
            };
            let vote = candidate.map(|candidate| Record {
                candidate: Some(candidate.to_string().into()),
                term: Some(summary.term().0),
                ..record("vote")
            });
            let send = Record {
                to: Some(to.to_string().into()),
                message: Some(kind),
                message_term: Some(summary.term().0),
                id: id(message),
                ok,
                ..record("send")
            };
            vote.into_iter().chain([send]).collect()
        }
        _ => Vec::new(),
    }
}

fn kind_of(summary: &MessageSummary) -> (MessageKind, Option<bool>) {
    match *summary {
        MessageSummary::RequestVote { .. } => (MessageKind::RequestVote, None),
        MessageSummary::Vote { granted, .. } => (MessageKind::Vote, Some(granted)),
        MessageSummary::PreVote { .. } => (MessageKind::RequestPreVote, None),
        MessageSummary::PreVoteAnswer { granted, .. } => (MessageKind::PreVote, Some(granted)),
        MessageSummary::Heartbeat { .. } => (MessageKind::Heartbeat, None),
        MessageSummary::Append { .. } => (MessageKind::Append, None),
        MessageSummary::Matched { .. } => (MessageKind::AppendAnswer, Some(true)),
        MessageSummary::Refused { .. } | MessageSummary::StaleTerm { .. } => (MessageKind::AppendAnswer, Some(false)),
        MessageSummary::Snapshot { .. } => (MessageKind::Snapshot, None),
        _ => (MessageKind::Other, None),
    }
}
