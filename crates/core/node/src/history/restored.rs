//! Turns a log into the start of a new history, for a restore or a recovery of servers.
//!
//! The log loses its name, and its entries do not count as data of the new history. So a restored node is like an empty founder: the first
//! leader draws a name, and a node that hears of a name without it rejoins. This matters if a node runs, loses its disk, and is restored
//! again into the same epoch. Together with nodes that have not run yet, it can found a second history, but the two never mix.

use ftqueue::Command;
use raft_core::{Entry, HardState, Machine as _, Payload, Snapshot, Term};

use crate::Replica;
use crate::mark::nonce_in;

/// Moves a log into an epoch, and removes its name and its changes of the members. Returns the term and vote of each node that gets it.
pub fn begin(epoch: u64, snapshot: Option<&mut Snapshot>, log: &mut [Entry<Command>]) -> HardState {
    // The new epoch can be lower than the old one, and no entry may have a later term than its node.
    let term = Term::first_of_epoch(epoch);
    for entry in log {
        entry.term = term;
        if entry.configuration().is_some() || nonce_in(entry).is_some() {
            entry.payload = Payload::NoOp;
        }
    }
    if let Some(snapshot) = snapshot {
        snapshot.last_included_term = term;
        if let Some((_, queues)) = snapshot.contents() {
            let unnamed = Replica::default().restored(queues).map(|it| it.without_name().snapshot());
            snapshot.data = Snapshot::pack(None, unnamed.unwrap_or_else(|| queues.to_vec()));
        }
    }
    HardState { term, voted_for: None }
}

/// Reports whether entries of this term come from [`begin`]. No node leads the first term of an epoch.
pub fn is_restored(term: Term) -> bool {
    term == Term::first_of_epoch(term.epoch())
}
