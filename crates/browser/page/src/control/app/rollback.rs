//! The page's part of a rollback of the real cluster.
//!
//! 1. The recorder writes the logs for the new epoch, while the cluster still runs.
//! 2. [`App::stop_for_rollback`] ends all Workers and answers all clients.
//! 3. The recorder changes the epoch record.
//! 4. [`App::resume`] starts the Workers from the rebuilt states. If step 3 failed, [`App::cancel_rollback`] starts
//!    them from their own disks.

use std::cell::{Cell, RefCell};

use node::protocol::{Resume, ToNode};
use node::{Epoch, codec};
use page_protocol::{Resumed, ToRecorder};
use raft_core::{Instant, NodeId};
use story::journal::{Act, Author};

use super::App;
use crate::control::browser;
use crate::control::browser::site_storage::Store;
use crate::state::stage::live_story::Input;

/// The state of a rollback in progress.
#[derive(Default)]
pub(super) struct RollbackState {
    /// The state or log from which a node starts next, if not from its own disk.
    resumes: RefCell<Vec<(NodeId, Resume)>>,
    /// The nodes that ran before the Workers were ended, until they are started again. `Some` means that a rollback is
    /// in progress.
    ran: RefCell<Option<Vec<NodeId>>>,
    /// Whether the Workers were last ended for a recovery.
    is_recovery: Cell<bool>,
    /// Nodes that are still starting after the rollback. Time stands still until this list is empty.
    pub(super) awaited: RefCell<Vec<NodeId>>,
    /// When the page last asked the recorder for a recovery without a question, in wall milliseconds.
    pub(super) recovery_asked_ms: Cell<f64>,
    /// Called when a rollback has replaced all clients.
    listeners: RefCell<Vec<fn()>>,
}

impl App {
    /// Calls `listener` after each rollback, when all clients have been replaced.
    pub(crate) fn on_rollback(&self, listener: fn()) {
        self.rollback.listeners.borrow_mut().push(listener);
    }

    /// Returns the state from which a node must start, if not from its disk. Returns it only once.
    pub(super) fn take_resume(&self, id: NodeId) -> Option<Resume> {
        let mut resumes = self.rollback.resumes.borrow_mut();
        let position = resumes.iter().position(|(of, _)| *of == id)?;
        Some(resumes.swap_remove(position).1)
    }

    /// Checks that no rollback is in progress.
    ///
    /// # Errors
    /// A rollback is in progress.
    pub(crate) fn check_no_rollback(&self) -> Result<(), String> {
        match *self.rollback.ran.borrow() {
            None => Ok(()),
            Some(_) => Err("the cluster is being rolled back; wait until it is done".to_owned()),
        }
    }

    /// Ends all Workers and answers all clients. From now on, nothing more is acknowledged in this epoch. A recovery has
    /// no instant `to`.
    pub(crate) fn stop_for_rollback(&self, to: Option<Instant>) {
        let now = self.now();
        let members = self.members();
        let ran: Vec<NodeId> = members
            .iter()
            .copied()
            .filter(|id| self.fleet.borrow().is_running(*id))
            .collect();
        let work = self.clients.borrow_mut().replace_all(now, to);
        *self.rollback.ran.borrow_mut() = Some(ran.clone());
        self.rollback.is_recovery.set(to.is_none());
        self.record_client_events(work.events);
        self.recorder.borrow_mut().send_client_events();
        for id in ran {
            self.report(self.crash(id, Author::Page));
        }
        let boots = self.fleet.borrow().boots();
        self.send_to_recorder(&ToRecorder::Stopped { boots });
        for (answer, returned) in work.answers {
            answer(returned);
        }
        self.rollback.listeners.borrow().iter().for_each(|listener| listener());
        self.touch();
    }

    /// Starts the Workers from the rebuilt states. Nodes that were down at that instant stay down.
    pub(crate) fn resume(&self, at: Instant, epoch: Epoch, nodes: Vec<Resumed>) {
        self.show(None);
        *self.rollback.ran.borrow_mut() = None;
        self.rollback.resumes.borrow_mut().clear();
        self.rollback.awaited.borrow_mut().clear();
        self.slot.epoch.set(epoch);
        self.run_freely();
        self.set_time(at);
        self.note(at, Input::Resumed(self.rollback.is_recovery.get()));
        self.set_node_count(nodes.len());
        // The last reports belong to undone history.
        for id in self.members() {
            self.live.borrow_mut().forget(id);
        }
        self.live.borrow_mut().forget_configuration();
        {
            // Links, rules and options are restored as they were, too.
            let members = self.members();
            for node in &nodes {
                self.note_rules(node.rules);
                self.live.borrow_mut().options = node.options.clone();
                self.live
                    .borrow_mut()
                    .set(node.id, |known| known.empty_disk = node.options.empty_disk);
                for &to in &members {
                    let (from, cut) = (node.id, node.cut.contains(&to));
                    if cut || self.live.borrow().is_cut(from, to) {
                        self.note_act(Author::Page, Act::Link { from, to, cut });
                    }
                    self.fleet.borrow_mut().set_cut(from, to, cut);
                }
                self.live.borrow_mut().set(node.id, |node| node.isolated = false);
                self.links_changed(node.id);
            }
        }
        for Resumed {
            id, runs, paused, from, ..
        } in nodes
        {
            if let Some(from) = from.filter(|from| runs || from.file.is_some()) {
                self.rollback.resumes.borrow_mut().push((id, from));
            }
            if runs {
                self.rollback.awaited.borrow_mut().push(id);
                self.report(self.start(id, Author::Page));
                if paused {
                    self.note_act(Author::Page, Act::SetPaused(id, true));
                    self.fleet.borrow().send(id, ToNode::SetPaused(true));
                    self.live.borrow_mut().set(id, |node| node.paused = true);
                }
            }
        }
        self.run_unless_awaiting();
        self.serve_clients();
        self.touch();
    }

    /// Restarts the nodes from their own disks, because the rollback failed.
    pub(crate) fn cancel_rollback(&self, why: String) {
        self.notify(why);
        for id in self.rollback.ran.take().unwrap_or_default() {
            self.report(self.start(id, Author::Page));
        }
        self.serve_clients();
        self.touch();
    }

    /// Restarts the nodes after the recorder has stopped during a rollback. The epoch record says whether the rollback
    /// took effect.
    pub(crate) fn finish_interrupted_rollback(&self) {
        if self.check_no_rollback().is_ok() {
            return;
        }
        browser::spawn(async {
            let app = super::app();
            match app.slot.find_epoch(app.founders()).await {
                Ok(()) => app.cancel_rollback(format!("The cluster continues in {}.", app.slot.epoch.get())),
                Err(why) => app.notify(format!("The nodes were not started: {why}.")),
            }
        });
    }

    /// Reloads the page with another cluster of this browser, or with the tab's own cluster if `cluster` is empty. The
    /// nodes in `down` will not start.
    pub(crate) fn open_cluster(&self, cluster: &str, down: Option<&[NodeId]>) {
        let location = browser::window().location();
        let moved = location.search().and_then(|search| {
            let query = web_sys::UrlSearchParams::new_with_str(&search)?;
            for name in ["cluster", "start", DOWN] {
                query.delete(name);
            }
            if !cluster.is_empty() {
                query.set("cluster", cluster);
            }
            if let Some(down) = down {
                let down: Vec<String> = down.iter().map(|id| id.0.to_string()).collect();
                query.set(DOWN, &down.join(" "));
            }
            // The part after `#` would open a run again.
            let path = location.pathname()?;
            browser::go_to(&format!("{path}?{}", query.to_string().as_string().unwrap_or_default()))
        });
        self.report(moved.map_err(|error| format!("the page could not be reloaded: {}", browser::error_text(&error))));
    }

    /// Starts all nodes except those that the address names as down.
    ///
    /// The page adds them to the address when it opens a cluster from an instant at which these nodes were down. They
    /// are removed here, so the next reload starts them.
    pub(crate) fn start_initial_nodes(&self) {
        let window = browser::window();
        let down = window.location().search().ok().and_then(|search| {
            let query = web_sys::UrlSearchParams::new_with_str(&search).ok()?;
            let down = query.get(DOWN)?;
            query.delete(DOWN);
            let address = format!("?{}", query.to_string().as_string()?);
            let history = window.history().ok()?;
            let _ = history.replace_state_with_url(&wasm_bindgen::JsValue::NULL, "", Some(&address));
            Some(down)
        });
        let states = self.slot.beside.as_ref().and_then(|(cluster, _)| take_states(cluster));
        // Only the address that created the cluster has the field, so no later visit uses states that were left over.
        if let Some((at, nodes)) = states.filter(|_| down.is_some()) {
            return self.resume(at, self.slot.epoch.get(), nodes);
        }
        let down = down.unwrap_or_default();
        for id in self.members() {
            let name = id.0.to_string();
            if !down.split(' ').any(|it| it == name) && !self.fleet.borrow().is_running(id) {
                self.report(self.start(id, Author::Page));
            }
        }
    }
}

/// Keeps the states of a new cluster's nodes across the reload that opens it. If they are too large for the browser, the
/// nodes start from their disks.
pub(super) fn keep_states(cluster: &str, states: &(Instant, Vec<Resumed>)) {
    let text: String = codec::encode(states).into_iter().map(char::from).collect();
    Store::Session.set(cluster, &text);
}

/// Returns those states, and only once: when the nodes have run, the states no longer fit their disks.
fn take_states(cluster: &str) -> Option<(Instant, Vec<Resumed>)> {
    let text = Store::Session.get(cluster)?;
    Store::Session.remove(cluster);
    codec::decode(&text.chars().map(|letter| letter as u8).collect::<Vec<u8>>()).ok()
}

/// The field of the address with the nodes that must not start.
const DOWN: &str = "down";
