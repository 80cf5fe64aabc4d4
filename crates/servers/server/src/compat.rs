//! Reads what earlier releases have stored beside the data of a node.

use node::guards::StoredCopy;
use node::put_back::{EntryId, Lack, Promise};
use raft_core::{LogIndex, NodeId, Term};

/// Returns the promise that a state file without the key `promised` implies, checked against the data of its node.
pub(crate) fn implied_promise(term: Term, committed: LogIndex, voters: Vec<NodeId>, data: StoredCopy<'_>) -> Promise {
    let mut promise =
        Promise { term, committed: EntryId { index: committed, term: Term(0) }, voters, ..Promise::default() };
    promise.hold_against(data);
    // Such a file can have a term that was never flushed.
    promise.lack.take_if(|lack| *lack == Lack::Vote);
    promise
}
