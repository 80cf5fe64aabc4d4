//! The integration tests of this crate, in one program.

mod catalogues;
mod german;
mod links;
mod literals;
mod matching;
