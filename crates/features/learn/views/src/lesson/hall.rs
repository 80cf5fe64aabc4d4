//! The lesson in a lecture hall: large type, and the keys of a presenter's remote.

use leptos::prelude::*;
use shell::lesson::learning;
use shell::{browser, stored_settings};
use views::common::dialog;
use views::common::widgets::{act, pressed};
use views::ring::is_within;
use web_sys::KeyboardEvent;

use super::{go_on, turn};

/// The switch for large type. From now on, arrow keys turn the steps: in the lesson panel, and with large type
/// anywhere.
#[component]
pub(super) fn HallButton() -> impl IntoView {
    let is_large = RwSignal::new(stored_settings::address_says("hall", "on"));
    browser::on_before(&browser::document(), "keydown", move |event: KeyboardEvent| {
        let applies = is_large.get_untracked() || is_within(&event, ".lesson");
        let is_modified = event.alt_key() || event.ctrl_key() || event.meta_key() || event.shift_key();
        let is_taken = dialog::is_open() || is_within(&event, "input, textarea, select, .inside, [role=tab], .gallery");
        if !applies || is_modified || is_taken || event.repeat() || learning().lesson.read_untracked().is_none() {
            return;
        }
        match (event.key().as_str(), is_large.get_untracked()) {
            ("ArrowLeft", _) | ("PageUp", true) => turn(-1),
            ("ArrowRight", _) | ("PageDown", true) => go_on(),
            _ => return,
        }
        event.prevent_default();
        event.stop_propagation();
    });
    view! {
        <button
            class="hall"
            aria-label="Large type"
            title="Large type for a lecture hall; ← and → turn the steps"
            aria-pressed=move || pressed(is_large.get())
            on:click=act(move || is_large.update(|is_large| *is_large = !*is_large))
        ></button>
    }
}
