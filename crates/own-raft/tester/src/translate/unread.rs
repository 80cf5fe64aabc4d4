//! Finds the fields of Raft that no message of a run has under a known name.

use super::numbering::Numbering;
use crate::fields::{Append, Rpc};
use crate::transcript::{Item, Transcript, has_sent};

/// Returns a sentence about the fields that stay unread in a run with appends.
pub(crate) fn unread(transcript: &Transcript) -> Option<String> {
    let any_append =
        |fits: fn(&Append) -> bool| has_sent(transcript, |rpc| matches!(rpc, Rpc::Append(append) if fits(append)));
    // Some programs grant a vote with `success`. Such an answer comes before the first append.
    let is_append = |(_, item): &(u64, Item)| matches!(item, Item::Sent(sent) if matches!(sent.rpc, Rpc::Append(_)));
    let (election, _) = transcript.split_at(transcript.iter().position(is_append)?);
    let is_answer =
        |(_, item): &(u64, Item)| matches!(item, Item::Sent(sent) if matches!(sent.rpc, Rpc::Answer { .. }));
    let has_entries = any_append(|it| it.entries.as_ref().is_some_and(|entries| !entries.is_empty()));
    // A node that dies or never replies leaves no message that could have another name.
    let is_all_known = !has_sent(transcript, |rpc| matches!(rpc, Rpc::Other { .. }));
    let read = [
        ("last_log_index, last_log_term", has_sent(transcript, |rpc| matches!(rpc, Rpc::RequestVote { .. }))),
        (
            "vote_granted",
            election.iter().any(is_answer)
                || has_sent(transcript, |rpc| matches!(rpc, Rpc::Answer { is_vote: true, .. })),
        ),
        ("prev_log_index", any_append(|it| it.previous_index.is_some())),
        ("prev_log_term", !Numbering::of(transcript).lacks_previous_terms),
        ("entries, entry_term", has_entries || !any_append(|it| it.entries.is_none())),
        ("leader_commit", any_append(|it| it.commit.is_some())),
        ("success", is_all_known || has_sent(transcript, |rpc| matches!(rpc, Rpc::Answer { is_vote: false, .. }))),
    ];
    let missing: Vec<&str> = read.iter().filter(|(_, is_read)| !is_read).map(|(name, _)| *name).collect();
    (!missing.is_empty()).then(|| {
        format!(
            "these fields were not read in any message, so some rules are not judged: {}. If they have other names, give these with --fields",
            missing.join(", ")
        )
    })
}
