//! Says from the events of a run why a node is the wrong answer to a question.

use raft_core::{NodeId, Standing, VoteRefusal};

use crate::moment::{Counted, Member, Moment};

/// Returns sentences about a member that is not among the `right` ones.
pub(crate) fn why_not(moment: &Moment, member: &Member, right: &[NodeId]) -> Vec<String> {
    let (id, past, needed) = (member.id, moment.past, moment.majority());
    let Some(view) = member.view().filter(|_| member.runs) else {
        return vec![format!("{id} has crashed.")];
    };
    let configuration = moment.configuration();
    match configuration.standing(id) {
        Standing::Outside => return vec![format!("{id} is not a member.")],
        Standing::Voter if !view.is_rejoining => {}
        _ => return vec![format!("{id} is a learner, and counts in no majority.")],
    }
    let did = |node, what| past.count(node, what) > 0;
    let is_election = matches!(right, [one] if did(*one, Counted::StartedElection) || did(*one, Counted::Elected));
    if !is_election || did(id, Counted::Elected) {
        let (role, term, last) = (view.role, view.term, view.last_index());
        return vec![format!("{id} is a {role} in {term}, and its log ends at entry {last}.")];
    }
    let Some(votes) = past.votes.get(&id) else {
        let vote = view.voted_for.filter(|other| did(id, Counted::VotedFor(*other)));
        let first = if did(id, Counted::AskedForPreVotes) {
            format!("{id} asked for pre-votes, but started no election.")
        } else {
            format!("{id} would have needed to ask for votes first, but its timer did not run out.")
        };
        return [first].into_iter().chain(vote.map(|other| format!("It voted for {other}."))).collect();
    };
    let refusal = past.refusals.get(&id).map(|(voter, reason)| match reason {
        VoteRefusal::LogBehind { .. } => format!("{voter} refused, because its own log is newer."),
        VoteRefusal::AlreadyVoted { voted_for } => format!("{voter} refused, because it had voted for {voted_for}."),
        VoteRefusal::StaleTerm { .. } => format!("{voter} refused, because it was in a later term."),
        VoteRefusal::HearsLeader { .. } => format!("{voter} refused, because the leader was alive."),
        VoteRefusal::Rejoining => format!("{voter} refused, because it had lost its disk."),
        VoteRefusal::Leading => format!("{voter} refused, because it was the leader already."),
    });
    let first = if configuration.is_joint {
        format!("{id} would have needed a majority of the old and of the new voters.")
    } else {
        format!("{id} would have needed {needed} votes and got {votes}.")
    };
    [first].into_iter().chain(refusal).collect()
}
