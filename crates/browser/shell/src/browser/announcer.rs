//! Announces elections, crashes, restarts and commits to screen readers, but no heartbeats.

use std::cell::{Cell, RefCell};

use raft_core::LogIndex;

use crate::browser;

/// The shortest time between two announcements of commits, in wall milliseconds: under load, there are hundreds of
/// commits a second.
const COMMITS_EVERY_MS: i32 = 2_000;
/// How long a sentence stays before the next one replaces it, in wall milliseconds.
const SENTENCE_MS: i32 = 400;

thread_local! {
    static LINE: RefCell<Vec<String>> = const { RefCell::new(Vec::new()) };
    static COMMIT: Cell<Option<LogIndex>> = const { Cell::new(None) };
}

/// Announces a sentence after those that are waiting.
pub(crate) fn announce(sentence: &str) {
    let first = LINE.with_borrow_mut(|line| {
        line.push(sentence.to_owned());
        line.len() == 1
    });
    if first {
        browser::after(0, announce_next);
    }
}

/// Announces soon that entries up to `to` are committed.
pub(crate) fn announce_commit(to: LogIndex) {
    let waiting = COMMIT.replace(Some(to)).is_some();
    if !waiting {
        browser::after(COMMITS_EVERY_MS, || {
            if let Some(to) = COMMIT.take() {
                announce(&format!("committed up to {to}"));
            }
        });
    }
}

fn announce_next() {
    let sentences = LINE.with_borrow_mut(std::mem::take);
    if sentences.is_empty() {
        return;
    }
    if let Some(region) = browser::document().get_element_by_id("announcer") {
        region.set_text_content(Some(&sentences.join(". ")));
    }
    // The empty sentence makes later ones wait, so none is replaced before it was read.
    LINE.with_borrow_mut(|line| line.push(String::new()));
    browser::after(SENTENCE_MS, || {
        LINE.with_borrow_mut(|line| line.retain(|sentence| !sentence.is_empty()));
        announce_next();
    });
}
