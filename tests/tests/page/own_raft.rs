//! The view *Your own Raft*.

use std::path::{Path, PathBuf};

use serde_json::Value;
use test_kit::process::{command, serving};
use tests::{Page, drive, drive_address, wait_until};
use thirtyfour::Key;

use crate::learning::says;
use crate::opening::gives;

pub(crate) const HEADLINE: &str = "#own-raft .first-answer";
const OFFER: &str = "#own-raft .offers button";
const CHOSEN_LINE: &str = "#own-raft .file-lines .chosen";

fn sample(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("../crates/own-raft/readers/tests/samples")
        .join(name)
        .canonicalize()
        .unwrap()
}

pub(crate) fn wait_for_ways_in(page: &Page) {
    wait_until(30.0, "the first screen", || {
        page.eval("return document.documentElement.dataset.viewer ?? ''") == "ready"
    });
}

/// Pastes a text, which a JavaScript expression makes. Firefox ignores the data that a script gives to such an event.
fn paste(page: &Page, expression: &str) {
    page.eval(&format!(
        "const event = new Event('paste', {{ bubbles: true }});
         event.clipboardData = {{ getData: () => {expression} }};
         document.body.dispatchEvent(event);"
    ));
}

fn paste_file(page: &Page, name: &str) {
    paste(page, &Value::from(std::fs::read_to_string(sample(name)).unwrap()).to_string());
}

fn has_no_serious_problem(page: &Page) {
    if let Some(path) = std::env::var_os("FTQUEUE_AXE") {
        let found = crate::accessible::serious(page, &std::fs::read_to_string(path).unwrap());
        assert_eq!(found, Value::Array(Vec::new()));
    }
}

#[test]
fn an_operator_drops_a_folder_reads_why_the_leader_changed_and_sends_a_link() {
    let mut link = String::new();
    drive("?nodes=3&view=simple", |page| {
        wait_for_ways_in(page);
        let fetched = "return performance.getEntriesByType('resource').filter(({ name }) => /viewer(_bg|\\.js|\\.css)/.test(name)).length";
        assert_eq!(page.eval(fetched), 0, "a visitor fetches the viewer only to use it");
        page.drop_files(&[&sample("etcd-json")]);
        says(page, HEADLINE, "n2 leads term 3");
        says(page, HEADLINE, "n3 went down");
        says(page, CHOSEN_LINE, "became leader at term 3");
        page.click("#own-raft .warnings .source");
        says(page, CHOSEN_LINE, "lost TCP streaming connection");
        has_no_serious_problem(page);
        page.type_into("#own-raft .theirs .picture", format!("1{}{}", char::from(Key::Home), char::from(Key::Right)));
        says(page, CHOSEN_LINE, "newRaft");
        assert_eq!(page.status().up().count(), 3, "the typed digit has crashed no node");

        page.click_text("#own-raft .file-tools button", "Share…");
        let shared = || page.eval("return document.querySelector('#own-raft .shared-text').value").to_string();
        for (words, has_unused) in
            [("the used words", false), ("lines of these files", true), ("the used words", false)]
        {
            if page.eval("return document.querySelector('#own-raft .share-all').checked") != has_unused {
                page.click("#own-raft .share-all");
            }
            says(page, "#own-raft .link-line", words);
            assert!(shared().contains("became leader") && shared().contains("raft.go") == has_unused);
        }
        page.click("#own-raft .copy");
        says(page, "#own-raft .link-line", "characters");
        link = page
            .eval("return document.querySelector('#own-raft .link-line > input').value")
            .as_str()
            .unwrap()
            .to_owned();
    });
    drive(&format!("?nodes=1&lang=de&theme=dark#{}", link.split_once('#').unwrap().1), |page| {
        says(page, HEADLINE, "n3 fiel aus");
        page.resize(380, 800);
        has_no_serious_problem(page);
        wait_until(10.0, "a picture that fits", || {
            let fits =
                "const { scrollWidth } = document.querySelector('#own-raft .run'); return scrollWidth <= innerWidth";
            page.eval(fits) == true
        });
        page.click("#own-raft .dismiss");
        wait_until(10.0, "the address", || page.eval("return location.hash") == "");
    });
}

#[test]
fn a_student_pastes_a_red_test_marks_a_line_and_sees_our_run_beside_it() {
    drive("?nodes=1", |page| {
        wait_for_ways_in(page);
        let log = "'000100 INFO S0 T2 <img src=x> rules\\n000200 INFO S1 T2 <img src=x> rules\\n--- FAIL: TestMine (0.1s)\\n'";
        paste(page, log);
        says(page, HEADLINE, "find no line in which a node becomes the leader");
        says(page, "#own-raft .findings", "--- FAIL: TestMine");
        has_no_serious_problem(page);
        page.click(OFFER);
        says(page, HEADLINE, "S0 and S1 are both leaders of term 2");
        says(page, CHOSEN_LINE, "S1 T2");
        page.click("#own-raft .show-patterns");
        page.click("#own-raft .undo");
        says(page, HEADLINE, "Which line does a new leader print?");
        page.type_into(OFFER, char::from(Key::Enter).to_string());
        says(page, HEADLINE, "S0 and S1 are both leaders of term 2");
        assert_eq!(page.eval("return document.activeElement.matches('.first-line')"), true);
        page.click("#own-raft .undo");
        says(page, HEADLINE, "Which line does a new leader print?");
        page.click("#own-raft .samples > :last-child .sample");
        page.eval("document.querySelector('#own-raft .marked-line').setSelectionRange(30, 35)");
        page.click_text("#own-raft .marks button", "becomes leader");
        says(page, HEADLINE, "may be broken");
        has_no_serious_problem(page);
        page.click("#own-raft .guess button");
        says(page, HEADLINE, "S1 breaks the guarantee “Election Safety” at 0.020 s.");
        page.click("#own-raft .undo");
        says(page, HEADLINE, "may be broken");
        page.click("#own-raft .show-patterns");
        page.click("#own-raft .first-answer button");
        page.click("#own-raft .guess button");
        says(page, "#own-raft .is-broken", "<img src=x> rules");
        assert_eq!(page.eval("return document.querySelectorAll('#own-raft img').length"), 0);

        page.click("#own-raft .is-broken > button");
        page.shows_within(120.0, "#own-raft .ours", "leader, term");
        says(page, "#own-raft .ours h4", "“step down for a newer term”");
        says(page, "#own-raft .ours-violation", "breaks the guarantee “Election Safety”");
    });
}

#[test]
fn lessons_go_to_the_page_and_logs_to_the_view() {
    drive("?nodes=1", |page| {
        wait_for_ways_in(page);
        a_dropped_lesson_still_goes_to_the_page(page);
        pasted_logs_add_up_and_a_failed_or_cancelled_reading_loses_nothing(page);
    });
}

fn pasted_logs_add_up_and_a_failed_or_cancelled_reading_loses_nothing(page: &Page) {
    page.click("#files summary");
    page.click("[data-do=share-more]");
    page.click("#files [data-do=own-raft]");
    says(page, "#own-raft .begin", "Drop the logs of your Raft here");
    paste_file(page, "hashicorp/alpha.log");
    says(page, HEADLINE, "do not show who leads after");
    says(page, "#own-raft .findings", "was unreachable for");
    paste_file(page, "hashicorp/beta.log");
    says(page, HEADLINE, "leads term 8");
    says(page, HEADLINE, "no longer heard a majority");

    paste(page, r#"'{"version":9,"node":"a","kind":"start"}\n\n.'"#);
    says(page, "#own-raft .state-line", "needs a later FTQueue");
    // The reading cannot end before the click: this Worker gets no files.
    page.eval("const post = Worker.prototype.postMessage; Worker.prototype.postMessage = function (message, ...rest) { if (!Array.isArray(message)) post.call(this, message, ...rest); }");
    paste(page, "'raft: 1 became leader at term 9\\n'.repeat(2)");
    says(page, "#own-raft .state-line", "Reading the files");
    page.click_text("#own-raft .state-line button", "Cancel");
    page.click("#own-raft .warnings .source");
    says(page, CHOSEN_LINE, "heartbeat timeout reached");
}

fn a_dropped_lesson_still_goes_to_the_page(page: &Page) {
    crate::opening::recorder_is_there(page);
    gives(page, "mine.txt", b"title: My dropped lesson\nstep: One\nsay: Hello", true);
    says(page, "#page", "My dropped lesson");
    assert_eq!(page.eval("return document.querySelector('#own-raft')"), Value::Null);
    page.click(".lesson .close");
}

#[test]
fn ftq_check_opens_the_files_on_the_page() {
    let variable = |name| std::env::var_os(name).expect("`cargo xtask test` sets it");
    let mut check = command(variable("FTQUEUE_FTQ"));
    check
        .arg("check")
        .arg(sample("course"))
        .args(["--open", "--no-browser", "--port", "0", "--site"])
        .arg(variable("FTQUEUE_SITE"));
    let (mut check, address) = serving(&mut check);
    drive_address(&address, |page| says(page, HEADLINE, "Leader Append-Only"));
    assert_eq!(check.stop("TERM"), Some(1));
}
