//! Explains words and marks where they stand, from the glossary of the page's language.
//!
//! A word in any text explains itself without further code. Other things name their keys, separated by spaces:
//!
//! - An element has them in the attribute `data-word`.
//! - A picture calls [`explain_picture`] for the pointer, and lists its marks in `data-marks` for the keyboard.

mod popover;
mod spots;

use std::sync::Arc;

use leptos::prelude::*;
use model::state::glossary::legend::{DRAWINGS, TIMELINE};
use model::state::glossary::{Glossary, Word};
use shell::browser::{self, site_files};
use shell::typed_text;

use super::common::dialog;
use super::common::widgets::{self, act};
pub(crate) use popover::{WordPopover, look_again};
pub(crate) use spots::{Spot, explain_picture};

thread_local! {
    /// The glossary, which is empty until it has arrived; or the reason why there is none.
    static GLOSSARY: ArcRwSignal<Result<Arc<Glossary>, String>> = ArcRwSignal::new(Ok(Arc::default()));
}

fn fetch() {
    browser::spawn(async {
        let glossary = match site_files::text(&format!("texts/{}/glossary.txt", site_files::language())).await {
            Some(file) => Glossary::parse(&file).map_err(|line| format!("Line {line} of the glossary cannot be read.")),
            None => Err("The glossary did not load. Check the connection.".to_owned()),
        };
        GLOSSARY.with(|signal| signal.set(glossary.map(Arc::new)));
    });
}

/// Returns the glossary. A view that calls this is drawn again when the glossary arrives.
pub fn glossary() -> Arc<Glossary> {
    GLOSSARY.with(|signal| signal.get()).unwrap_or_default()
}

/// Shows a plain text of the page's language, with the first occurrence of each word of the glossary marked.
///
/// Only the first marked word is a tab stop; F2 goes on from there. So the text must not stand inside a button.
pub fn explained(text: &str) -> AnyView {
    explained_if(text, Box::new(|_| true))
}

/// Says whether the word with a key is marked.
type Choice = Box<dyn Fn(&str) -> bool + Send>;

/// Shows a text as [`explained`] does, but marks only some words.
pub(crate) fn explained_if(text: &str, is_marked: Choice) -> AnyView {
    let text = text.to_owned();
    let pieces = move || {
        let mut tab_stop = Some("0");
        let piece = |(piece, key): (&str, Option<&str>)| match key.filter(|key| is_marked(key)) {
            Some(key) => view! {
                <span class="word" data-word=key.to_owned() tabindex=tab_stop.take()>
                    {piece.to_owned()}
                </span>
            }
            .into_any(),
            None => piece.to_owned().into_any(),
        };
        glossary().pieces(&text).into_iter().map(piece).collect::<Vec<AnyView>>()
    };
    view! { <span data-own-text="">{pieces}</span> }.into_any()
}

/// Shows a word with its explanation, and its drawing if it is a mark.
fn definition(word: &Word) -> AnyView {
    let drawing = DRAWINGS.iter().find(|(key, ..)| *key == word.key).map(|(_, path, class)| {
        view! {
            <svg viewBox="0 0 30 16" width="30" height="16" aria-hidden="true">
                <path d=*path class=*class></path>
            </svg>
        }
    });
    view! {
        <dl class="definition" data-own-text="">
            <dt>{word.title.clone()}{drawing}</dt>
            <dd>{word.meaning.clone()}</dd>
        </dl>
    }
    .into_any()
}

/// The whole glossary with a search field, for the help dialog.
#[component]
pub(crate) fn WordList() -> impl IntoView {
    let query = typed_text::signal("word-search");
    let list = move || {
        if let Some(failure) = failure() {
            return vec![failure];
        }
        let (glossary, query) = (glossary(), query.get());
        let mut list = Vec::new();
        for section in glossary.search(&query).chunk_by(|one, other| one.section == other.section) {
            if query.trim().is_empty() {
                list.push(view! { <h3 data-own-text="">{section[0].section.clone()}</h3> }.into_any());
            }
            list.extend(section.iter().copied().map(definition));
        }
        list
    };
    let count = move || format!("Found: {}", glossary().search(&query.get()).len());
    view! {
        <p class="hint">
            "Point at any word or mark on the page, or tap it, and it explains itself. F2 does the same from the keyboard."
        </p>
        <div class="word-search">
            <input
                type="search"
                aria-label="Find a word or mark"
                placeholder="Find a word or mark"
                prop:value=query.get_untracked()
                on:input=widgets::on(move |event| query.set(event_target_value(&event)))
            />
            <span class="hint" role="status">
                {count}
            </span>
        </div>
        <div class="word-list" tabindex="0" role="group" aria-label="Glossary">
            {list}
        </div>
    }
}

/// Says why there is no glossary, if it has failed to load.
fn failure() -> Option<AnyView> {
    let why = GLOSSARY.with(|signal| signal.get()).err()?;
    Some(view! { <p role="status">{why}" "<button on:click=act(fetch)>"Try again"</button></p> }.into_any())
}

/// The dialog with all marks of the timeline, closed.
#[component]
pub(crate) fn Legend() -> impl IntoView {
    let group = |(heading, keys): (&'static str, &'static [&'static str])| {
        let marks =
            move || keys.iter().filter_map(|key| glossary().word(key).map(definition)).collect::<Vec<AnyView>>();
        view! {
            <h3>{heading}</h3>
            {marks}
        }
    };
    view! {
        <dialog id=dialog::LEGEND aria-labelledby="legend-title">
            <div class="legend-head">
                <h2 id="legend-title">"Legend of the timeline"</h2>
                <button on:click=act(|| dialog::close(dialog::LEGEND))>"Close"</button>
            </div>
            {failure}
            <div class="legend-marks">{TIMELINE.map(group).collect_view()}</div>
        </dialog>
    }
}
