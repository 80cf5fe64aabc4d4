//! Watches the cluster's files in the browser: whether the browser provides them, whether there is space, and whether
//! they still exist. Its notices disappear by themselves when they are no longer true.
//!
//! Either all nodes of a cluster keep their logs in memory, or none does. The page decides this before any node has
//! acknowledged anything: when the browser refuses locks or files, or when it refuses files to the first node and no
//! log exists yet.

use std::cell::{Cell, RefCell};

use js_sys::{Array, Function, Promise};
use leptos::prelude::*;
use node::protocol::{Remedy, Storage};
use page_protocol::{Question, Request, ToRecorder};
use raft_core::NodeId;
use story::cluster::Node;
use story::journal::Author;
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::JsFuture;

use super::{App, app};
use crate::control::browser::{self, announcer};
use crate::control::nodes::cluster_slot;
use crate::state::notices::Notice;

/// The time between two checks of files and free space, in wall milliseconds.
const LOOK_EVERY_MS: i32 = 2_000;
/// While the page dozes, the nodes write nothing, so only one of so many checks takes place.
const TURNS_WHILE_DOZING: u8 = 5;

/// The state of the browser's storage, and the notices about it.
#[derive(Default)]
pub(crate) struct StorageWatch {
    /// Notices about nodes without disk space and about nodes whose files were deleted. Empty if all is well.
    pub(crate) full: RwSignal<String>,
    cleared: RwSignal<String>,
    /// The label of the button that deletes unused clusters.
    pub(crate) delete: RwSignal<String>,
    /// The question before unused clusters are deleted, and the names of these clusters. Clusters that are found later
    /// are not deleted.
    pub(crate) question: RwSignal<String>,
    pub(crate) doomed: RwSignal<Vec<String>>,
    /// The label of the button that asks the browser to keep the data.
    pub(crate) ask: RwSignal<String>,
    /// Whether [`watch_room`] is running.
    is_watching: Cell<bool>,
    /// The clusters that are not open in any tab, and whether the recorder is being asked for them.
    unused: RefCell<Vec<String>>,
    is_asking: Cell<bool>,
    /// Whether anybody has pushed an item in this visit. The first push asks the browser to keep the site's data.
    has_pushed: Cell<bool>,
    /// Whether the nodes had logs when the page opened.
    pub(super) has_earlier_logs: Cell<bool>,
}

impl StorageWatch {
    /// Returns the text of the notice.
    pub(crate) fn text(&self) -> String {
        self.full.with(|full| {
            self.cleared
                .with(|cleared| format!("{full} {cleared}").trim().to_owned())
        })
    }
}

/// Sets a notice. Does nothing if the text is the same, because a screen reader would repeat it.
fn set_text(signal: RwSignal<String>, text: String) {
    if signal.with_untracked(|shown| *shown != text) {
        signal.set(text);
    }
}

impl App {
    /// Handles a node that got no files from the browser.
    ///
    /// If no node of the cluster has ever had a log, the whole cluster moves to memory. Otherwise this node fails:
    /// without its log, it would forget its vote.
    pub(super) fn handle_missing_files(&self, id: NodeId, boot: u32, why: String) {
        let directory = self.slot.directory(self.founders());
        browser::spawn(async move {
            let app = app();
            let keeps = |node: &Node| node.storage == Some(Storage::Opfs);
            let mut has_logs = app.live.borrow().nodes().any(keeps);
            for member in app.members() {
                if let Some(directory) = &directory {
                    has_logs |= cluster_slot::log_bytes(directory, member).await > Some(0.0);
                }
            }
            if !app.fleet.borrow().is_current(id, boot) {
                return; // Another node has already caused the move to memory.
            }
            has_logs |= app.live.borrow().nodes().any(keeps);
            if has_logs {
                let why = format!(
                    "{why}. The logs of this cluster are in files. Without its file, the node would forget its vote and its log"
                );
                return app.node_died(id, boot, why, Remedy::Restart);
            }
            app.slot.move_to_memory(why);
            for id in app.members() {
                let boot = app.fleet.borrow().boot_number(id);
                if app.fleet.borrow_mut().terminate(id) {
                    let at = app.now();
                    app.send_to_recorder(&ToRecorder::Ended { node: id, boot, at });
                    app.report(app.start(id, Author::Page));
                }
            }
        });
    }

    /// Stores that a node has no disk space, or has some again.
    pub(crate) fn room_changed(&self, id: NodeId, lacking: Option<String>) {
        let has_room = lacking.is_none();
        self.live.borrow_mut().set(id, |node| node.lacks_room = lacking);
        if has_room {
            // The flush took long because it waited for space, not because the disk is slow.
            self.forget_slow_disks();
        }
        self.touch();
        if !has_room && !self.storage.is_watching.replace(true) {
            announcer::announce("There is no disk space for the logs");
            browser::spawn(watch_room());
        }
    }

    /// Asks the browser to keep the site's data, because there is something to lose now.
    ///
    /// Firefox would ask the person. The page therefore offers a button there, and only when there is a problem (see
    /// [`update_keep_button`]).
    pub(crate) fn request_persistent_storage(&self) {
        if self.slot.in_memory().is_none() && !self.storage.has_pushed.replace(true) && !asks_a_person() {
            browser::spawn(async {
                let _ = storage("persist").await;
            });
        }
    }

    /// Reports whether the page's own cluster continues from an earlier visit, and nobody has pushed an item since.
    pub(crate) fn has_only_earlier_items(&self) -> bool {
        let is_own = self.slot.beside.is_none() && browser::processes().is_none();
        is_own && self.storage.has_earlier_logs.get() && !self.storage.has_pushed.get()
    }

    /// Deletes all files of the cluster, and reloads the page.
    pub(crate) fn start_over(&self) {
        let Some(root) = self.slot.root(self.founders()) else {
            return;
        };
        // The recorder and the nodes have files open.
        (self.recorder.borrow_mut()).stop("the cluster is being deleted");
        for id in self.members() {
            // A node that is down has no Worker to end.
            let _ = self.crash(id, Author::Page);
        }
        browser::spawn(async move {
            match cluster_slot::delete(&root).await {
                Ok(()) => app().open_cluster("", None),
                Err(why) => app().show_notice(Notice::with_reload(format!(
                    "The cluster was not deleted: {why}. Reload the page."
                ))),
            }
        });
    }

    /// Starts to check regularly whether the log files of the running nodes still exist.
    pub(crate) fn watch_files(&self) {
        if self.slot.in_memory().is_some() {
            return;
        }
        browser::on(&browser::document(), "visibilitychange", || {
            browser::spawn(look_for_files())
        });
        browser::spawn(async {
            for turn in (0..TURNS_WHILE_DOZING).cycle() {
                browser::sleep(LOOK_EVERY_MS).await;
                if turn == 0 || !app().fleet.borrow().page_dozes() {
                    look_for_files().await;
                }
            }
        });
    }
}

/// If a node has no space although the browser reports more than this as free, the reported quota is not the real
/// limit. Chromium always reports 10 GB more than are in use.
const LEFT_BYTES_MAX: f64 = 1e8;

/// Describes the lack of space in a notice until every node has space again.
async fn watch_room() {
    let app = app();
    loop {
        let lacking: Vec<(NodeId, String)> = {
            let live = app.live.borrow();
            let lacking = live
                .nodes()
                .filter_map(|node| Some((node.id, node.lacks_room.clone()?)));
            lacking.collect()
        };
        let Some((_, why)) = lacking.first() else {
            app.storage.is_watching.set(false);
            return set_text(app.storage.full, String::new());
        };
        let who = names(lacking.iter().map(|(id, _)| *id));
        let estimate = storage("estimate").await.unwrap_or(JsValue::UNDEFINED);
        let bytes = |name: &str| browser::get(&estimate, name).as_f64();
        let share = match (bytes("quota"), bytes("usage")) {
            (Some(quota), Some(usage)) if quota - usage < LEFT_BYTES_MAX => format!(
                " The browser lets this site store {}, and {} are in use.",
                megabytes(quota),
                megabytes(usage)
            ),
            (_, Some(usage)) => format!(
                " {} are in use; the browser does not say how much this site may store.",
                megabytes(usage)
            ),
            _ => String::new(),
        };
        if !app.storage.is_asking.replace(true) {
            // The recorder may need time to answer, and the notice should appear now.
            browser::spawn(find_unused());
        }
        let unused = app.storage.unused.borrow().clone();
        let help = if unused.is_empty() {
            "There is no other cluster to delete. Delete other data of this site in the browser's settings, or free space on the computer's disk: the browser gives each site a part of it.".to_owned()
        } else {
            format!(
                "Clusters that are not open in any tab use some of the space: {}.",
                unused.join(", ")
            )
        };
        let text = format!(
            "No disk space: {who} cannot write to the log ({why}).{share} No acknowledged write is lost. New operations wait, and continue when there is space. {help}"
        );
        update_keep_button().await;
        set_text(app.storage.full, text);
        browser::sleep(LOOK_EVERY_MS / 2).await;
    }
}

/// Checks whether the log files of the running nodes still exist, and updates the notice about it.
async fn look_for_files() {
    let app = app();
    let Some(directory) = app.slot.directory(app.founders()) else {
        return;
    };
    let running = || -> Vec<(NodeId, u32)> {
        let live = app.live.borrow();
        let keeps = live
            .nodes()
            .filter(|node| node.is_up() && node.storage == Some(Storage::Opfs));
        keeps.map(|node| (node.id, node.boot)).collect()
    };
    let mut gone = running();
    let missing = cluster_slot::without_files(&directory, gone.iter().map(|(id, _)| *id).collect()).await;
    gone.retain(|(id, _)| missing.contains(id));
    // A node that was wiped or rolled back meanwhile has its files in another place.
    let still = running();
    gone.retain(|node| still.contains(node));
    if app.slot.directory(app.founders()).as_ref() != Some(&directory) {
        return;
    }
    if gone.is_empty() {
        return set_text(app.storage.cleared, String::new());
    }
    let who = names(gone.iter().map(|(id, _)| *id));
    let text = format!(
        "The site's data was cleared while the cluster ran: the log files of {who} are gone. These nodes still run, but a crash or a reload would now erase their votes and logs. Restart them one after the other, and let each one catch up first. A restarted node gets new files, and the log from the other nodes."
    );
    update_keep_button().await;
    set_text(app.storage.cleared, text);
}

/// Shows the button that asks the browser to keep the data, if the browser would ask the person and does not keep the
/// data yet.
async fn update_keep_button() {
    let keeps = storage("persisted").await.is_ok_and(|keeps| keeps.is_truthy());
    let ask = if asks_a_person() && !keeps {
        "Ask the browser to keep this site's data"
    } else {
        ""
    };
    set_text(app().storage.ask, ask.to_owned());
}

/// Asks the browser to keep the site's data. The browser then asks the person.
pub(crate) fn ask_a_person() {
    browser::spawn(async {
        if storage("persist").await.is_ok_and(|keeps| keeps.is_falsy()) {
            app().notify("The browser may still delete this site's data.".to_owned());
        }
        update_keep_button().await;
    });
}

/// Reports whether `persist()` makes the browser ask the person. Firefox does this, and no query reveals it for all
/// browsers.
fn asks_a_person() -> bool {
    !browser::get(&browser::window(), "mozInnerScreenX").is_undefined()
}

/// Calls a method of the browser's storage manager. It may be missing, or blocked by the person's settings.
async fn storage(method: &str) -> Result<JsValue, JsValue> {
    let storage = browser::get(&browser::window().navigator(), "storage");
    let method = browser::get(&storage, method).dyn_into::<Function>()?;
    let called = method.call0(&storage)?;
    JsFuture::from(Promise::resolve(&called)).await
}

/// Asks the recorder for the clusters that are not open in any tab, and updates the button that deletes them.
async fn find_unused() {
    let app = app();
    let own = app.slot.cluster(app.founders());
    let answer = JsFuture::from(app.ask_recorder(Question::UnusedClusters { own })).await;
    let (mut names, mut bytes) = (Vec::new(), 0.0);
    for unused in answer.iter().flat_map(|list| Array::from(list).to_vec()) {
        let unused = Array::from(&unused);
        names.extend(unused.get(0).as_string());
        bytes += unused.get(1).as_f64().unwrap_or(0.0);
    }
    let label = match names.len() {
        0 => String::new(),
        1 => format!("Delete 1 cluster and free {}", megabytes(bytes)),
        count => format!("Delete {count} clusters and free {}", megabytes(bytes)),
    };
    set_text(app.storage.delete, label);
    app.storage.unused.replace(names);
    app.storage.is_asking.set(false);
}

impl StorageWatch {
    /// Prepares the question whether to delete the clusters that are not open in any tab.
    pub(crate) fn prepare_question(&self) {
        self.question.set(format!("{}?", self.delete.get_untracked()));
        self.doomed.set(self.unused.borrow().clone());
    }
}

/// Deletes the clusters that the question named.
pub(crate) fn delete_doomed() {
    let app = app();
    let own = app.slot.cluster(app.founders());
    let names = app.storage.doomed.get_untracked();
    app.request(Request::DeleteUnused { own, names });
}

fn names(nodes: impl Iterator<Item = NodeId>) -> String {
    let mut names: Vec<String> = nodes.map(|id| id.to_string()).collect();
    match (names.pop(), names.is_empty()) {
        (Some(last), false) => format!("{} and {last}", names.join(", ")),
        (last, _) => last.unwrap_or_default(),
    }
}

fn megabytes(bytes: f64) -> String {
    if bytes < 5e4 {
        return "less than 0.1 MB".to_owned();
    }
    let tenths = (bytes / if bytes < 1e9 { 1e5 } else { 1e8 } + 0.5) as u64;
    let number = format!("{}.{}", tenths / 10, tenths % 10);
    if bytes < 1e9 {
        format!("{number} MB")
    } else {
        format!("{number} GB")
    }
}
