//! Finds out how a program counts the entries of its log. Some begin at 0, and say -1 for no entry.

use observed::Position;

use crate::fields::{Append, Rpc};
use crate::transcript::{Item, Transcript};

pub(crate) struct Numbering {
    /// What is added to each index, so that none is negative.
    shift: i64,
    /// By how much the commit index is ahead in the first append. It is then a count, or has a sloppy first value.
    commit_ahead: i64,
    /// Whether a missing index of the previous entry means 0.
    omits_zero: bool,
    /// Whether the term of the previous entry has an unknown name.
    pub(crate) lacks_previous_terms: bool,
}

impl Numbering {
    pub(crate) fn of(transcript: &Transcript) -> Numbering {
        let appends = || {
            transcript.iter().filter_map(|(_, item)| match item {
                Item::Sent(sent) => match &sent.rpc {
                    Rpc::Append(append) => Some(append),
                    _ => None,
                },
                _ => None,
            })
        };
        let lowest = appends().filter_map(|append| append.previous_index).min();
        let ahead = |append: &Append| Some(append.commit?.saturating_sub(append.previous_index?));
        Numbering {
            shift: i64::from(lowest.is_some_and(|lowest| lowest < 0)),
            commit_ahead: appends().next().and_then(|first| ahead(first)).unwrap_or(0).clamp(0, 1),
            omits_zero: lowest.is_some_and(|lowest| lowest > 0),
            lacks_previous_terms: !appends().any(|append| append.has_previous_term)
                && appends().zip(appends().skip(1)).any(|(a, b)| a.previous_index != b.previous_index),
        }
    }

    pub(crate) fn index(&self, index: i64) -> u64 {
        index.saturating_add(self.shift).clamp(0, i64::MAX / 2) as u64
    }

    /// Returns the entry before those of an append.
    pub(crate) fn previous(&self, append: &Append) -> Option<Position> {
        let index = self.index(append.previous_index.or(self.omits_zero.then_some(0))?);
        (!self.lacks_previous_terms).then_some(Position { term: append.previous_term, index })
    }

    /// Returns an index that the leader has surely committed.
    pub(crate) fn commit(&self, append: &Append) -> Option<u64> {
        Some(self.index(append.commit?.saturating_sub(self.commit_ahead)))
    }
}
