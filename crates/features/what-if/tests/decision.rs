//! Asks when outcomes were decided, in runs whose deciding event is known.

use lessons::Setup;
use netem::LinkSettings;
use page_protocol::{LogsRun, Query, Question, Request, RunId, Shown, ToRecorder};
use raft_core::{Duration, Features, Instant, NodeId, Role, Rule, Rules, Timing};
use set_up::messages::RunLogs;
use sim::{Fault, FaultSpec, Scenario, ScenarioOptions, UnflushedTail, World};
use test_kit::page::{Page, answers, busy_scenario, posted_in};
use test_kit::runs::{members, with_every_fault};
use timeline::Svg;
use trace::{SimulatedFault, UserAction};
use translation::Translator;
use what_if::messages::{
    BeginDecision, ClearDecision, DecisionReport, DecisionStep, ListOutcomes, NextBatch, OfferedOutcome, Rise,
};
use what_if::work::OtherSeeds;

/// Returns a page that shows a branch with five calm nodes at 1.5 s, its leader, and its followers.
fn calm(rules: Rules) -> (Page, NodeId, Vec<NodeId>) {
    let setup = Setup::default();
    let mut page = Page::new(setup.nodes, 0);
    page.post(setup.first_disks());
    page.look(0);
    page.act(UserAction::SetFeatures(Features::NONE));
    page.act(UserAction::SetRules(rules));
    for id in setup.members() {
        page.act(UserAction::Start(id));
    }
    let leader = leader_of(&page.look(1_500_000)).unwrap();
    let followers = members(5).into_iter().filter(|id| *id != leader).collect();
    (page, leader, followers)
}

fn leader_of(shown: &Shown) -> Option<NodeId> {
    let running = shown.nodes.iter().filter(|node| node.runs);
    let mut statuses = running.filter_map(|node| Some((node.id, node.status.as_ref()?)));
    statuses.find(|(_, status)| status.role == Role::Leader).map(|(id, _)| id)
}

/// Returns how the report names the timeout that a node has at an instant.
fn draw_of(page: &mut Page, id: NodeId, at: Instant) -> String {
    let status = page.look(at.0).nodes[usize::from(id.0) - 1].status.clone().unwrap();
    format!("{id} draws an election timeout of {} ms", (status.timeout.0 + 500) / 1_000)
}

fn ask<Q: Query>(page: &mut Page, query: Q) -> Result<Q::Answer, String> {
    page.receive(ToRecorder::Ask { number: 0, question: Question::from(&query) });
    answers(&page.recording.take_out()).remove(0).1.to_query::<Q>()
}

fn offered(page: &mut Page) -> Vec<OfferedOutcome> {
    let offered = ask(page, ListOutcomes).unwrap();
    offered.all
}

/// Returns the last outcome whose title has these words.
fn outcome(page: &mut Page, words: &str) -> OfferedOutcome {
    let all = offered(page);
    let found = all.iter().rfind(|outcome| outcome.title.contains(words));
    found.unwrap_or_else(|| panic!("no {words:?} in {all:?}")).clone()
}

fn begin(page: &mut Page, outcome: &OfferedOutcome, seconds: u8) -> Result<OtherSeeds, String> {
    let key = outcome.key.clone();
    OtherSeeds::new(&ask(page, BeginDecision { key, seconds })?)
}

fn next(page: &mut Page, result: Option<Vec<u8>>) -> DecisionStep {
    ask(page, NextBatch(result)).unwrap()
}

/// Runs batches as the page does, two at a time, until there are `enough` futures. Returns every report.
fn reports(page: &mut Page, words: &str, seconds: u8, enough: u32) -> Vec<DecisionReport> {
    let outcome = outcome(page, words);
    let futures = begin(page, &outcome, seconds).unwrap();
    let mut batches = Vec::from_iter([0, 1].map(|_| next(page, None).batch.unwrap()));
    let mut reports = Vec::new();
    while !batches.is_empty() && reports.len() as u32 * 25 < enough {
        let step = next(page, Some(futures.run(&batches.remove(0))));
        batches.extend(step.batch);
        reports.push(step.report);
    }
    let last = reports.last().unwrap();
    println!("{}: {last:#?}", outcome.title);
    assert_eq!(last.is_finished, batches.is_empty());
    let german = Translator::new(test_kit::page::catalogue());
    let events = last.events.iter().flat_map(|(title, detail)| [title, detail]);
    for text in events.chain(&last.notes).chain([&last.headline, &outcome.title]) {
        assert!(german.translate(text).is_complete, "{text}");
    }
    reports
}

/// Returns the answer for the last second before an outcome, when its rise is clear.
fn answer(page: &mut Page, words: &str) -> DecisionReport {
    reports(page, words, 1, 1_500).pop().unwrap()
}

/// Returns the rise, which must be one step from about this likelihood to near certainty.
fn decisive(report: &DecisionReport, before: f64) -> Rise {
    let rise = report.rise.unwrap();
    assert!(rise.is_one_step && rise.after >= 0.9, "{report:#?}");
    assert!((rise.before - before).abs() <= 2.0 * rise.margin, "{report:#?}");
    rise
}

/// Lets all followers draw a new timeout at the shown instant, until the run has an outcome with these words after it.
fn draw_until(page: &mut Page, words: &str) {
    for _ in 0..20 {
        let at = page.act(UserAction::SetTiming(Timing::default())).at;
        if offered(page).iter().any(|outcome| outcome.at > at && outcome.title.contains(words)) {
            return;
        }
    }
    panic!("no draw leads to {words:?}");
}

fn set_links(page: &mut Page, one: NodeId, others: &[NodeId], cut: bool) {
    for (from, to) in others.iter().flat_map(|other| [(one, *other), (*other, one)]) {
        let settings = LinkSettings { cut, ..LinkSettings::default() };
        page.act(UserAction::SetLink { from, to, settings });
    }
}

fn picture(page: &mut Page) -> String {
    page.frame();
    let mut svg = Svg::new(800.0, 400.0);
    page.recording.paint(&mut svg);
    svg.finish()
}

#[test]
fn the_shortest_of_four_timeouts_decides_an_election_and_the_curve_sharpens() {
    let (mut page, leader, _) = calm(Rules::default());
    page.act(UserAction::Crash(leader));
    let drawn = page.look(1_550_000).at;
    draw_until(&mut page, "term 2");
    let winner = leader_of(&page.look(2_500_000)).unwrap();
    let all = reports(&mut page, "term 2", 1, u32::MAX);
    let last = all.last().unwrap();
    // The four followers are alike until they draw.
    let rise = decisive(last, 0.25);
    assert_eq!((rise.to, &last.headline[..]), (drawn, "Decided at 1.550 s"));
    let first = all.iter().find_map(|report| report.rise).unwrap();
    assert!(first.margin > 3.0 * rise.margin && rise.margin < 0.05);
    assert_eq!((last.is_finished, last.tried), (true, last.planned));

    let label = draw_of(&mut page, winner, drawn);
    assert_eq!(last.events[0].0, label);
    assert!(picture(&mut page).contains(&label));
    let run = page.look(drawn.0).run;
    page.wants(Request::Show(RunId(1)));
    assert!(!picture(&mut page).contains("likelihood"));
    page.wants(Request::Show(run));
    assert!(picture(&mut page).contains("likelihood"));
    ask(&mut page, ClearDecision).unwrap();
    assert!(!picture(&mut page).contains("likelihood"));
}

#[test]
fn the_request_that_passes_a_lossy_link_decides_an_election() {
    let (mut page, leader, followers) = calm(Rules::default());
    let from = followers[0];
    let to = followers[1];
    let settings = LinkSettings { loss: 0.8, ..LinkSettings::default() };
    page.act(UserAction::SetTiming(Timing {
        election_min: Duration::from_millis(60_000),
        election_max: Duration::from_millis(90_000),
        ..Timing::default()
    }));
    page.act(UserAction::Crash(leader));
    page.act(UserAction::Crash(followers[3]));
    page.act(UserAction::SetLink { from, to, settings });
    // The candidate needs the vote from behind the lossy link.
    let mut attempts = (0..25).map(|attempt| 1_600_000 + attempt * 100_000);
    let fired = attempts.find(|us| {
        page.look(*us);
        page.act(UserAction::FireTimer(from));
        leader_of(&page.look(us + 90_000)).is_some()
    });
    let report = answer(&mut page, "wins");
    let rise = decisive(&report, 0.2);
    assert!(rise.to.since(Instant(fired.unwrap())) < Duration::from_millis(2) && rise.to.0 >= fired.unwrap());
    let request = format!("{from} → {to}");
    assert!(report.events.iter().any(|(title, detail)| title.starts_with(&request) && detail.contains("arrives")));
}

#[test]
#[ignore = "slow: cargo xtask test --only sweeps"]
fn the_timeout_of_a_node_that_lags_decides_that_a_push_is_lost_and_a_guarantee_breaks() {
    let (mut page, leader, followers) = calm(Rules::without(Rule::CompareLogsBeforeVoting));
    page.act(UserAction::Submit("create_queue 7".parse().unwrap()));
    page.look(1_700_000);
    set_links(&mut page, leader, &followers[..2], true);
    page.act(UserAction::Submit("push 1 42".parse().unwrap()));
    // Two of four followers lack the push. The others restart, so that only the checkers know that it was committed.
    let is_quiet = |us: &u64| page.look(*us).nodes.iter().all(|node| node.arriving.is_empty());
    let drawn = Instant((1_770_000..).step_by(5_000).find(is_quiet).unwrap());
    page.act(UserAction::Crash(leader));
    for id in &followers[2..] {
        page.act(UserAction::Crash(*id));
        page.act(UserAction::Start(*id));
    }
    draw_until(&mut page, "push 1 42 is answered and then lost");
    let winner = leader_of(&page.look(2_800_000)).unwrap();
    assert!(followers[..2].contains(&winner));
    for words in ["then lost", "A guarantee breaks"] {
        let report = answer(&mut page, words);
        assert_eq!(decisive(&report, 0.5).to, drawn);
        assert_eq!(report.events[0].0, draw_of(&mut page, winner, drawn));
    }
}

#[test]
fn an_outcome_that_the_actions_force_is_decided_from_the_start() {
    let (mut page, leader, followers) = calm(Rules::default());
    page.act(UserAction::Submit("create_queue 7".parse().unwrap()));
    // At its end the branch continues, so its client keeps its session.
    page.look(3_500_000);
    set_links(&mut page, leader, &followers, true);
    let push = SimulatedFault::SubmitTo(leader, "push 1 42".parse().unwrap());
    page.act(UserAction::Simulate(push));
    page.look(4_200_000);
    set_links(&mut page, leader, &followers, false);
    let report = reports(&mut page, "push 1 42 is overwritten", 1, 600).pop().unwrap();
    assert!(report.rise.is_none() && report.headline.starts_with("Already decided at 3.2"));
}

/// Returns a scenario of three nodes whose leader crashes at 2 s.
fn with_crash() -> Scenario {
    let mut scenario = busy_scenario(3, 4, 5);
    let tail = UnflushedTail::Lost;
    scenario.faults.push(Fault {
        at: Instant(2_000_000),
        lasts: Duration::from_millis(1_500),
        what: FaultSpec::LeaderCrash { tail },
    });
    scenario
}

#[test]
fn the_last_timeouts_before_a_crash_decide_in_the_live_run_and_in_a_simulation() {
    let mut scenario = with_crash();
    scenario.settings.connections_close = false;
    let mut live = Page::new(3, 4);
    let mut opened = Page::new(3, 0);
    let mut late = Page::new(3, 0);
    live.post(posted_in(&scenario, 4));
    opened.open("crash.ftq", sim::file::write(&scenario).unwrap());
    // Here the plan ends just after the crash, so the election belongs to the simulator's own last steps.
    scenario.settings.duration = Duration::from_millis(2_020);
    scenario.settings.checks_liveness = true;
    scenario.operations.retain(|(at, ..)| at.0 < 2_000_000);
    late.open("late.ftq", sim::file::write(&scenario).unwrap());
    for mut page in [live, opened, late] {
        let report = answer(&mut page, "term 2");
        let rise = report.rise.unwrap();
        // The crash is in every future, and the followers' timers are not reset after it.
        let shown = page.look(2_030_000);
        let followers = shown.nodes.iter().filter(|node| node.runs);
        let timers = followers.map(|node| (node.id, node.status.clone().unwrap()));
        let drawn: Vec<_> = timers.map(|(id, it)| (id, Instant(it.deadline.0 - it.timeout.0))).collect();
        let (id, _) = drawn.iter().find(|(_, at)| *at == rise.to).unwrap_or_else(|| panic!("{drawn:?}"));
        assert_eq!(report.events[0].0, draw_of(&mut page, *id, rise.to));
    }
}

#[test]
fn in_a_simulation_a_violation_is_decided_with_the_election_that_causes_it() {
    let mut scenario = Scenario::drawn(3, with_every_fault(5, 15, 30));
    scenario.settings.rules = Rules::without(Rule::CompareLogsBeforeVoting);
    let mut page = Page::new(3, 0);
    page.open("lagging.ftq", sim::file::write(&scenario).unwrap());
    assert_eq!(outcome(&mut page, "breaks").at, outcome(&mut page, "wins").at);
    let [violation, election] = ["breaks", "wins"].map(|words| answer(&mut page, words));
    assert!(violation.headline.starts_with("Decided at") && violation.events[0].0.contains("draws"));
    assert_eq!(violation.events, election.events);
}

#[test]
fn a_reduced_failure_needs_no_luck() {
    let mut page = Page::new(3, 0);
    page.open("failure.ftq", include_bytes!("../../../../tests/kept/failure.ftq").to_vec());
    assert_eq!(answer(&mut page, "breaks").headline, "Already decided at 0.000 s");
}

#[test]
fn a_copy_of_a_world_continues_alike_until_its_seed_changes() {
    let options = ScenarioOptions { seconds: Some(6), rate: Some(20), every_fault: true, ..ScenarioOptions::default() };
    for seed in 0..8 {
        let scenario = Scenario::drawn(seed, options);
        let mut world = World::new(&scenario).unwrap();
        world.run_until(Instant(3_000_000), |_| false).unwrap();
        let mut same = world.detached();
        let mut other = world.detached();
        other.change_seed(1);
        assert_eq!(other.state_hash(), world.state_hash());
        for world in [&mut world, &mut same, &mut other] {
            world.run_until(Instant(6_000_000), |_| false).unwrap();
        }
        assert_eq!(same.trace_hash(), world.trace_hash(), "seed {seed}");
        assert_ne!(other.trace_hash(), world.trace_hash(), "seed {seed}");
    }
}

#[test]
fn a_question_that_cannot_be_answered_is_refused_with_the_reason() {
    assert_eq!(offered(&mut Page::new(3, 0)), []);
    let (mut page, leader, _) = calm(Rules::default());
    let run = page.act(UserAction::Crash(leader)).run;
    let election = outcome(&mut page, "term 2");
    begin(&mut page, &election, 2).unwrap();
    page.wants(Request::Delete(run));
    assert!(ask(&mut page, NextBatch(None)).unwrap_err().contains("has changed"));
    assert!(begin(&mut page, &election, 2).err().unwrap().contains("has changed"));

    let question = Question::from(&RunLogs("1 2\n1 2\n1".to_owned(), LogsRun::History));
    page.receive(ToRecorder::Ask { number: 0, question });
    page.frame();
    let election = outcome(&mut page, "term 2");
    assert!(begin(&mut page, &election, 2).err().unwrap().contains("prescribes every step"));
}
