//! The monkey disturbs a cluster or moves in a dare, and then reads each sentence of the story. At each, the oracle judges all claims on the
//! screen and on the cards.
//!
//! `MONKEY_SEEDS=7..8` repeats one visit.

use std::panic::AssertUnwindSafe;

use model::Command;
use model::player::PlayerCommand;
use model::state::stage::halves::LinkChange;
use page_protocol::{DARES, Finding, LIVE};
use raft_core::{Duration, Feature, Features, Instant, NodeId, Rule, Rules};
use story::{Claim, Place, Tempo};
use trace::UserAction;

use super::Monkey;
use super::moves::Move;
use crate::claims::{Findings, Replay};
use crate::harms;

const MOVES_A_VISIT: usize = 16;
const MOVES: [Move; 12] = [
    Move::Push,
    Move::Push,
    Move::Pop,
    Move::PushAndCut,
    Move::Crash,
    Move::Start,
    Move::Cut,
    Move::Repair,
    Move::ChangeSides,
    Move::Isolate,
    Move::PauseNode,
    Move::Wipe,
];

/// Where the monkey makes its moves.
#[derive(Clone, Copy, Debug)]
enum Setting {
    Raft,
    Without(Rule),
    Dare(Rule),
}

impl Setting {
    /// Of four visits, one has all rules, one is a dare, and two lack a rule. They take the dares and the rules in turn.
    fn of(seed: u64) -> Setting {
        let round = seed as usize / 4;
        match seed as usize % 4 {
            0 => Setting::Raft,
            1 => Setting::Dare(DARES[round % DARES.len()].0),
            rest => Setting::Without(Rule::ALL[(2 * round + rest - 2) % Rule::ALL.len()]),
        }
    }
}

impl Monkey {
    fn enter(&mut self, setting: Setting) {
        self.page.wait_until("a leader", |page| page.model.live().leader().is_some() && page.model.panel().is_there);
        self.page.send(Command::SetTempo(Tempo::Full));
        match setting {
            Setting::Dare(rule) => {
                self.page.send(Command::OpenDare(rule));
                self.page.wait_until("the dare", |page| page.model.dare_at_stop().is_some() && !page.awaits_recorder());
                return;
            }
            Setting::Without(rule) => self.page.send(UserAction::SetRules(Rules::without(rule))),
            Setting::Raft => {}
        }
        if self.dice().below(2) == 0 {
            self.page.send(UserAction::SetFeatures(Features::NONE.with(Feature::ChangeMembers, true)));
        }
    }

    /// Cuts or repairs some directions of links: all that leave a node, all that reach it, or any.
    fn change_directions(&mut self) {
        let cluster = self.page.model.shown();
        let (nodes, dice) = (cluster.members(), &mut self.page.dice);
        let (node, kind, bits) = (dice.pick(&nodes).unwrap(), dice.below(4), dice.below(1 << 30));
        let is_set = |position: u8| bits >> (position % 30) & 1 == 1;
        let is_cut = |from: NodeId, to: NodeId| match kind {
            0 => from == node || cluster.is_cut(from, to),
            1 => to == node || cluster.is_cut(from, to),
            2 => is_set(from.0) != is_set(to.0),
            _ => is_set(5 * from.0 + to.0),
        };
        let mut changes = Vec::new();
        for &one in &nodes {
            changes.extend(nodes.iter().filter(|other| **other > one).map(|&other| LinkChange {
                one,
                other,
                cuts_there: is_cut(one, other),
                cuts_back: is_cut(other, one),
            }));
        }
        self.page.send(Command::ChangeLinks(changes));
    }

    fn disturb(&mut self) {
        if self.is_printing {
            println!("A move at {}", self.describe());
        }
        let id = self.page.dice.node(self.page.model.shown(), |node| node.runs());
        match (self.dice().below(12), id) {
            (0 | 1, _) => self.change_directions(),
            (2, Some(id)) => self.page.send(UserAction::FireTimer(id)),
            (3, _) if !self.page.model.shows_dare() => {
                let next = self.dice().pick(&[Move::AddNode, Move::RemoveNode]).unwrap();
                self.try_to_make(next);
            }
            _ => {
                let next = self.dice().pick(&MOVES).unwrap();
                self.try_to_make(next);
            }
        }
        let ms = self.dice().pick(&[25.0, 50.0, 400.0, 1_000.0]).unwrap();
        self.page.wait(ms);
        self.page.wait_for_recorder();
    }

    fn go_on_in_branch(&mut self) {
        let ms = self.dice().pick(&[25, 50, 400, 1_000]).unwrap();
        let model = &self.page.model;
        let later = PlayerCommand::LookAt(model.shown_run(), model.shown_at() + Duration::from_millis(ms));
        self.page.send(later);
        self.page.wait(25.0);
        self.page.wait_for_recorder();
    }

    /// Judges the verdict's badge and what a dare says. That replays the whole run, so it is done only where they change.
    fn judge_harm(&self, findings: &mut Findings) {
        let wrong = harms::false_claims(&harms::Screen::of(&self.page.model), self.page.recording());
        findings.require(wrong.is_empty(), "harm", &|| wrong.join("; "));
    }

    /// Clicks each sentence of the shown story, in the order of time.
    fn read_story(&mut self, findings: &mut Findings) {
        let mut places = Vec::new();
        for episode in self.page.model.shown_story().episodes() {
            let place = |told| Place { episode: episode.number, told };
            places.extend((1..).zip(&episode.sentences).map(|(told, it)| (it.at, place(told))));
        }
        places.sort_by_key(|(at, _)| *at);
        places.dedup_by_key(|(at, _)| *at);
        let mut replay = Replay::of(self.page.recording());
        for (_, place) in places {
            self.page.go_to(place);
            if self.is_printing {
                let (model, sentence) = (&self.page.model, self.page.model.shown_sentence().unwrap());
                println!("{} {} [{}]", model.shown_at(), sentence.claim, story::headline(model.shown()));
            }
            replay.judge(&self.page.model, findings);
            let claim = self.page.model.shown_sentence().unwrap().claim;
            if matches!(claim, Claim::Found(_)) {
                self.judge_harm(findings);
            }
        }
        replay.judge_marks(findings);
        self.judge_harm(findings);
    }
}

fn is_wrong_step((_, finding): &(Instant, Finding)) -> bool {
    matches!(finding, Finding::WrongStep { .. })
}

fn visit(seed: u64, is_printing: bool, findings: &mut Findings) {
    let mut monkey = Monkey::arrive(seed, is_printing);
    // A click shows at once. While it is on its way to a node, it is unclear whether a link is cut.
    monkey.page.delays.are_orders_instant = true;
    monkey.enter(Setting::of(seed));
    // The rule can return to a cluster that its lack has damaged.
    let does_rule_return = matches!(Setting::of(seed), Setting::Without(_)) && seed / 4 % 4 == 2;
    // A rule is switched off in a branch, where time stands still. In some visits, all moves fall into that one
    // instant.
    let lets_branch_run = matches!(Setting::of(seed), Setting::Without(_)) && !(seed / 4).is_multiple_of(3);
    for made in 0..MOVES_A_VISIT {
        if does_rule_return && made == MOVES_A_VISIT / 2 {
            monkey.page.send(UserAction::SetRules(Rules::default()));
        }
        monkey.disturb();
        if lets_branch_run {
            monkey.go_on_in_branch();
        }
        if monkey.page.model.dare_at_stop().is_some() {
            monkey.judge_harm(findings);
        }
    }
    monkey.page.wait(1_500.0);
    monkey.page.wait_for_recorder();
    monkey.read_story(findings);
    // The checkers of a link begin with its first states, so they can find other repetitions of a wrong step.
    if monkey.page.model.shown_run() == LIVE && !monkey.page.model.panel().verdict.findings.iter().any(is_wrong_step) {
        monkey.check_screens();
    }
}

fn read_visits(half: u64) {
    let (mut findings, seeds) = (Findings::default(), super::seeds(sweep::size("0..12", "0..816")));
    let count = seeds.clone().count();
    for seed in seeds.filter(|seed| seed / 2 % 2 == half) {
        let setting = Setting::of(seed);
        findings.place.0 = format!("seed {seed}, {setting:?}");
        findings.place.1 = "page";
        let visit = AssertUnwindSafe(|| visit(seed, count == 1, &mut findings));
        let has_ended = std::panic::catch_unwind(visit).is_ok();
        findings.require(has_ended, "visit", &|| "Panic".to_owned());
    }
    let expected = ["Both", "OneWay", "Marks", "Unheard", "NoMajority", "FewVoters", "Listens"];
    findings.conclude(if count < 400 { &[] } else { &expected });
}

#[test]
fn every_claim_is_true_at_every_sentence_of_one_half_of_the_visits() {
    read_visits(0);
}

#[test]
fn every_claim_is_true_at_every_sentence_of_the_other_half_of_the_visits() {
    read_visits(1);
}
