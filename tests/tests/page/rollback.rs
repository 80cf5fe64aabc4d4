//! Rollbacks of the real cluster: one step for all nodes, with interruptions at every point.

use std::collections::BTreeSet;

use sim::{Scenario, file};
use test_kit::runs::without_faults;
use tests::{Page, Site, drive, drive_site, eventually, wait_until};

use crate::shared_page::{dismisses_notices, pops_everything};
use crate::time::{back_to_now, look, now_us, opens, past, presses, the_workers_go_on_from_the_past};

/// A script in the recorder's Worker that stops it during a rollback. The first write of the epoch record prepares the
/// rollback, the second one completes it.
const INTERFERE: &str = "
let mode = '';
let records = 0;
const said = new BroadcastChannel('test');
said.onmessage = ({ data }) => { mode = data; records = 0; said.postMessage('heard'); };
const open = FileSystemFileHandle.prototype.createSyncAccessHandle;
FileSystemFileHandle.prototype.createSyncAccessHandle = async function () {
  const record = this.name === 'standing' && ++records === 2;
  if (mode === 'before the record' && record) {
    said.postMessage('there');
    return new Promise(() => {});
  }
  const handle = await open.call(this);
  if (mode === 'after the record' && record) {
    const close = handle.close;
    handle.close = function () { close.call(handle); said.postMessage('there'); };
    self.postMessage = () => {};
  }
  if ((mode === 'full' && this.name.endsWith('.wal')) || (mode === 'full at the record' && record)) {
    handle.write = () => { throw new DOMException('the disk is full', 'QuotaExceededError'); };
  }
  return handle;
};
";

pub(crate) fn epoch(page: &Page) -> u64 {
    page.eval("return (await ftqueue.status()).epoch").as_u64().unwrap()
}

/// Tells the recorder where to stop.
fn interferes(page: &Page, mode: &str) {
    page.eval(&format!(
        "window.test ??= new BroadcastChannel('test');
         const heard = new Promise((resolve) => {{ test.onmessage = ({{ data }}) => data === 'heard' && resolve(); }});
         test.postMessage('{mode}');
         await heard;
         window.there = false;
         test.onmessage = ({{ data }}) => {{ if (data === 'there') window.there = true; }};"
    ));
}

/// Starts a rollback to an instant, without waiting for it.
pub(crate) fn asks_to_go_back(page: &Page, at_us: u64) {
    look(page, at_us);
    presses(page, "go-live");
    presses(page, "go-live now");
}

/// Rolls the cluster back to an instant and waits for a leader.
pub(crate) fn goes_back(page: &Page, at_us: u64) {
    let before = epoch(page);
    asks_to_go_back(page, at_us);
    wait_until(20.0, "another epoch", || epoch(page) > before);
    wait_until(10.0, "the present", || past(page).is_null());
    page.leader_within(20.0);
}

/// Returns an instant that every node's clock has passed.
pub(crate) fn instant(page: &Page) -> u64 {
    let then = now_us(page);
    wait_until(10.0, "a little time", || now_us(page) > then + 200_000);
    then
}

/// Pushes these items at the same time, and returns which were acknowledged.
fn pushes(page: &Page, items: impl Iterator<Item = i64>) -> Vec<bool> {
    let items: Vec<i64> = items.collect();
    let outcomes = page.eval(&format!(
        "const all = await Promise.all({items:?}.map((item) => ftqueue.submit(`push 1 ${{item}}`)));
         return all.map((outcome) => outcome.ok);"
    ));
    serde_json::from_value(outcomes).unwrap()
}

/// Waits for a leader and the recorder, and creates queue 1. Each step finds this queue empty, and leaves it empty.
fn prepare(page: &Page) {
    page.leader_within(10.0);
    page.value_of("create_queue 7");
    page.recorder_within(20.0);
}

#[test]
fn the_cluster_is_rolled_back_and_goes_on() {
    drive("?nodes=3", |page| {
        page.leader_within(5.0);
        prepare(page);
        the_workers_go_on_from_the_past(page);
        what_was_before_an_undone_step_can_be_gone_back_to(page);
        what_is_under_way_is_told_that_the_cluster_went_back(page);
        a_step_to_where_all_were_down_leaves_a_cluster_that_can_be_started(page);
    });
}

/// A rollback replaces all clients. Otherwise the cluster could mistake a new write for a repetition of one in undone
/// history.
fn two_pushes_at_once_after_going_back_are_two(page: &Page) {
    let then = instant(page);
    assert_eq!(pushes(page, 1..=2), [true, true]);
    goes_back(page, then);
    page.value_of("push 1 10");
    assert_eq!(pushes(page, [20, 30].into_iter()), [true, true]);
    let popped = page.pop_all(1);
    assert_eq!(popped[0], 10);
    assert_eq!(popped.iter().copied().collect::<BTreeSet<_>>(), [10, 20, 30].into());
    assert_eq!(popped.len(), 3);
}

/// Operations in progress are answered: no client waits for undone history.
fn what_is_under_way_is_told_that_the_cluster_went_back(page: &Page) {
    let then = instant(page);
    // Two of three nodes are down, so the push stays in progress.
    let leader = page.leader_within(5.0);
    for id in (1..=3).filter(|id| *id != leader) {
        page.crash(id);
    }
    page.eval("window.pushing = ftqueue.submit('push 1 5');");
    goes_back(page, then);
    let text = page.eval("return (await window.pushing).text");
    assert!(text.as_str().unwrap().contains("the cluster was rolled back"), "{text}");
    page.value_of("push 1 6");
    assert_eq!(page.pop_all(1), [6]);
}

/// A member that was down is rolled back too. Otherwise it could bring undone entries back.
#[test]
fn a_member_that_was_down_is_of_the_same_time() {
    drive("", |page| {
        page.leader_within(10.0);
        page.value_of("create_queue 7");
        page.recorder_within(20.0);
        page.crash(5);
        let crashed = now_us(page);
        // Later than the node's own clock, which may be slightly ahead. The node restarts while the recorder still
        // waits for its last inputs.
        let then = eventually(10.0, "a moment", || Some(now_us(page)).filter(|now| *now > crashed + 40_000));
        page.restart(5);
        for _ in 0..2 {
            let leader = page.leader_within(10.0);
            page.crash(leader);
            page.other_leader_within(10.0, leader);
            page.restart(leader);
        }
        assert_eq!(pushes(page, 1_001..=1_005), [true; 5]);
        goes_back(page, then);
        assert_eq!(page.status().node(5).role, "crashed", "it is down, as it was");
        assert_eq!(pushes(page, 2_001..=2_004), [true; 4]);
        page.go("?start=none");
        let away = [page.status().nodes.len() as u8, 1, 2];
        for id in away {
            page.restart(id);
        }
        page.leader_within(20.0);
        let mut popped = page.pop_all(1);
        popped.sort_unstable();
        assert_eq!(popped, [2_001, 2_002, 2_003, 2_004]);
    });
}

/// After a rollback to an instant at which no node ran, time continues, and nodes that a person starts elect a leader.
fn a_step_to_where_all_were_down_leaves_a_cluster_that_can_be_started(page: &Page) {
    for id in 1..=3 {
        page.crash(id);
    }
    let crashed = now_us(page);
    let then = eventually(10.0, "a moment", || Some(now_us(page)).filter(|now| *now > crashed + 500_000));
    for id in 1..=3 {
        page.restart(id);
    }
    page.leader_within(10.0);
    page.value_of("push 1 42");
    let before = epoch(page);
    asks_to_go_back(page, then);
    wait_until(20.0, "another epoch", || epoch(page) > before);
    assert_eq!(page.status().up().count(), 0);
    for id in 1..=3 {
        page.restart(id);
    }
    page.leader_within(10.0);
    assert_eq!(page.value_of("qsize 1"), 0, "the push is undone");
}

/// After an undone rollback, the live run shows its earlier instants unchanged, and the cluster can be rolled back to
/// them.
fn what_was_before_an_undone_step_can_be_gone_back_to(page: &Page) {
    assert_eq!(pushes(page, 0..=3), [true; 4]);
    let then = instant(page);
    let was = look(page, then);
    back_to_now(page);
    assert_eq!(pushes(page, 4..=5), [true; 2]);
    goes_back(page, then);
    let epoch_before = epoch(page);
    presses(page, "undo");
    wait_until(20.0, "the epoch before", || epoch(page) < epoch_before);
    page.leader_within(20.0);
    page.value_of("push 1 6");
    assert_eq!(look(page, then)["hash"], was["hash"]);
    back_to_now(page);
    goes_back(page, then);
    assert_eq!(page.pop_all(1), [0, 1, 2, 3]);
}

/// The tab closes during a rollback: before the record is written, nothing has happened; afterwards, everything has.
#[test]
fn a_tab_that_closes_in_the_middle_leaves_one_epoch_or_the_other() {
    let site = Site::with_recorder_script("closing", INTERFERE);
    drive_site(&site, "?nodes=3", |page| {
        prepare(page);
        for (mode, went) in [("before the record", false), ("after the record", true)] {
            page.recorder_within(20.0);
            let (before, then) = (epoch(page), instant(page));
            page.value_of("push 1 5");
            interferes(page, mode);
            asks_to_go_back(page, then);
            wait_until(10.0, mode, || page.eval("return window.there") == true);
            page.reload();
            page.leader_within(20.0);
            assert_eq!(epoch(page), before + u64::from(went), "{mode}");
            assert_eq!(page.pop_all(1), if went { Vec::new() } else { vec![5] }, "{mode}");
        }
        page.recorder_within(20.0);
        two_pushes_at_once_after_going_back_are_two(page);
    });
}

/// Each step begins in epoch 0.
#[test]
fn trouble_with_the_disks_never_mixes_two_epochs() {
    let site = Site::with_recorder_script("full", INTERFERE);
    drive_site(&site, "?nodes=3", |page| {
        prepare(page);
        without_room_for_another_epoch_the_one_that_stands_stays(page);
        a_full_disk_in_the_middle_changes_nothing(page);
        a_log_of_another_epoch_is_refused_by_name(page);
    });
}

/// With a full disk, the cluster continues in the old epoch, and the page says why.
fn a_full_disk_in_the_middle_changes_nothing(page: &Page) {
    let then = instant(page);
    page.value_of("push 1 5");
    for mode in ["full", "full at the record"] {
        interferes(page, mode);
        asks_to_go_back(page, then);
        let said =
            eventually(20.0, mode, || Some(page.text(".notices")).filter(|text| text.contains("was not rolled back")));
        assert!(said.contains("the disk is full"), "{said}");
        page.click_named("Dismiss");
        back_to_now(page);
        page.leader_within(20.0);
        assert_eq!(epoch(page), 0);
        assert_eq!(page.value_of("top 1"), 5);
    }
    // With enough space, it works.
    interferes(page, "");
    goes_back(page, then);
    assert_eq!(page.value_of("qsize 1"), 0);
    // Until the rollback is undone.
    presses(page, "undo");
    wait_until(20.0, "the epoch before", || epoch(page) == 0);
    page.leader_within(20.0);
    assert_eq!(page.pop_all(1), [5]);
}

/// The cluster also continues in the old epoch if the browser gives the site no more space.
fn without_room_for_another_epoch_the_one_that_stands_stays(page: &Page) {
    let then = instant(page);
    page.value_of("push 1 5");
    page.limit_storage(Some(1));
    asks_to_go_back(page, then);
    let said = eventually(20.0, "a notice", || {
        Some(page.text(".notices")).filter(|text| text.contains("was not rolled back"))
    });
    page.limit_storage(None);
    assert!(said.contains("the browser refused to"), "{said}");
    back_to_now(page);
    assert_eq!(epoch(page), 0);
    assert_eq!(page.status().up().count(), 3, "no Worker was ended");
    page.value_of("push 1 6");
    assert_eq!(page.pop_all(1), [5, 6]);
    dismisses_notices(page);
}

/// A node with files of another epoch refuses to take part, and says why and what helps.
fn a_log_of_another_epoch_is_refused_by_name(page: &Page) {
    let cluster = page.status().cluster;
    let then = instant(page);
    page.eval(&format!(
        "let place = await navigator.storage.getDirectory();
         for (const part of ['ftqueue', '{cluster}']) place = await place.getDirectoryHandle(part);
         window.cluster = place;
         window.old = await (await (await place.getFileHandle('node-2.wal')).getFile()).arrayBuffer();"
    ));
    goes_back(page, then);
    let stands = epoch(page);
    page.crash(2);
    eventually(10.0, "its file can be written", || {
        page.try_eval(&format!(
            "const place = await window.cluster.getDirectoryHandle('epoch-{stands}');
             const file = await (await place.getFileHandle('node-2.wal')).createWritable();
             await file.write(window.old);
             await file.close();"
        ))
        .ok()
    });
    let why = page.try_eval("await ftqueue.restart(2)").unwrap_err();
    assert!(why.contains("epoch 0") && why.contains(&format!("epoch {stands}")), "{why}");
    assert!(page.text(".notices").contains("until its disk is wiped"));
    page.value_of("push 1 1");

    // The notice is about the live cluster, so it waits while a lesson shows other nodes.
    let is_told = || page.text(".notices").contains("until its disk is wiped");
    page.click(".top .learn");
    page.click("[data-lesson=five-copies]");
    wait_until(20.0, "the notice waits", || !is_told());
    page.click(".lesson .close");
    wait_until(20.0, "the notice returns", is_told);
}

/// Returns a run of so many nodes that another person could have saved.
fn strangers_run(nodes: u8) -> Vec<u8> {
    file::write(&Scenario::drawn(11, without_faults(nodes, 4, 20))).unwrap()
}

/// Going live from another person's run starts a second cluster of any size. The tab's own cluster is unchanged and can
/// be opened again.
#[test]
fn a_strangers_run_goes_on_beside_ones_own_cluster() {
    drive("", |page| {
        page.leader_within(10.0);
        page.value_of("create_queue 7");
        page.value_of("push 1 42");
        let own = page.status().cluster;
        let mut begun = Vec::new();
        for nodes in [3, 7, 5] {
            page.recorder_within(20.0);
            opens(page, "strange.ftq", &strangers_run(nodes));
            page.branch_within(20.0);
            look(page, 3_000_000);
            presses(page, "go-live");
            let said =
                eventually(5.0, "the question", || Some(page.text(".question")).filter(|text| text.contains("beside")));
            assert!(said.contains(&format!("second cluster with {nodes} nodes")), "{said}");
            presses(page, "go-live now");
            let beside = eventually(20.0, "the cluster beside", || {
                let status = page.try_eval("return (await ftqueue.status()).cluster").ok()?;
                status.as_str().filter(|name| name.starts_with("beside-")).map(str::to_owned)
            });
            page.wait();
            page.leader_within(20.0);
            assert_eq!(page.status().nodes.len(), usize::from(nodes));
            assert!(!begun.contains(&beside), "a name that no other has");
            page.value_of("create_queue 777");
            // A reload opens the same cluster.
            page.reload();
            page.leader_within(20.0);
            assert_eq!(page.status().cluster, beside);
            page.value_of("get_qid 777");
            page.recorder_within(20.0);
            presses(page, "cluster");
            eventually(20.0, "one's own", || {
                (page.try_eval("return (await ftqueue.status()).cluster").ok()? == own.as_str()).then_some(())
            });
            page.wait();
            page.leader_within(20.0);
            assert_eq!(page.status().nodes.len(), 5);
            assert_eq!(page.value_of("top 1"), 42);
            assert_eq!(epoch(page), 0, "this cluster was not rolled back");
            begun.push(beside);
        }
        page.recorder_within(20.0);
        // Opens one of them again, and deletes another.
        presses(page, &format!("drop-cluster {}", begun[0]));
        presses(page, &format!("delete-cluster {}", begun[0]));
        eventually(10.0, "it is gone", || {
            let left = page.eval(
                "return [...document.querySelectorAll('.clusters [data-do^=\"cluster \"]')].map((it) => it.dataset.do)",
            );
            (left.as_array()?.len() == 2).then_some(())
        });
        presses(page, &format!("cluster {}", begun[1]));
        eventually(20.0, "the other", || {
            (page.try_eval("return (await ftqueue.status()).cluster").ok()? == begun[1].as_str()).then_some(())
        });
        page.wait();
        page.leader_within(20.0);
        page.value_of("get_qid 777");
    });
}

/// Rolls the cluster back again and again under load, with crashes, reloads and interruptions. In the end, every push
/// that was acknowledged in the current history is there once, and nothing from undone history.
/// `FTQUEUE_STEPS_BACK=100` makes a hundred rollbacks.
#[test]
fn back_and_forth_under_load() {
    let steps = std::env::var("FTQUEUE_STEPS_BACK").ok();
    let steps: u64 = steps.and_then(|text| text.parse().ok()).unwrap_or(6);
    let site = Site::with_recorder_script("rounds", INTERFERE);
    drive_site(&site, "?nodes=3", |page| {
        page.leader_within(10.0);
        page.value_of("create_queue 7");
        let mut ledger = Ledger::default();
        let mut rounds = 0;
        while ledger.went < steps {
            ledger.round(page, rounds);
            rounds += 1;
            assert!(rounds <= 6 + 2 * steps, "it went back {} times of {rounds}", ledger.went);
        }
        page.leader_within(20.0);
        let popped = pops_everything(page);
        let once: BTreeSet<i64> = popped.iter().copied().collect();
        assert_eq!(once.len(), popped.len(), "each is there once: {popped:?}");
        let missing: Vec<_> = ledger.must.difference(&once).collect();
        assert!(missing.is_empty(), "acknowledged but missing: {missing:?}");
        let strange: Vec<_> =
            once.iter().filter(|item| !ledger.may.contains(item) && !ledger.must.contains(item)).collect();
        assert!(strange.is_empty(), "undone and still there: {strange:?}");
        println!(
            "{rounds} rounds, {} rollbacks, {} pushes acknowledged in the current history, {} unanswered",
            ledger.went,
            ledger.must.len(),
            ledger.may.len()
        );
    });
}

/// The items that must be there at the end, and those that may be.
#[derive(Default)]
struct Ledger {
    must: BTreeSet<i64>,
    may: BTreeSet<i64>,
    next: i64,
    went: u64,
}

impl Ledger {
    fn items(&mut self, count: i64) -> std::ops::Range<i64> {
        self.next += count;
        self.next - count..self.next
    }

    fn round(&mut self, page: &Page, round: u64) {
        page.recorder_within(20.0);
        // The page's own load continues meanwhile, on another queue.
        page.eval(
            "const start = document.querySelector('.load button'); if (start.textContent !== 'Stop load') start.click();",
        );
        let kept = self.items(6);
        for (item, ok) in kept.clone().zip(pushes(page, kept)) {
            let of = if ok { &mut self.must } else { &mut self.may };
            of.insert(item);
        }
        let down = round % 4 == 1;
        let node = (round % 3 + 1) as u8;
        if down {
            page.crash(node);
        }
        let (before, then) = (epoch(page), instant(page));
        if down {
            page.restart(node);
        }
        // These items are acknowledged after that instant, or are in progress during the rollback.
        let load = self.items(40);
        page.eval(&format!(
            "window.acknowledged = [];
             const all = [];
             for (let item = {}; item < {}; item++) {{
               all.push(ftqueue.submit(`push 1 ${{item}}`).then(async (outcome) => {{
                 if (outcome.ok) window.acknowledged.push([item, (await ftqueue.status()).epoch]);
               }}));
             }}
             window.pushing = Promise.all(all);",
            load.start, load.end
        ));
        let mode = match round % 6 {
            2 => "before the record",
            4 => "after the record",
            5 => "full at the record",
            _ => "",
        };
        interferes(page, mode);
        asks_to_go_back(page, then);
        let goes_on = match mode {
            "full at the record" => {
                page.shows_within(20.0, ".notices", "was not rolled back");
                page.click_named("Dismiss");
                back_to_now(page);
                true
            }
            "" if !round.is_multiple_of(6) => {
                wait_until(20.0, "another epoch", || epoch(page) > before);
                true
            }
            "" => false, // The page closes at any point.
            mode => {
                wait_until(20.0, mode, || page.eval("return window.there") == true);
                false
            }
        };
        if goes_on {
            page.leader_within(20.0);
            page.eval("await window.pushing");
        }
        let acknowledged = page.eval("return window.acknowledged");
        let acknowledged: Vec<(i64, u64)> = serde_json::from_value(acknowledged).unwrap();
        if !goes_on {
            page.reload();
        }
        page.leader_within(20.0);
        let stands = epoch(page);
        self.went += u64::from(stands > before);
        self.may.extend(load);
        for (item, of) in acknowledged {
            self.may.remove(&item);
            if of == stands {
                self.must.insert(item);
            }
        }
        if goes_on && down && stands > before {
            // It was down at that instant, so it is down now.
            page.restart(node);
        }
    }
}
