//! The integration tests of this crate, in one program, because each further program would be compiled and linked with
//! all dependencies.

mod branches;
mod chronicle;
mod epochs;
mod exports;
mod extensions;
mod forgetting;
mod node_pieces;
mod plain;
mod readers;
mod runs;
mod verdicts;
mod wipes;
