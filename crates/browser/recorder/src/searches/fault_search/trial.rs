//! Runs one future, instant by instant, until its goal holds or its time is over.

use std::collections::BTreeMap;

use lessons::{Holding, Member, Moment, Names, Past, TimedActions};
use node::Node;
use node::protocol::{MessageSummary, NodeEvent, Reply};
use raft_core::{Duration, Event, Instant, NodeId};
use sim::World;
use sim::checked_run::{CheckedRun, as_found};
use trace::tape::{NodeSegment, TAPE_BYTES_MAX, TapeSegment};
use trace::{Membership, RunEvent, RunEventKind, UserAction};

use super::change::{Change, Planned};
use super::start::Ground;
use crate::run::EVENTS_AT_ONCE_MAX;

/// The longest time between two looks at the goal.
const LOOK_EVERY: Duration = Duration::from_millis(25);
/// The time between two runs of the checkers in a quick trial.
const CHECK_EVERY: Duration = Duration::from_millis(250);
/// Why the world returns no errors.
const UNCHECKED: &str = "a world without a checker finds no violation";

/// Something that a node has just done, and at which a fault can aim.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Cue {
    AskedForVotes,
    Voted,
    Elected,
    SentHeartbeat,
    SentEntries,
    Appended,
    Answered,
}

/// One future. It acts only after all events of an instant, as a branch does.
pub(super) struct Trial<'a> {
    pub(super) ground: &'a Ground,
    pub(super) world: World<'static>,
    /// What nodes have done in the last [`Trial::advance`].
    pub(super) cues: Vec<(Cue, NodeId)>,
    pub(super) done: Vec<Planned>,
    pub(super) actions: TimedActions,
    /// All events, in an exact trial.
    pub(super) events: Vec<RunEvent>,
    is_exact: bool,
    checked: Option<CheckedRun>,
    /// For each member that has been down, the node that would have started from its disk.
    disks: BTreeMap<NodeId, Node>,
    past: Past,
    holding: Holding,
    is_met: bool,
    /// Whether more than heartbeats happened since the last look.
    has_news: bool,
    looked_at: Instant,
    next_check: Instant,
}

impl<'a> Trial<'a> {
    /// Starts a future that does only the work that its goal needs. It can notice the goal late.
    pub(super) fn quick(ground: &'a Ground, seed: u64) -> Trial<'a> {
        Trial::new(ground, seed, false)
    }

    /// Starts a future that runs the checkers and looks at the goal at every instant.
    pub(super) fn exact(ground: &'a Ground, seed: u64) -> Trial<'a> {
        Trial::new(ground, seed, true)
    }

    fn new(ground: &'a Ground, seed: u64, is_exact: bool) -> Trial<'a> {
        let is_checked = is_exact || ground.goal.needs_checkers;
        let checked_run = || {
            let mut run = CheckedRun::new(&ground.start.members, TAPE_BYTES_MAX);
            run.remember_commit(ground.start.commit);
            run
        };
        let mut trial = Trial {
            ground,
            world: ground.world(seed),
            cues: Vec::new(),
            done: Vec::new(),
            actions: Vec::new(),
            events: Vec::new(),
            is_exact,
            checked: is_checked.then(checked_run),
            disks: BTreeMap::new(),
            past: ground.past.clone(),
            holding: Holding::default(),
            is_met: false,
            has_news: false,
            looked_at: ground.start.fork.from.at,
            next_check: ground.start.fork.from.at,
        };
        trial.finish_instant();
        trial.collect_segments();
        trial.look();
        if let Some(action) = &ground.start.first_action {
            trial.carry_out([action.clone()]);
        }
        trial
    }

    pub(super) fn now(&self) -> Instant {
        self.world.now()
    }

    /// Reports whether the goal holds. The trial then stands still.
    pub(super) fn is_met(&self) -> bool {
        self.is_met
    }

    pub(super) fn is_over(&self) -> bool {
        self.is_met || self.now() >= self.ground.until || self.world.events() >= EVENTS_AT_ONCE_MAX
    }

    /// Returns the hash of all nodes of an exact trial.
    pub(super) fn hash(&self) -> u64 {
        (self.checked.as_ref()).map_or(0, |checked| checked.tape.cluster_at(self.now()).hash())
    }

    pub(super) fn members(&self) -> Vec<Member<'_>> {
        let mut nodes = self.world.nodes().peekable();
        let member = |&id| {
            let running = nodes.next_if(|node| node.view().id == id);
            Member { id, runs: running.is_some(), node: running.or_else(|| self.disks.get(&id)) }
        };
        self.ground.start.members.iter().map(member).collect()
    }

    /// Reports whether a node is in the latest configuration that any node has.
    fn is_member(&self, id: NodeId) -> bool {
        let views = self.members().into_iter().filter_map(|member| member.node).map(Node::view);
        let latest = views.max_by_key(|view| view.configuration_index);
        latest.is_none_or(|view| view.configuration.member(id).is_some())
    }

    /// Moves to the next instant at which something happens, but not beyond `until`. Returns false if it cannot move.
    pub(super) fn advance(&mut self, until: Instant) -> bool {
        self.cues.clear();
        let next_look = (self.looked_at + LOOK_EVERY).min(self.ground.until);
        let until = until.min(next_look);
        if self.is_over() || until <= self.now() {
            return false;
        }
        if !self.step(until) {
            self.world.run_until(until, |_| false).expect(UNCHECKED);
        }
        self.finish_instant();
        if self.has_news || self.is_exact || self.ground.goal.needs_every_instant || self.now() >= next_look {
            self.look();
        }
        true
    }

    /// Carries out a change now, unless the trial is over.
    pub(super) fn apply(&mut self, group: u32, change: Change) {
        let (at, members) = (self.now(), self.members());
        let actions = change.actions(|from, to| {
            let mut links = members.iter().find(|member| member.id == from)?.node?.links();
            links.find_map(|(peer, link)| (peer == to).then_some(link))
        });
        // A person cannot start a node that is no member, either.
        let is_possible = !matches!(change, Change::Restart(id) if !self.is_member(id));
        if self.is_over() || actions.is_empty() || !is_possible {
            return;
        }
        self.done.push(Planned { at, group, change });
        self.carry_out(actions);
    }

    /// Carries out actions now, unless the trial is over. They belong to no [`Change`].
    pub(super) fn carry_out(&mut self, actions: impl IntoIterator<Item = UserAction>) {
        if self.is_over() {
            return;
        }
        let at = self.now();
        for action in actions {
            self.act(&action);
            self.actions.push((at, action));
            self.finish_instant();
        }
        self.collect_segments();
        self.look();
    }

    fn act(&mut self, action: &UserAction) {
        let running = self.world.nodes().count();
        self.world.act(action).expect(UNCHECKED);
        if let UserAction::FireTimer(id) | UserAction::AlterMessage { to: id, .. } = *action
            && self.world.nodes().any(|node| node.view().id == id)
        {
            self.note_step();
        }
        // The world of a branch does not report starts and crashes.
        if let UserAction::Crash(node) | UserAction::Start(node) = *action
            && running != self.world.nodes().count()
        {
            let started = self.world.nodes().find(|it| it.view().id == node);
            let what = started.map_or(RunEventKind::Crashed { node }, |it| RunEventKind::Started {
                node,
                boot: it.boot_number(),
                recovery: as_found(it),
                role: it.view().role,
                membership: Membership::of(it),
            });
            self.past.note(&RunEvent { at: self.now(), what });
        }
    }

    /// Carries out the next event, if it is due by `until`.
    fn step(&mut self, until: Instant) -> bool {
        let has_stepped = self.world.step(until).expect(UNCHECKED);
        if has_stepped {
            self.note_step();
        }
        has_stepped
    }

    /// Notes what a node has reported about its last input.
    fn note_step(&mut self) {
        if let Some(node) = self.world.touched() {
            for (_, event) in self.world.node_events() {
                if let Some(cue) = cue_of(event) {
                    self.cues.push((cue, node));
                }
                if !event.is_routine() && !matches!(event, NodeEvent::Raft(Event::ElectionTimerSet { .. })) {
                    self.past.note_event(node, event);
                    self.has_news = true;
                }
            }
        }
    }

    fn finish_instant(&mut self) {
        while self.world.events() < EVENTS_AT_ONCE_MAX && self.step(self.now()) {}
        for event in self.world.take_events() {
            self.past.note(&event);
            self.has_news = true;
            self.events.extend(self.is_exact.then_some(event));
        }
    }

    fn collect_segments(&mut self) {
        for NodeSegment { node, boot, segment } in self.world.take_segments() {
            if let TapeSegment::Down { starts_as: Some(state), .. } = &segment {
                self.disks.extend(Node::load(state).map(|disk| (node, disk)));
            }
            if let Some(checked) = &mut self.checked {
                // A branch leaves out a boot that cannot be rebuilt, too.
                let _ = checked.add_segment(node, boot, segment);
            }
        }
    }

    fn check(&mut self) {
        self.next_check = (self.now() + CHECK_EVERY).min(self.ground.until);
        self.collect_segments();
        let Some(checked) = &mut self.checked else { return };
        let mut note = |event: RunEvent| {
            if let RunEventKind::Violated { .. } = event.what {
                self.past.note(&event);
            }
            if self.is_exact {
                self.events.push(event);
            }
        };
        if !checked.has_started() {
            checked.start_known_members(&mut note);
        }
        while checked.replay_next(&mut note) {}
        checked.set_history(self.world.history());
        checked.judge_calls(&mut note);
    }

    fn look(&mut self) {
        let at = self.now();
        if self.checked.is_some() && (self.is_exact || at >= self.next_check) {
            self.check();
        }
        let moment = Moment { at, members: self.members(), past: &self.past };
        let mut holding = self.holding;
        self.is_met = holding.is_met(&self.ground.goal.condition, &moment, &Names::default());
        (self.holding, self.looked_at, self.has_news) = (holding, at, false);
    }
}

fn cue_of(event: &NodeEvent) -> Option<Cue> {
    Some(match event {
        NodeEvent::Sent { summary, .. } => match summary {
            MessageSummary::RequestVote { .. } => Cue::AskedForVotes,
            MessageSummary::Vote { granted: true, .. } => Cue::Voted,
            MessageSummary::Heartbeat { .. } => Cue::SentHeartbeat,
            MessageSummary::Append { .. } => Cue::SentEntries,
            _ => return None,
        },
        NodeEvent::Raft(Event::BecameLeader { .. }) => Cue::Elected,
        NodeEvent::Raft(Event::Appended { .. }) => Cue::Appended,
        NodeEvent::Replied { reply: Reply::Answered(_), .. } => Cue::Answered,
        _ => return None,
    })
}
