//! The permission to start a cluster before all its founders have answered.
//!
//! An empty folder doesn't show whether its node is new or has lost its data, so empty founders wait for each other. On
//! one machine, `ftq configure` knows that they are new. It leaves a file for each, which the node deletes before its
//! first vote. The file records its own inode and birth time, so a copy from before that vote gives no permission.

use std::path::{Path, PathBuf};
use std::{fs, io};

use raft_core::NodeId;

use crate::files::Files;
use crate::stamp::{self, Found};
use crate::system;

/// The folder of the permissions, beside `cluster.toml`.
const FOLDER: &str = "may-found";

/// The permission of one founder, which it may or may not hold.
pub struct Permission {
    file: PathBuf,
}

impl Permission {
    /// Returns the permission of a founder of the cluster whose `cluster.toml` is at `config`.
    pub fn of(config: &Path, id: NodeId) -> Permission {
        let file = config.with_file_name(FOLDER).join(format!("node-{}", id.0));
        Permission { file }
    }

    /// Gives the permission to a founder that has never run.
    ///
    /// # Errors
    /// The system refuses to write the file.
    pub fn grant(&self) -> io::Result<()> {
        fs::create_dir_all(system::folder_of(&self.file))?;
        stamp::write(&self.file)
    }

    /// Reports whether there is a file to [use up](Permission::use_up).
    pub(crate) fn is_held(&self) -> bool {
        // A node that may not write the file could not delete it either.
        stamp::check(&self.file) == Found::Original && stamp::write(&self.file).is_ok()
    }

    /// Deletes the file for good.
    pub(crate) fn use_up(self) -> Result<(), String> {
        let folder = system::folder_of(&self.file);
        Files::REAL.remove(&self.file)?;
        // The last node removes the folder, and another one may just have done that.
        let _ = fs::remove_dir(folder);
        Files::REAL.flush(folder).or_else(|_| Files::REAL.flush(system::folder_of(folder)))
    }
}
