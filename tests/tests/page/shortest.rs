//! The search of all states in a Worker: what breaks without a rule, and a goal that is impossible.

use tests::drive;

use crate::learning::says;

#[test]
fn a_rule_opens_its_shortest_or_reduced_run_and_a_goal_is_impossible_within_bounds() {
    drive("?nodes=1", |page| {
        page.leader_within(30.0);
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
        page.click("#future option[value='a term had two leaders']");
        page.click(".future-limits option[value='1']");
        page.click("[data-do='search future']");
        says(page, ".future-result", "Impossible within these bounds");
        says(page, ".future-result .search-bounds", "New terms");
        page.eval("[...document.querySelectorAll('#future button')].find(it => it.textContent == 'Cancel')?.click()");
        assert_eq!(workers(), 0);

        page.click("[data-do=rules]");
        page.click("[data-breaks=only_acceptance_confirms]");
        says(page, ".rules-list", "Reducing a random run");
        page.click("[data-breaks=only_acceptance_confirms]");
        assert_eq!(workers(), 0);

        page.click("[data-breaks=persist_vote]");
        says(page, ".how-found", "This is the shortest run");
        says(page, ".verdicts", "Recovered Whole");
        page.click("[data-do=rules]");
        page.click("[data-breaks=keep_last_voter]");
        says(page, ".how-found", "This is a reduced run");
        says(page, ".verdicts", "Elects in Time");
        assert_eq!(workers(), 0);
    });
}
