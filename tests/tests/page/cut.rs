//! *Cut* and *You*: calls on the two sides of a wall.

use tests::{drive, eventually, wait_until};

use crate::geometry::until_arranged;
use crate::learning::says;
use crate::simple_layout::{first_screen, flaws};
use crate::slow_motion::{has_items, nodes, set_pace, story_of};

#[test]
fn a_push_on_each_side_of_a_cut_reaches_only_that_side() {
    drive("?view=simple", |page| {
        first_screen(page);
        set_pace(page, "quick");
        page.click("[data-do=cut]");
        says(page, ".sentence", "its side has only 2 of 5 nodes");
        says(page, ".pace-state", "Time stands still");
        says(page, ".side-size.few", "2 of 5");
        let old = nodes(page, "leader")[0];
        let other = (old + 1) % 5 + 1;
        let is_beside = |id: u8| {
            let name = format!("You, on the side of Node {id}.");
            eventually(10.0, &name, || {
                let label = page.eval("return document.querySelector('.you').ariaLabel");
                label.as_str()?.starts_with(&name).then_some(())
            });
        };
        is_beside(old);
        until_arranged(page);
        assert_eq!(flaws(page), [""; 0]);
        page.click(".you");
        page.press("\u{e014}");
        is_beside(old);

        page.click("[data-do=push]");
        let story = story_of(page, "You pushed 42 on the small side");
        assert!(story.contains(&format!("Node {old} reaches only 2 of 5 nodes. It cannot commit 42.")), "{story}");
        says(page, ".tickets", "push");

        // In a branch, the push that waits stays on its side.
        page.eval("[...document.querySelectorAll('.episode [data-at]')].find((it) => it.innerText.includes('cannot commit')).click()");
        says(page, ".pace-state", "An earlier instant");
        page.click(&format!("[data-node='{other}']"));
        story_of(page, "You crashed");
        // The story of an action can arrive long before the next frame. It must not look finished then.
        page.eval(
            "new MutationObserver((_, watch) => {
               if (!document.querySelector('.story-log').textContent.includes('You started')) return;
               watch.disconnect();
               setTimeout(() => {
                 window.plays = !document.querySelector('[data-do=slow-skip]').hidden;
                 window.requestAnimationFrame = request;
                 held.forEach((draw) => request(draw));
               });
             }).observe(document.querySelector('.story-log'), { childList: true, subtree: true });
             const request = requestAnimationFrame, held = [];
             addEventListener('click', () => { window.requestAnimationFrame = (draw) => held.push(draw); }, { once: true, capture: true });",
        );
        page.click(&format!("[data-node='{other}']"));
        assert!(eventually(30.0, "the story", || page.eval("return window.plays").as_bool()));
        story_of(page, "You started");
        says(page, ".tickets", "push");
        has_items(page, other, "");
        page.click("[data-do=repair]");
        let story = story_of(page, "You repaired the network");
        assert!(story.contains("Your client resent it."), "{story}");
        // Time stands after a cut in a branch, too.
        page.click("[data-do=cut]");
        says(page, ".sentence", "The network is cut.");
        says(page, "[data-do=slow-pause]", "Go on");
        page.click("[data-do=back-to-now]");

        says(page, "[data-do=suggestion]", "Go to the other side");
        page.click("[data-do=suggestion]");
        page.click("[data-do=push]");
        assert!(story_of(page, "You pushed 17 on the large side").ends_with("17 joins the queue on three nodes."));
        has_items(page, other, "17");
        has_items(page, old, "");

        page.click("[data-do=repair]");
        let story = story_of(page, "You repaired the network");
        assert!(story.contains("overwrites 42") && story.contains("Your client resent it."), "{story}");
        assert_eq!(page.text(".tickets"), "");
        has_items(page, old, "17 42");
        assert_eq!(page.pop_all(1), [17, 42]);
    });
}

#[test]
fn the_instant_of_a_cut_has_the_whole_wall_although_a_node_learns_of_it_late() {
    // With these timers, the late node starts no election.
    drive("?view=simple&election_min=2000&election_max=3000&heartbeat=20", |page| {
        first_screen(page);
        page.value_of("create_queue 7");
        page.find("[data-do=pop]:enabled");
        page.eval(
                "await ftqueue.timings();
             const post = Worker.prototype.postMessage, workers = [], held = [];
             // The recorder gets the first message, and then each node in turn.
             const late = document.querySelector('.node.leader').dataset.node % 5 + 1;
             Worker.prototype.postMessage = function (...message) {
               if (!workers.includes(this)) workers.push(this);
               if (this === workers[late]) held.push(message); else post.apply(this, message);
             };
             document.querySelector('[data-do=cut]').click();
             for (const until = performance.now() + 40; performance.now() < until; );
             Worker.prototype.postMessage = post;
             held.forEach((message) => post.apply(workers[late], message));
             // The answer to a roll call has only a time.
             const answer = (node) => new Promise((done) => node.addEventListener('message', ({ data }) => (data.bytes ?? data).length < 10 && done()));
             await Promise.all(workers.slice(1).map(answer));",
            );
        says(page, ".sentence", "The network is cut.");
        let sides = "[...document.querySelectorAll('.episode [data-at]')].findLast((it) => it.textContent.includes('is cut')).click();
            for (let frame = 0; frame < 3; frame++) await new Promise(requestAnimationFrame);
            return document.querySelector('.pace-state').textContent.includes('earlier')
              && [...document.querySelectorAll('.side-size')].filter((it) => it.checkVisibility()).length;";
        wait_until(20.0, "both sides", || page.eval(sides) == 2);
    });
}

#[test]
fn each_side_of_a_cut_pushes_into_its_own_new_queue() {
    drive("?view=simple&nodes=3", |page| {
        first_screen(page);
        set_pace(page, "off");
        page.click("[data-do=cut]");
        says(page, ".side-size.few", "1 of 3");
        page.eval(
            "const [queue, push] = ['[data-do=new-queue]', '[data-do=push]'];
             for (const it of [queue, push, '.you', push, queue, push]) document.querySelector(it).click();",
        );
        says(page, ".queue-items", "19");
        page.click("[data-do=repair]");
        says(page, ".results", "push 3 42");
        assert_eq!([1, 2, 3].map(|qid| page.pop_all(qid)), [[17], [19], [42]]);
    });
}

#[test]
fn a_push_after_new_queue_goes_there_while_the_first_queue_still_waits_for_a_majority() {
    drive("?view=simple&nodes=3", |page| {
        first_screen(page);
        set_pace(page, "off");
        page.eval("await ftqueue.crash(1); await ftqueue.crash(2)");
        page.eval("for (const it of ['push', 'new-queue', 'push']) document.querySelector(`[data-do=${it}]`).click()");
        page.restart(1);
        says(page, ".results", "push 2 17");
        wait_until(30.0, "both pushes", || page.value_of("qsize 1") >= 1);
        assert_eq!([1, 2].map(|qid| page.pop_all(qid)), [[42], [17]]);
    });
}
