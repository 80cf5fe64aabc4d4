//! Attaches a page to a running node, and detaches it.

use netem::LinkSettings;
use node::NodeInput;
use node::clock::ClockSetting;
use node::codec;
use node::protocol::{Boot, FromNode, Recovery, Storage};
use node::record::{Origin, TapeSegment};
use node::run_loop::{Platform, RunLoop};
use raft_core::{LogIndex, Role};

use crate::config::{ClusterConfig, StorageKind};
use crate::platform::ProcessPlatform;
use crate::supervision::{Kind, StreamLevel};

/// Attaches a page to the running node. The page treats it like a node that boots.
///
/// The node keeps its state, takes over the clock, the timers and the links of the page, and sends the page its complete state. A recorder of the
/// supervisor sees only the new settings.
pub(super) fn attach(run_loop: &mut RunLoop<ProcessPlatform>, boot: &Boot, config: &ClusterConfig) {
    run_loop.clock.set(boot.clock);
    let now = run_loop.clock.now(run_loop.platform.wall_ms());
    let links = boot.links.iter();
    let links = links.map(|&(peer, settings)| NodeInput::SetLink { peer, settings });
    for input in [NodeInput::SetTiming(boot.timing)].into_iter().chain(links) {
        run_loop.node.handle_input(now, input, &mut run_loop.outbox);
    }
    run_loop.node.report_everything();
    // The state that the page receives includes these inputs.
    let before = run_loop.node.take_steps();
    if run_loop.platform.is_recorded() && !before.is_empty() {
        run_loop.platform.record(&TapeSegment::Steps(before));
    }
    run_loop.node.record();
    let origin = Origin::State(run_loop.node.save());
    let state = codec::encode(&TapeSegment::Began { origin, at: now });
    let mut stream = run_loop.platform.stream.borrow_mut();
    stream.set_level(StreamLevel::Everything);
    stream.write(Kind::State, &state);
    drop(stream);
    let view = run_loop.node.view();
    let recovery = Recovery {
        hard_state: view.durable_hard_state,
        snapshot_index: view.snapshot_index(),
        last_index: LogIndex(view.last_index().0),
        bytes: run_loop.node.status().disk_bytes,
        dropped_bytes: 0,
        wall_ms: 0.0,
    };
    run_loop.messages.push(FromNode::Booted { storage: storage(config), recovery });
    if view.role == Role::Leader {
        run_loop.messages.push(FromNode::Leading { term: view.term });
    }
}

/// Detaches the page. The node keeps running in real time, with the timers of `cluster.toml` and without faults of its links.
pub(super) fn detach(run_loop: &mut RunLoop<ProcessPlatform>, config: &ClusterConfig, level: StreamLevel) {
    let wall_ms = run_loop.platform.wall_ms();
    let real_time = ClockSetting { rate: 1.0, until: None, ..run_loop.clock.setting(wall_ms) };
    run_loop.clock.set(real_time);
    let now = run_loop.clock.now(wall_ms);
    let peers = run_loop.node.links().map(|(peer, _)| peer).chain(run_loop.node.cut_inbound());
    let links = peers.flat_map(|peer| {
        let settings = LinkSettings::PERFECT;
        [NodeInput::SetLink { peer, settings }, NodeInput::SetInbound { peer, cut: false }]
    });
    let links: Vec<NodeInput> = links.collect();
    let node = [NodeInput::SetPaused(false), NodeInput::SetTiming(config.timing)];
    for input in node.into_iter().chain(links) {
        run_loop.node.handle_input(now, input, &mut run_loop.outbox);
    }
    run_loop.platform.stream.borrow_mut().set_level(level);
}

/// Returns what a page shows about the storage of the node.
pub(super) fn storage(config: &ClusterConfig) -> Storage {
    Storage::Process { pid: std::process::id(), in_memory: config.storage == StorageKind::Memory }
}
