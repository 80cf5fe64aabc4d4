//! The page with many queues and many items.

use std::time::Instant;

use ftqueue::FIRST_QUEUES_MAX;
use serde_json::json;
use tests::{Page, drive, eventually, figure};

use crate::opening::recorder_is_there;
use crate::time::{is_judged_safe, look, now_us};

/// Creates the queues with the labels from 1 to `queues`, each with this many items.
fn fill(page: &Page, queues: usize, items: usize) {
    for first in (1..=queues).step_by(1_000) {
        let refused = page.eval(&format!(
            "const count = Math.min(1000, {queues} - {first} + 1);
             const fill = async (_, place) => {{
               const created = await ftqueue.submit(`create_queue ${{{first} + place}}`);
               for (let left = {items}; created.ok && left > 0; left -= 1000) {{
                 const pushed = await ftqueue.submit(`push ${{created.value}}` + ' 10000000'.repeat(Math.min(left, 1000)));
                 if (!pushed.ok) return pushed;
               }}
               return created;
             }};
             return (await Promise.all(Array.from({{ length: count }}, fill))).filter(outcome => !outcome.ok).slice(0, 1);"
        ));
        assert_eq!(refused, json!([]));
    }
}

#[test]
fn more_queues_than_the_first_limit_are_shown_and_judged() {
    drive("?nodes=3", |page| {
        recorder_is_there(page);
        fill(page, FIRST_QUEUES_MAX + 100, 0);
        let last = page.value_of(&format!("get_qid {}", FIRST_QUEUES_MAX + 100));
        assert!(page.submit(&format!("push {last} 42")).ok);
        let leader = page.leader_within(10.0);
        page.crash(leader);
        assert_eq!(page.value_of(&format!("pop {last}")), 42);
        eventually(10.0, "the panel counts the queues", || {
            page.text(".queues").contains("more queues").then_some(())
        });
        is_judged_safe(page);
    });
}

/// Measures the page at a usual size and at ten times that size: the mean time of an operation while all panels follow
/// it, and the time to show an earlier instant.
#[test]
#[ignore = "a measurement: cargo xtask bench"]
fn ten_times() {
    const OPERATIONS: u32 = 250;
    const LOOKS: u32 = 10;
    for (case, size, queues, items) in [
        ("items", "usual", 10, 10_000),
        ("items", "tenfold", 10, 100_000),
        ("queues", "usual", 1_000, 1),
        ("queues", "tenfold", 10_000, 1),
    ] {
        drive("", |page| {
            recorder_is_there(page);
            fill(page, queues, items);
            is_judged_safe(page);
            let began_us = now_us(page);
            let waited_ms = page.eval(&format!(
                "let waited = 0;
                 for (let done = 0; done < {OPERATIONS}; done++) {{
                   const began = performance.now();
                   await ftqueue.submit(done % 2 ? 'push 1 7' : 'pop 1');
                   waited += performance.now() - began;
                   await new Promise(next => setTimeout(next, 20));
                 }}
                 return waited;"
            ));
            let step_us = (now_us(page) - began_us) / u64::from(LOOKS);
            let started = Instant::now();
            for turn in (0..LOOKS).rev() {
                look(page, began_us + u64::from(turn) * step_us);
            }
            let look_ms = started.elapsed().as_secs_f64() * 1e3 / f64::from(LOOKS);
            let operation_ms = waited_ms.as_f64().unwrap() / f64::from(OPERATIONS);
            figure(&format!("{case}_operation_ms_{size}"), operation_ms);
            figure(&format!("{case}_look_ms_{size}"), look_ms);
            println!(
                "{queues} queues of {items} items: {operation_ms:.1} ms for an operation, {look_ms:.0} ms for an instant"
            );
        });
    }
}
