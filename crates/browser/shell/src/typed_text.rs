//! Keeps what a person has typed into a field for a reload. Each tab has its own texts, and they end with it.

use leptos::prelude::*;

use super::browser::site_storage::Store;

/// Returns the text that the field with this name had before the reload.
pub fn stored(field: &str) -> Option<String> {
    Store::Session.get(&["typed-", field].concat())
}

/// Stores the text of a field.
pub fn store(field: &str, text: &str) {
    Store::Session.set(&["typed-", field].concat(), text);
}

/// Returns the text of a field as a signal that survives a reload.
pub fn signal(field: &'static str) -> RwSignal<String> {
    let text = RwSignal::new(stored(field).unwrap_or_default());
    let keep: Box<dyn FnMut() + Send> = Box::new(move || store(field, &text.get()));
    Effect::new(keep);
    text
}
