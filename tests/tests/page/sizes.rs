//! The page with many queues, items and sessions, and after a long time.

use std::thread;
use std::time::Instant;

use ftqueue::FIRST_QUEUES_MAX;
use serde_json::json;
use tests::{Page, drive, eventually, figure};

use crate::opening::recorder_is_there;
use crate::processes::memory_mb;
use crate::servers::{ServedCluster, attached};
use crate::time::{back_to_now, is_judged_safe, look, now_us};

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
        page.click(".all-queues summary");
        crate::learning::says(page, ".q:has(.queue-items i)", &format!("id {last}"));
        let leader = page.leader_within(10.0);
        page.crash(leader);
        assert_eq!(page.value_of(&format!("pop {last}")), 42);
        page.shows_within(10.0, ".queues", "more queues");
        is_judged_safe(page);
    });
}

#[test]
fn the_recorder_shows_the_past_after_pushes_of_many_items() {
    drive("?nodes=3", |page| {
        recorder_is_there(page);
        fill(page, 2, 50_000);
        look(page, now_us(page));
        back_to_now(page);
        is_judged_safe(page);
    });
}

/// Measures the page as it is now, and records the figures of this case and size:
///
/// - the time to show an instant since `from_us`, or else of one of 250 further operations,
/// - the memory of all processes.
fn measure(page: &Page, case: &str, size: &str, from_us: Option<u64>) {
    const OPERATIONS: u32 = 250;
    const LOOKS: u32 = 10;
    is_judged_safe(page);
    let from_us = from_us.unwrap_or_else(|| now_us(page));
    let operations = format!(
        "for (let done = 0; done < {OPERATIONS}; done++) {{
           const outcome = await ftqueue.submit(done % 2 ? 'push 1 7' : 'pop 1');
           if (!outcome.ok) throw new Error(outcome.text);
           await new Promise(next => setTimeout(next, 20));
         }}"
    );
    page.eval(&operations);
    let step_us = (now_us(page) - from_us) / u64::from(LOOKS);
    let started = Instant::now();
    for turn in (0..LOOKS).rev() {
        look(page, from_us + u64::from(turn) * step_us);
    }
    let (look_ms, memory) = (started.elapsed().as_secs_f64() * 1e3 / f64::from(LOOKS), memory_mb());
    back_to_now(page);
    for (key, value) in [("look", look_ms), ("memory", memory)] {
        figure(&format!("{case}_{key}_{size}"), value);
    }
    println!("{case}, {size}: {look_ms:.0} ms for an instant, {memory:.0} MB");
}

#[test]
#[ignore = "a measurement: cargo xtask bench"]
fn ten_times_the_items_and_queues() {
    for (case, size, queues, items) in [
        ("items", "usual", 10, 10_000),
        ("items", "tenfold", 10, 100_000),
        ("queues", "usual", 1_000, 1),
        ("queues", "tenfold", 10_000, 1),
    ] {
        drive("", |page| {
            recorder_is_there(page);
            fill(page, queues, items);
            measure(page, case, size, None);
        });
    }
}

/// The page itself has at most 256 sessions. So it shows five servers here, and each write with a key opens a session on them.
#[test]
#[ignore = "a measurement: cargo xtask bench"]
fn ten_times_the_sessions() {
    const CLIENTS: usize = 20;
    for (size, sessions) in [("usual", 1_000), ("tenfold", 10_000)] {
        drive("?start=none", |page| {
            let servers = ServedCluster::start("sessions", 5);
            attached(page, &servers);
            recorder_is_there(page);
            fill(page, 1, 0);
            let node = &servers.first_node();
            let push = |client| {
                let agent = ureq::agent();
                for key in (client..sessions).step_by(CLIENTS) {
                    let request = agent.post(format!("{node}/v1/queues/1/items"));
                    let request = request.header("Idempotency-Key", format!("\"key-{key}\""));
                    let answer = request.send_json(json!({ "items": [7] })).unwrap();
                    answer.into_body().read_to_vec().unwrap();
                }
            };
            thread::scope(|scope| (0..CLIENTS).for_each(|client| drop(scope.spawn(move || push(client)))));
            page.open_card(1);
            eventually(20.0, "the card counts the sessions", || {
                let text = page.text("#inside");
                let count = text.split_once("sessions")?.1.trim_start();
                let count = count.split(|letter: char| !letter.is_ascii_digit()).next()?;
                (count.parse::<usize>().ok()? >= sessions).then_some(())
            });
            measure(page, "sessions", size, None);
        });
    }
}

/// The cluster runs at ten times the speed, with 20 operations in each of its seconds. It is measured in real time.
#[test]
#[ignore = "a measurement of seven minutes: cargo xtask bench"]
fn ten_times_the_time() {
    drive("", |page| {
        recorder_is_there(page);
        fill(page, 1, 1);
        for (size, seconds) in [("usual", 360), ("tenfold", 3_600)] {
            page.eval(
                "const slider = document.querySelector('[aria-label=Speed]');
                 slider.value = slider.max;
                 slider.dispatchEvent(new Event('input', { bubbles: true }));",
            );
            while now_us(page) < seconds * 1_000_000 {
                page.eval(&format!(
                    "const now = async () => (await ftqueue.status()).now_ms / 1000;
                     const end = Math.min(await now() + 60, {seconds});
                     for (let second = await now(); second < end; second += 0.5) {{
                       await Promise.all(Array.from({{ length: 10 }}, (_, place) => ftqueue.submit(place % 2 ? 'pop 1' : 'push 1 7')));
                       while (await now() < second + 0.5) await new Promise(next => setTimeout(next, 10));
                     }}"
                ));
            }
            page.click(".speed-value");
            let kept = page.eval("return (await ftqueue.timings()).kept");
            println!("after {seconds} s, the recorder has {kept}");
            measure(page, "time", size, kept["from_us"].as_u64().map(|from| from + 1_000_000));
        }
    });
}
