//! Passes a backup through standard output and input, as a tar archive. The container image has no other way for files.

use std::io::{self, IsTerminal, Write as _, stdin, stdout};
use std::path::Path;

use server::config::ClusterConfig;
use server::files::Files;
use tempfile::TempDir;

/// Reports whether the value of a flag stands for standard input or output.
pub(super) fn is_stream(path: &Path) -> bool {
    path == Path::new("-")
}

/// Returns a new folder for the copies that [`write()`] will pack.
pub(super) fn prepare_writing(config: &ClusterConfig) -> Result<TempDir, String> {
    if stdout().is_terminal() {
        return Err("an archive is not for a terminal: add `> backup.tar`".to_owned());
    }
    scratch_folder(config)
}

/// Writes the copies in a folder to standard output.
pub(super) fn write(folder: &Path) -> Result<(), String> {
    let mut archive = tar::Builder::new(io::BufWriter::new(stdout().lock()));
    archive.sparse(false);
    let written = archive.append_dir_all("", folder).and_then(|()| archive.into_inner()?.flush());
    written.map_err(|error| format!("the archive cannot be written: {error}"))
}

/// Unpacks the archives on standard input, one after the other. Returns the folder with their copies.
pub(super) fn read(config: &ClusterConfig) -> Result<TempDir, String> {
    if stdin().is_terminal() {
        return Err("the archive must come from standard input: add `< backup.tar`".to_owned());
    }
    let folder = scratch_folder(config)?;
    let mut archive = tar::Archive::new(stdin().lock());
    archive.set_ignore_zeros(true);
    // The files of two backups of one node must not mix.
    archive.set_overwrite(false);
    let mut unpack = || -> io::Result<usize> {
        let mut files = 0;
        for entry in archive.entries()? {
            let mut entry = entry?;
            files += usize::from(entry.header().entry_type().is_file() && entry.unpack_in(folder.path())?);
        }
        Ok(files)
    };
    match unpack() {
        Ok(0) => Err("standard input has no backup. With `kubectl exec` or `docker run`, add -i".to_owned()),
        Ok(_) => Ok(folder),
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {
            Err("standard input has two copies of one node: leave one out".to_owned())
        }
        Err(error) => Err(format!(
            "standard input cannot be unpacked. It must be whole, uncompressed archives of `ftq store backup --to -`: {}",
            error.to_string().escape_debug()
        )),
    }
}

/// Creates a folder beside the data, because a container may write nowhere else.
fn scratch_folder(config: &ClusterConfig) -> Result<TempDir, String> {
    let folder = Path::new(".").join(&config.folder);
    Files::REAL.make_private(&folder)?;
    TempDir::with_prefix_in("archive-", &folder).map_err(|error| format!("{}: {error}", folder.display()))
}
