//! Names the things that a card can be about: a sentence, an entry or a message.

use node::codec;
use node::protocol::{MessageId, MessageSummary};
use raft_core::{Instant, LogIndex, NodeId};
use serde::{Deserialize, Serialize};

use crate::Sentence;
use crate::flights::Flight;

/// A place in the table of the logs.
pub type LogCell = (NodeId, LogIndex);

/// Begins a question that contains a sentence. The bytes of the sentence follow, in hexadecimal digits.
const ABOUT_SENTENCE: &str = "sentence ";

/// Returns a question that contains a sentence as data, for an element of the page, whose attributes can only have text.
pub fn question_about(sentence: &Sentence) -> String {
    let digits = codec::encode(sentence).into_iter().map(|byte| format!("{byte:02x}"));
    std::iter::once(ABOUT_SENTENCE.to_owned()).chain(digits).collect()
}

/// Returns the sentence in a question from [`question_about`], or `None` for any other question.
pub fn sentence_in(question: &str) -> Option<Sentence> {
    let pairs = question.strip_prefix(ABOUT_SENTENCE)?.as_bytes().chunks(2);
    let bytes: Option<Vec<u8>> = pairs.map(|pair| u8::from_str_radix(str::from_utf8(pair).ok()?, 16).ok()).collect();
    codec::decode(&bytes?).ok()
}

/// Names a message of a run.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct SentMessage {
    /// Its id, which has the sender.
    pub id: MessageId,
    /// The receiver.
    pub to: NodeId,
    /// When it was sent.
    pub sent: Instant,
    /// Its content in short.
    pub summary: MessageSummary,
}

impl SentMessage {
    /// Returns the paper's name of the call, or of its reply.
    pub fn name(&self) -> &'static str {
        use MessageSummary as M;
        match self.summary {
            M::RequestVote { .. } => "RequestVote",
            M::Vote { .. } => "RequestVote reply",
            M::Heartbeat { .. } | M::Append { .. } => "AppendEntries",
            M::Matched { .. } | M::Refused { .. } | M::StaleTerm { .. } => "AppendEntries reply",
            M::Snapshot { .. } => "InstallSnapshot",
            M::SnapshotReceived { .. } => "InstallSnapshot reply",
            M::PreVote { .. } => "PreVote",
            M::PreVoteAnswer { .. } => "PreVote reply",
            M::TimeoutNow { .. } => "TimeoutNow",
            M::Rejoin { .. } => "Rejoin",
            M::RejoinAnswer { .. } => "Rejoin reply",
        }
    }
}

impl From<&Flight> for SentMessage {
    fn from(flight: &Flight) -> SentMessage {
        let Flight { id, to, sent, summary, .. } = *flight;
        SentMessage { id, to, sent, summary }
    }
}
