//! What all futures of a search share: their first instant and their goal.

use ftqueue::{Answer, Operation};
use lessons::{Condition, Input, Past};
use page_protocol::RunId;
use raft_core::{Duration, Instant, NodeId};
use serde::{Deserialize, Serialize};
use sim::World;
use sim::check::KnownCommit;
use trace::tape::{TAPE_BYTES_MAX, Tape, TapeSegment};
use trace::{CallNumber, RunEvent, RunEventKind, UserAction};

use crate::run::Continuation;

/// The place at which a future leaves a run.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Fork {
    pub(crate) run: RunId,
    /// The hash of all nodes there.
    pub(crate) hash: u64,
    pub(crate) from: Continuation,
}

/// An instant of a run, as it travels to the searching Workers.
#[derive(Serialize, Deserialize)]
pub(crate) struct Start {
    pub(crate) fork: Fork,
    /// What every future does first.
    pub(crate) first_action: Option<UserAction>,
    pub(crate) members: Vec<NodeId>,
    /// The state or the disk of each member, with the number of its boot.
    pub(crate) segments: Vec<(NodeId, u32, TapeSegment)>,
    /// The latest writes that were answered before, if the goal is to lose one.
    pub(crate) answered: Vec<(Operation, Answer)>,
    /// The last commit, which the nodes may have forgotten.
    pub(crate) commit: Option<KnownCommit>,
    /// The guarantee that was violated before.
    pub(crate) violation: Option<String>,
}

/// A condition, and the costly things that it depends on.
pub(crate) struct Goal {
    pub(super) condition: Condition,
    pub(super) needs_checkers: bool,
    /// Whether a mere heartbeat can make it true.
    pub(super) needs_every_instant: bool,
    pub(crate) needs_earlier_writes: bool,
    /// The numbers of the nodes that it names.
    pub(crate) nodes: Vec<i64>,
}

impl Goal {
    /// Parses a sentence, or returns what is wrong with it.
    pub(crate) fn parse(text: &str) -> Result<Goal, String> {
        let condition: Condition = text.parse()?;
        Ok(Goal {
            needs_checkers: condition.reads(Input::Verdict),
            needs_every_instant: condition.reads(Input::EveryInstant),
            needs_earlier_writes: condition.reads(Input::AnsweredWrites),
            nodes: condition.node_numbers(),
            condition,
        })
    }
}

/// A [`Start`] from which worlds can be created.
pub(super) struct Ground {
    pub(super) start: Start,
    pub(super) goal: Goal,
    /// The last instant of each future.
    pub(super) until: Instant,
    pub(super) past: Past,
    tape: Tape,
}

impl Ground {
    pub(super) fn new(mut start: Start, goal: Goal, lasts: Duration) -> Result<Ground, String> {
        let at = start.fork.from.at;
        let mut tape = Tape::new(&start.members, TAPE_BYTES_MAX);
        for (node, boot, segment) in start.segments.drain(..) {
            tape.add_segment(node, boot, segment).map_err(|why| why.to_string())?;
        }
        tape.start_known_members(&mut Vec::new());
        let mut past = Past::default();
        past.begin_with(tape.members().filter_map(|id| tape.node(id)));
        let mut note = |what| past.note(&RunEvent { at, what });
        for (operation, answer) in start.answered.drain(..) {
            let (client, call, result) = (0, CallNumber(u64::MAX), Ok(answer));
            note(RunEventKind::Invoked { client, call, operation });
            note(RunEventKind::Returned { client, call, result });
        }
        if let Some(text) = start.violation.clone() {
            note(RunEventKind::Violated { text });
        }
        past.mark(at);
        Ok(Ground { start, goal, until: at + lasts, past, tape })
    }

    /// Returns the same world that a branch with this seed gets.
    pub(super) fn world(&self, seed: u64) -> World<'static> {
        // The world reports the calls as new ones, so the goal can be about them.
        self.start.fork.from.world(&self.tape, seed, |_| None)
    }
}
