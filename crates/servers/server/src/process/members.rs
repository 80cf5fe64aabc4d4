//! Tells a node what its process knows about the other members.

use node::NodeInput;
use node::history::Naming;
use node::run_loop::{Platform, RunLoop};
use raft_core::{EmptyDisk, LogIndex, Options};

use crate::connections::ConnectionContext;
use crate::platform::ProcessPlatform;
use crate::system;

/// Connects to all members, and tells the node their priorities.
pub(super) fn follow_directory(context: &ConnectionContext, run_loop: &mut RunLoop<ProcessPlatform>) {
    // The log of a node without data names only the founders, and the leader must learn its address.
    let view = run_loop.node.view();
    let named = context.directory.book.ids().into_iter().filter(|_| view.is_rejoining);
    for peer in view.configuration.ids().chain(named).filter(|id| *id != context.me) {
        run_loop.platform.peers.open(peer);
    }
    set_options(run_loop, context.directory.options(run_loop.node.options()));
}

/// Lets the node name its history and the disks that it admits, when it leads.
pub(super) fn allow_naming(run_loop: &mut RunLoop<ProcessPlatform>) -> Result<(), String> {
    // The seed of the node may come from a page, and so be the same in another cluster.
    let naming = Naming { nonce: u64::from_le_bytes(system::random()?), is_understood: true };
    give(run_loop, NodeInput::NameDisks(true));
    give(run_loop, NodeInput::NameHistory(Some(naming)));
    Ok(())
}

/// Lets a node with its log in memory take part in recoveries, as soon as it knows that its cluster is founded.
pub(super) fn allow_recovery_in_memory(run_loop: &mut RunLoop<ProcessPlatform>) {
    let options = run_loop.node.options();
    let is_founded = options.empty_disk == EmptyDisk::Wiped || run_loop.node.view().last_index() > LogIndex::ZERO;
    if is_founded && options.empty_disk != EmptyDisk::InMemory {
        let options = Options { empty_disk: EmptyDisk::InMemory, ..options.clone() };
        set_options(run_loop, options);
    }
}

/// Lets a founder without entries vote, although an earlier start without `--new` has stored that it waits.
pub(super) fn end_wait_of_new_node(run_loop: &mut RunLoop<ProcessPlatform>) {
    let (view, options) = (run_loop.node.view(), run_loop.node.options().clone());
    if view.is_rejoining && view.last_index() == LogIndex::ZERO {
        // Any input to the core without the feature ends the wait. The check of disks needs it again afterwards.
        let mut without = options.clone();
        without.features.rejoin_as_learner = false;
        set_options(run_loop, without);
        let timing = run_loop.node.core().config().timing;
        give(run_loop, NodeInput::SetTiming(timing));
        // The boot has taken the disk for a wiped one.
        set_options(run_loop, Options { empty_disk: EmptyDisk::New, ..options });
    }
}

/// Gives the node other options.
fn set_options(run_loop: &mut RunLoop<ProcessPlatform>, options: Options) {
    if options != *run_loop.node.options() {
        give(run_loop, NodeInput::SetOptions(Box::new(options)));
    }
}

/// Gives the node an input, which is recorded like any other.
pub(super) fn give(run_loop: &mut RunLoop<ProcessPlatform>, input: NodeInput) {
    let now = run_loop.clock.now(run_loop.platform.wall_ms());
    run_loop.node.handle_input(now, input, &mut run_loop.outbox);
}
