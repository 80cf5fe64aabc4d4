//! The state of the page: [`App`].
//!
//! The submodules change the state:
//!
//! - [`acts`]: what a person does to nodes, links and settings
//! - [`frames`]: the loop that draws the page
//! - [`lessons`]: the gallery, lessons, and playing the past
//! - [`members`]: changes of the members and of the leader
//! - [`narration`]: the story of the live run
//! - [`operations`]: from a command to its answer
//! - [`node_messages`]: messages from the nodes
//! - [`recording`]: messages to and from the recorder
//! - [`recovery`]: a cluster that has lost too much data
//! - [`rollback`]: rollbacks of the real cluster
//! - [`sharing`]: links that a person passes on
//! - [`slow_motion`]: the player of slow motion and replays
//! - [`storage`]: the files of the cluster, and the space for them
//! - [`time`]: virtual time
//! - [`you`]: the client of a person on the stage

mod acts;
mod frames;
mod learn;
mod members;
mod node_messages;
mod operations;
mod recording;
mod recovery;
mod rollback;
mod sharing;
mod stage;
mod storage;
mod time;

use std::cell::{Cell, OnceCell, Ref, RefCell};
use std::rc::Rc;
use std::sync::Arc;

use leptos::prelude::*;
use node::clock::{Clock, ClockSetting};
use page_protocol::{Request, ViewRequest};
use raft_core::{EmptyDisk, Instant, NodeId, Options};
use story::Tempo;
use story::cluster::Cluster;
use story::flights::Flight;
use web_sys::OffscreenCanvas;

use super::browser::builds;
use super::browser::{self, Alarm, wall_ms};
use super::layout::{self, Preset};
use super::nodes::clients::Clients;
use super::nodes::cluster_slot::ClusterSlot;
use super::nodes::fleet::{Fleet, FromWorker};
use super::nodes::previous_page;
use super::recorder::RecorderLink;
use crate::state::folds::{Part, Unfolded};
use crate::state::inside::selection::{Selection, SideTab};
use crate::state::notices::Notice;
use crate::state::panel::Panel;
use crate::state::queue::results::{ResultLine, Results};
use crate::state::settings::Settings;
use crate::state::settings::lateness::Lateness;
use crate::state::stage::player::Motion;
use frames::Frames;
pub(crate) use operations::Caller;
pub(crate) use recording::{LinkKind, link, run_in};
use rollback::RollbackState;
pub(crate) use sharing::{copy_link, link_to};
use stage::narration::Narration;
use storage::StorageWatch;
pub(crate) use storage::{ask_a_person, delete_doomed};
pub(crate) use time::STEP;

/// The state of the page. There is one, from the moment at which the page has opened.
///
/// One value is shown: [`App::shown`] returns the cluster at the shown instant, live or past. What a person does
/// applies to this instant: see [`App::act`].
pub(crate) struct App {
    /// The name, the lock and the epoch of the cluster.
    pub(crate) slot: ClusterSlot,
    /// The cluster in the present.
    pub(crate) live: RefCell<Cluster>,
    /// The shown instant, if it is not the present.
    past: RefCell<Option<Cluster>>,
    pub(crate) fleet: RefCell<Fleet>,
    pub(crate) clients: RefCell<Clients>,
    pub(crate) recorder: RefCell<RecorderLink>,
    pub(crate) clock: Rc<RefCell<Clock>>,
    /// What the recorder has reported about the runs.
    pub(crate) panel: RefCell<Panel>,
    /// The listed operations.
    results: RefCell<Results>,
    /// The delays of the Workers' timers.
    lateness: RefCell<Lateness>,
    /// The state of the browser's storage.
    pub(crate) storage: StorageWatch,
    /// The signals that views depend on.
    pub(crate) signals: Signals,
    /// The canvas of the timeline, until the recorder takes it.
    pub(crate) timeline: RefCell<Option<OffscreenCanvas>>,
    /// The message of the cause that a person visits, with its words.
    pub(crate) lit_message: RefCell<Option<(Flight, String)>>,
    /// The story of the live run.
    pub(crate) narration: Narration,
    other_stories: stage::shown_story::OtherStories,
    motion: Motion,
    you: stage::you::You,
    rollback: RollbackState,
    changes: members::Changes,
    timers: Timers,
    frames: Frames,
}

/// The signals that views depend on. A view is updated when a signal changes that it has read.
#[derive(Clone, Copy)]
pub(crate) struct Signals {
    /// Increases when something that the page knows about the cluster changes.
    pub(crate) version: RwSignal<u64>,
    /// Increases with `version`, except when only time has passed.
    pub(crate) changes: RwSignal<u64>,
    /// Increases when the recorder reports something about the runs.
    pub(crate) panel: RwSignal<u64>,
    /// Increases when the story changes.
    pub(crate) story: RwSignal<u64>,
    /// The parts that are unfolded.
    pub(crate) unfolded: RwSignal<Unfolded>,
    /// The controls and marks that a folded page adds now: see [`crate::state::stage::needs`].
    pub(crate) needs: RwSignal<Vec<&'static str>>,
    /// How fast the consequences of a person's actions are shown.
    pub(crate) tempo: RwSignal<Tempo>,
    /// The settings.
    pub(crate) settings: RwSignal<Settings>,
    /// How the last change in the settings dialog had to be corrected, if it had to be.
    pub(crate) corrected: RwSignal<Option<String>>,
    /// Whether a person has stopped time.
    pub(crate) stopped: RwSignal<bool>,
    /// The number of nodes in the shown cluster. An opened run can have more or fewer nodes than the page's own
    /// cluster.
    pub(crate) shown_members: RwSignal<usize>,
    /// The operations that the console lists.
    pub(crate) lines: RwSignal<Vec<Arc<ResultLine>>>,
    /// The number of errors that were removed from that list.
    pub(crate) errors_removed: RwSignal<u64>,
    /// What a person has selected.
    pub(crate) selected: RwSignal<Selection>,
    /// The tab that the panel for reading shows.
    pub(crate) side_tab: RwSignal<SideTab>,
    /// Whether the link that is being opened has a what-if.
    pub(crate) awaits_what_if: RwSignal<bool>,
    /// Notices that were not dismissed yet.
    pub(crate) notices: RwSignal<Vec<Notice>>,
    /// The link that a person has to copy, because the page may not use the clipboard; or an empty text.
    pub(crate) link_to_copy: RwSignal<String>,
}

/// Timers, and warnings that are given only once.
#[derive(Default)]
struct Timers {
    /// Whether the clients will be served at the end of the current task.
    serving: Cell<bool>,
    /// The next deadline of the clients.
    clients: Alarm,
    /// After a jump of the clock: checks whether the nodes stood still too.
    leap: Alarm,
    /// The next decision of slow motion.
    pace: Alarm,
    /// Whether the warning about slow disks was given.
    warned_of_slow_disks: Cell<bool>,
}

thread_local! {
    static APP: OnceCell<Rc<App>> = const { OnceCell::new() };
}

/// Returns the state of the page. Panics before the page has opened.
pub(crate) fn app() -> Rc<App> {
    APP.with(|app| app.get().cloned()).expect("the page has opened")
}

impl App {
    /// Creates the state of the page. No node runs yet.
    ///
    /// # Errors
    /// The state exists already.
    pub(crate) fn open(slot: ClusterSlot, settings: Settings) -> Result<Rc<App>, String> {
        let members: Vec<NodeId> = (1..=settings.nodes as u8).map(NodeId).collect();
        let clock = Rc::new(RefCell::new(Clock::new(ClockSetting {
            rate: settings.rate,
            ..ClockSetting::starting_at(wall_ms())
        })));
        let listener = Rc::new(|id: NodeId, boot: u32, from: FromWorker| app().handle_message(id, boot, from));
        let app = Rc::new(App {
            slot,
            live: RefCell::new(Cluster::new(members.iter().copied())),
            past: RefCell::new(None),
            fleet: RefCell::new(Fleet::new(members.len(), settings.link(), Rc::clone(&clock), listener)),
            clients: RefCell::new(Clients::new(members.clone())),
            recorder: RefCell::default(),
            clock,
            panel: RefCell::default(),
            results: RefCell::default(),
            lateness: RefCell::default(),
            storage: StorageWatch::default(),
            signals: Signals {
                version: RwSignal::new(0),
                changes: RwSignal::new(0),
                panel: RwSignal::new(0),
                story: RwSignal::new(0),
                unfolded: RwSignal::new(layout::unfolded()),
                needs: RwSignal::new(Vec::new()),
                tempo: RwSignal::new(Preset::of_document().tempo()),
                settings: RwSignal::new(settings),
                corrected: RwSignal::new(None),
                stopped: RwSignal::new(false),
                shown_members: RwSignal::new(members.len()),
                lines: RwSignal::new(Vec::new()),
                errors_removed: RwSignal::new(0),
                selected: RwSignal::new(Selection::Leader),
                side_tab: RwSignal::new(SideTab::Story),
                awaits_what_if: RwSignal::new(false),
                notices: RwSignal::new(Vec::new()),
                link_to_copy: RwSignal::new(String::new()),
            },
            timeline: RefCell::default(),
            lit_message: RefCell::default(),
            narration: Narration::default(),
            other_stories: stage::shown_story::OtherStories::default(),
            motion: Motion::default(),
            you: stage::you::You::default(),
            rollback: RollbackState::default(),
            changes: members::Changes::default(),
            timers: Timers::default(),
            frames: Frames::default(),
        });
        app.live.borrow_mut().options = settings.extensions.options();
        APP.with(|cell| cell.set(app.clone()))
            .map_err(|_| "the page was opened twice".to_owned())?;
        Ok(app)
    }

    /// Returns the cluster at the shown instant. Panels need not know whether this is the present.
    pub(crate) fn shown(&self) -> Ref<'_, Cluster> {
        match Ref::filter_map(self.past.borrow(), Option::as_ref) {
            Ok(past) => past,
            Err(_) => self.live.borrow(),
        }
    }

    /// Reports whether the page shows another instant than the present of the live run.
    pub(crate) fn shows_past(&self) -> bool {
        self.past.borrow().is_some()
    }

    /// Shows an instant of any run, or the present if there is none.
    pub(crate) fn show(&self, past: Option<Cluster>) {
        previous_page::set_shows_past(past.is_some());
        *self.past.borrow_mut() = past;
        self.note_shown_run();
        self.check_chosen_sentence();
        self.count_shown_nodes();
    }

    /// Adds or drops nodes of the live cluster, so that their numbers are 1 to `count`. Dropped nodes must not run.
    fn set_node_count(&self, count: usize) {
        self.live.borrow_mut().set_node_count(count);
        self.fleet
            .borrow_mut()
            .set_node_count(count, self.signals.settings.get_untracked().link());
        self.clients.borrow_mut().set_nodes(self.members());
        self.follow_sides();
        self.count_shown_nodes();
    }

    /// Prepares a cluster of an earlier visit, which had so many nodes. A node without data may have lost it since, so it waits for a leader.
    pub(crate) fn expect_logs(&self, count: usize) {
        self.storage.has_earlier_logs.set(true);
        self.set_node_count(count);
        self.live.borrow_mut().forget_configuration();
        for id in self.members() {
            self.live
                .borrow_mut()
                .set(id, |node| node.empty_disk = EmptyDisk::Wiped);
        }
    }

    fn count_shown_nodes(&self) {
        let count = self.shown().nodes().count();
        let Signals {
            shown_members,
            selected,
            ..
        } = self.signals;
        if shown_members.get_untracked() != count {
            shown_members.set(count);
            if selected.with_untracked(|selected| selected.is_beyond(count)) {
                selected.set(Selection::Leader);
            }
        }
        self.touch();
    }

    /// Reports whether a part of the page is unfolded.
    pub(crate) fn is_unfolded(&self, part: Part) -> bool {
        self.signals.unfolded.get_untracked().has(part)
    }

    /// Reports whether the page shows a lesson in place of the list of sentences.
    pub(crate) fn shows_lesson(&self) -> bool {
        self.signals.needs.read_untracked().contains(&"lesson")
    }

    /// Reports whether *You* can stand on one side of a cut. In a lesson other than a dare, calls reach all nodes.
    pub(crate) fn can_take_sides(&self) -> bool {
        !self.shows_lesson() || self.shows_dare()
    }

    /// Unfolds these parts, and folds the others.
    pub(crate) fn set_unfolded(&self, unfolded: Unfolded) {
        layout::show(unfolded);
        // Without the tabs, nothing would lead back from this one.
        if !unfolded.has(Part::Tools) && self.signals.side_tab.get_untracked() == SideTab::Paper {
            self.signals.side_tab.set(SideTab::Story);
        }
        self.signals.unfolded.set(unfolded);
        self.touch();
    }

    /// Unfolds or folds one part.
    pub(crate) fn unfold(&self, part: Part, is_unfolded: bool) {
        self.set_unfolded(self.signals.unfolded.get_untracked().with(part, is_unfolded));
    }

    /// Shows the page as if it had been opened with a preset.
    fn apply_preset(&self, preset: Preset) {
        preset.apply();
        self.signals.tempo.set(preset.tempo());
        self.set_unfolded(if preset == Preset::Workbench {
            Unfolded::ALL
        } else {
            Unfolded::default()
        });
    }

    /// Selects something and shows it in the card.
    pub(crate) fn select(&self, selection: Selection) {
        let Signals { selected, side_tab, .. } = self.signals;
        if selection != Selection::Leader {
            side_tab.set(SideTab::Inside);
        }
        selected.set(selection);
        self.touch();
    }

    /// Closes the card of the selection.
    pub(crate) fn close_card(&self) {
        self.clear_selection();
        self.signals.side_tab.set(SideTab::Story);
    }

    /// Clears the selection, on the timeline too.
    pub(crate) fn clear_selection(&self) {
        self.select(Selection::Leader);
        self.request(Request::View(ViewRequest::LightNothing));
    }

    /// Returns the shown instant.
    pub(crate) fn shown_at(&self) -> Instant {
        let past = self.shown().moment.as_ref().map(|moment| moment.at);
        past.unwrap_or_else(|| self.now())
    }

    /// Returns the extensions of Raft and the priorities at the shown instant.
    pub(crate) fn options(&self) -> Options {
        self.shown().options.clone()
    }

    /// Returns the number of nodes that founded the live cluster. It is part of the cluster's name, and never changes.
    pub(crate) fn founders(&self) -> usize {
        self.signals.settings.get_untracked().nodes
    }

    /// Returns all nodes of the live cluster in ascending order, also removed ones.
    pub(crate) fn members(&self) -> Vec<NodeId> {
        self.live.borrow().members()
    }

    /// Shows a notice about the live cluster, but not beside the nodes of a simulated lesson.
    pub(crate) fn notify_of_live(&self, text: String) {
        self.show_notice(Notice {
            is_of_live: true,
            ..Notice::plain(text)
        });
    }

    /// Shows a plain notice.
    pub(crate) fn notify(&self, text: String) {
        self.show_notice(Notice::plain(text));
    }

    /// Shows a notice until a person dismisses it.
    pub(crate) fn show_notice(&self, notice: Notice) {
        self.signals.notices.update(|notices| notice.add_to(notices));
    }

    /// Shows the error of an action as a notice.
    pub(crate) fn report(&self, outcome: Result<(), String>) {
        if let Err(why) = outcome {
            self.notify(why);
        }
    }

    /// Checks in the background whether the host has a newer build of the page, and shows a notice if it has.
    pub(crate) fn check_for_new_build(&self) {
        browser::spawn(async {
            if let Some(notice) = builds::newer_build_notice().await {
                app().show_notice(notice);
            }
        });
    }
}
