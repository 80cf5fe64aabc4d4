//! Long work shows its progress and can be cancelled. The page and its recorder answer meanwhile.

use serde_json::Value;
use sim::Scenario;
use test_kit::runs::without_faults;
use tests::{Page, drive, wait_until};

use crate::opening::{gives, recorder_is_there};
use crate::time::{is_judged_safe, past, presses};

/// Returns a run that takes a few seconds to open, and longer to export.
fn minutes() -> Vec<u8> {
    sim::file::write(&Scenario::drawn(3, without_faults(3, 240, 20))).unwrap()
}

/// Stores every progress value and every saved file. Calls `window.meanwhile()` once, when the first progress appears.
const WATCH: &str = "
    window.seen = [];
    window.files = [];
    const make = URL.createObjectURL.bind(URL);
    URL.createObjectURL = (blob) => { window.files.push(blob); return make(blob); };
    new MutationObserver(() => {
      const bar = document.querySelector('.making progress');
      if (!bar) return;
      window.seen.push(bar.value);
      const meanwhile = window.meanwhile;
      window.meanwhile = null;
      meanwhile?.();
    }).observe(document.querySelector('.offers'), { childList: true, attributes: true, subtree: true });";

fn files(page: &Page) -> usize {
    page.eval("return window.files.length").as_u64().unwrap() as usize
}

fn nothing_is_made(page: &Page) {
    wait_until(120.0, "nothing is being made", || page.eval("return document.querySelector('.making')").is_null());
}

fn opened(page: &Page) {
    recorder_is_there(page);
    gives(page, "minutes.ftq", &minutes(), false);
    wait_until(120.0, "the run", || !past(page).is_null());
    page.eval(WATCH);
}

#[test]
fn a_long_run_is_exported_with_progress_and_can_be_cancelled() {
    drive("?nodes=3", |page| {
        opened(page);
        a_long_export_can_be_cancelled_and_leaves_nothing(page);
        a_long_export_is_seen_to_come_and_the_recorder_answers_meanwhile(page);
        the_live_cluster_still_works(page);
    });
}

fn a_long_export_is_seen_to_come_and_the_recorder_answers_meanwhile(page: &Page) {
    page.eval("window.seen = []; window.files = [];");
    page.eval(
        "window.meanwhile = async () => {
           const past = await ftqueue.past();
           const timings = await ftqueue.timings();
           window.answered = {
             run: past.run, judged: !!timings.took_us,
             is_made_yet: !!document.querySelector('.making'),
           };
         };",
    );
    presses(page, "make jsonl");
    wait_until(120.0, "the file", || files(page) == 1);
    let answered = page.eval("return window.answered ?? null");
    assert_eq!(
        (&answered["run"], &answered["judged"], &answered["is_made_yet"]),
        (&Value::from(1), &Value::from(true), &Value::from(true)),
        "{answered}"
    );
    let seen = page.eval("return window.seen");
    let seen: Vec<u64> = seen.as_array().unwrap().iter().filter_map(Value::as_u64).collect();
    assert!(seen.is_sorted() && seen.first() < seen.last(), "{seen:?}");
    nothing_is_made(page);
    // A script receives the same events, in parts.
    let whole = page.eval(
        "const lines = (await window.files[0].text()).trimEnd().split('\\n').map(JSON.parse);
         const { facts } = await ftqueue.trace();
         const told = lines.filter(({ kind }) => kind === 'told');
         return {
           type: window.files[0].type,
           told: told.length,
           facts: facts.length,
           same: facts.every(({ at_us, text }, place) => at_us === told[place].at_us && told[place].text.endsWith(text)),
           sorted: lines.every(({ at_us }, place) => place === 0 || at_us >= lines[place - 1].at_us),
         };",
    );
    assert_eq!(whole["type"], "application/jsonl");
    assert!(whole["told"].as_u64() > Some(50_000), "{whole}");
    assert_eq!(
        (&whole["facts"], &whole["same"], &whole["sorted"]),
        (&whole["told"], &Value::from(true), &Value::from(true)),
        "{whole}"
    );
}

fn a_long_export_can_be_cancelled_and_leaves_nothing(page: &Page) {
    const CANCEL: &str = "window.meanwhile = () => document.querySelector('[data-do=cancel-making]').click();";
    for what in ["jsonl", "chrome", "shiviz"] {
        page.eval(CANCEL);
        presses(page, &format!("make {what}"));
        wait_until(120.0, "it is cancelled", || page.eval("return window.meanwhile").is_null());
        nothing_is_made(page);
    }
    // The script learns about it.
    page.eval(CANCEL);
    let why = page.try_eval("return await ftqueue.trace()").expect_err("it is cancelled");
    assert!(why.contains("the trace was cancelled on the page"), "{why}");
    nothing_is_made(page);
    assert_eq!(page.text(".notices"), "");
    // Exports are made one after the other, so the last one is the only one.
    presses(page, "make history");
    wait_until(120.0, "the history", || files(page) > 0);
    let made = page.eval(
        "return { types: window.files.map(({ type }) => type), begins: (await window.files[0].text()).slice(0, 9) };",
    );
    assert_eq!(made, serde_json::json!({ "types": ["application/edn"], "begins": "{:index 0" }));
    nothing_is_made(page);
}

fn the_live_cluster_still_works(page: &Page) {
    presses(page, "show 0");
    page.eval("await ftqueue.look()");
    assert!(page.submit("create_queue 7").ok);
    is_judged_safe(page);
}
