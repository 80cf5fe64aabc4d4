//! What the page says after a visitor has wiped disks.

use raft_core::NodeId;
use test_kit::page::live_run;
use test_kit::runs::submit;
use trace::UserAction::{self, Crash, Start, Wipe};

use crate::tab::{LIVE_NODES, Tab};

/// Returns an action for each node, all in this tenth of a second.
fn on_all(tenth: u64, action: impl Fn(NodeId) -> UserAction) -> [(u64, UserAction); 3] {
    LIVE_NODES.map(|id| (tenth, action(id)))
}

#[test]
fn a_lost_push_from_before_a_reload_is_named() {
    const RELOAD: u64 = 12;
    let mut actions = vec![(5, submit("create_queue 7")), (7, submit("push 1 99"))];
    actions.extend(on_all(RELOAD - 1, Crash));
    actions.extend(on_all(RELOAD, Start));
    let before = Tab::watching(&live_run(30, &actions), RELOAD as usize);
    assert!(before.verdict().starts_with("✓ safe"), "{}", before.verdict());

    actions.extend(on_all(30, Crash));
    actions.extend(on_all(31, Wipe));
    actions.extend(on_all(32, Start));
    // The page recovers a cluster without any log by itself.
    actions.push((35, UserAction::Recover));
    let verdict = Tab::watching(&live_run(60, &actions), RELOAD as usize).verdict();
    assert!(verdict.starts_with("✗ push 1 99 was committed and is gone"), "{verdict}");
}
