//! The bytes of the link to an episode: the content of a run file, without what a replay can derive.
//!
//! ```text
//! "FTQE", version (1 byte), length of the rest (4 bytes), its checksum (4 bytes), the rest: `Content` and `Journals` in postcard, deflated
//! ```
//!
//! A reader turns it into a run file again, so it passes all checks of such a file. Version 1 has no `Journals`.
//! If a person has named the nodes, the names follow. Readers that do not know them ignore these bytes.

mod inputs;
mod states;

use miniz_oxide::deflate::compress_to_vec;
use miniz_oxide::inflate::decompress_to_vec_with_limit;
use node::bounded_decode::take_within;
use raft_core::{Instant, Rule};
use serde::{Deserialize, Serialize};
use trace::{Alteration, ClientEvent};

use self::inputs::Inputs;
use crate::BUILD;
use crate::run::{FirstLinked, Linked};
use crate::run_file::{Head, Journals, Root, RunFileError, SavedRun, Unanswered, from_base64, to_base64};

const MAGIC: &[u8; 4] = b"FTQE";
const VERSION: u8 = 2;
const START_BYTES: usize = 13;
/// The most characters of a link that is read. Firefox opens addresses of up to 1 MiB.
pub(crate) const READ_LETTERS_MAX: usize = 1_000_000;
/// A new link leaves room for the rest of its address.
const LETTERS_MAX: usize = 990_000;
/// The most bytes of the inflated content, of its decoded values, and of the inputs that follow from it.
const BODY_BYTES_MAX: usize = 4 << 20;
const MEMORY_BYTES_MAX: usize = 48 << 20;
const INPUT_BYTES_MAX: usize = 16 << 20;
/// The most calls in each list about a run.
const CALLS_MAX: usize = 1_024;
const BEST_COMPRESSION: u8 = 10;

#[derive(Serialize, Deserialize)]
struct Content<L> {
    build: String,
    head: Head,
    /// For the first run, and then for each branch.
    linked: Vec<L>,
    client_events: Vec<(Instant, u16, ClientEvent)>,
    ablations: Vec<(Rule, Instant)>,
    alterations: Vec<(Instant, Alteration)>,
    unanswered: Unanswered,
    root: ShortRoot,
}

#[derive(Serialize, Deserialize)]
enum ShortRoot {
    Inputs(Inputs),
    Scenario(Vec<u8>),
}

/// How far the clocks of two real nodes are apart at most, as a rule.
pub(crate) const CLOCKS_APART_US: u64 = 5_000;
/// Returns the characters of a link, unless they would be too many.
pub(crate) fn write(saved: SavedRun, linked: Vec<Linked>) -> Option<String> {
    if saved.bytes() > INPUT_BYTES_MAX {
        return None;
    }
    let SavedRun { head, root, client_events, ablations, alterations, unanswered, journals, node_names } = saved;
    let root = match root {
        Root::Segments(reader) => ShortRoot::Inputs(Inputs::of(reader)?),
        Root::Scenario(bytes) => ShortRoot::Scenario(bytes),
    };
    let content =
        Content { build: BUILD.to_owned(), head, linked, client_events, ablations, alterations, unanswered, root };
    let body = if node_names.is_empty() {
        postcard::to_vec(&(content, journals))
    } else {
        postcard::to_vec(&(content, journals, node_names))
    };
    let body = body.ok().filter(|body| body.len() <= BODY_BYTES_MAX)?;
    take_within::<(Content<Linked>, Journals)>(&body, MEMORY_BYTES_MAX).ok()?;
    Some(episode_link_with(VERSION, &body)).filter(|text| text.len() <= LETTERS_MAX)
}

/// Returns the link with this version and inflated content. The fuzzer needs it, because it cannot guess checksums.
pub fn episode_link_with(version: u8, body: &[u8]) -> String {
    let packed = compress_to_vec(body, BEST_COMPRESSION);
    let [length, checksum] = [packed.len() as u32, crc32fast::hash(&packed)].map(u32::to_le_bytes);
    to_base64(&[&MAGIC[..], &[version], &length, &checksum, &packed].concat())
}

/// Reports whether these characters begin like such a link.
pub(crate) fn is_one(text: &str) -> bool {
    let start: String = text.chars().take(64).collect();
    from_base64(&start).iter().any(|bytes| bytes.starts_with(MAGIC))
}

/// Returns the version and the inflated content of a link, the reverse of [`episode_link_with`].
///
/// # Errors
/// The link is cut, damaged, or of a later version.
pub fn episode_body_of(text: &str) -> Result<(u8, Vec<u8>), RunFileError> {
    // The length says where the link ends, so the reading with all characters will do.
    let bytes = from_base64(text).into_iter().max_by_key(Vec::len).unwrap_or_default();
    let (start, rest) = bytes.split_first_chunk::<START_BYTES>().ok_or(RunFileError::Damaged)?;
    let number = |at: usize| u32::from_le_bytes([start[at], start[at + 1], start[at + 2], start[at + 3]]);
    let (version, length, checksum) = (start[4], number(5) as usize, number(9));
    if version > VERSION {
        return Err(RunFileError::NewerLink);
    }
    let packed = rest
        .get(..length)
        .ok_or_else(|| RunFileError::CutLink { missing: (length - rest.len()).saturating_mul(4).div_ceil(3) })?;
    if crc32fast::hash(packed) != checksum {
        return Err(RunFileError::Damaged);
    }
    decompress_to_vec_with_limit(packed, BODY_BYTES_MAX).map(|body| (version, body)).map_err(|_| RunFileError::Damaged)
}

/// What a link has.
pub(crate) struct EpisodeLink {
    pub(crate) saved: SavedRun,
    /// What it says of each run, also in the form of version 1 if it has that.
    pub(crate) linked: Vec<(Linked, Option<FirstLinked>)>,
    /// The build that has written it.
    pub(crate) build: String,
}

const UNREADABLE: RunFileError = RunFileError::Wrong("a part of it cannot be read");

/// Reads a link of any version.
pub(crate) fn read(text: &str) -> Result<EpisodeLink, RunFileError> {
    let (version, body) = episode_body_of(text)?;
    if version < VERSION {
        let (content, _) = take_within(&body, MEMORY_BYTES_MAX).map_err(|_| UNREADABLE)?;
        return unpack(content, Journals::default(), |first: FirstLinked| (first.linked(), Some(first)));
    }
    let ((content, journals), rest) = take_within(&body, MEMORY_BYTES_MAX).map_err(|_| UNREADABLE)?;
    let mut link = unpack(content, journals, |linked| (linked, None))?;
    if !rest.is_empty() {
        (link.saved.node_names, _) = take_within(rest, MEMORY_BYTES_MAX).map_err(|_| UNREADABLE)?;
    }
    Ok(link)
}

fn unpack<L>(
    content: Content<L>,
    journals: Journals,
    convert: fn(L) -> (Linked, Option<FirstLinked>),
) -> Result<EpisodeLink, RunFileError> {
    let Content { build, head, linked, client_events, ablations, alterations, unanswered, root } = content;
    let linked = Vec::from_iter(linked.into_iter().map(convert));
    for (linked, first) in &linked {
        let of_first = first.iter().flat_map(|first| [first.waiting.len(), first.calls.len(), first.settings.len()]);
        if of_first.chain([linked.open_calls.len(), linked.results.len()]).any(|length| length > CALLS_MAX) {
            return Err(RunFileError::TooLarge);
        }
    }
    if linked.len() != head.branches.len() + 1
        || build.len() > 64
        || !build.chars().all(|it| it.is_ascii_alphanumeric())
    {
        return Err(UNREADABLE);
    }
    let root = match root {
        ShortRoot::Inputs(inputs) => {
            let segments = inputs.segments(INPUT_BYTES_MAX).ok_or_else(|| UNREADABLE.in_file_of(&build))?;
            Root::Segments(segments.into_iter().collect())
        }
        ShortRoot::Scenario(bytes) => Root::Scenario(bytes),
    };
    let saved =
        SavedRun { head, root, client_events, ablations, alterations, unanswered, journals, node_names: Vec::new() };
    Ok(EpisodeLink { saved, linked, build })
}
