//! Saves files: the patterns, or the whole page with the logs inside.

use js_sys::{Array, Function, Promise, Uint8Array};
use translation::saved_page::{BEING_SAVED, NOT_SAVED, saved};
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::{JsFuture, spawn_local};
use web_sys::{Blob, HtmlElement, Url};

use super::dom::{el, part};

const NAME: &str = "ftqueue-logs.html";

pub(super) fn download(name: &str, file: &Blob) -> Result<(), JsValue> {
    let link = el("a").attr("href", &Url::create_object_url_with_blob(file)?);
    link.attr("download", name).0.unchecked_ref::<HtmlElement>().click();
    Ok(())
}

/// Saves the page with the bundle of files in these Base64 characters. `pack` makes the file.
pub(super) fn save_page(pack: &Function, base64: &str) {
    let say = |text: &str| drop(part(".link-line span").cleared().say(text));
    say(BEING_SAVED);
    let bundle = Uint8Array::from(&crate::link::bundle_of(base64)[..]);
    let packing = pack.call2(&JsValue::NULL, &"#check=saved-run".into(), &bundle);
    spawn_local(async move {
        let outcome = async {
            let packing: Promise = packing?.unchecked_into();
            let packed: Array = JsFuture::from(packing).await?.unchecked_into();
            let file = Blob::unchecked_from_js(packed.get(0));
            download(NAME, &file).map(|()| saved(NAME, file.size(), packed.get(1).is_truthy()))
        };
        say(outcome.await.as_deref().unwrap_or(NOT_SAVED));
    });
}
