//! Asks the future, on Workers that end with the search.

use tests::{Page, drive, eventually};

use crate::time::past;

const SEARCH: &str = "[data-do='search future']";

fn wait_for(page: &Page, selector: &str, text: &str) {
    eventually(60.0, text, || page.text(selector).contains(text).then_some(()));
}

#[test]
fn a_future_is_found_and_opened_and_a_hopeless_search_is_cancelled() {
    drive("?nodes=3", |page| {
        page.leader_within(5.0);
        page.value_of("create_queue 7");
        page.eval(
            "await ftqueue.trace();
             window.searching = new Set();
             window.Worker = class extends Worker {
               constructor(address, options) { super(address, options); searching.add(this); }
               terminate() { super.terminate(); searching.delete(this); }
             };",
        );
        let workers = || page.eval("return searching.size");
        page.click("[aria-controls=future]");
        page.click(SEARCH);
        wait_for(page, "#future", "Found, with");
        assert_eq!(workers(), 0);
        page.click("[data-do='open future']");
        eventually(20.0, "the branch", || (!past(page).is_null()).then_some(()));
        page.click(SEARCH);
        wait_for(page, "#future", "True already");

        page.type_into("#future input", " happily");
        page.click(SEARCH);
        wait_for(page, "#future-refusal", "“happily”");

        page.click("#future option[value='a guarantee is violated']");
        page.click("#future option[value='30']");
        page.click(SEARCH);
        wait_for(page, "#future", "futures tried");
        assert_ne!(workers(), 0);
        page.click(SEARCH);
        wait_for(page, ".future-asked", "Cancelled after");
        assert_eq!(workers(), 0);

        page.click(".future-asked button:last-of-type");
        wait_for(page, "#future", "Open as a branch");
    });
}
