//! The place in the files from which a statement comes.

use serde::{Deserialize, Serialize};

/// A line of one of the files.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Line {
    /// The position of the file among all files, from 0.
    pub file: u32,
    /// The number of the line, from 1.
    pub number: u32,
}
