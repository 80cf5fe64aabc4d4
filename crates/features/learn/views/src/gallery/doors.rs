//! The home of *Learn*: three rows of tiles, and the button for the next step.

use learn::state::doors::{Door, Doors, Reached};
use learn::state::progress;
use leptos::prelude::*;
use model::Command;
use page_protocol::{DARES, LessonKind};
use shell::host::send;
use views::common::widgets::{Flag, Item, Text, act, current, item, list};

use super::places::{Shown, Tool};
use super::still::still;
use crate::cards;
use crate::cards::Card;

/// The number of tiles in a row.
const TILES: usize = 5;

/// What each of the [`DARES`] has shown its winner.
const RULES: [&str; DARES.len()] = [
    "Any two majorities share a node.",
    "A repeated write counts only once.",
    "Only an up-to-date log can win.",
    "First the disk, then the answer.",
    "Count copies only in your own term.",
];

/// Shows the three doors.
pub(super) fn doors(shown: Shown) -> AnyView {
    let tiles = move |door: fn(&Doors) -> &Door, count: usize| {
        let tiles = door(&current(shown.doors)).tiles(count).into_iter();
        let cards = tiles.filter_map(|(position, name)| Some((position, cards::card(&name)?)));
        cards.map(|(position, card)| item(card.name.clone(), move || tile(shown, position, card))).collect()
    };
    let about_dares: Text = Box::new(move || {
        match current(shown.doors).dares.is_done() {
            true => "Each of these five rules keeps a confirmed item safe.",
            false => "One rule is missing. Lose an item with your own hands.",
        }
        .to_owned()
    });
    let fixed = |text: &'static str| -> Text { Box::new(move || text.to_owned()) };
    let questions = move || {
        let mut all: Vec<_> = tiles(|doors| &doors.questions, TILES - 2);
        all.push(tool_tile(Tool::Rules, "is_up_to_date =\n  …", "Your own question"));
        all.push(tool_tile(Tool::Logs, "S1: 1 2 4\nS2: 1 2\nS3: 1 3", "Who can be elected?"));
        all
    };
    view! {
        {door("Break it", about_dares, None, Box::new(move || tiles(|doors| &doors.dares, TILES)))}
        {door(
            "Understand it",
            fixed("Twelve lessons, each a real run."),
            Some(more(shown, "lessons", "All lessons, and real bugs")),
            Box::new(move || tiles(|doors| &doors.lessons, TILES)),
        )}
        {door(
            "Question it",
            fixed("Change a line of Raft: unsafe, stuck or harmless?"),
            Some(more(shown, "questions", "All questions")),
            Box::new(questions),
        )}
    }
    .into_any()
}

fn door(name: &'static str, about: Text, more: Option<AnyView>, tiles: Box<dyn Fn() -> Vec<Item> + Send>) -> AnyView {
    view! {
        <div class="door">
            <div class="door-head">
                <h3>{name}</h3>
                <p>{about}</p>
                {more}
            </div>
            <ul class="tiles">{list(tiles)}</ul>
        </div>
    }
    .into_any()
}

/// Returns the button that lists all cards, beginning with this part.
fn more(shown: Shown, part: &'static str, label: &'static str) -> AnyView {
    view! {
        <button class="quiet" data-all=part on:click=act(move || shown.list_all(part))>
            {label}
        </button>
    }
    .into_any()
}

fn tile(shown: Shown, position: usize, card: Card) -> AnyView {
    let Card { name, about, bookmark, .. } = card.clone();
    let kind = about.kind;
    let title = about.title.clone();
    let summary = about.summary.clone();
    let picture = match about.first_edit.replacen(" = ", " =\n  ", 1) {
        edit if kind == LessonKind::Question => code(edit),
        _ => still(card),
    };
    let reached = Memo::new(move |_| {
        let bookmark = bookmark.get();
        let text = Some(progress::text(&about, &bookmark)).filter(|text| !text.is_empty());
        let is_done = progress::reached(&about, &bookmark) == Reached::All;
        (is_done, text.unwrap_or_else(|| format!("{} min", about.minutes)))
    });
    let text: Text = Box::new(move || current(reached).1);
    let class: Text = Box::new(move || if current(reached).0 { "tile done" } else { "tile" }.to_owned());
    let hides_rule: Flag = Box::new(move || kind != LessonKind::Challenge || !current(reached).0);
    let own = name.clone();
    let is_next: Text = Box::new(move || {
        let is_next = current(shown.doors).next() == Some(&own);
        if is_next { "step" } else { "false" }.to_owned()
    });
    let number = (kind == LessonKind::Lesson).then(|| (position + 1).to_string());
    view! {
        <li>
            <button
                class=class
                data-lesson=name.clone()
                aria-current=is_next
                title=summary
                on:click=opens(name.clone())
            >
                {picture}
                <b data-number=number data-own-text="">
                    {title}
                </b>
                <span class="tile-rule" hidden=hides_rule>
                    {RULES.get(position).copied()}
                </span>
                <span class="tile-reached">{text}</span>
            </button>
        </li>
    }
    .into_any()
}

fn code(text: String) -> AnyView {
    view! {
        <code class="still" lang="en" aria-hidden="true">
            {text}
        </code>
    }
    .into_any()
}

fn tool_tile(tool: Tool, example: &'static str, hint: &'static str) -> Item {
    item(tool.name().to_owned(), move || {
        view! {
            <li>
                <button class="tile" data-do=tool.name() on:click=act(move || tool.open())>
                    {code(example.to_owned())}
                    <b>{tool.title()}</b>
                    <span class="tile-reached">{hint}</span>
                </button>
            </li>
        }
    })
}

pub(super) fn opens(name: String) -> Box<dyn FnMut(web_sys::MouseEvent)> {
    act(move || send(Command::OpenNamedLesson(name.clone())))
}

/// Returns the filled button that opens the next card.
pub(super) fn next_step(doors: Memo<Doors>) -> AnyView {
    let card = move || cards::card(current(doors).next()?);
    let verb: Text = Box::new(move || if current(doors).has_progress() { "Go on:" } else { "Begin:" }.to_owned());
    let title: Text = Box::new(move || card().map(|card| card.about.title).unwrap_or_default());
    let is_hidden: Flag = Box::new(move || card().is_none());
    let open = act(move || untrack(card).into_iter().for_each(|card| send(Command::OpenNamedLesson(card.name))));
    view! {
        <button class="next" data-do="next-card" hidden=is_hidden on:click=open>
            <span>{verb}</span>
            " "
            <span data-own-text="">{title}</span>
        </button>
    }
    .into_any()
}
