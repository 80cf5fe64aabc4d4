//! Judges the headline, the walls, and the marks on links.

use model::state::ring::cuts::{CutMark, marks, sides, walls};
use raft_core::{NodeId, Role};
use story::quorum::Tally;
use story::{Headline, Lack, Shortage, headline};

use super::{Oracle, is_count, voter_sets};

impl Oracle<'_> {
    pub(super) fn headline(&mut self) {
        let (ledger, members, claim) = (self.ledger, self.configuration(), headline(self.cluster));
        let role = |id| ledger.running(id).map(|state| state.status.role);
        let handles = |id| ledger.running(id).is_some_and(|state| !state.status.paused);
        let is_leaderless = || (ledger.leaders()).all(|(id, _)| !ledger.works(id) || !ledger.has_followers(id));
        let stands = |id: &&NodeId| matches!(role(**id), Some(Role::Candidate | Role::PreCandidate));
        let are_enough = |has: &dyn Fn(NodeId) -> bool| ledger.is_quorum(members, |id| ledger.works(id) && has(id));
        let is_true = match claim {
            Headline::Starting => false,
            Headline::Leads { leader, count, all } => {
                let is_linked = |id| handles(id) && ledger.sends(leader, id) && ledger.sends(id, leader);
                let fits = |voters: &Vec<NodeId>| {
                    voters.len() == all
                        && (ledger.needed(all)..=voters.iter().filter(|id| is_linked(**id)).count()).contains(&count)
                };
                role(leader) == Some(Role::Leader) && voter_sets(members).iter().any(fits)
            }
            Headline::Election(id, count) => {
                stands(&&id) && count <= ledger.ids.iter().filter(stands).count() && is_leaderless()
            }
            Headline::OutOfReach(id, lack) => {
                let (hears_it, is_heard) = (|other| ledger.sends(id, other), |other| ledger.sends(other, id));
                role(id) == Some(Role::Leader)
                    && match lack {
                        Lack::Stalls => !handles(id),
                        Lack::Unheard => !are_enough(&|other| other == id || handles(id) && hears_it(other)),
                        Lack::HearsTooFew => !are_enough(&is_heard),
                        Lack::OneWay => !are_enough(&|other| hears_it(other) && is_heard(other)),
                    }
            }
            Headline::NoLeader => is_leaderless(),
            Headline::LacksData => is_leaderless() && !are_enough(&|_| true),
            Headline::NoMajority(shortage) | Headline::FewVoters(shortage) => match shortage {
                Shortage::TooFew { count: 0, .. } => !are_enough(&|_| true),
                Shortage::TooFew { count, needed, all } => {
                    count < needed && self.is_strength(Tally { count, needed, all }, &ledger.ids)
                }
                Shortage::Apart => !self.any_reaches_majority(),
                Shortage::Edited { count, needed, all } => {
                    let voters = &voter_sets(members)[0];
                    let reach = |id: &NodeId| voters.iter().filter(|other| ledger.reaches(*id, **other)).count();
                    let best = ledger.ids.iter().filter(|id| ledger.works(**id)).map(reach).max();
                    count < needed && (count, needed, all) == (best.unwrap_or(0), ledger.needed(all), voters.len())
                }
            },
        };
        let words = format!("{claim}. {}", claim.detail());
        self.findings.judge(&claim, &words, is_true);
        if let Headline::OutOfReach(_, lack) = claim {
            self.findings.judge(&lack, &words, true);
        }
        if let Headline::NoMajority(_) = claim {
            self.promises.nobody_commits(ledger);
        }
    }

    /// Reports whether a count is that of the voters that can take part among some nodes. While all voters run, those without data may count.
    fn is_strength(&self, tally: Tally, among: &[NodeId]) -> bool {
        let ledger = self.ledger;
        let handles = |id| ledger.running(id).is_some_and(|state| !state.status.paused);
        voter_sets(self.configuration()).iter().any(|voters| {
            is_count(ledger, tally, voters, |id| among.contains(&id) && ledger.works(id))
                || voters.iter().all(|id| handles(*id)) && is_count(ledger, tally, voters, |id| among.contains(&id))
        })
    }

    /// Each wall stands between nodes that cannot reach each other, and each other cut has its mark.
    pub(super) fn cuts(&mut self) {
        let (ledger, walls) = (self.ledger, walls(self.cluster));
        let (marks, sides) = (marks(self.cluster, &walls), sides(self.cluster));
        let running = || ledger.ids.iter().copied().filter(|id| ledger.runs(*id));
        let is_drawn = |id| self.cluster.node(id).is_some_and(|node| !node.is_removed());
        for (from, to) in running().flat_map(|from| running().map(move |to| (from, to))) {
            let is_walled = walls.iter().any(|wall| wall.separates(from, to));
            let is_apart = (sides.iter()).any(|side| side.nodes.contains(&from) != side.nodes.contains(&to));
            let is_cut = !ledger.sends(from, to);
            (self.findings)
                .require(is_cut || !(is_walled || is_apart), "ring", &|| format!("Wall between {from} and {to}"));
            let mark = marks.iter().find(|mark| {
                [CutMark::Both(from, to), CutMark::Both(to, from), CutMark::OneWay(from, to)].contains(mark)
            });
            match mark {
                Some(mark) => self.findings.judge(mark, &"", is_cut),
                None => {
                    let is_shown = !is_cut || is_walled || !is_drawn(from) || !is_drawn(to);
                    self.findings.require(is_shown, "ring", &|| format!("Unmarked cut from {from} to {to}"));
                }
            }
        }
        for side in sides {
            let is_true = self.is_strength(side.voters, &side.nodes);
            self.findings.judge(&side.border, &format!("{} of {}", side.voters.count, side.voters.all), is_true);
        }
    }
}
