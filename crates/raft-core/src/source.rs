//! Where each rule, event and message comes from.
//!
//! Everything cites the first text that states it: the paper, then the dissertation, then its errata. A mechanism that none of them
//! describes is FTQueue's, even if one of them names the problem that it solves.

use std::fmt::{self, Display, Formatter};

use serde::{Deserialize, Serialize};

/// The text that a [`Source`] belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Origin {
    /// Ongaro and Ousterhout, *In Search of an Understandable Consensus Algorithm* (extended version).
    Paper,
    /// Ongaro, *Consensus: Bridging Theory and Practice*.
    Dissertation,
    /// The errata in the README of the dissertation's repository.
    Errata,
    /// None of these texts: FTQueue has added it.
    FtQueue,
}

macro_rules! sources {
    ($( $(#[doc = $doc:literal])+ $variant:ident, $origin:ident, $place:literal; )+) => {
        /// The place that states a rule. It is displayed as a citation, such as `Raft §5.2` or `added by FTQueue`.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
        #[non_exhaustive]
        pub enum Source { $( $(#[doc = $doc])+ $variant, )+ }

        impl Source {
            /// Returns the text that has this place.
            pub fn origin(self) -> Origin {
                match self { $( Source::$variant => Origin::$origin, )+ }
            }

            /// Returns the place as tables and JSON name it: `§5.2`, `dissertation 9.6`, or `not in the paper` for an addition of FTQueue.
            pub fn place(self) -> &'static str {
                match self { $( Source::$variant => $place, )+ }
            }
        }
    };
}

sources! {
    /// Terms, and what a higher one does.
    Terms, Paper, "§5.1";
    /// The rule of all servers about a higher term.
    HigherTerm, Paper, "§5.1, figure 2";
    /// Leader election.
    Elections, Paper, "§5.2";
    /// The rules of candidates, and their call.
    RequestVote, Paper, "§5.2, figure 2";
    /// The changes between follower, candidate and leader.
    Roles, Paper, "§5.2, figure 4";
    /// The conditions of a vote.
    Votes, Paper, "§5.2, §5.4.1";
    /// Log replication.
    Replication, Paper, "§5.3";
    /// The rules of leaders, and their call.
    AppendEntries, Paper, "§5.3, figure 2";
    /// The repair of logs that differ.
    Repair, Paper, "§5.3, figure 7";
    /// The conditions of a commit.
    Commits, Paper, "§5.3, §5.4.2";
    /// Why a leader has the entries that earlier terms committed.
    Safety, Paper, "§5.4";
    /// The comparison of logs in an election.
    ElectionRestriction, Paper, "§5.4.1";
    /// Commits by counting, only in the leader's term.
    OwnTerm, Paper, "§5.4.2";
    /// How a majority can lose an entry of an earlier term.
    EarlierTerms, Paper, "§5.4.2, figure 8";
    /// What availability demands of timeouts.
    Timing, Paper, "§5.6";
    /// Joint consensus, new members that catch up, and removed ones.
    Members, Paper, "§6";
    /// The entries of a change of the members.
    Configurations, Paper, "§6, figure 11";
    /// Log compaction.
    Compaction, Paper, "§7";
    /// What a snapshot replaces.
    Snapshots, Paper, "§7, figure 12";
    /// The call that sends a snapshot.
    InstallSnapshot, Paper, "§7, figure 13";
    /// The clients' numbers as a part of the machine's state.
    SnapshotSessions, Paper, "§7, §8";
    /// Redirects, repeated commands and reads.
    Clients, Paper, "§8";
    /// The state and the rules on one page.
    Summary, Paper, "figure 2";
    /// The five safety properties.
    Properties, Paper, "figure 3";
    /// The transfer of leadership.
    Transfer, Dissertation, "dissertation 3.10";
    /// The safety of changes of the members.
    MemberSafety, Dissertation, "dissertation 4.1";
    /// A leader that hears no majority.
    CheckQuorum, Dissertation, "dissertation 6.2";
    /// The steps of a read.
    Reads, Dissertation, "dissertation 6.4";
    /// The pre-vote.
    PreVote, Dissertation, "dissertation 9.6";
    /// The formal specification.
    Specification, Dissertation, "dissertation B.2";
    /// The correction of changes of the members.
    Errata, Errata, "errata of the dissertation";
    /// An addition of FTQueue.
    FtQueue, FtQueue, "not in the paper";
}

impl Display for Source {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self.origin() {
            Origin::Paper => write!(f, "Raft {}", self.place()),
            Origin::Dissertation | Origin::Errata => f.write_str(self.place()),
            Origin::FtQueue => f.write_str("added by FTQueue"),
        }
    }
}
