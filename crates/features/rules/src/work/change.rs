//! Finds the verdict on a change of Raft, and puts it into the page's terms.

use edits::{Cost, Effort, Finding, Searched, Stall, Verdict, Way};
use page_protocol::ChangeOfRaft;

use super::without_rule::verdict_without;
use crate::messages::{
    ChangeCost, ChangeVerdict, FoundRun, SearchedRuns, SearchedStates, VerdictKind, VerdictProgress, VerdictReport,
};

/// Returns the verdict, or `None` if `goes_on` has stopped the work.
///
/// `goes_on` gets [`VerdictReport::Judging`] many times a second, and [`VerdictReport::Stalled`] once, as soon as a
/// stall is known.
pub fn judge_change(change: &ChangeOfRaft, mut goes_on: impl FnMut(VerdictReport) -> bool) -> Option<ChangeVerdict> {
    let mut has_told_stall = false;
    let report = |effort: Effort<'_>| {
        let news = effort.stall.filter(|_| !std::mem::replace(&mut has_told_stall, true));
        let progress = VerdictProgress { doing: doing(effort.way).to_owned(), percent: (effort.done * 100.0) as u8 };
        news.is_none_or(|stall| goes_on(VerdictReport::Stalled(stuck(stall))))
            && goes_on(VerdictReport::Judging(progress))
    };
    let verdict = match change {
        ChangeOfRaft::Edits(edits) => edits::judge(edits, report),
        ChangeOfRaft::Without(rule) => verdict_without(*rule, report),
    };
    Some(match verdict? {
        Verdict::Unsafe(finding) => answer(VerdictKind::Unsafe, Some(&finding)),
        Verdict::Stuck(stall, searched) => ChangeVerdict { searched: Some(runs_of(&searched)), ..stuck(&stall) },
        Verdict::NothingFound(searched) => ChangeVerdict {
            searched: Some(runs_of(&searched)),
            ..answer(VerdictKind::NothingFound, searched.wrong_step.as_ref())
        },
    })
}

fn doing(way: Way) -> &'static str {
    match way {
        Way::States => "Trying every order of messages and timeouts",
        Way::Situations => "Trying ordinary trouble",
        Way::Plays => "Letting an opponent choose the leaders",
        Way::Seeds => "Trying random faults",
    }
}

fn answer(kind: VerdictKind, finding: Option<&Finding>) -> ChangeVerdict {
    let saved = |Finding { scenario, .. }: &Finding| {
        let file = sim::file::write(scenario).ok()?;
        let nodes = scenario.settings.nodes;
        Some(FoundRun { nodes, file })
    };
    ChangeVerdict { kind, run: finding.and_then(saved), condition: None, searched: None }
}

fn stuck(stall: &Stall) -> ChangeVerdict {
    ChangeVerdict { condition: Some(stall.condition.to_string()), ..answer(VerdictKind::Stuck, Some(&stall.finding)) }
}

fn runs_of(searched: &Searched) -> SearchedRuns {
    let states = |search: &edits::SearchedStates| {
        let bounds = &search.bounds;
        SearchedStates {
            from: search.from.to_string(),
            bounds: [bounds.terms, bounds.commands, bounds.crashes, bounds.messages],
            states: search.states as u32,
            steps: search.steps,
        }
    };
    let cost = |&(condition, changed, raft): &(&str, Cost, Cost)| ChangeCost {
        condition: condition.to_owned(),
        wait_ms: [changed, raft].map(|cost| cost.wait_ms().round() as u32),
        messages: [changed, raft].map(|cost| cost.messages_a_run() as u32),
    };
    SearchedRuns {
        states: searched.states.iter().map(states).collect(),
        plays: searched.plans as u32,
        seeds: searched.seeds as u32,
        costs: searched.costs.iter().map(cost).collect(),
    }
}
