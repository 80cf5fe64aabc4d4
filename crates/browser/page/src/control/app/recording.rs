//! The page's messages to and from the recorder.

use js_sys::Promise;
use leptos::prelude::*;
use node::protocol::ToNode;
use page_protocol::{FromRecorder, LearnReport, Question, Request, Seen, ToRecorder};
use raft_core::{Instant, NodeId};
use std::rc::Rc;
use story::cluster::Cluster;
use story::journal::{Act, Author};
use trace::ClientEvent;
use wasm_bindgen::prelude::*;
use web_sys::MessagePort;

use super::{App, app};
use crate::control::browser;
use crate::control::browser::deferred::rejected;
use crate::control::browser::site_storage::site_name;
use crate::control::layout::Preset;
use crate::control::learn::learning;
use crate::control::nodes::previous_page;
use crate::state::inside::selection::Selection;
use crate::state::notices::Notice;
use crate::state::stage::player::Command;

/// How long the events of clients are collected before they are sent, in wall milliseconds.
const COLLECTED_MS: i32 = 20;
/// How long questions wait for the recorder to start, in wall milliseconds.
const START_MS_MAX: i32 = 30_000;
/// How the notice about an earlier link begins. It must not stand beside the run of the next one.
const REFUSED_LINK: &str = "The link cannot be opened";
/// The notice when the recorder has failed.
const STOPPED: &str = "The recorder has stopped. The cluster keeps running. Reload the page to record it again.";

impl App {
    /// Turns the recorder off, because the address asks for it. This shows how much recording costs.
    pub(crate) fn disable_recorder(&self) {
        self.recorder.borrow_mut().disable(
            "nothing is recorded, because the address says record=no. Remove this from the address and reload",
        );
        if link().is_some() {
            self.notify(
                "The run in this address was not opened: with record=no there is no recorder. Remove record=no from the address to see the run.".to_owned(),
            );
        }
    }

    /// Asks the recorder a question. The promise is rejected if there is no recorder.
    pub(crate) fn ask_recorder(&self, question: Question) -> Promise {
        match self.may_ask_recorder() {
            Ok(()) => {
                let mut recorder = self.recorder.borrow_mut();
                recorder.send_client_events();
                recorder.ask(question)
            }
            Err(why) => rejected(&why),
        }
    }

    /// Asks the recorder about the shown instant. If that is the present, the answer takes into account all that the page shows.
    pub(crate) fn ask_about_shown(&self, question: Question) -> Promise {
        let at = Some(self.now());
        let segments = self.fleet.borrow().segments_of_running();
        self.send_to_recorder(&ToRecorder::Seen(Seen { at, segments }));
        self.ask_recorder(question)
    }

    /// Checks that there is a recorder, or will be soon.
    ///
    /// # Errors
    /// Returns why there is none.
    pub(crate) fn may_ask_recorder(&self) -> Result<(), String> {
        let failed = self.recorder.borrow().failed();
        failed.map_or(Ok(()), |why| Err(why.to_owned()))
    }

    /// Starts to fetch the recorder, unless it is turned off. Called once, when there is a canvas for the timeline.
    pub(crate) fn start_recorder(&self) {
        let mut recorder = self.recorder.borrow_mut();
        if recorder.failed().is_some() {
            return;
        }
        recorder.start(
            &(Rc::new(|received| {
                match received {
                    Some((messages, file)) => app().handle_recorder_messages(messages, &file),
                    None => app().recorder_stopped(),
                }
                browser::catch_up();
            }) as _),
        );
        browser::after(START_MS_MAX, || {
            let app = app();
            let mut recorder = app.recorder.borrow_mut();
            if !recorder.is_ready() {
                recorder.reject_all("the recorder has not started yet; try again in a moment");
            }
        });
    }

    /// Gives the recorder the catalogue of the page's language. Call this before the recorder starts.
    pub(crate) fn send_catalogue(&self, file: &str) {
        self.recorder.borrow_mut().queue_catalogue(file);
    }

    /// Sends a message to the recorder.
    pub(crate) fn send_to_recorder(&self, message: &ToRecorder) {
        self.recorder.borrow_mut().send(message, None);
    }

    /// Sends a request to the recorder, after everything that clients did before.
    pub(crate) fn request(&self, request: Request) {
        if matches!(request, Request::CancelOpening) {
            learning::learning().is_opening.set(false);
            self.give_up_shared_run();
        }
        let mut recorder = self.recorder.borrow_mut();
        recorder.send_client_events();
        recorder.send(&ToRecorder::Do(request), None);
    }

    /// Requests a file for the person to save, or shows why this is not possible.
    pub(crate) fn save(&self, request: Request) {
        let may = self.may_ask_recorder();
        if may.is_ok() {
            self.request(request);
        }
        self.report(may.map_err(|why| format!("There is nothing to download: {why}")));
    }

    /// Gives the recorder the port through which a node sends its inputs.
    pub(super) fn attach_recorder(&self, node: NodeId, boot: u32, port: &MessagePort) {
        let message = ToRecorder::Attach { node, boot };
        self.recorder.borrow_mut().send(&message, Some(("port", port)));
    }

    /// Sends what clients did to the recorder, after a short time in which more is collected.
    pub(super) fn record_client_events(&self, events: impl IntoIterator<Item = (Instant, u16, ClientEvent)>) {
        if self.recorder.borrow_mut().queue_client_events(events) {
            browser::after(COLLECTED_MS, || app().recorder.borrow_mut().send_client_events());
        }
    }

    fn handle_recorder_messages(&self, messages: Vec<FromRecorder>, file: &JsValue) {
        let mut is_panel_changed = false;
        for message in messages {
            let other = self.panel.borrow_mut().update(message);
            match other {
                None => is_panel_changed = true,
                Some(message) => self.handle_recorder_message(message, file),
            }
        }
        self.play_awaited_run();
        // The rules of a shown instant come in a message of their own.
        if let Some(past) = self.past.borrow_mut().as_mut() {
            past.set_rules(self.panel.borrow().ablation.rules);
        }
        if is_panel_changed {
            let unsaved_runs = {
                let panel = self.panel.borrow();
                if panel.retained.is_saved {
                    0
                } else {
                    panel.runs.len().saturating_sub(1)
                }
            };
            previous_page::set_unsaved_runs(unsaved_runs as u32);
            self.signals.panel.update(|version| *version += 1);
            // The recorder reports that time passes, and a calm ring does not show that.
            if !self.is_calm() {
                self.redraw();
            }
        }
    }

    /// Updates the list of messages in flight from the reports of the nodes, while time is stopped in the present.
    pub(crate) fn follow_messages(&self) {
        if self.shows_past() || !self.is_time_stopped() {
            return;
        }
        let now = self.now();
        if self.panel.borrow_mut().follow(&self.live.borrow().flights, now) {
            self.signals.panel.update(|version| *version += 1);
        }
    }

    fn handle_recorder_message(&self, message: FromRecorder, file: &JsValue) {
        match message {
            FromRecorder::Ready { build, wall_ms } => self.recorder_is_ready(&build, wall_ms),
            FromRecorder::Shown(shown) => {
                let past = shown.map(|shown| self.with_told_messages(Cluster::at(*shown, &self.live.borrow())));
                let run_of = |cluster: &Cluster| cluster.moment.as_ref().map(|moment| moment.run);
                if past.as_ref().is_some_and(|past| run_of(past) != run_of(&self.shown())) {
                    // The gallery would cover what a person has just opened.
                    learning::learning().shows_gallery.set(false);
                    if let Some(moment) = past.as_ref().and_then(|past| past.moment.as_ref()) {
                        self.note_other_run(moment.run, moment.at);
                    }
                }
                self.show(past);
            }
            FromRecorder::Advanced { from, to } => self.player().note_advance(from, to),
            FromRecorder::Route(route) => self.command(Command::Follow(route)),
            FromRecorder::Story(bytes) => self.receive_story(&bytes),
            FromRecorder::Learn(report) => self.handle_learn_report(report),
            FromRecorder::Teach(report) => self.handle_teach_report(report),
            FromRecorder::File { name } => {
                let saved = browser::download(&name, file);
                if saved.is_ok() && browser::is_framed() {
                    // A frame cannot find out whether it may download.
                    self.notify("If no file arrives, the page around this frame blocks downloads.".to_owned());
                }
                self.report(saved.map_err(|error| format!("the file was not saved: {}", browser::error_text(&error))));
            }
            FromRecorder::Link(base64) => {
                // The link opens a run, and no lesson.
                learning::name_in_address(None);
                let window = browser::window();
                // It replaces the address. Setting `location.hash` would open the link here.
                if let Ok(history) = window.history() {
                    // The state must not be null: this marks an address that a person has entered.
                    let state = history.state().ok().filter(|state| !state.is_null());
                    let state = state.unwrap_or(JsValue::TRUE);
                    let _ = history.replace_state_with_url(&state, "", Some(&format!("#run={base64}")));
                }
                self.copy_link_to_run(&base64);
            }
            FromRecorder::Answer { number, answer } => self.recorder.borrow_mut().receive_answer(number, answer),
            FromRecorder::Notice(text) => {
                // This is how the recorder refuses a lesson.
                learning::learning().is_opening.set(false);
                if text.starts_with(REFUSED_LINK) {
                    self.give_up_shared_run();
                }
                self.notify(text);
            }
            FromRecorder::OtherVersion(text) => {
                learning::learning().is_opening.set(false);
                self.give_up_shared_run();
                self.show_notice(Notice::with_reload(text));
            }
            FromRecorder::Tell(node, message) => {
                if let ToNode::AlterMessage { message, action } = message {
                    self.note_act(Author::Person, Act::Message(message, node, action));
                }
                self.fleet.borrow().send(node, message);
            }
            FromRecorder::Stop { to } => self.stop_for_rollback(to),
            FromRecorder::Resume {
                at,
                epoch,
                nodes,
                requests,
            } => {
                self.resume(at, epoch, nodes);
                *self.changes.to_repeat.borrow_mut() = requests;
            }
            FromRecorder::Stays { why } => self.cancel_rollback(why),
            FromRecorder::Open { cluster, down, states } => {
                if let Some(states) = &states {
                    super::rollback::keep_states(&cluster, states);
                }
                // The open lesson would hide the other cluster.
                learning::name_in_address(None);
                learning::link_in_address(None);
                self.open_cluster(&cluster, (states.is_some() || !down.is_empty()).then_some(&down));
            }
            FromRecorder::Chosen(Some((title, lines))) => self.select(Selection::Event { title, lines }),
            // The timeline ends only its own selection. A person may have opened another card meanwhile.
            FromRecorder::Chosen(None) if matches!(self.signals.selected.get_untracked(), Selection::Event { .. }) => {
                self.select(Selection::Leader)
            }
            FromRecorder::HoldTime => drop(self.hold_time()),
            FromRecorder::ChosenNode(node) => self.select(Selection::Node(node)),
            // All other messages belong to the panel.
            _ => {}
        }
    }

    fn recorder_is_ready(&self, build: &str, of_worker_ms: f64) {
        if build != worker::BUILD {
            return self.stop_recorder(
                "The recorder comes from another build, so nothing is recorded. Reload the page without its cache.",
            );
        }
        let clock = self.clock.borrow_mut().setting(browser::wall_ms());
        let members = self.members();
        let begin = ToRecorder::Begin {
            founders: self.founders() as u8,
            clock,
            ahead_ms_least: of_worker_ms - clock.wall_ms,
            site: site_name(),
            directory: self.slot.root(self.founders()),
            members,
            link: link().map(|(_, base64)| base64),
        };
        let canvas = self.timeline.take();
        self.recorder
            .borrow_mut()
            .open(&begin, canvas.as_ref().map(AsRef::as_ref));
    }

    /// Opens the run in this tab's address, if there is one.
    pub(crate) fn open_link(&self) {
        if let Some(link) = link() {
            self.open_linked_run(link);
        }
    }

    /// Opens a link. An episode plays on the folded page, and an instant opens unfolded, unless the address asks for the other.
    pub(crate) fn open_linked_run(&self, (kind, link): (LinkKind, String)) {
        let (wanted, other) = match kind {
            LinkKind::Instant => (Preset::Workbench, Preset::Simple),
            _ => (Preset::Simple, Preset::Workbench),
        };
        if !other.is_in_address() {
            self.apply_preset(wanted);
        }
        self.signals
            .notices
            .update(|notices| notices.retain(|it| !it.text.starts_with(REFUSED_LINK)));
        self.open_run(&ToRecorder::OpenLink(link));
        self.await_link(kind);
    }

    /// Prepares for the run of a link that the recorder opens.
    pub(crate) fn await_link(&self, kind: LinkKind) {
        self.signals.awaits_what_if.set(kind == LinkKind::WhatIf);
        self.await_shared_run(kind);
        if kind == LinkKind::Episode {
            self.await_run();
        }
    }

    /// Sends a message that makes the recorder show another run.
    pub(crate) fn open_run(&self, message: &ToRecorder) {
        self.player().stop();
        self.send_to_recorder(message);
    }

    fn recorder_stopped(&self) {
        // If a link caused this, a reload must not open it again.
        browser::remove_hash();
        self.stop_recorder(STOPPED);
    }

    /// Stops the recorder for good, for this reason.
    fn stop_recorder(&self, why: &'static str) {
        self.recorder.borrow_mut().stop(why);
        self.player().stop();
        self.show(None);
        self.forget_shared_run();
        self.handle_learn_report(LearnReport::Lesson(None));
        self.finish_interrupted_rollback();
        self.check_for_new_build();
        self.show_notice(Notice::with_reload(why.to_owned()));
    }
}

/// What a link leads to.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum LinkKind {
    Instant,
    Episode,
    WhatIf,
}

/// Returns the run in the page's address, if there is one.
pub(crate) fn link() -> Option<(LinkKind, String)> {
    run_in(&browser::window().location().hash().ok()?)
}

/// Returns the run in an address, if there is one. The recorder repairs what chat apps have changed in it.
pub(crate) fn run_in(address: &str) -> Option<(LinkKind, String)> {
    let (_, hash) = address.split_once('#')?;
    let link = hash.trim_start_matches("%20");
    let kinds = [
        ("run", LinkKind::Instant),
        ("episode", LinkKind::Episode),
        ("what-if", LinkKind::WhatIf),
    ];
    let (kind, rest) = kinds
        .iter()
        .find_map(|(key, kind)| Some((*kind, link.strip_prefix(key)?)))?;
    Some((kind, rest.strip_prefix("=").or(rest.strip_prefix("%3D"))?.to_owned()))
}
