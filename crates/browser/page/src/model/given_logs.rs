//! The logs that a person sets up: their text, and the recorder's answers. Only the text counts: a click writes it again.

use page_protocol::{GivenLogs, LogsReport, Question};

use super::Model;
use super::effect::LaterEffect;
use crate::state::given_logs::LogEdit;

/// The longest text that is stored, in bytes. A paste by mistake must not fill the storage.
const STORED_BYTES_MAX: usize = 20_000;

/// What a person can do in *Set up logs*.
#[derive(Clone, Debug)]
pub enum LogsCommand {
    /// Takes the text of the last visit or the usual one, unless there are answers already.
    Begin {
        /// That text.
        text: String,
        /// The texts that [`LogsCommand::Undo`] could bring back before a reload.
        earlier: Vec<String>,
    },
    /// Takes a typed text.
    Type(String),
    /// Replaces the text, so that [`LogsCommand::Undo`] brings it back.
    Replace(String),
    /// Likewise for the logs of a link, which leave the stored text alone until the person changes them.
    OpenLinked(String),
    /// Changes the logs by a click, likewise.
    Edit(LogEdit),
    /// Brings back the text that was replaced last.
    Undo,
}

/// The state of the dialog.
#[derive(Default)]
pub struct LogsSetup {
    /// The text.
    pub text: String,
    /// The answers for the last text that had logs.
    pub report: Option<LogsReport>,
    /// Why the present text has no answers; empty if it has.
    pub refusal: String,
    /// The logs of that report, with the clicks since. A second click can come before the recorder's answer.
    pub given: Option<GivenLogs>,
    /// The texts that clicks have replaced, oldest first.
    pub earlier: Vec<String>,
}

impl Model {
    /// Returns the state of *Set up logs*.
    pub fn logs_setup(&self) -> &LogsSetup {
        &self.logs_setup
    }

    /// Returns the names that a person has typed for the first nodes of the shown run. It is empty in all other runs.
    pub fn given_names(&self) -> &[String] {
        let run = self.panel().runs.iter().find(|run| run.id == self.shown_run());
        run.map_or(&[], |run| &run.node_names)
    }

    pub(super) fn command_logs(&mut self, command: LogsCommand) {
        let setup = &mut self.logs_setup;
        match command {
            LogsCommand::Begin { .. } if setup.report.is_some() => {}
            LogsCommand::Begin { text, earlier } => {
                setup.earlier = earlier;
                self.set_logs_text(text);
            }
            LogsCommand::Type(text) => self.set_logs_text(text),
            LogsCommand::Replace(text) => self.replace_logs_text(text),
            LogsCommand::OpenLinked(text) if text == setup.text => {}
            LogsCommand::OpenLinked(text) => {
                setup.earlier.push(setup.text.clone());
                self.show_logs_text(text);
            }
            LogsCommand::Edit(edit) => {
                if let Some(given) = setup.given.as_ref().and_then(|given| edit.applied_to(given)) {
                    let text = setup.given.insert(given).to_string();
                    self.replace_logs_text(text);
                }
            }
            LogsCommand::Undo => {
                if let Some(text) = setup.earlier.pop() {
                    self.set_logs_text(text);
                }
            }
        }
    }

    fn replace_logs_text(&mut self, text: String) {
        if self.logs_setup.text != text {
            self.logs_setup.earlier.push(self.logs_setup.text.clone());
            self.set_logs_text(text);
        }
    }

    fn set_logs_text(&mut self, text: String) {
        if text.len() <= STORED_BYTES_MAX {
            let mut earlier = self.logs_setup.earlier.clone();
            earlier.retain(|text| text.len() <= STORED_BYTES_MAX);
            self.later_effect(LaterEffect::StoreLogs { text: text.clone(), earlier });
        }
        self.show_logs_text(text);
    }

    fn show_logs_text(&mut self, text: String) {
        // The address must not keep logs that the person has changed.
        let before = std::mem::replace(&mut self.logs_setup.text, text.clone());
        self.later_effect(LaterEffect::RemoveLinkToLogs(before));
        self.output.changes.given_logs = true;
        self.ask_for(Question::Logs(text.clone()), move |model, report| {
            if model.logs_setup.text == text {
                model.show_logs_report(report);
            }
        });
    }

    fn show_logs_report(&mut self, report: Result<LogsReport, String>) {
        let setup = &mut self.logs_setup;
        self.output.changes.given_logs = true;
        match report {
            Ok(report) => {
                setup.refusal.clear();
                setup.given = Some(report.given.clone());
                setup.report = Some(report);
            }
            Err(why) => setup.refusal = why,
        }
    }
}
