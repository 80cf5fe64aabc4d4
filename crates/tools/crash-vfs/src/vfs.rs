//! A file system for SQLite on a [`CrashDisk`]. Connections in several threads can use a database in WAL mode.

use std::ffi::{CStr, CString, c_char, c_int, c_void};
use std::mem::size_of;
use std::ptr::null_mut;
use std::slice;
use std::sync::atomic::{Ordering, fence};
use std::time::Duration;

use rusqlite::ffi;

use crate::shared::{Hold, Share, unless_busy};
use crate::{CrashDisk, Operation, Step, tree};

/// The lock in the shared memory that a checkpoint holds (`WAL_CKPT_LOCK` in `sqlite3.c`).
const CHECKPOINT_LOCK: c_int = 1;

/// An open file, as SQLite stores it. SQLite's own part must come first.
#[repr(C)]
struct File {
    base: ffi::sqlite3_file,
    /// The disk and the file name. `open` allocates them, and `close` frees them.
    of: *mut (CrashDisk, String),
    /// The locks and the shared memory of the connection, allocated and freed in the same way.
    share: *mut Share,
    /// Whether the next flush includes the folder. SQLite's own file system does this once for a journal (`UNIXFILE_DIRSYNC` in `sqlite3.c`).
    flushes_folder: bool,
}

/// Registers a disk with SQLite under this name, until the process ends.
pub fn register(name: &str, disk: &CrashDisk) {
    let methods = ffi::sqlite3_io_methods {
        iVersion: 2,
        xClose: Some(close),
        xRead: Some(read),
        xWrite: Some(write),
        xTruncate: Some(truncate),
        xSync: Some(sync),
        xFileSize: Some(file_size),
        xLock: Some(lock),
        xUnlock: Some(lock),
        xCheckReservedLock: Some(is_reserved),
        xFileControl: Some(control),
        xSectorSize: Some(sector_size),
        xDeviceCharacteristics: Some(characteristics),
        xShmMap: Some(map_memory),
        xShmLock: Some(lock_memory),
        xShmBarrier: Some(barrier),
        xShmUnmap: Some(unmap_memory),
        xFetch: None,
        xUnfetch: None,
    };
    let about = Box::leak(Box::new((disk.clone(), methods)));
    let name = CString::new(name).expect("the name has no zero byte").into_raw();
    let vfs = ffi::sqlite3_vfs {
        iVersion: 1,
        szOsFile: size_of::<File>() as c_int,
        mxPathname: 512,
        pNext: null_mut(),
        zName: name,
        pAppData: std::ptr::from_mut(about).cast(),
        xOpen: Some(open),
        xDelete: Some(delete),
        xAccess: Some(access),
        xFullPathname: Some(full_path),
        xDlOpen: None,
        xDlError: None,
        xDlSym: None,
        xDlClose: None,
        xRandomness: Some(randomness),
        xSleep: Some(sleep),
        xCurrentTime: Some(current_time),
        xGetLastError: None,
        xCurrentTimeInt64: None,
        xSetSystemCall: None,
        xGetSystemCall: None,
        xNextSystemCall: None,
    };
    // SAFETY: the structure and everything that it points to live as long as the process.
    let registered = unsafe { ffi::sqlite3_vfs_register(Box::leak(Box::new(vfs)), 0) };
    assert_eq!(registered, ffi::SQLITE_OK);
}

/// Returns the disk of a file system, and the methods of its files.
///
/// # Safety
/// `vfs` was created by [`register`].
unsafe fn about<'a>(vfs: *mut ffi::sqlite3_vfs) -> &'a (CrashDisk, ffi::sqlite3_io_methods) {
    // SAFETY: `register` stored it there, and it is never freed.
    unsafe { &*(*vfs).pAppData.cast() }
}

/// Returns the disk and the name of an open file.
///
/// # Safety
/// `file` was opened by [`open`] and is not closed.
unsafe fn of<'a>(file: *mut ffi::sqlite3_file) -> &'a (CrashDisk, String) {
    // SAFETY: `open` stored it there.
    unsafe { &*(*file.cast::<File>()).of }
}

/// Returns the locks and the shared memory of an open file.
///
/// # Safety
/// As [`of`]. SQLite uses a file from one thread at a time.
unsafe fn share<'a>(file: *mut ffi::sqlite3_file) -> &'a mut Share {
    // SAFETY: `open` stored it there.
    unsafe { &mut *(*file.cast::<File>()).share }
}

/// # Safety
/// `name` is null or ends with a zero byte.
unsafe fn text(name: *const c_char) -> String {
    if name.is_null() {
        return "temporary".to_owned();
    }
    // SAFETY: the caller guarantees that it ends with a zero byte.
    unsafe { CStr::from_ptr(name) }.to_string_lossy().into_owned()
}

unsafe extern "C" fn open(
    vfs: *mut ffi::sqlite3_vfs,
    name: ffi::sqlite3_filename,
    file: *mut ffi::sqlite3_file,
    flags: c_int,
    out_flags: *mut c_int,
) -> c_int {
    // SAFETY: SQLite provides memory for a `File`, and a name that ends with a zero byte.
    unsafe {
        let (disk, methods) = about(vfs);
        let name = text(name);
        if !disk.create(&name) {
            (*file).pMethods = std::ptr::null();
            return ffi::SQLITE_FULL;
        }
        file.cast::<File>().write(File {
            base: ffi::sqlite3_file { pMethods: methods },
            share: Box::into_raw(Box::new(Share::new(disk.shared(&name)))),
            of: Box::into_raw(Box::new((disk.clone(), name))),
            flushes_folder: flags & (ffi::SQLITE_OPEN_MAIN_JOURNAL | ffi::SQLITE_OPEN_WAL) != 0,
        });
        if !out_flags.is_null() {
            *out_flags = flags;
        }
    }
    ffi::SQLITE_OK
}

unsafe extern "C" fn close(file: *mut ffi::sqlite3_file) -> c_int {
    // SAFETY: `open` allocated both, and SQLite closes a file once.
    unsafe {
        share(file).lock_file(Hold::None);
        drop(Box::from_raw((*file.cast::<File>()).share));
        drop(Box::from_raw((*file.cast::<File>()).of));
    }
    ffi::SQLITE_OK
}

unsafe extern "C" fn read(file: *mut ffi::sqlite3_file, into: *mut c_void, count: c_int, at: i64) -> c_int {
    // SAFETY: SQLite provides memory for `count` bytes.
    let (into, (disk, name)) = unsafe { (slice::from_raw_parts_mut(into.cast::<u8>(), count as usize), of(file)) };
    let read = disk.read(name, at as usize, into);
    into[read..].fill(0);
    if read == into.len() { ffi::SQLITE_OK } else { ffi::SQLITE_IOERR_SHORT_READ }
}

unsafe extern "C" fn write(file: *mut ffi::sqlite3_file, bytes: *const c_void, count: c_int, at: i64) -> c_int {
    // SAFETY: SQLite passes `count` bytes.
    let (bytes, (disk, name)) = unsafe { (slice::from_raw_parts(bytes.cast::<u8>(), count as usize), of(file)) };
    if disk.fails(Operation::Write, name) {
        os::set_disk_error();
        ffi::SQLITE_IOERR_WRITE
    } else if disk.write(name, at as usize, bytes) {
        ffi::SQLITE_OK
    } else if disk.is_over_quota() {
        // As SQLite's own file system does it: `unixWrite` returns SQLITE_FULL only for ENOSPC.
        os::set_quota_error();
        ffi::SQLITE_IOERR_WRITE
    } else {
        ffi::SQLITE_FULL
    }
}

unsafe extern "C" fn truncate(file: *mut ffi::sqlite3_file, length: i64) -> c_int {
    // SAFETY: the file is open.
    let (disk, name) = unsafe { of(file) };
    disk.truncate(name, length as usize);
    ffi::SQLITE_OK
}

unsafe extern "C" fn sync(file: *mut ffi::sqlite3_file, _: c_int) -> c_int {
    // SAFETY: the file is open.
    let (disk, name) = unsafe { of(file) };
    if disk.fails(Operation::Flush, name) {
        disk.record(Step::FailedFlush { file: name.clone() });
        return ffi::SQLITE_IOERR_FSYNC;
    }
    disk.flush(name);
    // SAFETY: the file is open, and SQLite uses it from one thread at a time.
    if std::mem::take(unsafe { &mut (*file.cast::<File>()).flushes_folder }) {
        disk.flush(tree::split(name).0);
    }
    ffi::SQLITE_OK
}

unsafe extern "C" fn file_size(file: *mut ffi::sqlite3_file, out: *mut i64) -> c_int {
    // SAFETY: the file is open, and SQLite provides memory for `out`.
    unsafe {
        let (disk, name) = of(file);
        *out = disk.length(name).unwrap_or_default() as i64;
    }
    ffi::SQLITE_OK
}

unsafe extern "C" fn lock(file: *mut ffi::sqlite3_file, level: c_int) -> c_int {
    // The levels in between matter only for several writers with a rollback journal.
    let hold = match level {
        ffi::SQLITE_LOCK_NONE => Hold::None,
        ffi::SQLITE_LOCK_EXCLUSIVE => Hold::Exclusive,
        _ => Hold::Shared,
    };
    // SAFETY: the file is open.
    unless_busy(unsafe { share(file) }.lock_file(hold))
}

unsafe extern "C" fn map_memory(
    file: *mut ffi::sqlite3_file,
    region: c_int,
    bytes: c_int,
    creates: c_int,
    out: *mut *mut c_void,
) -> c_int {
    // SAFETY: the file is open, and SQLite provides memory for `out`.
    unsafe { *out = share(file).map(region as usize, bytes as usize, creates != 0) };
    ffi::SQLITE_OK
}

unsafe extern "C" fn lock_memory(file: *mut ffi::sqlite3_file, first: c_int, count: c_int, flags: c_int) -> c_int {
    let hold = match (flags & ffi::SQLITE_SHM_LOCK, flags & ffi::SQLITE_SHM_EXCLUSIVE) {
        (0, _) => Hold::None,
        (_, 0) => Hold::Shared,
        _ => Hold::Exclusive,
    };
    // SAFETY: the file is open.
    let (share, (disk, _)) = unsafe { (share(file), of(file)) };
    let is_locked = share.lock_memory(first as usize..(first + count) as usize, hold);
    if (first, count, hold) == (CHECKPOINT_LOCK, 1, Hold::None) {
        disk.state().checkpoints += 1;
    }
    unless_busy(is_locked)
}

unsafe extern "C" fn barrier(_: *mut ffi::sqlite3_file) {
    fence(Ordering::SeqCst);
}

/// The memory is freed when the last connection closes the file.
unsafe extern "C" fn unmap_memory(_: *mut ffi::sqlite3_file, _: c_int) -> c_int {
    ffi::SQLITE_OK
}

unsafe extern "C" fn is_reserved(_: *mut ffi::sqlite3_file, out: *mut c_int) -> c_int {
    // SAFETY: SQLite provides memory for `out`.
    unsafe { *out = 0 };
    ffi::SQLITE_OK
}

unsafe extern "C" fn control(_: *mut ffi::sqlite3_file, _: c_int, _: *mut c_void) -> c_int {
    ffi::SQLITE_NOTFOUND
}

unsafe extern "C" fn sector_size(_: *mut ffi::sqlite3_file) -> c_int {
    crate::BLOCK_BYTES as c_int
}

unsafe extern "C" fn characteristics(_: *mut ffi::sqlite3_file) -> c_int {
    // As SQLite's own file system reports it (https://sqlite.org/psow.html). Without it, SQLite pads each commit to a whole block.
    ffi::SQLITE_IOCAP_POWERSAFE_OVERWRITE
}

unsafe extern "C" fn delete(vfs: *mut ffi::sqlite3_vfs, name: *const c_char, flushes_folder: c_int) -> c_int {
    // SAFETY: SQLite passes a name that ends with a zero byte.
    let ((disk, _), name) = unsafe { (about(vfs), text(name)) };
    disk.delete(&name);
    if flushes_folder != 0 {
        disk.flush(tree::split(&name).0);
    }
    ffi::SQLITE_OK
}

unsafe extern "C" fn access(vfs: *mut ffi::sqlite3_vfs, name: *const c_char, _: c_int, out: *mut c_int) -> c_int {
    // SAFETY: SQLite passes a name that ends with a zero byte, and provides memory for `out`.
    unsafe {
        let (disk, _) = about(vfs);
        *out = disk.length(&text(name)).is_some().into();
    }
    ffi::SQLITE_OK
}

unsafe extern "C" fn full_path(_: *mut ffi::sqlite3_vfs, name: *const c_char, room: c_int, out: *mut c_char) -> c_int {
    // SAFETY: SQLite passes a name that ends with a zero byte, and provides `room` bytes.
    unsafe {
        let name = CStr::from_ptr(name).to_bytes_with_nul();
        if name.len() > room as usize {
            return ffi::SQLITE_CANTOPEN;
        }
        out.copy_from(name.as_ptr().cast(), name.len());
    }
    ffi::SQLITE_OK
}

unsafe extern "C" fn randomness(_: *mut ffi::sqlite3_vfs, count: c_int, out: *mut c_char) -> c_int {
    // SAFETY: SQLite provides memory for `count` bytes. The bytes are always the same, so that tests can be repeated.
    unsafe { out.write_bytes(7, count as usize) };
    count
}

unsafe extern "C" fn sleep(_: *mut ffi::sqlite3_vfs, us: c_int) -> c_int {
    std::thread::sleep(Duration::from_micros(us as u64));
    us
}

unsafe extern "C" fn current_time(_: *mut ffi::sqlite3_vfs, out: *mut f64) -> c_int {
    // SAFETY: SQLite provides memory for `out`. The value is a day of the Julian calendar.
    unsafe { *out = 2_460_000.5 };
    ffi::SQLITE_OK
}
