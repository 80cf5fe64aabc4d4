//! A person clicks a message on the ring or on the timeline, and drops or holds it.

use serde_json::Value;
use tests::{Page, drive, eventually, wait_until};

use crate::opening::recorder_is_there;
use crate::time::says;

/// Clicks places on the ring until one of them is a message. Nodes at these places must not receive the
/// clicks. A link opens its card.
const GRAB: &str = "
    const stage = document.querySelector('.ring-stage');
    const card = document.querySelector('#inside');
    const { left, top, width, height } = stage.getBoundingClientRect();
    for (let tries = 0; tries < 500; tries++) {
      for (let x = 0.1; x < 0.9; x += 0.03) for (let y = 0.1; y < 0.9; y += 0.03) {
        const at = { clientX: left + x * width, clientY: top + y * height, bubbles: true, cancelable: true, detail: 1 };
        const target = stage.querySelector('canvas');
        if (target.dispatchEvent(new MouseEvent('click', at))) continue;
            await ftqueue.timings();
            await new Promise(requestAnimationFrame);
            if (!card.querySelector('.directions')) return !card.hidden;
      }
      await new Promise(requestAnimationFrame);
    }
    return false;";

/// A message may have arrived by the time of the click. Its card then says so, and another one is tried.
fn grabs(page: &Page) {
    eventually(30.0, "a message that is still in flight", || {
        assert_eq!(page.eval(GRAB), Value::Bool(true), "there is a message on the ring");
        let said = eventually(20.0, "the fields of the message", || {
            Some(page.text("#inside")).filter(|text| text.contains("the sender’s term"))
        });
        if said.contains("Drop it") {
            return Some(());
        }
        page.click("[data-do=close-card]");
        page.set_time_running(true);
        None
    });
}

#[test]
fn a_message_of_the_present_is_grabbed_and_dropped() {
    drive("?nodes=3&speed=0.1", |page| {
        page.eval("document.querySelector('.speed-value').click()");
        page.leader_within(10.0);
        recorder_is_there(page);
        page.eval("const speed = document.querySelector('[aria-label=Speed]'); speed.value = -1.7; speed.dispatchEvent(new Event('input', { bubbles: true }))");
        grabs(page);
        page.shows_within(5.0, "[data-do=slow-pause]", "Go on"); // Time is stopped while it is selected.
        page.click_text("#inside button", "Drop it");
        page.set_time_running(true);
        says(page, "search", "drop a message");
        page.shows_within(10.0, "#inside", "drop a message");
    });
}

/// While time is stopped, finds an append with most of its way ahead. Then lets time run and clicks it. Returns whether there was one.
const HOLD: &str = "
    const timeline = document.querySelector('.timeline-body canvas');
    const { left, top, width, height } = timeline.getBoundingClientRect();
    const say = (name, x, y) => timeline.dispatchEvent(new PointerEvent(name, {
      clientX: left + x, clientY: top + y, bubbles: true, isPrimary: true, pointerId: 1, button: 0,
    }));
    const { now_ms } = await ftqueue.status();
    for (let x = width - 45; x > width - 150; x -= 8) for (let y = 60; y < height - 40; y += 7) {
      say('pointermove', x, y);
      // The recorder answers in order, so the tip is that of this place.
      await ftqueue.timings();
      await new Promise(requestAnimationFrame);
      const tip = document.querySelector('.tip').textContent;
      const [, sent_s, takes_ms] = tip.match(/AppendEntries.*sent at ([0-9.]+) s, arrives after ([0-9.]+) ms/) ?? [];
      if (!(sent_s * 1000 + takes_ms / 2 > now_ms)) continue;
      document.querySelector('[data-do=slow-pause]').click();
      say('pointerdown', x, y);
      say('pointerup', x, y);
      await ftqueue.timings();
      return true;
    }
    return false;";

#[test]
fn a_message_on_its_way_is_held_where_it_is_clicked_on_the_timeline() {
    drive("?nodes=3&speed=0.1&delay=60", |page| {
        page.leader_within(30.0);
        recorder_is_there(page);
        page.click(".speed-value"); // At the slow speed, the operation would take several seconds.
        page.value_of("create_queue 7");
        page.eval("const speed = document.querySelector('[aria-label=Speed]'); speed.value = -1.7; speed.dispatchEvent(new Event('input', { bubbles: true }))");
        // On a busy machine, a message can be far on its way before time has stopped. Then another one is sent.
        eventually(30.0, "a message that has just left", || {
            let leader = page.status().leader?;
            let before = page.status().node(leader).last_index;
            page.eval("ftqueue.submit('push 1 42')");
            wait_until(20.0, "the leader sends it", || page.status().node(leader).last_index > before);
            page.set_time_running(false);
            // This answer comes when the timeline has all that the nodes have done.
            page.eval(&format!("await ftqueue.why('role of node {leader}')"));
            if page.eval(HOLD) == Value::Bool(true) {
                return Some(());
            }
            page.set_time_running(true);
            None
        });
        wait_until(5.0, "time is stopped again", || page.status().rate == 0.0);
        page.shows_within(5.0, "[data-do=slow-pause]", "Go on");
        assert!(page.eval("return await ftqueue.past()").is_null(), "the present is shown");
        let offered = eventually(5.0, "the actions on the message", || {
            Some(page.text("#inside")).filter(|text| text.contains("Drop it"))
        });
        assert!(offered.contains("Hold it"), "{offered}");
        page.click("[data-do='operate drop']");
        wait_until(5.0, "the message is gone, while time is stopped", || !page.text("#inside").contains("Drop it"));
        page.set_time_running(true);
        says(page, "search", "drop a message");
        page.shows_within(10.0, "#inside", "drop a message");
    });
}
