//! The page as a state machine: [`Model::step`] takes an [`Input`] and the time, and returns effects and its next deadline.
//!
//! The model has no clock, no Worker and no document. In a browser, the shell carries out its [`Effect`]s. In a native test, a
//! simulated browser does, so a seed can put the real controller through any order of events.
//!
//! Views read the model, and change it only by a [`Command`]. One value is shown: [`Model::shown`] returns the cluster at the shown
//! instant, live or past, and what a person does applies to this instant.
//!
//! The first election needs only `fleet`, `nodes`, `node_messages`, `time` and `rollback`. All other parts are fetched with the views:
//! see [`Model::load_later_parts`]. The features come last, and the model knows them only as [`feature::Feature`]s.
//!
//! [`state`] has the plain values that the model and the views use.

// Some tests read the texts of the site.
#![cfg_attr(not(test), deny(clippy::disallowed_methods, clippy::disallowed_types, clippy::disallowed_macros))]

mod actions;
mod address;
mod alarms;
mod calls;
mod clients;
mod command;
mod console;
mod effect;
pub mod feature;
mod fleet;
mod frames;
mod history;
mod home;
mod input;
mod later;
mod layout;
mod lessons;
mod links;
pub mod load;
mod members;
mod message;
mod narration;
mod node_messages;
mod nodes;
pub mod player;
mod recorder_link;
mod recorder_messages;
mod rollback;
mod scripts;
mod searches;
mod settings;
mod shared_run;
mod shown;
pub mod state;
mod storage;
mod time;
mod you;

use node::clock::{Clock, ClockSetting};
use raft_core::{EmptyDisk, Instant, NodeId};
use rand::rngs::ChaCha8Rng;
use rand::{Rng, SeedableRng};
use story::Tempo;
use story::cluster::Cluster;

pub use self::address::{Address, Fragment, LinkKind, Step, Topic};
use self::alarms::{Alarm, Alarms};
pub use self::clients::Clients;
pub use self::command::Command;
pub use self::effect::{Changes, Effect, LaterEffect, Output, Picture, Reply, Ticket};
pub use self::home::Home;
pub use self::input::{Browser, Input, LaterInput, Opening, Room};
pub use self::lessons::LessonEffect;
pub use self::scripts::ScriptCall;
pub use self::searches::NO_WORKER;
pub use self::shared_run::SharedRun;
pub use self::time::STEP;
use crate::state::notices::Notice;
use crate::state::panel::Panel;
use crate::state::settings::Settings;

/// The state of the page.
pub struct Model {
    /// The wall time of the present step, in milliseconds.
    wall_ms: f64,
    /// The virtual time of the present step.
    now: Instant,
    clock: Clock,
    /// Whether a person has stopped time.
    is_stopped: bool,
    alarms: Alarms,
    random: ChaCha8Rng,
    /// The hash of the page's sources. Workers must have the same.
    build: &'static str,
    home: Home,
    browser: Browser,
    settings: Settings,
    /// How the last change of the settings had to be corrected, if it had to be.
    correction: Option<String>,
    /// How fast the consequences of a person's actions are shown.
    tempo: Tempo,
    /// The cluster in the present.
    live: Cluster,
    /// Whether the nodes had logs when the page opened.
    has_earlier_logs: bool,
    /// What the recorder has reported about the runs.
    panel: Panel,
    fleet: fleet::Fleet,
    slowness: node_messages::Slowness,
    clients: Clients,
    console: console::Console,
    load: load::Load,
    scripts: scripts::Scripts,
    changes: members::MemberChanges,
    recorder: recorder_link::RecorderLink,
    rollback: rollback::Rollback,
    narration: narration::Narration,
    guided: you::Guided,
    shown: shown::Shown,
    player: player::Player,
    lessons: lessons::Lessons,
    shared_run: Option<SharedRun>,
    layout: layout::Layout,
    history: history::History,
    storage: storage::StorageWatch,
    search: Option<searches::RunningSearch>,
    later: Option<later::LaterParts>,
    features: feature::Features,
    /// Whether the shell was asked for [`Input::TaskEnded`].
    awaits_end_of_task: bool,
    /// Whether something has changed that no frame has shown yet.
    has_unseen_changes: bool,
    output: Output,
}

impl Model {
    /// Returns the state of a page that opens at this wall time. No node runs yet.
    pub fn new(opening: Opening, wall_ms: f64) -> Model {
        let Opening { settings, .. } = opening;
        let members: Vec<NodeId> = (1..=settings.nodes as u8).map(NodeId).collect();
        let mut random = ChaCha8Rng::seed_from_u64(opening.seed);
        let mut model = Model {
            wall_ms,
            now: Instant(0),
            clock: Clock::new(ClockSetting { rate: settings.rate, ..ClockSetting::starting_at(wall_ms) }),
            is_stopped: false,
            alarms: Alarms::default(),
            build: opening.build,
            home: opening.home,
            browser: opening.browser,
            settings,
            correction: None,
            tempo: opening.tempo,
            live: Cluster::new(members.iter().copied()),
            has_earlier_logs: opening.earlier_nodes.is_some(),
            panel: Panel::default(),
            fleet: fleet::Fleet::default(),
            slowness: node_messages::Slowness::default(),
            clients: Clients::new(members, random.next_u64()),
            console: console::Console::default(),
            load: load::Load::default(),
            scripts: scripts::Scripts::default(),
            changes: members::MemberChanges::new(random.next_u64()),
            recorder: recorder_link::RecorderLink::default(),
            rollback: rollback::Rollback::default(),
            narration: narration::Narration::default(),
            guided: you::Guided::default(),
            shown: shown::Shown::default(),
            player: player::Player::default(),
            lessons: lessons::Lessons::default(),
            shared_run: None,
            layout: layout::Layout::new(opening.unfolded),
            history: history::History::default(),
            storage: storage::StorageWatch::default(),
            search: None,
            later: None,
            features: feature::Features::default(),
            awaits_end_of_task: false,
            has_unseen_changes: true,
            output: Output::default(),
            random,
        };
        model.live.options = settings.extensions.options();
        model.set_node_count(settings.nodes.max(opening.earlier_nodes.unwrap_or(0)));
        if model.has_earlier_logs {
            // A node without data may have lost it since the last visit, so it waits for a leader.
            model.live.forget_configuration();
            for id in model.members() {
                model.live.set(id, |node| node.empty_disk = EmptyDisk::Wiped);
            }
        }
        if !opening.is_recorded {
            model.disable_recorder();
        }
        model
    }

    /// Takes one input at a wall time, in milliseconds.
    pub fn step(&mut self, wall_ms: f64, input: Input) -> Output {
        self.wall_ms = wall_ms;
        self.read_clock();
        match input {
            Input::Start { down, states } => self.start_initial_nodes(&down, states),
            Input::Node { id, batch, segments } => self.handle_batch(id, batch, segments),
            Input::WorkerFailed { id, why, remedy } => self.node_died(id, why, remedy),
            Input::LookedForLogs { id, boot, why, found } => self.decide_about_memory(id, boot, why, found),
            Input::Notice(notice) => self.show_notice(notice),
            Input::Browser(browser) => self.browser = browser,
            Input::Returned => {
                self.serve_clients();
                self.set_alarm(Alarm::Storage, 0.0);
                self.touch();
            }
            Input::Tick => self.ring_alarms(),
            Input::TaskEnded => {
                self.awaits_end_of_task = false;
                self.serve_clients_if_due();
                self.later(|parts| parts.end_task);
            }
            Input::Frame => self.later(|parts| parts.frame),
            Input::Later(input) => (self.later.expect("only the later parts cause such inputs").handle)(self, input),
        }
        self.output.deadline_wall_ms = self.alarms.next_wall_ms();
        std::mem::take(&mut self.output)
    }

    fn ring_alarms(&mut self) {
        for alarm in self.alarms.take_due(self.wall_ms) {
            match (alarm, self.later) {
                (Alarm::Leap, _) => self.settle_leap(),
                (alarm, Some(parts)) => (parts.ring)(self, alarm),
                // Only the later parts set the others.
                (_, None) => {}
            }
        }
    }

    /// Rings an alarm after so many wall milliseconds, unless it is set for an earlier time.
    fn set_alarm(&mut self, alarm: Alarm, after_ms: f64) {
        self.alarms.set(alarm, self.wall_ms + after_ms);
    }

    /// Asks for [`Input::TaskEnded`].
    fn await_end_of_task(&mut self) {
        if !self.awaits_end_of_task {
            self.awaits_end_of_task = true;
            self.effect(Effect::ReportEndOfTask);
        }
    }

    fn effect(&mut self, effect: Effect) {
        self.output.effects.push(effect);
    }

    fn later_effect(&mut self, effect: LaterEffect) {
        self.effect(Effect::Later(effect));
    }

    /// Notes a visible change that no command has caused. Each command counts as one by itself.
    fn touch(&mut self) {
        self.has_unseen_changes = true;
        self.storage.has_news = true;
        self.output.changes.picture = Picture::Lively;
    }

    /// Notes a visible change that also occurs in an idle cluster.
    fn redraw(&mut self) {
        self.has_unseen_changes = true;
        self.output.changes.picture = self.output.changes.picture.max(Picture::Changed);
    }

    fn notify(&mut self, text: String) {
        self.show_notice(Notice::plain(text));
    }

    /// Shows the error of an action as a notice.
    fn report(&mut self, outcome: Result<(), String>) {
        if let Err(why) = outcome {
            self.notify(why);
        }
    }

    /// Returns the wall time of the last step, in milliseconds.
    pub fn wall_ms(&self) -> f64 {
        self.wall_ms
    }

    /// Returns the cluster in the present.
    pub fn live(&self) -> &Cluster {
        &self.live
    }

    /// Returns all nodes of the live cluster in ascending order, also removed ones.
    pub fn members(&self) -> Vec<NodeId> {
        self.live.members()
    }

    /// Returns the number of nodes that founded the live cluster. It is part of the cluster's name, and never changes.
    pub fn founders(&self) -> usize {
        self.settings.nodes
    }

    /// Returns where the cluster keeps its files.
    pub fn home(&self) -> &Home {
        &self.home
    }

    /// Returns the name of the cluster.
    pub fn cluster_name(&self) -> String {
        self.home.cluster(self.founders())
    }

    /// Returns the directory of its logs; `None` if they are in memory.
    pub fn log_directory(&self) -> Option<String> {
        self.home.directory(self.founders())
    }

    /// Returns what the recorder has reported about the runs.
    pub fn panel(&self) -> &Panel {
        &self.panel
    }

    /// Returns the clients of the live cluster.
    pub fn clients(&self) -> &Clients {
        &self.clients
    }
}
