//! Makes a run from a scenario of the simulator.

use std::cell::RefCell;

use page_protocol::{RunId, Verdict};
use raft_core::{Instant, NodeId};
use sim::{Fault, FaultSpec, Move, Scenario};
use story::edited::OfChange;
use timeline::EventIndex;
use trace::RunEventKind;
use trace::tape::TAPE_BYTES_MAX;

use super::Run;
use super::external_event::ExternalEvent;
use super::findings::Failures;
use super::scenario_cuts::ScenarioCuts;
use super::verdict::verdict_of;
use crate::task::Yielder;

/// The maximum number of events of a scenario that are run: an hour of most scenarios.
const EVENTS_MAX: u64 = 6_000_000;
/// The memory limit of a scenario, in bytes, and the part of it for the timeline. It is low because the simulated world takes memory, too.
const SCENARIO_BYTES_MAX: usize = TAPE_BYTES_MAX / 4;
const SCENARIO_RECORD_BYTES_MAX: usize = SCENARIO_BYTES_MAX / 4;

impl Run {
    /// Runs a scenario, with the verdict of its simulated world.
    pub async fn of_scenario(
        members: &[NodeId],
        id: RunId,
        name: String,
        scenario: Scenario,
        yielder: &Yielder,
    ) -> Run {
        // The time after the last fault can be as long as the scenario, but is mostly short, so the progress leaves it out.
        let whole = scenario.settings.duration.0.max(1) as f64;
        let mut event_index = EventIndex::new(members.to_vec());
        event_index.limit(SCENARIO_RECORD_BYTES_MAX);
        let mut run = Run::new(members, id, name, SCENARIO_BYTES_MAX);
        run.judged_elsewhere = Some(Verdict::default());
        run.checked_run.disable_checks();
        let of_clients = RefCell::new(Vec::new());
        let mut cuts = ScenarioCuts::new(&scenario);
        let outcome = sim::run_recorded_async(
            &scenario,
            EVENTS_MAX,
            |event| {
                event_index.add_event(&event);
                cuts.note(&scenario, &event);
                if let RunEventKind::Invoked { .. } | RunEventKind::Returned { .. } | RunEventKind::GaveUp { .. } =
                    event.what
                {
                    of_clients.borrow_mut().push(event);
                }
            },
            async |segments, sent, progress| {
                let calls = of_clients.take();
                // Other scenarios can begin a new history, in which earlier answers do not count.
                if scenario.settings.is_about_harm() {
                    calls.iter().for_each(|event| run.evidence.note_call(event));
                }
                for (at, what) in ExternalEvent::merged(calls, sent) {
                    run.scenario_calls.push(at, what);
                }
                run.record_all(segments);
                while run.work(1 << 16) {}
                let events = progress.events as f64 / EVENTS_MAX as f64;
                yielder.pause((progress.now.0 as f64 / whole).max(events).min(0.99)).await;
            },
        )
        .await;
        run.failed_elsewhere = Failures {
            violation: outcome.violation.clone(),
            wrong_step: outcome.wrong_step.clone(),
            worse_vote: outcome.worse_vote.clone(),
        };
        let tape = &run.checked_run.tape;
        let nodes = tape.members().filter_map(|id| tape.node(id));
        run.judged_elsewhere = Some(Verdict {
            committed: nodes.map(|node| node.view().commit_index.0).max().unwrap_or_default(),
            ..verdict_of(outcome)
        });
        (run.scenario, run.scenario_cuts) = (Some(scenario), Some(cuts));
        // The world knows the fate of each message. A replay of the tape does not, because the nodes' own links are perfect here.
        run.event_index = event_index;
        run
    }

    /// Reports whether it is a scenario about harm in which a search sets each timer by hand at this instant.
    pub(super) fn has_timers_by_hand(&self, at: Instant) -> bool {
        let moves = self.scenario.as_ref().filter(|it| it.settings.is_about_harm()).map(|it| &it.moves);
        moves.and_then(|moves| moves.first()).is_some_and(|(first, _)| *first <= at)
    }

    /// Returns the statements about what a scenario without a rule does to disks.
    pub(crate) fn damage_statements(&self) -> Vec<(Instant, OfChange)> {
        let moves = self.scenario.iter().flat_map(|scenario| &scenario.moves);
        let statement = |&(at, next): &(Instant, Move)| match next {
            Move::Tear(node) => Some((at, OfChange::Torn { node })),
            Move::FlipBit(node) => Some((at, OfChange::Flipped { node })),
            _ => None,
        };
        let of_fault = |(fault, ended): (&Fault, Instant)| match fault.what {
            FaultSpec::FailedFlush { node } => Some((fault.at, OfChange::FlushFails { node })),
            FaultSpec::Miscount { node, .. } => Some((fault.at, OfChange::StoresLess { node })),
            FaultSpec::LateFlush { node } => Some((fault.at, OfChange::FlushHangs { node })),
            FaultSpec::GoBack { stays_behind, .. } => Some((ended, OfChange::RolledBack { except: stays_behind })),
            _ => None,
        };
        let faults = self.scenario_cuts.iter().filter(|_| self.lacks_rule()).flat_map(ScenarioCuts::begun);
        faults.filter_map(of_fault).chain(moves.filter_map(statement)).collect()
    }

    /// Reports whether it is a scenario that shows what a rule is for. Other scenarios have too many faults and requests to tell each.
    pub(crate) fn lacks_rule(&self) -> bool {
        self.scenario.as_ref().is_some_and(Scenario::is_ablated)
    }

    /// Reports whether it is a scenario whose single moves include calls of clients.
    pub fn has_calls_in_moves(&self) -> bool {
        let mut moves = self.scenario.iter().flat_map(|scenario| &scenario.moves);
        moves.any(|(_, next)| matches!(next, Move::Call(..)))
    }
}
