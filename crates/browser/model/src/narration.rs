//! Gives the [`LiveStory`] what a person does and what the nodes report, and the recorder its journal.

use node::client::OperationResult;
use node::codec;
use page_protocol::ToRecorder;
use raft_core::Instant;
use story::journal::{ActionId, Author, JournalAction, LoadSum, Record, Setup, ToldAct};
use story::{Story, keeps_log};

use super::Model;
use super::alarms::Alarm;
use crate::state::stage::live_story::{LiveStory, StoryInput};

/// How often a story that waits is looked at while no node reports anything, in wall milliseconds.
const LOOK_MS: f64 = 25.0;
/// The least wall milliseconds between two of its requests for reports at full speed. More answers than that would swamp a busy page.
const ASKS_EVERY_MS: f64 = 100.0;

/// The story of the live run.
#[derive(Default)]
pub(super) struct Narration {
    pub(super) live: LiveStory,
    /// What has happened before the later parts have arrived.
    early: Vec<(Instant, StoryInput)>,
    /// When the story last asked the nodes for their reports, in wall milliseconds.
    asked_wall_ms: f64,
}

impl Model {
    pub(super) fn start_story(&mut self) {
        let mut story = LiveStory::new(self.members().len() as u8, self.browser.has_processes);
        story.note_setup(Instant(0), self.setup());
        for (at, input) in std::mem::take(&mut self.narration.early) {
            story.take(at, input);
            story.end_gesture();
        }
        self.narration.live = story;
        self.update_story();
    }

    /// Returns the story of the live run.
    pub fn live_story(&self) -> &Story {
        &self.narration.live.teller.story
    }

    /// Notes what happens in the present.
    pub(super) fn note(&mut self, input: StoryInput) {
        match self.later {
            Some(parts) => (parts.note)(self, self.now, input),
            None => self.narration.early.push((self.now, input)),
        }
    }

    /// Notes an act on the live cluster, before it is carried out.
    pub(super) fn note_act(&mut self, author: Author, act: ToldAct) {
        self.note(StoryInput::Act(author, act));
    }

    pub(super) fn note_records(&mut self, records: Vec<Record>) {
        for record in records {
            self.note(StoryInput::Record(record));
        }
    }

    pub(super) fn write_input(&mut self, now: Instant, input: StoryInput) {
        if let StoryInput::Act(author, act) = input {
            self.note_action(JournalAction::new(ActionId(0), author, act));
        } else {
            self.narration.live.take(now, input);
            self.send_journal();
        }
    }

    /// Notes an action, and returns its number. That of a person begins slow motion.
    pub(super) fn note_action(&mut self, action: JournalAction) -> ActionId {
        let is_click = action.author == Author::Person && !self.narration.live.joins(action.author, &action.acts[0]);
        if is_click {
            self.count_click();
            self.end_instant();
        }
        let id = self.narration.live.act(self.now, action);
        self.send_journal();
        if is_click {
            self.begin_slow_motion(self.now);
            self.story_changed();
        }
        id
    }

    /// Reports whether the call that a script makes now is an action of its own. If not, pass its result to [`Model::count_load`].
    pub(super) fn admits_script_call(&mut self) -> bool {
        self.narration.live.admits_script_call(self.now)
    }

    /// Counts a call of the load that has ended.
    pub(super) fn count_load(&mut self, done: &OperationResult) {
        let has_failed = LoadSum::is_failure(&done.result);
        self.narration.live.load.add(done.returned, has_failed);
    }

    /// Sends the new entries to the recorder. A gesture that they have begun ends with the browser's task.
    fn send_journal(&mut self) {
        if self.narration.live.has_gesture() {
            self.await_end_of_task();
        }
        for entry in self.narration.live.take_unsent() {
            self.send_to_recorder(ToRecorder::Journal(codec::encode(&entry)));
        }
    }

    pub(super) fn end_gesture(&mut self) {
        if self.narration.live.has_gesture() {
            self.narration.live.end_gesture();
            self.update_story();
        }
    }

    /// Reports whether a person has done anything that the story tells.
    pub fn has_person_acted(&self) -> bool {
        let mut episodes = self.live_story().episodes().iter();
        episodes.any(|episode| episode.author == Some(Author::Person))
    }

    /// Returns when a person's read began, if one waits at the shown instant.
    pub fn read_since(&self) -> Option<Instant> {
        if self.shows_past() {
            return None;
        }
        self.live_story().read_since()
    }

    /// Reports whether a reload would end a cut that the person has made.
    pub fn has_own_cut(&self) -> bool {
        self.can_take_sides() && self.live.nodes().any(|node| !node.cut.is_empty())
    }

    /// Reports whether it would end a call of theirs.
    pub fn has_own_call(&self) -> bool {
        self.can_take_sides() && self.clients.has_call_of_person()
    }

    fn setup(&self) -> Setup {
        Setup {
            node_count: Some(self.live.nodes().count() as u8),
            timing: self.settings.timing(),
            rules: self.live.rules,
            features: self.live.options.features,
            has_disks: self.live.nodes().any(keeps_log),
            delay_ms: self.settings.delay_ms.round() as u64,
            loss_percent: self.settings.loss_percent.ceil() as u64,
        }
    }

    /// Adds the sentences that have come true, and adjusts the slow motion.
    pub(super) fn update_story(&mut self) {
        let (now, setup) = (self.now, self.setup());
        self.narration.live.note_setup(now, setup);
        let has_gesture = self.narration.live.has_gesture();
        if !has_gesture && self.narration.live.tell(now) {
            self.story_changed();
        }
        self.tell_findings();
        self.send_journal();
        if has_gesture {
            return;
        }
        let is_fast = self.rate() >= 1.0 && !self.clock.stands();
        if let Some(since) = self.narration.live.unreported_since(now)
            && (!is_fast || self.wall_ms - self.narration.asked_wall_ms >= ASKS_EVERY_MS)
        {
            self.narration.asked_wall_ms = self.wall_ms;
            self.ask_for_reports(since);
        }
        let awaited = self.narration.live.teller.awaited();
        if awaited == Some(now) && (self.is_stopped || self.is_time_held()) && self.live_story().is_open() {
            self.end_instant();
        }
        if awaited.is_some() {
            self.set_alarm(Alarm::Story, LOOK_MS);
        }
        self.follow_story();
    }

    /// Adds the wrong steps and the harm of the live run to its story, while the verdict is about that run.
    pub(super) fn tell_findings(&mut self) {
        let (findings, teller) = (&self.panel.verdict.findings, &mut self.narration.live.teller);
        let is_live = self.panel.shown().is_some_and(|run| run.id == page_protocol::LIVE);
        if is_live && teller.tell_findings(findings) {
            self.story_changed();
        }
    }

    pub(super) fn story_changed(&mut self) {
        self.output.changes.story = true;
        self.touch();
    }
}
