//! The flags `--config` and `--data`, which many commands share.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use server::config::ClusterConfig;

use crate::out;

/// The default folder of a cluster.
pub(crate) const DIR: &str = "ftqueue-data";
/// The name of the file in this folder.
pub(crate) const FILE: &str = "cluster.toml";

#[derive(Debug, clap::Args)]
pub(crate) struct ClusterFile {
    /// The file of the cluster, which `ftq cluster` or `ftq configure` wrote
    #[arg(
        long = "config",
        value_name = "FILE",
        env = "FTQUEUE_CONFIG",
        default_value = "ftqueue-data/cluster.toml"
    )]
    pub(crate) file: PathBuf,
}

impl ClusterFile {
    /// Checks that the file exists. Each command that uses a cluster calls this first.
    ///
    /// # Errors
    /// The file is missing. The error has the command that starts a cluster with this file.
    pub(crate) fn check_exists(&self) -> Result<(), String> {
        // Other errors, such as a missing permission, are reported when the file is read.
        if !matches!(self.file.try_exists(), Ok(false)) {
            return Ok(());
        }
        let folder = self.file.parent().filter(|_| self.file.ends_with(FILE));
        let start = match folder {
            Some(folder) if folder == Path::new("") => "ftq cluster --dir .".to_owned(),
            Some(folder) if folder != Path::new(DIR) => format!("ftq cluster --dir {}", out::quoted(folder)),
            _ => "ftq cluster".to_owned(),
        };
        Err(format!(
            "there is no cluster: {} does not exist. Start one with `{start}`, or name the file of another one with --config",
            self.file.display()
        ))
    }

    /// Reads the file.
    ///
    /// # Errors
    /// The file is missing, cannot be read, or has an impossible value.
    pub(crate) fn read(&self) -> Result<Arc<ClusterConfig>, String> {
        self.check_exists()?;
        let config = ClusterConfig::read(&self.file).map_err(|error| error.to_string())?;
        Ok(Arc::new(config))
    }
}

#[derive(Debug, clap::Args)]
pub(crate) struct DataFolder {
    /// The folder for data, state and logs of nodes (default: the folder of cluster.toml)
    #[arg(long = "data", value_name = "DIR", env = server::supervisor::DATA_VARIABLE)]
    pub(crate) folder: Option<PathBuf>,
}

impl DataFolder {
    /// Reads `cluster.toml`, and returns it with this folder.
    ///
    /// # Errors
    /// As [`ClusterFile::read`].
    pub(crate) fn config(&self, file: &ClusterFile) -> Result<ClusterConfig, String> {
        let mut config = ClusterConfig::clone(&*file.read()?);
        if let Some(folder) = &self.folder {
            config.folder.clone_from(folder);
        }
        Ok(config)
    }
}
