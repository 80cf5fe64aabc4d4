//! Lists of choices that unfold from a `details` element.

use shell::browser;

/// Closes a list after a choice.
pub fn close_list(selector: &str) {
    if let Some(list) = browser::find(selector) {
        let _ = list.remove_attribute("open");
    }
}
