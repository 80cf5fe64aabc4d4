//! The question when an outcome was decided. The recorder plans batches of futures, and the page carries them to
//! Workers and back.

use page_protocol::Query;
use raft_core::{Duration, Instant};
use serde::{Deserialize, Serialize};

/// The name of the Workers that run the futures.
pub const SEARCHER: &str = "seeds";

/// Asks for the outcomes of the shown run around the shown instant.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ListOutcomes;

impl Query for ListOutcomes {
    type Answer = OfferedOutcomes;
    const NAME: &str = "outcomes";
}

/// Starts to examine an outcome, instead of the last one. The answer is the setup that each Worker needs.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct BeginDecision {
    /// The [`OfferedOutcome::key`].
    pub key: Vec<u8>,
    /// How long before the outcome the first futures begin.
    pub seconds: u8,
}

impl Query for BeginDecision {
    type Answer = Vec<u8>;
    const NAME: &str = "begin-decision";
}

/// Hands in a Worker's result, if there is one, and asks for more work.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct NextBatch(pub Option<Vec<u8>>);

impl Query for NextBatch {
    type Answer = DecisionStep;
    const NAME: &str = "next-batch";
}

/// Removes the curve from the timeline.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ClearDecision;

impl Query for ClearDecision {
    type Answer = ();
    const NAME: &str = "clear-decision";
}

/// What a person can ask about.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OfferedOutcomes {
    /// The outcomes, oldest first.
    pub all: Vec<OfferedOutcome>,
    /// The position of the last one up to the shown instant, or 0.
    pub latest: usize,
}

/// Something that happened in a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OfferedOutcome {
    /// Its instant.
    pub at: Instant,
    /// The outcome in words.
    pub title: String,
    /// Identifies it. The page does not read this.
    pub key: Vec<u8>,
}

/// The next work for a Worker, and the answer so far.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct DecisionStep {
    /// The futures to run; `None` if no more are needed now. The page does not read this.
    pub batch: Option<Vec<u8>>,
    /// The answer so far.
    pub report: DecisionReport,
}

/// What the futures so far say.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct DecisionReport {
    /// The number of futures that have run.
    pub tried: u32,
    /// The number of futures that are planned. It grows when the recorder adds instants.
    pub planned: u32,
    /// The virtual time of a future, on average.
    pub mean_length: Duration,
    /// Whether no more futures follow.
    pub is_finished: bool,
    /// The answer in a few words.
    pub headline: String,
    /// What happened at the steepest rise: each event with a detail, the most telling first.
    pub events: Vec<(String, String)>,
    /// Sentences with the figures and their limits.
    pub notes: Vec<String>,
    /// The steepest rise, once it stands out from chance.
    pub rise: Option<Rise>,
}

/// A rise of the likelihood between two neighbouring instants that were examined. Likelihoods are from 0 to 1.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Rise {
    /// The earlier instant.
    pub from: Instant,
    /// The later instant.
    pub to: Instant,
    /// The likelihood at the earlier instant.
    pub before: f64,
    /// The likelihood at the later instant.
    pub after: f64,
    /// The margin of error of their difference, with 95 % confidence.
    pub margin: f64,
    /// Whether nothing happened in between, so that the events at `to` made the whole rise.
    pub is_one_step: bool,
}

impl Rise {
    /// Returns by how much the likelihood rises.
    pub fn height(&self) -> f64 {
        self.after - self.before
    }
}
