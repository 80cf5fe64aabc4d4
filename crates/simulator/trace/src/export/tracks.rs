//! Arranges a run on tracks, as trace viewers show it: slices, marks, and arrows between them.

use std::collections::{BTreeMap, BTreeSet};
use std::io;

use netem::Fate;
use node::protocol::{MessageId, MessageSummary, NodeEvent};
use raft_core::{Event, Instant, NodeId, Role, Term};

use super::Exporter;
use super::in_flight::{InFlight, Missed, received_message};
use crate::{CallNumber, Membership, RunEvent, RunEventKind};

/// The width of a message's slice, on the track of its sender and on that of its receiver, in microseconds.
pub const MESSAGE_US: u64 = 1;

/// The most calls of one client, or faults, at the same time.
pub const LANES_MAX: u16 = 10_000;

/// A line in a viewer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Track {
    /// The roles and decisions of a node.
    Node(NodeId),
    /// The messages that a node sends and receives.
    Messages(NodeId),
    /// The messages that a node should have received.
    Missed(NodeId),
    /// The calls of a client. It needs another lane only for a call that overlaps an earlier one.
    Client {
        /// The client.
        client: u16,
        /// The number of the lane, from 0.
        lane: u16,
    },
    /// Faults. Those that overlap have different lanes.
    Fault {
        /// The number of the lane, from 0.
        lane: u16,
    },
}

impl Track {
    /// Returns the track's name in a viewer.
    pub fn name(self) -> String {
        match self {
            Track::Node(node) => node.to_string(),
            Track::Messages(node) => format!("{node}, messages"),
            Track::Missed(node) => format!("{node}, messages not received"),
            Track::Client { client, lane: 0 } => format!("Client {client}"),
            Track::Client { client, lane } => format!("Client {client} ({})", lane + 1),
            Track::Fault { lane } => format!("Faults {}", lane + 1),
        }
    }

    /// Returns the category of its slices and marks.
    pub fn category(self) -> &'static str {
        match self {
            Track::Node(_) => "node",
            Track::Messages(_) | Track::Missed(_) => "message",
            Track::Client { .. } => "client",
            Track::Fault { .. } => "fault",
        }
    }

    /// Returns the group to which the track belongs.
    pub fn group(self) -> Group {
        match self {
            Track::Node(_) | Track::Messages(_) | Track::Missed(_) => Group::Nodes,
            Track::Client { .. } => Group::Clients,
            Track::Fault { .. } => Group::Faults,
        }
    }
}

/// Tracks belong to groups, which viewers call processes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Group {
    /// The cluster's nodes.
    Nodes,
    /// The clients.
    Clients,
    /// The faults.
    Faults,
}

impl Group {
    /// Returns the group's name in a viewer.
    pub fn name(self) -> &'static str {
        match self {
            Group::Nodes => "Cluster",
            Group::Clients => "Clients",
            Group::Faults => "Faults",
        }
    }
}

/// A message at one of its ends: a slice of [`MESSAGE_US`].
#[derive(Debug)]
pub struct End<'a> {
    /// The track.
    pub track: Track,
    /// The beginning of the slice. Slices of a track never overlap: of several messages at one instant, each begins a little later.
    pub at: Instant,
    /// The message in words, with its fate.
    pub name: &'a str,
    /// The arrows that begin here: one for each copy that will arrive.
    pub leaves: &'a [u64],
    /// The arrow that ends here.
    pub ends: Option<u64>,
    /// Details, by name.
    pub notes: &'a [(&'static str, String)],
}

/// Writes tracks in one format. The calls for each track come in the order of time, and each slice ends before the next
/// one of its track begins.
pub trait TrackWriter {
    /// Introduces a track, before its first use.
    ///
    /// # Errors
    /// Those of the output.
    fn name(&mut self, track: Track) -> io::Result<()>;

    /// Begins a slice.
    ///
    /// # Errors
    /// Those of the output.
    fn begin(&mut self, track: Track, at: Instant, name: &str) -> io::Result<()>;

    /// Ends the slice of a track. `note` is a detail with its name; both can be empty.
    ///
    /// # Errors
    /// Those of the output.
    fn end(&mut self, track: Track, at: Instant, note: (&'static str, &str)) -> io::Result<()>;

    /// Writes an event without a duration.
    ///
    /// # Errors
    /// Those of the output.
    fn mark(&mut self, track: Track, at: Instant, name: &str, note: (&'static str, &str)) -> io::Result<()>;

    /// Writes an event without a duration that concerns the whole cluster.
    ///
    /// # Errors
    /// Those of the output.
    fn mark_all(&mut self, at: Instant, name: &str) -> io::Result<()>;

    /// Writes one end of a message.
    ///
    /// # Errors
    /// Those of the output.
    fn message(&mut self, end: &End<'_>) -> io::Result<()>;

    /// Writes the end of the format.
    ///
    /// # Errors
    /// Those of the output.
    fn finish(&mut self) -> io::Result<()>;
}

/// Arranges a run on tracks. The roles of a node are slices, its decisions marks in them. Messages are slices with
/// arrows between them. Calls and faults are slices.
///
/// Every arrow has both ends. A message that its link loses is a slice without an arrow, with a name that says so. The
/// arrow of a message that is never received ends on a separate track.
#[derive(Debug)]
pub struct Tracks<T> {
    writer: T,
    named: BTreeSet<Track>,
    roles: BTreeMap<NodeId, (Role, Term)>,
    memberships: BTreeMap<NodeId, Membership>,
    in_flight: InFlight<Flight>,
    arrows: u64,
    /// The end of the last slice of each message track.
    free_from: BTreeMap<Track, Instant>,
    calls: BTreeMap<CallNumber, Track>,
    faults: BTreeMap<usize, Track>,
    /// The lanes of clients and faults that have an open slice.
    taken: BTreeSet<Track>,
    last: Instant,
}

/// The data of a message in flight.
#[derive(Clone, Debug)]
struct Flight {
    summary: MessageSummary,
    /// The end of its slice at the sender.
    left: Instant,
    /// The arrows that have not ended yet.
    arrows: Vec<u64>,
}

const NO_NOTE: (&str, &str) = ("", "");

impl<T: TrackWriter> Tracks<T> {
    /// Writes with `writer`.
    pub fn new(writer: T) -> Tracks<T> {
        Tracks {
            writer,
            named: BTreeSet::new(),
            roles: BTreeMap::new(),
            memberships: BTreeMap::new(),
            in_flight: InFlight::new(),
            arrows: 0,
            free_from: BTreeMap::new(),
            calls: BTreeMap::new(),
            faults: BTreeMap::new(),
            taken: BTreeSet::new(),
            last: Instant(0),
        }
    }

    /// Introduces a track if this is its first use, and returns it.
    fn name(&mut self, track: Track) -> io::Result<Track> {
        if self.named.insert(track) {
            self.writer.name(track)?;
        }
        Ok(track)
    }

    fn mark(&mut self, node: NodeId, at: Instant, name: &str, note: (&'static str, &str)) -> io::Result<()> {
        let track = self.name(Track::Node(node))?;
        self.writer.mark(track, at, name, note)
    }

    /// Ends the slice of a node's role and begins one for its new role, if it has one.
    fn set_role(&mut self, node: NodeId, at: Instant, role: Option<(Role, Term)>) -> io::Result<()> {
        let track = self.name(Track::Node(node))?;
        if self.roles.remove(&node).is_some() {
            self.writer.end(track, at, NO_NOTE)?;
        }
        if let Some((role, term)) = role {
            self.roles.insert(node, (role, term));
            let non_voter = self.memberships.get(&node).and_then(|known| known.non_voter(role));
            let name = non_voter.map_or(role.to_string(), |non_voter| non_voter.to_string());
            self.writer.begin(track, at, &format!("{name}, {term}"))?;
        }
        Ok(())
    }

    /// Notes a change of a node's membership. Returns its role if that needs a slice with another name.
    fn follow_membership(&mut self, node: NodeId, event: &Event) -> Option<(Role, Term)> {
        let known = self.memberships.get_mut(&node)?;
        let before = std::mem::replace(known, known.follow(node, event)?);
        let role = self.roles.get(&node).copied();
        role.filter(|(role, _)| before.non_voter(*role) != known.non_voter(*role))
    }

    fn write_event(&mut self, at: Instant, node: NodeId, reported: &NodeEvent) -> io::Result<()> {
        match reported {
            NodeEvent::Raft(event) => {
                let role = match event {
                    Event::BecameFollower { term, .. } => Some((Role::Follower, *term)),
                    Event::BecamePreCandidate { term } => Some((Role::PreCandidate, *term)),
                    Event::BecameCandidate { term } => Some((Role::Candidate, *term)),
                    Event::BecameLeader { term, .. } => Some((Role::Leader, *term)),
                    _ => self.follow_membership(node, event),
                };
                if role.is_some() {
                    self.set_role(node, at, role)?;
                }
                self.mark(node, at, &event.to_string(), ("paper", event.paper()))
            }
            NodeEvent::Sent { message, to, summary, fate } => self.sent(at, *message, *to, *summary, *fate),
            reported => match received_message(reported) {
                Some(message) => self.arrived(at, node, message, reported),
                None => {
                    if let NodeEvent::Altered { message, action } = reported {
                        self.in_flight.alter(*message, *action, at);
                    }
                    self.mark(node, at, &reported.to_string(), NO_NOTE)
                }
            },
        }
    }

    fn sent(
        &mut self,
        at: Instant,
        message: MessageId,
        to: NodeId,
        summary: MessageSummary,
        fate: Fate,
    ) -> io::Result<()> {
        let (copies, became) = match fate {
            Fate::Arrives { again_at_us: None, .. } => (1, ""),
            Fate::Arrives { .. } => (2, "arrives twice: "),
            Fate::Lost => (0, "lost on the way: "),
            Fate::Cut => (0, "stopped by a cut link: "),
        };
        let arrows: Vec<u64> = (1..=copies).map(|copy| self.arrows + copy).collect();
        self.arrows += copies;
        let name = format!("{became}{summary}");
        let mut notes = vec![("message", name_of(message)), ("to", to.to_string()), ("sent_at_us", at.0.to_string())];
        match fate {
            Fate::Arrives { at_us, .. } => notes.push(("arrives_at_us", at_us.to_string())),
            Fate::Lost => notes.push(("fate", "lost".to_owned())),
            Fate::Cut => notes.push(("fate", "cut".to_owned())),
        }
        let left = self.message(Track::Messages(message.from), at, &name, (&arrows, None), &notes)?;
        let flight = Flight { summary, left, arrows };
        self.in_flight.send(message, to, fate, flight);
        while let Some(missed) = self.in_flight.trim(at) {
            self.write_missed(&missed)?;
        }
        Ok(())
    }

    fn arrived(&mut self, at: Instant, node: NodeId, message: MessageId, event: &NodeEvent) -> io::Result<()> {
        let arrow = self
            .in_flight
            .carried(message)
            .and_then(|flight| (!flight.arrows.is_empty()).then(|| flight.arrows.remove(0)));
        let flight = self.in_flight.arrive(message);
        let mut name = match event {
            NodeEvent::Dropped { why, .. } => format!("dropped, {why}: "),
            _ => String::new(),
        };
        match &flight {
            Some(flight) => name += &flight.summary.to_string(),
            None => name += "an unknown message, sent before this export begins or very long ago",
        }
        let notes =
            [("message", name_of(message)), ("from", message.from.to_string()), ("taken_at_us", at.0.to_string())];
        // Viewers draw an arrow that points back in time in the wrong direction.
        let not_before = flight.map_or(at, |flight| flight.left.max(at));
        self.message(Track::Messages(node), not_before, &name, (&[], arrow), &notes)?;
        Ok(())
    }

    /// Writes the end of a message that will not be received any more.
    fn write_missed(&mut self, missed: &Missed<Flight>) -> io::Result<()> {
        let Flight { summary, left, arrows } = &missed.carried;
        let name = format!("not received: {summary}");
        let notes = [
            ("message", name_of(missed.message)),
            ("from", missed.message.from.to_string()),
            ("fate", "not received".to_owned()),
        ];
        for arrow in arrows {
            let at = missed.arrives.min(self.last).max(*left);
            self.message(Track::Missed(missed.to), at, &name, (&[], Some(*arrow)), &notes)?;
        }
        Ok(())
    }

    /// Writes one end of a message at the next free place of its track. Returns the end of its slice.
    fn message(
        &mut self,
        track: Track,
        at: Instant,
        name: &str,
        (leaves, ends): (&[u64], Option<u64>),
        notes: &[(&'static str, String)],
    ) -> io::Result<Instant> {
        self.name(track)?;
        let free_from = self.free_from.entry(track).or_insert(at);
        let at = at.max(*free_from);
        *free_from = Instant(at.0 + MESSAGE_US);
        let end = End { track, at, name, leaves, ends, notes };
        self.writer.message(&end)?;
        Ok(Instant(at.0 + MESSAGE_US))
    }

    /// Begins a slice in the first free lane.
    fn begin_in_lane(&mut self, at: Instant, lane: impl Fn(u16) -> Track, name: &str) -> io::Result<Track> {
        let free = (0..LANES_MAX).map(lane).find(|track| !self.taken.contains(track));
        let too_many =
            || io::Error::other(format!("this format has no room for over {LANES_MAX} calls or faults at once"));
        let track = free.ok_or_else(too_many)?;
        self.taken.insert(track);
        self.name(track)?;
        self.writer.begin(track, at, name)?;
        Ok(track)
    }

    fn end_in_lane(&mut self, track: Track, at: Instant, note: (&'static str, &str)) -> io::Result<()> {
        self.taken.remove(&track);
        self.writer.end(track, at, note)
    }

    /// Ends the slice of a call.
    fn end_call(&mut self, call: CallNumber, until: Instant, answer: &str) -> io::Result<()> {
        match self.calls.remove(&call) {
            Some(track) => self.end_in_lane(track, until, ("answer", answer)),
            None => Ok(()),
        }
    }

    fn end_fault(&mut self, fault: usize, until: Instant) -> io::Result<()> {
        match self.faults.remove(&fault) {
            Some(track) => self.end_in_lane(track, until, NO_NOTE),
            None => Ok(()),
        }
    }

    fn crashed(&mut self, at: Instant, node: NodeId, what: &RunEventKind) -> io::Result<()> {
        self.set_role(node, at, None)?;
        self.mark(node, at, &what.to_string(), NO_NOTE)?;
        for missed in self.in_flight.crash(node, at) {
            self.write_missed(&missed)?;
        }
        Ok(())
    }
}

impl<T: TrackWriter> Exporter for Tracks<T> {
    fn write_event(&mut self, event: &RunEvent) -> io::Result<()> {
        let at = event.at;
        self.last = self.last.max(at);
        match &event.what {
            RunEventKind::Reported { node, event: reported } => self.write_event(at, *node, reported),
            RunEventKind::Started { node, recovery, role, membership, .. } => {
                self.memberships.insert(*node, membership.clone());
                self.mark(*node, at, &event.what.to_string(), NO_NOTE)?;
                self.set_role(*node, at, Some((*role, recovery.hard_state.term)))
            }
            RunEventKind::Crashed { node } | RunEventKind::Lost { node } => self.crashed(at, *node, &event.what),
            RunEventKind::FaultBegan { fault, text } => {
                self.end_fault(*fault, at)?;
                let track = self.begin_in_lane(at, |lane| Track::Fault { lane }, text)?;
                self.faults.insert(*fault, track);
                Ok(())
            }
            RunEventKind::FaultEnded { fault } => self.end_fault(*fault, at),
            RunEventKind::Invoked { client, call, operation } => {
                self.end_call(*call, at, "none")?;
                let client = *client;
                let track = self.begin_in_lane(at, |lane| Track::Client { client, lane }, &operation.short())?;
                self.calls.insert(*call, track);
                Ok(())
            }
            RunEventKind::Returned { call, result, .. } => {
                let answer = match result {
                    Ok(answer) => answer.to_string(),
                    Err(error) => error.to_string(),
                };
                self.end_call(*call, at, &answer)
            }
            RunEventKind::GaveUp { call, .. } => {
                self.end_call(*call, at, "none: the operation may have been applied, or may still be")
            }
            RunEventKind::Violated { text } => self.writer.mark_all(at, text),
            RunEventKind::Recovered { .. } | RunEventKind::State { .. } | RunEventKind::Changed { .. } => Ok(()),
        }
    }

    fn finish(&mut self) -> io::Result<()> {
        let end = self.last;
        for missed in self.in_flight.drain() {
            self.write_missed(&missed)?;
        }
        while let Some(node) = self.roles.keys().next().copied() {
            self.set_role(node, end, None)?;
        }
        while let Some(call) = self.calls.keys().next().copied() {
            self.end_call(call, end, "none yet")?;
        }
        while let Some(fault) = self.faults.keys().next().copied() {
            self.end_fault(fault, end)?;
        }
        self.writer.finish()
    }
}

/// Returns the name of a message: its sender, the sender's boot, and its number.
fn name_of(message: MessageId) -> String {
    format!("{}-{}-{}", message.from.0, message.boot, message.number)
}
