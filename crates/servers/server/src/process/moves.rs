//! Follows members that move. The leader commits their new addresses, and every node asks its peers for members that it cannot reach.

use std::sync::Arc;
use std::time::{Duration, Instant};

use futures_util::future::join_all;
use node::Node;
use node::joining::greeting::Gate;
use node::protocol::{AdminRequest, Reply, Request};
use raft_core::{Change, NodeId};
use tokio::time::{sleep, timeout};

use super::reach;
use crate::admin::{self, Probe};
use crate::config::{ClusterConfig, Member, StorageKind};
use crate::connections::{ConnectionContext, ask_node};
use crate::directory::Directory;
use crate::files::{ADDRESSES, FOUNDERS, Files};
use crate::{join, system};

/// The interval between two checks.
const INTERVAL: Duration = Duration::from_millis(250);
/// The longest pause between two searches for the same members, and the time for a commit.
const PAUSE_MAX: Duration = Duration::from_secs(5);
/// The number of peers that one search asks. In a large cluster, more would be a load while any member is down.
const ASKED_MAX: usize = 2;

/// Returns the gate of a process, with the addresses at which its data has served.
pub(super) fn open_gate(config: &ClusterConfig, id: NodeId, is_empty: bool) -> Result<Gate, String> {
    let file = config.folder_of(id).join(ADDRESSES);
    if is_empty {
        Files::REAL.remove(&file)?;
    }
    let served_at = system::read_short(&file).unwrap_or_default();
    Ok(Gate::new(u64::from_le_bytes(system::random()?), served_at.lines().map(str::to_owned).collect()))
}

/// Tells the gate the state of the node, and stores the addresses at which it has served.
pub(super) fn follow_node(directory: &Directory, node: &Node) {
    let config = &directory.book.config;
    let Some(served_at) = directory.follow(node).filter(|_| config.storage != StorageKind::Memory) else {
        return;
    };
    let founders = serde_json::to_string(&config.nodes).unwrap_or_default();
    for (name, text) in [(ADDRESSES, served_at.join("\n")), (FOUNDERS, founders)] {
        if let Err(why) = join::write_durably(&config.folder_of(directory.me.id).join(name), &(text + "\n")) {
            tracing::warn!("this node cannot store where it serves: {why}");
        }
    }
}

/// Starts the thread that follows the members.
pub(super) fn watch(context: Arc<ConnectionContext>) -> Result<(), String> {
    let network = system::network()?;
    system::spawn("moves", move || {
        let directory = &context.directory;
        network.block_on(async {
            tokio::join!(
                commit_moves(&context),
                search_missing(directory),
                reach::check_claimed_addresses(directory),
                reach::hand_over_without_certificate(&context),
                admin::follow_contacts(&directory.book)
            )
        });
    })
}

async fn commit_moves(context: &ConnectionContext) {
    loop {
        sleep(INTERVAL).await;
        let moved = context.directory.moved();
        if moved.is_empty() {
            continue;
        }
        // The leader adds the latest addresses to every change.
        let request = Request::Admin(Box::new(AdminRequest::ChangeMembers(Change::default())));
        if let Ok(Some(Reply::Admin(Ok(())))) = timeout(PAUSE_MAX, ask_node(context, request)).await {
            for node in moved {
                tracing::info!("the log now has the new address of {}: {}", node.id, node.address());
            }
        }
    }
}

/// Asks the peers in turn while a member cannot be reached. The member may have moved, and told only one of them.
async fn search_missing(directory: &Directory) {
    let (mut searched, mut pause, mut due, mut turn) = (Vec::new(), INTERVAL, Instant::now(), 0);
    loop {
        sleep(INTERVAL).await;
        let mut missing: Vec<NodeId> = directory.unreachable.all().into_keys().collect();
        missing.retain(|id| directory.is_member(*id));
        if missing != searched {
            (searched, pause, due) = (missing, INTERVAL, Instant::now());
        }
        let peers = directory.reached();
        if searched.is_empty() || peers.is_empty() || Instant::now() < due {
            continue;
        }
        let asked = peers.iter().cycle().skip(turn % peers.len());
        let asked = asked.take(ASKED_MAX.min(peers.len()));
        join_all(asked.map(|peer| ask(directory, peer))).await;
        (turn, due) = (turn + ASKED_MAX, Instant::now() + pause);
        pause = PAUSE_MAX.min(2 * pause);
    }
}

async fn ask(directory: &Directory, peer: &Member) {
    if let Ok((_, roster)) = Probe::open(&directory.book.config, peer).await {
        directory.book.learn(&roster);
    }
}
