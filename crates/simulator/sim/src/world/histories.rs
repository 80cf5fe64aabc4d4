//! The faults of runs whose nodes boot as servers do: late founders, lost folders, and folders of other clusters.
//!
//! The last two can lead to a second history. Raft promises nothing then, so only [`Lineages`] checks the rest of the run.

use std::collections::BTreeSet;

use node::NodeInput;
use node::history::Naming;
use node::protocol::NodeEvent;
use raft_core::{Duration, Event as RaftEvent, Instant, LogIndex, MembershipEvent, NodeId, RejoinEnd};

use super::{Event, World, position};
use crate::check::{Checker, Violation};
use crate::fault_kind::FaultKinds;
use crate::hash;
use crate::lineages::Lineages;
use crate::scenario::Scenario;
use crate::settings::{Histories, Settings};

/// The latest start of a late founder, in microseconds.
const LATE_US_MAX: u64 = 20_000_000;
/// The longest time for which another cluster has run before a node gets its folder.
const FOREIGN_RUN_MAX: Duration = Duration::from_millis(3_000);

/// What a world knows about the histories of its nodes.
#[derive(Clone, Debug, Default)]
pub(super) struct HistoryWatch {
    lineages: Lineages,
    /// The founders that have lost everything, also the knowledge that they have run.
    lost_folders: BTreeSet<NodeId>,
    has_two: bool,
}

impl World<'_> {
    /// Reports whether the nodes have data of more than one history.
    pub fn has_two_histories(&self) -> bool {
        self.history_watch.as_ref().is_some_and(|watch| watch.has_two)
    }

    /// Boots a node for the first time, or schedules that if it is a late founder. These are a minority.
    pub(super) fn boot_first(&mut self, id: NodeId) -> Result<(), Violation> {
        let Settings { seed, .. } = self.scenario.settings;
        let founders = self.scenario.settings.founders();
        if self.history_watch.is_none() || id.0 > founders {
            return self.boot(position(id));
        }
        let slot = &mut self.slots[position(id)];
        slot.config.options.empty_disk = self.scenario.settings.unknown_disk();
        slot.lacks_until = Some(LogIndex::ZERO);
        let late = hash::of_words(&[seed]) % u64::from(founders.div_ceil(2));
        if u64::from(founders - id.0) >= late {
            return self.boot(position(id));
        }
        let at = Instant(hash::of_words(&[seed, id.0.into()]) % LATE_US_MAX);
        self.schedule(at, Event::Boot { node: id });
        Ok(())
    }

    /// Checks a node that has booted, and gives it a name for its history.
    pub(super) fn watch_boot(&mut self, position: usize) -> Result<(), Violation> {
        let (Some(watch), Some(node)) = (&mut self.history_watch, &self.slots[position].node) else {
            return Ok(());
        };
        watch.lineages.booted(self.now, &node.view())?;
        let settings = &self.scenario.settings;
        let naming = Naming {
            nonce: hash::of_words(&[settings.seed, position as u64, node.boot_number().into()]),
            is_understood: true,
        };
        let naming = settings.histories.are_named().then_some(naming);
        if settings.histories == Histories::NamedWithDisks {
            self.input(position, NodeInput::NameDisks(true))?;
        }
        self.input(position, NodeInput::NameHistory(naming))
    }

    /// Checks the last step of a node, and notices if it has founded a second history.
    pub(super) fn watch_step(&mut self, position: usize) -> Result<(), Violation> {
        let slot = &mut self.slots[position];
        let (Some(watch), Some(node)) = (&mut self.history_watch, &slot.node) else {
            return Ok(());
        };
        watch.lineages.stepped(self.now, &node.view(), &self.node_events)?;
        let has = |event| {
            let reported = NodeEvent::Raft(RaftEvent::Membership(event));
            self.node_events.iter().any(|(_, other)| *other == reported)
        };
        if has(MembershipEvent::RejoinStarted) {
            slot.lacks_until = self.checker.as_ref().map(Checker::committed_index);
        }
        if watch.lost_folders.contains(&slot.id) && has(MembershipEvent::RejoinEnded(RejoinEnd::NewCluster)) {
            self.begin_second_history();
        }
        Ok(())
    }

    /// Draws what else has happened to a node whose disk was just wiped: nothing, the loss of its whole folder, or a mix-up of folders.
    pub(super) fn draw_folder(&mut self, id: NodeId) -> Result<(), Violation> {
        let settings = &self.scenario.settings;
        let Some(watch) = &mut self.history_watch else {
            return Ok(());
        };
        // The world's random stream would change with every fault that the shrinker removes.
        let drawn = hash::of_words(&[settings.seed, self.now.0]);
        if id.0 <= settings.founders() && !drawn.is_multiple_of(4) {
            self.slots[position(id)].config.options.empty_disk = settings.unknown_disk();
            watch.lost_folders.insert(id);
        }
        // A foreign folder ends most checks, so half of the seeds have none.
        if !(settings.seed.is_multiple_of(2) && drawn % 4 == 1) {
            return Ok(());
        }
        let scenario = Scenario::of(Settings {
            seed: drawn,
            faults: FaultKinds::default(),
            duration: FOREIGN_RUN_MAX,
            ..settings.clone()
        });
        let mut other = World::new(&scenario)?;
        other.run_until(Instant((drawn >> 8) % FOREIGN_RUN_MAX.0), |_| false)?;
        other.crash(position(id), crate::UnflushedTail::Kept);
        self.slots[position(id)].disk = other.slots[position(id)].disk.clone();
        watch.lineages.add(other.history_watch.unwrap_or_default().lineages);
        self.begin_second_history();
        Ok(())
    }

    /// Ends the checks that hold only within one history.
    fn begin_second_history(&mut self) {
        if let Some(watch) = &mut self.history_watch {
            watch.has_two = true;
        }
        self.served_until_loss = self.served_until_loss.or(Some((self.submitted(), self.answered)));
        self.checker = None;
        if self.segments.is_some() || self.reported.is_some() {
            // The checks and the pictures of a recorded run know only one history.
            self.last = self.now;
        }
    }
}
