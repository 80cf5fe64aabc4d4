//! The integration tests of this crate, in one program: each further program would be linked with all dependencies again.

mod asking;
mod calm;
mod coming;
mod deleting;
mod exports;
mod futures;
mod gaps;
mod german;
mod going_back;
mod in_progress;
mod learning;
mod long;
mod making_exports;
mod members;
#[path = "../../../sim/tests/all/node_pieces/mod.rs"]
mod node_pieces;
mod persisted_runs;

mod opening;
mod page;
mod paper;
#[path = "../../../sim/tests/all/readers/mod.rs"]
mod readers;
mod recorder;
mod recovery;
mod released;
mod retention;
mod rules;
mod run_files;
mod server_run;
mod teaching;
