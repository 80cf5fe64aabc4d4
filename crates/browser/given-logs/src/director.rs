//! Lets real nodes do what the leaders of the model do, as single moves of the simulator.

use std::collections::BTreeMap;

use ftqueue::Command;
use page_protocol::{GivenLogs, GivenNode};
use raft_core::{AppendOutcome, Instant, LogIndex, Message, Role};
use sim::{Move, Scenario, World, run_up_to};

use crate::details::{final_term, leader_log, may_stand, may_vote, votes_in};
use crate::plan::Turn;
use crate::reign::{Log, before_term, id_of, majority_of, rank};

pub(crate) const DISAGREES: &str = "The real nodes do not follow the constructed run. This is a bug in FTQueue.";

/// What the director reads of a node.
pub(crate) struct Seen {
    pub(crate) log: Log,
    pub(crate) term: u8,
    pub(crate) vote: Option<usize>,
    pub(crate) commit: usize,
    role: Role,
}

/// Makes moves in a simulated cluster, and chooses each by what the nodes have sent.
pub(crate) struct Director<'a> {
    world: World<'a>,
    /// What the nodes must end with.
    goal: GivenLogs,
    /// For a sender and a receiver, the move that delivers the latest request for a vote.
    requests: BTreeMap<(usize, usize), Move>,
    pub(crate) moves: Vec<Move>,
}

impl<'a> Director<'a> {
    /// Carries out the turns from empty disks. Succeeds only if all nodes then have all that was given. None has crashed yet.
    pub(crate) fn reach(start: &'a Scenario, given: &GivenLogs, turns: &[Turn]) -> Result<Director<'a>, String> {
        let mut director = Director {
            world: run_up_to(start, Instant(0), |_| true).0,
            goal: given.clone(),
            requests: BTreeMap::new(),
            moves: Vec::new(),
        };
        let terms = given.nodes.iter().filter_map(final_term);
        for term in 1..=terms.chain(turns.last().map(|it| it.reign.term)).max().unwrap_or(0) {
            let turn = turns.iter().find(|turn| turn.reign.term == term);
            director.term(term, turn)?;
            if let Some(turn) = turn.filter(|turn| !turn.keeps_commit) {
                director.restart(turn.reign.leader)?;
            }
        }
        for (row, node) in given.nodes.iter().enumerate() {
            if node.commit == Some(0) {
                director.forget_commit_above(row, 0)?;
            }
            let seen = director.seen(row)?;
            let is_as_given = seen.log == node.log
                && final_term(node).is_none_or(|term| term == seen.term)
                && (seen.vote == node.vote || (node.vote.is_none() && !node.has_not_voted))
                && node.commit.is_none_or(|commit| commit == seen.commit);
            is_as_given.ok_or(DISAGREES)?;
        }
        Ok(director)
    }

    /// Crashes the nodes that are given as down.
    pub(crate) fn crash(&mut self) -> Result<(), String> {
        let down = Vec::from_iter(self.rows().filter(|row| self.goal.nodes[*row].is_down));
        down.into_iter().try_for_each(|row| self.make(Move::Crash(id_of(row))))
    }

    /// Starts all nodes that are down, and carries out further turns. The last leader stays.
    pub(crate) fn go_on(&mut self, turns: &[Turn]) -> Result<(), String> {
        self.goal.nodes.fill(GivenNode::default());
        for turn in turns {
            for row in self.rows() {
                if !self.seen(row).is_ok_and(|node| node.role != Role::Leader) {
                    self.restart(row)?;
                }
            }
            self.term(turn.reign.term, Some(turn))?;
        }
        Ok(())
    }

    pub(crate) fn seen(&self, row: usize) -> Result<Seen, &'static str> {
        let view = self.node(row)?.view();
        Ok(Seen {
            log: view.log.iter().map(|entry| entry.term.0 as u8).collect(),
            term: view.term.0 as u8,
            vote: view.voted_for.map(|id| usize::from(id.0) - 1),
            commit: view.commit_index.0 as usize,
            role: view.role,
        })
    }

    fn rows(&self) -> std::ops::Range<usize> {
        0..self.goal.nodes.len()
    }

    /// Returns the rows of the running nodes that pass a test.
    fn rows_with(&self, fits: impl Fn(usize, Seen) -> bool) -> Vec<usize> {
        let passes = |row: &usize| self.seen(*row).is_ok_and(|node| fits(*row, node));
        self.rows().filter(passes).collect()
    }

    fn node(&self, row: usize) -> Result<&node::Node, &'static str> {
        self.world.nodes().find(|node| node.view().id == id_of(row)).ok_or(DISAGREES)
    }

    fn make(&mut self, next: Move) -> Result<(), String> {
        self.moves.push(next);
        self.world.make_move(next).map_err(|violation| violation.to_string())
    }

    /// Makes a move, and finishes the write that it causes on a node.
    fn make_durable(&mut self, next: Move, row: usize) -> Result<(), String> {
        self.make(next)?;
        self.flush(row)
    }

    fn flush(&mut self, row: usize) -> Result<(), String> {
        while self.node(row)?.awaited().is_some() {
            self.make(Move::Flush(id_of(row)))?;
        }
        Ok(())
    }

    fn restart(&mut self, row: usize) -> Result<(), String> {
        self.make(Move::Restart(id_of(row)))
    }

    fn forget_commit_above(&mut self, row: usize, commit: usize) -> Result<(), String> {
        if self.seen(row)?.commit > commit {
            self.restart(row)?;
        }
        Ok(())
    }

    /// Returns the latest message between two nodes, with its number.
    fn latest(&self, from: usize, to: usize) -> Result<(u32, Message<Command>), &'static str> {
        self.world.latest_held(id_of(from), id_of(to)).ok_or(DISAGREES)
    }

    /// Returns the move that delivers the latest message between two nodes.
    fn delivery(&self, from: usize, to: usize) -> Result<Move, &'static str> {
        let (number, _) = self.latest(from, to)?;
        Ok(Move::Deliver { from: id_of(from), to: id_of(to), number })
    }

    /// Returns the move that delivers the latest append between two nodes, without the entries after `last`.
    fn delivery_up_to(&self, from: usize, to: usize, last: usize) -> Result<Move, &'static str> {
        let (number, Message::AppendEntries(append)) = self.latest(from, to)? else {
            return Err(DISAGREES);
        };
        let (from, to, last) = (id_of(from), id_of(to), LogIndex(last as u64));
        Ok(if append.entries.is_empty() || append.prev_log_index.0 + append.entries.len() as u64 <= last.0 {
            Move::Deliver { from, to, number }
        } else {
            Move::DeliverPart { from, to, number, last }
        })
    }

    /// Delivers a candidate's latest request for a vote.
    fn ask(&mut self, candidate: usize, voter: usize) -> Result<(), String> {
        self.make_durable(*self.requests.get(&(candidate, voter)).ok_or(DISAGREES)?, voter)
    }

    /// Lets a node learn a later term from the answer to an old request. It does not vote in that term.
    fn learn_term(&mut self, row: usize, from: usize) -> Result<(), String> {
        self.ask(row, from)?;
        self.make_durable(self.delivery(from, row)?, row)
    }

    /// Reports whether commit indexes must be exact, so that no leader may commit more than is planned.
    fn minds_commits(&self) -> bool {
        self.goal.nodes.iter().any(|node| node.commit > Some(0))
    }

    /// Does all that happens in a term.
    fn term(&mut self, term: u8, turn: Option<&Turn>) -> Result<(), String> {
        if let Some(turn) = turn.filter(|_| self.minds_commits()) {
            self.forget_commit_above(turn.reign.leader, turn.inherited)?;
            (turn.learners.iter()).try_for_each(|&(row, commit)| self.forget_commit_above(row, commit))?;
        }
        let (leader, votes) = (turn.map(|it| it.reign.leader), Vec::from_iter(votes_in(&self.goal, term)));
        let candidates = || leader.into_iter().chain(votes.iter().map(|(_, chosen)| *chosen));
        candidates().try_for_each(|row| self.step_down(row, term))?;
        candidates().try_for_each(|row| self.stand(row, term))?;
        for &(voter, chosen) in votes.iter().filter(|(voter, chosen)| voter != chosen) {
            self.ask(chosen, voter)?;
        }
        if let Some(leader) = leader {
            self.elect(leader, term)?;
        }
        let is_follower = |row| turn.is_some_and(|turn| turn.reign.copies.iter().any(|copy| copy.0 == row));
        for row in self.rows().filter(|row| !is_follower(*row)) {
            if final_term(&self.goal.nodes[row]) == Some(term) && self.seen(row)?.term < term {
                self.enter(row, term, leader)?;
            }
        }
        if let Some(turn) = turn {
            self.lead(turn)?;
        } else if self.rows().len() == 1 && self.seen(0)?.role == Role::Leader && self.seen(0)?.term == term {
            // A single node wins whenever it stands. The restart takes its new entry.
            self.restart(0)?;
        }
        // A node that must reach a term without a vote and without an append may need an old request for that.
        let needs_request = |row: usize, node: Seen| {
            let (goal, has_request) = (&self.goal.nodes[row], self.requests.keys().any(|key| key.0 == row));
            let last = goal.current_term();
            let is_in_time = goal.has_not_voted && !has_request && node.term < term && term < last;
            let fears_commit = |own| goal.log.len() > own && self.goal.nodes.iter().any(|it| it.commit > Some(own));
            is_in_time
                && leader_log(&self.goal, last).is_none_or(|_| {
                    !goal.log.contains(&last) && goal.commit.is_some_and(|it| it > 0 && fears_commit(it))
                })
        };
        (self.rows_with(needs_request).into_iter()).try_for_each(|row| self.stand(row, term))
    }

    /// Ends the reign of an earlier leader that must keep its commit index, so that it can stand in this term.
    fn step_down(&mut self, row: usize, term: u8) -> Result<(), String> {
        let own = self.seen(row)?;
        if own.role != Role::Leader {
            return Ok(());
        }
        let mut ahead = self.rows_with(|_, node| own.term < node.term && node.term < term);
        if ahead.is_empty() {
            ahead = self.rows_with(|other, node| {
                other != row && node.term <= own.term && own.term + 1 < term && may_stand(&self.goal, other, term - 1)
            });
        }
        let other = *ahead.first().ok_or(DISAGREES)?;
        if self.seen(other)?.term <= own.term {
            self.step_down(other, term - 1)?;
            self.stand(other, term - 1)?;
        }
        self.learn_term(row, other)
    }

    /// Fires the timer of a node until it is a candidate in this term. The requests of the earlier terms are lost.
    fn stand(&mut self, row: usize, term: u8) -> Result<(), String> {
        for next in self.seen(row)?.term + 1..=term {
            self.make(Move::FireTimer(id_of(row)))?;
            self.make(Move::Flush(id_of(row)))?;
            if self.rows().len() == 1 && next < term {
                self.restart(row)?;
            }
            for other in self.rows().filter(|other| *other != row) {
                self.requests.insert((row, other), self.delivery(row, other)?);
            }
        }
        Ok(())
    }

    /// Brings a node into its given term. It gets no entry, and votes only if that is not ruled out.
    fn enter(&mut self, row: usize, term: u8, leader: Option<usize>) -> Result<(), String> {
        let own = self.seen(row)?;
        if own.role != Role::Leader && may_stand(&self.goal, row, term) {
            return self.stand(row, term);
        }
        if let Some(leader) = leader {
            // An append that fits would also bring the leader's commit index.
            let (sender, commit) = (self.seen(leader)?, self.goal.nodes[row].commit);
            let fits = own.log.starts_with(before_term(&sender.log, term));
            if fits && commit.is_some_and(|commit| (1..sender.commit).contains(&commit)) {
                return self.learn_term(row, leader);
            }
            return self.make_durable(self.delivery_up_to(leader, row, 0)?, row);
        }
        let mut others = self.rows_with(|other, node| {
            let is_candidate = node.term == term && node.vote == Some(other);
            other != row && (is_candidate || (node.term < term && may_stand(&self.goal, other, term)))
        });
        others.sort_by_key(|other| self.seen(*other).map(|node| (rank(&node.log), node.role == Role::Leader)).ok());
        let other = *others.first().ok_or(DISAGREES)?;
        self.step_down(other, term)?;
        self.stand(other, term)?;
        if rank(&self.seen(other)?.log) < rank(&own.log) { self.ask(other, row) } else { self.learn_term(row, other) }
    }

    fn elect(&mut self, leader: usize, term: u8) -> Result<(), String> {
        let log = self.seen(leader)?.log;
        let mut voters = self.rows_with(|row, node| {
            row != leader && rank(&node.log) <= rank(&log) && may_vote(&self.goal, row, leader, term)
        });
        let has_voted = self.rows_with(|_, node| node.term == term);
        voters.sort_by_key(|row| !has_voted.contains(row));
        voters.truncate(majority_of(self.rows().len()) - 1);
        for &voter in voters.iter().filter(|row| !has_voted.contains(row)) {
            self.ask(leader, voter)?;
        }
        voters.into_iter().try_for_each(|voter| self.make(self.delivery(voter, leader)?))
    }

    /// Lets an elected leader append, copy and commit.
    fn lead(&mut self, turn: &Turn) -> Result<(), String> {
        let (reign, leader) = (&turn.reign, turn.reign.leader);
        let old = before_term(&reign.log, reign.term).len();
        if turn.stored > old {
            self.flush(leader)?;
        }
        if self.minds_commits() {
            self.append_up_to(turn, reign.log.len())?;
        }
        let mut commits = Vec::from_iter(turn.learners.iter().map(|it| it.1).filter(|commit| *commit > old));
        commits.sort_unstable();
        commits.dedup();
        // A leader sends all that it has. So it reaches each follower before it gets the next command.
        let (mut copies, mut acknowledgements) = (reign.copies.clone(), Vec::new());
        copies.sort_by_key(|(_, length)| *length);
        for (follower, length) in copies {
            self.append_up_to(turn, length)?;
            for &commit in commits.iter().filter(|commit| **commit <= length) {
                self.copy(leader, follower, commit)?;
                acknowledgements.push((commit, self.delivery(follower, leader)?));
            }
            if !commits.contains(&length) {
                self.copy(leader, follower, length)?;
            }
        }
        self.append_up_to(turn, reign.log.len())?;
        // Only now does the leader commit, step by step. Each follower hears of it at the step at which it must stay.
        for commit in commits {
            for (_, next) in acknowledgements.iter().filter(|it| it.0 == commit) {
                self.make(*next)?;
            }
            let followers = turn.learners.iter().filter(|it| it.1 == commit && it.0 != leader);
            for (position, &(follower, _)) in followers.enumerate() {
                if position == 0 {
                    self.make(Move::FireTimer(id_of(leader)))?;
                }
                self.copy(leader, follower, self.seen(follower)?.log.len())?;
            }
        }
        Ok(())
    }

    fn append_up_to(&mut self, Turn { reign, stored, .. }: &Turn, length: usize) -> Result<(), String> {
        for index in self.seen(reign.leader)?.log.len()..length {
            let nonce = u64::from(reign.term) << 16 | index as u64;
            self.make(Move::Propose(id_of(reign.leader), nonce))?;
            if index < *stored {
                self.flush(reign.leader)?;
            }
        }
        Ok(())
    }

    /// Lets a leader and a follower exchange messages until the follower acknowledges so many entries. That answer stays in flight.
    fn copy(&mut self, leader: usize, follower: usize, length: usize) -> Result<(), String> {
        // Each refusal takes the leader back by at least one entry.
        for _ in 0..self.seen(leader)?.log.len() + 2 {
            let (_, Message::AppendEntries(append)) = self.latest(leader, follower)? else {
                break;
            };
            let previous = append.prev_log_index.0 as usize;
            let next = if previous > length {
                self.delivery(leader, follower)?
            } else if self.minds_commits() && previous + append.entries.len() < length {
                // The leader sends more only after an answer. An answer for old entries alone commits nothing.
                self.delivery_up_to(leader, follower, previous)?
            } else {
                self.delivery_up_to(leader, follower, length)?
            };
            self.make_durable(next, follower)?;
            if let (_, Message::AppendEntriesReply(reply)) = self.latest(follower, leader)?
                && matches!(reply.outcome, AppendOutcome::Matched { match_index } if match_index.0 >= length as u64)
            {
                return Ok(());
            }
            self.make(self.delivery(follower, leader)?)?;
        }
        Err(DISAGREES.to_owned())
    }
}
