//! Opens and closes the sheet *Rules*, and moves the focus with it.

use crate::model::Command;
use crate::model::searches::{Row, RulesCommand};
use crate::shell::browser;
use crate::shell::host::send;
use crate::state::inside::selection::SideTab;
use crate::views::asking;

/// Shows the rows of the sheet. `edits` replace what a person has typed there.
pub(crate) fn rows(edits: Option<String>) {
    asking::close_why_here();
    send(Command::OpenRules(edits));
    browser::focus("#rules");
}

/// Shows the sheet with one row unfolded.
pub(crate) fn row(row: Row) {
    asking::close_why_here();
    send(RulesCommand::Unfold(Some(row)));
    browser::focus("#rules");
}

/// Returns to the story.
pub(super) fn close() {
    send(Command::ShowTab(SideTab::Story));
    browser::focus(".top [data-do=rules]");
}
