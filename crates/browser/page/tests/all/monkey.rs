//! A monkey visits the real model of the page. It presses its controls at random wall times, reloads and stalls the page, changes
//! between lessons and dares, and runs into its limits.
//!
//! `MONKEY_SEEDS=0..1000` tries other seeds. With a single seed, the test prints each move, and the story if it fails.

mod belongings;
mod calls;
mod cases;
mod findings;
mod first_visit;
mod moves;
mod own_dares;
mod page;
mod playing;
mod progress;
mod properties;
mod reading;
mod rollbacks;
mod rules_sheet;
mod side_panels;
mod site;
mod steps;
mod tour;
mod worker;

use std::collections::BTreeSet;
use std::ops::Range;

use model::Browser;

use self::moves::{MOVES, Move, PLAYER_MOVES};
use self::page::{Delays, Page};
use self::progress::{Goal, STATES, State};
use self::site::Site;
use crate::story::Dice;

const MOVES_A_VISIT: usize = 40;
/// The longest time between two frames, and the longest way of a message to or from the recorder, in wall milliseconds.
const FRAME_MS_MAX: u64 = 100;
const DELAY_MS_MAX: u64 = 100;

/// What has occurred in a visit. All seeds together must reach each of these, or the monkey tests less than it claims.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Seen {
    Move(Move),
    MoveIn(Move, State),
    MoveBeforeAnswer(Move),
    Arrival(Goal),
    Still,
    FullSpeedAgain,
    Rollback,
    OrderedPushes,
    HurriedRoutine,
    MoveInDare,
    RestoredRuns,
    LimitOfRuns,
    LimitOfNodes,
    Answer,
    SameScreens,
    ReturnFromCause,
    StepOfHistory,
}

/// A visit, with what the monkey expects of it.
struct Monkey {
    page: Page,
    progress: progress::Progress,
    calls: calls::Calls,
    expected: properties::Expected,
    seen: BTreeSet<Seen>,
    is_printing: bool,
}

impl Monkey {
    fn dice(&mut self) -> &mut Dice {
        &mut self.page.dice
    }

    /// Lets one frame pass, and checks it.
    fn frame(&mut self) {
        let ms = 16 + self.dice().below(FRAME_MS_MAX - 15);
        self.page.frame(ms as f64);
        self.check_progress();
        self.check_settings();
        self.check_own_episodes();
        self.check_state_of_run();
        self.check_address();
        self.check_click_is_told();
    }

    fn wait(&mut self, ms: u64) {
        let end_ms = self.page.wall_ms + ms as f64;
        while self.page.wall_ms < end_ms {
            self.frame();
        }
    }

    /// Makes a move, unless the page has nothing to make it on.
    fn make(&mut self, next: Move) {
        let (state, is_early) = (self.state(), self.page.awaits_recorder());
        if self.is_printing {
            println!("{next:?} at {}", self.describe());
        }
        if self.try_to_make(next).is_some() {
            self.seen.extend([Seen::Move(next), Seen::MoveIn(next, state)]);
            self.seen.extend(is_early.then_some(Seen::MoveBeforeAnswer(next)));
            self.note_move();
        }
    }
}

impl Drop for Monkey {
    /// Prints the story of a single visit that has failed.
    fn drop(&mut self) {
        if !self.is_printing || !std::thread::panicking() {
            return;
        }
        for episode in self.page.model.live_story().episodes() {
            println!("{} {}: {}", episode.began, episode.title, episode.heading);
            for told in &episode.sentences {
                println!("    {} {}", told.at, told.claim);
            }
        }
        println!("{:#?}", self.page.model.notices());
    }
}

impl Monkey {
    /// Opens a page. The seed chooses its size, its delays and its browser.
    fn arrive(seed: u64, is_printing: bool) -> Monkey {
        let mut dice = Dice::new(seed);
        let site = Site::new(3 + 2 * dice.below(2) as usize);
        let delays = Delays {
            nodes_ms: dice.pick(&[0, 2, 20]).unwrap(),
            recorder_ms: dice.below(2) * DELAY_MS_MAX,
            are_orders_instant: false,
        };
        let browser = Browser { prefers_reduced_motion: dice.below(4) == 0, processors: 4, ..Browser::default() };
        let page = Page::open(site, dice, delays, browser);
        Monkey {
            progress: progress::Progress::of(&page),
            calls: calls::Calls::default(),
            expected: properties::Expected::of(&page),
            page,
            seen: BTreeSet::new(),
            is_printing,
        }
    }

    /// Lets the page come to rest, and checks what must hold then. Returns what has occurred.
    fn leave(mut self) -> BTreeSet<Seen> {
        self.settle();
        self.check_calls();
        self.check_nodes_are_as_shown();
        self.check_endings();
        self.check_screens();
        self.check_reload();
        std::mem::take(&mut self.seen)
    }
}

fn visit(seed: u64, is_printing: bool) -> BTreeSet<Seen> {
    let mut monkey = Monkey::arrive(seed, is_printing);
    // A visit that likes a few moves repeats them, and so goes further than one with even chances.
    let liked: Vec<Move> = (0..4).filter_map(|_| monkey.dice().pick(&MOVES)).collect();
    for _ in 0..MOVES_A_VISIT {
        let longest_ms = monkey.dice().pick(&[100, 300, 1_000, 3_000]).unwrap();
        let ms = monkey.dice().below(longest_ms);
        monkey.wait(ms);
        let next = monkey.choose(&liked);
        monkey.make(next);
    }
    monkey.leave()
}

/// Returns the seeds that `MONKEY_SEEDS` names, or else the usual ones.
fn seeds(usual: &str) -> Range<u64> {
    let seeds = std::env::var("MONKEY_SEEDS").unwrap_or(usual.to_owned());
    let (first, end) = seeds.split_once("..").unwrap();
    first.parse().unwrap()..end.parse().unwrap()
}

/// Makes the visits whose seeds leave this remainder. Each quarter is a test of its own, so that several processors share them.
fn make_visits(quarter: u64) {
    let seeds = seeds(sweep::size("0..8", "0..1000"));
    let count = seeds.clone().count();
    let (mut seen, mut failed) = (BTreeSet::new(), Vec::new());
    for seed in seeds.filter(|seed| seed % 4 == quarter) {
        match std::panic::catch_unwind(|| visit(seed, count == 1)) {
            Ok(own) => seen.extend(own),
            Err(_) => {
                println!("seed {seed} fails: repeat it with MONKEY_SEEDS={seed}..{}", seed + 1);
                failed.push(seed);
            }
        }
    }

    let is_offered = |next: Move, state: State| match next {
        Move::Skip => !matches!(state, State::FullSpeed | State::EarlierInstant),
        Move::BackToLive => !matches!(state, State::FullSpeed | State::SlowMotion | State::Stopped),
        _ => true,
    };
    let pairs = PLAYER_MOVES.iter().flat_map(|next| STATES.map(|state| (*next, state)));
    let offered = pairs.filter(|(next, state)| is_offered(*next, *state));
    let expected = (offered.map(|(next, state)| Seen::MoveIn(next, state)))
        .chain(MOVES.map(Seen::Move))
        .chain(PLAYER_MOVES.map(Seen::MoveBeforeAnswer))
        .chain([Goal::Present, Goal::EndOfBranch].map(Seen::Arrival))
        .chain([Seen::Still, Seen::FullSpeedAgain, Seen::Rollback, Seen::OrderedPushes])
        .chain([Seen::HurriedRoutine, Seen::MoveInDare, Seen::RestoredRuns, Seen::Answer])
        .chain([Seen::LimitOfRuns, Seen::LimitOfNodes, Seen::SameScreens])
        .chain([Seen::ReturnFromCause, Seen::StepOfHistory]);
    let missing: Vec<Seen> = expected.filter(|wanted| !seen.contains(wanted)).collect();
    println!("never seen: {missing:?}");
    assert_eq!(failed, [0; 0], "these seeds fail");
    assert!(count < 1_000 || missing.is_empty(), "never seen: {missing:?}");
}

#[test]
fn the_page_keeps_its_promises_in_the_first_quarter_of_the_visits() {
    make_visits(0);
}

#[test]
fn the_page_keeps_its_promises_in_the_second_quarter_of_the_visits() {
    make_visits(1);
}

#[test]
fn the_page_keeps_its_promises_in_the_third_quarter_of_the_visits() {
    make_visits(2);
}

#[test]
fn the_page_keeps_its_promises_in_the_last_quarter_of_the_visits() {
    make_visits(3);
}
