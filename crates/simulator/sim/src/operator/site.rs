//! All machines of a run, the connections between them, and the clients.

use ftqueue::{Answer, Label, QueueId, Sequence, Write};
use node::NodeInput;
use node::guards::{self, Running};
use node::joining::Member;
use node::joining::greeting::{Occupant, Rejection};
use node::protocol::{AdminRequest, Reply, Request, RequestId};
use raft_core::{Change, Duration, Instant, NodeId};
use rand::rngs::ChaCha8Rng;
use rand::{RngExt, SeedableRng};

use super::ledger::{Harm, Ledger};
use super::machine::{Folder, Machine, Safeguard, ids};

/// The time between two turns of a process. A frame takes at most as long.
const TICK: Duration = Duration::from_millis(10);
/// The number of ticks between two attempts to connect, and between two pushes.
const DIAL_TICKS: u64 = 5;
const PUSH_TICKS: u64 = 20;
/// The number of pushes within which all members must serve after a procedure without a slip.
const SETTLES_WITHIN: usize = 100;
pub(super) const QUEUE: QueueId = QueueId(1);

pub(super) struct Site {
    pub(super) random: ChaCha8Rng,
    pub(super) without: Option<Safeguard>,
    pub(super) is_careless: bool,
    pub(super) machines: Vec<Machine>,
    /// The machines that the operator takes for the members.
    pub(super) members: Vec<usize>,
    /// The epoch that the operator has last begun.
    pub(super) epoch: u64,
    /// The last backup, with the items that were acknowledged before it.
    pub(super) backup: (Vec<Folder>, Vec<i64>),
    pub(super) ledger: Ledger,
    pub(super) steps: Vec<String>,
    /// For each push: how many items were acknowledged before it. Its position is its item.
    pushes: Vec<usize>,
    /// The processes that were awake at the last attempt to connect.
    dialled: Vec<u64>,
    ticks: u64,
}

impl Site {
    pub(super) fn new(seed: u64, without: Option<Safeguard>, is_careless: bool) -> Site {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        let count = [1, 3, 3, 3, 5][random.random_range(0..5)];
        let founders = Vec::from_iter((0..count).map(|machine| Site::place(NodeId(machine as u8 + 1), machine)));
        let mut ledger = Ledger::default();
        ledger.of(0).given.clone_from(&founders);
        Site {
            random,
            without,
            is_careless,
            machines: founders.iter().map(|me| Machine::new(me.clone(), founders.clone())).collect(),
            members: (0..count).collect(),
            epoch: 0,
            backup: Default::default(),
            ledger,
            steps: Vec::new(),
            pushes: Vec::new(),
            dialled: Vec::new(),
            ticks: 0,
        }
    }

    /// Returns a node with the address of a machine.
    pub(super) fn place(id: NodeId, machine: usize) -> Member {
        Member::at(id, format!("machine-{machine}"), 7101)
    }

    pub(super) fn has(&self, safeguard: Safeguard) -> bool {
        self.without != Some(safeguard)
    }

    /// Draws whether the operator makes a slip here.
    pub(super) fn slips(&mut self) -> bool {
        self.is_careless && self.random.random_ratio(1, 3)
    }

    pub(super) fn note(&mut self, step: &str) {
        self.steps.push(format!("{} ms: {step}", self.now().0 / 1_000));
    }

    pub(super) fn now(&self) -> Instant {
        Instant(self.ticks * TICK.0)
    }

    /// Returns the machine whose process answers as this node, at its address.
    pub(super) fn answering(&self, at: &Member) -> Option<usize> {
        self.machines.iter().position(|it| it.me.id == at.id && it.me.host == at.host && it.awake().is_some())
    }

    pub(super) fn running(&self, nodes: &[Member]) -> Vec<Running> {
        nodes.iter().filter_map(|node| self.machines[self.answering(node)?].running()).collect()
    }

    /// Returns the member that leads the operator's epoch.
    pub(super) fn leader(&self) -> Option<usize> {
        let terms = self.members.iter().filter_map(|at| Some((self.machines[*at].leading()?.node.view().term, *at)));
        terms.filter(|(term, _)| term.epoch() == self.epoch).max().map(|(_, at)| at)
    }

    /// Starts or thaws the process of a machine. Another process at its address is stopped first.
    pub(super) fn start(&mut self, at: usize) {
        let host = self.machines[at].me.host.clone();
        let others = self.machines.iter_mut().enumerate().filter(|(other, it)| *other != at && it.me.host == host);
        others.for_each(|(_, machine)| machine.stop());
        self.machines[at].is_frozen = false;
        if self.machines[at].process.is_none() {
            let hears_data = self.running(&self.machines[at].founders).iter().any(|it| it.epoch.is_some());
            let (now, number) = (self.now(), self.random.random());
            self.machines[at].boot(now, number, hears_data, self.without);
        }
    }

    pub(super) fn start_members(&mut self) {
        self.members.clone().into_iter().for_each(|at| self.start(at));
    }

    /// Waits until a push is acknowledged, and all members vote at their addresses. None of them may have warned.
    pub(super) fn settle(&mut self) -> Result<(), Harm> {
        let before = self.ledger.checked;
        for _ in 0..SETTLES_WITHIN {
            self.pass(PUSH_TICKS)?;
            let members = || self.members.iter().map(|at| &self.machines[*at]);
            let is_settled = |machine: &Machine| {
                machine.awake().is_some_and(|it| {
                    let view = it.node.view();
                    let is_known = |other: &Machine| {
                        let known = it.addresses.of(other.me.id);
                        known.logged.or(known.founder) == Some(&other.me)
                    };
                    view.leader.is_some()
                        && !view.is_rejoining
                        && !view.configuration.is_changing()
                        && view.configuration_index <= view.commit_index
                        && view.configuration.voters().count() == self.members.len()
                        && members().all(is_known)
                })
            };
            if self.ledger.checked > before && self.leader().is_some() && members().all(is_settled) {
                let alarmed = members().find(|machine| machine.awake().is_some_and(|it| it.warns));
                return alarmed.map_or(Ok(()), |machine| Err(Harm::FalseAlarm(machine.me.clone())));
            }
        }
        Err(Harm::Stuck)
    }

    pub(super) fn pass(&mut self, ticks: u64) -> Result<(), Harm> {
        for _ in 0..ticks {
            self.ticks += 1;
            if self.ticks.is_multiple_of(DIAL_TICKS) {
                self.dialled = self.machines.iter().filter_map(|it| Some(it.awake()?.number)).collect();
            }
            for at in 0..self.machines.len() {
                if self.ticks.is_multiple_of(DIAL_TICKS) {
                    self.connect(at);
                }
                if self.ticks.is_multiple_of(PUSH_TICKS) {
                    self.ask_founders(at);
                    self.give_work(at)?;
                }
                self.turn(at)?;
            }
        }
        Ok(())
    }

    fn turn(&mut self, at: usize) -> Result<(), Harm> {
        let (now, from) = (self.now(), self.machines[at].me.id);
        self.watch_folder(at);
        let out = self.machines[at].turn(now);
        for (peer, bytes) in out.frames {
            // A node also answers one that is no member of its configuration.
            if self.machines[at].awake().is_some_and(|it| it.node.view().configuration.member(peer).is_none()) {
                self.dial(at, peer);
            }
            if let Some(to) = self.link(at, peer) {
                self.give(to, NodeInput::Arrive { from, bytes });
            }
        }
        out.replies.into_iter().try_for_each(|(request, reply)| self.receive(at, request, reply))
    }

    /// Ends a process that notices that its data is gone. Its service manager starts it again.
    fn watch_folder(&mut self, at: usize) {
        let machine = &self.machines[at];
        let is_due = |(since, _): &(Instant, Folder)| self.now() >= *since + guards::FOLDER_CHECK_INTERVAL;
        if !machine.is_frozen && machine.unlinked.as_ref().is_some_and(is_due) && self.has(Safeguard::WatchedFolders) {
            self.machines[at].stop();
            self.start(at);
        }
    }

    fn give(&mut self, at: usize, input: NodeInput) {
        if let Some(process) = &mut self.machines[at].process {
            process.inputs.push(input);
        }
    }

    /// Returns the machine to which the connection to a peer leads. A frozen process gets its frames when it wakes up.
    fn link(&self, at: usize, peer: NodeId) -> Option<usize> {
        let from = self.machines[at].process.as_ref()?;
        let (machine, number) = *from.links.get(&peer)?;
        let to = self.machines[machine].process.as_ref().filter(|to| to.number == number)?;
        (from.gate.counts(peer, number) && to.gate.counts(self.machines[at].me.id, from.number)).then_some(machine)
    }

    fn connect(&mut self, at: usize) {
        let Some(process) = self.machines[at].awake() else {
            return;
        };
        let view = process.node.view();
        let named = self.machines[at].hints.iter().map(|node| node.id).filter(|_| view.is_rejoining);
        for peer in Vec::from_iter(view.configuration.ids().chain(named).filter(|id| *id != view.id)) {
            self.dial(at, peer);
        }
    }

    /// Opens the connection to a peer, unless it is open.
    fn dial(&mut self, at: usize, peer: NodeId) {
        let machine = &self.machines[at];
        let Some(process) = machine.awake().filter(|_| self.link(at, peer).is_none()) else {
            return;
        };
        let hints = machine.hints.iter().chain(&machine.founders).filter(|node| node.id == peer);
        let candidates = process.addresses.of(peer).candidates(hints.cloned().collect());
        let answering = Vec::from_iter(candidates.iter().filter_map(|node| self.answering(node)));
        let to = answering
            .into_iter()
            .find(|to| self.are_of_one_cluster(at, *to) && self.admits(*to, at) && self.admits(at, *to));
        let reached = to.and_then(|to| Some((to, self.machines[to].awake()?.number, self.machines[to].me.clone())));
        if let Some(process) = &mut self.machines[at].process {
            process.links.remove(&peer);
            process.links.extend(reached.as_ref().map(|(to, number, _)| (peer, (*to, *number))));
            process.addresses.set_reached(peer, reached.map(|(.., node)| node));
        }
    }

    fn are_of_one_cluster(&mut self, first: usize, second: usize) -> bool {
        let have_same_founders = ids(&self.machines[first].founders) == ids(&self.machines[second].founders);
        let is_tested =
            self.has(if have_same_founders { Safeguard::TestedGreetings } else { Safeguard::FoundersNotice });
        if let Ok([Machine { process: Some(first), .. }, Machine { process: Some(second), .. }]) =
            self.machines.get_disjoint_mut([first, second])
            && is_tested
            && first.gate.other_history(&second.gate.credentials(&second.addresses)).is_some()
        {
            (first.warns, second.warns) = (true, true);
            return false;
        }
        have_same_founders
    }

    /// Lets the process of one machine judge the greeting of another.
    fn admits(&mut self, judge: usize, caller: usize) -> bool {
        let (Some(ours), Some(theirs)) = (self.machines[judge].awake(), self.machines[caller].awake()) else {
            return false;
        };
        let (peer, credentials) = (self.machines[caller].me.clone(), theirs.gate.credentials(&theirs.addresses));
        let may_rejoin = theirs.node.view().leader.is_none() && self.has(Safeguard::CopiesRejoin);
        let asked = ours.gate.address_to_ask(&ours.addresses, &peer, &credentials);
        let occupant = asked.and_then(|at| self.machines[self.answering(&at)?].awake());
        let occupant = occupant.map_or(Occupant::Nobody, |process| Occupant::Process(process.number));
        let is_tested = self.has(Safeguard::TestedGreetings);
        let Some(ours) = &mut self.machines[judge].process else {
            return false;
        };
        if !is_tested {
            ours.addresses.introduce(peer);
            return true;
        }
        let admitted = ours.gate.admit(&mut ours.addresses, peer, &credentials, occupant);
        if may_rejoin && matches!(admitted, Err(Rejection::Occupied(_))) {
            self.give(caller, NodeInput::Rejoin);
        }
        admitted.is_ok()
    }

    /// Lets a node find out whether the cluster was restored or recovered without it.
    fn ask_founders(&mut self, at: usize) {
        let machine = &self.machines[at];
        let Some((process, epoch)) = machine.awake().zip(machine.running().and_then(|it| it.epoch)) else {
            return;
        };
        if process.warns || !ids(&machine.founders).contains(&machine.me.id) {
            let is_superseded = guards::is_superseded(machine.me.id, epoch, &self.running(&machine.founders));
            self.machines[at].folder().is_superseded |= is_superseded;
        }
    }

    /// Sends a leader a change of the members, to which it adds the addresses.
    pub(super) fn change_members(&mut self, at: usize, mut change: Change) {
        if self.machines[at].leading().is_some_and(|it| it.addresses.complete(&mut change).is_ok()) {
            let body = Request::Admin(Box::new(AdminRequest::ChangeMembers(change)));
            self.give(at, NodeInput::Request { request: RequestId(u64::MAX), body });
        }
    }

    /// Checks the addresses of a leader, lets it commit moves, and starts a push.
    fn give_work(&mut self, at: usize) -> Result<(), Harm> {
        let Some(process) = self.machines[at].leading() else {
            return Ok(());
        };
        let view = process.node.view();
        let promises = self.ledger.of(view.term.epoch());
        let logged = view.configuration.ids().filter_map(|id| process.addresses.of(id).logged);
        // A machine without data belongs to no history yet, and may join any.
        let is_stranger = |node: &&Member| {
            let mut machines = self.machines.iter().filter(|it| it.me == **node);
            machines.all(|it| it.running().and_then(|it| it.epoch).is_some_and(|epoch| epoch != view.term.epoch()))
        };
        if let Some(wrong) =
            logged.filter(|node| view.term.epoch() == self.epoch && !promises.given.contains(node)).find(is_stranger)
        {
            return Err(Harm::WrongAddress(wrong.clone()));
        }
        let item = self.pushes.len() as u64;
        self.pushes.push(promises.items.len());
        if !process.addresses.moved().is_empty() {
            self.change_members(at, Change::default());
        }
        self.give(at, NodeInput::Request { request: RequestId(item), body: Request::OpenSession { nonce: item } });
        Ok(())
    }

    fn receive(&mut self, at: usize, request: RequestId, reply: Reply) -> Result<(), Harm> {
        let item = request.0 as i64;
        match reply {
            Reply::SessionOpened(session) => {
                for (sequence, write) in
                    [(1, Write::CreateQueue { label: Label(1) }), (2, Write::Push { qid: QUEUE, item })]
                {
                    let body = Request::Write { session, sequence: Sequence(sequence), write };
                    self.give(at, NodeInput::Request { request, body });
                }
                Ok(())
            }
            Reply::Answered(Ok(Answer::Pushed)) => self.check_push(at, item),
            _ => Ok(()),
        }
    }

    fn check_push(&mut self, at: usize, item: i64) -> Result<(), Harm> {
        let machine = &self.machines[at];
        let Some(process) = machine.leading() else {
            return Ok(());
        };
        let epoch = process.node.view().term.epoch();
        // The command has warned only of nodes that it could not reach. One that reaches the new leader must say so itself.
        // That takes one attempt to connect: a leader that thaws can finish a write before it hears anybody else.
        let has_dialled = |at: usize| self.machines[at].awake().is_some_and(|it| self.dialled.contains(&it.number));
        let peers = process.addresses.members();
        let could_know = epoch != self.epoch
            && self.leader().is_some_and(|leader| {
                let other = &self.machines[leader].me;
                other.id != machine.me.id && peers.contains(other) && has_dialled(at) && has_dialled(leader)
            });
        if self.ledger.overlooked.contains(&process.number) || (could_know && !process.warns) {
            return Err(Harm::TwoSides(machine.me.clone()));
        }
        let queue = process.node.queues().queue(QUEUE).ok_or(Harm::Lost(item))?;
        self.ledger.acknowledge(epoch, item, self.pushes[item as usize], queue.items)
    }
}
