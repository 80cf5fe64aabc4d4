//! *Learn*: opens lessons, and connects their editor to the recorder.

mod dares;
pub(super) mod lessons;
pub(super) mod own_lessons;
