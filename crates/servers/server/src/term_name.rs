//! Names terms for people.

use raft_core::Term;

/// Returns `term 3`. After a restore or a recovery, the number of a term has up to 16 digits, so the name counts from there.
pub fn term_name(term: Term) -> String {
    match term.epoch() {
        0 => term.to_string(),
        epoch => format!(
            "term {} after the restore or recovery",
            term.0 - Term::first_of_epoch(epoch).0
        ),
    }
}
