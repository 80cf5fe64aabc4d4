//! The verdicts on switches and edits, and their runs on the page.

use edits::{Finding, Verdict};
use page_protocol::{FromRecorder, Harm};
use raft_core::{Rule, Rules};
use rules::work::verdict_without;
use sim::check::Guarantee;
use sim::{Move, Scenario, file};
use test_kit::page::{Page, notices};

/// The switches that only stop the cluster.
const STUCK: [Rule; 5] = [
    Rule::NoOpOnElection,
    Rule::TransferHasDeadline,
    Rule::CatchUpBeforeVoting,
    Rule::RemovedLeaderStepsDown,
    Rule::KeepLastVoter,
];
/// The switches that only cost time. All others do harm.
const ONLY_WRONG_STEP: [Rule; 4] = [
    // The leader sends entries again that the follower has.
    Rule::MatchIndexNeverFalls,
    // The next append overwrites the kept entries, and their node cannot win with them.
    Rule::DropLogBehindSnapshot,
    // These two let a node depose a working leader, as in Raft without pre-votes.
    Rule::PreVoteKeepsTerm,
    Rule::NoVoteWhileLed,
];

/// Saves a run, checks that the simulator repeats it, and returns what the page finds in the file.
fn on_page(found: &Finding, name: &str) -> page_protocol::Verdict {
    let bytes = file::write(&found.scenario).unwrap();
    let replayed = sim::run(&file::read(&bytes).expect(name), |_| true);
    assert_eq!(replayed.violation.as_ref(), Some(&found.violation), "{name}");
    let mut page = Page::new(3, 0);
    page.open("run", bytes);
    assert_eq!(notices(&page.frame()), [""; 0], "{name}");
    let verdict = page.recording.panel().iter().find_map(|part| match part {
        FromRecorder::Verdict(verdict) => Some(verdict),
        _ => None,
    });
    page_protocol::Verdict::clone(verdict.unwrap())
}

/// Checks that the page finds the simulator's kind of harm, and returns it.
fn harm_on_page(found: &Finding, name: &str) -> Harm {
    let verdict = on_page(found, name);
    let is_that_kind = |harm: &Harm| match found.violation.guarantee {
        Guarantee::ElectionSafety => matches!(harm, Harm::TwoLeaders { .. }),
        Guarantee::StateMachineSafety => matches!(harm, Harm::TwoCommits { .. }),
        _ => !harm.is_conflict() && harm.leader().is_none(),
    };
    let harm = verdict.harms().map(|(_, harm)| harm).find(is_that_kind);
    harm.unwrap_or_else(|| panic!("{name}: {}, but the page finds {:?}", found.violation, verdict.findings))
}

fn with_all_rules(scenario: &Scenario) -> Scenario {
    let mut scenario = scenario.clone();
    scenario.settings.rules = Rules::default();
    for (_, next) in &mut scenario.moves {
        if let Move::TakeOver(rules, _) = next {
            *rules = Rules::default();
        }
    }
    scenario
}

fn check_switch(rule: Rule) {
    let name = rule.name();
    let mut done = 0.0;
    let verdict = verdict_without(rule, |effort| {
        assert!((done..=1.0).contains(&effort.done), "{name}");
        done = effort.done;
        true
    });
    let kinds = (STUCK.contains(&rule), ONLY_WRONG_STEP.contains(&rule));
    let found = match (verdict.unwrap(), kinds) {
        (Verdict::Unsafe(found), (false, false)) => {
            harm_on_page(&found, name);
            found
        }
        (Verdict::Stuck(stall, _), (true, _)) => {
            assert_eq!(on_page(&stall.finding, name).harms().count(), 0, "{name}");
            stall.finding
        }
        (Verdict::NothingFound(searched), (_, true)) => {
            let found = searched.wrong_step.expect(name);
            let shown = on_page(&found, name);
            assert!(!shown.findings.is_empty() && shown.harms().count() == 0, "{name}");
            found
        }
        (other, _) => panic!("{name}: {:?}", other.finding().map(|found| &found.violation)),
    };
    let run = &found.scenario;
    assert_eq!(run.last_rules(), Rules::without(rule));
    assert_eq!(sim::run(&with_all_rules(run), |_| true).violation, None, "{name}");
    let steps = run.moves.chunk_by(|one, other| one.0 == other.0).count();
    let size = (steps, run.faults.len(), run.operations.len());
    assert!(size.0 <= 60 && size.1 <= 8 && size.2 <= 70, "{name}: {size:?}");
}

#[test]
fn a_switch_of_logs_disks_reads_retries_members_or_wipes_runs_on_to_its_harm() {
    use Rule::*;
    [
        CompareLogsBeforeVoting,
        WaitForFsync,
        CommitBeforeRead,
        DeduplicateInMachine,
        LearnersDoNotCount,
        CatchUpAfterWipe,
        HardStateInOneRecord,
        RefuseDamagedLog,
        CommitBeforeChange,
        ConfigurationFollowsTruncation,
    ]
    .into_iter()
    .for_each(check_switch);
}

#[test]
#[ignore = "takes minutes: cargo xtask test --only long"]
fn each_switch_has_its_verdict_and_a_short_run_that_replays() {
    let fails = |rule: &&Rule| std::panic::catch_unwind(|| check_switch(**rule)).is_err();
    assert_eq!(Rule::ALL.iter().filter(fails).collect::<Vec<_>>(), [&Rule::VoteOnce; 0]);
}

#[test]
fn the_page_finds_that_the_pop_of_an_edited_run_skips_the_confirmed_item() {
    for text in ["copies_needed = 1", "is_up_to_date = their_term >= our_term"] {
        let verdict = edits::judge(&edits::parse(text).unwrap(), |_| true).unwrap();
        let harm = harm_on_page(verdict.finding().unwrap(), text);
        assert_eq!(harm, Harm::Skipped { item: 17, got: None }, "{text}");
    }
}
