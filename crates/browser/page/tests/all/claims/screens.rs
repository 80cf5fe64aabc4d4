//! Gives a simulated run to the page, in the two ways in which it learns of one.

use std::collections::{BTreeMap, BTreeSet};

use node::Node;
use node::protocol::{LogPatch, Report, Storage};
use page_protocol::{RunId, Shown, ShownNode};
use raft_core::{Instant, NodeId, Options};
use recorder::ScenarioCuts;
use story::cluster::Cluster;
use timeline::EventIndex;
use trace::{RunEvent, RunEventKind};

pub(super) struct Screens {
    /// The present, built from the reports of the nodes.
    pub(super) live: Cluster,
    pub(super) timeline: EventIndex,
    /// For each node that has been down, the node that would start from its disk.
    disks: BTreeMap<NodeId, Option<Node>>,
}

fn whole_log(node: &Node) -> LogPatch {
    LogPatch { from: node.view().snapshot_index().next(), entries: node.view().log.to_vec() }
}

impl Screens {
    pub(super) fn new(members: &[NodeId]) -> Screens {
        Screens {
            live: Cluster::new(members.iter().copied()),
            timeline: EventIndex::new(members.to_vec()),
            disks: BTreeMap::new(),
        }
    }

    pub(super) fn set_disk(&mut self, id: NodeId, starts_as: Option<Node>) {
        self.make_room(id);
        match &starts_as {
            Some(node) => follow_rules(&mut self.live, node),
            None => self.live.forget(id),
        }
        self.disks.insert(id, starts_as);
    }

    fn make_room(&mut self, id: NodeId) {
        if self.live.node(id).is_none() {
            self.live.set_node_count(id.0.into());
        }
    }

    /// Passes on the events of an instant, and the states of the nodes that have changed.
    pub(super) fn follow(
        &mut self,
        at: Instant,
        running: &[&Node],
        cuts: Option<&ScenarioCuts>,
        events: Vec<RunEvent>,
        changed: &BTreeSet<NodeId>,
    ) {
        let mut node_events: BTreeMap<NodeId, Vec<_>> = BTreeMap::new();
        for event in events {
            self.timeline.add_event(&event);
            match event.what {
                RunEventKind::Started { node, boot, recovery, .. } => {
                    self.make_room(node);
                    self.live.starting(node, boot);
                    self.live.booted(node, Storage::Opfs, recovery);
                }
                RunEventKind::Crashed { node } => {
                    node_events.remove(&node);
                    self.live.stopped(node, at, None);
                }
                RunEventKind::Reported { node, event: reported } if reported.is_shown_live() => {
                    node_events.entry(node).or_default().push((event.at, reported));
                }
                _ => {}
            }
        }
        for node in running {
            let id = node.view().id;
            let (node_events, is_new) = (node_events.remove(&id).unwrap_or_default(), changed.contains(&id));
            if is_new || !node_events.is_empty() {
                let report = Report {
                    now: at,
                    status: node.status(),
                    events: node_events,
                    log: is_new.then(|| whole_log(node)),
                    queues: is_new.then(|| node.queues_summary()),
                };
                self.live.report(id, report);
            }
            if is_new {
                let cut = cuts.map_or_else(|| node.cut_outbound(), |cuts| cuts.cut_from(id, at));
                follow_rules(&mut self.live, node);
                self.live.set(id, |known| (known.paused, known.cut) = (node.is_paused(), cut));
            }
        }
    }

    /// Returns the instant as the recorder would send it.
    pub(super) fn past(&self, at: Instant, running: &[&Node], cuts: Option<&ScenarioCuts>) -> Cluster {
        let members = self.live.members();
        let mut by_position = vec![None; members.len()];
        for node in running {
            by_position[usize::from(node.view().id.0) - 1] = Some(*node);
        }
        let runs = |id: NodeId| by_position[usize::from(id.0) - 1];
        let shown = |&id: &NodeId| {
            let Some(node) = runs(id).or_else(|| self.disks.get(&id)?.as_ref()) else {
                return with_messages_only(id, None);
            };
            ShownNode {
                boot: node.boot_number(),
                status: Some(node.status()),
                log: whole_log(node),
                queues: node.queues_summary(),
                ..with_messages_only(id, runs(id))
            }
        };
        let mut nodes: Vec<ShownNode> = members.iter().map(shown).collect();
        for node in &mut nodes {
            node.committed = self.timeline.committed_by(node.id, at);
            node.cut = match cuts {
                Some(cuts) => cuts.cut_from(node.id, at),
                None => {
                    let last = self.disks.get(&node.id).and_then(Option::as_ref);
                    trace::cut_from(node.id, members.iter().copied(), runs, last)
                }
            };
        }
        let mut past = self.shown(at, nodes);
        if let Some(node) = running.first().copied().or_else(|| self.disks.values().flatten().next()) {
            follow_rules(&mut past, node);
        }
        past
    }

    /// Returns an instant of the past of which only the messages matter.
    pub(super) fn past_messages(&self, at: Instant, running: &[&Node]) -> Cluster {
        let shown = |node: &&Node| with_messages_only(node.view().id, Some(node));
        self.shown(at, running.iter().map(shown).collect())
    }

    fn shown(&self, at: Instant, nodes: Vec<ShownNode>) -> Cluster {
        let shown = Shown {
            run: RunId(1),
            name: String::new(),
            at,
            end: at,
            founders: nodes.len() as u8,
            nodes,
            options: Options::default(),
            hash: 0,
            note: String::new(),
            calls: Vec::new(),
        };
        Cluster::at(shown, &self.live)
    }
}

fn with_messages_only(id: NodeId, running: Option<&Node>) -> ShownNode {
    ShownNode {
        runs: running.is_some(),
        arriving: running.map_or_default(|node| node.arriving().collect()),
        ..ShownNode::unknown(id)
    }
}

/// Tells a screen the rules and edits of a node, as the recorder does.
fn follow_rules(screen: &mut Cluster, node: &Node) {
    screen.set_rules(node.rules());
    screen.set_edits(node.core().edits());
}
