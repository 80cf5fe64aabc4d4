//! *Why?* on a sentence of the live run is about that sentence, however the page's clock differs from those of the nodes.
//! `WHY_SEEDS=200..1000` tries other seeds.

use std::collections::BTreeSet;

use ftqueue::{Label, Operation, QueueId, Write};
use model::state::settings::Settings;
use page_protocol::ToRecorder;
use raft_core::{Duration, Features, NodeId};
use rand::SeedableRng;
use rand::rngs::ChaCha8Rng;
use story::journal::Record;
use story::{Claim, Sentence, ToldAct};
use trace::tape::NodeSegment;

use super::golden::calm;
use super::one_story::{click, set_network};
use super::slow_motion::REST;
use super::stage::{Sight, Stage, kind};
use super::{Dice, await_ending};
use crate::answers::check_answer;
use crate::sharing::story;
use crate::tab::Tab;

const CLICKS: usize = 12;

/// Gives a stage the links of a page and a queue with an item. Returns the first states of its nodes.
fn prepare(stage: &mut Stage) -> Vec<NodeSegment> {
    let founding = stage.world.take_segments();
    set_network(stage, &Settings::default());
    let create = Write::CreateQueue { label: Label(7) };
    let push = Write::Push { qid: QueueId(1), item: 42 };
    for write in [create, push] {
        stage.run(REST);
        stage.act([ToldAct::Call(Operation::Write(write))]);
    }
    stage.run(REST);
    founding
}

/// Returns a tab that has recorded the run of a stage. Its journal has each fault so much later than the stage has written it.
fn recorded(stage: &mut Stage, founding: Vec<NodeSegment>, delay: Duration) -> Tab {
    let mut tab = Tab::watching(&[founding, stage.world.take_segments()], 0);
    for (at, record) in stage.live.take_unsent() {
        let is_fault = |act: &ToldAct| matches!(act, ToldAct::Crash(_) | ToldAct::SetPaused(..) | ToldAct::Link { .. });
        if matches!(&record, Record::Action(action) if is_fault(&action.acts[0])) {
            tab.write(at + delay, record);
        } else {
            tab.write(at, record);
        }
    }
    tab.send(ToRecorder::ClientEvents(std::mem::take(&mut stage.client_events)));
    tab
}

fn sentences(episodes: &[story::Episode]) -> Vec<Sentence> {
    episodes.iter().flat_map(|episode| episode.sentences.clone()).collect()
}

/// Asks about each sentence of a seed's visit. Returns the wrong answers, and notes the kinds of the claims.
fn visit(seed: u64, kinds: &mut BTreeSet<String>) -> Vec<String> {
    let mut dice = Dice(ChaCha8Rng::seed_from_u64(seed));
    let mut scenario = calm(if seed % 5 == 4 { 3 } else { 5 }, Features::default());
    scenario.settings.seed = seed;
    scenario.settings.delay_us = 0;
    scenario.settings.jitter_us = 0;
    let sight = Sight { late: Duration::from_millis([3, 40, 0][seed as usize % 3]), ..Sight::default() };
    let mut stage = Stage::new(&scenario, sight);
    let is_page_ahead = seed % 4 == 3;
    stage.skew = [Duration(5_000), Duration(40), Duration(0), Duration(0)][seed as usize % 4];
    let founding = prepare(&mut stage);
    for _ in 0..CLICKS {
        click(&mut stage, &mut dice);
        let longest_us = dice.pick(&[30_000, 200_000, 1_000_000]).unwrap();
        stage.run(Duration(stage.skew.0 + 1_000 + dice.below(longest_us)));
    }
    await_ending(&mut stage, scenario.settings.timing.election_max);
    let mut told = sentences(stage.story().episodes());
    stage.run(REST);
    let mut tab = recorded(&mut stage, founding, Duration(if is_page_ahead { 300 } else { 0 }));
    if is_page_ahead {
        tab = tab.reopened();
        told = sentences(&story(&mut tab).episodes);
    }
    kinds.extend(told.iter().map(|sentence| kind(&sentence.claim)));
    let check = |sentence: &Sentence| check_answer(sentence, &tab.why_sentence(sentence)?);
    let errors = told.iter().map(check).filter_map(Result::err);
    errors.map(|error| format!("seed {seed}: {error}")).collect()
}

#[test]
fn the_answer_to_each_told_sentence_is_about_its_fact() {
    let seeds = std::env::var("WHY_SEEDS").unwrap_or(sweep::size("0..4", "0..200").to_owned());
    let (first, end) = seeds.split_once("..").unwrap();
    let mut kinds = BTreeSet::new();
    let mut errors = Vec::new();
    for seed in first.parse::<u64>().unwrap()..end.parse().unwrap() {
        errors.extend(visit(seed, &mut kinds));
    }
    assert!(errors.is_empty(), "{} answers:\n{}", errors.len(), errors.join("\n"));
    for kind in ["Gone", "NothingLost", "Done"] {
        assert!(kinds.contains(kind), "{kind} is not in {kinds:?}");
    }
}

#[test]
fn a_lost_majority_names_each_crash_although_the_tape_has_the_last_one_later() {
    let mut scenario = calm(5, Features::default());
    scenario.settings.delay_us = 0;
    scenario.settings.jitter_us = 0;
    let mut stage = Stage::new(&scenario, Sight::default());
    stage.skew = Duration::from_millis(5);
    let founding = prepare(&mut stage);
    let crashed = [1, 2, 3].map(NodeId);
    for id in crashed {
        stage.act([ToldAct::Crash(id)]);
        stage.run(REST);
    }
    let told = sentences(stage.story().episodes());
    let mut tab = recorded(&mut stage, founding, Duration(0));
    for sentence in &told {
        check_answer(sentence, &tab.why_sentence(sentence).unwrap()).unwrap();
    }
    let last = told.last().unwrap();
    assert!(matches!(last.claim, Claim::NoMajority(_)), "{last:?}");
    let causes = tab.why_sentence(last).unwrap().explanation.unwrap().causes;
    let causes: Vec<String> = causes.into_iter().skip(1).map(|cause| cause.text).collect();
    assert_eq!(causes, crashed.map(|id| format!("{id} crashed.")));
}
