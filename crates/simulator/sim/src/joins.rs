//! Simulates servers that join a cluster and move to other addresses, with the decisions of [`node::joining`].
//!
//! 1. Machines join three founders at the same time. Each can crash at any step, or lose its folder, and repeats its command.
//! 2. Some members move at once, or all of them.
//!
//! Requests arrive late, and leaders are cut off. A node reaches another only at an address that it knows. After each part, the faults end.
//! Then each machine must run one voter, the log must have its address, and the cluster must have no further member.
//! No two machines may get the same number.

mod machine;
mod network;

use node::joining::{Member, placement};
use node::protocol::{AdminRequest, Reply, RequestId};
use raft_core::{Change, Duration, EmptyDisk, Features, Instant, NodeId, Role};
use rand::rngs::ChaCha8Rng;
use rand::{RngExt, SeedableRng};
use trace::UserAction;

use self::machine::{Machine, PORT, Roster, Step};
use self::network::Network;
use crate::check::{Guarantee, Violation};
use crate::{FaultKinds, Histories, Scenario, ScenarioOptions, Settings, World};

const FOUNDERS: u8 = 3;
/// The time between two steps of each machine.
const TICK: Duration = Duration::from_millis(10);
/// The time for which each part has faults.
const FAULTY: Duration = Duration::from_millis(3_000);
/// The time in which the cluster must be right after that.
const SETTLES_WITHIN: Duration = Duration::from_millis(30_000);
/// The longest time for which a process is down, a leader is cut off, or a request is on its way.
const DELAY_US_MAX: u64 = 800_000;
/// The number of machines that can lose their folders. With more, the voters with data could be no majority.
const LOSERS_MAX: usize = 2;

/// What happened in a run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    /// Crashes of machines that had not joined yet.
    pub interrupted_joins: u32,
    /// Folders that were lost.
    pub lost_folders: u32,
    /// Members that have moved.
    pub moves: u32,
    /// Whether all members have moved at once.
    pub have_all_moved: bool,
}

/// Runs one seed. Without `waits_for_commit`, a node takes a place that the cluster may still drop, which shows what that rule is for.
///
/// # Errors
/// A guarantee of Raft is violated, two machines have one number, or the members are wrong at the end of a part.
pub fn run(seed: u64, waits_for_commit: bool) -> Result<Counts, Violation> {
    let options = ScenarioOptions {
        nodes: Some(FOUNDERS),
        seconds: Some(10),
        rate: Some(5),
        faults: Some(FaultKinds::default()),
        features: Some(Features::default()),
        ..ScenarioOptions::default()
    };
    let scenario = Scenario::of(Settings {
        spares: 0,
        lost_disk: EmptyDisk::Wiped,
        histories: Histories::One,
        ..Settings::drawn(seed, options)
    });
    let mut run = Run::new(World::new(&scenario)?, seed, waits_for_commit);
    run.pass_part()?;
    run.move_members()?;
    run.pass_part()?;
    run.world.history_checker.judge(run.world.now(), Instant::NEVER)?;
    Ok(run.counts)
}

/// A change of the members on its way to a node. It arrives even if its sender has crashed.
struct Order {
    arrives: Instant,
    to: NodeId,
    change: Change,
    /// The index of the machine that waits for the answer, and the number of its attempt.
    sender: (usize, u64),
}

struct Run<'a> {
    world: World<'a>,
    random: ChaCha8Rng,
    founders: Vec<Member>,
    machines: Vec<Machine>,
    network: Network,
    orders: Vec<Order>,
    /// The orders that a node has received, each with its sender.
    received: Vec<(RequestId, (usize, u64))>,
    waits_for_commit: bool,
    counts: Counts,
}

impl<'a> Run<'a> {
    fn new(world: World<'a>, seed: u64, waits_for_commit: bool) -> Run<'a> {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        let founder = |id| Member::at(NodeId(id), format!("founder-{id}"), PORT);
        let founders: Vec<Member> = (1..=FOUNDERS).map(founder).collect();
        let mut machines: Vec<Machine> = founders.iter().map(|node| Machine::of(node, &founders)).collect();
        for number in 1..=random.random_range(1..=3) {
            machines.push(Machine::empty(format!("machine-{number}"), random.random()));
        }
        Run {
            world,
            random,
            founders,
            machines,
            network: Network::default(),
            orders: Vec::new(),
            received: Vec::new(),
            waits_for_commit,
            counts: Counts::default(),
        }
    }

    /// Runs with faults, and then without them until the cluster is right.
    fn pass_part(&mut self) -> Result<(), Violation> {
        let calm = self.world.now() + FAULTY;
        while self.world.now() < calm {
            self.draw_faults()?;
            self.tick(true)?;
        }
        while let Some(flaw) = self.flaw() {
            if self.world.now() > calm + SETTLES_WITHIN {
                return Err(self.world.violation(Guarantee::Converges, flaw));
            }
            self.tick(false)?;
        }
        Ok(())
    }

    fn later(&mut self) -> Instant {
        self.world.now() + Duration(self.random.random_range(0..DELAY_US_MAX))
    }

    fn draw_faults(&mut self) -> Result<(), Violation> {
        for position in 0..self.machines.len() {
            let is_joining = self.machines[position].is_joining();
            if !self.random.random_ratio(1, if is_joining { 8 } else { 400 }) {
                continue;
            }
            self.counts.interrupted_joins += u32::from(is_joining);
            let until = if is_joining { self.world.now() } else { self.later() };
            self.stop(position, until)?;
            let may_lose = (self.founders.len()..self.founders.len() + LOSERS_MAX).contains(&position);
            if may_lose && self.counts.moves == 0 && self.random.random_ratio(1, 4) {
                self.counts.lost_folders += 1;
                self.machines[position].lose_folder();
            }
        }
        Ok(())
    }

    fn stop(&mut self, position: usize, until: Instant) -> Result<(), Violation> {
        let stopped = self.machines[position].stop(until);
        stopped.map_or(Ok(()), |id| self.world.act(&UserAction::Crash(id)))
    }

    /// Moves members as the manual says: each gets the new address of one member, and this one that of another.
    fn move_members(&mut self) -> Result<(), Violation> {
        let are_all = self.random.random_ratio(1, 3);
        for position in 0..self.machines.len() {
            if !are_all && self.random.random() {
                continue;
            }
            let members: Vec<Member> = self.machines.iter().filter_map(|it| it.member.clone()).collect();
            let moved = Member { host: format!("moved-{position}"), ..members[position].clone() };
            if let Err(why) = placement::check_move(&moved, &members) {
                return Err(self.world.violation(Guarantee::Converges, why.to_string()));
            }
            let until = self.later();
            self.stop(position, until)?;
            self.machines[position].member = Some(moved);
            self.counts.moves += 1;
        }
        self.counts.have_all_moved = self.counts.moves as usize == self.machines.len();
        let contacts = [0, 1].map(|position| self.machines[position].member.clone());
        for (position, machine) in self.machines.iter_mut().enumerate() {
            if machine.member.as_ref().is_some_and(|node| node.host.starts_with("moved")) {
                machine.contact.clone_from(&contacts[usize::from(position == 0)]);
            }
        }
        Ok(())
    }

    fn tick(&mut self, has_faults: bool) -> Result<(), Violation> {
        self.world.run_until(self.world.now() + TICK, |_| false)?;
        for node in self.world.nodes() {
            self.machines.iter_mut().for_each(|machine| machine.follow(node));
        }
        self.deliver_orders(has_faults)?;
        self.network.connect(&mut self.world, &mut self.machines)?;
        for (request, reply) in std::mem::take(&mut self.world.direct_replies) {
            if let Some(&(_, (position, attempt))) = self.received.iter().find(|(id, _)| *id == request) {
                self.machines[position].receive(attempt, &reply);
            }
        }
        (0..self.machines.len()).try_for_each(|position| self.step(position, has_faults))?;
        self.commit_moves()
    }

    /// Lets a machine take the next step of its start.
    fn step(&mut self, position: usize, has_faults: bool) -> Result<(), Violation> {
        let roster = self.machines[position].is_joining().then(|| self.roster()).flatten();
        match self.machines[position].step(self.world.now(), roster.as_ref(), &self.founders) {
            Ok(Step::Wait) => Ok(()),
            Ok(Step::Send { to, change, attempt }) => {
                let is_late = has_faults && self.random.random_ratio(1, 4);
                let arrives = if is_late { self.later() } else { self.world.now() };
                self.orders.push(Order { arrives, to, change, sender: (position, attempt) });
                Ok(())
            }
            Ok(Step::Boot { id, is_empty }) => {
                let has_number = |machine: &&Machine| machine.member.as_ref().is_some_and(|node| node.id == id);
                if self.machines.iter().filter(has_number).count() > 1 {
                    let detail = format!("two machines have joined as {id}");
                    return Err(self.world.violation(Guarantee::Converges, detail));
                }
                if is_empty {
                    self.world.act(&UserAction::Wipe(id))?;
                }
                self.world.act(&UserAction::Start(id))
            }
            Err(why) => Err(self.world.violation(Guarantee::Converges, format!("a join is refused: {why}"))),
        }
    }

    /// Returns the members that the leader knows, or without a leader, the latest that another node knows.
    fn roster(&self) -> Option<Roster> {
        let leader = self.world.followed_leader();
        let nodes = self.world.nodes();
        let node = nodes.max_by_key(|node| (Some(node.view().id) == leader, node.view().configuration_index))?;
        let mut roster = self.machines.iter().find_map(|machine| machine.roster(node, &self.founders))?;
        roster.seats.is_committed |= !self.waits_for_commit;
        Some(roster)
    }

    fn deliver_orders(&mut self, has_faults: bool) -> Result<(), Violation> {
        let now = self.world.now();
        let due: Vec<Order> = self.orders.extract_if(.., |order| order.arrives <= now).collect();
        for order in due {
            if has_faults && self.random.random_ratio(1, 6) {
                self.network.isolated = Some((order.to, self.later()));
            }
            match self.change_members(order.to, order.change)? {
                Ok(request) => self.received.push((request, order.sender)),
                Err(reply) => self.machines[order.sender.0].receive(order.sender.1, &reply),
            }
        }
        Ok(())
    }

    /// Gives a change to a process. Returns the id of the request to its node, or the reply of the process itself.
    fn change_members(&mut self, to: NodeId, mut change: Change) -> Result<Result<RequestId, Reply>, Violation> {
        let node = self.world.nodes().find(|node| node.view().id == to);
        let Some(node) = node.filter(|node| node.view().role == Role::Leader) else {
            return Ok(Err(Reply::NotLeader { leader: None }));
        };
        self.machines.iter_mut().for_each(|machine| machine.follow(node));
        let addresses = self.machines.iter().find_map(|machine| machine.addresses_of(to));
        if let Some(Err(refusal)) = addresses.map(|addresses| addresses.complete(&mut change)) {
            return Ok(Err(Reply::Admin(Err(refusal))));
        }
        for (id, _) in &change.goals {
            while !self.world.ids().contains(id) && self.world.add_slot().is_some() {}
        }
        self.network.connect(&mut self.world, &mut self.machines)?;
        self.world.request_now(to, AdminRequest::ChangeMembers(change)).map(Ok)
    }

    fn commit_moves(&mut self) -> Result<(), Violation> {
        let Some(leader) = self.world.leading_node().map(|node| node.view().id) else {
            return Ok(());
        };
        let addresses = self.machines.iter().find_map(|machine| machine.addresses_of(leader));
        if addresses.is_some_and(|addresses| !addresses.moved().is_empty()) {
            // The next tick asks again, whatever the answer is.
            let _ = self.change_members(leader, Change::default())?;
        }
        Ok(())
    }

    /// Returns what is not right yet.
    fn flaw(&self) -> Option<String> {
        let Some(leader) = self.world.leading_node().map(|node| node.view()) else {
            return Some("the cluster has no leader".to_owned());
        };
        let addresses = self.machines.iter().find_map(|it| it.addresses_of(leader.id))?;
        let logged = leader.configuration.voters().map(|id| addresses.of(id).logged.cloned());
        let logged: Vec<Option<Member>> = logged.collect();
        let mut machines: Vec<Option<Member>> = self.machines.iter().map(|it| it.member.clone()).collect();
        machines.sort_by_key(|node| node.as_ref().map(|node| node.id));
        let is_right = logged == machines && leader.configuration.members.len() == machines.len();
        (!(is_right && self.orders.is_empty() && self.world.has_converged())).then(|| {
            let nodes = self.world.describe_nodes();
            format!("the log has the voters {logged:?}, and the machines are {machines:?}; {nodes}")
        })
    }
}
