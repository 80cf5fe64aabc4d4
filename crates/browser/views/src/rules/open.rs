//! Opens and closes the sheet *Rules*, and moves the focus with it.

use model::Command;
use model::state::inside::selection::SideTab;
use model::state::rules::Row;
use shell::browser;
use shell::host::send;

use crate::cards;

/// Shows the rows of the sheet. `edits` replace what a person has typed there.
pub fn rows(edits: Option<String>) {
    cards::uncover_here();
    send(Command::OpenRules(edits));
    browser::focus("#rules");
}

/// Shows the sheet with one row unfolded.
pub fn row(row: Row) {
    cards::uncover_here();
    send(Command::OpenRule(row));
    browser::focus("#rules");
}

/// Returns to the story.
pub fn close() {
    send(Command::ShowTab(SideTab::Story));
    browser::focus(".top [data-do=rules]");
}
