//! The sentence that the simple layout shows: time waits for it, and a person can turn to the one before or after it.

use leptos::prelude::*;
use raft_core::{Instant, NodeId};
use trace::protocol::{LIVE, RunId};

use crate::control::app::App;
use crate::control::browser::wall_ms;
use crate::state::story::{Place, Reader, Sentence, Story, Tempo};

/// An earlier sentence that a person has turned to.
#[derive(Clone, Copy)]
pub(super) struct Chosen {
    run: RunId,
    place: Place,
    at: Instant,
    /// Whether the recorder has shown its instant.
    is_reached: bool,
}

impl App {
    /// Returns the place of the shown sentence.
    pub(crate) fn shown_place(&self) -> Option<Place> {
        let (motion, story) = (&self.motion, self.shown_story());
        let replayed = motion.replay.get().map(|replay| replay.reader.place());
        let own = replayed.or(motion.chosen.get().map(|chosen| chosen.place));
        own.or_else(|| match &self.shown().moment {
            None => self.live_place(),
            Some(moment) => story.place_at(moment.at),
        })
    }

    fn live_place(&self) -> Option<Place> {
        let read = self.motion.reader.get().map(|reader| reader.place());
        read.or_else(|| self.narration.story.borrow().place_at(Instant::NEVER))
    }

    /// Returns the node that the shown sentence is about.
    pub(crate) fn lit_node(&self) -> Option<NodeId> {
        if !self.shows_story() || !(self.has_person_acted() || self.shows_past()) {
            return None;
        }
        let place = self.shown_place()?;
        self.shown_story().sentence(place)?.claim.actor()
    }

    /// Reports whether a person follows the story at an earlier instant, or in another run.
    pub(crate) fn is_looking_back(&self) -> bool {
        let is_earlier = self.shows_past();
        self.shows_story() && (is_earlier || self.motion.replay.get().is_some() || self.motion.chosen.get().is_some())
    }

    /// Lets a reader go on up to an instant; with `is_step`, by at most one sentence. Reports whether time must stand.
    pub(super) fn read(&self, story: &Story, reader: &mut Reader, until: Instant, is_step: bool) -> bool {
        let tempo = Some(self.signals.tempo.get_untracked()).filter(|_| self.shows_story());
        let wait_ms = |sentence: &Sentence| {
            let text = self.narration.wording.get().map(|wording| wording(sentence));
            let wait_ms = tempo.unwrap_or(Tempo::Quick).wait_ms(&text.unwrap_or_default());
            wait_ms.max(f64::from(u8::from(is_step)))
        };
        let before = reader.place();
        let waits = reader.read(story, until, wall_ms(), &wait_ms);
        if reader.place() != before {
            self.touch();
        }
        waits
    }

    /// Goes on in the story of the present. Reports whether time must stand.
    pub(super) fn read_on(&self) -> bool {
        let (motion, is_paused) = (&self.motion, self.signals.stopped.get_untracked());
        // A pause keeps the sentence, but an action during the pause gets its first one.
        let Some(mut reader) = motion.reader.get().filter(|it| !is_paused || it.place().told == 0) else {
            return false;
        };
        let before = reader.place();
        let is_step = is_paused || motion.stops_at_sentence.get();
        let waits = self.read(&self.narration.story.borrow(), &mut reader, Instant::NEVER, is_step);
        motion.reader.set(Some(reader));
        if reader.place() != before && motion.stops_at_sentence.take() {
            self.set_stopped(true);
        }
        waits
    }

    /// Changes the reader of the shown sentence, if there is one.
    pub(super) fn with_reader(&self, change: fn(&mut Reader)) {
        let motion = &self.motion;
        if let Some(mut replay) = motion.replay.get() {
            change(&mut replay.reader);
            motion.replay.set(Some(replay));
        } else if let Some(mut reader) = motion.reader.get() {
            change(&mut reader);
            motion.reader.set(Some(reader));
        }
    }

    /// Returns the sentence before the shown one, with its instant.
    pub(crate) fn previous_sentence(&self) -> Option<(Place, Instant)> {
        self.shown_story().before(self.shown_place()?)
    }

    /// Goes to the next sentence. In the present, time runs until there is one.
    pub(crate) fn go_to_next_sentence(&self) {
        let slowed = self.slowed();
        if !self.is_looking_back() || slowed.is_some_and(|replay| !replay.is_paused) {
            self.with_reader(Reader::hurry);
            if slowed.is_some_and(|slowed| slowed.is_paused) {
                self.with_pacer(|pacer| pacer.leave_still(self.now()));
                self.motion.stops_at_sentence.set(true);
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

    /// Shows a sentence and its instant.
    pub(crate) fn go_to_sentence(&self, place: Place, at: Instant) {
        if let Err(why) = self.may_ask_recorder() {
            return self.notify(format!("There is nothing to replay: {why}"));
        }
        let (run, is_reached) = (self.shown_run(), false);
        self.look_at_run(run, at);
        self.motion.chosen.set(Some(Chosen {
            run,
            place,
            at,
            is_reached,
        }));
        self.check_chosen_sentence();
    }

    /// Forgets the chosen sentence when a person has left its instant.
    pub(crate) fn check_chosen_sentence(&self) {
        let Some(mut chosen) = self.motion.chosen.get() else {
            return;
        };
        let is_there = (self.shown().moment.iter()).any(|it| it.run == chosen.run && it.at == chosen.at.min(it.end));
        chosen.is_reached |= is_there;
        self.motion
            .chosen
            .set((is_there || !chosen.is_reached).then_some(chosen));
    }
}
