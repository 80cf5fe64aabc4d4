//! The flags that name a cluster, which many commands share: `--config`, `--data` and `--node`.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use server::config::{self, ClusterConfig};
use server::{address_book, join};

use crate::out;

/// The default folder of a cluster.
pub(crate) const DIR: &str = "ftqueue-data";
/// The name of the file in this folder.
pub(crate) const FILE: &str = "cluster.toml";

#[derive(Debug, clap::Args)]
pub(crate) struct ClusterFile {
    /// The file of the cluster (default: ftqueue-data/cluster.toml, or else cluster.toml)
    #[arg(long = "config", value_name = "FILE", env = "FTQUEUE_CONFIG")]
    #[arg(default_value = default_file(), hide_default_value = true)]
    pub(crate) file: PathBuf,
}

/// Returns the file that `ftq cluster` writes, unless only that of `ftq configure` exists.
fn default_file() -> &'static str {
    const IN_DIR: &str = "ftqueue-data/cluster.toml";
    if Path::new(FILE).exists() && !Path::new(IN_DIR).exists() { FILE } else { IN_DIR }
}

/// Parses `HOST[:PORT]`.
pub(crate) fn address(text: &str) -> Result<(String, u16), String> {
    config::parse_address(text).map(|(host, port)| (host, port.unwrap_or(config::DEFAULT_PORT)))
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

/// The flags with which a client finds members that `cluster.toml` does not list.
#[derive(Debug, clap::Args)]
pub(crate) struct Contacts {
    /// The address of any member, which names the others; or several, with commas (default port: 7101)
    #[arg(long = "node", value_name = "HOST[:PORT]", env = "FTQUEUE_NODE", global = true)]
    #[arg(value_parser = address, value_delimiter = ',')]
    contacts: Vec<(String, u16)>,
    /// A file with the secret, to use --node without cluster.toml (default: the variable FTQUEUE_SECRET)
    #[arg(long, value_name = "FILE", global = true)]
    secret_file: Option<PathBuf>,
    /// Uses --node without cluster.toml, although the cluster is not encrypted
    #[arg(long, global = true)]
    no_tls: bool,
    /// The folder for data of a node of this machine, which has the addresses of the members
    #[arg(long, value_name = "DIR", env = server::supervisor::DATA_VARIABLE, global = true)]
    data: Option<PathBuf>,
}

impl Contacts {
    /// Returns the configuration with these contacts. Without the file, a contact has the settings.
    ///
    /// # Errors
    /// As [`ClusterFile::read`], or the file is missing and no contact answers.
    pub(crate) fn config(&self, file: &ClusterFile) -> Result<Arc<ClusterConfig>, String> {
        let mut config = if !self.contacts.is_empty() && file.check_exists().is_err() {
            let entrance = join::Entrance { secret_file: self.secret_file.clone(), no_tls: self.no_tls };
            join::fetch_config(&self.contacts, &entrance, &file.file)?
        } else {
            Arc::unwrap_or_clone(file.read()?)
        };
        let stored = self.data.iter().flat_map(|data| address_book::contacts_in(&config, data));
        config.contacts = self.contacts.iter().cloned().chain(stored).collect();
        Ok(Arc::new(config))
    }
}
