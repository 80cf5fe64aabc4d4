//! Draws the faults and client operations of a run from its seed.
//!
//! Faults come in storms, with calms between them in which the cluster can recover: a cluster that is mostly
//! unavailable exercises little of the code.

use ftqueue::{Label, Operation, QueueId, Read, Write};
use raft_core::{Duration, Instant, NodeId};
use rand::rngs::ChaCha8Rng;
use rand::{Rng, SeedableRng};

use super::FIRST_FAULT;
use crate::disk::{UnflushedTail, WriteCountFault};
use crate::fault::{DEAF_US_MAX, Fault, FaultSpec, Length, Profile, SHORT_US_MAX, bit_of};
use crate::fault_kind::FaultKind;
use crate::settings::Settings;

/// The random stream of the plan, separate from that of the settings.
const PLAN_STREAM: u64 = 1;
/// The time of the first client operation, in microseconds.
const FIRST_OPERATION_US: u64 = 500_000;
/// The shortest storm, in microseconds.
const STORM_US_MIN: u64 = 1_000_000;
/// The longest storm, in microseconds.
const STORM_US_MAX: u64 = 12_000_000;
/// The shortest calm, in microseconds: enough for an election, and for the clients to find the leader.
const CALM_US_MIN: u64 = 1_500_000;
/// The longest time for which a link is cut or slow, or a node down, in microseconds.
const LONG_US_MAX: u64 = 90_000_000;
/// The longest pause of a node, in microseconds.
const PAUSE_US_MAX: u64 = 150_000_000;

/// The shortest average time between the faults of a theme, so that what they disturb has time to begin.
const THEME_INTERVAL_MIN: Duration = Duration::from_millis(250);

/// Combinations of faults that cause together what none causes alone.
const THEMES: [&[FaultKind]; 4] = [
    // Leaders change, and messages of one term arrive in another.
    &[FaultKind::HeavyTail, FaultKind::OldMessages, FaultKind::LeaderCut, FaultKind::LeaderCrash],
    // Leaders fail in the middle of replication (figure 8).
    &[FaultKind::UnheardLeaders, FaultKind::LeaderCrash, FaultKind::LeaderCut, FaultKind::SlowFlush],
    // Disks fail, and their contents matter afterwards.
    &[FaultKind::FailedFlush, FaultKind::Miscount, FaultKind::NoRoom, FaultKind::CrashInPersist, FaultKind::RestartAll],
    // The members change while leaders fail. Only runs in which members change draw this theme.
    &[
        FaultKind::Members,
        FaultKind::Members,
        FaultKind::Members,
        FaultKind::Transfer,
        FaultKind::Rejoin,
        FaultKind::LeaderCrash,
        FaultKind::LeaderCut,
        FaultKind::Partition,
    ],
];

/// Draws the plan of a run. Call [`Draw::faults`], then [`Draw::operations`]: both use one random stream.
///
/// A cluster without a working majority would hide all other faults. So faults that affect many nodes end with their
/// storm. Longer faults leave a majority well: in every calm, that many nodes are neither lost nor under a fault of
/// their own.
pub(super) struct Draw<'a> {
    random: ChaCha8Rng,
    settings: &'a Settings,
    /// For each node, the end of the faults that outlast their storm; [`Instant::NEVER`] for a lost node.
    unwell_until: Vec<Instant>,
}

/// A period in which faults begin.
struct Storm {
    ends: Instant,
    kinds: Vec<FaultKind>,
    interval: Duration,
}

impl<'a> Draw<'a> {
    pub(super) fn new(settings: &'a Settings) -> Draw<'a> {
        let mut random = ChaCha8Rng::seed_from_u64(settings.seed);
        random.set_stream(PLAN_STREAM);
        Draw { random, settings, unwell_until: vec![Instant(0); usize::from(settings.nodes)] }
    }

    fn between(&mut self, low: u64, high: u64) -> u64 {
        low + self.random.next_u64() % (high - low + 1)
    }

    /// Draws a time from `low_us` to `high_us`, mostly a short one.
    fn span(&mut self, low_us: u64, high_us: u64) -> Duration {
        let long = self.between(low_us, high_us.max(low_us));
        Duration(if self.between(0, 2) == 0 { long } else { low_us + (long - low_us) / 8 })
    }

    pub(super) fn faults(&mut self) -> Vec<Fault> {
        let kinds: Vec<FaultKind> = self.settings.faults.iter().filter(|kind| !kind.is_of_tail()).collect();
        let mut faults = Vec::new();
        if kinds.is_empty() {
            return faults;
        }
        let end = Instant(self.settings.duration.0);
        let mut at = FIRST_FAULT;
        let mut storm = self.storm(at, &kinds);
        loop {
            at = at + Duration(self.between(0, 2 * storm.interval.0));
            if at >= storm.ends {
                let calm = self.span(CALM_US_MIN, CALM_US_MIN + STORM_US_MAX);
                at = at.max(storm.ends) + calm;
                storm = self.storm(at, &kinds);
            }
            if at >= end {
                return faults;
            }
            let kind = storm.kinds[self.between(0, storm.kinds.len() as u64 - 1) as usize];
            if let Some(what) = self.fault_spec(kind, at) {
                let lasts = match what {
                    FaultSpec::Deaf { node } if kind == FaultKind::LongDeaf => {
                        let long = self.span(DEAF_US_MAX + 1, LONG_US_MAX);
                        self.mark_unwell(node, at + long);
                        long
                    }
                    _ => self.lasts(what, at, storm.ends),
                };
                faults.push(Fault { at, lasts: lasts.min(end.since(at)), what });
            }
        }
    }

    /// Draws a storm that begins at `at`.
    ///
    /// A third of the storms have all kinds of faults. The others have a few kinds, at shorter intervals: random ones,
    /// or one of [`THEMES`].
    fn storm(&mut self, at: Instant, kinds: &[FaultKind]) -> Storm {
        let ends = at + self.span(STORM_US_MIN, STORM_US_MAX);
        let interval = self.settings.fault_interval;
        let mut closer = Duration(interval.0.div_ceil(3));
        let few = match self.between(0, 2) {
            0 => Vec::new(),
            1 => {
                let count = self.between(2, 4);
                let pick = |_| kinds[self.between(0, kinds.len() as u64 - 1) as usize];
                (0..count).map(pick).collect()
            }
            _ => {
                closer = closer.max(THEME_INTERVAL_MIN);
                let themes = THEMES.len() - usize::from(!kinds.contains(&FaultKind::Members));
                let theme = THEMES[self.between(0, themes as u64 - 1) as usize];
                theme.iter().copied().filter(|kind| kinds.contains(kind)).collect()
            }
        };
        if few.is_empty() {
            let kinds = kinds.to_vec();
            return Storm { ends, kinds, interval };
        }
        Storm { ends, kinds: few, interval: closer }
    }

    /// Draws how long a fault lasts. Only some faults may outlast their storm.
    fn lasts(&mut self, what: FaultSpec, at: Instant, storm_ends: Instant) -> Duration {
        let short = match what {
            FaultSpec::RestartAll { .. } | FaultSpec::FailedFlush { .. } => self.span(10_000, 1_000_000),
            FaultSpec::OutlastingFlush { .. } => self.span(1_000_000, 10_000_000),
            FaultSpec::LeaderCrash { .. } => self.span(20_000, 1_500_000),
            // Long enough for another leader to be elected and to commit.
            FaultSpec::LeaderCut { .. } => self.span(800_000, 6_000_000),
            // Long enough for one or several elections.
            FaultSpec::UnheardLeaders { .. } => self.span(300_000, 3_000_000),
            FaultSpec::Deaf { .. } | FaultSpec::OldMessages { .. } => self.span(200_000, DEAF_US_MAX),
            FaultSpec::HeavyTail { .. } => self.span(1_000_000, 20_000_000),
            FaultSpec::Chain { .. } | FaultSpec::Star { .. } | FaultSpec::StalledDisk => {
                self.span(600_000, SHORT_US_MAX)
            }
            _ => self.span(20_000, SHORT_US_MAX),
        };
        let Profile { length, nodes, .. } = what.profile();
        let long_us_max = match (what, &length) {
            // Only the kind `long-deaf` makes a node deaf for long.
            (FaultSpec::Deaf { .. }, _) | (_, Length::Short | Length::Free) => 0,
            (FaultSpec::Pause { .. }, _) => PAUSE_US_MAX,
            (_, Length::Long) => LONG_US_MAX,
        };
        if long_us_max > 0 && self.between(0, 3) == 0 {
            let long = self.span(1_000_000, long_us_max);
            let is_unwell = |node: &NodeId| self.unwell_until[usize::from(node.0) - 1] > at;
            // A failed link counts for one of its ends, if possible for one that is not well anyway.
            let node = nodes.iter().find(|node| is_unwell(node)).or(nodes.first());
            if let Some(node) = node.copied().filter(|node| self.may_be_unwell(*node, at)) {
                self.mark_unwell(node, at + long);
                return long;
            }
        }
        let left = storm_ends.since(at);
        if length == Length::Free { short } else { short.min(left) }
    }

    fn mark_unwell(&mut self, node: NodeId, until: Instant) {
        let known = &mut self.unwell_until[usize::from(node.0) - 1];
        *known = until.max(*known);
    }

    /// Reports whether a majority stays well if this node is not, apart from the short faults of the storm.
    fn may_be_unwell(&self, node: NodeId, at: Instant) -> bool {
        let position = usize::from(node.0) - 1;
        let others = self.unwell_until.iter().enumerate();
        let unwell = others.filter(|(other, until)| *other != position && **until > at).count();
        unwell < usize::from(self.settings.losable())
    }

    /// Draws the parameters of a fault. Returns `None` if the cluster cannot have this fault now.
    fn fault_spec(&mut self, kind: FaultKind, at: Instant) -> Option<FaultSpec> {
        let nodes = self.settings.nodes;
        let node = self.node();
        let pair = |draw: &mut Self| {
            (nodes > 1).then(|| (node, NodeId(1 + (node.0 - 1 + draw.between(1, u64::from(nodes) - 1) as u8) % nodes)))
        };
        Some(match kind {
            FaultKind::Drop => FaultSpec::Drop { per_mille: [20, 100, 300, 600][self.between(0, 3) as usize] },
            FaultKind::Duplicate => FaultSpec::Duplicate { per_mille: [100, 500, 1000][self.between(0, 2) as usize] },
            FaultKind::Reorder => FaultSpec::Reorder { jitter_us: self.between(5_000, 100_000) },
            FaultKind::Delay => {
                FaultSpec::Delay { delay_us: self.between(0, 200_000), jitter_us: self.between(0, 200_000) }
            }
            FaultKind::Partition if nodes > 1 => {
                FaultSpec::Partition { side: self.between(1, (1 << nodes) - 2) as u16 }
            }
            FaultKind::OneWayCut => pair(self).map(|(from, to)| FaultSpec::OneWayCut { from, to })?,
            FaultKind::SlowLink => {
                let delay_us = self.between(50_000, 1_000_000);
                pair(self).map(|(one, other)| FaultSpec::SlowLink { one, other, delay_us })?
            }
            FaultKind::Flap => {
                let period_us = self.between(20_000, 400_000);
                pair(self).map(|(one, other)| FaultSpec::Flap { one, other, period_us })?
            }
            FaultKind::Crash => FaultSpec::Crash { node, tail: self.tail() },
            FaultKind::LeaderCrash => FaultSpec::LeaderCrash { tail: self.tail() },
            FaultKind::LeaderCut if nodes > 1 => {
                let how = self.between(0, 3);
                FaultSpec::LeaderCut { hears: how == 0, is_heard: how == 1 }
            }
            FaultKind::UnheardLeaders if nodes > 1 => {
                FaultSpec::UnheardLeaders { per_mille: [500, 900, 1000][self.between(0, 2) as usize] }
            }
            FaultKind::CrashInPersist => FaultSpec::CrashInPersist { node, tail: self.tail() },
            FaultKind::RestartAll => FaultSpec::RestartAll { tail: self.tail() },
            FaultKind::Pause => FaultSpec::Pause { node },
            FaultKind::Skew => {
                FaultSpec::Skew { node, per_mille: [100, 250, 500, 2_000, 5_000, 10_000][self.between(0, 5) as usize] }
            }
            FaultKind::SlowFlush => FaultSpec::SlowFlush { node, us: self.between(10_000, 400_000) },
            FaultKind::LateFlush => FaultSpec::LateFlush { node },
            FaultKind::OutlastingFlush => {
                let timeout_us = self.settings.timing.election_max.0;
                FaultSpec::OutlastingFlush { node, us: self.between(timeout_us, 4 * timeout_us) }
            }
            FaultKind::FailedFlush => FaultSpec::FailedFlush { node },
            FaultKind::Miscount => FaultSpec::Miscount {
                node,
                count: WriteCountFault::ALL[self.between(0, WriteCountFault::ALL.len() as u64 - 1) as usize],
            },
            FaultKind::FlipAcknowledged | FaultKind::Wipe => {
                if !self.may_be_unwell(node, at) || self.between(0, 7) > 0 {
                    return None;
                }
                self.unwell_until[usize::from(node.0) - 1] = Instant::NEVER;
                let (per_mille, bit) = (self.between(0, 999) as u16, self.between(0, 7) as u8);
                if kind == FaultKind::Wipe {
                    FaultSpec::Wipe { node }
                } else {
                    FaultSpec::FlipAcknowledged { node, per_mille, bit }
                }
            }
            FaultKind::HeavyTail => FaultSpec::HeavyTail {
                per_mille: [20, 100, 200, 400][self.between(0, 3) as usize],
                least_us: [50_000, 400_000, 1_600_000][self.between(0, 2) as usize],
            },
            FaultKind::OldMessages => FaultSpec::OldMessages { count: self.between(1, 200) as u16 },
            FaultKind::Deaf if nodes > 1 => FaultSpec::Deaf { node },
            FaultKind::SlowNode if nodes > 1 => FaultSpec::SlowNode { node, delay_us: self.between(20_000, 600_000) },
            FaultKind::DiskFull => FaultSpec::DiskFull { node },
            FaultKind::NoRoom => FaultSpec::NoRoom { node: (self.between(0, 1) == 0).then_some(node) },
            FaultKind::GoBack => FaultSpec::GoBack {
                boots: self.between(0, 2) == 0,
                stays_behind: (nodes > 2 && self.between(0, 1) == 0).then_some(node),
                clients_go_on: [0, self.between(0, 0xffff), 0xffff][self.between(0, 2) as usize] as u16,
            },
            FaultKind::Abandon => FaultSpec::Abandon { client: self.client() },
            FaultKind::OldRequest => {
                FaultSpec::OldRequest { client: self.client(), node, back: self.between(1, 8) as u8 }
            }
            FaultKind::LongDeaf => self.may_be_unwell(node, at).then_some(FaultSpec::Deaf { node })?,
            FaultKind::Chain => (nodes > 2).then_some(FaultSpec::Chain { first: node })?,
            FaultKind::Star => {
                let alone_us = [0, 0, 300_000][self.between(0, 2) as usize];
                (nodes > 2).then_some(FaultSpec::Star { hub: node, alone_us })?
            }
            FaultKind::StalledDisk => FaultSpec::StalledDisk,
            FaultKind::Transfer => FaultSpec::Transfer { to: (self.between(0, 2) > 0).then_some(node) },
            FaultKind::Members => self.change(node),
            FaultKind::Rejoin => FaultSpec::Rejoin { node, is_refused: self.between(0, 2) == 0 },
            FaultKind::NewIdentity => FaultSpec::NewIdentity { node, is_refused: self.between(0, 2) == 0 },
            FaultKind::Partition
            | FaultKind::Deaf
            | FaultKind::LeaderCut
            | FaultKind::UnheardLeaders
            | FaultKind::SlowNode
            | FaultKind::LostTail
            | FaultKind::TornWrite
            | FaultKind::FlipUnacknowledged => return None,
        })
    }

    /// Draws a change of the members. Nodes join about as often as they leave.
    fn change(&mut self, node: NodeId) -> FaultSpec {
        let all = u16::MAX >> (16 - self.settings.nodes);
        let [some, others] = [(); 2].map(|()| self.between(1, all.into()) as u16);
        let (voters, learners, removed) = match self.between(0, 11) {
            0 => (bit_of(node), 0, 0),
            1 | 2 => (some, 0, 0),
            3 | 4 => (all, 0, 0),
            5 => (0, 0, bit_of(node)),
            6 => (0, some & others, 0),
            7 => (some & others, 0, some & !others),
            8 => (some, others & !some, all & !some & !others),
            // This leaves no voter, so the leader must refuse it.
            9 => (0, some, all & !some),
            how => {
                return FaultSpec::RemoveLeader { stays_learner: how == 10 };
            }
        };
        FaultSpec::ChangeMembers { voters, learners, removed }
    }

    /// Draws what a crash leaves of data that was not flushed.
    fn tail(&mut self) -> UnflushedTail {
        let (per_mille, bit) = (self.between(0, 999) as u16, self.between(0, 7) as u8);
        let may = |kind| self.settings.faults.has(kind);
        let tails: Vec<UnflushedTail> = [
            Some(UnflushedTail::Kept),
            may(FaultKind::LostTail).then_some(UnflushedTail::Lost),
            may(FaultKind::TornWrite).then_some(UnflushedTail::Torn { per_mille }),
            may(FaultKind::FlipUnacknowledged).then_some(UnflushedTail::Flipped { per_mille, bit }),
        ]
        .into_iter()
        .flatten()
        .collect();
        tails[self.between(0, tails.len() as u64 - 1) as usize]
    }

    pub(super) fn operations(&mut self) -> Vec<(Instant, u16, Operation)> {
        let Settings { rate, queues, duration, .. } = *self.settings;
        let queues = u64::from(queues);
        let mut operations = Vec::new();
        let mut at_us = FIRST_OPERATION_US;
        let mut item = 0;
        // Some clients mostly write, some mostly read: this many of a hundred operations are pushes, and almost as many
        // are pops.
        let pushes = [40, 20][self.between(0, 1) as usize];
        // In some runs, some pushes have several items. This uses no random number, so all other operations stay as
        // they were without it.
        let pushes_several = self.settings.seed % 4 == 3;
        while rate > 0 && at_us < duration.0 {
            let label = Label(self.between(1, queues) as i64);
            // Some operations name a queue that does not exist.
            let one_more = u64::from(self.between(0, 19) == 0);
            let qid = QueueId(self.between(1, queues + one_more));
            let operation = if (operations.len() as u64) < queues {
                Operation::Write(Write::CreateQueue { label: Label(operations.len() as i64 + 1) })
            } else {
                match self.between(0, 99) {
                    0..=1 => Operation::Write(Write::CreateQueue { label }),
                    2..=4 => Operation::Read(Read::GetQid { label }),
                    drawn if drawn < 5 + pushes => {
                        let first = item + 1;
                        item += if pushes_several && first % 5 == 0 { 3 } else { 1 };
                        Operation::Write(Write::push(qid, (first..=item).collect()).expect("one item, or three"))
                    }
                    drawn if drawn < 2 * pushes => Operation::Write(Write::Pop { qid }),
                    drawn if drawn.is_multiple_of(2) => Operation::Read(Read::Top { qid }),
                    _ => Operation::Read(Read::Qsize { qid }),
                }
            };
            operations.push((Instant(at_us), self.client(), operation));
            at_us += self.between(0, 2_000_000 / u64::from(rate));
        }
        operations
    }

    fn node(&mut self) -> NodeId {
        NodeId(self.between(1, u64::from(self.settings.nodes)) as u8)
    }

    fn client(&mut self) -> u16 {
        self.between(0, u64::from(self.settings.clients) - 1) as u16
    }
}
