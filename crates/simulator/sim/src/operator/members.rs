//! The operator replaces, moves, adds and removes members. Machines fail, come back, and get the wrong folders.

use node::joining::numbering::{InUse, Newcomer};
use node::joining::{LoggedAddress, Member};
use raft_core::{Change, Standing};
use rand::RngExt;

use super::ledger::Harm;
use super::machine::{Machine, Safeguard};
use super::site::Site;

/// The number of ticks for which a command waits for its change of the members.
const CHANGE_TICKS: u64 = 30;

impl Site {
    /// Draws a member. Returns its position among the members, and its machine.
    pub(super) fn draw_member(&mut self) -> (usize, usize) {
        let position = self.random.random_range(0..self.members.len());
        (position, self.members[position])
    }

    /// Sets up a machine for `ftq node --join`.
    pub(super) fn add_machine(&mut self, me: Member) -> usize {
        self.ledger.of(self.epoch).given.push(me.clone());
        self.machines.push(Machine {
            hints: self.members.iter().map(|at| self.machines[*at].me.clone()).collect(),
            has_traces: true,
            ..Machine::new(me, self.machines[self.members[0]].founders.clone())
        });
        self.machines.len() - 1
    }

    /// Stops a process. A careless operator also takes a frozen one for stopped.
    pub(super) fn write_off(&mut self, at: usize) {
        if self.slips() {
            self.machines[at].is_frozen = true;
        } else {
            self.machines[at].stop();
        }
    }

    /// Gives a member an empty folder, at the same address or at another.
    pub(super) fn replace(&mut self) -> Result<(), Harm> {
        if self.members.len() < 3 {
            return self.join();
        }
        let (position, old) = self.draw_member();
        self.write_off(old);
        let me = self.machines[old].me.clone();
        let me = if self.random.random() { me } else { Site::place(me.id, self.machines.len()) };
        self.note(&format!("replace {} of machine {old} at {}", me.id, me.host));
        self.members[position] = self.add_machine(me);
        self.start(self.members[position]);
        Ok(())
    }

    /// Moves a member with its folder. A careless operator leaves the original, and may even copy it before the node has stopped.
    pub(super) fn relocate(&mut self) -> Result<(), Harm> {
        let (position, old) = self.draw_member();
        let new = self.add_machine(Site::place(self.machines[old].me.id, self.machines.len()));
        self.machines[new].founders = self.machines[old].founders.clone();
        self.machines[new].folders = self.machines[old].folders.clone();
        // A disk that is moved, or cloned block by block, does not look like a copy.
        self.machines[new].folder().is_copy = self.random.random();
        self.note(&format!("move {} from machine {old} to {new}", self.machines[old].me.id));
        if self.slips() && self.machines[old].awake().is_some() {
            self.note("the move is refused, because the node still runs");
            self.machines[new].folder().is_outdated = self.has(Safeguard::CopiesRejoin);
            self.pass(CHANGE_TICKS)?;
        }
        if self.slips() {
            self.machines[old].copied_to = Some(new);
            self.write_off(old);
        } else {
            self.machines[old].stop();
            self.machines[old].folders.clear();
        }
        self.members[position] = new;
        self.start(new);
        Ok(())
    }

    pub(super) fn join(&mut self) -> Result<(), Harm> {
        let Some(leader) = self.leader().filter(|_| self.members.len() < 5) else {
            return Ok(());
        };
        let machine = &self.machines[leader];
        let Some(addresses) = machine.awake().map(|it| &it.addresses) else {
            return Ok(());
        };
        let in_use = InUse { members: &addresses.members(), founders: &machine.founders, highest: addresses.highest() };
        let Some(me) = in_use.free_ids().next().map(|id| Site::place(id, self.machines.len())) else {
            return Ok(());
        };
        let newcomer = Newcomer { id: Some(me.id), address: Some((me.host.clone(), me.port)), priority: None };
        let Ok(change) = in_use.change(&[newcomer], Standing::Voter, |_| None) else {
            return Ok(());
        };
        self.note(&format!("join {} at {}", me.id, me.host));
        let at = self.add_machine(me);
        if self.commit(leader, change)? {
            self.members.push(at);
            self.start(at);
        }
        Ok(())
    }

    /// Removes a member. Its process keeps running.
    pub(super) fn remove(&mut self) -> Result<(), Harm> {
        let Some(leader) = self.leader().filter(|_| self.members.len() > 2) else {
            return self.join();
        };
        let (position, at) = self.draw_member();
        self.note(&format!("remove {}", self.machines[at].me.id));
        if self.commit(leader, Change::of(self.machines[at].me.id, Standing::Outside))? {
            self.members.remove(position);
        }
        Ok(())
    }

    /// Reports whether a leader commits the goal of one node in time.
    fn commit(&mut self, leader: usize, change: Change) -> Result<bool, Harm> {
        let (id, goal) = change.goals[0];
        self.change_members(leader, change);
        self.pass(CHANGE_TICKS)?;
        let view = self.machines[leader].awake().map(|it| it.node.view());
        Ok(view
            .is_some_and(|view| view.configuration.goal(id) == goal && view.configuration_index <= view.commit_index))
    }

    /// Lets machines boot or thaw that the operator has written off.
    pub(super) fn bring_back(&mut self) -> Result<(), Harm> {
        for at in 0..self.machines.len() {
            if !self.members.contains(&at) && self.random.random_ratio(2, 3) {
                self.note(&format!("machine {at} comes back"));
                self.heed_warning_of_move(at);
                self.start(at);
            }
        }
        Ok(())
    }

    /// Notes that the operator uses the original of a copied folder, against which the move has warned. That can do harm only together with
    /// another folder that knows nothing of the move, or if the member is the only voter.
    pub(super) fn heed_warning_of_move(&mut self, at: usize) {
        let original = &self.machines[at];
        let Some(data) =
            original.folders.get(&original.me.id).filter(|_| original.copied_to.is_some()).and_then(|it| it.read())
        else {
            return;
        };
        let epoch = data.found.hard_state.term.epoch();
        let folders = self.machines.iter().flat_map(|it| &it.folders).filter(|(id, _)| **id != data.node);
        let mut others =
            folders.filter_map(|(_, folder)| folder.read()).filter(|it| it.found.hard_state.term.epoch() == epoch);
        let is_unaware = others.any(|other| {
            let logged = other
                .copy()
                .configuration()
                .and_then(|(_, it)| LoggedAddress::decode(&it.member(data.node)?.address)?.of(data.node));
            logged.is_none_or(|logged| self.machines[..=at].iter().any(|it| it.me == logged))
        });
        let voters = data.copy().configuration().map_or(data.founders.len(), |(_, it)| it.voters().count());
        self.ledger.of(epoch).is_warned |= is_unaware || voters == 1;
    }

    /// Stops some machines, and starts the other members.
    pub(super) fn suffer_outage(&mut self) -> Result<(), Harm> {
        for at in self.members.clone() {
            if self.random.random_ratio(1, 3) {
                self.note(&format!("machine {at} fails"));
                self.write_off(at);
            } else {
                self.start(at);
            }
        }
        Ok(())
    }

    /// Starts each member with the `--data` of the next, and corrects that after a while.
    pub(super) fn swap_folders(&mut self) -> Result<(), Harm> {
        let members = self.members.clone();
        if members.iter().any(|at| self.machines[*at].folder().read().is_none()) {
            return Ok(());
        }
        self.note("swap the folders");
        for shift in [1, members.len() - 1] {
            let mut folders = Vec::from_iter(members.iter().map(|at| std::mem::take(&mut self.machines[*at].folders)));
            folders.rotate_left(shift);
            for (at, folders) in members.iter().zip(folders) {
                let machine = &mut self.machines[*at];
                machine.stop();
                (machine.folders, machine.has_traces) = (folders, false);
            }
            self.start_members();
            self.pass(100)?;
        }
        Ok(())
    }
}
