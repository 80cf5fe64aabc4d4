//! The Worker of the recorder. It is fetched after the first election, and all messages for it wait here until it runs.

use std::cell::RefCell;

use js_sys::{Array, Object, Reflect, Uint8Array};
use model::LaterInput;
use node::codec;
use page_protocol::ToRecorder;
use raft_core::NodeId;
use wasm_bindgen::prelude::*;
use web_sys::{
    ErrorEvent, MessageChannel, MessageEvent, MessagePort, OffscreenCanvas, Worker, WorkerOptions, WorkerType,
};

use super::{browser, host};

#[derive(Default)]
struct Connection {
    worker: Option<Worker>,
    /// Whether the Worker has got its first message.
    has_begun: bool,
    /// The messages that wait for that, each with the values that move with it.
    waiting: Vec<(Object, Array)>,
    /// The running nodes whose ports wait, each with its place in `waiting`.
    waiting_ports: Vec<(NodeId, usize)>,
    /// The canvas of the timeline, until the recorder takes it.
    canvas: Option<OffscreenCanvas>,
    /// The file that has come with the last messages.
    file: JsValue,
}

thread_local! {
    static CONNECTION: RefCell<Connection> = RefCell::default();
}

/// Keeps the canvas of the timeline for the recorder.
pub fn set_canvas(canvas: Option<OffscreenCanvas>) {
    CONNECTION.with_borrow_mut(|connection| connection.canvas = canvas);
}

/// Gives the recorder the catalogue of the page's language. Call this before the recorder starts.
pub(crate) fn send_catalogue(file: &str) {
    let parcel = Object::new();
    let _ = Reflect::set(&parcel, &"catalogue".into(), &file.into());
    CONNECTION.with_borrow_mut(|connection| connection.waiting.push((parcel, Array::new())));
}

/// Starts to fetch the recorder.
pub(super) fn start() {
    let options = WorkerOptions::new();
    options.set_type(WorkerType::Module);
    options.set_name("recorder");
    let Ok(worker) = Worker::new_with_options("recorder-worker.js", &options) else {
        return host::answer(LaterInput::NoRecorder);
    };
    let on_message = Closure::<dyn FnMut(MessageEvent)>::new(|event: MessageEvent| {
        let data = event.data();
        let bytes = browser::get(&data, "bytes").dyn_into::<Uint8Array>().ok();
        let messages = bytes.and_then(|bytes| codec::decode(&bytes.to_vec()).ok());
        CONNECTION.with_borrow_mut(|connection| connection.file = browser::get(&data, "file"));
        host::answer(messages.map_or(LaterInput::RecorderFailed, LaterInput::Recorder));
        browser::catch_up();
    });
    let on_error = Closure::<dyn FnMut(ErrorEvent)>::new(|event: ErrorEvent| {
        event.prevent_default();
        host::answer(LaterInput::RecorderFailed);
    });
    // The recorder lasts as long as the page.
    worker.set_onmessage(Some(on_message.into_js_value().unchecked_ref()));
    worker.set_onerror(Some(on_error.into_js_value().unchecked_ref()));
    CONNECTION.with_borrow_mut(|connection| connection.worker = Some(worker));
}

/// Sends the first message with the canvas, then all that have waited.
pub(super) fn begin(first: &ToRecorder) {
    let (canvas, waiting) = CONNECTION.with_borrow_mut(|connection| {
        connection.has_begun = true;
        connection.waiting_ports.clear();
        (connection.canvas.take(), std::mem::take(&mut connection.waiting))
    });
    post(first, canvas.as_ref().map(|canvas| ("canvas", canvas.as_ref())));
    CONNECTION.with_borrow(|connection| {
        for (parcel, transferred) in waiting {
            connection.post(&parcel, &transferred);
        }
    });
}

/// Ends the recorder for good.
pub(super) fn end() {
    if let Some(worker) = CONNECTION.take().worker {
        worker.terminate();
    }
}

/// Returns the file that has come with the last messages.
pub(super) fn take_file() -> JsValue {
    CONNECTION.with_borrow_mut(|connection| std::mem::take(&mut connection.file))
}

/// Gives the recorder the port through which a node sends its inputs.
pub(super) fn attach(node: NodeId, boot: u32, port: &MessagePort) {
    post(&ToRecorder::Attach { node, boot }, Some(("port", port)));
}

/// Sends a message. `moved` is a value that moves to the recorder, with its name.
pub(super) fn post(message: &ToRecorder, moved: Option<(&str, &JsValue)>) {
    let (parcel, transferred) = (Object::new(), Array::new());
    let bytes = Uint8Array::from(codec::encode(message).as_slice());
    let _ = Reflect::set(&parcel, &"bytes".into(), &bytes);
    if let Some((name, value)) = moved {
        let _ = Reflect::set(&parcel, &name.into(), value);
        transferred.push(value);
    }
    CONNECTION.with_borrow_mut(|connection| {
        if connection.has_begun {
            return connection.post(&parcel, &transferred);
        }
        if let ToRecorder::Attach { node, .. } = *message {
            connection.waiting_ports.push((node, connection.waiting.len()));
        } else if let ToRecorder::Ended { node, .. } = *message {
            connection.replace_waiting_port(node);
        }
        connection.waiting.push((parcel, transferred));
    });
}

impl Connection {
    fn post(&self, parcel: &Object, transferred: &Array) {
        if let Some(worker) = &self.worker {
            let _ = worker.post_message_with_transfer(parcel, transferred);
        }
    }

    /// Moves the inputs of an ended node from its waiting port into a new one. If the other end of a port has closed, Firefox
    /// transfers the port without its messages.
    fn replace_waiting_port(&mut self, node: NodeId) {
        let Some(found) = self.waiting_ports.iter().position(|(of, _)| *of == node) else {
            return;
        };
        let (parcel, list) = &self.waiting[self.waiting_ports.swap_remove(found).1];
        let Ok(channel) = MessageChannel::new() else { return };
        let (old, new): (MessagePort, _) = (list.get(0).unchecked_into(), channel.port2());
        let forward = Closure::<dyn FnMut(MessageEvent)>::new(move |event: MessageEvent| {
            let _ = channel.port1().post_message(&event.data());
        });
        old.set_onmessage(Some(forward.as_ref().unchecked_ref()));
        forward.forget();
        let _ = Reflect::set(parcel, &"port".into(), &new);
        list.set(0, new.into());
    }
}
