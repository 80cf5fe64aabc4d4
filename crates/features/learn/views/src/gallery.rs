//! The gallery *Learn*: a home with three doors, the list of all cards, and a search. It covers the large panels.

mod doors;
pub(crate) mod home;
mod path;
mod places;
mod still;

use leptos::prelude::*;
use model::{Command, Fragment, Topic};
use shell::host::send;
use shell::lesson::learning;
use shell::{address, browser};
use views::common::widgets::{self, act, pressed};
use views::later::{self, Place};
use web_sys::KeyboardEvent;

use crate::{cards, learning_path};

/// The button that shows or hides the gallery.
#[component]
pub(crate) fn LearnButton() -> impl IntoView {
    let toggle = act(|| if learning().shows_gallery.get_untracked() { close() } else { open() });
    view! {
        <button
            class="learn"
            aria-controls="gallery"
            aria-expanded=|| pressed(learning().shows_gallery.get())
            title="Lessons, situations and challenges"
            on:click=toggle
        >
            "Learn"
        </button>
    }
}

/// Opens what the address names.
pub(crate) fn start() {
    browser::on(&browser::window(), "storage", cards::reload_bookmarks);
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

pub(crate) fn close() {
    send(Command::CloseGallery);
    focus_button();
}

/// Moves the focus to the button *Learn* that is visible.
pub(crate) fn focus_button() {
    browser::focus(".top .learn");
}

/// The frame of the gallery. Its content arrives after the first screen.
#[component]
pub(crate) fn Gallery() -> impl IntoView {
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
        <section
            id="gallery"
            class="gallery"
            aria-label="Learn"
            tabindex="-1"
            hidden=|| !learning().shows_gallery.get()
            on:keydown=escape
        >
            {later::slot(Place::Gallery)}
        </section>
    }
}
