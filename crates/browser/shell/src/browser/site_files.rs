//! Fetches files of this build that the page needs only later: styles and texts.

use js_sys::Promise;
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::JsFuture;
use web_sys::Response;

use crate::browser;

#[wasm_bindgen]
extern "C" {
    /// Returns the address of a file, given its path in `www`. `www/glue.js` has this function.
    #[wasm_bindgen(js_name = siteFile)]
    fn address(path: &str) -> String;
}

/// Returns the language of the page, which is also the name of its folder in `www/texts`.
pub fn language() -> String {
    let root = browser::document().document_element();
    root.and_then(|root| root.get_attribute("lang")).unwrap_or_default()
}

/// Returns a text file, or `None` if it does not arrive.
pub async fn text(path: &str) -> Option<String> {
    text_at(&address(path)).await
}

/// Likewise for any address, such as that of a file which lies beside the page and belongs to no build.
pub async fn text_at(address: &str) -> Option<String> {
    let request = browser::window().fetch_with_str(address);
    let answer: Response = JsFuture::from(request).await.ok()?.unchecked_into();
    let text = answer.ok().then(|| answer.text())?.ok()?;
    JsFuture::from(text).await.ok()?.as_string()
}

/// Starts to load a style sheet. The promise resolves when the sheet is in force, and is rejected if it does not arrive.
pub fn add_style(path: &str) -> Promise {
    Promise::new(&mut |resolve, reject| {
        let (Ok(link), Some(head)) = (browser::document().create_element("link"), browser::find("head")) else {
            return;
        };
        let _ = link.set_attribute("rel", "stylesheet");
        let _ = link.set_attribute("href", &address(path));
        let _ = link.add_event_listener_with_callback("load", &resolve);
        let _ = link.add_event_listener_with_callback("error", &reject);
        let _ = head.append_child(&link);
    })
}
