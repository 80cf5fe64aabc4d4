//! The tab with the rules of the paper, and the card's account of an election.

use tests::{Page, drive, eventually};

use crate::time::past;

/// Keys, as WebDriver names them.
const ENTER: &str = "\u{e007}";
const LEFT: &str = "\u{e012}";

#[test]
fn the_paper_leads_to_instants_and_to_the_code() {
    drive("?nodes=3", |page| {
        lines_of_the_paper_light_up_and_lead_to_their_instants(page);
    });
}

fn lines_of_the_paper_light_up_and_lead_to_their_instants(page: &Page) {
    let says = |selector: &str, part: &str| {
        let script = format!("return document.querySelector({selector:?})?.textContent ?? ''");
        eventually(30.0, part, || page.eval(&script).as_str()?.contains(part).then_some(()));
    };
    let first = page.leader_within(20.0);
    page.crash(first);
    page.other_leader_within(20.0, first);
    page.click("[aria-controls=inside]");
    says(".losers", &format!("Node {first} had crashed."));
    page.click("[aria-controls=paper]");
    says("[data-line=leader-heartbeat][data-lit=now] b", "Node");

    // The budget of the first screen leaves the code out.
    let has_code =
        "return performance.getEntriesByType('resource').some(({ name }) => name.endsWith('paper-code.txt'))";
    assert_eq!(page.eval(has_code), false);
    page.click("[data-line=candidate-win]");
    says(".paper-stepper b", "1 of ");
    let shown = past(page);
    let leader = shown["nodes"]
        .as_array()
        .unwrap()
        .iter()
        .position(|node| node["role"] == "leader");
    says("[data-line=candidate-win] b", &format!("Node {}", leader.unwrap() + 1));
    page.press(ENTER);
    says(".paper-stepper b", "2 of ");
    assert!(past(page)["at_us"].as_u64() > shown["at_us"].as_u64());
    page.press(LEFT);
    says(".paper-stepper b", "1 of ");
    assert_eq!(past(page)["at_us"], shown["at_us"]);

    says("[data-do=show-code]", "count_vote");
    assert_eq!(page.eval(has_code), true);
    page.click("[data-do=show-code]");
    says("#code-dialog[open] h2", "With the votes of a majority");
    says("#code-dialog .marked:not(.comment)", "if tally.is_enough()");
    says("#code-dialog pre:last-child", "fn votes_needed");
    page.click("#code-dialog .dialog-buttons button");

    page.click("[data-line=snapshot-save]");
    says("[data-do=show-code]", "install");
    says(".paper-stepper", "Not used in this run. Try this:Crash a follower");
    page.type_into("[aria-controls=paper]", LEFT);
    says("[role=tab][aria-selected=true]", "Inside");
}
