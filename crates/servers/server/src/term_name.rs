//! Names terms for people.

use raft_core::Term;

/// Returns `term 3`. After a restore or a recovery, the number of a term has up to 16 digits, so the name counts from there.
pub fn term_name(term: Term) -> String {
    match term.epoch() {
        0 => term.to_string(),
        _ => format!("{} after the restore or recovery", short_term(term)),
    }
}

/// Returns a term as it counts from the last restore or recovery, for a list that names that only once.
pub fn short_term(term: Term) -> Term {
    Term(term.0 - Term::first_of_epoch(term.epoch()).0)
}
