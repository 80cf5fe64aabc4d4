//! Runs one node in its Worker, from the page's first message to the end of the node.
//!
//! 1. [`Host::handle_message`] receives [`ToNode::Boot`], which says which node this is.
//! 2. The host opens the log files and starts the node from them, or from the state that the page sends after a rollback.
//! 3. Each turn of the run loop takes everything that has arrived, and writes and flushes once.
//! 4. If the node is refused or its disk fails, the host closes the ports and reports the reason. Only a new Worker can start it again.

use std::cell::{Cell, RefCell};
use std::mem;
use std::rc::{Rc, Weak};

use node::NodeInput;
use node::batch::{Batch, ClockOffset};
use node::codec;
use node::disk::DiskError;
use node::pending_flush::RETRY_PAUSE_MS;
use node::protocol::{Boot, FromNode, Recovery, Remedy, Storage, ToNode};
use node::record::Durability;
use node::run_loop::{self, Arrival, NextTurn, RunLoop};
use raft_core::{Instant, NodeId};
use wasm_bindgen::JsValue;
use wasm_bindgen_futures::spawn_local;
use web_sys::MessagePort;

use crate::keeper::Keeper;
use crate::platform::WorkerPlatform;
use crate::port::{self, Ports};
use crate::receipts::Receipts;
use crate::scheduler::LoopScheduler;
use crate::scope;
use crate::storage::{self, StorageError, WorkerDisk};
use crate::whole_state;

/// The host of one node. A Worker has one; tests have several.
pub struct Host {
    this: Weak<Host>,
    arrivals: RefCell<Vec<Arrival<MessagePort>>>,
    stage: RefCell<Stage>,
    scheduler: LoopScheduler,
    /// Whether the last turn flushed.
    flushed: Cell<bool>,
    /// The time of the page's last roll call, until it is answered.
    roll_call: Cell<Option<Instant>>,
    receipts: Rc<Receipts>,
    send: Box<dyn Fn(Batch<FromNode>)>,
}

enum Stage {
    /// No boot message has arrived yet.
    Waiting,
    /// The log files are being opened. Messages wait.
    Opening,
    /// The node takes part in the cluster.
    Running(Box<RunLoop<WorkerPlatform>>),
    /// The node was refused or has failed, and the host sends nothing more. It keeps the closed ports, because the code
    /// that runs now may be one of their receivers.
    Ended(Option<Ports>),
}

impl Host {
    /// Creates a host that waits for [`ToNode::Boot`] and sends its messages to the page with `send`.
    pub fn new(send: impl Fn(Batch<FromNode>) + 'static) -> Rc<Host> {
        Host::with_receipts(send, Rc::default())
    }

    /// Like [`Host::new`], but the node holds its reports back while `receipts` says that the page is behind.
    pub(crate) fn with_receipts(send: impl Fn(Batch<FromNode>) + 'static, receipts: Rc<Receipts>) -> Rc<Host> {
        Rc::new_cyclic(|this: &Weak<Host>| {
            let host = this.clone();
            let run = move || {
                if let Some(host) = host.upgrade() {
                    host.run_turn();
                }
            };
            let host = this.clone();
            let needs_messages = move || host.upgrade().is_some_and(|host| host.is_timer_due());
            Host {
                this: this.clone(),
                arrivals: RefCell::default(),
                stage: RefCell::new(Stage::Waiting),
                scheduler: LoopScheduler::new(run, needs_messages),
                flushed: Cell::new(false),
                roll_call: Cell::new(None),
                receipts,
                send: Box::new(send),
            }
        })
    }

    /// Handles a message of the page. If it cannot be decoded, the page is of another version, and the node refuses to take part.
    pub fn handle_message(&self, data: &JsValue) {
        let Some((bytes, port)) = port::unpack(data) else {
            return self.refuse("the page sent a message that is not bytes".into(), Remedy::Reload);
        };
        let batch = match codec::decode::<Batch<ToNode>>(&bytes) {
            Ok(batch) => batch,
            Err(error) => {
                return self
                    .refuse(format!("the page and this Worker have different versions: {error}"), Remedy::Reload);
            }
        };
        if port::is_roll_call(data) {
            self.roll_call.set(Some(batch.sent_at));
        }
        let mut port = port;
        let mut arrivals = vec![Arrival::Time(batch.sent_at)];
        for message in batch.messages {
            match message {
                ToNode::Boot(boot) => self.boot(*boot, port.take(), port::disk_port(data)),
                // This comes before the clock is read. A busy Worker would otherwise run ahead at the old speed.
                ToNode::SetClock(setting) if let Stage::Running(run_loop) = &mut *self.stage.borrow_mut() => {
                    run_loop.clock.set(setting)
                }
                ToNode::Describe { .. } if whole_state::get().is_none() => self.enqueue_after_fetch(message),
                message => arrivals.push(Arrival::Message(Box::new(message), port.take())),
            }
        }
        self.enqueue(arrivals);
    }

    /// Queues a message as soon as the Worker has the functions for the whole state. The node keeps running meanwhile.
    fn enqueue_after_fetch(&self, message: ToNode) {
        let this = self.this.clone();
        spawn_local(async move {
            while !whole_state::fetch().await {
                scope::sleep(RETRY_PAUSE_MS).await;
            }
            if let Some(host) = this.upgrade() {
                host.enqueue([Arrival::Message(Box::new(message), None)]);
            }
        });
    }

    /// Starts the node that `boot` describes, and posts its inputs to `tape`. Only the first call has an effect.
    fn boot(&self, boot: Boot, tape: Option<MessagePort>, keeper: Option<MessagePort>) {
        if !matches!(*self.stage.borrow(), Stage::Waiting) {
            return;
        }
        *self.stage.borrow_mut() = Stage::Opening;
        scope::set_clock_offset(ClockOffset {
            least_ms: boot.ahead_ms_least,
            most_ms: scope::own_wall_ms() - boot.clock.wall_ms,
        });
        let this = self.this.clone();
        spawn_local(async move {
            let mut recovered = recover(&boot, this.clone(), tape, keeper).await;
            loop {
                // If the host was dropped meanwhile, the node is not needed any more.
                let Some(host) = this.upgrade() else { return };
                match recovered {
                    Ok(recovered) if recovered.run_loop.pending_flush.due().is_none() => return host.run(recovered),
                    Ok(_) => {}
                    Err(StartError::Refused(why, remedy)) => return host.refuse(why, remedy),
                    Err(StartError::NoFiles(why)) => return host.refuse_without_files(why),
                }
                drop(host);
                // While the disk is full, what the node found is not flushed, and it must not take part yet.
                scope::sleep(RETRY_PAUSE_MS).await;
                recovered = recovered.and_then(|recovered| recovered.write(&this));
            }
        });
    }

    fn run(&self, recovered: Recovered) {
        let Recovered { mut run_loop, storage, recovery } = recovered;
        run_loop.messages.push(FromNode::Booted { storage, recovery });
        run_loop.report_each_step();
        *self.stage.borrow_mut() = Stage::Running(run_loop);
        self.run_turn();
    }

    /// Queues what has arrived. Runs the loop at once if it is idle, so that a single message does not wait.
    fn enqueue(&self, arrivals: impl IntoIterator<Item = Arrival<MessagePort>>) {
        let mut waiting = self.arrivals.borrow_mut();
        for arrival in arrivals {
            // Peers send also to a node that is still waiting for disk space. Beyond the limit, it loses their
            // messages, as a network may.
            if waiting.len() < ARRIVALS_MAX || !matches!(arrival, Arrival::Frame(..)) {
                waiting.push(arrival);
            }
        }
        drop(waiting);
        let is_due = match &mut *self.stage.borrow_mut() {
            Stage::Running(run_loop) => run_loop.is_due(),
            _ => return,
        };
        // Much can have arrived during a flush. It is taken together, so that it needs only one more flush.
        let follows_flush = self.flushed.get() && self.scheduler.has_just_run();
        if is_due || follows_flush || self.scheduler.is_scheduled() {
            self.scheduler.run_soon();
        } else {
            self.run_turn();
        }
    }

    fn is_timer_due(&self) -> bool {
        match &mut *self.stage.borrow_mut() {
            Stage::Running(run_loop) => run_loop.is_timer_due(),
            _ => false,
        }
    }

    fn run_turn(&self) {
        let next = match &mut *self.stage.borrow_mut() {
            Stage::Running(run_loop) => {
                run_loop.holds_reports = self.receipts.is_page_behind();
                let mut arrivals = self.arrivals.take();
                let next = run_loop.turn(arrivals.drain(..), &self.send);
                // Nothing can arrive during a turn, so the buffer can be reused.
                self.arrivals.replace(arrivals);
                // While time stands, or a leader is alone, no later turn would send these inputs, such as a cut, to the recorder.
                if run_loop.clock.paused_at().is_some() || self.roll_call.get().is_some() {
                    run_loop.record_steps();
                }
                let is_flushing = run_loop.platform.keeper.as_ref().is_some_and(Keeper::is_flushing);
                let has_reported =
                    matches!(next, Ok(NextTurn::At { .. })) && !run_loop.node.has_urgent_news() && !is_flushing;
                if has_reported && let Some(called) = self.roll_call.take() {
                    let sent_at = run_loop.clock.paused_at().map_or(called, |paused| paused.max(called));
                    let messages = Vec::new();
                    (self.send)(Batch { sent_at, messages });
                }
                next
            }
            _ => return,
        };
        if let Some(late_ms) = self.scheduler.end_turn().filter(|_| !self.receipts.is_page_behind()) {
            let wall_us = (late_ms * 1000.0) as u64;
            (self.send)(Batch::of(Instant(0), FromNode::Late { wall_us }));
        }
        match next {
            Ok(NextTurn::AtOnce { stalled: false }) => self.scheduler.run_soon(),
            Ok(NextTurn::AtOnce { stalled: true }) => self.scheduler.run_after_stall(),
            Ok(NextTurn::At { due_wall_ms, flushed }) => {
                self.flushed.set(flushed);
                self.scheduler.run_at(due_wall_ms);
            }
            Err(error) => self.fail(&error),
        }
    }

    fn refuse(&self, why: String, remedy: Remedy) {
        self.end();
        self.send_last(FromNode::Refused { why, remedy });
    }

    fn refuse_without_files(&self, why: String) {
        self.end();
        self.send_last(FromNode::NoFiles { why });
    }

    /// Ends the node after a disk error. Only a new start, which reads the disk again, shows what it has lost.
    fn fail(&self, error: &DiskError) {
        self.end();
        let message = format!("the node's disk failed: {error}");
        self.send_last(FromNode::Died { message });
    }

    /// Sends the reason for the end. It has no time, because the page may have received later messages of this node.
    fn send_last(&self, message: FromNode) {
        (self.send)(Batch::of(Instant(0), message));
    }

    fn end(&self) {
        let mut stage = self.stage.borrow_mut();
        let ports = match mem::replace(&mut *stage, Stage::Ended(None)) {
            Stage::Running(run_loop) => {
                let mut ports = run_loop.platform.ports;
                ports.close();
                Some(ports)
            }
            Stage::Ended(ports) => ports,
            Stage::Waiting | Stage::Opening => None,
        };
        *stage = Stage::Ended(ports);
        drop(stage);
        self.arrivals.borrow_mut().clear();
        self.scheduler.run_at(None);
    }
}

/// The most messages that wait for a node that boots, or for its next turn. Further messages of other nodes are dropped.
const ARRIVALS_MAX: usize = 65_536;

/// The reasons why a node cannot take part.
enum StartError {
    /// The node was refused: the reason, and what helps.
    Refused(String, Remedy),
    /// The browser gives the page no files.
    NoFiles(String),
}

/// A node that is started from its disk.
struct Recovered {
    run_loop: Box<RunLoop<WorkerPlatform>>,
    storage: Storage,
    recovery: Recovery,
}

impl Recovered {
    /// Writes what the node wants on disk before it takes part. If the disk is full, a part of it waits.
    fn write(mut self, host: &Weak<Host>) -> Result<Recovered, StartError> {
        let send = |batch: Batch<FromNode>| {
            if let Some(host) = host.upgrade() {
                (host.send)(batch);
            }
        };
        self.run_loop.carry_out(&send).map_err(start_error)?;
        Ok(self)
    }
}

fn start_error(error: impl Into<StorageError>) -> StartError {
    match error.into() {
        StorageError::NotGiven(why) => StartError::NoFiles(why),
        error => StartError::Refused(error.to_string(), Remedy::Restart),
    }
}

/// Opens the disk. If the node continues from a past instant, the disk gets the log of that instant. While the disk is
/// full, it tries again.
async fn open(directory: &str, boot: &Boot, host: &Weak<Host>) -> Result<storage::Opened, StorageError> {
    let resumes_from = boot.resume.as_ref().and_then(|resume| resume.file.as_ref());
    loop {
        let opened = storage::open(directory, boot.id).await.and_then(|mut opened| {
            resumes_from.map_or(Ok(()), |file| opened.disk.replace(file))?;
            Ok(opened)
        });
        match (opened, host.upgrade()) {
            (Err(StorageError::NoRoom(why)), Some(host)) => {
                let lacking = Some(why);
                (host.send)(Batch::of(Instant(0), FromNode::Room { lacking }));
            }
            (opened, _) => return opened,
        }
        scope::sleep(RETRY_PAUSE_MS).await;
    }
}

/// Opens the files that the keeper has at the other end of a port. After a rollback, the page has given it the new ones.
async fn open_kept(port: Option<MessagePort>, host: Weak<Host>) -> Result<(storage::Opened, Keeper), StorageError> {
    let port = port.ok_or_else(|| StorageError::Failed("the page has no place for its log".to_owned()))?;
    let go_on = move || host.upgrade().into_iter().for_each(|host| host.enqueue([]));
    let (keeper, files, files_were_missing) = Keeper::open(port, go_on).await;
    let disk = WorkerDisk::new(files)?;
    Ok((storage::Opened { disk, files_were_missing }, keeper))
}

/// Opens the disk and starts the node from it, or from the state in `boot`.
async fn recover(
    boot: &Boot,
    host: Weak<Host>,
    tape: Option<MessagePort>,
    keeper: Option<MessagePort>,
) -> Result<Recovered, StartError> {
    let started = scope::wall_ms();
    let (opened, storage, keeper) = match &boot.directory {
        Ok(directory) => (open(directory, boot, &host).await.map_err(start_error)?, Storage::Opfs, None),
        Err(why) => {
            let (opened, keeper) = open_kept(keeper, host.clone()).await.map_err(start_error)?;
            (opened, Storage::Tab { why: why.clone() }, Some(keeper))
        }
    };
    let has_state = boot.resume.as_ref().is_some_and(|resume| resume.state.is_some());
    if has_state && !whole_state::fetch().await {
        let why = "its Worker could not load its code".to_owned();
        return Err(StartError::Refused(why, Remedy::Restart));
    }
    let durability = match opened.files_were_missing && boot.boot > 1 {
        true => Durability::Cleared,
        false => Durability::Kept,
    };
    let (this, receiver) = (host.clone(), host);
    let receive = move |from: NodeId, bytes: Vec<u8>| {
        if let Some(host) = receiver.upgrade() {
            host.enqueue([Arrival::Frame(from, bytes)]);
        }
    };
    let platform = WorkerPlatform { ports: Ports::new(receive), tape, keeper };
    let (mut run_loop, mut recovery) =
        run_loop::start(boot, opened.disk, durability, platform).map_err(|unable| match unable {
            node::storage::StorageReadError::Disk(error) => start_error(error),
            node::storage::StorageReadError::Refused(why, remedy) => StartError::Refused(why, remedy),
        })?;
    // All Workers run one version, so each can read the entry that names a disk.
    let (node, outbox) = (&mut run_loop.node, &mut run_loop.outbox);
    node.handle_input(node.now(), NodeInput::NameDisks(true), outbox);
    recovery.wall_ms = scope::wall_ms() - started;
    let recovered = Recovered { run_loop: Box::new(run_loop), storage, recovery };
    recovered.write(&this)
}
