//! What a person or a script can ask of the page.

use page_protocol::{
    Bookmark, ChangeOfRaft, Gesture, LearnRequest, LessonFile, OwnDare, Question, Request, TeachRequest, ToRecorder,
};
use raft_core::{NodeId, Options, Rule, Standing};
use story::cluster::Node;
use story::journal::QueueName;
use story::{Suggestion, Tempo};
use trace::UserAction;

use super::Model;
use super::address::LinkKind;
use super::effect::{LaterEffect, Ticket};
use super::load::LoadCommand;
use super::message::{Event, Message};
use super::player::PlayerCommand;
use super::scripts::ScriptCall;
use crate::state::folds::{Part, Unfolded};
use crate::state::inside::selection::{Selection, SideTab};
use crate::state::notices::Notice;
use crate::state::rules::Row;
use crate::state::settings::Settings;
use crate::state::stage::halves::LinkChange;
use crate::state::stage::queue_items::ShortCommand;

/// One click, key or call. What it does to nodes, links and queues applies to the shown instant.
#[derive(Clone, Debug)]
pub enum Command {
    /// Carries out one action.
    Act(UserAction),
    /// Does what a suggestion says.
    Follow(Suggestion),
    /// Crashes a running node, or starts a node that is down.
    CrashOrStart(NodeId),
    /// Pauses or resumes a node.
    PauseOrResume(NodeId),
    /// Starts every member that is down.
    StartAll,
    /// Fires enough election timers at once that nobody wins.
    SplitVote,
    /// Cuts every link of a node, or repairs them.
    IsolateOrRejoin(NodeId),
    /// Cuts every link to a node, or repairs them.
    DeafenOrHeal(NodeId),
    /// Cuts or repairs links.
    ChangeLinks(Vec<LinkChange>),
    /// Sets the delay and the loss of one direction of a link of the live cluster.
    TuneLink {
        /// The sender's end.
        from: NodeId,
        /// The receiver's end.
        to: NodeId,
        /// The shortest time that a message takes, in milliseconds.
        delay_ms: u64,
        /// The chance that a message is lost, in percent.
        loss_percent: u64,
    },
    /// Repairs all links.
    RepairAll,
    /// Cuts the network in halves, or repairs it if a link is cut.
    CutOrRepair,
    /// Makes a node a voter or a learner, or removes it.
    SetStanding(NodeId, Standing),
    /// Gives up the change of the members that is in progress.
    CancelChange,

    /// Pushes the offered item.
    Push,
    /// Takes the oldest item of the shown queue.
    Pop,
    /// Asks how many items it has.
    AskSize,
    /// Creates a queue, and shows it.
    NewQueue,
    /// Runs typed lines, one after the other.
    Enter(Vec<String>),
    /// Gives up all operations without a result.
    GiveUp,
    /// Shows another queue.
    ChooseQueue(QueueName),
    /// Puts the person on the side of a node.
    StandBeside(NodeId),
    /// Puts the person on the next side of a cut.
    ChangeSides,
    /// Controls the load.
    Load(LoadCommand),

    /// Moves the playhead.
    Player(PlayerCommand),
    /// Stops the time that is shown, or lets it run. At the end of a lesson's run, lets that go on or plays the step again.
    ToggleTime,
    /// Stops the time of the live cluster, or lets it run.
    SetStopped(bool),
    /// Lets it run for one short step.
    StepTime,
    /// Shows the present at once if the live run is replayed.
    LeaveReplay,
    /// Leaves the playhead at the shown instant.
    StopPlaying,
    /// Plays the next run that the recorder shows.
    AwaitRun,
    /// Lets the cluster and the timeline run freely, because a script uses them.
    RunFreely,
    /// Sets the pace, also for later visits.
    SetTempo(Tempo),

    /// Applies settings, and stores them for the next visit.
    ChangeSettings(Box<Settings>),
    /// Likewise, and tells another network or other timers in the story.
    ChangeSettingsAndTell(Box<Settings>),
    /// Gives the live cluster the usual extensions and priorities.
    ResetOptions,
    /// Deletes all files of the cluster, and reloads the page.
    StartOver,

    /// Fetches the recorder.
    StartRecorder,
    /// Sends a request to the recorder.
    Request(Request),
    /// Passes on what a person does on the timeline.
    Timeline(Gesture),
    /// Asks the recorder a question.
    Ask(Ticket, Question),
    /// Likewise. If the present is shown, the answer takes into account all that the page shows.
    AskAboutShown(Ticket, Question),
    /// Saves a node's state as a JSON file.
    SaveState(NodeId),
    /// Saves what a node did as a text file.
    SaveActivity(NodeId),
    /// Sends a message that makes the recorder show another run.
    OpenRun(ToRecorder),
    /// Opens a link: the text after the `=`.
    OpenLink(LinkKind, String),
    /// Prepares for the link with which the page has opened. The recorder gets it with its first message.
    AwaitLink(LinkKind),
    /// Shows the run of the last link again.
    ShowSharedRun,
    /// Ends the introduction of that link.
    ForgetSharedRun,
    /// Notes that its what-if is being played.
    BeginSharedWhatIf,

    /// Shows the gallery.
    OpenGallery,
    /// Fetches the cards of the gallery, without showing it.
    FetchCards,
    /// Hides it.
    CloseGallery,
    /// Opens a lesson of the gallery.
    OpenNamedLesson(String),
    /// Opens the lesson of a file or a link at a bookmark.
    OpenLesson(LessonFile, Bookmark),
    /// Opens the lesson with these Base64 characters in its link.
    OpenLessonLink(String),
    /// Opens the dare without a rule.
    OpenDare(Rule),
    /// Opens a dare with any change of Raft.
    TryChange {
        /// The change.
        change: ChangeOfRaft,
        /// The size of the cluster, from 3 to 5.
        nodes: u8,
        /// Whether the goal is a stall, and not harm.
        is_stuck: bool,
    },
    /// Opens the easiest dare that the person has not won.
    OpenNextDare {
        /// The rule of a dare that does not count.
        except: Option<Rule>,
    },
    /// Closes the lesson that is open or on its way.
    CloseLesson,
    /// Sends a request about the open lesson.
    Learn(LearnRequest),
    /// Has the recorder read, preview, save or share a lesson that is not in the gallery.
    Teach(TeachRequest),
    /// Tells the recorder whether the steps of lessons jump to their instants.
    SendMotionPreference,

    /// Selects something and shows it in the card.
    Select(Selection),
    /// Selects something, and leaves the tab as it is.
    SelectQuietly(Selection),
    /// Clears the selection, on the timeline too.
    ClearSelection,
    /// Closes the card of the selection.
    CloseCard,
    /// Shows a tab in the panel for reading.
    ShowTab(SideTab),
    /// Shows the sheet *Rules*, with these edits in it: `name = body; name = body`.
    OpenRules(Option<String>),
    /// Shows that sheet with one row unfolded.
    OpenRule(Row),
    /// Unfolds these parts, and folds the others.
    SetUnfolded(Unfolded),
    /// Unfolds one part.
    Unfold(Part),
    /// Folds one part.
    Fold(Part),
    /// Shows the page as an address or a link wants it, but stores nothing.
    UsePreset(Tempo, Unfolded),
    /// Removes a notice.
    Dismiss(Notice),

    /// Gives the features a message. It waits if they have not arrived yet.
    Feature(Message),
    /// Closes the card that covers the panel for reading, such as the answer to *Why?*.
    Uncover {
        /// Whether the page returns to the instant from which the card has led away.
        returns: bool,
    },
    /// Ends the running search. Its result stays as far as it has come.
    CancelSearch,

    /// Carries out the call of a script.
    Script(Ticket, ScriptCall),
}

impl Model {
    pub(super) fn carry_out(&mut self, command: Command) {
        // These only pass through the page. The recorder's answer shows what they have changed.
        let passes_through = matches!(
            command,
            Command::Request(_)
                | Command::Timeline(_)
                | Command::Ask(..)
                | Command::AskAboutShown(..)
                | Command::Teach(_)
                | Command::RunFreely
        );
        if !passes_through {
            self.touch();
        }
        match command {
            Command::Act(action) => self.act(action),
            Command::Follow(suggestion) => self.follow_suggestion(suggestion),
            Command::CrashOrStart(id) => self.crash_or_start(id),
            Command::PauseOrResume(id) => self.pause_or_resume(id),
            Command::StartAll => self.start_all(),
            Command::SplitVote => self.split_vote(),
            Command::IsolateOrRejoin(id) => self.isolate_or_rejoin(id),
            Command::DeafenOrHeal(id) => self.deafen_or_heal(id),
            Command::ChangeLinks(changes) => self.change_links(changes),
            Command::TuneLink { from, to, delay_ms, loss_percent } => self.tune_link(from, to, delay_ms, loss_percent),
            Command::RepairAll => self.repair_all(),
            Command::CutOrRepair => self.cut_or_repair(),
            Command::SetStanding(id, goal) => self.set_standing(id, goal),
            Command::CancelChange => self.cancel_change(),

            Command::Push => self.push(),
            Command::Pop => self.pop(),
            Command::AskSize => self.use_shown_queue(ShortCommand::Use("qsize")),
            Command::NewQueue => self.create_queue(),
            Command::Enter(lines) => self.enter_lines(lines),
            Command::GiveUp => self.give_up(),
            Command::ChooseQueue(name) => self.choose_queue(name),
            Command::StandBeside(id) => self.stand_beside(id),
            Command::ChangeSides => self.change_sides(),
            Command::Load(command) => self.command_load(command),

            Command::Player(command) => self.command_player(command),
            Command::ToggleTime => self.toggle_time(),
            Command::SetStopped(stopped) => self.set_stopped(stopped),
            Command::StepTime => self.step_time(),
            Command::LeaveReplay => self.leave_replay(),
            Command::StopPlaying => self.stop_playing(),
            Command::AwaitRun => self.await_run(),
            Command::RunFreely => self.run_freely(),
            Command::SetTempo(tempo) => {
                self.tempo = tempo;
                self.later_effect(LaterEffect::StoreTempo(tempo));
                self.follow_tempo();
            }

            Command::ChangeSettings(settings) => self.change_settings(*settings),
            Command::ChangeSettingsAndTell(settings) => self.change_settings_and_tell(*settings),
            Command::ResetOptions => self.change_live_options(&|options| *options = Options::default()),
            Command::StartOver => self.start_over(),

            Command::StartRecorder => self.start_recorder(),
            Command::Request(request) => self.pass_on(request),
            Command::Timeline(gesture) => self.send_to_recorder(ToRecorder::Timeline(gesture)),
            Command::Ask(ticket, question) => self.ask(ticket, question),
            Command::AskAboutShown(ticket, question) => {
                self.tell_what_is_seen();
                self.ask(ticket, question);
            }
            Command::SaveState(id) if self.shown().node(id).is_some_and(Node::is_up) => {
                self.save(Request::SaveState(id));
            }
            Command::SaveState(id) => {
                self.notify(format!("{id} is not running, so its state cannot be saved. Start it first."))
            }
            Command::SaveActivity(id) => self.save(Request::SaveActivity(id)),
            Command::OpenRun(message) => self.open_run(message),
            Command::OpenLink(kind, link) => self.open_link(kind, link),
            Command::AwaitLink(kind) => self.await_link(kind),
            Command::ShowSharedRun => self.show_shared_run(),
            Command::ForgetSharedRun => self.shared_run = None,
            Command::BeginSharedWhatIf => self.shown.awaits_what_if = false,

            Command::OpenGallery => self.open_gallery(),
            Command::FetchCards => self.fetch_cards(),
            Command::CloseGallery => self.close_gallery(),
            Command::OpenNamedLesson(name) => self.open_named_lesson(name),
            Command::OpenLesson(file, bookmark) => self.open_lesson(file, bookmark),
            Command::OpenLessonLink(base64) => self.open_lesson_link(base64),
            Command::OpenDare(rule) => self.open_dare(rule),
            Command::TryChange { change, nodes, is_stuck } => self.try_change(OwnDare { change, nodes, is_stuck }),
            Command::OpenNextDare { except } => self.open_next_dare(except),
            Command::CloseLesson => self.close_lesson(),
            Command::Learn(request) => self.learn(request),
            Command::Teach(request) => self.teach(request),
            Command::SendMotionPreference => self.send_motion_preference(),

            Command::Select(selection) => self.select(selection),
            Command::SelectQuietly(selection) => self.layout.selected = selection,
            Command::ClearSelection => self.clear_selection(),
            Command::CloseCard => {
                self.clear_selection();
                self.layout.side_tab = SideTab::Story;
            }
            Command::ShowTab(tab) => self.layout.side_tab = tab,
            Command::OpenRules(edits) => self.open_rules(Event::RulesOpened(edits)),
            Command::OpenRule(row) => self.open_rules(Event::RuleOpened(row)),
            Command::SetUnfolded(unfolded) => self.set_unfolded(unfolded),
            Command::Unfold(part) => self.set_unfolded(self.unfolded().with(part, true)),
            Command::Fold(part) => self.set_unfolded(self.unfolded().with(part, false)),
            Command::UsePreset(tempo, unfolded) => {
                self.tempo = tempo;
                self.set_unfolded(unfolded);
            }
            Command::Dismiss(notice) => self.layout.notices.retain(|kept| *kept != notice),

            Command::Feature(message) => self.tell_features(message),
            Command::Uncover { returns } => self.uncover(returns),
            Command::CancelSearch => self.cancel_search(),

            Command::Script(ticket, call) => self.handle_script_call(ticket, call),
        }
    }

    /// Sends a person's request to the recorder, and forgets what it ends on the page.
    pub(super) fn pass_on(&mut self, request: Request) {
        if request == Request::CancelOpening {
            self.stop_awaiting_lesson();
            self.give_up_shared_run();
            self.touch();
        }
        if matches!(request, Request::Show(run) if run != self.shown_run()) {
            self.shown.forget_choices();
        }
        self.request(request);
    }
}

impl From<UserAction> for Command {
    fn from(action: UserAction) -> Command {
        Command::Act(action)
    }
}

impl From<PlayerCommand> for Command {
    fn from(command: PlayerCommand) -> Command {
        Command::Player(command)
    }
}

impl From<Request> for Command {
    fn from(request: Request) -> Command {
        Command::Request(request)
    }
}

impl From<LearnRequest> for Command {
    fn from(request: LearnRequest) -> Command {
        Command::Learn(request)
    }
}
