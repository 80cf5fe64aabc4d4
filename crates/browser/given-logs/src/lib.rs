//! Answers what exams ask about given logs: can they occur, who can be elected, and which entries are safe or doomed.
//!
//! [`parse()`] reads logs as exams print them, and [`report()`] answers all three questions. [`witness()`] proves a *yes* with a run of
//! real nodes, and [`disks()`] lets real nodes start from the logs.
//!
//! | module | job |
//! |---|---|
//! | `reign` | the model: a run is a sequence of leaders, each of which appends and copies entries |
//! | `history`, `obstacle` | finds leaders that lead to the logs, or the reason why there are none |
//! | `plan`, `details` | the same with given terms, votes and commit indexes; a case that neither decides cannot be judged |
//! | `safety` | finds leaders that overwrite or commit an entry |
//! | `director`, `witness` | lets real nodes do what these leaders do |
//! | `votes` | asks the real core for each vote |
//!
//! *Architecture Invariant:* it never guesses. A *yes* has a run that the simulator checks. Tests compare each kind of *no* with all
//! runs of small logs.
//!
//! *Architecture Invariant:* no clock, I/O or randomness.

#![deny(clippy::disallowed_methods, clippy::disallowed_types, clippy::disallowed_macros)]

mod details;
mod director;
mod disks;
mod history;
mod obstacle;
mod parse;
mod plan;
mod possible;
mod reign;
mod report;
mod safety;
mod votes;
mod witness;

pub use disks::disks;
pub use parse::{parse, parse_with_notes};
pub use report::{check, report, starting_state};
pub use witness::{Ending, Witness, witness};
