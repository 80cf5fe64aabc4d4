//! The lesson editor. It stands where the lesson panel does, so the teacher can move the playhead meanwhile.

mod form;

use learn::state::editor::{Editor, EditorCommand};
use leptos::prelude::*;
use model::Command;
use page_protocol::{Draft, DraftStep, LinkUse, TeachRequest};
use shell::browser;
use shell::features::with_loaded;
use shell::host::send;
use shell::lesson::learning;
use views::common::widgets::{self, Flag, Item, act, clock, item, list, pressed};

use super::gallery;
use crate::own_lessons;

/// Returns a part of the editor's state. A view that calls this follows it.
fn with_editor<T>(look: impl FnOnce(&Editor) -> T) -> T {
    with_loaded(look)
}

/// The editor, while it is open and no lesson is.
#[component]
pub(crate) fn LessonEditor() -> impl IntoView {
    // A quick person can open it before its code has arrived.
    if untrack(|| with_editor(|editor| editor.is_open)) {
        browser::focus(".editor");
    }
    list(Box::new(|| {
        let is_shown =
            with_editor(|editor| editor.is_open) && learning().lesson.read().is_none() && !learning().is_opening.get();
        is_shown.then(|| item(String::new(), panel)).into_iter().collect()
    }))
}

fn panel() -> impl IntoView {
    let is_folded = RwSignal::new(false);
    let close = act(|| {
        send(EditorCommand::Close);
        gallery::focus_button();
    });
    let content = list(Box::new(|| {
        vec![match with_editor(|editor| Some((editor.form.as_ref()?.step.anchor, editor.other_changes))) {
            Some(((at, hash), changes)) => item(format!("{} {hash} {changes}", at.0), form::form),
            None => item(String::new(), overview),
        }]
    }));
    view! {
        <section class="panel lesson editor" aria-label="Write a lesson" tabindex="-1">
            <div class="lesson-head">
                <b>"Write a lesson"</b>
                <button
                    class="fold"
                    aria-label="Show the text of the lesson"
                    aria-expanded=move || pressed(!is_folded.get())
                    on:click=act(move || is_folded.update(|is_folded| *is_folded = !*is_folded))
                ></button>
                <button aria-label="Close the editor" title="Your draft is kept" on:click=close>
                    "×"
                </button>
            </div>
            {content}
            <p class="editor-refusal" role="alert">
                {|| with_editor(|editor| editor.refusal.clone())}
            </p>
        </section>
    }
}

fn overview() -> impl IntoView {
    let titled = widgets::on(|event: web_sys::Event| send(EditorCommand::SetTitle(event_target_value(&event))));
    let steps = list(Box::new(|| with_editor(|editor| editor.draft.steps.iter().enumerate().map(row).collect())));
    let preview = |draft| {
        send(Command::SendMotionPreference);
        TeachRequest::Preview(draft)
    };
    let is_asking = RwSignal::new(false);
    let ask = act(move || {
        is_asking.set(true);
        browser::focus("[data-do=draft-keep]");
    });
    let keep = act(move || {
        is_asking.set(false);
        browser::focus("[data-do=draft-new]");
    });
    let delete = act(move || {
        is_asking.set(false);
        send(EditorCommand::DeleteDraft);
    });
    view! {
        <div class="lesson-body">
            <label>
                <span>"Title of the lesson"</span>
                <input
                    type="text"
                    name="lesson-title"
                    maxlength="120"
                    prop:value=|| with_editor(|editor| editor.draft.title.clone())
                    on:input=titled
                />
            </label>
            <ol class="draft-steps">{steps}</ol>
            <p class="how">
                "Show an instant on the timeline, then add a step there. To continue the story, act on a node at that instant: a branch keeps the link short."
            </p>
            <p class="lesson-tools">
                {draft_button("draft-file", "Save file", TeachRequest::Save)}
                {draft_button("draft-link", "Copy link", |draft| TeachRequest::Link(draft, LinkUse::Address))}
                {draft_button("draft-page", "Save as a page", |draft| TeachRequest::Link(draft, LinkUse::Page))}
                {draft_button("draft-embed", "Copy embed code", |draft| TeachRequest::Link(draft, LinkUse::Frame))}
                <button data-do="draft-new" disabled=has_no_step() on:click=ask>
                    "New lesson"
                </button>
            </p>
            <div class="draft-question" role="group" aria-labelledby="draft-question" hidden=move || !is_asking.get()>
                <p id="draft-question">
                    "The browser keeps only one draft. Delete this one? To keep the lesson, save it as a file first."
                </p>
                <button data-do="draft-keep" on:click=keep>
                    "Cancel"
                </button>
                <button data-do="draft-delete" class="danger" on:click=delete>
                    "Delete the draft"
                </button>
            </div>
        </div>
        <div class="lesson-foot">
            <button
                data-do="draft-undo"
                disabled=|| with_editor(|editor| editor.earlier.is_empty())
                on:click=act(|| send(EditorCommand::Undo))
            >
                "Undo"
            </button>
            {draft_button("draft-preview", "Preview", preview)}
            <button data-do="add-step" class="on" on:click=act(own_lessons::add_step)>
                "Add a step"
            </button>
        </div>
    }
}

fn has_no_step() -> Flag {
    Box::new(|| with_editor(|editor| editor.draft.steps.is_empty()))
}

fn draft_button(name: &'static str, label: &'static str, request: fn(Draft) -> TeachRequest) -> AnyView {
    let click = act(move || {
        let draft = untrack(|| with_editor(|editor| editor.draft.clone()));
        own_lessons::teach(request(draft));
    });
    view! {
        <button data-do=name disabled=has_no_step() on:click=click>
            {label}
        </button>
    }
    .into_any()
}

fn row((position, step): (usize, &DraftStep)) -> Item {
    let at = clock(step.anchor.0);
    let title = step.title.clone();
    let number = position + 1;
    item(format!("{position} {at} {title}"), move || {
        view! {
            <li>
                <button title="Show this instant" on:click=act(move || send(EditorCommand::ShowStep(position)))>
                    <span class="num">{at}</span>
                    <span data-own-text="">{title}</span>
                </button>
                <button
                    data-do="step-edit"
                    aria-label=format!("Edit step {number}")
                    on:click=act(move || send(EditorCommand::EditStep(position)))
                >
                    "Edit"
                </button>
                <button
                    data-do="step-delete"
                    aria-label=format!("Delete step {number}")
                    on:click=act(move || send(EditorCommand::DeleteStep(position)))
                >
                    "×"
                </button>
            </li>
        }
    })
}
