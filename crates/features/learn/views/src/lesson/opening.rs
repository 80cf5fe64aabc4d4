//! The sign that a lesson is on its way. It stands where the lesson will.

use leptos::prelude::*;
use model::Command;
use shell::host::send;
use shell::lesson::learning;
use views::common::widgets::{act, item, list};

/// Returns the sign, which exists only while a lesson is awaited and no other one is open.
pub(super) fn sign() -> AnyView {
    list(Box::new(|| {
        let is_shown = learning().is_opening.get() && learning().lesson.read().is_none();
        is_shown.then(|| item(String::new(), panel)).into_iter().collect()
    }))
}

fn panel() -> impl IntoView {
    view! {
        <section class="panel lesson lesson-opening" aria-label="Lesson" aria-busy="true">
            <p role="status">"Opening the lesson…"</p>
            <progress aria-hidden="true"></progress>
            <button on:click=act(|| send(Command::CloseLesson))>"Cancel"</button>
        </section>
    }
}
