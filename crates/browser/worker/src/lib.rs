//! One FTQueue node in one dedicated Web Worker.
//!
//! [`start_node`] creates a [`host::Host`], which receives the page's messages and runs the node. The run loop is
//! [`node::run_loop`], as in server processes. [`platform`] gives it a clock, ports and the recorder; [`storage`] or
//! [`keeper`] its log files; [`port`] the ports to the other nodes; [`scheduler`] decides when it runs.
//!
//! *Architecture Invariant:* the Worker decides nothing. It moves bytes between ports, log files and
//! [`node::Node`], and tells the node the time.
//!
//! *Architecture Invariant:* messages between nodes go from Worker to Worker, so the page cannot delay them.

pub mod host;
pub mod keeper;
pub mod platform;
pub mod port;
mod receipts;
mod reports;
pub mod scheduler;
pub mod scope;
pub mod storage;
mod whole_state;

use std::cell::RefCell;
use std::panic;
use std::rc::Rc;

use node::batch::Batch;
use node::protocol::FromNode;
use raft_core::Instant;
use wasm_bindgen::prelude::*;
use web_sys::MessageEvent;

use crate::host::Host;
use crate::receipts::Receipts;
use crate::reports::Reports;

/// A hash of the sources of this build. The page compares it with its own, so that page and Workers always fit together.
pub const BUILD: &str = match option_env!("FTQUEUE_BUILD") {
    Some(build) => build,
    None => "development",
};

/// Makes this Worker a node that waits for [`node::protocol::ToNode::Boot`]. `worker.js` calls it once.
#[wasm_bindgen]
pub fn start_node() {
    panic::set_hook(Box::new(|panic| {
        console_error_panic_hook::hook(panic);
        let message = panic.to_string();
        send(&Batch::of(Instant(0), FromNode::Died { message }), None);
        scope::global().close();
    }));
    let reports = Rc::new(RefCell::new(Reports::default()));
    let receipts = Rc::new(Receipts::default());
    let (passing, counting) = (Rc::clone(&reports), Rc::clone(&receipts));
    let pass = move |batch| {
        for batch in passing.borrow_mut().take(batch, scope::wall_ms()).iter().flatten() {
            send(batch, counting.count());
        }
    };
    listen(Host::with_receipts(pass, Rc::clone(&receipts)), reports, receipts);
    let ready = FromNode::Ready { build: BUILD.to_string(), wall_ms: scope::own_wall_ms(), boot: None };
    send(&Batch::of(Instant(0), ready), None);
}

/// Passes the page's messages to the host for as long as the Worker lives.
fn listen(host: Rc<Host>, reports: Rc<RefCell<Reports>>, receipts: Rc<Receipts>) {
    let receive = Closure::<dyn FnMut(MessageEvent)>::new(move |event: MessageEvent| {
        let parcel = event.data();
        if let Some(batch) = reports.borrow_mut().set_page_dozes(port::page_dozes(&parcel)) {
            send(&batch, receipts.count());
        }
        if let Some(number) = port::receipt(&parcel) {
            receipts.confirm(number);
        }
        host.handle_message(&parcel);
    });
    scope::global().set_onmessage(Some(receive.as_ref().unchecked_ref()));
    receive.forget();
}

fn send(batch: &Batch<FromNode>, receipt: Option<u32>) {
    let parcel = port::parcel(&node::codec::encode(batch));
    if let Some(number) = receipt {
        port::note_receipt(&parcel, number);
    }
    // A browser can drop what a terminated Worker has posted to a port. With this number, the recorder notices that.
    let _ = js_sys::Reflect::set(&parcel, &"segments".into(), &platform::segments_posted().into());
    // While the Worker is being terminated, its page may be gone. The message is not needed then.
    let _ = scope::global().post_message(&parcel);
}
