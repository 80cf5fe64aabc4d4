//! Collects what happened in a node since its last report.

use raft_core::{Event, Instant, LogIndex};

use crate::protocol::NodeEvent;

/// How many events are stored between two reports. Later ones are only counted, so that an observer can never slow down a node or
/// fill its memory.
pub const EVENTS_BETWEEN_REPORTS_MAX: usize = 16 * 1024;

/// Collects events, and remembers which parts of the state they changed.
#[derive(Debug)]
pub(crate) struct ReportBuilder {
    pending: PendingReport,
    /// How many events were not stored.
    omitted: u64,
    /// Whether there is anything to report.
    changed: bool,
    /// Whether there is more to report than that messages were received.
    is_urgent: bool,
}

impl Default for ReportBuilder {
    /// Creates a builder whose first report contains the complete state, for a new observer.
    fn default() -> ReportBuilder {
        ReportBuilder::after_boot(LogIndex(1))
    }
}

/// The contents of the next report.
#[derive(Debug, Default)]
pub(crate) struct PendingReport {
    pub(crate) events: Vec<(Instant, NodeEvent)>,
    /// The first log index that changed.
    pub(crate) log_changed_from: Option<LogIndex>,
    pub(crate) queues_changed: bool,
}

impl ReportBuilder {
    /// Creates a builder for a node that recovered a log up to `last_index`. Its first report contains the log and the queues.
    pub(crate) fn after_boot(last_index: LogIndex) -> ReportBuilder {
        let log_changed_from = (last_index > LogIndex::ZERO).then_some(LogIndex(1));
        ReportBuilder {
            pending: PendingReport {
                log_changed_from,
                queues_changed: log_changed_from.is_some(),
                ..PendingReport::default()
            },
            omitted: 0,
            changed: true,
            is_urgent: true,
        }
    }

    /// Adds an event.
    pub(crate) fn add(&mut self, at: Instant, event: NodeEvent) {
        match event {
            NodeEvent::Raft(Event::Appended { first, .. }) => self.log_changed(first),
            NodeEvent::Raft(Event::Truncated { from, .. }) => self.log_changed(from),
            NodeEvent::Raft(Event::SnapshotInstalled { .. }) => {
                self.log_changed(LogIndex(1));
                self.pending.queues_changed = true;
            }
            NodeEvent::Raft(Event::Applied { .. }) => self.pending.queues_changed = true,
            _ => {}
        }
        self.changed = true;
        self.is_urgent |= !matches!(event, NodeEvent::Received { .. });
        if self.pending.events.len() < EVENTS_BETWEEN_REPORTS_MAX {
            self.pending.events.push((at, event));
        } else {
            self.omitted = self.omitted.saturating_add(1);
        }
    }

    /// Marks the status as changed, for a change that has no event.
    pub(crate) fn mark_changed(&mut self) {
        (self.changed, self.is_urgent) = (true, true);
    }

    pub(crate) fn has_news(&self) -> bool {
        self.changed
    }

    pub(crate) fn has_urgent_news(&self) -> bool {
        self.is_urgent
    }

    /// Returns everything since the last report.
    pub(crate) fn take_report(&mut self) -> PendingReport {
        let mut pending = std::mem::take(&mut self.pending);
        if let (1.., Some((at, _))) = (self.omitted, pending.events.last()) {
            pending.events.push((*at, NodeEvent::Omitted { count: self.omitted }));
        }
        self.omitted = 0;
        (self.changed, self.is_urgent) = (false, false);
        pending
    }

    /// Appends only the events since the last report to `events`, and drops the rest.
    pub(crate) fn take_events(&mut self, events: &mut Vec<(Instant, NodeEvent)>) {
        if events.is_empty() {
            std::mem::swap(events, &mut self.pending.events);
        } else {
            events.append(&mut self.pending.events);
        }
        self.pending.log_changed_from = None;
        self.pending.queues_changed = false;
        self.omitted = 0;
        (self.changed, self.is_urgent) = (false, false);
    }

    fn log_changed(&mut self, from: LogIndex) {
        let earliest = self.pending.log_changed_from.map_or(from, |earliest| earliest.min(from));
        self.pending.log_changed_from = Some(earliest);
    }
}

#[cfg(test)]
mod tests {
    use raft_core::NodeId;

    use super::*;
    use crate::protocol::MessageId;

    #[test]
    fn only_a_message_without_an_effect_can_wait() {
        let message = MessageId { from: NodeId(2), boot: 1, number: 1 };
        let mut builder = ReportBuilder::default();
        assert!(builder.has_urgent_news());
        builder.take_report();
        builder.add(Instant(1), NodeEvent::Received { message });
        assert!(builder.has_news() && !builder.has_urgent_news());
        builder.add(Instant(1), NodeEvent::Synced { bytes: 1, wall_us: 1 });
        builder.add(Instant(2), NodeEvent::Received { message });
        assert!(builder.has_urgent_news());
        assert_eq!(builder.take_report().events.len(), 3);
    }
}
