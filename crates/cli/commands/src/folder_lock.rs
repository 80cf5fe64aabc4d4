//! Locks a folder, so that two commands do not overwrite the files of each other.

use std::fs::{self, File, TryLockError};
use std::io;
use std::path::Path;

/// Locks a folder, and creates it if it is missing. `user` names what runs in such a folder, and `flag` is the flag that chooses another one.
///
/// The system releases the lock when the returned file is dropped or the process ends, also after a crash. No file remains of it.
///
/// # Errors
/// Another command uses the folder, or the system refuses.
pub(crate) fn lock(folder: &Path, user: &str, flag: &str) -> Result<File, String> {
    let failed = |error: io::Error| format!("{}: {error}", folder.display());
    fs::create_dir_all(folder).map_err(failed)?;
    match os::lock_folder(folder) {
        Ok(lock) => Ok(lock),
        Err(TryLockError::WouldBlock) => Err(format!(
            "the folder {} is in use: {user} already runs there{}. Stop it first, or choose another folder with {flag}",
            folder.display(),
            os::lock_holder(folder).map(|pid| format!(", as process {pid}")).unwrap_or_default()
        )),
        Err(TryLockError::Error(error)) => Err(failed(error)),
    }
}
