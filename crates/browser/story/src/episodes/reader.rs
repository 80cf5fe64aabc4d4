//! Goes through the sentences of a story one at a time, and gives a person the time to read each.

use raft_core::Instant;

use super::{Episode, Sentence, Story};

/// How long a reader needs for a word, in wall milliseconds.
const WORD_MS: f64 = 250.0;

/// How fast the consequences of a person's actions are shown. The page calls this the *pace*.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tempo {
    /// In slow motion, and time waits at each sentence until it can be read.
    Reading,
    /// In slow motion.
    Quick,
    /// At the cluster's own speed.
    Full,
}

impl Tempo {
    /// Returns how long time waits at a text, in wall milliseconds.
    pub fn wait_ms(self, text: &str) -> f64 {
        match self {
            Tempo::Reading => text.split(' ').count() as f64 * WORD_MS,
            Tempo::Quick | Tempo::Full => 0.0,
        }
    }
}

/// A place in a story. An instant does not name one, because several sentences can share it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Place {
    /// The number of the episode.
    pub episode: u32,
    /// The number of the shown sentence in the episode, from 1. At 0, the page shows the heading of the episode.
    pub told: usize,
}

impl Story {
    /// Returns the place of the last sentence that is true at an instant.
    pub fn place_at(&self, at: Instant) -> Option<Place> {
        let episode = self.episodes.iter().rfind(|episode| episode.began <= at)?;
        let last = episode.sentences.iter().rposition(|sentence| sentence.at <= at);
        Some(Place { episode: episode.number, told: last.map_or(0, |position| position + 1) })
    }

    /// Returns the end of the last episode, or `now` while it is open.
    pub fn told_until(&self, now: Instant) -> Instant {
        (self.episodes.last()).map_or(Instant(0), |last| last.ended.unwrap_or(now))
    }

    /// Returns the episode with this number, unless it was dropped.
    pub fn episode(&self, number: u32) -> Option<&Episode> {
        self.episodes.iter().rfind(|episode| episode.number == number)
    }

    /// Returns the sentence of a place.
    pub fn sentence(&self, place: Place) -> Option<&Sentence> {
        self.episode(place.episode)?.sentences.get(place.told.checked_sub(1)?)
    }

    /// Returns the place and the instant of the next sentence.
    pub fn after(&self, place: Place) -> Option<(Place, Instant)> {
        self.places().rev().take_while(|(next, _)| *next > place).last()
    }

    /// Returns the place and the instant of the previous sentence.
    pub fn before(&self, place: Place) -> Option<(Place, Instant)> {
        self.places().rfind(|(previous, _)| *previous < place)
    }

    fn places(&self) -> impl DoubleEndedIterator<Item = (Place, Instant)> {
        self.episodes.iter().flat_map(|episode| {
            episode.sentences.iter().enumerate().map(|(position, sentence)| {
                let place = Place { episode: episode.number, told: position + 1 };
                (place, sentence.at)
            })
        })
    }
}

/// A person who follows a story. Call [`Reader::read`] whenever the story or the shown instant changes, and when the wait
/// has ended. Call [`Reader::note_shown`] in each frame.
#[derive(Clone, Copy, Debug)]
pub struct Reader {
    place: Place,
    /// How long its sentence must stay, in wall milliseconds.
    wait_ms: f64,
    /// When a frame first showed that sentence, in wall milliseconds.
    shown_wall_ms: Option<f64>,
}

impl Reader {
    /// Starts at a place whose sentence needs no more time.
    pub fn new(place: Place) -> Reader {
        Reader { place, wait_ms: 0.0, shown_wall_ms: None }
    }

    /// Returns the place that the page must show.
    pub fn place(&self) -> Place {
        self.place
    }

    /// Goes on through the sentences up to the instant `until`, as far as their waits allow. Reports whether time must
    /// stand for a sentence. `wait_ms` returns the wait at a sentence.
    pub fn read(&mut self, story: &Story, until: Instant, wall_ms: f64, wait_ms: &dyn Fn(&Sentence) -> f64) -> bool {
        while !self.waits(wall_ms)
            && let Some((next, _)) = story.after(self.place).filter(|(_, at)| *at <= until)
        {
            self.place = next;
            (self.wait_ms, self.shown_wall_ms) = (story.sentence(next).map_or(0.0, wait_ms), None);
        }
        self.waits(wall_ms)
    }

    fn waits(&self, wall_ms: f64) -> bool {
        self.wait_ms > self.shown_wall_ms.map_or(0.0, |shown| (wall_ms - shown).max(0.0))
    }

    /// Notes that a frame shows the sentence. Its wait begins only then, because a busy machine can draw late.
    pub fn note_shown(&mut self, wall_ms: f64) {
        self.shown_wall_ms.get_or_insert(wall_ms);
    }

    /// Ends the wait at the present sentence.
    pub fn hurry(&mut self) {
        self.wait_ms = 0.0;
    }
}
