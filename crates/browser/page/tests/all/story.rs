//! Holds the story against simulated clusters. `STORY_SEEDS=200..5000` tries other seeds.

mod causes;
mod cut;
mod diary;
pub(crate) mod endings;
mod golden;
pub(crate) mod load;
mod network;
mod one_story;
mod oracle;
mod reading;
pub(crate) mod recorded;
mod slow_motion;
mod stage;
mod steps;
mod together;
mod why;

use std::collections::BTreeSet;

use ftqueue::{Label, Operation, QueueId, Read, Write};
use node::protocol::{AdminRequest, MessageAction};
use raft_core::{Change, Duration, Feature, Features, Instant, NodeId, Rule, Standing};
use rand::rngs::ChaCha8Rng;
use rand::{Rng, SeedableRng};
use sim::{FaultKinds, Scenario, ScenarioOptions, Settings};
use story::cluster::{Cluster, Node};
use story::members::longest_timeout;
use story::recovery::reported_loss;
use story::{Claim, Episode, Headline, SENTENCES_MAX, Sentence, Suggestion, ToldAct, headline};
use translation::{Catalogue, Translator};

use golden::{calm, follow};
use stage::{Sight, Stage, isolation, kind, repair, split, start_all};

const SECONDS: u32 = 6;

/// The kinds of claims that the seeds cannot reach. Other tests have them: `Protects`, which needs a rule off, is in those of the dares.
const NOT_DRAWN: [&str; 18] = [
    "LinkedOnly",
    "Mended",
    "Set",
    "Adds",
    "Forgets",
    "Copies",
    "Protects",
    "SuccessorHas",
    "Unapplied",
    "ReadsStale",
    "AnsweredMany",
    "Stretched",
    "Unseen",
    "Violated",
    "Found",
    "InLine",
    "Cancelled",
    "Edited",
];
/// No text may have one of these.
const BANNED: [&str; 10] =
    ["trial", "no-op", "session", "match", "joint", "epoch", "linearizable", "quorum", "candidate", "follower"];

pub(crate) struct Dice(ChaCha8Rng);

impl Dice {
    pub(crate) fn new(seed: u64) -> Dice {
        Dice(ChaCha8Rng::seed_from_u64(seed))
    }

    pub(crate) fn below(&mut self, count: u64) -> u64 {
        self.0.next_u64() % count
    }

    pub(crate) fn pick<T: Copy>(&mut self, all: &[T]) -> Option<T> {
        all.get(self.below(all.len().max(1) as u64) as usize).copied()
    }

    pub(crate) fn node(&mut self, cluster: &Cluster, has: impl Fn(&Node) -> bool) -> Option<NodeId> {
        self.pick(&cluster.nodes().filter(|node| has(node)).map(|node| node.id).collect::<Vec<_>>())
    }

    /// Returns the actions of a gesture that the page offers.
    fn gesture(&mut self, cluster: &Cluster) -> Option<Vec<ToldAct>> {
        let leader = cluster.leader().map(|leader| leader.id).filter(|_| self.below(2) == 0);
        let runs = leader.or(self.node(cluster, Node::is_up));
        let (qid, item) = (QueueId(1), self.below(1_000) as i64);
        let change = |id, goal| ToldAct::Admin(AdminRequest::ChangeMembers(Change::of(id, goal)));
        let action = match self.below(32) {
            0..=6 => ToldAct::Call(Operation::Write(Write::Push { qid, item })),
            7 => ToldAct::Call(Operation::Write(Write::Pop { qid })),
            8 => ToldAct::Call(Operation::Write(Write::CreateQueue { label: Label(item) })),
            9 | 10 => ToldAct::Call(Operation::Read(self.pick(&[Read::Top { qid }, Read::Qsize { qid }])?)),
            11..=13 => ToldAct::Crash(runs?),
            14..=16 => ToldAct::Start(self.node(cluster, |node| !node.runs())?),
            17..=19 => return Some(start_all(cluster)),
            20 => ToldAct::Wipe(runs?),
            21 => ToldAct::SetPaused(runs?, true),
            22 | 23 => ToldAct::SetPaused(self.node(cluster, |node| node.paused)?, false),
            24 => return Some(isolation(cluster, runs?)),
            25 => ToldAct::Link { from: runs?, to: self.node(cluster, |node| Some(node.id) != runs)?, cut: true },
            26 | 27 => return Some(repair(cluster)),
            28 if item % 2 == 0 => {
                let flight = cluster.flights.between(Instant(0), Instant::NEVER).last()?;
                ToldAct::Message(
                    flight.id,
                    flight.to,
                    self.pick(&[MessageAction::Drop, MessageAction::Hold, MessageAction::Duplicate])?,
                )
            }
            28 => ToldAct::FireTimer(runs?),
            29 => ToldAct::Admin(AdminRequest::TransferLeadership(self.node(cluster, |_| true))),
            30 => change(runs?, self.pick(&[Standing::Outside, Standing::Outside, Standing::Learner])?),
            _ => change(NodeId((cluster.nodes().count() as u8 + 1).min(15)), Standing::Voter),
        };
        Some(vec![action])
    }
}

/// Lets a person act at random on the cluster of a seed, which draws the missing rule unless one is given. Returns the errors, the kinds of
/// claims and the texts.
fn play(seed: u64, without: Option<Rule>) -> (Vec<String>, BTreeSet<String>, BTreeSet<String>) {
    let mut dice = Dice(ChaCha8Rng::seed_from_u64(seed));
    let drawn = |features: Features, feature: &Feature| features.with(*feature, dice.below(3) > 0);
    let features = Feature::ALL.iter().fold(Features::NONE, drawn);
    let options = ScenarioOptions {
        nodes: (seed % 4 == 1).then_some((seed / 4 % 15) as u8 + 1),
        seconds: Some(SECONDS),
        faults: (dice.below(4) == 0).then(FaultKinds::default),
        every_fault: dice.below(4) == 0,
        rate: Some(20),
        // This rule changes what most sentences count.
        ablate: (without.or(dice.pick(Rule::ALL).filter(|_| dice.below(4) == 0)))
            .or((seed % 25 == 7).then_some(Rule::FullMajority)),
        features: Some(if dice.below(2) == 0 { features } else { Features::default() }),
        ..ScenarioOptions::default()
    };
    let mut scenario = Scenario::of(Settings { clients: 6, ..Settings::drawn(seed, options) });
    if dice.below(3) > 0 {
        scenario.operations.clear();
    }
    let late = Duration::from_millis(dice.pick(&[0, 0, 3, 40]).unwrap());
    let mut stage = Stage::new(&scenario, Sight { late, in_memory: dice.below(8) == 0, processes: None });
    stage.run(Duration::from_millis(dice.below(900)));
    stage.act([ToldAct::Call(Operation::Write(Write::CreateQueue { label: Label(7) }))]);

    let timeout = scenario.settings.timing.election_max;
    for _ in 0..200 {
        if dice.below(2) == 0 || stage.world.now().0 > u64::from(SECONDS) * 1_000_000 {
            await_ending(&mut stage, timeout);
            assert!(
                !stage.story().is_open() || stage.is_wrecked(),
                "seed {seed}: {:?} stays open",
                stage.story().episodes().last()
            );
        }
        if stage.world.now().0 > u64::from(SECONDS) * 1_000_000 || stage.is_wrecked() {
            break;
        }
        let pause_us = dice.pick(&[1, 20_000, 60_000, 400_000]).unwrap();
        stage.run(Duration(dice.below(pause_us)));
        if let Some(suggestion) = stage.story().suggestion(&stage.cluster) {
            stage.texts.extend([suggestion.label(), suggestion.question()]);
        }
        if awaits_recovery(&stage) && dice.below(2) == 0 {
            stage.act([ToldAct::Recover]);
            continue;
        }
        let actions = (0..8).find_map(|_| dice.gesture(&stage.cluster).filter(|actions| !actions.is_empty()));
        stage.act(actions.unwrap_or_default());
    }
    if seed.is_multiple_of(4) && !stage.is_wrecked() {
        bring_back_a_node(&mut stage, &mut dice, timeout);
    }
    if seed % 2 == 1 && !stage.is_wrecked() {
        call_at_a_cut(&mut stage, &mut dice, timeout);
    }
    let mut errors = std::mem::take(&mut stage.errors);
    errors.extend(faults_of_form(stage.story().episodes()));
    errors.truncate(3);
    let errors = errors.into_iter().map(|error| format!("seed {seed}, {late} late, {:?}, {error}", options.ablate));
    (errors.collect(), stage.kinds, stage.texts)
}

/// Lets time run until the open episode ends, but at most for three election timeouts for each sentence and for the ending. Each counts
/// as long as the nodes have stretched it.
fn await_ending(stage: &mut Stage, configured: Duration) {
    for _ in 0..3 * (SENTENCES_MAX + 1) {
        let timeout = longest_timeout(&stage.cluster, configured);
        stage.run_until(timeout, |stage| !stage.story().is_open());
    }
}

/// Reports whether the story has last said that the cluster waits for a recovery, and the page still offers it.
fn awaits_recovery(stage: &Stage) -> bool {
    let last = stage.story().episodes().last().and_then(|last| last.sentences.last());
    last.is_some_and(|told| matches!(told.claim, Claim::LacksData { .. })) && reported_loss(&stage.cluster).is_some()
}

/// Cuts a node off from a mended cluster, and brings it back. Random actions hardly ever do just that.
fn bring_back_a_node(stage: &mut Stage, dice: &mut Dice, timeout: Duration) {
    let settle = |stage: &mut Stage, actions: Vec<ToldAct>| {
        stage.act(actions);
        await_ending(stage, timeout);
    };
    settle(stage, start_all(&stage.cluster));
    settle(stage, repair(&stage.cluster));
    stage.set_features(stage.cluster.options.features.with(Feature::PreVote, dice.below(2) == 0));
    if let Some(id) = dice.node(&stage.cluster, Node::is_up) {
        settle(stage, isolation(&stage.cluster, id));
        settle(stage, repair(&stage.cluster));
    }
}

/// Cuts a mended cluster in two, calls on both sides, and repairs it.
fn call_at_a_cut(stage: &mut Stage, dice: &mut Dice, timeout: Duration) {
    for mend in [start_all, repair] {
        stage.act(mend(&stage.cluster));
        await_ending(stage, timeout);
    }
    let mut side = stage.cluster.members();
    side.retain(|_| dice.below(2) == 0);
    stage.act(split(&stage.cluster, &side));
    for item in 1_000..1_003 {
        let leader = stage.cluster.leader().map(|leader| leader.id);
        stage.beside = leader.filter(|_| item == 1_000).or(dice.node(&stage.cluster, |_| true));
        stage.act([ToldAct::Call(Operation::Write(Write::Push { qid: QueueId(1), item }))]);
        if dice.below(3) > 0 {
            await_ending(stage, timeout);
        }
    }
    stage.act(repair(&stage.cluster));
    await_ending(stage, timeout);
}

/// Returns what is wrong with the lengths of episodes and sentences, and with the nodes that these light.
fn faults_of_form(episodes: &[Episode]) -> Vec<String> {
    let too_long = episodes.iter().filter(|episode| episode.places_taken() > 6);
    let mut errors: Vec<String> = too_long.map(|episode| format!("too long: {episode:?}")).collect();
    for Sentence { claim, .. } in episodes.iter().flat_map(|episode| &episode.sentences) {
        let text = claim.to_string();
        if text.split(' ').count() > 16 || text.contains('(') {
            errors.push(format!("hard to read: {text}"));
        }
        if claim.actor().map_or(text.contains("Node "), |id| !text.contains(&id.to_string())) {
            errors.push(format!("{:?} is lit for: {text}", claim.actor()));
        }
    }
    errors
}

/// Checks that texts avoid jargon, and that the catalogue has all of them.
fn check_texts(texts: &BTreeSet<String>) {
    let german = include_str!("../../../../../www/texts/de/page.txt");
    let translator = Translator::new(Catalogue::parse(german).unwrap());
    for text in texts {
        assert!(!BANNED.iter().any(|word| text.to_lowercase().contains(word)), "{text}");
        let translation = translator.translate(text);
        assert!(translation.is_complete, "{text}\n{}", translation.text);
    }
}

#[test]
fn every_claim_is_true_whatever_a_person_and_the_faults_do() {
    let seeds = std::env::var("STORY_SEEDS").unwrap_or(sweep::size("0..6", "0..200").to_owned());
    let (first, end) = seeds.split_once("..").unwrap();
    let (mut errors, mut kinds, mut texts) = (Vec::new(), BTreeSet::new(), BTreeSet::new());
    for seed in first.parse().unwrap()..end.parse().unwrap() {
        let played = std::panic::catch_unwind(|| play(seed, None));
        let played = played.unwrap_or_else(|_| (vec![format!("seed {seed} panics")], BTreeSet::new(), BTreeSet::new()));
        errors.extend(played.0);
        kinds.extend(played.1);
        // Texts that differ only in their numbers have the same translation.
        texts.extend(played.2.iter().map(|text| text.replace(|sign| matches!(sign, '2'..='9'), "2")));
    }
    assert_none_is_false(&errors);
    check_texts(&texts);

    let source = include_str!("../../../story/src/episodes/claim.rs").split_once("pub enum Claim").unwrap().1;
    let variants = source.lines().filter_map(|line| line.strip_prefix("    "));
    let names = variants.filter_map(|line| line.split([' ', '(', ',']).next());
    let headlines = ["Leads", "Election", "OutOfReach", "NoLeader", "LacksData", "NoMajority"]
        .map(|name| format!("headline {name}"));
    let all = names.filter(|name| name.starts_with(char::is_uppercase)).map(str::to_owned).chain(headlines);
    let missing: Vec<String> = all.filter(|name| !kinds.contains(name)).collect();
    if sweep::is_deep() {
        assert_eq!(missing, NOT_DRAWN);
    }
}

#[test]
fn no_sentence_assumes_a_rule() {
    use Rule::*;
    let spoken_of = [
        FullMajority,
        RefuseStaleAppend,
        DropTailOnConflict,
        ConfirmLeadershipBeforeRead,
        OnlyAcceptanceConfirms,
        CommitByBothMajorities,
        CatchUpBeforeVoting,
    ];
    let rules = sweep::size(&spoken_of[..1], &spoken_of).iter().flat_map(|rule| [*rule; 4]);
    let (mut errors, mut texts) = (Vec::new(), BTreeSet::new());
    for (seed, rule) in (1_000..).zip(rules.chain(sweep::size(&spoken_of[1..], Rule::ALL).iter().copied())) {
        let played = play(seed, Some(rule));
        errors.extend(played.0);
        texts.extend(played.2);
    }
    assert_none_is_false(&errors);
    check_texts(&texts);
}

#[track_caller]
fn assert_none_is_false(errors: &[String]) {
    assert!(errors.is_empty(), "{} claims are false:\n{}", errors.len(), errors.join("\n"));
}

/// Accepts suggestions until the lessons are next, and returns their kinds.
fn tour(nodes: u8, features: Features, sight: Sight) -> String {
    let scenario = calm(nodes, features);
    let mut stage = Stage::new(&scenario, sight);
    stage.run(Duration::from_millis(1_000));
    let mut accepted = Vec::new();
    while accepted.last() != Some(&Suggestion::Learn) {
        assert!(accepted.len() < 40, "{accepted:?}");
        let suggestion = stage.story().suggestion(&stage.cluster).unwrap_or_else(|| panic!("{nodes}: {accepted:?}"));
        stage.texts.extend([suggestion.label(), suggestion.question()]);
        follow(&mut stage, &suggestion);
        accepted.push(suggestion);
    }
    assert_eq!(stage.errors, [""; 0]);
    assert_eq!(faults_of_form(stage.story().episodes()), [""; 0]);
    assert!(!stage.kinds.contains("Lost"), "{nodes}: {accepted:?}");
    check_texts(&stage.texts);
    accepted.iter().map(|suggestion| kind(suggestion)).collect::<Vec<_>>().join(" ")
}

#[test]
fn the_suggestions_lead_to_the_lessons_and_do_no_harm() {
    let (all, plain) = (Features::default(), Sight::default());
    assert_eq!(
        tour(5, all, plain),
        "Push CrashLeader Start Cut RepairAll TakeRule Crash Crash Crash StartAll Disturb RepairAll Disturb RepairAll \
         Isolate RepairAll PaperRaft Isolate RepairAll Transfer Wipe Start Pop AddNode AddAnother RemoveLeader Learn"
    );
    let in_memory = Sight { in_memory: true, ..plain };
    assert_eq!(
        tour(5, all, in_memory),
        "Push CrashLeader Start Cut RepairAll TakeRule Disturb RepairAll Disturb RepairAll \
         Isolate RepairAll PaperRaft Isolate RepairAll Transfer Pop AddNode AddAnother RemoveLeader Learn"
    );
    assert_eq!(tour(3, all, Sight { processes: Some(3), ..plain }), "Push CrashLeader Start Transfer Learn");
    for nodes in sweep::sample(3, [1, 2, 15]) {
        tour(nodes, all, plain);
        tour(nodes, Features::NONE, plain);
        tour(nodes, all, in_memory);
    }
}

#[test]
fn a_timer_that_pre_vote_defeats_leads_to_the_papers_raft_and_to_a_split_vote() {
    for seed in 0..sweep::size(3, 50) {
        let mut scenario = calm(5, Features::default());
        scenario.settings.seed = seed;
        let mut stage = Stage::new(&scenario, Sight::default());
        stage.run(Duration::from_millis(1_000));
        let leader = stage.cluster.leader().unwrap().id;
        stage.act([ToldAct::FireTimer(NodeId(leader.0 % 5 + 1))]);
        stage.run(Duration::from_millis(1_000));
        let last = |stage: &Stage| stage.story().episodes().last().unwrap().sentences.clone();
        assert_eq!(kind(&last(&stage).pop().unwrap().claim), "Prevented", "seed {seed}");
        for expected in [Suggestion::PaperRaft(raft_core::Feature::PreVote), Suggestion::Tie] {
            assert_eq!(stage.story().suggestion(&stage.cluster).as_ref(), Some(&expected), "seed {seed}");
            follow(&mut stage, &expected);
        }
        let told = last(&stage);
        let is_after_tie = |told: &story::Sentence| matches!(told.claim, story::Claim::Wins { unwon: Some(_), .. });
        assert!(told.iter().any(is_after_tie), "seed {seed}: {told:#?}");
        assert_eq!(stage.errors, [""; 0]);
    }
}

#[test]
fn nodes_that_start_are_not_a_lost_majority() {
    let mut cluster = Cluster::new((1..=3).map(NodeId));
    assert_eq!(headline(&cluster).to_string(), "No majority: new writes wait");
    cluster.starting(NodeId(1), 1);
    assert_eq!(headline(&cluster), Headline::Starting);
}

#[test]
fn a_rollback_drops_later_sentences() {
    let scenario = calm(5, Features::default());
    let mut stage = Stage::new(&scenario, Sight::default());
    stage.run(Duration::from_millis(1_000));
    let crash = Suggestion::CrashLeader(stage.cluster.leader().unwrap().id);
    follow(&mut stage, &crash);
    let whole = stage.story().episodes().to_vec();

    stage.live.teller.roll_back(whole[1].began, &stage.live.journal);
    let kept = stage.story().episodes();
    assert_eq!((kept.len(), &kept[0]), (2, &whole[0]));
    assert_eq!((&kept[1].sentences[..], kept[1].ended), (&whole[1].sentences[..1], Some(whole[1].began)));

    stage.live.teller.roll_back(whole[0].began, &stage.live.journal);
    assert_eq!(stage.story().episodes(), []);
    let crash = Suggestion::CrashLeader(stage.cluster.leader().unwrap().id);
    follow(&mut stage, &crash);
    assert_eq!(stage.story().episodes()[0].number, 3);
    assert_eq!(faults_of_form(stage.story().episodes()), [""; 0]);
}

#[test]
fn only_the_last_episodes_are_kept() {
    let scenario = calm(3, Features::default());
    let mut stage = Stage::new(&scenario, Sight::default());
    for _ in 0..300 {
        stage.act(isolation(&stage.cluster, NodeId(1)));
    }
    let numbers = stage.story().episodes().iter().map(|episode| episode.number);
    assert!(numbers.eq(101..=300));
}

#[test]
fn a_split_vote_is_offered_exactly_where_one_click_causes_it() {
    for (nodes, down, is_offered) in
        [(1, 0, false), (3, 0, false), (4, 0, true), (5, 0, true), (5, 2, true), (5, 3, false), (7, 1, true)]
    {
        for seed in 0..sweep::size(1, 20) {
            let mut scenario = calm(nodes, Features::default());
            scenario.settings.seed = seed;
            let mut stage = Stage::new(&scenario, Sight::default());
            stage.run(Duration::from_millis(1_000));
            let leader = stage.cluster.leader().unwrap().id;
            stage.act(
                (1..=down).map(|after| ToldAct::Crash(NodeId((leader.0 + after - 1) % nodes + 1))).collect::<Vec<_>>(),
            );
            stage.run(Duration::from_millis(1_000));
            let case = format!("{down} of {nodes} are down, seed {seed}");
            assert_eq!(!story::tying_nodes(&stage.cluster).is_empty(), is_offered, "{case}");
            if is_offered {
                follow(&mut stage, &Suggestion::Tie);
                let told = &stage.story().episodes().last().unwrap().sentences.clone();
                let is_after_tie =
                    |told: &story::Sentence| matches!(told.claim, story::Claim::Wins { unwon: Some(_), .. });
                assert!(told.iter().any(is_after_tie), "{case}: {told:#?}");
                assert_eq!(stage.errors, [""; 0], "{case}");
            }
        }
    }
}
