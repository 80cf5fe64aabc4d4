//! The player never sticks: unless it waits for the person, something moves, and it arrives where a control leads.

use model::Model;
use model::player::PlayerCommand;
use model::state::stage::pace::Pacer;
use page_protocol::{LIVE, RunId};
use raft_core::Instant;
use story::{Episode, Place, Sentence, Tempo};

use super::page::Page;
use super::{DELAY_MS_MAX, FRAME_MS_MAX, Monkey, Seen};

/// The recorder answers within so many wall milliseconds. It waits 1.5 s for inputs that an instant lacks.
const ANSWER_MS: f64 = 1_500.0 + 2.0 * (DELAY_MS_MAX + 3 * FRAME_MS_MAX) as f64;

/// What the stage does when a move is made.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum State {
    FullSpeed,
    SlowMotion,
    Stopped,
    EarlierInstant,
    Replay,
    PausedReplay,
    Branch,
}

pub(super) const STATES: [State; 7] = [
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
pub(super) enum Goal {
    Present,
    EndOfBranch,
}

/// What a person sees of the player. Any change is progress.
#[derive(Clone, Copy, Debug, PartialEq)]
struct Position {
    run: RunId,
    at: Instant,
    place: Option<Place>,
    goal: Option<Goal>,
}

pub(super) struct Progress {
    position: Position,
    /// The wall time of the last progress, move or pause.
    moved_wall_ms: f64,
    /// Whether *Go on* was pressed, and nothing has moved since.
    pub(super) has_gone_on: bool,
    pub(super) goal: Option<Goal>,
}

impl Progress {
    pub(super) fn of(page: &Page) -> Progress {
        Progress { position: position(&page.model), moved_wall_ms: page.wall_ms, has_gone_on: false, goal: None }
    }
}

fn reading_ms(sentence: &Sentence) -> f64 {
    Tempo::Reading.wait_ms(&sentence.claim.to_string())
}

fn position(model: &Model) -> Position {
    let end = model.shows_other_end().then_some(Goal::EndOfBranch);
    Position {
        run: model.shown_run(),
        at: model.shown_at(),
        place: model.shown_place(),
        goal: end.or((!model.is_looking_back()).then_some(Goal::Present)),
    }
}

impl Monkey {
    pub(super) fn state(&self) -> State {
        let model = &self.page.model;
        match model.slowed() {
            _ if model.shown_run() != LIVE => State::Branch,
            Some(_) if model.is_replaying() && self.is_paused() => State::PausedReplay,
            Some(_) if model.is_replaying() => State::Replay,
            _ if model.is_looking_back() => State::EarlierInstant,
            _ if model.is_stopped() => State::Stopped,
            Some(_) => State::SlowMotion,
            None => State::FullSpeed,
        }
    }

    pub(super) fn is_paused(&self) -> bool {
        let model = &self.page.model;
        match model.slowed() {
            Some(slowed) if model.is_replaying() => slowed.is_paused,
            _ => model.is_stopped() || model.is_looking_back(),
        }
    }

    /// Reports whether the recorder has had the time to answer all requests.
    pub(super) fn is_answered(&self) -> bool {
        self.page.wall_ms - self.page.asked_wall_ms > ANSWER_MS
    }

    /// Returns where the shown run ends. A lesson leads its own way.
    pub(super) fn goal_of_shown_run(&self) -> Option<Goal> {
        match self.page.model.shown_run() {
            _ if self.page.model.shows_lesson() => None,
            LIVE => Some(Goal::Present),
            _ => Some(Goal::EndOfBranch),
        }
    }

    pub(super) fn describe(&self) -> String {
        let (model, wall_ms) = (&self.page.model, self.page.wall_ms);
        let lesson = model.lesson().as_ref().map(|view| &view.name);
        let (state, now) = (self.state(), model.now());
        format!("{wall_ms} ms, {now}, {state:?}, {:?}, {lesson:?}", position(model))
    }

    pub(super) fn note_move(&mut self) {
        self.progress.moved_wall_ms = self.page.wall_ms;
        self.check_progress();
    }

    pub(super) fn check_progress(&mut self) {
        let (now, wall_ms) = (position(&self.page.model), self.page.wall_ms);
        let story = self.page.model.shown_story();
        if let Some(place) = now.place {
            let episode = story.episode(place.episode);
            let exists = episode.is_some_and(|episode| place.told <= episode.sentences.len());
            assert!(exists, "the story lacks the shown place: {}", self.describe());
        }

        if std::mem::replace(&mut self.progress.position, now) != now {
            self.progress.moved_wall_ms = wall_ms;
            self.progress.has_gone_on = false;
        } else if self.is_paused() && !self.progress.has_gone_on {
            self.progress.moved_wall_ms = wall_ms;
        }
        let sentence = now.place.and_then(|place| story.sentence(place));
        let stands_ms_max = sentence.map_or(0.0, reading_ms) + ANSWER_MS;
        let stands_ms = wall_ms - self.progress.moved_wall_ms;
        assert!(stands_ms <= stands_ms_max, "nothing moves: {}", self.describe());

        if !self.page.model.is_replaying()
            && self.is_answered()
            && let Some(goal) = self.progress.goal.take()
        {
            assert!(now.goal == Some(goal), "{goal:?} is not reached: {}", self.describe());
            self.seen.insert(Seen::Arrival(goal));
        }
    }

    pub(super) fn pause_or_go_on(&mut self) {
        let model = &self.page.model;
        self.progress.has_gone_on = self.is_paused() && !model.shows_other_end() && !model.shows_lesson();
        self.progress.moved_wall_ms = self.page.wall_ms;
        if !model.is_replaying() && model.is_looking_back() {
            self.progress.goal = self.goal_of_shown_run().filter(|_| !model.shows_other_end());
        }
        self.page.send(PlayerCommand::PlayOrPause);
        assert!(!self.page.model.is_gliding(), "the stage plays by its story");
    }

    /// Returns how long it can take to play the shown story and the live one from an instant on, in wall milliseconds.
    fn playing_ms_max(&self, from: Instant) -> f64 {
        /// Of an episode, at most so many virtual milliseconds count. Else one that never ends would raise its own bound.
        const EPISODE_MS_MAX: f64 = 5_000.0;
        /// A replay asks for an instant only when it has the last one, so it is up to so many times slower.
        const ROUND_TRIPS: f64 = 4.0;
        let model = &self.page.model;
        let slowest = f64::from(Pacer::new(&model.settings(), from, 0.0, false).slowest());
        let episode_ms = |episode: &Episode| {
            let span = episode.ended.unwrap_or(model.now()).since(episode.began);
            let reading: f64 = episode.sentences.iter().map(reading_ms).sum();
            reading + span.as_millis_f64().min(EPISODE_MS_MAX) * slowest * ROUND_TRIPS + ANSWER_MS
        };
        let other = model.other_story().map_or(&[][..], |other| other.story.episodes());
        let episodes = model.live_story().episodes().iter().chain(other);
        let rest = episodes.filter(|episode| episode.ended.is_none_or(|ended| ended >= from));
        rest.map(episode_ms).sum::<f64>() + 3.0 * ANSWER_MS
    }

    /// Goes on after each pause, until a branch has reached its end or the live cluster runs at full speed.
    pub(super) fn watch(&mut self) {
        let (began_wall_ms, mut from) = (self.page.wall_ms, Instant::NEVER);
        loop {
            let model = &self.page.model;
            let is_at_rest = model.slowed().is_none() && self.is_answered();
            if is_at_rest && model.shows_other_end() {
                return;
            } else if is_at_rest && !self.is_paused() && !model.live_story().is_open() {
                break;
            } else if self.is_paused() && !self.progress.has_gone_on && (is_at_rest || model.slowed().is_some()) {
                let is_still = model.live_pace().is_some_and(|pace| pace.is_still);
                self.seen.extend(is_still.then_some(Seen::Still));
                self.pause_or_go_on();
            }
            let Position { place, at, .. } = self.progress.position;
            let episode = place.and_then(|place| self.page.model.shown_story().episode(place.episode));
            from = from.min(episode.map_or(at, |episode| episode.began));
            self.frame();
            let took_ms = self.page.wall_ms - began_wall_ms;
            assert!(took_ms <= self.playing_ms_max(from), "no end: {}", self.describe());
        }
        let rate = self.page.model.rate();
        assert!(rate == 1.0 && !self.page.model.is_time_stopped(), "{}", self.describe());
        self.seen.insert(Seen::FullSpeedAgain);
    }
}
