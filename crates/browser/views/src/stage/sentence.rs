//! The one sentence below the ring.

use std::cell::RefCell;

use leptos::prelude::*;
use model::Model;
use model::state::questions;
use raft_core::NodeId;
use shell::host::model;
use shell::language::translated;
use shell::lesson::learning;
use shell::signals::signals;
use story::Place;

use super::headline::{is_first_screen, slow_start};
use crate::common::widgets::flag;
use crate::{cards, glossary};

/// The keys in the glossary of the words that a first visitor does not know.
const NEW_WORDS: [&str; 11] = [
    "heartbeat",
    "timer",
    "pre-vote",
    "term",
    "majority",
    "log",
    "entry",
    "committed",
    "snapshot",
    "learner",
    "repeat",
];

thread_local! {
    /// For each of these words, the first place at which it was shown.
    static FIRST_SHOWN: RefCell<[Option<Place>; NEW_WORDS.len()]> = RefCell::default();
}

/// What the sentence says.
#[derive(Clone, Default, PartialEq)]
struct Said {
    text: String,
    lit: Option<NodeId>,
    place: Option<Place>,
    question: Option<String>,
    /// Whether it tells the harm that wins a dare.
    is_harm: bool,
}

/// The sentence. Screen readers get it from the list *What happens*.
#[component]
pub(crate) fn StageSentence() -> impl IntoView {
    let now = Memo::new(|_| {
        let model = model();
        signals().version.track();
        said(&model)
    });
    view! {
        <div class="sentence" data-prompt=flag(|model| prompt(model).is_some())>
            {move || marked(now.get())}
        </div>
    }
}

fn said(model: &Model) -> Said {
    let plain = |text: String| Said { text, ..Said::default() };
    if let Some(why) = slow_start(model) {
        return plain(why.to_string());
    }
    if let Some(said) = at_stop_of_dare(model) {
        return said;
    }
    if let Some(prompt) = prompt(model) {
        return plain(prompt);
    }
    if is_first_screen(model) {
        return plain(match model.shown().members_only().count() {
            1 => "One computer keeps a queue. Try to break it.".to_owned(),
            2 => "Two computers keep one queue. Try to break it.".to_owned(),
            3 => "Three computers keep one queue. Try to break it.".to_owned(),
            4 => "Four computers keep one queue. Try to break it.".to_owned(),
            5 => "Five computers keep one queue. Try to break it.".to_owned(),
            6 => "Six computers keep one queue. Try to break it.".to_owned(),
            7 => "Seven computers keep one queue. Try to break it.".to_owned(),
            count => format!("{count} computers keep one queue. Try to break it."),
        });
    }
    let Some(place) = model.shown_place() else {
        // The run of a lesson can be calm up to its step.
        let has_arrived = model.other_story().is_some_and(|other| other.run == model.shown_run());
        let is_before = model.shows_past() && (has_arrived || !model.shown_story().episodes().is_empty());
        return plain(
            if is_before && model.shown().nodes().any(|node| node.queues.count > 0) {
                "The story of this run does not tell what happened before this instant."
            } else if is_before {
                "Nothing has happened yet in this run."
            } else {
                ""
            }
            .to_owned(),
        );
    };
    let story = model.shown_story();
    match story.sentence(place) {
        Some(sentence) => Said {
            text: sentence.claim.to_string(),
            lit: model.lit_node(),
            place: Some(place),
            question: Some(questions::of_sentence(sentence)),
            is_harm: false,
        },
        None => plain(story.episode(place.episode).map(|it| it.heading.clone()).unwrap_or_default()),
    }
}

/// Returns why time waits in a dare: for the first move, at a hold, or at the harm. After any other turn, its last sentence stays.
fn at_stop_of_dare(model: &Model) -> Option<Said> {
    let dare = model.dare_at_stop().filter(|_| !signals().covered.get())?;
    let goal = || (learning().lesson).with_untracked(|view| view.as_ref()?.task.as_ref()?.goals.first().cloned());
    let is_harm = dare.shows_win();
    let text = match dare.harm {
        Some(harm) => harm.to_string(),
        None if is_harm => dare.position?.to_string(),
        None if dare.stands_at == dare.began => goal()?,
        None => {
            let parts = dare.position.iter().map(|position| translated(&position.to_string()));
            Vec::from_iter(parts.chain([dare.prompt?])).join(" ")
        }
    };
    Some(Said { text, is_harm, ..Said::default() })
}

/// Returns what stands in place of a sentence while a lesson speaks: a hint for its question, or the title of its step.
fn prompt(model: &Model) -> Option<String> {
    let view = learning().lesson.read_untracked();
    if is_first_screen(model) {
        return Some(view.as_ref()?.title.clone());
    }
    let view = view.as_ref().filter(|_| model.shows_other_end() && model.shows_run_of(|_| true))?;
    match view.open_question() {
        Some(question) if question.between.is_some() => {
            Some("Move along the timeline, and watch the nodes and their logs.".to_owned())
        }
        Some(_) => Some("Time stands still. What do you predict?".to_owned()),
        // A card covers the lesson, and can be about the sentence.
        None => (view.task.is_none() && !view.is_elsewhere && !cards::is_card_open()).then(|| view.title.clone()),
    }
}

/// Shows a sentence outside of the stage, with the name of its node lit.
pub fn lit_sentence((text, lit): (String, Option<NodeId>)) -> AnyView {
    marked(Said { text, lit, ..Said::default() })
}

/// Shows a sentence with the name of its node lit, and its new words dotted.
fn marked(Said { text, lit, place, question, is_harm }: Said) -> AnyView {
    let text = translated(&text);
    let name = lit.map(|id| translated(&id.to_string())).unwrap_or_default();
    // "Node 1" is also the beginning of "Node 12".
    let is_whole = |start: &usize| !text[start + name.len()..].starts_with(|sign: char| sign.is_ascii_digit());
    let start = text.match_indices(&name).map(|(start, _)| start).find(is_whole);
    let (start, end) = start.map_or((0, 0), |start| (start, start + name.len()));
    let words = |part: &str| glossary::explained_if(part, Box::new(move |key| is_new(key, place)));
    let is_unnamed = start == end;
    let verdict = is_harm.then(|| match model().dare_at_stop() {
        Some(dare) if dare.is_solution => translated("This breaks it."),
        _ => translated("You broke it."),
    });
    view! {
        <p data-own-text="" data-why=question>
            {verdict
                .map(|verdict| {
                    view! {
                        <b class="bad">{verdict}</b>
                        " "
                    }
                })}
            {words(&text[..start])}
            <mark hidden=is_unnamed>{text[start..end].to_owned()}</mark>
            {words(&text[end..])}
        </p>
    }
    .into_any()
}

fn is_new(key: &str, place: Option<Place>) -> bool {
    let (Some(position), Some(place)) = (NEW_WORDS.iter().position(|word| *word == key), place) else {
        return false;
    };
    FIRST_SHOWN.with_borrow_mut(|first| *first[position].get_or_insert(place) >= place)
}
