//! Tells wrong steps from harm, and has the sentence for each.

use std::fmt;

use raft_core::{NodeId, Rule};
use serde::{Deserialize, Serialize};
use trace::Guarantee;

use super::Harm;

/// The most words of a checker's own description that fit into a sentence.
const DETAIL_WORDS_MAX: usize = 14;

/// A check that only restates a rule, with the node that has failed it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Check {
    /// The rule itself.
    Rule(NodeId, Rule),
    /// A guarantee for which [`restates_rule`] holds.
    Guarantee(Option<NodeId>, Guarantee),
}

impl Check {
    /// Returns the node, if it was a single one.
    pub fn node(self) -> Option<NodeId> {
        match self {
            Check::Rule(node, _) => Some(node),
            Check::Guarantee(node, _) => node,
        }
    }
}

/// What the checkers have found at an instant. `Display` says it in at most 16 English words.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Finding {
    /// A step fails a check. It need not do harm.
    WrongStep {
        /// The check.
        check: Check,
        /// What the node did, in the words of the checker.
        detail: String,
    },
    /// The first harm of its kind.
    Harm(Harm),
}

/// Reports whether the violation of a guarantee is only a wrong step. The others are about harm, or about progress.
#[deny(clippy::wildcard_enum_match_arm)]
pub fn restates_rule(guarantee: Guarantee) -> bool {
    use Guarantee as G;
    match guarantee {
        G::ElectionSafety | G::StateMachineSafety | G::Linearizable | G::ItemsAccounted => false,
        G::Converges | G::ElectsInTime | G::CommitsInTime => false,
        G::OneVoteATerm
        | G::NoVoteForAWorseLog
        | G::LeaderAppendOnly
        | G::LogMatching
        | G::CommitByMajority
        | G::LeaderCompleteness
        | G::CommittedIsDurable
        | G::AcknowledgedIsDurable
        | G::RecoveredWhole
        | G::Monotonic
        | G::AppliedOnce
        | G::LeaderStays
        | G::LedByMandate
        | G::MembersFollowLog
        | G::OneChangeAtATime
        | G::StepsFollowRules => true,
    }
}

impl Finding {
    /// Returns the one node that it is about.
    pub fn actor(&self) -> Option<NodeId> {
        match *self {
            Finding::WrongStep { check, .. } => check.node(),
            Finding::Harm(Harm::TwoLeaders { second, .. } | Harm::TwoCommits { second, .. }) => Some(second),
            Finding::Harm(harm) => harm.leader(),
        }
    }
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (check, detail) = match self {
            Finding::Harm(harm) => return harm.fmt(f),
            Finding::WrongStep { check, detail } => (check, detail),
        };
        f.write_str(&match check {
            _ if detail.split(' ').count() <= DETAIL_WORDS_MAX => format!("Wrong step: {detail}."),
            Check::Rule(node, rule) => {
                format!("Wrong step: {node} breaks the rule “{}”.", trace::rules::title(*rule))
            }
            Check::Guarantee(Some(node), Guarantee::CommitByMajority) => {
                format!("Wrong step: {node} commits an entry that no majority has on disk.")
            }
            Check::Guarantee(Some(node), Guarantee::AcknowledgedIsDurable) => {
                format!("Wrong step: {node} answers before its disk has what it promises.")
            }
            Check::Guarantee(node, guarantee) => violation_text(*guarantee, *node, None),
        })
    }
}

/// Returns the sentence about a violation on a node. A `rival` has won the same term before.
pub fn violation_text(guarantee: Guarantee, node: Option<NodeId>, rival: Option<NodeId>) -> String {
    match (guarantee, node) {
        // The node can be the one that commits the entry.
        (Guarantee::LeaderCompleteness, _) => {
            return "Wrong step: a leader lacks an entry that was committed in an earlier term.".to_owned();
        }
        (Guarantee::OneVoteATerm, Some(node)) => {
            return format!("Wrong step: {node} does not keep its vote for the whole term.");
        }
        (Guarantee::CommitsInTime, _) => {
            return "Stuck: a majority runs and is connected, but no leader confirms the simulator’s test write."
                .to_owned();
        }
        (Guarantee::Converges, _) => {
            return "Stuck: all faults have ended, but the cluster does not finish its work.".to_owned();
        }
        _ => {}
    }
    let (is_step, guarantee) = (restates_rule(guarantee), guarantee.name());
    match (node, rival) {
        (Some(node), Some(rival)) => format!("{node} wins a term that {rival} has won. That violates “{guarantee}”."),
        (Some(node), None) if is_step => format!("Wrong step: {node} violates “{guarantee}”."),
        (Some(node), None) => format!("On {node}, the run violates the guarantee “{guarantee}”."),
        (None, _) => format!("The run violates the guarantee “{guarantee}”."),
    }
}
