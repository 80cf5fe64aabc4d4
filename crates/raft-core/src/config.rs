//! The configuration of a node: members, timing, rules; and the limits of the core.

use serde::{Deserialize, Serialize};

use crate::{NodeId, Timing};

/// Most members of a cluster. More would only be slower, because each commit waits for a majority, and the leader sends every
/// entry to all members. The numbers up to 99 have two digits.
pub const MEMBERS_MAX: usize = 99;
/// Most bytes of commands in one AppendEntries. A single command may be larger; it is then sent alone.
pub const APPEND_BYTES_MAX: usize = 64 * 1024;
/// Most entries in one AppendEntries.
pub const APPEND_ENTRIES_MAX: usize = 1024;
/// Most bytes of commands that the leader sends to one follower ahead of its acknowledgements.
pub const INFLIGHT_BYTES_MAX: usize = 256 * 1024;
/// Most AppendEntries with entries that the leader sends to one follower ahead of its acknowledgements.
pub const INFLIGHT_APPENDS_MAX: usize = 64;
/// Most committed entries that a node applies in one step. It applies the rest in the next steps.
pub const APPLY_ENTRIES_MAX: usize = 1024;
/// Default of [`Config::compact_after`].
pub const COMPACT_AFTER_ENTRIES: u64 = 4096;
/// Most bytes of a snapshot in one InstallSnapshot.
pub const SNAPSHOT_PART_BYTES_MAX: usize = 64 * 1024;
/// Most parts of a snapshot that the leader sends to one follower ahead of its acknowledgements.
pub const SNAPSHOT_PARTS_INFLIGHT_MAX: usize = 8;
/// Factor by which a leader's log may exceed its usual length while a follower receives a snapshot. The follower then finds
/// the entries after the snapshot in the log.
pub const KEPT_FOR_TRANSFER: u64 = 8;
/// Most entries that a leader retains for such a follower.
pub const KEPT_FOR_TRANSFER_ENTRIES_MAX: u64 = 256 * 1024;
/// Most bytes of a snapshot. Limit the machine so that it never needs more: a node with a larger state takes no snapshots,
/// and its log grows.
pub const SNAPSHOT_BYTES_MAX: usize = 64 * 1024 * 1024;
/// Most proposals and reads of its clients that a leader works on at once. It answers [`crate::Outcome::Busy`] to further ones.
pub const PENDING_REQUESTS_MAX: usize = 4096;

/// The configuration of a node, which [`crate::Raft::boot`] checks.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Config {
    /// This node.
    pub id: NodeId,
    /// All members including this node, in ascending order: 1 to [`MEMBERS_MAX`].
    pub members: Vec<NodeId>,
    /// The election timeouts and the heartbeat interval.
    pub timing: Timing,
    /// Seed of the node's random numbers. Use a new one at every boot.
    pub seed: u64,
    /// The rules of Raft that this node follows.
    pub rules: Rules,
    /// Number of applied entries after which the node takes a snapshot; 0 counts as 1. The snapshot replaces these entries when
    /// the same number once more is applied, so a follower that is slightly behind still finds its next entry in the log. If the
    /// number is too small, the node spends its time on snapshots, and followers often need one. If it is too large, the log
    /// takes more memory, and a restart takes longer.
    pub compact_after: u64,
}

impl Config {
    /// Returns the number of members that form a majority.
    pub fn majority(&self) -> usize {
        self.members.len() / 2 + 1
    }
}

/// A revision of the core's behaviour. All revisions are safe and work together, but they can send other messages for the same inputs. A
/// recorded run must therefore be replayed with the revision that recorded it. A node that boots or is deserialized has the latest.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Revision {
    /// The behaviour of release e68f273.
    First,
    /// A follower that has acknowledged all entries of a snapshot receives only its first part, until it confirms that it needs the rest.
    #[default]
    OnePartFirst,
}

macro_rules! rules {
    ($( $(#[doc = $doc:literal])+ $field:ident, $variant:ident, $paper:literal; )+) => {
        /// The rules of Raft. Each can be switched off to show what it is for; by default all are on. A run without one of
        /// them is *ablated*, and must be labelled as such wherever it is shown.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
        pub struct Rules { $( $(#[doc = $doc])+ pub $field: bool, )+ }

        /// One rule of [`Rules`].
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
        pub enum Rule { $( $(#[doc = $doc])+ $variant, )+ }

        impl Rule {
            /// All rules, in the order of the paper.
            pub const ALL: &'static [Rule] = &[ $( Rule::$variant, )+ ];

            /// Returns the name of the rule in commands and files.
            pub fn name(self) -> &'static str {
                match self { $( Rule::$variant => stringify!($field), )+ }
            }

            /// Returns the section or figure of the paper that states the rule.
            pub fn paper(self) -> &'static str {
                match self { $( Rule::$variant => $paper, )+ }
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

            /// Returns the rules that are switched off.
            pub fn ablated(&self) -> Vec<Rule> {
                let mut off = Vec::new();
                $( if !self.$field { off.push(Rule::$variant); } )+
                off
            }
        }
    };
}

rules! {
    /// A node votes once in each term.
    vote_once, VoteOnce, "§5.2";
    /// A node forgets its vote only when its term increases.
    vote_kept_in_term, VoteKeptInTerm, "§5.2";
    /// A leader has voted for itself, and refuses its vote to others in its term.
    leader_keeps_its_vote, LeaderKeepsItsVote, "§5.2";
    /// A node stores its vote on disk, not only its term.
    persist_vote, PersistVote, "§5.2, figure 2";
    /// A node votes only for a candidate whose log is at least as up to date as its own.
    compare_logs_before_voting, CompareLogsBeforeVoting, "§5.4.1";
    /// A voter compares the last terms of the logs first, and their lengths only if these terms are equal.
    compare_term_before_length, CompareTermBeforeLength, "§5.4.1";
    /// A majority is more than half of the members.
    full_majority, FullMajority, "§5.2";
    /// A node that receives a message of a higher term becomes a follower in that term.
    newer_term_steps_down, NewerTermStepsDown, "§5.1";
    /// A follower refuses an append of an older term.
    refuse_stale_append, RefuseStaleAppend, "§5.1";
    /// A follower accepts an append only if its log has the previous entry. This includes heartbeats.
    check_previous_entry, CheckPreviousEntry, "§5.3";
    /// A follower checks the previous entry of heartbeats, too.
    check_previous_entry_of_heartbeats, CheckPreviousEntryOfHeartbeats, "§5.3";
    /// A follower drops entries only if they conflict with the leader's.
    truncate_only_on_conflict, TruncateOnlyOnConflict, "§5.3";
    /// On a conflict, a follower drops the conflicting entry and all entries after it.
    drop_tail_on_conflict, DropTailOnConflict, "§5.3";
    /// A follower acknowledges its log up to the last entry of the append, not up to the end of its own log.
    acknowledge_only_what_matched, AcknowledgeOnlyWhatMatched, "§5.3";
    /// A leader never lowers the match index of a follower.
    match_index_never_falls, MatchIndexNeverFalls, "§5.3";
    /// A leader commits only entries of its own term by counting copies.
    commit_own_term_only, CommitOwnTermOnly, "§5.4.2";
    /// A follower raises its commit index at most to the last entry of the append.
    commit_bounded_by_match, CommitBoundedByMatch, "§5.3, figure 2";
    /// A follower ignores a snapshot whose entries are already committed in its log.
    ignore_old_snapshot, IgnoreOldSnapshot, "§7";
    /// A snapshot replaces the whole log of a follower that does not have the snapshot's last entry.
    drop_log_behind_snapshot, DropLogBehindSnapshot, "§7";
    /// A leader starts its term with a no-op entry.
    no_op_on_election, NoOpOnElection, "§8";
    /// A node sends no message before the writes that it depends on are durable.
    wait_for_fsync, WaitForFsync, "figure 2";
    /// A write that finishes after its entries were overwritten does not make them durable.
    ignore_late_fsync, IgnoreLateFsync, "figure 2";
    /// A read waits until a majority confirms the leader, in a round that starts after the read arrived.
    confirm_leadership_before_read, ConfirmLeadershipBeforeRead, "§8";
    /// A reply confirms a leader only if it accepts a message of the leader's current term. A refusal because of an older term
    /// confirms nothing.
    only_acceptance_confirms, OnlyAcceptanceConfirms, "§8";
    /// A new leader answers no read before it has committed an entry of its own term.
    commit_before_read, CommitBeforeRead, "§8";
    /// A read waits until the machine has applied all entries that were committed when the read arrived.
    apply_before_read, ApplyBeforeRead, "§8";
    /// A read waits for a round that the leader numbered, not for a token that its client chose.
    own_read_tokens, OwnReadTokens, "§8";
    /// Every copy of the machine recognizes a write that a client sends again. The host implements this rule.
    deduplicate_in_machine, DeduplicateInMachine, "§8";
    /// A session's id contains a random number of its client, not only its index in the log, because a rollback assigns indexes
    /// again. The host implements this rule.
    session_carries_nonce, SessionCarriesNonce, "§8";
    /// A snapshot contains the clients' sessions. The host implements this rule.
    sessions_in_snapshot, SessionsInSnapshot, "§7, §8";
    /// A node writes its term and its vote in one record. The host implements this rule.
    hard_state_in_one_record, HardStateInOneRecord, "figure 2";
    /// After a restart, a node writes all data again that no record confirms as flushed, because an earlier flush of it may have
    /// failed. The host implements this rule.
    rewrite_after_failed_flush, RewriteAfterFailedFlush, "figure 2";
    /// A node trusts the number of written bytes that its disk reports only if the number is possible and the file has grown by
    /// it. The host implements this rule.
    believe_only_plausible_counts, BelieveOnlyPlausibleCounts, "figure 2";
    /// A node refuses logs and messages of another epoch, because they belong to another history of the cluster. The host
    /// implements this rule.
    refuse_other_epoch, RefuseOtherEpoch, "figure 2";
    /// A node that finds damage in acknowledged data refuses to start. The host implements this rule.
    refuse_damaged_log, RefuseDamagedLog, "figure 2";
}
