//! The calls of Windows. `unix.rs` and `linux.rs` document each of them in full.

pub mod signal_flags;

use std::fs::{self, File, Metadata, OpenOptions, TryLockError};
use std::io::{self, ErrorKind, Seek as _, SeekFrom, Write as _};
use std::net::{TcpListener, TcpStream};
use std::os::windows::fs::{FileExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use std::{env, panic, thread};

use crate::NEEDS_UNIX;
use crate::reports::{Machine, Process, ProcessorTicks, Usage};
pub use crate::windows_shell::quote;

/// Windows sends no signal when a console closes: it ends the processes.
pub const HANGUP: Option<i32> = None;

/// The stack of the main thread on Linux and macOS. Windows gives that thread only 1 MB.
const STACK_BYTES: usize = 8 << 20;
/// The interval at which a sleeping thread checks for a wake-up.
const POLL_INTERVAL: Duration = Duration::from_millis(20);
const ERROR_SHARING_VIOLATION: i32 = 32;
const ERROR_IO_DEVICE: u32 = 1117;
const ERROR_DISK_QUOTA_EXCEEDED: u32 = 1295;
const FILE_FLAG_DELETE_ON_CLOSE: u32 = 0x0400_0000;

/// Returns the error of a call that Windows does not have.
fn needs_unix<T>() -> io::Result<T> {
    Err(io::Error::new(ErrorKind::Unsupported, format!("this {NEEDS_UNIX}")))
}

/// Runs the main function of a program in a thread with a large stack.
///
/// # Panics
/// The system starts no thread.
pub fn run_main<T: Send>(main: impl FnOnce() -> T + Send) -> T {
    thread::scope(|scope| {
        let thread = thread::Builder::new().name("main".to_owned()).stack_size(STACK_BYTES);
        let thread = thread.spawn_scoped(scope, main).expect("a new process can start a thread");
        thread.join().unwrap_or_else(|why| panic::resume_unwind(why))
    })
}

/// Returns false: Windows has no root.
pub fn is_root() -> bool {
    false
}

/// Reports whether this machine has a desktop, which is usual for Windows.
pub fn has_desktop() -> bool {
    true
}

/// Returns false: no signal tells that a console closes, so nothing depends on it.
pub fn has_terminal() -> bool {
    false
}

/// Lets the console interpret escape codes. Reports whether it does.
pub fn enable_escape_codes() -> bool {
    // The terminal of Git Bash is no console. It sets this variable.
    anstyle_query::windows::enable_ansi_colors() == Some(true) || env::var_os("TERM").is_some()
}

/// Returns the folder in which programs store the user's history.
pub fn state_folder() -> Option<PathBuf> {
    env::var_os("LOCALAPPDATA").map(PathBuf::from)
}

/// Returns the name of this machine.
///
/// # Errors
/// The system does not report it.
pub fn host_name() -> io::Result<String> {
    env::var("COMPUTERNAME").map_err(io::Error::other)
}

/// Describes this machine, as far as the environment does.
pub fn machine() -> Machine {
    Machine { processor: env::var("PROCESSOR_IDENTIFIER").ok(), ..Machine::default() }
}

/// Returns `None`: only Linux reports the time that other virtual machines use.
pub fn processor_ticks() -> Option<ProcessorTicks> {
    None
}

/// Returns `None`: processes are measured only on Unix.
pub fn resident_bytes(_process: u32) -> Option<u64> {
    None
}

/// Returns no figure: processes are measured only on Unix.
pub fn usage(_process: u32) -> Usage {
    Usage::default()
}

#[allow(unsafe_code)]
#[link(name = "kernel32")]
unsafe extern "system" {
    // SAFETY: this is the declaration of `errhandlingapi.h`, and the call accepts every number.
    safe fn SetLastError(code: u32);
}

/// Makes a used-up quota the last error of this thread.
pub fn set_quota_error() {
    SetLastError(ERROR_DISK_QUOTA_EXCEEDED);
}

/// Makes a failed disk the last error of this thread.
pub fn set_disk_error() {
    SetLastError(ERROR_IO_DEVICE);
}

/// Returns options for a file that inherits the permissions of its folder. In the user's profile, no other user can read it.
pub fn private_file() -> OpenOptions {
    OpenOptions::new()
}

/// Creates a folder that inherits the permissions of its parent, and all missing folders above it.
///
/// # Errors
/// The system refuses.
pub fn create_private_folder(path: &Path) -> io::Result<()> {
    fs::create_dir_all(path)
}

/// Locks a folder until the returned file is dropped or the process ends. Windows cannot lock the folder itself, so this opens a file in it, which
/// the system deletes afterwards.
///
/// # Errors
/// Another process has the lock, or the system refuses.
pub fn lock_folder(folder: &Path) -> Result<File, TryLockError> {
    let mut options = OpenOptions::new();
    options.write(true).create(true).truncate(false);
    options.share_mode(0).custom_flags(FILE_FLAG_DELETE_ON_CLOSE);
    let lock = options.open(folder.join(".tmp-lock"));
    lock.map_err(|error| match error.raw_os_error() {
        Some(ERROR_SHARING_VIOLATION) => TryLockError::WouldBlock,
        _ => TryLockError::Error(error),
    })
}

/// Returns `None`: only Linux reports who holds a lock.
pub fn lock_holder(_folder: &Path) -> Option<u32> {
    None
}

/// Reads bytes at a position of a file. Returns their number.
///
/// # Errors
/// The system refuses.
pub fn read_at(file: &File, into: &mut [u8], at: u64) -> io::Result<usize> {
    file.seek_read(into, at)
}

/// Writes bytes at a position of a file. Returns how many of them it has written.
///
/// # Errors
/// The system refuses.
pub fn write_at(file: &File, bytes: &[u8], at: u64) -> io::Result<usize> {
    file.seek_write(bytes, at)
}

/// Writes all bytes at a position of a file.
///
/// # Errors
/// The system refuses.
pub fn write_all_at(mut file: &File, bytes: &[u8], at: u64) -> io::Result<()> {
    file.seek(SeekFrom::Start(at))?;
    file.write_all(bytes)
}

/// Returns `None`: only on Unix does the metadata identify a file.
pub fn file_id(_file: &Metadata) -> Option<(u64, u64)> {
    None
}

/// Returns `None`: users and groups of Windows have no such numbers.
pub fn owner(_file: &Metadata) -> Option<(u32, u32)> {
    None
}

/// Does nothing: only an administrator may flush a whole disk.
pub fn flush_all_files() {}

/// A connection between two processes of this machine. No call returns one on Windows.
pub type LocalStream = TcpStream;
/// A socket in the file system. No call returns one on Windows.
pub type LocalListener = TcpListener;

/// Fails, because this needs Unix.
pub fn socket_pair() -> io::Result<(LocalStream, LocalStream)> {
    needs_unix()
}

/// Fails, because this needs Unix.
pub fn socket_as_stdio(_socket: LocalStream) -> io::Result<Stdio> {
    needs_unix()
}

/// Fails, because this needs Unix.
pub fn stdout_as_socket() -> io::Result<LocalStream> {
    needs_unix()
}

/// Fails, because this needs Unix.
pub fn listen_local(_path: &Path) -> io::Result<LocalListener> {
    needs_unix()
}

/// Fails, because this needs Unix.
pub fn connect_local(_path: &Path) -> io::Result<LocalStream> {
    needs_unix()
}

/// Fails, because this needs Unix.
pub fn connect_local_nonblocking(_path: &Path) -> io::Result<TcpStream> {
    needs_unix()
}

/// Returns false: the C library of a new process ignores no signal.
pub fn is_ignored(_signal: i32) -> bool {
    false
}

/// Lets a thread sleep until a signal arrives or another thread wakes it.
#[derive(Debug)]
pub struct Wakeup(Arc<AtomicBool>);

impl Wakeup {
    /// Returns a wake-up that no signal causes yet. Never fails on Windows.
    pub fn new() -> io::Result<Wakeup> {
        Ok(Wakeup(Arc::default()))
    }

    /// Lets this signal wake the thread.
    ///
    /// # Errors
    /// The system refuses.
    pub fn wake_on(&self, signal: i32) -> io::Result<()> {
        signal_flags::register(signal, self.0.clone())
    }

    /// Wakes the thread.
    pub fn wake(&self) {
        self.0.store(true, Ordering::SeqCst);
    }

    /// Sleeps until a wake-up. Never fails on Windows.
    pub fn wait(&self) -> io::Result<()> {
        while !self.0.swap(false, Ordering::SeqCst) {
            thread::sleep(POLL_INTERVAL);
        }
        Ok(())
    }
}

/// Returns no process: they are listed only on Unix.
pub fn descendants() -> Vec<Process> {
    Vec::new()
}

/// Does nothing, because [`descendants`] lists none.
pub fn end_descendants() {}

/// Kills a child. The caller still has to wait for it.
pub fn end_child(child: &mut Child) {
    // The only error is that it has ended.
    let _ = child.kill();
}

/// Returns at once, because this process handles no signals for its descendants.
pub fn wait_if_ending() {}

/// Does nothing: Ctrl-C reaches all processes of a console.
pub fn end_descendants_on_signal() -> io::Result<()> {
    Ok(())
}

/// A child in a process group of its own. Windows cannot suspend such a group, so no value of this type exists.
#[derive(Debug)]
pub struct ProcessGroup {
    /// The first process of the group.
    pub leader: Child,
    never: !,
}

impl ProcessGroup {
    /// Fails, because this needs Unix.
    pub fn start(_command: &mut Command, _variable: &str) -> io::Result<ProcessGroup> {
        needs_unix()
    }

    /// Cannot be called, because no group exists.
    pub fn set_paused(&self, _is_paused: bool) {
        match self.never {}
    }
}
