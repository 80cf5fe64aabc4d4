//! The trouble in which a switch stops the cluster. Random faults find these stalls too, but their runs hide the cause.
//!
//! They are only where a search begins. The checkers decide whether there is a stall, and whether Raft has none.

use ftqueue::{Label, Operation, QueueId, Read, Write};
use raft_core::{Duration, Features, Instant, NodeId, Rule};
use sim::{Fault, FaultSpec, Scenario};

use crate::situations::{LEADER_CRASH, crash, with_ordinary_timers};

/// The time with faults and calls, in milliseconds.
const LASTS_MS: u64 = 1_600;
/// The number of seeds that are tried. Each can elect another leader, and a stall can depend on that.
const SEEDS: u64 = 3;

/// A cluster of three founders, and what happens to it.
pub(crate) struct KnownStall {
    /// The end of the sentence "A majority gets nothing done …".
    pub(crate) condition: &'static str,
    spares: u8,
    /// Each fault, with its beginning in milliseconds. It lasts to the end.
    faults: Vec<(u64, FaultSpec)>,
    /// The call that gets no answer, if the simulator's own write would get through.
    call: Option<Operation>,
}

impl KnownStall {
    pub(crate) fn of(rule: Rule) -> Option<KnownStall> {
        let change = |voters, removed| FaultSpec::ChangeMembers { voters, learners: 0, removed };
        let (condition, spares, faults) = match rule {
            Rule::NoOpOnElection => ("when clients only read after an election", 0, vec![(900, LEADER_CRASH)]),
            Rule::TransferHasDeadline => (
                "when the leader hands over to a node that is down",
                0,
                vec![(900, crash(3)), (1_200, FaultSpec::Transfer { to: Some(NodeId(3)) })],
            ),
            Rule::CatchUpBeforeVoting => (
                "when new members are down",
                2,
                vec![(700, crash(4)), (700, crash(5)), (1_000, change(0b11000, 0b00110))],
            ),
            Rule::RemovedLeaderStepsDown => {
                ("after the leader was removed", 0, vec![(900, FaultSpec::RemoveLeader { stays_learner: false })])
            }
            Rule::KeepLastVoter => ("after all voters were removed", 0, vec![(900, change(0, 0b111))]),
            _ => return None,
        };
        let qid = QueueId(1);
        let call = match rule {
            Rule::NoOpOnElection => Some(Operation::Read(Read::Qsize { qid })),
            Rule::RemovedLeaderStepsDown => Some(Operation::Write(Write::Push { qid, item: 17 })),
            _ => None,
        };
        Some(KnownStall { condition, spares, faults, call })
    }

    /// Returns its runs without a rule.
    pub(crate) fn runs(&self, rule: Rule, features: Features) -> impl Iterator<Item = Scenario> {
        let at = |ms: u64| Instant(ms * 1_000);
        (0..SEEDS).map(move |seed| {
            let mut run = with_ordinary_timers(Scenario::for_moves(3 + self.spares, features, Some(rule)), seed);
            let lasts = Duration::from_millis(LASTS_MS);
            let settings = &mut run.settings;
            (settings.spares, settings.duration, settings.checks_all_running) = (self.spares, lasts, true);
            settings.checks_liveness = self.call.is_none();
            let fault = |&(ms, what): &_| Fault { at: at(ms), lasts, what };
            run.faults = self.faults.iter().map(fault).collect();
            if let Some(call) = self.call.clone() {
                run.operations =
                    vec![(at(600), 0, Operation::Write(Write::CreateQueue { label: Label(1) })), (at(1_500), 0, call)];
            }
            run
        })
    }
}
