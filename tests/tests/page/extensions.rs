//! The extensions that keep a leader, move it, or protect against a lost disk; and their settings.

use serde_json::json;
use tests::{Page, Site, drive, drive_site, eventually, wait_until};

use crate::learning::says;
use crate::members::becomes;
use crate::opening::recorder_is_there;
use crate::time::is_judged_safe;

/// Chooses *Make leader* until the node leads. On a busy machine, a transfer can miss its deadline.
pub(crate) fn make_leader(page: &Page, id: u8) {
    page.choose(id, "Make leader");
    eventually(30.0, "the chosen leader", || {
        if page.text(".notices").contains("in time") {
            page.try_eval(&format!("await ftqueue.makeLeader({id})")).ok()?;
        }
        (page.status().leader == Some(id)).then_some(())
    });
}

/// The simulator's test `a_deaf_follower_deposes_nobody` keeps a node deaf for ten seconds.
#[test]
fn a_deaf_node_deposes_nobody_until_pre_vote_is_off() {
    // With these timers, a busy machine causes no election of its own.
    drive("?nodes=3&election_min=1000&election_max=1500&priorities=3:100", |page| {
        let deaf = page.leader_within(20.0);
        make_leader(page, deaf % 3 + 1);
        page.value_of("create_queue 7");
        page.choose(deaf, "Make deaf");
        let before = page.status();
        becomes(page, deaf, "pre-candidate");
        page.choose(deaf, "Let it hear again");
        becomes(page, deaf, "follower");
        let after = page.status();
        assert_eq!((after.leader, after.node(deaf).term), (before.leader, before.term));

        page.choose(deaf, "Make deaf");
        page.click_text("button", "Settings");
        page.click("#settings-extensions summary");
        page.click("[data-feature=pre_vote]");
        page.click("[data-feature=check_quorum]");
        page.type_into(".priorities input", "\u{e010}\u{e003}\u{e007}"); // 50 becomes 5.
        wait_until(30.0, "the leader is deposed", || page.status().term > before.term);
        page.go("");
        let stored = "const { features, nodes } = await ftqueue.status(); return [features.pre_vote, nodes.map((node) => node.priority)]";
        assert_eq!(page.eval(stored), json!([false, [5, 50, 100]]));
    });
}

/// Without the extension, Node 2 would elect Node 3, which lacks the push.
#[test]
fn a_wiped_node_is_a_learner_until_it_has_caught_up_also_after_a_reload() {
    drive("?nodes=3", |page| {
        page.value_of("create_queue 7");
        eventually(20.0, "Node 3 has the queue", || page.status().node(3).queues.first().map(drop));
        page.crash(3);
        page.value_of("push 1 99");
        page.crash(1);
        for reloads in [false, true] {
            page.choose(2, "Wipe disk…");
            page.click_text("dialog[open] button", "Wipe disk");
            wait_until(20.0, "an empty disk", || page.status().node(2).disk_bytes == 0);
            if reloads {
                page.go("?nodes=3&start=none");
            }
            page.restart(2);
            page.restart(3);
            becomes(page, 2, "learner");
            page.counts_within(30.0, "1 of 3 run with their data");
        }
        page.restart(1);
        assert_eq!(page.pop_all(1), [99]);
        page.counts_within(30.0, "available: 3 of 3 run");
        recorder_is_there(page);
        let reasons = "const entries = Array.from({ length: (await ftqueue.status()).commit_index }, (_, at) => at + 1), all = [];
            for (const index of entries) all.push(await ftqueue.why(`entry ${index} on node 1`));
            return all";
        wait_until(20.0, "an entry that names the disk", || {
            page.eval(reasons).to_string().contains("admits the new disk of Node 2")
        });
        is_judged_safe(page);
    });
}

#[test]
fn slow_disks_stretch_the_timeouts_visibly() {
    let script = "const flush = FileSystemSyncAccessHandle.prototype.flush;
        FileSystemSyncAccessHandle.prototype.flush = function () {
          for (const until = performance.now() + 320; performance.now() < until;);
          return flush.call(this);
        };";
    drive_site(&Site::with_worker_script("stretching", script), "?nodes=3", |page| {
        let leader = page.leader_within(60.0);
        says(page, ".ring-stage", "×");
        page.open_card(leader);
        says(page, "#inside", "timeout factor");
    });
}
