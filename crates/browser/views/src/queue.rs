//! The queues, and all ways to submit operations.

mod all_queues;
pub(crate) mod console;
pub(crate) mod latencies;
pub(crate) mod load;
pub mod queue_box;
mod run_calls;
