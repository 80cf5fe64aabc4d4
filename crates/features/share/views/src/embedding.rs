//! Gives teachers the code of a frame, which shows this page inside another one.

use leptos::prelude::*;
use node::protocol::WORKERS_MAX;
use shell::browser::{self, clipboard};
use shell::frames;
use shell::host::model;
use shell::lesson::learning;
use shell::sharing::link_to;
use translation::link::{Link, Target};
use views::common::dialog;
use views::common::widgets::{self, act, text};
use views::layout::frame::PARTS;
use web_sys::Event;

/// The id of the dialog.
const DIALOG: &str = "embed-dialog";

/// The dialog with the code of a frame.
#[component]
pub(crate) fn EmbedDialog() -> impl IntoView {
    let picked = RwSignal::new(None::<String>);
    let is_copied = RwSignal::new(None);
    let has_lesson = || learning().lesson.read().is_some();
    let chosen = move || {
        let possible = |word: &str| word != "lesson" || has_lesson();
        let part = PARTS.into_iter().find(|(word, ..)| picked.get().as_deref() == Some(*word) && possible(word));
        part.unwrap_or(PARTS[0])
    };
    let nodes = RwSignal::new(model().founders());
    let link = move || frame_link(chosen().0, nodes.get());
    let code = move || link().frame_code(chosen().2);
    let options = PARTS.map(|(word, name, ..)| {
        view! {
            <option value=word disabled=move || word == "lesson" && !has_lesson()>
                {name}
            </option>
        }
    });
    let pick = widgets::on(move |event: Event| {
        picked.set(Some(event_target_value(&event)));
        is_copied.set(None);
    });
    let copy = act(move || browser::spawn(async move { is_copied.set(Some(clipboard::copy(&untrack(code)).await)) }));
    let outcome = move || match is_copied.get() {
        None => "",
        Some(true) => "The code is on the clipboard.",
        Some(false) => "The page may not use the clipboard. Select the code and copy it.",
    };
    let is_open = || browser::find("#embed-dialog[open]").is_some();
    view! {
        <dialog id=DIALOG aria-labelledby="embed-title">
            <h2 id="embed-title">"Embed in another page"</h2>
            <label class="row">
                <span>"What to show"</span>
                <select prop:value=move || chosen().0 on:change=pick>
                    {options.collect_view()}
                </select>
            </label>
            <label class="row">
                <span>"Nodes"</span>
                <select
                    data-do="frame-nodes"
                    on:change=widgets::on(move |event: Event| {
                        nodes.set(event_target_value(&event).parse().unwrap_or(1))
                    })
                >
                    {(1..=WORKERS_MAX)
                        .map(|count| {
                            view! {
                                <option value=count selected=count == nodes.get_untracked()>
                                    {count}
                                </option>
                            }
                        })
                        .collect_view()}
                </select>
            </label>
            <p>
                "The frame shows the open lesson or the edit of the shown run, or else a live cluster. To embed the shown instant, use Share ▸ More ▸ Link to this instant first."
            </p>
            <textarea
                class="mono"
                rows="4"
                readonly
                aria-label="Code of the frame"
                prop:value=text(move |_| if is_open() { code() } else { String::new() })
            ></textarea>
            <p>{text(move |_| if is_open() { link().with_warnings("") } else { String::new() })}</p>
            <p>
                <button on:click=copy>"Copy the code"</button>
                " "
                <span role="status">{outcome}</span>
            </p>
            <div class="dialog-buttons">
                <button on:click=act(|| dialog::close(DIALOG))>"Close"</button>
            </div>
        </dialog>
    }
}

/// Opens the dialog.
pub(crate) fn open() {
    dialog::open(DIALOG);
    frames::touch();
}

/// Returns the link for a frame with one part of this page, and a live cluster of so many nodes.
fn frame_link(part: &str, nodes: usize) -> Link {
    let model = model();
    let nodes = nodes.to_string();
    let lesson = if matches!(part, "lesson" | "page") { model.name_in_gallery() } else { None };
    let edits = model.panel().ablation.edits.all().iter().map(trace::edits::text).collect::<Vec<_>>().join("; ");
    let mut fields = vec![("embed", part), ("nodes", &nodes)];
    match lesson {
        Some(name) => fields.push(("learn", name)),
        None if part == "page" && !edits.is_empty() && !model.shows_lesson() => fields.push(("edit", &edits)),
        None => {}
    }
    link_to(Target::Frame(&fields))
}
