//! The list *Share*: links, files and exports of the shown run; and runs that a person opens, from a file or a link.

pub(crate) mod embedding;
pub(crate) mod episode_link;
pub(crate) mod introduction;
pub(crate) mod picture;

use leptos::prelude::*;
use page_protocol::{ExportKind, FILE_BYTES_MAX, Request, TeachRequest, ToRecorder};
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::JsFuture;
use web_sys::{DragEvent, Element, Event, FileList, HtmlInputElement};

use super::asking::question_views::{self, QuestionViews};
use super::common::menu;
use super::common::widgets::{self, RequestButton, act};
use crate::model::Command;
use crate::shell::address;
use crate::shell::browser::{self, clipboard};
use crate::shell::host::{model, notify, report, send};
use crate::shell::learn::own_lessons;
use crate::shell::sharing;
use crate::shell::sharing::run_in;

/// The exports behind *More*: the kind, the name by which tests find the button, and the label.
const PRODUCTS: [(ExportKind, &str, &str); 7] = [
    (ExportKind::JsonLines, "make jsonl", "JSON Lines"),
    (ExportKind::Shiviz, "make shiviz", "ShiViz"),
    (ExportKind::Chrome, "make chrome", "Chrome trace"),
    (ExportKind::History, "make history", "Client history"),
    (ExportKind::Svg, "make svg", "Timeline as SVG"),
    (ExportKind::Png, "make png", "Timeline as PNG"),
    (ExportKind::Test, "make test", "Rust test"),
];

/// The list of exports.
#[component]
pub(crate) fn Share() -> impl IntoView {
    let chosen = widgets::on(|event: web_sys::MouseEvent| {
        let target = event.target().and_then(|target| target.dyn_into::<Element>().ok());
        if target.is_some_and(|target| target.matches("button").unwrap_or_default()) {
            ["#files", "#files details"].into_iter().for_each(menu::close_list);
        }
    });
    let way = |name: &'static str, label: &'static str, opener: fn(QuestionViews) -> fn()| {
        view! {
            <button data-do=name aria-haspopup="dialog" on:click=act(move || open_dialog(opener))>
                {label}
            </button>
        }
    };
    let mut ways = [
        way("copy-link", "Copy link", |views| views.copy_link),
        way("save-page", "Save as a page", |views| views.save_page),
    ];
    if sharing::are_links_local() {
        ways.reverse();
    }
    view! {
        <details class="files" id="files">
            <summary>"Share"</summary>
            <div class="files-menu" on:click=chosen>
                {Vec::from(ways)}
                <button
                    data-do="picture"
                    aria-haspopup="dialog"
                    on:click=act(|| open_dialog(|views| views.open_picture))
                >
                    "Picture"
                </button>
                <RequestButton name="make file".to_owned() label="Save run" does=Request::Export(ExportKind::File) />
                <details>
                    <summary data-do="share-more">"More"</summary>
                    <div>
                        <button on:click=act(choose_file)>"Open a run…"</button>
                        <button data-do="embed" on:click=act(embedding::open)>
                            "Embed…"
                        </button>
                        <button data-do="make link" on:click=act(link_to_instant)>
                            "Link to this instant"
                        </button>
                        {PRODUCTS
                            .iter()
                            .map(|(product, name, label)| {
                                view! {
                                    <RequestButton
                                        name=(*name).to_owned()
                                        label=*label
                                        does=Request::Export(*product)
                                    />
                                }
                            })
                            .collect_view()}
                        // `www/viewer-start.js` listens for this click.
                        <button data-do="own-raft" aria-haspopup="dialog">
                            "Your own Raft…"
                        </button>
                        <button
                            data-do="add-step"
                            title="Write a lesson about this run"
                            on:click=act(own_lessons::add_step)
                        >
                            "Add a step"
                        </button>
                    </div>
                </details>
            </div>
        </details>
    }
}

/// Asks the recorder for the link to the shown instant. The page copies it when it arrives.
fn link_to_instant() {
    clipboard::reserve();
    send(Request::Export(ExportKind::Link));
}

/// Opens a dialog. At its end, the focus returns to *Share*, because the list is closed by then.
fn open_dialog(opener: fn(QuestionViews) -> fn()) {
    if let Some(share) = browser::find("#files > summary") {
        let _ = share.focus();
    }
    question_views::call(move |views| opener(views)());
}

/// Lets a person choose files with runs or lessons.
pub(super) fn choose_file() {
    if let Some(input) = browser::find("#open-run") {
        input.click();
    }
}

/// The text before the name of a run file in the page's address. `ftq open` uses it for a file that its own server
/// offers.
const OFFERED: &str = "#open=";

/// The hidden field for a file. From now on, files can also be dropped on the page.
#[component]
pub(crate) fn FileToOpen() -> impl IntoView {
    take_drops();
    open_offered();
    let chosen = widgets::on(|event: Event| {
        let input = event.target().and_then(|target| target.dyn_into::<HtmlInputElement>().ok());
        let Some(input) = input else { return };
        open_all(input.files());
        input.set_value("");
    });
    // With `accept`, iOS would not let a person choose a file whose ending it does not know.
    view! { <input type="file" id="open-run" multiple aria-label="Open a run" hidden on:change=chosen /> }
}

/// The fields into which the browser itself puts text that is dropped there.
const TEXT_FIELDS: &str = "textarea, input:not([type='checkbox'], [type='range'], [type='file'])";

/// Opens files and links that are dropped anywhere on the page. Other text can be dropped into fields.
fn take_drops() {
    for name in ["dragover", "drop"] {
        let listener = Closure::<dyn FnMut(DragEvent)>::new(|event: DragEvent| {
            let Some(dropped) = event.data_transfer() else { return };
            let address = dropped.get_data("text/uri-list").unwrap_or_default();
            let link = run_in(address.trim());
            let has_files = dropped.types().includes(&"Files".into(), 0);
            let target = event.target().and_then(|target| target.dyn_into::<Element>().ok());
            let is_in_field = target.is_some_and(|target| target.matches(TEXT_FIELDS).unwrap_or_default());
            if is_in_field && !has_files && link.is_none() {
                return;
            }
            event.prevent_default();
            open_all(dropped.files());
            if let Some(base64) = address::lesson_in(address.trim()) {
                own_lessons::teach(TeachRequest::ReadLink(base64));
            }
            if let Some(link) = link {
                sharing::open_link(link);
            }
        });
        let _ = browser::document().add_event_listener_with_callback(name, listener.as_ref().unchecked_ref());
        // The listener lasts as long as the page.
        listener.forget();
    }
}

/// Opens the run file that the address names, once. After a reload, the page has it among its saved runs.
fn open_offered() {
    let window = browser::window();
    let hash = window.location().hash().unwrap_or_default();
    let Some(name) = hash.strip_prefix(OFFERED).map(str::to_owned) else {
        return;
    };
    browser::remove_hash();
    browser::spawn(async move {
        let opened = fetch(&name).await.map(open);
        report(opened.map_err(|error| format!("{name} cannot be opened: {}", browser::error_text(&error))));
    });
}

/// Fetches a file from the folder of the page.
async fn fetch(name: &str) -> Result<web_sys::File, JsValue> {
    // Only a name is allowed here: another address could name somebody else's file.
    let name: String = name.chars().filter(|letter| !"/\\:?".contains(*letter)).collect();
    let response: web_sys::Response = JsFuture::from(browser::window().fetch_with_str(&name)).await?.dyn_into()?;
    if !response.ok() {
        return Err(format!("the server answered {}", response.status()).into());
    }
    let bytes = JsFuture::from(response.array_buffer()?).await?;
    // The server sends the original name of the file.
    let called = response.headers().get("x-file-name")?.unwrap_or(name);
    web_sys::File::new_with_u8_array_sequence(&js_sys::Array::of1(&js_sys::Uint8Array::new(&bytes)), &called)
}

fn open_all(files: Option<FileList>) {
    let files = files.into_iter().flat_map(|files| (0..files.length()).filter_map(move |position| files.get(position)));
    files.for_each(open);
}

/// Reads a file and sends it to the recorder, unless it is larger than any run file.
fn open(file: web_sys::File) {
    const MEGABYTE: f64 = 1024.0 * 1024.0;
    if file.size() > FILE_BYTES_MAX as f64 {
        return notify(format!(
            "{} cannot be opened: it has {} MB, and a run file has {} MB at most. Nothing has changed.",
            file.name(),
            (file.size() / MEGABYTE).ceil(),
            FILE_BYTES_MAX as f64 / MEGABYTE,
        ));
    }
    browser::spawn(async move {
        let name = file.name();
        let opens = match JsFuture::from(file.array_buffer()).await {
            Ok(buffer) => model().may_ask_recorder().map(|()| {
                let bytes = js_sys::Uint8Array::new(&buffer).to_vec();
                send(Command::OpenRun(ToRecorder::OpenFile { name: name.clone(), bytes }));
            }),
            // For a folder, browsers say that a file was not found.
            Err(_) => {
                return notify(format!(
                    "{name} cannot be read. If it is a folder, open a run file in it: its name ends with .ftqr or .ftq."
                ));
            }
        };
        report(opens.map_err(|why| format!("{name} cannot be opened: {why}")));
    });
}
