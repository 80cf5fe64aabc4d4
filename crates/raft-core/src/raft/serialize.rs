//! Serializes a node with its whole state.
//!
//! Saved runs contain these bytes and their checksums. A node that uses nothing beyond the paper's Raft therefore has the same bytes as in
//! release e68f273. All further state is in an [`Extension`], which such a node omits.

use rand::SeedableRng;
use rand::rngs::ChaCha8Rng;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::extensions::check_quorum::Contact;
use super::extensions::joint_consensus::CatchUp;
use super::extensions::leader_transfer::LeaderTransfer;
use super::extensions::timeouts::Delays;
use super::members::Members;
use super::rejoin::Rejoining;
use super::{Raft, RoleState};
use crate::decider::Decider;
use crate::{Config, Duration, Edits, ExtendedConfig, LogIndex, Machine, Options, Revision};

#[derive(PartialEq, Serialize, Deserialize)]
struct Extension {
    options: Options,
    members: Members,
    delays: Delays,
    leader_transfer: LeaderTransfer,
    rejoining: Option<Box<Rejoining>>,
    /// Of a leader: the contact with each follower, unless there is nothing to say about any.
    contacts: Vec<Contact>,
    catch_up: Option<CatchUp>,
    silence: Duration,
}

impl Extension {
    fn unused(config: &Config) -> Extension {
        Extension {
            options: Options::BASIC,
            members: Members::founded_by(&config.members),
            delays: Delays::default(),
            leader_transfer: LeaderTransfer::default(),
            rejoining: None,
            contacts: Vec::new(),
            catch_up: None,
            silence: Duration(0),
        }
    }

    fn of<M: Machine>(raft: &Raft<M>) -> Option<Extension> {
        let leader = match &raft.role {
            RoleState::Leader(leader) => Some(leader),
            _ => None,
        };
        let mut contacts: Vec<Contact> =
            leader.map_or_default(|leader| leader.peers.iter().map(|peer| peer.contact).collect());
        if contacts.iter().all(|contact| *contact == Contact::default()) {
            contacts.clear();
        }
        let extension = Extension {
            options: raft.options.clone(),
            members: raft.members.clone(),
            delays: raft.delays,
            leader_transfer: raft.leader_transfer.clone(),
            rejoining: raft.rejoining.clone(),
            contacts,
            catch_up: leader.and_then(|leader| leader.catch_up),
            silence: leader.map_or(Duration(0), |leader| leader.silence),
        };
        (extension != Extension::unused(&raft.config)).then_some(extension)
    }
}

impl<M: Machine<Command: Serialize> + Serialize> Serialize for Raft<M> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let config = ExtendedConfig(self.config.clone(), Extension::of(self));
        let head = (
            config,
            &self.machine,
            self.now,
            self.rng.get_seed(),
            self.rng.get_word_pos(),
        );
        let stored = (
            self.hard_state,
            &self.log,
            &self.snapshot,
            &self.next_snapshot,
            &self.incoming,
        );
        let volatile = (
            &self.role,
            self.leader,
            self.timer,
            self.commit_index,
            self.last_applied,
        );
        let pending = (&self.disk, &self.withheld, &self.released, &self.proposals);
        (head, stored, volatile, pending).serialize(serializer)
    }
}

impl<'de, M: Machine<Command: Deserialize<'de>> + Deserialize<'de>> Deserialize<'de> for Raft<M> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let (
            (ExtendedConfig::<Extension>(config, extension), machine, now, seed, word_position),
            (hard_state, log, snapshot, next_snapshot, incoming),
            (mut role, leader, timer, commit_index, last_applied),
            (disk, withheld, released, proposals),
        ) = Deserialize::deserialize(deserializer)?;
        let Extension { options, members, delays, leader_transfer, rejoining, contacts, catch_up, silence } =
            extension.unwrap_or_else(|| Extension::unused(&config));
        if let RoleState::Leader(leader) = &mut role {
            (leader.catch_up, leader.silence) = (catch_up, silence);
            for (peer, contact) in leader.peers.iter_mut().zip(contacts) {
                peer.contact = contact;
            }
        }
        let mut rng = ChaCha8Rng::from_seed(seed);
        rng.set_word_pos(word_position);
        let mut raft = Raft {
            decider: Decider::new(config.rules, Edits::default()),
            config,
            options,
            machine,
            now,
            rng,
            hard_state,
            log,
            snapshot,
            next_snapshot,
            incoming,
            members,
            role,
            leader,
            timer,
            delays,
            leader_transfer,
            rejoining,
            commit_index,
            last_applied,
            disk,
            withheld,
            released,
            proposals,
            snapshot_retry: LogIndex::ZERO,
            revision: Revision::default(),
            reporter: Default::default(),
        };
        if raft.members.in_force.is_sound() {
            raft.assign_seats();
        }
        Ok(raft)
    }
}
