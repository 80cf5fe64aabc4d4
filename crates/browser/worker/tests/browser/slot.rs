//! Runs a node in the Worker of the tests. The test takes the place of the page.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use ftqueue::{Answer, Label, QueueId, Sequence, SessionId, Write};
use js_sys::{Function, Reflect};
use netem::LinkSettings;
use node::Epoch;
use node::batch::Batch;
use node::clock::ClockSetting;
use node::codec;
use node::disk::MemoryLog;
use node::protocol::{Boot, FromNode, Recovery, Reply, Report, Request, RequestId, Storage, ToNode};
use raft_core::{COMPACT_AFTER_ENTRIES, Instant, NodeId, Options, Rules, Term, Timing};
use wasm_bindgen::JsValue;
use web_sys::{MessageChannel, MessagePort};
use worker::host::Host;
use worker::storage::{self, WorkerDisk};
use worker::{port, scope};

/// How long a test waits for a message, in milliseconds.
const PATIENCE_MS: f64 = 5_000.0;

/// The reason why the nodes of a test have their logs in memory.
pub(crate) const IN_MEMORY: &str = "a test keeps nothing";

/// A node and the messages that it has sent.
pub(crate) struct NodeSlot {
    pub(crate) id: NodeId,
    host: Rc<Host>,
    received: Rc<RefCell<Vec<FromNode>>>,
    requests: Cell<u64>,
    /// The other end of the node's port to the keeper of its files. It has no files, and answers each flush.
    pub(crate) keeper: MessagePort,
    disk: MessagePort,
}

impl NodeSlot {
    /// Creates a host without a boot message.
    pub(crate) fn unbooted(id: u8) -> NodeSlot {
        let received: Rc<RefCell<Vec<FromNode>>> = Rc::default();
        let messages = Rc::clone(&received);
        let host = Host::new(move |batch| messages.borrow_mut().extend(batch.messages));
        let channel = MessageChannel::new().unwrap();
        let keeper = channel.port1();
        keeper.post_message(&JsValue::NULL).unwrap();
        keeper.set_onmessage(Some(&Function::new_with_args("{ data }", "if (!data) this.postMessage(0)")));
        NodeSlot { keeper, disk: channel.port2(), id: NodeId(id), host, received, requests: Cell::default() }
    }

    /// Boots a node of a cluster of `members`.
    pub(crate) fn boot(id: u8, members: u8, directory: Option<&str>) -> NodeSlot {
        let slot = NodeSlot::unbooted(id);
        slot.send(&ToNode::Boot(Box::new(boot(id, members, directory))));
        slot
    }

    pub(crate) fn send(&self, message: &ToNode) {
        self.post(&bytes(message), None);
    }

    pub(crate) fn connect(&self, peer: NodeId, port: MessagePort) {
        self.post(&bytes(&ToNode::Connect { peer }), Some(port));
    }

    pub(crate) fn post(&self, bytes: &[u8], port: Option<MessagePort>) {
        let parcel = port::parcel(bytes);
        Reflect::set(&parcel, &"disk".into(), &self.disk).unwrap();
        if let Some(port) = port {
            Reflect::set(&parcel, &"port".into(), &port).unwrap();
        }
        self.host.handle_message(&parcel);
    }

    /// Returns the first result of `find` on all messages of the node, and waits for it.
    pub(crate) async fn wait_for<T>(&self, what: &str, find: impl Fn(&FromNode) -> Option<T>) -> T {
        let started = scope::wall_ms();
        loop {
            if let Some(found) = self.received.borrow().iter().find_map(&find) {
                return found;
            }
            let waited = scope::wall_ms() - started;
            assert!(waited < PATIENCE_MS, "{} sent no {what}, but {:?}", self.id, self.received.borrow());
            scope::sleep(2).await;
        }
    }

    pub(crate) fn has_received(&self, find: impl Fn(&FromNode) -> Option<()>) -> bool {
        self.received.borrow().iter().any(|message| find(message).is_some())
    }

    /// Removes and returns all messages so far.
    pub(crate) fn take_messages(&self) -> Vec<FromNode> {
        self.received.take()
    }

    pub(crate) async fn booted(&self) -> (Storage, Recovery) {
        self.wait_for("Booted", |message| match message {
            FromNode::Booted { storage, recovery } => Some((storage.clone(), recovery.clone())),
            _ => None,
        })
        .await
    }

    pub(crate) async fn refused(&self) -> String {
        self.wait_for("Refused", |message| match message {
            FromNode::Refused { why, .. } => Some(why.clone()),
            _ => None,
        })
        .await
    }

    pub(crate) async fn leading(&self) -> Term {
        self.wait_for("Leading", |message| match message {
            FromNode::Leading { term } => Some(*term),
            _ => None,
        })
        .await
    }

    pub(crate) async fn reports<T>(&self, what: &str, find: impl Fn(&Report) -> Option<T>) -> T {
        self.wait_for(what, |message| match message {
            FromNode::Report(report) => find(report),
            _ => None,
        })
        .await
    }

    pub(crate) fn request(&self, body: Request) -> RequestId {
        self.request_together([body])[0]
    }

    /// Sends all requests in one batch, as the page does at the end of a task.
    pub(crate) fn request_together(&self, bodies: impl IntoIterator<Item = Request>) -> Vec<RequestId> {
        let (mut requests, mut messages) = (Vec::new(), Vec::new());
        for body in bodies {
            let request = RequestId(self.requests.get() + 1);
            self.requests.set(request.0);
            requests.push(request);
            messages.push(ToNode::Request { request, body });
        }
        let sent_at = Instant(0);
        self.post(&codec::encode(&Batch { sent_at, messages }), None);
        requests
    }

    pub(crate) async fn reply_to(&self, request_id: RequestId) -> Reply {
        self.wait_for("Reply", |message| match message {
            FromNode::Reply { request, reply } if *request == request_id => Some(*reply),
            _ => None,
        })
        .await
    }

    pub(crate) async fn open_session(&self) -> SessionId {
        let request_id = self.request(Request::OpenSession { nonce: 0 });
        match self.reply_to(request_id).await {
            Reply::SessionOpened(session) => session,
            other => panic!("{other:?}"),
        }
    }

    pub(crate) async fn write(&self, session: SessionId, sequence: u64, write: Write) -> Answer {
        let request_id = self.request(Request::Write { session, sequence: Sequence(sequence), write });
        match self.reply_to(request_id).await {
            Reply::Answered(Ok(answer)) => answer,
            other => panic!("{other:?}"),
        }
    }

    pub(crate) async fn create_queue(&self, session: SessionId, sequence: u64, label: i64) -> QueueId {
        match self.write(session, sequence, Write::CreateQueue { label: Label(label) }).await {
            Answer::Qid(qid) => qid,
            other => panic!("{other:?}"),
        }
    }
}

/// Returns the bytes that a page posts for this message.
pub(crate) fn bytes(message: &ToNode) -> Vec<u8> {
    codec::encode(&Batch::of(Instant(0), message.clone()))
}

/// Returns the boot message of a node with links of a millisecond, in real time.
pub(crate) fn boot(id: u8, members: u8, directory: Option<&str>) -> Boot {
    Boot {
        options: Options::default(),
        id: NodeId(id),
        members: (1..=members).map(NodeId).collect(),
        timing: Timing::default(),
        rules: Rules::default(),
        compact_after: COMPACT_AFTER_ENTRIES,
        boot: 1,
        epoch: Epoch::default(),
        seed: u64::from(id),
        clock: clock(),
        ahead_ms_least: 0.0,
        directory: directory.map(String::from).ok_or_else(|| IN_MEMORY.into()),
        links: (1..=members).filter(|peer| *peer != id).map(|peer| (NodeId(peer), quick())).collect(),
        resume: None,
    }
}

pub(crate) fn clock() -> ClockSetting {
    ClockSetting { wall_ms: scope::wall_ms(), virtual_now: Instant(0), rate: 1.0, until: None }
}

pub(crate) fn quick() -> LinkSettings {
    LinkSettings { delay_us: 1_000, jitter_us: 0, loss: 0.0, duplicate: 0.0, reorder: false, cut: false }
}

/// Connects two nodes with a channel, as the page does.
pub(crate) fn join(one: &NodeSlot, other: &NodeSlot) {
    let channel = MessageChannel::new().unwrap();
    one.connect(other.id, channel.port1());
    other.connect(one.id, channel.port2());
}

/// Returns a directory that no other test uses.
pub(crate) fn fresh(name: &str) -> String {
    format!("ftqueue-test/{name}-{}", scope::wall_ms())
}

/// Opens the first log file of a node, with an empty second one.
pub(crate) async fn first_file(directory: &str, id: u8) -> WorkerDisk {
    let storage::OpenedFile { log, .. } =
        storage::open_file(directory, &format!("node-{id}.wal")).await.expect("the log opens");
    WorkerDisk::new([log, Box::new(MemoryLog::default())]).expect("a file knows how long it is")
}
