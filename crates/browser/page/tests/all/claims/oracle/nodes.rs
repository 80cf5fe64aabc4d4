//! Judges the words at each node, and the sentence about a change of the members.

use model::state::ring::captions::{CaptionClaim, caption_claim};
use model::state::ring::count::{Counted, count};
use node::protocol::AdminRequest;
use raft_core::{Line, NodeId, Role, Standing};
use story::cluster::Node;
use story::members::{ChangeClaim, change_claim};
use why::state::node::Keeping;

use super::{Oracle, knows_of, voter_sets};

impl Oracle<'_> {
    pub(super) fn captions(&mut self) {
        let (ledger, configuration) = (self.ledger, self.configuration());
        // The live nodes of this test do not report their timers.
        let timers_at = self.cluster.moment.as_ref().map(|moment| moment.at);
        for node in self.cluster.nodes() {
            self.count(node);
            let keeping = Keeping::of(self.cluster, node);
            let is_true = (keeping == Keeping::Everything) == ledger.rules.persist_vote;
            self.findings.judge(&keeping, &keeping.text(), is_true);
            let Some(claim) = caption_claim(self.cluster, node, timers_at) else {
                continue;
            };
            let id = node.id;
            let is_true = match (claim, ledger.running(id).map(|state| &state.status)) {
                (CaptionClaim::Removed, _) => configuration.member(id).is_none(),
                (CaptionClaim::Crashed, status) => status.is_none(),
                (_, None) => false,
                (CaptionClaim::Paused, Some(status)) => status.paused,
                (CaptionClaim::Leads, Some(status)) => status.role == Role::Leader,
                (CaptionClaim::Outdated, Some(status)) => {
                    let mut states = ledger.ids.iter().flat_map(|id| ledger.states(*id));
                    status.role == Role::Leader && states.any(|other| other.status.term > status.term)
                }
                (CaptionClaim::Listens, Some(status)) => {
                    let counts = configuration.member(id).is_some() && !ledger.rules.learners_do_not_count;
                    status.is_rejoining || !(counts || voter_sets(configuration).concat().contains(&id))
                }
                (CaptionClaim::CountsAsLearner, _) => configuration.standing(id) == Standing::Learner,
                (CaptionClaim::Candidate, Some(status)) => status.role == Role::Candidate,
                (CaptionClaim::CutOff, _) => {
                    let is_cut = |from, to| ledger.running(from).is_none_or(|state| state.cut.contains(&to));
                    (ledger.ids.iter()).all(|peer| *peer == id || is_cut(id, *peer) && is_cut(*peer, id))
                }
                (CaptionClaim::AsksAround, Some(status)) => status.role == Role::PreCandidate,
                (CaptionClaim::Waits(left), Some(status)) => {
                    status.role == Role::Follower && timers_at.is_some_and(|at| left == status.deadline.since(at))
                }
            };
            self.findings.judge(&claim, &Words(claim), is_true);
        }
    }

    /// A node has a count exactly while it waits for a majority, and its slots have the voters that the true node has counted.
    fn count(&mut self, node: &Node) {
        let (ledger, drawn) = (self.ledger, count(self.cluster, node, None, None));
        let is_true = match (&drawn, ledger.running(node.id).map(|state| &state.status)) {
            (drawn, None) => drawn.is_none(),
            (None, Some(status)) => {
                status.role == Role::Follower
                    || (status.role == Role::Leader && status.commit_index == status.last_index)
            }
            (Some(drawn), Some(status)) => {
                let has = |id: NodeId| match drawn.what {
                    Counted::Confirmations(index) if id == node.id => {
                        index <= status.durable_index || !self.cluster.rules.wait_for_fsync
                    }
                    Counted::Confirmations(index) => {
                        status.progress.iter().any(|it| it.id == id && it.match_index >= index)
                    }
                    _ => status.votes.contains(&id),
                };
                let fits_role = match drawn.what {
                    Counted::PreVotes => status.role == Role::PreCandidate,
                    Counted::Votes => status.role == Role::Candidate,
                    Counted::Confirmations(index) => status.role == Role::Leader && index > status.commit_index,
                };
                let sets = voter_sets(&status.configuration);
                fits_role
                    && !drawn.is_decided
                    && sets.len() == drawn.rows.len()
                    && drawn.rows.iter().zip(&sets).all(|(row, voters)| {
                        let line = match drawn.what {
                            Counted::Confirmations(_) => Line::CopiesNeeded,
                            Counted::PreVotes | Counted::Votes => Line::VotesNeeded,
                        };
                        let count = voters.iter().filter(|id| has(**id)).count();
                        (row.filled.len(), row.needed, row.all)
                            == (count, ledger.needed_by(line, voters.len()), voters.len())
                            && row.filled.iter().all(|id| has(*id))
                    })
            }
        };
        self.findings.require(is_true, "count", &|| format!("Count of {}: {drawn:?}", node.id));
    }

    pub(super) fn change(&mut self) {
        // Only the present has requests.
        let request = AdminRequest::TransferLeadership(None);
        let with_request = self.cluster.moment.is_none().then_some(Some(&request));
        for unanswered in [None].into_iter().chain(with_request) {
            if let Some(claim) = change_claim(self.cluster, unanswered) {
                let is_true = self.change_holds(claim).unwrap_or(false);
                self.findings.judge(&claim, &claim, is_true);
            }
        }
    }

    /// Returns `None` if the claim speaks of a leader or a node that does not run.
    fn change_holds(&self, claim: ChangeClaim) -> Option<bool> {
        let (ledger, plan) = (self.ledger, self.configuration());
        let is_leaderless = || ledger.leaders().all(|(id, _)| !ledger.has_followers(id));
        let may_have_data = |id: &&NodeId| ledger.running(**id).is_none_or(|state| !state.status.is_rejoining);
        let has_data =
            |voters: &Vec<NodeId>| voters.iter().filter(may_have_data).count() >= ledger.needed(voters.len());
        let can_have_leader = || ledger.leaders().next().is_some() || voter_sets(plan).iter().all(has_data);
        let is_planned = || Some(self.leader()?.status.configuration == *plan && plan.is_changing() && !plan.is_joint);
        let is_newcomer = |id| plan.member(id).is_some_and(|it| !it.is_voter && it.goal == Standing::Voter);
        let holds_up = |id| {
            let (named, leader) = (self.named?, self.leader()?);
            let due = leader.status.commit_index.max(leader.status.configuration_index);
            let is_silent = |id: &NodeId| !ledger.reaches(named, *id) && !knows_of(leader, *id, due);
            let future: Vec<NodeId> = plan.next_voters().collect();
            let lacks_majority = 2 * future.iter().filter(|id| is_silent(id)).count() >= future.len();
            Some(is_planned()? && future.contains(&id) && is_silent(&id) && (is_newcomer(id) || lacks_majority))
        };
        Some(match claim {
            ChangeClaim::Joint(said) => said == plan && plan.is_joint,
            ChangeClaim::HandsOver(from, to) => ledger.running(from)?.status.transfer_to == Some(to),
            ChangeClaim::RequestNeedsLeader(_) => is_leaderless(),
            ChangeClaim::Unanswered(_) => self.leader()?.status.role == Role::Leader,
            ChangeClaim::PlanNeedsLeader(said) => said == plan && plan.is_changing() && is_leaderless(),
            ChangeClaim::WaitsForDown(id) => holds_up(id)? && !ledger.runs(id),
            ChangeClaim::WaitsForSilent(id) => holds_up(id)? && ledger.runs(id),
            ChangeClaim::CatchesUp(id, has, all) => {
                let ends = (ledger.running(id)?.status.last_index, self.leader()?.status.last_index);
                is_planned()? && is_newcomer(id) && ends == (has, all)
            }
            ChangeClaim::Planned(said) => said == plan && is_planned()?,
            ChangeClaim::Rejoins(id) => ledger.running(id)?.status.is_rejoining && can_have_leader(),
            ChangeClaim::Stranded(id) => ledger.running(id)?.status.is_rejoining && !can_have_leader(),
        })
    }
}

/// Makes the words of a caption only when they are needed.
struct Words(CaptionClaim);

impl std::fmt::Display for Words {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.0.words().main)
    }
}
