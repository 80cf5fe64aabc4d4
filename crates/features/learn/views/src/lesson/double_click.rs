//! Makes a double click in a lesson, the editor or the gallery count once. The first click changes what is under the
//! pointer, so the second would show an answer, delete another step or crash a node.

use std::cell::Cell;

use shell::browser;
use views::ring::is_within;
use web_sys::MouseEvent;

/// Drops the second click from now on, before any other handler receives it.
pub(super) fn count_once() {
    let began_here = Cell::new(false);
    browser::on_before(&browser::window(), "click", move |event: MouseEvent| {
        if event.detail() != 2 {
            began_here.set(is_within(&event, ".lesson button, .gallery button"));
        } else if began_here.get() {
            event.prevent_default();
            event.stop_propagation();
        }
    });
}
