//! The settings of a run: some chosen by the caller ([`ScenarioOptions`]), the rest drawn from the seed
//! ([`Settings::drawn`]).
//!
//! All numbers are integers, so that every machine draws the same run.

use node::protocol::WORKERS_MAX;
use raft_core::{
    Duration, EDITED_TIMEOUT_MS_MAX, Edits, EmptyDisk, Feature, Features, Line, NodeId, PRIORITY_DEFAULT, Revision,
    Rule, Rules, Timing,
};
use rand::rngs::ChaCha8Rng;
use rand::{Rng, SeedableRng};
use serde::{Deserialize, Serialize};

use crate::fault_kind::{FaultKind, FaultKinds};

/// The highest number of client operations in a second of virtual time.
pub const RATE_MAX: u32 = 10_000;
/// The highest number of clients that a seed draws.
const CLIENTS_MAX: u64 = 48;
/// The longest phase with faults, in seconds of virtual time.
pub const SECONDS_MAX: u32 = 24 * 60 * 60;

/// The time that a healthy majority gets for a commit, in the longest election timeouts.
pub const COMMITS_WITHIN: u8 = 30;

/// The random stream of everything that concerns the extensions, so that they do not change what a seed draws otherwise.
const EXTENSIONS_STREAM: u64 = 3;

/// The priority of each node, from node 1 on.
pub type Priorities = [u8; WORKERS_MAX];

/// The settings that a caller chooses. The seed draws those that are `None`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ScenarioOptions {
    /// Number of nodes, 1 to 15. If it is given, all nodes are founders.
    pub nodes: Option<u8>,
    /// Length of the phase with faults, in seconds of virtual time.
    pub seconds: Option<u32>,
    /// The allowed faults. The seed draws some of them, unless `every_fault` is set.
    pub faults: Option<FaultKinds>,
    /// Whether all of `faults` happen, and not only those that the seed draws.
    pub every_fault: bool,
    /// Client operations in a second of virtual time, all clients together.
    pub rate: Option<u32>,
    /// A rule of Raft that is switched off.
    pub ablate: Option<Rule>,
    /// The timers of all nodes.
    pub timing: Option<Timing>,
    /// The duration of every flush.
    pub flush: Option<Duration>,
    /// The extensions of Raft that all nodes use.
    pub features: Option<Features>,
    /// The priorities of the nodes. A run without any feature draws none.
    pub priorities: Option<Priorities>,
}

/// All settings of a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Settings {
    /// The seed of nodes, links, disks and clients.
    pub seed: u64,
    /// Number of nodes, members or not.
    pub nodes: u8,
    /// The timers of all nodes.
    pub timing: Timing,
    /// The shortest delay of a message between nodes, in microseconds.
    pub delay_us: u64,
    /// The longest additional delay, in microseconds.
    pub jitter_us: u64,
    /// The shortest and the longest flush, in microseconds.
    pub flush_us: (u64, u64),
    /// Number of clients.
    pub clients: u16,
    /// Whether clients learn of a crash at once, as those of the page do. Otherwise they notice it by a timeout.
    pub clients_are_told: bool,
    /// Number of queues that the clients use.
    pub queues: u16,
    /// Client operations in a second of virtual time, all clients together.
    pub rate: u32,
    /// Length of the phase with faults.
    pub duration: Duration,
    /// The kinds of faults that happen.
    pub faults: FaultKinds,
    /// The average time between two faults in a storm.
    pub fault_interval: Duration,
    /// The rules of Raft that the nodes follow.
    pub rules: Rules,
    /// Number of applied entries after which a node takes a snapshot.
    pub compact_after: u64,
    /// The extensions of Raft that the nodes use. [`mod@crate::file`] stores this field and those after it separately.
    #[serde(skip)]
    pub features: Features,
    /// The priorities of nodes in elections. A node that is not listed has the default.
    #[serde(skip)]
    pub priorities: Vec<(NodeId, u8)>,
    /// Number of nodes that run, but are no members until a change adds them. They have the highest ids.
    #[serde(skip)]
    pub spares: u8,
    /// When the fault `rejoin` wipes a disk.
    #[serde(skip)]
    pub wipes: Wipes,
    /// The [`EmptyDisk`] with which wiped nodes and spare nodes boot.
    #[serde(skip)]
    pub lost_disk: EmptyDisk,
    /// Whether nodes notice the crash of a peer by its closed connection, as servers do.
    #[serde(skip)]
    pub connections_close: bool,
    /// Whether the nodes can come to have data of several histories.
    #[serde(skip)]
    pub histories: Histories,
    /// Whether founders ask for pre-votes while they cannot know that they are new. With [`Histories::One`], they always know.
    #[serde(skip)]
    pub founders_stand: bool,
    /// Whether a [`HealthySet`](crate::HealthySet) must commit before all faults end, and a cluster that has to wait is recovered at the end.
    #[serde(skip)]
    pub checks_liveness: bool,
    /// The revision of the core that the nodes behave like.
    #[serde(skip)]
    pub revision: Revision,
    /// The lines of Raft that are replaced. The checks of such a run let it go on until it does harm or stalls.
    #[serde(skip)]
    pub edits: Edits,
    /// Whether the run goes on after a wrong step, until it does harm. An edited run always does.
    #[serde(skip)]
    pub runs_to_harm: bool,
    /// By how many election timeouts the check of liveness ends before [`COMMITS_WITHIN`]. Above 0, the repaired cluster gets no more time
    /// to agree, either. That shortens the run of a stall that is already known. In any other run, it can take slow for stuck.
    #[serde(skip)]
    pub timeouts_spared: u8,
    /// Whether the check of liveness is about all running nodes, and not about a drawn majority. In an edited run, it always is.
    #[serde(skip)]
    pub checks_all_running: bool,
}

/// How founders boot, and what keeps their histories apart.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Histories {
    /// The host tells each node whether it is new or was wiped, as the page does. So no node founds a second history.
    #[default]
    One,
    /// As on servers: founders start late, lose their whole folders, and get those of other clusters. Leaders name their histories.
    Named,
    /// The same faults without names, to show what these are for.
    Unnamed,
    /// Like `Named`, which files before version 10 have. Leaders also name the disks that they admit.
    NamedWithDisks,
}

impl Histories {
    pub(crate) fn are_named(self) -> bool {
        matches!(self, Histories::Named | Histories::NamedWithDisks)
    }
}

/// When the fault `rejoin` wipes a disk.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Wipes {
    /// As in files before version 6: only when the guesses of nodes without data are right. Nodes that join know that they are new.
    #[default]
    Harmless,
    /// When a majority of the present and planned voters keeps its data, so the cluster must continue.
    OfMinority,
    /// At any time. The cluster may then have to wait for ever.
    Any,
}

impl Settings {
    /// Draws the settings of a seed. `options` take precedence.
    ///
    /// This is *swarm testing*: each seed has its own mixture of faults.
    pub fn drawn(seed: u64, options: ScenarioOptions) -> Settings {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        let mut draw = |low: u64, high: u64| low + random.next_u64() % (high - low + 1);
        let nodes = [1, 2, 3, 3, 3, 4, 5, 5, 5, 5, 5, 6, 7, 7, 8, 9][draw(0, 15) as usize];
        let (delay_us, jitter_us) = match draw(0, 5) {
            0 => (draw(0, 200), draw(0, 200)),
            1 => (draw(10_000, 30_000), draw(0, 20_000)),
            _ => (draw(500, 8_000), draw(0, 8_000)),
        };
        let flush_min_us = draw(20, 2_000);
        let flush_us = (flush_min_us, flush_min_us + draw(0, 6_000));
        let flush_us = options.flush.map_or(flush_us, |flush| (flush.0, flush.0));
        let few_clients = draw(1, 8);
        let clients_are_told = draw(0, 2) == 0;
        let queues = draw(1, 4) as u16;
        let rate = [5, 20, 50, 100, 100, 200][draw(0, 5) as usize];
        let rate = options.rate.unwrap_or(rate).min(RATE_MAX);
        // A client does one operation at a time. This many clients need less than half of the time for their
        // operations, so they catch up after a storm.
        let operation_us = 2 * (delay_us + jitter_us) + 2 * flush_us.1 + 4_000;
        let clients = (2 * u64::from(rate) * operation_us / 1_000_000).clamp(few_clients, CLIENTS_MAX) as u16;
        let wide = draw(0, 3) == 0;
        let election_min = Duration::from_millis(if wide { draw(150, 400) } else { 150 });
        let timing = Timing {
            election_min,
            election_max: Duration(election_min.0 + 1_000 * draw(100, 200)),
            heartbeat: Duration::from_millis(draw(20, 60)),
        };
        let fault_interval = Duration::from_millis([150, 400, 1_000, 3_000][draw(0, 3) as usize]);
        let allowed = options.faults.unwrap_or_else(FaultKinds::all);
        // Each kind is drawn separately, so that some runs have a fault without those that would hide it.
        let odds = draw(1, 4);
        let basic: FaultKinds = FaultKinds::basic().iter().filter(|_| draw(0, 4) < odds).collect();
        let compact_after = [4, 16, 64, 256, 1024, 4096][draw(0, 5) as usize];

        random.set_stream(EXTENSIONS_STREAM);
        let mut draw = |low: u64, high: u64| low + random.next_u64() % (high - low + 1);
        let features = options.features.unwrap_or(drawn_features(seed, &mut draw));
        let priorities = options.priorities.or(drawn_priorities(&mut draw).filter(|_| features != Features::NONE));
        let further = FaultKinds::all().iter().filter(|kind| !FaultKinds::basic().has(*kind));
        let mut drawn: FaultKinds = further.filter(|_| draw(0, 4) < odds).chain(basic.iter()).collect();
        if !(features.pre_vote && features.check_quorum) {
            // A deaf node would stop this cluster for the whole run, and hide all other faults.
            drawn = drawn.without(FaultKind::LongDeaf);
        }
        let faults: FaultKinds =
            allowed.possible_with(features).iter().filter(|kind| options.every_fault || drawn.has(*kind)).collect();
        let grows = options.nodes.is_none() && (faults.has(FaultKind::Members) || faults.has(FaultKind::NewIdentity));
        let spares = if grows { [1, 1, 2, 2, 3, 6][draw(0, 5) as usize] } else { 0 };
        let nodes = options.nodes.unwrap_or(nodes + spares).clamp(1, WORKERS_MAX as u8);
        let priorities = (1..=nodes).map(NodeId).zip(priorities.into_iter().flatten());
        let priorities = priorities.filter(|(_, priority)| *priority != PRIORITY_DEFAULT).collect();
        let boots_like_servers = faults.has(FaultKind::Rejoin) && options.ablate.is_none() && seed % 3 == 1;
        Settings {
            seed,
            nodes,
            timing: options.timing.unwrap_or(timing),
            delay_us,
            jitter_us,
            flush_us,
            clients,
            clients_are_told,
            queues,
            rate,
            duration: Duration(u64::from(options.seconds.unwrap_or(60).clamp(1, SECONDS_MAX)) * 1_000_000),
            faults,
            fault_interval,
            rules: options.ablate.map_or_else(Rules::default, Rules::without),
            compact_after,
            features,
            priorities,
            spares,
            // A cluster that waits hides all later faults, so most seeds avoid that.
            wipes: if seed % 5 == 2 { Wipes::Any } else { Wipes::OfMinority },
            lost_disk: EmptyDisk::Wiped,
            connections_close: features.pre_vote && seed % 4 == 1,
            founders_stand: boots_like_servers,
            histories: match boots_like_servers {
                true => Histories::NamedWithDisks,
                false => Histories::One,
            },
            checks_liveness: !faults.is_empty(),
            revision: Revision::default(),
            edits: Edits::default(),
            runs_to_harm: false,
            checks_all_running: false,
            timeouts_spared: 0,
        }
    }

    /// Returns the [`EmptyDisk`] of a founder that cannot know whether it is new.
    pub(crate) fn unknown_disk(&self) -> EmptyDisk {
        if self.founders_stand { EmptyDisk::UnknownStanding } else { EmptyDisk::Unknown }
    }

    /// Returns the longest election timeout that a node can have without extensions. An edit can make it longer than `timing` says.
    pub fn longest_timeout(&self) -> Duration {
        let Some(edit) = self.edits.of(Line::ElectionTimeout) else {
            return self.timing.election_max;
        };
        let [shortest, longest] = [self.timing.election_min, self.timing.election_max].map(|it| it.0 / 1_000);
        let edited = (shortest..=longest).map(|drawn| edit.decide(&[drawn, shortest, longest]));
        Duration::from_millis(edited.max().unwrap_or(0).min(EDITED_TIMEOUT_MS_MAX)).max(self.timing.election_max)
    }

    /// Returns the time that a healthy majority gets for a commit, in the longest election timeouts.
    pub fn commits_within(&self) -> u64 {
        u64::from(COMMITS_WITHIN.saturating_sub(self.timeouts_spared))
    }

    /// Reports whether the check of liveness is about all running nodes.
    pub(crate) fn needs_running_majority(&self) -> bool {
        self.checks_all_running || !self.edits.is_empty()
    }

    /// Reports whether only harm and stalls end the run.
    pub fn is_about_harm(&self) -> bool {
        self.runs_to_harm || !self.edits.is_empty()
    }

    /// Gives the nodes Raft's own lines, and keeps the checks of the edited run.
    pub fn remove_edits(&mut self) {
        (self.runs_to_harm, self.checks_all_running) = (self.is_about_harm(), self.needs_running_majority());
        self.edits = Edits::default();
    }

    /// Returns the number of nodes that found the cluster.
    pub fn founders(&self) -> u8 {
        self.nodes.saturating_sub(self.spares)
    }

    /// Reports whether nodes without data guess, as in earlier releases.
    pub fn lets_nodes_guess(&self) -> bool {
        self.lost_disk == EmptyDisk::WipedGuessing
    }

    /// Returns the number of members that may be lost for good, so that a majority remains.
    pub fn losable(&self) -> u8 {
        (self.founders() - 1) / 2
    }
}

/// Draws the features. Two thirds of the seeds have all of them.
fn drawn_features(seed: u64, draw: &mut impl FnMut(u64, u64) -> u64) -> Features {
    let has_all = draw(0, 2) > 0;
    Feature::ALL.iter().fold(Features::NONE, |features, feature| {
        // A further draw would change the faults of every seed.
        let number = if *feature == Feature::QuietCommit { seed % 3 } else { draw(0, 2) };
        features.with(*feature, number > 0 || has_all)
    })
}

/// Draws the priorities. Half of the seeds have none.
fn drawn_priorities(draw: &mut impl FnMut(u64, u64) -> u64) -> Option<Priorities> {
    let priorities = std::array::from_fn(|_| [0, 20, 50, 50, 50, 80, 100][draw(0, 6) as usize]);
    (draw(0, 1) == 0).then_some(priorities)
}

/// Returns the timers as a clock measures them that runs at `per_mille` thousandths of the normal speed.
pub(crate) fn skewed(timing: Timing, per_mille: u32) -> Timing {
    let scaled = |span: Duration| Duration((span.0.saturating_mul(1000) / u64::from(per_mille)).max(1));
    Timing {
        election_min: scaled(timing.election_min),
        election_max: scaled(timing.election_max),
        heartbeat: scaled(timing.heartbeat),
    }
}
