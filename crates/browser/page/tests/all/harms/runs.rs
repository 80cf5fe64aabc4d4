//! Plays dares at random and opens runs without each rule, and has the oracle judge each screen.

use std::collections::BTreeSet;

use model::state::rules::verdict::VerdictClaim;
use model::state::stage::queue_items::queues;
use node::codec::decode;
use page_protocol::{DARES, Finding, Harm, LearnRequest, ToRecorder};
use raft_core::{Instant, NodeId, Rule};
use sim::ablations::KnownRun;
use story::harm::missing_items;
use story::requests::{Pair, Passage};
use story::what_if::Change;
use story::{Claim, Sentence, ToldRun};
use trace::UserAction;
use translation::{Catalogue, Translator};
use what_if::messages::Compare;

use super::{Screen, false_claims};
use crate::dares::{dare, open, play};
use crate::own_dares;
use crate::sharing::story;
use crate::story::Dice;
use crate::tab::Tab;
use crate::told_lessons::{self, learn};
use crate::told_runs::{look_at, tab, text};

/// What the judged screens have shown.
struct Review {
    german: Translator,
    wrong: Vec<String>,
    /// The names of the kinds of claims.
    kinds: BTreeSet<String>,
    screens: usize,
}

impl Review {
    fn new() -> Review {
        let german = include_str!("../../../../../../www/texts/de/page.txt");
        Review {
            german: Translator::new(Catalogue::parse(german).unwrap()),
            wrong: Vec::new(),
            kinds: BTreeSet::new(),
            screens: 0,
        }
    }

    /// Judges the end of the shown run, and each sentence about a finding. Each finding of the verdict must have one.
    fn judge(&mut self, tab: &mut Tab, context: &str) {
        let told = story(tab);
        let sentences = Vec::from_iter(told.episodes.iter().flat_map(|episode| &episode.sentences));
        assert!(sentences.is_sorted_by_key(|it| it.at), "{context}: {}", text(&told));
        let first = told.episodes.first().map_or(Instant(0), |episode| episode.began);
        for (at, finding) in &tab.panel.verdict.findings {
            let is_it = |it: &&Sentence| match &it.claim {
                // An episode tells a wrong step once, however often its node repeats it.
                Claim::Found(Finding::WrongStep { check, .. }) if it.at < *at => {
                    let is_repeated = matches!(finding, Finding::WrongStep { check: own, .. } if own == check);
                    is_repeated && !told.episodes.iter().any(|episode| it.at < episode.began && episode.began <= *at)
                }
                Claim::Found(own) => own == finding,
                other => matches!(other, Claim::Violated { .. }) && it.at == *at,
            };
            let is_due = *at >= first && (*at <= told.until || matches!(finding, Finding::Harm(_)));
            assert!(!is_due || sentences.iter().any(is_it), "{context}: {finding} is not told");
        }
        for sentence in sentences.into_iter().filter(|it| matches!(it.claim, Claim::Found(_))) {
            if let Claim::Found(Finding::Harm(harm)) = sentence.claim {
                self.note_kind(&harm);
            }
            self.read(&sentence.claim.to_string());
            self.screen(tab, &told, Some(sentence), context);
        }
        self.screen(tab, &told, None, context);
    }

    fn screen(&mut self, tab: &mut Tab, told: &ToldRun, sentence: Option<&Sentence>, context: &str) {
        let at = sentence.map_or(told.until, |it| it.at);
        look_at(tab, at);
        let (queue, dare) = (queues(tab.cluster()).first(), tab.lesson.dare());
        let missing = dare.map_or_default(|_| missing_items(&told.journal, at, queue));
        let screen = Screen {
            at,
            dare: dare.filter(|dare| dare.stands_at == at).cloned(),
            verdict: tab.panel.verdict.clone(),
            sentence: sentence.cloned(),
            missing: (missing, queue.map_or_default(|queue| queue.items.clone())),
        };
        if let Some(position) = screen.dare.as_ref().and_then(|dare| dare.position) {
            self.note_kind(&position);
            self.read(&position.to_string());
        }
        self.screens += 1;
        let wrong = false_claims(&screen, &tab.recorder.recording);
        self.wrong.extend(wrong.iter().map(|claim| format!("{context}: {claim}")));
    }

    fn note_kind(&mut self, claim: &dyn std::fmt::Debug) {
        self.kinds.extend(format!("{claim:?}").split(' ').next().map(str::to_owned));
    }

    fn read(&mut self, english: &str) {
        if english.split(' ').count() > 16 || !self.german.translate(english).is_complete {
            self.wrong.push(format!("too long, or not translated: {english}"));
        }
    }

    #[track_caller]
    fn end(self, kinds: &str) {
        println!("{} screens with {:?}", self.screens, self.kinds);
        assert!(self.wrong.is_empty(), "{} claims: {:#?}", self.wrong.len(), self.wrong);
        assert!(kinds.split(' ').all(|kind| self.kinds.contains(kind)), "{:?}", self.kinds);
    }
}

/// A way to win each dare, in the order of `DARES`.
const WINS: [&str; 5] = [
    "cut 3 4, 3 push 1 7, repair 3 4",
    "3 push 1 7, crash 3",
    "3 push 1 7, crash 3, start 4, fire 4",
    "1 push 1 7, crash 1 2 3, start 1 2 3, fire 2",
    "repair 1 2, fire 1, crash 1, crash 2, start 1 2 4 5, fire 5, fire 5",
];

fn random_move(dice: &mut Dice, nodes: u64) -> String {
    let (one, other) = (1 + dice.below(nodes), 1 + dice.below(nodes));
    match dice.below(11) {
        0 | 1 => format!("{one} push 1 {}", [5, 19, 23, 42][dice.below(4) as usize]),
        2 => format!("{one} pop 1"),
        3 => format!("{one} {} 1", ["qsize", "top"][dice.below(2) as usize]),
        4 => format!("crash {one}"),
        5 => format!("start {one} {other}"),
        6 => format!("fire {one}"),
        7 if nodes == 5 => format!("cut {one} {other}"),
        8 if nodes == 5 => format!("repair {one} {other}"),
        _ => "wait".to_owned(),
    }
}

/// Pops as long as the dare offers that.
fn prove(tab: &mut Tab) {
    while let Some(leader) = dare(tab).harm.and_then(Harm::leader) {
        let before = dare(tab).stands_at;
        play(tab, &[&format!("{} pop 1", leader.0)]);
        if dare(tab).stands_at == before {
            return assert!(tab.lesson.task.as_ref().unwrap().score.as_ref().unwrap().refusal.is_some());
        }
    }
}

#[test]
fn each_claim_of_a_dare_is_true_after_random_moves() {
    let mut review = Review::new();
    for seed in 0..sweep::size(25, 150) {
        let (mut dice, number) = (Dice::new(seed), seed as usize % DARES.len());
        let (mut tab, mut made) = (open(DARES[number].0, 1 + seed / 5 % 3), Vec::new());
        // Moves that are random alone would hardly ever win.
        let (mut plan, nodes) = (WINS[number].split(", "), tab.cluster().nodes().count() as u64);
        let chance = seed / 5 % 5;
        while made.len() < 9 && dare(&tab).harm.is_none() {
            let planned = (dice.below(4) >= chance).then(|| plan.next()).flatten();
            made.push(planned.map_or_else(|| random_move(&mut dice, nodes), str::to_owned));
            play(&mut tab, &[made.last().unwrap()]);
            let is_won = tab.lesson.bookmark.best.is_some();
            assert_eq!(dare(&tab).harm.is_some(), is_won, "seed {seed}: {made:?}");
            review.judge(&mut tab, &format!("seed {seed}, {made:?}"));
        }
        if let Some(harm) = dare(&tab).harm {
            let badge = VerdictClaim::of(&tab.panel.verdict);
            assert!(matches!(badge, VerdictClaim::Harm(..)), "seed {seed}: {harm} beside {badge:?}");
            prove(&mut tab);
            review.judge(&mut tab, &format!("seed {seed}, {made:?} and the proof"));
        }
    }
    review.end("Lost Surplus Skipped Twice TwoCommits Divided Confirmed Unanswered NoLeader Cut");
}

#[test]
fn each_claim_of_a_dare_with_an_edit_is_true_after_random_moves() {
    let mut review = Review::new();
    for seed in 0..sweep::size(10, 150) {
        let (edit, is_stuck, moves) = own_dares::WINS[seed as usize % 5];
        let (chance, mut dice, mut plan) = (seed / 5 % 4, Dice::new(seed), moves.split(", "));
        let nodes = if chance < 3 { 3 } else { 5 };
        let (mut tab, mut made) = (own_dares::open(own_dares::edited(edit), nodes, is_stuck), Vec::new());
        while made.len() < 9 && !dare(&tab).shows_win() {
            let planned = (dice.below(4) >= chance).then(|| plan.next()).flatten();
            made.push(planned.map_or_else(|| random_move(&mut dice, nodes.into()), str::to_owned));
            play(&mut tab, &[made.last().unwrap()]);
            let (context, badge) = (format!("seed {seed}, {edit}, {made:?}"), VerdictClaim::of(&tab.panel.verdict));
            assert_eq!(dare(&tab).shows_win(), tab.lesson.bookmark.best.is_some(), "{context}");
            // In a dare for harm, the verdict's harm and the win come together.
            let has_harm = matches!(badge, VerdictClaim::Harm(..));
            assert!(is_stuck || has_harm == dare(&tab).shows_win(), "{context}: {badge:?}");
            review.judge(&mut tab, &context);
        }
    }
    review.end("Lost Confirmed Stalled");
}

#[test]
fn pops_prove_each_win_and_are_no_moves() {
    for ((rule, name), moves) in DARES.into_iter().zip(WINS) {
        let mut tab = open(rule, 1);
        assert!(play(&mut tab, &Vec::from_iter(moves.split(", "))).is_some(), "{name}");
        let (bookmark, won) = (tab.lesson.bookmark.clone(), dare(&tab));
        prove(&mut tab);
        assert_eq!((won.has_popped, dare(&tab).has_popped), (false, won.harm.and_then(Harm::leader).is_some()));
        let told = text(&story(&mut tab));
        let proof = dare(&tab).harm.unwrap();
        // The last dare begins with its item.
        let pushed = if name == "overwrite-a-majority" { 17 } else { 7 };
        assert!(
            matches!(proof, Harm::Skipped { item, .. } | Harm::Twice { item, .. } if item == pushed),
            "{name}: {proof}"
        );
        assert!(told.contains("Wrong step: ") || rule == Rule::DeduplicateInMachine, "{told}");
        assert!(told.contains(&proof.to_string()), "{told}");
        assert_eq!(tab.lesson.bookmark, bookmark, "{name}");
        while dare(&tab).stands_at > won.stands_at {
            learn(&mut tab, LearnRequest::Undo);
        }
        assert_eq!(dare(&tab), won, "{name}");
    }
}

#[test]
fn an_item_comes_twice_only_after_the_second_answer_and_the_comparison_says_so() {
    let (rule, mut tab) = (Rule::FullMajority, open(Rule::FullMajority, 1));
    let harm = play(&mut tab, &["cut 3 4", "3 pop 1", "1 pop 1"]).unwrap();
    assert_eq!(harm, Harm::Twice { item: 42, pushed: 1 });
    let (won, told) = (dare(&tab), story(&mut tab));
    let passage = Passage::after(told.run, &told.episodes, won.began, won.stands_at).unwrap();
    let pair: Pair = decode(&tab.ask(&Compare(passage, Change::With(rule)))).unwrap();
    assert_eq!(pair.ending.differences()[1], format!("Without it: {harm}"));
}

#[test]
fn a_confirmed_item_never_leaves_the_queue_in_silence() {
    for ((rule, name), moves) in DARES.into_iter().zip(WINS) {
        let mut tab = open(rule, 1);
        for line in moves.split(", ") {
            play(&mut tab, &[line]);
            let (told, at) = (story(&mut tab), dare(&tab).stands_at);
            look_at(&mut tab, at);
            let queue = queues(tab.cluster()).first();
            let is_shown = queue.is_some_and(|queue| queue.items.contains(&7));
            let is_marked = missing_items(&told.journal, at, queue).contains(&7);
            assert_eq!(is_marked, dare(&tab).confirmed == Some(7) && !is_shown, "{name}: {line}");
        }
    }
}

#[test]
fn a_stale_read_gets_its_sentence() {
    let mut tab = told_lessons::open("251-bug-etcd-stale-leader");
    learn(&mut tab, LearnRequest::Go(1));
    let told = text(&story(&mut tab));
    assert!(told.contains("The answer is size 1, but the confirmed calls leave at least 2."), "{told}");
    let mut review = Review::new();
    review.judge(&mut tab, "the stale read");
    review.end("WrongSize");
}

/// A branch from the violation must not forget it, and goes on to the harm.
#[test]
fn each_claim_is_true_in_a_run_without_each_rule_and_in_a_branch_from_its_end() {
    let table = include_str!("../../../../../features/rules/src/work/known_runs.txt");
    let mut review = Review::new();
    let known = table.lines().filter_map(KnownRun::read).step_by(sweep::size(6, 1));
    let mut files = Vec::from_iter(known.map(|run| (run.rule, sim::file::write(&run.scenario()).unwrap())));
    for rule in [Rule::VoteKeptInTerm, Rule::RefuseStaleAppend, Rule::FullMajority] {
        let verdict = rules::work::verdict_without(rule, |_| true).unwrap();
        files.push((rule, sim::file::write(&verdict.finding().unwrap().scenario).unwrap()));
    }
    for (rule, bytes) in files {
        let (name, mut tab) = (rule.name().to_owned(), tab());
        tab.send(ToRecorder::OpenFile { name, bytes });
        review.judge(&mut tab, rule.name());
        let violation = tab.panel.verdict.violation.clone().unwrap();
        look_at(&mut tab, violation.at);
        tab.send(ToRecorder::Act(UserAction::FireTimer(NodeId(1))));
        assert_eq!(tab.panel.verdict.violation, Some(violation), "{rule:?}");
        review.judge(&mut tab, &format!("a branch without {}", rule.name()));
    }
    review.end("TwoLeaders");
}
