//! The story of a run: events and actions go in, episodes of typed claims come out.
//!
//! The [`journal`] has what was done to the nodes, and a [`Cluster`](cluster::Cluster) the state that they have reported. The
//! [`Teller`] turns both into a [`Story`], and into the [`Lanes`](lanes::Lanes) that the folded timeline draws.
//!
//! *Architecture Invariant:* no clock and no browser. The story tells what nodes and clients reported, and decides
//! nothing about Raft.
//!
//! Every visitor downloads this crate, so it is written for size.

#![deny(clippy::disallowed_methods, clippy::disallowed_types, clippy::disallowed_macros)]

pub mod abridged;
pub mod behind;
pub mod cards;
pub mod client_talks;
pub mod cluster;
pub mod diagnosis;
pub mod edited;
pub mod edited_episodes;
mod episodes;
pub mod flights;
pub mod harm;
pub mod journal;
pub mod lanes;
pub mod members;
pub mod message_words;
pub mod quorum;
pub mod recovery;
pub mod requests;
mod teller;
mod told_run;
pub mod viewpoint;
pub mod what_if;
pub mod write_words;

pub use diagnosis::{Lack, Shortage};
pub use episodes::*;
pub use journal::{Setting, ToldAct};
pub use teller::{NodeNews, Teller};
pub use told_run::{RunStory, ToldRun};
