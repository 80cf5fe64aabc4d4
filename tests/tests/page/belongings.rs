//! The page keeps what a person has typed, says what is wrong with an address or its storage, and shows its licences.

use tests::{Page, Site, drive, drive_site, wait_until};
use xtask::engines::Engine;

use crate::learning::says;
use crate::rules::unfold;
use crate::tidying::close_dialog;
use crate::time::{look, now_us};

const COMMAND: &str = "[aria-label=Command]";
const LONGEST_TIMEOUT: &str = "[aria-label=\"Longest election timeout\"]";
const RATE: &str = "[aria-label=\"Operations per second\"]";
const GALLERY_SEARCH: &str = "#gallery input[type=search]";

fn has_value(page: &Page, field: &str, value: &str) {
    let script = format!("return document.querySelector('{field}')?.value ?? ''");
    wait_until(30.0, value, || page.eval(&script) == value);
}

#[test]
fn typed_texts_survive_a_reload_although_the_address_had_an_edit() {
    drive("?nodes=1", |page| {
        page.leader_within(20.0);
        page.type_into(COMMAND, "push 1 4");
        page.reload();
        has_value(page, COMMAND, "push 1 4");

        page.go("?nodes=1&edit=votes_needed=1");
        has_value(page, "#rule-field", "1");
        page.type_into("#rule-field", " +");
        page.reload();
        unfold(page, "votes_needed");
        has_value(page, "#rule-field", "1 +");

        page.go("?nodes=1&edit=copies_needed=2");
        has_value(page, "#rule-field", "2");
        page.click("[data-do=restore-typed]");
        has_value(page, "#rule-field", "1 +");

        page.go("?nodes=1");
        page.type_into("[data-say=search]", "leader");
        page.reload();
        has_value(page, "[data-say=search]", "leader");

        page.click(".top .learn");
        page.type_into(GALLERY_SEARCH, "figure 8");
        page.go("?nodes=1");
        page.click(".top .learn");
        has_value(page, GALLERY_SEARCH, "figure 8");

        page.go("?nodes=1#own-raft");
        page.type_into("#own-raft .pasted", "n1 became leader");
        page.reload();
        has_value(page, "#own-raft .pasted", "n1 became leader");
    });
}

#[test]
fn numbers_without_their_enter_survive_a_reload() {
    let retype = |page: &Page, field: &str, number: &str| {
        page.click(field);
        page.eval(&format!("document.querySelector('{field}').select()"));
        page.type_into(field, number);
        page.reload();
        page.leader_within(20.0);
    };
    drive("?nodes=1", |page| {
        page.leader_within(20.0);
        page.click_text("button", "Settings");
        retype(page, LONGEST_TIMEOUT, "777");
        page.click_text("button", "Settings");
        has_value(page, LONGEST_TIMEOUT, "777");
        close_dialog(page);

        page.click_text("summary", "Load");
        retype(page, RATE, "123");
        has_value(page, RATE, "123");
    });
}

#[test]
fn a_note_without_its_enter_survives_a_reload() {
    drive("?nodes=1", |page| {
        page.leader_within(20.0);
        look(page, now_us(page));
        page.click_text("[role=tab]", "Inside");
        page.type_into("[data-say=note]", "mine");
        page.shows_within(20.0, ".kept", "saved");
        page.reload();
        page.shows_within(20.0, "[aria-label=Runs]", "Earlier visit");
    });
}

#[test]
fn a_mistake_in_the_address_is_named() {
    drive("?nodes=1&verdict=is_up_to_date = true && false", |page| {
        says(page, ".notices", "an & cuts it short");
        assert_eq!(page.eval("return document.querySelector('.rule-row[data-changed]')"), serde_json::Value::Null);
        page.go("?nodes=1&lang=de&edit=copies_needed = voters / 2 + 2");
        says(page, ".notices", "+ als %2B");
        page.go("?nodes=1&lang=en&learn=nosuch");
        page.shows_within(30.0, "#gallery .notice", "There is no lesson “nosuch”");
        page.click("#gallery .notice [aria-label=Dismiss]");
        page.go("?nodes=1#loss=10");
        says(page, ".notices", "loss: settings belong after the ? and before the #.");
    });
}

#[test]
fn a_reload_says_that_the_storage_was_deleted_unless_the_person_has_started_over() {
    const DELETED: &str = "The storage of this cluster was deleted";
    let knows_its_logs = |page: &Page| {
        let script = "return Object.entries(sessionStorage).some(([key, value]) => key.endsWith('logs-in') && value)";
        wait_until(30.0, "a look at the files", || page.eval(script) == true);
    };
    drive("?nodes=1", |page| {
        knows_its_logs(page);
        page.click(".top .gear");
        page.click("[data-do=start-over-now]");
        page.eval("window.isOld = true");
        page.click_text("#start-over-dialog button", "Start over");
        wait_until(30.0, "the next page", || {
            page.try_eval("return !window.isOld && !!window.ftqueue") == Ok(true.into())
        });
        assert!(!page.text(".notices").contains(DELETED));

        knows_its_logs(page);
        // Only Chromium's driver can clear the data of a site.
        if Engine::of_environment() == Engine::Chromium {
            page.eval("window.kept = { ...sessionStorage }");
            page.clear_site_data();
            page.eval("Object.assign(sessionStorage, kept)");
            page.reload();
            says(page, ".notices", DELETED);
        }
    });
}

#[test]
fn the_licences_are_shown_as_text_or_called_missing() {
    const NOTICES: &str = "licenses/THIRD-PARTY-LICENSES.txt";
    let site = Site::with_files("licences", &[(NOTICES, "<b>Copyright</b> somebody")]);
    drive_site(&site, "?nodes=1", |page| {
        page.click(".top .gear");
        page.eval("window.online = fetch; window.fetch = () => Promise.reject(new TypeError('offline'))");
        page.click("[data-do=licences]");
        says(page, "#licences-dialog", "could not be loaded");
        page.click_text("#licences-dialog button", "Close");
        page.eval("window.fetch = online");
        page.click("[data-do=licences]");
        says(page, "#licences-dialog pre", "<b>Copyright</b> somebody");
    });
}
