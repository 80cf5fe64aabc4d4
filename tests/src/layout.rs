//! Chooses how a test opens the page: unfolded and at full speed, unless the test says otherwise.

use std::cell::Cell;

thread_local! {
    static IS_FIRST_VISITOR: Cell<bool> = const { Cell::new(false) };
}

/// Runs a test whose addresses stay as they are, so that the page chooses its layout itself.
pub fn as_first_visitor(test: impl FnOnce()) {
    IS_FIRST_VISITOR.set(true);
    test();
    IS_FIRST_VISITOR.set(false);
}

/// Adds the workbench to the address of a page that names no layout.
pub(crate) fn address(address: &str) -> String {
    let (before, hash) = address.split_at(address.find('#').unwrap_or(address.len()));
    let (path, query) = before.split_once('?').unwrap_or((before, ""));
    let is_host = path.matches('/').count() == 2;
    let is_page = path.starts_with("http") && (is_host || path.ends_with('/') || path.ends_with("/index.html"));
    if IS_FIRST_VISITOR.get() || !is_page || query.contains("view=") {
        return address.to_owned();
    }
    let separator = if query.is_empty() { "" } else { "&" };
    format!("{path}?{query}{separator}view=workbench{hash}")
}
