//! The timeline of a run: rows for clients and nodes on an axis of virtual time, and arrows for the messages between them.
//!
//! An [`EventIndex`] sorts the events by time. A [`Scene`] selects what is shown, and how. [`paint`] draws it on a
//! [`Surface`]: a canvas in a browser, an [`Svg`] in a file, a list of shapes in a test.
//!
//! Events are in lists by time, so counts are differences of positions. Events outside of the view cost nothing, and a
//! view of a million events costs one search for each column of the picture.
//!
//! *Architecture Invariant:* no clock and no browser. The timeline draws what nodes, clients and the simulator
//! reported, and decides nothing about Raft.

#![deny(clippy::disallowed_methods, clippy::disallowed_types, clippy::disallowed_macros)]

mod axis;
mod causes;
mod event_index;
mod layout;
mod likelihood;
mod paint;
mod run_tree;
mod scene;
mod subject;
mod surface;
mod svg;
mod viewport;

pub use axis::Axis;
pub use causes::{Cone, life, quorum};
pub use event_index::{
    CallOutcome, ChangeStep, ClientOperation, EventIndex, Fault, Flight, FlightEnd, Leaderless, Mark, MarkKind, Span,
};
pub use layout::{LEFT, Layout, OVERVIEW, RIGHT};
pub use likelihood::{Estimate, LIKELIHOOD_ROW, Likelihood};
pub use page_protocol::{AxisMode, Kinds};
pub use paint::{RunLine, paint, paint_runs};
pub use run_tree::{ROWS_MAX, RunTree};
pub use scene::{Hit, Jump, Look, Scene};
pub use subject::Subject;
pub use surface::{Line, Palette, Pen, Surface};
pub use svg::Svg;
pub use trace::seconds;
pub use viewport::{SPAN_US_MAX, SPAN_US_MIN, Tick, Viewport};
