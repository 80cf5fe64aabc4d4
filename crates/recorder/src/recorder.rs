//! [`Recorder`]: passes each message of the page to the part that handles it, and lets all parts work in turn.

use cluster::clock::Clock;
use cluster::protocol::ToNode;
use raft_core::NodeId;
use trace::UserAction;
use trace::protocol::{Answer, ConfirmableAction, Question, Request, ToRecorder};

use crate::files::RunFiles;
use crate::learning::{Learning, read_lesson_file};
use crate::logs_questions;
use crate::recording::{KEPT_BYTES_MAX, LongWork, Recording};
use crate::searches::{Searches, open_future, send_future_start};
use crate::why;

/// The recorder of one cluster: its runs, their files, lessons and searches.
///
/// To drive it:
///
/// 1. Pass it node inputs ([`Recording::add_segment`]) and the page's messages ([`Recorder::receive`]) as they arrive.
/// 2. Call [`Recorder::work`] until it returns `false`. It replays the inputs in small steps, so that the caller can pause in between.
/// 3. Call [`Recorder::judge`] about once a second, and [`Recorder::frame`] before each frame of the page.
/// 4. After each call, send what [`Recording::take_out`] returns to the page, carry out [`Recording::take_file_commands`] in order, and
///    save the files of [`RunFiles::take_parts`].
pub struct Recorder {
    /// The runs, and the instant that the page shows.
    pub recording: Recording,
    /// The files and links that are being read or written.
    pub files: RunFiles,
    learning: Learning,
    searches: Searches,
}

impl Recorder {
    /// Returns a recorder that has no inputs yet, with the default memory limit.
    pub fn new(members: Vec<NodeId>, clock: Clock) -> Recorder {
        Recorder::keeping(members, clock, KEPT_BYTES_MAX)
    }

    /// Returns a recorder with another memory limit, in bytes: one for the live run, and the same once more for all other runs together.
    pub fn keeping(members: Vec<NodeId>, clock: Clock, bytes_max: usize) -> Recorder {
        Recorder {
            recording: Recording::new(members, clock, bytes_max),
            files: RunFiles::default(),
            learning: Learning::default(),
            searches: Searches::default(),
        }
    }

    /// Replays up to `steps_max` recorded steps, and continues other long work. Returns whether more work remains.
    pub fn work(&mut self, steps_max: usize) -> bool {
        let recording = &mut self.recording;
        let mut more = self.files.continue_opening(recording)
            | self.files.continue_export(recording)
            | self.learning.continue_lesson_work(recording)
            | recording.live_mut().work(steps_max)
            | self.searches.continue_twin(recording)
            | self.searches.search_missing_rule(recording)
            | recording.read_for_paper()
            | recording.continue_story()
            | recording.replay_undone_run(steps_max);
        // Work that a person waits for comes first.
        if !self.is_busy() {
            let lesson_start = self.learning.untouched_lesson_start(&self.recording);
            more |= self.files.work_on_persisted_runs(&mut self.recording, lesson_start);
        }
        self.recording.finish_work();
        self.answer_waiting_questions();
        more
    }

    /// Reports whether a person waits for long work, such as opening a file.
    pub fn is_busy(&self) -> bool {
        self.recording.has_waiting_question()
            || self.recording.paper.is_awaited()
            || self.recording.is_telling()
            || self.learning.is_busy()
            || self.searches.is_busy()
            || self.files.is_busy()
    }

    /// Reports whether a few pictures a second are enough: the timeline shows only heartbeats, and nobody waits for long work.
    pub fn is_calm(&self) -> bool {
        !self.is_busy() && self.recording.is_calm()
    }

    /// Prepares the messages for the page's next frame: the shown instant and everything around it, if they have changed. `wall_ms` is
    /// the page's wall clock in milliseconds.
    pub fn frame(&mut self, wall_ms: f64) {
        let Recorder {
            recording,
            files,
            learning,
            searches,
        } = self;
        recording.start_frame(wall_ms);
        learning.judge_challenge(recording);
        learning.judge_live_task(recording, wall_ms);
        learning.limit_story(recording);
        let was_stale = recording.send_instant(wall_ms);
        learning.send_lesson(recording);
        searches.show_likelihood(recording);
        recording.send_panel(was_stale, |recording| LongWork {
            opening: files.opening_progress().or(learning.progress()).or(searches.progress()),
            exporting: files.export_progress(),
            is_saved: files.is_saved_for_next_visit(recording, learning.untouched_lesson_start(recording)),
        });
        recording.send_paper(wall_ms, was_stale);
        recording.send_election();
        self.answer_waiting_questions();
        if !self.recording.is_incomplete() {
            self.handle_deferred();
            self.recording.answer_looks();
        }
    }

    /// Checks the clients' answers in the live run, and saves branches and notes for the next visit if they have changed.
    pub fn judge(&mut self) {
        self.recording.judge();
        let lesson_start = self.learning.untouched_lesson_start(&self.recording);
        self.files.save_for_next_visit(&mut self.recording, lesson_start);
    }

    /// Opens the run of a link. `link` is the text after `#run=`.
    pub fn open_link(&mut self, link: &str) {
        self.files.open_link(&mut self.recording, link);
    }

    /// Starts to restore the runs of the last visit. `files` has the contents of both files, as far as they exist.
    pub fn restore_earlier_runs(&mut self, files: Vec<Vec<u8>>) {
        self.files.restore_earlier_runs(&mut self.recording, files);
    }

    /// Handles the result of [`FileCommand::Keep`](crate::FileCommand::Keep).
    pub fn kept(&mut self, outcome: Result<(), String>) {
        self.files.kept(&mut self.recording, outcome);
    }

    /// Handles the result of [`FileCommand::Commit`](crate::FileCommand::Commit). After an error, the old epoch is still in force.
    pub fn committed(&mut self, outcome: Result<(), String>) {
        if self.recording.committed(outcome) {
            self.searches.abandon();
        }
    }

    /// Handles a message from the page. A message about the shown instant waits until that instant is complete.
    pub fn receive(&mut self, message: ToRecorder) {
        if !self.recording.defer_if_behind(&message) && !self.recording.defer_if_incomplete(&message) {
            self.handle_message(message);
        }
    }

    /// Handles the questions about the present for which the replay has caught up.
    fn answer_waiting_questions(&mut self) {
        for message in self.recording.take_questions() {
            self.receive(message);
        }
    }

    /// Handles the messages that have waited for the shown instant.
    fn handle_deferred(&mut self) {
        for message in self.recording.take_deferred() {
            self.handle_message(message);
        }
    }

    fn handle_message(&mut self, message: ToRecorder) {
        match message {
            ToRecorder::Begin { .. } | ToRecorder::Attach { .. } => {}
            ToRecorder::Timeline(gesture) => self.recording.gesture(gesture, self.learning.awaits_instant()),
            ToRecorder::Posted { node, boot, segments } => self.recording.expect_segments(node, boot, segments),
            ToRecorder::Seen(seen) => self.recording.note_seen(seen),
            ToRecorder::Ended { node, boot, at } => self.recording.end_boot(node, boot, at),
            ToRecorder::Stopped { boots } => {
                if self.recording.stopped(boots) {
                    self.searches.abandon();
                }
            }
            ToRecorder::Wiped { node, at } => {
                self.recording.forget_disk(node);
                self.recording.live_mut().checked_run.tape.wiped(node, at);
            }
            ToRecorder::Fault { at, key, text } => self.recording.live_mut().fault(at, key, text),
            ToRecorder::Amended(old, new) => self.recording.amend_confined(&old, new),
            ToRecorder::Confined(at, operation, beside) => self.recording.note_confined(at, operation, beside),
            ToRecorder::ClientEvents(events) => {
                for (at, client, event) in events {
                    self.recording.live_mut().client_event(at, client, event);
                }
                self.recording.update_confirmation();
            }
            ToRecorder::Requests { at, added, waiting } => {
                self.recording.live_mut().follow_requests(at, added, waiting as usize)
            }
            ToRecorder::Clock(setting) => {
                self.recording.set_clock(setting);
                self.recording.rate = setting.rate;
                self.recording.view.panel_is_stale = true;
            }
            ToRecorder::Do(request) => self.carry_out(request),
            ToRecorder::Act(act) => self
                .recording
                .watch_for_violation(&mut self.learning, |recording, filter| recording.act(&act, filter)),
            ToRecorder::Learn(request) => self.learning.learn(&mut self.recording, request),
            ToRecorder::Teach(request) => self.learning.teach(&mut self.recording, &mut self.files, request),
            ToRecorder::OpenFile { name, bytes } => {
                if !read_lesson_file(&mut self.recording, &name, &bytes) {
                    self.files.open_file(&mut self.recording, name, bytes);
                }
            }
            ToRecorder::OpenLink(link) => self.files.open_another_link(&mut self.recording, &link),
            ToRecorder::Ask { number, question } => self.answer_question(number, question),
        }
    }

    fn answer_question(&mut self, number: u32, question: Question) {
        match question {
            Question::Look(at) => {
                // Waiting messages are about the previous instant.
                self.handle_deferred();
                self.recording.look_and_answer(number, at);
            }
            // This question waits in `defer_if_incomplete`, so the instant is complete now.
            Question::Settled => self.recording.answer(number, Answer::Done),
            Question::FutureStart(goal) => send_future_start(&mut self.recording, number, &goal),
            Question::Logs(text) => logs_questions::send_report(&mut self.recording, number, &text),
            Question::RunLogs(text, wanted) => logs_questions::show_run(&mut self.recording, number, &text, wanted),
            Question::Why(text, as_json) => why::send_explanation(&mut self.recording, number, &text, as_json),
            Question::Picture(request) => self.files.save_picture(&mut self.recording, number, &request),
            Question::Decision(request) => self.searches.decide(&mut self.recording, number, &request),
            Question::Trace => self.files.trace(&mut self.recording, number),
            Question::Timings => {
                let timings = self.recording.timings();
                self.recording.answer(number, Answer::Json(timings));
            }
            Question::Check { node, recorded } => self.recording.request_check(number, node, recorded),
            Question::UnusedClusters { .. } => {
                self.recording.answer(
                    number,
                    Answer::Refused("this recorder has no access to files".to_owned()),
                );
            }
        }
    }

    fn carry_out(&mut self, request: Request) {
        if matches!(request, Request::Show(_) | Request::LookAt(_)) {
            // Waiting messages are about the previous instant.
            self.handle_deferred();
        }
        match request {
            Request::Show(run) => self.recording.show(run),
            Request::Delete(run) => self.recording.delete_with_empty_start(run),
            Request::Undelete => self.recording.undelete(),
            Request::ForgetDeleted => {
                self.recording.deleted.clear();
                self.recording.view.panel_is_stale = true;
            }
            Request::Compare(run) => self.recording.compare(run),
            Request::WithAndWithout => self.searches.with_and_without(&mut self.recording),
            Request::MarkRules(at, rules) => self.recording.mark_rules(at, rules),
            Request::Extend => self
                .recording
                .watch_for_violation(&mut self.learning, |recording, _| recording.extend()),
            Request::OpenFuture(recipe) => open_future(&mut self.recording, &recipe),
            Request::Ask(ConfirmableAction::GoLive) => self.recording.ask_go_live(),
            Request::Confirm(ConfirmableAction::GoLive) => self.recording.go_live(),
            Request::Ask(ConfirmableAction::Recover) => self.recording.ask_recover(),
            Request::Confirm(ConfirmableAction::Recover) => self.recording.recover_shown(&mut self.learning),
            Request::RecoverLive(running) => self.recording.recover_by_itself(&running),
            Request::Ask(ConfirmableAction::UndoGoingBack) => self.recording.ask_undo(),
            Request::Confirm(ConfirmableAction::UndoGoingBack) => self.recording.undo(),
            Request::Ask(ConfirmableAction::DeleteCluster(name)) => self.recording.ask_delete(name),
            Request::Confirm(ConfirmableAction::DeleteCluster(name)) => self.recording.delete_cluster(name),
            Request::Decline => {
                self.recording.rollback.confirmation = None;
                self.recording.view.panel_is_stale = true;
            }
            Request::OpenCluster(name) => self.recording.open_cluster(name),
            // The Worker handles this: only it has access to files.
            Request::DeleteUnused { .. } => {}
            Request::CancelOpening if !self.files.is_opening() && self.learning.is_busy() => {
                self.learning.cancel_lesson_work(&mut self.recording)
            }
            Request::CancelOpening if !self.files.is_opening() && self.searches.is_busy() => {
                self.searches.cancel_twin(&mut self.recording)
            }
            Request::CancelOpening => self.files.cancel_opening(&mut self.recording),
            Request::CancelExport => self.files.cancel_export(&mut self.recording),
            Request::LookAt(None) => self.recording.look(None),
            Request::LookAt(Some(at)) => match self.recording.why_dropped(at) {
                Some(reason) => self.recording.notify(reason),
                None => self.recording.look(Some(at)),
            },
            Request::Step { later } => self.recording.step(later),
            Request::Paper(request) => self.recording.handle_paper_request(request),
            Request::ExplainElection(leader) => self.recording.follow_election(leader),
            Request::SendStories(are_wanted) => self.recording.send_stories(are_wanted),
            Request::Play(speed) => self.recording.play(speed),
            Request::PlayChanges => self.recording.play_changes(self.recording.run_shown().end()),
            Request::Rename(name) => self.recording.name(self.recording.view.run, &name),
            Request::Note(text) => self.recording.note(&text),
            Request::Export(product) => self.files.export(&mut self.recording, product),
            Request::Grab(to, message) => self.recording.grab(to, message),
            Request::AlterMessage(action) => self.recording.alter_message(action, &mut self.learning),
            Request::FireTimer(node) => {
                self.recording
                    .act_on_node(node, ToNode::FireTimer, UserAction::FireTimer(node), &mut self.learning)
            }
            Request::View(request) => self.recording.change_view(request),
            Request::SaveState(node) => self.files.save_state(&mut self.recording, node),
            Request::SaveActivity(node) => self.files.save_activity(&mut self.recording, node),
        }
    }
}
