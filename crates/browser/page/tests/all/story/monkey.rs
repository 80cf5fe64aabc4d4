//! A monkey uses the controls of the stage at random wall times, and the player must never stick.
//! `MONKEY_SEEDS=0..1000` tries other seeds. With a single seed, the test prints each move.

mod playing;
mod simulated_page;

use std::collections::BTreeSet;

use page::state::stage::pace::Pacer;
use page::state::stage::player::{Command, Surroundings};
use page_protocol::{LIVE, RunId};
use raft_core::{Features, Instant, NodeId};
use rand::SeedableRng;
use rand::rngs::ChaCha8Rng;
use story::cluster::Cluster;
use story::{Act, Episode, Place, Sentence, Suggestion, Tempo};

use self::simulated_page::Page;
use super::Dice;
use super::golden::{calm, follow};
use super::reading::push;
use super::slow_motion::REST;
use super::stage::{Sight, Stage, isolation, repair, start_all};

const MOVES_A_SEED: usize = 60;
/// The longest time between two frames, and the longest way of a message to or from the recorder, in wall milliseconds.
const FRAME_MS_MAX: u64 = 100;
const DELAY_MS_MAX: u64 = 100;
/// The recorder answers within so many wall milliseconds. It waits 1.5 s for inputs that an instant lacks.
const ANSWER_MS: f64 = 1_500.0 + 2.0 * (DELAY_MS_MAX + 3 * FRAME_MS_MAX) as f64;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Move {
    Crash,
    Start,
    Push,
    Cut,
    Repair,
    PauseOrGoOn,
    Skip,
    ChangePace,
    Replay,
    Previous,
    Next,
    ClickSentence,
    LookBack,
    BackToLive,
    /// Only presses *Go on*, until nothing is left to play.
    Watch,
}

const MOVES: [Move; 15] = [
    Move::Crash,
    Move::Start,
    Move::Push,
    Move::Cut,
    Move::Repair,
    Move::PauseOrGoOn,
    Move::Skip,
    Move::ChangePace,
    Move::Replay,
    Move::Previous,
    Move::Next,
    Move::ClickSentence,
    Move::LookBack,
    Move::BackToLive,
    Move::Watch,
];

/// What the stage does when a move is made.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum State {
    FullSpeed,
    SlowMotion,
    Stopped,
    EarlierInstant,
    Replay,
    PausedReplay,
    Branch,
}

const STATES: [State; 7] = [
    State::FullSpeed,
    State::SlowMotion,
    State::Stopped,
    State::EarlierInstant,
    State::Replay,
    State::PausedReplay,
    State::Branch,
];

/// Where the stage must arrive if no further move leads elsewhere.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Goal {
    Present,
    EndOfBranch,
}

/// What has occurred in a seed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Seen {
    Move(Move, State),
    MoveBeforeAnswer(Move),
    Arrival(Goal),
    Still,
    FullSpeedAgain,
}

/// What a person sees of the player. Any change is progress.
#[derive(Clone, Copy, Debug, PartialEq)]
struct Position {
    run: RunId,
    at: Instant,
    place: Option<Place>,
    goal: Option<Goal>,
}

struct Monkey<'a> {
    page: Page<'a>,
    dice: Dice,
    /// How long a message to or from the recorder takes at most in this seed, in wall milliseconds.
    delay_ms_max: u64,
    position: Position,
    /// The wall time of the last progress, move or pause.
    moved_wall_ms: f64,
    /// Whether *Go on* was pressed, and nothing has moved since.
    has_gone_on: bool,
    goal: Option<Goal>,
    seen: BTreeSet<Seen>,
    is_printing: bool,
}

fn reading_ms(sentence: &Sentence) -> f64 {
    Tempo::Reading.wait_ms(&sentence.claim.to_string())
}

fn position(page: &Page) -> Position {
    let player = page.player();
    let end = player.shows_other_end().then_some(Goal::EndOfBranch);
    Position {
        run: page.shown_run(),
        at: page.shown_at(),
        place: player.shown_place(),
        goal: end.or((!player.is_looking_back()).then_some(Goal::Present)),
    }
}

impl Monkey<'_> {
    fn state(&self) -> State {
        let (page, player) = (&self.page, self.page.player());
        match player.slowed() {
            _ if page.shown_run() != LIVE => State::Branch,
            Some(_) if self.is_replaying() && self.is_paused() => State::PausedReplay,
            Some(_) if self.is_replaying() => State::Replay,
            _ if player.is_looking_back() => State::EarlierInstant,
            _ if page.is_stopped() => State::Stopped,
            Some(_) => State::SlowMotion,
            None => State::FullSpeed,
        }
    }

    fn is_replaying(&self) -> bool {
        self.page.player().is_replaying()
    }

    fn is_paused(&self) -> bool {
        let player = self.page.player();
        match player.slowed() {
            Some(slowed) if self.is_replaying() => slowed.is_paused,
            _ => self.page.is_stopped() || player.is_looking_back(),
        }
    }

    /// Reports whether the recorder has had the time to answer all requests.
    fn is_answered(&self) -> bool {
        self.page.wall_ms() - self.page.asked_wall_ms.get() > ANSWER_MS
    }

    fn goal_of_shown_run(&self) -> Goal {
        match self.page.shown_run() {
            LIVE => Goal::Present,
            _ => Goal::EndOfBranch,
        }
    }

    fn describe(&self) -> String {
        let (wall_ms, state) = (self.page.wall_ms(), self.state());
        format!("{wall_ms} ms, {state:?}, {:?}", position(&self.page))
    }

    /// Lets one frame pass, and checks it.
    fn frame(&mut self) {
        self.page.delay_ms.set(self.dice.below(self.delay_ms_max + 1) as f64);
        self.page.frame((16 + self.dice.below(FRAME_MS_MAX - 15)) as f64);
        self.check();
    }

    fn check(&mut self) {
        let (now, wall_ms) = (position(&self.page), self.page.wall_ms());
        let story = self.page.shown_story();
        if let Some(place) = now.place {
            let exists = (story.episode(place.episode)).is_some_and(|it| place.told <= it.sentences.len());
            assert!(exists, "the story lacks the shown place: {}", self.describe());
        }

        if std::mem::replace(&mut self.position, now) != now {
            (self.moved_wall_ms, self.has_gone_on) = (wall_ms, false);
        } else if self.is_paused() && !self.has_gone_on {
            self.moved_wall_ms = wall_ms;
        }
        let sentence = now.place.and_then(|place| story.sentence(place));
        let stands_ms_max = sentence.map_or(0.0, reading_ms) + ANSWER_MS;
        let stands_ms = wall_ms - self.moved_wall_ms;
        assert!(stands_ms <= stands_ms_max, "nothing moves: {}", self.describe());

        if !self.is_replaying()
            && self.is_answered()
            && let Some(goal) = self.goal.take()
        {
            assert!(now.goal == Some(goal), "{goal:?} is not reached: {}", self.describe());
            self.seen.insert(Seen::Arrival(goal));
        }
    }

    fn wait(&mut self, ms: u64) {
        let end = self.page.wall_ms() + ms as f64;
        while self.page.wall_ms() < end {
            self.frame();
        }
    }

    /// Makes a move, unless the stage has nothing to make it on.
    fn make(&mut self, next: Move) {
        let (state, is_early) = (self.state(), self.page.awaits_recorder());
        if self.is_printing {
            println!("{next:?} at {}", self.describe());
        }
        if self.try_to_make(next).is_some() {
            self.seen.insert(Seen::Move(next, state));
            self.seen.extend(is_early.then_some(Seen::MoveBeforeAnswer(next)));
            self.moved_wall_ms = self.page.wall_ms();
            self.check();
        }
    }

    fn try_to_make(&mut self, next: Move) -> Option<()> {
        let (of_shown_run, is_replaying) = (self.goal_of_shown_run(), self.is_replaying());
        let (page, player) = (&self.page, self.page.player());
        let id = NodeId(1 + self.dice.below(page.live().nodes().count() as u64) as u8);
        let leader_or_any = |cluster: &Cluster| cluster.leader().filter(|_| id.0 % 2 == 1).map_or(id, |it| it.id);
        self.goal = match next {
            Move::Crash => self.act(&|cluster| {
                let node = cluster.node(leader_or_any(cluster)).filter(|node| node.runs());
                node.map(|node| Act::Crash(node.id)).into_iter().collect()
            })?,
            Move::Start => self.act(&start_all)?,
            Move::Push => self.act(&|_| push(id.0.into()).to_vec())?,
            Move::Repair => self.act(&repair)?,
            Move::Cut => {
                let goal = self.act(&|cluster| isolation(cluster, leader_or_any(cluster)))?;
                // After *Cut*, time stands.
                if page.shows_past() {
                    player.hold_branch();
                } else {
                    page.set_stopped(true);
                }
                goal
            }
            Move::PauseOrGoOn => {
                self.pause_or_go_on();
                return Some(());
            }
            Move::Skip => {
                player.slowed()?;
                player.command(Command::Skip);
                is_replaying.then_some(of_shown_run)
            }
            Move::ChangePace => {
                let tempos = [Tempo::Reading, Tempo::Reading, Tempo::Quick, Tempo::Quick, Tempo::Full];
                page.tempo.set(self.dice.pick(&tempos)?);
                player.follow_tempo();
                let is_skipped = is_replaying && page.tempo() == Tempo::Full;
                is_skipped.then_some(of_shown_run).or(self.goal)
            }
            Move::Replay => {
                player.command(Command::Replay(recent_episode(page, &mut self.dice)?.number));
                Some(of_shown_run)
            }
            Move::Previous => {
                let (place, at) = player.previous_sentence()?;
                player.command(Command::GoTo(place, at));
                None
            }
            Move::Next => {
                let goes_on = is_replaying && !self.is_paused();
                player.command(Command::Next);
                self.goal.filter(|_| goes_on)
            }
            Move::ClickSentence => {
                let episode = recent_episode(page, &mut self.dice)?;
                let told = self.dice.below(episode.sentences.len().max(1) as u64) as usize;
                let at = episode.sentences.get(told)?.at.max(episode.began);
                let (episode, told) = (episode.number, told + 1);
                player.command(Command::GoTo(Place { episode, told }, at));
                None
            }
            Move::LookBack => {
                let began = recent_episode(page, &mut self.dice)?.began;
                let at = Instant(began.0 + self.dice.below(page.story_end().since(began).0 + 1));
                player.command(Command::LookAt(page.shown_run(), at));
                None
            }
            Move::BackToLive => {
                page.shows_past().then(|| player.command(Command::ShowPresent))?;
                Some(Goal::Present)
            }
            Move::Watch => {
                self.watch();
                return Some(());
            }
        };
        self.has_gone_on = false;
        Some(())
    }

    /// Makes a gesture, if it has actions at the shown instant. Returns its goal.
    fn act(&self, gesture: &dyn Fn(&Cluster) -> Vec<Act>) -> Option<Option<Goal>> {
        if gesture(&self.page.shown()).is_empty() {
            return None;
        }
        let leaves_replay = matches!(self.state(), State::Replay | State::PausedReplay);
        self.page.act(gesture);
        Some((leaves_replay && !self.page.shows_past()).then_some(Goal::Present))
    }

    fn pause_or_go_on(&mut self) {
        let player = self.page.player();
        let (was_replaying, was_looking_back) = (self.is_replaying(), player.is_looking_back());
        self.has_gone_on = self.is_paused() && !player.shows_other_end();
        self.moved_wall_ms = self.page.wall_ms();
        if !was_replaying && was_looking_back {
            self.goal = (!player.shows_other_end()).then(|| self.goal_of_shown_run());
        }
        player.command(Command::PlayOrPause);
        assert!(!player.is_gliding(), "the stage plays by its story");
    }

    /// Returns how long it can take to play the shown story and the live one from an instant on, in wall milliseconds.
    fn playing_ms_max(&self, from: Instant) -> f64 {
        /// Of an episode, at most so many virtual milliseconds count. Else one that never ends would raise its own bound.
        const EPISODE_MS_MAX: f64 = 5_000.0;
        /// A replay asks for an instant only when it has the last one, so it is up to so many times slower.
        const ROUND_TRIPS: f64 = 4.0;
        let page = &self.page;
        let slowest = f64::from(Pacer::new(&page.settings(), from, 0.0, false).slowest());
        let episode_ms = |episode: &Episode| {
            let span = episode.ended.unwrap_or(page.now()).since(episode.began);
            let reading: f64 = episode.sentences.iter().map(reading_ms).sum();
            reading + span.as_millis_f64().min(EPISODE_MS_MAX) * slowest * ROUND_TRIPS + ANSWER_MS
        };
        let (live, other) = (page.live_story(), page.other_story());
        let episodes = (live.episodes().iter()).chain(other.iter().flat_map(|other| other.story.episodes()));
        let rest = episodes.filter(|episode| episode.ended.is_none_or(|ended| ended >= from));
        rest.map(episode_ms).sum::<f64>() + 3.0 * ANSWER_MS
    }

    /// Goes on after each pause, until a branch has reached its end or the live cluster runs at full speed.
    fn watch(&mut self) {
        let (began_wall_ms, mut from) = (self.page.wall_ms(), Instant::NEVER);
        loop {
            let player = self.page.player();
            let is_at_rest = player.slowed().is_none() && self.is_answered();
            if is_at_rest && player.shows_other_end() {
                return;
            } else if is_at_rest && !self.is_paused() && !self.page.live_story().is_open() {
                break;
            } else if self.is_paused() && !self.has_gone_on && (is_at_rest || player.slowed().is_some()) {
                let is_still = player.live_pace().is_some_and(|pace| pace.is_still);
                self.seen.extend(is_still.then_some(Seen::Still));
                self.pause_or_go_on();
            }
            let place = self.position.place;
            let began = place.and_then(|place| Some(self.page.shown_story().episode(place.episode)?.began));
            from = from.min(began.unwrap_or(self.position.at));
            self.frame();
            let took_ms = self.page.wall_ms() - began_wall_ms;
            assert!(took_ms <= self.playing_ms_max(from), "no end: {}", self.describe());
        }
        let (before, before_wall_ms) = (self.page.now(), self.page.wall_ms());
        self.wait(200);
        let rate = self.page.now().since(before).as_millis_f64() / (self.page.wall_ms() - before_wall_ms);
        assert!((rate - 1.0).abs() < 0.001, "the rate is {rate}: {}", self.describe());
        self.seen.insert(Seen::FullSpeedAgain);
    }
}

/// Returns one of the last episodes of the shown story.
fn recent_episode(page: &Page, dice: &mut Dice) -> Option<Episode> {
    let story = page.shown_story();
    let recent: Vec<&Episode> = story.episodes().iter().rev().take(3).collect();
    dice.pick(&recent).cloned()
}

fn play(seed: u64, is_printing: bool) -> BTreeSet<Seen> {
    let mut dice = Dice(ChaCha8Rng::seed_from_u64(seed));
    let mut scenario = calm(3 + 2 * dice.below(2) as u8, Features::default());
    scenario.settings.seed = seed;
    let mut stage = Stage::new(&scenario, Sight::default());
    stage.run(REST);
    follow(&mut stage, &Suggestion::Push);
    let page = Page::new(stage, dice.below(3) == 0);
    let mut monkey = Monkey {
        position: position(&page),
        page,
        delay_ms_max: dice.below(2) * DELAY_MS_MAX,
        dice,
        moved_wall_ms: 0.0,
        has_gone_on: false,
        goal: None,
        seen: BTreeSet::new(),
        is_printing,
    };
    for _ in 0..MOVES_A_SEED {
        let longest_ms = monkey.dice.pick(&[100, 300, 1_000, 4_000]).unwrap();
        let ms = monkey.dice.below(longest_ms);
        monkey.wait(ms);
        // With even chances, the monkey would stay in branches, and hardly ever act in a paused replay.
        let favourite = match monkey.state() {
            State::Branch => Move::BackToLive,
            State::Replay => Move::PauseOrGoOn,
            State::PausedReplay => Move::Repair,
            _ => Move::Replay,
        };
        let any = monkey.dice.pick(&MOVES).unwrap();
        let next = monkey.dice.pick(&[favourite, any, any, any]).unwrap();
        monkey.make(next);
    }
    for last in [Move::Watch, Move::BackToLive, Move::Watch] {
        monkey.make(last);
    }
    assert_eq!(monkey.state(), State::FullSpeed);
    monkey.seen
}

#[test]
fn the_stage_never_sticks_whatever_a_monkey_presses() {
    let seeds = std::env::var("MONKEY_SEEDS").unwrap_or(sweep::size("0..2", "0..100").to_owned());
    let (first, end) = seeds.split_once("..").unwrap();
    let seeds = first.parse::<u64>().unwrap()..end.parse().unwrap();
    let (is_printing, mut seen, mut stuck) = (seeds.clone().count() == 1, BTreeSet::new(), Vec::new());
    for seed in seeds {
        match std::panic::catch_unwind(|| play(seed, is_printing)) {
            Ok(played) => seen.extend(played),
            Err(_) => stuck.push(seed),
        }
    }
    assert_eq!(stuck, [0; 0], "these seeds stick");

    let is_offered = |next: Move, state: State| match next {
        Move::Skip => !matches!(state, State::FullSpeed | State::EarlierInstant),
        Move::BackToLive => !matches!(state, State::FullSpeed | State::SlowMotion | State::Stopped),
        _ => true,
    };
    let pairs = MOVES.iter().flat_map(|next| STATES.map(|state| (*next, state)));
    let offered = pairs.filter(|(next, state)| is_offered(*next, *state));
    let expected = (offered.map(|(next, state)| Seen::Move(next, state)))
        .chain(MOVES.map(Seen::MoveBeforeAnswer))
        .chain([Goal::Present, Goal::EndOfBranch].map(Seen::Arrival))
        .chain([Seen::Still, Seen::FullSpeedAgain]);
    let missing: Vec<Seen> = expected.filter(|it| !seen.contains(it)).collect();
    assert!(
        is_printing || !sweep::is_deep() || missing.is_empty(),
        "never seen: {missing:?}"
    );
}
