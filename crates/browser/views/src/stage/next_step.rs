//! The one thing to try next.

use leptos::prelude::*;
use model::Command;
use raft_core::Standing;
use shell::host::{model, send};
use shell::signals::signals;
use story::Suggestion;
use web_sys::MouseEvent;

use crate::common::screen::Source;
use crate::common::widgets::{self, flag, text};
use crate::later::{self, Place, Task};
use crate::queue::queue_box::push_label;
use crate::ring::members;
use crate::settings::delete_dialogs;

/// The one guide: a question, and the filled button that answers it. The tour, a dare and a verdict take turns here.
#[component]
pub(crate) fn NextStep() -> impl IntoView {
    let next = Memo::new(move |_| {
        let model = model();
        signals().changes.track();
        model.stage_suggestion()
    });
    let said = move |say: fn(&Suggestion) -> String| {
        text(move |_| next.with(|next| next.as_ref().map(say).unwrap_or_default()))
    };
    let label = Source::Page.text(move |screen| match next.get() {
        Some(Suggestion::Push) => push_label(screen),
        other => other.as_ref().map(Suggestion::label).unwrap_or_default(),
    });
    // The second half of a double click would carry out the next suggestion.
    let accept = widgets::on(move |event: MouseEvent| {
        if let Some(next) = next.get_untracked().filter(|_| event.detail() < 2) {
            carry_out(next);
        }
    });
    view! {
        <div class="guide" role="group" aria-label="Next step" tabindex="-1">
            {later::slot(Place::Guide)}
            {later::slot(Place::LessonGuide)}
            <div class="next-step of-tour" hidden=flag(move |model| next.read().is_none() || model.shows_lesson())>
                // On the first screen, the sentence is the question.
                <p hidden=flag(|model| model.is_untouched())>{said(Suggestion::question)}</p>
                <button
                    class="next"
                    data-do="suggestion"
                    aria-description=said(Suggestion::question)
                    data-next="[data-do=slow-pause]"
                    hidden=flag(move |_| next.read().is_none())
                    on:click=accept
                >
                    {label}
                </button>
            </div>
        </div>
    }
}

/// Does what a suggestion says. Some of them first need a dialog, or move the focus.
pub(crate) fn carry_out(suggestion: Suggestion) {
    match suggestion {
        Suggestion::AddNode | Suggestion::AddAnother(_) => members::add(Standing::Voter),
        Suggestion::RemoveLeader(id) => members::change(id, Standing::Outside),
        Suggestion::Wipe(id) => delete_dialogs::ask_to_wipe(id),
        Suggestion::Learn => later::start(Task::OpenGallery),
        other => send(Command::Follow(other)),
    }
}
