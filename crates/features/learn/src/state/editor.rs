//! The lesson that a teacher is writing. It is stored at each change, so a reload keeps it, and all tabs have the same
//! draft.

use model::Command;
use model::feature::{Context, Event, Feature, Message};
use model::state::folds::Unfolded;
use model::state::inside::selection::{Selection, SideTab};
use page_protocol::{Anchor, Draft, DraftStep, Findings, TeachReport, TeachRequest};
use raft_core::Instant;

use super::step_form::{self, StepForm};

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
    /// Sends a request to the recorder, and hides why the last one was refused.
    Ask(TeachRequest),
    /// Takes the draft that the browser has stored. Another tab may have changed it.
    ReadStored(Option<String>),
    /// Notes that the browser has refused the draft, and still has this text.
    NotStored(Option<String>),
}

impl From<EditorCommand> for Command {
    fn from(command: EditorCommand) -> Command {
        Command::Feature(Message::new(command))
    }
}

/// What the views do in the browser.
#[derive(Clone, Debug)]
pub enum EditorEffect {
    /// Stores the draft, or answers with [`EditorCommand::NotStored`].
    StoreDraft(String),
    /// Stores for a reload whether this tab shows the editor.
    StoreOpen(bool),
    /// Moves the focus.
    Focus(EditorPart),
}

/// A part of the lesson editor that can have the focus.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EditorPart {
    /// The whole panel.
    Whole,
    /// The first field of a step.
    StepTitle,
    /// The button *Add a step*.
    AddButton,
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

impl Feature for Editor {
    fn update(&mut self, message: &Message, page: &mut Context<'_>) {
        match (message.get::<EditorCommand>(), message.get::<Event>()) {
            // Each change of the browser's storage sends this, and the fields must keep what is being typed.
            (Some(EditorCommand::ReadStored(stored)), _) if *stored == self.stored => return,
            (Some(command), _) => self.carry_out(command.clone(), page),
            (_, Some(Event::Teach(report))) => self.handle_report(report.clone(), page),
            _ => return,
        }
        page.show_changes();
    }
}

impl Editor {
    fn carry_out(&mut self, command: EditorCommand, page: &mut Context<'_>) {
        match command {
            EditorCommand::Resume => self.set_open(true, page),
            // Closing the lesson would take away the run that the teacher is looking at.
            EditorCommand::Open if page.shows_lesson_of_gallery() && page.shown_past().is_some() => self.add_step(page),
            EditorCommand::Open => {
                page.send(Command::CloseLesson);
                page.send(Command::CloseGallery);
                self.set_open(true, page);
                page.effect(EditorEffect::Focus(EditorPart::Whole));
            }
            EditorCommand::Close => self.set_open(false, page),
            EditorCommand::SetTitle(title) => {
                self.draft.title = title;
                self.store_draft(page);
            }
            EditorCommand::AddStep => self.add_step(page),
            EditorCommand::ShowStep(position) => self.show_step(self.draft.clone(), position, None, page),
            EditorCommand::EditStep(position) => {
                let form = self.draft.steps.get(position).map(|step| StepForm {
                    position: Some(position),
                    step: step.clone(),
                    ..StepForm::default()
                });
                self.show_step(self.draft.clone(), position, form, page);
            }
            EditorCommand::DeleteStep(position) => {
                let mut draft = self.draft.clone();
                if position < draft.steps.len() {
                    draft.steps.remove(position);
                    self.ask(TeachRequest::Check(draft), page);
                }
            }
            EditorCommand::FillForm(step) => self.change_step(|own| *own = *step, page),
            EditorCommand::LightEntry => self.light_entry(page),
            EditorCommand::ShowForm => {
                let form = self.form.clone().unwrap_or_default();
                let draft = self.draft.clone();
                let position = form.position.unwrap_or(draft.steps.len());
                self.show_step(form.placed_in(draft), position, None, page);
            }
            EditorCommand::SaveForm => match self.form.as_ref() {
                None => {}
                Some(form) => match form.added_to(self.draft.clone()) {
                    Ok(draft) => self.ask(TeachRequest::Check(draft), page),
                    Err(why) => why.clone_into(&mut self.refusal),
                },
            },
            EditorCommand::CloseForm => self.close_form(page),
            EditorCommand::DeleteDraft => self.replace_draft(Draft::default(), page),
            EditorCommand::Undo => self.undo(page),
            EditorCommand::Ask(request) => self.ask(request, page),
            EditorCommand::ReadStored(stored) => self.read_stored_draft(stored),
            EditorCommand::NotStored(stored) => self.draft_was_not_stored(stored),
        }
    }

    /// Sends a request that a person has made, and hides why the last one was refused.
    fn ask(&mut self, request: TeachRequest, page: &mut Context<'_>) {
        self.refusal.clear();
        page.send(Command::Teach(request));
    }

    fn handle_report(&mut self, report: TeachReport, page: &mut Context<'_>) {
        match report {
            TeachReport::Findings(findings) => self.open_form(findings, page),
            TeachReport::Packed(anchor, run, start) => self.store_run_of_step(anchor, (run, start), page),
            TeachReport::Checked(draft) => {
                let title = self.draft.title.clone();
                self.replace_draft(Draft { title, ..draft }, page);
            }
            TeachReport::Refused(why) => self.refusal = why,
            TeachReport::Link(..) | TeachReport::Read(..) => {}
        }
    }

    /// Takes the stored draft if another tab, or an earlier visit, has changed it.
    fn read_stored_draft(&mut self, stored: Option<String>) {
        let restored = stored.as_deref().and_then(step_form::restored);
        self.stored = stored;
        let Some((draft, form)) = restored else { return };
        if draft.steps != self.draft.steps {
            // These drafts lack the other tab's steps.
            self.earlier.clear();
        }
        self.draft = draft;
        self.form = form;
        self.other_changes += 1;
    }

    /// Notes that the browser has refused the draft, and still has this text.
    fn draft_was_not_stored(&mut self, stored: Option<String>) {
        self.stored = stored;
        if self.refusal.is_empty() {
            self.refusal += "This browser does not store the draft. Save it as a file before you leave.";
        }
    }

    fn set_open(&mut self, is_open: bool, page: &mut Context<'_>) {
        self.is_open = is_open;
        page.effect(EditorEffect::StoreOpen(is_open));
        // A teacher writes a lesson with all panels at hand.
        if is_open {
            page.send(Command::SetUnfolded(Unfolded::ALL));
        }
    }

    fn add_step(&mut self, page: &mut Context<'_>) {
        page.send(Command::CloseGallery);
        self.set_open(true, page);
        page.send(Command::ShowTab(SideTab::Story));
        let form = self.form.clone().unwrap_or_default();
        let steps = self.draft.steps.iter().enumerate();
        let others = steps.filter(|(position, _)| Some(*position) != form.position);
        self.ask(TeachRequest::Inspect(others.map(|(_, step)| step.anchor).collect()), page);
        self.awaited = Some(form);
    }

    fn show_step(&mut self, draft: Draft, position: usize, awaited: Option<StepForm>, page: &mut Context<'_>) {
        self.awaited = awaited;
        self.ask(TeachRequest::Show(draft, position as u32), page);
    }

    fn light_entry(&mut self, page: &mut Context<'_>) {
        let has_entry = (self.form.as_ref()).is_some_and(|form| form.step.lights.entry.is_some());
        if has_entry {
            self.change_step(|step| step.lights.entry = None, page);
        } else if let Selection::Entry(id, index) = *page.selected() {
            self.change_step(|step| step.lights.entry = Some((id, index)), page);
        } else {
            "Click an entry in the logs first.".clone_into(&mut self.refusal);
        }
    }

    fn change_step(&mut self, change: impl FnOnce(&mut DraftStep), page: &mut Context<'_>) {
        if let Some(form) = &mut self.form {
            change(&mut form.step);
        }
        self.store_draft(page);
    }

    /// Opens the awaited form, if there is one. If the draft's run lacks its instant, asks for a run that has it.
    fn open_form(&mut self, findings: Findings, page: &mut Context<'_>) {
        let Some(mut form) = self.awaited.take() else {
            return;
        };
        let anchor = findings.anchor;
        form.move_to(findings);
        if self.draft.steps.iter().all(|step| step.anchor != anchor) {
            page.send(Command::Teach(TeachRequest::Pack(form.placed_in(self.draft.clone()), anchor)));
        }
        self.form = Some(form);
        self.store_draft(page);
        page.effect(EditorEffect::Focus(EditorPart::StepTitle));
    }

    /// Stores the run of the unfinished step, unless the step has left this anchor meanwhile.
    fn store_run_of_step(&mut self, anchor: Anchor, run: (String, Instant), page: &mut Context<'_>) {
        if let Some(form) = self.form.as_mut().filter(|form| form.step.anchor == anchor) {
            form.run = Some(run);
        }
        // The teacher may be reading why the step was refused.
        let refusal = std::mem::take(&mut self.refusal);
        self.store_draft(page);
        self.refusal = refusal;
    }

    fn close_form(&mut self, page: &mut Context<'_>) {
        self.form = None;
        self.store_draft(page);
        page.effect(EditorEffect::Focus(EditorPart::AddButton));
    }

    /// Replaces the draft in a way that can be undone.
    fn replace_draft(&mut self, draft: Draft, page: &mut Context<'_>) {
        if self.earlier.len() == UNDONE_MAX {
            self.earlier.remove(0);
        }
        self.earlier.push(std::mem::replace(&mut self.draft, draft));
        self.close_form(page);
    }

    fn undo(&mut self, page: &mut Context<'_>) {
        let Some(earlier) = self.earlier.pop() else {
            return;
        };
        let title = std::mem::replace(&mut self.draft, earlier).title;
        if !title.is_empty() {
            self.draft.title = title;
        }
        self.store_draft(page);
    }

    /// Stores the draft and the unfinished step. Call this after each change.
    fn store_draft(&mut self, page: &mut Context<'_>) {
        let text = step_form::stored(&self.draft, self.form.as_ref());
        self.stored = Some(text.clone());
        self.refusal.clear();
        page.effect(EditorEffect::StoreDraft(text));
    }
}
