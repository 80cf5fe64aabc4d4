//! A page without a browser: the real player, clock and recorder around simulated nodes, on a simulated wall clock.

use std::cell::{Cell, Ref, RefCell};
use std::collections::VecDeque;

use netem::LinkSettings;
use node::clock::{Clock, ClockSetting};
use node::codec;
use page::state::settings::Settings;
use page::state::stage::player::{Command, Motion, Player, Surroundings};
use page_protocol::{FromRecorder, LIVE, LearnReport, LessonView, Request, RunId, ToRecorder};
use raft_core::Instant;
use recorder::Recorder;
use story::cluster::Cluster;
use story::lanes::Lanes;
use story::{Act, RunStory, Sentence, Story, Tempo, ToldRun};
use trace::UserAction;
use trace::tape::NodeSegment;

use crate::story::stage::Stage;

/// Messages on their way, each with the wall time of its arrival. None overtakes another.
type Line<T> = VecDeque<(f64, T)>;

fn arrived<T>(line: &mut Line<T>, wall_ms: f64) -> Option<T> {
    line.pop_front_if(|(due, _)| *due <= wall_ms).map(|(_, it)| it)
}

/// A page. It begins folded.
pub(super) struct Page<'a> {
    pub(super) tempo: Cell<Tempo>,
    /// How long the next messages to and from the recorder take, in wall milliseconds.
    pub(super) delay_ms: Cell<f64>,
    /// When the page last asked the recorder for a run, an instant or a branch.
    pub(super) asked_wall_ms: Cell<f64>,
    /// The open lesson.
    pub(super) lesson: RefCell<LessonView>,
    has_stills: bool,
    motion: Motion,
    wall_ms: Cell<f64>,
    clock: RefCell<Clock>,
    is_stopped: Cell<bool>,
    stage: RefCell<Stage<'a>>,

    reported: Cell<Instant>,
    is_roll_called: Cell<bool>,
    past: RefCell<Option<Cluster>>,
    told: RefCell<RunStory>,
    /// Stands in for a story that has not arrived.
    untold: RefCell<RunStory>,
    recorder: RefCell<Recorder>,
    inputs: RefCell<Line<Vec<NodeSegment>>>,
    requests: RefCell<Line<ToRecorder>>,
    answers: RefCell<Line<Vec<FromRecorder>>>,
    tick_wall_ms: Cell<Option<f64>>,
    is_step_due: Cell<bool>,
}

impl<'a> Page<'a> {
    /// Opens a page on a stage whose world has recorded its inputs from the start.
    pub(super) fn new(stage: Stage<'a>, has_stills: bool) -> Page<'a> {
        let clock = Clock::new(ClockSetting {
            virtual_now: stage.world.now(),
            ..ClockSetting::starting_at(0.0)
        });
        let page = Page {
            tempo: Cell::new(Tempo::Reading),
            delay_ms: Cell::default(),
            asked_wall_ms: Cell::default(),
            lesson: RefCell::default(),
            has_stills,
            motion: Motion::default(),
            wall_ms: Cell::default(),
            recorder: RefCell::new(Recorder::new(stage.cluster.members(), clock.clone())),
            clock: RefCell::new(clock),
            is_stopped: Cell::default(),
            stage: RefCell::new(stage),

            reported: Cell::default(),
            is_roll_called: Cell::default(),
            past: RefCell::default(),
            told: RefCell::default(),
            untold: RefCell::default(),
            inputs: RefCell::default(),
            requests: RefCell::default(),
            answers: RefCell::default(),
            tick_wall_ms: Cell::default(),
            is_step_due: Cell::default(),
        };
        page.request(Request::SendStories(true));
        page
    }

    pub(super) fn player(&self) -> Player<'_, Self> {
        Player::of(self)
    }

    /// Carries out the actions that a gesture has at the shown instant: on the live nodes, or in a branch.
    pub(super) fn act(&self, gesture: &dyn Fn(&Cluster) -> Vec<Act>) {
        let is_in_branch = self.player().begin_action();
        let actions = gesture(&self.shown());
        for (position, action) in actions.into_iter().enumerate() {
            if is_in_branch {
                self.send(ToRecorder::Act(user_action(action)));
                continue;
            }
            let is_call = matches!(action, Act::Call(_));
            self.stage.borrow_mut().carry_out(action);
            if position == 0 {
                self.player().begin_slow_motion(self.now());
            }
            if is_call {
                self.player().pace_request(self.now());
            }
        }
        if !is_in_branch {
            self.stage.borrow_mut().live.end_gesture();
            self.player().follow_story();
        }
    }

    /// Reports whether a request for a run, an instant or a branch, or the answer to one, is on its way.
    pub(super) fn awaits_recorder(&self) -> bool {
        let is_answer = |message: &FromRecorder| matches!(message, FromRecorder::Shown(_) | FromRecorder::Story(_));
        self.requests.borrow().iter().any(|(_, message)| asks(message))
            || self.recorder.borrow().is_busy()
            || self.answers.borrow().iter().flat_map(|(_, all)| all).any(is_answer)
    }

    /// Lets so many wall milliseconds pass, and draws a frame.
    pub(super) fn frame(&self, after_ms: f64) {
        self.wall_ms.set(self.wall_ms() + after_ms);
        let has_reports = self.run_nodes();
        let is_tick_due = self.tick_wall_ms.get().is_some_and(|due| due <= self.wall_ms());
        if is_tick_due {
            self.tick_wall_ms.set(None);
        }
        if has_reports || is_tick_due {
            self.player().follow_story();
        }
        self.receive_answers();
        self.run_recorder();
        if self.is_step_due.take() {
            self.player().step();
        }
        self.player().pace_frame();
    }

    /// Lets the nodes catch up with the clock. Returns whether one has reported.
    fn run_nodes(&self) -> bool {
        let (now, mut stage) = (self.now(), self.stage.borrow_mut());
        let before = stage.world.now();
        stage.run(now.since(before));
        assert!(!stage.is_wrecked());
        let is_roll_called = self.is_roll_called.take();
        if is_roll_called {
            self.reported.set(now);
        }
        for entry in stage.live.take_unsent() {
            self.send(ToRecorder::Journal(codec::encode(&entry)));
        }
        let segments = stage.world.take_segments();
        let has_reports = is_roll_called || !segments.is_empty();
        self.inputs.borrow_mut().push_back((self.due(), segments));
        has_reports
    }

    fn run_recorder(&self) {
        let (mut recorder, wall_ms) = (self.recorder.borrow_mut(), self.wall_ms());
        while let Some(segments) = arrived(&mut self.inputs.borrow_mut(), wall_ms) {
            for NodeSegment { node, boot, segment } in segments {
                recorder.recording.add_segment(node, boot, segment);
            }
        }
        while let Some(request) = arrived(&mut self.requests.borrow_mut(), wall_ms) {
            recorder.receive(request);
        }
        while recorder.work(1 << 16) {}
        recorder.frame(wall_ms);
        // A message that has waited for its instant is handled at the end of a frame.
        if recorder.recording.wants_look() {
            recorder.frame(wall_ms);
        }
        (self.answers.borrow_mut()).push_back((self.due(), recorder.recording.take_out()));
    }

    fn receive_answers(&self) {
        let next = || arrived(&mut self.answers.borrow_mut(), self.wall_ms());
        for messages in std::iter::from_fn(next) {
            for message in messages {
                match message {
                    FromRecorder::Shown(shown) => self.show(shown.map(|shown| Cluster::at(*shown, &self.live()))),
                    FromRecorder::Story(bytes) => {
                        let told: ToldRun = codec::decode(&bytes).unwrap();
                        self.told
                            .replace(told.after(&self.live_story(), &self.stage.borrow().live.teller.lanes));
                        self.player().note_new_story();
                    }
                    FromRecorder::Advanced { from, to } => self.player().note_advance(from, to),
                    FromRecorder::Learn(LearnReport::Cue(cue)) => self.player().command(Command::PlayCue(cue)),
                    FromRecorder::Learn(LearnReport::Lesson(Some(view))) => drop(self.lesson.replace(*view)),
                    FromRecorder::Notice(text) => self.notify(text),
                    _ => {}
                }
            }
            self.player().play_awaited_run();
        }
    }

    fn show(&self, past: Option<Cluster>) {
        self.past.replace(past);
        self.player().check_chosen_sentence();
    }

    fn due(&self) -> f64 {
        self.wall_ms() + self.delay_ms.get()
    }

    pub(super) fn send(&self, message: ToRecorder) {
        if asks(&message) {
            self.asked_wall_ms.set(self.wall_ms());
        }
        self.requests.borrow_mut().push_back((self.due(), message));
    }

    fn set_clock(&self, rate: f64, until: Option<Instant>) {
        let present = self.clock.borrow_mut().setting(self.wall_ms());
        let setting = ClockSetting { rate, until, ..present };
        self.clock.borrow_mut().set(setting);
        self.send(ToRecorder::Clock(setting));
    }
}

/// Reports whether a message asks for a run, an instant or a branch.
fn asks(message: &ToRecorder) -> bool {
    matches!(
        message,
        ToRecorder::Act(_) | ToRecorder::Do(Request::Show(_) | Request::LookAt(_))
    )
}

fn user_action(action: Act) -> UserAction {
    match action {
        Act::Crash(id) => UserAction::Crash(id),
        Act::Start(id) => UserAction::Start(id),
        Act::Call(operation) => UserAction::Submit(operation),
        Act::Link { from, to, cut } => {
            let settings = LinkSettings {
                cut,
                ..LinkSettings::PERFECT
            };
            UserAction::SetLink { from, to, settings }
        }
        _ => unreachable!("no move has the action {action:?}"),
    }
}

impl Surroundings for Page<'_> {
    fn motion(&self) -> &Motion {
        &self.motion
    }

    fn wall_ms(&self) -> f64 {
        self.wall_ms.get()
    }

    fn now(&self) -> Instant {
        self.clock.borrow_mut().now(self.wall_ms())
    }

    fn clock_stands(&self) -> bool {
        self.clock.borrow().stands()
    }

    fn is_stopped(&self) -> bool {
        self.is_stopped.get()
    }

    fn set_stopped(&self, stopped: bool) {
        self.is_stopped.set(stopped);
        if stopped {
            self.set_clock(0.0, None);
        } else {
            self.run_unless_awaiting();
            self.player().follow_story();
        }
    }

    fn forget_stop(&self) {
        self.is_stopped.set(false);
    }

    fn run_unless_awaiting(&self) {
        match self.player().live_pace() {
            _ if self.is_stopped() => {}
            Some(pace) => self.set_clock(pace.rate, pace.until),
            None => self.set_clock(self.settings().rate, None),
        }
    }

    fn live(&self) -> Ref<'_, Cluster> {
        Ref::map(self.stage.borrow(), |stage| &stage.cluster)
    }

    fn live_story(&self) -> Ref<'_, Story> {
        Ref::map(self.stage.borrow(), Stage::story)
    }

    fn reported_until(&self) -> Instant {
        self.reported.get()
    }

    fn call_roll(&self, _: Instant) {
        self.is_roll_called.set(true);
    }

    fn has_processes(&self) -> bool {
        false
    }

    fn read_since(&self) -> Option<Instant> {
        None
    }

    fn has_call_in_line(&self) -> bool {
        false
    }

    fn do_others_wait(&self) -> bool {
        false
    }

    fn shown(&self) -> Ref<'_, Cluster> {
        Ref::filter_map(self.past.borrow(), Option::as_ref).unwrap_or_else(|_| self.live())
    }

    fn shows_past(&self) -> bool {
        self.past.borrow().is_some()
    }

    fn shown_at(&self) -> Instant {
        self.shown().moment.as_ref().map_or_else(|| self.now(), |it| it.at)
    }

    fn shown_run(&self) -> RunId {
        self.shown().moment.as_ref().map_or(LIVE, |it| it.run)
    }

    fn other_story(&self) -> Option<Ref<'_, RunStory>> {
        let (run, told) = (self.shown_run(), self.told.borrow());
        (run != LIVE).then(|| if told.run == run { told } else { self.untold.borrow() })
    }

    fn shown_story(&self) -> Ref<'_, Story> {
        (self.other_story()).map_or_else(|| self.live_story(), |other| Ref::map(other, |it| &it.story))
    }

    fn shown_lanes(&self) -> Ref<'_, Lanes> {
        (self.other_story()).map_or_else(
            || Ref::map(self.stage.borrow(), |stage| &stage.live.teller.lanes),
            |other| Ref::map(other, |it| &it.lanes),
        )
    }

    fn story_end(&self) -> Instant {
        self.other_story().map_or_else(|| self.now(), |other| other.until)
    }

    fn drop_past(&self) {
        self.show(None);
    }

    fn may_ask_recorder(&self) -> Result<(), String> {
        Ok(())
    }

    fn request(&self, request: Request) {
        self.send(ToRecorder::Do(request));
    }

    fn settings(&self) -> Settings {
        Settings::default()
    }

    fn tempo(&self) -> Tempo {
        self.tempo.get()
    }

    fn has_fixed_speed(&self) -> bool {
        false
    }

    fn prefers_reduced_motion(&self) -> bool {
        self.has_stills
    }

    fn is_covered(&self) -> bool {
        false
    }

    fn is_hidden(&self) -> bool {
        false
    }

    fn wording(&self, sentence: &Sentence) -> String {
        sentence.claim.to_string()
    }

    fn notify(&self, text: String) {
        println!("notice: {text}");
    }

    /// Does nothing, because this page draws every frame.
    fn touch(&self) {}

    fn show_controls(&self) {}

    fn schedule_tick(&self, ms: f64) {
        self.tick_wall_ms.set(Some(self.wall_ms() + ms));
    }

    fn schedule_step(&self) {
        self.is_step_due.set(true);
    }
}
