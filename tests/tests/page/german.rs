//! The page in German.

use serde_json::json;
use tests::{Page, Site, drive, drive_site, wait_until};

use crate::opening::recorder_is_there;
use crate::rules::unfold;
use crate::time::{presses, says};

const ESCAPE: &str = "\u{e00c}";

/// Waits for a text. Then checks that the page has no text that the catalogue lacks, and no common English word
/// outside of quotations.
#[track_caller]
fn shows(page: &Page, selector: &str, text: &str) {
    page.shows_within(20.0, selector, text);
    let english = page.eval(
        r"const marked = [...document.querySelectorAll('[data-untranslated]')].map((element) => element.dataset.untranslated);
          const names = [...document.querySelectorAll('[title], [aria-label]')].map((element) => `${element.title} ${element.ariaLabel}`);
          const texts = [...document.body.innerText.split('\n'), ...names];
          return [...marked, ...texts.filter((text) => /\b(the|node|of|is|and)\b/i.test(text.replace(/„.*?“/g, '')))];",
    );
    assert_eq!(english, json!([]));
}

#[test]
fn a_visit_in_german_meets_no_english_text() {
    drive("?nodes=3&lang=de", |page| {
        let first = page.leader_within(20.0);
        recorder_is_there(page);
        page.value_of("create_queue 7");
        page.type_into("[aria-label=Befehl]", "push 1 42\u{e007}leader\u{e007}");
        shows(page, ".results", "es gibt keine Operation \"leader\"");
        assert!(page.submit("pop 9").text.starts_with("no queue has"), "scripts get English");

        page.crash(first);
        let leader = page.other_leader_within(20.0, first);
        shows(page, "header", "2 von 3 Knoten");
        page.click_named(&format!("Karte von Knoten {leader}"));
        shows(page, ".side", "stimmte für sich selbst");

        says(page, "search", "Stimmen gewählt");
        shows(page, "main", "Wurde Leader von Term");
        says(page, "note", "no leader");
        shows(page, ".notes", "s: no leader");
        presses(page, "now");

        unfold(page, "copies_needed");
        page.type_into("#rule-field", " + votes");
        shows(page, "#rule-mistake", "Meintest du „voters“?");
        page.click("[data-do=close-rules]");

        page.click_named("Hilfe");
        shows(page, "#help-dialog", "Was du siehst");
        page.press(ESCAPE);
        page.click(".gear");
        shows(page, "#settings-dialog", "Kürzester Wahl-Timeout");
        page.click("#language [value=en]");
        page.click("#apply-language");
        wait_until(20.0, "the page in English", || {
            let state =
                page.try_eval("return [document.documentElement.lang, localStorage['ftqueue-lang'], location.search]");
            state == Ok(json!(["en", "en", "?nodes=3&view=workbench"]))
        });
    });
}

#[test]
fn the_simple_layout_in_german_meets_no_english_text() {
    drive("?view=simple&lang=de", |page| {
        // Every suggestion in turn. Switching slow motion off keeps this short.
        crate::slow_motion::set_pace(page, "off");
        // The suggestion can change between a look and a click, so the page notes what was clicked.
        page.eval("addEventListener('click', (event) => { window.clicked = event.target.textContent; }, true)");
        for _ in 0..15 {
            page.click(".stage-foot button.next:not([hidden], [hidden] *)");
            if page.eval("return window.clicked.includes('Regel')") == true {
                crate::dares::waits_with(page, "Du bist am Zug.");
                page.click("[data-do=dare-show]");
                crate::dares::waits_with(page, "fehlt aber in der Warteschlange");
                shows(page, ".guide", "Dieselben Züge mit der Regel");
                page.click(".lesson .close");
            }
            wait_until(20.0, "the next suggestion", || {
                let is_over = "for (let frame = 0; frame < 3; frame++) await new Promise(requestAnimationFrame);
                               return !!document.querySelector('[data-do=suggestion]:not([hidden])')";
                page.eval(is_over) == true
            });
            shows(page, ".story", "Du hast");
        }
    });
}

#[test]
fn without_its_catalogue_the_page_works_in_english() {
    drive_site(&Site::without("no-catalogue", "texts/de/page.txt"), "?nodes=1&lang=de", |page| {
        page.leader_within(20.0);
        page.shows_within(10.0, "body", "so the page is in English");
        assert_eq!(page.eval("return document.documentElement.lang"), "en");
    });
}
