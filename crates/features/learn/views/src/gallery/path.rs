//! The list of *Learn*: the numbered lessons, each with its cards beneath it, or whatever a search has found.

use learn::state::doors::Reached;
use learn::state::learning_path::kind_name;
use learn::state::progress;
use leptos::prelude::*;
use model::state::glossary::Word;
use model::state::rules::Row;
use page_protocol::{About, Level};
use views::common::widgets::{Flag, Item, act, current, item, list};
use views::glossary::glossary;
use views::rules;

use super::doors::opens;
use super::places::{Place, Shown};
use crate::cards;
use crate::cards::Card;

/// Returns those of these cards that the search finds, or all without a search.
fn among(shown: Shown, mut names: Vec<String>) -> Vec<String> {
    if let Some(found) = current(shown.found) {
        names.retain(|name| found.all.contains(&Place::Card(name.clone())));
    }
    names
}

/// Shows the words and the tools that a search has found, the path, the questions about edits, the cards that the path
/// does not name, and found rules.
pub(super) fn all_cards(shown: Shown) -> AnyView {
    let stations = list(Box::new(move || {
        let stations = current(shown.outline).stations.into_iter().enumerate();
        let stations = stations.filter_map(|(position, it)| {
            let lesson = cards::card(&it.lesson)?;
            Some(item(it.lesson, move || station(shown, position, lesson, it.cards)))
        });
        stations.collect()
    }));
    view! {
        {part("words", "Glossary", shown, meanings)}
        {part("tools", "Tools", shown, |shown| found(shown, true))}
        <ol class="stations" data-part="lessons" tabindex="-1" class:searching=move || current(shown.found).is_some()>
            {stations}
        </ol>
        {part(
            "questions",
            "Change a line of Raft: unsafe, stuck or harmless?",
            shown,
            |shown| cards(among(shown, current(shown.outline).questions)),
        )}
        {part("others", "More cards", shown, |shown| cards(among(shown, current(shown.outline).others)))}
        {part("rules", "Rules", shown, |shown| found(shown, false))}
    }
    .into_any()
}

fn part(name: &'static str, heading: &'static str, shown: Shown, items: fn(Shown) -> Vec<Item>) -> AnyView {
    let is_empty: Flag = Box::new(move || items(shown).is_empty());
    let items = list(Box::new(move || items(shown)));
    view! {
        <div class="gallery-part" data-part=name tabindex="-1" hidden=is_empty>
            <h3>{heading}</h3>
            <ul class="cards">{items}</ul>
        </div>
    }
    .into_any()
}

/// Returns the explanation of the word that a person has searched for.
fn meanings(shown: Shown) -> Vec<Item> {
    let meaning = |word: &Word| {
        let title = word.title.clone();
        let meaning = word.meaning.clone();
        item(word.key.clone(), move || {
            view! {
                <li class="card meaning" data-own-text="">
                    <span class="card-texts">
                        <b>{title}</b>
                        <span class="summary">{meaning}</span>
                    </span>
                </li>
            }
        })
    };
    glossary().named(&shown.query.get()).map(meaning).into_iter().collect()
}

/// Returns the cards of the tools that the search has found, or else of the rules.
fn found(shown: Shown, are_tools: bool) -> Vec<Item> {
    let places = current(shown.found).into_iter().flat_map(|found| found.all);
    let wanted = places.filter(|place| matches!(place, Place::Tool(_)) == are_tools);
    wanted.filter_map(other_place).collect()
}

/// Returns the card of a rule or a tool.
fn other_place(place: Place) -> Option<Item> {
    let (name, title, summary) = match place {
        Place::Card(_) => return None,
        Place::Tool(tool) => (tool.name(), tool.title(), tool.summary()),
        Place::Rule(Row::Line(line)) => (line.name(), line.question(), line.reason()),
        Place::Rule(Row::Switch(rule)) => {
            (rule.name(), trace::rules::title(rule), "See what breaks without this rule.")
        }
    };
    Some(item(name.to_owned(), move || {
        let open = act(move || match place {
            Place::Card(_) => {}
            Place::Tool(tool) => tool.open(),
            Place::Rule(row) => rules::open::row(row),
        });
        view! {
            <li>
                <button class="card" data-do=name on:click=open>
                    <span class="card-texts">
                        <b>{title}</b>
                        <span class="summary">{summary}</span>
                    </span>
                </button>
            </li>
        }
    }))
}

/// Shows a lesson and its cards. A search keeps a lesson as the heading of the cards that it finds.
fn station(shown: Shown, position: usize, lesson: Card, beneath: Vec<String>) -> AnyView {
    let name = lesson.name.clone();
    let all = [&beneath[..], std::slice::from_ref(&name)].concat();
    let is_left_out: Flag = Box::new(move || among(shown, all.clone()).is_empty());
    let is_done = move || current(shown.doors).lessons.0.get(position).is_some_and(|lesson| lesson.1 == Reached::All);
    let beneath = list(Box::new(move || cards(among(shown, beneath.clone()))));
    let open = opens(name.clone());
    let texts = texts(lesson);
    view! {
        <li class="station" class:done=is_done hidden=is_left_out>
            <button class="station-lesson" data-lesson=name on:click=open>
                <span class="station-number">{(position + 1).to_string()}</span>
                {texts}
            </button>
            <ul class="cards">{beneath}</ul>
        </li>
    }
    .into_any()
}

fn cards(names: Vec<String>) -> Vec<Item> {
    let cards = names.iter().filter_map(|name| cards::card(name));
    cards.map(|entry| item(entry.name.clone(), move || card(entry))).collect()
}

fn card(card: Card) -> AnyView {
    let name = card.name.clone();
    let open = opens(card.name.clone());
    let texts = texts(card);
    view! {
        <li>
            <button class="card" data-lesson=name on:click=open>
                {texts}
            </button>
        </li>
    }
    .into_any()
}

/// Shows what a lesson or another card says about itself, and how far the learner has come in it.
fn texts(Card { name, about, bookmark, .. }: Card) -> AnyView {
    let About { title, summary, minutes, paper, is_ablated, is_edited, .. } = about.clone();
    let kind = kind_name(&name, &about);
    let assumes_knowledge = about.level != Level::FirstContact;
    let progress = move || {
        let bookmark = bookmark.get();
        let class = if progress::is_done(&about, &bookmark) { "reached ok" } else { "reached" };
        view! { <span class=class>{progress::text(&about, &bookmark)}</span> }
    };
    view! {
        <span class="card-texts">
            <b data-own-text="">{title}</b>
            <span class="facts">
                <span class="card-kind">{kind}</span>
                <span class="card-level" hidden=assumes_knowledge>
                    "for beginners"
                </span>
                <span class="card-minutes">{format!("{minutes} min")}</span>
                <span class="card-source">{paper}</span>
                <span class="warn" hidden=!is_ablated>
                    "rule off"
                </span>
                <span class="warn" hidden=!is_edited>
                    "edited"
                </span>
                {progress}
            </span>
            <span class="summary" data-own-text="">
                {summary}
            </span>
        </span>
    }
    .into_any()
}
