//! The recorder: stores runs, checks the live run, rebuilds past instants, runs branches and draws the timeline.
//!
//! [`Recorder`] works without a browser: it receives node inputs and the page's messages, and returns messages for the page.
//! Native tests drive it directly. On the page, the crate `recorder-worker` drives it. `ftq cluster` uses [`ServerRun`] instead.
//!
//! A recorder has three kinds of parts, each with its own state. A part imports only from those above it:
//!
//! | part | folder | state |
//! |---|---|---|
//! | [`Recording`] | `recording` | the runs, the shown instant, the timeline, rollbacks |
//! | [`RunFiles`] | `files` | files and links that are being opened or created; the runs for the next visit |
//! | each [`Feature`] | a crate in `crates/features` | its own |
//!
//! A replay needs only the first two. The page fetches the code of the features when a message needs it.
//!
//! [`AnyRun`] is a run of our own nodes, or one that the logs of another Raft show.

mod any_run;
pub mod claims;
mod feature;
mod file_requests;
pub mod files;
mod recorder;
pub mod recording;
pub mod run;
pub mod run_file;
mod server_run;
pub mod task;

pub use any_run::{AnyRun, NodeSummary};
pub use feature::Feature;
pub use file_requests::with_file_requests;
pub use files::{Boot, Boots, FilePart, OPENED_BYTES_MAX, RaftEvents, ReplayedRun, RunFiles, open_recording};
pub use recorder::Recorder;
pub use recording::lineage::RunPart;
pub use recording::rollback::carry_over;
pub use recording::{FileCommand, KEPT_BYTES_MAX, Recording};
pub use run::scenario_cuts::ScenarioCuts;
pub use run_file::episode_link::{episode_body_of, episode_link_with};
pub use run_file::{FILE_BYTES_MAX, RUN_BYTES_MAX, RunFileError, body_of, with_head};
pub use server_run::ServerRun;

/// The name of this build: a hash of its sources, or `unknown` in a native program.
pub const BUILD: &str = match option_env!("FTQUEUE_BUILD") {
    Some(build) => build,
    None => UNKNOWN_BUILD,
};

/// The build that native programs name in the runs that they save: only the page is built with a name.
const UNKNOWN_BUILD: &str = "unknown";
