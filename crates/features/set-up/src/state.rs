//! The logs that a person sets up: their text, and the recorder's answers. Only the text counts: a click writes it
//! again.

pub mod edit;

use model::Command;
use model::feature::{Context, Feature, Message};
use page_protocol::{GivenLogs, LogsReport};

use self::edit::LogEdit;
use crate::messages::JudgeLogs;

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

impl From<LogsCommand> for Command {
    fn from(command: LogsCommand) -> Command {
        Command::Feature(Message::new(command))
    }
}

/// What the views do in the browser.
#[derive(Clone, Debug)]
pub enum LogsEffect {
    /// Stores the text for the next visit.
    Store {
        /// The present text.
        text: String,
        /// The texts that *Undo* brings back, oldest first.
        earlier: Vec<String>,
    },
    /// Removes the link from the address if it has these logs.
    RemoveLinkTo(String),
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

impl Feature for LogsSetup {
    fn update(&mut self, message: &Message, page: &mut Context<'_>) {
        let Some(command) = message.get::<LogsCommand>() else { return };
        match command.clone() {
            LogsCommand::Begin { .. } if self.report.is_some() => {}
            LogsCommand::Begin { text, earlier } => {
                self.earlier = earlier;
                self.set_text(text, page);
            }
            LogsCommand::Type(text) => self.set_text(text, page),
            LogsCommand::Replace(text) => self.replace_text(text, page),
            LogsCommand::OpenLinked(text) if text == self.text => {}
            LogsCommand::OpenLinked(text) => {
                self.earlier.push(self.text.clone());
                self.show_text(text, page);
            }
            LogsCommand::Edit(edit) => {
                if let Some(given) = self.given.as_ref().and_then(|given| edit.applied_to(given)) {
                    let text = self.given.insert(given).to_string();
                    self.replace_text(text, page);
                }
            }
            LogsCommand::Undo => {
                if let Some(text) = self.earlier.pop() {
                    self.set_text(text, page);
                }
            }
        }
    }
}

impl LogsSetup {
    fn replace_text(&mut self, text: String, page: &mut Context<'_>) {
        if self.text != text {
            self.earlier.push(self.text.clone());
            self.set_text(text, page);
        }
    }

    fn set_text(&mut self, text: String, page: &mut Context<'_>) {
        if text.len() <= STORED_BYTES_MAX {
            let mut earlier = self.earlier.clone();
            earlier.retain(|text| text.len() <= STORED_BYTES_MAX);
            page.effect(LogsEffect::Store { text: text.clone(), earlier });
        }
        self.show_text(text, page);
    }

    fn show_text(&mut self, text: String, page: &mut Context<'_>) {
        // The address must not keep logs that the person has changed.
        let before = std::mem::replace(&mut self.text, text.clone());
        page.effect(LogsEffect::RemoveLinkTo(before));
        page.show_changes();
        page.ask(&JudgeLogs(text.clone()), move |setup: &mut LogsSetup, report, page| {
            if setup.text == text {
                setup.show_report(report);
                page.show_changes();
            }
        });
    }

    fn show_report(&mut self, report: Result<LogsReport, String>) {
        match report {
            Ok(report) => {
                self.refusal.clear();
                self.given = Some(report.given.clone());
                self.report = Some(report);
            }
            Err(reason) => self.refusal = reason,
        }
    }
}
