//! Searches for futures, and opens them as branches.

use lessons::Setup;
use node::codec;
use page_protocol::FutureFault::{self, Crash, Cut, Delay, Drop};
use page_protocol::{
    Answer, ExportKind, FUTURES_MAX, FoundFuture, FromRecorder, FutureJob, FutureOutcome, FutureQuestion, FutureStart,
    Question, Request, RunId, Shown, ToRecorder,
};
use raft_core::{Features, Instant, NodeId, Rule, Rules, Standing};
use recorder::Search;
use test_kit::page::{Page, answers, notices, scenario, shown};
use trace::UserAction;

use crate::members::make;

const ALL: &[FutureFault] = &[Crash, Cut, Drop, Delay];
const TWO_LEAD: &str = "at least two nodes lead";
const TWO_IN_A_TERM: &str = "a term had two leaders";
const LOST: &str = "an answered push is lost";
const VIOLATED: &str = "a guarantee is violated";

/// Returns a page that shows a branch with five calm nodes.
fn calm(rules: Rules) -> Page {
    calm_with(Setup::default(), rules)
}

pub(crate) fn calm_with(setup: Setup, rules: Rules) -> Page {
    let mut page = Page::new(setup.nodes, 0);
    page.post(setup.first_disks());
    page.look(0);
    page.act(UserAction::SetFeatures(Features::default()));
    for id in setup.members() {
        page.act(UserAction::Start(id));
    }
    page.look(1_000_000);
    page.act(UserAction::SetRules(rules));
    page.look(1_500_000);
    page
}

pub(crate) fn start(page: &mut Page, goal: &str) -> Result<FutureStart, String> {
    let question = Question::FutureStart(goal.to_owned());
    page.receive(ToRecorder::Ask { number: 0, question });
    match answers(&page.frame()).remove(0).1 {
        Answer::Bytes(bytes) => Ok(codec::decode(&bytes).unwrap()),
        other => Err(format!("{other:?}")),
    }
}

/// Returns the outcome for the first of so many Workers, and the number of futures that it tried.
pub(crate) fn search(page: &mut Page, goal: &str, kinds: &[FutureFault], workers: u32) -> (FutureOutcome, u32) {
    let question = FutureQuestion { goal: goal.to_owned(), faults: 3, seconds: 2, kinds: kinds.to_vec() };
    let job = FutureJob { question, round: 0, worker: 0, workers };
    let mut search = match Search::new(&start(page, goal).unwrap().state, job) {
        Ok(search) => search,
        Err(outcome) => return (outcome, 0),
    };
    let (mut tried, began) = (0, std::time::Instant::now());
    loop {
        let report = search.try_next();
        tried += report.tried;
        if let Some(outcome) = report.outcome {
            println!("{goal}: {tried} futures in {:?}", began.elapsed());
            return (outcome, tried);
        }
    }
}

fn find(page: &mut Page, goal: &str, kinds: &[FutureFault]) -> FoundFuture {
    match search(page, goal, kinds, 1).0 {
        FutureOutcome::Found(found) => {
            found.lines.iter().for_each(|line| println!("  {} {}", line.at, line.text));
            assert!(found.faults <= 3);
            found
        }
        other => panic!("{goal}: {other:?}"),
    }
}

pub(crate) fn open(page: &mut Page, found: &FoundFuture) -> Shown {
    let said = page.wants(Request::OpenFuture(found.branch.clone()));
    assert_eq!(notices(&said), [""; 0]);
    let shown = shown(&said).unwrap();
    assert_eq!(shown.at, found.at);
    shown
}

pub(crate) fn holds(page: &mut Page, goal: &str) -> bool {
    search(page, goal, &[], FUTURES_MAX).0 == FutureOutcome::TrueAlready
}

pub(crate) fn is_violated(page: &Page) -> bool {
    (page.recording.panel().iter())
        .any(|part| matches!(part, FromRecorder::Verdict(verdict) if verdict.violation.is_some()))
}

#[test]
fn a_future_from_any_kind_of_run_holds_in_its_branch_and_in_its_link() {
    let (mut past, mut opened, mut crashed) = (Page::after(2), Page::new(3, 0), calm(Rules::default()));
    past.look(1_234_567);
    opened.open("calm.ftq", sim::file::write(&scenario(3, 2)).unwrap());
    opened.look(1_000_000);
    crashed.act(UserAction::Crash(NodeId(2)));
    for mut page in [Page::after(2), past, opened, crashed] {
        let found = find(&mut page, TWO_LEAD, ALL);
        assert_eq!((found.faults, &found.violation), (1, &None));
        let leaders = found.picture.iter().filter(|stroke| stroke.class.starts_with("leads"));
        assert_eq!(leaders.count(), 2);
        let branch = open(&mut page, &found);
        assert!(holds(&mut page, TWO_LEAD));

        let mut other = Page::new(3, 0);
        other.receive(ToRecorder::OpenLink(page.make_text(ExportKind::Link)));
        assert_eq!(shown(&other.frame()).unwrap().hash, branch.hash);

        page.look(found.at.0 - 1);
        assert!(!holds(&mut page, TWO_LEAD));
        assert_eq!(open(&mut page, &found).run, branch.run);
    }
}

#[test]
fn what_raft_allows_is_found_and_violates_nothing() {
    for goal in sweep::sample(
        5,
        [
            "no node leads for 1000 ms",
            "the vote is split",
            "a node dropped entries",
            "node 4 was elected",
            "a push waits for 1000 ms",
            "push 1 7 is committed",
        ],
    ) {
        let mut page = calm(Rules::default());
        let found = find(&mut page, goal, ALL);
        assert!(found.at <= Instant(3_500_000));
        open(&mut page, &found);
        assert!(!is_violated(&page), "{goal}");
    }
}

#[test]
fn a_future_has_only_allowed_faults_and_only_those_that_it_needs() {
    let words = [(Crash, "crashes"), (Cut, "cut off"), (Drop, "dropped"), (Delay, "longer")];
    for (kind, word) in sweep::sample(4, words) {
        let mut page = calm(Rules::default());
        let found = find(&mut page, "a node started an election", &[kind]);
        let faults = found.lines.iter().filter(|line| line.text.contains(word)).count();
        assert!(faults > 0 && faults == usize::from(found.faults), "{found:?}");
        open(&mut page, &found);
    }
    let found = find(&mut calm(Rules::default()), "two nodes are down and a push is answered", ALL);
    assert_eq!(found.faults, 2);
    assert!(find(&mut calm(Rules::default()), "a node leads for 500 ms", ALL).comes_by_itself);
}

#[test]
fn with_all_rules_no_future_breaks_a_guarantee() {
    let workers = sweep::size(400, 40);
    for goal in [TWO_IN_A_TERM, LOST, VIOLATED] {
        let outcome = search(&mut calm(Rules::default()), goal, ALL, workers);
        assert_eq!(outcome, (FutureOutcome::NotFound, FUTURES_MAX / workers));
    }
}

#[test]
fn without_a_rule_the_violation_is_found() {
    for (rule, goal) in sweep::sample(
        6,
        [
            (Rule::CompareLogsBeforeVoting, LOST),
            (Rule::CompareLogsBeforeVoting, VIOLATED),
            (Rule::VoteOnce, TWO_IN_A_TERM),
            (Rule::WaitForFsync, VIOLATED),
            (Rule::ConfirmLeadershipBeforeRead, VIOLATED),
            (Rule::PersistVote, TWO_IN_A_TERM),
        ],
    ) {
        let mut page = calm(Rules::without(rule));
        let found = find(&mut page, goal, ALL);
        open(&mut page, &found);
        assert!(found.violation.is_some() && is_violated(&page), "{rule:?}");
        assert!(goal == TWO_IN_A_TERM || holds(&mut page, goal), "{rule:?}");
    }
}

/// The steps of a search set each timer to a minute.
#[test]
fn a_future_inside_a_found_run_has_ordinary_timers() {
    let verdict = recorder::verdict_without(Rule::CompareLogsBeforeVoting, |_| true).unwrap();
    let mut page = Page::new(3, 0);
    page.open("run", sim::file::write(&verdict.finding().unwrap().scenario).unwrap());
    page.look(100_000);
    let found = find(&mut page, TWO_LEAD, ALL);
    open(&mut page, &found);
    assert!(holds(&mut page, TWO_LEAD));
}

#[test]
fn a_wrong_sentence_and_a_deleted_start_are_explained() {
    let mut page = calm(Rules::default());
    assert!(start(&mut page, "the leader dances").unwrap_err().contains("“dances”"));
    let found = find(&mut page, TWO_LEAD, ALL);
    page.wants(Request::Delete(RunId(1)));
    let said = page.wants(Request::OpenFuture(found.branch));
    assert!(notices(&said)[0].contains("no longer available"));
}

#[test]
fn futures_start_with_the_nodes_and_members_of_their_instant() {
    for (us, goal) in [(1_400_000, TWO_LEAD), (2_500_000, "node 6 was elected")] {
        let mut page = calm(Rules::default());
        page.act(make([6], Standing::Voter));
        page.act(make([1, 2], Standing::Outside));
        let nodes = page.look(us).nodes.len();
        let found = find(&mut page, goal, ALL);
        assert_eq!(open(&mut page, &found).nodes.len(), nodes);
        assert!(!is_violated(&page));
    }
}

#[test]
fn a_goal_about_a_node_that_does_not_exist_is_refused_at_once() {
    let mut page = calm(Rules::default());
    for (goal, node) in [("Node 9 leads.", 9), ("a node follows nodes 1, 6", 6), ("node 0 is down", 0)] {
        let why = start(&mut page, goal).unwrap_err();
        assert!(why.contains(&format!("there is no node {node};")), "{why}");
    }
    assert!(start(&mut page, "node 5 has 9 entries for 100 ms").is_ok());
}

#[test]
fn a_future_restarts_a_member_and_no_removed_node() {
    let mut page = calm(Rules::default());
    page.act(make([5], Standing::Outside));
    page.look(2_500_000);
    page.act(UserAction::Crash(NodeId(4)));
    page.act(UserAction::Crash(NodeId(5)));
    find(&mut page, "node 4 runs", &[Crash]);
    assert_eq!(search(&mut page, "node 5 runs", &[Crash], 40).0, FutureOutcome::NotFound);
}

#[test]
fn a_future_continues_the_calls_and_requests_of_its_instant() {
    let create = UserAction::Submit("create_queue 7".parse().unwrap());
    for (action, goal) in [(create, "create_queue 7 is answered"), (make([6], Standing::Voter), "node 6 is a voter")] {
        let mut page = calm(Rules::default());
        page.act(action);
        page.look(1_500_001);
        let found = find(&mut page, goal, &[]);
        assert!(found.comes_by_itself, "{goal}");
        open(&mut page, &found);
    }
}
