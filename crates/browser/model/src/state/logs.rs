//! The logs: what an entry is, and why it is committed.

pub mod commit;
pub mod entry;
#[cfg(test)]
mod member_tests;
