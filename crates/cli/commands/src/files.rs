//! Writes files completely or not at all, and reads files up to a limit.

use std::ffi::OsString;
use std::fs::{File, OpenOptions};
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};

use tempfile::NamedTempFile;

/// A file that is being written. It appears at its path when [`Output::finish`] is called. Until then, an older file at that path remains. If this value is
/// dropped earlier, nothing is left of it.
#[derive(Debug)]
pub(crate) struct Output {
    /// The final path, with symbolic links resolved.
    path: PathBuf,
    target: Target,
}

#[derive(Debug)]
enum Target {
    /// A temporary file in the same folder, which replaces the file at the path.
    Temporary(NamedTempFile<File>),
    /// A pipe, a terminal or a device. It receives the bytes at once.
    Direct(File),
}

impl Output {
    /// Starts to write a file.
    ///
    /// # Errors
    /// The path cannot be written. The error names it.
    pub(crate) fn create(path: &Path) -> Result<Output, String> {
        create(path).map_err(|error| format!("{} cannot be written: {error}", path.display()))
    }

    /// Reports whether the written data can be read again. This is not so for a pipe, for example.
    pub(crate) fn is_readable(&self) -> bool {
        matches!(self.target, Target::Temporary(_))
    }

    /// Flushes the file and moves it to its path.
    ///
    /// # Errors
    /// The file cannot be written. An older file at its path then remains.
    pub(crate) fn finish(self) -> Result<(), String> {
        let Output { path, target } = self;
        let finished = match target {
            Target::Direct(mut file) => file.flush(),
            Target::Temporary(file) => {
                file.as_file().sync_all().and_then(|()| file.persist(&path).map(drop).map_err(|error| error.error))
            }
        };
        finished.map_err(|error| format!("{} was not written: {error}", path.display()))
    }
}

impl Write for Output {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        match &mut self.target {
            Target::Temporary(file) => file.as_file_mut().write(bytes),
            Target::Direct(file) => file.write(bytes),
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        match &mut self.target {
            Target::Temporary(file) => file.as_file_mut().flush(),
            Target::Direct(file) => file.flush(),
        }
    }
}

/// Writes a complete file. Returns whether the data can be read again.
///
/// # Errors
/// The path cannot be written. The error names it.
pub(crate) fn write(path: &Path, bytes: &[u8]) -> Result<bool, String> {
    let mut output = Output::create(path)?;
    let is_readable = output.is_readable();
    output.write_all(bytes).map_err(|error| format!("{} was not written: {error}", path.display()))?;
    output.finish()?;
    Ok(is_readable)
}

/// Reads a file of at most `bytes_max` bytes. If it is longer, returns one byte more than that. The limit also holds for devices and pipes, which report no
/// length.
///
/// # Errors
/// The file cannot be read.
pub(crate) fn read(path: &Path, bytes_max: usize) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    File::open(path)?.take(bytes_max as u64 + 1).read_to_end(&mut bytes)?;
    Ok(bytes)
}

/// Checks whether a file can be written, before long work that needs it. Changes nothing.
///
/// # Errors
/// The path cannot be written. The error names it.
pub(crate) fn check_writable(path: &Path) -> Result<(), String> {
    Output::create(path).map(drop)
}

/// Returns the path of a second file next to another: `x.ftq` and `original` give `x.original.ftq`.
pub(crate) fn sibling(path: &Path, word: &str) -> PathBuf {
    let mut name = OsString::from(path.file_stem().unwrap_or_default());
    name.push(".");
    name.push(word);
    if let Some(extension) = path.extension() {
        name.push(".");
        name.push(extension);
    }
    path.with_file_name(name)
}

fn create(path: &Path) -> io::Result<Output> {
    let existing = match path.metadata() {
        Ok(existing) => Some(existing),
        Err(error) if error.kind() == io::ErrorKind::NotFound => None,
        Err(error) => return Err(error),
    };
    let path = match &existing {
        Some(_) => path.canonicalize()?,
        None => path.to_owned(),
    };
    if let Some(existing) = &existing {
        // A file that cannot be written must not be replaced, either.
        let file = OpenOptions::new().write(true).open(&path)?;
        if !existing.is_file() {
            let target = Target::Direct(file);
            return Ok(Output { path, target });
        }
    }
    let folder = match path.parent() {
        Some(folder) if !folder.is_empty() => folder,
        _ => Path::new("."),
    };
    // `create_new` gives the file the usual permissions. Otherwise, `tempfile` would make it private. An error does not name the temporary file.
    let file = tempfile::Builder::new().prefix(".ftq-").make_in(folder, |path| File::create_new(path))?;
    if let Some(existing) = existing {
        file.as_file().set_permissions(existing.permissions())?;
    }
    let target = Target::Temporary(file);
    Ok(Output { path, target })
}
