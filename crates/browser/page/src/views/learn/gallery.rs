//! The gallery *Learn*: a search, the path of lessons, and the tools. It covers the large panels.

mod path;

use leptos::prelude::*;
use web_sys::KeyboardEvent;

use self::path::Shown;
use crate::model::{Command, Fragment, Topic};
use crate::shell::host::send;
use crate::shell::language::translated;
use crate::shell::learn::learning::{self, learning};
use crate::shell::learn::learning_path;
use crate::shell::learn::own_lessons;
use crate::shell::{address, browser};
use crate::state::learn::learning_path::has_words;
use crate::views::asking::question_views;
use crate::views::asking::what_if_button;
use crate::views::common::widgets::{self, act, pressed};
use crate::views::share;

/// What the dialog *Alter* offers.
const ALTERATIONS: &str = "Change a nextIndex, cut a log, or let a removed leader step down early";

/// The situations that people look for by name.
const SIGHTS: [(&str, &str); 4] = [
    ("first-election", "an election"),
    ("split-vote", "a tie"),
    ("figure-8", "figure 8"),
    (learning::SNAPSHOT_SITUATION, "a snapshot"),
];

/// The button that shows or hides the gallery.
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

/// Opens what the address names.
pub(crate) fn start() {
    browser::on(&browser::window(), "storage", learning::reload_bookmarks);
    let address = address::read();
    match (address.topic(), address.fragment) {
        (Topic::Gallery, None) => open(),
        (Topic::Named(name), _) => send(Command::OpenNamedLesson(name)),
        (_, Some(Fragment::Lesson(base64))) => send(Command::OpenLessonLink(base64)),
        _ => {}
    }
}

pub(crate) fn open() {
    send(Command::OpenGallery);
    browser::focus("#gallery");
}

/// Lets a person choose a file. The gallery closes, so that it cannot cover a notice about that file.
fn choose_lesson() {
    close();
    share::choose_file();
}

pub(crate) fn close() {
    send(Command::CloseGallery);
    focus_button();
}

/// Moves the focus to the button *Learn* that is visible.
pub(crate) fn focus_button() {
    browser::focus(".top .learn");
}

/// The whole gallery.
#[component]
pub(crate) fn Gallery() -> impl IntoView {
    let query = RwSignal::new(String::new());
    let shown = Shown::new(query);
    Effect::new(move |_| {
        if learning().shows_gallery.get() {
            learning_path::fetch();
            // An old search would hide the next lesson.
            query.set(String::new());
        }
    });
    // The last step of a lesson leads on along the path, also if an address has opened the lesson.
    Effect::new(move |was_open: Option<bool>| {
        let is_open = learning().lesson.read().is_some();
        if is_open && was_open != Some(true) {
            learning_path::fetch();
        }
        is_open
    });
    let escape = widgets::on(|event: KeyboardEvent| {
        if event.key() == "Escape" {
            event.prevent_default();
            close();
        }
    });
    view! {
        <section id="gallery" class="gallery" aria-label="Learn" tabindex="-1" hidden=|| !learning().shows_gallery.get() on:keydown=escape>
            <div class="gallery-head">
                <h2>"Learn Raft by breaking it"</h2>
                <button aria-label="Close the gallery" on:click=act(close)>"×"</button>
                <p>"Each lesson is a real run. Predict what happens, watch it, and change it."</p>
            </div>
            <div class="gallery-search">
                <input type="search" aria-label="Search the gallery" placeholder="Search: partition, votedFor, §5.4.2" prop:value=move || query.get()
                    on:input=widgets::on(move |event: web_sys::Event| query.set(event_target_value(&event))) />
                <p role="status">{move || status(shown, &query.get())}</p>
            </div>
            <div class="gallery-sights" hidden=move || !query.read().is_empty()>"Just watch:"{SIGHTS.map(sight).collect_view()}</div>
            {path::lessons(shown)}
            {tools(shown)}
        </section>
    }
}

fn sight((name, label): (&'static str, &'static str)) -> AnyView {
    view! { <button data-sight=name on:click=act(move || send(Command::OpenNamedLesson(name.to_owned())))>{label}</button> }
        .into_any()
}

/// Returns the result of the search, or else the progress on the path.
fn status(shown: Shown, query: &str) -> String {
    let lessons = shown.done.get();
    let done = lessons.iter().filter(|is_done| **is_done).count();
    match shown.found.get() {
        _ if shown.is_empty() => "The lessons are being fetched…".to_owned(),
        Some(found) if !found.is_empty() => format!("Found: {}", found.len()),
        Some(_) if has_words(&translated(ALTERATIONS), query) => {
            "No card has these words, but “Alter the run” under “What if…” does.".to_owned()
        }
        Some(_) => "No card has these words.".to_owned(),
        None if done == 0 => "The first lesson assumes nothing.".to_owned(),
        None => format!("{done} of {} lessons done", lessons.len()),
    }
}

/// Shows the tools. They wait for the path, which would push them away from under the pointer.
fn tools(shown: Shown) -> AnyView {
    view! {
        <div class="gallery-part" hidden=move || shown.is_empty()>
            <h3>"Tools"</h3>
            <div class="gallery-own">
                <button data-do="set-up-logs" aria-haspopup="dialog" on:click=act(|| question_views::call(|views| (views.open_logs)()))>"Set up logs"</button>
                <button data-do="what-if" title=ALTERATIONS on:click=act(what_if_button::open)>"What if…"</button>
                <button data-do="own-raft" aria-haspopup="dialog">"Your own Raft…"</button>
                <button data-do="write-lesson" on:click=act(own_lessons::write_lesson)>"Write a lesson"</button>
                <button data-do="open-lesson" on:click=act(choose_lesson)>"Open a lesson…"</button>
            </div>
        </div>
    }
    .into_any()
}
