//! Checks leaders and votes.

use std::collections::{BTreeSet, HashMap};

use super::findings::Findings;
use super::{Life, Step};
use crate::event::{Kind, Node, Role, Vote};
use crate::verdict::Guarantee;

#[derive(Default)]
pub(super) struct Elections {
    /// The first leader of each term, and the position of its event.
    leaders: HashMap<u64, (Node, usize)>,
    /// The vote of each node in each term: the candidate, whether it was sent, and the position of its event.
    votes: HashMap<(Node, u64), (Node, bool, usize)>,
    /// The votes after a node's first in a term: the voter, the term and the candidate.
    further_votes: BTreeSet<(Node, u64, Node)>,
    /// The reported term with two leaders: the term, both leaders, and the position of the second's event.
    rivals: Option<(u64, [Node; 2], usize)>,
}

impl Elections {
    pub(super) fn check(&mut self, step: &Step<'_>, findings: &mut Findings<'_>) {
        match (&step.event.kind, step.event.term) {
            (Kind::Role(Role::Leader), Some(term)) => {
                self.check_leader(step.position, step.node, term, step.lives, findings)
            }
            (Kind::Vote(vote), _) => self.check_vote(step, vote, findings),
            (Kind::ForgetsVote, _) => self.check_forgetting(step, findings),
            _ => self.check_witness(step.position, step.lives, findings),
        }
    }

    /// Checks a line that proves another node's leadership.
    pub(super) fn check_witness(&mut self, position: usize, lives: &[Life], findings: &mut Findings<'_>) {
        if let Kind::Led(leader, term) = findings.run.events[position].kind {
            self.check_leader(position, leader, term, lives, findings);
        }
    }

    fn check_leader(&mut self, position: usize, leader: Node, term: u64, lives: &[Life], findings: &mut Findings<'_>) {
        findings.add_check(Guarantee::ElectionSafety);
        let (first, before) = *self.leaders.entry(term).or_insert((leader, position));
        if first == leader {
            return;
        }
        let is_emptied = lives[leader.index()].maybe_emptied > Some(before);
        let emptied = is_emptied.then_some(leader).or(findings.loss_in(Some(term)));
        let (one, other) = (findings.run.name(first), findings.run.name(leader));
        let text = || format!("{one} and {other} are both leaders of term {term}.");
        if (findings.accuse(Guarantee::ElectionSafety, emptied, &[position, before], text)).is_some() {
            self.rivals = Some((term, [first, leader], position));
        }
    }

    fn check_vote(&mut self, step: &Step<'_>, vote: &Vote, findings: &mut Findings<'_>) {
        let run = findings.run;
        let (voter, candidate, term) = (run.name(vote.voter), run.name(vote.candidate), vote.term);
        if let Some([own, theirs]) = vote.logs.filter(|_| vote.voter != vote.candidate) {
            findings.add_check(Guarantee::NoVoteForAWorseLog);
            if theirs < own {
                findings.accuse(Guarantee::NoVoteForAWorseLog, None, &[step.position], || {
                    format!(
                        "{voter} votes for a worse log in term {term}: the log of {candidate} ends with entry {} of term {}, and its own has entry {} of term {}.",
                        theirs.index, theirs.term, own.index, own.term
                    )
                });
            }
        }
        findings.add_check(Guarantee::OneVoteATerm);
        let this = (vote.candidate, vote.is_sent, step.position);
        let known = self.votes.entry((vote.voter, term)).or_insert(this);
        let (first, is_sent, before) = *known;
        let life = &step.lives[vote.voter.index()];
        // A vote that had not left the node may not have reached its disk either. Without the voter's starts, one may be hidden.
        let may_be_undone = !is_sent && (life.started > Some(before) || !run.evidence.has_starts);
        if may_be_undone || first == vote.candidate && !is_sent {
            *known = this;
        } else if first != vote.candidate {
            self.further_votes.insert((vote.voter, term, vote.candidate));
            let is_emptied = |node: &Node| step.lives[node.index()].maybe_emptied > Some(before);
            let emptied = [vote.voter, step.node].into_iter().find(is_emptied);
            let found = findings.accuse(Guarantee::OneVoteATerm, emptied, &[step.position, before], || {
                let first = run.name(first);
                format!("{voter} gives a second vote in term {term}: first to {first}, then to {candidate}.")
            });
            if let Some(finding) = found.and_then(|found| found.finding.as_mut()) {
                finding.node = Some(voter.to_owned());
            }
        }
    }

    fn check_forgetting(&self, step: &Step<'_>, findings: &mut Findings<'_>) {
        let (Some(term), voter) = (step.state().term, findings.run.name(step.node)) else {
            return;
        };
        let started = step.lives[step.node.index()].started;
        let vote = self.votes.get(&(step.node, term));
        if let Some((.., before)) = vote.filter(|(.., before)| started < Some(*before)) {
            findings.accuse(Guarantee::OneVoteATerm, None, &[step.position, *before], || {
                format!("{voter} forgets its vote in term {term}, so it can give a second one.")
            });
        }
    }

    /// Says who voted for both leaders, and which of them had fewer votes. All votes are known only at the end.
    pub(super) fn finish(&self, findings: &mut Findings<'_>) {
        let Some((term, leaders, position)) = self.rivals else {
            return;
        };
        let run = findings.run;
        let Some(found) = findings.found_at(Guarantee::ElectionSafety, position) else {
            return;
        };
        let voters = |leader: Node| -> BTreeSet<Node> {
            let first = self.votes.iter().map(|((voter, of), (candidate, ..))| (*voter, *of, *candidate));
            let all = first.chain(self.further_votes.iter().copied());
            all.filter(|(voter, of, candidate)| *of == term && *candidate == leader && *voter != leader)
                .map(|(voter, ..)| voter)
                .collect()
        };
        if let Some(voter) = voters(leaders[0]).intersection(&voters(leaders[1])).next() {
            let [voter, one, other] = [*voter, leaders[0], leaders[1]].map(|node| run.name(node));
            found.text += &format!(" {voter} has voted for {one} and for {other}.");
        }
        let mut tallies = leaders.map(|leader| (voters(leader).len(), run.name(leader)));
        tallies.sort_unstable();
        let [(few, loser), (many, winner)] = tallies;
        if few < many {
            found.text += &format!(" Votes of other nodes in this term: {few} for {loser}, {many} for {winner}.");
            found.finding.iter_mut().for_each(|it| it.node = Some(loser.to_owned()));
        }
    }
}
