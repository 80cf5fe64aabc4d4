//! Checks that the story tells steps such as a stale read, even if no click has caused them.

use ftqueue::{Operation, QueueId, Read};
use model::state::stage::log_table::{Detail, log_table_showing};
use page_protocol::{LIVE, LogsRun, Question, ToRecorder};
use raft_core::{Duration, Feature, Features, NodeId, Rule, Rules};
use set_up::messages::RunLogs;
use share::figure::strip::strip;
use share::figure::{Colour, Shape};
use share::messages::Stills;
use story::journal::Author;
use story::requests::Passage;
use story::{Claim, Episode, Sentence, Suggestion, ToldAct};

use super::golden::{calm, follow};
use super::one_story::{begin_visit, check_file_and_links, visited};
use super::reading::{last_action, push, with_an_item};
use super::slow_motion::REST;
use super::stage::{Sight, Stage, isolation, kind, repair, split};
use super::{Dice, check_texts, faults_of_form};
use crate::sharing::stills;
use crate::tab::Tab;
use crate::told_runs::{checked_story, tab};

fn text(episode: &Episode) -> String {
    Vec::from_iter(episode.sentences.iter().map(|told| told.claim.to_string())).join(" ")
}

fn settle(stage: &mut Stage, acts: impl IntoIterator<Item = ToldAct>) {
    stage.act(acts);
    stage.run(REST);
}

fn link(one: NodeId, other: NodeId, cut: bool) -> [ToldAct; 2] {
    [(one, other), (other, one)].map(|(from, to)| ToldAct::Link { from, to, cut })
}

/// Returns the five nodes, beginning with the leader.
fn from_leader(stage: &Stage) -> [NodeId; 5] {
    let leader = stage.cluster.leader().unwrap().id;
    [0, 1, 2, 3, 4].map(|steps| NodeId((leader.0 + steps - 1) % 5 + 1))
}

/// Plays a visit in which a leader without a majority does not resign. Checks that file and links tell the same, and calls `then` with the
/// sender's tab.
fn visit(seed: u64, rules: Rules, play: impl FnOnce(&mut Stage), then: impl FnOnce(&Stage, &mut Tab)) {
    let mut scenario = visited(seed);
    scenario.settings.features = Features::default().with(Feature::CheckQuorum, false);
    scenario.settings.rules = rules;
    let mut stage = Stage::new(&scenario, Sight::default());
    let founding = begin_visit(&mut stage);
    stage.run(REST);
    play(&mut stage);
    assert_eq!(stage.errors, [""; 0], "seed {seed}");
    assert_eq!(faults_of_form(stage.story().episodes()), [""; 0]);
    check_texts(&stage.texts);
    let count = stage.story().episodes().len();
    stage.run(REST);
    let (mut tab, _) = check_file_and_links(&mut stage, founding, count, seed);
    then(&stage, &mut tab);
}

/// Draws the slide of an episode. Returns its texts, and the number of marked entries.
fn slide(tab: &mut Tab, episode: &Episode) -> (String, usize) {
    let passage = Passage { run: LIVE, sentences: episode.sentences.clone(), ..Passage::default() };
    let claims = episode.sentences.iter().map(|told| told.claim.clone());
    let frames = Vec::from_iter(claims.zip(stills(tab, &passage)));
    let (mut texts, mut marks) = (Vec::new(), 0);
    for shape in strip(&frames, Detail::Plain, &str::to_owned).shapes {
        match shape {
            Shape::Text { text, .. } => texts.push(text),
            Shape::Box { edge, .. } => marks += usize::from(edge == Colour::Ink),
        }
    }
    (texts.join(" "), marks)
}

fn episode_with<'a>(stage: &'a Stage, name: &str) -> &'a Episode {
    let all = stage.story().episodes();
    let found = all.iter().find(|it| it.sentences.iter().any(|told| kind(&told.claim) == name));
    found.unwrap_or_else(|| panic!("no {name} in {:#?}", Vec::from_iter(all.iter().map(text))))
}

#[test]
fn a_replaced_leader_completes_a_commit_and_the_cluster_is_not_said_to_wait() {
    for seed in 0..sweep::size(2, 24) {
        let by_person = seed % 2 == 0;
        let play = |stage: &mut Stage| {
            let [old, new, third, fourth, fifth] = from_leader(stage);
            settle(stage, push(42));
            stage.act([third, fourth, fifth].into_iter().flat_map(|id| link(old, id, true)));
            assert_eq!(text(last_action(stage.story())), format!("{old} now exchanges messages only with {new}."));
            stage.beside = Some(old);
            stage.act(push(7));
            stage.run(Duration::from_millis(40));
            settle(stage, split(&stage.cluster, &[old, third]));
            settle(stage, isolation(&stage.cluster, new));
            stage.author = if by_person { Author::Person } else { Author::Page };
            settle(stage, link(old, third, false));
            let expected = format!(
                "{old} has been replaced, but still commits 7: it counts 3 of 5 copies. \
                 {old} no longer reaches {new}, but its earlier confirmation still counts. \
                 The newer leader, {new}, has this entry, too."
            );
            let story = text(episode_with(stage, "Commits"));
            let whole = Vec::from_iter(stage.story().episodes().iter().map(text)).join("\n");
            assert!(story.contains(&expected) && !story.contains("waits"), "seed {seed}: {whole}");
            assert!(!by_person || story.contains("“push 7” "), "seed {seed}: {whole}");
            assert!(!whole.contains("it can commit nothing"), "seed {seed}: {whole}");
        };
        visit(seed, Rules::default(), play, |stage, tab| {
            let (texts, marks) = slide(tab, episode_with(stage, "Commits"));
            assert!(texts.contains("but still commits 7") && marks == 4, "{marks}: {texts}");
        });
    }
}

#[test]
fn a_stale_read_is_told_with_the_write_that_it_misses() {
    let rules = [Rule::ConfirmLeadershipBeforeRead, Rule::OnlyAcceptanceConfirms];
    for (seed, rule) in (0..sweep::size(2, 24)).zip(rules.into_iter().cycle()) {
        let play = |stage: &mut Stage| {
            let [old, other, ..] = from_leader(stage);
            settle(stage, isolation(&stage.cluster, old));
            stage.beside = Some(other);
            settle(stage, push(7));
            stage.beside = Some(old);
            settle(stage, [ToldAct::Call(Operation::Read(Read::Qsize { qid: QueueId(1) }))]);
            settle(stage, repair(&stage.cluster));
            let whole = Vec::from_iter(stage.story().episodes().iter().map(text)).join("\n");
            let expected = format!(
                "“push 7” is committed, but {old} has not applied it. {old} answers “qsize” from its outdated copy: 0 items."
            );
            let is_stale = whole.contains("The answer: the queue is empty.");
            assert!(is_stale || rule != rules[0], "seed {seed}: {whole}");
            assert_eq!(whole.contains(&expected), is_stale, "seed {seed}: {whole}");
        };
        visit(seed, Rules::without(rule), play, |stage, tab| {
            if rule == rules[0] {
                assert!(slide(tab, episode_with(stage, "ReadsStale")).0.contains("outdated copy"));
            }
        });
    }
}

#[test]
fn a_leader_walks_back_step_by_step_and_the_logs_mark_each_index() {
    for seed in 0..sweep::size(2, 24) {
        let play = |stage: &mut Stage| {
            let [old, other, ..] = from_leader(stage);
            settle(stage, push(42));
            stage.act(isolation(&stage.cluster, old));
            stage.beside = Some(old);
            settle(stage, push(7));
            stage.beside = Some(other);
            for item in 0..seed as i64 % 3 {
                settle(stage, push(item));
            }
            // The next leader does not know where the logs agree.
            settle(stage, [ToldAct::Crash(stage.cluster.leader().unwrap().id)]);
            stage.author = if seed % 2 == 0 { Author::Person } else { Author::Page };
            settle(stage, repair(&stage.cluster));
        };
        visit(seed, Rules::default(), play, |stage, tab| {
            let episode = episode_with(stage, "GoesBack");
            let is_step = |told: &&Sentence| matches!(told.claim, Claim::Differs { .. } | Claim::GoesBack { .. });
            let steps = Vec::from_iter(episode.sentences.iter().filter(is_step));
            for pair in steps.chunks(2) {
                let kinds = Vec::from_iter(pair.iter().map(|told| kind(&told.claim)));
                assert_eq!(kinds, ["Differs", "GoesBack"], "seed {seed}: {}", text(episode));
            }
            for step in &steps {
                let (index, [_, leader]) = step.claim.marked_entry().unwrap();
                let narrow = log_table_showing(&stage.cluster, 80, Detail::Plain, Some(index));
                let row = narrow.rows.iter().find(|row| row.id == leader).unwrap();
                assert!(row.cells.iter().any(|cell| cell.index == index), "{index}: {narrow:?}");
            }
            assert!(slide(tab, episode).1 >= steps.len());
        });
    }
}

#[test]
fn a_tie_ends_because_one_timeout_is_shorter() {
    with_an_item(30, |stage, seed| {
        follow(stage, &Suggestion::Tie);
        let story = text(last_action(stage.story()));
        let (_, end) = story.split_once("Timeouts are random").expect(&story);
        assert!(end.contains("had no winner"), "seed {seed}: {story}");
        check_texts(&stage.texts);
    });
}

#[test]
fn each_cut_in_one_direction_names_that_direction() {
    with_an_item(30, |stage, seed| {
        let mut dice = Dice::new(seed);
        for _ in 0..8 {
            let from = dice.node(&stage.cluster, |_| true).unwrap();
            let to = dice.node(&stage.cluster, |node| node.id != from).unwrap();
            let cut = !stage.cluster.is_cut(from, to);
            stage.act([ToldAct::Link { from, to, cut }]);
            let story = text(last_action(stage.story()));
            let (from, to) = if cut { (from, to) } else { (to, from) };
            assert_eq!(
                story.starts_with(&format!("Messages from {from} to {to} get lost.")),
                stage.cluster.is_cut(from, to) && !stage.cluster.is_cut(to, from),
                "seed {seed}: {story}"
            );
            stage.run(Duration::from_millis(dice.below(200)));
        }
        check_texts(&stage.texts);
    });
}

#[test]
fn the_story_of_the_way_to_given_logs_rebuilds_them() {
    let figure_7 = "1 1 1 4 4 5 5 6 6 6\n1 1 1 4 4 5 5 6 6\n1 1 1 4\n1 1 1 4 4 5 5 6 6 6 6\n1 1 1 4 4 5 5 6 6 6 7 7\n1 1 1 4 4 4 4\n1 1 1 2 2 2 3 3 3 3 3";
    for logs in ["1 2 4\n1 2\n1 2\n1\n1 3", "1 1 2\n1 1 3 3\n1 1 3", "1 1 3", figure_7] {
        let (mut tab, question) = (tab(), Question::from(&RunLogs(logs.to_owned(), LogsRun::History)));
        tab.send(ToRecorder::Ask { number: 1, question });
        let told = checked_story(&mut tab);
        let mut rebuilt = vec![Vec::new(); logs.lines().count()];
        let row = |id: NodeId| usize::from(id.0) - 1;
        for sentence in told.episodes.iter().flat_map(|episode| &episode.sentences) {
            match sentence.claim {
                Claim::Adds { leader, first, last, term } => {
                    assert_eq!(rebuilt[row(leader)].len() as u64 + 1, first.0);
                    rebuilt[row(leader)].resize(last.0 as usize, term.0.to_string());
                }
                Claim::Copies { node, leader, last, .. } => {
                    rebuilt[row(node)] = rebuilt[row(leader)][..last.0 as usize].to_vec();
                }
                Claim::Forgets { node, index } => rebuilt[row(node)].truncate(index.0 as usize - 1),
                _ => {}
            }
        }
        assert_eq!(Vec::from_iter(rebuilt.iter().map(|log| log.join(" "))).join("\n"), logs);
    }
}

#[test]
fn each_sentence_about_a_single_step_is_true_with_and_without_a_rule() {
    let rules = [Rule::FullMajority, Rule::CheckPreviousEntry, Rule::DropTailOnConflict];
    let mut kinds = std::collections::BTreeSet::new();
    for seed in 0..sweep::size(4, 100) {
        let (mut dice, mut scenario) = (Dice::new(seed), calm(3 + seed as u8 % 3, Features::NONE));
        scenario.settings.timing = sim::SLOW_TIMING;
        scenario.settings.rules = rules.get(seed as usize % 4).map_or(Rules::default(), |it| Rules::without(*it));
        let mut stage = Stage::new(&scenario, Sight::default());
        stage.author = Author::Script;
        for _ in 0..30 {
            let fired = dice.node(&stage.cluster, |node| node.is_up() && !node.paused);
            let acts = fired.filter(|_| dice.below(2) == 0).map(|id| vec![ToldAct::FireTimer(id)]);
            stage.act(acts.or_else(|| dice.gesture(&stage.cluster)).unwrap_or_default());
            stage.run(Duration::from_millis(dice.below(70)));
        }
        assert_eq!(stage.errors, [""; 0], "seed {seed}");
        kinds.append(&mut stage.kinds);
        assert_eq!(faults_of_form(stage.story().episodes()), [""; 0]);
        check_texts(&stage.texts);
    }
    assert!(["Adds", "Copies", "Commits"].iter().all(|it| kinds.contains(*it)));
}

#[test]
fn each_episode_of_a_run_that_breaks_a_guarantee_tells_something() {
    let few = [Rule::TruncateOnlyOnConflict, Rule::ConfirmLeadershipBeforeRead, Rule::CheckPreviousEntry];
    for &rule in sweep::size(&few[..], Rule::ALL) {
        let verdict = rules::work::verdict_without(rule, |_| true).unwrap();
        let Some(found) = verdict.finding() else { continue };
        let (mut tab, name, bytes) = (tab(), rule.name().to_owned(), sim::file::write(&found.scenario).unwrap());
        tab.send(ToRecorder::OpenFile { name, bytes });
        let told = crate::sharing::story(&mut tab);
        let whole = crate::told_runs::text(&told);
        assert!(!whole.contains(&Claim::Pending.to_string()), "{rule:?}: {whole}");
        let is_about_reads = rule.name().contains("read") || rule == Rule::OnlyAcceptanceConfirms;
        assert!(!is_about_reads || whole.contains("outdated copy"), "{whole}");
        assert!(rule != Rule::CheckPreviousEntry || whole.contains("in the wrong place"), "{whole}");
        if rule == Rule::ConfirmLeadershipBeforeRead {
            assert!(!whole.contains("earlier requests"), "each of its few calls is told: {whole}");
        }
    }
}

#[test]
fn the_first_push_and_the_first_crash_stay_short_and_know_their_cost() {
    with_an_item(60, |stage, seed| {
        let pushed = last_action(stage.story());
        assert_eq!(pushed.sentences.len(), 3, "seed {seed}: {}", text(pushed));
        // Four copies, at least two confirmations, and the answers to one heartbeat.
        assert!(pushed.cost(1).is_some_and(|cost| (6..=12).contains(&cost.messages)), "{:?}", pushed.cost(1));

        follow(stage, &Suggestion::CrashLeader(from_leader(stage)[0]));
        let crashed = last_action(stage.story());
        let kinds = Vec::from_iter(crashed.sentences.iter().map(|told| kind(&told.claim)));
        let has = |name: &str| usize::from(kinds.iter().any(|kind| kind == name));
        // A rival has a sentence when it stands, and one when it loses. A tie has one about the next try.
        let is_tie = text(crashed).contains("had no winner");
        let most = 5 + has("Competes") + has("Loses") + has("Refuses") + usize::from(is_tie);
        assert!(kinds.len() <= most, "seed {seed}: {kinds:?}");
        assert!(crashed.cost(kinds.iter().position(|kind| kind == "Wins").unwrap()).is_some());
        check_texts(&stage.texts);
    });
}

#[test]
fn a_picture_takes_an_instant_without_a_sentence() {
    let (mut tab, at) = (tab(), raft_core::Instant(812_345));
    let request = Stills(LIVE, vec![at]);
    let stills: Vec<story::requests::Still> = node::codec::decode(&tab.ask(&request)).unwrap();
    let frames = Vec::from_iter(stills.into_iter().map(|still| (None, still)));
    let texts = strip(&frames, Detail::Plain, &str::to_owned).shapes.into_iter().filter_map(|shape| match shape {
        Shape::Text { text, .. } => Some(text),
        Shape::Box { .. } => None,
    });
    assert!(Vec::from_iter(texts).join(" ").contains("(a) 0.812345 s: Node 1 leads."));
}
