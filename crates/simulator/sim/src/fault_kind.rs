//! The kinds of faults that `--faults` names. Files store the position of each, so a new one comes last.

use std::fmt;

use raft_core::Features;
use serde::{Deserialize, Serialize};

macro_rules! fault_kinds {
    ($( $(#[doc = $doc:literal])+ $kind:ident $name:literal, )+) => {
        /// What can go wrong.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
        pub enum FaultKind { $( $(#[doc = $doc])+ $kind, )+ }

        impl FaultKind {
            /// Every kind.
            pub const ALL: &'static [FaultKind] = &[ $( FaultKind::$kind, )+ ];

            /// Returns the name that commands and reports use.
            pub fn name(self) -> &'static str {
                match self { $( FaultKind::$kind => $name, )+ }
            }

            /// Returns what happens.
            pub fn meaning(self) -> &'static str {
                match self { $( FaultKind::$kind => concat!($($doc),+), )+ }.trim_start()
            }
        }
    };
}

fault_kinds! {
    /// Messages are lost.
    Drop "drop",
    /// Messages arrive twice.
    Duplicate "duplicate",
    /// Messages overtake each other.
    Reorder "reorder",
    /// All messages take longer, by different times.
    Delay "delay",
    /// The cluster is split into two parts that receive nothing from each other.
    Partition "partition",
    /// One direction of one link is cut.
    OneWayCut "one-way-cut",
    /// One link is slow.
    SlowLink "slow-link",
    /// One link is cut and restored again and again.
    Flap "flap",
    /// Some messages take up to minutes, and outlive leaders and restarts.
    HeavyTail "heavy-tail",
    /// Messages of earlier boots and terms are sent again.
    OldMessages "old-messages",
    /// A node receives nothing, but the others receive its messages.
    Deaf "deaf",
    /// A node's links and flushes are slow.
    SlowNode "slow-node",
    /// A node crashes and restarts.
    Crash "crash",
    /// The leader crashes and restarts.
    LeaderCrash "leader-crash",
    /// The leader receives nothing, or reaches no other node, or both, and continues to lead.
    LeaderCut "leader-cut",
    /// Messages from leaders to followers are lost, those of candidates arrive. Leaders are elected, write to their own
    /// logs, and are replaced.
    UnheardLeaders "unheard-leaders",
    /// A node crashes between a write and its flush.
    CrashInPersist "crash-in-persist",
    /// All nodes crash at once and restart.
    RestartAll "restart-all",
    /// A node is paused, for up to minutes.
    Pause "pause",
    /// A node's clock runs up to ten times too fast or too slow.
    Skew "skew",
    /// Flushes take long.
    SlowFlush "slow-flush",
    /// A flush completes when its node is already in a newer term.
    LateFlush "late-flush",
    /// Flushes on a node take longer than its timers, for a while.
    OutlastingFlush "outlasting-flush",
    /// A flush fails and the node exits. The written data is in the cache only, as if it were on disk.
    FailedFlush "failed-flush",
    /// A write reports bytes that it did not write.
    Miscount "miscount",
    /// A crash loses all data that was not flushed.
    LostTail "lost-tail",
    /// A crash leaves a part of the data that was not flushed.
    TornWrite "torn-write",
    /// A crash leaves the data that was not flushed, with one wrong bit.
    FlipUnacknowledged "flip-unacknowledged",
    /// One bit of flushed data is wrong. The node must refuse to start, and never returns.
    FlipAcknowledged "flip-acknowledged",
    /// A write fails permanently, as some full disks do. The node exits, and restarts when there is space.
    DiskFull "disk-full",
    /// A disk loses everything. The node never returns.
    Wipe "wipe",
    /// The whole cluster is rolled back to an earlier instant, and continues from there in a new epoch.
    GoBack "go-back",
    /// A client gives up an operation.
    Abandon "abandon",
    /// An old request arrives again.
    OldRequest "old-request",
    /// There is no space for writes. The node waits for space, still takes part, and acknowledges nothing that it did
    /// not flush.
    NoRoom "no-room",
    /// A node receives nothing for more than ten seconds, also in the calm periods.
    LongDeaf "long-deaf",
    /// Each node reaches only its two neighbours in a row.
    Chain "chain",
    /// Each node reaches only one node, the hub.
    Star "star",
    /// No flush of the leader completes.
    StalledDisk "stalled-disk",
    /// The leader is asked to transfer its leadership.
    Transfer "transfer",
    /// Members are added, removed and made learners.
    Members "members",
    /// A disk is wiped or refused. The node returns without data, as a learner.
    Rejoin "rejoin",
    /// A disk is wiped or refused. A node with another id replaces the member.
    NewIdentity "new-identity",
}

impl FaultKind {
    /// Reports whether this kind is not a fault by itself, but describes what a crash does to data that was not
    /// flushed.
    pub(crate) fn is_of_tail(self) -> bool {
        matches!(self, FaultKind::LostTail | FaultKind::TornWrite | FaultKind::FlipUnacknowledged)
    }
}

/// A set of kinds of faults.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FaultKinds(u64);
const _: () = assert!(FaultKind::ALL.len() <= 64, "the set has a bit for each kind");

impl FaultKinds {
    /// Every kind.
    pub fn all() -> FaultKinds {
        FaultKind::ALL.iter().copied().collect()
    }

    /// Returns the kinds that are not aimed at the extensions of Raft.
    pub fn basic() -> FaultKinds {
        FaultKinds::all().iter().filter(|kind| *kind < FaultKind::LongDeaf).collect()
    }

    /// Returns this set without the kinds that need a feature which is off.
    pub fn possible_with(self, features: Features) -> FaultKinds {
        let is_possible = |kind: &FaultKind| match kind {
            FaultKind::Members | FaultKind::NewIdentity => features.change_members,
            FaultKind::Rejoin => features.rejoin_as_learner,
            _ => true,
        };
        self.iter().filter(is_possible).collect()
    }

    /// Returns this set without one kind.
    pub fn without(self, kind: FaultKind) -> FaultKinds {
        FaultKinds(self.0 & !(1 << kind as u32))
    }

    /// Reports whether the set has this kind.
    pub fn has(self, kind: FaultKind) -> bool {
        self.0 & (1 << kind as u32) != 0
    }

    /// Reports whether the set is empty.
    pub fn is_empty(self) -> bool {
        self.0 == 0
    }

    /// Returns the kinds in the set, in the order of [`FaultKind::ALL`].
    pub fn iter(self) -> impl Iterator<Item = FaultKind> {
        let mut rest = self.0;
        std::iter::from_fn(move || {
            let kind = FaultKind::ALL.get(rest.trailing_zeros() as usize)?;
            rest &= rest - 1;
            Some(*kind)
        })
    }

    /// Parses a comma-separated list, from left to right: `all`, a kind, or a kind with `-` before it, which removes it
    /// from those before it. `none` can only be the whole list.
    ///
    /// # Errors
    /// The text names the word that is unknown or has no effect, and lists the known kinds.
    pub fn parse(text: &str) -> Result<FaultKinds, String> {
        let kind = |name: &str| {
            let found = FaultKind::ALL.iter().copied().find(|kind| kind.name() == name);
            found.ok_or_else(|| {
                let names: Vec<&str> = FaultKind::ALL.iter().map(|kind| kind.name()).collect();
                format!(
                    "there is no fault {name:?}: use all, none, or a list of {}; all,-pause means all except pause",
                    names.join(", ")
                )
            })
        };
        let mut kinds = FaultKinds::default();
        if text.trim() == "none" {
            return Ok(kinds);
        }
        for word in text.split(',').map(str::trim) {
            kinds = match word.strip_prefix('-') {
                Some(name) => match kind(name)? {
                    kind if kinds.has(kind) => kinds.without(kind),
                    _ => {
                        return Err(format!(
                            "-{name} removes a fault that the list does not have before it: write it last, as in all,-{name}"
                        ));
                    }
                },
                None if word == "all" => FaultKinds::all(),
                None if word == "none" => return Err("none cannot be combined with other faults".to_owned()),
                None => FaultKinds(kinds.0 | 1 << kind(word)? as u32),
            };
        }
        Ok(kinds)
    }
}

/// Writes the list that [`FaultKinds::parse`] reads.
impl fmt::Display for FaultKinds {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.is_empty() {
            return f.write_str("none");
        }
        if *self == FaultKinds::all() {
            return f.write_str("all");
        }
        let names: Vec<&str> = self.iter().map(FaultKind::name).collect();
        f.write_str(&names.join(","))
    }
}

impl FromIterator<FaultKind> for FaultKinds {
    fn from_iter<I: IntoIterator<Item = FaultKind>>(kinds: I) -> FaultKinds {
        FaultKinds(kinds.into_iter().fold(0, |set, kind| set | 1 << kind as u32))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_of_faults_adds_and_removes() {
        let parsed = |text| FaultKinds::parse(text).unwrap();
        assert_eq!(parsed("none"), FaultKinds::default());
        assert_eq!(parsed("crash, pause").iter().count(), 2);
        assert_eq!(parsed("crash,pause,-crash"), parsed("pause"));
        assert_eq!(parsed("all,-pause"), FaultKinds::all().without(FaultKind::Pause));
        assert_eq!(parsed("all").iter().count(), FaultKind::ALL.len());
        for text in ["all", "none", "crash,pause"] {
            assert_eq!(parsed(text).to_string(), text);
        }
        for wrong in [
            "",
            "all,",
            "-",
            "all,-",
            "pauses",
            "-all",
            "--pause",
            "-pause",
            "crash,-pause",
            "none,crash",
            "crash,none",
        ] {
            assert!(FaultKinds::parse(wrong).is_err(), "{wrong:?}");
        }
    }
}
