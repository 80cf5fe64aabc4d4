//! [`Searches`]: repeats the shown run with other rules or other seeds, and finds the verdict on a change of Raft.

mod decision;
mod missing_rule;
mod schedule;
pub(crate) mod verdict;
pub(crate) mod what_if;

pub use decision::OtherSeeds;
#[cfg(target_arch = "wasm32")]
pub(crate) use decision::worker::run_with_other_seed;

/// The repetitions of a run: to find the rule that matters, and the instant at which its end was decided.
///
/// It reads the shown run of a [`Recording`](crate::Recording), and adds its results there. Call [`Searches::search_missing_rule`] until
/// it returns `false`.
#[derive(Default)]
pub(crate) struct Searches {
    missing_rule: Option<missing_rule::Search>,
    decision: Option<decision::Decision>,
}

impl Searches {
    /// Ends all unfinished work. A rollback makes it wrong, because it gives the runs other numbers.
    pub(crate) fn abandon(&mut self) {
        self.missing_rule = None;
    }
}
