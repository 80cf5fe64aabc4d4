//! The Workers of the nodes.
//!
//! From the crate `worker`, the page uses only the name of the build, the names of log files and the form of messages. Everything else
//! that it knows about nodes arrives in messages.

use std::cell::{Cell, RefCell};

use js_sys::{Array, Object, Reflect};
use model::Input;
use node::batch::Batch;
use node::codec;
use node::protocol::{Boot, FromNode, Remedy, ToNode};
use raft_core::{Instant, NodeId};
use wasm_bindgen::prelude::*;
use web_sys::{ErrorEvent, MessageChannel, MessageEvent, MessagePort, Worker, WorkerOptions, WorkerType};

use super::keeper;
use crate::{browser, host};

struct Running {
    id: NodeId,
    worker: Worker,
    _on_message: Closure<dyn FnMut(MessageEvent)>,
    _on_error: Closure<dyn FnMut(ErrorEvent)>,
}

thread_local! {
    static RUNNING: RefCell<Vec<Running>> = const { RefCell::new(Vec::new()) };
    /// Whether the page shows no heartbeats, so that reports of them can wait.
    static PAGE_DOZES: Cell<bool> = const { Cell::new(false) };
}

/// Starts a Worker for a node.
pub(crate) fn start(id: NodeId) {
    if let Err(error) = try_to_start(id) {
        let error = browser::error_text(&error);
        let why = format!("the browser could not start a Worker for {id}: {error}");
        fail(id, why, Remedy::Restart);
    }
}

fn try_to_start(id: NodeId) -> Result<(), JsValue> {
    let options = WorkerOptions::new();
    options.set_type(WorkerType::Module);
    options.set_name(&id.to_string());
    let worker = Worker::new_with_options("worker.js", &options)?;
    let on_message = Closure::<dyn FnMut(MessageEvent)>::new(move |event: MessageEvent| receive(id, &event.data()));
    let on_error = Closure::<dyn FnMut(ErrorEvent)>::new(move |event: ErrorEvent| {
        event.prevent_default();
        // If the script did not load, the event has no message.
        let why = browser::get(&event, "message").as_string().unwrap_or_default();
        fail(id, why, Remedy::Restart);
    });
    worker.set_onmessage(Some(on_message.as_ref().unchecked_ref()));
    worker.set_onerror(Some(on_error.as_ref().unchecked_ref()));
    // The code of the nodes is the page's own module, so nothing has to be fetched or compiled again.
    let parcel = Object::new();
    Reflect::set(&parcel, &"module".into(), &wasm_bindgen::module())?;
    let posted = worker.post_message(&parcel);
    RUNNING.with_borrow_mut(|running| {
        running.push(Running { id, worker, _on_message: on_message, _on_error: on_error });
    });
    posted
}

fn receive(id: NodeId, data: &JsValue) {
    if let Some(number) = worker::port::receipt(data) {
        let parcel = parcel(&empty_batch(Instant(0)));
        worker::port::note_receipt(&parcel, number);
        post_parcel(id, &parcel, &[]);
    }
    let segments = browser::get(data, "segments").as_f64().unwrap_or_default() as u32;
    match decode(data) {
        Ok(batch) => host::input(Input::Node { id, batch, segments }),
        Err(why) => fail(id, format!("its Worker sent a message that cannot be decoded: {why}"), Remedy::Reload),
    }
    browser::catch_up();
}

fn decode(data: &JsValue) -> Result<Batch<FromNode>, String> {
    let (bytes, _) = worker::port::unpack(data).ok_or("not bytes")?;
    codec::decode(&bytes).map_err(|error| error.to_string())
}

fn fail(id: NodeId, why: String, remedy: Remedy) {
    host::input(Input::WorkerFailed { id, why, remedy });
}

/// Ends a node's Worker at once.
pub(crate) fn end(id: NodeId) {
    let ended = RUNNING.with_borrow_mut(|running| {
        let position = running.iter().position(|running| running.id == id)?;
        Some(running.swap_remove(position))
    });
    if let Some(ended) = ended {
        ended.worker.set_onmessage(None);
        ended.worker.set_onerror(None);
        ended.worker.terminate();
        // The closures may be running at this moment, so they are dropped later.
        browser::after(0, move || drop(ended));
    }
}

/// Starts the node in its Worker. Returns the port on which its inputs arrive, if it is recorded.
pub(crate) fn boot(boot: Box<Boot>, sent_at: Instant, is_recorded: bool) -> Option<MessagePort> {
    let tape = is_recorded.then(|| MessageChannel::new().ok()).flatten();
    let id = boot.id;
    let is_kept = boot.directory.is_err() && browser::processes().is_none();
    let disk = is_kept.then(|| keeper::open(boot.epoch, id)).flatten();
    let parcel = parcel(&Batch::of(sent_at, ToNode::Boot(boot)));
    post_parcel(id, &parcel, &[("port", tape.as_ref().map(MessageChannel::port1)), ("disk", disk)]);
    tape.map(|tape| tape.port2())
}

/// Gives two Workers the ends of one channel.
pub(crate) fn connect([one, other]: [NodeId; 2], sent_at: Instant) {
    let channel = match MessageChannel::new() {
        Ok(channel) => channel,
        Err(error) => return fail(one, browser::error_text(&error), Remedy::Reload),
    };
    for (id, peer, port) in [(one, other, channel.port1()), (other, one, channel.port2())] {
        post_parcel(id, &parcel(&Batch::of(sent_at, ToNode::Connect { peer })), &[("port", Some(port))]);
    }
}

/// Sends messages to a node.
pub(crate) fn post(id: NodeId, batch: &Batch<ToNode>) {
    post_parcel(id, &parcel(batch), &[]);
}

/// Asks a node to say when it has reported everything up to an instant.
pub(crate) fn ask_for_reports(id: NodeId, until: Instant) {
    let parcel = parcel(&empty_batch(until));
    worker::port::note_roll_call(&parcel);
    post_parcel(id, &parcel, &[]);
}

/// Tells the Workers whether their reports of mere heartbeats can wait, if that has changed.
pub(crate) fn set_page_dozes(dozes: bool) {
    if PAGE_DOZES.replace(dozes) != dozes {
        let model = host::model();
        for id in model.members() {
            post(id, &empty_batch(model.now()));
        }
    }
}

fn empty_batch(sent_at: Instant) -> Batch<ToNode> {
    let messages = Vec::new();
    Batch { sent_at, messages }
}

/// Returns the object to post to a Worker.
fn parcel(batch: &Batch<ToNode>) -> Object {
    let parcel = worker::port::parcel(&codec::encode(batch));
    if PAGE_DOZES.get() {
        worker::port::note_that_page_dozes(&parcel);
    }
    parcel
}

/// Posts a parcel with ports, each under its name.
fn post_parcel(id: NodeId, parcel: &Object, ports: &[(&str, Option<MessagePort>)]) {
    RUNNING.with_borrow(|running| {
        let Some(Running { worker, .. }) = running.iter().find(|running| running.id == id) else {
            return;
        };
        let transferred = Array::new();
        for (name, port) in ports {
            if let Some(port) = port {
                let _ = Reflect::set(parcel, &(*name).into(), port);
                transferred.push(port);
            }
        }
        // A Worker that has just failed takes no messages. Its error event reports the failure.
        let _ = worker.post_message_with_transfer(parcel, &transferred);
    });
}
