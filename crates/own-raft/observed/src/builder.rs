//! Collects the events of a run in any order, and sorts them.

use std::collections::{HashMap, HashSet};
use std::fmt;

use crate::clock::Clock;
use crate::event::{Event, Kind, Node, Text};
use crate::line::Line;
use crate::run::{NodeName, Run};

/// The most nodes of a run. The checker has a bit for each.
pub const NODES_MAX: usize = 128;
/// The most events and calls of a run. More would not fit into a browser tab.
pub const EVENTS_MAX: usize = 5_000_000;

/// A run exceeds a limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TooLarge {
    /// It has more than [`NODES_MAX`] nodes.
    Nodes,
    /// It has more than [`EVENTS_MAX`] events.
    Events,
}

impl fmt::Display for TooLarge {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            TooLarge::Nodes => write!(
                f,
                "The lines name more than {NODES_MAX} nodes. Open the files of one cluster, or correct the pattern for nodes."
            ),
            TooLarge::Events => {
                write!(f, "The files have more than {EVENTS_MAX} events. Cut them to the time that matters.")
            }
        }
    }
}

impl std::error::Error for TooLarge {}

/// A run that is being read.
///
/// Get nodes from [`Builder::node`], add events with [`Builder::push`], set the other fields of [`Builder::run`] directly, and call
/// [`Builder::finish`].
#[derive(Clone, Debug, Default)]
pub struct Builder {
    /// The run so far. Its events and nodes are in the order in which they were added.
    pub run: Run,
    ids: HashMap<String, Node>,
    /// Other names of nodes.
    aliases: HashMap<Node, Node>,
    texts: HashSet<Text>,
}

impl Builder {
    /// Starts a run in this format.
    pub fn new(format: &'static str, title: &str) -> Builder {
        let mut builder = Builder::default();
        (builder.run.format, builder.run.title) = (format, title.to_owned());
        builder
    }

    /// Returns the node with this id, and adds it if it is new.
    pub fn node(&mut self, id: &str) -> Node {
        self.find(id).unwrap_or_else(|| {
            let (node, id) = (Node(self.run.nodes.len() as u32), id.to_owned());
            self.ids.insert(id.clone(), node);
            self.run.nodes.push(NodeName { name: id.clone(), id });
            node
        })
    }

    /// Returns the node with this id.
    pub fn find(&self, id: &str) -> Option<Node> {
        self.ids.get(id).copied()
    }

    /// Notes that `alias` is another name of `node`.
    pub fn merge(&mut self, alias: Node, node: Node) {
        let (alias, node) = (self.resolve(alias), self.resolve(node));
        if alias != node {
            self.aliases.insert(alias, node);
        }
    }

    /// Returns the node that a name stands for.
    pub fn resolve(&self, mut node: Node) -> Node {
        while let Some(other) = self.aliases.get(&node) {
            node = *other;
        }
        node
    }

    /// Returns a text that shares its memory with all equal ones.
    pub fn text(&mut self, text: &str) -> Text {
        self.texts.get(text).cloned().unwrap_or_else(|| {
            let text = Text::from(text);
            self.texts.insert(text.clone());
            text
        })
    }

    /// Adds an event, and returns it for further changes.
    pub fn push(&mut self, at_us: i64, line: Line, node: Option<Node>, term: Option<u64>, kind: Kind) -> &mut Event {
        self.run.events.push_mut(Event { at_us, line, node, term, is_inferred: false, kind })
    }

    /// Adds the events of another run. Nodes with the same id are the same.
    pub fn absorb(&mut self, other: Builder) {
        let nodes: Vec<Node> = other.run.nodes.iter().map(|node| self.node(&node.id)).collect();
        for mut event in other.run.events {
            event.visit_nodes(|node| *node = nodes[node.index()]);
            self.run.events.push(event);
        }
        if other.run.clock != Clock::Order {
            self.run.clock = other.run.clock;
        }
    }

    /// Reports whether the run has neither events nor calls.
    pub fn is_empty(&self) -> bool {
        self.run.events.is_empty() && self.run.calls.is_empty()
    }

    /// Checks the limits. A reader calls this after each line, so that it refuses quickly.
    ///
    /// # Errors
    /// The run exceeds one.
    pub fn check_size(&self) -> Result<(), TooLarge> {
        if self.run.events.len() + self.run.calls.len() > EVENTS_MAX {
            Err(TooLarge::Events)
        } else if self.run.nodes.len() > 8 * NODES_MAX {
            // Some of them may turn out to be other names of a node.
            Err(TooLarge::Nodes)
        } else {
            Ok(())
        }
    }

    /// Sorts the events by time and the nodes by name. Events of the same instant keep their order.
    ///
    /// # Errors
    /// The run exceeds a limit.
    pub fn finish(mut self) -> Result<Run, TooLarge> {
        self.check_size()?;
        let mut events = std::mem::take(&mut self.run.events);
        events.sort_by_key(|event| event.at_us);
        let mut is_named = vec![false; self.run.nodes.len()];
        let mut has_run = is_named.clone();
        events.retain_mut(|event| {
            event.visit_nodes(|node| {
                *node = self.resolve(*node);
                is_named[node.index()] = true;
            });
            let Some(has_run) = event.node.map(|node| &mut has_run[node.index()]) else {
                return true;
            };
            *has_run |= matches!(event.kind, Kind::Start { .. } | Kind::Role(_) | Kind::Vote(_));
            // The first start of a node is always without data.
            *has_run || event.kind != Kind::Wipe
        });
        let mut kept: Vec<usize> = (0..is_named.len()).filter(|old| is_named[*old]).collect();
        if kept.len() > NODES_MAX {
            return Err(TooLarge::Nodes);
        }
        let nodes = &self.run.nodes;
        kept.sort_by_key(|old| (nodes[*old].name.len(), &nodes[*old].name));
        let mut renumbered = vec![Node(0); nodes.len()];
        (0..).zip(&kept).for_each(|(new, old)| renumbered[*old] = Node(new));
        for event in &mut events {
            event.visit_nodes(|node| *node = renumbered[node.index()]);
        }
        let nodes = kept.into_iter().map(|old| nodes[old].clone()).collect();
        let mut run = Run { nodes, events, ..self.run };
        run.find_span();
        Ok(run)
    }
}
