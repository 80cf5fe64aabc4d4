//! The gallery *Learn*: a card for each lesson, situation, misconception and challenge. It covers the large panels.

use leptos::prelude::*;
use raft_core::NodeId;
use trace::protocol::{About, LessonKind, Level};
use web_sys::KeyboardEvent;

use super::widgets::{self, act, item, list, pressed};
use super::{question_views, share};
use crate::control::app::app;
use crate::control::browser;
use crate::control::language::translated;
use crate::control::learning::{self, Card, learning};
use crate::control::site_storage::Store;
use crate::state::progress;

/// What the dialog *Alter* offers.
const ALTERATIONS: &str = "Change a nextIndex, cut a log, or let a removed leader step down early";

/// The key under which the browser stores that the gallery was offered.
const OFFERED: &str = "learn-offered";

/// A heading, its explanation, and which cards stand below it.
type Group = (&'static str, &'static str, fn(&About) -> bool);

/// The first two groups assume nothing, and are in sight without scrolling.
const GROUPS: [Group; 8] = [
    ("Start here", "lessons that assume nothing", |it| {
        it.kind == LessonKind::Lesson && it.level == Level::FirstContact
    }),
    (
        "First challenges",
        "reach a goal with as few actions as you can",
        |it| it.kind == LessonKind::Challenge && it.level == Level::FirstContact,
    ),
    ("The paper", "lessons about the rules of Raft", |it| {
        it.kind == LessonKind::Lesson && it.level == Level::Paper
    }),
    ("Storage and time", "lessons about disks and timers", |it| {
        it.kind == LessonKind::Lesson && it.level == Level::StorageAndTime
    }),
    (
        "Situations",
        "a cluster in that very state, for you to play and change",
        |it| it.kind == LessonKind::Situation && it.source.is_empty(),
    ),
    (
        "Real bugs",
        "what went wrong in other systems, with and without the rule that prevents it",
        |it| it.kind == LessonKind::Situation && !it.source.is_empty(),
    ),
    ("Misconceptions", "what many believe, and a run that refutes it", |it| {
        it.kind == LessonKind::Misconception
    }),
    ("Harder challenges", "they need the rules of the paper", |it| {
        it.kind == LessonKind::Challenge && it.level != Level::FirstContact
    }),
];

const FILTERS: [(&str, Option<LessonKind>); 5] = [
    ("All", None),
    ("Lessons", Some(LessonKind::Lesson)),
    ("Situations", Some(LessonKind::Situation)),
    ("Misconceptions", Some(LessonKind::Misconception)),
    ("Challenges", Some(LessonKind::Challenge)),
];

/// The button that shows or hides the gallery: in the top line, and among the tabs of a narrow window.
#[component]
pub(crate) fn LearnButton() -> impl IntoView {
    let toggle = act(|| {
        if learning().shows_gallery.get_untracked() {
            close()
        } else {
            open()
        }
    });
    view! {
        <button class="learn" aria-controls="gallery" aria-expanded=|| pressed(learning().shows_gallery.get())
            title="Lessons, situations and challenges" on:click=toggle>"Learn"</button>
    }
}

/// Offers the gallery during the first visit, where the top line has room.
#[component]
pub(crate) fn LearnOffer() -> impl IntoView {
    view! { <button class="learn-offer" on:click=act(open)>"New to Raft?"</button> }
}

/// Opens what the address names, or offers the gallery to a first visitor.
pub(crate) fn start() {
    browser::on(&browser::window(), "storage", learning::reload_bookmarks);
    match learning::named_in_address() {
        Some(name) if name.is_empty() => open(),
        Some(name) => app().open_named_lesson(name),
        None if learning::linked_in_address().is_some() => app().open_lesson_link(),
        None => set_offered(Store::Local.get(OFFERED).is_none()),
    }
    Store::Local.set(OFFERED, "yes");
}

pub(super) fn open() {
    set_offered(false);
    app().open_gallery();
    browser::focus("#gallery");
}

/// Lets a person choose a file. The gallery closes, so that it cannot cover a notice about that file.
fn choose_lesson() {
    close();
    share::choose_file();
}

pub(super) fn close() {
    learning().shows_gallery.set(false);
    focus_button();
}

/// Moves the focus to the button *Learn* that is visible.
pub(super) fn focus_button() {
    browser::focus(".places .learn");
    browser::focus(".top .learn");
}

fn set_offered(is_offered: bool) {
    if let Some(page) = browser::find("#page") {
        let _ = page.class_list().toggle_with_force("first-visit", is_offered);
    }
}

/// The whole gallery.
#[component]
pub(crate) fn Gallery() -> impl IntoView {
    let (kind, searched) = (RwSignal::new(None), RwSignal::new(String::new()));
    let has_words = move |text: &str| {
        let (text, searched) = (text.to_lowercase(), searched.get().to_lowercase());
        searched.split_whitespace().all(|word| text.contains(word))
    };
    let fits = move |about: &About| {
        kind.get().is_none_or(|kind| about.kind == kind)
            && has_words(&[about.title.as_str(), &about.summary, &about.paper].join(" "))
    };
    // An old search would hide the first lessons.
    Effect::new(move |_| {
        if learning().shows_gallery.get() {
            searched.set(String::new());
        }
    });
    let filters = FILTERS.map(|(name, wanted)| {
        view! { <button aria-pressed=move || pressed(kind.get() == wanted) on:click=act(move || kind.set(wanted))>{name}</button> }
    });
    let emptiness = move || match learning().cards.get() {
        cards if cards.is_empty() => "The lessons are being fetched…",
        cards if cards.iter().any(|card| fits(&card.about)) => "",
        _ if has_words(&translated(ALTERATIONS)) => "No card has these words, but “Alter the run” does.",
        _ => "No card has these words.",
    };
    let escape = widgets::on(|event: KeyboardEvent| {
        if event.key() == "Escape" {
            event.prevent_default();
            close();
        }
    });
    view! {
        <section id="gallery" class="gallery" aria-label="Learn" tabindex="-1" hidden=|| !learning().shows_gallery.get() on:keydown=escape>
            <div class="gallery-head">
                <div>
                    <h2>"Learn Raft by breaking it"</h2>
                    <p>"Each card opens a real run. Predict what happens, watch it, and change it."</p>
                </div>
                <span class="num">{count_done}</span>
                <button aria-label="Close the gallery" on:click=act(close)>"×"</button>
            </div>
            <div class="gallery-tools">
                <div class="group" role="group" aria-label="Kinds of cards">{filters.collect_view()}</div>
                <input type="search" aria-label="Search the gallery" placeholder="vote, snapshot, §5.4" prop:value=move || searched.get()
                    on:input=widgets::on(move |event: web_sys::Event| searched.set(event_target_value(&event))) />
                <div class="gallery-own">
                    <button data-do="set-up-logs" aria-haspopup="dialog" on:click=act(|| question_views::call(|views| (views.open_logs)()))>"Set up logs"</button>
                    <button data-do="alter-run" aria-haspopup="dialog" title=ALTERATIONS
                        on:click=act(|| question_views::call(|views| (views.open_alterations)(NodeId::NOBODY)))>"Alter the run"</button>
                    <button data-do="own-raft" aria-haspopup="dialog">"Your own Raft…"</button>
                    <button data-do="write-lesson" on:click=act(|| app().write_lesson())>"Write a lesson"</button>
                    <button data-do="open-lesson" on:click=act(choose_lesson)>"Open a lesson…"</button>
                </div>
            </div>
            <p role="status">{emptiness}</p>
            {GROUPS.map(|it| group(it, fits)).collect_view()}
        </section>
    }
}

fn count_done() -> String {
    let cards = learning().cards.get();
    let done = cards
        .iter()
        .filter(|card| progress::is_done(&card.about, &card.bookmark.read()));
    format!("{} of {} done", done.count(), cards.len())
}

fn group((title, note, belongs): Group, fits: impl Fn(&About) -> bool + Send + 'static) -> AnyView {
    let cards = list(Box::new(move || {
        let shown = learning()
            .cards
            .get()
            .into_iter()
            .filter(|it| belongs(&it.about) && fits(&it.about));
        shown.map(|it| item(it.name.clone(), move || card(it))).collect()
    }));
    view! {
        <div class="card-group">
            <h3><b>{title}</b> <span>{note}</span></h3>
            <div class="cards">{cards}</div>
        </div>
    }
    .into_any()
}

fn card(
    Card {
        name,
        about,
        picture,
        bookmark,
    }: Card,
) -> AnyView {
    let strokes = move || {
        let strokes = picture.get().into_iter();
        strokes
            .map(|stroke| view! { <path class=stroke.class d=stroke.path /> })
            .collect_view()
    };
    let About {
        title,
        summary,
        minutes,
        paper,
        steps,
        is_ablated,
        ..
    } = about.clone();
    let progress = move || {
        let bookmark = bookmark.get();
        let is_done = progress::is_done(&about, &bookmark);
        view! {
            <progress aria-hidden="true" max=steps value=bookmark.done.len() hidden={is_done || bookmark.done.is_empty()}></progress>
            <span class={if is_done { "reached ok" } else { "reached" }}>{progress::text(&about, &bookmark)}</span>
        }
    };
    let opened = name.clone();
    view! {
        <button class="card" data-lesson=name on:click=act(move || app().open_named_lesson(opened.clone()))>
            <svg viewBox="0 0 240 110" aria-hidden="true">{strokes}</svg>
            <b data-own-text="">{title}</b>
            <span class="summary" data-own-text="">{summary}</span>
            <span class="facts">
                <span>{format!("{minutes} min")}</span>
                <span>{paper}</span>
                <span class="warn" hidden=!is_ablated>"rule off"</span>
                {progress}
            </span>
        </button>
    }
    .into_any()
}
