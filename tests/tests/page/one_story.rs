//! A visit with real Workers shows the same screens live, from its file and from a link.

use tests::{Page, drive, wait_until};

use crate::learning::says;
use crate::saving::{downloaded, downloads};
use crate::simple_layout::first_screen;
use crate::slow_motion::{is_slow, nodes, set_pace, story_of};
use crate::time::opens;
use crate::what_if::link_to_last_episode;

/// Goes to each sentence of the story, and returns what the stage shows there.
fn screens(page: &Page) -> Vec<String> {
    let count = page.eval("return document.querySelectorAll('.episode [data-at]').length").as_u64().unwrap();
    let screen = |position| {
        page.eval(&format!(
        "const button = document.querySelectorAll('.episode [data-at]')[{position}];
         button.click();
         let past;
         while ((past = await ftqueue.past())?.at_us !== +button.dataset.at) await new Promise(requestAnimationFrame);
         // The clock has the instant as soon as a frame has drawn it.
         const time = (Math.round(past.at_us / 1000) / 1000).toFixed(3);
         const is_drawn = () => button.parentElement.matches('.shown') && document.querySelector('output.time').textContent.includes(time);
         // You appear with your tickets once a frame has found a place for you.
         const has_you = () => !document.querySelector('.cluster .client').hidden;
         // A link opens at its first sentence. The list has the story at once, and the stage gets its tickets with the next frame.
         while (!is_drawn() || !has_you() || !document.querySelector('[data-still]')) await new Promise(requestAnimationFrame);
         const parts = [...document.querySelectorAll('.sentence, .headline, .node-caption b, .side-size, .tickets, .queue-items')];
         return [past.at_us, past.hash, button.closest('.episode').firstChild.textContent, ...parts.map((it) => it.textContent)].join(' | ');"
    ))
    };
    Vec::from_iter((0..count).map(|position| screen(position).to_string()))
}

/// Checks that the file of the visit and the link to its last episode show what the live run does.
fn compare(page: &Page, name: &str) {
    let (link, folder) = (link_to_last_episode(page), downloads(name));
    page.download_to(&folder);
    page.click("#files summary");
    page.click("[data-do='make file']");
    let (file, live) = (downloaded(&folder, ".ftqr"), screens(page));
    page.click("[data-do=back-to-now]");
    let has_story = || {
        page.eval("return (await ftqueue.past())?.run > 0 && !!document.querySelector('.episode [data-at]')") == true
    };

    opens(page, "run.ftqr", &file);
    says(page, ".pace-state", "A recorded run");
    wait_until(30.0, "the story of the file", has_story);
    assert_eq!(screens(page), live);

    page.go(&format!("?view=simple&nodes=1{link}"));
    says(page, ".pace-state", "A recorded run");
    wait_until(30.0, "the story of the link", has_story);
    let linked = screens(page);
    assert_eq!(linked, live[live.len() - linked.len()..]);
}

/// With these timers, a busy machine causes no election.
const CALM: &str = "?view=simple&election_min=1000&election_max=2000&heartbeat=200";

fn press(page: &Page, button: &str, heading: &str) {
    page.click(&format!("[data-do={button}]"));
    story_of(page, heading);
}

#[test]
fn pushes_on_both_sides_of_a_cut() {
    drive(CALM, |page| {
        first_screen(page);
        set_pace(page, "off");
        press(page, "push", "You pushed 42");
        press(page, "cut", "You cut");
        press(page, "push", "on the small side");
        page.click(".you");
        press(page, "push", "on the large side");
        press(page, "repair", "You repaired");
        // A link to an episode that is still open would lack its end.
        says(page, ".story-log", "Nothing is lost: 42, 19 and 17");
        compare(page, "one-story-cut");
    });
}

#[test]
fn a_crash_during_a_push_to_a_second_queue() {
    drive(CALM, |page| {
        first_screen(page);
        set_pace(page, "off");
        press(page, "push", "You pushed 42");
        page.submit("push 1 3");
        story_of(page, "A client sends “push 3”");
        press(page, "new-queue", "new queue");
        set_pace(page, "on");
        page.click("[data-do=push]");
        says(page, ".story-log", "stores 17");
        page.click(&format!("[data-node='{}']", nodes(page, "leader")[0]));
        set_pace(page, "off");
        story_of(page, "You crashed");
        compare(page, "one-story-crash");
        says(page, ".queue-items", "17");
    });
}

#[test]
fn clicks_without_a_majority_leave_tickets() {
    drive(&format!("{CALM}&nodes=3"), |page| {
        first_screen(page);
        set_pace(page, "quick");
        for id in [1, 2] {
            page.click(&format!("[data-node='{id}']"));
        }
        for item in [42, 17, 19, 58] {
            page.click("[data-do=push]");
            says(page, ".tickets", &format!("push {item}"));
        }
        page.click("[data-node='1']");
        let story = story_of(page, "You started Node 1");
        assert_eq!(story.matches("is done").count(), 4, "{story}");
        assert!(!is_slow(page) && page.text(".tickets").is_empty());
        compare(page, "one-story-tickets");
    });
}
