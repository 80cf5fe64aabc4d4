//! The lesson that a teacher is writing. It is stored at each change, so a reload keeps it, and all tabs have the same draft.

use page_protocol::{Anchor, Draft, DraftStep, Findings, TeachReport, TeachRequest};
use raft_core::Instant;

use super::Model;
use super::effect::{EditorPart, LaterEffect};
use crate::state::folds::Unfolded;
use crate::state::inside::selection::{Selection, SideTab};
use crate::state::learn::step_form::{self, StepForm};

/// How many changes can be undone.
const UNDONE_MAX: usize = 30;

/// What a teacher can do.
#[derive(Clone, Debug)]
pub enum EditorCommand {
    /// Shows the editor as it was before a reload.
    Resume,
    /// Shows the editor in place of the gallery and the open lesson.
    Open,
    /// Hides it. The draft stays.
    Close,
    /// Sets the title of the lesson.
    SetTitle(String),
    /// Begins a step at the shown instant, or moves the unfinished one there.
    AddStep,
    /// Shows the instant of the step at a position.
    ShowStep(usize),
    /// Likewise, and opens its form.
    EditStep(usize),
    /// Deletes the step at a position.
    DeleteStep(usize),
    /// Takes what the teacher has entered in the form.
    FillForm(Box<DraftStep>),
    /// Lets the step of the form light the selected entry, or no entry if it has one.
    LightEntry,
    /// Shows the instant of the form.
    ShowForm,
    /// Adds its step to the draft, if it is complete.
    SaveForm,
    /// Closes it without that.
    CloseForm,
    /// Begins an empty draft.
    DeleteDraft,
    /// Takes the last change of the steps back. A title that was typed since then stays.
    Undo,
}

/// The state of the lesson editor.
#[derive(Default)]
pub struct Editor {
    /// Whether this tab shows it.
    pub is_open: bool,
    /// The lesson.
    pub draft: Draft,
    /// The unfinished step.
    pub form: Option<StepForm>,
    /// The draft before each change.
    pub earlier: Vec<Draft>,
    /// Increases when another tab has changed the draft or the unfinished step.
    pub other_changes: u32,
    /// Why the last request was refused.
    pub refusal: String,
    /// The form that opens when the recorder has said what is true at its instant.
    awaited: Option<StepForm>,
    /// The stored text when this tab last read or wrote it.
    stored: Option<String>,
}

impl Model {
    /// Returns the state of the lesson editor.
    pub fn editor(&self) -> &Editor {
        &self.editor
    }

    /// Returns it for a change.
    fn change_editor(&mut self) -> &mut Editor {
        self.output.changes.editor = true;
        &mut self.editor
    }

    pub(super) fn command_editor(&mut self, command: EditorCommand) {
        match command {
            EditorCommand::Resume => self.set_editor_open(true),
            // Closing the lesson would take away the run that the teacher is looking at.
            EditorCommand::Open if self.name_in_gallery().is_some() && self.shows_past() => self.add_step(),
            EditorCommand::Open => {
                self.close_lesson();
                self.close_gallery();
                self.set_editor_open(true);
                self.later_effect(LaterEffect::FocusEditor(EditorPart::Whole));
            }
            EditorCommand::Close => self.set_editor_open(false),
            EditorCommand::SetTitle(title) => {
                self.editor.draft.title = title;
                self.store_draft();
            }
            EditorCommand::AddStep => self.add_step(),
            EditorCommand::ShowStep(position) => self.show_step(self.editor.draft.clone(), position, None),
            EditorCommand::EditStep(position) => {
                let form = self.editor.draft.steps.get(position).map(|step| StepForm {
                    position: Some(position),
                    step: step.clone(),
                    ..StepForm::default()
                });
                self.show_step(self.editor.draft.clone(), position, form);
            }
            EditorCommand::DeleteStep(position) => {
                let mut draft = self.editor.draft.clone();
                if position < draft.steps.len() {
                    draft.steps.remove(position);
                    self.ask_for_teacher(TeachRequest::Check(draft));
                }
            }
            EditorCommand::FillForm(step) => self.change_step(|own| *own = *step),
            EditorCommand::LightEntry => self.light_entry(),
            EditorCommand::ShowForm => {
                let (form, draft) = (self.editor.form.clone().unwrap_or_default(), self.editor.draft.clone());
                let position = form.position.unwrap_or(draft.steps.len());
                self.show_step(form.placed_in(draft), position, None);
            }
            EditorCommand::SaveForm => match self.editor.form.as_ref() {
                None => {}
                Some(form) => match form.added_to(self.editor.draft.clone()) {
                    Ok(draft) => self.ask_for_teacher(TeachRequest::Check(draft)),
                    Err(why) => why.clone_into(&mut self.change_editor().refusal),
                },
            },
            EditorCommand::CloseForm => self.close_form(),
            EditorCommand::DeleteDraft => self.replace_draft(Draft::default()),
            EditorCommand::Undo => self.undo_in_editor(),
        }
    }

    /// Sends a request that a person has made, and hides why the last one was refused.
    pub(super) fn ask_for_teacher(&mut self, request: TeachRequest) {
        self.change_editor().refusal.clear();
        self.teach(request);
    }

    pub(super) fn handle_teach_report(&mut self, report: TeachReport) {
        match report {
            TeachReport::Findings(findings) => self.open_form(findings),
            TeachReport::Packed(anchor, run, start) => self.store_run_of_step(anchor, (run, start)),
            TeachReport::Checked(draft) => {
                let title = self.editor.draft.title.clone();
                self.replace_draft(Draft { title, ..draft });
            }
            TeachReport::Refused(why) => self.change_editor().refusal = why,
            TeachReport::Link(base64, purpose) => self.later_effect(LaterEffect::CopyLinkToLesson(base64, purpose)),
            TeachReport::Read(file, base64) => {
                self.add_own_lesson(file.name.clone(), base64);
                self.later_effect(LaterEffect::OpenAtBookmark(file));
            }
        }
    }

    /// Takes the stored draft if another tab, or an earlier visit, has changed it.
    pub(super) fn read_stored_draft(&mut self, stored: Option<String>) {
        if self.editor.stored == stored {
            return;
        }
        let restored = stored.as_deref().and_then(step_form::restored);
        self.editor.stored = stored;
        let Some((draft, form)) = restored else { return };
        let editor = self.change_editor();
        if draft.steps != editor.draft.steps {
            // These drafts lack the other tab's steps.
            editor.earlier.clear();
        }
        (editor.draft, editor.form) = (draft, form);
        editor.other_changes += 1;
    }

    /// Notes that the browser has refused the draft, and still has this text.
    pub(super) fn draft_was_not_stored(&mut self, stored: Option<String>) {
        let editor = self.change_editor();
        editor.stored = stored;
        if editor.refusal.is_empty() {
            editor.refusal += "This browser does not store the draft. Save it as a file before you leave.";
        }
    }

    fn set_editor_open(&mut self, is_open: bool) {
        self.change_editor().is_open = is_open;
        self.later_effect(LaterEffect::StoreEditorOpen(is_open));
        // A teacher writes a lesson with all panels at hand.
        if is_open {
            self.set_unfolded(Unfolded::ALL);
        }
    }

    fn add_step(&mut self) {
        self.close_gallery();
        self.set_editor_open(true);
        self.layout.side_tab = SideTab::Story;
        let form = self.editor.form.clone().unwrap_or_default();
        let steps = self.editor.draft.steps.iter().enumerate();
        let others = steps.filter(|(position, _)| Some(*position) != form.position);
        self.ask_for_teacher(TeachRequest::Inspect(others.map(|(_, step)| step.anchor).collect()));
        self.editor.awaited = Some(form);
    }

    fn show_step(&mut self, draft: Draft, position: usize, awaited: Option<StepForm>) {
        self.editor.awaited = awaited;
        self.ask_for_teacher(TeachRequest::Show(draft, position as u32));
    }

    fn light_entry(&mut self) {
        let has_entry = (self.editor.form.as_ref()).is_some_and(|form| form.step.lights.entry.is_some());
        if has_entry {
            self.change_step(|step| step.lights.entry = None);
        } else if let Selection::Entry(id, index) = self.layout.selected {
            self.change_step(|step| step.lights.entry = Some((id, index)));
        } else {
            "Click an entry in the logs first.".clone_into(&mut self.change_editor().refusal);
        }
    }

    fn change_step(&mut self, change: impl FnOnce(&mut DraftStep)) {
        if let Some(form) = &mut self.editor.form {
            change(&mut form.step);
        }
        self.store_draft();
    }

    /// Opens the awaited form, if there is one. If the draft's run lacks its instant, asks for a run that has it.
    fn open_form(&mut self, findings: Findings) {
        let Some(mut form) = self.editor.awaited.take() else {
            return;
        };
        let anchor = findings.anchor;
        form.move_to(findings);
        if self.editor.draft.steps.iter().all(|step| step.anchor != anchor) {
            self.teach(TeachRequest::Pack(form.placed_in(self.editor.draft.clone()), anchor));
        }
        self.editor.form = Some(form);
        self.store_draft();
        self.later_effect(LaterEffect::FocusEditor(EditorPart::StepTitle));
    }

    /// Stores the run of the unfinished step, unless the step has left this anchor meanwhile.
    fn store_run_of_step(&mut self, anchor: Anchor, run: (String, Instant)) {
        if let Some(form) = self.editor.form.as_mut().filter(|form| form.step.anchor == anchor) {
            form.run = Some(run);
        }
        // The teacher may be reading why the step was refused.
        let refusal = std::mem::take(&mut self.editor.refusal);
        self.store_draft();
        self.editor.refusal = refusal;
    }

    fn close_form(&mut self) {
        self.editor.form = None;
        self.store_draft();
        self.later_effect(LaterEffect::FocusEditor(EditorPart::AddButton));
    }

    /// Replaces the draft in a way that can be undone.
    fn replace_draft(&mut self, draft: Draft) {
        let editor = &mut self.editor;
        if editor.earlier.len() == UNDONE_MAX {
            editor.earlier.remove(0);
        }
        editor.earlier.push(std::mem::replace(&mut editor.draft, draft));
        self.close_form();
    }

    fn undo_in_editor(&mut self) {
        let Some(earlier) = self.editor.earlier.pop() else {
            return;
        };
        let title = std::mem::replace(&mut self.editor.draft, earlier).title;
        if !title.is_empty() {
            self.editor.draft.title = title;
        }
        self.store_draft();
    }

    /// Stores the draft and the unfinished step. Call this after each change.
    fn store_draft(&mut self) {
        let editor = self.change_editor();
        let text = step_form::stored(&editor.draft, editor.form.as_ref());
        editor.stored = Some(text.clone());
        editor.refusal.clear();
        self.later_effect(LaterEffect::StoreDraft(text));
    }
}
