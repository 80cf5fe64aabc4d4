//! Stores the text of *Set up logs*, and reads it from a link.

use model::feature::Message;
use set_up::state::LogsEffect;
use shell::browser::site_storage::Store;
use shell::{browser, typed_text};
use web_sys::UrlSearchParams;

/// The name of the text in the browser's storage, and after the `#` of a link.
const KEY: &str = "logs";
/// The name of the replaced texts in the tab's storage, and what stands between them.
const EARLIER: &str = "earlier-logs";
const SEPARATOR: &str = "\0";

/// Returns the text of the last visit.
pub(crate) fn stored() -> Option<String> {
    Store::Local.get(KEY)
}

/// Returns the texts that *Undo* could bring back before this tab was reloaded.
pub(crate) fn stored_earlier() -> Vec<String> {
    let stored = typed_text::stored(EARLIER).unwrap_or_default();
    stored.split_terminator(SEPARATOR).map(str::to_owned).collect()
}

/// Carries out a [`LogsEffect`].
pub(crate) fn carry_out(effect: &Message) {
    match effect.get() {
        Some(LogsEffect::Store { text, earlier }) => {
            Store::Local.set(KEY, text);
            typed_text::store(EARLIER, &earlier.join(SEPARATOR));
        }
        Some(LogsEffect::RemoveLinkTo(text)) if linked_in_address().as_ref() == Some(text) => browser::remove_hash(),
        Some(LogsEffect::RemoveLinkTo(_)) | None => {}
    }
}

/// Returns the logs in this tab's address, without the punctuation that a chat model may have added.
pub(crate) fn linked_in_address() -> Option<String> {
    let hash = browser::window().location().hash().ok()?;
    let text = UrlSearchParams::new_with_str(hash.strip_prefix('#')?).ok()?.get(KEY)?;
    Some(text.trim_end_matches(['.', '!', '?', '>']).replace(';', "\n").replace(':', ": "))
}
