//! Holds the cards against the run: each decision has its rule, its conditions give that decision, and its values stand in the real code.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use model::state::inside::sentence_message::message_of;
use model::state::questions;
use model::state::ring::count::{Counted, count};
use model::state::stage::queue_items::are_only_on_disks;
use node::codec;
use node::protocol::{MessageSummary, NodeEvent};
use page_protocol::{LearnRequest, NO_ANSWER, Request, ToRecorder};
use raft_core::{Instant, NodeId};
use story::flights::Flight;
use story::{Claim, Sentence, ToldRun};
use test_kit::page::live_run;
use test_kit::runs::submit;
use trace::{RunEventKind, UserAction};
use why::messages::{AskWhy, LookInside, MessageCard, RuleUse, WhyCard};
use why::state::code::with_values;
use why::state::excerpt::Excerpt;
use why::state::node::{details, in_memory, on_disk, question_of_detail};

use crate::answers::check_answer;
use crate::asking::with_faults;
use crate::tab::{LIVE_NODES, Tab};
use crate::told_lessons::{learn, open};
use crate::told_runs::look_at;

static EXCERPTS: LazyLock<String> = LazyLock::new(|| site::excerpts::cut_all(&root().join("www")).unwrap());

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..")
}

fn run_with_faults(seed: u64) -> (Tab, ToldRun) {
    told_run(&with_faults(seed))
}

pub(crate) fn told_run(scenario: &sim::Scenario) -> (Tab, ToldRun) {
    let mut tab = Tab::new();
    tab.send(ToRecorder::Do(Request::SendStories(true)));
    tab.send(ToRecorder::OpenFile { name: "seed.ftq".to_owned(), bytes: sim::file::write(scenario).unwrap() });
    let told = codec::decode(&tab.story.take().unwrap()).unwrap();
    (tab, told)
}

/// Calls `look` at the end of each step of a lesson whose story has changed.
fn each_step(name: &str, mut look: impl FnMut(&mut Tab, ToldRun)) {
    let mut tab = open(name);
    for step in 0..tab.lesson.about.steps {
        learn(&mut tab, LearnRequest::Go(step));
        learn(&mut tab, LearnRequest::Answer(NO_ANSWER));
        if let Some(story) = tab.story.take() {
            let told: ToldRun = codec::decode(&story).unwrap();
            look_at(&mut tab, told.until);
            look(&mut tab, told);
        }
    }
}

pub(crate) fn sentences(told: &ToldRun) -> impl Iterator<Item = &Sentence> {
    told.episodes.iter().flat_map(|episode| &episode.sentences)
}

fn card(tab: &mut Tab, question: Option<String>, sentence: Option<&Sentence>) -> WhyCard {
    let sentence = sentence.cloned();
    codec::decode(&tab.card(&AskWhy { question, sentence }).unwrap()).unwrap()
}

pub(crate) fn rules(tab: &mut Tab, question: Option<String>, sentence: Option<&Sentence>) -> Vec<RuleUse> {
    card(tab, question, sentence).rules
}

pub(crate) fn message_card(tab: &mut Tab, flight: &Flight, at: Instant) -> MessageCard {
    look_at(tab, at);
    codec::decode(&tab.card(&LookInside(flight.into())).unwrap()).unwrap()
}

/// Returns the rules without the instants of their questions.
fn undated(rules: &[RuleUse]) -> Vec<RuleUse> {
    let mut rules = rules.to_vec();
    for check in rules.iter_mut().flat_map(|rule| &mut rule.checks) {
        check.question = questions::without_instant(&check.question).to_owned();
    }
    let code = rules.iter_mut().flat_map(|rule| &mut rule.code);
    for value in code.flat_map(|code| &mut code.values) {
        value.question = questions::without_instant(&value.question).to_owned();
    }
    rules
}

/// What is wrong with the cards so far, and which lines of code they have shown.
#[derive(Default)]
struct Review {
    run: String,
    errors: BTreeSet<String>,
    shown: BTreeSet<String>,
}

impl Review {
    fn require(&mut self, is_so: bool, what: impl FnOnce() -> String) {
        self.errors.extend((!is_so).then(|| format!("{}: {}", self.run, what())));
    }

    fn rule(&mut self, rule: &RuleUse) {
        let fails = rule.checks.iter().any(|check| !check.holds);
        // The card of an edited line shows that line beside Raft's, and says that the edit has overruled a check.
        let is_changed = !rule.rules_off.is_empty() || !rule.edited_lines.is_empty();
        self.require(fails == rule.is_refusal || is_changed, || format!("the checks contradict {rule:?}"));
        self.require(rule.code.len() + rule.edited_lines.len() > 0, || format!("no code for {rule:?}"));
        for check in &rule.checks {
            self.require(check.values.is_empty() == check.question.is_empty(), || format!("{check:?} cannot be asked"));
        }
        for code in &rule.code {
            let excerpt = Excerpt::find_all(&EXCERPTS, &code.name).into_iter().next().expect(&code.name);
            let lines = with_values(&excerpt, &code.values);
            let placed = lines.iter().flat_map(|line| &line.pieces).filter(|(_, value)| value.is_some()).count();
            if self.shown.insert(code.name.clone()) {
                let source = std::fs::read_to_string(root().join(&excerpt.file)).unwrap();
                for line in &lines {
                    let text: String = line.pieces.iter().map(|(text, _)| &**text).collect();
                    assert_eq!(source.lines().nth(line.number - 1).unwrap().trim(), text);
                }
            }
            self.require(placed == code.values.len(), || format!("{} lacks an expression", code.name));

            for value in &code.values {
                let is_setting = value.expression.contains(".rules.") || value.expression.contains(".features.");
                self.require(value.question.is_empty() == is_setting, || format!("{value:?} cannot be asked"));
            }

            // The code, computed with the shown values, must give the decision.
            let text = |name: &str| &code.values.iter().find(|it| it.expression == name).unwrap().value;
            let value = |name: &str| text(name).parse::<u64>().unwrap();
            let refuses = match &*code.name {
                "vote-log" => {
                    (value("their_last_term"), value("their_last_index"))
                        < (value("our_last_term"), value("our_last_index"))
                }
                "is_up_to_date" => {
                    (value("their_term"), value("their_index")) < (value("our_term"), value("our_index"))
                }
                "is_vote_free" => text("has_voted") == "true" && text("voted_for_them") == "false",
                "obeys_leader" => value("their_term") < value("our_term"),
                "may_commit" => value("entry_term") != value("our_term"),
                "vote-stale" => value("request.term") < value("self.hard_state.term"),
                "vote-once" => {
                    !["None", &format!("Some({})", value("candidate"))].contains(&&**text("self.hard_state.voted_for"))
                }
                "stale-leader" => value("append.term") < value("ours"),
                "append-mismatch" => {
                    *text("self.log.term_at(prev_log_index)") != format!("Some({})", value("prev_log_term"))
                }
                "append-truncate" => value("index") > value("self.log.last_index()"),
                "confirmation" => value("match_index") <= value("progress.match_index"),
                "candidate-start" => value("term") != value("self.hard_state.term") + 1,
                "commit-term" => value("term") != value("self.hard_state.term"),
                _ => continue,
            };
            self.require(refuses == rule.is_refusal || is_changed, || format!("the code contradicts {rule:?}"));
        }
    }

    fn sentence(&mut self, tab: &mut Tab, told: &ToldRun, sentence: &Sentence) {
        use Claim as C;
        let card = card(tab, None, Some(sentence));
        if let Err(error) = check_answer(sentence, &card) {
            self.require(false, || error);
        }
        let rules = card.rules;
        rules.iter().for_each(|rule| self.rule(rule));
        for check in rules.iter().flat_map(|rule| &rule.checks).filter(|it| !it.question.is_empty()) {
            let answer = tab.card(&AskWhy { question: Some(check.question.clone()), sentence: None });
            let title = answer.map(|bytes| codec::decode::<WhyCard>(&bytes).unwrap().explanation.unwrap().title);
            // The step may have raised the term, but the answer is about the shown one.
            let term = check.values.split_once("currentTerm ").filter(|_| check.question.contains(", term of"));
            let is_right = |title: &String| term.is_none_or(|(_, term)| title.contains(&format!("term {term}")));
            self.require(title.as_ref().is_ok_and(is_right), || format!("{check:?} gets {title:?}"));
        }
        let values = rules.iter().flat_map(|rule| &rule.code).flat_map(|code| &code.values);
        for value in values.filter(|it| !it.question.is_empty()) {
            let answer = tab.card(&AskWhy { question: Some(value.question.clone()), sentence: None });
            self.require(answer.is_ok(), || format!("{value:?} gets {answer:?}"));
        }
        let expected = match &sentence.claim {
            C::TimesOut { node, .. } => format!("{node}’s timer runs out."),
            C::Stands { node, term, .. } | C::Competes { node, term } | C::RaisedTerm { node, term, .. } => {
                format!("{node} starts {term} ")
            }
            C::KeptTerm { node, .. } => format!("{node} asks for pre-votes"),
            C::Refuses { voter, candidate, .. } => format!("{voter} says no to {candidate}."),
            C::Wins { leader, .. } | C::Elected { leader, .. } => format!("{leader} becomes leader."),
            C::StepsDown { node, newer: Some(term) } => format!("{node} enters {term} "),
            C::Follows { node, leader } => format!("{node} follows {leader}."),
            C::LogEnds { node, .. } | C::Differs { node, .. } => format!("{node} refuses"),
            C::Drops { node, .. } | C::Overwrites { node, .. } => format!("{node} drops"),
            C::GetsSnapshot { node, .. } => format!("{node} replaces"),
            C::Written { leader, index, .. } => format!("{leader} stores entry {index}."),
            C::Committed { leader, .. } | C::Commits { leader, .. } => format!("{leader} commits"),
            C::CannotCommit { leader, index, .. } => format!("{leader} does not commit entry {index} "),
            // With a rule off, it only believes that.
            C::Confirmed { leader } if tab.panel.ablation.rules != raft_core::Rules::default() => {
                format!("{leader} believes that it still leads")
            }
            C::Confirmed { leader } => format!("{leader} knows that it still led"),
            C::StepsDown { node, .. }
            | C::HandsOver { from: node, .. }
            | C::Declines { node, .. }
            | C::Back { node, .. }
            | C::Rejoins { node }
            | C::Redirects { node, .. } => node.to_string(),
            C::Done { .. } => "applies".to_owned(),
            C::Learns { .. } | C::PlansLeave { .. } | C::BothMajorities { .. } | C::Members { .. } => {
                "uses the members".to_owned()
            }
            _ => return,
        };
        let outcome = rules.first().map(|rule| &rule.outcome);
        self.require(outcome.is_some_and(|it| it.contains(&expected)), || format!("{sentence:?} gets {outcome:?}"));
        if matches!(sentence.claim, C::Written { is_sent: true, .. } | C::Wins { votes: Some((2.., _)), .. }) {
            self.require(message_of(sentence, &told.lanes).is_some(), || format!("{sentence:?} has no message"));
        }
    }

    #[track_caller]
    fn end(self, expected: &str) {
        assert!(self.errors.is_empty(), "{} errors:\n{}", self.errors.len(), Vec::from_iter(self.errors).join("\n"));
        let missing: Vec<_> = expected.split(' ').filter(|name| !self.shown.contains(*name)).collect();
        assert!(missing.is_empty() || !sweep::is_deep(), "{missing:?} are not in {:?}", self.shown);
    }
}

#[test]
fn each_told_decision_of_a_run_with_faults_has_its_rule() {
    let mut review = Review::default();
    for seed in 0..sweep::size(1, 24) {
        let (mut tab, told) = run_with_faults(seed);
        review.run = format!("seed {seed}");
        sentences(&told).for_each(|sentence| review.sentence(&mut tab, &told, sentence));
    }
    review.end("follower-timeout is_up_to_date vote-count votes_needed commit-term may_commit start");
}

#[test]
fn each_told_decision_of_the_lessons_has_its_rule() {
    let files = std::fs::read_dir(root().join("www/texts/en/lessons")).unwrap();
    let names: BTreeSet<String> =
        files.map(|file| file.unwrap().path().file_stem().unwrap().display().to_string()).collect();
    let mut review = Review::default();
    for name in sweep::sample(30, names) {
        let mut seen = Vec::new();
        review.run.clone_from(&name);
        each_step(&name, |tab, told| {
            for sentence in sentences(&told) {
                if !seen.contains(sentence) {
                    seen.push(sentence.clone());
                    review.sentence(tab, &told, sentence);
                }
            }
        });
    }
    review.end("pre-vote-ask pre-vote-answer read repeat install append-truncate transfer members check-quorum");
}

#[test]
fn a_copy_of_the_receiver_does_with_a_message_what_the_receiver_then_does() {
    let (mut review, mut compared) = (Review::default(), 0);
    for seed in 0..sweep::size(1, 8) {
        let (mut tab, told) = run_with_faults(seed);
        review.run = format!("seed {seed}");
        // The copy knows nothing of a second message that arrives in the same microsecond.
        let mut arrivals = BTreeMap::new();
        sim::run_observed(
            &with_faults(seed),
            |_| true,
            |event| {
                if let RunEventKind::Reported { node, event: NodeEvent::Received { .. } } = event.what {
                    *arrivals.entry((node, event.at)).or_insert(0) += 1;
                }
            },
        );
        for flight in
            told.lanes.messages().filter(|it| it.sent < it.ends && it.ends < told.until).step_by(sweep::size(15, 3))
        {
            let before = message_card(&mut tab, flight, Instant(flight.ends.0 - 1));
            let is_alone = arrivals.get(&(flight.to, flight.ends)) == Some(&1);
            let after = message_card(&mut tab, flight, flight.ends);
            before.effects.iter().chain(&after.effects).for_each(|rule| review.rule(rule));
            assert_eq!(before.fields, after.fields);
            assert!(!after.effects.is_empty() || !after.remark.is_empty());
            if after.has_arrived && !before.has_arrived && is_alone {
                compared += 1;
                review.require(undated(&before.effects) == undated(&after.effects), || {
                    format!("{:?} became {:?}", before.effects, after.effects)
                });
            }
            if let MessageSummary::Append { first, .. } = flight.summary {
                let field = after.fields.iter().find(|field| field.name == "prevLogIndex").unwrap();
                assert_eq!(field.value, first.prev().to_string());
                assert!(first.0 == 1 || field.cells.contains(&(flight.to, first.prev())));
            }
        }
    }
    assert!(compared > 0);
    review.end("append-mismatch append-commit follower_commit confirmation match_index retry is_up_to_date vote-once is_vote_free higher-term follow pre-vote-count");
}

#[test]
fn figure_8_is_counted_to_a_majority_and_held_by_the_term() {
    let mut held = 0;
    each_step("214-figure-8", |tab, _| {
        let Some(leader) = tab.cluster().leader() else { return };
        let Some(drawn) = count(tab.cluster(), leader, None, None).filter(|it| it.words(leader).1 == "but an old term")
        else {
            return;
        };
        let Counted::Confirmations(index) = drawn.what else { panic!("{drawn:?}") };
        assert_eq!(index.0, 2);
        let question = questions::of_entry(leader, index);
        let rule = rules(tab, Some(question), None).remove(0);
        assert_eq!(
            (rule.source.place(), &*rule.code[0].name, drawn.is_decided),
            ("§5.4.2, figure 8", "commit-term", false)
        );
        assert_eq!(rule.checks.iter().map(|check| check.holds).collect::<Vec<_>>(), [true, false]);
        held += 1;
    });
    assert!(held > 0);
}

#[test]
fn the_number_in_a_sentence_can_be_counted_and_its_last_slot_is_the_deciding_answer() {
    let mut kinds = BTreeSet::new();
    for name in ["103-when-the-leader-fails", "206-push-to-three-disks"] {
        each_step(name, |tab, told| {
            for sentence in sentences(&told) {
                let (Claim::Wins { leader, votes: Some((copies, all)), .. }
                | Claim::Committed { leader, copies, all, .. }) = sentence.claim
                else {
                    continue;
                };
                look_at(tab, sentence.at);
                let drawn =
                    count(tab.cluster(), tab.cluster().node(leader).unwrap(), Some(&sentence.claim), Some(&told.lanes))
                        .unwrap();
                let row = &drawn.rows[0];
                assert_eq!((drawn.is_decided, row.filled.len(), row.all), (true, copies, all), "{sentence:?}");
                assert_eq!(row.filled[row.needed - 1], message_of(sentence, &told.lanes).unwrap().id.from);
                kinds.insert(drawn.what == Counted::Votes);
            }
        });
    }
    assert_eq!(kinds.len(), 2);
}

#[test]
fn a_crash_of_all_nodes_leaves_the_disks_and_every_value_can_be_asked() {
    let mut actions = vec![(2, submit("create_queue 7")), (4, submit("push 1 42"))];
    actions.extend(LIVE_NODES.into_iter().flat_map(|id| [(8, UserAction::Crash(id)), (10, UserAction::Start(id))]));
    let (mut tab, mut review) = (Tab::watching(&live_run(30, &actions), 0), Review::default());
    let [running, down, started, rebuilt] = [750_000, 950_000, 1_020_000, 2_800_000].map(Instant).map(|at| {
        look_at(&mut tab, at);
        let node = tab.cluster().node(NodeId(2)).unwrap();
        let status = node.status.as_ref().unwrap();
        let (disk, memory) = (on_disk(node, status), in_memory(node, status, at));
        let further = Vec::from_iter(
            details(node, status).iter().filter_map(|(name, _)| question_of_detail(name, node.id, status)),
        );
        assert_eq!(further.len(), if node.is_up() { 3 } else { 1 });
        for question in disk.iter().chain(&memory).map(|field| &field.question).chain(&further) {
            rules(&mut tab, Some(question.clone()), None).iter().for_each(|rule| review.rule(rule));
        }
        let has_queue = memory.iter().any(|field| field.value == "[42]");
        assert_eq!(has_queue, !are_only_on_disks(tab.cluster()), "{at}");
        (disk, has_queue)
    });
    assert_eq!([running.1, down.1, started.1, rebuilt.1], [true, false, false, true]);
    assert_eq!((&running.0, &running.0), (&down.0, &started.0));
    review.end("start append-commit");
}
