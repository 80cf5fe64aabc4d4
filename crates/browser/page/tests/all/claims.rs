//! Holds every claim of the page against the simulator's true state, at every instant of many runs.
//!
//! - [`ledger`] reads the simulator's nodes and disks, and remembers what they have ever done.
//! - [`screens`] gives the same run to the page: once as the reports of live nodes, once as instants of the past.
//! - [`replay`] keeps the ledger for a run of the real page, whose sentences the monkey reads.
//! - [`oracle`] and [`recorded`] judge each claim by the ledger alone. They call nothing that makes a claim.

mod findings;
mod ledger;
mod oracle;
mod recorded;
mod replay;
mod screens;
mod watch;

use std::fs;
use std::path::Path;

use ftqueue::{Label, Operation, QueueId, Write};
use lessons::{Lesson, Setup, Simulation, Stage};
use netem::LinkSettings;
use page_protocol::LessonKind;
use raft_core::{Duration, Features, Instant, NodeId, Rule, Rules};
use sim::{Scenario, ScenarioOptions, Settings};
use trace::UserAction;

pub(crate) use self::findings::Findings;
pub(crate) use self::replay::Replay;

fn texts() -> &'static Path {
    Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../../../www/texts"))
}

/// Checks the run of a lesson file; of a challenge, with its solution.
fn check_card(name: &str, text: &str, findings: &mut Findings) {
    let lesson = Lesson::read(text, None).unwrap();
    let mut stage = Simulation::new(&lesson.setup);
    lessons::play(&lesson, &mut stage).unwrap();
    let (mut actions, mut end) = (stage.actions().to_vec(), stage.now() + Duration::from_millis(100));
    if lesson.about.kind == LessonKind::Challenge {
        let (solution, judged_until) = lessons::model_solution(&lesson, &lesson.steps[0], lesson.setup.seed).unwrap();
        actions.extend(solution);
        end = judged_until;
    }
    watch::script(name, &lesson.setup, &actions, end, findings);
}

#[test]
fn every_claim_is_true_at_every_instant_of_every_card() {
    let mut findings = Findings::default();
    let files = fs::read_dir(texts().join("en/lessons")).unwrap();
    let mut paths = Vec::from_iter(files.map(|file| file.unwrap().path()));
    paths.sort();
    for path in sweep::sample(12, paths) {
        let name = path.file_stem().unwrap().to_string_lossy();
        check_card(&name, &fs::read_to_string(&path).unwrap(), &mut findings);
    }
    findings.conclude_sweep(&[
        "Led",
        "LeaderLacksMajority",
        "TooFewWithData",
        "Stranded",
        "SameTerm",
        "NothingNew",
        "MayFinish",
        "OlderTerm",
        "BothMajorities",
        "NotInLeadersLog",
        "CommittedUnawares",
        "Elsewhere",
        "Chosen",
        "CatchesUp",
        "HandsOver",
    ]);
}

/// Checks seeds with every kind of fault. The faults begin after one second.
fn check_seeds(seeds: std::ops::Range<u64>) {
    let mut findings = Findings::default();
    for seed in sweep::sample(50, seeds) {
        let options =
            ScenarioOptions { seconds: Some(4), rate: Some(10), every_fault: true, ..ScenarioOptions::default() };
        let mut settings = Settings::drawn(seed, options);
        // These runs are short, so their faults must follow each other quickly.
        settings.fault_interval = settings.fault_interval.min(Duration::from_millis(400));
        watch::scenario(&format!("seed {seed}"), &Scenario::of(settings), &mut findings);
    }
    findings.conclude_sweep(&[
        "TooFew",
        "BothMajorities",
        "CommittedUnawares",
        "Unflushed",
        "Stood",
        "Split",
        "Joint",
        "WaitsForDown",
        "WaitsForSilent",
        "Rejoins",
    ]);
}

#[test]
fn every_claim_is_true_under_all_faults_of_the_first_hundred_seeds() {
    check_seeds(0..100);
}

#[test]
fn every_claim_is_true_under_all_faults_of_the_second_hundred_seeds() {
    check_seeds(100..200);
}

/// A person cuts the nodes' own links, and a scenario those of the simulated network.
#[test]
fn every_claim_is_true_while_a_person_cuts_crashes_and_pauses_at_random() {
    let mut findings = Findings::default();
    let usual = Lesson::read("title: Usual\nstep:\ndo: start all", None).unwrap().setup;
    for seed in sweep::sample(25, 0..28 + 2 * Rule::ALL.len() as u64) {
        let rules = match seed {
            ..24 => Rules::default(),
            24..28 => Rules::without(Rule::FullMajority),
            _ => Rules::without(Rule::ALL[(seed as usize - 28) / 2]),
        };
        let setup = Setup {
            seed,
            nodes: [3, 4, 5][seed as usize % 3],
            features: [Features::NONE, Features::default()][seed as usize % 2],
            rules,
            ..usual.clone()
        };
        let mut actions: Vec<_> = (setup.members().into_iter()).map(|id| (Instant(0), UserAction::Start(id))).collect();
        let create = Write::CreateQueue { label: Label(7) };
        actions.push((Instant(0), UserAction::Submit(Operation::Write(create))));
        let mut state = seed;
        let mut draw = |below: u8| {
            state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
            ((state >> 33) % u64::from(below)) as u8
        };
        let mut at = Instant(400_000);
        for item in 0..60 {
            at = at + Duration::from_millis([3, 11, 40, 250][usize::from(draw(4))]);
            let (node, kind) = (NodeId(1 + draw(setup.nodes)), draw(12));
            let peers = setup.members().into_iter().filter(|peer| *peer != node);
            let link = |from, to, cut| UserAction::SetLink {
                from,
                to,
                settings: LinkSettings { cut, ..LinkSettings::default() },
            };
            let next: Vec<UserAction> = match kind {
                0 => vec![UserAction::Crash(node)],
                1..=3 => vec![UserAction::Start(node), UserAction::SetPaused(node, false)],
                4 => vec![UserAction::SetPaused(node, true)],
                5 => peers.map(|peer| link(node, peer, true)).collect(),
                6..=8 => peers.map(|peer| link(node, peer, false)).collect(),
                _ => vec![UserAction::Submit(Operation::Write(Write::Push { qid: QueueId(1), item }))],
            };
            actions.extend(next.into_iter().map(|action| (at, action)));
        }
        watch::script(&format!("person {seed} without {:?}", rules.ablated()), &setup, &actions, at, &mut findings);
    }
    findings.conclude_sweep(&["Split", "LeaderStalls", "LeaderLacksMajority", "MayFinish", "NothingNew"]);
}

/// Each way in which a leader can be out of reach has its own words.
#[test]
fn the_headline_says_in_which_direction_a_leader_is_cut_off() {
    for (fault, lack) in [
        ("cut from node 1 to all", "Unheard"),
        ("cut from all to node 1", "HearsTooFew"),
        ("cut from node 1 to node 2, 3\ndo: cut from node 4, 5 to node 1", "OneWay"),
        ("pause node 1", "Stalls"),
    ] {
        let card = format!(
            "title: One way\nstep:\ndo: start all\ndo: fire the timer of node 1\nwait: the cluster agrees\ndo: {fault}"
        );
        let mut findings = Findings::default();
        check_card(fault, &card, &mut findings);
        findings.conclude(&[lack]);
    }
}

/// One acknowledgement arrives at once, and the others three seconds later, long after the next election.
#[test]
fn a_deposed_leader_finishes_a_commit_with_a_whole_quorum() {
    const CARD: &str = "title: Late replies
step:
do: set timeouts from 8000 to 9000 ms
do: start all
do: fire the timer of node 1
wait: the cluster agrees
do: create_queue 7
wait: the cluster agrees
do: delay from node 3, 4, 5 to node 1 by 3000 ms
do: push 1 42
wait: push 1 42 is on five disks for 40 ms
do: cut from node 1 to all
do: cut between node 1 and node 2
do: fire the timer of node 2
wait: node 2 leads
check: not node 1 has committed push 1 42
wait: node 1 has committed push 1 42
check: node 1 leads
";
    let mut findings = Findings::default();
    check_card("late replies", CARD, &mut findings);
    findings.conclude(&["MayFinish", "NothingNew", "Quorum"]);
}
