//! The logs that a person sets up: their text, the recorder's answers, and their link.

use js_sys::Uint8Array;
use leptos::prelude::*;
use node::codec;
use page_protocol::{LogCell, LogsReport, LogsRun, Question};
use translation::link::{Link, Target};
use wasm_bindgen_futures::JsFuture;
use web_sys::UrlSearchParams;

use super::browser;
use super::browser::site_storage::Store;
use crate::shell::replies::ask_recorder;
use crate::shell::sharing::link_to;
use crate::state::given_logs::LogEdit;

/// The name of the text in the browser's storage, and after the `#` of a link.
const KEY: &str = "logs";
/// The longest text that is stored, in bytes. A paste by mistake must not fill the storage.
const STORED_BYTES_MAX: usize = 20_000;

/// The state of the dialog. Only the text counts: a click writes it again.
#[derive(Clone, Copy, Default)]
pub(crate) struct GivenLogsEditor {
    pub(crate) text: RwSignal<String>,
    /// The answers for the last text that had logs.
    pub(crate) report: RwSignal<Option<LogsReport>>,
    /// Why the present text has no answers; empty if it has.
    pub(crate) refusal: RwSignal<String>,
    /// What has become of the last request for a run or a link.
    pub(crate) outcome: RwSignal<String>,
    pub(crate) chosen: RwSignal<Option<LogCell>>,
    /// The texts that clicks have replaced, oldest first.
    pub(crate) earlier: RwSignal<Vec<String>>,
}

impl GivenLogsEditor {
    /// Takes the text of the last visit, or else `usual`, unless there are answers already.
    pub(crate) fn begin(self, usual: &str) {
        if self.report.with_untracked(Option::is_none) {
            self.set_text(Store::Local.get(KEY).unwrap_or_else(|| usual.to_owned()));
        }
    }

    /// Takes a text, and asks the recorder about it.
    pub(crate) fn set_text(self, text: String) {
        if text.len() <= STORED_BYTES_MAX {
            Store::Local.set(KEY, &text);
        }
        // The address must not keep logs that the person has changed.
        if linked_in_address().is_some_and(|linked| linked == self.text.get_untracked()) {
            browser::remove_hash();
        }
        self.text.set(text.clone());
        self.outcome.set(String::new());
        let answer = JsFuture::from(ask_recorder(Question::Logs(text.clone())));
        browser::spawn(async move {
            let answer = answer.await.map_err(|why| browser::error_text(&why));
            if self.text.with_untracked(|latest| *latest == text) {
                let report =
                    answer.and_then(|it| codec::decode(&Uint8Array::new(&it).to_vec()).map_err(|why| why.to_string()));
                self.refusal.set(
                    report
                        .map(|report| self.report.set(Some(report)))
                        .err()
                        .unwrap_or_default(),
                );
            }
        });
    }

    /// Replaces the text, so that [`GivenLogsEditor::undo`] brings it back.
    pub(crate) fn replace(self, text: String) {
        let before = self.text.get_untracked();
        if before != text {
            self.earlier.update(|earlier| earlier.push(before));
            self.set_text(text);
        }
    }

    pub(crate) fn undo(self) {
        if let Some(text) = self.earlier.try_update(Vec::pop).flatten() {
            self.set_text(text);
        }
    }

    pub(crate) fn edit(self, edit: LogEdit) {
        // A second click can come before the recorder's answer. It must continue from this one.
        let text = self.report.try_update_untracked(|report| {
            let given = &mut report.as_mut()?.given;
            *given = edit.applied_to(given)?;
            Some(given.to_string())
        });
        if let Some(text) = text.flatten() {
            self.replace(text);
        }
    }

    /// Has the recorder show a run, and calls `then` if it does.
    pub(crate) fn run(self, wanted: LogsRun, then: impl FnOnce() + 'static) {
        let answer = ask_recorder(Question::RunLogs(self.text.get_untracked(), wanted));
        browser::spawn(async move {
            match JsFuture::from(answer).await {
                Ok(_) => then(),
                Err(why) => self.outcome.set(browser::error_text(&why)),
            }
        });
    }

    /// Returns the link to these logs.
    pub(crate) fn link(self) -> Option<Link> {
        let text = self.report.with(|report| Some(report.as_ref()?.given.to_string()))?;
        Some(link_to(Target::TypedLogs(&text)))
    }
}

/// Returns the logs in this tab's address, without the punctuation that a chat model may have added.
pub(crate) fn linked_in_address() -> Option<String> {
    let hash = browser::window().location().hash().ok()?;
    let text = UrlSearchParams::new_with_str(hash.strip_prefix('#')?).ok()?.get(KEY)?;
    Some(
        text.trim_end_matches(['.', '!', '?', '>'])
            .replace(';', "\n")
            .replace(':', ": "),
    )
}
