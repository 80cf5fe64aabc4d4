//! What an episode needs to know of earlier ones, beyond the journal and the states of the nodes.

use raft_core::{Instant, LogIndex, NodeId, Term};
use serde::{Deserialize, Serialize};

use super::Story;
use super::ledger::WriteId;
use super::load::LoadCount;
use super::stale_reads::EndangeredRead;
use super::waits::{Request, Waits};
use crate::cluster::Cluster;
use crate::journal::ActionId;

/// The memory of a story at the beginning of an episode. A link stores it, so its reader gets the sender's sentences.
///
/// For example, "The new leader lacked 7" needs the first entry of 7, which may have been overwritten before the link begins.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Recall {
    calls: Vec<RecalledCall>,
    unfinished: Unfinished,
    hidden_writes: Vec<(LogIndex, WriteId)>,
    may_have_lost: bool,
    pub(super) has_lost_majority: bool,
    said: Said,
}

/// What goes on beside the calls. The first two variants have the bytes of an `Option<Request>`, which released links store here.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
enum Unfinished {
    #[default]
    Nothing,
    Request(Request),
    More {
        request: Option<Request>,
        waits: Waits,
        /// Whether the last episode sums up a load.
        follows_load: bool,
        /// The calls of a load that have ended earlier, and that this episode sums up.
        untold_load: LoadCount,
    },
    /// The fields of `More`, and the reads that may get a stale answer.
    WithReads(Option<Request>, Waits, bool, LoadCount, Vec<EndangeredRead>),
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct RecalledCall {
    id: ActionId,
    beside: Option<NodeId>,
    entry: Option<(Term, LogIndex)>,
}

/// What the last episode has said that a later one refers to.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Said {
    /// Whether there was an episode.
    pub(super) anything: bool,
    /// The node that still believes that it leads.
    pub(super) believer: Option<NodeId>,
    /// Whether the cluster waits for a recovery.
    pub(super) lacks_data: bool,
    /// The entry that a node has dropped.
    pub(super) dropped: Option<LogIndex>,
}

impl Recall {
    pub(super) fn has_call(&self, id: ActionId) -> bool {
        self.calls.iter().any(|call| call.id == id)
    }

    /// Returns the endings that the story owed, with the request for which an episode waited.
    pub(super) fn waits(&self) -> Waits {
        let (request, mut waits) = match self.unfinished.clone() {
            Unfinished::Nothing => (None, Waits::default()),
            Unfinished::Request(request) => (Some(request), Waits::default()),
            Unfinished::More { request, waits, .. } | Unfinished::WithReads(request, waits, ..) => (request, waits),
        };
        if let Some(request) = request {
            waits.add_request(request);
        }
        waits
    }
}

impl Story {
    pub(super) fn recall(&self, cluster: &Cluster) -> Recall {
        self.recall_with_load(LoadCount::default(), cluster)
    }

    pub(super) fn recall_with_load(&self, untold_load: LoadCount, cluster: &Cluster) -> Recall {
        let (hidden_writes, may_have_lost) = self.ledger.recall(cluster);
        Recall {
            calls: self
                .calls
                .open
                .iter()
                .map(|call| RecalledCall { id: call.id, beside: call.beside, entry: call.entry })
                .collect(),
            unfinished: self.unfinished(untold_load),
            hidden_writes,
            may_have_lost,
            has_lost_majority: self.tried.has_lost_majority(),
            said: self.said,
        }
    }

    fn unfinished(&self, untold_load: LoadCount) -> Unfinished {
        let request = self.request.clone();
        let reads = self.news.reads.recall();
        if !reads.is_empty() {
            let waits = self.waits.clone();
            return Unfinished::WithReads(request, waits, self.load_total.is_some(), untold_load, reads);
        }
        if self.waits == Waits::default() && self.load_total.is_none() && untold_load == LoadCount::default() {
            return request.map_or(Unfinished::Nothing, Unfinished::Request);
        }
        Unfinished::More { request, waits: self.waits.clone(), follows_load: self.load_total.is_some(), untold_load }
    }

    /// Takes over the memory of another story. This one must have the open calls already.
    pub(crate) fn remember(&mut self, recall: &Recall, now: Instant, cluster: &Cluster) {
        for recalled in &recall.calls {
            if let Some(call) = self.calls.of(recalled.id) {
                (call.beside, call.entry) = (recalled.beside, recalled.entry);
            }
        }
        match recall.unfinished.clone() {
            Unfinished::Nothing => {}
            Unfinished::Request(request) => self.request = Some(request),
            Unfinished::More { request, waits, follows_load, untold_load }
            | Unfinished::WithReads(request, waits, follows_load, untold_load, _) => {
                self.request = request;
                self.waits = waits;
                self.new_load = untold_load;
                self.load_total = follows_load.then(LoadCount::default);
            }
        }
        if let Unfinished::WithReads(.., reads) = &recall.unfinished {
            self.news.reads.waiting.clone_from(reads);
        }
        self.said = recall.said;
        self.remembered_at = Some(now);
        self.ledger.remember(&recall.hidden_writes, recall.may_have_lost, now);
        if recall.has_lost_majority {
            self.tried.note_lost_majority();
        }
        self.ledger.note(now, cluster);
        self.calls.find_entries(cluster);
        self.look_for_ending(cluster);
    }
}

#[cfg(test)]
mod tests {
    use node::codec::{decode, encode};
    use node::protocol::AdminRequest;

    use super::*;

    #[test]
    fn the_request_of_a_released_link_is_read() {
        let request = Request::new(AdminRequest::TransferLeadership(None), &Cluster::default());
        let read = |stored: Option<Request>| decode::<Unfinished>(&encode(&stored)).unwrap();
        assert_eq!(read(None), Unfinished::Nothing);
        assert_eq!(read(Some(request.clone())), Unfinished::Request(request));
    }
}
