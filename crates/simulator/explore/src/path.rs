//! A single run through the states, and the same run as moves of the simulator.

use std::collections::BTreeSet;

use node::protocol::MessageSummary;
use raft_core::{Duration, Instant, LogIndex, NodeId, Role, Standing, Term, Timing};
use sim::{Move, SLOW_TIMING, Scenario};

use crate::bounds::Bounds;
use crate::folder::Folder;
use crate::goal::Goal;
use crate::guarantees::Violation;
use crate::host::OldDisk;
use crate::milestones::Milestone;
use crate::space::Space;
use crate::start::Start;
use crate::step::{Action, FAST_TIMING, Packet, STEP, Step};
use crate::symmetry::position;
use crate::tables::NONE;

/// A step that a run can take next.
pub(crate) struct Choice {
    node: NodeId,
    step: Step,
    sent: Vec<Packet>,
    flushes: u8,
    began_to_ask: bool,
    milestones: Vec<Milestone>,
    state: Vec<u32>,
    /// The fingerprint under which the search knows the next state.
    pub(crate) fingerprint: u64,
    pub(crate) violation: Option<Violation>,
    /// Whether the goal holds in this step, or after it.
    pub(crate) is_goal: bool,
}

/// A run from the first state of a space.
pub(crate) struct Path<'a> {
    space: &'a mut Space,
    pub(crate) taken: Vec<Choice>,
}

impl Path<'_> {
    pub(crate) fn new(space: &mut Space) -> Path<'_> {
        let taken = Vec::new();
        Path { space, taken }
    }

    pub(crate) fn state(&self) -> Vec<u32> {
        let last = self.taken.last();
        last.map_or_else(|| self.space.first.clone(), |choice| choice.state.clone())
    }

    pub(crate) fn next_steps(&mut self) -> Vec<Choice> {
        let state = self.state();
        let questions: Vec<_> = self.space.open_questions(&state).collect();
        self.space.tables.learn(&questions);
        let mut choices = Vec::new();
        self.space.each_step(&state, &mut Vec::new(), |node, effect, next| {
            choices.push(Choice {
                node,
                step: effect.step,
                sent: effect.sent.to_vec(),
                flushes: effect.flushes,
                began_to_ask: effect.began_to_ask,
                milestones: effect.milestones.to_vec(),
                state: next.to_vec(),
                fingerprint: self.space.fingerprint(next),
                violation: effect.violation.as_deref().cloned().or(self.space.check(next).err()),
                is_goal: self.space.goal.is_step(effect) || self.space.is_goal(next),
            });
        });
        choices
    }

    pub(crate) fn take(&mut self, choice: Choice) {
        self.taken.push(choice);
    }

    /// Returns the violation in the last step, or after it.
    pub(crate) fn violation(&self) -> Option<Violation> {
        self.taken.last()?.violation.clone()
    }

    /// Returns the run of the start, continued with these steps.
    pub(crate) fn scenario(&self, start: &Start) -> Scenario {
        let mut scenario = start.scenario.clone();
        let mut now = scenario.moves.last().map_or(Instant(0), |(at, _)| *at);
        let mut sent: Vec<Packet> = Vec::new();
        for (number, choice) in self.taken.iter().enumerate() {
            if matches!(choice.step.action, Action::Thaw | Action::PutBack) {
                break;
            }
            let node = choice.node;
            let timing = match choice.step.action {
                Action::Transfer(_) => Some(self.timing_of_transfer(number)),
                _ => choice.step.is_late.then_some(FAST_TIMING),
            };
            let mut moves = Vec::from_iter(timing.map(|timing| Move::SetTiming(node, timing)));
            moves.extend(move_of(node, choice.step.action, &sent));
            moves.extend(timing.map(|_| Move::SetTiming(node, SLOW_TIMING)));
            moves.extend((0..choice.flushes).map(|_| Move::Flush(node)));
            now = now + STEP;
            scenario.moves.extend(moves.into_iter().map(|next| (now, next)));

            for packet in sent.iter_mut().filter(|_| choice.began_to_ask) {
                *packet = self.space.tables.outdate(*packet, node);
            }
            sent.extend(&choice.sent);
        }
        scenario
    }

    /// Returns timers with which the transfer of this step has its deadline just before the next late step of its node.
    fn timing_of_transfer(&self, number: usize) -> Timing {
        let is_late = |later: &Choice| later.node == self.taken[number].node && later.step.is_late;
        let Some(steps) = self.taken[number..].iter().position(is_late) else {
            return SLOW_TIMING;
        };
        let deadline = STEP.0 * steps as u64 - 1;
        Timing {
            heartbeat: Duration(deadline - 2),
            election_min: Duration(deadline - 1),
            election_max: Duration(deadline),
        }
    }

    /// Returns a sentence for each step.
    pub(crate) fn sentences(&self) -> Vec<String> {
        let mut state = self.space.first.clone();
        let mut sentences = Vec::new();
        for Choice { node, step, state: next, .. } in &self.taken {
            let [before, after] = [&state, next].map(|state| self.sketch(state[position(*node)]));
            let cause = match step.action {
                Action::Wait => format!("{node} waits"),
                Action::Timer if before.role == Role::Leader => format!("{node} sends heartbeats"),
                Action::Timer => format!("{node} times out"),
                Action::Receive(packet) => {
                    let message = MessageSummary::from(&self.space.tables.content(packet).0);
                    format!("{node} receives from {}: {message}", packet.from())
                }
                Action::Flush => format!("{node} finishes a write"),
                Action::Restart => format!("{node} crashes and restarts"),
                Action::Wipe => format!("{node} restarts with an empty disk"),
                Action::PutBack => Folder::sentence(*node),
                Action::Thaw => OldDisk::sentence(*node),
                Action::Propose(_) => format!("{node} gets a command"),
                Action::Transfer(to) => format!("{node} is asked to hand over to {to}"),
                Action::Change(other, Standing::Voter) => format!("{node} is asked to add {other}"),
                Action::Change(other, _) => format!("{node} is asked to remove {other}"),
            };
            let late = if step.is_late { ", after all its deadlines" } else { "" };
            sentences.push(format!("{cause}{late}{}", after.news_since(&before)));
            state.clone_from(next);
        }
        sentences
    }

    fn sketch(&self, host: u32) -> Sketch {
        Sketch::of(&self.space.tables.host(host).view())
    }
}

/// Returns the move for an action. `sent` has all messages so far.
fn move_of(node: NodeId, action: Action, sent: &[Packet]) -> Option<Move> {
    Some(match action {
        Action::Wait | Action::Thaw | Action::PutBack => return None,
        Action::Timer => Move::FireTimer(node),
        Action::Receive(packet) => {
            let (from, to) = (packet.from(), packet.to());
            let mut on_link = sent.iter().filter(|other| (other.from(), other.to()) == (from, to));
            let number = on_link.position(|other| *other == packet).expect("this was sent") as u32;
            Move::Deliver { from, to, number }
        }
        Action::Flush => Move::Flush(node),
        Action::Restart => Move::Restart(node),
        Action::Wipe => Move::Wipe(node),
        Action::Propose(nonce) => Move::Propose(node, nonce),
        Action::Transfer(to) => Move::Transfer(node, to),
        Action::Change(other, goal) => Move::Change(node, other, goal),
    })
}

/// The main events of a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Sketch {
    role: Role,
    term: Term,
    vote: Option<NodeId>,
    snapshot_index: LogIndex,
    log: Vec<Term>,
    commit_index: LogIndex,
    durable_index: LogIndex,
    transfer_to: Option<NodeId>,
    is_rejoining: bool,
    /// The next index and the match index of each follower.
    progress: Vec<(LogIndex, LogIndex)>,
}

impl Sketch {
    /// Returns the sketch of a node.
    pub fn of(view: &raft_core::View<'_, node::Replica>) -> Sketch {
        Sketch {
            role: view.role,
            term: view.term,
            vote: view.voted_for,
            snapshot_index: view.snapshot_index(),
            log: view.log.iter().map(|entry| entry.term).collect(),
            commit_index: view.commit_index,
            durable_index: view.durable_index,
            transfer_to: view.transfer_to,
            is_rejoining: view.is_rejoining,
            progress: view.progress.iter().map(|it| (it.next_index, it.match_index)).collect(),
        }
    }

    /// Returns what has changed, as the end of a sentence.
    fn news_since(&self, before: &Sketch) -> String {
        let mut news = Vec::new();
        if (self.role, self.term) != (before.role, before.term) {
            let role = match self.role {
                Role::Follower => "follower",
                Role::PreCandidate => "pre-candidate",
                Role::Candidate => "candidate",
                Role::Leader => "leader",
            };
            news.push(format!("{role} in {}", self.term));
        }
        if let Some(vote) =
            self.vote.filter(|_| self.vote != before.vote && (self.role == Role::Follower || self.term == before.term))
        {
            news.push(format!("votes for {vote}"));
        }
        if let Some(last) = self.log.last().filter(|_| self.log != before.log) {
            let index = self.snapshot_index.0 + self.log.len() as u64;
            news.push(format!("log ends with entry {index} of {last}"));
        }
        if self.commit_index > before.commit_index {
            news.push(format!("commits entry {}", self.commit_index));
        }
        if news.is_empty() { String::new() } else { format!(" → {}", news.join(", ")) }
    }
}

/// One run through the states of a search.
#[derive(Debug)]
pub struct Walk {
    /// The run for the simulator.
    pub scenario: Scenario,
    /// The running nodes at its end, as the search sees them.
    pub nodes: Vec<Sketch>,
    /// What has happened in it.
    pub milestones: BTreeSet<Milestone>,
    /// The violation with which it ends, if it does.
    pub violation: Option<Violation>,
}

/// Takes up to `steps` steps, to compare the search with the simulator. `choose` gets the number of possible steps, and returns the
/// position of one.
pub fn walk(start: &Start, bounds: &Bounds, steps: usize, mut choose: impl FnMut(usize) -> usize) -> Walk {
    let mut space = Space::new(start, bounds, Goal::Violation);
    let (mut path, mut violation) = (Path::new(&mut space), None);
    while path.taken.len() < steps && violation.is_none() {
        let mut choices = path.next_steps();
        if choices.is_empty() {
            break;
        }
        let choice = choices.swap_remove(choose(choices.len()));
        violation.clone_from(&choice.violation);
        path.take(choice);
    }
    let state = path.state();
    let running = state[..start.hosts.len()].iter().filter(|host| **host != NONE);
    Walk {
        scenario: path.scenario(start),
        nodes: running.map(|host| path.sketch(*host)).collect(),
        milestones: path.taken.iter().flat_map(|choice| &choice.milestones).copied().collect(),
        violation,
    }
}
