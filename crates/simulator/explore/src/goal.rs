//! What a search looks for.

use crate::guarantees::{Summary, broken_without_harm, check_state, is_harmed};
use crate::tables::Effect;

/// Something that a search can recognize in a step or in a state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Goal {
    /// A guarantee is violated.
    Violation,
    /// Two nodes have led the same term, or different entries are committed at one index.
    Harm,
    /// There is harm, or another guarantee of the paper's figure 3 is broken.
    BrokenFigure3,
}

impl Goal {
    #[inline]
    pub(crate) fn is_step(self, effect: &Effect) -> bool {
        self == Goal::Violation && effect.violation.is_some()
    }

    pub(crate) fn is_state(self, nodes: &[&Summary]) -> bool {
        match self {
            Goal::Violation => check_state(nodes).is_err(),
            Goal::Harm => is_harmed(nodes),
            Goal::BrokenFigure3 => is_harmed(nodes) || broken_without_harm(nodes).is_some(),
        }
    }
}
