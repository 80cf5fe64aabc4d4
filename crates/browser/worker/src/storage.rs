//! The node's log files: in the Origin Private File System. Where there is none, see [`crate::keeper`].
//!
//! A synchronous access handle is exclusive, and its `flush` makes the data durable. The browser releases the handle of
//! a terminated Worker a little after the Worker has ended, so opening is tried again for a while.
//!
//! A file that cannot be opened is an error, and never a reason to use memory instead: a node that forgets its vote or
//! its log breaks the guarantees of the cluster. Only the page decides that the tab keeps all logs of a cluster, before
//! any node has acknowledged anything.

use std::fmt;

use js_sys::{Function, Promise, Reflect};
use node::disk::{DiskError, RawFile, Refusal};
use raft_core::NodeId;
use wasm_bindgen::{JsCast, JsValue};
use wasm_bindgen_futures::JsFuture;
use web_sys::{
    DomException, FileSystemDirectoryHandle, FileSystemFileHandle, FileSystemGetDirectoryOptions,
    FileSystemGetFileOptions, FileSystemReadWriteOptions, FileSystemSyncAccessHandle,
};

use crate::scope;

/// The longest wait for the handle of a terminated Worker, in milliseconds. Usually it takes a few milliseconds, but
/// Chromium gives a busy Worker two seconds before it stops it by force.
pub const OPEN_WAIT_MS_MAX: u32 = 5_000;
/// The first pause between two tries to open, in milliseconds. Each further pause is twice as long, up to [`OPEN_PAUSE_MS_MAX`].
const OPEN_PAUSE_MS_MIN: u32 = 4;
/// The longest pause between two tries to open, in milliseconds.
const OPEN_PAUSE_MS_MAX: u32 = 128;

/// Chromium's answers to a write on a full disk: an error number, with or without its sign.
const NO_SPACE: [f64; 2] = [-8.0, 4_294_967_288.0];

/// The reason why a log file cannot be used, in words for a person.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StorageError {
    /// The browser gives this page no files, or not this file.
    NotGiven(String),
    /// The disk is full now, but there may be space later.
    NoRoom(String),
    /// Any other error.
    Failed(String),
}

impl fmt::Display for StorageError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (StorageError::NotGiven(why) | StorageError::NoRoom(why) | StorageError::Failed(why)) = self;
        f.write_str(why)
    }
}

impl From<DiskError> for StorageError {
    fn from(error: DiskError) -> StorageError {
        match error {
            DiskError::NoRoom { why } => StorageError::NoRoom(why),
            error => StorageError::Failed(error.to_string()),
        }
    }
}

/// A node's disk, with files in the browser or in memory.
pub type WorkerDisk = node::disk::Disk<Box<dyn RawFile>>;

/// Opens the disk of a node: two files in `directory`, which are created if they are missing.
///
/// # Errors
/// A file cannot be opened, for instance because another tab holds it.
pub async fn open(directory: &str, id: NodeId) -> Result<Opened, StorageError> {
    let [first, second] = file_names(id);
    let first = open_file(directory, &first).await?;
    let second = open_file(directory, &second).await?;
    Ok(Opened {
        disk: WorkerDisk::new([first.log, second.log])?,
        files_were_missing: first.was_missing && second.was_missing,
    })
}

/// An open disk.
pub struct Opened {
    /// The disk.
    pub disk: WorkerDisk,
    /// Whether both files were missing.
    pub files_were_missing: bool,
}

/// An open file.
pub struct OpenedFile {
    /// The file.
    pub log: Box<dyn RawFile>,
    /// Whether the file was missing.
    pub was_missing: bool,
}

/// Returns the names of a node's log files in the directory of its cluster.
pub fn file_names(id: NodeId) -> [String; 2] {
    [format!("node-{}.wal", id.0), format!("node-{}.other.wal", id.0)]
}

/// Opens the file `directory/name` as [`open`] does.
///
/// # Errors
/// As for [`open`].
pub async fn open_file(directory: &str, name: &str) -> Result<OpenedFile, StorageError> {
    let (file, was_missing) = file_handle(root().await?, directory, name).await?;
    if !Reflect::has(&file, &"createSyncAccessHandle".into()).unwrap_or(false) {
        let why = "this browser has no synchronous access to private files".into();
        return Err(StorageError::NotGiven(why));
    }
    let log = OpfsLog::new(access_handle(&file, &format!("{directory}/{name}")).await?);
    Ok(OpenedFile { log: Box::new(log), was_missing })
}

/// A log file in the Origin Private File System. Its handle is released when this is dropped.
#[derive(Debug)]
pub struct OpfsLog {
    handle: FileSystemSyncAccessHandle,
    at: FileSystemReadWriteOptions,
}

impl OpfsLog {
    /// Creates a log file from its handle.
    pub fn new(handle: FileSystemSyncAccessHandle) -> OpfsLog {
        OpfsLog { handle, at: FileSystemReadWriteOptions::new() }
    }
}

impl RawFile for OpfsLog {
    fn write_at(&mut self, at: u64, bytes: &[u8]) -> Result<f64, Refusal> {
        self.at.set_at_f64(at as f64);
        let written = self.handle.write_with_u8_array_and_options(bytes, &self.at).map_err(|error| refusal(&error))?;
        if NO_SPACE.contains(&written) {
            let written = written as i64;
            return Err(Refusal::NoRoom(format!("the browser answered {written} to a write")));
        }
        Ok(written)
    }

    fn read_at(&mut self, at: u64, into: &mut [u8]) -> Result<f64, Refusal> {
        self.at.set_at_f64(at as f64);
        self.handle.read_with_u8_array_and_options(into, &self.at).map_err(|error| refusal(&error))
    }

    fn size(&mut self) -> Result<f64, Refusal> {
        self.handle.get_size().map_err(|error| refusal(&error))
    }

    fn truncate(&mut self, bytes: u64) -> Result<(), Refusal> {
        self.handle.truncate_with_f64(bytes as f64).map_err(|error| refusal(&error))
    }

    fn flush(&mut self, _end: u64) -> Result<(), Refusal> {
        self.handle.flush().map_err(|error| refusal(&error))
    }
}

impl Drop for OpfsLog {
    fn drop(&mut self) {
        self.handle.close();
    }
}

async fn root() -> Result<FileSystemDirectoryHandle, StorageError> {
    let storage = Reflect::get(&scope::global().navigator(), &"storage".into()).unwrap_or(JsValue::UNDEFINED);
    let get = Reflect::get(&storage, &"getDirectory".into()).ok().and_then(|get| get.dyn_into::<Function>().ok());
    let Some(get) = get else {
        let why = "this browser has no private file system here".into();
        return Err(StorageError::NotGiven(why));
    };
    let opened = match get.call0(&storage) {
        Ok(promise) => JsFuture::from(Promise::from(promise)).await,
        Err(error) => Err(error),
    };
    opened.map(JsValue::unchecked_into).map_err(|error| refused("open its private file system", &error))
}

/// Opens a file and creates it if it is missing. Also returns whether it was.
async fn file_handle(
    root: FileSystemDirectoryHandle,
    directory: &str,
    name: &str,
) -> Result<(FileSystemFileHandle, bool), StorageError> {
    let create = FileSystemGetDirectoryOptions::new();
    create.set_create(true);
    let mut here = root;
    for part in directory.split('/') {
        let next = JsFuture::from(here.get_directory_handle_with_options(part, &create)).await;
        here = next.map_err(|error| refused(&format!("open the directory {directory}"), &error))?.unchecked_into();
    }
    if let Ok(file) = JsFuture::from(here.get_file_handle(name)).await {
        return Ok((file.unchecked_into(), false));
    }
    let create = FileSystemGetFileOptions::new();
    create.set_create(true);
    let file = JsFuture::from(here.get_file_handle_with_options(name, &create)).await;
    file.map(|file| (file.unchecked_into(), true))
        .map_err(|error| refused(&format!("open the file {directory}/{name}"), &error))
}

async fn access_handle(file: &FileSystemFileHandle, path: &str) -> Result<FileSystemSyncAccessHandle, StorageError> {
    let mut waited = 0;
    let mut pause = OPEN_PAUSE_MS_MIN;
    loop {
        match JsFuture::from(file.create_sync_access_handle()).await {
            Ok(handle) => return Ok(handle.unchecked_into()),
            Err(error) if !is_taken(&error) => return Err(refused(&format!("open {path} for writing"), &error)),
            Err(_) if waited >= OPEN_WAIT_MS_MAX => {
                return Err(StorageError::Failed(format!(
                    "another Worker or tab holds {path} and did not release it within {OPEN_WAIT_MS_MAX} ms"
                )));
            }
            Err(_) => {
                scope::sleep(pause).await;
                waited += pause;
                pause = (pause * 2).min(OPEN_PAUSE_MS_MAX);
            }
        }
    }
}

/// Reports whether another handle holds the file. Chromium and Firefox use one name for this error, WebKit the other.
fn is_taken(error: &JsValue) -> bool {
    ["NoModificationAllowedError", "InvalidStateError"].contains(&name(error).as_str())
}

fn name(error: &JsValue) -> String {
    let error = error.dyn_ref::<DomException>();
    error.map(DomException::name).unwrap_or_default()
}

fn out_of_space(error: &JsValue) -> bool {
    name(error) == "QuotaExceededError"
}

fn refusal(error: &JsValue) -> Refusal {
    let why = scope::describe(error);
    if out_of_space(error) { Refusal::NoRoom(why) } else { Refusal::Failed(why) }
}

fn refused(what: &str, error: &JsValue) -> StorageError {
    let why = format!("the browser refused to {what}: {}", scope::describe(error));
    if out_of_space(error) { StorageError::NoRoom(why) } else { StorageError::NotGiven(why) }
}
