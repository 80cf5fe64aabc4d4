//! A simulated network link in one direction: delay, jitter, loss, duplicates, reordering and cuts.
//!
//! Call [`Link::send`] for each message. It returns the message's [`Fate`], which follows from the seed and the settings alone. The
//! caller delivers, duplicates or drops the message accordingly.
//!
//! *Architecture Invariant:* a link never reads or stores a message. It only decides its fate.

#![deny(clippy::disallowed_methods, clippy::disallowed_types, clippy::disallowed_macros)]

use rand::rngs::ChaCha8Rng;
use rand::{Rng, SeedableRng};
use serde::{Deserialize, Serialize, Serializer};

/// The longest delay and the longest jitter of a link, in microseconds: a minute each.
pub const DELAY_US_MAX: u64 = 60_000_000;

/// The number of 32-bit words in the random stream for each message: four numbers of 64 bits.
const WORDS_PER_MESSAGE: u128 = 8;

/// The settings of a link. Times are in microseconds, chances are from 0 to 1.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct LinkSettings {
    /// The shortest time that a message takes.
    pub delay_us: u64,
    /// The most time that is added to the delay. Each message gets a uniformly random part of it.
    pub jitter_us: u64,
    /// The chance that a message is lost.
    pub loss: f64,
    /// The chance that a message arrives twice.
    pub duplicate: f64,
    /// Whether a message may overtake one sent before it.
    pub reorder: bool,
    /// Whether the link is cut, so that no message arrives.
    pub cut: bool,
}

/// The fate of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Fate {
    /// It arrives.
    Arrives {
        /// The time of arrival, in microseconds.
        at_us: u64,
        /// The time at which its duplicate arrives, if there is one; never before `at_us`.
        again_at_us: Option<u64>,
    },
    /// It is lost on the way.
    Lost,
    /// The link is cut.
    Cut,
}

/// One direction of a link.
///
/// It can be serialized. After it is deserialized, it gives the same fates as the original would have.
#[derive(Debug, Deserialize)]
#[serde(from = "SerializedLink")]
pub struct Link {
    settings: LinkSettings,
    random: ChaCha8Rng,
    /// The number of sent messages.
    sent: u64,
    /// The number of the last message that used its random numbers.
    drawn: u64,
    /// The latest time at which a message or duplicate arrives.
    latest_arrival_us: u64,
}

impl Link {
    /// Creates a link. It limits the settings as [`LinkSettings::clamped`] does.
    pub fn new(settings: LinkSettings, seed: u64) -> Link {
        Link {
            settings: settings.clamped(),
            random: ChaCha8Rng::seed_from_u64(seed),
            sent: 0,
            drawn: 0,
            latest_arrival_us: 0,
        }
    }

    /// Returns the current settings.
    pub fn settings(&self) -> LinkSettings {
        self.settings
    }

    /// Changes the settings for all messages from now on. Messages in flight keep their fates. Unless the link reorders, later messages
    /// still arrive after them.
    pub fn set(&mut self, settings: LinkSettings) {
        self.settings = settings.clamped();
    }

    /// Makes the fates of all further messages follow from another seed. Messages in flight keep theirs.
    pub fn reseed(&mut self, seed: u64) {
        *self = Link { latest_arrival_us: self.latest_arrival_us, ..Link::new(self.settings, seed) };
    }

    /// Decides the fate of a message that is sent at `now_us`.
    ///
    /// Unless the link reorders, a message never arrives before an earlier message or its duplicate. If several messages arrive in the
    /// same microsecond, the receiver must process them in the order of sending.
    ///
    /// The `n`th message always uses the same random numbers, whatever the settings are. With a higher `loss`, a link therefore loses the
    /// same messages as before, and more.
    #[inline]
    pub fn send(&mut self, now_us: u64) -> Fate {
        self.sent += 1;
        let settings = self.settings;
        if settings.cut {
            return Fate::Cut;
        }
        if settings.loss > 0.0 || settings.duplicate > 0.0 || settings.jitter_us > 0 {
            return self.draw_fate(now_us);
        }
        let (at_us, again_at_us) = (self.arrival(now_us, 0), None);
        self.latest_arrival_us = self.latest_arrival_us.max(at_us);
        Fate::Arrives { at_us, again_at_us }
    }

    /// Decides the fate of the current message from its random numbers.
    fn draw_fate(&mut self, now_us: u64) -> Fate {
        let settings = self.settings;
        let [loss, duplicate, jitter, jitter_again] = self.draw();
        if happens(loss, settings.loss) {
            return Fate::Lost;
        }
        let at_us = self.arrival(now_us, jitter);
        self.latest_arrival_us = self.latest_arrival_us.max(at_us);
        let again_at_us = happens(duplicate, settings.duplicate).then(|| self.arrival(now_us, jitter_again).max(at_us));
        self.latest_arrival_us = self.latest_arrival_us.max(again_at_us.unwrap_or(0));
        Fate::Arrives { at_us, again_at_us }
    }

    /// Returns the random numbers of the current message.
    fn draw(&mut self) -> [u64; 4] {
        if self.drawn + 1 < self.sent {
            self.random.set_word_pos(u128::from(self.sent - 1) * WORDS_PER_MESSAGE);
        }
        self.drawn = self.sent;
        std::array::from_fn(|_| self.random.next_u64())
    }

    #[inline]
    fn arrival(&self, now_us: u64, jitter: u64) -> u64 {
        let LinkSettings { delay_us, jitter_us, reorder, .. } = self.settings;
        let at_us = now_us.saturating_add(delay_us).saturating_add(scale(jitter, jitter_us));
        if reorder { at_us } else { at_us.max(self.latest_arrival_us) }
    }
}

impl LinkSettings {
    /// A link that delivers every message at once.
    pub const PERFECT: LinkSettings =
        LinkSettings { delay_us: 0, jitter_us: 0, loss: 0.0, duplicate: 0.0, reorder: false, cut: false };

    /// Returns the nearest valid settings: chances from 0 to 1, or 0 instead of NaN, and times up to [`DELAY_US_MAX`].
    pub fn clamped(self) -> LinkSettings {
        LinkSettings {
            delay_us: self.delay_us.min(DELAY_US_MAX),
            jitter_us: self.jitter_us.min(DELAY_US_MAX),
            loss: chance(self.loss),
            duplicate: chance(self.duplicate),
            ..self
        }
    }
}

/// The serialized form of a link. Of the random numbers it has only the seed, because the position follows from `drawn`.
#[derive(Serialize, Deserialize)]
struct SerializedLink {
    settings: LinkSettings,
    seed: [u8; 32],
    sent: u64,
    drawn: u64,
    latest_arrival_us: u64,
}

impl SerializedLink {
    fn of(link: &Link) -> SerializedLink {
        SerializedLink {
            settings: link.settings,
            seed: link.random.get_seed(),
            sent: link.sent,
            drawn: link.drawn,
            latest_arrival_us: link.latest_arrival_us,
        }
    }
}

impl Serialize for Link {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        SerializedLink::of(self).serialize(serializer)
    }
}

impl Clone for Link {
    fn clone(&self) -> Link {
        SerializedLink::of(self).into()
    }
}

impl From<SerializedLink> for Link {
    fn from(written: SerializedLink) -> Link {
        let SerializedLink { settings, seed, sent, drawn, latest_arrival_us } = written;
        let mut random = ChaCha8Rng::from_seed(seed);
        random.set_word_pos(u128::from(drawn) * WORDS_PER_MESSAGE);
        Link { settings, random, sent, drawn, latest_arrival_us }
    }
}

impl Default for LinkSettings {
    /// Returns the settings of a good network: 8 to 12 ms, and no losses.
    fn default() -> LinkSettings {
        LinkSettings { delay_us: 8_000, jitter_us: 4_000, ..LinkSettings::PERFECT }
    }
}

fn chance(chance: f64) -> f64 {
    if chance.is_nan() { 0.0 } else { chance.clamp(0.0, 1.0) }
}

/// Reports whether an event with this chance happens for a random word: never with 0, always with 1.
fn happens(word: u64, chance: f64) -> bool {
    const STEPS: f64 = (1u64 << 53) as f64;
    ((word >> 11) as f64) < chance * STEPS
}

/// Maps a random word uniformly to `0..=max`.
fn scale(word: u64, max: u64) -> u64 {
    ((u128::from(word) * (u128::from(max) + 1)) >> 64) as u64
}

#[cfg(test)]
mod tests;
