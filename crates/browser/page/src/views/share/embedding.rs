//! Shows the calm page, one panel or a lesson alone, for a frame in another page, and gives teachers the code of such a frame.

use leptos::prelude::*;
use node::protocol::WORKERS_MAX;
use translation::link::{Link, Target};
use wasm_bindgen::JsValue;
use web_sys::{Event, MouseEvent};

use crate::shell::browser::clipboard;
use crate::shell::frames;
use crate::shell::host::{model, notify};
use crate::shell::learn::learning::learning;
use crate::shell::sharing::{copy_link, link_to};
use crate::shell::{browser, stored_settings};
use crate::views::common::dialog;
use crate::views::common::widgets::{self, act, text};
use crate::views::queue::queue_box;

/// The id of the dialog.
const DIALOG: &str = "embed-dialog";

/// What a frame can show: its word in the address, its name, and a good height in pixels.
const PARTS: [(&str, &str, u32); 6] = [
    ("page", "Cluster, queue and logs", 720),
    ("cluster", "Cluster", 480),
    ("logs", "Logs", 440),
    ("timeline", "Timeline", 560),
    ("console", "Console", 480),
    ("lesson", "Lesson", 780),
];

/// Applies the setting `embed` of the address.
pub(crate) fn start() {
    let part = PARTS.into_iter().find(|(word, ..)| stored_settings::address_says("embed", word));
    if let (Some((word, ..)), Some(page)) = (part, browser::find("#page")) {
        let _ = page.set_attribute("data-embed", word);
        if word == "logs" {
            // This frame shows the queues below the logs.
            queue_box::open_all_queues();
        }
    }
}

/// Reports whether the address asks for a frame without the timeline.
pub(crate) fn has_no_timeline() -> bool {
    ["cluster", "logs", "console"].iter().any(|word| stored_settings::address_says("embed", word))
}

/// The link from a frame to the whole page.
#[component]
pub(crate) fn WholePage() -> impl IntoView {
    // Once is enough: an address with a run is long, and the frame was made for what it names at the start.
    let link = link_to(Target::WholePage);
    let href = link.address.clone();
    let open = widgets::on(move |event: MouseEvent| {
        // A link that a sandbox blocks would do nothing, and the page would not know.
        event.prevent_default();
        if open_tab(&link.address).is_none() {
            notify("This frame may not open a tab. Paste its link into a new one.".to_owned());
            copy_link(link.clone());
        }
    });
    view! {
        <a class="whole-page" target="_blank" rel="noopener" href=href on:click=open>
            "Open the whole page"
        </a>
    }
}

/// Opens an address in a new tab. Returns `None` if the browser refuses.
fn open_tab(address: &str) -> Option<()> {
    // With `noopener`, the browser would not say whether it refused.
    let tab = browser::window().open().ok()??;
    let _ = tab.set_opener(&JsValue::NULL);
    // The tab has got a copy of this frame's session storage, and would ask for its cluster.
    if let Ok(Some(storage)) = tab.session_storage() {
        let _ = storage.clear();
    }
    tab.location().replace(address).ok()
}

/// The dialog with the code of a frame.
#[component]
pub(crate) fn EmbedDialog() -> impl IntoView {
    let (picked, is_copied) = (RwSignal::new(None::<String>), RwSignal::new(None));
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
    let (model, nodes) = (model(), nodes.to_string());
    let lesson = model.name_in_gallery().filter(|_| matches!(part, "lesson" | "page"));
    let edits = Vec::from_iter(model.panel().ablation.edits.all().iter().map(trace::edits::text)).join("; ");
    let mut fields = vec![("embed", part), ("nodes", &nodes)];
    match lesson {
        Some(name) => fields.push(("learn", name)),
        None if part == "page" && !edits.is_empty() && !model.shows_lesson() => fields.push(("edit", &edits)),
        None => {}
    }
    link_to(Target::Frame(&fields))
}
