//! One run has one story: at each sentence, the live run, its file and a link show the same screen.
//! `VISIT_SEEDS=200..1000` tries other seeds.

use ftqueue::{Label, Operation, QueueId, Write};
use model::state::settings::Settings;
use model::state::stage::live_story::StoryInput;
use model::state::stage::queue_items::shown_queue;
use node::codec::decode;
use page_protocol::{LIVE, RunId, ToRecorder};
use raft_core::{Duration, Feature, Features, Instant};
use rand::SeedableRng;
use rand::rngs::ChaCha8Rng;
use share::messages::Stills;
use sim::Scenario;
use story::cluster::Cluster;
use story::journal::{Author, QueueName, Record};
use story::requests::{Passage, Still};
use story::what_if::Kind;
use story::{Episode, Setting, ToldAct, headline};
use trace::UserAction;
use trace::tape::NodeSegment;
use what_if::messages::{FindOffer, Offer};

use super::golden::calm;
use super::slow_motion::REST;
use super::stage::{Sight, Stage, split};
use super::{Dice, await_ending, check_texts};
use crate::sharing::{check_ending, link, reader, story};
use crate::tab::Tab;
use crate::told_runs::agrees;

const CLICKS: usize = 10;

/// Lets the nodes delay their messages themselves, as Workers do.
pub(super) fn set_network(stage: &mut Stage, settings: &Settings) {
    stage.link = settings.link();
    for from in stage.cluster.members() {
        for to in stage.cluster.members().into_iter().filter(|to| *to != from) {
            let settings = netem::LinkSettings { cut: stage.cluster.is_cut(from, to), ..stage.link };
            stage.world.act(&UserAction::SetLink { from, to, settings }).unwrap();
        }
    }
    stage.set_timing(settings.timing());
}

pub(super) fn click(stage: &mut Stage, dice: &mut Dice) {
    let (qid, item) = (QueueId(1 + dice.below(2)), dice.pick(&[42, 42, 7]).unwrap());
    stage.beside = dice.node(&stage.cluster, |_| true);
    let acts = match dice.below(16) {
        0..=3 => vec![ToldAct::Call(Operation::Write(Write::Push { qid, item }))],
        4 => split(&stage.cluster, &Vec::from_iter(stage.cluster.members().into_iter().filter(|_| dice.below(2) == 0))),
        5 => {
            let settings = Settings { delay_ms: dice.pick(&[8.0, 60.0]).unwrap(), ..Settings::default() };
            set_network(stage, &settings);
            vec![ToldAct::Set(settings.as_told()[0])]
        }
        6 => {
            stage.set_features(Features::default().with(Feature::PreVote, dice.below(2) == 0));
            stage.live.take(stage.page_now(), StoryInput::Record(Record::Queue(QueueName::Id(qid))));
            vec![ToldAct::Set(Setting::Extensions)]
        }
        _ => dice.gesture(&stage.cluster).unwrap_or_default(),
    };
    let is_script =
        matches!(acts[..], [ToldAct::Call(_)]) && item == 7 && stage.live.admits_script_call(stage.page_now());
    if is_script {
        (stage.author, stage.beside) = (Author::Script, None);
    }
    stage.act(acts);
    stage.author = Author::Person;
}

/// Holds the nodes of a screen against those of the simulator.
fn assert_true(stage: &Stage, cluster: &Cluster, at: Instant) {
    let truth = &stage.diary.truth;
    for node in cluster.members_only() {
        if node.is_up() {
            let state = truth.at(node.id, at).expect("a node that is drawn as running runs");
            assert_eq!(
                (node.role(), node.term(), &node.log[..], &node.queues),
                (Some(state.status.role), state.status.term, &state.log[..], &state.queues),
                "{} at {at}",
                node.id
            );
        } else {
            // A crash is drawn from the click on, and the node's clock can be ahead.
            assert!(truth.during(node.id, at, at + stage.skew).any(|state| state.is_none()), "{} at {at}", node.id);
        }
    }
}

/// Returns what a person sees at each sentence of these episodes.
fn screens(stage: &Stage, tab: &mut Tab, run: RunId, episodes: &[Episode]) -> Vec<String> {
    let sentences = || {
        episodes
            .iter()
            .flat_map(|it| it.sentences.iter().map(move |told| (it, told)))
            // These come from a recorder, and the stage has none.
            .filter(|(_, told)| !matches!(told.claim, story::Claim::Found(_)))
    };
    let stills: Vec<Still> = decode(&tab.ask(&Stills(run, sentences().map(|(_, told)| told.at).collect()))).unwrap();
    let screen = |((episode, told), still): ((&Episode, &story::Sentence), Still)| {
        let cluster = still.cluster();
        let nodes = cluster.members_only().map(|node| {
            (
                node.role(),
                node.term().0,
                node.paused,
                &node.cut,
                Vec::from_iter(node.log.iter().map(|entry| entry.term.0)),
            )
        });
        assert_true(stage, &cluster, told.at);
        let queue = shown_queue(&cluster, still.viewpoint.queue, Label(-1));
        // A node runs only some time after the click that starts it.
        assert!(matches!(told.claim, story::Claim::Start { .. }) || agrees(&told.claim, &cluster), "{told:?}");
        format!(
            "{} {:x} {}: {} | {} | {:?} | {queue:?} | {:?}",
            told.at.0,
            still.shown.hash,
            episode.heading,
            told.claim,
            headline(&cluster),
            Vec::from_iter(nodes),
            still.viewpoint
        )
    };
    sentences().zip(stills).map(screen).collect()
}

#[track_caller]
fn assert_same(live: &[String], other: &[String], what: &str) {
    for position in 0..live.len().max(other.len()) {
        assert_eq!(live.get(position), other.get(position), "{what}, sentence {position}");
    }
}

/// Returns five nodes that delay their messages themselves.
pub(super) fn visited(seed: u64) -> Scenario {
    let mut scenario = calm(5, Features::default());
    scenario.settings.seed = seed;
    scenario.settings.delay_us = 0;
    scenario.settings.jitter_us = 0;
    scenario
}

/// Sets the page's network, and creates two queues. Returns the first states of the nodes.
pub(super) fn begin_visit(stage: &mut Stage) -> Vec<NodeSegment> {
    let founding = stage.world.take_segments();
    set_network(stage, &Settings::default());
    for label in [7, 8].map(Label) {
        stage.run(REST);
        stage.act([ToldAct::Call(Operation::Write(Write::CreateQueue { label }))]);
    }
    founding
}

/// Holds the first `count` episodes against the file and against a link to each. Returns the sender's tab and the lengths of the links.
pub(super) fn check_file_and_links(
    stage: &mut Stage,
    founding: Vec<NodeSegment>,
    count: usize,
    seed: u64,
) -> (Tab, Vec<usize>) {
    let mut tab = Tab::watching(&[founding, stage.world.take_segments()], 0);
    stage.live.take_unsent().into_iter().for_each(|(at, record)| tab.write(at, record));
    tab.send(ToRecorder::ClientEvents(std::mem::take(&mut stage.client_events)));
    let (all, mut opened) = (stage.story().episodes(), tab.reopened());
    for (at, _) in stage
        .live
        .journal
        .actions(Instant::NEVER)
        .filter(|(_, action)| action.author == Author::Person && !matches!(action.acts[0], ToldAct::Start(_)))
    {
        assert!(
            all.iter().any(|it| it.began == at && !it.sentences.is_empty()),
            "seed {seed}: the click at {at} has no sentence"
        );
    }
    let saved = story(&mut opened);
    assert_same(
        &screens(stage, &mut tab, LIVE, &all[..count]),
        &screens(stage, &mut opened, saved.run, &saved.episodes[..count.min(saved.episodes.len())]),
        &format!("seed {seed}, file"),
    );
    let check_link = |position| {
        let passage = Passage::of(LIVE, all, (position, position), stage.page_now()).unwrap();
        let link = link(&mut tab, &passage, None);
        let mut reader = reader(&link);
        let linked = story(&mut reader);
        let mut covered =
            Vec::from_iter(all.iter().filter(|it| (passage.from..=passage.until).contains(&it.began)).cloned());
        // The episode of a load can begin at the link's last instant, and grows after it.
        if let Some(load) = covered.last_mut().filter(|last| last.is_load()) {
            load.sentences.retain(|told| told.at <= passage.until);
        }
        assert_same(
            &screens(stage, &mut tab, LIVE, &covered),
            &screens(stage, &mut reader, linked.run, &linked.episodes),
            &format!("seed {seed}, link {position}"),
        );
        link.fragment.len()
    };
    let lengths = (0..count).map(check_link).collect();
    (tab, lengths)
}

/// Checks the visit of a seed. Returns the lengths of its links, and whether it has found a what-if.
fn visit(seed: u64) -> (Vec<usize>, bool) {
    let (mut dice, scenario) = (Dice(ChaCha8Rng::seed_from_u64(seed)), visited(seed));
    let mut stage =
        Stage::new(&scenario, Sight { late: Duration::from_millis([3, 40, 0][seed as usize % 3]), ..Sight::default() });
    stage.skew = Duration::from_millis(seed % 2 * 5);
    let founding = begin_visit(&mut stage);
    for _ in 0..CLICKS {
        let longest_us = dice.pick(&[30_000, 200_000, 1_000_000]).unwrap();
        stage.run(Duration(stage.skew.0 + 2 + dice.below(longest_us)));
        click(&mut stage, &mut dice);
    }
    await_ending(&mut stage, scenario.settings.timing.election_max);
    let count = stage.story().episodes().len();
    stage.run(REST);
    // The oracle dates each act by the clocks of the nodes.
    assert!(stage.skew > Duration(0) || stage.errors.is_empty(), "seed {seed}: {:?}", stage.errors);
    check_texts(&stage.texts);

    let (mut tab, lengths) = check_file_and_links(&mut stage, founding, count, seed);
    let all = stage.story().episodes();
    let position = 1 + dice.below(count as u64 - 1) as usize;
    let passage = Passage::of(LIVE, all, (position, position), stage.page_now()).unwrap();
    let mut kinds = Kind::ALL.into_iter().cycle().skip(seed as usize % Kind::ALL.len()).take(3);
    let found = kinds.find_map(|kind| decode::<Offer>(&tab.ask(&FindOffer(passage.clone(), kind))).unwrap().found);
    if let Some((change, ending)) = &found {
        check_ending(&mut tab, &passage, *change, ending);
    }
    (lengths, found.is_some())
}

#[test]
fn the_live_run_its_file_and_its_links_show_the_same_screens() {
    visits(false);
}

#[test]
fn they_do_so_with_skewed_clocks() {
    visits(true);
}

fn visits(is_skewed: bool) {
    let seeds = std::env::var("VISIT_SEEDS").unwrap_or(sweep::size("0..3", "0..200").to_owned());
    let (first, end) = seeds.split_once("..").unwrap();
    let (mut lengths, mut what_ifs, mut failed) = (Vec::new(), 0, Vec::new());
    for seed in (first.parse::<u64>().unwrap()..end.parse().unwrap()).filter(|seed| seed % 2 == u64::from(is_skewed)) {
        match std::panic::catch_unwind(|| visit(seed)) {
            Ok((own, has_what_if)) => {
                lengths.extend(own);
                what_ifs += usize::from(has_what_if);
            }
            Err(_) => failed.push(seed),
        }
    }
    assert_eq!(failed, [0; 0], "these seeds fail");
    lengths.sort_unstable();
    let median = lengths.get(lengths.len() / 2).copied().unwrap_or_default();
    println!("{} links, with {median} characters in the median; {what_ifs} what-ifs", lengths.len());
    assert!(median < 2_000 && (what_ifs >= 20 || !sweep::is_deep()));
}
