//! Loads the files that a command names: a run of our own, or those of another Raft.

use std::io::{Read, stdin};
use std::path::{MAIN_SEPARATOR, Path, PathBuf};

use readers::{BYTES_MAX, FILES_MAX, Files};
use recorder::ReplayedRun;
use walkdir::WalkDir;

use crate::files;
use crate::scenario_file::RECORDED;

pub(crate) enum Source {
    /// A run of our own, and its file.
    Own(Box<ReplayedRun>, Vec<u8>),
    Foreign(Files),
}

/// Loads files, and all files in folders.
///
/// # Errors
/// One cannot be read, or together they exceed a limit.
pub(crate) fn read(paths: &[PathBuf]) -> Result<Source, String> {
    let (mut found, mut size) = (Vec::new(), 0);
    for path in paths {
        if !path.is_dir() {
            size += path.metadata().map_or(0, |file| file.len());
            found.push(path.clone());
            continue;
        }
        let is_visible =
            |entry: &walkdir::DirEntry| entry.depth() == 0 || !entry.file_name().to_string_lossy().starts_with('.');
        for entry in WalkDir::new(path).sort_by_file_name().into_iter().filter_entry(is_visible) {
            let path = entry.map_err(|error| error.to_string())?.into_path();
            // Kubernetes keeps its logs behind symbolic links.
            if let Some(file) = path.metadata().ok().filter(|file| file.is_file()) {
                size += file.len();
                found.push(path);
            }
            if found.len() > FILES_MAX {
                break;
            }
        }
    }
    Files::check_size(found.len(), size).map_err(|why| why.to_string())?;
    if found.is_empty() {
        return Err("the folder has no files".to_owned());
    }
    let mut all = Files::default();
    for path in &found {
        // The readers find nodes and keys in the names of folders, and expect slashes between them.
        let name = path.display().to_string().replace(MAIN_SEPARATOR, "/");
        let bytes = load(path)?;
        if found.len() == 1 && [RECORDED, &sim::file::MAGIC[..]].iter().any(|magic| bytes.starts_with(magic)) {
            let run = ReplayedRun::of_any(bytes.clone()).map_err(|error| format!("{name}: {error}"))?;
            return Ok(Source::Own(Box::new(run), bytes));
        }
        let added = Files::check_size(1, bytes.len() as u64).and_then(|()| all.add(&name, bytes));
        added.map_err(|why| why.to_string())?;
    }
    Ok(Source::Foreign(all))
}

fn load(path: &Path) -> Result<Vec<u8>, String> {
    let mut bytes = Vec::new();
    let read = match path == Path::new("-") {
        true => stdin().take(BYTES_MAX as u64 + 1).read_to_end(&mut bytes).map(|_| bytes),
        false => files::read(path, BYTES_MAX),
    };
    read.map_err(|error| format!("{}: {error}", path.display()))
}

/// Reads a text file in any usual encoding.
///
/// # Errors
/// It cannot be read, or is no text.
pub(crate) fn read_text(path: &Path) -> Result<String, String> {
    readers::text_of(load(path)?).ok_or_else(|| format!("{} is not a text file in UTF-8", path.display()))
}
