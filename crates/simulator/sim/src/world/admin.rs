//! Adds nodes to the world, and runs the client that changes the members or the leader.

use node::NodeInput;
use node::protocol::{AdminRequest, Reply, Request, RequestId, WORKERS_MAX};
use raft_core::{EmptyDisk, Instant, NodeId, Refusal};

use super::acts::members::usual_link;
use super::{DIRECT_NUMBER, Event, NodeSlot, World, link_position, new_link, position};
use crate::check::Violation;
use crate::disk::SimulatedDisk;

impl World<'_> {
    /// Adds a node with the next id, an empty disk and the settings of the others. It does not run yet, and is no
    /// member. Returns `None` if the world already has [`WORKERS_MAX`] nodes.
    pub fn add_slot(&mut self) -> Option<NodeId> {
        let before = self.slots.len();
        // A branch does not know the settings of a lost node.
        let model = self.slots.iter().min_by_key(|slot| slot.lost).filter(|_| before < WORKERS_MAX)?;
        let id = NodeId(before as u8 + 1);
        let mut config = model.config.clone();
        (config.raft.id, config.epoch, config.options.empty_disk) = (id, self.epoch, EmptyDisk::New);
        let usual = usual_link(self.slots.iter().flat_map(|slot| slot.config.links.iter().copied()));
        config.links = self.slots.iter().filter_map(|slot| Some((slot.id, usual?))).collect();
        self.slots.push(NodeSlot {
            disk: SimulatedDisk::new(&config.raft.rules),
            config,
            ..NodeSlot::new(id, &[], &self.scenario.settings)
        });
        let ids = self.ids();
        for &from in &ids {
            for &to in ids.iter().filter(|to| from == id || **to == id) {
                let (position, number) = (link_position(ids.len(), from, to), u64::from(from.0) << 8 | u64::from(to.0));
                self.links.insert(position, new_link(self.scenario.settings.seed, number));
                self.latest_us.insert(position, 0);
            }
        }
        self.set_links();
        for caller in &mut self.callers {
            caller.set_members(&ids);
            if self.scenario.settings.clients_are_told {
                caller.client.node_down(self.now, id);
            }
        }
        self.due.is_stale = true;
        Some(id)
    }

    /// Sends a request to the leader after the earlier ones have ended, and retries it until the leader has carried it
    /// out or refused it.
    pub fn submit_admin(&mut self, request: AdminRequest) {
        self.admin.submit(request);
        self.admin_works();
    }

    /// Gives up the requests of [`World::submit_admin`] that have not ended. The first may still take effect.
    pub fn cancel_admin(&mut self) {
        self.admin.cancel();
    }

    /// Returns the requests of [`World::submit_admin`] that have ended, oldest first: when, and with which result.
    pub fn admin_results(&self) -> &[(Instant, AdminRequest, Result<(), Refusal>)] {
        &self.admin_results
    }

    /// Gives a request to a node at once, and only once. Its reply arrives in `direct_replies`, with the returned id.
    pub(crate) fn request_now(&mut self, to: NodeId, body: AdminRequest) -> Result<RequestId, Violation> {
        self.events += 1;
        let request = RequestId(u64::from(DIRECT_NUMBER) << 40 | self.events);
        let body = Request::Admin(Box::new(body));
        self.due.is_stale = true;
        self.input(position(to), NodeInput::Request { request, body })?;
        Ok(request)
    }

    /// Returns the ids of all nodes, members or not.
    pub(crate) fn ids(&self) -> Vec<NodeId> {
        self.slots.iter().map(|slot| slot.id).collect()
    }

    pub(super) fn admin_receives(&mut self, from: NodeId, request: RequestId, reply: Reply) {
        if let Some((ended, result)) = self.admin.receive(self.now, from, request, reply) {
            self.admin_results.push((self.now, ended, result));
        }
        self.admin_works();
    }

    pub(super) fn admin_works(&mut self) {
        // A node that is down refuses the connection at once.
        let running: Vec<NodeId> = self.nodes().map(|node| node.view().id).collect();
        if let Some((to, request, body)) = self.admin.poll(self.now, &running)
            && let Some(at) = self.client_way()
        {
            self.schedule(at, Event::Request { to, request, body });
        }
        let deadline = self.admin.deadline();
        if deadline != Instant::NEVER {
            self.schedule(deadline, Event::AdminDue { deadline });
        }
    }
}
