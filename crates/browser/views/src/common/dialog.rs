//! Opens and closes dialogs by their ids in the document.

use shell::browser;
use wasm_bindgen::JsCast;
use web_sys::HtmlDialogElement;

/// The settings.
pub(crate) const SETTINGS: &str = "settings-dialog";
/// The marks and keys.
pub(crate) const KEYS: &str = "help-dialog";
/// The marks of the timeline.
pub(crate) const LEGEND: &str = "legend-dialog";
/// The list of guarantees.
pub(crate) const GUARANTEES: &str = "guarantees-dialog";
/// The question before a disk is wiped.
pub(crate) const WIPE: &str = "wipe-dialog";
/// The question before clusters are deleted.
pub(crate) const DELETE: &str = "delete-dialog";
/// The question before the page's own cluster is deleted.
pub(crate) const START_OVER: &str = "start-over-dialog";

/// Opens a dialog.
pub fn open(id: &str) {
    if let Some(dialog) = dialog(id).filter(|dialog| !dialog.open()) {
        let _ = dialog.show_modal();
    }
}

/// Closes a dialog.
pub fn close(id: &str) {
    if let Some(dialog) = dialog(id) {
        dialog.close();
    }
}

/// Reports whether a dialog is open.
pub fn is_open() -> bool {
    browser::document().query_selector("dialog[open]").ok().flatten().is_some()
}

fn dialog(id: &str) -> Option<HtmlDialogElement> {
    browser::document().get_element_by_id(id)?.dyn_into().ok()
}
