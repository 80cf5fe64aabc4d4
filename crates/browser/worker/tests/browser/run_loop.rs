//! Single turns of the run loop, on a disk that fails or is full.

use std::cell::{Cell, RefCell};
use std::iter;
use std::rc::Rc;

use js_sys::Uint8Array;
use node::batch::Batch;
use node::clock::{Clock, ClockSetting};
use node::codec;
use node::disk::{MemoryLog, RawFile, Refusal};
use node::pending_flush::RETRY_PAUSE_MS;
use node::protocol::{FromNode, Reply, Request, RequestId, ToNode};
use node::record::{Step, TapeSegment};
use node::run_loop::{Arrival, NextTurn};
use node::{Node, NodeConfig, NodeOutbox};
use raft_core::{Instant, NodeId, Role, Term};
use wasm_bindgen::JsCast;
use wasm_bindgen::prelude::Closure;
use wasm_bindgen_test::wasm_bindgen_test;
use web_sys::{MessageChannel, MessageEvent};
use worker::platform::WorkerPlatform;
use worker::port::Ports;
use worker::scope;
use worker::storage::WorkerDisk;

use crate::slot;

type RunLoop = node::run_loop::RunLoop<WorkerPlatform>;

/// A file that can be flushed a limited number of times, with a given duration each time, and that can be full.
struct SmallFile {
    file: MemoryLog,
    flushes: Rc<Cell<u32>>,
    is_full: Rc<Cell<bool>>,
    flush_ms: f64,
}

impl RawFile for SmallFile {
    fn write_at(&mut self, at: u64, bytes: &[u8]) -> Result<f64, Refusal> {
        self.file.write_at(at, bytes)
    }

    fn read_at(&mut self, at: u64, into: &mut [u8]) -> Result<f64, Refusal> {
        self.file.read_at(at, into)
    }

    fn size(&mut self) -> Result<f64, Refusal> {
        self.file.size()
    }

    fn truncate(&mut self, bytes: u64) -> Result<(), Refusal> {
        self.file.truncate(bytes)
    }

    fn flush(&mut self, end: u64) -> Result<(), Refusal> {
        let failed = || Refusal::Failed("a cable".to_owned());
        let left = self.flushes.get().checked_sub(1).ok_or_else(failed)?;
        if self.is_full.get() {
            return Err(Refusal::NoRoom("the disk is full".to_owned()));
        }
        self.flushes.set(left);
        let until = scope::wall_ms() + self.flush_ms;
        while scope::wall_ms() < until {}
        self.file.flush(end)
    }
}

#[wasm_bindgen_test]
async fn nothing_that_depends_on_a_failed_flush_is_sent() {
    // Enough flushes for the vote and the first entry of the term.
    let flushes = Rc::new(Cell::new(2));
    let mut run_loop = run_loop(&flushes, 0.0);
    let sent = RefCell::new(Vec::new());
    let send = |batch: Batch<FromNode>| sent.borrow_mut().extend(batch.messages);
    while flushes.get() > 0 {
        run_loop.turn(iter::empty(), &send).expect("there is room");
        scope::sleep(10).await;
    }
    let leads = |message: &FromNode| matches!(message, FromNode::Leading { .. });
    assert!(sent.borrow().iter().any(leads), "{sent:?}");
    sent.borrow_mut().clear();
    let message = ToNode::Request { request: RequestId(1), body: Request::OpenSession { nonce: 1 } };
    let failed = run_loop.turn(iter::once(Arrival::Message(Box::new(message), None)), &send);
    assert_eq!(failed.unwrap_err().to_string(), "the browser refused to flush the log: a cable");
    assert!(sent.borrow().is_empty(), "{sent:?}");
}

/// While the disk is full, the node keeps running, reports this once and retries now and then. It acknowledges the
/// writes when they are flushed.
#[wasm_bindgen_test]
async fn a_node_with_a_full_disk_keeps_running_and_acknowledges_later() {
    let (flushes, is_full) = (Rc::new(Cell::new(u32::MAX)), Rc::new(Cell::new(false)));
    let mut run_loop = run_loop_on(&flushes, 0.0, &is_full);
    let sent = RefCell::new(Vec::new());
    let send = |batch: Batch<FromNode>| {
        let messages = batch.messages.into_iter();
        sent.borrow_mut().extend(messages.filter(|message| !matches!(message, FromNode::Report(_))));
    };
    let leads = |sent: &[FromNode]| sent.iter().any(|message| matches!(message, FromNode::Leading { .. }));
    while !leads(&sent.borrow()) || run_loop.synced.is_some() || run_loop.outbox.sync.is_some() {
        run_loop.turn(iter::empty(), &send).expect("the disk is sound");
        scope::sleep(10).await;
    }
    sent.borrow_mut().clear();
    is_full.set(true);
    let ask = |number, body| {
        let request = RequestId(number);
        Arrival::Message(Box::new(ToNode::Request { request, body }), None)
    };
    let open_session = |number| ask(number, Request::OpenSession { nonce: number });
    let started = scope::wall_ms();
    let mut turns = 0;
    while scope::wall_ms() < started + 2.5 * f64::from(RETRY_PAUSE_MS) {
        turns += 1;
        let next = run_loop.turn(iter::once(open_session(turns)), &send).expect("a full disk is no failure");
        assert!(
            matches!(next, NextTurn::At { due_wall_ms: Some(due), .. } if due <= scope::wall_ms() + f64::from(RETRY_PAUSE_MS)),
            "it retries soon: {next:?}"
        );
        scope::sleep(20).await;
    }
    let lacking = Some("the disk is full".to_owned());
    assert_eq!(*sent.borrow(), [FromNode::Room { lacking }], "reported once, and nothing acknowledged");
    sent.borrow_mut().clear();
    // Committed data can be read all the while.
    let label = ftqueue::Label(7);
    let read = ask(1_000, Request::Read(ftqueue::Read::GetQid { label }));
    run_loop.turn(iter::once(read), &send).expect("a full disk is no failure");
    let answered = |message: &FromNode| matches!(message, FromNode::Reply { request: RequestId(1_000), .. });
    assert!(sent.borrow().iter().any(answered), "{:?}", sent.borrow());
    sent.borrow_mut().clear();

    is_full.set(false);
    let started = scope::wall_ms();
    while sent.borrow().len() <= turns as usize {
        run_loop.turn(iter::empty(), &send).expect("the disk is sound");
        assert!(scope::wall_ms() < started + 5_000.0, "{:?}", sent.borrow());
        scope::sleep(10).await;
    }
    let sent = sent.borrow();
    assert_eq!(sent[0], FromNode::Room { lacking: None });
    let opened = |message: &FromNode| matches!(message, FromNode::Reply { reply: Reply::SessionOpened(_), .. });
    assert_eq!(sent.iter().filter(|message| opened(message)).count(), turns as usize);
}

/// The marker that confirms a flush is written with the next write, or by itself a little later.
#[wasm_bindgen_test]
async fn a_marker_waits_for_the_next_write_but_not_for_long() {
    let mut run_loop = run_loop(&Rc::new(Cell::new(u32::MAX)), 0.0);
    let send = |_: Batch<FromNode>| {};
    let written =
        |run_loop: &mut RunLoop| run_loop.disk.files_mut()[0].size().expect("files in memory know how long they are");
    while run_loop.node.view().role != Role::Leader || !run_loop.outbox.disk.is_empty() || run_loop.synced.is_some() {
        run_loop.turn(iter::empty(), &send).expect("the disk is sound");
        scope::sleep(10).await;
    }
    let before = written(&mut run_loop);
    let request = RequestId(1);
    let body = Request::OpenSession { nonce: 1 };
    let message = ToNode::Request { request, body };
    let arrival = Arrival::Message(Box::new(message), None);
    let next = run_loop.turn(iter::once(arrival), &send).expect("the disk is sound");
    let with_the_session = written(&mut run_loop);
    assert!(with_the_session > before);
    assert!(!run_loop.outbox.disk.is_empty(), "the marker waits");
    let is_due_soon =
        matches!(next, NextTurn::At { due_wall_ms: Some(due), flushed: true } if due <= scope::wall_ms() + 30.0);
    assert!(is_due_soon, "{next:?}");
    scope::sleep(30).await;
    run_loop.turn(iter::empty(), &send).expect("the disk is sound");
    assert_eq!(written(&mut run_loop), run_loop.node.status().disk_bytes as f64);
    assert!(written(&mut run_loop) > with_the_session && run_loop.outbox.disk.is_empty());
}

/// A loop that goes from flush to flush must still receive messages in between, for example that time is slowed down.
#[wasm_bindgen_test]
async fn a_node_receives_messages_between_two_slow_flushes() {
    let flushes = Rc::new(Cell::new(u32::MAX));
    let mut run_loop = run_loop(&flushes, 320.0);
    let send = |_: Batch<FromNode>| {};
    while flushes.get() == u32::MAX {
        run_loop.turn(iter::empty(), &send).expect("the disk is sound");
        scope::sleep(10).await;
    }
    // The node is a candidate, and its vote is durable. Before the node learns this, time is stopped.
    let stopped = ClockSetting { rate: 0.0, ..slot::clock() };
    let message = ToNode::SetClock(stopped);
    let arrival = Arrival::Message(Box::new(message), None);
    let next = run_loop.turn(iter::once(arrival), &send).expect("the disk is sound");
    assert_eq!(flushes.get(), u32::MAX - 2, "one flush a turn");
    assert_eq!(next, NextTurn::AtOnce { stalled: true }, "and the next turn comes at once");
    let now = run_loop.clock.now(scope::wall_ms());
    scope::sleep(30).await;
    assert_eq!(run_loop.clock.now(scope::wall_ms()), now, "it knows that time is stopped");
    assert!(run_loop.synced.is_some(), "the node learns of the flush after it has received the messages");
}

/// A Worker can be terminated while its disk writes. A recorder that did not know of the write would find more on the
/// disk at the next boot than the node had written as far as it knows, and report a violation.
#[wasm_bindgen_test]
async fn the_recorder_receives_inputs_before_their_writes() {
    let mut run_loop = run_loop(&Rc::new(Cell::new(0)), 0.0);
    run_loop.node.record();
    let channel = MessageChannel::new().expect("a channel");
    run_loop.platform.tape = Some(channel.port2());
    let segments = Rc::new(RefCell::new(Vec::new()));
    let receive = {
        let segments = Rc::clone(&segments);
        Closure::<dyn FnMut(MessageEvent)>::new(move |event: MessageEvent| {
            let bytes = event.data().unchecked_into::<Uint8Array>().to_vec();
            segments.borrow_mut().push(codec::decode::<TapeSegment>(&bytes).expect("a segment"));
        })
    };
    channel.port1().set_onmessage(Some(receive.as_ref().unchecked_ref()));
    // The node starts an election, writes its vote, and ends in the middle of the flush.
    while run_loop.turn(iter::empty(), &|_| {}).is_ok() {
        scope::sleep(10).await;
    }
    assert_eq!(run_loop.node.view().term, Term(1), "it has written its vote");
    // Posted messages arrive a little later.
    for _ in 0..1_000 {
        if segments.borrow().is_empty() {
            scope::sleep(1).await;
        }
    }
    let segments = segments.borrow();
    let steps = segments.iter().flat_map(|segment| match segment {
        TapeSegment::Steps(steps) => steps.as_slice(),
        _ => &[],
    });
    let mut recorder = self::run_loop(&Rc::new(Cell::new(0)), 0.0).node;
    let mut outbox = NodeOutbox::default();
    for step in steps.cloned() {
        match step {
            Step::Take(at, input) => recorder.handle_input(at, input, &mut outbox),
            Step::Flush => recorder.flush(&mut outbox),
        }
    }
    assert_eq!(recorder.view().term, Term(1), "and the recorder knows it");
    assert!(outbox.sync.is_some(), "with the write that was interrupted");
}

fn run_loop(flushes: &Rc<Cell<u32>>, flush_ms: f64) -> RunLoop {
    run_loop_on(flushes, flush_ms, &Rc::default())
}

fn run_loop_on(flushes: &Rc<Cell<u32>>, flush_ms: f64, is_full: &Rc<Cell<bool>>) -> RunLoop {
    let disk =
        SmallFile { file: MemoryLog::default(), flushes: Rc::clone(flushes), is_full: Rc::clone(is_full), flush_ms };
    let boot = slot::boot(1, 1, None);
    let mut outbox = NodeOutbox::default();
    let (node, _) =
        Node::boot(NodeConfig::from(&boot), [&[], &[]], Instant(0), &mut outbox).expect("a good configuration");
    let ports = Ports::new(|_: NodeId, _: Vec<u8>| {});
    let disk = WorkerDisk::new([Box::new(disk), Box::new(MemoryLog::default())])
        .expect("files in memory know how long they are");
    let platform = WorkerPlatform { ports, tape: None, keeper: None };
    RunLoop::new(node, Clock::new(boot.clock), disk, platform, outbox)
}
