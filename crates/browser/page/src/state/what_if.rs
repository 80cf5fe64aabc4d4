//! *What if…*: alterations.

pub mod alterations;
