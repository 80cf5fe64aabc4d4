//! A simulated machine: its folder, and the steps of `ftq node --join`.

use std::collections::BTreeMap;

use node::Node;
use node::joining::numbering::{InUse, Newcomer};
use node::joining::placement::{self, Findings, Objection, Place, Seat, Seats, Wish};
use node::joining::{Addresses, Member};
use node::protocol::Reply;
use raft_core::{Change, Configuration, Duration, Instant, LogIndex, NodeId, Refusal, Standing};

/// The port of every node. Each machine has one node.
pub(super) const PORT: u16 = 7101;
/// The time after which a request without an answer is repeated.
const ANSWER_MAX: Duration = Duration::from_millis(500);

/// What a node says about the members.
pub(super) struct Roster {
    answered_by: NodeId,
    pub(super) seats: Seats,
}

/// What a machine does in one step.
pub(super) enum Step {
    Wait,
    Send { to: NodeId, change: Change, attempt: u64 },
    Boot { id: NodeId, is_empty: bool },
}

pub(super) struct Machine {
    /// The command line of its join.
    wish: Wish,
    /// The address of the member that it asks after a move.
    pub(super) contact: Option<Member>,
    /// Its number and address, as `cluster.toml` or `joined/` has them.
    pub(super) member: Option<Member>,
    /// The address for which an interrupted join has asked.
    unfinished: Option<Member>,
    has_data: bool,
    attempts: u64,
    process: Process,
}

enum Process {
    Down {
        until: Instant,
    },
    /// It asks for the members, and finds its place.
    Surveys,
    /// It asks the leader to add it. `open` is a request that may have taken effect.
    Asks {
        open: Option<Change>,
        due: Instant,
    },
    /// It has its place, and has not stored it yet.
    Placed(Member),
    Runs(Box<Running>),
}

/// What the process of a running node knows.
pub(super) struct Running {
    pub(super) me: Member,
    pub(super) addresses: Addresses,
    /// The members that each other node has last named.
    pub(super) named: BTreeMap<NodeId, Vec<Member>>,
    configuration: Option<Configuration>,
}

impl Running {
    fn start(me: &Member, founders: &[Member]) -> Process {
        Process::Runs(Box::new(Running {
            me: me.clone(),
            addresses: Addresses::new(me.clone(), founders.to_vec()),
            named: BTreeMap::from([(NodeId::NOBODY, founders.to_vec())]),
            configuration: None,
        }))
    }
}

impl Machine {
    /// Returns a machine that is about to join. Without `names_port`, its command has only the host.
    pub(super) fn empty(host: String, names_port: bool) -> Machine {
        Machine {
            wish: Wish { id: None, host, port: names_port.then_some(PORT) },
            contact: None,
            member: None,
            unfinished: None,
            has_data: false,
            attempts: 0,
            process: Process::Down { until: Instant(0) },
        }
    }

    /// Returns the machine of a running founder.
    pub(super) fn of(founder: &Member, founders: &[Member]) -> Machine {
        Machine {
            member: Some(founder.clone()),
            has_data: true,
            process: Running::start(founder, founders),
            ..Machine::empty(founder.host.clone(), true)
        }
    }

    pub(super) fn is_joining(&self) -> bool {
        !matches!(self.process, Process::Down { .. } | Process::Runs(_))
    }

    pub(super) fn running(&self) -> Option<&Running> {
        match &self.process {
            Process::Runs(running) => Some(running),
            _ => None,
        }
    }

    pub(super) fn running_mut(&mut self) -> Option<&mut Running> {
        match &mut self.process {
            Process::Runs(running) => Some(running),
            _ => None,
        }
    }

    /// Returns the addresses that a node knows, if it runs on this machine.
    pub(super) fn addresses_of(&self, id: NodeId) -> Option<&Addresses> {
        self.running().filter(|it| it.me.id == id).map(|it| &it.addresses)
    }

    /// Ends the process. Returns its node, if that has run.
    pub(super) fn stop(&mut self, until: Instant) -> Option<NodeId> {
        let id = self.running().map(|running| running.me.id);
        self.process = Process::Down { until };
        id
    }

    pub(super) fn lose_folder(&mut self) {
        (self.member, self.unfinished, self.has_data) = (None, None, false);
    }

    /// Adopts the configuration of a node, if it runs on this machine.
    pub(super) fn follow(&mut self, node: &Node) {
        let view = node.view();
        if let Some(running) = self.running_mut().filter(|running| running.me.id == view.id)
            && running.configuration.as_ref() != Some(view.configuration)
        {
            running.addresses.follow(view.configuration, view.leader);
            running.configuration = Some(view.configuration.clone());
        }
    }

    /// Returns what a node says about the members, if it runs on this machine.
    pub(super) fn roster(&self, node: &Node, founders: &[Member]) -> Option<Roster> {
        let (addresses, status) = (self.addresses_of(node.view().id)?, node.status());
        let has_entries = |id| (status.progress.iter()).any(|it| it.id == id && it.match_index > LogIndex::ZERO);
        let seat = |node: &Member| Seat {
            node: node.clone(),
            is_founder: founders.iter().any(|founder| founder.id == node.id),
            is_well: addresses.of(node.id).reached.is_some(),
            has_never_run: status.configuration.standing(node.id) == Standing::Learner && !has_entries(node.id),
        };
        let in_use = InUse { members: &addresses.members(), founders, highest: addresses.highest() };
        let seats = Seats {
            taken: in_use.members.iter().map(seat).collect(),
            free: in_use.free_ids().next(),
            highest: in_use.highest,
            is_committed: status.commit_index >= status.configuration_index,
        };
        let answered_by = node.view().id;
        Some(Roster { answered_by, seats })
    }

    /// Takes the next step. `roster` is the answer of a member, if one answers.
    ///
    /// # Errors
    /// The join is refused for a reason that repeating it does not remove.
    pub(super) fn step(&mut self, now: Instant, roster: Option<&Roster>, founders: &[Member]) -> Result<Step, String> {
        match (&mut self.process, roster) {
            (Process::Down { until }, _) if *until <= now => {
                let Some(me) = &self.member else {
                    self.process = Process::Surveys;
                    return Ok(Step::Wait);
                };
                self.process = Running::start(me, founders);
                let is_empty = !std::mem::replace(&mut self.has_data, true);
                return Ok(Step::Boot { id: me.id, is_empty });
            }
            (Process::Surveys, Some(roster)) => self.survey(now, &roster.seats)?,
            (Process::Asks { open, due }, Some(roster)) if *due <= now => {
                let change = match open.take() {
                    Some(change) => change,
                    None => addition(&self.wish, &roster.seats, founders)?,
                };
                (*open, *due) = (Some(change.clone()), now + ANSWER_MAX);
                self.attempts += 1;
                let (to, attempt) = (roster.answered_by, self.attempts);
                return Ok(Step::Send { to, change, attempt });
            }
            (Process::Placed(node), _) => {
                (self.member, self.unfinished) = (Some(node.clone()), None);
                self.process = Process::Down { until: now };
            }
            _ => {}
        }
        Ok(Step::Wait)
    }

    fn survey(&mut self, now: Instant, seats: &Seats) -> Result<(), String> {
        let neighbours = seats.taken.iter().filter(|seat| seat.node.host == self.wish.host);
        let found = Findings {
            neighbours: neighbours.map(|seat| seat.node.id).collect(),
            unfinished: self.unfinished.clone(),
            ..Findings::default()
        };
        match placement::place(&self.wish, seats, &found) {
            Ok(Place::Former(node)) => self.process = Process::Placed(node),
            Ok(Place::New(id)) => {
                self.unfinished = Some(Member::at(id, self.wish.host.clone(), PORT));
                self.process = Process::Asks { open: None, due: now };
            }
            Err(Objection::Uncommitted(_)) => {}
            // The operator follows the advice of the error.
            Err(Objection::MayBeFormer(node)) => self.wish.id = Some(node.id),
            Err(why) => return Err(why.to_string()),
        }
        Ok(())
    }

    /// Handles the reply to an attempt.
    pub(super) fn receive(&mut self, attempt: u64, reply: &Reply) {
        let Process::Asks { open, due } = &mut self.process else {
            return;
        };
        let Some(change) = open.as_ref().filter(|_| attempt == self.attempts) else {
            return;
        };
        *due = Instant(0);
        match reply {
            Reply::Admin(Ok(())) => {
                self.process = Process::Placed(Member::at(change.goals[0].0, self.wish.host.clone(), PORT));
            }
            // Another node has taken the number meanwhile.
            Reply::Admin(Err(Refusal::BadMember(_))) => *open = None,
            _ => {}
        }
    }
}

/// Returns the change that adds a node.
fn addition(wish: &Wish, seats: &Seats, founders: &[Member]) -> Result<Change, String> {
    let in_use = InUse {
        members: &Vec::from_iter(seats.taken.iter().map(|seat| seat.node.clone())),
        founders,
        highest: seats.highest,
    };
    let newcomer = Newcomer { id: wish.id, address: Some((wish.host.clone(), PORT)), priority: None };
    let change = in_use.change(&[newcomer], Standing::Voter, |_| None);
    change.map_err(|why| format!("{why:?}"))
}
