//! Checks names, roles and contrasts with axe-core.

use serde_json::Value;
use tests::{Page, drive};

use crate::learning::says;
use crate::opening::recorder_is_there;
use crate::rules::unfold;
use crate::simple_layout::first_screen;
use crate::slow_motion::set_pace;
use crate::time::{look, now_us};

/// Returns the serious problems, each with its first elements.
pub(crate) fn serious(page: &Page, axe: &str) -> Value {
    page.eval(&format!(
        "if (!window.axe) {{ {axe}; }}
         // A sentence that fades in has not reached its colour yet.
         const still = new CSSStyleSheet();
         still.replaceSync('* {{ animation: none !important; transition: none !important; }}');
         document.adoptedStyleSheets = [still];
         const {{ violations }} = await window.axe.run(document, {{ resultTypes: ['violations'] }});
         document.adoptedStyleSheets = [];
         return violations.filter(({{ impact }}) => impact === 'serious' || impact === 'critical')
           .map(({{ id, nodes }}) => [id, ...nodes.slice(0, 3).map(({{ target, failureSummary }}) => `${{target}}: ${{failureSummary}}`)]);"
    ))
}

/// The size 720 × 450 corresponds to a usual window at 200 %.
#[test]
fn nothing_serious_is_found_in_any_mode() {
    let path = std::env::var_os("FTQUEUE_AXE").expect("`cargo xtask test --only browser` installs axe-core");
    let axe = std::fs::read_to_string(path).expect("axe-core can be read");
    for (query, width, height) in
        [("?theme=dark", 1440, 900), ("?theme=light", 1440, 900), ("?theme=light", 380, 800), ("?theme=dark", 720, 450)]
    {
        drive(query, |page| {
            page.resize(width, height);
            page.leader_within(10.0);
            recorder_is_there(page);
            let well = |what: &str| {
                let found = serious(page, &axe);
                assert_eq!(found, Value::Array(Vec::new()), "{what}, {query} at {width}");
            };
            page.value_of("create_queue 7");
            page.value_of("push 1 42");
            page.crash(1);
            well("live");
            look(page, now_us(page) - 300_000);
            page.eval("document.querySelector('[aria-controls=inside]').click()");
            well("in the past");
            page.eval("document.querySelector('[data-node=\"3\"]').click()");
            page.shows_within(10.0, ".mode", "Branch");
            well("in a branch");
            for (opens, dialog) in [("[aria-label=Help]", "help"), (".verdict", "guarantees")] {
                page.eval(&format!("document.querySelector('{opens}').click()"));
                well(dialog);
                page.eval("document.querySelector('dialog[open]').close()");
            }
            page.click_text(".top button", "Settings");
            well("the settings");
            // Once in each theme and layout is enough for Learn: each check takes seconds.
            if ![("?theme=dark", 1440), ("?theme=light", 380)].contains(&(query, width)) {
                return;
            }
            page.eval("document.querySelector('dialog[open]').close(); document.querySelector('.learn').click()");
            says(page, "#gallery", "When the leader fails");
            well("the home of Learn");
            page.click("#gallery [data-do=set-up-logs]");
            says(page, "#logs-dialog", "Can be elected now");
            well("given logs");
            page.eval("document.querySelector('dialog[open]').close()");
            page.type_into("#gallery input[type=search]", "leader fails");
            well("a search");
            page.click("[data-lesson=when-the-leader-fails]");
            says(page, ".lesson", "1 of 5");
            page.click("[data-do=lesson-next]");
            says(page, ".answers", "Node 2");
            well("a question");
            unfold(page, "copies_needed");
            page.type_into("#rule-field", " +");
            says(page, "#rule-mistake", "A value must follow");
            well("the rules");
            page.click(".rule-chips button");
            page.click("[data-do=find-out]");
            says(page, "#story .change-answer", "Unsafe.");
            well("a verdict");
        });
    }
}

#[test]
fn nothing_serious_is_found_in_the_simple_layout() {
    let path = std::env::var_os("FTQUEUE_AXE").expect("`cargo xtask test --only browser` installs axe-core");
    let axe = std::fs::read_to_string(path).expect("axe-core can be read");
    drive("?view=simple", |page| {
        first_screen(page);
        // At full speed, the ending of the story would depend on how soon a busy machine lets the nodes run.
        set_pace(page, "quick");
        page.click("[data-do=push]");
        says(page, "[data-do=suggestion]", "Crash the leader");
        page.click("[data-do=suggestion]");
        says(page, ".story", "Nothing is lost");
        for (theme, width, height) in [("light", 1440, 900), ("dark", 380, 800)] {
            page.resize(width, height);
            page.eval(&format!("document.documentElement.dataset.theme = {theme:?}"));
            page.eval("await new Promise(requestAnimationFrame); await Promise.allSettled(document.getAnimations().map((it) => it.finished))");
            assert_eq!(serious(page, &axe), Value::Array(Vec::new()), "{theme} at {width}");
        }
    });
}
