//! Keeps the lesson that a teacher is writing, also across reloads. All tabs show and change the same draft.

use std::cell::RefCell;

use leptos::prelude::*;
use page_protocol::{Anchor, Draft, Findings};
use raft_core::Instant;

use crate::shell::browser;
use crate::shell::browser::site_storage::Store;
use crate::state::learn::step_form::{self, StepForm};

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
    /// Increases when another tab has changed the draft or the unfinished step.
    pub(crate) other_changes: ArcRwSignal<u32>,
    /// Why the last request was refused.
    pub(crate) refusal: ArcRwSignal<String>,
}

thread_local! {
    static EDITOR: Editor = Editor::default();
    /// The stored text when this tab last read or wrote it.
    static KNOWN: RefCell<Option<String>> = const { RefCell::new(None) };
}

pub(crate) fn editor() -> Editor {
    EDITOR.with(Editor::clone)
}

impl Editor {
    /// Opens the editor if it was open before a reload, and starts to follow other tabs.
    pub(crate) fn resume(&self) {
        browser::on(&browser::window(), "storage", || editor().catch_up());
        self.set_open(Store::Session.get(IS_OPEN).is_some());
    }

    pub(crate) fn set_open(&self, is_open: bool) {
        if !is_open {
            Store::Session.remove(IS_OPEN);
        } else if !self.is_open.get_untracked() {
            Store::Session.set(IS_OPEN, "yes");
            self.catch_up();
        }
        self.is_open.set(is_open);
    }

    /// Loads the stored draft if another tab, or an earlier visit, has changed it.
    fn catch_up(&self) {
        let stored = Store::Local.get(DRAFT);
        if KNOWN.replace(stored.clone()) == stored {
            return;
        }
        let Some((draft, form)) = stored.and_then(|text| step_form::restored(&text)) else {
            return;
        };
        if draft.steps != self.draft.read_untracked().steps {
            // These drafts lack the other tab's steps.
            self.earlier.set(Vec::new());
        }
        self.draft.set(draft);
        self.form.set(form);
        *self.other_changes.write() += 1;
    }

    /// Stores the draft and the unfinished step. Call this after each change.
    pub(crate) fn store(&self) {
        let text = step_form::stored(&self.draft.read_untracked(), self.form.read_untracked().as_ref());
        Store::Local.set(DRAFT, &text);
        let mut refusal = String::new();
        KNOWN.set(Store::Local.get(DRAFT));
        if KNOWN.with_borrow(|known| *known != Some(text)) {
            refusal += "This browser does not store the draft. Save it as a file before you leave.";
        }
        self.refusal.set(refusal);
    }

    /// Opens the awaited form, if there is one. Returns the draft with its step if the draft's run lacks this instant.
    pub(crate) fn open_form(&self, findings: Findings) -> Option<Draft> {
        let mut form = self.awaited.write().take()?;
        form.move_to(findings);
        let draft = self.draft.get_untracked();
        let is_new = draft.steps.iter().all(|step| step.anchor != form.step.anchor);
        let unpacked = is_new.then(|| form.placed_in(draft));
        self.form.set(Some(form));
        self.store();
        browser::focus("[name=step-title]");
        unpacked
    }

    /// Stores the run of the unfinished step, unless the step has left this anchor meanwhile.
    pub(crate) fn store_run(&self, anchor: Anchor, run: (String, Instant)) {
        if let Some(form) = self.form.write().as_mut().filter(|form| form.step.anchor == anchor) {
            form.run = Some(run);
        }
        // The teacher may be reading why the step was refused.
        let refusal = self.refusal.get_untracked();
        self.store();
        if !refusal.is_empty() {
            self.refusal.set(refusal);
        }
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
