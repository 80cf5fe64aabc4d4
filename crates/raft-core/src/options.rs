//! The choices of a node beside its [`crate::Config`]: which extensions of the paper's Raft it uses.

use serde::{Deserialize, Serialize};

use crate::{NodeId, Source};

/// The highest priority of a node.
pub const PRIORITY_MAX: u8 = 100;
/// The priority of a node that [`Options::priorities`] does not list.
pub const PRIORITY_DEFAULT: u8 = 50;

macro_rules! features {
    ($( $(#[doc = $doc:literal])+ $field:ident, $variant:ident, $source:ident; )+) => {
        /// The extensions of the paper's Raft that a node uses; by default all. Unlike a [`crate::Rule`], each can be off in a correct
        /// cluster.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub struct Features { $( $(#[doc = $doc])+ pub $field: bool, )+ }

        /// One of the [`Features`].
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
        pub enum Feature { $( $(#[doc = $doc])+ $variant, )+ }

        impl Feature {
            /// All features.
            pub const ALL: &'static [Feature] = &[ $( Feature::$variant, )+ ];

            /// Returns the name of the feature in commands and files.
            pub fn name(self) -> &'static str {
                match self { $( Feature::$variant => stringify!($field), )+ }
            }

            /// Returns the place that describes the feature.
            pub fn source(self) -> Source {
                match self { $( Feature::$variant => Source::$source, )+ }
            }
        }

        impl Default for Features {
            fn default() -> Features { Features { $( $field: true, )+ } }
        }

        impl Features {
            /// Raft as figures 2 and 13 of the paper have it.
            pub const NONE: Features = Features { $( $field: false, )+ };

            /// Reports whether a feature is on.
            pub fn has(self, feature: Feature) -> bool {
                match feature { $( Feature::$variant => self.$field, )+ }
            }

            /// Returns these features with one of them switched on or off.
            #[must_use]
            pub fn with(mut self, feature: Feature, is_on: bool) -> Features {
                match feature { $( Feature::$variant => self.$field = is_on, )+ }
                self
            }
        }
    };
}

features! {
    /// A node starts a new term only if a majority says that it would vote for it (dissertation 9.6). Without this, a node that was cut
    /// off deposes the leader when it comes back.
    pre_vote, PreVote, PreVote;
    /// A leader that hears no majority for an election timeout steps down (dissertation 6.2), and a node that hears a leader gives no
    /// vote (§6). Without this, a leader that receives nothing prevents every election.
    check_quorum, CheckQuorum, CheckQuorum;
    /// Election timeouts grow with the delays that the node measures, at most tenfold. Without this, slow disks or a busy machine can
    /// leave the cluster without a leader.
    stretch_timeouts, StretchTimeouts, FtQueue;
    /// A leader whose disk stalls transfers its leadership.
    leave_stalled_disk, LeaveStalledDisk, FtQueue;
    /// The members can change (§6). Without this, the node refuses changes and ignores nodes that are not members.
    change_members, ChangeMembers, Members;
    /// A node that may have lost its disk acts as a learner until it has caught up; see [`EmptyDisk`]. Without this, it votes at once, and
    /// a lost disk can lose committed entries.
    rejoin_as_learner, RejoinAsLearner, FtQueue;
    /// A follower does not answer a heartbeat that only advances its commit index. Without this, it answers every append, and a single
    /// command costs four messages for each follower instead of three.
    quiet_commit, QuietCommit, FtQueue;
}

/// The choices of a node beside its [`crate::Config`], for [`crate::Raft::boot_with`] and [`crate::Raft::set_options`].
///
/// The default has [`EmptyDisk::New`], which is safe only if no node ever loses its disk. [`crate::NodeSettings::new`] chooses a safe value.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Options {
    /// The extensions that the node uses.
    pub features: Features,
    /// The priorities of nodes, from 0 to [`PRIORITY_MAX`]; give all nodes the same list. When the leader is gone, the voter with the highest
    /// priority starts the first election. No priority deposes a leader, and a node with 0 can still be elected.
    pub priorities: Vec<(NodeId, u8)>,
    /// Leave this empty. Recorded runs of earlier releases list the peers here that knew only the messages of the
    /// paper.
    pub basic_peers: Vec<NodeId>,
    /// What it means if the node boots from an empty disk.
    pub empty_disk: EmptyDisk,
}

/// What a host knows about an empty disk.
///
/// Choose [`New`](Self::New), [`Wiped`](Self::Wiped), [`UnknownUntilAllAnswer`](Self::UnknownUntilAllAnswer),
/// [`Unknown`](Self::Unknown), [`UnknownStanding`](Self::UnknownStanding) or [`InMemory`](Self::InMemory). The other
/// values exist to replay old runs. With them, a node *guesses*: it also votes without a leader's admission, when it
/// believes that all members have answered it. If the members have ever changed, the belief can be wrong, and nodes
/// with intact data can overwrite committed entries.
///
/// The default is [`New`](Self::New), as in the paper. It loses data if the disk was wiped, so [`crate::NodeSettings`] has another one.
// Recorded runs store the position of a value, so the order is fixed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum EmptyDisk {
    /// The node has never voted or acknowledged anything. If its disk shows that it has started to rejoin, it counts as wiped.
    #[default]
    New,
    /// Like [`Wiped`](Self::Wiped), but the node guesses.
    WipedGuessing,
    /// Like [`Unknown`](Self::Unknown), but the node guesses.
    UnknownGuessing,
    /// Like [`WipedGuessing`](Self::WipedGuessing), in a cluster with nodes beyond its founders. These may have all the data, so empty
    /// founders never elect among themselves.
    WipedInGrownCluster,
    /// The node had data, and lost it. It votes only after a leader has admitted it. If no leader can exist without it, the cluster waits.
    Wiped,
    /// The host cannot tell. The node counts as new if a majority of the founders has this value and an empty log. It counts as wiped as
    /// soon as it hears a node with entries.
    Unknown,
    /// Like [`Wiped`](Self::Wiped), for a cluster whose logs are in memory. Nobody can recover such logs from outside. So if no leader can
    /// exist, the cluster continues from the best log that answers, in a new [epoch](crate::Term::epoch). Give this value to all nodes.
    InMemory,
    /// Like [`Unknown`](Self::Unknown), but with [`Features::pre_vote`], the node asks for pre-votes while it waits for the other founders.
    /// Winning them starts no term until the node counts as new.
    UnknownStanding,
    /// Like [`UnknownStanding`](Self::UnknownStanding), but the node counts as new only when every founder has answered
    /// with an empty log. So empty nodes can't start a second cluster while a founder that is down still has the first.
    UnknownUntilAllAnswer,
}

impl EmptyDisk {
    /// Reports whether a node with this value finds out by itself whether it is new, without guessing.
    pub fn is_unknown(self) -> bool {
        self == EmptyDisk::Unknown || self.stands()
    }

    /// Reports whether a node with this value asks for pre-votes before it knows that it is new.
    pub(crate) fn stands(self) -> bool {
        matches!(self, EmptyDisk::UnknownStanding | EmptyDisk::UnknownUntilAllAnswer)
    }
}

impl Options {
    /// The options of the paper's Raft, without any extension.
    pub const BASIC: Options = Options::of(Features::NONE);

    /// Returns the options of a new node with these features.
    pub const fn of(features: Features) -> Options {
        Options { features, priorities: Vec::new(), basic_peers: Vec::new(), empty_disk: EmptyDisk::New }
    }

    /// Returns the priority of a node.
    pub fn priority(&self, node: NodeId) -> u8 {
        let listed = self.priorities.iter().find(|(id, _)| *id == node);
        listed.map_or(PRIORITY_DEFAULT, |(_, priority)| PRIORITY_MAX.min(*priority))
    }

    /// Sets the priority of a node.
    pub fn set_priority(&mut self, node: NodeId, priority: u8) {
        self.priorities.retain(|(id, _)| *id != node);
        if priority != PRIORITY_DEFAULT {
            self.priorities.push((node, priority));
        }
    }
}
