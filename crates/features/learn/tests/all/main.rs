//! The integration tests of this crate, in one program: each further program would be linked with all dependencies
//! again.

mod assignment;
mod learning;
mod teaching;
