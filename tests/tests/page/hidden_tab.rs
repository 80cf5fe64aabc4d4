//! Elections while the tab is hidden, and after it is shown again. The headless shell cannot hide a tab.

use tests::{Page, drive, eventually};

use crate::elections::{ELECTION_SECONDS_MAX, kill_leaders};

#[test]
fn a_leader_is_replaced_after_a_crash_but_not_in_a_hidden_tab() {
    drive("", |page| {
        hidden_tab(page);
        kill_leaders(page);
    });
}

/// Browsers slow down hidden pages, but not their Workers, so no node misses a heartbeat. On a busy computer, elections
/// happen anyway, also while the page is visible.
fn hidden_tab(page: &Page) {
    const TRIES_MAX: usize = 4;
    const PAUSE: std::time::Duration = std::time::Duration::from_secs(10);
    page.leader_within(ELECTION_SECONDS_MAX);
    page.eval(
        "window.hidden = 0;
         let since = 0;
         document.addEventListener('visibilitychange', () => {
           if (document.hidden) since = performance.now(); else window.hidden += performance.now() - since;
         });",
    );
    let has_election_while = |time_passes: &dyn Fn()| {
        let before = page.status();
        time_passes();
        let after = page.status();
        assert!(after.now_ms - before.now_ms > 9_000.0, "time went on");
        (after.leader, after.term) != (before.leader, before.term)
            || page.status().nodes.iter().any(|node| node.term != before.term)
    };
    let hidden = || {
        page.eval("window.hidden = 0");
        page.in_another_tab("about:blank", || std::thread::sleep(PAUSE));
        let hidden_ms = eventually(5.0, "the tab is shown again", || {
            page.eval("return window.hidden").as_f64().filter(|&hidden_ms| hidden_ms > 0.0)
        });
        assert!(hidden_ms > 9_000.0, "the tab was hidden for {hidden_ms:.0} ms only");
    };
    let seen = || std::thread::sleep(PAUSE);
    let is_for_being_hidden = (0..TRIES_MAX).all(|_| has_election_while(&hidden) && !has_election_while(&seen));
    assert!(!is_for_being_hidden, "an election each time that the page is hidden, and else none");
}
