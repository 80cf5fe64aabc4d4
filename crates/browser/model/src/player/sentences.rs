//! The sentence that the page shows: time waits for it, and a person can turn to the one before or after it.

use page_protocol::LIVE;
use raft_core::Instant;
use story::journal::Author;
use story::{Place, Reader, Sentence};

use super::playhead::{Chosen, Playhead};
use super::{CAUGHT_UP_MS, ONLY_TURNS_MS, Present};
use crate::Model;

/// The longest waits while the story of the present must catch up, in wall milliseconds: at routine, and at a turn such as a new leader.
const ROUTINE_MS: f64 = 200.0;
const TURN_MS: f64 = 1_000.0;

impl Model {
    /// Returns the place of the shown sentence.
    pub fn shown_place(&self) -> Option<Place> {
        let story = self.shown_story();
        let replayed = self.replaying().map(|replay| (replay.run, replay.reader.place()));
        let own = replayed.or(self.chosen().map(|chosen| (chosen.run, chosen.place)));
        // A late answer of the recorder can show another run, or bring a new story of this one.
        let is_told =
            |place: Place| story.episode(place.episode).is_some_and(|episode| place.told <= episode.sentences.len());
        let own = own.filter(|(run, place)| *run == self.shown_run() && is_told(*place));
        own.map(|(_, place)| place).or_else(|| match &self.shown().moment {
            None => self.live_place(),
            Some(moment) => story.place_at(moment.at),
        })
    }

    /// Returns the instant of the chosen sentence of the shown run. The recorder may not have shown it yet.
    pub fn chosen_at(&self) -> Option<Instant> {
        let chosen = self.chosen()?;
        (chosen.run == self.shown_run()).then_some(chosen.at)
    }

    fn live_place(&self) -> Option<Place> {
        let read = self.slow().map(|slow| slow.reader.place()).filter(|place| place.episode > 0);
        read.or_else(|| self.live_story().place_at(Instant::NEVER))
    }

    /// Reports whether a person follows the story at an earlier instant, or in another run.
    pub fn is_looking_back(&self) -> bool {
        let is_earlier = self.shows_past();
        is_earlier || self.replaying().is_some() || self.chosen().is_some()
    }

    /// Lets a reader go on up to an instant of the shown story; with `is_step`, by at most one sentence. Reports whether time must stand.
    pub(super) fn read_story(&mut self, reader: &mut Reader, until: Instant, is_step: bool) -> bool {
        let wait_ms = |sentence: &Sentence| {
            let wait_ms = self.tempo.wait_ms(&self.later.map(|parts| (parts.wording)(sentence)).unwrap_or_default());
            let wait_ms = if until == Instant::NEVER { wait_ms.min(self.live_wait_ms_max(sentence)) } else { wait_ms };
            wait_ms.max(f64::from(u8::from(is_step)))
        };
        let before = reader.place();
        let waits = reader.read(self.shown_story(), until, self.wall_ms, &wait_ms);
        if reader.place() != before {
            self.touch();
        }
        waits
    }

    fn live_wait_ms_max(&self, sentence: &Sentence) -> f64 {
        match self.hurried_ms() {
            None if !self.has_call_in_line() => f64::INFINITY,
            Some(ms) if ms > CAUGHT_UP_MS => 0.0,
            _ if sentence.claim.is_turn() => TURN_MS,
            Some(ms) if ms > ONLY_TURNS_MS => 0.0,
            _ => ROUTINE_MS,
        }
    }

    /// Goes on in the story of the present. Reports whether time must stand.
    pub(super) fn read_on(&mut self) -> bool {
        let (Some(mut slow), is_paused) = (self.slow(), self.is_stopped) else {
            return false;
        };
        // A new click means that the person has stopped reading the earlier sentences.
        let clicked = self
            .live_story()
            .episodes()
            .iter()
            .rfind(|episode| episode.author == Some(Author::Person))
            .map(|episode| episode.number);
        if let Some(episode) = clicked
            && slow.reader.place().episode < episode
        {
            slow.reader = Reader::new(Place { episode, told: 0 });
        }
        let is_hurrying = self.hurry_known(&mut slow);
        self.player.present = Present::Slow(slow);
        if is_hurrying {
            return false;
        }
        let before = slow.reader.place();
        // A pause keeps the sentence, but an action during the pause gets its first one.
        if is_paused && before.told > 0 {
            return false;
        }
        let is_step = is_paused || slow.stops_at_sentence;
        let waits = self.read_story(&mut slow.reader, Instant::NEVER, is_step);
        let stops = slow.reader.place() != before && std::mem::take(&mut slow.stops_at_sentence);
        self.player.present = Present::Slow(slow);
        if stops {
            self.set_stopped(true);
        }
        waits
    }

    /// Changes the reader of the shown sentence, if there is one.
    pub(super) fn with_reader(&mut self, change: impl FnOnce(&mut Reader)) {
        if let Some(mut replay) = self.replaying() {
            change(&mut replay.reader);
            self.set_playhead(Playhead::Replaying(replay));
        } else {
            self.with_slow(|slow| change(&mut slow.reader));
        }
    }

    /// Returns the sentence before the shown one, with its instant.
    pub fn previous_sentence(&self) -> Option<(Place, Instant)> {
        self.shown_story().before(self.shown_place()?)
    }

    pub(super) fn go_to_next_sentence(&mut self) {
        if self.replay_from_next_sentence().is_some() {
            return;
        }
        let slowed = self.slowed();
        if !self.is_looking_back() || slowed.is_some_and(|replay| !replay.is_paused) {
            self.with_reader(Reader::hurry);
            if slowed.is_some_and(|slowed| slowed.is_paused) {
                let now = self.now;
                self.with_slow(|slow| slow.pacer.leave_still(now));
                self.with_slow(|slow| slow.stops_at_sentence = true);
                self.set_stopped(false);
            }
            return;
        }
        let first = Place { episode: 0, told: 0 };
        let next = self.shown_story().after(self.shown_place().unwrap_or(first));
        match next.filter(|(next, _)| self.shown_run() != LIVE || Some(*next) < self.live_place()) {
            Some((place, at)) => self.go_to_sentence(place, at),
            None => self.show_end(),
        }
    }

    pub(super) fn go_to_sentence(&mut self, place: Place, at: Instant) {
        if let Err(why) = self.may_ask_recorder() {
            return self.notify(format!("There is nothing to replay: {why}"));
        }
        let (run, is_reached) = (self.shown_run(), false);
        self.look_at_run(run, at);
        self.set_playhead(Playhead::AtSentence(Chosen { run, place, at, is_reached }));
        self.check_chosen_sentence();
    }

    /// Forgets the chosen sentence when a person has left its instant.
    pub(crate) fn check_chosen_sentence(&mut self) {
        let Some(mut chosen) = self.chosen() else {
            return;
        };
        let is_there = (self.shown().moment.iter())
            .any(|moment| moment.run == chosen.run && moment.at == chosen.at.min(moment.end));
        chosen.is_reached |= is_there;
        self.set_playhead(if is_there || !chosen.is_reached { Playhead::AtSentence(chosen) } else { Playhead::Free });
    }
}
