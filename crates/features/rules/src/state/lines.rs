//! What the sheet *Rules* says about each line of Raft, beyond what the core says: its group, its arguments, and some
//! changes.

use raft_core::Line;

/// The headings of the sheet, each with its first line.
pub const GROUPS: [(&str, Line); 3] = [
    ("Elections", Line::ElectionTimeout),
    ("A follower's log", Line::ObeysLeader),
    ("The leader", Line::EntriesToSend),
];

/// The help for changing a line.
#[derive(Clone, Copy, Debug)]
pub struct Help {
    /// What its arguments mean.
    pub arguments: &'static str,
    /// Some changes: each in words, and as a body. The sheet knows no verdict for them.
    pub prepared: &'static [(&'static str, &'static str)],
}

const TERMS: &str = "their_term is the term of the message, and our_term that of this node.";
const REPLY_TERMS: &str = "reply_term is the term of the reply, and our_term that of this node.";
const VOTERS: &str = "voters is the number of all nodes, running or not. The node itself counts.";

/// Returns the help for a line.
pub fn help(line: Line) -> Help {
    let (arguments, prepared): (_, &[_]) = match line {
        Line::ElectionTimeout => (
            "drawn is a random number from shortest to longest. All are milliseconds.",
            &[
                ("the same for all nodes", "shortest"),
                ("ten times as long", "drawn * 10"),
                ("a tenth as long", "drawn / 10"),
            ],
        ),
        Line::StepsDown => {
            (TERMS, &[("never step down", "false"), ("also for the same term", "their_term >= our_term")])
        }
        Line::ForgetsVote => {
            (TERMS, &[("never forget it", "false"), ("also for the same term", "their_term >= our_term")])
        }
        Line::IsVoteFree => (
            "has_voted is about the present term. voted_for_them is true if that vote went to this candidate.",
            &[("vote for everybody", "true"), ("never repeat a vote", "!has_voted")],
        ),
        Line::IsUpToDate => (
            "Terms and indexes are those of the last entries: their_… of the candidate's log, and our_… of the voter's.",
            &[
                ("ignore the lengths", "their_term >= our_term"),
                ("compare only lengths", "their_index >= our_index"),
                ("demand a better log", "their_term > our_term || their_term == our_term && their_index > our_index"),
                ("always say yes", "true"),
            ],
        ),
        Line::RestartsTimer => (
            "granted is true if the node gives its vote.",
            &[("also after a refusal", "true"), ("never restart it", "false")],
        ),
        Line::CountsVote => (REPLY_TERMS, &[("count old votes too", "true")]),
        Line::VotesNeeded => (VOTERS, &[("half is enough", "voters / 2"), ("all must agree", "voters")]),
        Line::ObeysLeader => (TERMS, &[("obey old leaders too", "true")]),
        Line::ContinuesLog => (
            "has_previous is true if the log reaches the entry before the new ones. entries is the number of new ones.",
            &[
                ("ignore the terms", "has_previous"),
                ("do not check heartbeats", "entries == 0 || has_previous && their_term == our_term"),
            ],
        ),
        Line::DropsTail => (
            "conflicts is true if an entry of the message has another term than the log has at its index.",
            &[("always drop it", "true"), ("never drop it", "false")],
        ),
        Line::FollowerCommit => (
            "last_new_index is where the message ends, and our_index where this node's log ends.",
            &[("as far as the leader", "leader_commit"), ("all that has arrived", "last_new_index")],
        ),
        Line::MayReply => (
            "is_flushed is true if all that the reply promises is on the disk.",
            &[("do not wait for the disk", "true")],
        ),
        Line::KeepsLog => (
            "has_last_entry is true if the log has the snapshot's last entry, with the same term.",
            &[("always drop it", "false"), ("always keep it", "true")],
        ),
        Line::EntriesToSend => {
            ("lacking is the number of entries that were not sent to this follower yet.", &[("one at a time", "1")])
        }
        Line::CountsReply => (REPLY_TERMS, &[("count old replies too", "true")]),
        Line::MatchIndex => (
            "known is the old value, confirmed the index in the reply, and our_index the end of the leader's log.",
            &[("assume the whole log", "our_index"), ("believe the latest reply", "confirmed")],
        ),
        Line::RetryIndex => (
            "refused is the index at which the logs differ. hint is where the follower wants the next try to begin.",
            &[("go back one entry", "refused"), ("begin at the first entry", "1")],
        ),
        Line::CopiesNeeded => {
            (VOTERS, &[("one is enough", "1"), ("half is enough", "voters / 2"), ("all must have it", "voters")])
        }
        Line::MayCommit => (
            "entry_term is the term of the newest entry with enough copies, and our_term that of the leader.",
            &[("count in any term", "true"), ("look at the oldest entry", "oldest_term == our_term")],
        ),
        _ => ("", &[]),
    };
    Help { arguments, prepared }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::draft::Draft;

    #[test]
    fn each_line_has_help_and_each_prepared_change_is_an_edit_of_it() {
        for &line in Line::ALL {
            let Help { arguments, prepared } = help(line);
            let is_named = |(name, _): &(&str, _)| arguments.contains(name);
            assert!(line == Line::IsUpToDate || line.arguments().iter().any(is_named));
            assert!(!prepared.is_empty(), "{line:?}");
            for (_, body) in prepared {
                let mut draft = Draft::default();
                draft.set(line, (*body).to_owned());
                let edits = draft.edits().unwrap();
                assert_eq!(trace::edits::text(&edits.all()[0]), format!("{} = {body}", line.name()));
            }
        }
    }
}
