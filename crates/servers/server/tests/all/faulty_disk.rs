//! A file system on a disk that can crash or become full at any step.

use std::fs::TryLockError;
use std::io::{self, ErrorKind};
use std::path::Path;

use crash_vfs::CrashDisk;
use node::disk::{RawFile, Refusal};
use server::file_system::{FileSystem, Lock};

/// A disk, and the name under which SQLite knows it.
pub(crate) struct FaultyDisk(pub(crate) CrashDisk, pub(crate) String);

impl FaultyDisk {
    /// Returns an empty disk. The name must be unique among all tests.
    pub(crate) fn new(name: String) -> FaultyDisk {
        let disk = CrashDisk::default();
        crash_vfs::register(&name, &disk);
        FaultyDisk(disk, name)
    }
}

fn text(path: &Path) -> &str {
    path.to_str().unwrap()
}

fn unless_full(is_done: bool) -> io::Result<()> {
    is_done.ok_or(ErrorKind::StorageFull.into())
}

impl FileSystem for FaultyDisk {
    fn length(&self, path: &Path) -> Option<u64> {
        self.0.length(text(path)).map(|bytes| bytes as u64)
    }

    fn read(&self, path: &Path) -> io::Result<Vec<u8>> {
        let mut bytes = vec![0; self.0.length(text(path)).ok_or(ErrorKind::NotFound)?];
        self.0.read(text(path), 0, &mut bytes);
        Ok(bytes)
    }

    fn open(&self, path: &Path) -> io::Result<Box<dyn RawFile>> {
        unless_full(self.0.create(text(path)))?;
        Ok(Box::new(OpenFile(self.0.clone(), text(path).to_owned())))
    }

    fn lock(&self, path: &Path) -> Result<Lock, TryLockError> {
        self.open(path).map_err(TryLockError::Error)?;
        Ok(Box::new(()))
    }

    fn create_folder(&self, path: &Path) -> io::Result<()> {
        path.parent().map_or(Ok(()), |parent| self.create_folder(parent))?;
        unless_full(self.0.create(text(path)))
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        unless_full(self.0.rename(text(from), text(to)))
    }

    fn remove(&self, path: &Path) -> io::Result<()> {
        self.0.delete(text(path));
        Ok(())
    }

    fn flush(&self, path: &Path) -> io::Result<()> {
        self.0.flush(text(path));
        Ok(())
    }

    fn sqlite_name(&self) -> Option<String> {
        Some(self.1.clone())
    }
}

/// A disk, and the path of a file on it.
struct OpenFile(CrashDisk, String);

impl RawFile for OpenFile {
    fn write_at(&mut self, at: u64, bytes: &[u8]) -> Result<f64, Refusal> {
        if self.0.write(&self.1, at as usize, bytes) {
            Ok(bytes.len() as f64)
        } else {
            Err(Refusal::NoRoom("it is full".to_owned()))
        }
    }

    fn read_at(&mut self, at: u64, into: &mut [u8]) -> Result<f64, Refusal> {
        Ok(self.0.read(&self.1, at as usize, into) as f64)
    }

    fn size(&mut self) -> Result<f64, Refusal> {
        Ok(self.0.length(&self.1).unwrap_or_default() as f64)
    }

    fn truncate(&mut self, bytes: u64) -> Result<(), Refusal> {
        self.0.truncate(&self.1, bytes as usize);
        Ok(())
    }

    fn flush(&mut self, _end: u64) -> Result<(), Refusal> {
        self.0.flush(&self.1);
        Ok(())
    }
}
