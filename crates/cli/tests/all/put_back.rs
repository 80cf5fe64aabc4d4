//! Tests nodes whose folders are put back, and running nodes whose data is deleted or replaced.

use std::fs;

use server::activity::State;
use test_kit::process::{Run as _, command, send};
use test_kit::waiting::{WITHIN, eventually, wait_until};

use crate::machines::{Machine, copy, serve, start};

const PUT_BACK: &str = "was put back from an earlier copy, and lacks entry";

fn set(machines: &[&Machine], edit: impl Fn(String) -> String) {
    for machine in machines {
        fs::write(machine.file(), edit(fs::read_to_string(machine.file()).unwrap())).unwrap();
    }
}

pub(crate) fn use_storage(machines: &[&Machine], storage: &str) {
    set(machines, |text| {
        assert!(text.contains("storage = \"sqlite\""), "{text}");
        text.replace("storage = \"sqlite\"", &format!("storage = \"{storage}\""))
    });
}

fn keep_copy(machine: &Machine, id: u8) {
    copy(&machine.path(&format!("node-{id}")), &machine.path("earlier"));
}

fn put_back(machine: &Machine, id: u8) {
    let folder = machine.path(&format!("node-{id}"));
    fs::remove_dir_all(&folder).unwrap();
    copy(&machine.path("earlier"), &folder);
}

/// Pushes an item, and waits until the state files of these nodes have its commit.
pub(crate) fn push_to(nodes: &[(&Machine, u8)]) {
    nodes[0].0.ask("push 1 2");
    let last = nodes[0].0.roster().last_index;
    for (machine, id) in nodes {
        eventually(WITHIN, "the state file has the commit", || {
            let text = fs::read(machine.path(&format!("state/node-{id}.json"))).ok()?;
            let state: State = serde_json::from_slice(&text).ok()?;
            (state.committed_on_disk.0 >= last).then_some(())
        });
    }
}

/// Lets a single node store an item, copies its folder, and lets it store a second one.
fn outgrow_copy(machine: &Machine) {
    drop(serve([machine]));
    keep_copy(machine, 1);
    let _node = machine.start("--id 1");
    push_to(&[(machine, 1)]);
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_node_whose_folder_was_put_back_elects_nobody_until_it_has_caught_up() {
    for storage in ["sqlite", "log"] {
        let [a, b, c] = Machine::several(3);
        use_storage(&[&a, &b, &c], storage);
        let [first, second, third] = serve([&a, &b, &c]);
        drop((second, third));
        keep_copy(&b, 2);
        let second = b.start("--id 2");
        push_to(&[(&a, 1), (&b, 2)]);
        drop((first, second));

        let _third = c.start("--id 3");
        // The node still knows it after a restart, and when the same copy is put back again.
        for is_put_back in [true, false, true] {
            if is_put_back {
                put_back(&b, 2);
            }
            let second = b.start("--id 2");
            second.says(PUT_BACK);
            b.shows("/health", PUT_BACK);
            b.shows("/health", "Start Node 1");
            b.shows("/health/ready", PUT_BACK);
        }
        let _second = b.start("--id 2");
        b.shows("/health", "ftq store recover");
        wait_until("the client gets the reason", || b.ftq(2, "client --patience 2 qsize 1").contains(PUT_BACK));

        let _first = a.start("--id 1");
        assert_eq!(a.ask("qsize 1"), "2");
        b.catch_up();
        eventually(WITHIN, "it has nothing to warn of", || b.get("/health").filter(|text| text == "ok\n"));
    }
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_cluster_whose_folders_were_all_put_back_goes_on_with_the_best_of_them() {
    let [a, b, c] = Machine::several(3);
    let all = [(&a, 1), (&b, 2), (&c, 3)];
    let [first, second, third] = serve([&a, &b, &c]);
    drop(third);
    keep_copy(&c, 3);
    a.ask("push 1 2");
    drop(second);
    keep_copy(&b, 2);
    // Only the copy of Node 1 has the third item.
    let third = c.start("--id 3");
    a.ask("push 1 3");
    a.catch_up();
    drop((first, third));
    keep_copy(&a, 1);
    let mut nodes = start([&a, &b, &c], "");
    for _ in 0..2 {
        push_to(&all);
        drop(nodes);
        all.iter().for_each(|(machine, id)| put_back(machine, *id));
        let [second, third] = [b.start("--id 2"), c.start("--id 3")];
        c.shows("/health", "the cluster goes on when every member answers");
        nodes = [a.start("--id 1"), second, third];
        assert_eq!(a.ask("qsize 1"), "3");
        nodes[0].says("Operations that only the replaced folders had are lost");
        all.iter().for_each(|(machine, _)| machine.catch_up());
    }
}

#[test]
fn a_single_node_goes_on_from_the_folder_that_was_put_back() {
    let [a] = Machine::several(1);
    outgrow_copy(&a);
    put_back(&a, 1);
    let node = a.start("--id 1");
    node.says(PUT_BACK);
    assert_eq!(a.ask("qsize 1"), "1");
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_majority_that_was_put_back_waits_for_a_recovery_if_a_voter_has_the_entry() {
    let [a, b, c] = Machine::several(3);
    drop(serve([&a, &b, &c]));
    keep_copy(&b, 2);
    keep_copy(&c, 3);
    let nodes = start([&a, &b, &c], "");
    push_to(&[(&a, 1), (&b, 2), (&c, 3)]);
    drop(nodes);
    put_back(&b, 2);
    put_back(&c, 3);
    let nodes = start([&a, &b, &c], "");
    for machine in [&b, &c] {
        machine.shows("/health", "The log of Node 1 reaches that entry");
        machine.shows("/health", "so stop all nodes and run `ftq store recover`");
    }
    drop(nodes);
    copy(&b.path("node-2"), &a.path("node-2"));
    copy(&c.path("node-3"), &a.path("node-3"));
    a.ftq(0, "store recover --yes");
    let _nodes = start([&a, &a, &a], "");
    assert_eq!(a.ask("qsize 1"), "2");
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn folders_from_before_a_restore_serve_only_if_all_are_put_back() {
    let [a, b, _c] = Machine::several(3);
    let nodes = start([&a, &a, &a], "");
    a.ask("create_queue 7");
    push_to(&[(&a, 1), (&a, 2), (&a, 3)]);
    drop(nodes);
    a.ftq(0, "store backup --to monday");
    let [folders, copies] = ["node", "earlier"].map(|name| [1, 2, 3].map(|id| a.path(&format!("{name}-{id}"))));
    (0..3).for_each(|at| copy(&folders[at], &copies[at]));
    let put_back = |at: usize| {
        fs::remove_dir_all(&folders[at]).unwrap();
        copy(&copies[at], &folders[at]);
    };
    a.ftq(0, "store restore --from monday");
    let nodes = start([&a, &a, &a], "");
    push_to(&[(&a, 1), (&a, 2), (&a, 3)]);
    drop(nodes);

    (0..2).for_each(put_back);
    let _nodes = start([&a, &a], "");
    for machine in [&a, &b] {
        machine.shows("/health", "lacks the history in which the node has last run");
        machine.shows("/health", "Voters that answer and can vote: 0 of 3");
    }
    put_back(2);
    let _third = a.start("--id 3");
    assert_eq!(a.ask("qsize 1"), "1");
}

#[test]
fn a_running_node_writes_its_state_file_again() {
    let [a] = Machine::several(1);
    drop(serve([&a]));
    keep_copy(&a, 1);
    let (file, mut node) = (a.path("state/node-1.json"), a.start("--id 1"));
    let earlier = fs::read(&file).unwrap();
    a.catch_up();
    fs::rename(a.path("state"), a.path("gone")).unwrap();
    push_to(&[(&a, 1)]);
    // The node cannot look between these two steps.
    send("STOP", node.pid());
    put_back(&a, 1);
    fs::write(&file, earlier).unwrap();
    send("CONT", node.pid());
    node.says("while the node was running");
    node.wait_for_end();
    a.start("--id 1").says(PUT_BACK);
}

#[test]
fn neither_a_recovery_nor_a_backup_relies_on_a_folder_that_was_put_back() {
    let [a] = Machine::several(1);
    outgrow_copy(&a);
    assert!(!a.ftq(0, "store recover --dry-run").contains("may be lost"));
    put_back(&a, 1);
    let (_, warning) = a.command("store backup --to monday").code_and_text();
    assert!(warning.contains("its folder was put back"), "{warning}");
    let plan = a.ftq(0, "store recover --dry-run");
    assert!(plan.contains("put back from an earlier copy") && plan.contains("may be lost"), "{plan}");
}

/// The logs that were put back have never heard of the fourth voter, which has the later items.
#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn founders_that_were_put_back_do_not_go_on_without_a_voter_that_has_joined_since() {
    let [a, b, c, d] = Machine::several(3);
    let founders = [(&a, 1), (&b, 2), (&c, 3)];
    drop(serve([&a, &b, &c]));
    founders.iter().for_each(|(machine, id)| keep_copy(machine, *id));
    let nodes = start([&a, &b, &c], "");
    let fourth = d.start(&format!("--join {} --advertise {}", a.address(), d.address()));
    eventually(WITHIN, "it votes", || d.state().filter(|state| state.voters.len() == 4));
    push_to(&founders);
    drop((nodes, fourth));
    founders.iter().for_each(|(machine, id)| put_back(machine, *id));
    let _nodes = start([&a, &b, &c], "");
    for (machine, _) in founders {
        machine.shows("/health", "It has not heard what the log of Node 4 has");
        machine.shows("/health", "ftq store recover");
    }
}

#[test]
fn a_node_that_would_vote_at_once_refuses_a_folder_that_was_put_back() {
    let [a] = Machine::several(1);
    set(&[&a], |text| text + "\n[extensions]\nrejoin_as_learner = false\n");
    outgrow_copy(&a);
    put_back(&a, 1);
    for _ in 0..2 {
        let refusal = a.ftq(2, "node --id 1");
        assert!(
            refusal.contains(PUT_BACK) && refusal.contains("node-1.json") && refusal.contains("origin"),
            "{refusal}"
        );
    }
    fs::remove_file(a.path("state/node-1.json")).unwrap();
    assert!(a.ftq(2, "node --id 1").contains("may be out of date"));
    fs::remove_file(a.path("node-1/origin")).unwrap();
    let node = a.start("--id 1");
    assert_eq!(a.ask("qsize 1"), "1");

    // A person has chosen that a node without data votes.
    push_to(&[(&a, 1)]);
    drop(node);
    fs::remove_dir_all(a.path("node-1")).unwrap();
    a.start("--id 1").says("it votes at once, so acknowledged operations can be lost");
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_running_node_ends_when_its_data_is_deleted_or_replaced() {
    for (storage, file) in [("sqlite", "node.db"), ("log", "first.wal")] {
        let slips = [
            ("rm -r FOLDER", "was deleted or moved"),
            ("mv FOLDER moved", "was deleted or moved"),
            ("cp -r earlier new && mv -T FOLDER old && mv new FOLDER", "while the node was running"),
            ("rm -f earlier/*-shm && cp -r earlier/. FOLDER", "overwritten"),
            ("cp earlier/FILE new && mv new FOLDER/FILE", "was replaced"),
            (": > FOLDER/FILE", "overwritten"),
        ];
        let [a, b, c] = Machine::several(3);
        use_storage(&[&a, &b, &c], storage);
        drop(serve([&a, &b, &c]));
        let all = [(&a, 1), (&b, 2), (&c, 3)];
        all.iter().for_each(|(machine, id)| keep_copy(machine, *id));
        let mut nodes = start([&a, &b, &c], "");
        for ((slip, reason), at) in slips.into_iter().zip((0..3).cycle()) {
            let (machine, id) = all[at];
            push_to(&all);
            let line = slip.replace("FOLDER", &format!("node-{id}")).replace("FILE", file);
            command("sh").args(["-c", &line]).current_dir(machine.path("")).succeed();
            nodes[at].says(reason);
            nodes[at].wait_for_end();
            nodes[at] = machine.start(&format!("--id {id}"));
            machine.catch_up();
        }
        drop(nodes);
        let _nodes = start([&a, &b, &c], "");
        assert_eq!(a.ask("qsize 1"), (1 + slips.len()).to_string());
    }
}
