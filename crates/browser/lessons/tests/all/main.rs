//! The integration tests of this crate, in one program, because each further program would be compiled and linked with
//! all dependencies.

mod any_input;
mod edited;
mod extensions;
mod files;
mod from_logs;
mod gallery;
mod manual;
mod meanings;
mod mistakes;
mod own_dares;
