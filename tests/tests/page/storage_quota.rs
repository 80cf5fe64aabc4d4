//! The browser's storage: what happens if it stores nothing, has no space, or deletes the cluster's files.

use tests::{Page, Site, drive, drive_site, drive_without_site_data, eventually, throughout, wait_until};
use xtask::engines::Engine;

use crate::shared_page::pops_everything;
use crate::time::is_judged_safe;

/// The browser refuses locks, files and local storage. The cluster must start anyway, and the page must say why it is
/// in memory.
#[test]
fn where_site_data_is_blocked_the_cluster_runs_in_memory_and_says_why() {
    drive_without_site_data("?nodes=3", |page| {
        let refused = page.try_eval("await navigator.locks.request('any', () => {})");
        assert!(refused.is_err(), "this browser keeps nothing: {refused:?}");
        let leader = page.leader_within(20.0);
        page.value_of("create_queue 7");
        page.value_of("push 1 42");
        is_in_memory(page, "refuses this page");
        page.crash(leader);
        page.other_leader_within(20.0, leader);
        page.restart(leader);
        page.value_of("push 1 43");
        is_judged_safe(page);
        assert_eq!(page.pop_all(1), [42, 43]);
        assert_eq!(page.text(".notices"), "");
    });
}

/// The browser refuses to open logs while there is a cache with this name.
const REFUSE_LATE: &str = "const open = FileSystemFileHandle.prototype.createSyncAccessHandle;
    FileSystemFileHandle.prototype.createSyncAccessHandle = async function () {
      if (await caches.has('refuse')) throw new DOMException('a private window', 'UnknownError');
      return open.call(this);
    };";

/// A node without its log continues in memory only together with all others, and only if no node has a log.
#[test]
fn a_log_that_is_refused_late_is_in_memory_with_all_the_others_or_not_at_all() {
    let site = Site::with_worker_script("refusing", REFUSE_LATE);
    drive_site(&site, "?nodes=3", |page| {
        let refuses = |refuses: bool| {
            page.eval(if refuses { "await caches.open('refuse')" } else { "await caches.delete('refuse')" });
        };
        page.leader_within(20.0);
        page.value_of("create_queue 7");
        page.value_of("push 1 42");
        assert_eq!(page.status().storage, "opfs");

        // The other nodes have their logs.
        refuses(true);
        page.crash(2);
        let why = page.try_eval("await ftqueue.restart(2)").unwrap_err();
        assert!(why.contains("a private window") && why.contains("would forget"), "{why}");
        let status = page.status();
        assert_eq!((&status.storage[..], &status.node(2).role[..]), ("opfs", "crashed"));
        let notice = page.text(".notices");
        assert!(notice.contains("Node 2") && notice.contains("start it again"), "{notice}");
        page.value_of("push 1 43");

        // Now no node gets its log. But logs exist, so no node starts without its own.
        page.reload();
        wait_until(20.0, "all are refused", || {
            let status = page.status();
            let refused = |node: &tests::Node| node.error.as_ref().is_some_and(|why| why.contains("would forget"));
            status.nodes.iter().all(refused)
        });
        refuses(false);
        page.click_text("button", "Start all");
        page.leader_within(20.0);
        assert_eq!(page.pop_all(1), [42, 43]);

        // Another cluster, which has no logs yet.
        refuses(true);
        page.go("?nodes=4");
        let leader = page.leader_within(20.0);
        is_in_memory(page, "a private window");
        page.value_of("create_queue 7");
        page.value_of("push 1 44");
        page.crash(leader);
        page.restart(leader);
        wait_until(20.0, "it takes part", || {
            let status = page.status();
            status.up().count() == 4 && status.node(leader).commit_index == status.commit_index
        });
        assert_eq!(page.pop_all(1), [44]);
        assert_eq!(page.text(".notices"), "");
    });
}

fn is_in_memory(page: &Page, why: &str) {
    assert_eq!(page.status().storage, "memory");
    let badge = page.text(".storage:not([hidden])");
    assert!(badge.contains("in memory"), "{badge:?}");
    let title = page.eval("return document.querySelector('.storage').title");
    assert!(title.as_str().is_some_and(|title| title.contains(why)), "{title}");
}

/// All Workers share one quota. Beyond it, a write stops in the middle, and flushing and truncating fail.
const QUOTA: &str = "const file = FileSystemSyncAccessHandle.prototype;
    const { write, flush, truncate } = file;
    const channel = new BroadcastChannel('quota');
    let quota = Infinity, used = 0;
    channel.onmessage = ({ data }) => {
      used += data.bytes ?? 0;
      quota = data.quota ?? quota;
    };
    const mayUse = (bytes) => {
      if (used + bytes <= quota) return;
      throw new DOMException('a test has used it up', 'QuotaExceededError');
    };
    file.write = function (bytes, options) {
      try {
        mayUse(bytes.length);
      } catch (full) {
        write.call(this, bytes.subarray(0, bytes.length >> 1), options);
        throw full;
      }
      used += bytes.length;
      channel.postMessage({ bytes: bytes.length });
      return write.call(this, bytes, options);
    };
    file.flush = function () { mayUse(0); return flush.call(this); };
    file.truncate = function (length) { mayUse(0); return truncate.call(this, length); };";

/// All nodes share one quota. When it is used up, they must keep running and continue when there is space.
#[test]
fn without_room_all_live_on_and_what_was_asked_is_done_when_there_is_some() {
    let site = Site::with_worker_script("quota", QUOTA);
    drive_site(&site, "?snapshot=100", |page| {
        page.leader_within(20.0);
        page.value_of("create_queue 7");
        let quota = |bytes: &str| {
            page.eval(&format!(
                "const channel = new BroadcastChannel('quota'); channel.postMessage({{ quota: {bytes} }}); channel.close();"
            ));
        };
        page.eval(
            "window.acknowledged = [];
             window.asked = 0;
             window.pushing = true;
             const push = async () => {
               while (window.pushing) {
                 const item = window.asked++;
                 const outcome = await ftqueue.submit(`push 1 ${item}`);
                 if (!outcome.ok) throw new Error(`push ${item}: ${outcome.text}`);
                 window.acknowledged.push(item);
               }
             };
             window.pushers = Promise.all(Array.from({ length: 8 }, push));",
        );
        let acknowledged = || page.eval("return window.acknowledged.length").as_u64().unwrap();
        wait_until(20.0, "further pushes are answered", || acknowledged() > 20);
        quota("60_000");
        wait_until(60.0, "no majority has room", || {
            let status = page.status();
            let full = status.nodes.iter().filter(|node| node.lacks_room.is_some());
            full.count() >= 3
        });
        let (before, status) = (acknowledged(), page.status());
        wait_until(5.0, "a notice", || {
            let notices = page.text(".notices");
            notices.contains("No disk space: Node") && notices.contains("a test has used it up")
        });
        let at_most = before + 8;
        throughout(2.0, || {
            let notices = page.eval(
                "return [...document.querySelectorAll('.notices > :not([hidden])')].map((notice) => notice.innerText)",
            );
            assert_eq!(notices.as_array().map(Vec::len), Some(1), "one notice for all nodes: {notices}");
            let now = page.status();
            for (was, is) in status.nodes.iter().zip(&now.nodes) {
                assert!(is.role != "crashed" && is.boot == was.boot && is.error.is_none(), "{is:?}");
            }
            assert_eq!((now.leader, now.term), (status.leader, status.term), "heartbeats continue");
            assert!(acknowledged() <= at_most, "nothing new is acknowledged");
        });
        quota("Infinity");
        wait_until(20.0, "pushes continue by themselves", || acknowledged() > at_most + 20);
        wait_until(5.0, "the notice is gone", || {
            let shown = page.eval("return document.querySelectorAll('.notices > :not([hidden])').length");
            shown == 0
        });
        page.eval("window.pushing = false; await window.pushers");
        is_judged_safe(page);

        for id in 1..=5 {
            page.crash(id);
        }
        for id in 1..=5 {
            page.restart(id);
        }
        page.leader_within(20.0);
        let mut items = pops_everything(page);
        items.sort_unstable();
        let pushed = i64::try_from(acknowledged()).unwrap();
        assert_eq!(items, (0..pushed).collect::<Vec<_>>(), "every one, once");
    });
}

/// The same if the browser itself has no more space for a starting node. The page then offers to delete other clusters.
#[test]
fn a_node_that_finds_no_room_waits_for_it_and_other_clusters_can_be_deleted() {
    assert_eq!(Engine::of_environment(), Engine::Chromium, "this test needs Chromium");
    drive("?nodes=4", |page| {
        page.leader_within(20.0);
        page.go("?nodes=3");
        page.leader_within(20.0);
        page.value_of("create_queue 7");
        page.value_of("push 1 42");
        page.crash(2);
        // New log files need space.
        page.eval(
            "let place = await navigator.storage.getDirectory();
             for (const part of ['ftqueue', 'cluster-0-n3']) place = await place.getDirectoryHandle(part);
             window.place = place;",
        );
        eventually(10.0, "its files can be removed", || {
            let removed = "for (const name of ['node-2.wal', 'node-2.other.wal']) await place.removeEntry(name).catch((error) => {
                if (error.name !== 'NotFoundError') throw error; })";
            page.try_eval(removed).ok()
        });
        page.limit_storage(Some(1));
        page.eval("window.restarted = ftqueue.restart(2)");
        let said = eventually(20.0, "a notice that other clusters use space", || {
            Some(page.text(".notices")).filter(|text| text.contains("cluster-0-n4"))
        });
        assert!(
            // Chromium always reports 10 GB of free space.
            said.contains("No disk space: Node 2") && said.contains("does not say how much") && !said.contains("GB"),
            "{said}"
        );
        assert!(page.status().node(2).lacks_room.is_some());
        page.value_of("push 1 43");
        let clusters = || {
            page.eval(
                "const names = [];
                 const all = await (await navigator.storage.getDirectory()).getDirectoryHandle('ftqueue');
                 for await (const name of all.keys()) names.push(name);
                 return names.sort();",
            )
        };
        assert_eq!(clusters(), serde_json::json!(["cluster-0-n3", "cluster-0-n4"]));
        // Nothing is deleted before a person confirms it, and *Cancel* has the focus.
        page.click(".storage-notice button");
        let asked = page.text("#delete-dialog[open]");
        assert!(
            asked.contains("Delete 1 cluster and free ") && asked.contains(" MB?") && asked.contains("cluster-0-n4"),
            "{asked}"
        );
        let focus = |page: &Page| page.eval("return document.activeElement.textContent.trim()");
        assert_eq!(focus(page), "Cancel");
        page.press("\u{E007}");
        wait_until(5.0, "the dialog is closed", || {
            page.eval("return document.querySelector('dialog[open]')").is_null()
        });
        assert!(
            focus(page).as_str().is_some_and(|text| text.starts_with("Delete 1 cluster")),
            "the focus returns: {}",
            focus(page)
        );
        // This waits until the recorder has handled everything before it.
        page.eval("await ftqueue.past()");
        assert_eq!(clusters(), serde_json::json!(["cluster-0-n3", "cluster-0-n4"]));
        page.press("\u{E007}");
        page.click_text("#delete-dialog[open] button", "Delete");
        wait_until(10.0, "the other cluster is gone", || clusters() == serde_json::json!(["cluster-0-n3"]));
        page.limit_storage(None);
        page.eval("await window.restarted");
        wait_until(20.0, "the node has caught up", || {
            let status = page.status();
            status.node(2).commit_index == status.commit_index
        });
        wait_until(5.0, "the notice about disk space is gone", || !page.text(".notices").contains("No disk space"));
        assert_eq!(page.pop_all(1), [42, 43]);
    });
}

#[test]
fn the_page_asks_to_keep_its_data_and_misses_it() {
    drive("?nodes=3", |page| {
        the_first_push_has_the_browser_asked_to_keep_the_data(page);
        site_data_that_is_cleared_while_the_cluster_runs_is_missed(page);
    });
}

/// The page must report deleted files, and the verdict must not blame the cluster.
fn site_data_that_is_cleared_while_the_cluster_runs_is_missed(page: &Page) {
    if Engine::of_environment() != Engine::Chromium {
        return;
    }
    page.value_of("push 1 42");
    page.clear_site_data();
    wait_until(20.0, "a notice that names all nodes", || {
        let said = page.text(".notices");
        said.contains("cleared while the cluster ran") && said.contains("Node 1, Node 2 and Node 3")
    });
    page.value_of("push 1 43");
    for id in 1..=3 {
        page.crash(id);
        page.restart(id);
        wait_until(20.0, "the node has caught up", || {
            let status = page.status();
            let same = |node: &tests::Node| node.commit_index == status.commit_index && status.leader.is_some();
            status.nodes.iter().all(same)
        });
        let forgot = format!("Node {id} has lost its files");
        assert!(page.text(".notices").contains(&forgot), "{forgot}");
        is_not_blamed(page);
    }
    wait_until(20.0, "all have files again", || !page.text(".notices").contains("cleared while the cluster ran"));
    // The new files survive a reload.
    page.reload();
    page.leader_within(20.0);
    assert_eq!(page.pop_all(1), [42, 43]);
}

fn is_not_blamed(page: &Page) {
    let verdict = page.text(".verdict");
    assert!(!verdict.contains('✗'), "{verdict}");
}

/// After the first push there is something to lose, so the page asks the browser to keep its data. Firefox would ask
/// the person on every visit, so the page does not do it there.
fn the_first_push_has_the_browser_asked_to_keep_the_data(page: &Page) {
    page.leader_within(20.0);
    page.eval("window.asked = 0; StorageManager.prototype.persist = async () => { window.asked += 1; return false; };");
    page.value_of("create_queue 7");
    assert_eq!(page.eval("return window.asked"), 0);
    for item in 0..3 {
        page.value_of(&format!("push 1 {item}"));
    }
    let expected = u32::from(Engine::of_environment() != Engine::Firefox);
    assert_eq!(page.eval("return window.asked"), expected);
    assert_eq!(page.pop_all(1), [0, 1, 2]);
}
