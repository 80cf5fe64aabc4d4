//! [`Recorder`]: passes each message of the page to the part that handles it, and lets all parts work in turn.

use node::clock::Clock;
use page_protocol::{Answer, ConfirmableAction, Question, Request, ToRecorder};
use raft_core::NodeId;

use crate::feature::{Feature, Features, keeps_order, needs_features};
use crate::file_requests::with_file_requests;
use crate::files::RunFiles;
use crate::recording::{KEPT_BYTES_MAX, LongWork, Recording};

/// The recorder of one cluster: its runs, their files, and the features.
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
    features: Features,
    /// The messages that wait for the code of the features. `None` once it is there.
    before_features: Option<Vec<ToRecorder>>,
    /// Whether that code has failed to arrive. Only a person's next request tries again.
    have_features_failed: bool,
}

impl Recorder {
    /// Returns a recorder that has no inputs yet, with the default memory limit and no features.
    pub fn new(members: Vec<NodeId>, clock: Clock) -> Recorder {
        Recorder::keeping(members, clock, KEPT_BYTES_MAX)
    }

    /// Returns a recorder with another memory limit, in bytes: one for the live run, and the same once more for all other runs together.
    pub fn keeping(members: Vec<NodeId>, clock: Clock, bytes_max: usize) -> Recorder {
        Recorder::without_features(members, clock, bytes_max).with_features(Vec::new())
    }

    /// Gives a new recorder its features.
    pub fn with_features(mut self, features: Vec<Box<dyn Feature>>) -> Recorder {
        self.take_features(Some(with_file_requests(features)));
        self
    }

    /// Returns a recorder that can only record and replay until [`Recorder::take_features`].
    pub fn without_features(members: Vec<NodeId>, clock: Clock, bytes_max: usize) -> Recorder {
        Recorder {
            recording: Recording::new(members, clock, bytes_max),
            files: RunFiles::default(),
            features: Features::default(),
            before_features: Some(Vec::new()),
            have_features_failed: false,
        }
    }

    /// Reports whether the host should fetch the features. For an ablated run, they find the missing rule by themselves.
    pub fn wants_features(&self) -> bool {
        let is_ablated = || !self.have_features_failed && self.recording.run_shown().is_ablated();
        self.before_features.as_ref().is_some_and(|waiting| !waiting.is_empty() || is_ablated())
    }

    /// Handles the messages that have waited for the features. Without features, it refuses those that need them.
    pub fn take_features(&mut self, features: Option<Vec<Box<dyn Feature>>>) {
        const MISSING: &str = "Part of the page did not load. Check the connection and reload the page.";
        let waiting = self.before_features.take().unwrap_or_default();
        self.have_features_failed = features.is_none();
        match features {
            Some(features) => self.features = Features(features),
            None => self.before_features = Some(Vec::new()),
        }
        for message in waiting {
            match message {
                _ if !(self.have_features_failed && needs_features(&message)) => self.receive(message),
                ToRecorder::Ask { number, .. } => self.recording.answer(number, Answer::Refused(MISSING.to_owned())),
                _ => self.recording.notify(MISSING.to_owned()),
            }
        }
    }

    /// Replays up to `steps_max` recorded steps, and continues other long work. Returns whether more work remains.
    pub fn work(&mut self, steps_max: usize) -> bool {
        let recording = &mut self.recording;
        let mut more = self.files.continue_opening(recording)
            | recording.live_mut().work(steps_max)
            | self.features.work(recording, &mut self.files)
            | recording.read_uses()
            | recording.continue_story()
            | recording.replay_undone_run(steps_max);
        // Work that a person waits for comes first.
        if !self.is_busy() {
            let unsaved = self.features.unsaved_run(&self.recording);
            more |= self.files.work_on_persisted_runs(&mut self.recording, unsaved);
        }
        self.recording.finish_work();
        self.answer_waiting_questions();
        more
    }

    /// Reports whether a person waits for long work, such as opening a file.
    pub fn is_busy(&self) -> bool {
        self.recording.has_waiting_question()
            || self.recording.followed.is_awaited()
            || self.recording.is_telling()
            || self.features.is_busy()
            || self.files.is_busy()
    }

    /// Reports whether a few pictures a second are enough: the timeline shows only heartbeats, and nobody waits for long work.
    pub fn is_calm(&self) -> bool {
        !self.is_busy() && self.recording.is_calm()
    }

    /// Prepares the messages for the page's next frame: the shown instant and everything around it, if they have changed. `wall_ms` is
    /// the page's wall clock in milliseconds.
    pub fn frame(&mut self, wall_ms: f64) {
        let Recorder { recording, files, features, .. } = self;
        recording.start_frame(wall_ms);
        let was_stale = features.send_instant(recording, wall_ms);
        recording.send_panel(was_stale, |recording| LongWork {
            opening: files.opening_progress().or(features.progress()),
            exporting: files.export_progress(),
            is_saved: files.is_saved_for_next_visit(recording, features.unsaved_run(recording)),
        });
        recording.send_uses(wall_ms, was_stale);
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
        let unsaved = self.features.unsaved_run(&self.recording);
        self.files.save_for_next_visit(&mut self.recording, unsaved);
    }

    /// Opens the run of a link. `link` is the text after the `=` of its fragment.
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
            self.features.abandon();
        }
    }

    /// Handles a message from the page. A message about the shown instant waits until that instant is complete.
    pub fn receive(&mut self, message: ToRecorder) {
        if let Some(waiting) = &mut self.before_features
            && (needs_features(&message) || (!waiting.is_empty() && keeps_order(&message)))
        {
            return waiting.push(message);
        }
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
            _ if needs_features(&message) => self.features.handle(&mut self.recording, &mut self.files, message),
            // The features have taken the first four, and the host the others.
            ToRecorder::Learn(_)
            | ToRecorder::Teach(_)
            | ToRecorder::OpenFile { .. }
            | ToRecorder::OpenFoundRun { .. }
            | ToRecorder::Begin { .. }
            | ToRecorder::Attach { .. } => {}
            ToRecorder::Timeline(gesture) => self.recording.gesture(gesture, self.features.awaits_instant()),
            ToRecorder::Posted { node, boot, segments } => self.recording.expect_segments(node, boot, segments),
            ToRecorder::Seen(seen) => self.recording.note_seen(seen),
            ToRecorder::Ended { node, boot, at } => self.recording.end_boot(node, boot, at),
            ToRecorder::Stopped { boots } => {
                if self.recording.stopped(boots) {
                    self.features.abandon();
                }
            }
            ToRecorder::Wiped { node, at } => {
                self.recording.forget_disk(node);
                self.recording.live_mut().checked_run.tape.wiped(node, at);
            }
            ToRecorder::Fault { at, key, text } => self.recording.live_mut().fault(at, key, text),
            ToRecorder::Journal(bytes) => {
                if let Ok(entry) = node::codec::decode(&bytes) {
                    self.recording.add_live_entry(entry);
                }
            }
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
            ToRecorder::Act(act) => {
                self.recording.watch_for_violation(&mut self.features, |recording, filter| recording.act(&act, filter))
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
            Question::Timings => {
                let timings = self.recording.timings();
                self.recording.answer(number, Answer::Json(timings));
            }
            Question::Check { node, recorded } => self.recording.request_check(number, node, recorded),
            // The features have taken all others.
            _ => {
                self.recording.answer(number, Answer::Refused("this recorder has no access to files".to_owned()));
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
            Request::RewriteFiles => {
                self.recording.rewrite_epoch_record();
                self.files.save_runs_again();
            }
            Request::Extend => {
                self.recording.watch_for_violation(&mut self.features, |recording, _| recording.extend())
            }
            Request::Ask(ConfirmableAction::GoLive) => self.recording.ask_go_live(),
            Request::Confirm(ConfirmableAction::GoLive) => self.recording.go_live(),
            Request::Ask(ConfirmableAction::Recover) => self.recording.ask_recover(),
            Request::Confirm(ConfirmableAction::Recover) => self.recording.recover_shown(&mut self.features),
            Request::RecoverLive(running) => self.recording.recover_by_itself(&running),
            Request::Ask(ConfirmableAction::UndoGoingBack) => self.recording.ask_undo(),
            Request::Confirm(ConfirmableAction::UndoGoingBack) => self.recording.undo(),
            Request::Ask(ConfirmableAction::DeleteCluster(name)) => self.recording.ask_delete(name),
            Request::Confirm(ConfirmableAction::DeleteCluster(name)) => self.recording.delete_cluster(name),
            Request::Ask(ConfirmableAction::DeleteUnreadableRuns) => {
                self.files.ask_delete_unreadable_runs(&mut self.recording)
            }
            Request::Confirm(ConfirmableAction::DeleteUnreadableRuns) => {
                self.files.delete_unreadable_runs(&mut self.recording)
            }
            Request::Decline => {
                self.recording.rollback.confirmation = None;
                self.recording.view.panel_is_stale = true;
            }
            Request::OpenCluster(name) => self.recording.open_cluster(name),
            // The Worker handles this: only it has access to files.
            Request::DeleteUnused { .. } => {}
            Request::CancelOpening if !self.files.is_opening() && self.features.is_busy() => {
                self.features.cancel(&mut self.recording)
            }
            Request::CancelOpening => self.files.cancel_opening(&mut self.recording),
            Request::CancelExport => self.files.cancel_export(&mut self.recording),
            Request::LookAt(None) => self.recording.look(None),
            Request::LookAt(Some(at)) => match self.recording.why_dropped(at) {
                Some(reason) => self.recording.notify(reason),
                None => self.recording.look(Some(at)),
            },
            Request::Step { later } => self.recording.step(later),
            Request::Uses(request) => self.recording.handle_uses_request(request),
            Request::ExplainElection(leader) => self.recording.follow_election(leader),
            Request::SendStories(are_wanted) => self.recording.send_stories(are_wanted),
            Request::Advance(advance) => self.recording.advance(advance),
            Request::Rename(name) => self.recording.name(self.recording.view.run, &name),
            Request::Note(text) => self.recording.note(&text),
            Request::Grab(to, message) => self.recording.grab(to, message),
            Request::AlterMessage(action) => self.recording.alter_message(action, &mut self.features),
            Request::View(request) => self.recording.change_view(request),
            // The features have taken these.
            Request::PlayChanges | Request::Export(_) | Request::SaveState(_) | Request::SaveActivity(_) => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use node::clock::ClockSetting;
    use page_protocol::FromRecorder;

    use super::*;

    #[test]
    fn questions_keep_their_order_while_the_features_load_and_are_refused_if_that_fails() {
        let mut recorder =
            Recorder::without_features(vec![NodeId(1)], Clock::new(ClockSetting::starting_at(0.0)), KEPT_BYTES_MAX);
        for arrives in [false, true] {
            assert!(!recorder.wants_features());
            for (number, question) in [(1, Question::Trace), (2, Question::Timings)] {
                recorder.receive(ToRecorder::Ask { number, question });
            }
            assert!(recorder.wants_features() && recorder.recording.take_out().is_empty());
            recorder.take_features(arrives.then(|| with_file_requests(Vec::new())));
            let answered = recorder.recording.take_out().into_iter().map(|said| match said {
                FromRecorder::Answer { number, answer } => (number, matches!(answer, Answer::Json(_))),
                other => panic!("{other:?}"),
            });
            assert_eq!(answered.collect::<Vec<_>>(), [(1, arrives), (2, true)]);
        }
    }
}
