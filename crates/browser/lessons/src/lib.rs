//! Reads lesson files, plays their scripts in the simulator, and judges conditions over runs.
//!
//! 1. [`Lesson::read`] parses a file. Its script lines are short English sentences, such as `crash the leader` or
//!    `the first entry of term 3 is on two disks`.
//! 2. [`play()`] carries the script out on a [`Stage`]. The result has the instant of each step, its captions, and the
//!    answers that the run gives to its questions.
//! 3. A [`Judge`] follows a learner through the goals of a task. An [`Attempt`] plays a challenge in turns, and
//!    [`file_of_dare`] writes one for any change of Raft.
//! 4. [`check()`] does all this for one seed, and fails if the run contradicts the file.
//!
//! *Architecture Invariant:* a lesson starts from empty disks, or from logs that can occur. From then on it sets no state of a node: it
//! acts as a person could, and waits for conditions.
//!
//! *Architecture Invariant:* no clock, I/O or randomness other than the seed.

#![deny(clippy::disallowed_methods, clippy::disallowed_types, clippy::disallowed_macros)]

mod check;
mod dare;
mod draft;
mod file;
mod judge;
mod lesson;
mod lines;
mod moment;
mod own_dare;
mod play;
mod reasons;
mod sentence;
mod stage;
mod still;
mod value;
mod words;

pub use check::{check, model_solution};
pub use dare::{Attempt, TURNS_MAX, Turn};
pub use draft::{file_of, phrases_for_nodes, sentences_about};
pub use judge::{Judge, count_actions, judge_attempt};
pub use lesson::{Lesson, Setup, Step, Task};
pub use lines::{FILE_BYTES_MAX, LessonError, text_of};
pub use moment::{Member, Moment, Past};
pub use own_dare::file_of_dare;
pub use play::{Answers, Asked, Played, PlayedStep, Reply, play};
pub use sentence::{Condition, Holding, Names};
pub use stage::{Simulation, Stage, TimedActions};
pub use still::still_of;
pub use words::patterns;
