//! Runs one node as a process.
//!
//! The main thread runs the node, in the run loop that Web Workers use, too ([`node::run_loop`]). A second thread has the network. The queues between
//! threads are bounded: a frame that finds its queue full is dropped, as a network would drop it, and Raft sends it again. Further threads write
//! the activity log and read the messages of a supervisor.

mod admission;
mod data_watch;
mod failure;
mod health;
mod log_lines;
mod lost_commits;
mod members;
mod moves;
mod page;
mod prepare;
mod put_back;
mod reach;
mod refusal;
mod repair;
mod roles;
mod standing;
mod stop;
mod superseded;
mod votes;

use std::cell::RefCell;
use std::io::stdin;
use std::net::IpAddr;
use std::path::PathBuf;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError, SyncSender};
use std::time::Duration;

use node::Epoch;
use node::batch::Batch;
use node::clock::ClockSetting;
use node::codec::{self, FRAME_BYTES_MAX};
use node::history::epochs::EpochGuard;
use node::protocol::{AdminRequest, Boot, FromNode, Remedy, Reply, Report, Request, ToNode};
use node::put_back::Promise;
use node::record::Durability;
use node::run_loop::{self, NextTurn, Platform, RunLoop};
use node::storage::StorageReadError;
use raft_core::{EmptyDisk, Instant, LogIndex, NodeId, Role, Rules, Term};

use self::admission::Witness;
use self::data_watch::DataWatch;
use self::log_lines::EventLog;
use self::lost_commits::CommitGuard;
use self::prepare::Prepared;
use self::refusal::refusal;
pub use self::stop::PlannedStop;
use self::votes::VoteWatch;
use crate::activity::Activity;
use crate::api::{self, Access};
use crate::client_connections::ClientConnections;
use crate::config::{ClusterConfig, StorageKind};
use crate::connections::{self, ConnectionContext};
use crate::directory::Directory;
use crate::file_system::Lock;
use crate::files::{NodeFolder, SYSTEM};
use crate::join::Join;
use crate::keyed_requests::KeyedRequests;
use crate::lag::Lag;
use crate::metrics::Metrics;
use crate::observers::Observers;
use crate::peers::Peers;
use crate::permission::Permission;
use crate::platform::{Arrival, ProcessPlatform, WallClock, arrivals};
use crate::shutdown::Shutdown;
use crate::supervision::{self, Kind, NodeStreamWriter, StreamLevel};
use crate::throttle::Throttle;
use crate::tls::Identity;
use crate::waiting::Trace;
use crate::{copies, output, system};

/// The number of messages that wait for the next turn. Further frames are dropped. Each place takes memory from the start.
const ARRIVALS_MAX: usize = 16_384;

/// The options of `ftq node`.
#[derive(Clone, Debug)]
pub struct Options {
    /// The path of `cluster.toml`.
    pub config: PathBuf,
    /// The folder for data, state and logs. `None`: the folder of `cluster.toml`.
    pub data: Option<PathBuf>,
    /// The node. `None`: one that has joined with this folder, or joins now.
    pub id: Option<NodeId>,
    /// How the node becomes a member, unless it has joined before.
    pub join: Option<Join>,
    /// Whether the node is a founder that has never run, so it cannot have lost any data.
    pub is_new: bool,
    /// Whether the node waits for its cluster if it has no data, even if all other founders have none.
    pub never_founds: bool,
    /// The address to listen on. `None`: the node's host in `cluster.toml` if that is a loopback address, else 127.0.0.1.
    pub listen: Option<IpAddr>,
    /// The settings of the supervisor that started the process, if there is one.
    pub supervised: Option<Supervised>,
}

/// The settings of a supervisor for a node that it starts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Supervised {
    /// The number of the node's boot.
    pub boot: u32,
    /// Whether the node waits for a page that sends [`ToNode::Boot`]. Otherwise it boots at once, with the settings of `cluster.toml`.
    pub waits: bool,
    /// Whether the supervisor records the inputs of the node.
    pub is_recorded: bool,
}

impl Supervised {
    /// Returns what the node sends to its supervisor while no page is attached.
    fn stream_level(self) -> StreamLevel {
        if self.is_recorded { StreamLevel::Inputs } else { StreamLevel::Nothing }
    }
}

/// Runs a node until its process ends or its disk fails.
///
/// 1. Reads `cluster.toml`, and locks and opens the folder of the node.
/// 2. Starts the network. Messages wait until the node has booted.
/// 3. Boots the node from its storage.
/// 4. Runs one turn after the other.
///
/// # Errors
/// The node refuses to start, or its disk has failed. The error is a text for a person.
pub fn run(options: &Options, stop: &PlannedStop) -> Result<(), String> {
    let Prepared { book, me, mut folder, address, listener, empty_disk, other_members, trace, permission } =
        repair::prepare_and_repair(options)?;
    let config = Arc::clone(&book.config);
    let gate = moves::open_gate(&config, me.id, folder.is_empty)?;
    let (inbox, arrivals) = mpsc::sync_channel(ARRIVALS_MAX);
    let stream = match options.supervised {
        Some(_) => connect_supervisor(inbox.clone(), stop.clone())?,
        None => NodeStreamWriter::default(),
    };
    let tls = config.tls.as_ref().map(|files| Identity::watch(files, Some(me.name())));
    let context = Arc::new(ConnectionContext {
        config: Arc::clone(&config),
        me: me.id,
        node: inbox,
        clients: ClientConnections::default(),
        keys: KeyedRequests::default(),
        lag: Lag::default(),
        stalls: Default::default(),
        lost_commits: Default::default(),
        shutdown: Shutdown::default(),
        metrics: Metrics::default(),
        observers: Observers::new(options.supervised.is_some(), &config),
        tls: tls.transpose()?,
        directory: Arc::new(Directory::new(me.clone(), book, gate)),
        refused: Default::default(),
        has_booted: AtomicBool::new(false),
        out_of_space: tokio::sync::watch::Sender::new(None),
    });
    folder.disk = context.stalls.around(folder.disk);
    stop.0.get_or_init(|| Arc::clone(&context));
    standing::watch(Arc::clone(&context.directory))?;
    moves::watch(Arc::clone(&context))?;
    let access = Access { token: config.http_token.clone(), is_public: !address.ip().is_loopback() };
    let platform = ProcessPlatform {
        clock: WallClock::start(),
        peers: start_network(&context, access, listener)?,
        stream: Rc::new(RefCell::new(stream)),
    };
    let witness = other_members.map_or(Ok(None), |members| admission::wait(&context.directory, members))?;
    let detached_level = options.supervised.map_or(StreamLevel::Nothing, Supervised::stream_level);
    let number = options.supervised.map_or(context.observers.boot, |supervised| supervised.boot);
    let boot = match options.supervised {
        Some(Supervised { waits: true, .. }) => wait_for_boot(&arrivals, &config, me.id)?,
        _ => None,
    };
    let level = if boot.is_some() { StreamLevel::Everything } else { detached_level };
    let mut boot = boot.map_or_else(|| default_boot(&config, me.id, number), Ok)?;
    let empty_disk = admission::meaning_of_empty_disk(empty_disk, witness.is_some(), config.storage);
    // A page does not choose the options of a process.
    boot.options =
        context.directory.options(&raft_core::Options { empty_disk, ..raft_core::Options::of(config.features) });
    platform.stream.borrow_mut().set_level(level);
    let (mut run_loop, _lock) = start_node(&config, &boot, folder, platform)?;
    members::allow_naming(&mut run_loop)?;
    let promise = put_back::promise_at_boot(&config, &run_loop.node)?;
    if empty_disk == EmptyDisk::New {
        members::end_wait_of_new_node(&mut run_loop);
    }
    context.has_booted.store(true, Ordering::Relaxed);
    log_lines::runs(&config, &me, address);
    let origin_file = (config.storage != StorageKind::Memory).then(|| copies::origin_file(&config, me.id));
    let omitted = context.metrics.debug_lines_omitted.clone();
    let activity = Activity::start(&config.folder, me.id, origin_file, omitted)?;
    Process {
        config: &config,
        context: &context,
        activity: RefCell::new(activity),
        reports: RefCell::default(),
        events: RefCell::new(EventLog::new(config.storage)),
        stream: Rc::clone(&run_loop.platform.stream),
        detached_level,
    }
    .run(run_loop, &arrivals, witness, trace, promise, permission)
}

/// Starts to read the messages of the supervisor. Returns the stream to it.
fn connect_supervisor(inbox: SyncSender<Arrival>, stop: PlannedStop) -> Result<NodeStreamWriter, String> {
    let stream =
        NodeStreamWriter::from_stdout().map_err(|error| format!("the supervisor cannot be reached: {error}"))?;
    system::spawn("supervisor", move || {
        let mut input = stdin().lock();
        while let Ok(Some(message)) = supervision::read_message(&mut input, FRAME_BYTES_MAX) {
            let Ok(batch) = codec::decode::<Batch<ToNode>>(&message) else {
                break;
            };
            for arrival in arrivals(batch, &mut None) {
                if inbox.send(arrival).is_err() {
                    break;
                }
            }
        }
        // The supervisor has ended, and nobody else looks after this node.
        stop.finish_with_all_nodes();
        output::finish();
        std::process::exit(0);
    })?;
    Ok(stream)
}

/// Starts the thread that serves `listener` and connects to the peers.
fn start_network(
    context: &Arc<ConnectionContext>,
    access: Access,
    listener: std::net::TcpListener,
) -> Result<Peers, String> {
    let (network, directory) = (system::network()?, &context.directory);
    let peers = Peers::new(Arc::clone(directory), context.metrics.frames.clone(), network.handle().clone());
    let (tls, shutdown) = (context.tls.clone(), context.shutdown.clone());
    let api = api::Api::new(directory.book.clone(), access, shutdown.clone());
    let routes = health::routes(Arc::clone(context), Arc::clone(&api)).merge(api::routes(api));
    let routes = connections::routes(Arc::clone(context)).merge(routes);
    system::spawn("network", move || {
        let ended = network.block_on(async move {
            let listener = tokio::net::TcpListener::from_std(listener)?;
            crate::listener::serve(listener, tls, routes, shutdown).await;
            Ok::<(), std::io::Error>(())
        });
        tracing::error!("the network has ended: {ended:?}");
    })?;
    Ok(peers)
}

/// Returns the boot configuration of a node without a page: the settings of `cluster.toml`.
fn default_boot(config: &ClusterConfig, id: NodeId, boot: u32) -> Result<Boot, String> {
    Ok(Boot {
        options: raft_core::Options::of(config.features),
        id,
        members: config.members(),
        timing: config.timing,
        rules: Rules::default(),
        compact_after: config.compact_after,
        boot,
        epoch: Epoch::default(),
        seed: u64::from_le_bytes(system::random()?),
        clock: ClockSetting::starting_at(config.made_ms as f64),
        ahead_ms_least: 0.0,
        directory: Ok(String::new()),
        // Links without faults: the real network has its own.
        links: Vec::new(),
        resume: None,
    })
}

/// Waits for the boot configuration of a page. Returns `None` if the page closes before it sends one. Frames that arrive meanwhile are dropped, like
/// frames to a node that is down.
fn wait_for_boot(arrivals: &Receiver<Arrival>, config: &ClusterConfig, id: NodeId) -> Result<Option<Boot>, String> {
    for arrival in arrivals {
        let Arrival::Message(message, _) = arrival else {
            continue;
        };
        match *message {
            ToNode::Boot(boot) => {
                let members = config.members();
                return Ok(Some(Boot { id, members, rules: Rules::default(), ..*boot }));
            }
            ToNode::PageDetached => return Ok(None),
            _ => {}
        }
    }
    Err("the supervisor ended before the node could boot".to_owned())
}

/// Boots the node from its folder. Returns it with the lock of the folder.
fn start_node(
    config: &ClusterConfig,
    boot: &Boot,
    folder: NodeFolder,
    platform: ProcessPlatform,
) -> Result<(RunLoop<ProcessPlatform>, Lock), String> {
    let id = boot.id;
    let durability = match config.storage {
        StorageKind::Memory => Durability::Memory,
        // A person may have deleted the folder since the last boot.
        _ if folder.is_empty && (folder.had_data || boot.boot > 1) => Durability::Cleared,
        StorageKind::Sqlite | StorageKind::Log => Durability::Kept,
    };
    let stream = Rc::clone(&platform.stream);
    let started = run_loop::start(boot, folder.disk, durability, platform);
    let (mut run_loop, recovery) = started.map_err(|error| {
        let (why, remedy) = match error {
            StorageReadError::Disk(error) => (error.message_for(SYSTEM), Remedy::Restart),
            StorageReadError::Refused(why, remedy) => (why, remedy),
        };
        let refused = FromNode::Refused { why: why.clone(), remedy };
        let message = codec::encode(&Batch::of(Instant(0), refused));
        stream.borrow_mut().write(Kind::Output, &message);
        refusal(id, &why, remedy, &config.folder_of(id))
    })?;
    log_lines::has_read(id, &recovery);
    run_loop.messages.push(FromNode::Booted { storage: page::storage(config), recovery });
    Ok((run_loop, folder.lock))
}

/// The surroundings of the run loop.
struct Process<'a> {
    config: &'a ClusterConfig,
    context: &'a ConnectionContext,
    activity: RefCell<Activity>,
    /// The reports of the present turn. The activity log gets them after it, with what the node has promised by then.
    reports: RefCell<Vec<Report>>,
    events: RefCell<EventLog>,
    stream: Rc<RefCell<NodeStreamWriter>>,
    /// What the node sends to its supervisor while no page is attached.
    detached_level: StreamLevel,
}

impl Process<'_> {
    /// Runs turns until the disk fails, or the data is gone.
    fn run(
        &self,
        mut run_loop: RunLoop<ProcessPlatform>,
        arrivals: &Receiver<Arrival>,
        mut witness: Option<Witness>,
        trace: Option<Trace>,
        mut promise: Promise,
        mut permission: Option<Permission>,
    ) -> Result<(), String> {
        let post = |batch: Batch<FromNode>| self.post(batch);
        let (mut waiting, mut applied, mut pace) = (Vec::new(), LogIndex::ZERO, Throttle::default());
        let directory = &self.context.directory;
        let (mut news, mut published) = (directory.news.subscribe(), None);
        moves::follow_node(directory, &run_loop.node);
        directory.set_history(run_loop.node.history());
        directory.set_status(run_loop.node.status());
        superseded::watch(directory)?;
        run_loop.carry_out(&post).map_err(|error| self.disk_failed(&error))?;
        let mut votes = VoteWatch::start(directory, trace, &promise, &mut run_loop);
        let mut commits = CommitGuard::start(self.context, &run_loop.node, &promise);
        let mut data = DataWatch::start(self.config.folder_of(self.context.me), self.config.storage);
        loop {
            if let Err(what) = data.check(std::time::Instant::now()) {
                return Err(self.data_changed(&what, run_loop));
            }
            votes.follow(directory, &promise, &mut run_loop)?;
            if news.has_changed().unwrap_or(false) {
                news.mark_unchanged();
                members::follow_directory(self.context, &mut run_loop);
            }
            if self.config.storage == StorageKind::Memory {
                members::allow_recovery_in_memory(&mut run_loop);
            }
            run_loop.begin_turn(waiting.drain(..));
            if commits.follows_rival(&run_loop.node) {
                drop(run_loop.disk);
                return Err(self.died(lost_commits::start_over(self.context)));
            }
            commits.check(self.context, &run_loop.node).map_err(|why| self.died(why))?;
            // A vote of this turn has not left the node yet.
            if let Some(permission) = permission.take_if(|_| run_loop.node.view().term > Term(0)) {
                permission.use_up().map_err(|why| self.died(why))?;
            }
            let next = match run_loop.finish_turn(&post) {
                Ok(next) => next,
                // A write also fails if a person has just overwritten its file.
                Err(_) if let Err(what) = data.check_at_once() => return Err(self.data_changed(&what, run_loop)),
                Err(error) => return Err(self.disk_failed(&error)),
            };
            for report in self.reports.take() {
                commits.follow(self.context, &report).map_err(|why| self.died(why))?;
                promise.follow(&run_loop.node.view(), run_loop.node.history());
                self.activity.borrow_mut().record(report, promise.clone());
            }
            // These changes cannot wait for the next report: the next request may depend on them.
            let view = run_loop.node.view();
            let index = view.configuration_index;
            let members = (view.term, view.leader, index, index <= view.commit_index);
            let members = (members, run_loop.node.history());
            if published.replace(members) != Some(members) {
                directory.set_history(run_loop.node.history());
                directory.set_status(run_loop.node.status());
            }
            moves::follow_node(directory, &run_loop.node);
            let now = std::time::Instant::now();
            if std::mem::replace(&mut applied, view.last_applied) != applied {
                pace.changed(now);
            }
            if pace.take_due(now) {
                run_loop.disk.applied(applied);
            }
            let wait = match next {
                NextTurn::AtOnce { .. } => Duration::ZERO,
                NextTurn::At { due_wall_ms: None, .. } => Duration::MAX,
                NextTurn::At { due_wall_ms: Some(due), .. } => {
                    Duration::from_secs_f64(((due - run_loop.platform.wall_ms()) / 1_000.0).max(0.0))
                }
            };
            let due = pace.due().map_or(data.due(), |due| due.min(data.due()));
            let first = match arrivals.recv_timeout(wait.min(due - now)) {
                Ok(first) => Some(first),
                Err(RecvTimeoutError::Timeout) => None,
                Err(RecvTimeoutError::Disconnected) => return Err("the network thread has ended".to_owned()),
            };
            let view = run_loop.node.view();
            witness = witness.filter(|_| view.is_rejoining && view.configuration_index == LogIndex::ZERO);
            witness = witness.filter(|witness| witness.may_have_data(directory));
            waiting.extend(witness.as_mut().and_then(Witness::reminder));
            let mut epoch = EpochGuard::new(view.term, view.last_index());
            // Takes everything that has arrived: one turn needs one flush.
            for arrival in first.into_iter().chain(arrivals.try_iter().take(ARRIVALS_MAX)) {
                match arrival {
                    Arrival::Message(message, port) => match *message {
                        ToNode::Boot(boot) => {
                            if let Some(port) = port {
                                let connected = self.stream.borrow_mut().connect(port);
                                connected.map_err(|error| format!("the page cannot be reached: {error}"))?;
                            }
                            page::attach(&mut run_loop, &boot, self.config);
                        }
                        ToNode::PageDetached => page::detach(&mut run_loop, self.config, self.detached_level),
                        // A process keeps real data, so it always follows all rules, and has the options of `cluster.toml`.
                        ToNode::SetRules(_) | ToNode::SetOptions(_) => {}
                        mut message => match self.add_addresses(&run_loop, &mut message) {
                            Some(refusal) => run_loop.messages.push(refusal),
                            None => {
                                let queues = run_loop.node.view().machine.queues();
                                self.context.clients.note_key(&message, queues);
                                waiting.push(Arrival::Message(Box::new(message), port));
                            }
                        },
                    },
                    Arrival::Frame(peer, frame) if !self.is_in_epoch(&mut epoch, peer, &frame) => {}
                    Arrival::Frame(peer, frame) => {
                        commits.inspect(&run_loop.node, peer, &frame);
                        waiting.push(Arrival::Frame(peer, frame));
                    }
                    // An attached page shows the timeouts of the paper.
                    Arrival::Closed(_) if self.stream.borrow().sends_output() => {}
                    arrival => waiting.push(arrival),
                }
            }
            self.context.lag.observe(&run_loop.node.view(), &waiting);
            // Without a recorder, the inputs are not needed.
            if !run_loop.platform.is_recorded() {
                drop(run_loop.node.take_steps());
            }
            self.stream.borrow_mut().send_waiting();
        }
    }

    /// Adds the addresses to a change of the members that reaches a leader. Returns the reply if they do not fit.
    fn add_addresses(&self, run_loop: &RunLoop<ProcessPlatform>, message: &mut ToNode) -> Option<FromNode> {
        if let ToNode::Request { request, body: Request::Admin(body) } = message
            && let AdminRequest::ChangeMembers(change) = &mut **body
            && run_loop.node.view().role == Role::Leader
        {
            let reply = Reply::Admin(Err(self.context.directory.complete(change).err()?));
            return Some(FromNode::Reply { request: *request, reply });
        }
        None
    }

    /// Reports whether a frame belongs to the node's epoch. If not, the log and the readiness of the node say so.
    fn is_in_epoch(&self, epoch: &mut EpochGuard, peer: NodeId, frame: &[u8]) -> bool {
        if self.config.storage == StorageKind::Memory {
            return true; // The core decides, because such a cluster enters a new epoch by itself.
        }
        let histories = &self.context.directory.book.histories;
        epoch.check(frame).map_err(|why| histories.record(peer, &why)).is_ok()
    }

    /// Passes the messages of the node to the page, the clients, the metrics and the activity log.
    fn post(&self, batch: Batch<FromNode>) {
        let mut stream = self.stream.borrow_mut();
        if stream.sends_output() {
            stream.write(Kind::Output, &codec::encode(&batch));
        }
        drop(stream);
        for message in batch.messages {
            match message {
                FromNode::Reply { request, reply } => self.context.clients.reply(request, reply),
                FromNode::Leading { term } => {
                    self.context.keys.set_leading(Some(std::time::Instant::now()));
                    self.context.clients.set_leading(Some(term));
                }
                FromNode::Report(report) => {
                    if report.status.role != Role::Leader {
                        self.context.keys.set_leading(None);
                        self.context.clients.set_leading(None);
                    }
                    self.context.metrics.record(self.context.me, &report);
                    self.context.directory.set_status(report.status.clone());
                    standing::note_refusals(&self.context.directory, &report);
                    self.events.borrow_mut().log(&report);
                    self.reports.borrow_mut().push(*report);
                }
                FromNode::Room { lacking } => {
                    match &lacking {
                        Some(why) => {
                            tracing::warn!(
                                "this node cannot write to its disk: {why}. It keeps running but acknowledges no new writes"
                            )
                        }
                        None => tracing::info!("this node can write to its disk again"),
                    }
                    self.context.out_of_space.send_replace(lacking);
                }
                _ => {}
            }
        }
    }
}
