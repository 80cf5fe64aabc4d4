//! Gives each kind of run its entries of the journal: those that a page has written, those that follow from the acts of a branch, or a guess.

mod calls;
mod guess;

use raft_core::{Duration, Instant};
use serde::{Deserialize, Serialize};
use story::journal::{ActionId, Author, Entry, Journal, JournalAction, Record, Setup, ToldAct, just_before};
use trace::{Alteration, ClientEvent, SimulatedFault, UserAction};

use self::calls::{Caller, Calls};
use super::{Branch, CHECKED_ON_TAPE, Run};

/// Real nodes have carried out an action after this time, even on a busy machine.
const UNDER_WAY_MAX: Duration = Duration::from_millis(1_000);
/// While time stands still, each click moves it on by a few microseconds. This is enough for many clicks.
const STOPPED_CLICKS_MAX: Duration = Duration(100);

/// To which action an act of a branch belongs. Files and links store it.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Mark {
    pub(crate) id: ActionId,
    pub(crate) author: Author,
    /// Whether the act only continues what the earlier run had begun.
    pub is_inherited: bool,
    /// Whether it has changed nothing that a story tells, like the start of a running node.
    #[serde(skip)]
    is_idle: bool,
}

impl Mark {
    /// Returns the mark of an act that belongs to this action.
    pub fn new(id: ActionId, author: Author) -> Mark {
        Mark { id, author, is_inherited: false, is_idle: false }
    }

    /// Returns the mark of an act that continues this action of an earlier run.
    pub(crate) fn inherited(id: ActionId) -> Mark {
        Mark { is_inherited: true, ..Mark::new(id, Author::Page) }
    }
}

impl Run {
    /// Carries out the act of a script at the end of a branch. Files of earlier releases name no authors, but only a person calls at a cut.
    pub fn act(&mut self, act: &UserAction) {
        let is_at_cut = matches!(
            act,
            UserAction::Simulate(
                SimulatedFault::SubmitBeside(..) | SimulatedFault::Call(..) | SimulatedFault::CallInTurn(..)
            )
        );
        self.act_as(if is_at_cut { Author::Person } else { Author::Script }, act);
    }

    /// Carries out an act at the end of a branch. Acts of one kind at one instant are one action.
    pub fn act_as(&mut self, author: Author, act: &UserAction) {
        let Some(branch) = &self.branch else { return };
        let of_instant =
            branch.acts.iter().zip(&branch.marks).rev().take_while(|((at, _), _)| *at == branch.world.now());
        let mut told_acts = of_instant.filter_map(|((_, act), mark)| Some((told(act, *mark)?, mark)));
        // As in the live run, the first act of the last action decides.
        let first = told_acts.next().map(|last| {
            let id = last.1.id;
            told_acts.take_while(|(_, mark)| mark.id == id).last().unwrap_or(last)
        });
        let joined = first.filter(|(first, mark)| {
            mark.author == author && ToldAct::of(act).is_some_and(|next| first.goes_with(&next))
        });
        self.act_with(Mark::new(joined.map_or(branch.next_action, |(_, mark)| mark.id), author), act);
    }

    /// Returns a new act in the form that keeps the order of the person's calls. A stored act must be replayed as it is.
    pub fn in_turn(&self, act: &UserAction) -> UserAction {
        match &self.branch {
            Some(branch) => branch.world.in_turn(act),
            None => act.clone(),
        }
    }

    /// Carries out an act that has its mark already.
    #[deny(clippy::wildcard_enum_match_arm)]
    pub fn act_with(&mut self, mut mark: Mark, act: &UserAction) {
        let Some(branch) = &mut self.branch else { return };
        let running = |id| branch.world.nodes().find(|node| node.view().id == id);
        mark.is_idle = match *act {
            UserAction::Start(id) => running(id).is_some(),
            UserAction::Crash(id)
            | UserAction::FireTimer(id)
            | UserAction::Simulate(SimulatedFault::Alter(Alteration::CutLog(id, _))) => running(id).is_none(),
            UserAction::SetPaused(id, paused) => running(id).is_none_or(|node| node.is_paused() == paused),
            UserAction::Wipe(_)
            | UserAction::SetLink { .. }
            | UserAction::SetTiming(_)
            | UserAction::AlterMessage { .. }
            | UserAction::Submit(_)
            | UserAction::Simulate(_)
            | UserAction::SetRules(_)
            | UserAction::Admin(_)
            | UserAction::SetFeatures(_)
            | UserAction::SetPriority(..)
            | UserAction::Recover => false,
        };
        let done = branch.world.act_with_ticket(act, Some(branch.acts.len()));
        debug_assert!(done.is_ok(), "{CHECKED_ON_TAPE}");
        let now = branch.world.now();
        branch.acts.push((now, act.clone()));
        branch.marks.push(mark);
        branch.next_action = branch.next_action.max(after(mark.id));
        if let UserAction::Simulate(SimulatedFault::Alter(alteration)) = act {
            self.checked_run.tape.ablations.alterations.push((now, *alteration));
        }
    }

    /// Reports whether it is a branch in which this author has acted.
    pub(crate) fn has_acts_of(&self, author: Author) -> bool {
        (self.branch.iter().flat_map(|branch| &branch.marks)).any(|mark| mark.author == author)
    }

    /// Returns the instant of the recovery with which real nodes have begun this run, if they have.
    pub(crate) fn recovered_at(&self) -> Option<Instant> {
        let mut actions = self.journal.as_ref()?.actions(self.first_state());
        let (at, _) = actions.rfind(|(_, action)| action.acts == [ToldAct::Recover])?;
        Some(at)
    }

    /// Returns a number that none of its actions has.
    pub(super) fn next_action(&self) -> ActionId {
        let written =
            self.journal.iter().flat_map(|journal| journal.actions(Instant::NEVER)).map(|(_, action)| after(action.id));
        written.chain(self.branch.as_ref().map(|branch| branch.next_action)).fold(ActionId(1), ActionId::max)
    }

    /// Adds an entry that the page has written.
    pub(crate) fn add_entry(&mut self, (at, record): Entry) {
        let journal = self.journal.get_or_insert_default();
        if record == Record::Rollback {
            journal.roll_back(at);
        }
        journal.add(at, record);
    }

    /// Returns the last recorded instant. A single node rests after it has answered, so its client gets the answer after its last step.
    /// And a person can go on clicking while all nodes are down or paused, or while time stands still.
    pub(super) fn recorded_until(&self) -> Instant {
        let tape = &self.checked_run.tape;
        let running = tape.members().filter_map(|id| tape.node(id));
        let Some(journal) = &self.journal else {
            return tape.reached();
        };
        let later = &journal.entries()[journal.until(tape.reached()).len()..];
        let is_answer = |(_, record): &&Entry| matches!(record, Record::Client(_, ClientEvent::Returned(_)));
        match (later.last(), later.iter().rfind(is_answer)) {
            (Some((at, _)), _) if self.is_at_rest() || at.since(tape.reached()) < STOPPED_CLICKS_MAX => *at,
            (_, Some((at, _))) if running.count() == 1 => *at,
            _ => tape.reached(),
        }
    }

    /// Reports whether all nodes are down or paused, and have no input that waits to be replayed.
    pub(crate) fn is_at_rest(&self) -> bool {
        let tape = &self.checked_run.tape;
        let mut running = tape.members().filter_map(|id| tape.node(id));
        tape.next_at().is_none() && running.all(node::Node::is_paused)
    }

    /// Returns the acts that real nodes may not have carried out yet at an instant. Their clocks differ, and messages take time.
    pub(crate) fn acts_under_way(&self, at: Instant) -> Vec<&ToldAct> {
        let lasting = self.journal.iter().flat_map(|journal| journal.lasting_acts(at));
        lasting.filter(|(then, _)| at.since(*then) < UNDER_WAY_MAX).map(|(_, act)| act).collect()
    }

    /// Adds its entries up to an instant to the journal of the runs before it. If it has none, it guesses those after `guessed_from`.
    pub(crate) fn continue_journal(&self, journal: &mut Journal, guessed_from: Option<Instant>, until: Instant) {
        let entries = match (&self.journal, &self.branch, guessed_from) {
            (Some(own), ..) if journal.entries().is_empty() => own.until(until).to_vec(),
            (Some(own), ..) => {
                // In a file, it also has the entries of the earlier run at its first instant.
                let known = &journal.entries()[journal.until(just_before(self.left())).len()..];
                let is_new = |entry: &&Entry| entry.0 >= self.left() && !known.contains(entry);
                own.until(until).iter().filter(is_new).cloned().collect()
            }
            (None, Some(branch), _) => self.derive_entries(branch, journal),
            (None, None, Some(from)) => self.guess_entries(&Journal::default(), from, until),
            (None, None, None) => Vec::new(),
        };
        entries.into_iter().take_while(|(at, _)| *at <= until).for_each(|(at, record)| journal.add(at, record));
    }

    fn derive_entries(&self, branch: &Branch, earlier: &Journal) -> Vec<Entry> {
        let mut calls = Calls::after(earlier, self.left());
        let mut setup = earlier.setup_at(self.left()).map(|setup| Setup { has_disks: true, node_count: None, ..setup });
        let mut entries = Vec::from_iter(setup.map(|setup| (self.left(), Record::Setup(setup))));
        let mut callers = Vec::new();
        for (&(at, ref act), &mark) in branch.acts.iter().zip(&branch.marks) {
            let mut caller = Caller::Told(mark.id);
            let told = match act {
                UserAction::Recover => self.recoveries().any(|then| then == at).then_some(ToldAct::Recover),
                // Earlier releases have continued a call in line without its number.
                UserAction::Simulate(SimulatedFault::SubmitBeside(_, operation)) if at == self.left() => {
                    match calls.take_from_line(at, operation) {
                        Some(id) => {
                            caller = Caller::Told(id);
                            None
                        }
                        None => told(act, mark),
                    }
                }
                _ => told(act, mark),
            };
            match told {
                Some(ToldAct::Call(_)) if mark.author == Author::Page => caller = Caller::Untold,
                Some(ToldAct::Call(_)) if calls.recent.is_load(at, mark.author) => caller = Caller::Load,
                Some(told) => entries.push((at, Record::Action(action_of(act, told, mark)))),
                None => {}
            }
            callers.push(caller);
            entries.extend(setup.as_mut().and_then(|setup| change(setup, act)).map(|setup| (at, Record::Setup(setup))));
        }
        drop_stops_of_restarts(&mut entries);
        let caller_of = |calls: &mut Calls, at, client, operation: &_| match branch.world.ticket_of(client, at) {
            Some(position) => callers[position],
            None => calls.take_from_line(at, operation).map_or(Caller::Untold, Caller::Told),
        };
        entries.extend(calls.follow(self.client_events(), caller_of));
        entries.sort_by_key(|(at, _)| *at);
        entries
    }
}

/// Returns the number after this one, unless this one is guessed.
fn after(id: ActionId) -> ActionId {
    ActionId(if id.0 < guess::FIRST_ID { id.0 + 1 } else { 0 })
}

/// Returns how the journal has an act of a branch.
fn told(act: &UserAction, mark: Mark) -> Option<ToldAct> {
    match *act {
        _ if mark.is_inherited || mark.is_idle => None,
        // A lesson steers many messages, to get the order that it wants to show.
        UserAction::AlterMessage { .. } if mark.author == Author::Lesson => None,
        UserAction::Simulate(SimulatedFault::Alter(Alteration::CutLog(id, _))) => Some(ToldAct::Start(id)),
        _ => ToldAct::of(act),
    }
}

fn action_of(act: &UserAction, told: ToldAct, mark: Mark) -> JournalAction {
    let (beside, label) = match *act {
        UserAction::Simulate(SimulatedFault::SubmitBeside(id, _)) => (Some(id), None),
        UserAction::Simulate(SimulatedFault::Call(id, label, _) | SimulatedFault::CallInTurn(id, label, _)) => {
            (Some(id), label)
        }
        _ => (None, None),
    };
    JournalAction { beside, label, ..JournalAction::new(mark.id, mark.author, told) }
}

/// Applies an act to the settings, and returns them if it is about them.
fn change(setup: &mut Setup, act: &UserAction) -> Option<Setup> {
    match *act {
        UserAction::SetTiming(timing) => setup.timing = timing,
        UserAction::SetRules(rules) => setup.rules = rules,
        UserAction::SetFeatures(features) => setup.features = features,
        _ => return None,
    }
    Some(*setup)
}

/// Drops the crash of a node that starts or is wiped at the same instant, because no picture shows it. Each entry has at most one act.
fn drop_stops_of_restarts(entries: &mut Vec<Entry>) {
    let mut later = std::collections::BTreeSet::new();
    entries.reverse();
    entries.retain(|(at, record)| match record {
        Record::Action(action) => match action.acts[0] {
            ToldAct::Crash(id) | ToldAct::Wipe(id) if later.contains(&(*at, id)) => false,
            ToldAct::Start(id) | ToldAct::Wipe(id) => {
                later.insert((*at, id));
                true
            }
            _ => true,
        },
        _ => true,
    });
    entries.reverse();
}
