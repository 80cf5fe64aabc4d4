//! Asks the browser about the site's data: how much space there is, and whether it keeps the data.

use js_sys::{Function, Promise};
use model::{LaterInput, Room};
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::JsFuture;

use super::{browser, host};

/// Tells the model how much space there is.
pub(super) async fn measure_room() {
    let estimate = storage("estimate").await.unwrap_or(JsValue::UNDEFINED);
    let keeps = storage("persisted").await.is_ok_and(|keeps| keeps.is_truthy());
    host::answer(LaterInput::Room(Room {
        quota_bytes: browser::get(&estimate, "quota").as_f64(),
        used_bytes: browser::get(&estimate, "usage").as_f64(),
        can_ask_to_keep: asks_a_person() && !keeps,
    }));
}

/// Asks the browser to keep the site's data, unless it would ask the person. The notice about storage has a button for that.
pub(super) fn ask_silently_to_keep() {
    if !asks_a_person() {
        browser::spawn(async {
            let _ = storage("persist").await;
        });
    }
}

/// Asks the browser to keep the site's data. The browser then asks the person.
pub fn ask_a_person() {
    browser::spawn(async {
        if storage("persist").await.is_ok_and(|keeps| keeps.is_falsy()) {
            host::notify("The browser may still delete this site's data.".to_owned());
        }
        measure_room().await;
    });
}

/// Reports whether `persist()` makes the browser ask the person. Firefox does this, and no query reveals it for all
/// browsers.
fn asks_a_person() -> bool {
    !browser::get(&browser::window(), "mozInnerScreenX").is_undefined()
}

/// Calls a method of the browser's storage manager. It may be missing, or blocked by the person's settings.
async fn storage(method: &str) -> Result<JsValue, JsValue> {
    let storage = browser::get(&browser::window().navigator(), "storage");
    let method = browser::get(&storage, method).dyn_into::<Function>()?;
    let called = method.call0(&storage)?;
    JsFuture::from(Promise::resolve(&called)).await
}
