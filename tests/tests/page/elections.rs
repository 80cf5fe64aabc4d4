//! Elections: after crashes, without a majority, and while a leader is isolated.

use tests::{Page, Site, drive, drive_site, eventually, throughout, wait_until};

use crate::controls::a_load_that_cannot_start_stops_and_restores_the_loss;
use crate::tidying::{close_dialog, new_queue};

/// The longest time for an election. At real time, a timeout is 150 to 300 ms, so this allows several split votes.
pub(crate) const ELECTION_SECONDS_MAX: f64 = 5.0;

#[test]
fn only_a_majority_elects_a_leader_and_answers_reads() {
    drive("?nodes=5&start=none", |page| {
        a_load_that_cannot_start_stops_and_restores_the_loss(page);
        staged_start(page);
        isolated_leader_serves_no_stale_read(page);
    });
}

fn staged_start(page: &Page) {
    assert_eq!(page.status().up().count(), 0);
    page.restart(1);
    candidates_but_no_leader(page);
    page.restart(2);
    candidates_but_no_leader(page);
    page.restart(3);
    let leader = page.leader_within(ELECTION_SECONDS_MAX);
    let term = page.status().term;
    for late in [4, 5] {
        page.restart(late);
        wait_until(5.0, "the late one follows", || {
            let status = page.status();
            let node = status.node(late);
            node.role == "follower" && node.term == status.term && node.commit_index == status.commit_index
        });
    }
    throughout(1.0, || {
        let status = page.status();
        assert_eq!((status.leader, status.term), (Some(leader), term), "the leader stays");
    });
}

/// Needs five running nodes.
pub(crate) fn kill_leaders(page: &Page) {
    let first = page.leader_within(ELECTION_SECONDS_MAX);
    let term = page.status().term;
    page.crash(first);
    let second = page.other_leader_within(ELECTION_SECONDS_MAX, first);
    assert!(page.status().term > term);
    page.crash(second);
    let third = page.other_leader_within(ELECTION_SECONDS_MAX, second);
    assert!(![first, second].contains(&third), "a crashed node is not the leader");
    page.crash(third);
    candidates_but_no_leader(page);
    page.restart(first);
    page.leader_within(ELECTION_SECONDS_MAX);
}

fn isolated_leader_serves_no_stale_read(page: &Page) {
    // With check-quorum, the old leader would step down before the reads.
    page.click_text("button", "Settings");
    page.click("#settings-extensions summary");
    page.click("[data-feature=check_quorum]");
    close_dialog(page);
    let old = page.leader_within(ELECTION_SECONDS_MAX);
    let qid = new_queue(page);
    page.value_of(&format!("push {qid} 1"));
    page.choose(old, "Isolate");
    // Submitted before the old leader knows that it is deposed and before the others have elected. The answer may
    // be late and may include a later push, but it must not come from the old leader's copy alone.
    page.eval(&format!("window.early = ftqueue.submit('qsize {qid}'); window.early.then((o) => window.earlyDone = o)"));
    let new = page.other_leader_within(ELECTION_SECONDS_MAX, old);
    assert_eq!(page.status().node(old).role, "leader", "the old leader does not know that it has been deposed");
    assert!(page.status().node(old).isolated);
    page.value_of(&format!("push {qid} 2"));
    for _ in 0..5 {
        let sizes = page.eval(&format!(
            "const reads = Array.from({{ length: 8 }}, () => ftqueue.submit('qsize {qid}'));
             return (await Promise.all(reads)).map((read) => read.ok && read.value)"
        ));
        assert_eq!(sizes, serde_json::json!([2, 2, 2, 2, 2, 2, 2, 2]), "every read sees the second push");
    }
    assert_eq!(page.value_of(&format!("top {qid}")), 1);
    let early = page.eval("return await window.early");
    assert!(
        early["ok"] == true && !early["leaders"].as_array().unwrap().last().is_some_and(|last| *last == old),
        "{early}"
    );
    let stale = page.status().node(old).queues.iter().map(|queue| queue.size).sum::<u64>();
    assert_eq!(stale, 1, "the old leader's copy is stale, so a read from it would have shown");

    page.choose(old, "Repair its links");
    wait_until(ELECTION_SECONDS_MAX, "the old leader follows the new one", || {
        let status = page.status();
        status.node(old).role == "follower" && status.node(old).queues == status.node(new).queues
    });
}

/// Checks that there is no leader for two seconds, although there are candidates.
#[track_caller]
fn candidates_but_no_leader(page: &Page) {
    let mut tries = 0;
    throughout(2.0, || {
        let status = page.status();
        assert_eq!(status.leader, None, "a minority has no leader: {status:?}");
        tries += status.up().filter(|node| node.role.contains("candidate")).count();
    });
    assert!(tries > 0, "a node without a leader starts an election");
}

/// Late timers cause needless elections. The page warns about them and offers help, as long as this lasts.
#[test]
fn a_computer_that_is_too_busy_for_the_timers_is_told_of() {
    let script = "const wait = self.setTimeout;
        self.setTimeout = (run, ms, ...more) => wait.call(self, run, ms + 120, ...more);";
    let site = Site::with_worker_script("late-timers", script);
    drive_site(&site, "?nodes=3", |page| {
        let told = || page.text("header .busy");
        let said = eventually(20.0, "a warning", || Some(told()).filter(|said| !said.is_empty()));
        assert!(said.contains("too busy for timers of 150–300 ms"), "{said}");
        for width in [1024, 1366, 1440] {
            page.resize(width, 900);
            crate::fitting::is_whole(page, "header .busy button");
            crate::fitting::covers_no_control(page, "header .busy");
            let flaws = crate::simple_layout::flaws(page);
            assert!(!flaws.iter().any(|flaw| flaw.contains("busy")), "{flaws:#?}");
        }
        page.click("header .busy button");
        let rate = page.status().rate;
        assert!((0.05..0.5).contains(&rate), "{rate}");
        // At this speed, the delay does no harm.
        wait_until(2.0, "the warning is gone", || told().is_empty());
        throughout(12.0, || assert_eq!(told(), ""));
        page.leader_within(30.0);
    });
}
