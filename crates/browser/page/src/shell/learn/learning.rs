//! Fetches the lesson files, keeps their cards, and stores the learner's progress.

use std::cell::RefCell;

use js_sys::{Array, JSON};
use leptos::prelude::*;
use page_protocol::{About, Bookmark, LessonFile, LessonView};
use web_sys::Url;

use crate::model::Model;
use crate::shell::browser::site_storage::Store;
use crate::shell::browser::{self, site_files};
use crate::shell::signals::copy;
use crate::state::learn::progress;

/// The situation in which a leader sends its snapshot. A live cluster needs thousands of entries for that.
pub(crate) const SNAPSHOT_SITUATION: &str = "snapshot-for-who-lags";

/// The field of the address that names the open lesson.
const FIELD: &str = "learn";
/// The text before a whole lesson in an address.
const LINK: &str = "lesson=";

/// A card of the gallery.
#[derive(Clone)]
pub(crate) struct Card {
    pub(crate) name: String,
    pub(crate) about: About,
    pub(crate) bookmark: ArcRwSignal<Bookmark>,
}

/// What the views of lessons depend on. All but the cards are copies of values of the model.
#[derive(Clone, Default)]
pub(crate) struct Learning {
    /// The cards that have arrived, in the order of their files.
    pub(crate) cards: ArcRwSignal<Vec<Card>>,
    /// The open lesson.
    pub(crate) lesson: ArcRwSignal<Option<LessonView>>,
    /// Whether a lesson was asked for, and has neither arrived nor failed.
    pub(crate) is_opening: ArcRwSignal<bool>,
    pub(crate) shows_gallery: ArcRwSignal<bool>,
}

thread_local! {
    static LEARNING: Learning = Learning::default();
    static FILES: RefCell<Vec<LessonFile>> = RefCell::default();
    /// The names of the lessons from files and links, with the Base64 characters of their links.
    static OWN: RefCell<Vec<(String, Option<String>)>> = RefCell::default();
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

/// Adds a card to the gallery, unless it has this one.
pub(crate) fn add_card(name: String, about: About) {
    if card(&name).is_none() {
        let bookmark = ArcRwSignal::new(bookmark(&name));
        learning().cards.write().push(Card { name, about, bookmark });
    }
}

/// Returns the files of the gallery with their bookmarks, and fetches them the first time. Returns `None` if they do not arrive.
pub(crate) async fn files() -> Option<Vec<(LessonFile, Bookmark)>> {
    if FILES.with_borrow(Vec::is_empty) {
        let (originals, language) = (bundle("en").await?, site_files::language());
        let translated = if language == "en" {
            None
        } else {
            bundle(&language).await
        };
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

/// Returns a file of the gallery, if the files have arrived.
pub(crate) fn file(name: &str) -> Option<LessonFile> {
    FILES.with_borrow(|files| files.iter().find(|file| file.name.eq_ignore_ascii_case(name)).cloned())
}

/// Returns the name of the open lesson, if it is one of the gallery.
pub(crate) fn open_name() -> Option<String> {
    learning()
        .lesson
        .with_untracked(|view| Some(file(&view.as_ref()?.name)?.name))
}

/// Returns the names of the files of the gallery, if they have arrived.
pub(crate) fn names() -> Vec<String> {
    FILES.with_borrow(|files| files.iter().map(|file| file.name.clone()).collect())
}

/// Returns how far the learner has come in a lesson.
pub(crate) fn bookmark(name: &str) -> Bookmark {
    let stored = Store::Local.get(&key(name)).and_then(|text| progress::restored(&text));
    // In a browser that stores nothing, the card keeps the place for this visit.
    stored
        .or_else(|| Some(card(name)?.bookmark.get_untracked()))
        .unwrap_or_default()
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

/// What the page is about, as far as an address can say it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Topic {
    /// The cluster or a run.
    Runs,
    Gallery,
    /// The lesson of the gallery with this name.
    Named(String),
    /// The lesson with these Base64 characters in its link.
    Linked(String),
}

impl Topic {
    /// Returns what the page shows.
    pub(crate) fn shown() -> Topic {
        if learning().shows_gallery.get_untracked() {
            return Topic::Gallery;
        }
        Topic::of_open_lesson()
    }

    /// Returns what the page shows when the gallery is closed.
    pub(crate) fn of_open_lesson() -> Topic {
        let base64 = || (learning().lesson).with_untracked(|view| own_base64(&view.as_ref()?.name)?);
        let named = open_name().map(Topic::Named);
        named.or_else(|| base64().map(Topic::Linked)).unwrap_or(Topic::Runs)
    }

    /// Returns what the address names.
    pub(crate) fn in_address() -> Topic {
        if address().and_then(|address| address.search_params().get(FIELD)) == Some(String::new()) {
            return Topic::Gallery;
        }
        let named = named_in_address().map(Topic::Named);
        named
            .or_else(|| linked_in_address().map(Topic::Linked))
            .unwrap_or(Topic::Runs)
    }

    /// Replaces the address with one that names this topic.
    pub(crate) fn put_in_address(&self) {
        name_in_address(match self {
            Topic::Gallery => Some(""),
            Topic::Named(name) => Some(name),
            Topic::Runs | Topic::Linked(_) => None,
        });
        match self {
            Topic::Linked(base64) => link_in_address(Some(base64.clone())),
            Topic::Runs => link_in_address(None),
            Topic::Gallery | Topic::Named(_) => {}
        }
    }
}

/// Returns the lesson that the address names, or an empty text for the gallery. A run in the address has priority.
pub(crate) fn named_in_address() -> Option<String> {
    address()
        .filter(|address| address.hash().is_empty())?
        .search_params()
        .get(FIELD)
}

/// Puts the open lesson into the address, or an empty name for the gallery, so that a reload keeps it and a teacher can send it.
pub(crate) fn name_in_address(name: Option<&str>) {
    let (Some(address), Ok(history)) = (address(), browser::window().history()) else {
        return;
    };
    let fields = address.search_params();
    if fields.get(FIELD).as_deref() == name {
        return;
    }
    fields.delete(FIELD);
    if let Some(name) = name {
        fields.set(FIELD, name);
        // The gallery only covers the run or the lesson of a link.
        if !name.is_empty() {
            address.set_hash("");
        }
    }
    let _ = history.replace_state_with_url(&history.state().unwrap_or_default(), "", Some(&address.href()));
}

/// Notes that a lesson comes from a file or link.
pub(crate) fn add_own(name: String, base64: Option<String>) {
    if own_base64(&name).is_none() {
        OWN.with_borrow_mut(|own| own.push((name, base64)));
    }
}

/// Returns `Some` for a lesson from a file or link, with the Base64 characters of its link unless they are too many.
pub(crate) fn own_base64(name: &str) -> Option<Option<String>> {
    OWN.with_borrow(|own| Some(own.iter().find(|(known, _)| known == name)?.1.clone()))
}

/// Returns the letters of the lesson in an address. The recorder repairs what chat apps have changed in them.
pub(crate) fn lesson_in(address: &str) -> Option<String> {
    let link = address.split_once('#')?.1.trim_start_matches("%20");
    Some(link.strip_prefix(LINK).or(link.strip_prefix("lesson%3D"))?.to_owned())
}

/// Returns the letters of the lesson in this tab's address.
pub(crate) fn linked_in_address() -> Option<String> {
    lesson_in(&address()?.hash())
}

/// Puts a whole lesson into the address, so that a reload keeps it, or takes it out.
pub(crate) fn link_in_address(base64: Option<String>) {
    if base64 != linked_in_address()
        && let (Some(address), Ok(history)) = (address(), browser::window().history())
    {
        address.set_hash(&base64.map(|base64| [LINK, &base64].concat()).unwrap_or_default());
        let _ = history.replace_state_with_url(&history.state().unwrap_or_default(), "", Some(&address.href()));
    }
}

fn address() -> Option<Url> {
    Url::new(&browser::window().location().href().ok()?).ok()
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
    let file = |pair| {
        Some((
            browser::get(&pair, "0").as_string()?,
            browser::get(&pair, "1").as_string()?,
        ))
    };
    list.iter().map(file).collect()
}
