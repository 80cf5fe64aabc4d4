//! Saves the whole page as one HTML file. `www/save-page.js` packs it.

use js_sys::{Array, Promise};
use page_protocol::Question;
use raft_core::Instant;
use translation::saved_page::{NOT_SAVED, saved};
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::JsFuture;

use super::{browser, replies};

/// The most characters of the address in a file. Some browsers refuse a longer one.
const ADDRESS_MAX: usize = 1_000_000;

#[wasm_bindgen]
extern "C" {
    /// `www/glue.js` has this function.
    #[wasm_bindgen(js_name = packPage)]
    fn pack_page(address: &str, attached: Option<Vec<u8>>) -> Promise;
}

/// Saves a file that opens the page with this ending of an address. Returns the sentences about the outcome.
pub async fn save(address: &str) -> String {
    if address.len() > ADDRESS_MAX {
        return "This is too much for a page.".to_owned();
    }
    download(&file_name(address), pack_page(address, None)).await
}

/// Saves a page that opens the file of the shown run. Returns the sentences about the outcome.
pub async fn save_run() -> String {
    let (begins, file): (Instant, Vec<u8>) = match replies::fetch(Question::RunFile).await {
        Ok(answer) => answer,
        Err(why) => return why,
    };
    let outcome = download("ftqueue-run.html", pack_page("#open=saved-run", Some(file))).await;
    if begins == Instant(0) {
        return outcome;
    }
    let lack = format!(
        "The run lacks everything before {}, which is no longer available or does not fit.",
        trace::seconds(begins)
    );
    [outcome, lack].join(" ")
}

async fn download(name: &str, packing: Promise) -> String {
    let Ok(packed) = JsFuture::from(packing).await.map(JsValue::unchecked_into::<Array>) else {
        return NOT_SAVED.to_owned();
    };
    let file = packed.get(0);
    if browser::download(name, &file).is_err() {
        return NOT_SAVED.to_owned();
    }
    let bytes = browser::get(&file, "size").as_f64().unwrap_or_default();
    let text = saved(name, bytes, packed.get(1).is_truthy());
    // A frame cannot find out whether it may download.
    match browser::is_framed() {
        true => [&text, "If no file arrives, the page around this frame blocks downloads."].join(" "),
        false => text,
    }
}

/// Returns a name such as `ftqueue-episode.html` or `ftqueue-figure-8.html`.
fn file_name(address: &str) -> String {
    let topic = address.strip_prefix("?learn=").or(address.get(1..)).unwrap_or_default();
    let is_plain = |letter: &char| letter.is_ascii_alphanumeric() || *letter == '-';
    let topic = String::from_iter(topic.chars().take_while(is_plain));
    ["ftqueue", if topic.is_empty() { "" } else { "-" }, &topic, ".html"].concat()
}
