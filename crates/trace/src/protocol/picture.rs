//! A picture for homework: one episode or the logs, whole and with a caption.

use raft_core::Instant;
use serde::{Deserialize, Serialize};

/// The request of [`super::Question::Picture`]. The recorder answers, and then sends the picture as a file.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PictureRequest {
    /// What it shows.
    pub of: PictureOf,
    /// Whether it is an SVG, and not a PNG.
    pub is_svg: bool,
}

/// What a picture shows.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum PictureOf {
    /// The last election that was won by the shown instant.
    Election,
    /// The logs at the shown instant.
    Logs,
    /// An episode of the live run.
    Episode {
        /// Its title.
        title: String,
        /// Its first instant.
        from: Instant,
        /// Its last instant.
        until: Instant,
    },
}
