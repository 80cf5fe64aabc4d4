//! The client of a person on the stage: where it stands, and which queue it looks at.

use raft_core::{Duration, Instant, NodeId};
use story::Suggestion;
use story::client_talks::Talk;
use story::journal::{QueueName, Record};
use story::viewpoint::Viewpoint;
use trace::UserAction;

use super::Model;
use crate::state::stage::live_story::StoryInput;

/// After so many clicks of their own, a person is offered a dare.
const OWN_CLICKS_FOR_DARE: u32 = 5;
/// The offer stays for so many further clicks. After them, the guide mends the cluster again.
const REFUSALS_MAX: u32 = 3;

/// How a person uses the guide.
#[derive(Default)]
pub(super) struct Guided {
    /// The clicks on the live cluster.
    clicks: u32,
    /// Those among them that have followed the guide.
    pub(super) followed: u32,
    /// Those that were made while the guide offered a dare.
    refusals: u32,
}

impl Model {
    /// Counts a click that is about to act on the live cluster.
    pub(super) fn count_click(&mut self) {
        self.guided.refusals += u32::from(self.offers_dare_to_clicker() && self.suggestion().is_some());
        self.guided.clicks += 1;
    }

    /// Reports whether the person only clicks around, and so may never reach the dare at the end of the tour.
    fn offers_dare_to_clicker(&self) -> bool {
        let Guided { clicks, followed, refusals } = self.guided;
        clicks.saturating_sub(2 * followed) >= OWN_CLICKS_FOR_DARE
            && refusals < REFUSALS_MAX
            && self.may_ask_recorder().is_ok()
            && self.live_story().may_offer_dare(&self.live)
    }

    /// Reports whether *You* can stand on one side of a cut. In a lesson other than a dare, calls reach all nodes.
    pub fn can_take_sides(&self) -> bool {
        self.lesson().is_none() || self.shows_dare()
    }

    /// Returns the node beside which the person stands at the shown instant: the leader of their side, if it has one.
    pub fn your_node(&self) -> NodeId {
        let at = self.shown_at();
        // The calls of a lesson reach both sides of a cut, so its client goes to the node that it has asked last.
        let chosen = if !self.can_take_sides() && !self.shown().sides().is_empty() {
            self.shown_lanes().talks.last_node(at)
        } else {
            self.shown.past.as_ref().and_then(|past| past.choices.place)
        };
        self.shown().node_at_place(chosen.or_else(|| self.shown_journal().place_at(at)))
    }

    /// Notes where the person stands in the present, so that a replay shows them there.
    pub(super) fn note_your_place(&mut self) {
        if !self.shows_past() {
            self.stand_beside(self.your_node());
        }
    }

    /// Puts the person on the side of a node.
    pub(super) fn stand_beside(&mut self, id: NodeId) {
        if let Some(past) = &mut self.shown.past {
            past.choices.place = Some(id);
        } else if self.shown_journal().place_at(Instant::NEVER) != Some(id) {
            self.note(StoryInput::Record(Record::Place(id)));
        }
    }

    /// Lets the person stay with the node that they talk to, if this action changes a link.
    pub(super) fn stay_with_your_node(&mut self, action: &UserAction) {
        if let UserAction::SetLink { .. } = action {
            self.stand_beside(self.your_node());
        }
    }

    /// Reports whether there is another side to go to.
    pub fn can_change_sides(&self) -> bool {
        self.can_take_sides() && !self.shown().sides().is_empty()
    }

    /// Puts the person on the next side of a cut.
    pub(super) fn change_sides(&mut self) {
        if !self.can_take_sides() {
            return;
        }
        self.leave_replay();
        let (sides, beside) = (self.shown().sides(), self.your_node());
        let own = sides.iter().position(|side| side.nodes.contains(&beside));
        if let Some(next) = sides.iter().cycle().nth(own.map_or(0, |own| own + 1)) {
            self.stand_beside(next.nodes[0]);
        }
    }

    /// Returns the queue that the person wants to see at the shown instant.
    pub fn your_queue(&self) -> Option<QueueName> {
        let chosen = self.shown.past.as_ref().and_then(|past| past.choices.queue);
        chosen.or_else(|| self.shown_journal().queue_at(self.shown_at()))
    }

    /// Shows another queue.
    pub(super) fn choose_queue(&mut self, name: QueueName) {
        match &mut self.shown.past {
            Some(past) => past.choices.queue = Some(name),
            None => self.note(StoryInput::Record(Record::Queue(name))),
        }
    }

    /// Returns what the journal says of the shown instant, with what the person has chosen there.
    pub fn viewpoint(&self) -> Viewpoint {
        // In the present, a rollback to this very instant has ended the calls already.
        let at = if self.shows_past() { self.shown_at() } else { self.now + Duration(1) };
        let journal = self.shown_journal();
        // The learner is the client of a lesson.
        let told = if self.shows_lesson() { journal.viewpoint_of(at, |_| true) } else { journal.viewpoint(at) };
        Viewpoint { place: Some(self.your_node()), queue: self.your_queue(), ..told }
    }

    /// Returns what the person's client does on their side at the shown instant.
    pub fn your_talk(&self) -> Talk {
        let side = self.shown().side_of(self.your_node());
        let delay = Duration((self.settings.delay_ms.max(1.0) * 1e3) as u64);
        let mut talk = self.shown_lanes().talks.talk_at(self.shown_at(), &side, delay);
        if self.is_calm() {
            talk.node = None;
            talk.message = None;
        }
        talk
    }

    /// Returns the one thing to try next, unless a person still watches something, or has stopped time.
    pub fn suggestion(&self) -> Option<Suggestion> {
        if self.shows_past() || self.slowed().is_some() || self.is_stopped {
            return None;
        }
        self.live_story().suggestion(&self.live)
    }

    /// Returns the one thing to try next on the stage. At a cut, that is first a push on each side.
    pub fn stage_suggestion(&self) -> Option<Suggestion> {
        let next = self.suggestion();
        if next.is_some() && self.offers_dare_to_clicker() {
            return Some(Suggestion::TakeRule);
        }
        let is_at_cut = next == Some(Suggestion::RepairAll) || (self.console.waits_at_cut && !self.shows_past());
        if is_at_cut && self.can_take_sides() {
            self.live_story().suggestion_at_cut(&self.live, self.your_node()).or(next)
        } else {
            next
        }
    }
}
