//! Keeps a line that repeats itself from burying the rest of the log. A refused client tries again many times a second.

use std::collections::VecDeque;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

/// The shortest interval between two lines with the same text.
const INTERVAL: Duration = Duration::from_secs(60);
/// The most texts that are remembered. A further one takes the place of the oldest.
const TEXTS_MAX: usize = 64;

/// The hash and the time of each text that was logged lately, oldest first. Clones share them.
#[derive(Clone, Default)]
pub(crate) struct Repeats(Arc<Mutex<VecDeque<(u64, Instant)>>>);

impl Repeats {
    /// Reports whether to log this text now. If so, it counts as logged.
    pub(crate) fn is_due(&self, text: &str, now: Instant) -> bool {
        let mut hasher = DefaultHasher::new();
        text.hash(&mut hasher);
        let hash = hasher.finish();
        let mut logged = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        logged.retain(|(_, at)| now < *at + INTERVAL);
        if logged.iter().any(|(known, _)| *known == hash) {
            return false;
        }
        if logged.len() == TEXTS_MAX {
            logged.pop_front();
        }
        logged.push_back((hash, now));
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_text_is_due_at_once_and_then_once_a_minute() {
        let (repeats, start) = (Repeats::default(), Instant::now());
        let mut due = Vec::new();
        for second in 0..130 {
            let texts = if second < 5 { &["a"][..] } else { &["a", "b"] };
            let now = start + Duration::from_secs(second);
            let logged = texts.iter().filter(|text| repeats.is_due(text, now));
            due.extend(logged.map(|text| format!("{text}{second}")));
        }
        assert_eq!(due, ["a0", "b5", "a60", "b65", "a120", "b125"]);
    }

    #[test]
    fn ever_new_texts_are_logged_in_bounded_memory() {
        let (repeats, now) = (Repeats::default(), Instant::now());
        for text in (0..3 * TEXTS_MAX).map(|number| number.to_string()) {
            assert!(repeats.is_due(&text, now) && !repeats.is_due(&text, now));
        }
        assert_eq!(repeats.0.lock().unwrap().len(), TEXTS_MAX);
    }
}
