//! Watches the cluster's files in the browser: whether the browser provides them, whether there is space, and whether
//! they still exist. Its notices disappear by themselves when they are no longer true.

use std::cell::{Cell, RefCell};

use js_sys::{Array, Function, Promise};
use leptos::prelude::*;
use node::protocol::Storage;
use page_protocol::{Question, Request};
use raft_core::NodeId;
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::JsFuture;

use super::host::{self, model};
use super::replies;
use crate::shell::browser::{self, announcer};
use crate::shell::nodes::{cluster_slot, workers};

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

/// Returns the state of the storage. Its signals end with the view that creates them, so the first call must be outside of all views.
pub(crate) fn watch() -> &'static StorageWatch {
    thread_local! {
        static WATCH: &'static StorageWatch = Box::leak(Box::default());
    }
    WATCH.with(|watch| *watch)
}

/// Explains the lack of disk space, until every node has some again.
pub(super) fn explain_lack_of_room() {
    if !watch().is_watching.replace(true) {
        announcer::announce("There is no disk space for the logs");
        browser::spawn(watch_room());
    }
}

/// Asks the browser to keep the site's data.
///
/// Firefox would ask the person. The page therefore offers a button there, and only when there is a problem (see
/// [`update_keep_button`]).
pub(super) fn ask_silently_to_keep() {
    if !asks_a_person() {
        browser::spawn(async {
            let _ = storage("persist").await;
        });
    }
}

/// Starts to check regularly whether the log files of the running nodes still exist.
pub(crate) fn watch_files() {
    watch();
    if model().home().in_memory.is_some() {
        return;
    }
    browser::on(&browser::document(), "visibilitychange", || {
        browser::spawn(look_for_files())
    });
    browser::spawn(async {
        for turn in (0..TURNS_WHILE_DOZING).cycle() {
            browser::sleep(LOOK_EVERY_MS).await;
            if turn == 0 || !workers::page_dozes() {
                look_for_files().await;
            }
        }
    });
}

/// If a node has no space although the browser reports more than this as free, the reported quota is not the real
/// limit. Chromium always reports 10 GB more than are in use.
const LEFT_BYTES_MAX: f64 = 1e8;

/// Describes the lack of space in a notice until every node has space again.
async fn watch_room() {
    loop {
        let lacking: Vec<(NodeId, String)> = {
            let model = model();
            let lacking = model
                .live()
                .nodes()
                .filter_map(|node| Some((node.id, node.lacks_room.clone()?)));
            lacking.collect()
        };
        let Some((_, why)) = lacking.first() else {
            watch().is_watching.set(false);
            return set_text(watch().full, String::new());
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
        if !watch().is_asking.replace(true) {
            // The recorder may need time to answer, and the notice should appear now.
            browser::spawn(find_unused());
        }
        let unused = watch().unused.borrow().clone();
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
        set_text(watch().full, text);
        browser::sleep(LOOK_EVERY_MS / 2).await;
    }
}

/// Checks whether the log files of the running nodes still exist, and updates the notice about it.
async fn look_for_files() {
    let Some(directory) = model().log_directory() else {
        return;
    };
    let running = || -> Vec<(NodeId, u32)> {
        let model = model();
        let keeps = model
            .live()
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
    if model().log_directory().as_ref() != Some(&directory) {
        return;
    }
    if gone.is_empty() {
        return set_text(watch().cleared, String::new());
    }
    let who = names(gone.iter().map(|(id, _)| *id));
    let text = format!(
        "The site's data was cleared while the cluster ran: the log files of {who} are gone. These nodes still run, but a crash or a reload would now erase their votes and logs. Restart them one after the other, and let each one catch up first. A restarted node gets new files, and the log from the other nodes."
    );
    update_keep_button().await;
    set_text(watch().cleared, text);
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
    set_text(watch().ask, ask.to_owned());
}

/// Asks the browser to keep the site's data. The browser then asks the person.
pub(crate) fn ask_a_person() {
    browser::spawn(async {
        if storage("persist").await.is_ok_and(|keeps| keeps.is_falsy()) {
            host::notify("The browser may still delete this site's data.".to_owned());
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
    let own = model().cluster_name();
    let answer = JsFuture::from(replies::ask_recorder(Question::UnusedClusters { own })).await;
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
    set_text(watch().delete, label);
    watch().unused.replace(names);
    watch().is_asking.set(false);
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
    let own = model().cluster_name();
    let names = watch().doomed.get_untracked();
    host::send(Request::DeleteUnused { own, names });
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
