//! The search for the verdict on one change of Raft, and its words.

use model::state::numbers::grouped;
use model::state::panel::Panel;
use page_protocol::{ChangeOfRaft, RunId};
use trace::rules::titles;

use crate::messages::{ChangeVerdict, SearchedStates, VerdictKind, VerdictProgress};

/// The predictions that a person can make, with their names.
pub const PREDICTIONS: [(VerdictKind, &str); 3] =
    [(VerdictKind::Unsafe, "Unsafe"), (VerdictKind::Stuck, "Stuck"), (VerdictKind::NothingFound, "Harmless")];

/// A change, and what the page has found out about it.
#[derive(Clone, Debug, PartialEq)]
pub struct Trial {
    /// The change.
    pub change: ChangeOfRaft,
    /// What the person has predicted.
    pub expected: Option<VerdictKind>,
    /// Where the search stands.
    pub search: Search,
    /// The answer so far. After a stall, the search can still find harm.
    pub verdict: Option<ChangeVerdict>,
    /// The wall time until this kind of answer was known, in milliseconds.
    pub took_ms: u32,
    /// The newest run of the recorder when the page first sent it a run of this trial. Only later ones can be of this
    /// trial.
    pub opened_after: Option<RunId>,
}

/// Where the search for a verdict stands.
#[derive(Clone, Debug, PartialEq)]
pub enum Search {
    /// It goes on.
    Runs(VerdictProgress),
    /// It has its last answer.
    Ended,
    /// The person or another search has stopped it.
    Stopped,
    /// It has failed, for this reason.
    Failed(String),
}

impl Trial {
    /// Returns the change as an address has it: the edits as a person types them, or the name of the switch.
    pub fn change_text(&self) -> String {
        match &self.change {
            ChangeOfRaft::Edits(edits) => edits.all().iter().map(trace::edits::text).collect::<Vec<_>>().join("; "),
            ChangeOfRaft::Without(rule) => rule.name().to_owned(),
        }
    }

    /// Returns the answer in a word or two.
    pub fn headline(&self) -> &'static str {
        match (self.verdict.as_ref().map(|verdict| verdict.kind), &self.search) {
            (Some(VerdictKind::Unsafe), _) => "Unsafe.",
            (Some(VerdictKind::Stuck), _) => "Stuck.",
            (Some(VerdictKind::NothingFound), _) => "Nothing found.",
            (None, Search::Runs(_)) => "Finding out…",
            (None, _) => "No answer.",
        }
    }

    /// Compares the answer with the prediction. A search that has not ended cannot refute “unsafe”.
    pub fn comparison(&self) -> &'static str {
        match self.verdict.as_ref().map(|verdict| verdict.kind).zip(self.expected) {
            None => "",
            Some((VerdictKind::NothingFound, VerdictKind::NothingFound)) => "That fits what you expected.",
            Some((found, expected)) if found == expected => "You expected that.",
            Some((_, VerdictKind::Unsafe)) if matches!(self.search, Search::Runs(_)) => "Harm may still be found.",
            Some((_, VerdictKind::Unsafe)) => "You expected harm.",
            Some((_, VerdictKind::Stuck)) => "You expected a stall.",
            Some((_, VerdictKind::NothingFound)) => "You expected no trouble.",
        }
    }

    /// Says what the answer means, and what it does not.
    pub fn meaning(&self) -> &'static str {
        match self.verdict.as_ref().map(|verdict| (verdict.kind, verdict.run.is_some())) {
            None | Some((VerdictKind::Unsafe, _)) => "",
            Some((VerdictKind::Stuck, _)) => "A running majority gets nothing done, although Raft would:",
            Some((VerdictKind::NothingFound, false)) => {
                "No tried run does harm or stalls. That does not prove that none can."
            }
            Some((VerdictKind::NothingFound, true)) => {
                "A node takes a wrong step, but no tried run goes on from there to harm. That does not prove that none can."
            }
        }
    }

    /// Says how the search stands, or how long it took.
    pub fn status(&self) -> String {
        match (&self.search, self.verdict.is_some()) {
            (Search::Runs(progress), false) => progress.doing.clone(),
            (Search::Runs(_), true) => "The search for harm goes on.".to_owned(),
            (Search::Stopped, false) => "The search was stopped.".to_owned(),
            (Search::Stopped, true) => "The search for harm was stopped.".to_owned(),
            (Search::Failed(why), _) => why.clone(),
            (Search::Ended, _) => {
                format!("This took {}.{} s, in simulated clusters.", self.took_ms / 1_000, self.took_ms / 100 % 10)
            }
        }
    }

    /// Returns the name under which the page opens the run of the present answer.
    pub fn name_of_run(&self) -> Option<String> {
        let verdict = self.verdict.as_ref().filter(|verdict| verdict.run.is_some())?;
        Some(self.name_for(verdict.kind))
    }

    fn name_for(&self, kind: VerdictKind) -> String {
        let subject = match &self.change {
            ChangeOfRaft::Without(rule) => titles(&[*rule]),
            ChangeOfRaft::Edits(edits) => {
                let first = edits.all().first().map_or("", |edit| edit.line().name());
                ["“", first, "”"].concat()
            }
        };
        match kind {
            VerdictKind::Unsafe => format!("Unsafe: {subject}"),
            VerdictKind::Stuck => format!("Stuck: {subject}"),
            VerdictKind::NothingFound => format!("Wrong step: {subject}"),
        }
    }

    /// Returns the run of the present answer, if the recorder has it.
    pub fn run(&self, panel: &Panel) -> Option<RunId> {
        let (name, after) = self.name_of_run().zip(self.opened_after)?;
        let run = panel.runs.iter().find(|run| run.id > after && run.name == name);
        run.map(|run| run.id)
    }

    /// Reports whether a run of this trial is shown: that of the present answer, or the stall that came before it.
    pub fn is_shown(&self, panel: &Panel) -> bool {
        panel.shown().is_some_and(|run| self.has_found(run.id, &run.name))
    }

    /// Reports whether the page has sent the recorder a run of this trial, and the recorder has none yet.
    pub fn awaits_run(&self, panel: &Panel) -> bool {
        self.opened_after.is_some() && !panel.runs.iter().any(|run| self.has_found(run.id, &run.name))
    }

    fn has_found(&self, id: RunId, name: &str) -> bool {
        self.opened_after.is_some_and(|after| id > after)
            && PREDICTIONS.iter().any(|(kind, _)| self.name_for(*kind) == name)
    }
}

/// Says what a search of all states has covered, in three parts: its start, its reach, and its bounds.
pub fn coverage(search: &SearchedStates) -> [String; 3] {
    let [terms, commands, restarts, messages] = search.bounds;
    let states = grouped(search.states);
    let reach = match search.steps {
        Some(steps) => format!("all runs of up to {steps} steps, {states} states"),
        None => format!("all runs, {states} states"),
    };
    let bounds =
        format!("new terms: {terms}, commands: {commands}, restarts: {restarts}, messages in flight: {messages}");
    [search.from.clone(), reach, bounds]
}
