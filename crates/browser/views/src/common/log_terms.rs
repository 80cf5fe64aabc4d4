//! The switch that shows log entries as the paper draws them: as narrow boxes with their terms.

use std::cell::Cell;

use leptos::prelude::*;
use shell::frames;

use super::widgets::{act, pressed, text};

thread_local! {
    static ARE_SHOWN: Cell<bool> = const { Cell::new(false) };
}

/// The switch in the head of the logs.
#[component]
pub(crate) fn TermsButton() -> impl IntoView {
    view! {
        <button
            data-do="terms"
            aria-pressed=text(|_| pressed(are_shown()))
            title="Show the term of each entry, as the paper does"
            on:click=act(|| show(!are_shown()))
        >
            "Terms"
        </button>
    }
}

/// Reports whether entries show their terms, and not their commands.
pub(crate) fn are_shown() -> bool {
    ARE_SHOWN.get()
}

/// Lets the logs show the term of each entry, or not.
pub fn show(terms: bool) {
    ARE_SHOWN.set(terms);
    frames::touch();
}
