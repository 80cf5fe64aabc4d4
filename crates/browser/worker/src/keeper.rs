//! A node's log files where the browser stores none. `www/disk-keeper.js` keeps them in another Worker, and describes the messages.
//!
//! The node reads from a copy of its own, and posts each change. A flush ends only when the keeper has answered it, because a browser can
//! drop what a terminated Worker has posted.

use std::cell::Cell;
use std::collections::VecDeque;
use std::rc::Rc;

use js_sys::{Array, Promise, Uint8Array};
use node::WriteId;
use node::disk::{MemoryLog, RawFile, Refusal};
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::JsFuture;
use web_sys::{MessageEvent, MessagePort};

use crate::scope;

/// The connection to the keeper.
pub struct Keeper {
    port: MessagePort,
    /// The flushes without an end, oldest first: the last write of each, and when it began in wall milliseconds.
    flushes: VecDeque<(WriteId, f64)>,
    /// How many of them the keeper has answered.
    answered: Rc<Cell<usize>>,
    _receiver: Closure<dyn FnMut()>,
}

impl Keeper {
    /// Waits for the node's two files, and also returns whether they are new. `on_answer` is called when a flush is kept.
    pub async fn open(port: MessagePort, on_answer: impl Fn() + 'static) -> (Keeper, [Box<dyn RawFile>; 2], bool) {
        let first = JsFuture::from(Promise::new(&mut |resolve, _| port.set_onmessage(Some(&resolve)))).await;
        let found = first.map_or(JsValue::NULL, |event| event.unchecked_into::<MessageEvent>().data());
        let files = [0, 1].map(|number| {
            let bytes = found.dyn_ref::<Array>().map(|files| Uint8Array::new(&files.get(number)).to_vec());
            let (copy, port) = (bytes.unwrap_or_default().into(), port.clone());
            Box::new(KeptFile { number, copy, port }) as Box<dyn RawFile>
        });
        let answered = Rc::new(Cell::new(0));
        let count = Rc::clone(&answered);
        let receiver = Closure::<dyn FnMut()>::new(move || {
            count.set(count.get() + 1);
            on_answer();
        });
        port.set_onmessage(Some(receiver.as_ref().unchecked_ref()));
        let keeper = Keeper { port, flushes: VecDeque::new(), answered, _receiver: receiver };
        (keeper, files, found.is_null())
    }

    /// See [`node::run_loop::Platform::end_of_flush`].
    pub(crate) fn end_of_flush(&mut self, made: Option<(WriteId, u64)>) -> Option<(WriteId, u64)> {
        if let Some((write, _)) = made {
            self.flushes.push_back((write, scope::wall_ms()));
            // If posting fails, the flush never ends, which is safe.
            let _ = self.port.post_message(&0.into());
        }
        let (write, began_ms) = self.flushes.drain(..self.answered.take()).next_back()?;
        Some((write, ((scope::wall_ms() - began_ms) * 1000.0) as u64))
    }

    /// Reports whether a flush has begun and not ended.
    pub(crate) fn is_flushing(&self) -> bool {
        !self.flushes.is_empty()
    }
}

impl Drop for Keeper {
    fn drop(&mut self) {
        self.port.set_onmessage(None);
    }
}

struct KeptFile {
    /// 0 or 1.
    number: u32,
    copy: MemoryLog,
    port: MessagePort,
}

impl KeptFile {
    fn post(&self, at: u64, bytes: JsValue) -> Result<(), Refusal> {
        let change = Array::of3(&self.number.into(), &(at as f64).into(), &bytes);
        (self.port.post_message(&change)).map_err(|error| Refusal::Failed(scope::describe(&error)))
    }
}

impl RawFile for KeptFile {
    fn write_at(&mut self, at: u64, bytes: &[u8]) -> Result<f64, Refusal> {
        self.post(at, Uint8Array::from(bytes).into())?;
        self.copy.write_at(at, bytes)
    }

    fn read_at(&mut self, at: u64, into: &mut [u8]) -> Result<f64, Refusal> {
        self.copy.read_at(at, into)
    }

    fn size(&mut self) -> Result<f64, Refusal> {
        self.copy.size()
    }

    fn truncate(&mut self, bytes: u64) -> Result<(), Refusal> {
        self.post(bytes, JsValue::UNDEFINED)?;
        self.copy.truncate(bytes)
    }

    /// Changes reach the keeper in their order, so only the node has to wait: see [`Keeper::end_of_flush`].
    fn flush(&mut self, _end: u64) -> Result<(), Refusal> {
        Ok(())
    }
}
