//! Every promise that a script receives settles: with an answer, or with the reason why there is none.

use serde_json::Value;
use tests::{Page, Site, drive, drive_patiently, eventually, wait_until};

/// Calls that the recorder answers.
const ASKED: [&str; 7] = ["trace()", "past()", "timings()", "look()", "look(100)", "reconstruct(1)", "why('verdict')"];

/// Returns the result of a call, or the reason of its rejection.
fn settles(page: &Page, call: &str) -> Result<Value, String> {
    page.try_eval(&format!(
        "const never = new Promise((_, no) => setTimeout(() => no(new Error('it is open yet')), 10000));
         return await Promise.race([ftqueue.{call}, never]);"
    ))
}

/// The address must say `record=no`.
pub(crate) fn without_a_recorder_who_asks_it_is_told_why_there_is_none(page: &Page) {
    page.leader_within(5.0);
    for call in ASKED {
        let why = settles(page, call).expect_err(call);
        assert!(why.contains("the address says record=no"), "{call}: {why}");
    }
    page.choose(1, "Download state");
    page.shows_within(5.0, ".notices", "record=no");
    assert!(page.submit("create_queue 7").ok, "the cluster works without a recorder");
}

#[test]
fn when_the_recorder_stops_who_asked_it_and_who_asks_is_told() {
    drive("?nodes=3&start=none", |page| {
        // No node runs, so the only Worker that gets messages is the recorder.
        page.eval(
            "const post = Worker.prototype.postMessage;
             Worker.prototype.postMessage = function (...message) {
               window.recorder = this;
               post.apply(this, message);
             };
             await ftqueue.look();
             Worker.prototype.postMessage = post;",
        );
        for id in 1..=3 {
            page.restart(id);
        }
        page.leader_within(10.0);
        let settled = page.eval(&format!(
            "const asked = [{}];
             window.recorder.dispatchEvent(new ErrorEvent('error', {{ cancelable: true, message: 'gone' }}));
             const never = new Promise((_, no) => setTimeout(() => no(new Error('it is open yet')), 10000));
             const settled = await Promise.allSettled(asked.map((one) => Promise.race([one, never])));
             return settled.map((one) => one.status + ': ' + (one.reason?.message ?? ''));",
            ASKED.map(|call| format!("ftqueue.{call}")).join(", ")
        ));
        for said in settled.as_array().unwrap() {
            let said = said.as_str().unwrap();
            assert!(said.starts_with("rejected: ") && said.contains("has stopped"), "{settled}");
        }
        for call in ASKED {
            let why = settles(page, call).expect_err(call);
            assert!(why.contains("has stopped"), "{call}: {why}");
        }
        assert!(page.submit("create_queue 7").ok, "the cluster keeps running");
    });
}

/// More operations than may wait at the same time.
#[test]
fn of_twelve_thousand_operations_each_is_answered_or_refused() {
    drive("?nodes=1&delay=0&jitter=0", |page| {
        page.leader_within(5.0);
        let qid = page.value_of("create_queue 7");
        page.eval(&format!(
            "const all = Array.from({{ length: 12000 }}, (_, item) => ftqueue.submit('push {qid} ' + item));
             window.settled = 0;
             all.forEach((one) => one.then(() => window.settled++));
             window.all = Promise.all(all);"
        ));
        wait_until(200.0, "every promise settles", || page.eval("return window.settled") == 12_000);
        let count = page.eval(
            "const count = {};
             for (const { ok, text } of await window.all) {
               const kind = ok ? 'ok' : text.split(':')[0];
               count[kind] = (count[kind] ?? 0) + 1;
             }
             return count;",
        );
        let (answered, refused) = (count["ok"].as_i64().unwrap(), count["Overloaded"].as_i64().unwrap());
        assert_eq!(answered + refused, 12_000, "{count}");
        assert!(refused > 1_000, "{count}");
        assert_eq!(page.value_of(&format!("qsize {qid}")), answered);
        wait_until(5.0, "no line is in progress", || !page.text("[aria-label=Results]").contains("in progress"));
    });
}

#[test]
fn where_no_node_runs_for_good_a_script_is_told_so() {
    drive_patiently(&Site::built(), "?nodes=3&start=none", |page| {
        page.eval("ftqueue.submit('create_queue 7').then((outcome) => window.outcome = outcome)");
        let outcome = eventually(60.0, "an outcome", || {
            Some(page.eval("return window.outcome ?? null")).filter(|outcome| !outcome.is_null())
        });
        assert_eq!(outcome["ok"], false);
        let text = outcome["text"].as_str().unwrap();
        assert!(text.contains("no node runs") && text.contains("still in progress"), "{text}");
        // The operation really is still in progress.
        for id in 1..=3 {
            page.restart(id);
        }
        wait_until(10.0, "the operation is carried out", || page.submit("get_qid 7").ok);
        a_node_that_dies_when_it_is_asked_answers_nobody_and_that_is_said(page);
    });
}

fn a_node_that_dies_when_it_is_asked_answers_nobody_and_that_is_said(page: &Page) {
    page.leader_within(5.0);
    // Each call has its own answer.
    let both = page.eval("return await Promise.all([1, 2, 3].map((id) => ftqueue.reconstruct(id)))");
    for answer in both.as_array().unwrap() {
        assert_eq!(answer["said"], answer["again"], "{both}");
    }
    let why = page
        .try_eval("const asked = ftqueue.reconstruct(1); ftqueue.crash(1); return await asked;")
        .expect_err("its Worker is gone");
    assert!(why.contains("Node 1 has stopped"), "{why}");
    let why = settles(page, "reconstruct(1)").expect_err("it is down");
    assert!(why.contains("Node 1 does not run"), "{why}");
    let why = page
        .try_eval("const started = ftqueue.restart(1); ftqueue.crash(1); return await started;")
        .expect_err("it has not booted");
    assert!(why.contains("Node 1 was crashed before it had booted"), "{why}");
}
