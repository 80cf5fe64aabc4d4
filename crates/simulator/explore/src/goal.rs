//! What a search looks for.

use raft_core::NodeId;

use crate::guarantees::{Summary, broken_without_harm, check_state, is_harmed};
use crate::milestones::Milestone;
use crate::tables::Effect;

/// Something that a search can recognize in a step or in a state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Goal {
    /// A guarantee is violated.
    Violation,
    /// Two nodes believe that they lead.
    TwoLeaders,
    /// Two nodes have led the same term.
    TwoLeadersInATerm,
    /// This node believes that it leads.
    Leads(NodeId),
    /// A follower drops entries.
    DroppedEntries,
    /// Two nodes have led the same term, or different entries are committed at one index.
    Harm,
    /// There is harm, or another guarantee of the paper's figure 3 is broken.
    BrokenFigure3,
}

impl Goal {
    #[inline]
    pub(crate) fn is_step(self, effect: &Effect) -> bool {
        match self {
            Goal::Violation => effect.violation.is_some(),
            Goal::DroppedEntries => effect.milestones.contains(&Milestone::Overwrite),
            Goal::TwoLeaders | Goal::TwoLeadersInATerm | Goal::Leads(_) | Goal::Harm | Goal::BrokenFigure3 => false,
        }
    }

    pub(crate) fn is_state(self, nodes: &[&Summary]) -> bool {
        let mut leaders = nodes.iter().filter(|node| node.leads());
        match self {
            Goal::Violation => check_state(nodes).is_err(),
            Goal::TwoLeaders => leaders.count() > 1,
            Goal::TwoLeadersInATerm => {
                (0..nodes.len()).any(|at| nodes[..at].iter().any(|other| other.shared_term(nodes[at]).is_some()))
            }
            Goal::Leads(id) => leaders.any(|leader| leader.id() == id),
            Goal::DroppedEntries => false,
            Goal::Harm => is_harmed(nodes),
            Goal::BrokenFigure3 => is_harmed(nodes) || broken_without_harm(nodes).is_some(),
        }
    }
}
