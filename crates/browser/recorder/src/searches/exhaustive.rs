//! Uses the search of all states for the page: for the verdict on a change of Raft, and for goals that cannot follow an instant.
//!
//! Each job runs in a Worker of its own, on one thread, and never pauses: the page terminates the Worker to cancel it.

mod change;
mod futures;
mod limits;
mod without_rule;
#[cfg(target_arch = "wasm32")]
pub(crate) mod worker;

pub use change::judge_change;
pub use futures::{STATES_MAX, possibility};
pub use without_rule::verdict_without;
