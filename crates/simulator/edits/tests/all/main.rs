//! Tests of edits: their text, their runs and their verdicts.

mod random;
mod runs;
mod texts;
mod verdicts;
