//! Writes a file in small steps.

use trace::tape::{NodeSegment, TapeSegment};

use super::frames::FrameWriter;
use super::{
    ACTS_MAX, CALLS_A_PART, CALLS_MAX, CHECKING, Journals, RUN_BYTES_MAX, Root, RunFileError, RunFilePart,
    STEPS_A_PART, SavedRun, Unanswered, read_in, with_packed,
};
use crate::task::Yielder;

/// Returns the bytes of a file, and packs them in small steps. `part` is the share of this work in the whole task, from 0 to 1.
///
/// # Errors
/// The file would exceed the limits for opening it.
pub async fn write_in_steps(saved: SavedRun, yielder: &Yielder, part: f64) -> Result<Vec<u8>, RunFileError> {
    write_sections(saved, Vec::new(), yielder, part).await
}

/// Like [`write_in_steps`], with the sections from which the first run continues, the latest first.
pub(crate) async fn write_sections(
    saved: SavedRun,
    earlier: Vec<SavedRun>,
    yielder: &Yielder,
    part: f64,
) -> Result<Vec<u8>, RunFileError> {
    if saved.bytes() > RUN_BYTES_MAX {
        return Err(RunFileError::TooLarge);
    }
    let mut frames = FrameWriter::new();
    let share = part * (1.0 - CHECKING) / (1 + earlier.len()) as f64;
    frames.put(&saved.head)?;
    put_parts(&mut frames, saved, yielder, share).await?;
    for section in earlier {
        yielder.continue_from(yielder.done());
        frames.put(&RunFilePart::Earlier(Box::new(section.head.clone())))?;
        put_parts(&mut frames, section, yielder, share).await?;
    }
    let bytes = with_packed(&[&frames.end()?]);
    // The page must be able to open every file that it saves.
    yielder.continue_from(yielder.done());
    read_in(&bytes, yielder, part * CHECKING).await?;
    Ok(bytes)
}

/// Writes all of a section but its head. `share` is the share of this work in the whole task.
async fn put_parts(
    frames: &mut FrameWriter,
    saved: SavedRun,
    yielder: &Yielder,
    share: f64,
) -> Result<(), RunFileError> {
    let mut unanswered = saved.unanswered;
    unanswered.requests.drain(..unanswered.requests.len().saturating_sub(ACTS_MAX));
    if unanswered != Unanswered::default() {
        frames.put(&RunFilePart::Unanswered(unanswered))?;
    }
    if saved.journals != Journals::default() {
        frames.put(&RunFilePart::Journals(saved.journals))?;
    }
    if !saved.node_names.is_empty() {
        frames.put(&RunFilePart::NodeNames(saved.node_names))?;
    }
    match saved.root {
        Root::Scenario(bytes) => frames.put(&RunFilePart::Scenario(bytes))?,
        Root::Segments(mut reader) => {
            if !saved.ablations.is_empty() {
                frames.put(&RunFilePart::Ablations(saved.ablations))?;
            }
            if !saved.alterations.is_empty() {
                frames.put(&RunFilePart::Alterations(saved.alterations))?;
            }
            while let Some(segment) = reader.next() {
                for segment in in_parts(segment) {
                    frames.put(&RunFilePart::Segments(segment))?;
                }
                yielder.pause(share * reader.done()).await;
            }
        }
    }
    let calls = &saved.client_events[saved.client_events.len().saturating_sub(CALLS_MAX)..];
    for some in calls.chunks(CALLS_A_PART) {
        frames.put(&RunFilePart::ClientEvents(some.to_vec()))?;
        yielder.pause(share).await;
    }
    Ok(())
}

/// Splits a segment so that each part of the file stays within the limits of a reader.
pub(super) fn in_parts(segment: NodeSegment) -> Vec<NodeSegment> {
    let NodeSegment { node, boot, segment } = segment;
    match segment {
        TapeSegment::Steps(mut steps) if steps.len() > STEPS_A_PART => {
            let mut parts = Vec::new();
            while !steps.is_empty() {
                let rest = steps.split_off(steps.len().min(STEPS_A_PART));
                let segment = TapeSegment::Steps(std::mem::replace(&mut steps, rest));
                parts.push(NodeSegment { node, boot, segment });
            }
            parts
        }
        segment => vec![NodeSegment { node, boot, segment }],
    }
}
