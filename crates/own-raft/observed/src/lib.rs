//! A run that is known only from what its nodes reported, such as the logs of five etcd servers.
//!
//! Nothing can run these nodes again, and their reports have gaps. So each field of an [`Event`] may be missing, and each guarantee has
//! three possible [verdicts](Verdict).
//!
//! 1. A reader adds events to a [`Builder`], which sorts them into a [`Run`].
//! 2. [`judge`] returns a verdict on each guarantee, and [`reigns`] tells who led when. An [`Answer`] sums both up.
//! 3. A [`Cursor`] returns the nodes at any instant.
//!
//! [`published`] is the file format that other programs write.
//!
//! *Architecture Invariant:* a guarantee is called broken only if no correct Raft could have written these lines.

mod answer;
mod builder;
mod check;
mod clock;
mod complaint;
mod ending;
mod event;
mod history;
mod line;
pub mod published;
mod reigns;
mod run;
mod state;
mod verdict;

pub use answer::{Answer, failures, violation};
pub use builder::{Builder, EVENTS_MAX, NODES_MAX, TooLarge};
pub use check::{judge, stall, wrong_step};
pub use clock::{Clock, duration};
pub use complaint::{Complaint, Level};
pub use ending::Statement;
pub use event::{
    Append, Cause, Entry, Event, Kind, Message, MessageKind, Node, Objection, Position, Role, Text, Trouble, Vote,
};
pub use history::{Call, Moment, Operation, Outcome};
pub use line::Line;
pub use reigns::{Leaderless, NamedLeader, Reign, Warnings, named_leaders, reigns};
pub use run::{Evidence, NodeName, Run};
pub use state::{Cursor, NodeState};
pub use verdict::{Finding, Guarantee, Judgement, Observable, Stall, Verdict, WrongStep};
