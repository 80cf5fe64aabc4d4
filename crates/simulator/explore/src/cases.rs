//! Searches that have a name. Each is complete within minutes.

use raft_core::Features;

use crate::bounds::Bounds;
use crate::milestones::Milestone;
use crate::start::Cluster;

/// A cluster and bounds for one subject.
#[derive(Clone, Copy, Debug)]
pub struct Case {
    /// The name in commands.
    pub name: &'static str,
    /// The subject.
    pub about: &'static str,
    /// The cluster.
    pub cluster: Cluster,
    /// The bounds.
    pub bounds: Bounds,
    /// What must happen in the search, so that it says something about its subject.
    pub shows: &'static [Milestone],
}

const CLUSTER: Cluster =
    Cluster { nodes: 3, spares: 0, features: Features::NONE, snapshot_after: None, is_unsure: false };

const BOUNDS: Bounds =
    Bounds { terms: 2, commands: 1, messages: 1, writes: 0, crashes: 0, wipes: 0, changes: 0, transfers: 0 };

/// All cases. The first is the default.
pub const CASES: &[Case] = &[
    Case {
        name: "basic",
        about: "elections and replication, with disks that take their time",
        cluster: CLUSTER,
        bounds: Bounds { writes: 1, ..BOUNDS },
        shows: &[Milestone::Commit, Milestone::Overwrite],
    },
    Case {
        name: "crash",
        about: "the same with a crash",
        cluster: CLUSTER,
        bounds: Bounds { writes: 1, crashes: 1, ..BOUNDS },
        shows: &[Milestone::Commit, Milestone::Restart],
    },
    Case {
        name: "pre-vote",
        about: "pre-vote and check-quorum",
        cluster: Cluster { features: Features { pre_vote: true, check_quorum: true, ..Features::NONE }, ..CLUSTER },
        bounds: BOUNDS,
        shows: &[Milestone::Commit, Milestone::PreVote, Milestone::StepDown],
    },
    Case {
        name: "transfer",
        about: "a transfer of the leadership",
        cluster: CLUSTER,
        bounds: Bounds { transfers: 1, ..BOUNDS },
        shows: &[Milestone::Commit, Milestone::Transfer],
    },
    Case {
        name: "members",
        about: "one change of the members",
        cluster: Cluster { features: Features { change_members: true, ..Features::NONE }, ..CLUSTER },
        // A change takes three entries, and has no symmetry. So one term already has more states than any other case.
        bounds: Bounds { terms: 1, changes: 1, ..BOUNDS },
        shows: &[Milestone::Commit, Milestone::Change],
    },
    Case {
        name: "snapshot",
        about: "a snapshot for a follower that is behind",
        cluster: Cluster { snapshot_after: Some(1), ..CLUSTER },
        bounds: BOUNDS,
        shows: &[Milestone::Commit, Milestone::Snapshot],
    },
    Case {
        name: "wipe",
        about: "a wiped disk",
        cluster: Cluster { features: Features { rejoin_as_learner: true, ..Features::NONE }, ..CLUSTER },
        // The admission is an entry like a command. A command beside it multiplies the states by seventeen.
        bounds: Bounds { commands: 0, wipes: 1, ..BOUNDS },
        shows: &[Milestone::Overwrite, Milestone::Rejoin],
    },
    Case {
        name: "founding",
        about: "the first start of servers, which cannot know whether they are new",
        cluster: Cluster {
            features: Features { pre_vote: true, rejoin_as_learner: true, ..Features::NONE },
            is_unsure: true,
            ..CLUSTER
        },
        bounds: Bounds { terms: 1, commands: 0, ..BOUNDS },
        shows: &[Milestone::PreVote, Milestone::Election],
    },
];
