//! Carries out the actions that change the members, the features or the priorities of a simulated cluster.

use netem::LinkSettings;
use node::NodeInput;
use node::protocol::{AdminRequest, WORKERS_MAX};
use raft_core::{NodeId, Options, Standing};
use trace::tape::mark_wiped;

use super::World;
use crate::check::Violation;

impl World<'_> {
    /// Starts the nodes that a request adds, unless they have run before, and sends the request to the leader.
    pub(super) fn administer(&mut self, request: AdminRequest) -> Result<(), Violation> {
        self.start_nodes_of(&request)?;
        self.submit_admin(request);
        Ok(())
    }

    /// Starts the nodes that a request adds, unless they have run before.
    pub(in crate::world) fn start_nodes_of(&mut self, request: &AdminRequest) -> Result<(), Violation> {
        // If the members are fixed, the leader refuses the request, and no node is needed.
        let can_grow = self.slots.iter().any(|slot| slot.config.options.features.change_members);
        if let (AdminRequest::ChangeMembers(change), true) = (request, can_grow) {
            for &(id, _) in change.goals.iter().filter(|(_, goal)| *goal != Standing::Outside) {
                self.add_nodes_up_to(id)?;
                if self.member(id).is_some_and(|position| self.slots[position].boot == 0) {
                    self.start(id)?;
                }
            }
        }
        Ok(())
    }

    /// Changes the options of all nodes, also for their later boots.
    pub(super) fn change_options(&mut self, change: impl Fn(&mut Options)) -> Result<(), Violation> {
        for position in 0..self.slots.len() {
            let slot = &mut self.slots[position];
            change(&mut slot.config.options);
            if slot.boot > 0 && slot.node.is_none() && slot.disk.files().iter().all(|file| file.is_empty()) {
                mark_wiped(&mut slot.config.options, self.scenario.settings.lost_disk);
            }
            let options = Box::new(slot.config.options.clone());
            self.input(position, NodeInput::SetOptions(options))?;
        }
        // A node with fixed members had links only to the founders.
        self.connect_all()
    }

    fn add_nodes_up_to(&mut self, id: NodeId) -> Result<(), Violation> {
        let known = self.slots.len();
        if !(known + 1..=WORKERS_MAX).contains(&usize::from(id.0)) {
            return Ok(());
        }
        while self.add_slot().is_some_and(|added| added < id) {}
        self.connect_all()
    }

    /// Gives each node the links that it lacks, and records how the nodes that are down will start.
    fn connect_all(&mut self) -> Result<(), Violation> {
        let ids = self.ids();
        let usual = usual_link(self.slots.iter().flat_map(|slot| slot.config.links.iter().copied()));
        // The world of a scenario has a checker, and simulates the network itself.
        let usual = usual.or(self.checker.is_none().then(LinkSettings::default));
        for (position, id) in ids.iter().enumerate() {
            for &peer in ids.iter().filter(|peer| *peer != id) {
                let slot = &mut self.slots[position];
                let listed = slot.config.links.iter().find(|(to, _)| *to == peer).map(|(_, link)| *link);
                let Some(settings) = listed.or(usual) else { continue };
                slot.config.links.extend(listed.is_none().then_some((peer, settings)));
                if slot.node.as_ref().is_some_and(|node| node.links().all(|link| link != (peer, settings))) {
                    self.input(position, NodeInput::SetLink { peer, settings })?;
                }
            }
            self.record_disk(position);
        }
        Ok(())
    }
}

/// Returns the settings for a new link: those of the link with the median delay, without a cut.
pub(in crate::world) fn usual_link(links: impl Iterator<Item = (NodeId, LinkSettings)>) -> Option<LinkSettings> {
    let mut links: Vec<LinkSettings> = links.map(|(_, link)| LinkSettings { cut: false, ..link }).collect();
    links.sort_by(|one, other| one.delay_us.cmp(&other.delay_us).then(one.loss.total_cmp(&other.loss)));
    links.get(links.len().saturating_sub(1) / 2).copied()
}
