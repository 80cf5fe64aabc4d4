//! The ports to the other nodes, and the form in which bytes travel through ports.

use std::collections::BTreeMap;
use std::rc::Rc;

use js_sys::{Object, Uint8Array};
use node::codec;
use raft_core::NodeId;
use serde::Serialize;
use wasm_bindgen::prelude::*;
use web_sys::{MessageEvent, MessagePort};

/// The ports to the nodes that run. Messages to other nodes are dropped, as a network drops them.
pub struct Ports {
    receive: Rc<dyn Fn(NodeId, Vec<u8>)>,
    peers: BTreeMap<NodeId, Port>,
}

impl Ports {
    /// Starts without ports. `receive` gets every message that arrives, with the node that sent it.
    pub fn new(receive: impl Fn(NodeId, Vec<u8>) + 'static) -> Ports {
        Ports { receive: Rc::new(receive), peers: BTreeMap::new() }
    }

    /// Connects `port` to a node and closes an earlier port to it.
    pub fn connect(&mut self, peer: NodeId, port: MessagePort) {
        let receive = Rc::clone(&self.receive);
        self.peers.insert(peer, Port::open(port, move |bytes| receive(peer, bytes)));
    }

    /// Closes all ports. Their receivers stay in memory, because one of them may be running right now.
    pub fn close(&mut self) {
        for port in self.peers.values() {
            port.close();
        }
    }

    /// Posts a message to a node, if it is connected.
    pub fn send(&self, peer: NodeId, frame: &[u8]) {
        if let Some(port) = self.peers.get(&peer) {
            // The bytes are copied: a transfer would not be faster for such small messages. Posting bytes cannot fail.
            let _ = port.port.post_message(&Uint8Array::from(frame));
        }
    }
}

/// A port with its receiver. It is closed when dropped.
struct Port {
    port: MessagePort,
    _receiver: Closure<dyn FnMut(MessageEvent)>,
}

impl Port {
    fn open(port: MessagePort, receive: impl Fn(Vec<u8>) + 'static) -> Port {
        let receiver = Closure::<dyn FnMut(MessageEvent)>::new(move |event: MessageEvent| {
            // Anything but a byte array becomes an empty frame. The node cannot decode it, and counts and reports it.
            let bytes = event.data().dyn_ref::<Uint8Array>().map(Uint8Array::to_vec);
            receive(bytes.unwrap_or_default());
        });
        port.set_onmessage(Some(receiver.as_ref().unchecked_ref()));
        Port { port, _receiver: receiver }
    }
}

impl Port {
    fn close(&self) {
        self.port.set_onmessage(None);
        self.port.close();
    }
}

impl Drop for Port {
    fn drop(&mut self) {
        self.close();
    }
}

/// Posts a value as bytes. This cannot fail.
pub fn post<T: Serialize>(port: &MessagePort, value: &T) {
    let _ = port.post_message(&Uint8Array::from(codec::encode(value).as_slice()));
}

#[wasm_bindgen]
extern "C" {
    /// The object in which bytes travel between a page and a Worker, perhaps with a port.
    #[wasm_bindgen(extends = Object)]
    type Parcel;
    #[wasm_bindgen(method, getter)]
    fn bytes(this: &Parcel) -> JsValue;
    #[wasm_bindgen(method, setter)]
    fn set_bytes(this: &Parcel, bytes: &Uint8Array);
    #[wasm_bindgen(method, getter)]
    fn port(this: &Parcel) -> JsValue;
    #[wasm_bindgen(method, getter)]
    fn disk(this: &Parcel) -> JsValue;
    #[wasm_bindgen(method, getter)]
    fn dozes(this: &Parcel) -> JsValue;
    #[wasm_bindgen(method, setter)]
    fn set_dozes(this: &Parcel, dozes: bool);
    #[wasm_bindgen(method, getter)]
    fn roll_call(this: &Parcel) -> JsValue;
    #[wasm_bindgen(method, setter)]
    fn set_roll_call(this: &Parcel, is_one: bool);
    #[wasm_bindgen(method, getter, js_name = receipt)]
    fn receipt_number(this: &Parcel) -> JsValue;
    #[wasm_bindgen(method, setter)]
    fn set_receipt(this: &Parcel, number: f64);
}

/// Wraps bytes in the object in which they travel between a page and a Worker.
pub fn parcel(bytes: &[u8]) -> Object {
    let parcel: Parcel = Object::new().unchecked_into();
    parcel.set_bytes(&Uint8Array::from(bytes));
    parcel.into()
}

/// Notes in a [`parcel`] that the page dozes: it shows no heartbeats until it sends a parcel without this note.
pub fn note_that_page_dozes(parcel: &Object) {
    parcel.unchecked_ref::<Parcel>().set_dozes(true);
}

/// Reports whether a [`parcel`] says that the page dozes.
pub fn page_dozes(parcel: &JsValue) -> bool {
    parcel.is_object() && parcel.unchecked_ref::<Parcel>().dozes().is_truthy()
}

/// Makes a [`parcel`] a roll call. The node answers as soon as it has reported everything that it did up to the time of
/// this parcel. The answer is a batch with that time and without messages. A node that was paused later answers with
/// the time of its pause.
pub fn note_roll_call(parcel: &Object) {
    parcel.unchecked_ref::<Parcel>().set_roll_call(true);
}

/// Reports whether a [`parcel`] is a roll call.
pub(crate) fn is_roll_call(parcel: &JsValue) -> bool {
    parcel.is_object() && parcel.unchecked_ref::<Parcel>().roll_call().is_truthy()
}

/// Notes a number in a [`parcel`]. A Worker asks for a receipt in this way, and the page answers with the same number.
pub fn note_receipt(parcel: &Object, number: u32) {
    parcel.unchecked_ref::<Parcel>().set_receipt(number.into());
}

/// Returns the number of [`note_receipt`], if a [`parcel`] has one.
pub fn receipt(parcel: &JsValue) -> Option<u32> {
    let parcel: &Parcel = parcel.is_object().then(|| parcel.unchecked_ref())?;
    parcel.receipt_number().as_f64().map(|number| number as u32)
}

/// Returns the bytes in a [`parcel`], and the port that was transferred with them.
pub fn unpack(parcel: &JsValue) -> Option<(Vec<u8>, Option<MessagePort>)> {
    let parcel: &Parcel = parcel.is_object().then(|| parcel.unchecked_ref())?;
    let bytes = parcel.bytes().dyn_into::<Uint8Array>().ok()?.to_vec();
    Some((bytes, parcel.port().dyn_into().ok()))
}

/// Returns the port to the keeper of the log files, if a [`parcel`] brings one.
pub(crate) fn disk_port(parcel: &JsValue) -> Option<MessagePort> {
    parcel.unchecked_ref::<Parcel>().disk().dyn_into().ok()
}
