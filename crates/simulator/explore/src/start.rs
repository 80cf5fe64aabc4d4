//! Where a search begins: with empty disks, or at an instant of a run. The simulator provides the nodes in both cases.

use raft_core::{Edits, EmptyDisk, Features, Instant, NodeId, Rule, Rules};
use sim::{Histories, MOVES_MAX, Move, Scenario, Settings, World, run_up_to};

use crate::folder::StateFile;
use crate::host::{Host, OldDisk, Surroundings};
use crate::step::{Action, Step};
use crate::symmetry::position;

/// The rules that no step of a search uses. It would find nothing without them, as if they were needless.
const RULES_OUTSIDE: [Rule; 13] = [
    Rule::ConfirmLeadershipBeforeRead,
    Rule::OnlyAcceptanceConfirms,
    Rule::CommitBeforeRead,
    Rule::ApplyBeforeRead,
    Rule::OwnReadTokens,
    Rule::DeduplicateInMachine,
    Rule::SessionCarriesNonce,
    Rule::SessionsInSnapshot,
    Rule::HardStateInOneRecord,
    Rule::RewriteAfterFailedFlush,
    Rule::BelieveOnlyPlausibleCounts,
    Rule::RefuseOtherEpoch,
    Rule::RefuseDamagedLog,
];

/// A cluster with empty disks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cluster {
    /// The number of founders.
    pub nodes: u8,
    /// The number of further nodes, which a change can add.
    pub spares: u8,
    /// The extensions of Raft.
    pub features: Features,
    /// The number of applied entries after which a node takes a snapshot; `None`: never.
    pub snapshot_after: Option<u64>,
    /// Whether the founders must find out that they are new, as on servers.
    pub is_unsure: bool,
}

/// What the nodes do wrong from the start of the search on.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Mistakes {
    /// A rule that is switched off.
    pub ablate: Option<Rule>,
    /// Whether wiped nodes guess when they may vote, as in earlier releases.
    pub guess: bool,
}

/// The first state of a search.
#[derive(Clone)]
pub struct Start {
    /// The run that leads to this state. Its last move is a [`Move::TakeOver`].
    pub(crate) scenario: Scenario,
    /// The encoded nodes; `None` for one that never runs again.
    pub(crate) hosts: Vec<Option<Box<[u8]>>>,
    lost_disk: EmptyDisk,
    old_disk: Option<OldDisk>,
    has_direct_checks: bool,
    /// Whether the nodes differ only in their ids.
    pub(crate) is_symmetric: bool,
}

impl Start {
    /// Starts with empty disks.
    ///
    /// # Errors
    /// The cluster has too many nodes, or spare nodes that cannot join.
    pub fn empty(cluster: Cluster, mistakes: Mistakes) -> Result<Start, String> {
        Start::edited(cluster, mistakes, &Edits::default())
    }

    /// Starts with empty disks, and with nodes that follow these edits.
    ///
    /// # Errors
    /// As for [`Start::empty`].
    pub fn edited(cluster: Cluster, mistakes: Mistakes, edits: &Edits) -> Result<Start, String> {
        let nodes = cluster.nodes.saturating_add(cluster.spares);
        if cluster.nodes == 0 || usize::from(nodes) > node::protocol::WORKERS_MAX {
            return Err("a search has 1 to 15 nodes, founders and spare nodes together".to_owned());
        }
        if cluster.spares > 0 && !cluster.features.change_members {
            return Err("spare nodes need the feature change_members".to_owned());
        }
        let mut scenario = Scenario::for_moves(nodes, cluster.features, mistakes.ablate);
        if !edits.is_empty() {
            scenario = scenario.edited(edits);
        }
        scenario.settings.spares = cluster.spares;
        scenario.settings.compact_after = cluster.snapshot_after.unwrap_or(u64::MAX);
        if cluster.is_unsure {
            (scenario.settings.histories, scenario.settings.founders_stand) = (Histories::Unnamed, true);
        }
        let start = Start::saved(scenario, Instant(0), mistakes)?;
        // A leader with a stalled disk chooses among equal successors by their ids. Unsure founders have drawn different numbers.
        let is_symmetric = cluster.spares == 0 && !cluster.is_unsure && !cluster.features.leave_stalled_disk;
        Ok(Start { is_symmetric, ..start })
    }

    /// Starts at an instant of a simulated run. All faults end there, all writes finish, and all messages in flight are lost.
    ///
    /// # Errors
    /// The run does not reach this instant, or has violated a guarantee by then.
    pub fn saved(mut scenario: Scenario, at: Instant, mistakes: Mistakes) -> Result<Start, String> {
        if let Some(rule) = mistakes.ablate.filter(|rule| RULES_OUTSIDE.contains(rule)) {
            return Err(format!(
                "`{}` is a rule for reads, clients or files, which no search has: try `ftq fuzz --ablate {0}`",
                rule.name()
            ));
        }
        let with_faults = Instant(scenario.settings.duration.0);
        let latest = scenario.moves.last().map_or(with_faults, |(last, _)| *last);
        if at > latest {
            return Err(format!("a search can start in this run up to {latest}"));
        }
        scenario.moves.retain(|(when, _)| *when <= at);
        if scenario.moves.len() > MOVES_MAX / 2 {
            return Err("too many searches have led to this instant".to_owned());
        }
        scenario.faults.retain(|fault| fault.at <= at);
        scenario.operations.retain(|(when, ..)| *when <= at);
        let rules = scenario.last_rules();
        let rules = mistakes.ablate.map_or(rules, |rule| rules.with(rule, false));
        let lost_disk = if mistakes.guess { EmptyDisk::WipedGuessing } else { EmptyDisk::Wiped };
        scenario.moves.push((at, Move::TakeOver(rules, lost_disk)));

        let (world, outcome) = run_up_to(&scenario, at, |_| true);
        if let Some(violation) = outcome.violation.filter(|violation| !violation.guarantee.is_direct()) {
            return Err(format!("the search must start earlier: {violation}"));
        }
        if world.has_two_histories() {
            return Err("the search must start earlier: the nodes have data of two histories".to_owned());
        }
        let hosts = hosts_of(&world);
        Ok(Start { scenario, hosts, lost_disk, old_disk: None, has_direct_checks: false, is_symmetric: false })
    }

    /// Makes the search tell states apart that differ only in the ids of their nodes.
    #[must_use]
    pub fn without_symmetry(self) -> Start {
        Start { is_symmetric: false, ..self }
    }

    /// Makes a failed [direct check](sim::check::Guarantee::is_direct) a violation. Otherwise the search continues up to the harm.
    #[must_use]
    pub fn with_direct_checks(self) -> Start {
        Start { has_direct_checks: true, ..self }
    }

    /// Chooses what a wiped node knows about its disk. The simulator cannot confirm the runs of such a search.
    #[must_use]
    pub fn with_lost_disk(self, lost_disk: EmptyDisk) -> Start {
        Start { lost_disk, ..self.without_symmetry() }
    }

    /// Lets a wiped disk come back. The simulator has no move for that, so the scenario of a run ends before this step.
    #[must_use]
    pub fn with_old_disk(self, old_disk: OldDisk) -> Start {
        Start { old_disk: Some(old_disk), ..self.without_symmetry() }
    }

    /// Gives each node a copy of the folder that it had at an earlier start of the same run. In place of a wipe, a person then puts the copy
    /// back. The simulator has no move for that, so the scenario of a run ends before this step.
    #[must_use]
    pub fn with_copies(mut self, earlier: &Start, state_file: StateFile) -> Start {
        let surroundings = self.surroundings(0);
        for (host, earlier) in self.hosts.iter_mut().zip(&earlier.hosts) {
            if let (Some(bytes), Some(earlier)) = (host, earlier) {
                let mut host = Host::decode(bytes, &surroundings);
                host.keep_copy(&Host::decode(earlier, &surroundings), state_file);
                *bytes = host.encode();
            }
        }
        self.without_symmetry()
    }

    /// Puts the [copies](Start::with_copies) of these nodes back before the search. That leaves far fewer states than a slip at any step.
    ///
    /// # Panics
    /// One of them has no copy.
    #[must_use]
    pub fn put_back(self, nodes: &[NodeId]) -> Start {
        self.after(Action::PutBack, nodes)
    }

    /// Wipes the disks of these nodes before the search.
    ///
    /// # Panics
    /// One of them never runs again.
    #[must_use]
    pub fn wiped(self, nodes: &[NodeId]) -> Start {
        self.after(Action::Wipe, nodes)
    }

    fn after(mut self, action: Action, nodes: &[NodeId]) -> Start {
        let surroundings = self.surroundings(0);
        let step = Step { action, is_late: false };
        for node in nodes {
            let bytes = self.hosts[position(*node)].as_mut().expect("the node runs");
            let mut host = Host::decode(bytes, &surroundings);
            host.take(step, None, &surroundings);
            *bytes = host.encode();
        }
        self
    }

    /// Returns what the hosts have in common, in a search with at most this many unfinished writes.
    pub(crate) fn surroundings(&self, writes: u8) -> Surroundings {
        Surroundings {
            writes,
            lost_disk: self.lost_disk,
            old_disk: self.old_disk,
            // The simulator, too, has these checks only for nodes with an extension.
            has_direct_checks: self.has_direct_checks && self.settings().features != Features::NONE,
            revision: self.settings().revision,
            edits: self.settings().edits.clone(),
        }
    }

    /// Returns the settings of the cluster.
    pub fn settings(&self) -> &Settings {
        &self.scenario.settings
    }

    /// Returns the rules that the nodes follow.
    pub fn rules(&self) -> Rules {
        self.scenario.last_rules()
    }
}

fn hosts_of(world: &World<'_>) -> Vec<Option<Box<[u8]>>> {
    let host = |id: NodeId| {
        let node = world.nodes().find(|node| node.view().id == id)?;
        let empty_disk = world.next_config(id).options.empty_disk;
        let is_new = world.now() == Instant(0) && empty_disk.is_unknown();
        Some(Host::of(node, empty_disk, is_new).encode())
    };
    (1..=world.settings().nodes).map(NodeId).map(host).collect()
}
