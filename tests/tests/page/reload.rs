//! Branches are restored after a reload.

use tests::{drive, eventually, wait_until};

use crate::time::{look, now_us, past, presses};

#[test]
fn a_branch_is_here_after_a_reload_with_the_run_that_it_leaves() {
    drive("?nodes=3", |page| {
        page.leader_within(5.0);
        page.value_of("create_queue 7");
        look(page, now_us(page));
        page.choose(1, "Crash");
        let runs = || page.text("[aria-label=Runs]");
        wait_until(10.0, "a branch", || runs().contains("Branch 1"));
        let shown = page.branch_within(10.0);
        assert_eq!(shown["nodes"][0]["up"], false, "the node was crashed in the branch: {shown}");
        page.shows_within(20.0, ".kept", "branches saved");
        page.reload();
        page.leader_within(10.0);
        let listed = eventually(20.0, "the branch of the visit before", || {
            Some(runs()).filter(|runs| runs.contains("Branch 1"))
        });
        assert!(listed.contains("Earlier visit"), "{listed}");
        let place = page.eval(
            "return [...document.querySelectorAll('[aria-label=Runs] button')].find(run => run.textContent.includes('Branch 1')).dataset.do",
        );
        presses(page, place.as_str().unwrap());
        let again = eventually(10.0, "its instant", || Some(past(page)).filter(|past| !past.is_null()));
        assert_eq!(again["nodes"][0]["up"], shown["nodes"][0]["up"], "{again}");
        look(page, shown["at_us"].as_u64().unwrap_or_default());
        assert_eq!(past(page)["hash"], shown["hash"]);
    });
}
