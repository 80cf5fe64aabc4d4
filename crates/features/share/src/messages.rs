//! What the page asks the recorder for a link or a picture.

use page_protocol::{Query, RunId, Waits};
use raft_core::Instant;
use serde::{Deserialize, Serialize};
use story::requests::{Link, Passage, Still};

/// Asks for the link to a passage. There is none if even a saved page could not open so much.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct LinkToPassage(pub Passage);

impl Query for LinkToPassage {
    type Answer = Option<Link>;
    const NAME: &str = "link";
    const WAITS: Waits = Waits::ForCompleteInstant;
}

/// Asks for the pictures of these instants of a run.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Stills(pub RunId, pub Vec<Instant>);

impl Query for Stills {
    type Answer = Vec<Still>;
    const NAME: &str = "stills";
    const WAITS: Waits = Waits::ForCompleteInstant;
}
