//! Writes a run as the TLA+ module `Run`, which `spec/Trace.tla` holds against the specification.
//!
//! Each step is one line: an action of `spec/Raft.tla`, and a comment with its instant and its event. This file only translates. It
//! judges nothing, and leaves out only what changes no state of the specification: timers, refusals, reads and clients.

mod message;

use std::collections::{BTreeMap, BTreeSet, HashMap, VecDeque};
use std::io::{self, ErrorKind, Write};

use node::node_numbers;
use node::protocol::{MessageId, NodeEvent, Recovery};
use raft_core::{
    Configuration, Event, FollowReason, LeadershipEvent, LogIndex, MembershipEvent, NodeId, RejoinEnd, Term,
};
use recorder::Boots;
use trace::export::Exporter;
use trace::{NodeState, RunEvent, RunEventKind};

use message::Message;

/// The actions that change nothing of a [`NodeState`] in the specification.
const KEEP_THE_STATE: [&str; 7] = ["Be", "Send", "Write", "Flush", "CountAck", "Commit", "Learn"];

const RECOVERED: &str = "the cluster is recovered, and begins a new history";

/// What the translation remembers of a node.
#[derive(Clone, Default)]
struct Known {
    /// The number of its latest start.
    boot: Option<u32>,
    leads: bool,
    leader: Option<NodeId>,
    /// The index of the configuration that it uses.
    members_index: LogIndex,
    /// The numbers of its unfinished writes.
    writes: VecDeque<u64>,
    /// The message that it handles.
    received: Option<Message>,
    /// Whether it may start with an empty disk.
    is_lost: bool,
    wipes: u32,
    /// The state that the specification has last compared, unless an action has changed it since.
    state: Option<NodeState>,
}

/// An event whose action depends on the next event.
enum Open {
    /// A start: from a disk if the node then reports its boot, otherwise with its memory.
    Start(Recovery),
    /// The last entry of a leader: a configuration if the node then adopts one.
    Entry(Term, LogIndex),
}

/// Writes the module.
pub(super) struct Tla<W> {
    out: W,
    /// The numbers of the faults that roll the cluster back.
    rollbacks: BTreeSet<usize>,
    /// The boots of a recording. Its events do not report them.
    boots: Boots,
    founders: Option<Vec<NodeId>>,
    /// All nodes that have started, or are in a configuration.
    named: BTreeSet<NodeId>,
    nodes: BTreeMap<NodeId, Known>,
    /// The nodes as they were at the start of a rollback's fault.
    saved: BTreeMap<NodeId, Known>,
    /// Every sent message, because even a very old one can arrive.
    sent: HashMap<MessageId, Message>,
    open: Option<(NodeId, Open, RunEvent)>,
    /// The last line, if it only sends.
    last_send: Option<String>,
    steps: u64,
    /// Why the module ends before the run does.
    ends_early: Option<&'static str>,
}

impl<W: Write> Tla<W> {
    pub(super) fn new(out: W, rollbacks: BTreeSet<usize>, boots: Boots) -> Tla<W> {
        Tla {
            out,
            rollbacks,
            boots,
            founders: None,
            named: BTreeSet::new(),
            nodes: BTreeMap::new(),
            saved: BTreeMap::new(),
            sent: HashMap::new(),
            open: None,
            last_send: None,
            steps: 0,
            ends_early: None,
        }
    }

    /// Writes a step. `fields` are those after the action and the node, each after a comma.
    fn step(&mut self, event: &RunEvent, action: &str, node: NodeId, fields: &str) -> io::Result<()> {
        let record = format!("[do |-> \"{action}\", n |-> {}{fields}]", node.0);
        // A leader sends the same to each follower.
        if self.last_send.as_ref() == Some(&record) {
            return Ok(());
        }
        let before = if self.steps == 0 { "---- MODULE Run ----\nEXTENDS Integers\nSteps == <<\n " } else { "," };
        // A comment ends with its line. These two signs would begin or end another.
        let text = event.to_string().replace(['\n', '*'], " ");
        writeln!(self.out, "{before}{record} \\* {text}")?;
        self.steps += 1;
        if !KEEP_THE_STATE.contains(&action) {
            self.nodes.entry(node).or_default().state = None;
        }
        self.last_send = (action == "Send").then_some(record);
        Ok(())
    }

    /// Writes the step of the event before this one, if it was open. Returns whether this event is part of that step.
    fn close(&mut self, next: Option<&RunEvent>) -> io::Result<bool> {
        let Some((node, open, event)) = self.open.take() else {
            return Ok(false);
        };
        let next = match next.map(|next| &next.what) {
            Some(RunEventKind::Reported { node: same, event: NodeEvent::Raft(next) }) if *same == node => Some(next),
            _ => None,
        };
        match (open, next) {
            (Open::Start(found), Some(Event::BecameFollower { reason: FollowReason::Booted, .. })) => {
                let known = self.nodes.entry(node).or_default();
                let is_wiped = known.is_lost && found.hard_state.term == Term(0);
                let wipes = known.wipes + u32::from(is_wiped);
                *known = Known { boot: known.boot, wipes, ..Known::default() };
                if is_wiped {
                    self.step(&event, "Wipe", node, "")?;
                }
                self.step(&event, "Restart", node, &recovered(&found))?;
                Ok(true)
            }
            (Open::Start(found), _) => {
                self.nodes.entry(node).or_default().writes.clear();
                self.step(&event, "Resume", node, &recovered(&found))?;
                Ok(false)
            }
            (
                Open::Entry(_, last),
                Some(Event::Membership(MembershipEvent::ConfigurationAdopted { index, configuration, .. })),
            ) if *index == last => {
                self.step(&event, "Change", node, &members(last, configuration))?;
                Ok(false)
            }
            (Open::Entry(term, index), _) => {
                self.step(&event, "Propose", node, &entry(term, index))?;
                Ok(false)
            }
        }
    }

    fn reported(&mut self, event: &RunEvent, node: NodeId, reported: &NodeEvent) -> io::Result<()> {
        let known = self.nodes.entry(node).or_default();
        match reported {
            NodeEvent::Sent { message: id, to, summary, .. } => {
                let message = Message { from: node, to: *to, summary: *summary, wipes: known.wipes };
                self.sent.insert(*id, message);
                if message.promises() {
                    self.step(event, "Send", node, &format!(", m |-> {message}"))?;
                }
                Ok(())
            }
            NodeEvent::Received { message } => {
                known.received = self.sent.get(message).copied();
                let why = "a node receives a message that the recording does not have";
                self.ends_early = self.ends_early.or(known.received.is_none().then_some(why));
                Ok(())
            }
            NodeEvent::Omitted { .. } => {
                self.ends_early = Some("the recording has left events out");
                Ok(())
            }
            NodeEvent::Raft(what) => self.raft_event(event, node, what),
            _ => Ok(()),
        }
    }

    fn raft_event(&mut self, event: &RunEvent, node: NodeId, what: &Event) -> io::Result<()> {
        let known = self.nodes.entry(node).or_default();
        let nothing = "[type |-> \"Nothing\", term |-> 0]".to_owned();
        let cause = format!(", m |-> {}", known.received.map_or(nothing, |message| message.to_string()));
        let in_term = |term: &Term| format!(", term |-> {}", term.0);
        let uses = format!(", members |-> {}", known.members_index);
        let (action, fields) = match what {
            Event::BecameFollower { term, leader, reason } => {
                (known.leads, known.leader) = (false, *leader);
                match reason {
                    FollowReason::NewerTerm { .. } => ("AdoptTerm", cause + &in_term(term)),
                    _ => ("StepDown", in_term(term)),
                }
            }
            Event::BecamePreCandidate { term } => ("AskFirst", in_term(term)),
            Event::BecameCandidate { term } => ("Campaign", in_term(term)),
            Event::VoteGranted { .. } => ("Vote", cause),
            Event::VoteCounted { voter, granted: true, .. }
            | Event::Leadership(LeadershipEvent::PreVoteCounted { voter, granted: true, .. })
                if *voter != node =>
            {
                ("CountVote", cause)
            }
            Event::Leadership(LeadershipEvent::PreVoteAnswered { refusal: None, .. }) => {
                let Some(grant) = known.received.and_then(|question| question.grant()) else {
                    return Ok(());
                };
                ("Send", format!(", m |-> {grant}"))
            }
            Event::BecameLeader { term, .. } => {
                known.leads = true;
                ("Lead", in_term(term) + &uses)
            }
            Event::Appended { first, last, term } if known.leads => {
                for index in first.0..last.0 {
                    self.step(event, "Propose", node, &entry(*term, LogIndex(index)))?;
                }
                self.open = Some((node, Open::Entry(*term, *last), event.clone()));
                return Ok(());
            }
            Event::Appended { first, last, .. } => ("Extend", format!("{cause}, first |-> {first}, last |-> {last}")),
            Event::Truncated { from, .. } => ("Truncate", format!("{cause}, from |-> {from}")),
            Event::Matched { .. } => ("CountAck", cause),
            Event::CommitAdvanced { to, .. } if known.leads => ("Commit", format!(", to |-> {to}")),
            Event::CommitAdvanced { to, .. } => ("Learn", format!("{cause}, to |-> {to}")),
            Event::Compacted { last, .. } => ("Compact", format!(", to |-> {last}")),
            Event::SnapshotInstalled { .. } => ("Install", cause),
            Event::PersistRequested { sequence } => {
                known.writes.push_back(*sequence);
                ("Write", uses)
            }
            Event::PersistCompleted { sequence, durable_index } => {
                return self.flush(event, node, *sequence, *durable_index);
            }
            Event::PersistStale { sequence } => return self.flush(event, node, *sequence, LogIndex::ZERO),
            Event::Membership(MembershipEvent::ConfigurationAdopted { index, configuration, .. }) => {
                known.members_index = *index;
                self.named.extend(configuration.ids());
                ("UseMembers", members(*index, configuration))
            }
            Event::Membership(MembershipEvent::StayedOut) => {
                known.leader = None;
                return Ok(());
            }
            Event::Membership(MembershipEvent::RejoinStarted) => ("Doubt", String::new()),
            Event::Membership(MembershipEvent::RejoinAdmitted { .. }) => ("Admit", cause),
            Event::Membership(MembershipEvent::RejoinEnded(RejoinEnd::NewCluster)) if known.wipes > 0 => {
                self.ends_early = Some("nodes that have lost their folders found a second history");
                return Ok(());
            }
            Event::Membership(MembershipEvent::RejoinEnded(RejoinEnd::NewCluster)) => ("Found", String::new()),
            Event::Membership(MembershipEvent::RejoinEnded(_)) => ("Rejoin", vote(known.leader)),
            _ => return Ok(()),
        };
        self.step(event, action, node, &fields)
    }

    /// Writes a step for each write up to this one. After the last, the node takes its log up to `durable` for flushed.
    fn flush(&mut self, event: &RunEvent, node: NodeId, sequence: u64, durable: LogIndex) -> io::Result<()> {
        while let Some(write) = (self.nodes.entry(node).or_default().writes).pop_front_if(|write| *write <= sequence) {
            let durable = if write == sequence { durable } else { LogIndex::ZERO };
            self.step(event, "Flush", node, &format!(", durable |-> {durable}"))?;
        }
        Ok(())
    }
}

impl<W: Write> Exporter for Tla<W> {
    fn write_event(&mut self, event: &RunEvent) -> io::Result<()> {
        if self.ends_early.is_some() || self.close(Some(event))? {
            return Ok(());
        }
        match &event.what {
            RunEventKind::Started { recovery, .. } if recovery.hard_state.term.epoch() > 0 && self.steps > 0 => {
                self.ends_early = Some(RECOVERED);
            }
            RunEventKind::Recovered { .. } => self.ends_early = Some(RECOVERED),
            RunEventKind::Started { node, boot, recovery, membership, .. } => {
                let known = self.nodes.entry(*node).or_default();
                let (before, recorded) = (known.boot.replace(*boot), self.boots.remove(&(*node, *boot)));
                if before == Some(*boot) {
                    self.ends_early = Some("a node has run on while it was not recorded");
                    return Ok(());
                }
                let is_first = self.named.is_empty() || before.is_none() && recorded.is_some();
                if is_first && recovery.hard_state.term > Term(0) {
                    let why = "the specification starts with empty disks, and this run does not";
                    return Err(io::Error::new(ErrorKind::InvalidInput, why));
                }
                self.founders.get_or_insert_with(|| membership.voters.clone());
                self.named.extend(membership.voters.iter().chain([node]));
                let mut found = recovery.clone();
                if let Some(recorded) = &recorded {
                    // A disk that is only in memory is also empty at the first start.
                    known.is_lost |= recorded.has_lost_data && before.is_some();
                    // The node has taken this mark from its disk, and shows no vote.
                    if recorded.is_rejoining && found.hard_state.term > Term(0) {
                        found.hard_state.voted_for = Some(NodeId::NOBODY);
                    }
                }
                self.open = Some((*node, Open::Start(found), event.clone()));
                for reported in recorded.into_iter().flat_map(|recorded| recorded.events) {
                    let what = RunEventKind::Reported { node: *node, event: reported };
                    self.write_event(&RunEvent { at: event.at, what })?;
                }
            }
            RunEventKind::State { node, state } => {
                let before = self.nodes.entry(*node).or_default().state.replace(*state);
                if before != Some(*state) {
                    self.step(event, "Be", *node, &fields_of(state))?;
                }
            }
            RunEventKind::Lost { node } => self.nodes.entry(*node).or_default().is_lost = true,
            RunEventKind::Reported { node, event: reported } => self.reported(event, *node, reported)?,
            RunEventKind::FaultBegan { fault, .. } if self.rollbacks.contains(fault) => {
                self.saved = self.nodes.clone();
                self.step(event, "Save", NodeId::NOBODY, "")?;
            }
            RunEventKind::FaultEnded { fault } if self.rollbacks.contains(fault) => {
                self.nodes = self.saved.clone();
                self.step(event, "RollBack", NodeId::NOBODY, "")?;
            }
            _ => {}
        }
        Ok(())
    }

    fn finish(&mut self) -> io::Result<()> {
        self.close(None)?;
        let Some(founders) = self.founders.take() else {
            return Err(io::Error::new(ErrorKind::InvalidInput, "no node starts in this run"));
        };
        writeln!(self.out, ">>")?;
        if let Some(why) = self.ends_early {
            writeln!(self.out, "\\* The steps end before the run does: {why}.")?;
        }
        writeln!(self.out, "RunNodes == {}", set(self.named.iter().copied()))?;
        writeln!(self.out, "RunFounders == {}\n====", set(founders.into_iter()))?;
        self.out.flush()
    }
}

fn set(nodes: impl Iterator<Item = NodeId>) -> String {
    format!("{{{}}}", node_numbers(nodes))
}

fn entry(term: Term, index: LogIndex) -> String {
    format!(", term |-> {}, index |-> {index}", term.0)
}

fn members(index: LogIndex, configuration: &Configuration) -> String {
    let old = set(configuration.voters());
    let new = if configuration.is_joint { set(configuration.next_voters()) } else { old.clone() };
    format!(", index |-> {index}, old |-> {old}, new |-> {new}")
}

/// Returns the field for a vote: -1 for none, and 0 for that of a node without data.
fn vote(voted_for: Option<NodeId>) -> String {
    format!(", vote |-> {}", voted_for.map_or(-1, |node| i16::from(node.0)))
}

fn fields_of(state: &NodeState) -> String {
    let (term, vote, last) = (state.term.0, vote(state.voted_for), state.last_index);
    let leads = if state.leads { "TRUE" } else { "FALSE" };
    format!(", term |-> {term}{vote}, leads |-> {leads}, last |-> {last}")
}

fn recovered(found: &Recovery) -> String {
    let (term, vote) = (found.hard_state.term.0, vote(found.hard_state.voted_for));
    format!(", term |-> {term}{vote}, last |-> {}, base |-> {}", found.last_index, found.snapshot_index)
}
