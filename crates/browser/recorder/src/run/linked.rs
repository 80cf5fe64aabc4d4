//! What the link to an episode says of a run, beside its inputs and its journal.

use ftqueue::Operation;
use raft_core::{Instant, NodeId};
use serde::{Deserialize, Serialize};
use story::journal::{ActionId, Author, Journal, JournalAction, Record, Setup, ToldAct};
use story::what_if::Change;
use story::{Recall, Setting};
use trace::{ClientEvent, OpenCall, SimulatedFault, UserAction};

use super::Run;

/// What a link says of one of its runs.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Linked {
    /// The beginning of the first episode. Earlier ones are not told.
    pub from: Instant,
    /// The last instant of the run, unless it is a branch.
    pub until: Instant,
    /// The change, if it is a what-if.
    pub change: Option<Change>,
    /// What the sender's story knew at that beginning.
    pub recall: Recall,
    /// All calls that are open at its first state. A branch continues them.
    pub(crate) open_calls: Vec<OpenCall>,
    /// The results of these calls. The checkers do not get them, because they lack the beginnings.
    pub(crate) results: Vec<(Instant, u16, ClientEvent)>,
}

/// The same in version 1 of the link, which has no journal.
#[derive(Debug, Deserialize)]
pub(crate) struct FirstLinked {
    from: Instant,
    until: Instant,
    /// How many of the first acts of a branch only continue what the earlier run had begun.
    inherited_acts: usize,
    /// The position of the first act of the sender.
    first_own_act: Option<usize>,
    is_lesson: bool,
    change: Option<Change>,
    /// The sender's calls that wait at its beginning, as the acts with which a branch would continue them.
    pub(crate) waiting: Vec<UserAction>,
    open_calls: Vec<OpenCall>,
    results: Vec<(Instant, u16, ClientEvent)>,
    /// The sender's further calls, each with a node of its side.
    pub(crate) calls: Vec<(Instant, Operation, NodeId)>,
    pub(crate) settings: Vec<(Instant, Setting)>,
    has_disks: bool,
    /// Only the build of the sender could read these.
    _sentences: Vec<u8>,
}

impl Linked {
    /// Returns the calls from before its beginning that are still open at an instant.
    pub(crate) fn calls_open_at(&self, at: Instant) -> impl Iterator<Item = &OpenCall> {
        self.open_calls
            .iter()
            .filter(move |call| !self.results.iter().any(|(ended, client, _)| *ended <= at && *client == call.client))
    }
}

impl FirstLinked {
    /// Returns what later versions say, too.
    pub(crate) fn linked(&self) -> Linked {
        Linked {
            from: self.from,
            until: self.until,
            change: self.change,
            recall: Recall::default(),
            open_calls: self.open_calls.clone(),
            results: self.results.clone(),
        }
    }

    /// Gives its run the authors or the journal that follow from the rest.
    pub(crate) fn complete(&self, run: &mut Run) {
        if let Some(branch) = &mut run.branch {
            for (position, mark) in branch.marks.iter_mut().enumerate() {
                mark.is_inherited = position < self.inherited_acts;
                if self.first_own_act.is_some_and(|first| position >= first) {
                    mark.author = Author::Person;
                } else if self.is_lesson {
                    mark.author = Author::Lesson;
                }
            }
        } else if run.scenario.is_none() {
            let (first, mut journal) = (run.first_state(), self.known_entries(run.first_state()));
            run.guess_entries(&journal, first, Instant::NEVER)
                .into_iter()
                .for_each(|(at, record)| journal.add(at, record));
            if self.has_disks
                && let Some(node) =
                    run.checked_run.tape.cluster_at(self.until).nodes.into_iter().find_map(|(_, node)| node)
            {
                journal.add(first, Record::Setup(Setup::of(&node, true)));
            }
            run.journal = Some(journal);
        }
    }

    fn known_entries(&self, first: Instant) -> Journal {
        /// Its branches have their numbers already, and these are lower.
        const FIRST_ID: u32 = 1 << 20;
        let waiting = self.waiting.iter().filter_map(|act| match act {
            UserAction::Simulate(SimulatedFault::Confine(client, operation, id)) => {
                Some((first, ToldAct::Call(operation.clone()), Some(*id), Some(*client)))
            }
            UserAction::Simulate(SimulatedFault::SubmitBeside(id, operation)) => {
                Some((first, ToldAct::Call(operation.clone()), Some(*id), None))
            }
            _ => None,
        });
        let calls =
            self.calls.iter().map(|(at, operation, id)| (*at, ToldAct::Call(operation.clone()), Some(*id), None));
        let settings = self.settings.iter().map(|(at, setting)| (*at, ToldAct::Set(*setting), None, None));
        let mut journal = Journal::default();
        for ((at, act, beside, client), id) in waiting.chain(calls).chain(settings).zip((FIRST_ID..).map(ActionId)) {
            journal.add(at, Record::Action(JournalAction { beside, ..JournalAction::new(id, Author::Person, act) }));
            if let Some(call) = self.open_calls.iter().find(|call| Some(call.client) == client) {
                journal.add(at, Record::Begun(id, call.client, call.operation.clone()));
                if let Some((session, sequence)) = call.key {
                    journal.add(at, Record::Client(call.client, ClientEvent::Sent(session, sequence)));
                }
            }
        }
        journal
    }
}
