//! Carries out a person's actions at past instants, in branches.
//!
//! An action at the end of a branch extends that branch. An action at the very instant of the branch's latest action joins it, if nothing
//! continues from the branch: the branch is then rebuilt with both. Every other action starts a new branch.

use node::protocol::{MessageAction, ToNode};
use page_protocol::{FromRecorder, LIVE, RunId};
use raft_core::Instant;
use story::journal::{Author, Entry, Record, ToldAct};
use timeline::{FlightEnd, Subject};
use trace::UserAction;

use super::{Recording, cut};
use crate::run::{GOES_ON, Run};

/// Gets each action before it changes a run. The features together are such a filter.
pub(crate) trait ActionFilter {
    /// Reports whether the filter has carried out or refused the action itself. If not, the action goes into a branch.
    fn takes(&mut self, recording: &mut Recording, action: &UserAction) -> bool;

    /// Reports whether a run must stay as it is. An action in such a run starts a new branch.
    fn protects(&self, run: RunId) -> bool;
}

impl Recording {
    /// Adds an entry to the journal of the live run. A timer that a person has fired also gets a mark on the timeline.
    pub(crate) fn add_live_entry(&mut self, entry: Entry) {
        if let Record::Action(action) = &entry.1
            && let [ToldAct::FireTimer(node)] = action.acts[..]
        {
            self.record_manual_fault(entry.0, &UserAction::FireTimer(node));
        }
        self.live_mut().add_entry(entry);
    }

    /// Acts on the selected message, and explains its new fate.
    pub(crate) fn alter_message(&mut self, action: MessageAction, filter: &mut dyn ActionFilter) {
        let Some((to, message)) = self.view.grabbed else { return };
        if self.view.scripted.contains(&message) {
            return self.notify(
                "This run follows a script, so its messages cannot be changed. Act on a node to start a branch."
                    .to_owned(),
            );
        }
        let act = UserAction::AlterMessage { to, message, action };
        if self.view.run == LIVE && self.view.at.is_none() {
            self.out.push(FromRecorder::Tell(to, ToNode::AlterMessage { message, action }));
            self.record_manual_fault(self.now, &act);
            self.view.panel_is_stale = true;
        } else {
            self.watch_for_violation(filter, |recording, filter| recording.act(&act, filter));
        }
        let Some(Subject::Flight(chosen)) = self.timeline.scene.chosen else {
            return;
        };
        let mut flight = self.run_shown().event_index.flight(chosen.id, chosen.sent).unwrap_or(chosen);
        // The live run records the fate only after time has passed.
        if self.view.run == LIVE && self.view.at.is_none() && action == MessageAction::Drop {
            flight.end = FlightEnd::Lost;
        }
        if flight != chosen {
            self.choose(Some(Subject::Flight(flight)));
        }
    }

    /// Records an action on the live cluster as a fault. A held message is a fault until it is released; all others end at once.
    fn record_manual_fault(&mut self, at: Instant, act: &UserAction) {
        let text = act.to_string();
        let (key, lasts) = match act {
            UserAction::AlterMessage { message, action, .. } => {
                (format!("{message:?}"), *action == MessageAction::Hold)
            }
            _ => (text.clone(), false),
        };
        let run = self.live_mut();
        run.fault(at, key.clone(), None);
        run.fault(at, key.clone(), Some(text));
        if !lasts {
            run.fault(at, key, None);
        }
    }

    /// Carries out an action at the shown instant, in a branch, and runs that branch for [`GOES_ON`].
    pub(crate) fn act(&mut self, act: &UserAction, filter: &mut dyn ActionFilter) {
        if self.refuses_new_node(act) {
            return;
        }
        self.act_in_branch(act, filter);
        self.report_refusal(act);
    }

    fn act_in_branch(&mut self, act: &UserAction, filter: &mut dyn ActionFilter) {
        if filter.takes(self, act) {
            return;
        }
        let (run, at) = self.shown();
        let id = run.id;
        let goes_on = run.branch.is_some() && at >= run.end() && !filter.protects(id);
        if !filter.protects(id) && self.amend(id, at, act) {
            return;
        }
        let id = if goes_on {
            id
        } else {
            let Some(branch) = self.branch_at(id, at) else { return };
            branch
        };
        let Some(run) = self.runs.get_mut(&id) else { return };
        run.is_acted_on = true;
        run.act_as(Author::Person, &run.in_turn(act));
        run.extend(at + GOES_ON);
        (self.view.run, self.view.at) = (id, Some(at));
        self.view.is_stale = true;
    }

    /// Rebuilds a branch with one more action at the instant of its latest action. Returns whether it did: not if another run continues
    /// from the branch.
    fn amend(&mut self, id: RunId, at: Instant, act: &UserAction) -> bool {
        let Some(run) = self.runs.get(&id) else { return false };
        let last = run.branch.as_ref().and_then(|branch| branch.acts.last());
        let hangs = self.runs.values().any(|other| other.branched_from.is_some_and(|(parent, _)| parent == id));
        if last.is_none_or(|(last, _)| *last != at) || hangs {
            return false;
        }
        let Some(mut rebuilt) = self.rebuilt(run, id, at, &UserAction::clone) else {
            return false;
        };
        let end = run.end();
        rebuilt.extend(at);
        rebuilt.act_as(Author::Person, &rebuilt.in_turn(act));
        rebuilt.extend(end);
        if let Some(run) = self.runs.get_mut(&id) {
            rebuilt.name = std::mem::take(&mut run.name);
            rebuilt.notes = std::mem::take(&mut run.notes);
            rebuilt.branched_from = run.branched_from;
            rebuilt.is_acted_on = true;
            *run = rebuilt;
        }
        self.view.is_stale = true;
        true
    }

    /// Runs a branch again from its start, with its acts up to an instant as `change` returns them. The result ends with the last of these.
    pub fn rebuilt(
        &self,
        run: &Run,
        id: RunId,
        until: Instant,
        change: &dyn Fn(&UserAction) -> UserAction,
    ) -> Option<Run> {
        let (branch, (parent, left)) = run.branch.as_ref().zip(run.branched_from)?;
        let parent = self.runs.get(&parent).filter(|parent| parent.first() <= left)?;
        let (frames, in_progress) = (branch.frames.clone(), branch.in_progress.clone());
        let mut rebuilt = Run::branch(parent, id, left, frames, in_progress, branch.seed);
        if branch.world.settings().lets_nodes_guess() {
            rebuilt.let_nodes_guess();
        }
        for ((at, act), mark) in branch.acts.iter().zip(&branch.marks).filter(|((at, _), _)| *at <= until) {
            rebuilt.extend(*at);
            rebuilt.act_with(*mark, &change(act));
        }
        Some(rebuilt)
    }

    /// Starts a new branch at an instant of a run.
    pub(super) fn branch_at(&mut self, id: RunId, at: Instant) -> Option<RunId> {
        self.require_room(1).map_err(|why| self.notify(why)).ok()?;
        let parent = self.runs.get(&id)?;
        let mut run = self.new_branch(parent, at, at.0 ^ (u64::from(self.next_run) << 48));
        if let Some(action) = self.run_at(parent, at).first_action(at) {
            run.act_as(Author::Page, &action);
        }
        let branch = self.add_branch(run);
        self.warn_of_limit();
        Some(branch)
    }

    /// Stores a branch that the page has computed as an answer. It has the next number, and needs no room.
    pub fn add_computed_branch(&mut self, mut run: Run) -> RunId {
        run.is_computed = true;
        run.is_acted_on = false;
        let id = self.add_branch(run);
        self.drop_old_computed_runs();
        id
    }

    /// Stores a branch that has the next number.
    fn add_branch(&mut self, mut run: Run) -> RunId {
        let id = run.id;
        // Lessons and files use up the numbers of runs, but a person counts only branches.
        if number_in(&run.name) == id.0 {
            let all = self.runs.values().chain(self.deleted.iter().flat_map(|it| &it.runs));
            run.name = format!("Branch {}", all.map(|it| number_in(&it.name)).max().unwrap_or(0) + 1);
        }
        self.next_run += 1;
        self.runs.insert(id, run);
        id
    }

    /// Returns a branch with the next number, which continues the cuts and the calls at an instant of a run. It is not stored yet.
    pub fn new_branch(&self, run: &Run, at: Instant, seed: u64) -> Run {
        let parent = self.run_at(run, at);
        let start = parent.continuation(at);
        let mut run = Run::branch(parent, RunId(self.next_run), at, start.frames, start.in_progress, seed);
        run.extend(at);
        self.inherited_acts(parent, at).iter().for_each(|(mark, act)| run.act_with(*mark, &run.in_turn(act)));
        run
    }

    /// Runs the shown branch for another [`GOES_ON`], and shows its end.
    pub(crate) fn extend(&mut self) {
        if let Some(run) = self.runs.get_mut(&self.view.run) {
            let until = run.end() + GOES_ON;
            run.extend(until);
            self.view.at = None;
            self.view.is_stale = true;
        }
    }

    /// Gives a run another name.
    pub fn name(&mut self, run: RunId, name: &str) {
        if let Some(run) = self.runs.get_mut(&run)
            && !name.trim().is_empty()
        {
            run.name = cut(name.trim());
            run.renamed_at = Some(run.end());
            self.view.is_stale = true;
        }
    }

    /// Attaches a note to the shown instant. An empty text removes it.
    pub(crate) fn note(&mut self, text: &str) {
        let (_, at) = self.shown();
        if let Some(run) = self.runs.get_mut(&self.view.run) {
            if text.trim().is_empty() {
                run.notes.remove(&at);
            } else {
                run.notes.insert(at, cut(text.trim()));
            }
            self.view.is_stale = true;
        }
    }
}

/// Returns the number in the name of a branch, or 0. New branches get higher numbers.
fn number_in(name: &str) -> u32 {
    let number = name.strip_prefix("Branch ").and_then(|number| number.parse().ok());
    number.filter(|number| *number < u32::MAX / 2).unwrap_or(0)
}
