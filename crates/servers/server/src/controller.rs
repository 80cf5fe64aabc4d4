//! Starts the containers of stopped nodes for the page.
//!
//! The page can end a node in a container, but only the container engine can start it again. Access to the engine's socket is access to the whole
//! machine. So this is a process of its own, which no browser can reach, and it can do one thing only. It listens on the socket `controller.sock`
//! next to `cluster.toml`, which only containers with the same volume reach. A request is the number of a node. The answer is empty, or the
//! reason why the node was not started.

use std::fs;
use std::io::{BufRead, BufReader, Read, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use axum::body::{Body, to_bytes};
use axum::http::{Method, Request, StatusCode, header};
use hyper_util::rt::TokioIo;
use os::LocalStream;
use raft_core::NodeId;
use serde_json::Value;

use crate::config::ClusterConfig;
use crate::system;

/// The time that the engine has to start a container, and that the sender of a request has to send it.
const PATIENCE: Duration = Duration::from_secs(20);
/// The maximum length of an answer of the engine, in bytes. The list of all containers is the longest.
const ANSWER_BYTES_MAX: usize = 16 * 1024 * 1024;
/// The labels of containers that Compose created.
const PROJECT: &str = "com.docker.compose.project";
const SERVICE: &str = "com.docker.compose.service";

fn socket_of(config: &Path) -> PathBuf {
    config.with_file_name("controller.sock")
}

/// Answers requests until the process ends. `file` is `cluster.toml`, `engine` the socket of the container engine.
///
/// It starts only containers of the Compose project to which its own container belongs. The `host` of a node in `cluster.toml` is the name of its
/// Compose service.
///
/// # Errors
/// The engine does not answer, or this process does not run in a container of a Compose project.
pub fn serve(file: &Path, engine: &Path) -> Result<(), String> {
    let config = Arc::new(ClusterConfig::read(file).map_err(|error| error.to_string())?);
    let project = Project::find(engine).map_err(|why| {
        format!("{why}. The controller runs in a container beside the nodes: `ftq controller --help` shows the command")
    });
    let project = Arc::new(project?);
    let socket = socket_of(file);
    // A controller that was killed has left its socket.
    let _ = fs::remove_file(&socket);
    let failed = |error: std::io::Error| format!("{}: {error}", socket.display());
    // Every user can connect, because the page runs as another one.
    let listener = os::listen_local(&socket).map_err(failed)?;
    tracing::info!("the controller starts nodes of the Compose project {}", project.name);
    loop {
        let (page, _) = listener.accept().map_err(failed)?;
        let (config, project) = (Arc::clone(&config), Arc::clone(&project));
        system::spawn("start of a node", move || {
            // The page may have closed the connection.
            let _ = answer(page, |id| project.start(&config.member(id).map_err(|error| error.to_string())?.host));
        })?;
    }
}

fn answer(mut page: LocalStream, start: impl FnOnce(NodeId) -> Result<(), String>) -> std::io::Result<()> {
    const REQUEST_BYTES_MAX: u64 = 16;
    page.set_read_timeout(Some(PATIENCE))?;
    let mut request = String::new();
    BufReader::new(&page).take(REQUEST_BYTES_MAX).read_line(&mut request)?;
    let started = match request.trim_end().parse() {
        Ok(id) => start(NodeId(id)),
        Err(_) => Err(format!("{request:?} is not the number of a node")),
    };
    page.write_all(started.map_or_else(|why| why, |()| String::new()).as_bytes())
}

/// Asks the controller to start a node. `config` is `cluster.toml`. Returns `None` if there is no controller.
pub(crate) fn start(config: &Path, id: NodeId) -> Option<Result<(), String>> {
    let mut controller = os::connect_local(&socket_of(config)).ok()?;
    let mut request = || {
        controller.set_read_timeout(Some(PATIENCE))?;
        writeln!(controller, "{}", id.0)?;
        let mut why = String::new();
        controller.read_to_string(&mut why)?;
        Ok(why)
    };
    Some(match request() {
        Ok(why) if why.is_empty() => Ok(()),
        Ok(why) => Err(why),
        Err(error) => Err(std::io::Error::to_string(&error)),
    })
}

/// The Compose project of this container.
struct Project {
    engine: PathBuf,
    name: String,
}

impl Project {
    /// Finds the project of the container in which this process runs.
    fn find(engine: &Path) -> Result<Project, String> {
        let me = system::name()?;
        let mut project = Project { engine: engine.to_owned(), name: String::new() };
        let found = project.request(&Method::GET, &format!("/containers/{me}/json"))?;
        let name = found.pointer("/Config/Labels").and_then(|labels| labels.get(PROJECT)?.as_str());
        name.ok_or("this container does not belong to a Compose project")?.clone_into(&mut project.name);
        Ok(project)
    }

    /// Starts the container of a service.
    fn start(&self, service: &str) -> Result<(), String> {
        let all = self.request(&Method::GET, "/containers/json?all=1")?;
        let is_it = |container: &&Value| {
            let label = |name| container.get("Labels")?.get(name)?.as_str();
            label(PROJECT) == Some(&self.name) && label(SERVICE) == Some(service)
        };
        let container = all.as_array().and_then(|all| all.iter().find(is_it));
        let id = container.and_then(|container| container.get("Id")?.as_str());
        let id =
            id.ok_or_else(|| format!("the Compose project {} has no container of the service {service}", self.name))?;
        self.request(&Method::POST, &format!("/containers/{id}/start")).map(drop)
    }

    /// Sends a request to the engine. Returns its answer, or `null` if that is not JSON.
    fn request(&self, method: &Method, path: &str) -> Result<Value, String> {
        let exchange = async {
            let stream = tokio::net::TcpStream::from_std(os::connect_local_nonblocking(&self.engine)?)?;
            let (mut sender, connection) = hyper::client::conn::http1::handshake(TokioIo::new(stream)).await?;
            tokio::spawn(connection);
            let request = Request::builder().method(method).uri(path);
            let request = request.header(header::HOST, "engine").body(String::new())?;
            let answer = sender.send_request(request).await?;
            let status = answer.status();
            Ok((status, to_bytes(Body::new(answer.into_body()), ANSWER_BYTES_MAX).await?))
        };
        let exchanged = system::network()?.block_on(async { tokio::time::timeout(PATIENCE, exchange).await });
        let answer: Result<_, Box<dyn std::error::Error>> = exchanged.unwrap_or_else(|_| Err("no answer".into()));
        let (status, body) = answer.map_err(|error| format!("{}: {error}", self.engine.display()))?;
        let answer: Value = serde_json::from_slice(&body).unwrap_or_default();
        // The engine answers `304 Not Modified` if the container already runs.
        if status.is_success() || status == StatusCode::NOT_MODIFIED {
            Ok(answer)
        } else {
            let why = answer.get("message").and_then(Value::as_str).unwrap_or_default();
            Err(format!("{}: {status}. {why}", self.engine.display()))
        }
    }
}
