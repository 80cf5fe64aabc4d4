//! Notices when the host has a newer build of the page than the one that runs, or no longer has the page.
//!
//! The running page continues, but code that it has not fetched yet may be gone from the host.

use js_sys::{Function, Promise};
use model::state::notices::Notice;
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::JsFuture;
use web_sys::{RequestCache, RequestInit, Response};

use crate::browser;

/// The text before the build's name in the document.
const MARK: &str = " data-build=\"";
/// The entry that `sw.js` stores when the host no longer has the page.
const REPLACED: &str = "./replaced";

/// Returns a notice if the host has another build than this page.
pub(crate) async fn newer_build_notice() -> Option<Notice> {
    let root = browser::document().document_element();
    // `trunk serve` names no build, and reloads the page by itself.
    let own = root.and_then(|root| root.get_attribute("data-build"))?;
    let is_other = hosted_build().await.is_some_and(|build| build != own);
    is_other
        .then(|| {
            "The server has a newer build of this page. The cluster keeps running, but new nodes may fail to start. \
         Reload the page to get the new build."
                .to_owned()
        })
        .map(Notice::with_reload)
}

/// Returns the build on the host, if it answers with a page of this site.
async fn hosted_build() -> Option<String> {
    let options = RequestInit::new();
    options.set_cache(RequestCache::NoStore);
    let request = browser::window().fetch_with_str_and_init("./", &options);
    let answer: Response = JsFuture::from(request).await.ok()?.unchecked_into();
    let text = JsFuture::from(answer.text().ok()?).await.ok()?.as_string()?;
    let (build, _) = text.split_once(MARK)?.1.split_once('"')?;
    Some(build.to_owned())
}

/// Returns a notice if the service worker has opened the stored page, because the host has another page or none.
pub async fn replaced_site_notice() -> Option<Notice> {
    let caches = browser::get(&browser::window(), "caches");
    let find: Function = browser::get(&caches, "match").dyn_into().ok()?;
    let found: Promise = find.call1(&caches, &REPLACED.into()).ok()?.unchecked_into();
    JsFuture::from(found)
        .await
        .ok()?
        .is_object()
        .then(|| {
            "The server no longer has this page, so you see a stored copy. \
         Save what you want to keep. Then reload the page to see what the server has now."
                .to_owned()
        })
        .map(Notice::with_reload)
}

/// Reloads the page, and so gets the newest build.
pub fn reload() {
    let _ = browser::window().location().reload();
}
