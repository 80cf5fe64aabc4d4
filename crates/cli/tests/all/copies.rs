//! Tests nodes whose data directory comes back from a copy, together with its state file.

use std::fs;

use test_kit::process::{Run as _, command, send};
use test_kit::waiting::{WITHIN, eventually, wait_until};

use crate::machines::{Machine, copy, serve, start};
use crate::put_back::{push_to, use_storage};

const IS_COPY: &str = "the data of this node may be out of date";
const SET_ASIDE: &str = "has set its data aside in";

/// A command that saves the data directory, and one that brings it back.
type Tool = (&'static str, &'static str);

const TAR: Tool = ("tar cf copy.tar node-* state", "rm -r node-* state && tar xf copy.tar");
const COPY: &str = "mkdir copy && cp -a node-* state copy";
/// Hard links keep the stamped files. So the node can't tell this from a disk that was reset to a snapshot.
const SNAPSHOT: Tool = (
    "mkdir copy && cp -a node-* copy && cp -al state copy && ln -f node-*/origin copy/node-*/",
    "rm -r node-* state && mv copy/* .",
);

fn run(machine: &Machine, line: &str) {
    command("sh").args(["-c", line]).current_dir(machine.path("")).succeed();
}

/// Lets only Nodes 1 and 2 store an item, and then brings back an earlier copy of Node 2. No node runs afterwards.
fn lose_item_of_second_node([a, b, c]: [&Machine; 3], (save, bring_back): Tool) {
    let [first, second, third] = serve([a, b, c]);
    push_to(&[(b, 2)]);
    a.ask("pop 1");
    drop((second, third));
    run(b, save);
    let second = b.start("--id 2");
    push_to(&[(a, 1), (b, 2)]);
    drop((first, second));
    run(b, bring_back);
}

fn check_that_it_catches_up(tool: Tool) {
    let [a, b, c] = Machine::several(3);
    lose_item_of_second_node([&a, &b, &c], tool);
    let _third = c.start("--id 3");
    // A restart must not wear the doubt off.
    for _ in 0..2 {
        let _second = b.start("--id 2");
        b.shows("/health", "Start Node 1");
        assert!(b.state().unwrap().is_rejoining, "{tool:?}");
    }
    let _nodes = [a.start("--id 1"), b.start("--id 2")];
    assert_eq!(a.ask("qsize 1"), "2", "{tool:?}");
    b.catch_up();
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_directory_from_an_archive_does_not_vote_until_it_has_caught_up() {
    check_that_it_catches_up(TAR);
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn no_way_of_copying_gives_a_directory_its_vote() {
    for bring_back in [
        "rm -r node-* state && cp -a copy/. .",
        "rm -f node-*/*-wal node-*/*-shm && cp -a copy/. .",
        "rm -r node-* state && cp -a copy/node-* .",
        "rm -r node-* && cp -a copy/node-* . && echo damaged > state/node-2.json",
    ] {
        check_that_it_catches_up((COPY, bring_back));
    }
    check_that_it_catches_up((TAR.0, "rm -f node-*/*-wal node-*/*-shm && tar xf copy.tar"));
}

#[test]
#[ignore = "needs rsync: cargo xtask test --only tools"]
fn rsync_does_not_give_a_directory_its_vote() {
    // Without -c, the clock decides which files come back. The next test has that case.
    check_that_it_catches_up((COPY, "rsync -ac --delete copy/node-2 copy/state ."));
    check_that_it_catches_up((COPY, "rsync -ac --delete --inplace copy/node-2 copy/state ."));
}

/// rsync skips a file that has the same size as its copy, and was changed within the same second.
#[test]
#[ignore = "needs rsync: cargo xtask test --only tools"]
fn no_item_is_lost_if_rsync_skips_a_file() {
    for bring_back in [
        "rsync -ac --delete --exclude promised copy/node-2 copy/state .",
        "rsync -ac --delete --exclude origin copy/node-2 copy/state .",
        "rsync -ac --delete --exclude origin --exclude node-2.json copy/node-2 copy/state .",
    ] {
        let [a, b, c] = Machine::several(3);
        lose_item_of_second_node([&a, &b, &c], (COPY, bring_back));
        let _third = c.start("--id 3");
        let second = b.start("--id 2");
        wait_until("Node 2 waits, or refuses to start", || {
            second.printed().contains("refuses to start") || b.state().is_some_and(|state| state.is_rejoining)
        });
        drop(second);
        let _first = a.start("--id 1");
        assert_eq!(a.ask("qsize 1"), "2", "{bring_back}");
        let _second = b.start("--id 2");
        b.catch_up();
    }
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn directories_that_were_copied_together_start_once_all_run() {
    let [a, b, c] = Machine::several(3);
    drop(serve([&a, &b, &c]));
    for machine in [&a, &b, &c] {
        run(machine, &format!("{} && {}", TAR.0, TAR.1));
    }
    let early = start([&a, &b], "");
    a.shows("/health", IS_COPY);
    a.shows("/health", "Start Node 3");
    let third = c.start("--id 3");
    assert_eq!(a.ask("qsize 1"), "1");

    // They are the originals now, so a majority is enough again.
    push_to(&[(&a, 1), (&b, 2)]);
    drop((early, third));
    let _nodes = start([&a, &b], "");
    assert_eq!(a.ask("qsize 1"), "2");
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn no_node_starts_from_the_backup_of_a_stopped_node() {
    for storage in ["sqlite", "log"] {
        let [a] = Machine::several(1);
        use_storage(&[&a], storage);
        drop(serve([&a]));
        a.ftq(0, "store backup --to monday");
        assert!(a.ftq(2, "node --id 1 --data monday").contains("ftq store restore"));
    }
}

/// Lets Nodes 2 and 3 go on in later terms than Node 1 has seen, and commit another item.
fn outrun(second: &Machine, term: raft_core::Term) {
    for id in [2, 3].into_iter().cycle() {
        second.make_leader(id);
        if second.state().is_some_and(|state| state.term > term) {
            break;
        }
    }
    second.ask("push 1 3");
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn committed_entries_are_set_aside_before_they_are_overwritten_and_can_be_recovered() {
    for storage in ["sqlite", "log"] {
        let [a, b, c] = Machine::several(3);
        use_storage(&[&a, &b, &c], storage);
        lose_item_of_second_node([&a, &b, &c], SNAPSHOT);
        let state: server::activity::State =
            serde_json::from_slice(&fs::read(a.path("state/node-1.json")).unwrap()).unwrap();
        let others = [b.start("--id 2"), c.start("--id 3")];
        outrun(&b, state.term);
        for _ in 0..2 {
            let _first = a.start("--id 1");
            a.shows("/health", SET_ASIDE);
            a.catch_up();
        }
        drop(others);
        assert!(!a.path("node-1/overwritten-2").exists());

        let plan = a.ftq(0, "store recover --dry-run");
        assert!(!plan.contains("Nothing is lost"), "{plan}");
        let (_, advice) = plan.split_once("instead:  ftq ").expect(&plan);
        let printed = a.ftq(0, &format!("{} --yes", advice.lines().next().unwrap()));
        let epoch = printed.split_once("with --epoch ").expect(&printed).1.trim();
        for (machine, id) in [(&b, 2), (&c, 3)] {
            copy(&a.path("node-1/overwritten-1"), &machine.path("saved"));
            machine.ftq(0, &format!("store recover --yes --from saved --id {id} --epoch {epoch}"));
        }
        let _nodes = start([&a, &b, &c], "");
        assert_eq!([a.ask("pop 1"), a.ask("pop 1")], ["2", "2"]);
    }
}

/// Node 2 forgets its vote, so both elections usually have the same term.
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_second_leader_of_one_term_does_not_leave_the_logs_different() {
    let [a, b, c] = Machine::several(3);
    let nodes = serve([&a, &b, &c]);
    push_to(&[(&a, 1), (&b, 2), (&c, 3)]);
    drop(nodes);
    run(&b, SNAPSHOT.0);
    let nodes = start([&a, &b], "");
    push_to(&[(&a, 1)]);
    drop(nodes);
    run(&b, SNAPSHOT.1);
    let _others = [b.start("--id 2"), c.start("--id 3")];
    b.ask("push 1 3");

    a.start("--id 1").says(SET_ASIDE);
    let _first = a.start("--id 1");
    a.catch_up();
    a.make_leader(1);
    assert_eq!([a.ask("pop 1"), a.ask("pop 1"), a.ask("pop 1")], ["1", "2", "3"]);
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_running_node_sets_its_data_aside_when_its_leader_lacks_committed_entries() {
    let [a, b, c] = Machine::several(3);
    let [first, second, third] = serve([&a, &b, &c]);
    push_to(&[(&b, 2)]);
    drop((second, third));
    run(&b, SNAPSHOT.0);
    let second = b.start("--id 2");
    for _ in 0..10 {
        push_to(&[(&a, 1)]);
    }
    let term = a.state().unwrap().term;
    send("STOP", first.pid());
    drop(second);
    run(&b, SNAPSHOT.1);
    let _others = [b.start("--id 2"), c.start("--id 3")];
    outrun(&b, term);
    send("CONT", first.pid());
    a.shows("/health", SET_ASIDE);

    drop(first);
    let _first = a.start("--id 1");
    eventually(WITHIN, "it follows", || a.state().filter(|state| state.leader.is_some()));
    a.catch_up();
    assert!(a.path("node-1/overwritten-1").exists() && !a.path("node-1/overwritten-2").exists());
}

/// Without `-readonly`, the shell would delete the write-ahead log of a crashed node when it closes the database.
#[test]
#[ignore = "needs sqlite3: cargo xtask test --only tools"]
fn the_manual_s_sqlite3_command_leaves_a_crashed_node_intact() {
    let manual = fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/operate/storage.md")).unwrap();
    let line = manual.lines().find(|line| line.starts_with("sqlite3 ")).unwrap();
    let [a] = Machine::several(1);
    drop(serve([&a]));
    let files = || ["node-1/node.db", "node-1/node.db-wal"].map(|name| fs::read(a.path(name)).ok());
    let before = files();
    run(&a, &line.replace("ftqueue-data/", ""));
    assert!(files() == before, "{line}");
}
