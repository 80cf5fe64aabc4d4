//! Tests that the slips of an operator lose nothing, or only after a warning.

use std::fs;

use test_kit::process::{Run as _, command, send};
use test_kit::waiting::{WITHIN, eventually, wait_until};

use crate::machines::{Machine, copy, serve, start};
use crate::members::Node;
use crate::tools::FTQ;

/// Replaces the frozen third node by one on the spare machine, and wakes it. Returns the new node.
fn replace_while_frozen(old: &Node, [a, b, c, spare]: [&Machine; 4]) -> Node {
    send("STOP", old.pid());
    eventually(WITHIN, "the leader misses it", || a.roster().members[2].problem.clone());
    let new = spare.take_over(3, a);
    spare.catch_up();
    eventually(WITHIN, "the log has the address", || b.state().filter(|state| state.configuration_index.0 > 0));
    send("CONT", old.pid());
    c.shows("/health", "was replaced");
    new
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_replaced_node_that_wakes_up_completes_no_majority() {
    let [a, b, c, spare] = Machine::several(3);
    let [first, second, old] = serve([&a, &b, &c]);
    let new = replace_while_frozen(&old, [&a, &b, &c, &spare]);
    drop(second);
    a.ask("push 1 2");
    drop((first, new));
    let second = b.start("--id 2");
    second.says("refuses Node 3");
    let _first = a.start("--id 1");
    assert_eq!(a.ask("qsize 1"), "2");
}

/// Here the address proves nothing, and neither does any file of the node.
#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_replaced_folder_that_is_put_back_votes_only_after_a_leader_has_admitted_it() {
    let [a, b, c] = Machine::several(3);
    let [first, second, third] = serve([&a, &b, &c]);
    drop(third);
    fs::rename(c.path("node-3"), c.path("old")).unwrap();
    let third = c.start("--id 3");
    c.catch_up();
    drop(second);
    a.ask("push 1 2");
    drop((first, third));
    fs::remove_dir_all(c.path("node-3")).unwrap();
    fs::rename(c.path("old"), c.path("node-3")).unwrap();
    fs::remove_file(c.path("node-3/origin")).unwrap();
    fs::remove_dir_all(c.path("state")).unwrap();
    let _nodes = [b.start("--id 2"), c.start("--id 3")];
    c.shows("/health", "was replaced");
    let _first = a.start("--id 1");
    assert_eq!(a.ask("qsize 1"), "2");
    c.catch_up();
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_member_whose_disk_has_a_name_does_not_vote_by_calling_itself_new() {
    let [a, b, c] = Machine::several(3);
    let [first, second, third] = serve([&a, &b, &c]);
    drop(third);
    fs::remove_dir_all(c.path("node-3")).unwrap();
    let third = c.start("--id 3");
    c.catch_up();
    drop(second);
    a.ask("push 1 2");
    drop((first, third));
    let _second = b.start("--id 2");
    let elsewhere = format!("--id 3 --data {}", c.path("empty").display());
    let waiting = c.start(&elsewhere);
    eventually(WITHIN, "it waits", || c.state().filter(|state| state.is_rejoining));
    drop(waiting);
    let _third = c.start(&format!("{elsewhere} --new"));
    c.shows("/health", "was replaced");
    let _first = a.start("--id 1");
    assert_eq!(a.ask("qsize 1"), "2");
    c.catch_up();
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_copy_moves_only_when_its_original_has_stopped_and_then_rejoins() {
    let [a, b, c, spare] = Machine::several(3);
    let [_first, _second, third] = serve([&a, &b, &c]);
    drop(third);
    copy(&c.path("node-3"), &spare.path("node-3"));
    let third = c.start("--id 3");
    c.catch_up();
    spare.take_over(3, &a).refuses("another process of Node 3 answers");
    spare.list_founders(&[&a, &b, &spare]);
    spare.start("--id 3").refuses("another process of Node 3 answers");
    let settings = fs::read_to_string(spare.file()).unwrap();
    fs::write(spare.file(), format!("{settings}\n[extensions]\nrejoin_as_learner = false\n")).unwrap();
    spare.start("--id 3").refuses("would vote at once");
    fs::write(spare.file(), settings).unwrap();
    // The folder of an earlier release does not know where it has served, so only its peers notice.
    for file in ["node-3/addresses", "node-3/outdated"] {
        fs::remove_file(spare.path(file)).unwrap();
    }
    let _copy = spare.start("--id 3");
    spare.shows("/health", "another process of Node 3 answers");
    eventually(WITHIN, "it gives up its vote", || spare.state().filter(|state| state.is_rejoining));
    assert_eq!(a.roster().members[2].host, c.node().host);
    drop(third);
    spare.catch_up();
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_restore_is_refused_while_the_nodes_that_have_joined_serve() {
    let [a, b, c] = Machine::several(1);
    let [first] = serve([&a]);
    let _joined = [b.take_over(2, &a), c.take_over(3, &a)];
    eventually(WITHIN, "three voters", || a.state().filter(|state| state.voters.len() == 3));
    a.ftq(0, "store backup --to monday");
    a.ask("push 1 2");
    drop(first);
    fs::remove_dir_all(a.path("node-1")).unwrap();
    assert!(a.ftq(2, "store restore --from monday").contains("Node 2 still runs"));
    let _first = a.start("--id 1");
    assert_eq!(a.ask("qsize 1"), "2");
    // A trial in another folder harms nobody.
    a.catch_up();
    assert!(a.ftq(0, "store restore --from monday --data trial").contains("both can serve"));
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn folders_that_a_restore_has_left_behind_prove_nothing() {
    let [a, b, c] = Machine::several(3);
    drop(serve([&a, &b, &c]));
    a.ftq(0, "store backup --to monday");
    let restored = a.ftq(0, "store restore --from monday");
    for (machine, folder) in [(&b, "node-2"), (&c, "node-3")] {
        fs::remove_dir_all(machine.path(folder)).unwrap();
        copy(&a.path(folder), &machine.path(folder));
    }
    let [first, second, third] = start([&a, &b, &c], "");
    [&a, &b, &c].into_iter().for_each(Machine::catch_up);
    drop(first);
    b.ask("push 1 2");
    drop((second, third));
    let plan = a.ftq(0, "store recover --dry-run");
    assert!(plan.contains("may be lost") && !plan.contains("need no recovery"), "{plan}");
    assert!(a.ftq(0, "store backup --to tuesday").contains("not used since its restore"));
    assert!(restored.contains("leave no copy here") && restored.contains("node-1/replaced-1"), "{restored}");
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_node_that_is_restored_twice_into_one_epoch_does_not_vote() {
    let [a, b, c] = Machine::several(3);
    drop(serve([&a, &b, &c]));
    a.ftq(0, "store backup --to monday");
    let restore = format!("store restore --from {}", a.path("monday").display());
    let printed = a.ftq(0, &format!("{restore} --id 1"));
    let epoch = printed.split("with --epoch ").nth(1).unwrap().lines().next().unwrap();
    let restore = |machine: &Machine, id: u8| machine.ftq(0, &format!("{restore} --id {id} --epoch {epoch}"));
    restore(&b, 2);
    restore(&c, 3);
    let [first, second, third] = start([&a, &b, &c], "");
    eventually(WITHIN, "the name", || a.roster().history);
    [&a, &c, &b].into_iter().for_each(Machine::catch_up);
    drop(second);
    a.ask("push 1 2");
    drop((first, third));
    fs::remove_dir_all(c.path("node-3")).unwrap();
    // Its state file would give it away before any peer does.
    fs::remove_dir_all(c.path("state")).unwrap();
    restore(&c, 3);
    let _nodes = [b.start("--id 2"), c.start("--id 3")];
    c.shows("/health/ready", "this node starts from a restore, and waits");
    let _first = a.start("--id 1");
    assert_eq!(a.ask("qsize 1"), "2");
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_machine_from_before_a_recovery_gets_no_address_into_the_log() {
    let [a, b, c, d, e] = Machine::several(3);
    drop(serve([&a, &b, &c]));
    [&a, &d, &e].into_iter().for_each(|machine| machine.list_founders(&[&a, &d, &e]));
    a.ftq(0, "store backup --to left");
    a.ftq(0, "store recover --from left --yes");
    fs::rename(a.path("node-2"), d.path("node-2")).unwrap();
    fs::rename(a.path("node-3"), e.path("node-3")).unwrap();
    let [_first, second, third] = start([&a, &d, &e], "");
    [&a, &d, &e].into_iter().for_each(Machine::catch_up);
    wait_until("the transfer", || a.command("client members transfer 1").run().status.success());
    drop(second);
    let _old = b.start("--id 2");
    a.shows("/health", "Node 2: in epoch 0");
    assert_eq!(a.roster().members[1].host, d.node().host);
    let _second = d.start("--id 2");
    drop(third);
    a.ask("push 1 2");
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn founders_stop_serving_when_the_cluster_was_recovered_without_them() {
    let [a, b, c] = Machine::several(3);
    let [first, second, third] = serve([&a, &b, &c]);
    drop(first);
    a.list_founders(&[&a]);
    assert!(a.ftq(2, "store recover --yes").contains("Node 3 still runs"));
    drop((second, third));
    let recovered = a.ftq(0, "store recover --yes");
    let first = a.start("--id 1");
    assert_eq!(a.ask("pop 1"), "1");
    let _dropped = [b.start("--id 2"), c.start("--id 3")];
    [&b, &c].into_iter().for_each(|machine| machine.shows("/health/ready", "not ready: this node serves nobody"));
    a.shows("/health", "another history");
    assert!(b.ftq(1, "client --patience 60 pop 1").contains("is empty"));
    assert_eq!(first.printed().matches("refuses Node 2").count(), 1);
    assert!(recovered.contains("Node 3 is no longer a member"), "{recovered}");
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn nodes_with_swapped_folders_found_no_cluster() {
    let [a, b, c] = Machine::several(3);
    drop(serve([&a, &b, &c]));
    for flag in ["", "--new"] {
        let swapped = [(1, &a, &b), (2, &b, &c), (3, &c, &a)];
        let _nodes =
            swapped.map(|(id, own, next)| own.start(&format!("--id {id} --data {} {flag}", next.path("").display())));
        [&a, &b, &c].into_iter().for_each(|machine| machine.shows("/health/ready", "check --id and --data"));
        a.ftq(2, "client --patience 1 create_queue 8");
    }
    let _nodes = start([&a, &b, &c], "");
    assert_eq!(a.ask("qsize 1"), "1");
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_recovery_reads_a_database_that_has_lost_a_file_beside_it() {
    for lost in ["node.db-wal", "promised"] {
        let [a] = Machine::several(1);
        drop(serve([&a]));
        // This moves the first item into the main file.
        a.ftq(0, "store check");
        let node = a.start("--id 1");
        a.ask("push 1 2");
        drop(node);
        fs::remove_file(a.path("node-1").join(lost)).unwrap();
        assert!(a.ftq(0, "store recover --yes").contains("may be lost"));
        let _node = a.start("--id 1");
        assert_eq!(a.ask("top 1"), "1");
    }
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn the_backup_of_a_member_that_is_behind_warns() {
    let [a, b, c] = Machine::several(3);
    let [_first, _second, third] = serve([&a, &b, &c]);
    drop(third);
    a.ask("push 1 2");
    a.ask("push 1 3");
    assert!(c.ftq(0, "store backup --to monday").contains("the cluster already had entry"));
    assert!(!a.ftq(0, "store backup --to monday").contains("may lack"));
}

/// These are the steps for Kubernetes, without `kubectl exec`.
#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn nodes_that_never_found_wait_for_a_restore_from_archives() {
    let [a, b, c] = Machine::several(3);
    let (machines, nodes) = ([&a, &b, &c], serve([&a, &b, &c]));
    let archives = machines.map(|machine| machine.command("store backup --to -").run().stdout).concat();
    drop(nodes);
    for (machine, id) in machines.iter().zip(1..) {
        fs::remove_dir_all(machine.path(&format!("node-{id}"))).unwrap();
        fs::remove_dir_all(machine.path("state")).unwrap();
    }
    let nodes = start(machines, "--never-found");
    machines.into_iter().for_each(|machine| machine.shows("/health/ready", "founds no cluster"));
    a.ftq(2, "client --patience 1 create_queue 8");
    drop(nodes);
    let restore = |machine: &Machine, flags: &str, input: &[u8]| {
        fs::write(machine.path("input"), input).unwrap();
        let line = format!("\"$0\" store restore --from - {flags} < input");
        command("sh").args(["-c", &line, FTQ]).current_dir(machine.path("")).code_and_text()
    };
    for (input, why) in
        [(&[][..], "has no backup"), (&archives[..3_000], "standard input"), (&archives.repeat(2), "two copies")]
    {
        let (code, printed) = restore(&a, "--id 1", input);
        assert!(code == 2 && printed.contains(why), "{printed}");
    }
    let (_, printed) = restore(&a, "--id 1", &archives);
    let epoch = printed.split("with --epoch ").nth(1).expect(&printed).lines().next().unwrap();
    for (machine, id) in [(&b, 2), (&c, 3)] {
        assert_eq!(restore(machine, &format!("--id {id} --epoch {epoch}"), &archives).0, 0);
    }
    let _nodes = start(machines, "--never-found");
    assert_eq!(a.ask("pop 1"), "1");
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn clients_leave_a_replaced_process_when_its_successor_is_back() {
    let [a, b, c, spare] = Machine::several(3);
    let [_first, _second, old] = serve([&a, &b, &c]);
    let new = replace_while_frozen(&old, [&a, &b, &c, &spare]);
    drop(new);
    // The clients inside these nodes connect again meanwhile.
    for machine in [&a, &b, &a, &b, &a, &b] {
        machine.catch_up();
    }
    let _new = spare.take_over(3, &a);
    spare.catch_up();
    a.make_leader(3);
    a.catch_up();
    b.catch_up();
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_late_founder_that_has_waited_votes_when_it_is_called_new() {
    let [a, b, c] = Machine::several(3);
    let [_first, second] = start([&a, &b], "--new");
    a.ask("create_queue 7");
    a.ask("push 1 1");
    drop(second);
    a.shows("/health/ready", "knows no leader");
    let waiting = c.start("--id 3");
    waiting.says("--new instead");
    drop(waiting);
    let _third = c.start("--id 3 --new");
    assert_eq!(a.ask("qsize 1"), "1");
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_restore_warns_of_a_frozen_node_a_wrong_id_and_a_foreign_backup() {
    let ([a, b], [other]) = (Machine::several(2), Machine::several(1));
    let [first, second] = serve([&a, &b]);
    a.ftq(0, "store backup --to monday");
    drop(first);
    send("STOP", second.pid());
    let printed = a.ftq(0, "store restore --from monday --id 1");
    assert!(printed.contains("does not answer as Node 2") && !printed.contains("Check --"), "{printed}");
    drop(second);
    let epoch = printed.split_once("--epoch ").unwrap().1.lines().next().unwrap();
    let restore = format!("store restore --from {}", a.path("monday").display());
    assert!(b.ftq(0, &format!("{restore} --id 1 --epoch {epoch}")).contains("Check --id"));
    drop(serve([&other]));
    assert!(other.ftq(0, &restore).contains("from another cluster"));
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn peers_report_a_mistyped_address() {
    let [a, b, c] = Machine::several(3);
    let [first, _second, third] = serve([&a, &b, &c]);
    drop(third);
    let [unused] = Machine::several(1);
    let host = |machine: &Machine| format!("id = 3\nhost = \"{}\"", machine.node().host);
    fs::write(c.file(), fs::read_to_string(c.file()).unwrap().replace(&host(&c), &host(&unused))).unwrap();
    let _third = c.start(&format!("--id 3 --listen {}", c.node().host));
    first.says("which it names as its address");
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_recovery_in_memory_warns_of_its_loss() {
    let machines @ [a, b, c] = &Machine::several(3);
    for machine in machines {
        let text = fs::read_to_string(machine.file()).unwrap();
        fs::write(machine.file(), text.replace("storage = \"sqlite\"", "storage = \"memory\"")).unwrap();
    }
    let [first, second, kept] = serve([a, b, c]);
    drop((first, second));
    let [first, _second] = start([a, b], "");
    first.says("Operations that only these logs had are lost");
    c.catch_up();
    assert!(!kept.printed().contains("Node 3 is in another history"), "{}", kept.printed());
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_folder_that_a_move_has_left_behind_proves_nothing_although_the_file_has_the_new_address() {
    let [a, b, c, new] = Machine::several(3);
    let [first, second, third] = serve([&a, &b, &c]);
    drop(third);
    copy(&c.path("node-3"), &new.path("node-3"));
    // Like a cloned disk, this folder keeps its identity.
    fs::remove_file(new.path("node-3/origin")).unwrap();
    let third = new.take_over(3, &a);
    wait_until("the log has the address", || a.state().is_some_and(|state| state.configuration_index.0 > 0));
    a.catch_up();
    drop(first);
    b.ask("push 1 2");
    drop((second, third));
    a.list_founders(&[&a, &b, &new]);
    copy(&c.path("node-3"), &a.path("node-3"));
    a.ftq(0, "store backup --to monday");
    for from in ["", "--from monday"] {
        let plan = a.ftq(0, &format!("store recover --dry-run {from}"));
        assert!(plan.contains("left behind by a move") && plan.contains("may be lost"), "{plan}");
    }
}
