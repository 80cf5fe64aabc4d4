//! The operations on files and folders that the data of nodes needs. Tests run them on a disk that fails at every step.

use std::fs::{self, File, TryLockError};
use std::io::{self, ErrorKind};
use std::path::Path;

use node::disk::{RawFile, Refusal};

/// A lock on a file, until this value is dropped or the process ends.
pub type Lock = Box<dyn Send>;

/// A file system. A new, changed or removed name is durable only after a flush of its folder. Errors are those of the system.
pub trait FileSystem {
    /// Returns the length of a file or folder, or `None` if it does not exist.
    fn length(&self, path: &Path) -> Option<u64>;
    /// Reads a whole file.
    fn read(&self, path: &Path) -> io::Result<Vec<u8>>;
    /// Opens a file, and creates it if it is missing.
    fn open(&self, path: &Path) -> io::Result<Box<dyn RawFile>>;
    /// Locks a file, and creates it if it is missing.
    fn lock(&self, path: &Path) -> Result<Lock, TryLockError>;
    /// Creates a folder that only its owner can read, and all missing folders above it.
    fn create_folder(&self, path: &Path) -> io::Result<()>;
    /// Gives a file or folder another path.
    fn rename(&self, from: &Path, to: &Path) -> io::Result<()>;
    /// Deletes a file, or a folder with everything in it.
    fn remove(&self, path: &Path) -> io::Result<()>;
    /// Flushes a file or folder.
    fn flush(&self, path: &Path) -> io::Result<()>;
    /// Returns the name under which SQLite knows this file system. `None`: its default one.
    fn sqlite_name(&self) -> Option<String>;
}

/// The file system of this machine.
pub(crate) struct System;

impl FileSystem for System {
    fn length(&self, path: &Path) -> Option<u64> {
        fs::metadata(path).ok().map(|file| file.len())
    }

    fn read(&self, path: &Path) -> io::Result<Vec<u8>> {
        fs::read(path)
    }

    fn open(&self, path: &Path) -> io::Result<Box<dyn RawFile>> {
        let mut options = File::options();
        options.read(true).write(true).create(true).truncate(false);
        Ok(Box::new(LogFile(options.open(path)?)))
    }

    fn lock(&self, path: &Path) -> Result<Lock, TryLockError> {
        // A copy of a node's folder can be on a medium that nobody may write to.
        let file = File::create(path).or_else(|error| File::open(path).map_err(|_| TryLockError::Error(error)))?;
        file.try_lock()?;
        Ok(Box::new(file))
    }

    fn create_folder(&self, path: &Path) -> io::Result<()> {
        os::create_private_folder(path)
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        fs::rename(from, to)
    }

    fn remove(&self, path: &Path) -> io::Result<()> {
        if path.is_dir() { fs::remove_dir_all(path) } else { fs::remove_file(path) }
    }

    fn flush(&self, path: &Path) -> io::Result<()> {
        File::open(path)?.sync_all()
    }

    fn sqlite_name(&self) -> Option<String> {
        None
    }
}

/// An open file of this machine.
struct LogFile(File);

impl RawFile for LogFile {
    fn write_at(&mut self, at: u64, bytes: &[u8]) -> Result<f64, Refusal> {
        os::write_at(&self.0, bytes, at).map(as_count).map_err(|error| refusal(&error))
    }

    fn read_at(&mut self, at: u64, into: &mut [u8]) -> Result<f64, Refusal> {
        os::read_at(&self.0, into, at).map(as_count).map_err(|error| refusal(&error))
    }

    fn size(&mut self) -> Result<f64, Refusal> {
        let metadata = self.0.metadata().map_err(|error| refusal(&error))?;
        Ok(metadata.len() as f64)
    }

    fn truncate(&mut self, bytes: u64) -> Result<(), Refusal> {
        self.0.set_len(bytes).map_err(|error| refusal(&error))
    }

    fn flush(&mut self, _end: u64) -> Result<(), Refusal> {
        // This also flushes the length of the file, without which the data could not be read.
        self.0.sync_data().map_err(|error| refusal(&error))
    }
}

fn as_count(bytes: usize) -> f64 {
    bytes as f64
}

fn refusal(error: &io::Error) -> Refusal {
    match error.kind() {
        ErrorKind::StorageFull | ErrorKind::QuotaExceeded => Refusal::NoRoom(error.to_string()),
        _ => Refusal::Failed(error.to_string()),
    }
}
