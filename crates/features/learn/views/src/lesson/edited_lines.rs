//! The edits of a lesson beside Raft's own lines, and the button that takes them to the sheet *Rules*.

use leptos::prelude::*;
use model::Command;
use page_protocol::LessonView;
use raft_core::Edit;
use shell::host::send;
use views::common::widgets::{Item, act, item};

use super::{awaits_goal, is_asking};

/// Returns each edited line of the step.
pub(super) fn lines(view: &LessonView) -> impl Iterator<Item = Item> {
    view.edits.all().iter().map(|edit: &Edit| {
        let edited = trace::edits::text(edit);
        let own = edit.line().body();
        item(edited.clone(), move || {
            view! {
                <p class="edited-line">
                    <code data-own-text="">{edited}</code>
                    <span class="how">"In Raft:"" "<code data-own-text="">{own}</code></span>
                </p>
            }
        })
    })
}

/// Returns the button at the end of a lesson with edits. Earlier, the sheet could give the answer away.
pub(super) fn offer(view: &LessonView) -> Option<Item> {
    let is_at_end = view.bookmark.step + 1 == view.about.steps && !is_asking(view) && !awaits_goal(view);
    let text = view.edits.all().iter().map(trace::edits::text).collect::<Vec<_>>().join("; ");
    (is_at_end && !text.is_empty()).then(|| {
        item(format!("0 {text}"), move || {
            let open = act(move || send(Command::OpenRules(Some(text.clone()))));
            view! {
                <p>
                    <button data-do="lesson-change" on:click=open>
                        "Change it yourself"
                    </button>
                </p>
            }
        })
    })
}
