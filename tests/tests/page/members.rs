//! Members that change: live, in branches, and across reloads and rollbacks.

use serde_json::{Value, json};
use tests::{Page, drive, eventually, wait_until};

use crate::fitting::is_whole;
use crate::learning::says;
use crate::lifecycle::{answers_go_on, begin_clients, end_clients};
use crate::opening::recorder_is_there;
use crate::rollback::{asks_to_go_back, epoch, goes_back, instant};
use crate::time::{is_judged_safe, look, makes_link, past, presses, shows_instant_of};

const ADD: &str = "[data-do=add-node]";

#[track_caller]
pub(crate) fn becomes(page: &Page, id: u8, role: &str) {
    let name = format!("[aria-label^='Node {id}, {role}, term ']");
    eventually(30.0, &name, || page.names(&name).pop());
}

fn settled(voters: &[u8]) -> Value {
    json!({ "voters": voters, "next_voters": voters, "learners": [], "joint": false })
}

/// Waits until exactly these nodes run, and each knows that they are the voters.
#[track_caller]
fn has_voters(page: &Page, voters: &[u8]) {
    let expected: Value = voters.iter().map(|id| json!([id, settled(voters)])).collect();
    wait_until(60.0, &format!("the voters {voters:?}"), || {
        let running = page.eval(
            "const { nodes } = await ftqueue.status();
             return nodes.filter((node) => node.up).map((node) => [node.id, node.configuration]);",
        );
        running == expected
    });
}

/// Moves through the shown branch until its configuration is as wanted.
fn finds(page: &Page, step_us: usize, is_wanted: impl Fn(&Value) -> bool) {
    let branch = page.branch_within(20.0);
    let instants = branch["at_us"].as_u64().unwrap()..branch["end_us"].as_u64().unwrap();
    assert!(instants.step_by(step_us).any(|at| is_wanted(&look(page, at)["configuration"])), "{}", past(page));
}

#[test]
fn three_become_five_and_three_again_under_load_with_a_crash() {
    drive("?nodes=3&snapshot=20", |page| {
        recorder_is_there(page);
        page.value_of("create_queue 7");
        begin_clients(page, 1);
        let crashed = page.leader_within(20.0);
        page.eval(&format!(
            "window.added = Promise.all([ftqueue.addNode(), ftqueue.addNode()]);
             while ((await ftqueue.status()).configuration.next_voters.length < 4) await new Promise((next) => setTimeout(next));
             await ftqueue.crash({crashed});"
        ));
        assert_eq!(page.eval("return await added"), json!([4, 5]));
        page.restart(crashed);
        has_voters(page, &[1, 2, 3, 4, 5]);
        page.counts_within(30.0, "5 of 5 run, 3 needed");

        let leader = page.leader_within(20.0);
        let removed = [leader, leader % 5 + 1];
        for id in removed {
            page.choose(id, "Remove");
        }
        has_voters(page, &(1..=5).filter(|id| !removed.contains(id)).collect::<Vec<_>>());
        becomes(page, leader, "removed");
        page.counts_within(30.0, "3 of 3 run, 2 needed");
        answers_go_on(page);
        end_clients(page);
        is_judged_safe(page);
    });
}

/// Without a leader, no node knows of the request.
#[test]
fn a_rollback_continues_to_add_a_node() {
    drive("?nodes=3", |page| {
        recorder_is_there(page);
        let leader = page.leader_within(20.0);
        let down = [leader, leader % 3 + 1];
        down.into_iter().for_each(|id| page.crash(id));
        page.click(ADD);
        becomes(page, 4, "joining");
        instant(page);
        asks_to_go_back(page, instant(page));
        wait_until(20.0, "another epoch", || epoch(page) > 0);
        down.into_iter().for_each(|id| page.restart(id));
        has_voters(page, &[1, 2, 3, 4]);
        is_judged_safe(page);
    });
}

#[test]
fn rollback_undo_reload_and_a_link_keep_the_members_of_their_instant() {
    drive("?nodes=1", |page| {
        recorder_is_there(page);
        page.value_of("create_queue 7");
        let alone = instant(page);
        page.eval("await ftqueue.addNode(); await ftqueue.addNode(); await ftqueue.removeNode(1)");
        page.value_of("push 1 42");
        has_voters(page, &[2, 3]);
        let without_founder = instant(page);

        goes_back(page, alone);
        has_voters(page, &[1]);
        assert_eq!(page.status().nodes.len(), 1);
        presses(page, "undo");
        wait_until(20.0, "the epoch before", || epoch(page) == 0);
        has_voters(page, &[2, 3]);
        page.click(ADD);
        has_voters(page, &[1, 2, 3]);
        goes_back(page, without_founder);
        has_voters(page, &[2, 3]);
        is_judged_safe(page);

        page.reload();
        has_voters(page, &[2, 3]);
        assert_eq!(page.status().cluster, "cluster-0-n1");
        assert_eq!(page.value_of("top 1"), 42);
        is_judged_safe(page);

        let shared = look(page, instant(page));
        page.go(&format!("?nodes=2{}", makes_link(page)));
        shows_instant_of(page, &shared);
        presses(page, "go-live");
        presses(page, "go-live now");
        eventually(30.0, "the cluster beside", || {
            (page.try_eval("return (await ftqueue.status()).cluster").ok()? == "beside-1-n1").then_some(())
        });
        has_voters(page, &[2, 3]);
        assert_eq!(page.pop_all(1), [42]);
    });
}

#[test]
fn a_branch_of_a_fixed_cluster_grows_through_a_joint_configuration_and_goes_live() {
    drive("?nodes=3&change_members=0", |page| {
        recorder_is_there(page);
        page.value_of("create_queue 7");
        look(page, instant(page));
        page.click(ADD);
        page.click_text("dialog[open] button", "Switch it on and continue");
        finds(page, 10_000, |configuration| configuration["joint"] == true);
        says(page, ".ring-foot", "old voters 1 2 3 and new voters 1 2 3 4");
        let outlines =
            "return [...document.querySelectorAll('.memberships path')].map((it) => it.getTotalLength() > 1)";
        assert_eq!(page.eval(outlines), json!([true, true]));
        assert_eq!(page.status().nodes.len(), 3, "the live cluster is not affected");

        goes_back(page, past(page)["at_us"].as_u64().unwrap());
        has_voters(page, &[1, 2, 3, 4]);
        assert_eq!(page.eval("return (await ftqueue.status()).features.change_members"), true);
        is_judged_safe(page);
    });
}

#[test]
fn on_a_phone_a_change_is_refused_waits_and_is_cancelled() {
    drive("?nodes=1", |page| {
        page.become_phone();
        page.leader_within(20.0);
        page.choose(1, "Remove");
        says(page, ".notices", "no voter would remain");
        page.tap("[data-do=add-learner]");
        becomes(page, 2, "learner");
        for (call, why) in
            [("makeLeader(2)", "not a voter"), ("removeNode(3)", "from 1 to 2"), ("addNode(3)", "learner")]
        {
            let error = page.try_eval(&format!("await ftqueue.{call}")).unwrap_err();
            assert!(error.contains(why), "{call}: {error}");
        }
        page.crash(2);
        page.choose(2, "Make voter");
        says(page, ".ring-foot", "waits for Node 2, which has crashed");
        page.tap("[data-do=cancel-change]");
        says(page, ".ring-foot", "voters 1; learners 2");

        page.crash(1);
        page.tap(ADD);
        says(page, ".ring-foot", "Waits for a leader");
        page.tap("[data-do=cancel-change]");
        page.restart(1);
        becomes(page, 3, "removed");
        page.tap("[aria-label='Card of Node 3']");
        page.unfold_card(3);
        is_whole(page, "#inside .card-actions");
    });
}

#[test]
fn fifteen_nodes_run_and_no_panel_moves_for_them() {
    drive("?nodes=13&election_min=500&election_max=1500&heartbeat=150", |page| {
        page.resize(1440, 900);
        page.leader_within(60.0);
        let panels = || {
            page.eval(
                "return [...document.querySelectorAll('.panel')].map((it) => it.getBoundingClientRect().toJSON())",
            )
        };
        let before = panels();
        (0..3).for_each(|_| page.click(ADD));
        says(page, ".notices", "at most 15 nodes");
        has_voters(page, &(1..=15).collect::<Vec<_>>());
        assert_eq!(panels(), before);
        page.value_of("create_queue 7");
        let covered = "return [...document.querySelectorAll('.node, .node-more, .add-node')].filter((it) => {
              const { x, y, width, height } = it.getBoundingClientRect();
              return !it.contains(document.elementFromPoint(x + width / 2, y + height / 2));
            }).map((it) => it.ariaLabel)";
        assert_eq!(page.eval(covered), json!([]));
        page.become_phone();
        // *You* glide to a free place in the smaller ring.
        wait_until(10.0, "nothing is covered on a phone", || page.eval(covered) == json!([]));
    });
}
