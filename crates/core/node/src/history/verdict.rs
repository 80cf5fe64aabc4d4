//! Decides whether a node accepts a frame, from the names that it and the sender have for their histories.

use std::cmp::min;

use ftqueue::Command;
use raft_core::{Entry, LogIndex, Message, Payload, Term, View};

use super::restored::is_restored;
use crate::Replica;
use crate::mark::{Mark, admitted_in, nonce_in};

/// What a node does with a frame.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Verdict {
    Accept,
    /// The sender asks for a vote, and lacks the name. It may only be behind.
    Ignore,
    /// The sender belongs to another history.
    Stranger,
}

/// Reports whether a node has more than the entries with which its history has started.
pub(crate) fn has_data(view: &View<'_, Replica>) -> bool {
    let is_data = |entry: &Entry<Command>| {
        entry.payload != Payload::NoOp && nonce_in(entry).is_none() && admitted_in(entry).is_none()
    };
    let mut own = view.log.iter().rev().take_while(|entry| !is_restored(entry.term));
    view.snapshot.is_some_and(|it| !is_restored(it.last_included_term)) || own.any(is_data)
}

/// Judges a message whose sender has another name than the node, or of which only one has a name.
pub(crate) fn judge(
    view: &View<'_, Replica>,
    ours: Option<Mark>,
    theirs: Option<Mark>,
    message: &Message<Command>,
) -> Verdict {
    let are_we_settled = ours.is_some_and(|mark| mark.is_settled);
    if theirs.is_some_and(|mark| mark.is_settled && (are_we_settled || mark.id.index <= view.commit_index.0)) {
        return Verdict::Stranger;
    }
    // The core only refuses such a message, and so tells its sender the term.
    if message.term() < view.term {
        return Verdict::Accept;
    }
    // Within one history, two logs with the same term at an index have the same name up to there.
    let index_of = |mark: Option<Mark>| mark.map_or(u64::MAX, |mark| mark.id.index);
    let first_name = min(index_of(ours), index_of(theirs));
    let is_false_match = |index: u64, term: Term| {
        index >= first_name && view.entry(LogIndex(index)).is_some_and(|entry| entry.term == term)
    };
    let is_stranger = match message {
        // Every leader of this term or a later one has the committed name.
        Message::AppendEntries(_) | Message::InstallSnapshot(_) | Message::TimeoutNow { .. } if are_we_settled => true,
        Message::RequestVote(_) | Message::RequestVoteNow(_) | Message::PreVote(_) if are_we_settled => {
            return Verdict::Ignore;
        }
        Message::AppendEntries(append) => {
            let terms = append.entries.iter().map(|entry| entry.term);
            let terms = [append.prev_log_term].into_iter().chain(terms);
            terms.zip(append.prev_log_index.0..u64::MAX).any(|(term, index)| is_false_match(index, term))
        }
        Message::InstallSnapshot(part) => is_false_match(part.last_included_index.0, part.last_included_term),
        _ => false,
    };
    if is_stranger { Verdict::Stranger } else { Verdict::Accept }
}
