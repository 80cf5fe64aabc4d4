//! The metrics of a node for Prometheus.

use std::sync::atomic::AtomicU64;

use node::protocol::{NodeEvent, Report};
use prometheus_client::encoding::text::encode;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::Registry;
use raft_core::{NodeId, Role, Standing};

use crate::output;

/// The content type of [`Metrics::text`].
pub(crate) const CONTENT_TYPE: &str = "application/openmetrics-text; version=1.0.0; charset=utf-8";

type Level = Gauge<u64, AtomicU64>;
type ByKind = Family<[(&'static str, &'static str); 1], Counter>;

/// Counters of the frames for other nodes. Clones count together.
#[derive(Clone, Default)]
pub(crate) struct FrameCounters {
    /// The number of bytes that were sent.
    pub(crate) bytes: Counter,
    /// The number of frames that were dropped.
    pub(crate) lost: Counter,
}

/// All metrics of a node.
pub(crate) struct Metrics {
    pub(crate) frames: FrameCounters,
    /// The number of lines that are missing from the debug file.
    pub(crate) debug_lines_omitted: Counter,
    registry: Registry,
    leads: Level,
    term: Level,
    last_index: Level,
    commit_index: Level,
    last_applied: Level,
    disk_bytes: Level,
    votes: Level,
    is_member: Level,
    rejoining: Level,
    voters: Level,
    learners: Level,
    members_changing: Level,
    configuration_index: Level,
    stretch: Gauge<f64, AtomicU64>,
    sent: ByKind,
    received: Counter,
    dropped: Counter,
    flushes: Counter,
    answers: Counter,
    omitted: Counter,
}

impl Default for Metrics {
    fn default() -> Metrics {
        let mut registry = Registry::with_prefix("ftqueue");
        let mut level = |name, help| {
            let level = Level::default();
            registry.register(name, help, level.clone());
            level
        };
        let leads = level("leads", "1 if the node is the leader");
        let term = level("term", "The current term");
        let last_index = level("last_index", "The last entry of the log");
        let commit_index = level("commit_index", "The last entry that the node knows to be committed");
        let last_applied = level("last_applied", "The last entry that the node has applied");
        let disk_bytes = level("log_bytes", "The size of the log since the last snapshot replaced its start, in bytes");
        let votes = level("votes", "1 if the node is a voter, and may vote");
        let is_member = level("is_member", "1 if the node is a voter or a learner");
        let rejoining = level("rejoining", "1 if the node started without data, and does not vote yet");
        let voters = level("voters", "The number of voters");
        let learners = level("learners", "The number of learners");
        let members_changing = level("members_changing", "1 while the voters change");
        let configuration_index = level("configuration_index", "The entry with the present members");
        let stretch = Gauge::<f64, AtomicU64>::default();
        registry.register("timeout_stretch", "The factor of the election timeouts, 1 to 10", stretch.clone());
        let sent = ByKind::default();
        registry.register("messages_sent", "Messages to other nodes, by kind", sent.clone());
        let mut count = |name, help| {
            let counter = Counter::default();
            registry.register(name, help, counter.clone());
            counter
        };
        let received = count("messages_received", "Messages from other nodes that the node has handled");
        let dropped = count("messages_dropped", "Messages that arrived and were ignored");
        let flushes = count("flushes", "Flushes of the disk");
        let answers = count("answers", "Requests of clients that were answered");
        let omitted = count("facts_omitted", "Events that these counters missed because there were too many at once");
        let debug_lines_omitted =
            count("debug_lines_omitted", "Lines that the debug file lacks because its disk was slow or full");
        registry.register(
            "log_lines_omitted",
            "Lines that the log on standard error lacks because it was blocked or could not be written",
            output::OMITTED.clone(),
        );
        let frames = FrameCounters::default();
        registry.register("bytes_sent", "Bytes sent to other nodes", frames.bytes.clone());
        registry.register(
            "messages_lost",
            "Messages for nodes that could not be reached or did not keep up",
            frames.lost.clone(),
        );
        Metrics {
            frames,
            debug_lines_omitted,
            registry,
            leads,
            term,
            last_index,
            commit_index,
            last_applied,
            disk_bytes,
            votes,
            is_member,
            rejoining,
            voters,
            learners,
            members_changing,
            configuration_index,
            stretch,
            sent,
            received,
            dropped,
            flushes,
            answers,
            omitted,
        }
    }
}

impl Metrics {
    /// Updates the metrics from a report of the node.
    pub(crate) fn record(&self, id: NodeId, report: &Report) {
        let status = &report.status;
        self.leads.set((status.role == Role::Leader).into());
        self.term.set(status.term.0);
        self.last_index.set(status.last_index.0);
        self.commit_index.set(status.commit_index.0);
        self.last_applied.set(status.last_applied.0);
        self.disk_bytes.set(status.disk_bytes);
        let configuration = &status.configuration;
        let standing = configuration.standing(id);
        self.votes.set((standing == Standing::Voter && !status.is_rejoining).into());
        self.is_member.set((standing != Standing::Outside).into());
        self.rejoining.set(status.is_rejoining.into());
        self.voters.set(configuration.voters().count() as u64);
        self.learners.set(configuration.learners().count() as u64);
        self.members_changing.set(configuration.is_changing().into());
        self.configuration_index.set(status.configuration_index.0);
        self.stretch.set(f64::from(status.stretch_tenths) / 10.0);
        for (_, event) in &report.events {
            match event {
                NodeEvent::Sent { summary, .. } => drop(self.sent.get_or_create(&[("kind", summary.kind())]).inc()),
                NodeEvent::Received { .. } => drop(self.received.inc()),
                NodeEvent::Dropped { .. } => drop(self.dropped.inc()),
                NodeEvent::Synced { .. } => drop(self.flushes.inc()),
                NodeEvent::Replied { .. } => drop(self.answers.inc()),
                NodeEvent::Omitted { count } => drop(self.omitted.inc_by(*count)),
                _ => {}
            }
        }
    }

    /// Returns all metrics in the OpenMetrics format.
    pub(crate) fn text(&self) -> String {
        let mut text = String::new();
        // Writing to a string cannot fail.
        let _ = encode(&mut text, &self.registry);
        text
    }
}
