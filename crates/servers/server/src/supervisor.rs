//! Starts the nodes of a cluster as processes, and supervises them.
//!
//! Standard input and output of a node are sockets to the supervisor. The supervisor itself may be killed: each node
//! exits when its standard input closes.

mod error_log;

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::io::{self, BufReader, Write};
use std::net::Shutdown;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::mpsc::{SyncSender, TrySendError};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use netem::LinkSettings;
use node::batch::Batch;
use node::codec::{self, MESSAGE_BYTES_MAX};
use node::protocol::ToNode;
use os::LocalStream;
use raft_core::{MEMBERS_MAX, NodeId};
use tokio::sync::mpsc;

use self::error_log::ErrorLog;
use crate::files::LOCK;
use crate::process::Supervised;
use crate::supervision::{self, Kind};

/// The time that nodes have to answer their clients and exit before [`Supervisor::stop`] kills them.
const EXIT_MAX: Duration = Duration::from_millis(500);
/// The further time for writing their last lines.
const LAST_LINES_MAX: Duration = Duration::from_millis(100);
/// After the supervisor has waited for the recorder, the node may have unsent inputs for this long.
const CATCHING_UP: Duration = Duration::from_secs(2);
/// The time that a node has to read a message from the supervisor.
const SEND_MAX: Duration = Duration::from_secs(1);
/// The number of messages of a node that wait for a page. Further ones wait in the node.
const MESSAGES_MAX: usize = 256;

/// The environment variable with the folder in which nodes store their data. Default: the folder of `cluster.toml`.
pub const DATA_VARIABLE: &str = "FTQUEUE_DATA";

/// The supervisor of a cluster's processes.
///
/// Call [`Supervisor::start`] for each node, and [`Supervisor::take_ended`] regularly: a node that ends is not restarted by itself. Dropping the
/// supervisor stops all nodes.
pub struct Supervisor {
    program: PathBuf,
    config: PathBuf,
    nodes: BTreeMap<NodeId, RunningNode>,
    /// The number of boots of each node. It counts over all pages, so that no two boots have the same number.
    boots: BTreeMap<NodeId, u32>,
    /// Whether no node had ever run when the first one was started. Then no node can have lost data before its first boot.
    is_founding: bool,
    recorder: Option<SyncSender<RecorderMessage>>,
    /// The thread that forwards the output of each node's latest boot.
    forwarders: BTreeMap<NodeId, JoinHandle<()>>,
    error_logs: BTreeMap<NodeId, ErrorLog>,
}

struct RunningNode {
    boot: u32,
    child: Child,
    input: LocalStream,
    page: Arc<Mutex<Option<AttachedPage>>>,
}

/// The page that observes a node.
struct AttachedPage {
    /// Whether the page has received the state of the node. Messages before that were meant for an earlier page.
    has_state: bool,
    messages: mpsc::Sender<Vec<u8>>,
}

/// The messages of a node for the page that observes it.
pub(crate) struct NodeStream {
    /// The number of the node's boot.
    pub(crate) boot: u32,
    /// The messages, each with its [`Kind`] in the first byte. The channel closes when the process ends.
    pub(crate) messages: mpsc::Receiver<Vec<u8>>,
}

/// A message to the run recorder.
#[derive(Debug)]
pub enum RecorderMessage {
    /// The process of a node is about to start.
    Starts {
        /// The node.
        node: NodeId,
        /// The number of its boot.
        boot: u32,
    },
    /// The last inputs of this node may be lost, because the recorder did not take them in time.
    Incomplete(NodeId),
    /// A node has processed these inputs.
    Segment {
        /// The node.
        node: NodeId,
        /// The number of its boot.
        boot: u32,
        /// An encoded [`node::record::TapeSegment`].
        bytes: Vec<u8>,
    },
    /// The process of a node has ended. All of its inputs were sent before.
    Ended {
        /// The node.
        node: NodeId,
        /// The number of its boot.
        boot: u32,
    },
}

impl Supervisor {
    /// Returns a supervisor that has started no node yet. `program` is `ftq`, `config` the path of `cluster.toml`.
    pub fn new(program: &Path, config: &Path) -> Supervisor {
        Supervisor {
            program: program.to_owned(),
            config: config.to_owned(),
            nodes: BTreeMap::new(),
            boots: BTreeMap::new(),
            is_founding: false,
            recorder: None,
            forwarders: BTreeMap::new(),
            error_logs: BTreeMap::new(),
        }
    }

    /// Also sends every node input to `recorder`. No node waits for it: if it falls behind for long, it receives nothing more of that node.
    #[must_use]
    pub fn with_recorder(mut self, recorder: SyncSender<RecorderMessage>) -> Supervisor {
        self.recorder = Some(recorder);
        self
    }

    /// Starts a node with the settings of `cluster.toml`.
    ///
    /// # Errors
    /// The node already runs, or the system starts no process.
    pub fn start(&mut self, id: NodeId) -> Result<(), String> {
        self.spawn(id, false)
    }

    /// Starts a node. If `waits`, it waits for a page that sends its settings.
    fn spawn(&mut self, id: NodeId, waits: bool) -> Result<(), String> {
        if self.nodes.contains_key(&id) {
            return Err(format!("{id} already runs"));
        }
        if self.boots.is_empty() {
            let traces = (1..=MEMBERS_MAX).map(|number| format!("node-{number}/{LOCK}"));
            let mut traces = traces.chain(["state".to_owned()]);
            self.is_founding = !traces.any(|name| self.config.with_file_name(name).exists());
        }
        let boots = self.boots.entry(id).or_default();
        *boots += 1;
        let supervised = Supervised { boot: *boots, waits, is_recorded: self.recorder.is_some() };
        let running = self.spawn_process(id, supervised);
        self.nodes.insert(id, running.map_err(|error| format!("{id} cannot be started: {error}"))?);
        Ok(())
    }

    fn spawn_process(&mut self, id: NodeId, supervised: Supervised) -> io::Result<RunningNode> {
        let log = match self.error_logs.entry(id) {
            Entry::Occupied(log) => log.into_mut(),
            Entry::Vacant(place) => {
                let file = self.config.with_file_name("debug").join(format!("node-{}.err", id.0));
                place.insert(ErrorLog::start(file).map_err(io::Error::other)?)
            }
        };
        let (errors, stderr) = io::pipe()?;
        log.follow(supervised.boot, errors).map_err(io::Error::other)?;
        let (input, stdin) = os::socket_pair()?;
        // The page and the other nodes must not wait for a node that does not read.
        input.set_write_timeout(Some(SEND_MAX))?;
        let (output, stdout) = os::socket_pair()?;
        let (node, boot) = (id, supervised.boot);
        if let Some(recorder) = &self.recorder {
            // The recorder may have ended.
            let _ = recorder.send(RecorderMessage::Starts { node, boot });
        }
        let child = Command::new(&self.program)
            .args(["node", "--id", &id.0.to_string()])
            .args(["--supervised", &supervised.boot.to_string()])
            .args(supervised.waits.then_some("--waits"))
            .args((self.is_founding && boot == 1).then_some("--new"))
            .args(supervised.is_recorded.then_some("--taped"))
            .arg("--config")
            .arg(&self.config)
            .env_remove(DATA_VARIABLE)
            .stdin(os::socket_as_stdio(stdin)?)
            .stdout(os::socket_as_stdio(stdout)?)
            .stderr(Stdio::from(stderr))
            .spawn()?;
        let page = Arc::default();
        let (reader, recorder) = (Arc::clone(&page), self.recorder.clone());
        let previous = self.forwarders.remove(&id);
        let forwarder = thread::Builder::new().name(format!("output of {id}")).spawn(move || {
            // The recorder needs the end of one boot before the start of the next.
            drop(previous.map(JoinHandle::join));
            forward_output((node, boot), output, &reader, recorder.as_ref());
        })?;
        self.forwarders.insert(id, forwarder);
        Ok(RunningNode { boot: supervised.boot, child, input, page })
    }

    /// Attaches a page to a node, and starts the node if it does not run. In both cases, the page must then send [`ToNode::Boot`].
    ///
    /// # Errors
    /// Another page is attached, or the node cannot be started.
    pub(crate) fn attach(&mut self, id: NodeId) -> Result<NodeStream, String> {
        let runs = self.runs(id);
        if !runs {
            self.spawn(id, true)?;
        }
        let node = self.nodes.get(&id).ok_or("its process has ended")?;
        let mut page = node.page.lock().unwrap_or_else(PoisonError::into_inner);
        if page.as_ref().is_some_and(|page| !page.messages.is_closed()) {
            return Err("another page shows this cluster. Close it, and reload this one".to_owned());
        }
        let (sender, messages) = mpsc::channel(MESSAGES_MAX);
        *page = Some(AttachedPage { has_state: !runs, messages: sender });
        Ok(NodeStream { boot: node.boot, messages })
    }

    /// Detaches the page from a node. The node keeps running.
    pub(crate) fn detach(&mut self, id: NodeId, stream: NodeStream) {
        let detached = Batch::of(raft_core::Instant(0), ToNode::PageDetached);
        self.send(id, &codec::encode(&detached));
        // Another page can attach only after this. Otherwise the node could receive its messages before `PageDetached`.
        drop(stream);
    }

    /// Sends an encoded `Batch<ToNode>` to a node, if it runs.
    pub(crate) fn send(&mut self, id: NodeId, message: &[u8]) {
        if let Some(node) = self.nodes.get_mut(&id) {
            let length = u32::try_from(message.len()).unwrap_or(u32::MAX).to_le_bytes();
            let sent = node.input.write_all(&length).and_then(|()| node.input.write_all(message));
            if sent.is_err() {
                // The node has ended, or has stopped reading in the middle of a message. Without input it exits, and `take_ended` finds it.
                let _ = node.input.shutdown(Shutdown::Both);
            }
        }
    }

    /// Kills a node with SIGKILL, like a crash. Returns whether it ran.
    pub fn kill(&mut self, id: NodeId) -> bool {
        let Some(mut node) = self.nodes.remove(&id) else {
            return false;
        };
        // The process may have ended by itself.
        let _ = node.child.kill();
        let _ = node.child.wait();
        true
    }

    /// Changes the link from one node to another. The settings are in force until a page attaches to the first node or detaches from it.
    pub fn set_link(&mut self, from: NodeId, to: NodeId, settings: LinkSettings) {
        let batch = Batch::of(raft_core::Instant(0), ToNode::SetLink { peer: to, settings });
        self.send(from, &codec::encode(&batch));
    }

    /// Returns the process id of a node, if it runs.
    pub fn pid(&self, id: NodeId) -> Option<u32> {
        self.nodes.get(&id).map(|node| node.child.id())
    }

    /// Reports whether a node runs. A node that has ended counts as running until [`Supervisor::take_ended`] has returned it.
    pub fn runs(&self, id: NodeId) -> bool {
        self.nodes.contains_key(&id)
    }

    /// Returns the error with which a node has ended. If it has given none, as after a kill, returns where its log is.
    pub fn last_error_line(&self, id: NodeId) -> String {
        let Some(log) = self.error_logs.get(&id) else {
            return String::new();
        };
        match log.reason() {
            Some(why) => format!("It said: {why}"),
            None => format!("Its log is {}", log.path().display()),
        }
    }

    /// Returns the nodes that have ended by themselves since the last call.
    pub fn take_ended(&mut self) -> Vec<(NodeId, ExitStatus)> {
        let ended = self.nodes.iter_mut();
        let ended: Vec<_> = ended.filter_map(|(id, node)| Some((*id, node.child.try_wait().ok()??))).collect();
        for (id, _) in &ended {
            self.nodes.remove(id);
        }
        ended
    }

    /// Stops all nodes. Nodes that do not exit promptly are killed.
    pub fn stop(&mut self) {
        // The recorder's channel closes when the last node has ended: then the run is complete.
        self.recorder = None;
        for node in self.nodes.values() {
            let _ = node.input.shutdown(Shutdown::Both);
        }
        let until = Instant::now() + EXIT_MAX;
        while !self.nodes.is_empty() && Instant::now() < until {
            self.take_ended();
            thread::sleep(Duration::from_millis(5));
        }
        for id in self.nodes.keys().copied().collect::<Vec<_>>() {
            self.kill(id);
        }
        let until = Instant::now() + LAST_LINES_MAX;
        self.error_logs.values().for_each(|log| log.drain(until));
    }
}

impl Drop for Supervisor {
    fn drop(&mut self) {
        self.stop();
    }
}

/// Forwards the messages of a node to the attached page, and its inputs also to the recorder, until the node ends.
fn forward_output(
    (node, boot): (NodeId, u32),
    output: LocalStream,
    page: &Mutex<Option<AttachedPage>>,
    recorder: Option<&SyncSender<RecorderMessage>>,
) {
    // The recorder may have ended.
    let record = |message| drop(recorder.map(|recorder| recorder.send(message)));
    let (mut output, mut waited) = (BufReader::new(output), None);
    while let Ok(Some(message)) = supervision::read_message(&mut output, MESSAGE_BYTES_MAX) {
        let Some((&kind, rest)) = message.split_first() else {
            continue;
        };
        if let Some(recorder) = recorder.filter(|_| kind == Kind::Inputs as u8) {
            let bytes = rest.to_vec();
            if let Err(TrySendError::Full(segment)) = recorder.try_send(RecorderMessage::Segment { node, boot, bytes })
            {
                record(segment);
                waited = Some(Instant::now());
            }
        }
        let mut attached = page.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(page) = attached.as_mut().filter(|_| kind == Kind::State as u8) {
            page.has_state = true;
        }
        let reader = attached.as_ref().filter(|page| page.has_state);
        let sender = reader.map(|page| page.messages.clone());
        // Unlocks before it waits for a slow page, so that pages can attach and detach meanwhile.
        drop(attached);
        if let Some(sender) = sender {
            let _ = sender.blocking_send(message);
        }
    }
    if waited.is_some_and(|at| at.elapsed() < CATCHING_UP) {
        record(RecorderMessage::Incomplete(node));
    }
    record(RecorderMessage::Ended { node, boot });
    page.lock().unwrap_or_else(PoisonError::into_inner).take();
}
