//! Chooses who decides a line: an edit, a rule that is switched off, or Raft.

use crate::decisions::Decides;
use crate::{Edits, Line, Rules};

/// A decision in which an edit has given another result than Raft.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Difference {
    /// The edited line.
    pub line: Line,
    /// The values of its arguments.
    pub arguments: Vec<u64>,
}

/// The lines of a node.
#[derive(Debug, Default)]
pub(crate) struct Decider {
    /// A bit for each line that an edit or a switch changes.
    changed: u32,
    rules: Rules,
    pub(crate) edits: Edits,
    pub(crate) first_difference: Option<Difference>,
}

impl Decider {
    pub(crate) fn new(rules: Rules, edits: Edits) -> Decider {
        let is_switched = |line: Line| without_rule(&rules, line, &[0; 4]).is_some();
        let changed = Line::ALL
            .iter()
            .filter(|line| is_switched(**line) || edits.of(**line).is_some());
        Decider { changed: changed.map(|line| 1 << *line as u32).sum(), rules, edits, first_difference: None }
    }

    /// Returns the result of a line. An edit comes before a switch.
    pub(crate) fn decide(&self, line: Line, arguments: &[u64]) -> u64 {
        let edited = self.edits.of(line).map(|edit| edit.decide(arguments));
        edited
            .or_else(|| without_rule(&self.rules, line, arguments))
            .unwrap_or_else(|| line.decide(arguments))
    }
}

impl Decides for Decider {
    #[inline]
    fn is_changed(&self, line: Line) -> bool {
        self.changed & (1 << line as u32) != 0
    }

    /// Also remembers the first result of an edit that is not Raft's.
    #[cold]
    fn decide_changed(&mut self, line: Line, arguments: &[u64]) -> u64 {
        let result = self.decide(line, arguments);
        if self.first_difference.is_none() && self.edits.of(line).is_some() && result != line.decide(arguments) {
            self.first_difference = Some(Difference { line, arguments: arguments.to_vec() });
        }
        result
    }
}

/// Returns the result of a line, if a rule is off that changes it.
fn without_rule(rules: &Rules, line: Line, arguments: &[u64]) -> Option<u64> {
    const NO: u64 = 0;
    const YES: u64 = 1;
    Some(match (line, arguments) {
        (Line::StepsDown, _) if !rules.newer_term_steps_down => NO,
        (Line::IsVoteFree, _) if !rules.vote_once => YES,
        (Line::IsUpToDate, _) if !rules.compare_logs_before_voting => YES,
        (Line::IsUpToDate, [_, their_index, _, our_index]) if !rules.compare_term_before_length => {
            (their_index >= our_index).into()
        }
        (Line::VotesNeeded | Line::CopiesNeeded, [voters, ..]) if !rules.full_majority => (voters / 2).max(1),
        (Line::ObeysLeader, _) if !rules.refuse_stale_append => YES,
        (Line::ContinuesLog, _) if !rules.check_previous_entry => YES,
        (Line::ContinuesLog, [.., 0]) if !rules.check_previous_entry_of_heartbeats => YES,
        (Line::DropsTail, _) if !rules.drop_tail_on_conflict => NO,
        (Line::FollowerCommit, [leader_commit, ..]) if !rules.commit_bounded_by_match => *leader_commit,
        (Line::KeepsLog, _) if !rules.drop_log_behind_snapshot => YES,
        (Line::MatchIndex, [_, confirmed, ..]) if !rules.match_index_never_falls => *confirmed,
        (Line::MayCommit, _) if !rules.commit_own_term_only => YES,
        _ => return None,
    })
}
