//! The heart of Raft: twenty small decisions, the *lines*. **Begin to read here.**
//!
//! The rest of the core carries messages and writes to these functions, and acts on their results. A simulated run can replace the
//! body of each by an [`Edit`](crate::Edit). So the caller keeps the guards: for example, it never commits beyond the end of its log.
//!
//! `our` is the node that decides, and `their` the sender of the message.

crate::line::lines! {
    // Terms and elections

    /// When do I stand?
    /// After so many milliseconds without a leader. They are random, so that one node usually stands before the others.
    #[line(ElectionTimeout, Elections)]
    fn election_timeout(drawn: u64, shortest: u64, longest: u64) -> u64 { drawn }

    /// Do I step down?
    /// The votes of a candidate or leader were for its own term, and give it no right in a later one.
    #[line(StepsDown, HigherTerm)]
    fn steps_down(their_term: u64, our_term: u64) -> bool { their_term > our_term }

    /// Do I forget my vote?
    /// A vote belongs to one term, so only a new term frees it.
    #[line(ForgetsVote, Elections)]
    fn forgets_vote(their_term: u64, our_term: u64) -> bool { their_term > our_term }

    /// Is my vote free?
    /// One vote in each term. The same candidate may ask again, because the reply can be lost.
    #[line(IsVoteFree, Elections)]
    fn is_vote_free(has_voted: bool, voted_for_them: bool) -> bool { !has_voted || voted_for_them }

    /// Is the candidate's log new enough?
    /// The later last term wins, and only then the longer log: an old leader can have many entries, of which none is committed.
    #[line(IsUpToDate, ElectionRestriction)]
    fn is_up_to_date(their_term: u64, their_index: u64, our_term: u64, our_index: u64) -> bool {
        their_term > our_term || their_term == our_term && their_index >= our_index
    }

    /// Does a request for my vote restart my timer?
    /// A refused one does not. Otherwise a candidate with an old log could keep all better ones from standing.
    #[line(RestartsTimer, Summary)]
    fn restarts_timer(granted: bool) -> bool { granted }

    /// Does this vote count?
    /// Only in its own term. In a later one, the voter may have chosen another candidate.
    #[line(CountsVote, Terms)]
    fn counts_vote(reply_term: u64, our_term: u64) -> bool { reply_term == our_term }

    /// How many votes win?
    /// More than half of all voters, running or not. So any two winners share a voter.
    #[line(VotesNeeded, Elections)]
    fn votes_needed(voters: u64) -> u64 { voters / 2 + 1 }

    // The log of a follower

    /// Do I obey this leader?
    /// Not one of an older term: a newer leader may have committed other entries since.
    #[line(ObeysLeader, Terms)]
    fn obeys_leader(their_term: u64, our_term: u64) -> bool { their_term >= our_term }

    /// Do these entries continue my log?
    /// The terms are those of the entry before them. That entry has passed the same check, so the logs are equal up to there.
    #[line(ContinuesLog, Replication)]
    fn continues_log(has_previous: bool, their_term: u64, our_term: u64, entries: u64) -> bool {
        has_previous && their_term == our_term
    }

    /// Do I drop the rest of my log?
    /// Only after a conflict. An old append must not cut off entries that the node has acknowledged since.
    #[line(DropsTail, Replication)]
    fn drops_tail(conflicts: bool) -> bool { conflicts }

    /// How far do I commit as a follower?
    /// Only as far as the logs are known to be equal. Beyond that, the node may have other entries at the same indexes.
    #[line(FollowerCommit, AppendEntries)]
    fn follower_commit(leader_commit: u64, last_new_index: u64, our_index: u64) -> u64 {
        leader_commit.min(last_new_index)
    }

    /// May my reply leave?
    /// A reply is a promise, and must survive a crash.
    #[line(MayReply, Summary)]
    fn may_reply(is_flushed: bool) -> bool { is_flushed }

    /// Do I keep my log when a snapshot arrives?
    /// If it has the snapshot's last entry. The node may have acknowledged the later ones.
    #[line(KeepsLog, InstallSnapshot)]
    fn keeps_log(has_last_entry: bool) -> bool { has_last_entry }

    // The leader

    /// How many entries do I send at once?
    /// All that the follower lacks, as far as they fit into a message.
    #[line(EntriesToSend, AppendEntries)]
    fn entries_to_send(lacking: u64) -> u64 { lacking }

    /// Does this reply count?
    /// One of an older term is about a log that may have been overwritten since.
    #[line(CountsReply, Terms)]
    fn counts_reply(reply_term: u64, our_term: u64) -> bool { reply_term == our_term }

    /// How much does this follower have?
    /// What it has confirmed. Replies overtake each other, and an old one must not lower the index.
    #[line(MatchIndex, AppendEntries)]
    fn match_index(known: u64, confirmed: u64, our_index: u64) -> u64 { known.max(confirmed) }

    /// From which entry do I retry?
    /// The follower lacks the refused entry. Its hint skips a whole term, instead of one entry with each round trip.
    #[line(RetryIndex, Replication)]
    fn retry_index(refused: u64, hint: u64) -> u64 { hint }

    /// How many copies commit an entry, or confirm a read?
    /// So many that every winner of a later election has the vote of one of these nodes.
    #[line(CopiesNeeded, Replication)]
    fn copies_needed(voters: u64) -> u64 { voters / 2 + 1 }

    /// May I count the copies of this entry?
    /// Only in my own term: figure 8 loses an older entry that a majority has. The oldest term is that of the first uncommitted entry.
    #[line(MayCommit, OwnTerm)]
    fn may_commit(entry_term: u64, oldest_term: u64, our_term: u64) -> bool { entry_term == our_term }
}
