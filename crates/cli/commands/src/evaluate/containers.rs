//! Runs the nodes of a scenario in containers of this machine, with Docker Compose.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Arc;

use raft_core::NodeId;
use serde_json::{Value, json};
use server::config::{self, ClusterConfig};

use super::live::Nodes;
use super::scenario::Cluster;
use crate::servers;

pub(super) struct Containers {
    config: Arc<ClusterConfig>,
    /// The Compose file.
    file: PathBuf,
    /// The name of the Compose project.
    project: String,
    /// The known process ids of the nodes. A query takes long.
    processes: RefCell<BTreeMap<NodeId, u32>>,
}

impl Containers {
    /// Prepares the containers of a cluster, with their data in `folder`.
    ///
    /// # Errors
    /// The folder cannot be written.
    pub(super) fn new(folder: &Path, cluster: Cluster, image: &str) -> Result<Containers, String> {
        let failed = |error: std::io::Error| format!("{}: {error}", folder.display());
        let folder = folder.canonicalize().map_err(failed)?;
        let owner = os::owner(&fs::metadata(&folder).map_err(failed)?);
        let (user, group) = owner.ok_or_else(|| format!("`--against compose` {}", os::NEEDS_UNIX))?;
        let addresses = config::spare_addresses(cluster.nodes.into()).map_err(|error| error.to_string())?;
        let named = addresses.iter().zip(1..).map(|((_, port), id)| (format!("node-{id}"), *port));
        let file = folder.join("cluster.toml");
        servers::create_config(&file, &named.collect::<Vec<_>>(), cluster.storage)?;
        let project = format!("ftqueue-evaluate-{}", std::process::id());
        let service = |(id, (_, port)): (u16, &(String, u16))| {
            let service = json!({
                "container_name": format!("{project}-{id}"),
                "image": image,
                "command": ["node", "--id", id.to_string(), "--listen", "0.0.0.0"],
                "environment": { "FTQUEUE_CONFIG": "/data/cluster.toml", "FTQUEUE_DATA": "/data" },
                "user": format!("{user}:{group}"),
                "ports": [format!("127.0.0.1:{port}:{port}")],
                "volumes": [{ "type": "bind", "source": folder, "target": "/data" }],
            });
            (format!("node-{id}"), service)
        };
        let services: serde_json::Map<String, Value> = (1..).zip(&addresses).map(service).collect();
        // Every JSON document is also YAML.
        let compose = folder.join("compose.yaml");
        fs::write(&compose, json!({ "services": services }).to_string()).map_err(failed)?;
        // This process reaches the nodes at their published ports.
        let mut config = ClusterConfig::read(&file).map_err(|error| error.to_string())?;
        for node in &mut config.nodes {
            "127.0.0.1".clone_into(&mut node.host);
        }
        Ok(Containers { project, config: Arc::new(config), file: compose, processes: RefCell::default() })
    }

    /// Runs a command of Docker Compose for this project.
    fn compose(&self, args: &[&str]) -> Result<String, String> {
        let mut command = compose();
        command.args(["--project-name", &self.project, "--file"]).arg(&self.file).args(args);
        output_of(command, "compose")
    }

    fn container(&self, id: NodeId) -> String {
        format!("{}-{}", self.project, id.0)
    }
}

/// Returns the command of Docker Compose: an own program, or a part of newer versions of `docker`.
fn compose() -> Command {
    if Command::new("docker-compose").arg("version").output().is_ok() {
        return Command::new("docker-compose");
    }
    let mut docker = Command::new("docker");
    docker.arg("compose");
    docker
}

/// Runs a command. Returns its standard output, or the last line of its standard error.
fn output_of(mut command: Command, program: &str) -> Result<String, String> {
    let output = command.stdin(Stdio::null()).output().map_err(|error| format!("{program}: {error}"))?;
    if output.status.success() {
        return Ok(String::from_utf8_lossy_owned(output.stdout));
    }
    let why = String::from_utf8_lossy(&output.stderr);
    Err(format!("{program}: {}", why.lines().last().unwrap_or_default()))
}

/// Checks that Docker runs and has this image.
///
/// # Errors
/// One of them is missing. The error says what helps.
pub(super) fn check_image(image: &str) -> Result<(), String> {
    let mut docker = Command::new("docker");
    docker.args(["image", "inspect", image]);
    output_of(docker, "docker").map(drop).map_err(|why| {
        let is_missing = why.contains("No such image");
        let help = if is_missing { ". Build it with `cargo xtask image`" } else { "" };
        format!("{why}{help}")
    })
}

impl Nodes for Containers {
    fn config(&self) -> Arc<ClusterConfig> {
        Arc::clone(&self.config)
    }

    fn start(&mut self) -> Result<(), String> {
        self.compose(&["up", "--detach"]).map(drop)
    }

    fn starts_fast(&self) -> bool {
        false
    }

    fn process(&self, id: NodeId) -> Option<u32> {
        // Elsewhere, containers run in a virtual machine, and their ids would name other processes of this one.
        if !os::IS_LINUX {
            return None;
        }
        if let Some(process) = self.processes.borrow().get(&id) {
            return Some(*process);
        }
        let mut docker = Command::new("docker");
        docker.args(["inspect", "--format", "{{.State.Pid}}", &self.container(id)]);
        let process = output_of(docker, "docker").ok()?.trim().parse().ok().filter(|process| *process != 0)?;
        self.processes.borrow_mut().insert(id, process);
        Some(process)
    }

    fn kill(&mut self, id: NodeId) -> Result<(), String> {
        let mut docker = Command::new("docker");
        docker.args(["kill", &self.container(id)]);
        output_of(docker, "docker").map(drop)
    }
}

impl Drop for Containers {
    fn drop(&mut self) {
        if let Err(why) = self.compose(&["down", "--timeout", "1"]) {
            crate::out::warn(&format!("some containers of the project {} may still run: {why}", self.project));
        }
    }
}
