//! Keeps the lesson that a teacher is writing, also across reloads.

use leptos::prelude::*;
use trace::protocol::{Draft, Findings};

use super::browser;
use super::site_storage::Store;
use crate::state::step_form::{self, StepForm};

/// The keys of the stored draft, and of whether this tab shows the editor.
const DRAFT: &str = "draft";
const IS_OPEN: &str = "editor";
/// How many changes can be undone.
const UNDONE_MAX: usize = 30;

/// What the lesson editor depends on.
#[derive(Clone, Default)]
pub(crate) struct Editor {
    pub(crate) is_open: ArcRwSignal<bool>,
    pub(crate) draft: ArcRwSignal<Draft>,
    pub(crate) form: ArcRwSignal<Option<StepForm>>,
    /// The form that opens when the recorder has said what is true at its instant.
    pub(crate) awaited: ArcRwSignal<Option<StepForm>>,
    /// The draft before each change.
    pub(crate) earlier: ArcRwSignal<Vec<Draft>>,
    /// Why the last request was refused.
    pub(crate) refusal: ArcRwSignal<String>,
}

thread_local! {
    static EDITOR: Editor = Editor::default();
}

pub(crate) fn editor() -> Editor {
    EDITOR.with(Editor::clone)
}

impl Editor {
    /// Opens the editor if it was open before a reload.
    pub(crate) fn resume(&self) {
        self.set_open(Store::Session.get(IS_OPEN).is_some());
    }

    pub(crate) fn set_open(&self, is_open: bool) {
        if !is_open {
            Store::Session.remove(IS_OPEN);
        } else if !self.is_open.get_untracked() {
            Store::Session.set(IS_OPEN, "yes");
            // Another tab may have changed the draft.
            if let Some((draft, form)) = Store::Local.get(DRAFT).and_then(|text| step_form::restored(&text)) {
                self.draft.set(draft);
                self.form.set(form);
            }
        }
        self.is_open.set(is_open);
    }

    /// Stores the draft and the unfinished step. Call this after each change.
    pub(crate) fn store(&self) {
        let text = step_form::stored(&self.draft.read_untracked(), self.form.read_untracked().as_ref());
        Store::Local.set(DRAFT, &text);
        let mut refusal = String::new();
        if Store::Local.get(DRAFT) != Some(text) {
            // An older draft must not replace this one when the editor opens again.
            Store::Local.remove(DRAFT);
            refusal += "This browser does not store the draft. Save it as a file before you leave.";
        }
        self.refusal.set(refusal);
    }

    /// Opens the awaited form, if there is one.
    pub(crate) fn open_form(&self, findings: Findings) {
        let Some(mut form) = self.awaited.write().take() else {
            return;
        };
        form.move_to(findings);
        self.form.set(Some(form));
        self.store();
        browser::focus("[name=step-title]");
    }

    pub(crate) fn close_form(&self) {
        self.form.set(None);
        self.store();
        browser::focus(".editor [data-do=add-step]");
    }

    /// Replaces the draft in a way that can be undone.
    pub(crate) fn replace(&self, draft: Draft) {
        self.earlier.update(|earlier| {
            if earlier.len() == UNDONE_MAX {
                earlier.remove(0);
            }
            earlier.push(self.draft.get_untracked());
        });
        self.draft.set(draft);
        self.close_form();
    }

    /// Takes the last change of the steps back. A title that was typed since then stays.
    pub(crate) fn undo(&self) {
        let Some(mut draft) = self.earlier.write().pop() else {
            return;
        };
        let title = self.draft.get_untracked().title;
        if !title.is_empty() {
            draft.title = title;
        }
        self.draft.set(draft);
        self.store();
    }
}
