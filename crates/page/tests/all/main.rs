//! All integration tests of the page's state, in one program.

mod story;
