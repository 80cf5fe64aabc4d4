//! Paces simulated clusters as the page paces its Workers, on a wall clock that is simulated too.

use std::collections::BTreeMap;

use ftqueue::{Label, Operation, QueueId, Write};
use model::state::settings::Settings;
use model::state::stage::pace::Pacer;
use raft_core::{Duration, Features, Instant};
use story::message_words::{Meaning, meaning};
use story::{Suggestion, ToldAct};

use super::golden::{calm, follow};
use super::stage::{Sight, Stage};

/// The page decides at least this often, in wall milliseconds.
const TICK_MS: f64 = 25.0;
pub(super) const REST: Duration = Duration::from_millis(1_000);

/// What a person sees of one consequence.
struct Watched {
    seconds: f64,
    /// The word of each message that matters and arrives, with the seconds for which it is on its way.
    messages: Vec<(String, f64)>,
}

fn watch(stage: &mut Stage, action: ToldAct) -> Watched {
    stage.act([action]);
    let mut pacer = Pacer::new(&Settings::default(), stage.world.now(), 0.0, false);
    let (mut instants, mut messages) = (Vec::<Instant>::new(), BTreeMap::new());
    loop {
        let (now, wall_ms) = (stage.world.now(), instants.len() as f64 * TICK_MS);
        // A roll call is answered by the next tick.
        instants.last().inspect(|asked| pacer.note_seen(**asked));
        let pace = pacer.pace(&stage.cluster, now, wall_ms, None);
        if !stage.story().is_open() && pacer.has_landed(pace, wall_ms) {
            break;
        }
        for flight in stage.cluster.flights.arriving(now) {
            if let Meaning::Says(word) = meaning(flight, &stage.cluster, None) {
                messages.entry(flight.id).or_insert((word, *flight));
            }
        }
        instants.push(now);
        let next = now + Duration((TICK_MS * pace.rate * 1e3) as u64);
        stage.run(next.min(pace.until.unwrap_or(next)).since(now));
    }
    let seconds = |from: Instant, until: Instant| {
        let ticks = instants.iter().filter(|at| (from..until).contains(at));
        ticks.count() as f64 * TICK_MS / 1e3
    };
    // A heartbeat that left before the action has only the rest of its way.
    let own = messages.into_values().filter(|(_, flight)| flight.sent >= instants[0]);
    Watched {
        seconds: seconds(Instant(0), Instant::NEVER),
        messages: own.map(|(word, flight)| (word, seconds(flight.sent, flight.ends))).collect(),
    }
}

#[test]
fn a_push_and_an_election_take_the_time_that_an_eye_needs() {
    let (mut pushes, mut elections, mut too_fast) = (Vec::new(), Vec::new(), Vec::new());
    for seed in sweep::sample(45, 0..200) {
        let mut scenario = calm(5, Features::default());
        scenario.settings.seed = seed;
        let mut stage = Stage::new(&scenario, Sight::default());
        stage.run(REST);
        stage.act([ToldAct::Call(Operation::Write(Write::CreateQueue { label: Label(7) }))]);
        // The actions come at every phase of the heartbeats.
        let rest = Duration(REST.0 + seed * 250);
        stage.run(rest);
        let (qid, item) = (QueueId(1), 42);
        let push = watch(&mut stage, ToldAct::Call(Operation::Write(Write::Push { qid, item })));
        stage.run(rest);
        let leader = stage.cluster.leader().unwrap().id;
        let election = watch(&mut stage, ToldAct::Crash(leader));
        let shows = |watched: &Watched, words: &[&str]| {
            let is_shown = |word: &&str| watched.messages.iter().any(|(shown, _)| shown == word);
            assert!(words.iter().all(is_shown), "seed {seed}: {:?}", watched.messages);
        };
        shows(&push, &["store 42", "stored", "committed"]);
        shows(&election, &["pre-vote?", "would vote", "vote for me?", "yes", "I lead"]);
        let all = push.messages.iter().chain(&election.messages);
        too_fast.extend(all.filter(|(_, seconds)| *seconds < 0.4).map(|message| (seed, message.clone())));
        pushes.push(push.seconds);
        elections.push(election.seconds);
    }
    assert_eq!(too_fast, []);
    for (what, mut seconds, range) in [("push", pushes, 2.0..=4.0), ("election", elections, 4.0..=10.0)] {
        seconds.sort_by(f64::total_cmp);
        let (least, median, most) = (seconds[0], seconds[seconds.len() / 2], seconds[seconds.len() - 1]);
        println!("{what}: {least} to {most} s, median {median} s");
        assert!(range.contains(&least) && range.contains(&most), "{what}: {seconds:?}");
    }
}

/// On a busy machine, the page stands still for seconds, and the nodes slow down late and answer a roll call late.
#[test]
fn no_wave_of_messages_passes_without_a_still_however_late_the_page_looks() {
    for seed in sweep::sample(13, 0..100) {
        let mut scenario = calm(5, Features::default());
        scenario.settings.seed = seed;
        let mut stage = Stage::new(&scenario, Sight::default());
        stage.run(REST);
        follow(&mut stage, &Suggestion::Push);
        stage.run(Duration(REST.0 + seed * 500));
        let (qid, item) = (QueueId(1), 7);
        stage.act([ToldAct::Call(Operation::Write(Write::Push { qid, item }))]);
        let mut now = stage.world.now();
        if seed % 2 == 1 {
            stage.run(Duration::from_millis(2));
            now = Instant(now.0 - seed * 400);
        }
        let mut pacer = Pacer::new(&Settings::default(), now, 0.0, true);
        let (mut wall_ms, mut words, mut called) = (0.0, Vec::new(), None);
        for tick in 0..1_000 {
            if let Some(called) = called.take_if(|_| tick % (1 + seed % 4) == 0) {
                pacer.note_seen(called);
            }
            let pace = pacer.pace(&stage.cluster, now, wall_ms, None);
            called = called.or(pace.unseen.map(|_| now));
            if pace.is_still {
                let meanings = (stage.cluster.flights.arriving(now)).map(|it| meaning(it, &stage.cluster, None));
                words.extend(meanings.filter_map(|meaning| match meaning {
                    Meaning::Says(word) => Some(word),
                    _ => None,
                }));
                pacer.leave_still(now);
            } else if !stage.story().is_open() && pacer.has_landed(pace, wall_ms) {
                break;
            } else {
                let gap_ms = [TICK_MS, 300.0, 2_000.0][((seed + tick) % 3) as usize];
                let next = now + Duration((gap_ms * pace.rate * 1e3) as u64);
                now = next.min(pace.until.unwrap_or(next)).max(now);
                stage.run(now.since(stage.world.now()));
                wall_ms += gap_ms;
            }
        }
        words.dedup();
        assert_eq!(words, ["store 7", "stored", "committed"], "seed {seed}");
    }
}

/// The tests in a browser follow the same way, and rely on these sentences.
#[test]
fn a_push_survives_the_crash_of_its_leader_in_every_election() {
    for seed in sweep::sample(45, 0..200) {
        let mut scenario = calm(5, Features::default());
        scenario.settings.seed = seed;
        let mut stage = Stage::new(&scenario, Sight::default());
        stage.run(REST);
        follow(&mut stage, &Suggestion::Push);
        let crash_leader = |stage: &mut Stage| {
            watch(stage, ToldAct::Crash(stage.cluster.leader().unwrap().id));
            stage.run(REST);
            let episode = stage.story().episodes().iter().rfind(|it| !it.heading.is_empty()).unwrap();
            let sentences: Vec<String> = episode.sentences.iter().map(|it| it.claim.to_string()).collect();
            sentences.join(" ")
        };
        let story = crash_leader(&mut stage);
        assert!(story.contains("gets 3 of 5 votes"), "seed {seed}: {story}");
        assert!(story.ends_with("Nothing is lost: 42 is on four nodes."), "seed {seed}: {story}");
        let (qid, item) = (QueueId(1), 7);
        stage.act([ToldAct::Call(Operation::Write(Write::Push { qid, item }))]);
        // From before the leader has the entry until just before the first answer of a follower.
        stage.run(Duration(seed * 70));
        let story = crash_leader(&mut stage);
        let endings = ["Your client resent 7", "already had 7", "lacked 7", "“push 7” is done"];
        assert!(endings.iter().any(|ending| story.contains(ending)), "seed {seed}: {story}");
        assert!(story.ends_with("Nothing is lost: 42 and 7 are on three nodes."), "seed {seed}: {story}");
    }
}

/// Heartbeats come late on a busy machine, so the followers stretch their timeouts.
#[test]
fn the_story_waits_for_stretched_timers() {
    for seed in 0..20 {
        let mut scenario = calm(5, Features::default());
        scenario.settings.seed = seed;
        let mut stage = Stage::new(&scenario, Sight::default());
        stage.run(REST);
        let leader = stage.cluster.leader().unwrap().id;
        let stretch = |stage: &Stage| {
            let followers = stage.cluster.nodes().filter(|node| node.id != leader);
            followers.filter_map(|node| Some(node.status.as_ref()?.stretch_tenths)).min().unwrap()
        };
        for _ in 0..12 {
            // Just too short for a timeout.
            let held_up = Duration::from_millis(9 * u64::from(stretch(&stage)));
            stage.act([ToldAct::SetPaused(leader, true)]);
            stage.run(held_up);
            stage.act([ToldAct::SetPaused(leader, false)]);
            stage.run(Duration::from_millis(140));
        }
        assert!(stretch(&stage) >= 80, "seed {seed}");

        let seconds = watch(&mut stage, ToldAct::Crash(leader)).seconds;
        assert!(seconds <= 10.0, "seed {seed}: {seconds} s");
        let episode = stage.story().episodes().iter().rfind(|it| !it.heading.is_empty());
        let sentences: Vec<String> = episode.unwrap().sentences.iter().map(|it| it.claim.to_string()).collect();
        assert!(sentences.join(" ").contains("gets 3 of 5 votes"), "seed {seed}: {sentences:?}");
        assert_eq!(stage.errors, Vec::<String>::new());
    }
}
