//! The page, the Workers and the recorder have a clock each, but no effect may appear before its cause.

use std::collections::BTreeMap;
use std::fmt::Write;

use serde_json::Value;
use tests::{Page, Site, drive_site, eventually, wait_until};

use crate::time::presses;

/// Moves the Workers' wall clocks, as if the system clock had been changed before each of them started.
const NODES: &str = r#"{
  const own = Object.getOwnPropertyDescriptor(Performance.prototype, "timeOrigin").get;
  const moved = { "Node 2": 7_200_000, "Node 3": -5_400_000, "Node 4": 37, "Node 5": -61 }[self.name] ?? 0;
  Object.defineProperty(performance, "timeOrigin", { get: () => own.call(performance) + moved });
}"#;
const RECORDER: &str = r#"{
  const own = Object.getOwnPropertyDescriptor(Performance.prototype, "timeOrigin").get;
  Object.defineProperty(performance, "timeOrigin", { get: () => own.call(performance) + 480 });
}"#;

/// Without a common clock, restarted nodes did not vote, calls began after their effects, and nodes continued after
/// their crash.
#[test]
fn no_effect_stands_before_its_cause() {
    let site = Site::with_scripts("moved-clocks", &[("worker.js", NODES), ("recorder-worker.js", RECORDER)]);
    drive_site(&site, "?nodes=5", |page| {
        page.leader_within(20.0);
        page.value_of("create_queue 7");
        let ahead_before = ahead_ms(page);
        // Each item is pushed once, so every call can be matched with the node's request and answer.
        page.eval(
            "window.pushed = 0;
             const client = async () => { for (;;) { await ftqueue.submit('push 1 ' + ++window.pushed); await new Promise(next => setTimeout(next, 30)); } };
             client(); client();",
        );
        for round in 0..5 {
            let victim = round + 1;
            page.crash(victim);
            pushes_go_on(page);
            page.restart(victim);
            wait_until(20.0, "the restarted one catches up", || {
                let status = page.status();
                status.node(victim).commit_index + 3 > status.commit_index
            });
            if round == 2 {
                // Another cluster in another tab, which hides this one.
                page.in_another_tab(&format!("{}?nodes=3", page.address()), || {
                    std::thread::sleep(std::time::Duration::from_secs(20));
                });
            }
        }
        pushes_go_on(page);
        // Virtual time must not run faster than the person's clock.
        let gained = ahead_ms(page) - ahead_before;
        assert!(gained < 3_000.0, "virtual time has run {gained:.0} ms ahead");
        let text = export(page);
        let events: Vec<Value> = text.lines().map(|line| serde_json::from_str(line).expect("a line is JSON")).collect();
        let wrong = effects_before_causes(&events);
        assert!(wrong.is_empty(), "{wrong}");
        let pushed = page.eval("return window.pushed").as_u64().unwrap_or(0);
        assert!(pushed > 50, "{pushed} pushes only");
    });
}

/// Keeps the recorder from starting until the page posts to the channel `gate`.
const LATE_RECORDER: &str =
    r#"await new Promise(go => { (self.gate = new BroadcastChannel("gate")).onmessage = go; });"#;

/// The first inputs of a node wait in a port that the recorder gets later. If the Worker at the other end has ended by then,
/// Firefox hands over an empty port.
#[test]
fn a_leader_that_crashes_before_the_recorder_runs_is_recorded() {
    let site = Site::with_scripts("late-recorder", &[("recorder.js", LATE_RECORDER)]);
    drive_site(&site, "?nodes=3", |page| {
        page.leader_within(20.0);
        page.value_of("create_queue 7");
        push_and_crash_the_leader(page);
        wait_until(20.0, "the recorder judges all calls", || {
            page.eval("new BroadcastChannel('gate').postMessage('')");
            let verdict = page.text(".verdict");
            assert!(!verdict.contains("not judged"), "{verdict}");
            verdict.contains("3 calls")
        });
        let text = export(page);
        let is_request = |line: &str| line.contains("Requested") && line.contains("push 1 42");
        assert!(text.lines().any(is_request), "no node has received the push");
    });
}

/// Drops what a node posts to the recorder, after the page has posted to the channel `lose`.
const LOSING_NODES: &str = r#"{
  let tape, loses;
  self.addEventListener("message", ({ data }) => { tape ??= data.port; });
  (self.lose = new BroadcastChannel("lose")).onmessage = ({ data }) => {
    if (data === self.name) self.lose.postMessage(loses = true);
  };
  const own = MessagePort.prototype.postMessage;
  MessagePort.prototype.postMessage = function (...all) { if (!loses || this !== tape) own.apply(this, all); };
}"#;

#[test]
fn inputs_that_never_reach_the_recorder_leave_a_named_gap() {
    drive_site(&Site::with_worker_script("losing", LOSING_NODES), "?nodes=3", |page| {
        page.leader_within(20.0);
        page.value_of("create_queue 7");
        page.shows_within(20.0, ".verdict", "1 call");
        let leader = page.leader_within(20.0);
        page.eval(&format!(
            "const lose = new BroadcastChannel('lose');
             await new Promise(done => {{ lose.onmessage = done; lose.postMessage('Node {leader}'); }});"
        ));
        page.value_of("push 1 42");
        page.crash(leader);
        let gap = format!("the recording lacks the last inputs of Node {leader}");
        page.shows_within(20.0, ".verdict", &gap);
        assert!(export(page).contains(&gap));
    });
}

/// Pushes an item, crashes the leader, and pushes another one.
fn push_and_crash_the_leader(page: &Page) {
    page.value_of("push 1 42");
    page.crash(page.leader_within(20.0));
    page.value_of("push 1 43");
}

/// Returns how far virtual time is ahead of the page's own clock, in milliseconds.
fn ahead_ms(page: &Page) -> f64 {
    page.eval("return (await ftqueue.status()).now_ms - performance.now()").as_f64().unwrap_or(f64::NAN)
}

/// Returns the run as JSON Lines, as the page saves it.
fn export(page: &Page) -> String {
    page.eval(
        "const own = URL.createObjectURL;
         URL.createObjectURL = blob => { window.saved = blob; return own.call(URL, blob); };",
    );
    presses(page, "make jsonl");
    eventually(20.0, "the export", || page.eval("return await window.saved?.text()").as_str().map(str::to_owned))
}

fn pushes_go_on(page: &Page) {
    let pushed = |page: &Page| page.eval("return window.pushed").as_u64().unwrap_or(0);
    let before = pushed(page);
    wait_until(20.0, "further pushes are answered", || pushed(page) > before + 10);
}

/// Whether a node runs, as far as the events say.
#[derive(Clone, Copy)]
enum Life {
    Down { since: u64 },
    Up,
}

/// Checks every pair of a cause and an effect, and returns those in the wrong order.
fn effects_before_causes(events: &[Value]) -> String {
    let mut wrong = String::new();
    let mut note = |effect: &Value, cause: u64, which: &str| {
        let _ = writeln!(wrong, "{which} at {cause}: {effect}");
    };
    let at = |event: &Value| event["at_us"].as_u64().expect("each has its instant");
    let text = |value: &Value| value.to_string();
    let (mut sent, mut asked, mut requests, mut lives) =
        (BTreeMap::new(), BTreeMap::new(), BTreeMap::new(), BTreeMap::new());
    let (mut pairs, mut answers, mut told_to) = (0, BTreeMap::<String, u64>::new(), 0);
    // First collects the causes. If two events have the same instant, either may come first in the export.
    for event in events {
        let fact = &event["fact"];
        if event["kind"] == "told" {
            told_to = told_to.max(at(event));
        }
        if !fact["Sent"].is_null() {
            sent.insert(text(&fact["Sent"]["message"]), at(event));
        } else if event["kind"] == "invoked" {
            asked.insert(event["operation"].as_str().unwrap_or_default().to_owned(), at(event));
        } else if !fact["Requested"].is_null() {
            // "Received request 7: push 1 42"
            let operation = event["text"].as_str().and_then(|text| text.split_once(": "));
            let operation = operation.map_or("", |(_, operation)| operation);
            requests.insert(text(&fact["Requested"]["request"]), operation.to_owned());
        } else if !fact["Replied"]["reply"]["Answered"].is_null()
            && let Some(operation) = requests.get(&text(&fact["Replied"]["request"]))
        {
            let first = answers.entry(operation.clone()).or_insert(u64::MAX);
            *first = at(event).min(*first);
        }
    }
    let mut calls = BTreeMap::new();
    let mut in_order: Vec<&Value> = events.iter().collect();
    in_order.sort_by_key(|event| at(event));
    for event in in_order {
        let (now, node) = (at(event), event["node"].as_u64().unwrap_or(0));
        let fact = &event["fact"];
        match event["kind"].as_str() {
            Some("started") => drop(lives.insert(node, Life::Up)),
            Some("crashed") => drop(lives.insert(node, Life::Down { since: now })),
            Some("told") => {
                if let Some(Life::Down { since }) = lives.get(&node) {
                    note(event, *since, "after its crash");
                }
            }
            Some("invoked") => {
                drop(calls.insert(event["call"].as_u64(), event["operation"].as_str().unwrap_or_default().to_owned()))
            }
            Some("returned") if !event["result"]["Ok"].is_null() => {
                let operation = calls.get(&event["call"].as_u64()).cloned().unwrap_or_default();
                if operation.starts_with("push") {
                    pairs += 1;
                    match answers.get(&operation) {
                        Some(answered) if *answered <= now => {}
                        // The latest events of the nodes are not reported yet, because the load continues.
                        None if now > told_to => {}
                        answered => note(event, answered.copied().unwrap_or(u64::MAX), "before any node answered"),
                    }
                }
            }
            _ => {}
        }
        for arrived in ["Received", "Dropped"] {
            if let Some(sent) = sent.get(&text(&fact[arrived]["message"])) {
                pairs += 1;
                if now < *sent {
                    note(event, *sent, "before it was sent");
                }
            }
        }
        if !fact["Requested"].is_null()
            && let Some(operation) = requests.get(&text(&fact["Requested"]["request"]))
            && let Some(asked) = asked.get(operation).filter(|_| operation.starts_with("push"))
        {
            pairs += 1;
            if now < *asked {
                note(event, *asked, "before anybody asked");
            }
        }
    }
    assert!(pairs > 1_000, "{pairs} pairs only");
    wrong
}
