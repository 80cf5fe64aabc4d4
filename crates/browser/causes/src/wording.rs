//! The sentence of each claim.

use std::fmt::{self, Display, Formatter};

use ftqueue::{Operation, QueueId};
use node::node_numbers;
use node::protocol::{MessageSummary, Reply};
use page_protocol::milliseconds;
use raft_core::{NodeId, Role};
use story::Headline;
use story::quorum::Tally;
use trace::{NonVoter, timer_ms};

use super::claim::{Claim, Link, Phase};

/// Returns the name that the story has for an operation. One on a further queue keeps the id of that queue.
pub(super) fn name(operation: &Operation) -> String {
    match operation.qid() {
        Some(QueueId(1)) => story::call_name(operation),
        _ => operation.short(),
    }
}

impl Display for Link {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let summary = self.message.map(|message| message.flight.summary);
        match (&self.claim, summary) {
            (Claim::Learned(node, index, leader), Some(MessageSummary::Heartbeat { .. })) => {
                write!(f, "A heartbeat of {leader} told {node} that entry {index} is committed.")
            }
            (Claim::TimerRestarted(node, leader, timeout), Some(MessageSummary::Heartbeat { .. })) => {
                write!(f, "A heartbeat of {leader} restarted the timer of {node}, with {} ms.", timer_ms(*timeout))
            }
            (Claim::Stood(node, term), Some(MessageSummary::TimeoutNow { .. })) => {
                write!(f, "The leader asked {node} to take over, so it started {term}.")
            }
            (claim, _) => claim.fmt(f),
        }
    }
}

impl Display for Claim {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            Claim::Crashed(node) => write!(f, "{node} crashed."),
            Claim::Started(node) => write!(f, "{node} started, as a follower that knows no leader."),
            Claim::Paused(node) => write!(f, "{node} was paused."),
            Claim::Resumed(node) => write!(f, "{node} was resumed."),
            Claim::LinkCut(from, to) => write!(f, "The link from {from} to {to} was cut."),
            Claim::Fault(text) => write!(f, "This fault was in effect: {text}"),
            Claim::Altered(alteration) => write!(f, "A person altered the run: {alteration}"),
            Claim::TimedOut(node, timeout) => {
                write!(f, "{node} heard no leader, and its election timer of {} ms ran out.", timer_ms(*timeout))
            }
            Claim::RanOut(node, timeout) => {
                write!(f, "The election timer of {node} ran out after {} ms.", timer_ms(*timeout))
            }
            Claim::TimerFired(node) => write!(f, "The election timer of {node} was ended by hand."),
            Claim::Called(operation) => write!(f, "A client called “{}”.", name(operation)),
            Claim::WasAsked(node, request) => write!(f, "{node} got this request: {request}"),
            Claim::NotRecorded(node) => write!(f, "The recording has no earlier step of {node} that explains this."),

            Claim::ReadFromDisk(node) => write!(f, "{node} found it on its disk when it started."),
            Claim::WonPreVote(node, term) => {
                write!(f, "{node} won the pre-vote, so it started {term}.")
            }
            Claim::Stood(node, term) => write!(f, "{node} started {term}, and voted for itself."),
            Claim::AskedForPreVotes(node) => write!(f, "{node} asked for pre-votes."),
            Claim::HandsOver(leader, to, reason) => write!(f, "{leader} began to hand over to {to}: {reason}"),
            Claim::Voted(node, candidate, term) => {
                write!(f, "{candidate} asked for the vote of {node} in {term}, and got it.")
            }
            Claim::SpentVote(node, leader, term) => write!(
                f,
                "{node} may have voted in {term} before it lost its disk, so it counts its vote as given to {leader}."
            ),
            Claim::Won(node, term, votes, _) if votes == &[*node] => write!(f, "{node} won {term} with its own vote."),
            Claim::Won(node, term, votes, all) => write!(
                f,
                "{node} won {term} with {} of {all} votes, from Nodes {}.",
                votes.len(),
                node_numbers(votes.iter().copied())
            ),
            Claim::Follows(node, leader, term) => write!(f, "A message of {leader} showed {node} who leads {term}."),
            Claim::AdoptedTerm(node, from, term) => {
                write!(f, "A message of {from} had the newer {term}, so {node} entered it as a follower.")
            }
            Claim::BecameFollower(node, reason) => write!(f, "{node} became a follower: {reason}"),
            Claim::HasNoVote(node, term) => write!(f, "{node} has given no candidate its vote in {term}."),
            Claim::TimerRestarted(node, leader, timeout) => {
                write!(f, "A message of {leader} restarted the timer of {node}, with {} ms.", timer_ms(*timeout))
            }
            Claim::TimerSet(node, timeout) => write!(f, "{node} set its election timer to {} ms.", timer_ms(*timeout)),
            Claim::HeartbeatTimer(node) => {
                write!(f, "{node} leads, so its timer only tells it when to send heartbeats.")
            }

            Claim::AddedNoOp(leader, index, term) => {
                write!(f, "{leader} added the empty entry {index} when it won {term}.")
            }
            Claim::AddedForClient(leader, index, Some(operation)) => {
                write!(f, "{leader} stored “{}” in entry {index}.", name(operation))
            }
            Claim::AddedForClient(leader, index, None) => write!(f, "{leader} added entry {index} for a new client."),
            Claim::AddedForMembers(leader, index) => {
                write!(f, "{leader} added entry {index}, which lists the members.")
            }
            Claim::AddedForDisk(leader, index, node) => {
                write!(f, "{leader} added entry {index}, which admits the new disk of {node}.")
            }
            Claim::AddedSetting(leader, index) => write!(f, "{leader} added entry {index}, a setting of the cluster."),
            Claim::Copied(node, index, leader) => {
                write!(f, "{leader} sent entry {index} to {node}, which appended it.")
            }
            Claim::Deleted(node, from) => write!(
                f,
                "{node} first deleted its own entries from {from} on, because they conflicted with the leader’s."
            ),
            Claim::Overwrote(node, index, Some(write)) => write!(
                f,
                "{node} overwrote “{}” in entry {index}, because the leader has other entries there.",
                name(&Operation::Write(write.clone()))
            ),
            Claim::Overwrote(node, index, None) => {
                write!(f, "{node} overwrote entry {index}, because the leader has other entries there.")
            }
            Claim::HasAllCommits(node, index) => {
                write!(f, "{node} has every committed entry. The last one is entry {index}.")
            }
            Claim::LacksCommitted(node, index) => {
                write!(f, "{node} leads without the entry that was committed at index {index}.")
            }
            Claim::HadGoodLog(leader, term) => write!(
                f,
                "In Raft, {leader} can win {term} only if it has every entry that an earlier term has committed."
            ),
            Claim::Inherited(leader, index) => {
                write!(f, "{leader} had entry {index} before it was elected, and a leader keeps its whole log.")
            }
            Claim::Missed(leader, index, other) => {
                write!(f, "{other} stored it in entry {index}, but {leader} was elected without that entry.")
            }
            Claim::Repeats(node, first, second) => {
                write!(f, "On {node}, entries {first} and {second} have the same request number of the same client.")
            }
            Claim::ShowedGap(node, last) => {
                write!(f, "{node} answered that its log ends with entry {last}. So the leader found the gap.")
            }
            Claim::InSnapshot(node, index) => write!(f, "{node} has entry {index} only as a part of its snapshot."),
            Claim::InstalledSnapshot(node, index, leader) => {
                write!(f, "{leader} sent {node} a snapshot of all entries up to {index}.")
            }
            Claim::Committed(leader, index, copies) if copies == &[*leader] => {
                write!(f, "{leader} committed up to entry {index}: its own disk had it.")
            }
            Claim::Committed(leader, index, copies) => {
                write!(
                    f,
                    "{leader} committed up to entry {index}: it counted the copies of Nodes {}.",
                    node_numbers(copies.iter().copied())
                )
            }
            Claim::Learned(node, index, leader) => {
                write!(f, "A message of {leader} told {node} that entry {index} is committed.")
            }
            Claim::KnewCommit(node, index) => {
                write!(f, "{node} knew before its crash that entry {index} is committed.")
            }
            Claim::KnowsNoCommit(node) => {
                write!(f, "{node} has learned of no commit since it started: Raft does not store the commit index.")
            }
            Claim::Pushed(node, index, item) => {
                write!(f, "{item} joined the queue of {node} when it applied entry {index}.")
            }
            Claim::Popped(node, index, item) => write!(f, "{node} applied entry {index}, a pop that took {item}."),
            Claim::ItemInSnapshot(node, item) => write!(f, "{node} has item {item} from an entry in its snapshot."),
            Claim::NextBegan(leader, follower, next) => {
                write!(f, "{leader} does not know what {follower} has, so it tries entry {next} first.")
            }
            Claim::NextAfterSending(leader, follower, next) => {
                write!(
                    f,
                    "{leader} sent {follower} the entries before {next}, and went on without waiting for an answer."
                )
            }
            Claim::NextAfterAnswer(leader, follower, next) => {
                write!(f, "{follower} told {leader} that it has all entries before {next}.")
            }
            Claim::NextAfterRefusal(leader, follower, next) => {
                write!(f, "{follower} refused an append, so {leader} went back to entry {next}.")
            }
            Claim::HasNoNext(node, other) => {
                write!(f, "{node} does not lead {other}, and only a leader has a nextIndex for its followers.")
            }

            Claim::IsDown(node) => write!(f, "{node} does not run."),
            Claim::HasNoQueues(node) => {
                write!(f, "{node} has crashed. It builds its queues from its log when it starts.")
            }
            Claim::IsNoVoter(node, NonVoter::Learner) => {
                write!(f, "{node} is a learner, so it neither stands nor counts.")
            }
            Claim::IsNoVoter(node, NonVoter::Rejoining) => {
                write!(f, "{node} may have lost its disk, so it neither stands nor counts until it has caught up.")
            }
            Claim::IsNoVoter(node, NonVoter::Outside) => write!(f, "{node} is not a member."),
            Claim::HasLeader(node, leader) => {
                write!(f, "{node} follows {leader}, and starts no election until its timer runs out.")
            }
            Claim::WaitsForTimer(node, left) => {
                write!(f, "{node} starts an election only when its timer runs out, in {} ms.", timer_ms(*left))
            }
            Claim::LacksVotes(node, Role::PreCandidate, Tally { count, needed, all }) => {
                write!(f, "{node} has {count} of {all} pre-votes, and needs {needed}.")
            }
            Claim::LacksVotes(node, _, Tally { count, needed, all }) => {
                write!(f, "{node} has {count} of {all} votes, and needs {needed}.")
            }
            Claim::Election(claim) => claim.fmt(f),
            Claim::NoLeader => f.write_str("No node leads, and only a leader commits entries."),
            Claim::NoMajority(shortage) => story::Claim::NoMajority(*shortage).fmt(f),
            Claim::LacksData => f.write_str(&Headline::LacksData.detail()),
            Claim::OutOfReach(leader, lack) => f.write_str(&Headline::OutOfReach(*leader, *lack).detail()),
            Claim::Replaced(node, leader, term) => {
                write!(f, "{node} still believes that it leads, but {leader} has replaced it in {term}.")
            }
            Claim::Outdated(node, other, term) => {
                write!(f, "{node} still believes that it leads, but {other} is already in {term}.")
            }
            Claim::IsCut(from, to) => write!(f, "The link from {from} to {to} is cut."),
            Claim::OnItsWay(from, to) => write!(f, "A message from {from} to {to} is still on its way."),
            Claim::Lost(from, to) => write!(f, "The last message from {from} to {to} was lost."),
            Claim::Writes(node, index) => write!(f, "{node} is still writing entry {index} to its disk."),
            Claim::LacksEntry(node, index, leader) => write!(f, "{node} has not got entry {index} from {leader} yet."),
            Claim::LogEnds(node, last) => {
                write!(f, "The log of {node} ends at index {last}, and no leader has the entry that you ask about.")
            }
            Claim::HasOtherEntry(node, index, leader) => {
                write!(f, "The leader, {leader}, does not have the entry {index} of {node}, so it cannot commit it.")
            }
            Claim::LacksCopies(leader, index, Tally { count, needed, all }) => {
                write!(f, "{leader} counts entry {index} on {count} of {all} nodes, and needs {needed}.")
            }
            Claim::OfEarlierTerm(leader, index, term) => write!(
                f,
                "A majority has entry {index}, but it is from {term}: {leader} commits it only together with an entry of its own term."
            ),
            Claim::CountedInEarlierTerm(leader, index, term) => write!(
                f,
                "{leader} counts enough copies of entry {index}, but it is from {term}, and waits for an entry of the leader’s own term."
            ),
            Claim::HeldByEdit(leader, index) => write!(
                f,
                "{leader} counts enough copies of entry {index}, but the edited line “may_commit” has not agreed."
            ),
            Claim::NotTold(node, index, leader) => {
                write!(f, "{leader} has committed entry {index}, but {node} has not heard that yet.")
            }
            Claim::NotApplied(node, index, item) => {
                write!(f, "Entry {index} pushes {item}, and {node} has not applied it yet.")
            }
            Claim::PushRefused(node, index, item) => {
                write!(f, "{node} applied entry {index}, but its queues refused the push of {item}.")
            }
            Claim::NoPush(node, item) => {
                write!(f, "Neither the log of {node} nor that of a leader has a push of {item}.")
            }

            Claim::Took(operation, took, longest) => {
                write!(f, "“{}” took {}. The longest part: {longest}.", name(operation), milliseconds(*took))
            }
            Claim::Waits(operation, took) => {
                write!(f, "“{}” has had no answer for {}.", name(operation), milliseconds(*took))
            }
            Claim::GaveUp(operation, took) => {
                write!(f, "The client gave up “{}” after {}.", name(operation), milliseconds(*took))
            }
            Claim::Received(node) => write!(f, "{node} got a request of the client, and did not answer it."),
            Claim::Replied(node, reply) => write_reply(f, *node, *reply),
            Claim::ConfirmsRead(leader) => {
                write!(f, "In Raft, {leader} answers only when a majority confirms that it still leads.")
            }
            Claim::ReachedNobody => f.write_str("No running node has got the request yet."),
            Claim::Held(entries, calls) => {
                write!(f, "The checkers have found no violation. Committed entries: {entries}. Judged calls: {calls}.")
            }
            Claim::Checkers(text) => f.write_str(text),
        }
    }
}

fn write_reply(f: &mut Formatter<'_>, node: NodeId, reply: Reply) -> fmt::Result {
    match reply {
        Reply::Answered(_) => write!(f, "{node} answered the client."),
        Reply::SessionOpened(_) => write!(f, "{node} opened a session for the client, which a first write needs."),
        Reply::NotLeader { leader: Some(leader) } | Reply::Lost { leader: Some(leader) } => {
            write!(f, "{node} did not lead, and sent the client to {leader}.")
        }
        Reply::NotLeader { leader: None } | Reply::Lost { leader: None } => {
            write!(f, "{node} told the client that it knows no leader.")
        }
        reply => write!(f, "{node} refused a request of the client: {reply}"),
    }
}

impl Phase {
    /// Returns the key for scripts and style sheets.
    pub fn key(self) -> &'static str {
        match self {
            Phase::NoLeader => "no_leader",
            Phase::Unanswered => "no_answer",
            Phase::Redirected => "redirected",
            Phase::Session => "session",
            Phase::Network => "network",
            Phase::InLeader => "in_leader",
            Phase::Flush => "flush",
            Phase::Majority => "majority",
        }
    }
}

impl Display for Phase {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Phase::NoLeader => "the wait for a leader",
            Phase::Unanswered => "requests without an answer",
            Phase::Redirected => "redirections",
            Phase::Session => "opening the session",
            Phase::Network => "the network",
            Phase::InLeader => "waiting in the leader",
            Phase::Flush => "the flush",
            Phase::Majority => "the wait for a majority",
        })
    }
}
