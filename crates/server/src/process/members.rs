//! Tells a node what its process knows about the other members.

use cluster::history::Naming;
use cluster::node::NodeInput;
use cluster::pump::{Platform, Pump};
use raft_core::{EmptyDisk, LogIndex, Options};

use crate::connections::ConnectionContext;
use crate::os;
use crate::platform::ProcessPlatform;

/// Connects to all members, and tells the node their priorities and versions.
pub(super) fn follow_directory(context: &ConnectionContext, pump: &mut Pump<ProcessPlatform>) {
    for peer in pump.node.view().configuration.ids().filter(|id| *id != context.me) {
        pump.platform.peers.open(peer);
    }
    set_options(pump, context.directory.options(pump.node.options()));
    let keeps = context.directory.has_first_limit(pump.node.view().configuration.ids());
    if keeps != pump.node.keeps_queue_limit() {
        give(pump, NodeInput::KeepQueueLimit(keeps));
    }
    let understood = context
        .directory
        .is_name_understood(pump.node.view().configuration.ids());
    if pump.node.history().is_none() && understood != pump.node.naming().map(|naming| naming.is_understood) {
        // The seed of the node may come from a page, and so be the same in another cluster.
        let drawn = understood.zip(os::random().ok().map(u64::from_le_bytes));
        let naming = drawn.map(|(is_understood, nonce)| Naming { nonce, is_understood });
        give(pump, NodeInput::NameHistory(naming));
    }
}

/// Lets a node with its log in memory take part in recoveries, as soon as it knows that its cluster is founded.
pub(super) fn allow_recovery_in_memory(pump: &mut Pump<ProcessPlatform>) {
    let options = pump.node.options();
    let is_founded = options.empty_disk == EmptyDisk::Wiped || pump.node.view().last_index() > LogIndex::ZERO;
    if is_founded && options.empty_disk != EmptyDisk::InMemory {
        let options = Options {
            empty_disk: EmptyDisk::InMemory,
            ..options.clone()
        };
        set_options(pump, options);
    }
}

/// Gives the node other options.
pub(super) fn set_options(pump: &mut Pump<ProcessPlatform>, options: Options) {
    if options != *pump.node.options() {
        give(pump, NodeInput::SetOptions(Box::new(options)));
    }
}

/// Gives the node an input, which is recorded like any other.
fn give(pump: &mut Pump<ProcessPlatform>, input: NodeInput) {
    let now = pump.clock.now(pump.platform.wall_ms());
    pump.node.handle_input(now, input, &mut pump.outbox);
}
