//! Simulates a whole cluster in virtual time, injects faults, and checks Raft's guarantees.
//!
//! A run has these steps:
//!
//! 1. A seed draws a [`Scenario`]: [`Settings`], and every fault and client operation with its time.
//! 2. [`run()`] carries it out with the same [`node::Node`]s as the Workers and the server processes.
//! 3. After every event, the checkers in [`check`] examine the node that the event touched.
//! 4. If a guarantee was violated, [`shrink()`](shrink::shrink) removes everything from the scenario that the violation
//!    does not need.
//!
//! A scenario can be saved in a file ([`mod@file`]). A [`World`] can also continue any recorded run from one of its
//! instants; such a branch has no plan, and a person acts on it. [`checked_run`] runs the same checkers on live runs and
//! on branches. [`joins`] simulates servers that join and move, and [`operator`] the person who runs them.
//!
//! *Architecture Invariant:* the checkers share no logic with the core. They read what nodes show, send and write.
//! [`ablations`] proves that they can fail: without any one of Raft's rules, some seed violates a guarantee. A second
//! judge in `tests/all/reference_checker` shares no code with them and must agree with them.
//!
//! *Architecture Invariant:* nothing here reads a clock, opens a file, starts a thread or uses randomness other than
//! the seed. The same scenario gives the same run, bit for bit, natively and in WebAssembly.

#![deny(clippy::disallowed_methods, clippy::disallowed_types, clippy::disallowed_macros)]

pub mod ablations;
mod ack_rates;
pub mod check;
pub mod checked_run;
mod clients;
mod commit_times;
mod coverage;
mod disk;
mod event_queue;
mod fault;
mod fault_kind;
pub mod file;
mod hash;
mod healthy_set;
pub mod joins;
mod leader_time;
mod lineages;
mod moves;
pub mod operator;
mod run;
mod scenario;
mod settings;
pub mod shrink;
mod world;

pub use ack_rates::AckRates;
pub use commit_times::CommitTimes;
pub use coverage::Coverage;
pub use disk::{UnflushedTail, WriteCountFault};
pub use fault::{Fault, FaultSpec};
pub use fault_kind::{FaultKind, FaultKinds};
pub use healthy_set::HealthySet;
pub use leader_time::LeaderTime;
pub use moves::{MOVES_MAX, Move, QueueCall, SLOW_TIMING};
pub use run::{
    Progress, RunOutcome, run, run_observed, run_observed_async, run_recorded, run_recorded_async, run_up_to,
    run_with_changes, run_with_other_seed, run_with_states,
};
pub use scenario::Scenario;
pub use settings::{COMMITS_WITHIN, Histories, Priorities, RATE_MAX, SECONDS_MAX, ScenarioOptions, Settings, Wipes};
pub use world::{SentWrite, World};
