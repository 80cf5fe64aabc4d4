//! All integration tests of the page's state, in one program.

mod claims;
mod story;
