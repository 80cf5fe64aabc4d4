//! Decides what the page gets of a node's reports, and when.
//!
//! Waking the page costs more than the heartbeat that a report is about. So while the page dozes, reports of mere
//! heartbeats wait and travel together. Any other message takes them along at once.

use node::batch::Batch;
use node::clock::LEAP_MS_MAX;
use node::protocol::{FromNode, MessageSummary, NodeEvent, Report, Status};

/// A report waits until the first one after this time, in wall milliseconds. A hidden page reads its clock only when a
/// message arrives, and would take a much longer silence for a jump.
const WAIT_MS: f64 = LEAP_MS_MAX / 2.0;

/// The messages on their way to the page.
#[derive(Debug, Default)]
pub(crate) struct Reports {
    page_dozes: bool,
    /// The status in the last report.
    status: Option<Status>,
    /// The reports that wait, and the wall time of the first in milliseconds.
    waiting: Option<(Batch<FromNode>, f64)>,
}

impl Reports {
    /// Notes whether the page dozes. Returns the reports that have waited if it is awake.
    pub(crate) fn set_page_dozes(&mut self, dozes: bool) -> Option<Batch<FromNode>> {
        self.page_dozes = dozes;
        self.waiting.take_if(|_| !dozes).map(|(batch, _)| batch)
    }

    /// Takes the node's next batch, and returns those to post now. An empty one answers a roll call, so it must neither wait nor join others.
    pub(crate) fn take(&mut self, batch: Batch<FromNode>, wall_ms: f64) -> [Option<Batch<FromNode>>; 2] {
        if batch.messages.is_empty() {
            [self.waiting.take().map(|(earlier, _)| earlier), Some(batch)]
        } else {
            [self.pass(batch, wall_ms), None]
        }
    }

    fn pass(&mut self, mut batch: Batch<FromNode>, wall_ms: f64) -> Option<Batch<FromNode>> {
        let mut can_wait = self.page_dozes;
        for message in &mut batch.messages {
            let FromNode::Report(report) = message else {
                can_wait = false;
                continue;
            };
            report.keep_shown_events();
            let before = self.status.replace(report.status.clone());
            can_wait &= before.is_some_and(|before| is_routine(report, &before));
        }
        let (batch, since_ms) = match self.waiting.take() {
            Some((earlier, since_ms)) => (joined(earlier, batch), since_ms),
            None => (batch, wall_ms),
        };
        if can_wait && wall_ms < since_ms + WAIT_MS {
            self.waiting = Some((batch, since_ms));
            return None;
        }
        Some(batch)
    }
}

/// Reports whether a node has only exchanged heartbeats and restarted its timer.
fn is_routine(report: &Report, before: &Status) -> bool {
    let is_heartbeat = |event: &NodeEvent| {
        matches!(
            event,
            NodeEvent::Sent { summary: MessageSummary::Heartbeat { .. } | MessageSummary::Matched { .. }, .. }
        )
    };
    report.log.is_none()
        && report.queues.is_none()
        && report.status.differs_only_by_timer(before)
        && report.events.iter().all(|(_, event)| is_heartbeat(event))
}

/// Returns the messages of both batches.
fn joined(mut waiting: Batch<FromNode>, mut later: Batch<FromNode>) -> Batch<FromNode> {
    waiting.messages.append(&mut later.messages);
    waiting.sent_at = waiting.sent_at.max(later.sent_at);
    waiting
}

#[cfg(test)]
mod tests {
    use node::protocol::MessageId;
    use node::{Node, NodeConfig, NodeOutbox};
    use raft_core::{Config, Instant, LogIndex, NodeId, Options, Rules, Term, Timing};

    use super::*;

    /// Returns the report of a follower that has answered a heartbeat at this millisecond.
    fn answer(ms: u64) -> Batch<FromNode> {
        let at = Instant(ms * 1_000);
        let config = NodeConfig {
            raft: Config {
                id: NodeId(1),
                members: vec![NodeId(1), NodeId(2)],
                timing: Timing::default(),
                seed: 7,
                rules: Rules::default(),
                compact_after: 100,
            },
            boot: 1,
            epoch: node::Epoch::default(),
            links: vec![(NodeId(2), netem::LinkSettings::default())],
            options: Options::BASIC,
        };
        let (node, _) = Node::boot(config, [&[], &[]], Instant(0), &mut NodeOutbox::default()).unwrap();
        let sent = NodeEvent::Sent {
            message: MessageId { from: NodeId(1), boot: 1, number: ms },
            to: NodeId(2),
            summary: MessageSummary::Matched { term: Term(1), match_index: LogIndex(0) },
            fate: netem::Fate::Lost,
        };
        let report = Report {
            now: at,
            status: Status { deadline: Instant(at.0 + 150_000), ..node.status() },
            events: vec![(at, sent)],
            log: None,
            queues: None,
        };
        Batch::of(at, FromNode::Report(Box::new(report)))
    }

    /// Returns the milliseconds of all events.
    fn told(batch: Option<Batch<FromNode>>) -> Vec<u64> {
        let events = batch.into_iter().flat_map(|batch| batch.messages).flat_map(|message| match message {
            FromNode::Report(report) => report.events,
            _ => Vec::new(),
        });
        events.map(|(at, _)| at.0 / 1_000).collect()
    }

    fn dozing() -> Reports {
        let mut reports = Reports::default();
        assert_eq!(told(reports.pass(answer(0), 0.0)), [0]);
        assert_eq!(told(reports.pass(answer(50), 50.0)), [50], "the page is awake");
        assert_eq!(reports.set_page_dozes(true), None);
        assert_eq!(reports.pass(answer(100), 100.0), None);
        assert_eq!(reports.pass(answer(150), 150.0), None);
        reports
    }

    #[test]
    fn the_answer_to_a_roll_call_leaves_at_once_and_after_the_reports_that_wait() {
        let mut reports = Reports::default();
        reports.set_page_dozes(true);
        reports.pass(answer(0), 0.0);
        assert!(reports.pass(answer(50), 50.0).is_none());
        let posted = reports.take(Batch { sent_at: Instant(60_000), messages: Vec::new() }, 60.0);
        assert_eq!(posted.map(|batch| batch.unwrap().messages.len()), [1, 0]);
    }

    #[test]
    fn heartbeats_wait_for_half_a_second_or_until_the_page_wakes() {
        assert_eq!(told(dozing().pass(answer(600), 600.0)), [100, 150, 600]);
        assert_eq!(told(dozing().set_page_dozes(false)), [100, 150]);
    }

    #[test]
    fn any_news_takes_them_along_at_once() {
        let mut of_new_term = answer(200);
        if let FromNode::Report(report) = &mut of_new_term.messages[0] {
            report.status.term = Term(2);
        }
        assert_eq!(told(dozing().pass(of_new_term, 200.0)), [100, 150, 200]);

        let leading = FromNode::Leading { term: Term(2) };
        let batch = dozing().pass(Batch::of(Instant(0), leading.clone()), 200.0).unwrap();
        assert_eq!((batch.sent_at, batch.messages.last()), (Instant(150_000), Some(&leading)));
        assert_eq!(told(Some(batch)), [100, 150]);
    }
}
