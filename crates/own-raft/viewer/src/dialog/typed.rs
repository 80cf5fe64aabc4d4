//! Keeps the pasted lines and the written patterns for a reload. They can have secrets, so they end with the tab.

use web_sys::{Event, Storage};

use super::dom::{document, part, window};

const PASTED: &str = ".pasted";
const PATTERNS: &str = ".pattern-text";

/// Restores the pasted lines, and starts to store both fields.
pub(super) fn keep() {
    part(PASTED).set("value", stored(PASTED).unwrap_or_default());
    for field in [PASTED, PATTERNS] {
        part(field).on("input", move |_: Event| store(field, &part(field).value()));
    }
}

/// Stores patterns that the person has made by clicks.
pub(super) fn store_patterns(text: &str) {
    store(PATTERNS, text);
}

/// Returns the patterns that the person has written last. They may be for other files, so they are only offered.
pub(super) fn stored_patterns() -> Option<String> {
    stored(PATTERNS)
}

/// Puts those patterns into their field.
pub(super) fn restore_patterns() {
    part(".restore").shown(false);
    part(PATTERNS).set("value", stored_patterns().unwrap_or_default()).focus();
}

fn stored(field: &str) -> Option<String> {
    storage()?.get_item(&key(field)).ok()?
}

fn store(field: &str, text: &str) {
    // If the text is too long for the browser, an older one must not come back in its place.
    if let Some(storage) = storage()
        && storage.set_item(&key(field), text).is_err()
    {
        let _ = storage.remove_item(&key(field));
    }
}

fn storage() -> Option<Storage> {
    window().session_storage().ok()?
}

/// All copies of the site on one host share their storage, so a key begins with the name of this copy.
fn key(field: &str) -> String {
    let site = document().document_element().and_then(|root| root.get_attribute("data-site"));
    [&site.unwrap_or_default(), "-typed", field].concat()
}
