//! The numbered lessons of the gallery, each with its cards folded beneath it.

use leptos::prelude::*;
use page_protocol::{About, Level};

use crate::model::Command;
use crate::shell::host::send;
use crate::shell::language::translated;
use crate::shell::learn::learning::{self, Card, learning};
use crate::shell::learn::learning_path;
use crate::state::learn::learning_path::{Outline, has_words, kind_name};
use crate::state::learn::progress;
use crate::views::common::widgets::{Flag, Item, act, item, list, pressed};
use crate::views::glossary::glossary;

/// What the gallery shows. Each method follows the signals that it reads.
#[derive(Clone, Copy)]
pub(super) struct Shown {
    outline: Memo<Outline>,
    /// For each lesson of the path, whether it is done.
    pub(super) done: Memo<Vec<bool>>,
    /// The names of the cards that the search finds; `None` without a search.
    pub(super) found: Memo<Option<Vec<String>>>,
}

impl Shown {
    pub(super) fn new(query: RwSignal<String>) -> Shown {
        let outline: Memo<Outline> = Memo::new(|_| {
            let names: Vec<String> = learning().cards.get().into_iter().map(|card| card.name).collect();
            learning_path::path().map_or_else(Outline::default, |path| path.outline(names))
        });
        let done: Memo<Vec<bool>> = Memo::new(move |_| {
            let stations = outline.get().stations;
            stations.iter().map(|station| is_done(&station.lesson)).collect()
        });
        let found: Memo<Option<Vec<String>>> = Memo::new(move |_| search(&query.get()));
        Shown { outline, done, found }
    }

    /// Reports whether the cards or the path are still on their way.
    pub(super) fn is_empty(self) -> bool {
        self.outline.with(|it| it.stations.is_empty() && it.others.is_empty())
    }

    fn is_searching(self) -> bool {
        self.found.with(Option::is_some)
    }

    /// Returns those of these cards that the search finds, or all without a search.
    fn among(self, mut names: Vec<String>) -> Vec<String> {
        if let Some(found) = self.found.get() {
            names.retain(|name| found.contains(name));
        }
        names
    }

    fn cards_beneath(self, position: usize) -> Vec<String> {
        let station = self.outline.with(|it| it.stations.get(position).cloned());
        self.among(station.map(|station| station.cards).unwrap_or_default())
    }

    fn questions(self) -> Vec<String> {
        self.among(self.outline.get().questions)
    }

    fn others(self) -> Vec<String> {
        self.among(self.outline.get().others)
    }
}

fn is_done(name: &str) -> bool {
    learning::card(name).is_some_and(|card| progress::is_done(&card.about, &card.bookmark.get()))
}

fn search(query: &str) -> Option<Vec<String>> {
    if query.trim().is_empty() {
        return None;
    }
    let (path, glossary) = (learning_path::path()?, glossary());
    let mut cards = learning().cards.get();
    cards.retain(|card| {
        let text = path.searched_text(&card.name, &card.about, &glossary, &translated);
        has_words(&text, query)
    });
    Some(cards.into_iter().map(|card| card.name).collect())
}

/// Shows the path, the questions about edits, and then the cards that it does not name.
pub(super) fn lessons(shown: Shown) -> AnyView {
    let stations = list(Box::new(move || {
        let stations = shown.outline.get().stations.into_iter().enumerate();
        let stations = stations.filter_map(|(position, it)| {
            let lesson = learning::card(&it.lesson)?;
            let key = format!("{position} {}", it.lesson);
            Some(item(key, move || station(shown, position, lesson)))
        });
        stations.collect()
    }));
    let questions = list(Box::new(move || cards(shown.questions())));
    let lacks_questions: Flag = Box::new(move || shown.questions().is_empty());
    let others = list(Box::new(move || cards(shown.others())));
    let lacks_others: Flag = Box::new(move || shown.others().is_empty());
    view! {
        <ol class="stations" class:searching=move || shown.is_searching()>{stations}</ol>
        <div class="gallery-part gallery-questions" hidden=lacks_questions>
            <h3>"Change a line of Raft: unsafe, stuck or harmless?"</h3>
            <ul class="cards">{questions}</ul>
        </div>
        <div class="gallery-part" hidden=lacks_others>
            <h3>"More cards"</h3>
            <ul class="cards">{others}</ul>
        </div>
    }
    .into_any()
}

/// Shows a lesson and its cards. A search unfolds the cards that it finds, and keeps their lesson as their heading.
fn station(shown: Shown, position: usize, lesson: Card) -> AnyView {
    let is_unfolded = RwSignal::new(false);
    let (name, bookmark) = (lesson.name.clone(), lesson.bookmark.clone());
    let count = move || shown.cards_beneath(position).len();
    let is_left_out: Flag = {
        let name = name.clone();
        Box::new(move || count() == 0 && shown.among(vec![name.clone()]).is_empty())
    };
    let is_finished = move || shown.done.get().get(position) == Some(&true);
    let is_next = move || !shown.is_searching() && shown.done.get().iter().position(|done| !done) == Some(position);
    let invitation = move || {
        if bookmark.get().done.is_empty() {
            "Begin"
        } else {
            "Continue"
        }
    };
    let lacks_button: Flag = Box::new(move || shown.is_searching() || count() == 0);
    let is_folded: Flag = Box::new(move || count() == 0 || !(is_unfolded.get() || shown.is_searching()));
    let beneath = list(Box::new(move || cards(shown.cards_beneath(position))));
    let (open, texts, number) = (opens(name.clone()), texts(lesson), position + 1);
    view! {
        <li class="station" class:done=is_finished hidden=is_left_out>
            <button class="station-lesson" data-lesson=name aria-current=move || is_next().then_some("step") on:click=open>
                <span class="station-number">{number.to_string()}</span>
                {texts}
                <span class="station-go">{invitation}</span>
            </button>
            <button class="station-more" hidden=lacks_button aria-expanded=move || pressed(is_unfolded.get())
                aria-label=move || format!("{} more for lesson {number}", count())
                title="Situations, misconceptions and challenges"
                on:click=act(move || is_unfolded.update(|it| *it = !*it))>
                <span>{move || format!("{} more", count())}</span>
            </button>
            <ul class="cards" hidden=is_folded>{beneath}</ul>
        </li>
    }
    .into_any()
}

fn cards(names: Vec<String>) -> Vec<Item> {
    let cards = names.iter().filter_map(|name| learning::card(name));
    cards.map(|it| item(it.name.clone(), move || card(it))).collect()
}

fn card(card: Card) -> AnyView {
    let (name, open) = (card.name.clone(), opens(card.name.clone()));
    let texts = texts(card);
    view! { <li><button class="card" data-lesson=name on:click=open>{texts}</button></li> }.into_any()
}

fn opens(name: String) -> Box<dyn FnMut(web_sys::MouseEvent)> {
    act(move || send(Command::OpenNamedLesson(name.clone())))
}

/// Shows what a lesson or another card says about itself, and how far the learner has come in it.
fn texts(Card { about, bookmark, .. }: Card) -> AnyView {
    let About {
        title,
        summary,
        minutes,
        paper,
        is_ablated,
        is_edited,
        ..
    } = about.clone();
    let (kind, assumes_knowledge) = (kind_name(&about), about.level != Level::FirstContact);
    let progress = move || {
        let bookmark = bookmark.get();
        let class = if progress::is_done(&about, &bookmark) {
            "reached ok"
        } else {
            "reached"
        };
        view! { <span class=class>{progress::text(&about, &bookmark)}</span> }
    };
    view! {
        <span class="card-texts">
            <b data-own-text="">{title}</b>
            <span class="facts">
                <span class="card-kind">{kind}</span>
                <span class="card-level" hidden=assumes_knowledge>"for beginners"</span>
                <span class="card-minutes">{format!("{minutes} min")}</span>
                <span class="card-source">{paper}</span>
                <span class="warn" hidden=!is_ablated>"rule off"</span>
                <span class="warn" hidden=!is_edited>"edited"</span>
                {progress}
            </span>
            <span class="summary" data-own-text="">{summary}</span>
        </span>
    }
    .into_any()
}
