//! Fetches the lesson files, keeps their cards, and stores the learner's progress.

use std::cell::RefCell;

use js_sys::{Array, JSON};
use learn::state::progress;
use leptos::prelude::*;
use model::feature::Message;
use model::{Command, LaterInput, LessonEffect};
use page_protocol::{About, Bookmark, LearnRequest, LessonFile, Still};
use shell::browser::site_storage::Store;
use shell::browser::{self, site_files};
use shell::host::{answer, send};

use crate::own_lessons::copy_lesson_link;

/// A card of the gallery.
#[derive(Clone)]
pub(crate) struct Card {
    /// The name of its file.
    pub(crate) name: String,
    /// What it says about the lesson.
    pub(crate) about: About,
    /// How far the learner has come.
    pub(crate) bookmark: ArcRwSignal<Bookmark>,
    /// Its picture, after [`ask_for_still`].
    pub(crate) still: ArcRwSignal<Option<Still>>,
}

thread_local! {
    static CARDS: ArcRwSignal<Vec<Card>> = ArcRwSignal::default();
    static HAS_ALL: ArcRwSignal<bool> = ArcRwSignal::default();
    static FILES: RefCell<Vec<LessonFile>> = RefCell::default();
}

/// Returns the cards that have arrived, in the order of their files.
pub(crate) fn all() -> ArcRwSignal<Vec<Card>> {
    CARDS.with(ArcRwSignal::clone)
}

/// Returns whether the recorder has answered for the last file.
pub(crate) fn has_all_cards() -> ArcRwSignal<bool> {
    HAS_ALL.with(ArcRwSignal::clone)
}

/// Carries out a [`LessonEffect`].
pub(crate) fn carry_out(effect: &Message) {
    let Some(effect) = effect.get() else { return };
    match effect {
        LessonEffect::StoreProgress { name, before, now } => store_progress(name, before.clone(), now),
        LessonEffect::FetchLessons => browser::spawn(async { answer(LaterInput::Lessons(files().await)) }),
        LessonEffect::ShowCard(name, about) => add_card(name.clone(), about.clone()),
        LessonEffect::ShowStill(name, still) => set_still(name, still.clone()),
        LessonEffect::OpenAtBookmark(file) => send(Command::OpenLesson(file.clone(), bookmark(&file.name))),
        LessonEffect::CopyLinkToLesson(base64, purpose) => copy_lesson_link(base64.clone(), *purpose),
    }
}

/// Adds a card to the gallery, unless it has this one or the file is broken.
fn add_card(name: String, about: Option<About>) {
    if names().last() == Some(&name) {
        has_all_cards().set(true);
    }
    if card(&name).is_none()
        && let Some(about) = about
    {
        let bookmark = ArcRwSignal::new(bookmark(&name));
        let still = ArcRwSignal::new(None);
        all().write().push(Card { name, about, bookmark, still });
    }
}

/// Asks the recorder for the picture of a card, unless it has arrived.
pub(crate) fn ask_for_still(card: &Card) {
    let file = FILES.with_borrow(|files| files.iter().find(|file| file.name == card.name).cloned());
    if card.still.read_untracked().is_none()
        && let Some(file) = file
    {
        send(LearnRequest::Picture(file));
    }
}

fn set_still(name: &str, still: Still) {
    if let Some(card) = card(name) {
        card.still.set(Some(still));
    }
}

/// Reports whether this browser has stored any progress.
pub(crate) fn has_bookmarks() -> bool {
    Store::Local.has_key_with(&key(""))
}

/// Returns the files of the gallery with their bookmarks, and fetches them the first time. Returns `None` if they do
/// not arrive.
async fn files() -> Option<Vec<(LessonFile, Bookmark)>> {
    if FILES.with_borrow(Vec::is_empty) {
        let originals = bundle("en").await?;
        let language = site_files::language();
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
    for card in all().get_untracked() {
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
    all().with_untracked(|cards| cards.iter().find(|card| card.name == name).cloned())
}

/// Stores that the bookmark of a lesson has changed. Without `before`, the lesson has just opened with the stored one.
fn store_progress(name: &str, before: Option<Bookmark>, now: &Bookmark) {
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
