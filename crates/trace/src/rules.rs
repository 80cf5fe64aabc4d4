//! The rules of Raft in plain words, for runs in which some of them are switched off.

use raft_core::{Rule, Rules};

/// The subject of the fault that lasts while a person has rules switched off.
pub const FAULT: &str = "rules";

/// Returns what a rule tells a node to do, in a few words.
pub fn title(rule: Rule) -> &'static str {
    match rule {
        Rule::VoteOnce => "vote once in a term",
        Rule::VoteKeptInTerm => "keep the vote for the whole term",
        Rule::LeaderKeepsItsVote => "give no vote while leading",
        Rule::PersistVote => "store the vote on disk",
        Rule::CompareLogsBeforeVoting => "compare logs before voting",
        Rule::CompareTermBeforeLength => "compare terms before lengths",
        Rule::FullMajority => "require more than half",
        Rule::NewerTermStepsDown => "step down for a newer term",
        Rule::RefuseStaleAppend => "refuse a leader of an old term",
        Rule::CheckPreviousEntry => "check the previous entry",
        Rule::CheckPreviousEntryOfHeartbeats => "check heartbeats too",
        Rule::TruncateOnlyOnConflict => "drop entries only on a conflict",
        Rule::DropTailOnConflict => "drop everything after a conflict",
        Rule::AcknowledgeOnlyWhatMatched => "acknowledge only what matched",
        Rule::MatchIndexNeverFalls => "never lower a match index",
        Rule::CommitOwnTermOnly => "count copies only in the current term",
        Rule::CommitBoundedByMatch => "commit only what matched",
        Rule::IgnoreOldSnapshot => "ignore an old snapshot",
        Rule::DropLogBehindSnapshot => "drop a log that contradicts a snapshot",
        Rule::NoOpOnElection => "start a term with a no-op",
        Rule::WaitForFsync => "wait for the flush",
        Rule::IgnoreLateFsync => "ignore an outdated flush",
        Rule::ConfirmLeadershipBeforeRead => "ask a majority before a read",
        Rule::OnlyAcceptanceConfirms => "count no refusal as a confirmation",
        Rule::CommitBeforeRead => "commit before the first read",
        Rule::ApplyBeforeRead => "apply before a read",
        Rule::OwnReadTokens => "number the rounds of reads",
        Rule::DeduplicateInMachine => "apply a repeated write once",
        Rule::SessionCarriesNonce => "give each session a random number",
        Rule::SessionsInSnapshot => "keep sessions in snapshots",
        Rule::HardStateInOneRecord => "write term and vote together",
        Rule::RewriteAfterFailedFlush => "write again after a failed flush",
        Rule::BelieveOnlyPlausibleCounts => "check how much the disk wrote",
        Rule::RefuseOtherEpoch => "refuse another epoch",
        Rule::RefuseDamagedLog => "refuse a damaged log",
    }
}

/// Returns the titles of rules, each in quotation marks.
pub fn titles(rules: &[Rule]) -> String {
    let quoted: Vec<String> = rules.iter().map(|rule| format!("“{}”", title(*rule))).collect();
    quoted.join(", ")
}

/// Returns the label of a run without these rules; `None` if there are none.
pub fn label(off: &[Rule]) -> Option<String> {
    (!off.is_empty()).then(|| format!("ablated: without {}", titles(off)))
}

/// Describes a change to these rules.
pub(crate) fn describe(rules: &Rules) -> String {
    match rules.ablated().as_slice() {
        [] => "follow all rules".to_owned(),
        off => format!("run without {}", titles(off)),
    }
}
