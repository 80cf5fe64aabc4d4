//! Asks the recorder about everything that the stage draws. Each answer must be about that thing, and agree with the drawing.

use std::collections::BTreeSet;

use model::state::questions::{self, completed, in_story_order, without_instant};
use model::state::ring::captions::{CaptionClaim, caption_claim};
use model::state::stage::log_table::{Detail, log_table};
use model::state::stage::queue_items::{self, Shown};
use node::codec;
use node::protocol::{LogPatch, Recovery, Report, Storage};
use page_protocol::{Explanation, Request, ToRecorder};
use raft_core::{Features, Instant, LogIndex, NodeId, Role};
use sim::Scenario;
use story::cluster::{Cluster, Node};
use story::{Claim, Headline, Sentence, ToldRun, headline};
use test_kit::page::live_run;
use test_kit::runs::{submit, with_every_fault};
use trace::UserAction;
use trace::tape::{NodeSegment, TAPE_BYTES_MAX, Tape};

use crate::answers::check_answer;
use crate::tab::{LIVE_NODES, Tab};

/// The width of the table of the logs: about five entries.
const ROOM: u32 = 150;

pub(crate) fn with_faults(seed: u64) -> Scenario {
    let options = with_every_fault(if seed.is_multiple_of(2) { 3 } else { 5 }, 5, 3);
    Scenario::drawn(seed, options)
}

/// Returns a live run in which the leader is cut off and never notices, and a follower is paused later.
fn run_with_old_leader() -> Vec<Vec<NodeSegment>> {
    let mut actions = vec![
        (1, UserAction::SetFeatures(Features::NONE)),
        (2, submit("create_queue 7")),
        (4, submit("push 1 42")),
        (7, submit("push 1 7")),
        (20, UserAction::SetPaused(NodeId(3), true)),
    ];
    let settings = netem::LinkSettings { cut: true, ..netem::LinkSettings::PERFECT };
    for (from, to) in [(1, 2), (2, 1), (1, 3), (3, 1)].map(|(from, to)| (NodeId(from), NodeId(to))) {
        actions.push((6, UserAction::SetLink { from, to, settings }));
    }
    live_run(25, &actions)
}

/// A person who clicks on the stage of a run.
struct Asker {
    tab: Tab,
    /// The name of the run, for errors.
    run: String,
    /// The kinds of things that were asked about.
    kinds: BTreeSet<String>,
    errors: Vec<String>,
}

impl Asker {
    fn of(scenario: &Scenario) -> Asker {
        let mut tab = Tab::new();
        tab.send(ToRecorder::Do(Request::SendStories(true)));
        let (name, bytes) = ("seed.ftq".to_owned(), sim::file::write(scenario).unwrap());
        tab.send(ToRecorder::OpenFile { name, bytes });
        Asker::at(tab, format!("seed {}", scenario.settings.seed))
    }

    fn at(tab: Tab, run: String) -> Asker {
        Asker { tab, run, kinds: BTreeSet::new(), errors: Vec::new() }
    }

    fn look_at(&mut self, at: Instant) {
        self.tab.send(ToRecorder::Do(Request::LookAt(Some(at))));
    }

    /// Asks about the headline and the nodes at an instant, and `with_values` also about terms, entries and items.
    fn ask_stage(&mut self, at: Instant, with_values: bool) {
        self.look_at(at);
        let cluster = self.tab.cluster();
        let mut clicks = vec![on_headline(cluster)];
        clicks.extend(cluster.nodes().map(|node| on_node(cluster, node)));
        if with_values {
            for node in cluster.nodes().filter(|node| node.status.is_some()) {
                let title = format!("Why is {} in {}?", node.id, node.term());
                clicks.push(click("term", questions::of_node("term", Some(node.id)), title, ""));
            }
            clicks.extend(on_entries(cluster));
            clicks.extend(on_items(cluster));
        }
        clicks.into_iter().for_each(|click| self.ask(click));
    }

    fn ask(&mut self, click: Click) {
        let answer = self.tab.why(&completed(&click.question, self.tab.cluster()));
        let agrees = |answer: &Explanation| {
            let first = &answer.causes[0].text;
            answer.title.contains(&click.title) && first.contains(&click.answer) && !first.contains("recording has no")
        };
        if !answer.as_ref().is_ok_and(agrees) {
            let said = answer.as_ref().map(|it| (it.at, &it.title, &it.causes[0].text));
            self.errors.push(format!("{}: {click:?} gets {said:?}", self.run));
        }
        if let Ok(answer) = answer {
            let ordered = in_story_order(answer.clone()).causes;
            assert_eq!((ordered.len(), &ordered[0]), (answer.causes.len(), &answer.causes[0]));
            assert!(ordered[1..].is_sorted_by_key(|cause| cause.at), "{ordered:?}");
        }
        self.kinds.insert(click.kind);
    }

    fn ask_sentence(&mut self, sentence: &Sentence) {
        let card = self.tab.why_sentence(sentence);
        if let Err(error) = card.and_then(|card| check_answer(sentence, &card)) {
            self.errors.push(format!("{}: {error}", self.run));
        }
        self.kinds.insert(kind_of(sentence));
    }
}

fn kind_of(sentence: &Sentence) -> String {
    let claim = format!("{:?}", sentence.claim);
    claim.split([' ', '(']).next().unwrap().to_owned()
}

/// A question, with a part of the title and of the first sentence that its answer must have.
#[derive(Debug)]
struct Click {
    kind: String,
    question: String,
    title: String,
    answer: String,
}

fn click(kind: &str, question: String, title: String, answer: &str) -> Click {
    Click { kind: kind.to_owned(), question, title, answer: answer.to_owned() }
}

fn on_headline(cluster: &Cluster) -> Click {
    let headline = headline(cluster);
    let (kind, title) = match headline {
        Headline::Leads { leader, .. } => ("a leader", format!("Why does {leader} lead term")),
        Headline::Election(candidate, _) => ("an election", format!(" {candidate} ")),
        Headline::OutOfReach(..) => ("out of reach", "Why is the leader out of reach?".to_owned()),
        Headline::NoLeader | Headline::LacksData => ("no leader", "Why is there no leader?".to_owned()),
        Headline::NoMajority(_) | Headline::FewVoters(_) | Headline::Starting => {
            ("no majority", "Why is there no majority?".to_owned())
        }
    };
    let answer = match headline {
        Headline::NoMajority(shortage) => Claim::NoMajority(shortage).to_string(),
        Headline::OutOfReach(..) => headline.detail(),
        _ => String::new(),
    };
    click(kind, questions::of_headline(&headline), title, &answer)
}

fn on_node(cluster: &Cluster, node: &Node) -> Click {
    let (id, term) = (node.id, node.term());
    let (kind, title, answer) = match caption_claim(cluster, node, None) {
        _ if !node.is_member() && (node.is_removed() || !node.paused) => {
            ("no member", format!("Why is {id} not a member?"), "")
        }
        Some(CaptionClaim::Crashed) => ("crashed", format!("Why does {id} not run?"), ""),
        Some(CaptionClaim::Paused) => ("paused", format!("Why is {id} paused?"), "was paused"),
        Some(CaptionClaim::Leads) => ("leader", format!("Why does {id} lead {term}?"), " won "),
        Some(CaptionClaim::Outdated) => ("old leader", format!("Why does {id} lead {term}?"), "still believes"),
        Some(CaptionClaim::Listens) => ("learner", format!("Why is {id} a learner?"), ""),
        Some(CaptionClaim::Candidate) => ("candidate", format!("Why is {id} a candidate?"), ""),
        _ if node.role() == Some(Role::PreCandidate) => ("pre-vote", format!("Why does {id} ask for pre-votes?"), ""),
        _ => ("follower", format!("Why is {id} a follower?"), ""),
    };
    click(kind, questions::of_state(id), title, answer)
}

fn on_entries(cluster: &Cluster) -> Vec<Click> {
    let mut clicks = Vec::new();
    for row in log_table(cluster, ROOM, Detail::Plain).rows {
        let (id, node) = (row.id, cluster.node(row.id).unwrap());
        for cell in row.cells {
            let index = cell.index;
            let (kind, title) = match cell.is_committed {
                false if index <= node.last_committed() => {
                    ("forgotten", format!("Why is entry {index} committed on {id}?"))
                }
                false => ("outlined", format!("Why is entry {index} not committed on {id}?")),
                true => ("filled", format!("Why does {id} know that entry {index} is committed?")),
            };
            let kind = format!("{kind} entry{}", if node.is_up() { "" } else { " of a crashed node" });
            clicks.push(click(&kind, questions::of_entry(node, index), title, ""));
        }
    }
    clicks
}

fn on_items(cluster: &Cluster) -> Vec<Click> {
    let Some(queue) = queue_items::queues(cluster).iter().max_by_key(|queue| queue.size) else {
        return Vec::new();
    };
    let drawn = |queue| {
        let all = queue_items::items(queue, 3).into_iter();
        all.filter_map(|shown| if let Shown::Item(item) = shown { Some(item) } else { None })
    };
    let mut clicks = Vec::new();
    for item in drawn(queue) {
        let question = questions::of_item(item, queue.qid, None);
        clicks.push(if story::diagnosis::queue_source(cluster).unwrap().is_up() {
            click("item", question, format!("Why is item {item} on "), "")
        } else {
            click("item of a snapshot", question, format!("item {item} "), "has crashed")
        });
    }
    for node in cluster.nodes().filter(|node| !node.is_removed()) {
        let (id, about) = (node.id, |item| questions::of_item(item, queue.qid, Some(node.id)));
        let own = node.queues.queues.iter().find(|own| own.qid == queue.qid && node.is_up());
        for item in own.into_iter().flat_map(drawn) {
            clicks.push(click("copy", about(item), format!("Why is item {item} on {id}?"), ""));
        }
        // The free space of a row asks about the newest item.
        let lacks = |item: &&i64| own.is_none_or(|own| own.size == own.items.len() as u64 && !own.items.contains(item));
        if let Some(&item) = queue.items.last().filter(lacks) {
            let (kind, answer) = if node.is_up() { ("no copy", "") } else { ("no queues", "has crashed") };
            clicks.push(click(kind, about(item), format!("Why is item {item} not on {id}?"), answer));
        }
    }
    clicks
}

#[test]
fn every_drawn_value_gets_an_answer_that_agrees_with_it() {
    let mut asker = Asker::at(Tab::watching(&run_with_old_leader(), 0), "the live run".to_owned());
    for tenth in sweep::sample(3, 2..24) {
        asker.ask_stage(Instant(tenth * 100_000 + 50_000), true);
    }
    let Asker { mut kinds, mut errors, .. } = asker;
    for seed in 0..sweep::size(1, 6) {
        let mut asker = Asker::of(&with_faults(seed));
        let told: ToldRun = codec::decode(&asker.tab.story.take().unwrap()).unwrap();
        for step in sweep::sample(5, 1..=24) {
            asker.ask_stage(Instant(step * 203_000), step % 3 == 0);
        }
        let sentences = told.episodes.iter().flat_map(|episode| &episode.sentences);
        sentences.for_each(|sentence| asker.ask_sentence(sentence));
        kinds.append(&mut asker.kinds);
        errors.append(&mut asker.errors);
    }
    assert!(errors.is_empty(), "{} answers differ:\n{}\n{kinds:?}", errors.len(), errors.join("\n"));
    let expected = [
        "a leader",
        "out of reach",
        "no majority",
        "crashed",
        "paused",
        "old leader",
        "filled entry",
        "outlined entry",
        "forgotten entry of a crashed node",
        "item",
        "copy",
        "no queues",
        "Gone",
        "Wins",
        "Committed",
    ];
    let missing: Vec<_> = expected.iter().filter(|kind| !kinds.contains(**kind)).collect();
    assert!(missing.is_empty() || !sweep::is_deep(), "{missing:?} are not in {kinds:?}");
}

#[test]
#[ignore = "slow: cargo xtask test --only sweeps"]
fn the_sentences_about_a_log_that_catches_up_can_be_asked() {
    let mut missing = vec!["LogEnds", "Drops", "GetsSnapshot"];
    for seed in 0..60 {
        let mut asker = Asker::of(&with_faults(seed));
        let told: ToldRun = codec::decode(&asker.tab.story.take().unwrap()).unwrap();
        let sentences = told.episodes.iter().flat_map(|episode| &episode.sentences);
        sentences
            .filter(|sentence| missing.contains(&&*kind_of(sentence)))
            .for_each(|sentence| asker.ask_sentence(sentence));
        assert_eq!(asker.errors, [""; 0]);
        missing.retain(|kind| !asker.kinds.contains(*kind));
        if missing.is_empty() {
            return;
        }
    }
    panic!("nobody could ask about {missing:?}");
}

#[test]
fn a_sentence_is_asked_about_its_own_instant() {
    let mut asker = Asker::of(&with_faults(0));
    let told: ToldRun = codec::decode(&asker.tab.story.take().unwrap()).unwrap();
    asker.look_at(told.until);
    let mut sentences = told.episodes.iter().flat_map(|episode| &episode.sentences);
    let won = sentences.find(|sentence| matches!(sentence.claim, Claim::Wins { .. } | Claim::Elected { .. }));
    let (won, at) = won.map(|sentence| (sentence, sentence.at)).unwrap();
    assert_eq!(asker.tab.why_sentence(won).unwrap().explanation.unwrap().at, at);
    let question = format!("at instant {at}, state of the cluster");
    assert_eq!(asker.tab.why(&question).unwrap().at, at);
    assert_eq!(asker.tab.why(without_instant(&question)).unwrap().at, told.until);
}

/// Stores the state of a simulated node as the page does in the present.
fn report(cluster: &mut Cluster, node: &node::Node) {
    let (id, status) = (node.view().id, node.status());
    if !cluster.node(id).unwrap().is_up() {
        let recovery = Recovery {
            hard_state: status.durable_hard_state,
            snapshot_index: status.snapshot_index,
            last_index: status.last_index,
            bytes: 0,
            dropped_bytes: 0,
            wall_ms: 0.0,
        };
        cluster.starting(id, node.boot_number());
        cluster.booted(id, Storage::Opfs, recovery);
    }
    let log = Some(LogPatch { from: status.snapshot_index.next(), entries: node.view().log.to_vec() });
    let (now, events, queues) = (node.now(), Vec::new(), None);
    cluster.report(id, Report { now, status, events, log, queues });
}

#[test]
fn a_crashed_or_restarted_node_has_the_same_entries_filled_in_the_present_and_in_the_past() {
    let (follower, submit) = (NodeId(2), |line: &str| UserAction::Submit(line.parse().unwrap()));
    let actions = [
        (2, submit("create_queue 7")),
        (4, submit("push 1 42")),
        (7, UserAction::Crash(follower)),
        (8, submit("push 1 7")),
        (10, UserAction::Crash(NodeId(1))),
        (11, UserAction::Start(follower)),
        (12, UserAction::Crash(follower)),
        (13, UserAction::Start(follower)),
    ];
    let run = live_run(30, &actions);
    let mut tab = Tab::watching(&run, 0);
    let (mut tape, mut present) = (Tape::new(&LIVE_NODES, TAPE_BYTES_MAX), Cluster::new(LIVE_NODES));
    for NodeSegment { node, boot, segment } in run.concat() {
        tape.add_segment(node, boot, segment).unwrap();
    }
    tape.start_known_members(&mut Vec::new());
    while tape.replay_next(&mut Vec::new()).is_some() || tape.skip_awaited_node() {}
    let filled = |cluster: &Cluster| -> Vec<Vec<LogIndex>> {
        let rows = log_table(cluster, 1_000, Detail::Plain).rows.into_iter();
        rows.map(|row| row.cells.iter().filter(|cell| cell.is_committed).map(|cell| cell.index).collect()).collect()
    };
    for tenth in 1..20 {
        // This is just before the actions of the tenth.
        let at = Instant(tenth * 100_000 - 1);
        for (id, node) in tape.cluster_at(at).nodes {
            match node {
                Some(node) => report(&mut present, &node),
                None => present.stopped(id, at, None),
            }
        }
        tab.send(ToRecorder::Do(Request::LookAt(Some(at))));
        assert_eq!(filled(tab.cluster()), filled(&present), "{at}");
        let [then, now] = [tab.cluster(), &present].map(|cluster| cluster.node(follower).unwrap());
        assert_eq!(then.last_committed(), now.last_committed(), "{at}");
        assert!(tenth < 7 || now.last_committed() >= LogIndex(4), "{at}");
        assert!(now.is_up() || filled(&present)[1].is_empty(), "a crash erases the commit index: {at}");
    }
}
