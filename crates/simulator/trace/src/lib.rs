//! The record of a run: its events, the tape of node inputs, and exports for other programs.
//!
//! - [`RunEvent`] is one event of a run. [`export`] writes events in formats that other programs read.
//! - [`tape`] stores the inputs of all nodes and rebuilds any instant from them.
//! - [`UserAction`] is an action of a person, as data.
//!
//! *Architecture Invariant:* this crate decides nothing about a run. It only reports what nodes, clients and the simulator said.

mod act;
mod changes;
mod client;
mod cuts;
pub mod edits;
mod event;
pub mod export;
mod faults;
mod in_progress;
mod membership;
pub mod message_words;
pub mod rules;
pub mod tape;
mod time;
mod violation;
pub mod words;

pub use act::{Alteration, SimulatedFault, UserAction};
pub use changes::{NodeChange, NodeWatch};
pub use client::ClientEvent;
pub use cuts::{cut_from, side_of};
pub use event::{CallNumber, NodeState, RunEvent, RunEventKind};
pub use faults::Faults;
pub use guarantee::Guarantee;
pub use in_progress::{InProgress, OpenCall};
pub use membership::{Membership, NonVoter};
pub use time::{seconds, timer_ms};
pub use violation::ReportedViolation;
