//! Chooses the cluster of this tab, and makes sure that no other tab uses it.
//!
//! Each tab has a *slot* with a cluster of its own, and gets the same one back after a reload. A Web Lock protects the
//! slot. If another page still holds the lock, this page waits for it, with two exceptions: the other page answers that
//! it is alive, or it has stored a note that the browser has frozen it.
//!
//! If the browser stores nothing for the page, the tab keeps all logs of the cluster in memory from its beginning. The page
//! decides this here, or when the first node gets no files (the model does that), and never for a single node: one member
//! that forgets its votes at a reload could break the guarantees of all.

use std::cell::Cell;
use std::rc::Rc;

use js_sys::{Function, Object, Promise, Reflect};
use model::Home;
use node::Epoch;
use node::epoch_record::{EpochRecord, STANDING_FILE};
use node::protocol::WORKERS_MAX;
use raft_core::NodeId;
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::JsFuture;
use web_sys::{FileSystemDirectoryHandle, FileSystemGetFileOptions, FileSystemRemoveOptions, MessageEvent};
use worker::storage::file_names;

use crate::browser;
use crate::browser::site_storage::{Store, scoped, site_name};

/// An empty file beside the logs, which says that one of them was wiped. Without it, a cluster whose logs were all wiped
/// would look new after a reload.
const WIPED_FILE: &str = "wiped.mark";
/// The most tabs with a cluster on disk.
const SLOTS_MAX: u32 = 32;
/// After this time, the page says what it waits for, in wall milliseconds. After a reload, the previous page gives up
/// its lock in a moment, but this takes longer under load.
const QUIET_MS: i32 = 600;
/// How long the page waits for a lock whose holder does not answer, in wall milliseconds. A page that is alive answers
/// at once.
const PATIENCE_MS: i32 = 30_000;
/// The time between two attempts to get the lock, in wall milliseconds.
const AGAIN_MS: i32 = 100;

/// The channel through which pages ask who uses a cluster.
const CHANNEL: &str = "home";
/// The key in the tab's session storage for its slot.
const SLOT_KEY: &str = "slot";

#[wasm_bindgen]
extern "C" {
    /// A channel to all pages of the site.
    #[derive(Clone)]
    type BroadcastChannel;
    #[wasm_bindgen(constructor, catch)]
    fn new(name: &str) -> Result<BroadcastChannel, JsValue>;
    #[wasm_bindgen(method, catch, js_name = postMessage)]
    fn post(this: &BroadcastChannel, message: &str) -> Result<(), JsValue>;
    #[wasm_bindgen(method, setter, js_name = onmessage)]
    fn set_on_message(this: &BroadcastChannel, handler: &JsValue);
    #[wasm_bindgen(method)]
    fn close(this: &BroadcastChannel);
}

/// Gets the cluster that the address names, or the first slot that no other tab uses. Also returns why the page
/// could not get the cluster that it should have.
pub async fn acquire() -> (Home, Option<String>) {
    let new = |slot, in_memory| Home { slot, beside: None, in_memory, epoch: Epoch(0), site: site_name() };
    if let Err(why) = check_files().await {
        return (new(0, Some(why)), None);
    }
    let mut refused = None;
    if let Some(beside) = cluster_in_address() {
        match lock_second_cluster(&beside.0).await {
            Ok(()) => {
                let beside = Some(beside);
                return (Home { beside, ..new(0, None) }, None);
            }
            Err(why) => refused = Some(why),
        }
    }
    // After a reload, the tab gets its own slot back.
    let before = stored_slot();
    let own = before.unwrap_or(0);
    match wait_for_lock(&format!("cluster-{own}"), before.is_some()).await {
        Ok(LockOutcome::Acquired) => {
            store_slot(own);
            return (new(own, None), refused);
        }
        Ok(LockOutcome::Alive) if before.is_some() => {
            refused = Some(format!(
                "This tab's cluster {} is now open in another tab, so the page opened another cluster.",
                own + 1
            ));
        }
        Ok(LockOutcome::NoAnswer) => {
            refused = Some(format!(
                "A page that does not respond still uses cluster {}, so the page opened another cluster. Close that page to get its cluster back in a new tab.",
                own + 1
            ));
        }
        Ok(LockOutcome::Alive | LockOutcome::Declined) => {}
        Err(why) => return (new(0, Some(why)), refused),
    }
    for slot in (0..SLOTS_MAX).filter(|slot| *slot != own) {
        let name = format!("cluster-{slot}");
        match lock(&name).await {
            Ok(true) => {
                answer_other_tabs(name);
                store_slot(slot);
                return (new(slot, None), refused);
            }
            Ok(false) => {}
            Err(why) => return (new(0, Some(why)), refused),
        }
    }
    let why = format!("{SLOTS_MAX} other tabs already have a cluster on disk");
    (new(SLOTS_MAX, Some(why)), refused)
}

/// Returns the highest number of a node that has stored anything: 0 if all logs were wiped, and `None` if the
/// cluster is new.
pub async fn last_stored_node(home: &Home, founders: usize) -> Option<usize> {
    let folder = directory(&home.directory(founders)?).await.ok()?;
    for number in (1..=WORKERS_MAX).rev() {
        for name in file_names(NodeId(number as u8)) {
            let Ok(handle) = JsFuture::from(folder.get_file_handle(&name)).await else {
                break;
            };
            let file = JsFuture::from(handle.unchecked_into::<web_sys::FileSystemFileHandle>().get_file()).await;
            if !file.is_ok_and(|file| file.unchecked_into::<web_sys::Blob>().size() == 0.0) {
                return Some(number);
            }
        }
    }
    JsFuture::from(folder.get_file_handle(WIPED_FILE)).await.ok().map(|_| 0)
}

/// Reads the current epoch from the epoch record in the directory of a cluster. A cluster in memory has no directory.
///
/// # Errors
/// The record is damaged, so the epoch is unknown.
pub async fn find_epoch(root: Option<String>) -> Result<Epoch, String> {
    let Some(root) = root else { return Ok(Epoch(0)) };
    Ok(read_epoch_record(&root).await?.unwrap_or_default().present)
}

/// Returns the name and the number of nodes of the cluster that the address names.
fn cluster_in_address() -> Option<(String, usize)> {
    let search = browser::window().location().search().ok()?;
    let name = web_sys::UrlSearchParams::new_with_str(&search).ok()?.get("cluster")?;
    let (number, nodes) = name.strip_prefix("beside-")?.split_once("-n")?;
    let is_number = |text: &str| !text.is_empty() && text.len() < 9 && text.bytes().all(|byte| byte.is_ascii_digit());
    let nodes = (is_number(number) && is_number(nodes)).then(|| nodes.parse().ok())??;
    (1..=WORKERS_MAX).contains(&nodes).then_some((name, nodes))
}

async fn lock_second_cluster(name: &str) -> Result<(), String> {
    match read_epoch_record(&format!("{}/{name}", site_name())).await? {
        None => Err(format!("This browser no longer has the cluster {name}, so the page shows your own.")),
        Some(_) if wait_for_lock(name, true).await? == LockOutcome::Acquired => Ok(()),
        Some(_) => Err(format!("The cluster {name} is open in another tab, so the page shows your own.")),
    }
}

/// Reads the epoch record of a cluster, if there is one.
async fn read_epoch_record(root: &str) -> Result<Option<EpochRecord>, String> {
    let read = async {
        let file = JsFuture::from(directory(root).await?.get_file_handle(STANDING_FILE)).await?;
        let file: web_sys::FileSystemFileHandle = file.unchecked_into();
        let file: web_sys::File = JsFuture::from(file.get_file()).await?.unchecked_into();
        JsFuture::from(file.array_buffer()).await
    };
    match read.await {
        Ok(bytes) => EpochRecord::read(&js_sys::Uint8Array::new(&bytes).to_vec()).map_err(|damage| damage.to_string()),
        // The record does not exist, or there are no files at all. Then the nodes have no files either.
        Err(_) => Ok(None),
    }
}

/// Returns the slot of this tab's previous page.
fn stored_slot() -> Option<u32> {
    let slot = Store::Session.get(SLOT_KEY)?.parse().ok()?;
    (slot < SLOTS_MAX).then_some(slot)
}

fn store_slot(slot: u32) {
    // Without session storage, the next page starts with the first slot.
    Store::Session.set(SLOT_KEY, &slot.to_string());
}

/// The result of an attempt to get a lock.
#[derive(Clone, Copy, PartialEq)]
enum LockOutcome {
    /// This page has the lock.
    Acquired,
    /// Another page has the lock and is alive.
    Alive,
    /// The person did not want to wait.
    Declined,
    /// The page that has the lock neither answers nor releases it.
    NoAnswer,
}

/// Waits for a cluster's lock.
///
/// The previous page of this tab may still hold it, but no longer answers. A frozen page does not answer either, and
/// this can last for hours. Therefore only a tab that had this cluster before (`was_here`) waits for a frozen page.
async fn wait_for_lock(name: &str, was_here: bool) -> Result<LockOutcome, String> {
    if lock(name).await? {
        answer_other_tabs(name.to_owned());
        return Ok(LockOutcome::Acquired);
    }
    if !was_here && is_frozen(name) {
        return Ok(LockOutcome::Alive);
    }
    let outcome = Rc::new(Cell::new(None));
    let channel = BroadcastChannel::new(&scoped(CHANNEL)).ok();
    let (alive, answered) = (format!("{name} lives"), outcome.clone());
    let on_message = Closure::<dyn FnMut(MessageEvent)>::new(move |event: MessageEvent| {
        if event.data().as_string().as_deref() == Some(&alive) {
            answered.set(Some(LockOutcome::Alive));
        }
    });
    if let Some(channel) = &channel {
        channel.set_on_message(on_message.as_ref());
    }
    let mut waited_ms = 0;
    let result = loop {
        if let Some(channel) = &channel {
            let _ = channel.post(name);
        }
        browser::sleep(AGAIN_MS).await;
        waited_ms += AGAIN_MS;
        if lock(name).await? {
            answer_other_tabs(name.to_owned());
            break LockOutcome::Acquired;
        }
        if let Some(outcome) = outcome.get() {
            break outcome;
        }
        if waited_ms >= PATIENCE_MS {
            break LockOutcome::NoAnswer;
        }
        if waited_ms == QUIET_MS {
            offer_another(outcome.clone());
        }
    };
    if let Some(channel) = &channel {
        channel.close();
    }
    Ok(result)
}

/// Says what the page waits for, and offers another cluster instead.
fn offer_another(outcome: Rc<Cell<Option<LockOutcome>>>) {
    let message = browser::show_start_message(
        "This tab's cluster is still in use, by the previous page or by one that does not respond. It opens as soon as it is free.",
    );
    let (Some(message), Ok(button)) = (message, browser::document().create_element("button")) else {
        return;
    };
    button.set_text_content(Some("Open another cluster"));
    let clicked = Closure::once_into_js(move || outcome.set(Some(LockOutcome::Declined)));
    let _ = button.add_event_listener_with_callback("click", clicked.unchecked_ref());
    // This replaces the advice for a page that does not load.
    if let Some(late) = message.next_element_sibling() {
        let _ = late.replace_with_with_node_1(&button);
    }
}

/// Tells other pages that this page uses the cluster, until it is left. While the page is frozen it cannot answer, so
/// it stores a note.
fn answer_other_tabs(name: String) {
    note_frozen(&name, false);
    let Ok(channel) = BroadcastChannel::new(&scoped(CHANNEL)) else {
        return;
    };
    let left = Rc::new(Cell::new(false));
    for (event, leaves) in [("pagehide", true), ("pageshow", false)] {
        let left = left.clone();
        browser::on(&browser::window(), event, move || left.set(leaves));
    }
    for (event, frozen) in [("freeze", true), ("resume", false)] {
        let name = name.clone();
        browser::on(&browser::document(), event, move || note_frozen(&name, frozen));
    }
    let answering = channel.clone();
    let on_message = Closure::<dyn FnMut(MessageEvent)>::new(move |event: MessageEvent| {
        if !left.get() && event.data().as_string().as_deref() == Some(&name) {
            let _ = answering.post(&format!("{name} lives"));
        }
    });
    channel.set_on_message(on_message.as_ref());
    on_message.forget();
}

/// Returns the key under which a page notes that it is frozen with this cluster.
fn frozen_key(name: &str) -> String {
    format!("frozen-{name}")
}

fn note_frozen(name: &str, frozen: bool) {
    if frozen {
        Store::Local.set(&frozen_key(name), "1");
    } else {
        Store::Local.remove(&frozen_key(name));
    }
}

/// Reports whether the page that uses this cluster is frozen. If that page was ended since, its lock is free.
fn is_frozen(name: &str) -> bool {
    Store::Local.get(&frozen_key(name)).is_some()
}

/// Gets a cluster's lock if it is free, for as long as this page exists. Returns an error if the browser refuses locks.
async fn lock(name: &str) -> Result<bool, String> {
    // Missing in web-sys, but every browser has it.
    let locks = browser::get(&browser::window().navigator(), "locks");
    let options = Object::new();
    let _ = Reflect::set(&options, &"ifAvailable".into(), &JsValue::TRUE);
    let Ok(request) = browser::get(&locks, "request").dyn_into::<Function>() else {
        return Err("this browser has no locks, so two tabs could write to the same files".to_owned());
    };
    let granted = Promise::new(&mut |resolve, reject| {
        let callback = Closure::once_into_js(move |lock: JsValue| -> JsValue {
            let _ = resolve.call1(&JsValue::NULL, &JsValue::from_bool(!lock.is_null()));
            if lock.is_null() {
                return JsValue::UNDEFINED;
            }
            // A promise that never settles holds the lock until the page is closed.
            Promise::new(&mut |_, _| {}).into()
        });
        // If a person blocks site data, the browser refuses locks too, at once or later.
        match request.call3(&locks, &scoped(name).into(), &options, &callback) {
            Ok(requested) => browser::on_rejection(&requested, &reject),
            Err(error) => drop(reject.call1(&JsValue::NULL, &error)),
        }
    });
    let granted = JsFuture::from(granted).await;
    granted.map(|granted| granted.is_truthy()).map_err(|error| refused("locks", &error))
}

/// Checks that the browser provides files for this page.
async fn check_files() -> Result<(), String> {
    // Some browsers would give it files, but all saved pages could share them.
    if browser::get(&browser::window(), "savedPage").is_object() {
        return Err("this is a saved page, which stores no files".to_owned());
    }
    if !browser::window().is_secure_context() {
        return Err("the page came over plain http, and browsers store files only for https and localhost".to_owned());
    }
    match root().await {
        Ok(_) => Ok(()),
        Err(error) if error.is_undefined() => Err("this browser has no private file system".to_owned()),
        Err(error) => Err(refused("private files", &error)),
    }
}

fn refused(what: &str, error: &JsValue) -> String {
    format!("the browser refuses this page {what}: {}", browser::error_text(error))
}

/// Returns the root of the page's private file system. The error is `undefined` if the browser has none.
async fn root() -> Result<FileSystemDirectoryHandle, JsValue> {
    let storage = browser::get(&browser::window().navigator(), "storage");
    let get_directory =
        browser::get(&storage, "getDirectory").dyn_into::<Function>().map_err(|_| JsValue::UNDEFINED)?;
    let opened = get_directory.call0(&storage)?;
    Ok(JsFuture::from(Promise::resolve(&opened)).await?.unchecked_into())
}

/// Returns the size of a node's log files in bytes, or `None` if there are none. Files that cannot be read count as
/// empty.
pub(crate) async fn log_bytes(folder: &str, node: NodeId) -> Option<f64> {
    let [first, second] = file_names(node);
    let mut bytes = None;
    for name in [first, second] {
        let read = async {
            let file = JsFuture::from(directory(folder).await?.get_file_handle(&name)).await?;
            let file: web_sys::FileSystemFileHandle = file.unchecked_into();
            let file: web_sys::File = JsFuture::from(file.get_file()).await?.unchecked_into();
            Ok::<f64, JsValue>(file.size())
        };
        match read.await {
            Ok(length) => bytes = Some(bytes.unwrap_or(0.0) + length),
            Err(error) if is_missing(&error) => {}
            Err(_) => bytes = bytes.or(Some(0.0)),
        }
    }
    bytes
}

/// Returns those of these nodes that have no log file. Files that cannot be opened for another reason count as present.
pub(crate) async fn without_files(folder: &str, nodes: Vec<NodeId>) -> Vec<NodeId> {
    let directory = match directory(folder).await {
        Ok(directory) => directory,
        Err(error) => return if is_missing(&error) { nodes } else { Vec::new() },
    };
    let mut missing = Vec::new();
    'nodes: for node in nodes {
        for name in file_names(node) {
            let file = JsFuture::from(directory.get_file_handle(&name)).await;
            if !file.is_err_and(|error| is_missing(&error)) {
                continue 'nodes;
            }
        }
        missing.push(node);
    }
    missing
}

fn is_missing(error: &JsValue) -> bool {
    browser::get(error, "name").as_string().as_deref() == Some("NotFoundError")
}

/// How often the page tries to remove a file that a Worker still has open.
const REMOVALS_MAX: u32 = 60;

/// Deletes a node's log files. If a Worker that has just ended still has them open, tries again for a few seconds.
pub(crate) async fn wipe(directory: &str, node: u8) -> Result<(), String> {
    // A full disk must not prevent the wipe.
    let _ = create(directory, WIPED_FILE).await;
    let mut names = file_names(NodeId(node)).into_iter().peekable();
    let mut last = String::new();
    for _ in 0..REMOVALS_MAX {
        while let Some(name) = names.peek() {
            match remove(directory, name).await {
                Err(error) if !is_missing(&error) => {
                    last = browser::error_text(&error);
                    break;
                }
                _ => drop(names.next()),
            }
        }
        if names.peek().is_none() {
            return Ok(());
        }
        browser::sleep(50).await;
    }
    Err(format!("the files of node {node} could not be removed: {last}"))
}

/// Deletes the directory of a cluster. Tries again as [`wipe`] does.
pub(crate) async fn delete(root: &str) -> Result<(), String> {
    let (site, name) = root.rsplit_once('/').unwrap_or_default();
    let options = FileSystemRemoveOptions::new();
    options.set_recursive(true);
    let mut last = String::new();
    for _ in 0..REMOVALS_MAX {
        let removed = async { JsFuture::from(directory(site).await?.remove_entry_with_options(name, &options)).await };
        match removed.await {
            Err(error) if !is_missing(&error) => last = browser::error_text(&error),
            _ => return Ok(()),
        }
        browser::sleep(50).await;
    }
    Err(last)
}

async fn create(path: &str, name: &str) -> Result<JsValue, JsValue> {
    let options = FileSystemGetFileOptions::new();
    options.set_create(true);
    JsFuture::from(directory(path).await?.get_file_handle_with_options(name, &options)).await
}

async fn remove(path: &str, name: &str) -> Result<(), JsValue> {
    JsFuture::from(directory(path).await?.remove_entry(name)).await.map(|_| ())
}

/// Opens an existing directory.
async fn directory(path: &str) -> Result<FileSystemDirectoryHandle, JsValue> {
    let mut folder = root().await?;
    for part in path.split('/') {
        folder = JsFuture::from(folder.get_directory_handle(part)).await?.unchecked_into();
    }
    Ok(folder)
}
