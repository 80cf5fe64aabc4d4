//! Decides whether a node may vote that an earlier version has restored, and that is still as the restore has left it.
//!
//! Such a restore kept the name of the history, so the rules of [`crate::history::restored`] do not apply. The node may
//! have run in this epoch, lost its disk, and been restored again. So it rejoins if the epoch has had a leader. The
//! voters of the first leader are in a later term, so a majority remains.

use ftqueue::Command;
use raft_core::{LogIndex, Message, Term};

/// What a node does with a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Reaction {
    Accept,
    /// The epoch has had a leader. The node starts to rejoin, and then accepts the message.
    Rejoin,
    /// The node would adopt the term of this refusal, and forget that it was restored. The next request of the sender shows more.
    Ignore,
}

/// Returns the reaction of a node with this term and this last entry.
pub(crate) fn reaction(term: Term, last_index: LogIndex, message: &Message<Command>) -> Reaction {
    if term == Term(0) || term != Term::first_of_epoch(term.epoch()) {
        return Reaction::Accept;
    }
    let has_had_leader = match message {
        Message::PreVoteReply(reply) if !reply.granted => return Reaction::Ignore,
        Message::PreVote(request) => request.last_log_term > term,
        Message::RequestVote(request) | Message::RequestVoteNow(request) => request.last_log_term > term,
        Message::AppendEntries(append) => append.prev_log_term > term || append.leader_commit > last_index,
        Message::InstallSnapshot(part) => part.last_included_term > term,
        _ => false,
    };
    if has_had_leader { Reaction::Rejoin } else { Reaction::Accept }
}

#[cfg(test)]
mod tests {
    use raft_core::{Instant, PreVoteReply, RequestVote};

    use super::*;

    #[test]
    fn only_a_node_in_the_first_term_of_a_later_epoch_is_careful() {
        let (first, last) = (Term::first_of_epoch(7), LogIndex(5));
        let request = |last_log_term| {
            Message::RequestVote(RequestVote { term: first.next().next(), last_log_index: last, last_log_term })
        };
        let answer =
            |granted| Message::PreVoteReply(PreVoteReply { term: first.next(), granted, asked_at: Instant(0) });
        for (message, expected) in [
            (request(first), Reaction::Accept),
            (request(first.next()), Reaction::Rejoin),
            (answer(true), Reaction::Accept),
            (answer(false), Reaction::Ignore),
        ] {
            assert_eq!(reaction(first, last, &message), expected, "{message:?}");
            for term in [Term(0), Term(1), first.next()] {
                assert_eq!(reaction(term, last, &message), Reaction::Accept, "{message:?}");
            }
        }
    }
}
