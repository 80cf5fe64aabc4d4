//! The network links from a node to its peers.

use std::collections::BTreeMap;

use netem::{Fate, Link, LinkSettings};
use raft_core::{Instant, NodeId};
use serde::{Deserialize, Serialize};

/// The outgoing direction of each link of a node. The incoming directions belong to the peers.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Links {
    links: BTreeMap<NodeId, Link>,
}

/// Keeps the seeds of the links different from each other and from the core's.
const SEED_STRIDE: u64 = 0x9E37_79B9_7F4A_7C15;

impl Links {
    /// Creates a link from `id` to every other founder. A link without settings is perfect.
    pub(crate) fn new(id: NodeId, members: &[NodeId], settings: &[(NodeId, LinkSettings)], seed: u64) -> Links {
        let peers = members.iter().copied().filter(|member| *member != id);
        let mut links = Links { links: BTreeMap::new() };
        for peer in peers {
            let listed = settings.iter().rfind(|(to, _)| *to == peer);
            links.to(peer, listed.map_or(LinkSettings::PERFECT, |(_, settings)| *settings), seed);
        }
        links
    }

    /// Returns the link to a peer. If there is none yet, creates it with these settings.
    fn to(&mut self, peer: NodeId, settings: LinkSettings, seed: u64) -> &mut Link {
        let seed = seed_of_link(seed, peer);
        self.links.entry(peer).or_insert_with(|| Link::new(settings, seed))
    }

    /// Changes the settings of the link to a peer.
    pub(crate) fn set(&mut self, peer: NodeId, settings: LinkSettings, seed: u64) {
        self.to(peer, settings, seed).set(settings);
    }

    /// Gives every link other random numbers.
    pub(crate) fn reseed(&mut self, seed: u64) {
        for (peer, link) in &mut self.links {
            link.reseed(seed_of_link(seed, *peer));
        }
    }

    /// Returns the peers with the settings of their links.
    pub(crate) fn settings(&self) -> impl Iterator<Item = (NodeId, LinkSettings)> {
        self.links.iter().map(|(peer, link)| (*peer, link.settings()))
    }

    /// Decides whether and when a message that is sent now arrives.
    pub(crate) fn send(&mut self, to: NodeId, now: Instant, seed: u64) -> Fate {
        self.to(to, LinkSettings::PERFECT, seed).send(now.0)
    }
}

fn seed_of_link(seed: u64, peer: NodeId) -> u64 {
    seed.wrapping_add(SEED_STRIDE.wrapping_mul(u64::from(peer.0) + 1))
}
