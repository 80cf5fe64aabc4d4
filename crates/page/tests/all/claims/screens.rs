//! Gives a simulated run to the page, in the two ways in which it learns of one.

use std::collections::{BTreeMap, BTreeSet};

use cluster::host::{LogPatch, Report, Storage};
use cluster::node::Node;
use page::state::cluster::Cluster;
use raft_core::{Instant, LogIndex, NodeId, Options};
use timeline::EventIndex;
use trace::protocol::{RunId, Shown, ShownNode};
use trace::{RunEvent, RunEventKind};

pub(super) struct Screens {
    /// The present, built from the reports of the nodes.
    pub(super) live: Cluster,
    pub(super) timeline: EventIndex,
    /// For each node that has been down, the node that would start from its disk.
    disks: BTreeMap<NodeId, Option<Node>>,
}

fn whole_log(node: &Node) -> LogPatch {
    LogPatch {
        from: node.view().snapshot_index().next(),
        entries: node.view().log.to_vec(),
    }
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
        if starts_as.is_none() {
            self.live.forget(id);
        }
        self.disks.insert(id, starts_as);
    }

    fn make_room(&mut self, id: NodeId) {
        if self.live.node(id).is_none() {
            self.live.set_node_count(id.0.into());
        }
    }

    /// Passes on the events of an instant, and the states of the nodes that have changed.
    pub(super) fn follow(&mut self, at: Instant, running: &[&Node], events: Vec<RunEvent>, changed: &BTreeSet<NodeId>) {
        let mut facts: BTreeMap<NodeId, Vec<_>> = BTreeMap::new();
        for event in events {
            self.timeline.happen(&event);
            match event.what {
                RunEventKind::Started {
                    node, boot, recovery, ..
                } => {
                    self.make_room(node);
                    self.live.starting(node, boot);
                    self.live.booted(node, Storage::Opfs, recovery);
                }
                RunEventKind::Crashed { node } => {
                    facts.remove(&node);
                    self.live.stopped(node, at, None);
                }
                RunEventKind::Fact { node, fact } if fact.is_shown_live() => {
                    facts.entry(node).or_default().push((event.at, fact));
                }
                _ => {}
            }
        }
        for node in running {
            let id = node.view().id;
            let (facts, is_new) = (facts.remove(&id).unwrap_or_default(), changed.contains(&id));
            if is_new || !facts.is_empty() {
                let report = Report {
                    now: at,
                    status: node.status(),
                    facts,
                    log: is_new.then(|| whole_log(node)),
                    queues: is_new.then(|| node.queues_summary()),
                };
                self.live.report(id, report);
            }
            if is_new {
                self.live.set(id, |known| {
                    (known.paused, known.cut) = (node.is_paused(), node.cut_outbound())
                });
            }
        }
    }

    /// Returns the instant as the recorder would send it.
    pub(super) fn past(&self, at: Instant, running: &[&Node]) -> Cluster {
        let runs = |id| running.iter().copied().find(|node| node.view().id == id);
        let members = self.live.members();
        let shown = |&id: &NodeId| {
            let node = runs(id).or(self.disks.get(&id).and_then(Option::as_ref));
            let nothing = LogPatch {
                from: LogIndex(1),
                entries: Vec::new(),
            };
            ShownNode {
                id,
                boot: node.map_or(0, Node::boot_number),
                runs: runs(id).is_some(),
                status: node.map(Node::status),
                committed: self.timeline.committed_by(id, at),
                log: node.map_or(nothing, whole_log),
                queues: node.map(Node::queues_summary).unwrap_or_default(),
                cut: trace::cut_from(id, members.iter().copied(), runs, node),
                arriving: runs(id).into_iter().flat_map(Node::arriving).collect(),
                changed: Vec::new(),
            }
        };
        let shown = Shown {
            run: RunId(1),
            name: String::new(),
            at,
            end: at,
            nodes: members.iter().map(shown).collect(),
            founders: members.len() as u8,
            options: Options::default(),
            hash: 0,
            note: String::new(),
            calls: Vec::new(),
        };
        Cluster::at(shown, &self.live)
    }
}
