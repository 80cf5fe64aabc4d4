//! The integration tests of this crate, in one program.

mod catalogues;
mod literals;
mod matching;
