//! Carries out the recorder's [`FileCommand`](recorder::FileCommand)s in the browser's private file system (OPFS).
//!
//! Each cluster has a directory of its own, and the tab that uses it holds a Web Lock of the same name. A directory is deleted only while this
//! lock is free. `docs/reference/formats.md` lists the files.
//!
//! `site` is the name of this copy of the site: the directory of all its clusters, and the prefix of their locks.

use js_sys::{Function, Object, Promise, Reflect, Uint8Array};
use node::Epoch;
use node::epoch_record::{COPIES_AT, COPY_BYTES, EPOCH_PREFIX, EpochRecord, STANDING_FILE, directory_of};
use page_protocol::OtherCluster;
use raft_core::NodeId;
use recorder::recording::cluster_names::{BESIDE_MAX, BESIDE_PREFIX, free_numbers};
use recorder::recording::rollback::carry_over;
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::JsFuture;
use web_sys::{
    File, FileSystemDirectoryHandle, FileSystemFileHandle, FileSystemGetDirectoryOptions, FileSystemGetFileOptions,
    FileSystemReadWriteOptions, FileSystemRemoveOptions, FileSystemSyncAccessHandle,
};

/// The file with the title of a cluster that was started from an opened run.
const TITLE_FILE: &str = "title";

/// The two files with the saved visit of a cluster, written in turn.
const RUNS_FILES: [&str; 2] = ["runs", "runs.other"];

/// Why a file operation failed, as text for a notice.
pub(crate) type Failure = String;

/// Returns the names of a node's two log files.
fn log_names(id: NodeId) -> [String; 2] {
    [format!("node-{}.wal", id.0), format!("node-{}.other.wal", id.0)]
}

/// Reports whether this browser has files that a Worker can flush. The nodes use the same test to decide whether their logs stay in memory.
pub(crate) async fn are_possible() -> bool {
    let file = get(&js_sys::global(), "FileSystemFileHandle");
    let can_flush = get(&get(&file, "prototype"), "createSyncAccessHandle").is_function();
    can_flush && root().await.is_ok()
}

/// Reads the epoch record of a cluster.
pub(crate) async fn read_epoch_record(home: &str) -> Result<EpochRecord, Failure> {
    let Some(file) = read(home, STANDING_FILE).await? else {
        return Ok(EpochRecord::default());
    };
    let read = EpochRecord::read(&file).map_err(|damage| damage.to_string())?;
    Ok(read.unwrap_or_default())
}

/// Writes and flushes the logs of a new epoch, which is not in force yet. For a member without a new log, it copies the log of the current epoch.
/// Returns these copies.
pub(crate) async fn prepare(
    home: &str,
    record: EpochRecord,
    epoch: Epoch,
    founders: &[NodeId],
    logs: Vec<(NodeId, Option<Vec<u8>>)>,
) -> Result<Vec<(NodeId, Vec<u8>)>, Failure> {
    write_epoch_record(home, record).await?;
    tidy(home, record).await;
    let (old, new) = (directory_of(home, record.present), directory_of(home, epoch));
    let mut carried = Vec::new();
    for (id, log) in logs {
        let [first, second] = log_names(id);
        let log = match log {
            Some(log) => log,
            None => {
                let files = [read(&old, &first).await?, read(&old, &second).await?];
                let [one, two] = files.map(Option::unwrap_or_default);
                let log = carry_over(founders, id, [&one, &two], record.present, epoch)?;
                carried.push((id, log.clone()));
                log
            }
        };
        write(&new, &first, &[(0, &log)], true).await?;
        write(&new, &second, &[], true).await?;
    }
    Ok(carried)
}

/// Writes the epoch record: from then on, the epoch of `to` is in force.
///
/// # Errors
/// The record cannot be written, and the epoch of `from` is still in force.
pub(crate) async fn commit(home: &str, from: EpochRecord, to: EpochRecord) -> Result<(), Failure> {
    let Err(why) = write_epoch_record(home, to).await else {
        return Ok(());
    };
    // The write may have changed the first copy. Restore it, then read the record: the next visit reads the same, so that is the result.
    let _ = write(home, STANDING_FILE, &[(COPIES_AT[0], &from.encode())], false).await;
    match read_epoch_record(home).await {
        Ok(stored) if stored.present == to.present => Ok(()),
        _ => Err(why),
    }
}

/// Writes both copies of the epoch record. The first is flushed before the second is written.
pub(crate) async fn write_epoch_record(home: &str, record: EpochRecord) -> Result<(), Failure> {
    let copy: [u8; COPY_BYTES] = record.encode();
    let copies = COPIES_AT.map(|at| (at, &copy[..]));
    write(home, STANDING_FILE, &copies, false).await
}

/// Creates a separate cluster under a new name. Its epoch record is written last: a directory without it does not count as a cluster.
pub(crate) async fn begin(
    site: &str,
    title: &str,
    record: EpochRecord,
    founders: u8,
    logs: Vec<(NodeId, Vec<u8>)>,
) -> Result<String, Failure> {
    for number in free_numbers(&names(site).await?) {
        let cluster = format!("{BESIDE_PREFIX}{number}-n{founders}");
        // Another tab can create one at the same time. Only one of them gets the lock for this name.
        let Some(lock) = Lock::acquire(site, &cluster).await else {
            continue;
        };
        if names(site).await?.contains(&cluster) {
            continue;
        }
        let home = format!("{site}/{cluster}");
        let begun = fill(&home, title, record, &logs).await;
        if begun.is_err() {
            let _ = remove(site, &cluster).await;
        }
        drop(lock);
        return begun.map(|()| cluster);
    }
    Err(format!("there are already {BESIDE_MAX} such clusters, the maximum. Delete one first"))
}

/// Writes the files of a new cluster.
async fn fill(home: &str, title: &str, record: EpochRecord, logs: &[(NodeId, Vec<u8>)]) -> Result<(), Failure> {
    let directory = directory_of(home, record.present);
    for (id, log) in logs {
        let [first, _] = log_names(*id);
        write(&directory, &first, &[(0, log)], true).await?;
    }
    write(home, TITLE_FILE, &[(0, title.as_bytes())], true).await?;
    write_epoch_record(home, record).await
}

/// Returns the clusters that were started from opened runs, by name.
pub(crate) async fn beside(site: &str) -> Vec<OtherCluster> {
    let mut found = Vec::new();
    for name in names(site).await.unwrap_or_default() {
        let home = format!("{site}/{name}");
        if !name.starts_with(BESIDE_PREFIX) || !matches!(read(&home, STANDING_FILE).await, Ok(Some(_))) {
            continue;
        }
        let title = read(&home, TITLE_FILE).await.ok().flatten().unwrap_or_default();
        let title = String::from_utf8_lossy(&title).into_owned();
        found.push(OtherCluster { name, title });
    }
    found.sort_by(|a, b| a.name.cmp(&b.name));
    found
}

/// Deletes such a cluster, unless a tab has it open.
pub(crate) async fn delete(site: &str, cluster: &str) -> Result<(), Failure> {
    let Some(_lock) = Lock::acquire(site, cluster).await else {
        return Err("it is open in another tab. Close that tab first".to_owned());
    };
    remove(site, cluster).await
}

/// Returns the clusters that no tab has open, each with the size of its files in bytes. `own` is the cluster of this page.
pub(crate) async fn unused(site: &str, own: &str) -> Vec<(String, f64)> {
    let mut found = Vec::new();
    for name in names(site).await.unwrap_or_default() {
        if let Some(_lock) = lock_unused(site, own, &name).await {
            let bytes = bytes_in(&format!("{site}/{name}")).await;
            found.push((name, bytes));
        }
    }
    found.sort_by(|a, b| a.0.cmp(&b.0));
    found
}

/// Deletes these clusters, except those that a tab has opened since [`unused`] returned them.
pub(crate) async fn delete_unused(site: &str, own: &str, doomed: &[&str]) -> Result<(), Failure> {
    for name in names(site).await? {
        if doomed.contains(&name.as_str())
            && let Some(_lock) = lock_unused(site, own, &name).await
        {
            remove(site, &name).await?;
        }
    }
    Ok(())
}

/// Locks a cluster that no tab has open. Returns `None` if `name` is not such a cluster.
///
/// A tab has one cluster for each number of nodes, `cluster-0-n3` and `cluster-0-n5`, and one lock for all of them, `cluster-0`. Only one of them is
/// open. For the other clusters of this page, the inner value is `None`: the page holds their lock already.
async fn lock_unused(site: &str, own: &str, name: &str) -> Option<Option<Lock>> {
    let lock_name = |name: &str| match name.strip_prefix("cluster-") {
        Some(rest) => format!("cluster-{}", rest.split('-').next().unwrap_or_default()),
        None => name.to_owned(),
    };
    let is_cluster = name.starts_with("cluster-") || name.starts_with(BESIDE_PREFIX);
    if name == own || !is_cluster {
        return None;
    }
    if lock_name(name) == lock_name(own) {
        return Some(None);
    }
    Lock::acquire(site, &lock_name(name)).await.map(Some)
}

/// Returns the size of all files in a directory and its subdirectories, in bytes. Unreadable files count as empty.
async fn bytes_in(directory: &str) -> f64 {
    let mut bytes = 0.0;
    for name in names(directory).await.unwrap_or_default() {
        bytes += match size(directory, &name).await {
            Some(size) => size,
            None => Box::pin(bytes_in(&format!("{directory}/{name}"))).await,
        };
    }
    bytes
}

async fn size(directory: &str, name: &str) -> Option<f64> {
    let folder = open(directory, false).await.ok()??;
    let handle = JsFuture::from(folder.get_file_handle(name)).await.ok()?;
    let handle: FileSystemFileHandle = handle.unchecked_into();
    let file: File = JsFuture::from(handle.get_file()).await.ok()?.unchecked_into();
    Some(file.size())
}

/// Writes the saved visit with this number. Even and odd numbers have a file each.
pub(crate) async fn keep_runs(home: &str, number: u64, bytes: &[u8]) -> Result<(), Failure> {
    write(home, RUNS_FILES[(number % 2) as usize], &[(0, bytes)], true).await
}

/// Returns the contents of both files of the saved visit, as far as they exist.
pub(crate) async fn kept_runs(home: &str) -> Result<Vec<Vec<u8>>, Failure> {
    let mut found = Vec::new();
    for name in RUNS_FILES {
        found.extend(read(home, name).await?);
    }
    Ok(found)
}

/// Deletes the files of epochs that are neither in force nor needed to undo the last rollback. A file that a terminating Worker still has open is
/// deleted the next time.
pub(crate) async fn tidy(home: &str, record: EpochRecord) {
    for name in names(home).await.unwrap_or_default() {
        let number = name.strip_prefix(EPOCH_PREFIX).map(str::parse);
        let goes = match number {
            Some(Ok(number)) => !record.keeps(Epoch(number)),
            _ => name.ends_with(".wal") && !record.keeps(Epoch(0)),
        };
        if goes {
            let _ = remove(home, &name).await;
        }
    }
}

/// Writes these parts of a file at their offsets, and flushes after each. If `truncate`, it empties the file first.
async fn write(directory: &str, name: &str, parts: &[(u64, &[u8])], truncate: bool) -> Result<(), Failure> {
    let refused =
        |what: &str, error: &JsValue| format!("the browser refused to {what} {directory}/{name}: {}", message(error));
    let folder = open(directory, true).await?.ok_or("the directory is gone")?;
    let create = FileSystemGetFileOptions::new();
    create.set_create(true);
    let file = JsFuture::from(folder.get_file_handle_with_options(name, &create))
        .await
        .map_err(|error| refused("create", &error))?;
    let file: FileSystemFileHandle = file.unchecked_into();
    let handle = JsFuture::from(file.create_sync_access_handle()).await.map_err(|error| refused("open", &error))?;
    let handle = Handle(handle.unchecked_into());
    if truncate {
        handle.0.truncate_with_u32(0).map_err(|error| refused("empty", &error))?;
        handle.0.flush().map_err(|error| refused("flush", &error))?;
    }
    for (at, bytes) in parts {
        handle.write(*at, bytes).map_err(|error| refused("write", &error))?;
        handle.0.flush().map_err(|error| refused("flush", &error))?;
    }
    Ok(())
}

/// A file that is open for writing; closed when it is dropped.
struct Handle(FileSystemSyncAccessHandle);

impl Handle {
    /// Writes all bytes. It fails if the browser reports an impossible count of written bytes, or if the file is too short afterwards.
    fn write(&self, at: u64, bytes: &[u8]) -> Result<(), JsValue> {
        let options = FileSystemReadWriteOptions::new();
        let mut written = 0;
        while written < bytes.len() {
            options.set_at_f64((at + written as u64) as f64);
            let rest = &bytes[written..];
            let count = self.0.write_with_u8_array_and_options(rest, &options)?;
            if !(count >= 1.0 && count <= rest.len() as f64) {
                return Err(
                    format!("it reported {count} of {} bytes as written; its storage may be full", rest.len()).into()
                );
            }
            written += count as usize;
        }
        let end = (at + bytes.len() as u64) as f64;
        if self.0.get_size()? < end {
            return Err(format!("the file is shorter than the {end} bytes that were written").into());
        }
        Ok(())
    }
}

impl Drop for Handle {
    fn drop(&mut self) {
        self.0.close();
    }
}

/// Returns the content of a file, or `None` if it does not exist.
async fn read(directory: &str, name: &str) -> Result<Option<Vec<u8>>, Failure> {
    let Some(folder) = open(directory, false).await? else {
        return Ok(None);
    };
    let refused = |error: &JsValue| format!("the browser refused to read {directory}/{name}: {}", message(error));
    let handle = match JsFuture::from(folder.get_file_handle(name)).await {
        Ok(handle) => handle.unchecked_into::<FileSystemFileHandle>(),
        Err(error) if is_missing(&error) => return Ok(None),
        Err(error) => return Err(refused(&error)),
    };
    let file: File = JsFuture::from(handle.get_file()).await.map_err(|error| refused(&error))?.unchecked_into();
    let bytes = JsFuture::from(file.array_buffer()).await.map_err(|error| refused(&error))?;
    Ok(Some(Uint8Array::new(&bytes).to_vec()))
}

/// Returns the names in a directory; an empty list if it does not exist.
async fn names(directory: &str) -> Result<Vec<String>, Failure> {
    let Some(folder) = open(directory, false).await? else {
        return Ok(Vec::new());
    };
    let mut names = Vec::new();
    let keys = folder.keys();
    loop {
        let next = keys.next().map_err(|error| message(&error))?;
        let next = JsFuture::from(next).await.map_err(|error| message(&error))?;
        if get(&next, "done").is_truthy() {
            return Ok(names);
        }
        names.extend(get(&next, "value").as_string());
    }
}

async fn remove(directory: &str, name: &str) -> Result<(), Failure> {
    let Some(folder) = open(directory, false).await? else {
        return Ok(());
    };
    let whole = FileSystemRemoveOptions::new();
    whole.set_recursive(true);
    let removed = JsFuture::from(folder.remove_entry_with_options(name, &whole)).await;
    removed
        .map(|_| ())
        .map_err(|error| format!("the browser refused to remove {directory}/{name}: {}", message(&error)))
}

/// Opens a directory, and creates it if `create`. Returns `None` if it does not exist.
async fn open(directory: &str, create: bool) -> Result<Option<FileSystemDirectoryHandle>, Failure> {
    let refused = |error: JsValue| format!("the browser refused to open {directory}: {}", message(&error));
    let mut here = root().await.map_err(refused)?;
    let options = FileSystemGetDirectoryOptions::new();
    options.set_create(create);
    for part in directory.split('/') {
        here = match JsFuture::from(here.get_directory_handle_with_options(part, &options)).await {
            Ok(next) => next.unchecked_into(),
            Err(error) if !create && is_missing(&error) => return Ok(None),
            Err(error) => return Err(refused(error)),
        };
    }
    Ok(Some(here))
}

async fn root() -> Result<FileSystemDirectoryHandle, JsValue> {
    let storage = get(&get(&js_sys::global(), "navigator"), "storage");
    let get_directory = get(&storage, "getDirectory").dyn_into::<Function>()?;
    let root = JsFuture::from(Promise::from(get_directory.call0(&storage)?)).await?;
    Ok(root.unchecked_into())
}

/// The Web Lock of a cluster. The tab that has the cluster open holds it; dropping this value releases it.
struct Lock(Function);

impl Lock {
    /// Returns the lock if nobody holds it.
    async fn acquire(site: &str, cluster: &str) -> Option<Lock> {
        let locks = get(&get(&js_sys::global(), "navigator"), "locks");
        let request = get(&locks, "request").dyn_into::<Function>().ok()?;
        let options = Object::new();
        let _ = Reflect::set(&options, &"ifAvailable".into(), &JsValue::TRUE);
        let granted = Promise::new(&mut |granted, refused| {
            let callback = Closure::once_into_js(move |lock: JsValue| -> JsValue {
                if lock.is_null() {
                    let _ = granted.call0(&JsValue::NULL);
                    return JsValue::UNDEFINED;
                }
                // It is held until this promise settles.
                let held = Promise::new(&mut |release, _| {
                    let _ = granted.call1(&JsValue::NULL, &release);
                });
                held.into()
            });
            // A browser that blocks the site's data refuses locks, at once or later. Either way, this promise must settle.
            match request.call3(&locks, &format!("{site}-{cluster}").into(), &options, &callback) {
                Ok(requested) => {
                    let then = get(&requested, "then").dyn_into::<Function>();
                    drop(then.map(|then| then.call2(&requested, &JsValue::UNDEFINED, &refused)));
                }
                Err(error) => drop(refused.call1(&JsValue::NULL, &error)),
            }
        });
        let release = JsFuture::from(granted).await.ok()?;
        release.dyn_into::<Function>().ok().map(Lock)
    }
}

impl Drop for Lock {
    fn drop(&mut self) {
        let _ = self.0.call0(&JsValue::NULL);
    }
}

fn get(object: &JsValue, name: &str) -> JsValue {
    Reflect::get(object, &name.into()).unwrap_or(JsValue::UNDEFINED)
}

fn is_missing(error: &JsValue) -> bool {
    get(error, "name").as_string().as_deref() == Some("NotFoundError")
}

/// Returns the message of a thrown value.
fn message(error: &JsValue) -> String {
    let text = get(error, "message").as_string();
    text.or_else(|| error.as_string()).unwrap_or_else(|| format!("{error:?}"))
}
