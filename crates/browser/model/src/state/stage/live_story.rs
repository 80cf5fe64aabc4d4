//! Writes the journal of the live run, and tells its story as far as all nodes have reported.
//!
//! Reports arrive in any order. For example, that of Node 2 about 100 ms can come after that of Node 3 about 110 ms. So the story stays
//! behind the slowest node, and the page asks for reports when a sentence waits for a node that has nothing to report.

use node::protocol::Report;
use raft_core::{Duration, Instant, NodeId};
use story::journal::{
    ActionId, Author, Entry, Journal, JournalAction, LoadSum, RecentCalls, Record, Setup, ToldAct, just_before,
};
use story::{NodeNews, Teller, ToldRun};

/// From this lag on, the story asks for reports even if no sentence waits. A paused node reports nothing by itself.
const LAG_ASKED: Duration = Duration::from_millis(2_000);
/// From this lag on, it goes on without a node that does not answer.
const LAG_MAX: Duration = Duration::from_millis(10_000);

/// What the page tells the live story.
#[derive(Debug)]
pub enum StoryInput {
    /// An act that is about to be carried out.
    Act(Author, ToldAct),
    /// Any other record of the journal.
    Record(Record),
    /// A node has got the message with which it boots.
    Booting(NodeId),
    /// The report of a node.
    Report(NodeId, Box<Report>),
    /// A node says that it has reported everything before this instant.
    Reported(NodeId, Instant),
    /// The cluster goes on from here.
    Resumed(Restart),
}

/// Why all nodes start anew.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Restart {
    /// They continue from an earlier instant.
    Rollback,
    /// They continue with the best log that is left.
    Recovery,
}

/// The journal and the story of the live run.
#[derive(Debug, Default)]
pub struct LiveStory {
    /// The journal.
    pub journal: Journal,
    /// The story and the lanes.
    pub teller: Teller,
    /// The calls of the load that the journal does not have yet.
    pub load: LoadSum,
    /// The story of the run from which the next rollback continues, if that is not the live run.
    pub next_past: Option<ToldRun>,
    recent_calls: RecentCalls,
    /// Whether the nodes are servers. They confirm no instants, so the story takes their reports as they come.
    has_servers: bool,
    running: Vec<Heard>,
    /// The action that further acts can join, with its instant.
    gesture: Option<(Instant, JournalAction)>,
    last_id: ActionId,
    setup: Option<Setup>,
    /// The entries that the recorder does not have yet.
    unsent: Vec<Entry>,
}

/// What the page has heard from a running node.
#[derive(Debug)]
struct Heard {
    id: NodeId,
    /// No report about an earlier instant is missing.
    until: Instant,
    /// When it got the message with which it boots. After a rollback, the state of its first report can be older.
    booted: Instant,
    has_state: bool,
}

impl Heard {
    /// Returns the first instant that the story leaves out if the node ends now. It keeps the state with which the node has booted.
    fn silent_from(&self) -> Instant {
        self.until.max(self.booted + Duration(self.has_state.into()))
    }
}

impl LiveStory {
    /// Starts with so many nodes, which are down.
    pub fn new(count: u8, has_servers: bool) -> LiveStory {
        LiveStory { teller: Teller::new(Instant(0), count), has_servers, ..LiveStory::default() }
    }

    /// Takes what happens at the present instant.
    pub fn take(&mut self, now: Instant, input: StoryInput) {
        match input {
            StoryInput::Act(author, act) => drop(self.act(now, JournalAction::new(ActionId(0), author, act))),
            StoryInput::Record(record) => self.write(now, record),
            StoryInput::Booting(id) => {
                self.forget(id);
                self.running.push(Heard { id, until: now, booted: now, has_state: false });
            }
            StoryInput::Report(id, report) => {
                let Some(heard) = self.running.iter_mut().find(|heard| heard.id == id) else {
                    return;
                };
                heard.until = heard.until.max(report.now);
                let at = if self.has_servers { report.now.min(now) } else { report.now.max(heard.booted) };
                let is_first = !std::mem::replace(&mut heard.has_state, true);
                self.teller.hear(at, id, if is_first { NodeNews::Began(report) } else { NodeNews::Report(report) });
            }
            StoryInput::Reported(id, until) => {
                if let Some(heard) = self.running.iter_mut().find(|heard| heard.id == id) {
                    heard.until = heard.until.max(until);
                }
            }
            StoryInput::Resumed(reason) => {
                if let Some(told) = self.next_past.take() {
                    self.take_over(told, now);
                }
                self.journal.roll_back(now);
                self.teller.roll_back(now, &self.journal);
                (self.gesture, self.setup, self.running, self.load, self.recent_calls) = Default::default();
                self.take(
                    now,
                    match reason {
                        Restart::Recovery => StoryInput::Act(Author::Person, ToldAct::Recover),
                        Restart::Rollback => StoryInput::Record(Record::Rollback),
                    },
                );
            }
        }
    }

    fn take_over(&mut self, told: ToldRun, now: Instant) {
        let fork = told.shared_until.unwrap_or_default();
        self.teller.take_over(fork, now, told.episodes, told.lanes);
        self.journal = told.journal;
        let ids = self.journal.actions(now).map(|(_, action)| action.id);
        self.last_id = ids.fold(self.last_id, ActionId::max);
    }

    /// Writes an action, and returns the number that it gives to it. Until [`LiveStory::end_gesture`], acts of one kind join the first.
    pub fn act(&mut self, now: Instant, mut action: JournalAction) -> ActionId {
        let at = match self.gesture.as_ref().filter(|_| self.joins(action.author, &action.acts[0])) {
            Some((at, first)) => {
                action.id = first.id;
                *at
            }
            None => {
                self.write_load(just_before(now));
                self.last_id.0 += 1;
                action.id = self.last_id;
                self.gesture = Some((now, action.clone()));
                now
            }
        };
        if let ToldAct::Crash(id) | ToldAct::Wipe(id) = action.acts[0]
            && let Some(heard) = self.forget(id)
            && !self.has_servers
            && heard.silent_from() < at
        {
            self.write(heard.silent_from(), Record::Silent(id));
        }
        let id = action.id;
        self.write(at, Record::Action(action));
        id
    }

    /// Counts the call of a script, and reports whether it is an action of its own. One that would cut a person's episode short counts as load.
    pub fn admits_script_call(&mut self, now: Instant) -> bool {
        let last = self.journal.actions(Instant::NEVER).next_back();
        let interrupts = self.teller.story.is_open() && last.is_some_and(|(_, action)| action.author == Author::Person);
        !self.recent_calls.is_load(now, Author::Script) && !interrupts
    }

    /// Writes the sum of the load between two episodes. A single call waits for the next sum.
    fn write_load(&mut self, at: Instant) {
        if self.load.count > 1 && !self.teller.story.is_open() {
            let record = self.load.take();
            self.write(at, record);
        }
    }

    /// Reports whether an act would join the last action.
    pub fn joins(&self, author: Author, act: &ToldAct) -> bool {
        self.gesture.as_ref().is_some_and(|(_, first)| first.author == author && first.acts[0].goes_with(act))
    }

    /// Reports whether further acts can join the last action.
    pub fn has_gesture(&self) -> bool {
        self.gesture.is_some()
    }

    /// Notes that all acts of a click are carried out.
    pub fn end_gesture(&mut self) {
        self.gesture = None;
    }

    /// Writes the settings if they have changed.
    pub fn note_setup(&mut self, now: Instant, setup: Setup) {
        if self.setup.replace(setup) != Some(setup) {
            self.write(now, Record::Setup(setup));
        }
    }

    fn forget(&mut self, id: NodeId) -> Option<Heard> {
        let position = self.running.iter().position(|heard| heard.id == id)?;
        Some(self.running.swap_remove(position))
    }

    fn write(&mut self, at: Instant, record: Record) {
        self.journal.add(at, record.clone());
        self.teller.add(at, record.clone());
        self.unsent.push((at, record));
    }

    /// Returns the new entries, for the recorder.
    pub fn take_unsent(&mut self) -> Vec<Entry> {
        std::mem::take(&mut self.unsent)
    }

    /// Tells the instants of which nothing is missing. Reports whether the story has changed.
    pub fn tell(&mut self, now: Instant) -> bool {
        if self.load.is_due(now) {
            self.write_load(now);
        }
        self.teller.tell_before(self.complete_before(now).max(Instant(now.0.saturating_sub(LAG_MAX.0))))
    }

    fn complete_before(&self, now: Instant) -> Instant {
        let heard = self.running.iter().filter(|_| !self.has_servers).map(|heard| heard.until);
        heard.chain(self.gesture.as_ref().map(|(at, _)| *at)).fold(now, Instant::min)
    }

    /// Returns the instant that the nodes should confirm, if the story waits for them.
    pub fn unreported_since(&self, now: Instant) -> Option<Instant> {
        let complete = self.complete_before(now);
        let is_needed = self.teller.awaited().is_some_and(|at| at < now) || now.since(complete) > LAG_ASKED;
        (is_needed && complete < now).then_some(complete + Duration(1))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_that_ends_while_it_boots_stays_down_whichever_instant_its_first_report_has() {
        let node = NodeId(1);
        for end in [ToldAct::Crash(node), ToldAct::Wipe(node)] {
            for reported in [1_000, 1_019, 1_020, 1_021, 5_000].map(Instant) {
                let mut live = LiveStory::new(3, false);
                live.take(Instant(1_000), StoryInput::Act(Author::Person, ToldAct::Start(node)));
                live.take(Instant(1_000), StoryInput::Booting(node));
                live.end_gesture();
                let followers = story::cluster::example(&[(raft_core::Role::Follower, 0); 3]);
                let status = followers.node(node).unwrap().status.clone().unwrap();
                let report = Report { now: reported, status, events: Vec::new(), log: None, queues: None };
                live.take(Instant(1_010), StoryInput::Report(node, Box::new(report)));
                for (at, act) in [(1_020, end.clone()), (9_000, ToldAct::Wipe(NodeId(2)))] {
                    live.take(Instant(at), StoryInput::Act(Author::Person, act));
                    live.end_gesture();
                }
                live.tell(Instant(5_000_000));
                let last = live.teller.story.episodes().last().unwrap().sentences.last().unwrap();
                let text = last.claim.to_string();
                assert_eq!(text, "Too many nodes are out of action, so new writes wait.", "{end:?}, {reported}");
            }
        }
    }

    #[test]
    fn a_script_has_three_actions_a_second_and_the_rest_of_its_calls_are_summed_up() {
        let (mut live, mut admitted) = (LiveStory::new(1, false), 0);
        for now in (0..12_000).map(|ms| Instant(ms * 1_000)) {
            if live.admits_script_call(now) {
                admitted += 1;
            } else {
                live.load.add(now, false);
            }
            live.tell(now);
        }
        live.take(Instant(12_000_000), StoryInput::Act(Author::Person, ToldAct::Crash(NodeId(1))));
        let counts = live.journal.entries().iter().map(|(_, record)| match record {
            Record::Load(count, 0) => Some(*count),
            _ => None,
        });
        assert_eq!((admitted, Vec::from_iter(counts)), (3, vec![Some(5_001), Some(5_001), Some(1_995), None]));
        assert!(!live.admits_script_call(Instant(20_000_000)), "the episode of the crash is open");
    }
}
