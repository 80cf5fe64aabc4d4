//! Draws the faults and operations of one future.
//!
//! A fault at a random instant mostly hits an idle follower. So most faults wait until a node does something that
//! matters, such as a vote, and then hit that node.

use std::collections::BTreeSet;

use ftqueue::{Command, Label, Operation, QueueId, Read, Write};
use node::Node;
use page_protocol::FutureFault;
use raft_core::{Duration, Instant, NodeId, Payload, Role};
use rand::rngs::ChaCha8Rng;
use rand::{Rng, SeedableRng};
use trace::Membership;

use super::change::Change;
use super::trial::{Cue, Trial};

/// The most operations at random instants of a future.
const CALLS_MAX: u64 = 6;
/// The shortest time that a delay adds, in milliseconds.
const DELAY_MS_MIN: u64 = 50;

/// When a fault begins, and which node it hits.
#[derive(Clone, Copy, PartialEq)]
enum Aim {
    Leader,
    AnyNode,
    After(Cue),
}

#[derive(Clone, Copy, PartialEq)]
enum Harm {
    Crash,
    /// A crash with a restart within the same election.
    Reboot,
    Isolate,
    /// Cuts the node off from as many others as leave it a majority.
    CutSome,
    /// Splits the cluster, with the node in the smaller part.
    Split,
    Drop,
    Delay,
}

/// A fault, with its weights as the first fault of a future and as a further one. A calm cluster has no election, so
/// the first fault seldom waits for one.
type Tactic = (Aim, Harm, [usize; 2]);

const TACTICS: &[Tactic] = &[
    (Aim::Leader, Harm::Crash, [4, 2]),
    (Aim::Leader, Harm::Reboot, [6, 1]),
    (Aim::Leader, Harm::Isolate, [3, 1]),
    (Aim::Leader, Harm::CutSome, [2, 1]),
    (Aim::Leader, Harm::Split, [2, 1]),
    (Aim::Leader, Harm::Delay, [2, 1]),
    (Aim::AnyNode, Harm::Crash, [2, 2]),
    (Aim::AnyNode, Harm::Isolate, [2, 1]),
    (Aim::AnyNode, Harm::Split, [1, 1]),
    (Aim::AnyNode, Harm::Delay, [0, 1]),
    (Aim::After(Cue::SentHeartbeat), Harm::Drop, [1, 1]),
    (Aim::After(Cue::AskedForVotes), Harm::Crash, [0, 2]),
    (Aim::After(Cue::AskedForVotes), Harm::CutSome, [0, 6]),
    (Aim::After(Cue::AskedForVotes), Harm::Drop, [0, 3]),
    (Aim::After(Cue::Voted), Harm::Reboot, [1, 10]),
    (Aim::After(Cue::Voted), Harm::Drop, [0, 1]),
    (Aim::After(Cue::AskedForVotes), Harm::Delay, [0, 1]),
    (Aim::After(Cue::Elected), Harm::Crash, [0, 2]),
    (Aim::After(Cue::Elected), Harm::Isolate, [0, 3]),
    (Aim::After(Cue::SentEntries), Harm::Split, [2, 2]),
    (Aim::After(Cue::SentEntries), Harm::Drop, [1, 1]),
    (Aim::After(Cue::Appended), Harm::Reboot, [2, 3]),
    (Aim::After(Cue::Answered), Harm::Crash, [1, 2]),
    (Aim::After(Cue::Answered), Harm::Isolate, [1, 1]),
];

impl Harm {
    fn kind(self) -> FutureFault {
        match self {
            Harm::Crash | Harm::Reboot => FutureFault::Crash,
            Harm::Isolate | Harm::CutSome | Harm::Split => FutureFault::Cut,
            Harm::Drop => FutureFault::Drop,
            Harm::Delay => FutureFault::Delay,
        }
    }
}

/// What the clients of all futures know.
pub(super) struct Workload {
    /// The operations that the goal names.
    named: Vec<Operation>,
    /// The items in the logs. A condition cannot tell two pushes of the same item apart.
    used: BTreeSet<i64>,
}

impl Workload {
    pub(super) fn new(beginning: &Trial, goal: &str) -> Workload {
        let goal = goal.trim_end_matches('.').to_lowercase();
        let words: Vec<&str> = goal.split_whitespace().collect();
        let phrases = words.windows(2).chain(words.windows(3));
        let nodes = beginning.members().into_iter().filter_map(|member| member.node);
        let pushes = nodes.flat_map(|node| node.view().log).filter_map(|entry| match &entry.payload {
            Payload::Command(Command::Write { write, .. }) => write.pushes(),
            _ => None,
        });
        Workload {
            named: phrases.filter_map(|words| words.join(" ").parse().ok()).collect(),
            used: pushes.flat_map(|(_, items)| items).copied().collect(),
        }
    }
}

/// Something to do at an instant.
enum Due {
    Fault(Aim, Harm),
    Call,
    Change(u32, Change),
}

/// The source of one future's faults and operations.
pub(super) struct Adversary<'a> {
    workload: &'a Workload,
    random: ChaCha8Rng,
    /// The longest election timeout, in microseconds. All times are drawn in proportion to it.
    timeout_us: u64,
    /// The latest comes first.
    planned: Vec<(Instant, Due)>,
    /// The faults that wait for a cue.
    armed: Vec<(Cue, Harm)>,
    /// The number of operations that wait until two nodes lead.
    probes: u8,
    groups: u32,
    /// The last item that was pushed.
    item: i64,
}

impl<'a> Adversary<'a> {
    /// Plans at most so many faults of these kinds.
    pub(super) fn new(
        trial: &Trial,
        workload: &'a Workload,
        kinds: &[FutureFault],
        faults: u8,
        seed: u64,
    ) -> Adversary<'a> {
        let mut adversary = Adversary {
            workload,
            random: ChaCha8Rng::seed_from_u64(seed),
            timeout_us: trial.world.settings().timing.election_max.0,
            planned: Vec::new(),
            armed: Vec::new(),
            probes: 0,
            groups: 0,
            item: 41,
        };
        // The first future shows what happens by itself.
        if faults > 0 {
            adversary.plan_faults(trial, kinds, faults);
            adversary.plan_recovery(trial, kinds);
            adversary.plan_calls(trial);
        }
        adversary
    }

    /// Runs a future to its end.
    pub(super) fn play(mut self, trial: &mut Trial) {
        while !trial.is_over() {
            trial.advance(self.planned.last().map_or(Instant::NEVER, |(at, _)| *at));
            self.probe_two_leaders(trial);
            let cued = trial.cues.iter().find_map(|(cue, node)| {
                let position = self.armed.iter().position(|(awaited, _)| awaited == cue)?;
                Some((position, *node))
            });
            // Some cues pass, so that the second voter or the second election is hit, too.
            if let Some((position, node)) = cued
                && !self.one_in(4)
            {
                let (_, harm) = self.armed.remove(position);
                self.hit(trial, node, harm);
            }
            while let Some((_, due)) = self.planned.pop_if(|(at, _)| *at <= trial.now()) {
                self.carry_out(trial, due);
            }
        }
    }

    /// Writes at a new leader, and then reads at the old one. Check-quorum leaves too little time to meet both by chance.
    fn probe_two_leaders(&mut self, trial: &Trial) {
        let awaited = match self.probes {
            0 => return,
            1 => Cue::Answered,
            _ => Cue::Elected,
        };
        let Some(&(_, new)) = trial.cues.iter().find(|(cue, _)| *cue == awaited) else {
            return;
        };
        let is_old = |node: &&Node| node.view().role == Role::Leader && node.view().id != new;
        let Some(old) = trial.world.nodes().find(is_old) else {
            return;
        };
        let Some(qid) = old.queues().queues().next().map(|queue| queue.qid) else {
            return;
        };
        let call = match awaited {
            Cue::Elected => Change::Call(Some(new), self.push(qid)),
            _ => Change::Call(Some(old.view().id), Operation::Read(Read::Qsize { qid })),
        };
        self.probes -= 1;
        // The client must have its answer before the read begins.
        let (at, group) = (trial.now() + Duration::from_millis(1), self.new_group());
        self.schedule(at, Due::Change(group, call));
    }

    fn plan_faults(&mut self, trial: &Trial, kinds: &[FutureFault], faults: u8) {
        let first = self.some_instant(trial, trial.now());
        let mut tactic = None;
        for fault in 0..faults {
            // A forgotten vote matters only in a disturbed election. Some other goals need the same fault several times.
            let is_disturbed = matches!(tactic, Some((Aim::After(Cue::AskedForVotes), _)));
            if is_disturbed && kinds.contains(&FutureFault::Crash) && !self.one_in(3) {
                tactic = Some((Aim::After(Cue::Voted), Harm::Reboot));
            } else if tactic.is_none() || !self.one_in(5) {
                let allowed = TACTICS.iter().filter(|(_, harm, _)| kinds.contains(&harm.kind()));
                let lots = allowed.flat_map(|&(aim, harm, weights)| {
                    std::iter::repeat_n((aim, harm), weights[usize::from(fault > 0)])
                });
                tactic = self.pick(lots);
            }
            let Some((aim, harm)) = tactic else { return };
            let is_early = fault == 0 || matches!(aim, Aim::After(_)) && !self.one_in(5);
            let at = if is_early { first } else { self.some_instant(trial, first) };
            self.schedule(at, Due::Fault(aim, harm));
        }
    }

    /// Ends some of the faults that began before the future.
    fn plan_recovery(&mut self, trial: &Trial, kinds: &[FutureFault]) {
        let members = trial.members();
        let down = members.iter().filter(|member| !member.runs && kinds.contains(&FutureFault::Crash));
        let is_cut = members.iter().filter_map(|member| member.node).flat_map(Node::links).any(|(_, link)| link.cut);
        let all = &trial.ground.start.members;
        let repair = (is_cut && kinds.contains(&FutureFault::Cut)).then(|| Change::Repair(all.clone(), all.clone()));
        for change in down.map(|member| Change::Restart(member.id)).chain(repair) {
            if self.one_in(2) {
                let (at, group) = (self.some_instant(trial, trial.now()), self.new_group());
                self.schedule(at, Due::Change(group, change));
            }
        }
    }

    fn plan_calls(&mut self, trial: &Trial) {
        if self.one_in(2) {
            return;
        }
        self.probes = if self.one_in(2) { 2 } else { 0 };
        // The first call creates a queue if there is none.
        self.schedule(trial.now() + Duration(1), Due::Call);
        for _ in 0..=self.below(CALLS_MAX) {
            let at = self.some_instant(trial, trial.now());
            self.schedule(at, Due::Call);
        }
    }

    fn carry_out(&mut self, trial: &mut Trial, due: Due) {
        match due {
            Due::Fault(Aim::After(cue), harm) => self.armed.push((cue, harm)),
            Due::Fault(aim, harm) => {
                let leader = (aim == Aim::Leader).then(|| self.some_leader(trial)).flatten();
                if let Some(node) = leader.or_else(|| self.pick(trial.world.nodes().map(|node| node.view().id))) {
                    self.hit(trial, node, harm);
                }
            }
            Due::Call => {
                let call = Change::Call(self.some_leader(trial), self.operation(trial));
                trial.apply(self.new_group(), call);
            }
            Due::Change(group, change) => trial.apply(group, change),
        }
    }

    /// Begins a fault, and plans its end.
    fn hit(&mut self, trial: &mut Trial, node: NodeId, harm: Harm) {
        let (change, group) = (self.fault(trial, node, harm), self.new_group());
        let lasts_us = match harm {
            Harm::Reboot if self.one_in(2) => Some(self.below(self.timeout_us / 200)),
            Harm::Reboot => Some(self.below(self.timeout_us / 10)),
            _ if self.one_in(3) => None,
            _ => Some(self.below(self.timeout_us * 3)),
        };
        if let Some((end, lasts_us)) = change.end().zip(lasts_us) {
            self.schedule(trial.now() + Duration(1 + lasts_us), Due::Change(group, end));
        }
        trial.apply(group, change);
    }

    fn fault(&mut self, trial: &Trial, node: NodeId, harm: Harm) -> Change {
        let mut others = trial.ground.start.members.clone();
        others.retain(|id| *id != node);
        // Only voters decide which part has a majority.
        let hit = trial.world.nodes().find(|it| it.view().id == node);
        let voters = hit.filter(|_| matches!(harm, Harm::CutSome | Harm::Split)).map(|it| Membership::of(it).voters);
        let does_not_count = |id: &mut NodeId| voters.as_ref().is_some_and(|voters| !voters.contains(id));
        let non_voters: Vec<NodeId> = others.extract_if(.., does_not_count).collect();
        let count = match harm {
            Harm::CutSome => (others.len() / 2).max(1),
            Harm::Split => (others.len() / 2 + 1).min(others.len()),
            Harm::Drop | Harm::Delay if self.one_in(2) => 1 + self.below(others.len() as u64) as usize,
            _ => others.len(),
        };
        let mut spared = vec![node];
        // A pre-candidate becomes a rival only if it misses the request of this node, so it is spared last.
        let is_rival =
            |id: NodeId| trial.world.nodes().any(|it| (it.view().id, it.view().role) == (id, Role::PreCandidate));
        while others.len() > count {
            let position = self.pick((0..others.len()).filter(|position| !is_rival(others[*position])));
            spared.push(others.remove(position.unwrap_or(0)));
        }
        others.extend(non_voters);
        match harm {
            Harm::Crash | Harm::Reboot => Change::Crash(node),
            Harm::Isolate | Harm::CutSome => Change::Cut(vec![node], others),
            Harm::Split => Change::Cut(spared, others),
            Harm::Delay => {
                Change::Delay(node, others, Duration((DELAY_MS_MIN + self.below(self.timeout_us / 500)) * 1_000))
            }
            Harm::Drop => {
                let receivers = trial.world.nodes().filter(|to| others.contains(&to.view().id));
                let messages = receivers.flat_map(|to| to.arriving().map(|it| (to.view().id, it.message)));
                Change::Drop(node, messages.filter(|(_, message)| message.from == node).collect())
            }
        }
    }

    fn operation(&mut self, trial: &Trial) -> Operation {
        let workload = self.workload;
        if let Some(named) = self.pick(workload.named.iter())
            && self.one_in(2)
        {
            return named.clone();
        }
        let queue = trial.world.nodes().find_map(|node| node.queues().queues().next());
        let Some(qid) = queue.map(|queue| queue.qid) else {
            return Operation::Write(Write::CreateQueue { label: Label(1) });
        };
        match self.below(8) {
            0 => Operation::Write(Write::Pop { qid }),
            1 | 2 => Operation::Read(Read::Qsize { qid }),
            _ => self.push(qid),
        }
    }

    /// Returns a push of a new item.
    fn push(&mut self, qid: QueueId) -> Operation {
        self.item += 1;
        while self.workload.used.contains(&self.item) {
            self.item += 1;
        }
        Operation::Write(Write::Push { qid, item: self.item })
    }

    /// Draws one of the nodes that believe that they lead.
    fn some_leader(&mut self, trial: &Trial) -> Option<NodeId> {
        let leaders = trial.world.nodes().map(Node::view).filter(|view| view.role == Role::Leader);
        self.pick(leaders.map(|view| view.id))
    }

    /// Draws a later instant, mostly an early one: consequences need time.
    fn some_instant(&mut self, trial: &Trial, after: Instant) -> Instant {
        let left_us = trial.ground.until.since(after).0;
        let span_us = match self.below(8) {
            0 => self.timeout_us / 20,
            1 | 2 => self.timeout_us,
            3..6 => self.timeout_us * 3,
            _ => left_us,
        };
        after + Duration(1 + self.below(span_us.min(left_us / 4 * 3)))
    }

    fn schedule(&mut self, at: Instant, due: Due) {
        let position = self.planned.partition_point(|(other, _)| *other > at);
        self.planned.insert(position, (at, due));
    }

    fn new_group(&mut self) -> u32 {
        self.groups += 1;
        self.groups
    }

    fn pick<T>(&mut self, choices: impl Iterator<Item = T>) -> Option<T> {
        let choices: Vec<T> = choices.collect();
        let position = self.below(choices.len() as u64);
        choices.into_iter().nth(position as usize)
    }

    fn one_in(&mut self, cases: u64) -> bool {
        self.below(cases) == 0
    }

    fn below(&mut self, limit: u64) -> u64 {
        self.random.next_u64() % limit.max(1)
    }
}
