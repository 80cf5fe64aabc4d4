//! What a person has selected, and which panel shows it.

use raft_core::{LogIndex, NodeId};
use story::cards::SentMessage;
use story::cluster::{Cluster, Node};

use crate::state::logs::entry;

/// What a person has selected. The card shows it.
#[derive(Clone, Debug, Default, PartialEq)]
pub enum Selection {
    /// Nothing. The card shows the leader.
    #[default]
    Leader,
    /// One node.
    Node(NodeId),
    /// An entry of a node's log.
    Entry(NodeId, LogIndex),
    /// The link between two nodes, the lower number first.
    Link(NodeId, NodeId),
    /// A message of the ring or of a sentence.
    Message(SentMessage),
    /// A message or a mark of the timeline.
    Event {
        /// Its name.
        title: String,
        /// What explains it.
        card: page_protocol::EventCard,
    },
}

impl Selection {
    /// Returns the title of its card.
    pub fn title(&self, cluster: &Cluster) -> String {
        match self {
            Selection::Leader => cluster.leader().map_or("No leader".to_owned(), Node::label),
            Selection::Node(id) => cluster.node(*id).map(Node::label).unwrap_or_default(),
            Selection::Entry(id, index)
                if cluster.node(*id).is_some_and(|node| entry::is_in_snapshot(node, *index)) =>
            {
                format!("The snapshot of {id}")
            }
            Selection::Entry(id, index) => format!("Entry {index} of {id}"),
            Selection::Link(one, other) => format!("The link between {one} and {other}"),
            Selection::Message(message) => format!("{}, from {} to {}", message.name(), message.id.from, message.to),
            Selection::Event { title, .. } => title.clone(),
        }
    }

    /// Reports whether it belongs to a node that a cluster of `members` nodes does not have.
    pub fn is_beyond(&self, members: usize) -> bool {
        matches!(self, Selection::Node(id) | Selection::Entry(id, _) | Selection::Link(_, id) if usize::from(id.0) > members)
    }
}

/// The tab that the panel for reading shows.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum SideTab {
    /// The list of sentences, or the lesson.
    #[default]
    Story,
    /// The selection in detail.
    Inside,
    /// The sheet with the rules of Raft.
    Rules,
    /// What else could have happened.
    WhatIf,
}
