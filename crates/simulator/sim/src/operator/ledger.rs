//! Remembers what clients and the operator were promised, and holds each answer against that.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use node::joining::Member;

/// Something that must not happen without a warning.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Harm {
    /// A leader serves without this acknowledged item.
    Lost(i64),
    /// This node serves a history that a person has ended.
    TwoSides(Member),
    /// The log has an address that nobody has given to this member.
    WrongAddress(Member),
    /// Each node was ready again after its data was deleted, and the cluster does not survive a restart.
    Unstored,
    /// The operator has made no slip, and not all members serve.
    Stuck,
    /// The operator has made no slip, and this node warns of another history.
    FalseAlarm(Member),
}

/// The promises for one epoch.
#[derive(Default)]
pub(super) struct Promises {
    /// The items that the queue must have.
    pub(super) items: Vec<i64>,
    /// The members at each address that the operator has given them.
    pub(super) given: Vec<Member>,
    /// Whether the operator has done what a command has warned against.
    pub(super) is_warned: bool,
}

#[derive(Default)]
pub(super) struct Ledger {
    epochs: BTreeMap<u64, Promises>,
    /// The processes that a restore or a recovery could reach, and has not mentioned.
    pub(super) overlooked: BTreeSet<u64>,
    pub(super) checked: usize,
}

impl Ledger {
    pub(super) fn of(&mut self, epoch: u64) -> &mut Promises {
        self.epochs.entry(epoch).or_default()
    }

    /// Returns the items that a complete copy of an epoch has now.
    pub(super) fn promised(&mut self, epoch: u64) -> Vec<i64> {
        let promises = self.of(epoch);
        if promises.is_warned { Vec::new() } else { promises.items.clone() }
    }

    /// Records an acknowledged push. The queue must have the first `earlier` items, which were acknowledged before the push began.
    pub(super) fn acknowledge(
        &mut self,
        epoch: u64,
        item: i64,
        earlier: usize,
        queue: &VecDeque<i64>,
    ) -> Result<(), Harm> {
        let promises = self.of(epoch);
        if promises.is_warned {
            return Ok(());
        }
        if let Some(lost) = promises.items.iter().take(earlier).find(|item| !queue.contains(item)) {
            return Err(Harm::Lost(*lost));
        }
        promises.items.push(item);
        self.checked += 1;
        Ok(())
    }
}
