//! The rules of Raft in plain words, for runs in which some of them are switched off.

use raft_core::{Feature, Features, Rule, Rules};

/// The subject of the fault that lasts while a person has rules switched off.
pub const FAULT: &str = "rules";

/// Returns the heading of a run that lacks a rule.
pub fn heading_without(rule: Rule) -> String {
    format!("Without the rule “{}”", title(rule))
}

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
        Rule::PreVoteKeepsTerm => "keep the term in a pre-vote",
        Rule::NoVoteWhileLed => "give no vote while a leader is heard",
        Rule::TransferHasDeadline => "give up a transfer at its deadline",
        Rule::CommitByBothMajorities => "commit by the old and the new majority",
        Rule::ElectByBothMajorities => "elect by the old and the new majority",
        Rule::OneChangeAtATime => "make one change at a time",
        Rule::CommitBeforeChange => "commit before the first change",
        Rule::LearnersDoNotCount => "count no learner",
        Rule::CatchUpBeforeVoting => "let a new member catch up first",
        Rule::ConfigurationAtAppend => "use a configuration when it is appended",
        Rule::ConfigurationFollowsTruncation => "drop a configuration with its entry",
        Rule::ConfigurationInSnapshot => "keep the configuration in snapshots",
        Rule::RemovedNodesDoNotCount => "count no vote of a removed node",
        Rule::RemovedLeaderStepsDown => "step down when removed",
        Rule::KeepLastVoter => "keep the last voter",
        Rule::CatchUpAfterWipe => "catch up after a lost disk",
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

/// Returns the name of a feature for people.
pub fn feature_title(feature: Feature) -> &'static str {
    match feature {
        Feature::PreVote => "pre-vote",
        Feature::CheckQuorum => "check-quorum",
        Feature::StretchTimeouts => "stretch timeouts",
        Feature::LeaveStalledDisk => "leave a stalled disk",
        Feature::ChangeMembers => "change members",
        Feature::RejoinAsLearner => "rejoin as a learner",
        Feature::QuietCommit => "quiet commit",
    }
}

/// Describes a change to these features.
pub(crate) fn describe_features(features: Features) -> String {
    let off = Feature::ALL.iter().filter(|feature| !features.has(**feature));
    let off: Vec<String> = off.map(|feature| format!("“{}”", feature_title(*feature))).collect();
    if off.is_empty() { "use all extensions".to_owned() } else { format!("run without {}", off.join(", ")) }
}
