//! Encodes runs as bytes for files and links, and decodes them.
//!
//! The bytes contain only what cannot be rebuilt: the inputs of the first run's nodes, its journal, client calls, faults, and for each branch its start
//! and its actions. The name of the build comes first and is not packed, so that later builds can name it even if they cannot read the
//! rest. With the hash of the shown state, a reader can tell whether it rebuilt the same state.
//!
//! ```text
//! "FTQR", version (1 byte), length of the build's name (1 byte), the name,
//! checksum of the rest (4 bytes), the rest deflated:
//!     length (4 bytes), Head   in postcard
//!     length (4 bytes), Part   in postcard, repeated, in the order of time
//!     0 (4 bytes)
//! ```
//!
//! After a rollback, a section for each earlier run follows: `RunFilePart::Earlier`, then its parts.
//!
//! A file can come from anybody, so it is read twice. The first pass checks it part by part, each within a memory limit
//! (`node::bounded_decode`), and keeps nothing. Runs are rebuilt only in the second pass. Refusing a file therefore never costs more memory
//! than its largest part may take.

mod compat;
pub(crate) mod episode_link;
mod error;
mod frames;
pub(crate) mod growing;
mod link_text;
mod unanswered;
pub(crate) mod visit;
mod writing;

use std::ops::Range;

use node::bounded_decode::{BoundedDecodeError, take_within};
use node::protocol::AdminRequest;
use node::{Node, codec};
use page_protocol::RunId;
use raft_core::{Instant, MEMBERS_MAX, NodeId, Rule};
use serde::{Deserialize, Serialize};
use story::journal::Journal;
use trace::tape::{InFlightFrame, NodeSegment, Origin, TAPE_BYTES_MAX, TapeReader, TapeSegment};
use trace::{Alteration, ClientEvent, UserAction};

use self::compat::{WITHOUT_COMPARISON, WITHOUT_REVISION};
pub use self::error::RunFileError;
use self::frames::FrameReader;
pub use self::link_text::{from_base64, to_base64};
pub(crate) use self::unanswered::Unanswered;
use self::unanswered::check_unanswered;
pub use self::writing::write_in_steps;
pub(crate) use self::writing::write_sections;
use crate::BUILD;
use crate::run::Mark;
use crate::task::{self, Yielder};

/// The maximum length of a file that is opened, in bytes. The page checks it before it reads the file.
pub const FILE_BYTES_MAX: usize = page_protocol::FILE_BYTES_MAX;
/// The maximum length of an unpacked run, in bytes: as much as a tape can contain.
pub const RUN_BYTES_MAX: usize = TAPE_BYTES_MAX;
/// The maximum length of a new link, in characters. All browsers and most chats accept this.
pub(crate) const LINK_CHARACTERS_MAX: usize = 30_000;
/// The maximum length of a link that is opened, in bytes: chats insert line breaks and replace one character by three.
pub(crate) const LINK_BYTES_MAX: usize = 4 * LINK_CHARACTERS_MAX;
/// The maximum number of node steps in a file: hours of a busy cluster.
pub(crate) const STEPS_MAX: usize = 8_000_000;
/// The maximum number of parts in a file.
const PARTS_MAX: usize = 2_000_000;
/// The maximum length of a part and of the head, in bytes, and how much memory their decoded values may take.
const PART_BYTES_MAX: usize = 12 * 1024 * 1024;
// A list doubles its memory just below 16 MiB, unless the size of its elements is a power of two.
const PART_MEMORY_BYTES_MAX: usize = 15 * 1024 * 1024;
const HEAD_BYTES_MAX: usize = 4 * 1024 * 1024;
const HEAD_MEMORY_BYTES_MAX: usize = 16 * 1024 * 1024;
/// The share of the first pass in the whole work of opening a file, from 0 to 1. The rest is rebuilding the runs.
pub(crate) const CHECKING: f64 = 0.25;
/// How much memory the state of one node may take, in bytes.
const STATE_MEMORY_BYTES_MAX: usize = 32 * 1024 * 1024;
/// The maximum numbers of branches, of actions in each branch, and of client calls.
pub(crate) const BRANCHES_MAX: usize = 31;
const ACTS_MAX: usize = 4_096;
const CALLS_MAX: usize = 1_000_000;
/// The maximum number of earlier sections in a file.
pub(crate) const EARLIER_MAX: usize = 12;
/// The maximum length of a request to change the members, in bytes.
const CHANGE_BYTES_MAX: usize = 1_024;
/// How many steps and how many client calls are written in one part.
const STEPS_A_PART: usize = 2_048;
const CALLS_A_PART: usize = 4_096;
/// The maximum length of a build's name, in bytes.
const BUILD_BYTES_MAX: usize = 64;

const MAGIC: [u8; 4] = *b"FTQR";
/// The version of the format. [`compat`] lists what earlier versions lack.
const VERSION: u8 = 23;

/// Everything that a file contains: a first run, its branches, and the view of them.
#[derive(Debug)]
pub struct SavedRun {
    /// Everything but the inputs of the nodes.
    pub head: Head,
    pub(crate) root: Root,
    /// The events of client calls in the first run, with the number of the client.
    pub(crate) client_events: Vec<(Instant, u16, ClientEvent)>,
    /// The rules that were off in the first run or before it, each with its first such instant.
    pub(crate) ablations: Vec<(Rule, Instant)>,
    /// What a person has altered before the first run.
    pub(crate) alterations: Vec<(Instant, Alteration)>,
    pub(crate) unanswered: Unanswered,
    pub(crate) journals: Journals,
    /// The names that a person has given the first nodes.
    pub(crate) node_names: Vec<String>,
}

/// The journals of the runs in a file.
#[derive(Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Journals {
    /// The journal of the first run, if it has one.
    pub(crate) first: Option<Journal>,
    /// For each branch, the marks of its acts.
    pub(crate) marks: Vec<Vec<Mark>>,
}

/// The first part of a file: everything except the node inputs and client calls of the first run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Head {
    /// The number of nodes at the start. They are numbered from 1. Each further node exists from its first state on.
    pub(crate) members: u8,
    /// The name of the first run.
    pub(crate) name: String,
    /// The faults of the first run: when each started or ended, its key, and its description if it started.
    pub(crate) faults: Vec<(Instant, String, Option<String>)>,
    /// The notes of the first run.
    pub notes: Vec<(Instant, String)>,
    /// The branches, each after the run that it continues from. The first run has number 0, the branches count from 1.
    pub branches: Vec<SavedBranch>,
    /// The shown run and the shown instant.
    pub(crate) shown: RunId,
    pub(crate) at: Instant,
    /// The hash of all nodes at that instant, as the build that saved the file rebuilt them.
    pub(crate) hash: u64,
    /// How the timeline is displayed.
    pub(crate) look: timeline::Look,
    /// Only keeps its place in the format. Earlier releases could compare the shown run with this one, which now opens
    /// as an ordinary run.
    pub(crate) compared: Option<RunId>,
    /// For each branch, the messages in flight at its start. It is empty in files of earlier versions; then the tape of the first run
    /// provides them.
    pub(crate) frames: Vec<Vec<InFlightFrame>>,
    /// For each branch, whether its nodes without data wait for a leader. False or missing if an earlier version has created the branch.
    pub(crate) never_guess: Vec<bool>,
}

impl SavedRun {
    /// Reports whether the first run is a scenario.
    pub(crate) fn is_scenario(&self) -> bool {
        matches!(self.root, Root::Scenario(_))
    }

    /// Returns the approximate unpacked size, in bytes.
    pub(crate) fn bytes(&self) -> usize {
        match &self.root {
            Root::Segments(reader) => reader.bytes(),
            Root::Scenario(bytes) => bytes.len(),
        }
    }
}

/// The data from which the first run is rebuilt.
#[derive(Debug)]
pub(crate) enum Root {
    /// The inputs of its nodes.
    Segments(TapeReader),
    /// The bytes of a scenario file.
    Scenario(Vec<u8>),
}

/// The data from which a branch is rebuilt.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct SavedBranch {
    pub(crate) name: String,
    pub(crate) branched_from: RunId,
    pub(crate) at: Instant,
    pub(crate) seed: u64,
    pub(crate) acts: Vec<(Instant, UserAction)>,
    pub(crate) end: Instant,
    /// The notes that a person has put on its instants.
    pub notes: Vec<(Instant, String)>,
}

/// A part of a file after its head.
#[derive(Debug, PartialEq, Serialize, Deserialize)]
pub(crate) enum RunFilePart {
    /// The bytes of a scenario file: the first run. No part follows it.
    Scenario(Vec<u8>),
    /// Inputs of a node.
    Segments(NodeSegment),
    /// Events of client calls.
    ClientEvents(Vec<(Instant, u16, ClientEvent)>),
    /// The rules that were off, each with its first such instant. That can be before the first input of the file.
    Ablations(Vec<(Rule, Instant)>),
    /// What branches continue. It comes first, if the file has it.
    Unanswered(Unanswered),
    /// What a person has altered before the first run.
    Alterations(Vec<(Instant, Alteration)>),
    /// The journals. They come before the first run.
    Journals(Journals),
    /// The head of an earlier section. Its parts follow. The section before it in the file continues from its shown run and instant.
    Earlier(Box<Head>),
    /// The names that a person has given the first nodes. They come before the first run.
    NodeNames(Vec<String>),
}

/// A file that passed all checks of the first pass.
#[derive(Debug)]
pub(crate) struct Opened<'a> {
    pub(crate) head: Head,
    /// The build that saved it, or `unknown`.
    pub(crate) build: String,
    pub(crate) unanswered: Unanswered,
    pub(crate) journals: Journals,
    /// The number of sections in the file. They share the limits of memory.
    pub(crate) section_count: usize,
    /// The positions of its own parts among all parts of the file.
    own: Range<usize>,
    /// Those of each earlier section, the latest first. Each begins with its head.
    earlier: Vec<Range<usize>>,
    packed: &'a [u8],
}

/// A file whose checksum is right.
struct Packed<'a> {
    version: u8,
    build: &'a str,
    bytes: &'a [u8],
}

impl<'a> Opened<'a> {
    /// Reads the parts a second time. Each comes with the share of the file that has been read, from 0 to 1.
    pub(crate) fn parts(&self) -> impl Iterator<Item = (RunFilePart, f64)> {
        self.parts_at(self.own.clone())
    }

    fn parts_at(&self, positions: Range<usize>) -> impl Iterator<Item = (RunFilePart, f64)> {
        let mut frames = FrameReader::new(self.packed);
        for _ in 0..=positions.start {
            let _ = frames.next(PART_BYTES_MAX);
        }
        positions.map_while(move |_| {
            let frame = frames.next(PART_BYTES_MAX).ok()??;
            Some((decoded(&frame, PART_MEMORY_BYTES_MAX).ok()?, frames.done()))
        })
    }

    /// Returns the earlier sections, the latest first.
    pub(crate) fn earlier_sections(&self) -> impl DoubleEndedIterator<Item = Result<Opened<'a>, RunFileError>> {
        self.earlier.iter().map(|positions| self.section_at(positions.clone()))
    }

    fn section_at(&self, positions: Range<usize>) -> Result<Opened<'a>, RunFileError> {
        let mut parts = self.parts_at(positions.clone()).map(|(part, _)| part);
        let Some(RunFilePart::Earlier(head)) = parts.next() else {
            return Err(RunFileError::Damaged);
        };
        let mut section = Opened {
            head: *head,
            build: self.build.clone(),
            unanswered: Unanswered::default(),
            journals: Journals::default(),
            section_count: self.section_count,
            own: positions,
            earlier: Vec::new(),
            packed: self.packed,
        };
        for part in parts.take(2) {
            match part {
                RunFilePart::Unanswered(unanswered) => section.unanswered = unanswered,
                RunFilePart::Journals(journals) => section.journals = journals,
                _ => {}
            }
        }
        Ok(section)
    }
}

/// Returns a file with this unpacked content and the right checksum, for the fuzzer: it cannot guess checksums.
pub fn with_head(body: &[u8]) -> Vec<u8> {
    with_packed(&[&miniz_oxide::deflate::compress_to_vec(body, 1)])
}

/// Returns the checksum of a file. It depends on the version, because nothing else tells the versions from 4 on apart.
fn checksum_of(version: u8, packed: &[impl AsRef<[u8]>]) -> [u8; 4] {
    let mut checksum = crc32fast::Hasher::new_with_initial(version.saturating_sub(WITHOUT_REVISION).into());
    packed.iter().for_each(|bytes| checksum.update(bytes.as_ref()));
    checksum.finalize().to_le_bytes()
}

fn with_packed(packed: &[&[u8]]) -> Vec<u8> {
    [&[&start_of(packed)[..]], packed].concat().concat()
}

/// Returns the bytes of a file that come before this packed content.
fn start_of(packed: &[impl AsRef<[u8]>]) -> Vec<u8> {
    let build = BUILD.get(..BUILD_BYTES_MAX).unwrap_or(BUILD).as_bytes();
    let start = [&MAGIC[..], &[VERSION, build.len() as u8], build, &checksum_of(VERSION, packed)];
    start.concat()
}

/// Returns the unpacked content of a file, the reverse of [`with_head`].
pub fn body_of(file: &[u8]) -> Option<Vec<u8>> {
    let packed = packed(file).ok()?;
    miniz_oxide::inflate::decompress_to_vec_with_limit(packed.bytes, RUN_BYTES_MAX).ok()
}

/// Splits a file into its version, its build and the packed rest, and verifies the checksum.
fn packed(bytes: &[u8]) -> Result<Packed<'_>, RunFileError> {
    if bytes.len() > FILE_BYTES_MAX {
        return Err(RunFileError::TooLong { bytes: bytes.len() as u64 });
    }
    let rest = bytes.strip_prefix(&MAGIC).ok_or(RunFileError::Foreign)?;
    let (&version, rest) = rest.split_first().ok_or(RunFileError::Damaged)?;
    if version < WITHOUT_COMPARISON {
        // This version does not contain the name of a build.
        return Err(RunFileError::Older { version });
    }
    let (&length, rest) = rest.split_first().ok_or(RunFileError::Damaged)?;
    let (build, rest) = rest.split_at_checked(length.into()).ok_or(RunFileError::Damaged)?;
    let build = std::str::from_utf8(build).map_err(|_| RunFileError::Damaged)?;
    let is_name = |letter: char| letter.is_ascii_alphanumeric() || "-._".contains(letter);
    if build.len() > BUILD_BYTES_MAX || !build.chars().all(is_name) {
        return Err(RunFileError::Damaged);
    }
    if version > VERSION {
        let build = build.to_owned();
        return Err(RunFileError::Newer { version, build });
    }
    let (checksum, bytes) = rest.split_at_checked(4).ok_or(RunFileError::Damaged)?;
    if checksum != checksum_of(version, &[bytes]) {
        return Err(RunFileError::Damaged);
    }
    Ok(Packed { version, build, bytes })
}

/// Checks a whole file: the first pass.
///
/// # Errors
/// The file cannot be opened: see [`RunFileError`].
pub(crate) fn read(bytes: &[u8]) -> Result<Opened<'_>, RunFileError> {
    task::run_to_completion(read_in_steps(bytes, &Yielder::default()))
}

/// Checks a whole file in small steps.
pub(crate) async fn read_in_steps<'a>(bytes: &'a [u8], yielder: &Yielder) -> Result<Opened<'a>, RunFileError> {
    read_in(bytes, yielder, CHECKING).await
}

/// Checks a whole file in small steps. `part` is the share of this work in the whole task, from 0 to 1.
async fn read_in<'a>(bytes: &'a [u8], yielder: &Yielder, part: f64) -> Result<Opened<'a>, RunFileError> {
    let Packed { version, build, bytes: packed } = packed(bytes)?;
    let by_build = |why: RunFileError| why.in_file_of(build);
    let mut frames = FrameReader::new(packed);
    let mut head = frames.next(HEAD_BYTES_MAX)?.ok_or(RunFileError::Wrong("it is empty"))?;
    compat::complete_head(version, &mut head);
    let head: Head = decoded(&head, HEAD_MEMORY_BYTES_MAX).map_err(by_build)?;
    check_head(&head).map_err(by_build)?;
    let mut seen = Seen::default();
    while let Some(frame) = frames.next(PART_BYTES_MAX)? {
        let decoded_part = decoded(&frame, PART_MEMORY_BYTES_MAX).map_err(by_build)?;
        drop(frame);
        seen.check(&head, decoded_part).map_err(by_build)?;
        yielder.pause(part * frames.done()).await;
    }
    let mut ends = seen.section_starts.iter().copied().chain([seen.parts]);
    let own = 0..ends.next().unwrap_or_default();
    let earlier = seen.section_starts.iter().zip(ends).map(|(start, end)| *start..end);
    Ok(Opened {
        head,
        build: build.to_owned(),
        section_count: 1 + seen.section_starts.len(),
        own,
        earlier: earlier.collect(),
        unanswered: seen.unanswered.unwrap_or_default(),
        journals: seen.journals.unwrap_or_default(),
        packed,
    })
}

fn decoded<'de, T: Deserialize<'de>>(bytes: &'de [u8], memory_bytes_max: usize) -> Result<T, RunFileError> {
    match take_within(bytes, memory_bytes_max) {
        Ok((value, [])) => Ok(value),
        Ok(_) => Err(RunFileError::Wrong("a part is longer than its content")),
        Err(BoundedDecodeError::Spent) => Err(RunFileError::TooLarge),
        Err(BoundedDecodeError::Malformed) => Err(RunFileError::Wrong("a part of it cannot be read")),
    }
}

fn is_possible(node: NodeId) -> bool {
    (1..=MEMBERS_MAX).contains(&usize::from(node.0))
}

fn check_head(head: &Head) -> Result<(), RunFileError> {
    if !(1..=MEMBERS_MAX).contains(&usize::from(head.members)) {
        return Err(RunFileError::Wrong("a cluster has 1 to 99 nodes"));
    }
    if head.branches.len() > BRANCHES_MAX || head.branches.iter().any(|branch| branch.acts.len() > ACTS_MAX) {
        return Err(RunFileError::TooLarge);
    }
    let mut positions = (1..).zip(&head.branches);
    let is_there = |run: RunId| run.0 as usize <= head.branches.len();
    let shown = [Some(head.shown), head.compared];
    if !positions.all(|(position, branch)| branch.branched_from.0 < position)
        || !shown.into_iter().flatten().all(is_there)
    {
        return Err(RunFileError::Wrong("a branch continues from a run that is missing"));
    }
    let mut ends = head.frames.iter().flatten().flat_map(|frame| [frame.from, frame.to]);
    if !ends.all(is_possible) {
        return Err(RunFileError::Wrong("a message in flight belongs to no member"));
    }
    let mut acts = head.branches.iter().flat_map(|branch| &branch.acts);
    acts.try_for_each(|(_, act)| match act {
        UserAction::SetTiming(timing) => timing.check().map_err(RunFileError::Timing),
        UserAction::Admin(request) if is_too_long(request) => Err(RunFileError::TooLarge),
        _ => Ok(()),
    })
}

/// Reports whether a request exceeds its limit. Each retry copies it.
fn is_too_long(request: &AdminRequest) -> bool {
    matches!(request, AdminRequest::ChangeMembers(change) if codec::encode(change).len() > CHANGE_BYTES_MAX)
}

/// Counts the contents of a file during the first pass, to apply the limits.
#[derive(Default)]
struct Seen {
    parts: usize,
    steps: usize,
    calls: usize,
    is_scenario: bool,
    has_names: bool,
    /// The highest id of a node with a state.
    highest: u8,
    /// The number of founders in the first state.
    founders: Option<usize>,
    unanswered: Option<Unanswered>,
    journals: Option<Journals>,
    /// The positions of the heads of earlier sections.
    section_starts: Vec<usize>,
    /// The number of nodes at the start of the last of these sections.
    earlier_members: Option<u8>,
}

impl Seen {
    fn check(&mut self, head: &Head, part: RunFilePart) -> Result<(), RunFileError> {
        if self.is_scenario {
            return Err(RunFileError::Wrong("something follows the scenario"));
        }
        self.parts += 1;
        let members = self.earlier_members.unwrap_or(head.members);
        match part {
            RunFilePart::Earlier(_) if self.section_starts.len() == EARLIER_MAX => return Err(RunFileError::TooLarge),
            RunFilePart::Earlier(earlier) => {
                check_head(&earlier)?;
                self.section_starts.push(self.parts - 1);
                self.earlier_members = Some(earlier.members);
                self.highest = 0;
                self.founders = None;
            }
            RunFilePart::Scenario(bytes) => {
                self.is_scenario = true;
                let scenario = sim::file::read(&bytes).map_err(RunFileError::Scenario)?;
                let earlier = [self.unanswered.is_some(), self.journals.is_some(), self.has_names];
                if self.parts > 1 + earlier.into_iter().filter(|is_there| *is_there).count()
                    || scenario.settings.nodes != head.members
                {
                    return Err(RunFileError::Wrong("the scenario has another number of nodes"));
                }
            }
            RunFilePart::Segments(NodeSegment { node, segment, .. }) => {
                match segment {
                    TapeSegment::Steps(steps) => self.steps += steps.len(),
                    TapeSegment::Began { origin: Origin::State(state), .. }
                    | TapeSegment::Down { starts_as: Some(state), .. } => {
                        let founders = check_state(members, node, &state)?;
                        if *self.founders.get_or_insert(founders) != founders {
                            return Err(RunFileError::Wrong("a node has the state of another node"));
                        }
                        self.highest = self.highest.max(node.0);
                    }
                    TapeSegment::Began { .. } => return Err(RunFileError::Wrong("a node starts from a log file")),
                    // A node that joins again after a rollback has lost its disk before its first state.
                    TapeSegment::Down { starts_as: None, .. } if is_possible(node) => return self.check_limits(),
                    TapeSegment::Ended { .. } | TapeSegment::Down { starts_as: None, .. } => {}
                }
                if !is_possible(node) || node.0 > self.highest.max(members) {
                    return Err(RunFileError::Wrong("it has inputs of a node that is no member"));
                }
            }
            RunFilePart::ClientEvents(some) => self.calls += some.len(),
            RunFilePart::Alterations(all) if all.len() > ACTS_MAX => return Err(RunFileError::TooLarge),
            RunFilePart::Ablations(_) | RunFilePart::Alterations(_) => {}
            RunFilePart::NodeNames(names) if names.len() > MEMBERS_MAX => return Err(RunFileError::TooLarge),
            RunFilePart::NodeNames(_) => self.has_names = true,
            RunFilePart::Journals(journals) if journals.first.as_ref().is_none_or(Journal::is_sound) => {
                if self.section_starts.is_empty() {
                    self.journals = Some(journals);
                }
            }
            RunFilePart::Journals(_) => return Err(RunFileError::Wrong("a part of it cannot be read")),
            RunFilePart::Unanswered(unanswered) => {
                check_unanswered(&unanswered)?;
                if self.section_starts.is_empty() {
                    self.unanswered = Some(unanswered);
                }
            }
        }
        self.check_limits()
    }

    fn check_limits(&self) -> Result<(), RunFileError> {
        if self.parts > PARTS_MAX || self.steps > STEPS_MAX || self.calls > CALLS_MAX {
            return Err(RunFileError::TooLarge);
        }
        Ok(())
    }
}

/// Checks that a saved state belongs to this node and this cluster, and that a node can be in it. Returns its number of founders.
fn check_state(members: u8, id: NodeId, bytes: &[u8]) -> Result<usize, RunFileError> {
    let Some((&node::protocol::PROTOCOL_VERSION, body)) = bytes.split_first() else {
        return Err(RunFileError::Wrong("the state of a node cannot be read"));
    };
    match take_within::<Node>(body, STATE_MEMORY_BYTES_MAX) {
        Ok((node, _)) if node.view().id == id && node.members().len() <= usize::from(members) => {}
        Ok(_) => return Err(RunFileError::Wrong("a node has the state of another node")),
        Err(BoundedDecodeError::Spent) => return Err(RunFileError::TooLarge),
        Err(BoundedDecodeError::Malformed) => return Err(RunFileError::Wrong("the state of a node cannot be read")),
    }
    match Node::load(bytes) {
        Ok(node) => Ok(node.members().len()),
        Err(codec::DecodeError::Unsound) => Err(RunFileError::Wrong("a node is in an impossible state")),
        Err(_) => Err(RunFileError::Wrong("the state of a node cannot be read")),
    }
}

#[cfg(test)]
mod tests;
