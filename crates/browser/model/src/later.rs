//! Connects the parts that are fetched with the views.
//!
//! The build moves a function out of the first download if nothing there calls it directly. So the first parts reach the others only
//! through the pointers of [`LaterParts`].

use page_protocol::Request;
use raft_core::{Instant, NodeId};
use story::Sentence;

use super::Model;
use super::alarms::Alarm;
use super::effect::LaterEffect;
use super::input::LaterInput;
use crate::state::stage::live_story::StoryInput;

/// The entries to the later parts.
#[derive(Clone, Copy)]
pub(super) struct LaterParts {
    pub(super) handle: fn(&mut Model, LaterInput),
    pub(super) ring: fn(&mut Model, Alarm),
    pub(super) note: fn(&mut Model, Instant, StoryInput),
    pub(super) explain_failure: fn(&mut Model, NodeId, String),
    pub(super) serve_clients: fn(&mut Model),
    pub(super) after_batch: fn(&mut Model),
    pub(super) end_task: fn(&mut Model),
    pub(super) frame: fn(&mut Model),
    /// Returns a sentence in the page's language. Its length decides how long time waits for a reader.
    pub(super) wording: fn(&Sentence) -> String,
}

impl Model {
    /// Adds the story, the player, the clients and all else that the views need. `wording` returns a sentence in the page's language.
    pub fn load_later_parts(&mut self, wording: fn(&Sentence) -> String) {
        self.later = Some(LaterParts {
            handle: Model::handle_later_input,
            ring: Model::ring_later_alarm,
            note: Model::write_input,
            explain_failure: Model::explain_failure,
            serve_clients: Model::poll_clients,
            after_batch: Model::after_batch,
            end_task: Model::end_task,
            frame: Model::prepare_frame,
            wording,
        });
        self.request(Request::SendStories(true));
        self.start_story();
        self.set_alarm(Alarm::Storage, 0.0);
    }

    /// Calls one of the later parts, if they have arrived.
    pub(super) fn later(&mut self, entry: fn(&LaterParts) -> fn(&mut Model)) {
        if let Some(parts) = self.later {
            entry(&parts)(self);
        }
    }

    fn handle_later_input(&mut self, input: LaterInput) {
        match input {
            LaterInput::Command(command) => self.carry_out(command),
            LaterInput::Recorder(messages) => self.handle_recorder_messages(messages),
            LaterInput::RecorderFailed => self.recorder_failed(),
            LaterInput::NoRecorder => {
                self.end_recorder("nothing is recorded: the browser could not start the recorder's Worker");
            }
            LaterInput::PlayerFrame => self.step_player(),
            LaterInput::Wiped(id, outcome) => self.wiped(id, outcome),
            LaterInput::FoundEpoch(found) => self.found_epoch(found),
            LaterInput::Lessons(files) => self.lessons_arrived(files),
            LaterInput::Address(address) => self.update_history(&address),
            LaterInput::Navigated(address) => self.show_step_of(&address),
            LaterInput::NewFragment(address) => self.open_fragment(address),
            LaterInput::MissingFiles { directory, nodes } => self.note_missing_files(&directory, nodes),
            LaterInput::Room(room) => self.note_room(room),
            LaterInput::Searched { search, position, report } => self.receive_search_report(search, position, report),
        }
        self.uncover_other_tab();
        // One click can close the gallery and open a lesson. That is one step of the history.
        if self.has_topic_news() && !self.awaits_lesson() {
            self.await_end_of_task();
        }
    }

    fn ring_later_alarm(&mut self, alarm: Alarm) {
        match alarm {
            Alarm::Leap => self.settle_leap(),
            Alarm::Clients => self.serve_clients(),
            Alarm::ClientEvents => self.send_client_events(),
            Alarm::Story => self.update_story(),
            Alarm::Pace => self.follow_story(),
            Alarm::Load => self.submit_load(),
            Alarm::NextLine => self.enter_next_line(),
            Alarm::Cut => self.cut_if_commit_is_known(),
            Alarm::Submits => self.answer_overdue_submits(),
            Alarm::MemberChanges => self.answer_overdue_changes(),
            Alarm::RecorderStart => self.refuse_early_questions(),
            Alarm::History => self.store_current_step(),
            Alarm::Storage => self.watch_storage(),
            Alarm::Features => self.follow_features(),
        }
    }

    fn after_batch(&mut self) {
        self.follow_members();
        self.update_story();
    }

    fn end_task(&mut self) {
        self.send_move();
        self.end_gesture();
        self.follow_history();
    }

    fn prepare_frame(&mut self) {
        if let Some((lines, errors_removed)) = self.console.results.take_changed(self.clients.are_idle()) {
            self.later_effect(LaterEffect::ListResults { lines, errors_removed });
        }
        self.pace_frame();
        self.check_lateness();
        self.follow_messages();
        self.follow_history();
        self.follow_features();
        if std::mem::take(&mut self.has_unseen_changes) {
            self.note_your_place();
        }
    }
}
