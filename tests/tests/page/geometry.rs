//! No text and no pill covers a text, a pill or a node, at any sentence of the twelve lessons, a tie, a dare or a verdict.

use std::collections::BTreeSet;

use tests::{Page, drive, wait_until};

use crate::fitting::is_whole;
use crate::simple_layout::flaws;
use crate::slow_motion::set_pace;

/// Opens a lesson whose steps jump to their instants.
pub(crate) fn open_lesson(page: &Page, query: &str) {
    page.reduce_motion();
    page.go(&format!("?nodes=1&{query}"));
    step_stands(page);
}

fn step_stands(page: &Page) {
    wait_until(30.0, "the instant of the step", || {
        has(page, ".sentence[data-prompt], .lesson .goal, [data-needs~=dare] .lesson .asked")
    });
}

fn has(page: &Page, selector: &str) -> bool {
    page.eval(&format!("return !!document.querySelector({selector:?})")) == true
}

/// Shows the answer to the open question, or the next step.
pub(crate) fn next(page: &Page) {
    let texts = || [".lesson-head", ".lesson-body"].map(|part| page.text(part));
    let before = texts();
    crate::time::presses(page, "lesson-next");
    wait_until(30.0, "the next text", || texts() != before);
    step_stands(page);
}

/// Returns each sentence of the shown run up to its step, after its instant.
pub(crate) fn sentences(page: &Page) -> Vec<String> {
    let all = page.eval(
        "return [...document.querySelectorAll('.episode [data-at]')].map((it) => `${it.dataset.at} ${it.textContent}`)",
    );
    serde_json::from_value(all).unwrap()
}

/// Shows the instant of one of these sentences.
pub(crate) fn go_to_sentence(page: &Page, position: usize) {
    page.eval(&format!(
        "const sentence = document.querySelectorAll('.episode [data-at]')[{position}];
         sentence.click();
         const isShown = ({{ at_us, end_us }}) => at_us === Math.min(sentence.dataset.at, end_us);
         while (!isShown(await ftqueue.past()) || !sentence.closest('.shown')) await new Promise(requestAnimationFrame);"
    ));
}

/// Notes where the ring paints the word of each pill, with the pill's size around it.
const WATCH_PILLS: &str = "
    const context = document.querySelector('.ring-stage canvas').getContext('2d');
    const { clearRect, fillText } = context;
    window.pills = [];
    context.clearRect = (...area) => { pills = []; clearRect.apply(context, area); };
    context.fillText = (word, x, y) => {
        const size = parseFloat(context.font.match(/[\\d.]+px/)), half = context.measureText(word).width / 2 + size * 0.7;
        pills.push({ word, x: x - half, y: y - size * 1.3, width: 2 * half, height: size * 1.9 });
        fillText.call(context, word, x, y);
    };";

/// Waits until no frame is due and nothing glides. Things make way for each other over a few frames, and once more after a glide.
pub(crate) fn until_arranged(page: &Page) {
    page.eval(
        "const isStill = () => document.querySelector('[data-still]');
         const glides = () => document.getAnimations().some((it) => it instanceof CSSTransition);
         for (let calm = 0; calm < 6 || !isStill(); calm = glides() ? 0 : calm + 1) await new Promise(requestAnimationFrame);",
    );
}

/// Returns the number of pills, and what they cover.
fn covered_by_pills(page: &Page) -> (usize, Vec<String>) {
    let found = page.eval(
        "for (let frame = 0; frame < 3; frame++) await new Promise(requestAnimationFrame);
         const ring = document.querySelector('.ring-stage'), stage = ring.getBoundingClientRect();
         const own = pills.map((it) => [it.word, new DOMRect(stage.x + it.x, stage.y + it.y, it.width, it.height)]);
         const others = [...ring.querySelectorAll('.node, .node-term, .node-caption, .node-tags, .side-size, .you, .tickets li, .count')]
             .filter((it) => it.checkVisibility({ visibilityProperty: true, opacityProperty: true }))
             .map((it) => [`${it.className} ${it.innerText}`, it.getBoundingClientRect()]);
         const touch = (a, b) => a !== b && Math.min(a.right, b.right) - Math.max(a.left, b.left) > 1 && Math.min(a.bottom, b.bottom) - Math.max(a.top, b.top) > 1;
         return [own.length, own.flatMap(([word, a]) => [...own, ...others].filter(([, b]) => touch(a, b)).map(([name]) => `${word} covers ${name}`))];",
    );
    serde_json::from_value(found).unwrap()
}

fn lessons() -> Vec<String> {
    let files = std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../www/texts/en/lessons")).unwrap();
    let files = BTreeSet::from_iter(files.map(|file| file.unwrap().file_name().into_string().unwrap()));
    files
        .iter()
        .filter_map(|file| Some(file.strip_prefix('1')?.split_once('-')?.1.strip_suffix(".txt")?.to_owned()))
        .collect()
}

fn nothing_overlaps(width: u32, height: u32) {
    assert_eq!(lessons().len(), 12);
    let (mut found, mut pills) = (Vec::new(), 0);
    drive("?nodes=1", |page| {
        page.resize(width, height);
        for lesson in lessons() {
            open_lesson(page, &format!("view=simple&learn={lesson}"));
            let mut seen = BTreeSet::new();
            page.eval(WATCH_PILLS);
            let mut look = |place: &str| {
                until_arranged(page);
                let (of_texts, (count, of_pills)) = (flaws(page), covered_by_pills(page));
                pills += count;
                found.extend(of_texts.iter().chain(&of_pills).map(|flaw| format!("{lesson}, {place}: {flaw}")));
            };
            loop {
                look(&page.text("#step-title"));
                for (position, sentence) in sentences(page).iter().enumerate() {
                    if !has(page, ".lesson .goal") && seen.insert(sentence.clone()) {
                        go_to_sentence(page, position);
                        look(sentence);
                    }
                }
                if has(page, "[data-do=lesson-next].leaves") {
                    break;
                }
                next(page);
            }
            assert!(seen.len() > 3, "{lesson} tells only {seen:?}");
        }
    });
    assert!(found.is_empty(), "{found:#?}");
    assert!(pills > 100, "only {pills} pills were painted");
}

#[test]
fn in_a_wide_window() {
    nothing_overlaps(1440, 900);
}

#[test]
fn in_a_narrow_window() {
    nothing_overlaps(390, 844);
}

/// Looks at each sentence of the shown run. The nodes, the sentence and each log must be in view.
fn flaws_of_each_sentence(page: &Page, what: &str) -> Vec<String> {
    page.eval(WATCH_PILLS);
    let (all, mut found) = (sentences(page), Vec::new());
    assert!(all.len() > 3, "{what} tells only {all:?}");
    for (position, sentence) in all.iter().enumerate() {
        go_to_sentence(page, position);
        until_arranged(page);
        let (of_texts, (count, of_pills)) = (flaws(page), covered_by_pills(page));
        assert!(count <= 3, "{what}, {sentence}: {count} pills");
        assert!(page.names(".count:not(.minor)").len() <= 1, "{what}, {sentence}");
        found.extend(of_texts.iter().chain(&of_pills).map(|flaw| format!("{what}, {sentence}: {flaw}")));
        page.eval("scrollTo(0, 0)");
        is_whole(page, ".node, .sentence, .side .log-rows b");
    }
    found
}

#[test]
fn in_a_tie_a_dare_and_a_verdict() {
    let mut found = Vec::new();
    drive("?view=simple&nodes=1", |page| {
        set_pace(page, "off");
        for (width, height) in [(1440, 900), (1366, 650), (390, 844)] {
            page.resize(width, height);
            open_lesson(page, "view=simple&learn=split-vote");
            while !has(page, "[data-do=lesson-next].leaves") {
                next(page);
            }
            found.extend(flaws_of_each_sentence(page, &format!("a tie, {width} px")));

            page.eval("localStorage.removeItem('ftqueue-lesson-half-is-enough')");
            open_lesson(page, "view=simple&learn=half-is-enough");
            for (selector, words) in crate::dares::MOVES {
                page.click(selector);
                crate::dares::waits_with(page, words);
                until_arranged(page);
                found.extend(flaws(page).iter().map(|flaw| format!("{words}, {width} px: {flaw}")));
                is_whole(page, ".guide, .queue-items");
            }
            found.extend(flaws_of_each_sentence(page, &format!("a dare, {width} px")));

            page.go("?view=simple&nodes=1&edit=is_up_to_date+%3D+their_term+%3E%3D+our_term");
            page.click("[data-do=find-out]");
            page.shows_within(120.0, "#story .change-answer", "Unsafe.");
            page.eval("document.querySelector('[data-do=slow-skip]').click()");
            page.shows_within(120.0, ".guide", "And real Raft?");
            found.extend(flaws_of_each_sentence(page, &format!("a verdict, {width} px")));
        }
    });
    assert!(found.is_empty(), "{found:#?}");
}
