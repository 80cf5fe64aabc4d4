//! Fetches the lesson files, keeps their cards, and stores the learner's progress.

use std::cell::RefCell;

use js_sys::{Array, JSON};
use leptos::prelude::*;
use page_protocol::{About, Bookmark, LearnRequest, LessonFile, LessonView, Still};

use crate::model::Model;
use crate::shell::browser::site_storage::Store;
use crate::shell::browser::{self, site_files};
use crate::shell::host::send;
use crate::shell::signals::copy;
use crate::state::learn::progress;

/// The situation in which a leader sends its snapshot. A live cluster needs thousands of entries for that.
pub(crate) const SNAPSHOT_SITUATION: &str = "snapshot-for-who-lags";

/// A card of the gallery.
#[derive(Clone)]
pub(crate) struct Card {
    pub(crate) name: String,
    pub(crate) about: About,
    pub(crate) bookmark: ArcRwSignal<Bookmark>,
    /// Its picture, after [`ask_for_still`].
    pub(crate) still: ArcRwSignal<Option<Still>>,
}

/// What the views of lessons depend on. All but the cards are copies of values of the model.
#[derive(Clone, Default)]
pub(crate) struct Learning {
    /// The cards that have arrived, in the order of their files.
    pub(crate) cards: ArcRwSignal<Vec<Card>>,
    /// Whether the recorder has answered for the last file.
    pub(crate) has_all_cards: ArcRwSignal<bool>,
    /// The open lesson.
    pub(crate) lesson: ArcRwSignal<Option<LessonView>>,
    /// Whether a lesson was asked for, and has neither arrived nor failed.
    pub(crate) is_opening: ArcRwSignal<bool>,
    pub(crate) shows_gallery: ArcRwSignal<bool>,
}

thread_local! {
    static LEARNING: Learning = Learning::default();
    static FILES: RefCell<Vec<LessonFile>> = RefCell::default();
}

pub(crate) fn learning() -> Learning {
    LEARNING.with(Learning::clone)
}

/// Copies the values of the model that have changed.
pub(crate) fn follow(model: &Model) {
    LEARNING.with(|learning| {
        copy(&learning.lesson, model.lesson());
        copy(&learning.is_opening, &model.awaits_lesson());
        copy(&learning.shows_gallery, &model.shows_gallery());
    });
}

/// Adds a card to the gallery, unless it has this one or the file is broken.
pub(crate) fn add_card(name: String, about: Option<About>) {
    if names().last() == Some(&name) {
        learning().has_all_cards.set(true);
    }
    if let Some(about) = about.filter(|_| card(&name).is_none()) {
        let (bookmark, still) = (ArcRwSignal::new(bookmark(&name)), ArcRwSignal::new(None));
        learning().cards.write().push(Card { name, about, bookmark, still });
    }
}

/// Asks the recorder for the picture of a card, unless it has arrived.
pub(crate) fn ask_for_still(card: &Card) {
    let file = FILES.with_borrow(|files| files.iter().find(|file| file.name == card.name).cloned());
    if let Some(file) = file.filter(|_| card.still.read_untracked().is_none()) {
        send(LearnRequest::Picture(file));
    }
}

pub(crate) fn set_still(name: &str, still: Still) {
    if let Some(card) = card(name) {
        card.still.set(Some(still));
    }
}

/// Reports whether this browser has stored any progress.
pub(crate) fn has_bookmarks() -> bool {
    Store::Local.has_key_with(&key(""))
}

/// Returns the files of the gallery with their bookmarks, and fetches them the first time. Returns `None` if they do not arrive.
pub(crate) async fn files() -> Option<Vec<(LessonFile, Bookmark)>> {
    if FILES.with_borrow(Vec::is_empty) {
        let (originals, language) = (bundle("en").await?, site_files::language());
        let translated = if language == "en" { None } else { bundle(&language).await };
        let files = originals.into_iter().map(|(name, text)| LessonFile {
            translation: (translated.iter().flatten()).find_map(|(other, text)| (*other == name).then(|| text.clone())),
            name: progress::short_name(&name).to_owned(),
            text,
        });
        FILES.set(files.collect());
    }
    let with_bookmark = |file: &LessonFile| (file.clone(), bookmark(&file.name));
    Some(FILES.with_borrow(|files| files.iter().map(with_bookmark).collect()))
}

/// Returns the names of the files of the gallery, if they have arrived.
pub(crate) fn names() -> Vec<String> {
    FILES.with_borrow(|files| files.iter().map(|file| file.name.clone()).collect())
}

/// Returns how far the learner has come in a lesson.
pub(crate) fn bookmark(name: &str) -> Bookmark {
    let stored = Store::Local.get(&key(name)).and_then(|text| progress::restored(name, &text));
    // In a browser that stores nothing, the card keeps the place for this visit.
    stored.or_else(|| Some(card(name)?.bookmark.get_untracked())).unwrap_or_default()
}

/// Shows on the cards what another tab has stored.
pub(crate) fn reload_bookmarks() {
    for card in learning().cards.get_untracked() {
        let stored = bookmark(&card.name);
        if stored != card.bookmark.get_untracked() {
            card.bookmark.set(stored);
        }
    }
}

fn key(name: &str) -> String {
    ["lesson-", name].concat()
}

/// Returns a card of the gallery, if it has arrived.
pub(crate) fn card(name: &str) -> Option<Card> {
    (learning().cards).with_untracked(|cards| cards.iter().find(|card| card.name == name).cloned())
}

/// Stores that the bookmark of a lesson has changed. Without `before`, the lesson has just opened with the stored one.
pub(crate) fn store_progress(name: &str, before: Option<Bookmark>, now: &Bookmark) {
    let stored = bookmark(name);
    let bookmark = progress::merged(&before.unwrap_or_else(|| stored.clone()), now, stored);
    Store::Local.set(&key(name), &progress::stored(&bookmark));
    if let Some(card) = card(name) {
        card.bookmark.set(bookmark);
    }
}

/// Fetches the names and texts of all lesson files of a language.
async fn bundle(language: &str) -> Option<Vec<(String, String)>> {
    let json = site_files::text(&["texts/", language, "/lessons.json"].concat()).await?;
    let list = Array::from(&JSON::parse(&json).ok().filter(|list| list.is_array())?);
    let file = |pair| Some((browser::get(&pair, "0").as_string()?, browser::get(&pair, "1").as_string()?));
    list.iter().map(file).collect()
}
