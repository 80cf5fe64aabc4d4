//! All integration tests of the page's state, in one program.

mod answers;
mod asking;
mod cards;
mod citations;
mod claims;
mod colours;
mod dares;
mod edited_runs;
mod harms;
mod monkey;
mod node_names;
mod own_dares;
mod released;
mod sharing;
mod situations;
mod story;
mod tab;
mod told_lessons;
mod told_runs;
mod visits;
