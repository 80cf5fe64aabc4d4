//! Connects the lesson editor to the recorder, and opens and shares lessons that are not in the gallery.

use leptos::prelude::*;
use page_protocol::{Draft, LinkUse, TeachReport, TeachRequest};
use translation::link::Target;

use crate::model::Command;
use crate::shell::browser::{self, clipboard};
use crate::shell::host::{self, model, send};
use crate::shell::learn::learning;
use crate::shell::learn::teaching::editor;
use crate::shell::sharing::{copy_and_tell, copy_link, link_to};
use crate::state::inside::selection::SideTab;

/// The height of a frame with a lesson, in pixels.
const FRAME_PX: u32 = 720;

/// Sends a request of the editor to the recorder, or says why there is none.
pub(crate) fn teach(request: TeachRequest) {
    editor().refusal.set(String::new());
    if matches!(request, TeachRequest::Link(..)) {
        clipboard::reserve();
    }
    send(Command::Teach(request));
}

/// Shows the editor in place of the gallery and the open lesson.
pub(crate) fn write_lesson() {
    if learning::open_name().is_some() && model().shows_past() {
        // Closing the lesson would take away the run that the teacher is looking at.
        return add_step();
    }
    send(Command::CloseLesson);
    send(Command::CloseGallery);
    editor().set_open(true);
    browser::focus(".editor");
}

/// Begins a step at the shown instant, or moves the unfinished one there.
pub(crate) fn add_step() {
    let editor = editor();
    send(Command::CloseGallery);
    editor.set_open(true);
    send(Command::ShowTab(SideTab::Story));
    let form = editor.form.get_untracked().unwrap_or_default();
    let steps = editor.draft.get_untracked().steps.into_iter().enumerate();
    let others = steps.filter(|(position, _)| Some(*position) != form.position);
    teach(TeachRequest::Inspect(others.map(|(_, step)| step.anchor).collect()));
    editor.awaited.set(Some(form));
}

/// Opens the lesson in this tab's address, if there is one.
pub(crate) fn open_lesson_link() {
    if let Some(base64) = learning::linked_in_address() {
        send(Command::OpenLessonLink(base64));
    }
}

/// Handles what the recorder reports to the editor.
pub(crate) fn handle_report(report: TeachReport) {
    let editor = editor();
    match report {
        TeachReport::Findings(findings) => {
            let anchor = findings.anchor;
            if let Some(draft) = editor.open_form(findings) {
                send(Command::Teach(TeachRequest::Pack(draft, anchor)));
            }
        }
        TeachReport::Packed(anchor, run, start) => editor.store_run(anchor, (run, start)),
        TeachReport::Checked(draft) => editor.replace(Draft {
            title: editor.draft.get_untracked().title,
            ..draft
        }),
        TeachReport::Refused(why) => editor.refusal.set(why),
        TeachReport::Link(base64, purpose) => copy_lesson_link(base64, purpose),
        TeachReport::Read(file, base64) => {
            learning::add_own(file.name.clone(), base64);
            let bookmark = learning::bookmark(&file.name);
            send(Command::OpenLesson(file, bookmark));
        }
    }
}

/// Copies the link with these Base64 characters, or has the person copy it. A lesson that is too long has no Base64 characters.
pub(crate) fn copy_lesson_link(base64: Option<String>, purpose: LinkUse) {
    let Some(base64) = base64 else {
        clipboard::release();
        return host::notify("This lesson is too long for a link. Send it as a file.".to_owned());
    };
    if purpose == LinkUse::Frame {
        let link = link_to(Target::LessonFrame(&base64));
        copy_and_tell(link.frame_code(FRAME_PX), "The embed code is on the clipboard.", link);
    } else {
        copy_link(link_to(Target::Lesson(&base64)));
    }
}
