//! The lesson editor. It stands where the lesson panel does, so the teacher can move the playhead meanwhile.

mod form;

use leptos::prelude::*;
use page_protocol::{Draft, DraftStep, LinkUse, TeachRequest};

use super::gallery;
use crate::model::Command;
use crate::shell::browser;
use crate::shell::host::send;
use crate::shell::learn::learning::learning;
use crate::shell::learn::own_lessons;
use crate::shell::learn::teaching::editor;
use crate::state::learn::step_form::StepForm;
use crate::views::common::widgets::{self, Flag, Item, act, clock, item, list, pressed};

/// The editor, while it is open and no lesson is.
#[component]
pub(crate) fn LessonEditor() -> impl IntoView {
    // A quick person can open it before its code has arrived.
    if editor().is_open.get_untracked() {
        browser::focus(".editor");
    }
    list(Box::new(|| {
        let is_shown = editor().is_open.get() && learning().lesson.read().is_none() && !learning().is_opening.get();
        Vec::from_iter(is_shown.then(|| item(String::new(), panel)))
    }))
}

fn panel() -> impl IntoView {
    let is_folded = RwSignal::new(false);
    let close = act(|| {
        editor().set_open(false);
        gallery::focus_button();
    });
    let content = list(Box::new(|| {
        vec![
            match editor().form.with(|form| form.as_ref().map(|form| form.step.anchor)) {
                Some((at, hash)) => item(format!("{} {hash} {}", at.0, editor().other_changes.get()), form::form),
                None => item(String::new(), overview),
            },
        ]
    }));
    view! {
        <section class="panel lesson editor" aria-label="Write a lesson" tabindex="-1">
            <div class="lesson-head">
                <b>"Write a lesson"</b>
                <button class="fold" aria-label="Show the text of the lesson" aria-expanded=move || pressed(!is_folded.get())
                    on:click=act(move || is_folded.update(|it| *it = !*it))></button>
                <button aria-label="Close the editor" title="Your draft is kept" on:click=close>"×"</button>
            </div>
            {content}
            <p class="editor-refusal" role="alert">{|| editor().refusal.get()}</p>
        </section>
    }
}

fn overview() -> impl IntoView {
    let titled = widgets::on(|event: web_sys::Event| {
        editor().draft.write().title = event_target_value(&event);
        editor().store();
    });
    let steps = list(Box::new(|| {
        editor()
            .draft
            .with(|draft| draft.steps.iter().enumerate().map(row).collect())
    }));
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
        editor().replace(Draft::default());
    });
    view! {
        <div class="lesson-body">
            <label><span>"Title of the lesson"</span>
                <input type="text" name="lesson-title" maxlength="120" prop:value=|| editor().draft.read().title.clone() on:input=titled />
            </label>
            <ol class="draft-steps">{steps}</ol>
            <p class="how">"Show an instant on the timeline, then add a step there. To continue the story, act on a node at that instant: a branch keeps the link short."</p>
            <p class="lesson-tools">
                {draft_button("draft-file", "Save file", TeachRequest::Save)}
                {draft_button("draft-link", "Copy link", |draft| TeachRequest::Link(draft, LinkUse::Address))}
                {draft_button("draft-embed", "Copy embed code", |draft| TeachRequest::Link(draft, LinkUse::Frame))}
                <button data-do="draft-new" disabled=has_no_step() on:click=ask>"New lesson"</button>
            </p>
            <div class="draft-question" role="group" aria-labelledby="draft-question" hidden=move || !is_asking.get()>
                <p id="draft-question">"The browser keeps only one draft. Delete this one? To keep the lesson, save it as a file first."</p>
                <button data-do="draft-keep" on:click=keep>"Cancel"</button>
                <button data-do="draft-delete" class="danger" on:click=delete>"Delete the draft"</button>
            </div>
        </div>
        <div class="lesson-foot">
            <button data-do="draft-undo" disabled=|| editor().earlier.read().is_empty() on:click=act(|| editor().undo())>"Undo"</button>
            {draft_button("draft-preview", "Preview", preview)}
            <button data-do="add-step" class="on" on:click=act(own_lessons::add_step)>"Add a step"</button>
        </div>
    }
}

fn has_no_step() -> Flag {
    Box::new(|| editor().draft.read().steps.is_empty())
}

fn draft_button(name: &'static str, label: &'static str, request: fn(Draft) -> TeachRequest) -> AnyView {
    let click = act(move || own_lessons::teach(request(editor().draft.get_untracked())));
    view! { <button data-do=name disabled=has_no_step() on:click=click>{label}</button> }.into_any()
}

fn row((position, step): (usize, &DraftStep)) -> Item {
    let (at, title, number) = (clock(step.anchor.0), step.title.clone(), position + 1);
    let show = move |edits: bool| {
        let draft = editor().draft.get_untracked();
        let step = draft.steps.get(position).filter(|_| edits).cloned();
        editor().awaited.set(step.map(|step| StepForm {
            position: Some(position),
            step,
            ..StepForm::default()
        }));
        own_lessons::teach(TeachRequest::Show(draft, position as u32));
    };
    let delete = move || {
        let mut draft = editor().draft.get_untracked();
        if position < draft.steps.len() {
            draft.steps.remove(position);
            own_lessons::teach(TeachRequest::Check(draft));
        }
    };
    item(format!("{position} {at} {title}"), move || {
        view! {
            <li>
                <button title="Show this instant" on:click=act(move || show(false))>
                    <span class="num">{at}</span><span data-own-text="">{title}</span>
                </button>
                <button data-do="step-edit" aria-label=format!("Edit step {number}") on:click=act(move || show(true))>"Edit"</button>
                <button data-do="step-delete" aria-label=format!("Delete step {number}") on:click=act(delete)>"×"</button>
            </li>
        }
    })
}
