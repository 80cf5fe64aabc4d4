//! The operator runs `ftq store backup`, `restore` and `recover`.

use std::collections::BTreeMap;

use node::guards::{self, Doubt};
use node::history::{self, restored};
use node::joining::{LoggedAddress, Member};
use node::recovery::Risk;
use raft_core::Configuration;
use rand::RngExt;

use super::ledger::Harm;
use super::machine::{Data, Folder, Safeguard, ids};
use super::site::Site;

impl Site {
    /// Copies the folders of the members. A careless operator forgets some.
    pub(super) fn back_up(&mut self) -> Result<(), Harm> {
        self.note("back up");
        let mut copies = Vec::new();
        for at in self.members.clone() {
            if !self.slips() {
                copies.push(self.machines[at].folder().clone());
            }
        }
        let items = self.promised_by(&copies);
        self.backup = (copies, items);
        Ok(())
    }

    fn promised_by(&mut self, copies: &[Folder]) -> Vec<i64> {
        copies.iter().find_map(Folder::read).map_or_default(|data| self.ledger.promised(data.last_entry().0.epoch()))
    }

    pub(super) fn restore(&mut self) -> Result<(), Harm> {
        self.stop_all();
        let (copies, items) = self.backup.clone();
        self.found("restore", &copies, items, self.has(Safeguard::RestoreAsks));
        self.start_members();
        Ok(())
    }

    /// Recovers from the folders of the members. A careless operator takes those of one machine, or of machines that were written off.
    pub(super) fn recover(&mut self) -> Result<(), Harm> {
        let mut sources = self.members.clone();
        if self.slips() {
            // The others serve without this machine for a second, and are lost then.
            sources.truncate(1);
            self.machines[sources[0]].stop();
            self.pass(100)?;
        }
        self.stop_all();
        if self.slips() {
            sources.push(self.random.random_range(0..self.machines.len()));
        }
        let mut copies = BTreeMap::new();
        for at in sources {
            self.heed_warning_of_move(at);
            copies.extend(self.machines[at].folders.clone());
        }
        let copies = Vec::from_iter(copies.into_values());
        let items = self.promised_by(&copies);
        self.found("recover", &copies, items, true);
        self.start_members();
        Ok(())
    }

    /// Stops all nodes. A careless operator stops only that of the first machine.
    fn stop_all(&mut self) {
        if !self.slips() {
            (0..self.machines.len()).for_each(|at| self.write_off(at));
        }
        self.machines[self.members[0]].stop();
    }

    /// Begins a new epoch from the latest copy, unless the command refuses. `items` were acknowledged before the copies were made.
    fn found(&mut self, command: &str, copies: &[Folder], items: Vec<i64>, asks: bool) {
        let mut copies: Vec<Data> = copies.iter().filter_map(Folder::read).collect();
        copies.sort_by_key(Data::last_entry);
        let Some(latest) = copies.last() else { return };
        let name = |data: &Data| history::settled_in(data.found.snapshot.as_ref(), &data.found.log);
        let is_stranger = |it: &Data| {
            it.last_entry().0.epoch() != latest.last_entry().0.epoch()
                || name(it).zip(name(latest)).is_some_and(|(a, b)| a != b)
        };
        let members =
            latest.copy().configuration().map_or_else(|| Configuration::of_voters(&latest.founders), |(_, it)| it);
        let logged = members.members.iter().filter_map(|it| LoggedAddress::decode(&it.address)?.of(it.id));
        let founders = self.edit_founders();
        let running = self.running(&Vec::from_iter(logged.chain(founders.clone())));
        if copies.iter().any(is_stranger) || (asks && guards::check_stopped(&running, None, false).is_err()) {
            return self.note(&format!("{command} is refused"));
        }
        let overlooked = running.iter().filter_map(|it| Some(self.machines[self.answering(&it.node)?].awake()?.number));
        let overlooked = Vec::from_iter(overlooked);
        self.ledger.overlooked.extend(overlooked);
        let counts = |doubt: &Doubt| *doubt == Doubt::CatchingUp || self.has(Safeguard::DoubtedCopies);
        let is_complete = |it: &Data| {
            let first_addresses = it.served_at.as_ref().map_or(founders.as_slice(), std::slice::from_ref);
            it.copy().doubt(latest.copy(), first_addresses).filter(counts).is_none()
        };
        let risk = Risk::of(&members, |node| copies.iter().any(|it| it.node == node && is_complete(it)));
        let Some(Data { mut found, .. }) = copies.pop() else {
            return;
        };
        self.epoch = history::epochs::drawn(self.random.random(), self.steps.len() as u32);
        self.note(&format!("{command} with the founders {:?}; may lose: {}", ids(&founders), risk.may_lose));
        found.hard_state = restored::begin(self.epoch, found.snapshot.as_mut(), &mut found.log);
        let promises = self.ledger.of(self.epoch);
        (promises.items, promises.given) = (if risk.may_lose { Vec::new() } else { items }, founders.clone());
        self.distribute(&founders, |node| Folder::of(node.id, &founders, &found));
    }

    /// Returns the nodes of the next `cluster.toml`: the members, only the first, or the others on new machines.
    fn edit_founders(&mut self) -> Vec<Member> {
        let mut founders = Vec::from_iter(self.members.iter().map(|at| self.machines[*at].me.clone()));
        match self.random.random_range(0..6) {
            0 => founders.truncate(1),
            1 => founders[1..]
                .iter_mut()
                .zip(self.machines.len()..)
                .for_each(|(node, at)| *node = Site::place(node.id, at)),
            _ => {}
        }
        founders.sort_by_key(|node| node.id);
        founders
    }

    /// Puts the new folders on the machines. A careless operator forgets the other machines, or leaves all folders on the first.
    fn distribute(&mut self, founders: &[Member], folder_of: impl Fn(&Member) -> Folder) {
        let (first, forgets, leaves_all) = (self.members[0], self.slips(), self.slips());
        let mut members = Vec::new();
        for node in founders {
            let known = self.members.iter().copied().find(|at| self.machines[*at].me == *node);
            let at = known.unwrap_or_else(|| self.add_machine(node.clone()));
            members.insert(if at == first { 0 } else { members.len() }, at);
            if at != first && known.is_some() && forgets {
                self.note(&format!("forget machine {at}"));
                continue;
            }
            let machine = &mut self.machines[at];
            machine.stop();
            (machine.founders, machine.hints) = (founders.to_vec(), Vec::new());
            let here = founders.iter().filter(|other| *other == node || (at == first && leaves_all));
            machine.folders = here.map(|node| (node.id, folder_of(node))).collect();
        }
        self.members = members;
    }
}
