//! Opens the files and links that a person chooses or drops on the page.

use leptos::prelude::*;
use model::Command;
use page_protocol::{FILE_BYTES_MAX, TeachRequest, ToRecorder};
use shell::host::{model, notify, report, send};
use shell::sharing::{self, run_in};
use shell::{address, browser};
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::JsFuture;
use web_sys::{DragEvent, Element, Event, FileList, HtmlInputElement};

use crate::common::widgets;

/// Lets a person choose files with runs or lessons.
pub fn choose_file() {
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
                send(Command::Teach(TeachRequest::ReadLink(base64)));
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
