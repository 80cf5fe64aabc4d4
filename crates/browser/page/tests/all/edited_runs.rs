//! Opens edited runs, and has the oracles judge each sentence of their stories, each screen at a sentence, and each card.
//!
//! The runs are those that the search finds for some edits, and runs with random edits. `--nocapture` prints their stories.

#[path = "../../../../simulator/edits/tests/all/random.rs"]
mod random;

use std::assert_matches;
use std::sync::LazyLock;

use model::state::rules::verdict::VerdictClaim;
use node::codec::decode;
use page_protocol::{ConfirmableAction, ExportKind, Request, ToRecorder};
use raft_core::{Edits, Features, Instant, Line, NodeId, Rule};
use sim::{FaultKinds, Scenario, ScenarioOptions};
use story::edited::OfChange;
use story::journal::just_before;
use story::requests::{Pair, Passage};
use story::what_if::{Change, Ending};
use story::{Claim, ToldRun};
use trace::edits::parse;
use trace::{Guarantee, SimulatedFault, UserAction};
use translation::{Catalogue, Translator};
use what_if::messages::{Compare, ContinueWhatIf, LinkedWhatIf};
use why::messages::RuleUse;

use crate::cards::{rules, sentences, told_run};
use crate::claims::{Findings, Replay};
use crate::harms::{Screen, false_claims};
use crate::sharing::{link, reader, story};
use crate::story::Dice;
use crate::tab::Tab;
use crate::told_runs::{look_at, text};

/// Edits with harm, and then edits with a stall.
const CASES: [&str; 8] = [
    "copies_needed = 1",
    "is_up_to_date = their_term >= our_term",
    "match_index = our_index",
    "copies_needed = voters",
    "is_up_to_date = their_term > our_term || their_term == our_term && their_index > our_index",
    "may_commit = oldest_term == our_term",
    "copies_needed = (voters / 2).max(1); votes_needed = voters + 1 - (voters / 2).max(1)",
    "election_timeout = shortest",
];
/// The most sentences in the story of a stall.
const STALL_SENTENCES_MAX: usize = 30;
/// The same for each case with harm. The third needs several clients.
const HARM_SENTENCES_MAX: [usize; 3] = [25, 25, 40];
/// The same for a switch.
const SWITCH_SENTENCES_MAX: usize = 35;

/// For each case, the run with its harm, or with the first stall that the search finds.
static FOUND: LazyLock<Vec<Scenario>> = LazyLock::new(|| {
    let find = |text: &str| {
        let mut stall = None;
        let verdict = edits::judge(&parse(text).unwrap(), |effort| {
            stall = effort.stall.map(|stall| stall.finding.scenario.clone());
            stall.is_none() || CASES[..3].contains(&text)
        });
        let found = verdict.and_then(|verdict| Some(verdict.finding()?.scenario.clone()));
        found.or(stall).expect(text)
    };
    CASES.map(find).into()
});

fn with_random_edits(seed: u64, faults: &str) -> Scenario {
    let options = ScenarioOptions {
        nodes: Some(3 + (seed % 3) as u8),
        seconds: Some(2),
        faults: Some(FaultKinds::parse(faults).unwrap()),
        rate: Some(3),
        features: Some(Features::NONE),
        ..ScenarioOptions::default()
    };
    let mut scenario = Scenario::drawn(seed, options);
    scenario.settings.checks_liveness = false;
    scenario.settings.delay_us += 1_000;
    scenario.edited(&random::edits(seed))
}

/// Judges the story of the shown run. `scenario` is that run, unless it is a branch.
fn judge(tab: &mut Tab, scenario: Option<&Scenario>, findings: &mut Findings) -> ToldRun {
    let german = Translator::new(Catalogue::parse(include_str!("../../../../../www/texts/de/page.txt")).unwrap());
    let told = story(tab);
    println!("{}:\n{}", findings.place.0, text(&told));
    let mut replay = Replay::of(&tab.recorder.recording);
    scenario.inspect(|scenario| replay.follow_scenario(scenario, &tab.recorder.recording));
    assert!(sentences(&told).is_sorted_by_key(|it| it.at), "{}", findings.place.0);
    for sentence in sentences(&told) {
        look_at(tab, sentence.at);
        replay.judge_told(tab.cluster(), &told, &tab.panel.verdict, findings);
        if matches!(sentence.claim, Claim::Found(_)) {
            let screen = Screen {
                at: sentence.at,
                dare: None,
                verdict: tab.panel.verdict.clone(),
                sentence: Some(sentence.clone()),
                missing: Default::default(),
            };
            let wrong = false_claims(&screen, &tab.recorder.recording);
            findings.require(wrong.is_empty(), "harm", &|| wrong.join("; "));
        }
        let (mut texts, cards) = (vec![sentence.claim.to_string()], rules(tab, None, Some(sentence)));
        for rule in &cards {
            findings.require(fits_its_edits(rule), "card", &|| format!("Card {rule:?}"));
            texts.extend(rule.checks.iter().map(|check| check.text.clone()));
            texts.extend(rule.edited_lines.iter().map(|line| line.results()));
            texts.push(rule.outcome.clone());
        }
        if let Claim::Edited(OfChange::Decides { edit, arguments, .. }) = &sentence.claim {
            let mut shown = cards.iter().flat_map(|rule| &rule.edited_lines);
            let has_it = shown.any(|line| (&line.edit, &line.arguments) == (edit, arguments));
            findings.require(has_it, "card", &|| format!("Missing {edit:?}"));
        }
        for text in texts {
            let assumes_raft = text.contains("a rule is off") || text.contains("writes wait");
            findings.require(!assumes_raft, "words", &|| format!("Raft: {text}"));
            findings.require(german.translate(&text).is_complete, "words", &|| format!("English: {text}"));
        }
    }
    told
}

/// Reports whether a card says that it is about an edited node, and has an edited line that explains a refusal without a failed check.
fn fits_its_edits(rule: &RuleUse) -> bool {
    let mut results = (rule.edited_lines.iter()).map(|it| (it.edit.line(), it.edit.decide(&it.arguments) != 0));
    let is_explained =
        !rule.is_refusal || rule.checks.iter().any(|it| !it.holds) || results.clone().any(|(_, says)| !says);
    let is_obeyed =
        results.all(|(line, says)| line != Line::IsUpToDate || rule.checks.is_empty() || says != rule.is_refusal);
    rule.in_general().reservation().is_some() && is_explained && is_obeyed
}

fn first_difference(told: &ToldRun) -> Option<Instant> {
    let mut marked = sentences(told).filter(|told| told.claim.first_difference().is_some());
    let first = marked.next().map(|told| told.at);
    assert_eq!(marked.next(), None);
    first
}

/// Checks that the nodes are those of Raft's own run, up to the step that the story marks.
fn check_first_difference(tab: &Tab, scenario: &Scenario, told: &ToldRun) {
    let marked = first_difference(told);
    let found = edits::first_difference(scenario).map(|first| first.at);
    assert_eq!(marked, found.filter(|at| *at <= told.until), "{}", text(told));
    // Such an edit also changes the timeouts with which the nodes boot.
    let Some(at) = marked.filter(|_| scenario.settings.edits.of(Line::ElectionTimeout).is_none()) else {
        return;
    };
    let (raft, _) = told_run(&scenario.clone().edited(&edits::own_text(Line::VotesNeeded)));
    let states = |tab: &Tab| {
        let nodes = tab.recorder.recording.true_nodes(just_before(at));
        Vec::from_iter(nodes.iter().map(|(node, runs)| (node.status(), *runs)))
    };
    assert_eq!(states(tab), states(&raft), "{}", text(told));
}

fn compare(tab: &mut Tab) -> (Passage, Pair) {
    let told = story(tab);
    let passage = Passage::whole(told.run, &told.episodes, told.until).unwrap();
    let pair = decode(&tab.ask(&Compare(passage.clone(), Change::AllRules))).unwrap();
    (passage, pair)
}

#[test]
fn the_runs_that_the_search_finds_are_told_truly_up_to_their_harm_or_stall() {
    let mut findings = Findings::default();
    for (number, (edit, scenario)) in CASES.iter().zip(&*FOUND).enumerate() {
        findings.place.0 = (*edit).to_owned();
        let (mut tab, _) = told_run(scenario);
        let told = judge(&mut tab, Some(scenario), &mut findings);
        check_first_difference(&tab, scenario, &told);
        assert!(first_difference(&told).is_some(), "{edit}");
        let is_harm = matches!(VerdictClaim::of(&tab.panel.verdict), VerdictClaim::Harm(..));
        assert_eq!(is_harm, number < 3, "{edit}");
        if is_harm {
            assert!(sentences(&told).count() <= HARM_SENTENCES_MAX[number], "{}", text(&told));
        } else {
            let last = &sentences(&told).last().unwrap().claim;
            assert_matches!(last, Claim::Violated { guarantee, .. } if *guarantee == Guarantee::CommitsInTime);
            assert!(sentences(&told).count() <= STALL_SENTENCES_MAX, "{edit}");
        }
    }
    findings.conclude(&[]);
}

#[test]
fn equal_timeouts_are_said_to_split_the_votes() {
    let (_, told) = told_run(&FOUND[7]);
    let splits = |it: &story::Sentence| matches!(it.claim, Claim::Edited(OfChange::VotesSplit { .. }));
    assert!(sentences(&told).any(splits), "{}", text(&told));
}

/// Returns the run of a switch's harm, or of its first stall.
fn found_without(rule: Rule) -> Scenario {
    let mut stall = None;
    let verdict = rules::work::verdict_without(rule, |effort| {
        stall = effort.stall.map(|stall| stall.finding.scenario.clone());
        stall.is_none()
    });
    let found = verdict.and_then(|verdict| Some(verdict.finding()?.scenario.clone()));
    found.or(stall).unwrap_or_else(|| panic!("{rule:?}"))
}

#[test]
fn the_story_of_a_switch_is_short_and_true_and_tells_its_cause() {
    let mut findings = Findings::default();
    for (rule, cause) in [
        (Rule::NoOpOnElection, "“qsize” has no answer"),
        (Rule::TransferHasDeadline, "to take over as leader"),
        (Rule::CatchUpBeforeVoting, "the 3 new voters"),
        (Rule::RemovedLeaderStepsDown, "still leads, although its removal"),
        (Rule::KeepLastVoter, "leaves no voter"),
        (Rule::HardStateInOneRecord, "Only the first part"),
        // Its log is longer than the part that the page gets in the past.
        (Rule::ApplyBeforeRead, "outdated copy"),
        (Rule::RefuseDamagedLog, "a bit flips"),
        (Rule::CommitBeforeChange, "changed the members before"),
        (Rule::ConfigurationFollowsTruncation, "Wrong step"),
    ] {
        findings.place.0 = rule.name().to_owned();
        let scenario = found_without(rule);
        let (mut tab, told) = told_run(&scenario);
        println!("{}:\n{}", rule.name(), text(&told));
        let mut replay = Replay::of(&tab.recorder.recording);
        replay.follow_scenario(&scenario, &tab.recorder.recording);
        for sentence in sentences(&told) {
            look_at(&mut tab, sentence.at);
            replay.judge_told(tab.cluster(), &told, &tab.panel.verdict, &mut findings);
        }
        assert!(text(&told).contains(cause), "{}", text(&told));
        assert!(sentences(&told).count() <= SWITCH_SENTENCES_MAX, "{}", text(&told));
    }
    findings.conclude(&[]);
}

#[test]
#[ignore = "slow: cargo xtask test --only sweeps"]
fn the_story_of_a_switch_about_disks_tells_each_of_their_faults() {
    use sim::FaultSpec as F;
    for rule in [Rule::RewriteAfterFailedFlush, Rule::BelieveOnlyPlausibleCounts, Rule::RefuseOtherEpoch] {
        let scenario = found_without(rule);
        let (_, told) = told_run(&scenario);
        let is_planned = |statement: &OfChange| {
            scenario.faults.iter().any(|fault| match (statement, fault.what) {
                (OfChange::FlushFails { node: told }, F::FailedFlush { node })
                | (OfChange::StoresLess { node: told }, F::Miscount { node, .. }) => *told == node,
                (OfChange::RolledBack { except }, F::GoBack { stays_behind, .. }) => *except == stays_behind,
                _ => false,
            })
        };
        let statements = Vec::from_iter(sentences(&told).filter_map(|told| match &told.claim {
            Claim::Edited(OfChange::GoesOnSo { .. }) => None,
            Claim::Edited(statement) => Some(statement),
            _ => None,
        }));
        assert!(!statements.is_empty() && statements.into_iter().all(is_planned), "{}", text(&told));
    }
}

#[test]
fn every_claim_is_true_in_runs_with_random_edits() {
    let mut findings = Findings::default();
    for seed in 0..sweep::size(20, 400) {
        let scenario = with_random_edits(seed, "crash,partition");
        findings.place.0 = format!("seed {seed}, {:?}", trace::edits::label(&scenario.settings.edits));
        let (mut tab, _) = told_run(&scenario);
        let told = judge(&mut tab, Some(&scenario), &mut findings);
        check_first_difference(&tab, &scenario, &told);
    }
    findings.conclude(&[]);
}

#[test]
fn branches_keep_the_edits_and_are_told_truly() {
    let mut findings = Findings::default();
    for seed in (0..sweep::size(10, 100)).chain([96]) {
        let (mut scenario, mut dice) = (with_random_edits(seed * 7, "none"), Dice::new(seed));
        if let Some(case) = CASES.get(seed as usize) {
            scenario.settings.edits = parse(case).unwrap();
        }
        scenario.operations.clear();
        let edits = scenario.settings.edits.clone();
        findings.place.0 = format!("branch {seed}, {:?}", trace::edits::label(&edits));
        let (mut tab, _) = told_run(&scenario);
        let mut at = Instant(20_000);
        for step in 0..8 {
            let id = NodeId(1 + dice.below(3) as u8);
            let action = match dice.below(6) {
                _ if step == 0 => UserAction::Submit("create_queue 7".parse().unwrap()),
                0 => UserAction::Crash(id),
                1 | 2 => UserAction::Start(id),
                3 => UserAction::FireTimer(id),
                _ => UserAction::Submit(format!("push 1 {step}").parse().unwrap()),
            };
            look_at(&mut tab, at);
            tab.send(ToRecorder::Act(action));
            at.0 += 400_000;
        }
        let told = judge(&mut tab, None, &mut findings);
        let mut reader = tab.reopened();
        for tab in [&mut tab, &mut reader] {
            assert_follows(tab, &edits, told.until);
        }
        assert_eq!(first_difference(&story(&mut reader)), first_difference(&told));
        let (passage, pair) = compare(&mut tab);
        let other = pair.ending.other;
        assert_eq!((other.violation, other.harm), (None, None), "seed {seed}");
        if !other.is_judged {
            // Like any branch, it can begin after the entries of a snapshot are gone. The page then says so.
            tab.ask(&ContinueWhatIf(passage, Change::AllRules));
            let why = tab.panel.verdict.unjudged.clone().unwrap_or_default();
            assert!(why.starts_with("a member started with a snapshot"), "seed {seed}: {why}");
        }
    }
    findings.conclude(&[]);
}

#[test]
fn a_branch_of_a_found_run_elects_by_itself() {
    for scenario in &FOUND[..3] {
        let (mut tab, told) = told_run(scenario);
        let push = told.episodes.iter().find(|it| it.title.starts_with("push")).unwrap();
        look_at(&mut tab, story::journal::just_before(push.began));
        tab.send(ToRecorder::Act(UserAction::Crash(NodeId(1))));
        let told = judge(&mut tab, None, &mut Findings::default());
        let wins =
            |it: &story::Sentence| it.at > push.began && matches!(it.claim, Claim::Elected { .. } | Claim::Wins { .. });
        assert!(sentences(&told).any(wins), "{}", text(&told));
    }
}

/// A lesson or a dare prepares its position with Raft.
#[test]
fn a_branch_that_edits_its_nodes_is_told_and_compared_from_there() {
    let (mut tab, mut findings, edits) = (crate::told_runs::tab(), Findings::default(), parse(CASES[0]).unwrap());
    let actions = [
        UserAction::Simulate(SimulatedFault::Edit(edits.clone())),
        UserAction::Crash(NodeId(2)),
        UserAction::Crash(NodeId(3)),
        UserAction::Submit("push 1 42".parse().unwrap()),
    ];
    for (step, action) in (8..).zip(actions) {
        look_at(&mut tab, Instant(step * 100_000));
        tab.send(ToRecorder::Act(action));
    }
    let told = judge(&mut tab, None, &mut findings);
    findings.conclude(&[]);
    assert!(first_difference(&told) > Some(Instant(1_100_000)));
    let Ending { real, other } = compare(&mut tab).1.ending;
    assert_eq!((real.items(), other.items(), other.is_judged), (Some(1), Some(0), true));
    assert_follows(&mut tab, &edits, Instant(800_000));
    look_at(&mut tab, Instant(700_000));
    assert!(tab.cluster().follows_raft());
}

#[track_caller]
fn assert_follows(tab: &mut Tab, edits: &Edits, at: Instant) {
    look_at(tab, at);
    assert_eq!((&tab.panel.ablation.edits, &tab.cluster().edits), (edits, edits));
    assert!(tab.panel.shown().unwrap().is_edited);
    let nodes = tab.recorder.recording.true_nodes(at);
    assert!(nodes.iter().all(|(node, _)| node.core().edits() == edits));
}

#[test]
fn the_same_moves_with_the_rule_end_well_also_for_the_reader_of_a_link() {
    for (edit, scenario) in CASES.iter().zip(&*FOUND) {
        let (mut tab, told) = told_run(scenario);
        let (passage, pair) = compare(&mut tab);
        let lines = pair.ending.differences();
        println!("{edit}: {lines:?}");
        let is_good = |line: &String| line.starts_with("With the rule, ");
        assert!(lines.first().is_some_and(is_good), "{edit}: {:?}", pair.ending);
        assert_eq!(pair.ends[1].label, None);
        let running = |side: usize| Vec::from_iter(pair.ends[side].cluster().nodes().map(|node| node.is_up()));
        assert_eq!(running(0), running(1), "{edit}");
        let (claim, _) = &pair.tracks[0][pair.stop.unwrap()];
        assert!(claim.as_ref().unwrap().first_difference().is_some(), "{edit}: {claim:?}");
        for change in [None, Some(Change::AllRules)] {
            let mut reader = reader(&link(&mut tab, &passage, change));
            assert_follows(&mut reader, &scenario.settings.edits, told.until);
            let linked: Option<(Passage, Change)> = decode(&reader.ask(&LinkedWhatIf)).unwrap();
            assert_eq!(linked.as_ref().map(|(_, change)| *change), change);
            if let Some((passage, change)) = linked {
                let theirs: Pair = decode(&reader.ask(&Compare(passage, change))).unwrap();
                assert_eq!(theirs.ending, pair.ending);
            }
        }
    }
}

#[test]
fn an_edited_run_is_labelled_in_its_files_and_never_goes_live() {
    let (mut tab, _) = told_run(&FOUND[0]);
    for kind in [ExportKind::Svg, ExportKind::JsonLines, ExportKind::File] {
        tab.send(ToRecorder::Do(Request::Export(kind)));
        let (name, bytes) = test_kit::page::files(&tab.recorder.files.take_parts()).remove(0);
        let is_labelled =
            kind == ExportKind::File || String::from_utf8_lossy(&bytes).contains("edited: copies_needed = 1");
        assert!(name.contains("-edited.") && is_labelled, "{name}");
    }
    tab.recorder.recording.set_directory(Some("cluster".to_owned()));
    for request in [Request::Ask, Request::Confirm] {
        tab.send(ToRecorder::Do(request(ConfirmableAction::GoLive)));
        assert!(tab.notices.pop().unwrap().contains("no real cluster can continue it"));
        assert_eq!(tab.recorder.recording.take_file_commands(), []);
    }
}
