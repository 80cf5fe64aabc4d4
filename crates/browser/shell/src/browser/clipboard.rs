//! Writes to the clipboard.
//!
//! Safari allows this only during a click, but the recorder makes a link later. So a click calls [`reserve`], which gives
//! the browser the promise of a text, and [`copy`] keeps that promise.

use std::cell::RefCell;

use js_sys::{Array, Function, Object, Promise, Reflect};
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::JsFuture;
use web_sys::{Blob, BlobPropertyBag};

use super::{after, cancel, get, on_rejection, window};

/// How long the browser waits for a promised text, in wall milliseconds.
const RESERVED_MS: i32 = 30_000;
const TEXT: &str = "text/plain";

#[wasm_bindgen]
extern "C" {
    type ClipboardItem;
    #[wasm_bindgen(constructor, catch)]
    fn new(parts: &Object) -> Result<ClipboardItem, JsValue>;
}

/// A write that waits for its text.
struct Reservation {
    resolve: Function,
    reject: Function,
    /// Settles when the browser has written the text, or has refused.
    written: Promise,
    /// The timer that ends the wait.
    timer: u32,
}

thread_local! {
    static RESERVED: RefCell<Option<Reservation>> = const { RefCell::new(None) };
}

/// Returns the clipboard. Only pages with a secure connection have one.
fn clipboard() -> Option<web_sys::Clipboard> {
    let clipboard = get(&window().navigator(), "clipboard");
    (!clipboard.is_undefined()).then(|| clipboard.unchecked_into())
}

/// Starts to write the promised `Blob` of a media type. Returns the promise of the result, or `None` if the browser has
/// no way to do this.
pub fn write(media_type: &str, content: &Promise) -> Option<Promise> {
    let parts = Object::new();
    Reflect::set(&parts, &media_type.into(), content).ok()?;
    let item = ClipboardItem::new(&parts).ok()?;
    Some(clipboard()?.write(&Array::of1(&item)))
}

/// Promises the browser the text of the next [`copy`]. Call this during the click that asks for the text.
pub fn reserve() {
    release();
    // Outside of a click, a browser would ask the person for a permission.
    if get(&get(&window().navigator(), "userActivation"), "isActive").as_bool() == Some(false) {
        return;
    }
    let mut ends: Option<(Function, Function)> = None;
    let content = Promise::new(&mut |resolve, reject| ends = Some((resolve, reject)));
    let (Some((resolve, reject)), Some(written)) = (ends, write(TEXT, &content)) else {
        return;
    };
    // The browser would report a rejection without a handler as an error of the page.
    on_rejection(&content, &reject);
    on_rejection(&written, &reject);
    let timer = after(RESERVED_MS, release);
    RESERVED.set(Some(Reservation { resolve, reject, written, timer }));
}

/// Tells the browser that the promised text will not come. The clipboard keeps its content.
pub fn release() {
    if let Some(reserved) = RESERVED.take() {
        cancel(reserved.timer);
        let _ = reserved.reject.call0(&JsValue::NULL);
    }
}

/// Copies a text. Returns whether the browser allowed it.
pub async fn copy(text: &str) -> bool {
    if let Some(written) = keep_promise(text)
        && JsFuture::from(written).await.is_ok()
    {
        return true;
    }
    let Some(clipboard) = clipboard() else { return false };
    JsFuture::from(clipboard.write_text(text)).await.is_ok()
}

/// Gives a text to the write that waits for one, if there is such a write. Returns the promise of its result.
fn keep_promise(text: &str) -> Option<Promise> {
    let options = BlobPropertyBag::new();
    options.set_type(TEXT);
    let blob = Blob::new_with_str_sequence_and_options(&Array::of1(&JsValue::from_str(text)), &options).ok()?;
    let reserved = RESERVED.take()?;
    cancel(reserved.timer);
    reserved.resolve.call1(&JsValue::NULL, &blob).ok()?;
    Some(reserved.written)
}
