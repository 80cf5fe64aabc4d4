//! What a person can do to nodes, links and settings.

use std::rc::Rc;

use js_sys::Promise;
use leptos::prelude::*;
use netem::LinkSettings;
use node::protocol::{Remedy, ToNode};
use page_protocol::{ConfirmableAction, Request, ToRecorder};
use raft_core::{EmptyDisk, Features, Instant, NodeId, Options};
use story::cluster::Node;
use story::journal::{Act, Author};
use story::{as_in_paper, tying_nodes};
use trace::UserAction;

use super::App;
use crate::control::browser::{self, announcer};
use crate::control::nodes::cluster_slot::{self, ClusterSlot};
use crate::control::nodes::fleet::no_such_node;
use crate::control::stored_settings;
use crate::state::notices::Notice;
use crate::state::settings::Settings;

/// Why a node fails whose Worker ends without a message.
const NO_CODE: &str = "its Worker could not load its code";

impl App {
    /// Starts every member that is down at the shown instant.
    pub(crate) fn start_all(self: &Rc<Self>) {
        let down: Vec<NodeId> = {
            let cluster = self.shown();
            let down = cluster.members_only().filter(|node| !node.runs());
            down.map(|node| node.id).collect()
        };
        for id in down {
            self.act(UserAction::Start(id));
        }
    }

    /// Reports whether [`Self::split_vote`] would work. Server processes keep the extensions that prevent it.
    pub(crate) fn can_split_vote(&self) -> bool {
        (self.shows_past() || !self.live.borrow().are_processes()) && !tying_nodes(&self.shown()).is_empty()
    }

    /// Turns off the extensions that prevent a tie, and fires enough election timers at once that nobody wins.
    pub(crate) fn split_vote(self: &Rc<Self>) {
        let (features, nodes) = (self.options().features, tying_nodes(&self.shown()));
        if features != as_in_paper(features) {
            self.act(UserAction::SetFeatures(as_in_paper(features)));
        }
        nodes.into_iter().for_each(|id| self.act(UserAction::FireTimer(id)));
    }

    /// Carries out an action at the shown instant: in the real cluster if this is the present, else in a branch.
    pub(crate) fn act(self: &Rc<Self>, act: UserAction) {
        if self.act_in_challenge(&act) {
            return;
        }
        let is_in_branch = self.begin_action();
        if let UserAction::SetLink { .. } = act {
            // The person stays with the node that they talk to.
            self.stand_beside(self.your_node());
        }
        if is_in_branch {
            return self.send_to_recorder(&ToRecorder::Act(act));
        }
        // The others are noted where they are carried out.
        let is_noted_here = !matches!(
            act,
            UserAction::Crash(_) | UserAction::Start(_) | UserAction::Submit(_) | UserAction::Simulate(_)
        );
        if let Some(act) = Act::of(&act).filter(|_| is_noted_here) {
            // As with the other settings, a lesson does not tell these.
            self.note_act(
                if matches!(act, Act::Set(_)) && self.shows_lesson() {
                    Author::Page
                } else {
                    Author::Person
                },
                act,
            );
        }
        match act {
            UserAction::Crash(id) => self.report(self.crash(id, Author::Person)),
            UserAction::Start(id) => self.report(self.start(id, Author::Person)),
            UserAction::Wipe(id) => self.wipe(id),
            UserAction::Recover => self.request(Request::Ask(ConfirmableAction::Recover)),
            UserAction::SetPaused(id, paused) => self.set_paused(id, paused),
            UserAction::SetLink { from, to, settings } => self.set_cut(from, to, settings.cut),
            UserAction::AlterMessage { to, message, action } => {
                self.fleet.borrow().send(to, ToNode::AlterMessage { message, action });
            }
            UserAction::Admin(request) => self.report(self.administer(request, Rc::default())),
            UserAction::SetFeatures(features) => self.use_features(features),
            UserAction::SetPriority(id, priority) => {
                self.change_live_options(&|options| options.set_priority(id, priority))
            }
            UserAction::FireTimer(id) => self.fleet.borrow().send(id, ToNode::FireTimer),
            UserAction::SetTiming(timing) => self.fleet.borrow().broadcast(&ToNode::SetTiming(timing)),
            UserAction::Submit(operation) => self.submit(operation, |_| {}),
            UserAction::SetRules(rules) => {
                self.note_rules(rules);
                self.fleet.borrow().broadcast(&ToNode::SetRules(rules));
                self.request(Request::MarkRules(self.now(), rules));
            }
            // No control offers these for the real cluster.
            UserAction::Simulate(_) => {}
        }
    }

    /// Returns the extensions of the live cluster.
    pub(crate) fn live_features(&self) -> Features {
        self.live.borrow().options.features
    }

    /// Replaces the extensions of the live cluster for this visit, whichever instant is shown.
    pub(crate) fn use_features(&self, features: Features) {
        self.change_live_options(&|options| options.features = features);
    }

    /// Changes the extensions or priorities of the live cluster for this visit. Server processes keep theirs.
    pub(crate) fn change_live_options(&self, change: &dyn Fn(&mut Options)) {
        if browser::processes().is_some() {
            return;
        }
        change(&mut self.live.borrow_mut().options);
        let fleet = self.fleet.borrow();
        for id in fleet.members() {
            fleet.send(id, ToNode::SetOptions(Box::new(self.options_of(id))));
            fleet.send_added_links(id);
        }
        self.touch();
    }

    /// Starts a node that is down.
    pub(crate) fn start(&self, id: NodeId, author: Author) -> Result<(), String> {
        self.check_no_rollback()?;
        let boot = self.fleet.borrow_mut().start(id)?;
        self.note_act(author, Act::Start(id));
        self.live.borrow_mut().starting(id, boot);
        self.touch();
        Ok(())
    }

    /// Starts a node. The promise resolves when it has read its disk, and is rejected if it cannot take part.
    pub(crate) fn start_and_wait(&self, id: NodeId) -> Promise {
        match self.start(id, Author::Script) {
            Ok(()) => self.fleet.borrow_mut().booted(id),
            Err(why) => Promise::reject(&js_sys::Error::new(&why)),
        }
    }

    /// Crashes a node: its Worker ends at once, and everything that was not flushed is lost.
    pub(crate) fn crash(&self, id: NodeId, author: Author) -> Result<(), String> {
        if !self.members().contains(&id) {
            return Err(no_such_node(id, self.members().len()));
        }
        if !self.fleet.borrow_mut().terminate(id) {
            return Err(format!("{id} is not running; restart it first"));
        }
        self.note_act(author, Act::Crash(id));
        self.mark_crashed(id, None);
        Ok(())
    }

    /// Handles a node that failed by itself or cannot take part. Tells the person what may help.
    pub(crate) fn node_died(&self, id: NodeId, boot: u32, why: String, remedy: Remedy) {
        if !self.fleet.borrow().is_current(id, boot) {
            return;
        }
        self.fleet.borrow_mut().terminate(id);
        self.note_act(Author::Script, Act::Crash(id));
        let advice = match remedy {
            Remedy::Restart if why.is_empty() => {
                "The server of this page may have stopped. Start ftq again, or check the connection. Then press the node."
            }
            Remedy::Restart => "Press it to start it again.",
            Remedy::Wipe => "It cannot take part until its disk is wiped. Its card (⋯) has this command.",
            Remedy::Reload => "Reload the page.",
        };
        let why = if why.contains("unreachable") {
            format!("its Worker crashed, perhaps because there was not enough memory ({why})")
        } else if why.is_empty() {
            NO_CODE.to_owned()
        } else {
            why
        };
        let text = self.mark_crashed(id, Some(why));
        self.show_notice(Notice {
            text: format!("{text}. {advice}"),
            is_of_live: true,
            offers_reload: matches!(remedy, Remedy::Reload),
        });
        // Code that is missing or does not fit may belong to another build.
        self.check_for_new_build();
    }

    /// Marks a node as down, and returns what has happened to it in words.
    fn mark_crashed(&self, id: NodeId, failure: Option<String>) -> String {
        let now = self.now();
        let text = match &failure {
            None => format!("{id} crashed"),
            Some(why) => format!("{id} failed: {why}"),
        };
        self.announce_event(&text);
        self.mark_stopped(id, now, failure);
        self.begin_fault(now, crash_key(id), text.clone());
        text
    }

    /// Tells the recorder, the clients and the views that the Worker of a node has ended.
    pub(super) fn mark_stopped(&self, id: NodeId, now: Instant, failure: Option<String>) {
        self.arrived(id);
        let why = failure
            .clone()
            .unwrap_or_else(|| format!("{id} was crashed before it had booted"));
        {
            let mut live = self.live.borrow_mut();
            live.stopped(id, now, failure);
        }
        let boot = self.fleet.borrow().boot_number(id);
        let segments = self.fleet.borrow().segments_posted(id);
        if segments > 0 {
            self.send_to_recorder(&ToRecorder::Posted {
                node: id,
                boot,
                segments,
            });
        }
        self.send_to_recorder(&ToRecorder::Ended {
            node: id,
            boot,
            at: now,
        });

        self.end_fault(now, pause_key(id));
        self.fleet.borrow_mut().settle(id, Err(&why));
        self.recorder.borrow_mut().reject_for_node(id);
        self.clients.borrow_mut().node_down(now, id);
        self.serve_clients();
        self.touch();
    }

    /// Crashes a running node, or starts a node that is down.
    pub(crate) fn toggle(self: &Rc<Self>, id: NodeId) {
        let is_running = || self.shown().node(id).is_some_and(Node::runs);
        let runs = is_running();
        self.leave_replay();
        // A person who crashes a node in a replay must not start it in the present.
        if runs != is_running() {
            return;
        }
        self.act(if runs {
            UserAction::Crash(id)
        } else {
            UserAction::Start(id)
        });
    }

    /// Pauses or resumes a node.
    pub(crate) fn toggle_paused(self: &Rc<Self>, id: NodeId) {
        let paused = self.shown().node(id).is_some_and(|node| node.paused);
        self.act(UserAction::SetPaused(id, !paused));
    }

    fn set_paused(&self, id: NodeId, paused: bool) {
        self.fleet.borrow().send(id, ToNode::SetPaused(paused));
        self.live
            .borrow_mut()
            .set(id, |node| node.paused = paused && node.runs());
        let now = self.now();
        if paused {
            self.begin_fault(now, pause_key(id), format!("{id} paused"));
        } else {
            self.end_fault(now, pause_key(id));
        }
        self.announce_event(&format!("{id} {}", if paused { "paused" } else { "resumed" }));
        self.touch();
    }

    /// Cuts every link of a node, or repairs them, except those to nodes that are isolated themselves.
    pub(crate) fn toggle_isolated(self: &Rc<Self>, id: NodeId) {
        let isolated = !self.shown().is_isolated(id);
        if !self.shows_past() {
            self.live.borrow_mut().set(id, |node| node.isolated = isolated);
        }
        let peers: Vec<NodeId> = {
            let shown = self.shown();
            let peers = shown
                .nodes()
                .filter(|peer| peer.id != id && (isolated || !peer.isolated));
            peers.map(|peer| peer.id).collect()
        };
        for peer in peers {
            self.act(self.link_act(id, peer, isolated));
            self.act(self.link_act(peer, id, isolated));
        }
        self.announce_event(&format!("{id} {}", if isolated { "isolated" } else { "rejoined" }));
    }

    /// Cuts every link to a node, while its own messages still leave; or repairs these links.
    pub(crate) fn toggle_deaf(self: &Rc<Self>, id: NodeId) {
        let is_deaf = !self.shown().is_deaf(id);
        let peers = self.shown().members();
        for peer in peers {
            if peer != id && !self.shown().node(peer).is_some_and(|peer| peer.isolated) {
                self.act(self.link_act(peer, id, is_deaf));
            }
        }
        announcer::announce(&if is_deaf {
            format!("{id} is deaf")
        } else {
            format!("{id} hears again")
        });
    }

    /// Sets whether each direction of a link is cut. If one is open, neither node counts as isolated any more.
    pub(crate) fn cut_link(self: &Rc<Self>, one: NodeId, other: NodeId, there: bool, back: bool) {
        if !(there && back || self.shows_past()) {
            let mut live = self.live.borrow_mut();
            live.set(one, |node| node.isolated = false);
            live.set(other, |node| node.isolated = false);
        }
        self.act(self.link_act(one, other, there));
        self.act(self.link_act(other, one, back));
    }

    fn link_act(&self, from: NodeId, to: NodeId, cut: bool) -> UserAction {
        let settings = LinkSettings {
            cut,
            ..self.signals.settings.get_untracked().link()
        };
        UserAction::SetLink { from, to, settings }
    }

    pub(super) fn set_cut(&self, from: NodeId, to: NodeId, cut: bool) {
        self.fleet.borrow_mut().set_cut(from, to, cut);
        self.links_changed(from);
        let now = self.now();
        let (low, high) = (from.min(to), from.max(to));
        let key = format!("link {} {}", low.0, high.0);
        let is_cut = |from, to| self.live.borrow().is_cut(from, to);
        let text = match (is_cut(low, high), is_cut(high, low)) {
            (false, false) => None,
            (true, true) => Some(format!("link {} – {} cut", low.0, high.0)),
            (true, false) => Some(format!("link {} → {} cut", low.0, high.0)),
            (false, true) => Some(format!("link {} → {} cut", high.0, low.0)),
        };
        match text {
            Some(text) => self.begin_fault(now, key, text),
            None => self.end_fault(now, key),
        }
        self.touch();
    }

    /// Updates which links of a node are shown as cut.
    pub(super) fn links_changed(&self, from: NodeId) {
        let cut = self.fleet.borrow().cut_from(from);
        self.live.borrow_mut().set(from, |node| node.cut = cut);
        self.follow_sides();
    }

    fn begin_fault(&self, at: Instant, key: String, text: String) {
        let text = Some(text);
        self.send_to_recorder(&ToRecorder::Fault { at, key, text });
    }

    pub(crate) fn end_fault(&self, at: Instant, key: String) {
        let text = None;
        self.send_to_recorder(&ToRecorder::Fault { at, key, text });
    }

    /// Crashes a node and deletes its log. Its next boot has the option that marks a wiped disk.
    fn wipe(self: &Rc<Self>, id: NodeId) {
        if self.fleet.borrow_mut().terminate(id) {
            self.mark_crashed(id, None);
        }
        if let Err(why) = self.check_no_rollback() {
            return self.notify(why);
        }
        self.live
            .borrow_mut()
            .set(id, |node| node.empty_disk = EmptyDisk::Wiped);
        let directory = self.slot.directory(self.founders());
        let app = self.clone();
        browser::spawn(async move {
            let wiped = match directory {
                Some(directory) => cluster_slot::wipe(&directory, id.0).await,
                None => Ok(()),
            };
            if wiped.is_ok() {
                let now = app.now();
                app.live.borrow_mut().forget(id);
                app.send_to_recorder(&ToRecorder::Wiped { node: id, at: now });
                announcer::announce(&format!("the disk of {id} is empty"));
            }
            app.report(wiped);
            app.touch();
        });
    }

    /// Saves a node's state as a JSON file.
    pub(crate) fn download_state(&self, id: NodeId) {
        if !self.shown().node(id).is_some_and(Node::is_up) {
            return self.notify(format!(
                "{id} is not running, so its state cannot be saved. Start it first."
            ));
        }
        self.save(Request::SaveState(id));
    }

    /// Saves what a node did as a text file, one event a line.
    pub(crate) fn download_activity(&self, id: NodeId) {
        self.save(Request::SaveActivity(id));
    }

    /// Reloads the page with another number of founders. This is another cluster with its own logs; the logs of this
    /// cluster are kept.
    pub(crate) fn change_founders(&self, nodes: usize) {
        stored_settings::store_founders(nodes, &ClusterSlot::own_settings_key(self.slot.slot));
        // A number in the address would have priority over this one.
        let location = browser::window().location();
        let search = location.search().unwrap_or_default();
        let moved = match web_sys::UrlSearchParams::new_with_str(&search) {
            Ok(query) if query.has("nodes") || query.has("cluster") => {
                query.delete("nodes");
                query.delete("cluster");
                let query = query.to_string().as_string().unwrap_or_default();
                browser::go_to(&["?", &query, &location.hash().unwrap_or_default()].concat())
            }
            _ => location.reload(),
        };
        self.report(moved.map_err(|error| format!("the page could not be reloaded: {}", browser::error_text(&error))));
    }

    /// Forgets which disks were slow, because the timers or the speed have changed.
    pub(crate) fn forget_slow_disks(&self) {
        let now = self.now();
        self.live.borrow_mut().forget_slow_disks(now);
        self.timers.warned_of_slow_disks.set(false);
    }

    /// Changes the settings, applies them to nodes and links, and stores them for the next visit.
    pub(crate) fn change_settings(&self, change: impl FnOnce(&mut Settings)) {
        let before = self.signals.settings.get_untracked();
        let mut settings = before;
        change(&mut settings);
        let (mut settings, changed) = settings.corrected();
        // The number of nodes stays. A cluster of server processes can have more nodes than `corrected` allows.
        settings.nodes = before.nodes;
        self.signals.corrected.set(changed);
        if settings == before {
            return;
        }
        self.signals.settings.set(settings);
        self.forget_slow_disks();
        self.lateness.borrow_mut().forget();
        stored_settings::store(&settings, &self.slot.settings_key());
        if settings.timing() != before.timing() {
            self.fleet.borrow().broadcast(&ToNode::SetTiming(settings.timing()));
        }
        if settings.link() != before.link() {
            self.fleet.borrow_mut().set_links(settings.link());
        }
        self.tell_reports();
        if settings.rate != before.rate {
            self.end_slow_motion();
            self.run_unless_awaiting();
        }
        self.touch();
    }
}

/// Identifies the fault of a crashed node, so that its end finds its beginning.
pub(crate) fn crash_key(id: NodeId) -> String {
    format!("crash {}", id.0)
}

fn pause_key(id: NodeId) -> String {
    format!("pause {}", id.0)
}
