//! Finds the verdict on a change of Raft for the page.
//!
//! The search runs in a Worker of its own, on one thread, and never pauses: the page terminates the Worker to cancel
//! it.

mod change;
mod without_rule;

pub use change::judge_change;
pub use without_rule::verdict_without;
