//! Writes a lesson, and opens its link in a fresh profile.

use tests::{Page, drive, eventually, wait_until};

use crate::learning::path_is_whole;
use crate::opening::recorder_is_there;
use crate::time::{look, now_us};

fn wait_for(page: &Page, selector: &str, text: &str) {
    let script = format!("return document.querySelector({selector:?})?.innerText.includes({text:?}) ?? false");
    wait_until(30.0, text, || page.eval(&script) == true);
}

#[test]
fn a_written_lesson_survives_a_reload_and_its_link_is_answered_elsewhere() {
    let (mut hash, mut crashed) = (String::new(), 0);
    drive("?nodes=3", |page| {
        crashed = page.leader_within(5.0);
        page.crash(crashed);
        page.other_leader_within(10.0, crashed);
        // This waits until the crash is recorded.
        recorder_is_there(page);
        look(page, now_us(page));
        page.click("#files summary");
        page.click("[data-do=share-more]");
        page.click("#files [data-do=add-step]");
        wait_for(page, ".editor", "Step at");
        page.click("[data-do=step-save]");
        wait_for(page, ".editor", "Give the step a title");
        page.type_into("[name=step-title]", "A crash");
        page.type_into("[name=caption]", "<b>{one}</b>\nstep: two");
        page.click("[name=asks-for] [value='2']");
        page.type_into("[name=question]", "Who will be down?");
        page.click("[name=right-nodes] [value='the crashed nodes']");
        page.click("[data-do=step-save]");
        wait_for(page, ".draft-steps", "A crash");

        page.reload();
        wait_for(page, ".draft-steps", "A crash");
        // Like Safari, this clipboard can be written only during a click.
        page.eval(
            "navigator.clipboard.writeText = () => Promise.reject(new Error('too late'));
             navigator.clipboard.write = async ([item]) => {
               if (window.event?.type !== 'click') throw new Error('too late');
               window.copied = new URL(await (await item.getType('text/plain')).text()).hash;
             };",
        );
        page.click("[data-do=draft-link]");
        hash = eventually(30.0, "the link", || page.eval("return window.copied ?? null").as_str().map(str::to_owned));
    });
    drive(&hash, |page| {
        wait_for(page, ".lesson", "Who will be down?");
        page.click_text(".answers button", &format!("Node {crashed}"));
        wait_for(page, ".answers .right", &format!("Node {crashed}"));
        page.reload();
        wait_for(page, ".lesson", "<b>{one}</b>");
        wait_for(page, ".lesson", "step: two");
        page.click(".lesson .close");
        wait_until(30.0, "an address without the lesson", || page.eval("return location.hash") == "");
    });
}

/// Opens the form of a step at the latest instant, and types its title.
fn begin_step(page: &Page, title: &str) {
    look(page, now_us(page));
    page.click(".editor [data-do=add-step]");
    page.type_into("[name=step-title]", title);
}

#[test]
fn a_draft_survives_a_second_tab_a_reload_and_new_lesson() {
    drive("?nodes=3&learn=", |page| {
        path_is_whole(page);
        page.click("[data-do=write-lesson]");
        recorder_is_there(page);
        let first = page.tab();
        let second = page.open_tab(&format!("{}?nodes=3&learn=", page.address()));
        page.wait();
        path_is_whole(page);
        page.click("[data-do=write-lesson]");
        page.look_at(&first);
        begin_step(page, "One");
        page.click("[data-do=step-save]");
        wait_for(page, ".draft-steps", "One");
        page.look_at(&second);
        page.type_into("[name=lesson-title]", "x");
        page.close_tab(&first);
        page.reload();
        wait_for(page, ".draft-steps", "One");

        page.click("[data-do=draft-new]");
        page.reload();
        wait_for(page, ".draft-steps", "One");
        page.click("[data-do=draft-new]");
        page.click("[data-do=draft-delete]");

        recorder_is_there(page);
        begin_step(page, "Two");
        eventually(20.0, "the stored run of the step", || {
            let stored = page.eval("return localStorage['ftqueue-draft']");
            // Only a run has so many letters in a row.
            let mut words = stored.as_str()?.split(|sign: char| !sign.is_ascii_graphic());
            words.any(|word| word.len() > 200).then_some(())
        });
        page.reload();
        page.click("[data-do=step-save]");
        wait_for(page, ".draft-steps", "Two");
    });
}
