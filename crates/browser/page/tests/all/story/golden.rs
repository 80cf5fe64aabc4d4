//! Readable stories for each kind of action. `UPDATE_GOLDENFILES=1` writes `stories.txt` again.
//!
//! A block carries out its commands, and lets time pass until the story rests. It shows the new episodes, then the
//! headline and the suggestion.

use std::error::Error;
use std::fmt::Write as _;

use ftqueue::{Label, Operation, QueueId, Write};
use goldenscript::{Argument, Block, Command, Context, Runner};
use model::state::stage::halves::near_side;
use node::protocol::AdminRequest;
use raft_core::{Change, Duration, Feature, Features, NodeId, Standing, Timing};
use sim::{FaultKinds, Scenario, ScenarioOptions, Settings};
use story::diagnosis::best_log;
use story::{Suggestion, ToldAct, headline};

use super::stage::{Sight, Stage, isolation, repair, start_all};

/// Longer than an election takes.
const REST: Duration = Duration::from_millis(1_000);

/// Returns a cluster with the page's default timers and links, and without faults or calls.
pub(super) fn calm(nodes: u8, features: Features) -> Scenario {
    let options = ScenarioOptions {
        nodes: Some(nodes),
        faults: Some(FaultKinds::default()),
        timing: Some(Timing::default()),
        flush: Some(Duration::from_millis(2)),
        features: Some(features),
        ..ScenarioOptions::default()
    };
    let settings = Settings {
        delay_us: 8_000,
        jitter_us: 4_000,
        clients: 4,
        clients_are_told: true,
        compact_after: 4_096,
        priorities: Vec::new(),
        // Workers have no connections.
        connections_close: false,
        histories: sim::Histories::One,
        ..Settings::drawn(1, options)
    };
    Scenario { settings, faults: Vec::new(), operations: Vec::new(), moves: Vec::new() }
}

/// Does what the page does for a suggestion, and waits until the story rests.
pub(super) fn follow(stage: &mut Stage, suggestion: &Suggestion) {
    let change = |id, goal| vec![ToldAct::Admin(AdminRequest::ChangeMembers(Change::of(id, goal)))];
    let call = |write| vec![ToldAct::Call(Operation::Write(write))];
    let qid = QueueId(1);
    let actions = match *suggestion {
        Suggestion::Push => {
            stage.act(call(Write::CreateQueue { label: Label(7) }));
            stage.run_until(REST, |stage| stage.diary.calls.iter().all(|called| called.result.is_some()));
            call(Write::Push { qid, item: 42 })
        }
        Suggestion::PushMany(_, count) => {
            for item in 1..count as i64 {
                stage.act(call(Write::Push { qid, item }));
                stage.run(Duration::from_millis(100));
            }
            call(Write::Push { qid, item: 0 })
        }
        Suggestion::Pop => call(Write::Pop { qid }),
        Suggestion::CrashLeader(id) | Suggestion::Crash(id) => vec![ToldAct::Crash(id)],
        Suggestion::Start(id) => vec![ToldAct::Start(id)],
        Suggestion::StartAll => start_all(&stage.cluster),
        Suggestion::Isolate(id) => isolation(&stage.cluster, id),
        Suggestion::Disturb { node, pre_vote } => {
            stage.set_features(stage.cluster.options.features.with(Feature::PreVote, pre_vote));
            isolation(&stage.cluster, node)
        }
        Suggestion::Cut => {
            let (cluster, ids) = (&stage.cluster, stage.cluster.members());
            let leader = ids.iter().position(|id| *id == cluster.leader().unwrap().id).unwrap();
            let near = near_side(&Vec::from_iter(cluster.nodes().map(|node| node.runs())), leader);
            let pairs = (0..ids.len()).flat_map(|one| (0..ids.len()).map(move |other| (one, other)));
            let across = pairs.filter(|(one, other)| near[*one] != near[*other]);
            across.map(|(one, other)| ToldAct::Link { from: ids[one], to: ids[other], cut: true }).collect()
        }
        Suggestion::TakeRule => return stage.live.teller.story.note_dare(),
        Suggestion::PaperRaft(_) => {
            stage.set_features(story::as_in_paper(stage.cluster.options.features));
            Vec::new()
        }
        Suggestion::Tie => {
            stage.set_features(story::as_in_paper(stage.cluster.options.features));
            story::tying_nodes(&stage.cluster).into_iter().map(ToldAct::FireTimer).collect()
        }
        Suggestion::RepairAll => repair(&stage.cluster),
        Suggestion::Release(message, to) => vec![ToldAct::Message(message, to, node::protocol::MessageAction::Release)],
        Suggestion::Resume(id) => vec![ToldAct::SetPaused(id, false)],
        Suggestion::AddNode | Suggestion::AddAnother(_) => {
            change(NodeId(stage.cluster.nodes().count() as u8 + 1), Standing::Voter)
        }
        Suggestion::RemoveLeader(id) => change(id, Standing::Outside),
        Suggestion::Transfer(id) => vec![ToldAct::Admin(AdminRequest::TransferLeadership(Some(id)))],
        Suggestion::Wipe(id) => vec![ToldAct::Wipe(id)],
        Suggestion::LengthenTimers(round_trip_ms) => {
            let mut settings = model::state::settings::Settings::default();
            settings.fit_timers(round_trip_ms);
            stage.set_timing(settings.timing());
            let first = best_log(&stage.cluster).map(ToldAct::FireTimer);
            [ToldAct::Set(settings.as_told()[1])].into_iter().chain(first).collect()
        }
        Suggestion::ChangeSides | Suggestion::Learn => Vec::new(),
    };
    stage.act(actions);
    stage.run(REST);
}

/// Returns the key and the value of an argument.
fn parts(argument: &Argument) -> (Option<&str>, &str) {
    match argument {
        Argument::KeyValue(key, value) => (Some(key), value),
        Argument::Positional(value) => (None, value),
        _ => (None, ""),
    }
}

#[derive(Default)]
struct Script {
    stage: Option<Stage<'static>>,
    /// The number of the last episode that was shown.
    shown: u32,
}

impl Script {
    fn create(&mut self, command: &Command) -> Result<(), Box<dyn Error>> {
        let (mut scenario, mut sight) = (calm(5, Features::default()), Sight::default());
        for argument in &command.args {
            let settings = &mut scenario.settings;
            match parts(argument) {
                (Some("nodes"), count) => settings.nodes = count.parse()?,
                (Some("snapshot_after"), count) => settings.compact_after = count.parse()?,
                (Some("processes"), count) => sight.processes = Some(count.parse()?),
                (Some("without"), name) => {
                    let feature = Feature::ALL.iter().find(|feature| feature.name() == name);
                    settings.features = settings.features.with(*feature.ok_or("no such extension")?, false);
                }
                (None, "in_memory") => sight.in_memory = true,
                _ => return Err("no such setting".into()),
            }
        }
        *self = Script { stage: Some(Stage::new(Box::leak(Box::new(scenario)), sight)), shown: 0 };
        Ok(())
    }
}

impl Runner for Script {
    type Command = Command;

    fn run(&mut self, command: &Command, _: &Context) -> Result<String, Box<dyn Error>> {
        if command.name == "cluster" {
            return self.create(command).map(|()| String::new());
        }
        let stage = self.stage.as_mut().ok_or("no cluster")?;
        let cluster = &stage.cluster;
        let word = command.args.first().map_or("", |argument| parts(argument).1);
        let leader = cluster.leader().map(|leader| leader.id);
        let node = || {
            match word {
                "leader" => leader,
                "follower" => {
                    cluster.members_only().find(|node| node.runs() && Some(node.id) != leader).map(|node| node.id)
                }
                "paused" => cluster.nodes().find(|node| node.paused).map(|node| node.id),
                number => number.parse().ok().map(NodeId),
            }
            .ok_or("no such node")
        };
        let change = |id, goal| ToldAct::Admin(AdminRequest::ChangeMembers(Change::of(id, goal)));
        let actions = match command.name.as_str() {
            "crash" => vec![ToldAct::Crash(node()?)],
            "start" => start_all(cluster),
            "wipe" => vec![ToldAct::Wipe(node()?)],
            "pause" => vec![ToldAct::SetPaused(node()?, true)],
            "resume" => vec![ToldAct::SetPaused(node()?, false)],
            "fire" => vec![ToldAct::FireTimer(node()?)],
            "isolate" => isolation(cluster, node()?),
            "cut" => vec![ToldAct::Link { from: leader.ok_or("no leader")?, to: node()?, cut: true }],
            "recover" => vec![ToldAct::Recover],
            "repair" => repair(cluster),
            "add" => vec![change(node()?, Standing::Voter)],
            "remove" => vec![change(node()?, Standing::Outside)],
            "transfer" => vec![ToldAct::Admin(AdminRequest::TransferLeadership(Some(node()?)))],
            "call" => vec![ToldAct::Call(node::command_line::parse(word)?)],
            "wait" => {
                stage.run(Duration::from_millis(word.parse()?));
                Vec::new()
            }
            "hide" => {
                stage.run(REST);
                self.shown = stage.story().episodes().last().map_or(0, |episode| episode.number);
                Vec::new()
            }
            "accept" => {
                follow(stage, &stage.story().suggestion(cluster).ok_or("no suggestion")?);
                Vec::new()
            }
            _ => return Err("no such command".into()),
        };
        stage.act(actions);
        Ok(String::new())
    }

    fn end_block(&mut self, _: &Block) -> Result<String, Box<dyn Error>> {
        let stage = self.stage.as_mut().ok_or("no cluster")?;
        stage.run(REST);
        stage.run_until(Duration(5 * REST.0), |stage| !stage.story().is_open());
        assert_eq!(stage.errors, [""; 0]);
        let mut text = String::new();
        for episode in stage.story().episodes().iter().filter(|episode| episode.number > self.shown) {
            let ms = |at: raft_core::Instant| at.since(episode.began).0 / 1_000;
            let lasted = ms(episode.ended.ok_or("an episode is still open")?);
            writeln!(text, "{}", format!("[{}, {lasted} ms] {}", episode.title, episode.heading).trim_end())?;
            for sentence in &episode.sentences {
                writeln!(text, "{:>5}  {}", ms(sentence.at), sentence.claim)?;
            }
        }
        self.shown = stage.story().episodes().last().map_or(0, |episode| episode.number);
        let headline = headline(&stage.cluster);
        writeln!(text, "{}", format!("= {headline}. {}", headline.detail()).trim_end())?;
        if let Some(next) = stage.story().suggestion(&stage.cluster) {
            writeln!(text, "{}", format!("> {}. {}", next.label(), next.question()).trim_end())?;
        }
        Ok(text)
    }
}

#[test]
fn each_action_has_its_story() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/all/story/stories.txt");
    goldenscript::run(&mut Script::default(), path).unwrap();
}

/// Most stories of the file have five nodes, and a sentence can be wrong for one other size alone.
#[test]
fn the_sentences_about_a_majority_fit_each_size_of_the_cluster() {
    for nodes in 2..=9 {
        // The first two suggestions are a push, and the crash of the leader.
        let script = format!("cluster nodes={nodes}\n---\n\naccept\n---\n\naccept\n---\n");
        let story = goldenscript::generate(&mut Script::default(), &script).unwrap();
        let majority = format!("{} of {nodes}", nodes / 2 + 1);
        assert!(story.contains(&format!("A majority, {majority}, has stored it.")), "{story}");
        let has_successor = story.contains(&format!("gets {majority} votes and becomes leader"));
        assert_eq!(has_successor, nodes > 2, "{story}");
    }
}
