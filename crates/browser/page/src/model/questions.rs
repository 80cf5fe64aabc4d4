//! Connects the parts that are fetched last, with the views for questions: *Why?*, the searches, *Rules* and *Set up logs*.
//!
//! As with [`super::later`], the other parts reach them only through pointers.

use super::Model;
use super::given_logs::LogsCommand;
use super::searches::{RulesCommand, SearchCommand};
use super::why::WhyCommand;

/// A command that needs these parts. It does nothing before [`Model::load_question_parts`].
#[derive(Clone, Debug)]
pub enum QuestionCommand {
    /// For *Why?*.
    Why(WhyCommand),
    /// For the searches.
    Search(SearchCommand),
    /// For the sheet *Rules*.
    Rules(RulesCommand),
    /// For *Set up logs*.
    Logs(LogsCommand),
}

/// The entries to these parts.
#[derive(Clone, Copy)]
pub(super) struct QuestionParts {
    pub(super) carry_out: fn(&mut Model, QuestionCommand),
    pub(super) receive_report: fn(&mut Model, u32, usize, Option<Vec<u8>>),
    /// Follows what the page shows.
    pub(super) follow: fn(&mut Model),
}

impl Model {
    /// Adds *Why?*, the searches, *Rules* and *Set up logs*. Call this after [`Model::load_later_parts`].
    pub fn load_question_parts(&mut self) {
        self.questions = Some(QuestionParts {
            carry_out: Model::carry_out_question,
            receive_report: Model::receive_search_report,
            follow: |model| {
                model.follow_why();
                model.follow_outcomes();
                model.follow_rules();
            },
        });
        self.follow_questions();
    }

    pub(super) fn follow_questions(&mut self) {
        if let Some(parts) = self.questions {
            (parts.follow)(self);
        }
    }

    fn carry_out_question(&mut self, command: QuestionCommand) {
        match command {
            QuestionCommand::Why(command) => self.command_why(command),
            QuestionCommand::Search(command) => self.command_search(command),
            QuestionCommand::Rules(command) => self.command_rules(command),
            QuestionCommand::Logs(command) => self.command_logs(command),
        }
    }
}
