//! Keeps the teller's picture of the nodes, from their reports and from the acts on them.

use node::Node;
use node::client::number_of;
use node::protocol::{MessageSummary, NodeEvent, Recovery, Reply, Report, Status, Storage};
use raft_core::{Event, FollowReason, MembershipEvent, NodeId};

use super::{NodeNews, Teller};
use crate::client_talks::Exchange;
use crate::episodes::call_name;
use crate::flights::Flight;
use crate::journal::ToldAct;
use crate::lanes::Lanes;

impl Teller {
    /// Notes the first state of a node, and the nodes that it cannot send to. A node that is down has the state in which it would start.
    pub fn introduce(&mut self, node: &mut Node, runs: bool, cut: Vec<NodeId>) {
        let id = node.view().id;
        node.report_everything();
        let Some(report) = node.take_report(self.now) else {
            return;
        };
        self.boot(id, &report.status);
        self.cluster.report(id, report);
        self.cluster.set(id, |known| known.cut = cut);
        if runs {
            node.arriving().for_each(|arriving| self.cluster.flights.insert(Flight::to(id, &arriving)));
            self.follow_lane(id);
        } else {
            self.stop(id);
        }
    }

    pub(super) fn is_up(&self, id: NodeId) -> bool {
        self.cluster.node(id).is_some_and(|node| node.is_up())
    }

    /// Changes the cluster as an act changes the nodes.
    #[deny(clippy::wildcard_enum_match_arm)]
    pub(super) fn carry_out(&mut self, act: &ToldAct) {
        match *act {
            ToldAct::Crash(id) => {
                self.ignore_unfinished_boot(id);
                self.stop(id);
            }
            ToldAct::Wipe(id) => {
                self.ignore_unfinished_boot(id);
                self.wipe(id);
            }
            ToldAct::Start(id) => {
                self.add_nodes_up_to(id);
                self.stop(id);
                self.silent.retain(|other| *other != id);
                self.cluster.starting(id, 0);
            }
            ToldAct::SetPaused(id, paused) => self.cluster.set(id, |node| node.paused = paused && node.runs()),
            ToldAct::Link { from, to, cut } => {
                if cut {
                    self.add_nodes_up_to(from);
                }
                self.cluster.set(from, |node| {
                    node.cut.retain(|peer| *peer != to);
                    node.cut.extend(cut.then_some(to));
                });
            }
            ToldAct::GiveUp => self.story.calls.cancel_line(self.now),
            ToldAct::Call(_)
            | ToldAct::Admin(_)
            | ToldAct::CancelChange
            | ToldAct::FireTimer(_)
            | ToldAct::Set(_)
            | ToldAct::Recover
            | ToldAct::Message(..) => {}
        }
    }

    /// Keeps a node down that ends while it boots. The clock of a Worker can be ahead of the page's, so the report of
    /// the boot can have a later instant than the click that has ended it.
    fn ignore_unfinished_boot(&mut self, id: NodeId) {
        if self.cluster.node(id).is_some_and(|node| node.runs() && !node.is_up()) {
            self.silent.push(id);
        }
    }

    /// Stores news from a node. Reports whether the story must be updated.
    pub(super) fn take_news(&mut self, id: NodeId, news: NodeNews) -> bool {
        let (is_up, is_silent) = (self.is_up(id), self.silent.contains(&id));
        match news {
            NodeNews::Continued(report) if is_up => {
                self.silent.retain(|other| *other != id);
                self.store(id, *report)
            }
            NodeNews::Began(mut report) if !is_silent => {
                self.boot(id, &report.status);
                // A file begins each boot with the state after it, so it lacks these events.
                let booted =
                    Event::BecameFollower { term: report.status.term, leader: None, reason: FollowReason::Booted };
                let rejoins = report.status.is_rejoining.then_some(Event::Membership(MembershipEvent::RejoinStarted));
                report.events =
                    [booted].into_iter().chain(rejoins).map(|event| (self.now, NodeEvent::Raft(event))).collect();
                self.store(id, *report)
            }
            NodeNews::Report(report) if is_up && !is_silent => self.store(id, *report),
            NodeNews::Ended if is_up => {
                self.stop(id);
                true
            }
            _ => false,
        }
    }

    fn add_nodes_up_to(&mut self, id: NodeId) {
        self.cluster.set_node_count(self.cluster.nodes().count().max(id.0.into()));
    }

    fn boot(&mut self, id: NodeId, status: &Status) {
        let recovery = Recovery {
            hard_state: status.durable_hard_state,
            snapshot_index: status.snapshot_index,
            last_index: status.last_index,
            bytes: 0,
            dropped_bytes: 0,
            wall_ms: 0.0,
        };
        self.add_nodes_up_to(id);
        self.cluster.booted(id, Storage::Opfs, recovery);
        self.cluster.set(id, |node| node.paused |= status.paused);
        self.set_storage(id);
    }

    pub(super) fn set_storage(&mut self, id: NodeId) {
        let storage = if self.setup.has_disks { Storage::Opfs } else { Storage::Memory { why: String::new() } };
        self.cluster.set(id, |node| node.storage = Some(storage));
    }

    pub(super) fn wipe(&mut self, id: NodeId) {
        self.stop(id);
        self.cluster.forget(id);
        self.set_storage(id);
    }

    fn stop(&mut self, id: NodeId) {
        self.cluster.stopped(id, self.now, None);
        self.cluster.set(id, crate::cluster::Node::forget_commits);
        self.lanes.correct(&self.cluster.flights, self.now);
        self.follow_lane(id);
    }

    fn follow_lane(&mut self, id: NodeId) {
        if let Some(node) = self.cluster.node(id) {
            self.lanes.follow(node, self.now);
        }
    }

    fn store(&mut self, id: NodeId, mut report: Report) -> bool {
        report.keep_shown_events();
        if self.is_idle(id, &report) {
            return false;
        }
        let (now, since) = (self.now, report.events.first().map_or(self.now, |(at, _)| *at));
        let known = self.cluster.node(id).and_then(|node| node.status.as_ref());
        let is_due = known.map(essence) != Some(essence(&report.status))
            || report.events.iter().any(|(_, event)| may_be_told(event));
        let (mut sent, mut has_altered) = (Vec::new(), false);
        for (then, event) in &report.events {
            // A busy node reports several steps at once, but its replay reports each.
            let at = if is_step_of_entry(event) { now.min(*then) } else { now };
            self.story.observe(id, at, event, &self.cluster);
            match event {
                NodeEvent::Sent { message, summary, .. } if self.story.has_open_episode() || Lanes::elects(summary) => {
                    sent.push(*message)
                }
                NodeEvent::Altered { .. } | NodeEvent::Dropped { .. } => has_altered = true,

                event => self.follow_request(id, event),
            }
        }
        self.cluster.report(id, report);
        self.follow_lane(id);
        if !sent.is_empty() {
            self.lanes.make_room_after(self.story.told_until(now), now);
            for flight in
                self.cluster.flights.between(since, now).filter(|flight| sent.binary_search(&flight.id).is_ok())
            {
                self.lanes.add(flight, &self.cluster, self.story.calls.read_since());
            }
        }
        if has_altered {
            self.lanes.correct(&self.cluster.flights, now);
        }
        is_due
    }

    /// Reports whether a node has only received answers that had no effect. A live node reports these whenever it has the time.
    fn is_idle(&self, id: NodeId, report: &Report) -> bool {
        let Report { status, events, log: None, queues: None, .. } = report else {
            return false;
        };
        let known = self.cluster.node(id).and_then(|node| node.status.as_ref());
        events.is_empty()
            && known.is_some_and(|known| {
                *status == Status { progress: status.progress.clone(), votes: status.votes.clone(), ..known.clone() }
            })
    }

    /// Notes an event of a node, if it is a request of a person's client or a redirection.
    fn follow_request(&mut self, node: NodeId, event: &NodeEvent) {
        let (NodeEvent::Requested { request, .. } | NodeEvent::Replied { request, .. }) = event else {
            return;
        };
        let Some(call) = self.story.calls.of_client(number_of(*request)).filter(|call| call.beside.is_some()) else {
            return;
        };
        let exchange = match event {
            NodeEvent::Requested { .. } => {
                // The call goes with the node that it asks, so a later cut finds it there.
                call.beside = Some(node);
                Exchange::Request(call_name(&call.operation))
            }
            NodeEvent::Replied { reply: Reply::NotLeader { leader } | Reply::Lost { leader }, .. }
                if call.beside == Some(node) =>
            {
                self.story.note_redirection(self.now, node, *leader, &self.cluster);
                Exchange::Redirection(*leader)
            }
            _ => return,
        };
        self.lanes.talks.add(self.now, node, exchange);
    }
}

/// Returns the part of a status on which sentences depend. A change of the rest updates no story, so it does not matter when it is reported.
fn essence(status: &Status) -> impl PartialEq + use<> {
    (
        status.role,
        status.term,
        status.leader,
        status.last_index,
        status.commit_index,
        status.last_applied,
        status.is_rejoining,
    )
}

fn is_step_of_entry(event: &NodeEvent) -> bool {
    matches!(event, NodeEvent::Sent { .. } | NodeEvent::Raft(Event::CommitAdvanced { .. }))
}

fn may_be_told(event: &NodeEvent) -> bool {
    matches!(
        event,
        NodeEvent::Raft(_) | NodeEvent::Replied { .. } | NodeEvent::Sent { summary: MessageSummary::Append { .. }, .. }
    )
}
