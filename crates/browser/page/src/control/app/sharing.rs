//! Makes the links of this page, and copies them.

use leptos::prelude::*;
use translation::link::{Link, Target};

use super::app;
use crate::control::browser::{self, clipboard};

/// How long the page says that a link was copied, in wall milliseconds.
const COPIED_MS: i32 = 20_000;

/// Returns the link that opens a target on this site.
pub(crate) fn link_to(target: Target<'_>) -> Link {
    Link::new(&browser::window().location().href().unwrap_or_default(), target)
}

/// Copies a link, or has the person copy it.
pub(crate) fn copy_link(link: Link) {
    let hash = browser::window().location().hash().unwrap_or_default();
    let success = if browser::is_framed() || hash.is_empty() || !link.address.ends_with(hash.as_str()) {
        "The link is on the clipboard."
    } else {
        "The link is in the address line and on the clipboard."
    };
    copy_and_tell(link.address.clone(), success, link);
}

/// Copies a text that contains a link, or has the person copy it. A notice has the link's warnings in both cases.
pub(super) fn copy_and_tell(text: String, success: &'static str, link: Link) {
    browser::spawn(async move {
        let is_copied = clipboard::copy(&text).await;
        let app = app();
        app.signals
            .link_to_copy
            .set(if is_copied { String::new() } else { text });
        let said = link.with_warnings(if is_copied { success } else { "" });
        if said.is_empty() {
            return;
        }
        app.notify(said.clone());
        let notices = app.signals.notices;
        browser::after(COPIED_MS, move || {
            notices.update(|notices| notices.retain(|kept| kept.text != said))
        });
    });
}
