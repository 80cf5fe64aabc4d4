//! The client of a person on the stage: where it stands, and which nodes its calls reach.

use std::cell::Cell;

use leptos::prelude::*;
use raft_core::{Duration, Instant, NodeId};
use story::Suggestion;
use story::client_talks::Talk;
use story::journal::{QueueName, Record};
use story::viewpoint::Viewpoint;

use crate::control::app::App;
use crate::control::browser;
use crate::state::stage::live_story::Input;
use crate::state::stage::player::Player;

/// The state of *You*.
#[derive(Default)]
pub(in crate::control::app) struct You {
    /// The node whose side a person has taken at an earlier instant or in a branch.
    in_past: Cell<Option<NodeId>>,
    /// The queue that they have chosen there.
    queue_in_past: Cell<Option<QueueName>>,
    /// Whether time stands because of *Cut*.
    pub(in crate::control::app) waits_at_cut: Cell<bool>,
}

impl App {
    /// Returns the node beside which the person stands at the shown instant: the leader of their side, if it has one.
    pub(crate) fn your_node(&self) -> NodeId {
        // The calls of a lesson reach both sides of a cut, so its client goes to the node that it has asked last.
        let chosen = if !self.can_take_sides() && !self.shown().sides().is_empty() {
            self.shown_lanes().talks.last_node(self.shown_at())
        } else {
            self.you.in_past.get().filter(|_| self.shows_past())
        };
        self.shown()
            .node_at_place(chosen.or_else(|| self.shown_journal().place_at(self.shown_at())))
    }

    /// Notes where the person stands in the present, so that a replay shows them there.
    pub(in crate::control::app) fn note_your_place(&self) {
        if !self.shows_past() {
            self.you.in_past.set(None);
            self.forget_choices();
            self.walk_to(self.your_node());
        }
    }

    fn walk_to(&self, id: NodeId) {
        if self.shown_journal().place_at(Instant::NEVER) != Some(id) {
            self.note(self.now(), Input::Record(Record::Place(id)));
        }
    }

    /// Returns the queue that the person wants to see at the shown instant.
    pub(crate) fn your_queue(&self) -> Option<QueueName> {
        self.you
            .queue_in_past
            .get()
            .filter(|_| self.shows_past())
            .or_else(|| self.shown_journal().queue_at(self.shown_at()))
    }

    /// Shows another queue.
    pub(crate) fn choose_queue(&self, name: QueueName) {
        if self.shows_past() {
            self.you.queue_in_past.set(Some(name));
        } else {
            self.note(self.now(), Input::Record(Record::Queue(name)));
        }
        self.touch();
    }

    /// Lets the journal decide again where the person stands at an earlier instant.
    pub(in crate::control::app) fn forget_side(&self) {
        self.you.in_past.set(None);
    }

    /// Lets the journal decide again which queue an earlier instant shows.
    pub(in crate::control::app) fn forget_choices(&self) {
        self.you.queue_in_past.set(None);
    }

    /// Returns what the journal says of the shown instant, with what the person has chosen there.
    pub(crate) fn viewpoint(&self) -> Viewpoint {
        let (journal, at) = (self.shown_journal(), self.shown_at());
        // The learner is the client of a lesson.
        let told = if self.shows_lesson() {
            journal.viewpoint_of(at, |_| true)
        } else {
            journal.viewpoint(at)
        };
        Viewpoint {
            place: Some(self.your_node()),
            queue: self.your_queue(),
            ..told
        }
    }

    /// Puts the person on the side of a node.
    pub(crate) fn stand_beside(&self, id: NodeId) {
        if self.shows_past() {
            self.you.in_past.set(Some(id));
        } else {
            self.walk_to(id);
        }
        self.touch();
    }

    /// Puts the person on the next side of a cut. Returns whether there is one.
    pub(crate) fn change_sides(&self) -> bool {
        if !self.can_take_sides() {
            return false;
        }
        self.leave_replay();
        let (sides, beside) = (self.shown().sides(), self.your_node());
        let own = sides.iter().position(|side| side.nodes.contains(&beside));
        let next = sides.iter().cycle().nth(own.map_or(0, |own| own + 1));
        next.map(|side| self.stand_beside(side.nodes[0])).is_some()
    }

    /// Returns what the person's client does on their side at the shown instant.
    pub(crate) fn your_talk(&self) -> Talk {
        let (side, at) = (self.shown().side_of(self.your_node()), self.shown_at());
        let delay_ms = self.signals.settings.with_untracked(|it| it.delay_ms.max(1.0));
        let mut talk = (self.shown_lanes().talks).talk_at(at, &side, Duration((delay_ms * 1e3) as u64));
        if self.is_calm() {
            (talk.node, talk.message) = (None, None);
        }
        talk
    }

    /// Tells the clients which nodes are on each side of a cut.
    pub(in crate::control::app) fn follow_sides(&self) {
        let sides = self.live.borrow().sides().into_iter().map(|side| side.nodes).collect();
        let now = self.now();
        self.clients.borrow_mut().set_sides(now, sides);
        self.serve_clients_soon();
    }

    /// Stops the shown time until the person calls or goes on. Else the old leader would step down before they can push.
    pub(crate) fn wait_at_cut(&self) {
        if self.shows_past() {
            Player::of(self).hold_branch();
        } else if browser::processes().is_none() && !self.do_others_wait() {
            self.you.waits_at_cut.set(true);
            self.set_stopped(true);
            // A node that was stopped late cuts its links at a later instant. Its answer moves the page's clock there, so
            // that a push follows the whole cut.
            self.fleet.borrow().call_roll(Instant::NEVER);
        }
    }

    /// Lets time run again if it stands because of *Cut*.
    pub(crate) fn leave_cut(&self) {
        if self.you.waits_at_cut.get() && !self.shows_past() {
            self.set_stopped(false);
        }
    }

    /// Returns the one thing to try next on the stage. At a cut, that is first a push on each side.
    pub(crate) fn stage_suggestion(&self) -> Option<Suggestion> {
        let next = self.suggestion();
        let is_at_cut = next == Some(Suggestion::RepairAll) || (self.you.waits_at_cut.get() && !self.shows_past());
        let beside = (is_at_cut && self.can_take_sides()).then(|| self.your_node());
        let story = self.live_story();
        (beside.and_then(|beside| story.suggestion_at_cut(&self.live.borrow(), beside))).or(next)
    }
}
