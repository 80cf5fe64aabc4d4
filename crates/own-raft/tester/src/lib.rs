//! Runs a program that speaks the protocol of [Maelstrom](https://github.com/jepsen-io/maelstrom) as a cluster, under faults.
//!
//! [`test()`] starts the nodes as child processes, carries their messages, and acts as their clients, with the workload `lin-kv`. It
//! recognises the messages of Raft by their fields, aims its faults at the leader, and writes the run in the format *raft-events*.
//!
//! [`Lab`] records the Raft lab of MIT 6.5840 under its own tests instead.
//!
//! The programs have clocks of their own, so a run cannot be repeated from its seed.
//!
//! *Architecture Invariant:* no child outlives the caller, however that ends.

mod child;
mod clients;
mod fields;
mod lab;
mod network;
mod options;
mod problem;
mod referee;
mod script;
mod session;
#[cfg(test)]
mod simulated;
mod stall;
mod stderr;
mod transcript;
mod translate;

use observed::published::Record;

pub use fields::Fields;
pub use lab::{Lab, LabTest, Mistake};
pub use options::{Fault, Options};
pub use problem::Problem;
pub use stall::Lead;
pub use translate::of_lines;

/// The result of a test.
#[derive(Debug)]
pub struct Tested {
    /// The run.
    pub records: Vec<Record>,
    /// Why the test has ended early, unless it has found a violation.
    pub problem: Option<Problem>,
    /// Sentences about what the program does wrong without ending the test.
    pub warnings: Vec<String>,
    /// The standard error of all nodes. Each line begins with its time and its node.
    pub stderr: String,
}

impl Tested {
    /// Reports whether the test has run to its end, and has found nothing wrong.
    pub fn has_passed(&self) -> bool {
        self.problem.is_none() && !referee::is_broken(&self.records)
    }
}

/// Runs the test. It ends soon after the first fault under which a rule or a guarantee breaks. `goes_on` gets what the test does now, many times a
/// second, and ends it by returning false.
///
/// # Errors
/// The nodes cannot be started, or do not answer `init`.
pub fn test(options: &Options, goes_on: &mut dyn FnMut(&str) -> bool) -> Result<Tested, Problem> {
    let mut session = session::Session::start(options, goes_on)?;
    let problem = script::play(&mut session).err();
    let (mut records, warnings) = (session.records(), session.warnings());
    if let Some(why @ (Problem::NoProgress { .. } | Problem::Hangs(..))) = &problem {
        session.add_stall(&mut records, matches!(why, Problem::NoProgress { .. }));
    }
    Ok(Tested { records, problem, warnings, stderr: session.stderr })
}
