//! The story of a network that a person makes slow.

use model::state::settings::Settings;
use raft_core::{Duration, Features, Instant};
use sim::{Fault, FaultSpec};
use story::{Claim, Headline, Suggestion, ToldAct, headline};

use super::golden::{calm, follow};
use super::reading::last_action;
use super::slow_motion::REST;
use super::stage::{Sight, Stage};
use super::{check_texts, faults_of_form};

/// For each seed, gives a working cluster this delay, and calls `test` when that episode has ended.
fn with_delay(ms: u64, test: impl Fn(&mut Stage, u64)) {
    for seed in 0..sweep::size(2, 30) {
        let mut scenario = calm(5, Features::default());
        scenario.settings.seed = seed;
        let delay_us = ms * 1_000 - scenario.settings.delay_us;
        scenario.faults.push(Fault {
            at: Instant(REST.0),
            lasts: Duration(600 * REST.0),
            what: FaultSpec::Delay { delay_us, jitter_us: 0 },
        });
        let stage = &mut Stage::new(&scenario, Sight::default());
        stage.run(REST);
        let settings = Settings { delay_ms: ms as f64, ..Settings::default() };
        stage.act([ToldAct::Set(settings.as_told()[0])]);
        await_ending(stage);
        test(stage, seed);
        assert_eq!(stage.errors, [""; 0], "seed {seed}");
        assert_eq!(faults_of_form(stage.story().episodes()), [""; 0]);
        check_texts(&stage.texts);
    }
}

fn await_ending(stage: &mut Stage) {
    stage.run_until(Duration(30 * REST.0), |stage| !stage.story().is_open());
}

fn told(stage: &Stage) -> String {
    let episode = last_action(stage.story());
    let sentences = episode.sentences.iter().map(|told| format!(" {}", told.claim));
    format!("{}:{}", episode.heading, sentences.collect::<String>())
}

#[test]
fn a_short_delay_keeps_the_leader() {
    with_delay(40, |stage, seed| {
        let story = told(stage);
        assert!(story.starts_with("You changed the network: Messages now take 40 to 44 ms."), "{story}");
        assert!(story.ends_with("all 5 nodes take part."), "seed {seed}: {story}");
    });
}

#[test]
fn a_leader_that_outlasts_a_long_delay_is_told_with_its_stretched_timeout() {
    for ms in [200, 400] {
        with_delay(ms, |stage, seed| {
            stage.run(Duration(20 * REST.0));
            let (story, mut all) = (told(stage), stage.story().episodes().iter().flat_map(|it| &it.sentences));
            assert!(all.any(|it| matches!(it.claim, Claim::Stretched { .. })), "seed {seed}: {story}");
        });
    }
}

#[test]
fn a_very_long_delay_elects_nobody_until_the_timers_are_longer() {
    with_delay(1_600, |stage, seed| {
        let story = told(stage);
        assert!(story.ends_with("votes need 3200 ms to return, but the timeout is 300 ms."), "seed {seed}: {story}");
        stage.run(Duration(seed * REST.0));
        let next = Suggestion::LengthenTimers(3_200);
        assert_eq!(stage.story().suggestion(&stage.cluster).as_ref(), Some(&next), "seed {seed}");
        follow(stage, &next);
        await_ending(stage);
        let story = told(stage);
        assert!(story.starts_with("You changed the timers: The timeout is now 3850 to 11550 ms."), "{story}");
        assert!(matches!(headline(&stage.cluster), Headline::Leads { .. }), "seed {seed}: {story}");
    });
}
