//! Tests for every browser engine: a complete visit, and that there is a picture.

use serde_json::Value;
use tests::{Page, drive, eventually, wait_until};
use xtask::engines::Engine;

use crate::rollback::instant;
use crate::shared_page::back_to_live;
use crate::time::{back_to_now, leader_of, look, makes_link, now_us, says, shows_instant_of, the_timeline_is_a_slider};

/// Opens the page, elects a leader, pushes, crashes and restarts a node, shows the past, starts a branch and opens a
/// link.
#[test]
fn a_visit() {
    let mut link = String::new();
    let mut shown = Value::Null;
    drive("?nodes=3", |page| {
        let leader = page.leader_within(20.0);
        page.value_of("create_queue 7");
        page.value_of("push 1 42");
        page.crash(leader);
        page.other_leader_within(20.0, leader);
        page.value_of("push 1 43");
        page.restart(leader);
        wait_until(20.0, "the restarted one catches up", || {
            let status = page.status();
            status.node(leader).commit_index == status.commit_index
        });
        recorder_has_drawn(page);
        let leader = eventually(20.0, "an instant with a leader", || {
            back_to_now(page);
            leader_of(&look(page, instant(page)))
        });
        says(page, "note", "before the crash");
        // A click on a node in the past starts a branch.
        page.eval(&format!("document.querySelector('[aria-label^=\"Node {leader},\"]').click()"));
        let seconds_max = if Engine::of_environment() == Engine::WebKit { 20.0 } else { 5.0 };
        let branch = page.branch_within(seconds_max);
        shown = look(page, branch["end_us"].as_u64().unwrap() - 300_000);
        assert_ne!(leader_of(&shown), Some(leader), "in the branch it crashed");
        link = makes_link(page);
        back_to_live(page);
        page.value_of("push 1 44");
        assert_eq!(page.pop_all(1), [42, 43, 44]);
        let verdict = page.text(".verdict");
        assert!(verdict.contains("safe"), "{verdict}");
    });
    drive(&format!("?nodes=5{link}"), |page| a_link_opens_on_the_same_instant_elsewhere(page, &shown));
}

/// A link contains the run, the branch and the instant. Elsewhere, it shows the same state, to the last byte of every
/// node.
fn a_link_opens_on_the_same_instant_elsewhere(page: &Page, shown: &Value) {
    let again = shows_instant_of(page, shown);
    assert_eq!(again["hash"], shown["hash"]);
    assert_eq!(leader_of(&again), leader_of(shown));
    assert_eq!(again["nodes"].as_array().unwrap().len(), 3);
    page.shows_within(5.0, ".runs", "Branch");
    // The page's own cluster runs, too.
    page.leader_within(5.0);
    assert_eq!(page.status().nodes.len(), 5);
}

#[test]
fn the_timeline_is_painted_and_moves_in_time() {
    drive("?nodes=3", |page| {
        page.leader_within(5.0);
        page.value_of("create_queue 7");
        let led_us = now_us(page);
        the_timeline_is_painted_at_any_size(page);
        the_timeline_is_a_slider(page, led_us);
        who_asks_a_hidden_page_is_answered(page);
    });
}

/// Firefox returns the context of a canvas that was handed over only once. If the recorder requested it for every
/// picture, there would be only one, and a change of the size would erase it.
fn the_timeline_is_painted_at_any_size(page: &Page) {
    recorder_has_drawn(page);
    for (width, height) in [(1280, 800), (1024, 768), (1440, 900)] {
        page.resize(width, height);
        recorder_has_drawn(page);
    }
}

/// A hidden page draws no frames, but it and its recorder still answer. What it shows then is painted as soon as it is
/// visible again.
fn who_asks_a_hidden_page_is_answered(page: &Page) {
    page.leader_within(20.0);
    recorder_has_drawn(page);
    let at_us = now_us(page) - 300_000;
    page.eval(&format!(
        "document.addEventListener('visibilitychange', async () => {{
           if (!document.hidden) return;
           let frames = 0;
           requestAnimationFrame(() => frames++);
           await ftqueue.look({});
           const past = await ftqueue.past();
           const {{ facts }} = await ftqueue.trace();
           const make = URL.createObjectURL.bind(URL);
           const file = new Promise((offered) => {{
             URL.createObjectURL = (blob) => {{ offered(blob); return make(blob); }};
           }});
           document.querySelector('[data-do=\"make jsonl\"]').click();
           const lines = (await (await file).text()).trimEnd().split('\\n').length;
           await ftqueue.look();
           const outcome = await ftqueue.submit('create_queue 8');
           localStorage.setItem('answered', JSON.stringify({{
             at_us: past.at_us, facts: facts.length, lines, outcome: outcome.text, frames, hidden: document.hidden,
           }}));
         }}, {{ once: true }});",
        at_us as f64 / 1000.0
    ));
    let mut answered = Value::Null;
    // Another document of the same site can read what the hidden page has stored.
    page.in_another_tab(&format!("{}icons/icon.svg", page.address()), || {
        answered = eventually(60.0, "an answer of the hidden page", || {
            let answered = page.eval("return JSON.parse(localStorage.getItem('answered'))");
            Some(answered).filter(|answered| !answered.is_null())
        });
    });
    assert_eq!(answered["at_us"], at_us, "{answered}");
    assert_eq!(answered["hidden"], true, "not only when the page was seen again");
    // Firefox draws one now and then.
    if Engine::of_environment() == Engine::Chromium {
        assert_eq!(answered["frames"], 0, "a hidden page has no frames: {answered}");
    }
    assert!(answered["facts"].as_u64() > Some(10), "{answered}");
    assert!(answered["lines"].as_u64() > answered["facts"].as_u64(), "{answered}");
    // The new queue is the second one.
    assert!(answered["outcome"].as_str().is_some_and(|text| text.contains('2')), "{answered}");
    recorder_has_drawn(page);
}

/// Waits until the timeline is painted at its present size. Until then, the browser stretches the picture before, and the
/// recorder reads the pointer's place in that picture.
fn recorder_has_drawn(page: &Page) {
    eventually(60.0, "a picture of the timeline", || {
        let painted = page.eval(
            "const timeline = document.querySelector('.timeline-view canvas');
             if (!timeline || !timeline.width) return 0;
             if (Math.abs(timeline.width - timeline.clientWidth * Math.max(devicePixelRatio, 1)) > 2) return 0;
             const copy = document.createElement('canvas');
             [copy.width, copy.height] = [timeline.width, timeline.height];
             const context = copy.getContext('2d');
             context.drawImage(timeline, 0, 0);
             const dots = context.getImageData(0, 0, copy.width, copy.height).data;
             let painted = 0;
             for (let place = 3; place < dots.length; place += 4) if (dots[place]) painted += 1;
             return painted / (dots.length / 4);",
        );
        painted.as_f64().filter(|part| *part > 0.01)
    });
}
