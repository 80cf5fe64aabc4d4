//! Tests that the printed advice of `ftq` works.

use std::fs;

use test_kit::process::{Run as _, own_host, send};
use test_kit::waiting::{WITHIN, eventually, wait_until};

use crate::machines::{Machine, copy, serve, start};
use crate::members::Node;
use crate::tools::typed;

fn wait_for_voters(machine: &Machine, count: usize) {
    eventually(WITHIN, "the voters", || {
        machine.state().filter(|state| state.voters.len() == count && state.voters == state.next_voters)
    });
}

/// Waits until `/health` has this part of an explanation. Checks that the log and a client get the same text, and returns it.
#[track_caller]
fn explanation(machine: &Machine, node: &Node, part: &str) -> String {
    let health = eventually(WITHIN, part, || machine.get("/health").filter(|text| text.contains(part)));
    let text = health.trim_start_matches("ok, but ").trim_end();
    node.says(text);
    machine.shows("/health/ready", text);
    wait_until(text, || machine.ftq(2, "client --patience 0.5 qsize 1").contains(text));
    text.to_owned()
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn nodes_without_a_majority_name_those_that_are_missing() {
    let [a, b, c] = Machine::several(3);
    let [first, second, third] = serve([&a, &b, &c]);
    drop((second, third));
    explanation(
        &a,
        &first,
        "1 of 3; an election needs 2. Start Node 2, Node 3, or check why they do not answer. Only if",
    );
    let _second = b.start("--id 2");
    a.shows("/health", "ok\n");
    assert_eq!(a.ask("qsize 1"), "1");
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_leftover_state_is_named_and_gets_no_advice_to_recover() {
    let [a] = Machine::several(1);
    let node = serve([&a]);
    wait_until("the state file has entries", || {
        fs::read_to_string(a.path("state/node-1.json")).is_ok_and(|state| state.contains("Leader"))
    });
    drop(node);
    fs::remove_dir_all(a.path("node-1")).unwrap();
    // A restart must not wear the trace off.
    for flag in ["", "", "--new"] {
        let node = a.start(&format!("--id 1 {flag}"));
        let text = explanation(&a, &node, "delete node-*, state");
        assert!(text.contains("state/") && !text.contains("recover"), "{text}");
    }
    ["node-1", "state"].iter().for_each(|name| fs::remove_dir_all(a.path(name)).unwrap());
    serve([&a]);
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_join_with_the_folder_of_a_stopped_member_says_how_to_move_and_how_to_add() {
    let [a, b, c, moved, further, beside] = Machine::several(2);
    let _founders = serve([&a, &b]);
    let join =
        |at: &Machine, more: &str| c.start(&format!("--join {} --advertise {} {more}", a.address(), at.address()));
    let third = join(&c, "");
    wait_for_voters(&a, 3);
    drop(third);
    join(&moved, "").refuses("add --id 3. For a further member, add --id 4");
    assert_eq!(a.roster().members.len(), 3);
    let third = join(&moved, "--id 3");
    moved.catch_up();
    drop(third);
    let _fourth = join(&further, "--id 4");
    further.catch_up();
    join(&beside, "").refuses("this folder has Node 3");
    let third = join(&moved, "");
    third.says(" runs");
    join(&beside, "").says("has joined as Node 5");
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn nodes_that_were_added_to_the_file_found_no_empty_cluster() {
    let [a, b, c] = Machine::several(1);
    drop(serve([&a]));
    [&a, &b, &c].iter().for_each(|machine| machine.list_founders(&[&a, &b, &c]));
    let added = [b.start("--id 2"), c.start("--id 3")];
    a.start("--id 1").refuses("ftq node --join");
    for machine in [&b, &c] {
        machine.shows("/health", "2 of 3; all must answer");
    }
    drop(added);
    // The advice works.
    for (machine, folder) in [(&b, "node-2"), (&c, "node-3")] {
        fs::remove_dir_all(machine.path(folder)).unwrap();
    }
    [&a, &b, &c].iter().for_each(|machine| machine.list_founders(&[&a]));
    let _nodes = [a.start("--id 1"), b.take_over(2, &a), c.take_over(3, &a)];
    wait_for_voters(&a, 3);
    assert_eq!(c.ask("qsize 1"), "1");
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_copy_becomes_a_separate_cluster_whether_it_is_marked_or_not() {
    let [a, other, elsewhere] = Machine::several(1);
    drop(serve([&a]));
    copy(&a.path("."), &other.path("a copy"));
    let original = start([&a], "");
    a.ask("push 1 2");
    let run = |line: &str| typed(line, &other.path(""));
    for has_other_port in [false, false, true, true] {
        let file = other.path("a copy/cluster.toml");
        if has_other_port {
            elsewhere.list_founders(&[&elsewhere]);
            fs::copy(elsewhere.file(), &file).unwrap();
        }
        let (code, advice) = run("ftq cluster --port 0 --dir 'a copy'").code_and_text();
        let advice = advice.replace("127.0.0.1", &own_host());
        let (2, [_, configure, restore, cluster]) = (code, &Vec::from_iter(advice.lines())[..]) else {
            panic!("{advice}");
        };
        for line in [configure, configure, restore, restore] {
            let output = run(line).run();
            assert!(output.status.success() && output.stderr.is_empty(), "{line}: {output:?}");
        }
        let separate = run(&format!("{cluster} --port 0")).start();
        let client = separate.line("A client:").replace("A client:", "");
        assert_eq!(run(&format!("{client} --patience 60 pop 1")).succeed(), "1\n");
        assert_eq!((a.ask("qsize 1"), a.get("/health").unwrap()), ("2".into(), "ok\n".into()));

        fs::copy(a.file(), &file).unwrap();
        let same_port = run("ftq node --config 'a copy/cluster.toml' --id 1").code_and_text().1;
        assert!(same_port.contains("For a separate cluster"), "{same_port}");
        let moved = format!(
            "ftq node --config 'a copy/cluster.toml' --id 1 --join {} --advertise {}",
            a.address(),
            elsewhere.address()
        );
        assert!(run(&moved).code_and_text().1.contains("For a separate cluster"));
        assert!(other.path("a copy/node-1/outdated").exists());
    }
    drop(original);
    run("ftq cluster --port 0 --dir 'a copy'").start().line("ftq store restore --config");
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_member_moves_to_an_address_that_another_has_left_meanwhile() {
    let [a, b, c, d] = Machine::several(1);
    let _first = serve([&a]);
    let join = |folder: &Machine, id: u8, at: &Machine| {
        let node = folder.start(&format!("--id {id} --learner --join {} --advertise {}", a.address(), at.address()));
        node.says(" runs");
        at.catch_up();
        node
    };
    drop([join(&b, 2, &b), join(&c, 3, &c)]);
    let _second = join(&b, 2, &d);
    wait_until("the move", || a.roster().members[1].node().address() == d.address());
    join(&c, 3, &b);
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn another_name_for_the_address_of_a_member_is_no_new_member() {
    let [a, forwarded, announced] = Machine::several(1);
    let (_first, real) = (serve([&a]), a.address());
    crate::proxies::proxy(&forwarded.address(), move |_, _| Some(real.clone()));
    a.ftq(0, &format!("client members add --learner {}", announced.address()));
    let mapped = |machine: &Machine| format!("[::ffff:{}]:{}", machine.node().host, machine.node().port);
    for (alias, owner) in [(forwarded.address(), 1), (mapped(&a), 1), (mapped(&announced), 2)] {
        let (code, printed) = a.command(&format!("client members add --learner {alias}")).code_and_text();
        assert!(code != 0 && printed.contains(&format!("is Node {owner}")), "{alias}: {printed}");
    }
    assert_eq!(a.roster().members.len(), 2);
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_restore_takes_neither_its_source_nor_a_front_end_for_a_frozen_node() {
    let ([a, b], [separate]) = (Machine::several(1), Machine::several(1));
    let _nodes = (serve([&a]), b.take_over(2, &a));
    wait_for_voters(&a, 2);
    a.ftq(0, "store backup --to monday");
    let front = separate.command(&format!("front --listen {}", separate.address())).start();
    front.line("Queues over HTTP:");
    let printed = separate.ftq(0, &format!("store restore --from {}", a.path("monday").display()));
    assert!(!printed.contains("frozen"), "{printed}");
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_frozen_peer_is_named() {
    let [a, b] = Machine::several(2);
    let [first, second] = serve([&a, &b]);
    send("STOP", second.pid());
    explanation(&a, &first, "Node 2, or check why it does not answer");
    send("CONT", second.pid());
    a.shows("/health", "ok\n");
}

#[test]
#[cfg(target_os = "linux")]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_stalled_disk_is_named_until_it_continues() {
    /// Makes each flush wait while the file `stall` exists.
    const SOURCE: &str = r#"
        #include <sys/syscall.h>
        #include <unistd.h>
        int fsync(int file) { while (!access("stall", F_OK)) usleep(1000); return syscall(SYS_fsync, file); }
        int fdatasync(int file) { return fsync(file); }"#;
    let [a] = Machine::several(1);
    fs::write(a.path("stall.c"), SOURCE).unwrap();
    test_kit::process::command("cc")
        .args(["-shared", "-fPIC", "-o", "stall.so", "stall.c"])
        .current_dir(a.path(""))
        .succeed();
    let _node = a.command("node --id 1").env("LD_PRELOAD", a.path("stall.so")).start();
    a.ask("create_queue 7");
    fs::write(a.path("stall"), "").unwrap();
    let push = a.command("client --patience 60 push 1 42").start();
    for route in ["/health", "/health/ready"] {
        a.shows(route, "the disk of this node has not finished a write");
    }
    fs::remove_file(a.path("stall")).unwrap();
    push.line("ok");
    a.shows("/health", "ok\n");
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn of_two_folders_with_one_port_only_the_outdated_one_is_marked() {
    let [a, other] = Machine::several(1);
    drop(serve([&a]));
    copy(&a.path("."), &other.path("early"));
    copy(&a.path("."), &other.path("late"));
    let node_in = |folder: &std::path::Path| typed("ftq node --id 1", folder);
    let original = start([&a], "");
    for item in 0..20 {
        a.ask(&format!("push 1 {item}"));
    }
    assert!(node_in(&other.path("late")).code_and_text().1.contains("has later entries"));
    assert!(other.path("late/node-1/outdated").exists());
    wait_until("the state file has the entries", || a.state().is_some_and(|state| state.last_index.0 > 20));
    drop(original);

    let _copy = node_in(&other.path("early")).start();
    assert_eq!(a.ask("qsize 1"), "1");
    assert!(node_in(&a.path(".")).code_and_text().1.contains("If that one is a copy"));
    assert!(!a.path("node-1/outdated").exists());
}
