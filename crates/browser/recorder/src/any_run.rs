//! The seam between the two kinds of runs.
//!
//! A *replayed* run is the inputs of our own nodes, and everything else comes from running them again. An *observed* run is only what the
//! nodes of another Raft have reported. Both give their span, their nodes at an instant, their events and their verdict. Branches,
//! rollbacks, futures and most exports need the inputs, and ask for them with [`AnyRun::tape`].

use std::borrow::Cow;

use observed::{Cursor, Finding, Guarantee, Judgement, Observable, Role, TooLarge, Verdict};
use raft_core::Instant;

use crate::files::{ReplayedRun, role_of};

/// A run of either kind.
pub enum AnyRun {
    /// A run of our own nodes.
    Replayed(Box<ReplayedRun>),
    /// A run of another Raft.
    Observed(Box<observed::Run>),
}

/// A node at an instant. A part is missing if an observed run does not show it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NodeSummary {
    /// Its name.
    pub name: String,
    /// Its role, if it runs.
    pub role: Option<Role>,
    /// Its term.
    pub term: Option<u64>,
    /// Its commit index.
    pub commit: Option<u64>,
    /// The index and the term of each entry after its snapshot.
    pub entries: Vec<(u64, Option<u64>)>,
}

impl AnyRun {
    /// Returns the run if it has the inputs of its nodes.
    pub fn tape(&self) -> Option<&ReplayedRun> {
        match self {
            AnyRun::Replayed(run) => Some(run),
            AnyRun::Observed(_) => None,
        }
    }

    /// Returns the first and the last instant, in microseconds.
    pub fn span(&self) -> (i64, i64) {
        match self {
            AnyRun::Replayed(run) => {
                let (first, last) = run.span();
                (first.0 as i64, last.0 as i64)
            }
            AnyRun::Observed(run) => run.span(),
        }
    }

    /// Returns the nodes after all events up to an instant.
    pub fn nodes_at(&self, at_us: i64) -> Vec<NodeSummary> {
        match self {
            AnyRun::Replayed(run) => {
                let nodes = run.cluster_at(Instant(at_us.max(0) as u64)).nodes.into_iter();
                let summaries = nodes.map(|(id, node)| {
                    let (name, view) = (id.to_string(), node.as_ref().map(|node| node.view()));
                    let Some(view) = view else {
                        return NodeSummary { name, ..NodeSummary::default() };
                    };
                    let terms = view.log.iter().map(|entry| Some(entry.term.0));
                    NodeSummary {
                        name,
                        role: Some(role_of(view.role)),
                        term: Some(view.term.0),
                        commit: Some(view.commit_index.0),
                        entries: (view.snapshot_index().0 + 1..).zip(terms).collect(),
                    }
                });
                summaries.collect()
            }
            AnyRun::Observed(run) => {
                let mut cursor = Cursor::default();
                let summaries = run.nodes.iter().zip(cursor.at(run, at_us)).map(|(node, state)| NodeSummary {
                    name: node.name.clone(),
                    role: state.role,
                    term: state.term,
                    commit: state.commit,
                    entries: state.entries_from(0).map(|(index, entry)| (index, entry.term)).collect(),
                });
                summaries.collect()
            }
        }
    }

    /// Returns the events that both kinds of runs have.
    ///
    /// # Errors
    /// A replayed run has too many.
    pub fn events(&self) -> Result<Cow<'_, observed::Run>, TooLarge> {
        match self {
            AnyRun::Replayed(run) => {
                let mut reader = observed::published::Reader::default();
                run.each_record(|record| reader.add_own(record));
                reader.finish().map(Cow::Owned)
            }
            AnyRun::Observed(run) => Ok(Cow::Borrowed(run)),
        }
    }

    /// Returns the verdict of the checker that suits the run, on each guarantee that both kinds can show. A violation of another guarantee
    /// is in [`ReplayedRun::verdict`].
    pub fn verdict(&self) -> Vec<Judgement> {
        match self {
            AnyRun::Replayed(run) => {
                let verdict = run.verdict();
                Observable::ALL.map(|it| judgement_of(&verdict, it.guarantee)).into()
            }
            AnyRun::Observed(run) => observed::judge(run),
        }
    }
}

/// Returns what the simulator's checkers have found about one guarantee.
fn judgement_of(verdict: &page_protocol::Verdict, guarantee: Guarantee) -> Judgement {
    let violation = verdict.violation.as_ref();
    let mut found = violation.into_iter().chain(&verdict.violating_steps);
    let own = found.find(|it| it.guarantee == guarantee);
    let unjudged = verdict.calls_unjudged.as_ref().filter(|_| guarantee == Guarantee::Linearizable);
    let (answer, text) = match (own, verdict.unjudged.as_ref().or(unjudged)) {
        (Some(own), _) => (Verdict::Broken, own.to_string()),
        (None, Some(why)) => (Verdict::Unknown, why.clone()),
        (None, None) if violation.is_some() => {
            (Verdict::Unknown, "The checkers stop at the first violation.".to_owned())
        }
        (None, None) => (Verdict::Held, String::new()),
    };
    let finding = own.map(|own| Finding { at_us: own.at.0 as i64, node: None, lines: Vec::new() });
    Judgement { guarantee, verdict: answer, text, finding }
}
