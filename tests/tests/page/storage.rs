//! No crash loses an acknowledged write.

use tests::{Page, Site, drive, drive_site, eventually, wait_until};

use crate::shared_page::dismisses_notices;
use crate::site::{DYING, a_worker_that_dies_by_itself_is_shown_and_restarts};
use crate::time::is_judged_safe;

#[test]
fn two_crashes_lose_nothing() {
    const PUSHES: i64 = 200;
    drive("", |page| {
        page.leader_within(5.0);
        let qid = page.value_of("create_queue 7");
        page.eval(&format!(
            "window.acknowledged = [];
             window.pushing = (async () => {{
               for (let item = 0; item < {PUSHES}; item++) {{
                 const outcome = await ftqueue.submit(`push {qid} ${{item}}`);
                 if (!outcome.ok) throw new Error(`push ${{item}}: ${{outcome.text}}`);
                 window.acknowledged.push(item);
               }}
             }})();"
        ));
        let acknowledged = || page.eval("return window.acknowledged.length").as_i64().unwrap();
        let wait_for = |count: i64| wait_until(30.0, "further pushes are answered", || acknowledged() >= count);
        wait_for(20);
        let leader = page.leader_within(5.0);
        page.crash(leader);
        wait_for(60);
        let other = page.follower();
        page.crash(other);
        wait_for(110);
        page.restart(leader);
        page.restart(other);
        page.eval("await window.pushing");
        let expected: Vec<i64> = (0..PUSHES).collect();
        all_nodes_have(page, &expected);
        assert_eq!(page.value_of(&format!("qsize {qid}")), PUSHES);
        assert_eq!(page.pop_all(qid), expected, "every one, in order, once");
    });
}

#[test]
fn the_queues_survive_the_end_of_all_nodes_and_a_reload() {
    drive("", |page| {
        restart_all(page);
        reload(page);
    });
}

fn restart_all(page: &Page) {
    page.leader_within(5.0);
    let (first, second) = (page.value_of("create_queue 1"), page.value_of("create_queue 2"));
    for item in [10, -20, i64::MAX] {
        page.value_of(&format!("push {first} {item}"));
    }
    page.value_of(&format!("push {second} 5"));
    page.value_of(&format!("pop {first}"));
    for id in 1..=5 {
        page.crash(id);
    }
    assert_eq!(page.status().up().count(), 0);
    for id in 1..=5 {
        page.restart(id);
    }
    page.leader_within(5.0);
    assert_eq!(page.value_of("get_qid 2"), second);
    assert_eq!(page.value_of(&format!("pop {second}")), 5);
    assert_eq!(page.value_of(&format!("pop {first}")), -20);
    let greatest = page.submit(&format!("pop {first}"));
    assert_eq!(greatest.value, serde_json::json!(i64::MAX.to_string()), "a number that JavaScript would round is text");
    assert_eq!(page.value_of(&format!("qsize {first}")), 0);
}

fn reload(page: &Page) {
    page.leader_within(5.0);
    let cluster = page.status().cluster;
    let qid = page.value_of("create_queue 7");
    for item in 0..30 {
        page.value_of(&format!("push {qid} {item}"));
    }
    page.reload();
    page.leader_within(10.0);
    assert_eq!(page.status().cluster, cluster, "the page comes back to its own cluster");
    assert_eq!(page.value_of("get_qid 7"), qid);
    assert_eq!(page.pop_all(qid), (0..30).collect::<Vec<_>>());
}

#[test]
fn who_lags_too_far_gets_a_snapshot() {
    drive("?snapshot=5", |page| {
        page.leader_within(5.0);
        let qid = page.value_of("create_queue 7");
        let away = page.follower();
        page.crash(away);
        let items: Vec<i64> = (0..40).collect();
        for item in &items {
            page.value_of(&format!("push {qid} {item}"));
        }
        let dropped = page.status().up().map(|node| node.snapshot_index).min().unwrap();
        assert!(dropped > 20, "the others have dropped {dropped} entries");
        page.restart(away);
        wait_until(10.0, "it has the snapshot", || page.status().node(away).snapshot_index >= dropped);
        // Everything is on the disks, too.
        page.reload();
        page.leader_within(10.0);
        assert!(page.status().nodes.iter().all(|node| node.snapshot_index >= dropped));
        assert_eq!(page.pop_all(qid), items);
    });
}

/// Waits until every node has applied one queue with these items, as far as it reports them.
fn all_nodes_have(page: &Page, items: &[i64]) {
    eventually(10.0, "every node has applied every push", || {
        let status = page.status();
        let has = |node: &tests::Node| {
            let [queue] = &node.queues[..] else { return false };
            queue.size == items.len() as u64 && items.starts_with(&queue.items)
        };
        (status.up().count() == 5 && status.nodes.iter().all(has)).then_some(())
    });
}

/// Each step finds the queue empty and all nodes running.
#[test]
fn a_node_that_fails_says_why_and_comes_back() {
    let site = Site::with_worker_script("failing", &format!("{DYING}\n{FAILING_FLUSH}"));
    drive_site(&site, "?nodes=3", |page| {
        page.leader_within(5.0);
        let qid = page.value_of("create_queue 7");
        a_worker_that_dies_by_itself_is_shown_and_restarts(page, qid);
        dismisses_notices(page);
        a_flush_that_fails_stops_one_node_until_it_is_restarted(page, qid);
        dismisses_notices(page);
        a_damaged_log_is_refused_with_the_place_and_can_be_wiped(page, qid);
    });
}

fn a_damaged_log_is_refused_with_the_place_and_can_be_wiped(page: &Page, qid: i64) {
    page.leader_within(5.0);
    for item in 0..20 {
        page.value_of(&format!("push {qid} {item}"));
    }
    let follower = page.follower();
    page.crash(follower);
    let cluster = page.status().cluster;
    page.eval(&format!(
        "let place = await navigator.storage.getDirectory();
         for (const part of ['ftqueue', '{cluster}']) place = await place.getDirectoryHandle(part);
         const handle = await place.getFileHandle('node-{follower}.wal');
         const bytes = new Uint8Array(await (await handle.getFile()).arrayBuffer());
         bytes[bytes.length >> 1] ^= 1;
         for (let tries = 0; ; tries++) {{
           try {{
             const file = await handle.createWritable();
             await file.write(bytes);
             await file.close();
             break;
           }} catch (error) {{
             if (tries > 50) throw error;
             await new Promise((resolve) => setTimeout(resolve, 100));
           }}
         }}"
    ));
    let why = page.try_eval(&format!("await ftqueue.restart({follower})")).unwrap_err();
    assert!(why.contains("byte") && why.contains("record"), "the message says what is damaged, and where: {why}");
    let status = page.status();
    assert_eq!(status.node(follower).role, "crashed");
    assert_eq!(status.node(follower).error.as_deref(), Some(why.as_str()));
    let notice = page.text(".notices");
    assert!(notice.contains("until its disk is wiped"), "the notice says what helps: {notice}");
    page.value_of(&format!("push {qid} 20"));

    page.choose(follower, "Wipe disk…");
    let warning = page.text("dialog[open]");
    assert!(warning.contains("comes back as a learner"), "{warning}");
    page.click_text("dialog[open] button", "Wipe disk");
    wait_until(10.0, "the wiped node starts and catches up", || {
        if page.status().node(follower).role == "crashed" {
            // This fails while its disk is still being wiped.
            let _ = page.try_eval(&format!("await ftqueue.restart({follower})"));
        }
        let status = page.status();
        status.node(follower).commit_index == status.commit_index
    });
    assert_eq!(page.pop_all(qid), (0..=20).collect::<Vec<_>>());
}

/// Browsers store no files for a page that came over plain http. The tab keeps the logs.
#[test]
fn over_plain_http_logs_are_in_memory_and_one_crash_loses_nothing() {
    drive_site(&Site::over_plain_http(), "?nodes=3", |page| {
        assert_eq!(page.eval("return window.isSecureContext"), false);
        assert_eq!(page.eval("return navigator.storage?.getDirectory === undefined"), true);
        let first = page.leader_within(5.0);
        assert_eq!(page.status().storage, "memory");
        let badge = page.text(".storage:not([hidden])");
        assert!(badge.contains("in memory"), "{badge:?}");
        let why = page.eval("return document.querySelector('.storage').title");
        assert!(why.as_str().unwrap().contains("plain http"), "{why}");

        let qid = page.value_of("create_queue 7");
        let push = |items: std::ops::Range<i64>| {
            for item in items {
                page.value_of(&format!("push {qid} {item}"));
            }
        };
        push(0..20);
        page.crash(first);
        let second = page.other_leader_within(5.0, first);
        // With these items, both remaining nodes have everything.
        push(20..30);
        page.restart(first);
        wait_until(10.0, "the restarted node has everything again", || {
            let status = page.status();
            let (back, leader) = (status.node(first), status.node(second));
            back.commit_index == leader.commit_index && back.queues == leader.queues && back.role == "follower"
        });
        is_judged_safe(page);
        // The restarted node counts again: together with one other node, it is a majority.
        page.crash(second);
        page.other_leader_within(10.0, second);
        push(30..40);
        assert_eq!(page.value_of("get_qid 7"), qid);
        assert_eq!(page.pop_all(qid), (0..40).collect::<Vec<_>>());
        is_judged_safe(page);
    });
}

/// Makes the next flush of a node fail when the page posts its name to the channel `tests`.
const FAILING_FLUSH: &str = "const flush = FileSystemSyncAccessHandle.prototype.flush;
    let fails = false;
    const tests = new BroadcastChannel('tests');
    tests.onmessage = ({ data }) => {
      if (data !== self.name) return;
      fails = true;
      tests.postMessage('understood');
    };
    FileSystemSyncAccessHandle.prototype.flush = function () {
      if (fails) {
        fails = false;
        throw new DOMException('refused by a test', 'InvalidStateError');
      }
      return flush.call(this);
    };";

/// After a failed flush, the contents of the disk are unknown. The node stops before it acknowledges anything, and the
/// others continue. After a restart, it reads what is there and takes part again.
fn a_flush_that_fails_stops_one_node_until_it_is_restarted(page: &Page, qid: i64) {
    let first = page.leader_within(5.0);
    let mut pushed = 0;
    let mut push = |count: i64| {
        for _ in 0..count {
            page.value_of(&format!("push {qid} {pushed}"));
            pushed += 1;
        }
        pushed
    };
    push(10);
    // Makes the next flush of a node fail.
    let next_flush_fails = |id: u8| {
        page.eval(&format!(
            "const tests = new BroadcastChannel('tests');
             const understood = new Promise((resolve) => (tests.onmessage = resolve));
             tests.postMessage('Node {id}');
             await understood;
             tests.close();"
        ));
    };
    let stopped = |id: u8| {
        let why = eventually(5.0, "the node stops", || {
            let status = page.status();
            let node = status.node(id);
            (node.role == "crashed").then(|| node.error.clone().unwrap_or_default())
        });
        assert!(why.contains("disk failed") && why.contains("refused by a test"), "why: {why}");
        let notice = page.text(".notices");
        assert!(
            notice.contains(&format!("Node {id} failed: {why}")),
            "the notice names the node and the reason: {notice}"
        );
        assert!(notice.contains("start it again"), "the notice says what helps: {notice}");
        let status = page.status();
        let others = status.nodes.iter().filter(|node| node.id != id);
        for other in others {
            assert!(other.role != "crashed" && other.error.is_none(), "{other:?}");
        }
    };
    let takes_part_again = |id: u8| {
        wait_until(10.0, "the node has caught up", || {
            let status = page.status();
            let node = status.node(id);
            let same = |other: &tests::Node| other.commit_index == node.commit_index && other.queues == node.queues;
            let is_well = node.role != "crashed" && node.error.is_none();
            is_well && status.nodes.iter().all(same)
        });
    };

    let follower = page.status().nodes.iter().find(|node| node.id != first).unwrap().id;
    next_flush_fails(follower);
    push(1);
    stopped(follower);
    push(5);
    page.choose(follower, "Restart");
    takes_part_again(follower);

    // Now a leader, during a push. Without the node that has just restarted, there is no majority.
    let leader = page.leader_within(5.0);
    next_flush_fails(leader);
    push(1);
    stopped(leader);
    page.other_leader_within(5.0, leader);
    push(5);
    page.restart(leader);
    takes_part_again(leader);

    // Both nodes have every acknowledged write. They are all that is left.
    let third = (1..=3).find(|id| ![follower, leader].contains(id)).unwrap();
    page.crash(third);
    page.leader_within(10.0);
    let pushed = push(5);
    assert_eq!(page.value_of("get_qid 7"), qid);
    assert_eq!(page.pop_all(qid), (0..pushed).collect::<Vec<_>>(), "every one, in order, once");
    is_judged_safe(page);
    page.restart(third);
    takes_part_again(third);
}
