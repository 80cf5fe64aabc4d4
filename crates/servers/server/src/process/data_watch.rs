//! Notices that the data of a running node was deleted or replaced.
//!
//! The node has its files open, so its writes still succeed. But its next start would not find them, and so it must not acknowledge them.

use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use node::guards::FOLDER_CHECK_INTERVAL;

use crate::config::StorageKind;
use crate::files::{Files, LOG_FILES};
use crate::flush_counter::FlushCounter;
use crate::log_files::{FLUSHED_FILE, Flushed};
use crate::sqlite;

const INTERVAL: Duration = Duration::from_micros(FOLDER_CHECK_INTERVAL.0);

/// Compares the paths of a node's data with the files that it has open. Call [`DataWatch::check`] before each turn.
pub(super) struct DataWatch {
    folder: PathBuf,
    storage: StorageKind,
    files: Vec<WatchedFile>,
    /// The number in the file that counts the flushes, at the last check.
    flushes: Option<u64>,
    due: Instant,
}

struct WatchedFile {
    path: PathBuf,
    id: Option<(u64, u64)>,
    /// The length at the last check, if the node never shortens the file.
    bytes_min: Option<u64>,
}

impl DataWatch {
    /// Starts to watch the files of a storage that has been read.
    pub(super) fn start(folder: PathBuf, storage: StorageKind) -> DataWatch {
        let database = Files::REAL.database_in(&folder);
        let paths = match storage {
            StorageKind::Sqlite => vec![database.path.clone(), database.log(), folder.join(sqlite::PROMISED_FILE)],
            StorageKind::Log => {
                Vec::from_iter(LOG_FILES.into_iter().chain([FLUSHED_FILE]).map(|name| folder.join(name)))
            }
            StorageKind::Memory => Vec::new(),
        };
        // Opening and closing the database would release the locks of SQLite, so only its metadata is read.
        let files = paths.into_iter().filter_map(|path| {
            let found = fs::metadata(&path).ok()?;
            Some(WatchedFile { id: os::file_id(&found), bytes_min: (path == database.path).then_some(0), path })
        });
        DataWatch { files: files.collect(), folder, storage, flushes: None, due: Instant::now() }
    }

    /// Returns when the next check is due.
    pub(super) fn due(&self) -> Instant {
        self.due
    }

    /// Looks at the files, if that is due.
    ///
    /// # Errors
    /// They are not those that the node has written. The error says what has happened to them.
    pub(super) fn check(&mut self, now: Instant) -> Result<(), String> {
        if now < self.due {
            return Ok(());
        }
        self.due = now + INTERVAL;
        self.check_at_once()
    }

    /// Looks at the files like [`DataWatch::check`], even if that is not due.
    pub(super) fn check_at_once(&mut self) -> Result<(), String> {
        let checked = self.files.iter_mut().try_for_each(WatchedFile::check);
        checked.and_then(|()| self.check_flushes())
    }

    /// Notices a copy that was written into the open files.
    fn check_flushes(&mut self) -> Result<(), String> {
        let counter = match self.storage {
            StorageKind::Sqlite => self.folder.join(sqlite::PROMISED_FILE),
            StorageKind::Log => self.folder.join(FLUSHED_FILE),
            StorageKind::Memory => return Ok(()),
        };
        // The next write tells whether the disk has failed.
        let Ok(contents) = fs::read(&counter) else {
            return Ok(());
        };
        let flushes = FlushCounter::last_in(contents);
        if flushes < std::mem::replace(&mut self.flushes, flushes) {
            return Err(overwritten(&counter));
        }
        let flushed_bytes = flushes.filter(|_| self.storage == StorageKind::Log).map(Flushed::bytes_of);
        let lengths = LOG_FILES.map(|name| fs::metadata(self.folder.join(name)).map_or(u64::MAX, |file| file.len()));
        if flushed_bytes.is_some_and(|flushed| lengths.iter().all(|length| *length < flushed)) {
            return Err(format!("the log in {} was overwritten", self.folder.display()));
        }
        Ok(())
    }
}

impl WatchedFile {
    fn check(&mut self) -> Result<(), String> {
        let found = match fs::metadata(&self.path) {
            Ok(found) => found,
            Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => {
                return Err(format!("{} was deleted or moved", self.path.display()));
            }
            Err(_) => return Ok(()),
        };
        if os::file_id(&found) != self.id {
            return Err(format!("{} was replaced", self.path.display()));
        }
        match &mut self.bytes_min {
            Some(bytes_min) if found.len() < *bytes_min => return Err(overwritten(&self.path)),
            Some(bytes_min) => *bytes_min = found.len(),
            None => {}
        }
        Ok(())
    }
}

fn overwritten(path: &Path) -> String {
    format!("{} was overwritten", path.display())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the watch of a folder with log files, after one check.
    fn watched(folder: &Path) -> DataWatch {
        for name in LOG_FILES.into_iter().chain([FLUSHED_FILE]) {
            fs::write(folder.join(name), "").unwrap();
        }
        let mut watch = DataWatch::start(folder.to_owned(), StorageKind::Log);
        watch.check(watch.due()).unwrap();
        watch
    }

    #[test]
    fn a_deleted_file_is_noticed_within_two_seconds() {
        let folder = tempfile::tempdir().unwrap();
        let mut watch = watched(folder.path());
        fs::remove_file(folder.path().join(LOG_FILES[1])).unwrap();
        let why = watch.check(Instant::now() + Duration::from_secs(2)).unwrap_err();
        assert!(why.contains("second.wal was deleted"), "{why}");
    }

    #[test]
    fn links_copies_and_new_times_are_no_slips() {
        let folder = tempfile::tempdir().unwrap();
        let (mut watch, log) = (watched(folder.path()), folder.path().join(LOG_FILES[0]));
        fs::hard_link(&log, folder.path().join("link")).unwrap();
        fs::copy(&log, folder.path().join("copy")).unwrap();
        let file = fs::File::options().write(true).open(&log).unwrap();
        file.set_modified(std::time::UNIX_EPOCH).unwrap();
        assert_eq!(watch.check(watch.due()), Ok(()));
    }
}
