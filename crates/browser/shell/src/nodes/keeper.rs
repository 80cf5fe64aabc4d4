//! The Worker that keeps the nodes' log files where the browser stores none. `www/disk-keeper.js` describes its orders.

use std::cell::RefCell;

use js_sys::{Array, Object, Reflect, Uint8Array};
use model::Input;
use node::Epoch;
use node::protocol::Remedy;
use raft_core::NodeId;
use wasm_bindgen::prelude::*;
use web_sys::{MessageChannel, MessagePort, Worker, WorkerOptions, WorkerType};

use crate::{browser, host};

thread_local! {
    static KEEPER: RefCell<Option<Worker>> = const { RefCell::new(None) };
}

/// Returns the port through which a node opens its files.
pub(super) fn open(epoch: Epoch, id: NodeId) -> Option<MessagePort> {
    let channel = MessageChannel::new().ok()?;
    let port: JsValue = channel.port1().into();
    order(epoch, &[("node", id.0.into()), ("port", port.clone())], &Array::of1(&port))?;
    Some(channel.port2())
}

/// Deletes the files of a node.
pub(crate) fn wipe(epoch: Epoch, id: NodeId) {
    order(epoch, &[("node", id.0.into())], &Array::new());
}

/// Begins an epoch with these logs.
pub(crate) fn begin(epoch: Epoch, logs: &[(NodeId, Vec<u8>)]) {
    let pair = |(id, log): &(NodeId, Vec<u8>)| Array::of2(&id.0.into(), &Uint8Array::from(&log[..]));
    order(epoch, &[("logs", Array::from_iter(logs.iter().map(pair)).into())], &Array::new());
}

fn order(epoch: Epoch, fields: &[(&str, JsValue)], transferred: &Array) -> Option<()> {
    let message = Object::new();
    for (name, value) in fields.iter().chain([&("epoch", epoch.0.to_string().into())]) {
        Reflect::set(&message, &(*name).into(), value).ok()?;
    }
    let keeper = KEEPER.take().or_else(start)?;
    let posted = keeper.post_message_with_transfer(&message, transferred);
    KEEPER.set(Some(keeper));
    posted.ok()
}

fn start() -> Option<Worker> {
    let options = WorkerOptions::new();
    options.set_type(WorkerType::Module);
    options.set_name("disks");
    let keeper = Worker::new_with_options("disk-keeper.js", &options).ok()?;
    browser::on(&keeper, "error", || {
        let members = host::model().members();
        for id in members {
            let why = "the Worker that keeps the disks has failed".to_owned();
            let remedy = Remedy::Reload;
            host::input(Input::WorkerFailed { id, why, remedy });
        }
    });
    Some(keeper)
}
