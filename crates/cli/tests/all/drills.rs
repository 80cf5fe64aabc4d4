//! Tests that a backup can be tried in a spare folder again and again, and that a restore of the running cluster is still refused.

use std::fs;

use rand::rngs::ChaCha8Rng;
use rand::{RngExt as _, SeedableRng as _};
use test_kit::process::Run as _;

use crate::machines::{Machine, copy, serve};
use crate::members::Node;

/// A running cluster of two nodes with a backup, and a spare folder whose `cluster.toml` has other addresses.
struct Site {
    nodes: Vec<Node>,
    first: Machine,
    second: Machine,
    spare: Machine,
    /// Keeps the address of the second node of the drill.
    _place: Machine,
}

impl Site {
    fn new() -> Site {
        let [first, second, spare, place] = Machine::several(2);
        let nodes = serve([&first, &second]).into();
        // A change of the members puts their addresses into the log, so the backup leads to the running nodes.
        first.ask(&format!("members add --learner 3={}", place.address()));
        first.ask("members remove 3");
        spare.list_founders(&[&spare, &place]);
        let site = Site { nodes, first, second, spare, _place: place };
        site.back_up();
        site
    }

    /// Replaces the backup `monday` in the spare folder.
    fn back_up(&self) {
        let monday = self.spare.path("monday");
        let _ = fs::remove_dir_all(&monday);
        for machine in [&self.first, &self.second] {
            machine.catch_up();
            machine.ftq(0, &format!("store backup --to {}", monday.display()));
        }
    }

    /// Runs a command in the spare folder. It must succeed, and warn only of the running cluster. Returns its epoch.
    #[track_caller]
    fn drill(&self, line: &str) -> String {
        let output = self.spare.command(line).run();
        let [printed, warnings] = [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap());
        assert!(output.status.success(), "{line}: {warnings}");
        assert!(warnings.lines().count() == 1 && warnings.contains("both can serve"), "{line}: {warnings}");
        assert!(!printed.contains("another cluster"), "{line}: {printed}");
        let (_, rest) = printed.split_once("in epoch ").unwrap();
        rest.lines().next().unwrap().to_owned()
    }

    /// Starts the nodes of the drill, and checks that they have this number of items.
    fn try_out(&self, items: usize) -> [Node; 2] {
        let nodes = ["--id 1", "--id 2"].map(|flags| self.spare.start(flags));
        assert_eq!(self.spare.ask("qsize 1"), items.to_string());
        self.spare.ask("push 1 99");
        nodes
    }
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_drill_can_be_repeated() {
    let site = Site::new();
    for _ in 0..2 {
        site.drill("store restore --from monday");
    }
    site.try_out(1);
    site.drill("store restore --from monday");
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn each_drill_is_like_the_first_whatever_came_between() {
    let (site, mut items, mut rng) = (Site::new(), 1, ChaCha8Rng::seed_from_u64(1));
    let spare = &site.spare;
    // This fails after it has created the folders of the nodes.
    spare.ftq(2, "store restore --from monday --epoch 1");
    for turn in 0..24 {
        let verb = ["restore", "recover --yes"][rng.random_range(0..2)];
        site.drill(&format!("store {verb} --from monday"));
        if rng.random_ratio(2, 3) {
            site.try_out(items);
        }
        match turn % 6 {
            0 => {
                site.first.ask("push 1 2");
                items += 1;
                site.back_up();
            }
            1 => fs::write(spare.path("node-1/restoring"), "").unwrap(),
            2 => fs::write(spare.path("node-2/node.db"), "damaged").unwrap(),
            3 => fs::remove_dir_all(spare.path("node-2")).unwrap(),
            4 => drop(spare.ftq(0, "store recover --yes")),
            _ => {}
        }
    }
    assert_eq!(site.first.ask("qsize 1"), items.to_string());
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_drill_can_be_repeated_node_by_node() {
    let site = Site::new();
    for verb in ["restore", "restore", "recover --yes", "restore"] {
        let epoch = site.drill(&format!("store {verb} --from monday --id 1"));
        site.spare.ftq(0, &format!("store {verb} --from monday --id 2 --epoch {epoch}"));
        site.try_out(1);
    }
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_drill_can_be_repeated_where_an_earlier_version_has_left_no_record() {
    let site = Site::new();
    site.drill("store restore --from monday");
    site.try_out(1);
    fs::remove_file(site.spare.path("restored.json")).unwrap();
    assert!(site.spare.ftq(0, "store restore --from monday").contains("both can serve"));
    site.try_out(1);
    site.drill("store restore --from monday");
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn no_record_lets_a_restore_pass_the_nodes_of_its_own_history() {
    let mut site = Site::new();
    let spare = &site.spare;
    site.drill("store restore --from monday");
    let [first, second] = site.try_out(1);
    drop(first);
    // Only the node of the drill has to stop.
    let refusal = spare.ftq(2, "store restore --from monday");
    assert!(refusal.contains("Node 2 still runs") && !refusal.contains(&site.second.address()), "{refusal}");
    drop(second);
    // A folder of the running cluster is in the way, although the record calls the place a spare one.
    site.nodes.pop();
    fs::remove_dir_all(spare.path("node-2")).unwrap();
    copy(&site.second.path("node-2"), &spare.path("node-2"));
    site.nodes.push(site.second.start("--id 2"));
    site.second.catch_up();
    let refusal = spare.ftq(2, "store restore --from monday");
    assert!(refusal.contains("still runs") && refusal.contains("ftq configure"), "{refusal}");
    // A real restore leaves a record, too.
    site.nodes.clear();
    let restore = format!("store restore --from {}", spare.path("monday").display());
    let printed = site.first.ftq(0, &format!("{restore} --id 1"));
    let epoch = printed.split_once("--epoch ").unwrap().1.lines().next().unwrap();
    site.second.ftq(0, &format!("{restore} --id 2 --epoch {epoch}"));
    let (first, _second) = (site.first.start("--id 1"), site.second.start("--id 2"));
    site.second.catch_up();
    assert!(site.first.ftq(2, &format!("{restore} --id 1")).contains("Node 1 still runs"));
    drop(first);
    assert!(site.first.ftq(2, &format!("{restore} --id 1")).contains("Node 2 still runs"));
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_recovery_does_not_say_that_a_stopped_node_runs() {
    let [a, b] = Machine::several(2);
    drop(serve([&a, &b]));
    let refusal = a.ftq(2, "store recover --yes");
    assert!(refusal.contains("no folder here") && !refusal.contains("runs on"), "{refusal}");
}
