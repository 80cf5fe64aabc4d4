//! Connects the lesson editor to the recorder, and opens and shares lessons that are not in the gallery.

use leptos::prelude::*;
use page_protocol::{Draft, LinkUse, TeachReport, TeachRequest, ToRecorder};
use translation::link::Target;

use crate::control::app::sharing::copy_and_tell;
use crate::control::app::{App, copy_link, link_to};
use crate::control::browser::{self, clipboard};
use crate::control::learn::learning::{self, learning};
use crate::control::learn::teaching::editor;
use crate::state::inside::selection::SideTab;

/// The height of a frame with a lesson, in pixels.
const FRAME_PX: u32 = 720;

impl App {
    /// Sends a request of the editor to the recorder, or says why there is none.
    pub(crate) fn teach(&self, request: TeachRequest) {
        editor().refusal.set(String::new());
        if matches!(request, TeachRequest::Link(..)) {
            clipboard::reserve();
        }
        match self.may_ask_recorder() {
            Ok(()) => self.send_to_recorder(&ToRecorder::Teach(request)),
            Err(why) => self.notify(format!("Lessons need the recorder: {why}")),
        }
    }

    /// Shows the editor in place of the gallery and the open lesson.
    pub(crate) fn write_lesson(&self) {
        if learning::open_name().is_some() && self.shows_past() {
            // Closing the lesson would take away the run that the teacher is looking at.
            return self.add_step();
        }
        self.close_lesson();
        learning().shows_gallery.set(false);
        editor().set_open(true);
        browser::focus(".editor");
    }

    /// Begins a step at the shown instant, or moves the unfinished one there.
    pub(crate) fn add_step(&self) {
        let editor = editor();
        learning().shows_gallery.set(false);
        editor.set_open(true);
        self.signals.side_tab.set(SideTab::Story);
        let form = editor.form.get_untracked().unwrap_or_default();
        let steps = editor.draft.get_untracked().steps.into_iter().enumerate();
        let others = steps.filter(|(position, _)| Some(*position) != form.position);
        self.teach(TeachRequest::Inspect(others.map(|(_, step)| step.anchor).collect()));
        editor.awaited.set(Some(form));
    }

    /// Opens the lesson in this tab's address, if there is one.
    pub(crate) fn open_lesson_link(&self) {
        if let Some(base64) = learning::linked_in_address() {
            learning().is_opening.set(self.may_ask_recorder().is_ok());
            self.teach(TeachRequest::ReadLink(base64));
        }
    }

    pub(in crate::control::app) fn handle_teach_report(&self, report: TeachReport) {
        let editor = editor();
        match report {
            TeachReport::Findings(findings) => {
                let anchor = findings.anchor;
                if let Some(draft) = editor.open_form(findings) {
                    self.send_to_recorder(&ToRecorder::Teach(TeachRequest::Pack(draft, anchor)));
                }
            }
            TeachReport::Packed(anchor, run, start) => editor.store_run(anchor, (run, start)),
            TeachReport::Checked(draft) => editor.replace(Draft {
                title: editor.draft.get_untracked().title,
                ..draft
            }),
            TeachReport::Refused(why) => editor.refusal.set(why),
            TeachReport::Link(base64, purpose) => self.copy_lesson_link(base64, purpose),
            TeachReport::Read(file, base64) => {
                learning::add_own(file.name.clone(), base64);
                self.open_lesson(file);
            }
        }
    }

    /// Copies the link with these Base64 characters, or has the person copy it. A lesson that is too long has no Base64 characters.
    pub(crate) fn copy_lesson_link(&self, base64: Option<String>, purpose: LinkUse) {
        let Some(base64) = base64 else {
            clipboard::release();
            return self.notify("This lesson is too long for a link. Send it as a file.".to_owned());
        };
        if purpose == LinkUse::Frame {
            let link = link_to(Target::LessonFrame(&base64));
            copy_and_tell(link.frame_code(FRAME_PX), "The embed code is on the clipboard.", link);
        } else {
            copy_link(link_to(Target::Lesson(&base64)));
        }
    }
}
