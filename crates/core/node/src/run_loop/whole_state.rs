//! The functions of a node that read or write its whole state.

use crate::codec::DecodeError;
use crate::node::Node;
use crate::protocol::Recorded;

/// The functions of a node that read or write its whole state. Only a rollback and a check of the recording need them.
///
/// They are a fifth of a node's code. The run loop gets them from its [`Platform`](super::Platform), so a Worker can
/// fetch them when it needs them.
#[derive(Clone, Copy, Debug)]
pub struct WholeState {
    /// [`Node::load`].
    pub load: fn(&[u8]) -> Result<Node, DecodeError>,
    /// [`Node::save`].
    pub save: fn(&Node) -> Vec<u8>,
    /// [`Node::recorded`].
    pub recorded: fn(&Node) -> Recorded,
}

impl WholeState {
    /// The functions themselves. A program that names this contains their code.
    pub const LINKED: WholeState = WholeState { load: Node::load, save: Node::save, recorded: Node::recorded };
}
