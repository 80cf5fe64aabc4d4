//! Stores the draft of the lesson editor, and shares lessons that are not in the gallery.

use learn::state::editor::{EditorCommand, EditorEffect, EditorPart};
use model::feature::Message;
use page_protocol::{LinkUse, TeachRequest};
use shell::browser::site_storage::Store;
use shell::browser::{self, clipboard};
use shell::host::{self, send};
use shell::saved_page;
use shell::sharing::{copy_and_tell, copy_link, link_to};
use translation::link::Target;

/// The keys of the stored draft, and of whether this tab shows the editor.
const DRAFT: &str = "draft";
const IS_OPEN: &str = "editor";
/// The height of a frame with a lesson, in pixels.
const FRAME_PX: u32 = 720;

/// Opens the editor if it was open before a reload, and starts to follow other tabs.
pub(crate) fn resume_editor() {
    browser::on(&browser::window(), "storage", read_draft);
    if Store::Session.get(IS_OPEN).is_some() {
        open_editor(EditorCommand::Resume);
    }
}

/// Shows the editor in place of the gallery and the open lesson.
pub(crate) fn write_lesson() {
    open_editor(EditorCommand::Open);
}

/// Begins a step at the shown instant, or moves the unfinished one there.
pub fn add_step() {
    open_editor(EditorCommand::AddStep);
}

fn open_editor(command: EditorCommand) {
    read_draft();
    send(command);
}

fn read_draft() {
    send(EditorCommand::ReadStored(Store::Local.get(DRAFT)));
}

/// Carries out an [`EditorEffect`].
pub(crate) fn carry_out(effect: &Message) {
    match effect.get() {
        Some(EditorEffect::StoreDraft(text)) => store_draft(text),
        Some(EditorEffect::StoreOpen(is_open)) => store_editor_open(*is_open),
        Some(EditorEffect::Focus(part)) => focus_editor(*part),
        None => {}
    }
}

fn store_draft(text: &str) {
    Store::Local.set(DRAFT, text);
    let stored = Store::Local.get(DRAFT);
    if stored.as_deref() != Some(text) {
        send(EditorCommand::NotStored(stored));
    }
}

fn store_editor_open(is_open: bool) {
    if is_open {
        Store::Session.set(IS_OPEN, "yes");
    } else {
        Store::Session.remove(IS_OPEN);
    }
}

fn focus_editor(part: EditorPart) {
    browser::focus(match part {
        EditorPart::Whole => ".editor",
        EditorPart::StepTitle => "[name=step-title]",
        EditorPart::AddButton => ".editor [data-do=add-step]",
    });
}

/// Sends a request to the recorder. For a link, it reserves the clipboard, which needs the person's click.
pub(crate) fn teach(request: TeachRequest) {
    if matches!(request, TeachRequest::Link(_, LinkUse::Address | LinkUse::Frame)) {
        clipboard::reserve();
    }
    send(EditorCommand::Ask(request));
}

/// Copies the link with these Base64 characters, or has the person copy it. A lesson that is too long has no Base64
/// characters.
pub(crate) fn copy_lesson_link(base64: Option<String>, purpose: LinkUse) {
    let Some(base64) = base64 else {
        clipboard::release();
        let why = match purpose {
            LinkUse::Address | LinkUse::Frame => "This lesson is too long for a link. Send it as a file.",
            LinkUse::Page => "This lesson is too long for a page. Send it as a file.",
        };
        return host::notify(why.to_owned());
    };
    let link = link_to(Target::Lesson(&base64));
    match purpose {
        LinkUse::Address => copy_link(link),
        LinkUse::Frame => {
            let link = link_to(Target::LessonFrame(&base64));
            copy_and_tell(link.frame_code(FRAME_PX), "The embed code is on the clipboard.", link);
        }
        LinkUse::Page => browser::spawn(async move { host::notify(saved_page::save(link.ending()).await) }),
    }
}
