//! Runs without a rule of Raft: their label, their violation, and the same moves with all rules.

use std::fmt::Debug;

use netem::LinkSettings;
use node::{Node, NodeConfig, NodeOutbox, codec};
use page_protocol::{
    Ablation, Answer, ConfirmableAction, ExportKind, FromRecorder, LIVE, Query, Question, Request, RunId, RunSummary,
    ToRecorder,
};
use raft_core::{
    COMPACT_AFTER_ENTRIES, Config, EmptyDisk, Features, Instant, NodeId, Options, Role, Rule, Rules, Timing,
};
use sim::{Move, World, ablations, file};
use story::ToldRun;
use story::requests::{Pair, Passage, ShownStory};
use story::what_if::{Change, Ending};
use test_kit::page::{Page, files, notices, scenario, shown};
use test_kit::part;
use test_kit::runs::{members, tape_with};
use trace::UserAction;
use trace::tape::{NodeSegment, TapeSegment};
use what_if::messages::{Compare, ContinueWhatIf};

const LABEL: &str = "ablated: without “store the vote on disk”";
const FINDING: &str = "The rule “store the vote on disk” (Raft §5.2, figure 2) would have prevented this violation.";

fn ablation(page: &Page) -> Ablation {
    part!(page, Ablation)
}

fn runs(page: &Page) -> Vec<RunSummary> {
    part!(page, Runs)
}

fn forgetful() -> Rules {
    Rules::without(Rule::PersistVote)
}

/// Finishes all work, and returns the messages of a frame that comes a second after the last action.
fn settles(page: &mut Page) -> Vec<FromRecorder> {
    while page.work(1 << 16) {}
    page.frame_at(1_000.0)
}

/// Returns the recorder's answer to a request about episodes.
fn ask(page: &mut Page, query: &(impl Query + Debug)) -> Vec<u8> {
    let question = Question::from(query);
    page.receive(ToRecorder::Ask { number: 0, question });
    let answer = settles(page).into_iter().find_map(|message| match message {
        FromRecorder::Answer { answer, .. } => Some(answer),
        _ => None,
    });
    match answer {
        Some(Answer::Bytes(bytes)) => bytes,
        other => panic!("{other:?}"),
    }
}

/// Returns the whole story of the shown run.
fn whole(page: &mut Page) -> Passage {
    let told: ToldRun = codec::decode(&ask(page, &ShownStory)).unwrap();
    Passage::whole(told.run, &told.episodes, told.until).unwrap()
}

/// Presses *The same moves with the rule*, and returns the guarantee that the shown run violates. With the rule, all of them hold.
fn violated_only_without(page: &mut Page) -> &'static str {
    let (request, before) = (Compare(whole(page), Change::AllRules), runs(page));
    let Ending { real, other } = codec::decode::<Pair>(&ask(page, &request)).unwrap().ending;
    assert_eq!((other.is_judged, other.violation, other.harm), (true, None, None));
    assert_eq!(runs(page), before, "a comparison stores nothing");
    real.violation.expect("a violation").name()
}

/// Goes on in those moves up to an instant, and returns their run.
pub(crate) fn with_all_rules(page: &mut Page, until: Instant) -> RunId {
    settles(page);
    let shown = |page: &Page| runs(page).iter().find(|run| run.is_shown).unwrap().id;
    let passage = Passage { run: shown(page), until, ..Passage::default() };
    ask(page, &ContinueWhatIf(passage, Change::AllRules));
    shown(page)
}

/// Returns the empty disks of three nodes that start with these rules.
fn disks(rules: Rules) -> Vec<NodeSegment> {
    let disk = |id| {
        let link = LinkSettings { delay_us: 5_000, ..LinkSettings::PERFECT };
        let config = NodeConfig {
            options: Options::default(),
            raft: Config {
                id,
                members: members(3),
                timing: Timing::default(),
                seed: 0,
                rules,
                compact_after: COMPACT_AFTER_ENTRIES,
            },
            boot: 0,
            epoch: node::Epoch::default(),
            links: members(3).into_iter().filter(|peer| *peer != id).map(|peer| (peer, link)).collect(),
        };
        let (node, _) = Node::boot(config, [&[], &[]], Instant(0), &mut NodeOutbox::default()).unwrap();
        let segment = TapeSegment::Down { at: Instant(0), starts_as: Some(node.save()) };
        NodeSegment { node: id, boot: 0, segment }
    };
    members(3).into_iter().map(disk).collect()
}

/// Returns a page whose live cluster has run for so many seconds, with actions at these milliseconds. Node 1 wins the first election.
fn live(seconds: u32, acts: &[(u64, UserAction)]) -> Page {
    let tape = tape_with(&members(3), disks(Rules::default()));
    let mut world = World::from_tape(&tape, Instant(0), Vec::new(), 1, None);
    let starts = members(3).into_iter().map(|id| (0, UserAction::Start(id)));
    for (ms, act) in starts.chain([(10, UserAction::FireTimer(NodeId(1)))]).chain(acts.iter().cloned()) {
        world.run_until(Instant(ms * 1_000), |_| false).unwrap();
        world.act(&act).unwrap();
    }
    world.run_until(Instant(u64::from(seconds) * 1_000_000), |_| false).unwrap();
    let mut page = Page::new(3, seconds);
    page.post(world.take_segments());
    page
}

/// Returns the actions by which Node 2 forgets its vote.
fn forgetting(rules: Rules) -> [(u64, UserAction); 3] {
    [(500, UserAction::SetRules(rules)), (700, UserAction::Crash(NodeId(2))), (800, UserAction::Start(NodeId(2)))]
}

/// Returns the actions by which Node 1 votes for Node 2, restarts, and is asked by Node 3 in the same term.
fn two_candidates(rules: Rules) -> [(u64, UserAction); 8] {
    let cut = |to| UserAction::SetLink {
        from: NodeId(2),
        to: NodeId(to),
        settings: LinkSettings { cut: true, ..LinkSettings::PERFECT },
    };
    [
        // With the extensions, nobody votes while the leader lives.
        (400, UserAction::SetFeatures(Features::NONE)),
        (400, UserAction::SetRules(rules)),
        (500, cut(3)),
        (500, UserAction::FireTimer(NodeId(2))),
        (513, UserAction::Crash(NodeId(1))),
        (513, cut(1)),
        (530, UserAction::Start(NodeId(1))),
        (530, UserAction::FireTimer(NodeId(3))),
    ]
}

/// Carries out each action in a branch of the one before.
fn branched(acts: impl IntoIterator<Item = (u64, UserAction)>) -> Page {
    let mut page = live(1, &[]);
    for (ms, act) in acts {
        page.look(ms * 1_000);
        page.act(act);
    }
    page
}

#[test]
fn the_label_goes_wherever_the_run_goes() {
    let mut page = branched([(500, UserAction::SetRules(forgetful())), (600, UserAction::SetRules(Rules::default()))]);
    assert_eq!(runs(&page).iter().map(|run| run.is_ablated).collect::<Vec<_>>(), [false, true, true]);
    assert_eq!(ablation(&page).rules, Rules::default());
    page.look(550_000);
    assert_eq!(ablation(&page).rules, forgetful());
    for kind in [ExportKind::Svg, ExportKind::JsonLines, ExportKind::Chrome] {
        assert!(page.make_text(kind).contains(LABEL), "{kind:?}");
    }
    for kind in [ExportKind::Svg, ExportKind::Shiviz, ExportKind::History, ExportKind::File] {
        page.wants(Request::Export(kind));
        let (name, _) = files(&page.files.take_parts()).remove(0);
        assert!(name.starts_with("ftqueue-branch-2-ablated."), "{name}");
    }
    let mut other = Page::after(1);
    other.open("run.ftqr", page.make(ExportKind::File));
    assert_eq!(notices(&other.frame()), Vec::<&str>::new());
    assert_eq!(ablation(&other).label.as_deref(), Some(LABEL));
}

#[test]
fn a_link_is_labelled_although_it_starts_after_the_rule_is_on_again() {
    let mut page = live(62, &[(500, UserAction::SetRules(forgetful())), (600, UserAction::SetRules(Rules::default()))]);
    page.look(61_500_000);
    let mut other = Page::after(1);
    other.open_link(&page.make_text(ExportKind::Link));
    other.frame();
    assert_eq!(ablation(&other).label.as_deref(), Some(LABEL));
}

#[test]
fn a_live_violation_is_shown_once_and_repeated_with_all_rules() {
    let mut page = live(2, &forgetting(forgetful()));
    page.judge();
    assert_eq!(shown(&page.frame()).map(|shown| shown.at), Some(Instant(800_000)));
    assert_eq!(ablation(&page).finding.as_deref(), Some(FINDING));
    page.wants(Request::LookAt(None));
    page.judge();
    assert_eq!(shown(&page.frame()), None);
    assert_eq!(violated_only_without(&mut page), "Recovered Whole");
    with_all_rules(&mut page, Instant(2_000_000));
    let runs: Vec<_> = runs(&page).into_iter().map(|run| (run.name, run.is_ablated)).collect();
    assert_eq!(runs[1..], [("Live, all rules".to_owned(), false)]);
}

#[test]
fn actions_of_one_click_share_an_instant_before_their_violation_is_shown() {
    let mut page = branched([(500, UserAction::SetRules(Rules::without(Rule::WaitForFsync)))]);
    for line in ["create_queue 1", "create_queue 2"] {
        assert_eq!(page.act(UserAction::Submit(line.parse().unwrap())).at, Instant(500_000));
    }
    let at = shown(&settles(&mut page)).unwrap().at;
    assert!(at > Instant(500_000));
    assert_eq!(part!(page, Verdict).violation.unwrap().at, at);
    page.look(501_000);
    page.act(UserAction::Crash(NodeId(3)));
    assert_eq!(shown(&settles(&mut page)), None);
}

#[test]
fn the_rule_that_matters_is_found_among_several() {
    let rules = forgetful().with(Rule::CommitOwnTermOnly, false).with(Rule::ApplyBeforeRead, false);
    for mut page in [branched(two_candidates(rules)), live(2, &forgetting(rules))] {
        settles(&mut page);
        assert_eq!(ablation(&page).finding.as_deref(), Some(FINDING));
    }
}

#[test]
fn a_chain_of_branches_is_repeated_with_all_rules() {
    let mut page = branched(two_candidates(forgetful()));
    assert_eq!(violated_only_without(&mut page), "Acknowledged is Durable");
    assert_eq!(with_all_rules(&mut page, Instant(2_000_000)), RunId(8));
    let leaders = [4, 8].map(|run| {
        let nodes = page.look_in(run, 560_000).nodes.into_iter().filter_map(|node| node.status);
        nodes.filter(|status| status.role == Role::Leader && status.term.0 == 2).count()
    });
    assert_eq!(leaders, [2, 1]);
}

#[test]
fn without_a_rule_that_plays_no_part_both_runs_are_the_same() {
    let acts = forgetting(Rules::without(Rule::IgnoreOldSnapshot));
    let mut page = branched(acts.into_iter().chain([(900, UserAction::Crash(NodeId(1)))]));
    let twin = with_all_rules(&mut page, Instant(2_500_000));
    let [without, with] = [4, twin.0]
        .map(|run| page.look_in(run, 2_500_000).nodes.into_iter().map(|node| node.status.unwrap()).collect::<Vec<_>>());
    assert!(with[1..].iter().any(|status| status.role == Role::Leader));
    assert_eq!(without, with);
}

#[test]
fn nodes_can_lack_a_rule_from_their_first_boot() {
    let mut page = Page::new(3, 0);
    page.post(disks(forgetful()));
    page.look(0);
    for id in members(3) {
        page.act(UserAction::Start(id));
    }
    assert_eq!(ablation(&page).label.as_deref(), Some(LABEL));
    page.look(2_000_000);
    page.act(UserAction::Crash(NodeId(2)));
    page.act(UserAction::Start(NodeId(2)));
    assert_eq!(violated_only_without(&mut page), "Recovered Whole");
    with_all_rules(&mut page, Instant(2_000_000));
    assert!(!runs(&page).last().unwrap().is_ablated);
}

#[test]
fn a_scenario_is_labelled_and_repeated() {
    let mut page = Page::after(1);
    let mut scenario = ablations::ordinary(Rule::WaitForFsync, 0);
    scenario.operations.truncate(20);
    page.open("failure.ftq", file::write(&scenario).unwrap());
    page.frame();
    assert!(ablation(&page).finding.unwrap().contains("wait for the flush"));
    assert!(page.make_text(ExportKind::JsonLines).contains("ablated"));
    violated_only_without(&mut page);
}

/// `ftq explore` saves such runs. Here a node votes for two candidates.
#[test]
fn a_run_of_single_moves_opens_at_its_violation_and_is_repeated() {
    let [one, two, three] = [1, 2, 3].map(NodeId);
    let asks = |from| [Move::FireTimer(from), Move::Flush(from), Move::Deliver { from, to: three, number: 0 }];
    let take_over = Move::TakeOver(Rules::without(Rule::VoteOnce), EmptyDisk::Wiped);
    let moves = [&[take_over][..], &asks(one), &asks(two)].concat();
    let mut scenario = scenario(3, 1);
    scenario.settings.features = Features::NONE;
    scenario.moves = (1..).map(|step| Instant(step * 20_000)).zip(moves).collect();

    let mut page = Page::after(1);
    page.open("failure.ftq", file::write(&scenario).unwrap());
    assert_eq!(shown(&page.frame()).unwrap().at, Instant(140_000));
    let finding = ablation(&page).finding.unwrap();
    assert!(finding.contains("Raft §5.2") && finding.contains("would have prevented"), "{finding}");
    assert_eq!(violated_only_without(&mut page), "One Vote a Term");
}

#[test]
fn a_rollback_and_its_undo_restore_rules_and_label() {
    let mut page = live(1, &[(500, UserAction::SetRules(forgetful()))]);
    page.recording.set_directory(None);
    page.look(400_000);
    for (action, rules) in
        [(ConfirmableAction::GoLive, Rules::default()), (ConfirmableAction::UndoGoingBack, forgetful())]
    {
        page.wants(Request::Confirm(action));
        page.receive(ToRecorder::Stopped { boots: Vec::new() });
        let resumed = page.frame().into_iter().find_map(|message| match message {
            FromRecorder::Resume { nodes, .. } => Some(nodes[0].rules),
            _ => None,
        });
        assert_eq!(resumed, Some(rules));
        assert_eq!((runs(&page)[0].id, runs(&page)[0].is_ablated), (LIVE, rules != Rules::default()));
    }
}

/// No mixture of rules may stop the recorder, or leave a state that a file cannot contain.
#[test]
fn any_rules_can_change_at_any_time() {
    for seed in 1..=sweep::size(5, 60_u64) {
        let mut state = seed;
        let mut below = |bound: u64| {
            state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
            (state >> 33) % bound
        };
        let acts = (1..=80).map(|step| {
            let [node, to] = [(); 2].map(|()| NodeId(1 + below(3) as u8));
            let act = match below(9) {
                0 => UserAction::SetRules(
                    Rule::ALL.iter().fold(Rules::default(), |rules, rule| rules.with(*rule, below(2) == 0)),
                ),
                1 if below(2) == 0 => UserAction::SetRules(Rules::default()),
                1 => UserAction::Crash(node),
                2 | 3 => UserAction::Start(node),
                4 => UserAction::FireTimer(node),
                5 if to != node => {
                    let settings = LinkSettings { cut: below(2) == 0, delay_us: 9_000, ..LinkSettings::PERFECT };
                    UserAction::SetLink { from: node, to, settings }
                }
                6 => UserAction::Submit("qsize 1".parse().unwrap()),
                _ => UserAction::Submit(format!("create_queue {step}").parse().unwrap()),
            };
            (step * 20 + below(20), act)
        });
        let mut page = live(2, &acts.collect::<Vec<_>>());
        page.judge();
        page.wants(Request::LookAt(None));
        let run = recorder::ReplayedRun::of(&page.make(ExportKind::File)).unwrap();
        assert_eq!(run.hash(), run.kept_hash(), "seed {seed}");
    }
}
