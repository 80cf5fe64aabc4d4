//! Messages from the recorder.

use node::protocol::ToNode;
use page_protocol::{FromRecorder, LIVE, LearnReport};
use story::journal::{Author, ToldAct};

use super::Model;
use super::effect::{Effect, LaterEffect, Ticket};
use super::player::PlayerCommand;
use crate::state::inside::selection::Selection;
use crate::state::notices::Notice;

impl Model {
    pub(super) fn handle_recorder_messages(&mut self, messages: Vec<FromRecorder>) {
        for message in messages {
            let lists_runs = matches!(message, FromRecorder::Runs(_));
            match self.panel.update(message) {
                None => self.output.changes.panel = true,
                Some(message) => self.handle_recorder_message(message),
            }
            if lists_runs {
                self.pass_forks();
            }
        }
        self.tell_findings();
        self.play_awaited_run();
        self.follow_shown_rules();
        // The recorder reports that time passes, and a calm ring does not show that.
        if self.output.changes.panel && !self.is_calm() {
            self.redraw();
        }
    }

    fn handle_recorder_message(&mut self, message: FromRecorder) {
        match message {
            FromRecorder::Ready { build, wall_ms } => self.recorder_is_ready(&build, wall_ms),
            FromRecorder::Shown(Some(shown)) => self.show_rebuilt(*shown),
            FromRecorder::Shown(None) => self.show(None),
            FromRecorder::Advanced { from, to } => self.note_advance(from, to),
            FromRecorder::Route(route) => self.command_player(PlayerCommand::Follow(route)),
            FromRecorder::Story(bytes) => self.receive_story(&bytes),
            FromRecorder::Learn(report) => self.handle_learn_report(report),
            FromRecorder::Teach(report) => self.handle_teach_report(report),
            FromRecorder::File { name } => self.later_effect(LaterEffect::SaveFile(name)),
            FromRecorder::Link(base64) => self.later_effect(LaterEffect::CopyLinkToRun(base64)),
            FromRecorder::Answer { number, answer } => self.receive_answer(Ticket(number), answer),
            FromRecorder::Notice(text) => {
                // This is how the recorder refuses a lesson.
                self.stop_awaiting_recorder();
                self.notify(text);
            }
            FromRecorder::LinkRefused(text) => {
                self.stop_awaiting_recorder();
                self.give_up_shared_run();
                self.show_notice(Notice { is_of_link: true, ..Notice::plain(text) });
            }
            FromRecorder::OtherVersion(text) => {
                self.stop_awaiting_recorder();
                self.give_up_shared_run();
                self.show_notice(Notice::with_reload(text));
            }
            FromRecorder::Tell(node, message) => {
                if let ToNode::AlterMessage { message, action } = message {
                    self.note_act(Author::Person, ToldAct::Message(message, node, action));
                }
                self.send_to_node(node, message);
            }
            FromRecorder::Stop { to } => {
                if self.shows_past() && self.shown_run() == LIVE {
                    self.pass_instant(self.shown_at());
                }
                self.stop_for_rollback(to);
            }
            FromRecorder::Resume { at, epoch, nodes, requests } => {
                self.show(None);
                self.run_freely();
                self.resume(at, epoch, nodes);
                self.changes.to_repeat = requests;
            }
            FromRecorder::Stays { why } => self.cancel_rollback(why),
            FromRecorder::Open { cluster, down, states } => {
                self.later_effect(LaterEffect::OpenCluster { cluster, down, states });
            }
            FromRecorder::Chosen(Some((title, card))) => self.select(Selection::Event { title, card }),
            FromRecorder::Chosen(None) => {
                // The timeline ends only its own selection. A person may have opened another card meanwhile.
                if let Selection::Event { .. } = self.layout.selected {
                    self.select(Selection::Leader);
                }
            }
            FromRecorder::ChosenNode(node) => self.select(Selection::Node(node)),
            FromRecorder::HoldTime => {
                if self.can_aim_at_messages() {
                    self.set_stopped(true);
                }
            }
            // The panel has taken these.
            FromRecorder::Runs(_)
            | FromRecorder::Retained(_)
            | FromRecorder::Verdict(_)
            | FromRecorder::Ablation(_)
            | FromRecorder::OnTheWay(_)
            | FromRecorder::Changed(_)
            | FromRecorder::Confirmation(_)
            | FromRecorder::CanUndoGoingBack(_)
            | FromRecorder::Deleted(_)
            | FromRecorder::Opening(_)
            | FromRecorder::Exporting(_)
            | FromRecorder::Clusters(_)
            | FromRecorder::TimelineView(_)
            | FromRecorder::Spoken { .. }
            | FromRecorder::Tip(_)
            | FromRecorder::Words(_)
            | FromRecorder::Uses(_)
            | FromRecorder::Election(_) => {}
        }
    }

    /// Updates the list of messages in flight from the reports of the nodes, while time is stopped in the present.
    pub(super) fn follow_messages(&mut self) {
        if !self.shows_past() && self.is_time_stopped() && self.panel.follow(&self.live.flights, self.now) {
            self.output.changes.panel = true;
        }
    }

    /// Returns how many runs would be lost with this page: those besides the live run that are not saved on disk.
    pub fn unsaved_runs(&self) -> usize {
        if self.panel.retained.is_saved {
            return 0;
        }
        let own = self.panel.runs.iter().filter(|run| !run.is_recomputable);
        own.count().saturating_sub(1)
    }

    fn recorder_is_ready(&mut self, build: &str, recorder_wall_ms: f64) {
        if build != self.build {
            return self.lose_recorder(
                "The recorder comes from another build, so nothing is recorded. Reload the page without its cache.",
            );
        }
        self.recorder.is_ready = true;
        let clock = self.clock_setting();
        let ahead_ms_least = recorder_wall_ms - clock.wall_ms;
        self.later_effect(LaterEffect::BeginRecording { clock, ahead_ms_least });
    }

    pub(super) fn recorder_failed(&mut self) {
        // If a link caused this, a reload must not open it again.
        self.later_effect(LaterEffect::RemoveLink);
        self.lose_recorder("The recorder has stopped. The cluster keeps running. Reload the page to record it again.");
    }

    /// Goes on without the recorder, for this reason.
    fn lose_recorder(&mut self, why: &'static str) {
        self.end_recorder(why);
        self.stop_playing();
        self.show(None);
        self.shared_run = None;
        self.stop_awaiting_recorder();
        self.handle_learn_report(LearnReport::Lesson(None));
        self.finish_interrupted_rollback();
        self.effect(Effect::CheckForNewBuild);
        self.show_notice(Notice::with_reload(why.to_owned()));
    }
}
