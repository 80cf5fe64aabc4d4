//! Stores the text of *Set up logs*, and reads it from a link.

use web_sys::UrlSearchParams;

use super::browser;
use super::browser::site_storage::Store;

/// The name of the text in the browser's storage, and after the `#` of a link.
const KEY: &str = "logs";

/// Returns the text of the last visit.
pub(crate) fn stored() -> Option<String> {
    Store::Local.get(KEY)
}

pub(super) fn store(text: &str) {
    Store::Local.set(KEY, text);
}

/// Returns the logs in this tab's address, without the punctuation that a chat model may have added.
pub(crate) fn linked_in_address() -> Option<String> {
    let hash = browser::window().location().hash().ok()?;
    let text = UrlSearchParams::new_with_str(hash.strip_prefix('#')?).ok()?.get(KEY)?;
    Some(
        text.trim_end_matches(['.', '!', '?', '>'])
            .replace(';', "\n")
            .replace(':', ": "),
    )
}
