//! *Why?*: a click, a key or a long press on a value explains it.

use tests::{Page, drive, eventually, wait_until};
use thirtyfour::Key;

use crate::geometry::until_arranged;
use crate::learning::says;
use crate::simple_layout::{first_screen, flaws};
use crate::time::{past, recorded_leader};

fn key(page: &Page, key: Key) {
    page.press(char::from(key).to_string());
}

/// Waits until a node knows that all entries of its log are committed, and that there are at least so many.
fn knows_all(page: &Page, id: u8, count: u64) -> u64 {
    eventually(20.0, "the commit on the follower", || {
        let node = page.eval(&format!("return (await ftqueue.status()).nodes[{id} - 1]"));
        node["commit_index"].as_u64().filter(|index| *index >= count && node["last_index"] == *index)
    })
}

#[test]
fn a_commit_is_explained_back_to_the_crash_and_each_cause_can_be_visited() {
    drive("?view=simple&speed=1", |page| {
        first_screen(page);
        let old = recorded_leader(page);
        page.click(&format!("[data-node='{old}']"));
        page.other_leader_within(20.0, old);
        let follower = page.follower();
        let last = knows_all(page, follower, 2);

        page.click(&format!("[data-copy='{follower}'] .firm[data-why*='entry {last} ']"));
        says(page, "#inside .commit", "stored, known to the leader");
        page.click("[data-do=why-entry]");
        says(page, ".answer h3", &format!("Why does Node {follower} know that entry {last} is committed?"));
        says(page, ".causes li:first-child", "committed up to");
        says(page, ".causes", "won term");
        assert_eq!(flaws(page), Vec::<String>::new());

        let answer = page.eval(&format!("return await ftqueue.why('entry {last} is committed on node {follower}')"));
        assert!(page.text(".causes li:first-child").contains(answer["answer"].as_str().unwrap()));
        let message = &answer["causes"][0]["message"];
        let flight = message["sent_us"].as_u64().unwrap()..message["arrives_us"].as_u64().unwrap();
        key(page, Key::Down);
        eventually(10.0, "the message in flight", || past(page)["at_us"].as_u64().filter(|at| flight.contains(at)));
        key(page, Key::Left);
        wait_until(10.0, "the previous change", || past(page)["at_us"] == flight.end);
        key(page, Key::Escape);
        wait_until(10.0, "the present", || past(page).is_null());

        page.eval(&format!("document.querySelector(`[data-node='{old}']`).focus()"));
        page.press("y");
        says(page, ".causes", &format!("Node {old} crashed."));
        page.press_while(&format!("[data-node='{follower}']"), || {
            says(page, ".answer h3", &format!("Node {follower}"));
        });
        page.click_text(".answer-further button", "Term");
        says(page, ".answer h3", &format!("Why is Node {follower} in term"));
        page.resize(380, 800);
        says(page, ".causes", &format!("Node {follower}"));
        assert_eq!(page.status().up().count(), 4, "no question has crashed or started a node");
    });
}

#[test]
fn the_slowest_call_is_found_and_its_time_is_divided() {
    drive("?nodes=3", |page| {
        let leader = recorded_leader(page);
        page.submit("create_queue 7");
        let others: Vec<u8> = (1..=3).filter(|id| *id != leader).collect();
        page.crash(others[0]);
        let at_once =
            page.eval(&format!("await ftqueue.crash({leader}); return await ftqueue.why('node {leader} leads')"));
        assert!(at_once.to_string().contains("crashed"), "{at_once}");
        page.eval("window.slow = ftqueue.submit('push 1 42')");
        page.click(".res-line.waiting");
        says(page, ".causes", "1 of 3 is no majority");
        page.click("[data-do=close-answer]");
        page.restart(others[0]);
        let took_ms = page.eval("return (await slow).virtual_ms").as_f64().unwrap();
        page.submit("push 1 7");

        page.click("[data-do=sort-results]");
        let slowest = page.eval("return await ftqueue.why('slowest call')");
        let called = slowest["answer"].as_str().unwrap().split(['“', '”']).nth(1).unwrap();
        // The console shows a call as it was typed. An answer leaves out the number of the first queue.
        says(page, ".empty + .res-line", &called.replace("push", "push 1"));

        page.click_text(".res-line .line", "push 1 42");
        says(page, ".time-parts", "the wait for a leader");
        let sum_ms = page.eval("return [...document.querySelectorAll('.time-parts dd')].reduce((sum, it) => sum + parseFloat(it.innerText), 0)");
        assert!((sum_ms.as_f64().unwrap() - took_ms).abs() < 0.06, "{sum_ms} of {took_ms}");

        page.click(".queue-items i");
        says(page, ".causes", "A client called “push 42”.");
        let refusal = page.try_eval("return await ftqueue.why('the weather')").unwrap_err();
        assert!(refusal.contains("commit index of node 2"), "{refusal}");
    });
}

#[test]
fn an_election_is_stepped_through_in_the_code_and_a_sentence_leads_into_its_message() {
    drive("?view=simple&speed=1", |page| {
        first_screen(page);
        let old = recorded_leader(page);
        let sentence = |words: &str| {
            format!(
                "[...document.querySelectorAll('.episode [data-at]')].findLast((it) => it.textContent.includes('{words}'))"
            )
        };
        page.click("[data-do=push]");
        says(page, ".story-log", "42 joins the queue");
        page.eval(&format!("{}.click()", sentence("has stored it")));
        says(page, ".count.decided", "stored");
        page.click_text(".episode.current .message-button", "AppendEntries");
        says(page, "#inside .card-fields [data-meant]", "prevLogIndex");
        says(page, "#inside .card-checks", "previous entry");
        page.find(".log-rows [data-meant]");
        until_arranged(page);
        assert_eq!(flaws(page), [""; 0]);
        key(page, Key::Escape);
        page.click("[data-do=back-to-now]");
        wait_until(10.0, "the present", || past(page).is_null());

        page.click(&format!("[data-node='{old}']"));
        wait_until(20.0, "the told election", || {
            page.eval(&format!("return !!{}", sentence("votes and becomes leader"))) == true
        });
        page.eval(&format!("{}.click()", sentence("votes and becomes leader")));
        says(page, ".count.decided", "votes: 3");
        page.click(".pace [data-do=why]");
        says(page, ".answer h3", "becomes leader");
        says(page, ".answer .card-code", "tally.is_enough()true");
        until_arranged(page);
        assert_eq!(flaws(page), [""; 0]);
        key(page, Key::Left);
        wait_until(10.0, "the rule of the sentence before", || !page.text(".answer h3").contains("becomes leader"));
        key(page, Key::Escape);
        page.find(".pace [data-do=why]:focus");
    });
}
