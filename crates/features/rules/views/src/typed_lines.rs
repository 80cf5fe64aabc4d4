//! Reads the state of the sheet, and keeps its typed lines for a reload.

use model::feature::Message;
use rules::state::address::{EDIT, VERDICT};
use rules::state::{RulesCommand, RulesSheet, StoreTyped};
use shell::features::{on_effect, with_loaded};
use shell::host::send;
use shell::{browser, stored_settings, typed_text};

/// The name of the lines in the tab's storage.
const FIELD: &str = "rules";

/// Returns a part of the sheet's state. A view that calls this follows it.
pub(crate) fn with_sheet<T>(look: impl FnOnce(&RulesSheet) -> T) -> T {
    with_loaded(look)
}

/// Restores the typed lines, and applies the settings `edit` and `verdict` of the address.
pub(crate) fn start() {
    on_effect(store);
    send(RulesCommand::Begin {
        stored: typed_text::stored(FIELD).unwrap_or_default(),
        fields: stored_settings::address_fields(),
    });
}

fn store(effect: &Message) {
    if let Some(StoreTyped(text)) = effect.get() {
        typed_text::store(FIELD, text);
        browser::remove_fields(&[EDIT, VERDICT]);
    }
}
