//! The queues: typed commands, their results and their response times.

pub mod commands;
pub mod latencies;
pub mod no_queues;
pub mod results;
