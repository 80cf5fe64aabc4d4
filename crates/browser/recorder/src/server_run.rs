//! Records and checks the run of server processes, in memory that does not grow with the length of the run.
//!
//! The run is divided into chapters. Each begins with the states of all running nodes, so a file can start with any chapter. The tape and the
//! checkers start again from these states, and the oldest chapter is dropped.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::rc::Rc;
use std::{iter, mem};

use node::codec;
use node::record::Step;
use node::{Node, NodeInput, NodeOutbox};
use page_protocol::RunId;
use raft_core::{Duration, Instant, LogIndex, MEMBERS_MAX, NodeId};
use sim::check::Checker;
use sim::checked_run::CheckedRun;
use timeline::{Look, Scene};
use trace::tape::{Durability, NodeSegment, Origin, TapeSegment};

use crate::run::LIVE_NAME;
use crate::run_file::growing::{self, Section};
use crate::run_file::{Head, RunFileError};

/// The number of chapters that are retained, including the unfinished one.
const CHAPTERS_MAX: usize = 4;
/// At this multiple of its usual size, a chapter ends even if a node is down or far behind.
const OVERDUE: usize = 2;
/// At this multiple of a chapter's usual size, the recording ends if inputs still wait for those of other nodes.
const STUCK: usize = 6;
/// The number of bytes of inputs from which they are replayed at once.
const WAITING_BYTES_MAX: usize = 4 * 1024 * 1024;
/// The number of calls of [`ServerRun::replay`] for which inputs wait for a node that boots.
const BOOT_WAITS_MAX: u32 = 100;
/// Nodes that end within this time count as ended together.
const TOGETHER: Duration = Duration::from_millis(300);
/// No chapter begins this soon after the end of a node: the leader may still count its acknowledgements.
const AFTER_END: Duration = Duration::from_millis(2_000);
/// The time that the timeline shows when a file is opened.
const SHOWN: Duration = Duration::from_millis(5_000);

/// The latest part of the run of a cluster of processes.
///
/// Report each boot with [`ServerRun::starts`], [`ServerRun::add`] and [`ServerRun::ended`], in this order. Call [`ServerRun::replay`] about ten
/// times a second, and [`ServerRun::file`] at any time.
pub struct ServerRun {
    /// The usual growth of the tape in one chapter, in bytes.
    chapter_bytes: usize,
    /// The finished chapters, oldest first.
    finished: VecDeque<Chapter>,
    chapter: Chapter,
    /// The tape and the checkers of the unfinished chapter.
    run: CheckedRun,
    /// The latest boot of each member.
    boots: BTreeMap<NodeId, u32>,
    /// The members that start and have not reported their state yet.
    booting: BTreeSet<NodeId>,
    boot_waits: u32,
    /// The inputs that are not on the tape yet, by member and boot.
    waiting: BTreeMap<(NodeId, u32), Vec<Step>>,
    waiting_bytes: usize,
    /// The members whose last step was no flush.
    in_turn: BTreeSet<NodeId>,
    /// When the first node ended of the last group that ended together.
    ended_at: Option<Instant>,
    /// Why nothing more is recorded.
    stopped: Option<String>,
}

struct Chapter {
    /// The states of the nodes at its start. Only the first chapter of a file needs them.
    states: Section,
    inputs: Section,
    /// The instant and the size of the tape at its start.
    from: Instant,
    tape_bytes: usize,
    /// The number of nodes at its start.
    nodes: u8,
}

impl Chapter {
    fn new(states: Section, run: &CheckedRun) -> Chapter {
        Chapter {
            states,
            inputs: Section::new(),
            from: run.tape.reached(),
            tape_bytes: run.tape.bytes(),
            nodes: run.tape.members().count() as u8,
        }
    }
}

impl ServerRun {
    /// Returns an empty run. The members are numbered from 1. A chapter ends when it has added `chapter_bytes` to the tape.
    pub fn new(members: Vec<NodeId>, chapter_bytes: usize) -> ServerRun {
        let run = CheckedRun::new(&members, usize::MAX);
        ServerRun {
            chapter_bytes,
            finished: VecDeque::new(),
            chapter: Chapter::new(Section::new(), &run),
            run,
            boots: BTreeMap::new(),
            booting: members.into_iter().collect(),
            boot_waits: 0,
            waiting: BTreeMap::new(),
            waiting_bytes: 0,
            in_turn: BTreeSet::new(),
            ended_at: None,
            stopped: None,
        }
    }

    /// Notes that the process of a node is about to start. It can be a new node.
    pub fn starts(&mut self, node: NodeId, boot: u32) {
        if usize::from(node.0) > MEMBERS_MAX {
            return self.stop(format!("{node} has a number above {MEMBERS_MAX}"));
        }
        self.boots.insert(node, boot);
        self.booting.insert(node);
        self.boot_waits = 0;
    }

    /// Adds an encoded [`TapeSegment`] of a node.
    pub fn add(&mut self, node: NodeId, boot: u32, bytes: &[u8]) {
        if self.stopped.is_some() {
            return;
        }
        match codec::decode(bytes) {
            Ok(TapeSegment::Steps(steps)) => {
                if let Some(sender) = steps.iter().find_map(|step| self.unrecorded_sender(step)) {
                    return self.stop(format!("{sender} was started separately, so its inputs are unknown"));
                }
                self.waiting.entry((node, boot)).or_default().extend(steps);
                self.waiting_bytes += bytes.len();
                if self.waiting_bytes >= WAITING_BYTES_MAX {
                    self.replay_waiting();
                }
            }
            Ok(segment) => {
                self.booting.remove(&node);
                self.record(NodeSegment { node, boot, segment });
            }
            Err(why) => self.stop(format!("the inputs of {node} cannot be read: {why}")),
        }
    }

    /// Records the end of a node's process at the latest known instant, because nobody measured when it ended.
    pub fn ended(&mut self, node: NodeId, boot: u32) {
        let has_not_booted = self.boots.get(&node) == Some(&boot) && self.booting.remove(&node);
        if has_not_booted || self.stopped.is_some() {
            return;
        }
        self.replay_waiting();
        let at = self.run.tape.reached();
        self.ended_at = self.ended_at.filter(|first| at.since(*first) < TOGETHER).or(Some(at));
        self.in_turn.remove(&node);
        let segment = TapeSegment::Ended { at };
        self.record(NodeSegment { node, boot, segment });
    }

    /// Ends the recording. The checkers would take missing inputs for a violation.
    pub fn stop(&mut self, why: String) {
        self.replay_waiting();
        self.stopped.get_or_insert(why);
    }

    /// Returns why the recording has ended, if it has.
    pub fn why_stopped(&self) -> Option<&str> {
        self.stopped.as_deref()
    }

    /// Returns why the guarantees are not checked until the next chapter, if that is so.
    pub fn why_unchecked(&self) -> Option<String> {
        self.run.report().unjudged
    }

    /// Returns the first violated guarantee.
    pub fn violation(&self) -> Option<(Instant, String)> {
        let violations = self.run.report().violations;
        violations.first().map(|first| (first.at, first.to_string()))
    }

    /// Reports whether any input was replayed.
    pub fn has_started(&self) -> bool {
        self.run.has_started()
    }

    /// Replays and checks the added inputs, and begins a new chapter if one is due.
    pub fn replay(&mut self) {
        // The tape cannot wait for the messages of a member that it does not know yet.
        if !self.booting.is_empty() && self.boot_waits < BOOT_WAITS_MAX {
            self.boot_waits += 1;
            return;
        }
        self.replay_waiting();
        // Large states make chapters longer. Otherwise the recorder would do little else than pack states.
        let usual = self.chapter_bytes.max(self.chapter.tape_bytes);
        let size = self.run.tape.bytes().saturating_sub(self.chapter.tape_bytes) / usual;
        if size == 0 || self.stopped.is_some() {
            return;
        }
        if self.violation().is_some() {
            self.stop("later inputs would displace the violation".to_owned());
        } else if self.run.tape.earliest_pending().is_some() {
            if size >= STUCK {
                self.stop("the inputs of some nodes arrive too late".to_owned());
            }
        } else if size >= STUCK || self.can_begin_chapter(size >= OVERDUE) {
            self.begin_chapter();
        }
    }

    /// Returns the blocks of a run file with as many of the latest chapters as fit. It opens at a violation, or else at the last instant at which nodes ran.
    ///
    /// # Errors
    /// Even one chapter exceeds the limits for opening a file.
    pub fn file(&mut self) -> Result<Vec<Rc<[u8]>>, RunFileError> {
        loop {
            let head = self.head();
            let chapters = self.finished.iter_mut().chain([&mut self.chapter]).enumerate();
            let sections = chapters.flat_map(|(position, Chapter { states, inputs, .. })| {
                (position == 0).then_some(states).into_iter().chain([inputs])
            });
            let file = growing::join(&head, sections);
            if file.is_ok() || self.finished.pop_front().is_none() {
                return file;
            }
        }
    }

    fn head(&self) -> Head {
        let (tape, violation) = (&self.run.tape, self.violation());
        let all_ended = self.ended_at.filter(|_| self.running().is_empty());
        let last = all_ended.map_or(tape.reached(), |at| Instant(at.0.saturating_sub(1)));
        let at = violation.as_ref().map_or(last, |(at, _)| *at).max(self.chapter.from);
        let stopped = self.stopped.iter();
        let stopped = stopped.map(|why| (tape.reached(), format!("The recording ends here: {why}")));
        Head {
            members: self.finished.front().unwrap_or(&self.chapter).nodes,
            name: LIVE_NAME.to_owned(),
            faults: Vec::new(),
            notes: stopped.chain(violation).collect(),
            branches: Vec::new(),
            shown: RunId(0),
            at,
            hash: tape.cluster_at(at).hash(),
            look: Look { span: (Instant(at.0.saturating_sub(SHOWN.0)), at), ..Scene::new().look() },
            compared: None,
            frames: Vec::new(),
            never_guess: Vec::new(),
        }
    }

    /// Returns the sender of the message in this step, if that process is not recorded.
    fn unrecorded_sender(&self, step: &Step) -> Option<NodeId> {
        let Step::Take(_, NodeInput::Arrive { bytes, .. }) = step else {
            return None;
        };
        let message = codec::message_of(bytes)?;
        let is_unknown = self.boots.get(&message.from).is_none_or(|boot| message.boot > *boot);
        is_unknown.then_some(message.from)
    }

    fn replay_waiting(&mut self) {
        self.waiting_bytes = 0;
        for ((node, boot), steps) in mem::take(&mut self.waiting) {
            if steps.last() == Some(&Step::Flush) {
                self.in_turn.remove(&node);
            } else {
                self.in_turn.insert(node);
            }
            let segment = TapeSegment::Steps(steps);
            self.record(NodeSegment { node, boot, segment });
        }
    }

    /// Packs a segment, and replays it as a reader of the file does.
    fn record(&mut self, NodeSegment { node, boot, segment }: NodeSegment) {
        if !self.run.has_started() && !matches!(segment, TapeSegment::Began { .. }) {
            self.run.start_known_members(&mut drop);
        }
        if let Err(why) = self.run.add_segment(node, boot, segment.clone()) {
            return self.stop(format!("{node} cannot be replayed: {why}"));
        }
        for segment in for_file(segment) {
            self.chapter.inputs.push(NodeSegment { node, boot, segment });
        }
        while self.run.replay_next(&mut drop) {}
    }

    fn running(&self) -> Vec<&Node> {
        let tape = &self.run.tape;
        tape.members().filter_map(|id| tape.node(id)).collect()
    }

    /// Reports whether new checkers can start from the present states.
    fn can_begin_chapter(&self, is_overdue: bool) -> bool {
        let (nodes, now) = (self.running(), self.run.tape.reached());
        let count = self.run.tape.members().count();
        let latest = nodes.iter().map(|node| node.view()).max_by_key(|view| view.configuration_index);
        let are_all_running =
            latest.is_some_and(|view| view.configuration.ids().all(|id| self.run.tape.node(id).is_some()));
        let is_calm = nodes.len() == count || self.ended_at.is_none_or(|at| now.since(at) >= AFTER_END);
        let logs_connect = || Checker::new(count as u8).found(now, &nodes).is_ok();
        self.in_turn.is_empty() && is_calm && (is_overdue || are_all_running && logs_connect())
    }

    fn begin_chapter(&mut self) {
        let nodes: Vec<NodeId> = self.run.tape.members().collect();
        let (mut run, mut states) = (CheckedRun::new(&nodes, usize::MAX), Section::new());
        run.inherit_losses(&self.run, self.run.tape.reached());
        let save = |state: &Node| (state.view().id, state.boot_number(), Origin::State(state.save()), state.now());
        let saved: Vec<_> = self.running().into_iter().map(save).collect();
        // The old nodes go first, so that the new ones can take their memory.
        self.run = run;
        for (node, boot, origin, at) in saved {
            let segment = TapeSegment::Began { origin, at };
            if let Err(why) = self.run.add_segment(node, boot, segment.clone()) {
                return self.stop(format!("{node} cannot be replayed: {why}"));
            }
            states.push(NodeSegment { node, boot, segment });
        }
        self.run.start_known_members(&mut drop);
        let finished = mem::replace(&mut self.chapter, Chapter::new(states, &self.run));
        self.finished.push_back(finished);
        if self.finished.len() == CHAPTERS_MAX {
            self.finished.pop_front();
        }
    }
}

/// Returns a segment as a file contains it: there, a node starts from a state, not from its disk.
fn for_file(segment: TapeSegment) -> Vec<TapeSegment> {
    let TapeSegment::Began { origin: Origin::Disk { config, files, durability }, at } = segment else {
        return vec![segment];
    };
    // The tape has booted the same node.
    let Ok((node, _)) = Node::boot(*config, [&files[0], &files[1]], at, &mut NodeOutbox::default()) else {
        return Vec::new();
    };
    // A state does not say that the data of earlier boots is lost.
    let has_lost = durability != Durability::Kept && node.view().last_index() == LogIndex::ZERO;
    let loss = has_lost.then_some(TapeSegment::Down { at, starts_as: None });
    let origin = Origin::State(node.save());
    loss.into_iter().chain(iter::once(TapeSegment::Began { origin, at })).collect()
}
