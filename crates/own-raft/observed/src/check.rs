//! Judges an observed run.
//!
//! The simulator's checkers know every flush, and would call a correct run broken without them. This one knows only what lines say. The
//! clocks of two files may differ, so no check depends on the order of two nodes' events, unless [`crate::Evidence`] vouches for it.

mod elections;
mod findings;
mod linearizability;
mod logs;
mod messages;
mod rules;

use crate::event::{Event, Kind, Node};
use crate::run::Run;
use crate::state::NodeState;
use crate::verdict::{Guarantee, Judgement, Observable, Stall, Verdict};
use elections::Elections;
use findings::Findings;
use logs::Logs;
use messages::Deliveries;
pub use rules::wrong_step;

/// An event of a node, with everything that a check needs to know about the past.
struct Step<'a> {
    position: usize,
    event: &'a Event,
    node: Node,
    /// All nodes, after this event.
    nodes: &'a [NodeState],
    lives: &'a [Life],
}

impl Step<'_> {
    fn state(&self) -> &NodeState {
        &self.nodes[self.node.index()]
    }
}

/// The positions of a node's latest events of some kinds.
#[derive(Clone, Debug, Default)]
struct Life {
    started: Option<usize>,
    /// The latest start after which it may have had no data.
    maybe_emptied: Option<usize>,
    elected: Option<usize>,
    /// The term and the commit index since its start, each with its event.
    term: Option<(u64, usize)>,
    commit: Option<(u64, usize)>,
}

/// Returns the verdict on each guarantee, in the order of [`Observable::ALL`].
pub fn judge(run: &Run) -> Vec<Judgement> {
    let mut findings = check_events(run);
    for (position, event) in run.events.iter().enumerate() {
        if let Kind::Failure(text, Some(guarantee)) = &event.kind {
            findings.add_testimony(*guarantee, position, text);
        }
    }
    let judge = |observable: Observable| match observable.guarantee {
        Guarantee::Linearizable => linearizability::judge(run),
        _ => findings.judgement(observable),
    };
    let doubt = |judgement: Judgement| match judgement.verdict {
        Verdict::Held if run.evidence.has_unread_records => Judgement {
            verdict: Verdict::Unknown,
            text: "The readable lines agree with it, but others are unreadable.".to_owned(),
            ..judgement
        },
        Verdict::Held if run.evidence.is_guessed => Judgement {
            verdict: Verdict::Unknown,
            text: "The patterns are only guessed. As they read the lines, nothing contradicts it.".to_owned(),
            ..judgement
        },
        _ => judgement,
    };
    Observable::ALL.map(judge).map(doubt).into()
}

/// Returns where progress stops, if the tester of the run has said so.
pub fn stall(run: &Run) -> Option<Stall> {
    run.events.iter().enumerate().find_map(|(position, event)| match &event.kind {
        Kind::Stall(text) => Some(Stall { text: text.to_string(), finding: findings::finding(run, &[position]) }),
        _ => None,
    })
}

fn check_events(run: &Run) -> Findings<'_> {
    let mut findings = Findings::new(run);
    let mut first = 0;
    for history in run.events.split(|event| event.kind == Kind::Reset) {
        findings.forget_losses();
        check_history(run, first, history, &mut findings);
        first += history.len() + 1;
    }
    findings
}

/// Checks the events between two resets. The first has the position `first` in the run.
fn check_history(run: &Run, first: usize, events: &[Event], findings: &mut Findings<'_>) {
    let mut nodes = vec![NodeState::default(); run.nodes.len()];
    let mut lives = vec![Life::default(); run.nodes.len()];
    let (mut elections, mut logs, mut deliveries) = (Elections::default(), Logs::default(), Deliveries::new(events));
    for (position, event) in (first..).zip(events) {
        let Some(node) = event.node else {
            elections.check_witness(position, &lives, findings);
            continue;
        };
        let (state, life) = (&mut nodes[node.index()], &mut lives[node.index()]);
        if event.kind == Kind::Wipe {
            findings.add_loss(node, state.term);
        }
        let led = state.leads().then_some(state.term);
        state.apply_role(event);
        let is_elected = state.leads() && led != Some(state.term);
        let dropped = state.apply_log(position, event);
        life.follow(position, event, findings);
        if is_elected {
            life.elected = Some(position);
        }
        let step = Step { position, event, node, nodes: &nodes, lives: &lives };
        elections.check(&step, findings);
        deliveries.check(&step, findings);
        logs.check(&step, &dropped, findings);
    }
    elections.finish(findings);
}

impl Life {
    /// Notes an event of this node, and checks that its term and its commit index do not fall.
    fn follow(&mut self, position: usize, event: &Event, findings: &mut Findings<'_>) {
        if let Kind::Start { .. } | Kind::Wipe | Kind::Stop = event.kind {
            (self.term, self.commit) = (None, None);
            if event.kind != Kind::Stop
                && self.started.replace(position).is_some()
                && event.kind != (Kind::Start { may_be_empty: false })
            {
                self.maybe_emptied = Some(position);
            }
        }
        let (known, value) = match (&event.kind, event.term) {
            (Kind::Role(_) | Kind::Start { .. }, Some(term)) => (&mut self.term, term),
            (Kind::Commit(index), _) => (&mut self.commit, *index),
            _ => return,
        };
        let run = findings.run;
        let Some((old, before)) = known.replace((value, position)).filter(|_| run.evidence.has_starts) else {
            return;
        };
        findings.add_check(Guarantee::Monotonic);
        // A clock that jumps back swaps two lines. So the file must agree with the clock.
        let earlier = run.events[before].line;
        if value < old && earlier.file == event.line.file && earlier.number < event.line.number {
            let name = event.node.map_or("", |node| run.name(node));
            let text = || match event.kind {
                Kind::Commit(_) => format!("The commit index of {name} falls from {old} to {value}."),
                _ => format!("The term of {name} falls from {old} to {value}, without a restart."),
            };
            findings.accuse(Guarantee::Monotonic, None, &[position, before], text);
        }
    }
}
