//! The switches for rules of Raft.

use serde::{Deserialize, Serialize};

use crate::Source;

macro_rules! rules {
    ($( $(#[doc = $doc:literal])+ $field:ident, $variant:ident, $source:ident; )+) => {
        /// The rules of Raft that can be switched off to show what they are for; by default all are on. A run without one of
        /// them is *ablated*, and must be labelled as such wherever it is shown.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub struct Rules { $( $(#[doc = $doc])+ pub $field: bool, )+ }

        /// One rule of [`Rules`].
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
        pub enum Rule { $( $(#[doc = $doc])+ $variant, )+ }

        impl Rule {
            /// All rules: those of the paper in its order, then those of the extensions.
            pub const ALL: &'static [Rule] = &[ $( Rule::$variant, )+ ];

            /// Returns the name of the rule in commands and files.
            pub fn name(self) -> &'static str {
                match self { $( Rule::$variant => stringify!($field), )+ }
            }

            /// Returns what the rule demands.
            pub fn meaning(self) -> &'static str {
                match self { $( Rule::$variant => concat!($($doc),+), )+ }.trim_start()
            }

            /// Returns the place that states the rule.
            pub fn source(self) -> Source {
                match self { $( Rule::$variant => Source::$source, )+ }
            }

            /// Returns the [`Source::place`] of the rule.
            pub fn paper(self) -> &'static str {
                self.source().place()
            }
        }

        impl Default for Rules {
            fn default() -> Rules { Rules { $( $field: true, )+ } }
        }

        impl Rules {
            /// Returns all rules except one.
            pub fn without(rule: Rule) -> Rules {
                Rules::default().with(rule, false)
            }

            /// Returns these rules with one of them switched on or off.
            #[must_use]
            pub fn with(mut self, rule: Rule, is_on: bool) -> Rules {
                match rule { $( Rule::$variant => self.$field = is_on, )+ }
                self
            }

            /// Reports whether a rule is on.
            pub fn has(&self, rule: Rule) -> bool {
                match rule { $( Rule::$variant => self.$field, )+ }
            }

            /// Returns the rules that are switched off.
            pub fn ablated(&self) -> Vec<Rule> {
                Rule::ALL.iter().copied().filter(|rule| !self.has(*rule)).collect()
            }
        }
    };
}

rules! {
    /// A node votes once in each term.
    vote_once, VoteOnce, Elections;
    /// A node forgets its vote only when its term increases.
    vote_kept_in_term, VoteKeptInTerm, Elections;
    /// A leader has voted for itself, and refuses its vote to others in its term.
    leader_keeps_its_vote, LeaderKeepsItsVote, Elections;
    /// A node stores its vote on disk, not only its term.
    persist_vote, PersistVote, RequestVote;
    /// A node votes only for a candidate whose log is at least as up to date as its own.
    compare_logs_before_voting, CompareLogsBeforeVoting, ElectionRestriction;
    /// A voter compares the last terms of the logs first, and their lengths only if these terms are equal.
    compare_term_before_length, CompareTermBeforeLength, ElectionRestriction;
    /// A majority is more than half of the members.
    full_majority, FullMajority, Elections;
    /// A node that receives a message of a higher term becomes a follower in that term.
    newer_term_steps_down, NewerTermStepsDown, Terms;
    /// A follower refuses an append of an older term.
    refuse_stale_append, RefuseStaleAppend, Terms;
    /// A follower accepts an append only if its log has the previous entry. This includes heartbeats.
    check_previous_entry, CheckPreviousEntry, Replication;
    /// A follower checks the previous entry of heartbeats, too.
    check_previous_entry_of_heartbeats, CheckPreviousEntryOfHeartbeats, Replication;
    /// A follower drops entries only if they conflict with the leader's.
    truncate_only_on_conflict, TruncateOnlyOnConflict, Replication;
    /// On a conflict, a follower drops the conflicting entry and all entries after it.
    drop_tail_on_conflict, DropTailOnConflict, Replication;
    /// A follower acknowledges its log up to the last entry of the append, not up to the end of its own log.
    acknowledge_only_what_matched, AcknowledgeOnlyWhatMatched, Replication;
    /// A leader never lowers the match index of a follower.
    match_index_never_falls, MatchIndexNeverFalls, Summary;
    /// A leader commits only entries of its own term by counting copies.
    commit_own_term_only, CommitOwnTermOnly, OwnTerm;
    /// A follower raises its commit index at most to the last entry of the append.
    commit_bounded_by_match, CommitBoundedByMatch, AppendEntries;
    /// A follower ignores a snapshot whose entries are already committed in its log.
    ignore_old_snapshot, IgnoreOldSnapshot, Compaction;
    /// A snapshot replaces the whole log of a follower that does not have the snapshot's last entry.
    drop_log_behind_snapshot, DropLogBehindSnapshot, Compaction;
    /// A leader starts its term with a no-op entry.
    no_op_on_election, NoOpOnElection, Clients;
    /// A node sends no message before the writes that it depends on are durable.
    wait_for_fsync, WaitForFsync, Summary;
    /// A write that finishes after its entries were overwritten does not make them durable.
    ignore_late_fsync, IgnoreLateFsync, FtQueue;
    /// A read waits until a majority confirms the leader, in a round that starts after the read arrived.
    confirm_leadership_before_read, ConfirmLeadershipBeforeRead, Clients;
    /// A reply confirms a leader only if it accepts a message of the leader's current term. A refusal because of an older term
    /// confirms nothing.
    only_acceptance_confirms, OnlyAcceptanceConfirms, Reads;
    /// A new leader answers no read before it has committed an entry of its own term.
    commit_before_read, CommitBeforeRead, Clients;
    /// A read waits until the machine has applied all entries that were committed when the read arrived.
    apply_before_read, ApplyBeforeRead, Reads;
    /// A read waits for a round that the leader numbered, not for a token that its client chose.
    own_read_tokens, OwnReadTokens, FtQueue;
    /// Every copy of the machine recognizes a write that a client sends again. The host implements this rule.
    deduplicate_in_machine, DeduplicateInMachine, Clients;
    /// A session's id contains a random number of its client, not only its index in the log, because a rollback assigns indexes
    /// again. The host implements this rule.
    session_carries_nonce, SessionCarriesNonce, FtQueue;
    /// A snapshot contains the clients' sessions. The host implements this rule.
    sessions_in_snapshot, SessionsInSnapshot, SnapshotSessions;
    /// A node writes its term and its vote in one record. The host implements this rule.
    hard_state_in_one_record, HardStateInOneRecord, FtQueue;
    /// After a restart, a node writes all data again that no record confirms as flushed, because an earlier flush of it may have
    /// failed. The host implements this rule.
    rewrite_after_failed_flush, RewriteAfterFailedFlush, FtQueue;
    /// A node trusts the number of written bytes that its disk reports only if the number is possible and the file has grown by
    /// it. The host implements this rule.
    believe_only_plausible_counts, BelieveOnlyPlausibleCounts, FtQueue;
    /// A node refuses logs and messages of another epoch, because they belong to another history of the cluster. The host
    /// implements this rule.
    refuse_other_epoch, RefuseOtherEpoch, FtQueue;
    /// A node that finds damage in acknowledged data refuses to start. The host implements this rule.
    refuse_damaged_log, RefuseDamagedLog, FtQueue;
    /// A pre-vote changes the term of no node.
    pre_vote_keeps_term, PreVoteKeepsTerm, PreVote;
    /// A node that has heard its leader within the shortest election timeout gives no pre-vote, and with check-quorum no vote.
    no_vote_while_led, NoVoteWhileLed, Members;
    /// A leader gives up a transfer of its leadership after an election timeout.
    transfer_has_deadline, TransferHasDeadline, Transfer;
    /// In a joint configuration, a commit needs a majority of the new voters too.
    commit_by_both_majorities, CommitByBothMajorities, Members;
    /// In a joint configuration, an election needs a majority of the new voters too.
    elect_by_both_majorities, ElectByBothMajorities, Members;
    /// A leader starts no change of the members while its last configuration is joint or not committed.
    one_change_at_a_time, OneChangeAtATime, MemberSafety;
    /// A leader appends a configuration only after it has committed an entry of its own term.
    commit_before_change, CommitBeforeChange, Errata;
    /// A learner counts neither in elections nor in commits.
    learners_do_not_count, LearnersDoNotCount, Members;
    /// A new member becomes a voter only after it has caught up as a learner.
    catch_up_before_voting, CatchUpBeforeVoting, Members;
    /// A node uses a configuration as soon as it is in its log, committed or not.
    configuration_at_append, ConfigurationAtAppend, Members;
    /// A node that drops a configuration from its log returns to the previous one.
    configuration_follows_truncation, ConfigurationFollowsTruncation, MemberSafety;
    /// A snapshot contains the configuration.
    configuration_in_snapshot, ConfigurationInSnapshot, Compaction;
    /// A candidate counts no vote of a node that was removed.
    removed_nodes_do_not_count, RemovedNodesDoNotCount, Members;
    /// A leader that is not a voter of the new configuration steps down when this configuration is committed.
    removed_leader_steps_down, RemovedLeaderStepsDown, Members;
    /// A leader refuses a change that leaves no voter.
    keep_last_voter, KeepLastVoter, FtQueue;
    /// A node that has lost its disk counts only when it has caught up.
    catch_up_after_wipe, CatchUpAfterWipe, FtQueue;
}
