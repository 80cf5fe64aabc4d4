//! A line of Raft that a visitor edits in the sheet *Rules*. Native tests judge the verdicts, and the words about their runs.

use std::time::Instant;

use tests::{Page, drive, eventually, figure, wait_until};

use crate::dares::waits_with;
use crate::fitting::is_whole;
use crate::learning::says;
use crate::rules::unfold;
use crate::simple_layout::first_screen;
use crate::slow_motion::set_pace;
use crate::time::past;
use crate::what_if::copied;

/// Keys, as WebDriver names them.
const ENTER: &str = "\u{e007}";
const ESCAPE: &str = "\u{e00c}";

const ANSWER: &str = "#story .change-answer";

/// Replaces the text of the unfolded line.
fn retype(page: &Page, text: &str) {
    page.click("#rule-field");
    page.eval("document.querySelector('#rule-field').select()");
    page.press(text);
}

#[test]
fn a_typed_line_gets_its_verdict_its_run_and_a_link() {
    drive("?view=simple&nodes=3", |page| {
        page.resize(1440, 900);
        first_screen(page);
        unfold(page, "is_up_to_date");
        retype(page, "their_term >= our_trem");
        says(page, "#rule-mistake", "Did you mean “our_term”?");
        assert_eq!(page.text("#rule-mistake mark"), "our_trem");
        retype(page, "their_term >= ");
        page.click_text(".rule-names button", "our_term");
        says(page, "[data-rule=is_up_to_date] .rule-was", "Raft has:");
        page.click_text(".rule-buttons button", "Unsafe");
        page.type_into("#rule-field", ENTER);

        page.shows_within(120.0, ANSWER, "Unsafe. You expected that.");
        assert_eq!(page.text(".change-code"), "is_up_to_date = their_term >= our_term");
        says(page, ".top > .ablated", "edited");
        says(page, ".story", "Raft would say no.");
        page.shows_within(120.0, ".guide", "And real Raft?");
        page.click(".guide [data-do=same-moves]");
        page.find("#side-by-side[open]");
        page.click("[data-do=pair-close]");
        page.click("[data-do=share-change]");
        let link = copied(page);

        page.go(&format!("?view=simple&nodes=1{link}"));
        says(page, "#story .change-code", "their_term >= our_term");
        page.click(".change-actions [data-do=change-again]");
        wait_until(30.0, "the edit in its field", || {
            page.eval("return document.querySelector('#rule-field')?.value") == "their_term >= our_term"
        });
        page.type_into("#rule-field", ESCAPE);
        set_pace(page, "off");
        page.click(".change-actions [data-do=try-change]");
        waits_with(page, "Your move.");
    });
}

#[test]
fn a_phone_reaches_a_stall_by_taps_and_has_the_answer_in_view() {
    drive("?view=simple&nodes=3", |page| {
        page.become_phone();
        page.recorder_within(30.0);
        for selector in [
            ".top [data-do=rules]",
            "[data-rule=copies_needed] > button",
            ".rule-chips button:last-child",
            "[data-do=find-out]",
        ] {
            page.tap(selector);
        }
        page.shows_within(120.0, ANSWER, "Stuck.");
        says(page, "#story .change-verdict", "when one node is down");
        is_whole(page, ANSWER);
        is_whole(page, ".sentence");
        page.tap("#story [data-do=stop-verdict]");
        wait_until(30.0, "the end of the search", || page.text("#story progress").is_empty());
    });
}

#[test]
fn a_line_of_why_opens_in_the_sheet_and_leads_to_its_uses() {
    drive("?nodes=3", |page| {
        let first = page.leader_within(20.0);
        page.crash(first);
        page.other_leader_within(20.0, first);
        page.click("[aria-controls=inside]");
        says(page, ".losers", &format!("Node {first} had crashed."));

        unfold(page, "votes_needed");
        says(page, ".rule-uses", "Uses in this run");
        page.click("[aria-label='Next use']");
        says(page, ".rule-uses", "Use 1 of ");
        let shown = eventually(30.0, "its instant", || past(page)["at_us"].as_u64());
        page.press(ENTER);
        says(page, ".rule-uses", "Use 2 of ");
        assert!(past(page)["at_us"].as_u64() > Some(shown));
        page.click("[data-rule=votes_needed] > button");
        page.press(ESCAPE);

        let win = "const all = [...document.querySelectorAll('.story [data-at]')];
            return all.findLast((it) => it.innerText.includes('votes and becomes leader'))?.innerText";
        let win = eventually(30.0, "the win", || page.eval(win).as_str().map(str::to_owned));
        page.click_text(".story [data-at]", &win);
        page.click("[data-do=why]");
        page.click(".answer [data-do=change-line]");
        page.find("#rules:not([hidden]) [data-rule=votes_needed] > [aria-expanded=true]");
    });
}

#[test]
#[ignore = "a measurement of the time until a changed line has its answer"]
fn time_to_a_verdict() {
    for (name, answer, edits) in [
        ("one_copy", "Unsafe.", &[("copies_needed", "1")][..]),
        ("terms_only", "Unsafe.", &[("is_up_to_date", "their_term >= our_term")]),
        ("whole_log", "Unsafe.", &[("match_index", "our_index")]),
        (
            "better_log",
            "Stuck.",
            &[("is_up_to_date", "their_term > our_term || their_term == our_term && their_index > our_index")],
        ),
        ("all_copies", "Stuck.", &[("copies_needed", "voters")]),
        ("oldest_term", "Stuck.", &[("may_commit", "oldest_term == our_term")]),
        (
            "flexible",
            "Stuck.",
            &[("copies_needed", "(voters / 2).max(1)"), ("votes_needed", "voters + 1 - (voters / 2).max(1)")],
        ),
        ("one_back", "Nothing found.", &[("retry_index", "refused")]),
    ] {
        drive("?view=simple", |page| {
            first_screen(page);
            page.click(".top [data-do=rules]");
            for (line, body) in edits {
                page.click(&format!("[data-rule={line}] > button"));
                retype(page, body);
            }
            page.eval(
                "let last = performance.now();
                 window.longestGap = 0;
                 const frame = (now) => { longestGap = Math.max(longestGap, now - last); last = now; requestAnimationFrame(frame); };
                 requestAnimationFrame(frame);",
            );
            let began = Instant::now();
            page.press(ENTER);
            page.shows_within(600.0, ".reading", answer);
            let (seconds, gap) = (began.elapsed().as_secs_f64(), page.eval("return Math.round(longestGap)"));
            println!("{name}: {answer} {seconds:.1} s; the longest frame took {gap} ms");
            figure(&format!("verdict_{name}_s"), seconds);
        });
    }
}
