//! What the page asks the recorder about what-ifs, and the answers.

mod decision;

use page_protocol::{Query, Waits};
use raft_core::NodeId;
use serde::{Deserialize, Serialize};
use story::requests::{Link, Pair, Passage};
use story::what_if::{Change, Ending, Hindrance, Kind};

pub use self::decision::*;

/// Searches for a what-if of one kind that ends differently.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct FindOffer(pub Passage, pub Kind);

impl Query for FindOffer {
    type Answer = Offer;
    const NAME: &str = "offer";
    const WAITS: Waits = Waits::ForCompleteInstant;
}

/// The result of the search for one kind of what-if.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Offer {
    /// The number of changes that were run.
    pub tried: u32,
    /// The first one that ends differently.
    pub found: Option<(Change, Ending)>,
}

/// Searches for the change with which a node wins the election of a passage.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct LetWin(pub Passage, pub NodeId);

impl Query for LetWin {
    type Answer = Result<Change, Hindrance>;
    const NAME: &str = "winner";
    const WAITS: Waits = Waits::ForCompleteInstant;
}

/// Asks for a passage beside its what-if.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Compare(pub Passage, pub Change);

impl Query for Compare {
    type Answer = Pair;
    const NAME: &str = "pair";
    const WAITS: Waits = Waits::ForCompleteInstant;
}

/// Adds a what-if to the runs, and shows its end.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ContinueWhatIf(pub Passage, pub Change);

impl Query for ContinueWhatIf {
    type Answer = ();
    const NAME: &str = "continuation";
    const WAITS: Waits = Waits::ForCompleteInstant;
}

/// Asks for the link to a what-if. There is none if even a saved page could not open so much.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct LinkToWhatIf(pub Passage, pub Change);

impl Query for LinkToWhatIf {
    type Answer = Option<Link>;
    const NAME: &str = "what-if-link";
    const WAITS: Waits = Waits::ForCompleteInstant;
}

/// Asks for the passage and the change, if the shown run comes from the link to a what-if.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct LinkedWhatIf;

impl Query for LinkedWhatIf {
    type Answer = Option<(Passage, Change)>;
    const NAME: &str = "linked-what-if";
    const WAITS: Waits = Waits::ForCompleteInstant;
}
