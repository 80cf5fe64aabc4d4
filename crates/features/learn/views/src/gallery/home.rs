//! The content of the gallery: its head, and below it the doors or a list. Also greets a visitor who returns.

use leptos::prelude::*;
use model::Command;
use shell::host::send;
use shell::lesson::learning;
use shell::signals::signals;
use shell::{browser, typed_text};
use views::common::notice::dismissible;
use views::common::widgets::{self, Flag, Text, act, current};
use views::glossary::glossary;

use super::places::{Shown, Tool};
use super::{close, doors, path};
use crate::{cards, learning_path};

/// The situations that people look for by name.
const SIGHTS: [(&str, &str); 4] = [
    ("first-election", "an election"),
    ("split-vote", "a tie"),
    ("figure-8", "figure 8"),
    (shell::lesson::SNAPSHOT_SITUATION, "a snapshot"),
];

/// All that the gallery shows.
#[component]
pub(crate) fn GalleryContent() -> impl IntoView {
    let shown = Shown::new(typed_text::signal("gallery-search"));
    let show_home = move || {
        shown.query.set(String::new());
        shown.lists_all.set(false);
    };
    Effect::new(move |was_open: Option<bool>| {
        let is_open = learning().shows_gallery.get();
        if is_open {
            learning_path::fetch();
        } else if was_open == Some(true) {
            // An old search would hide the next step when the gallery opens again.
            show_home();
        }
        is_open
    });
    let back = act(move || {
        show_home();
        browser::focus("#gallery");
    });
    let heading: Text = Box::new(move || shown.doors.read().heading());
    let status: Text = Box::new(move || status(shown));
    let lacks_list: Flag = Box::new(move || !shown.lists_all.get() && shown.found.read().is_none());
    // Tiles ask for their stills, so they exist only while they are seen.
    let body = Memo::new(move |_| (learning().shows_gallery.get() && !shown.is_empty()).then(|| shown.shows_list()));
    // The gallery covers the panel that has the notices.
    let notices = move || {
        let is_open = learning().shows_gallery.get();
        is_open.then(|| signals().notices.get().into_iter().map(dismissible).collect_view())
    };
    view! {
        <div class="gallery-head">
            <h2>{heading}</h2>
            {doors::next_step(shown.doors)}
            <input
                type="search"
                aria-label="Search the gallery"
                placeholder="Search"
                prop:value=move || shown.query.get()
                on:input=widgets::on(move |event: web_sys::Event| shown.query.set(event_target_value(&event)))
            />
            <button class="gallery-close" aria-label="Close the gallery" on:click=act(close)>
                "×"
            </button>
        </div>
        <div class="gallery-notices" role="alert">
            {notices}
        </div>
        <div class="gallery-status">
            <button class="quiet" data-do="home" hidden=lacks_list on:click=back>
                "‹ Back to the overview"
            </button>
            <p role="status">{status}</p>
        </div>
        {move || body.get().map(|shows_list| if shows_list { path::all_cards(shown) } else { home(shown) })}
    }
}

/// Offers a returning visitor the next card. It replaces the first suggestion of the tour.
#[component]
pub(crate) fn WelcomeBack() -> impl IntoView {
    let has_returned = cards::has_bookmarks();
    let is_due = Memo::new(move |_| {
        let mut is_first = widgets::flag(|model| {
            !model.has_person_acted()
                && !model.shows_past()
                && model.stage_suggestion().is_some()
                && !model.shows_lesson()
        });
        has_returned && is_first()
    });
    Effect::new(move || {
        if is_due.get() {
            learning_path::fetch();
            send(Command::FetchCards);
        }
    });
    let doors = Shown::new(RwSignal::default()).doors;
    let is_hidden: Flag =
        Box::new(move || !is_due.get() || doors.with(|doors| !doors.has_progress() || doors.next().is_none()));
    view! {
        <div class="next-step welcome-back" hidden=is_hidden>
            <p>"Welcome back."</p>
            {doors::next_step(doors)}
        </div>
    }
}

fn home(shown: Shown) -> AnyView {
    let tool = |tool: Tool| {
        view! {
            <button class="quiet" data-do=tool.name() title=tool.summary() on:click=act(move || tool.open())>
                {tool.title()}
            </button>
        }
    };
    // The first two have tiles, and the last has its button in the settings.
    let tools = Tool::ALL.into_iter().skip(2).take(4).map(tool).collect_view();
    view! {
        {doors::doors(shown)}
        <div class="gallery-foot">
            <div>
                <span>"Just watch:"</span>
                {SIGHTS.map(sight).collect_view()}
            </div>
            <div>
                <span>"Tools:"</span>
                {tools}
            </div>
        </div>
    }
    .into_any()
}

fn sight((name, label): (&'static str, &'static str)) -> AnyView {
    view! {
        <button class="quiet" data-sight=name on:click=act(move || send(Command::OpenNamedLesson(name.to_owned())))>
            {label}
        </button>
    }
    .into_any()
}

/// Returns the result of the search.
fn status(shown: Shown) -> String {
    match current(shown.found) {
        _ if shown.is_empty() => "The lessons are being fetched…".to_owned(),
        Some(found) if found.all.is_empty() && glossary().named(&shown.query.get()).is_some() => String::new(),
        Some(found) if found.all.is_empty() => "Nothing has these words.".to_owned(),
        Some(found) if found.is_exact => format!("Found: {}", found.all.len()),
        Some(found) => format!("Found with some of these words: {}", found.all.len()),
        None => String::new(),
    }
}
