//! Turns questions to the model into promises. Each of them settles.

use std::cell::RefCell;
use std::collections::BTreeMap;

use js_sys::{Array, Promise, Reflect, Uint8Array};
use model::{Command, Reply, ScriptCall, Ticket};
use node::codec;
use page_protocol::{Answer, Query, Question};
use serde::de::DeserializeOwned;
use wasm_bindgen::JsValue;
use wasm_bindgen_futures::JsFuture;

use super::browser::deferred::Deferred;
use super::{browser, host, script_values};

#[derive(Default)]
struct Replies {
    issued: u32,
    waiting: BTreeMap<Ticket, Waiting>,
}

struct Waiting {
    deferred: Deferred,
    /// The parts of the answer that have arrived: lists of facts.
    parts: Vec<JsValue>,
}

thread_local! {
    static REPLIES: RefCell<Replies> = RefCell::default();
}

/// Asks the recorder a question.
pub fn ask_recorder(question: Question) -> Promise {
    promise_of(|ticket| Command::Ask(ticket, question))
}

/// Asks the recorder about the shown instant. If that is the present, the answer takes into account all that the page shows.
pub(crate) fn ask_about_shown(question: Question) -> Promise {
    promise_of(|ticket| Command::AskAboutShown(ticket, question))
}

/// Asks the recorder a query about the shown instant, and returns its answer or the reason for its refusal.
pub fn ask<Q: Query>(query: &Q) -> impl Future<Output = Result<Q::Answer, String>> + use<Q> {
    fetch(query.into())
}

/// Like [`ask_about_shown`], for an answer that is an encoded value.
pub fn fetch<T: DeserializeOwned>(question: Question) -> impl Future<Output = Result<T, String>> + use<T> {
    let answer = JsFuture::from(ask_about_shown(question));
    async move {
        let bytes = answer.await.map_err(|why| browser::error_text(&why))?;
        codec::decode(&Uint8Array::new(&bytes).to_vec()).map_err(|why| why.to_string())
    }
}

/// Passes on the call of a script.
pub(super) fn call(call: ScriptCall) -> Promise {
    promise_of(|ticket| Command::Script(ticket, call))
}

/// Sends a command with a new ticket, and returns the promise of its reply.
pub(crate) fn promise_of(command: impl FnOnce(Ticket) -> Command) -> Promise {
    let (promise, deferred) = Deferred::new();
    let ticket = REPLIES.with_borrow_mut(|replies| {
        replies.issued += 1;
        let (ticket, parts) = (Ticket(replies.issued), Vec::new());
        replies.waiting.insert(ticket, Waiting { deferred, parts });
        ticket
    });
    host::input(command(ticket).into());
    promise
}

/// Resolves or rejects the promise of a ticket.
pub(super) fn settle(ticket: Ticket, reply: Reply) {
    let Some(mut waiting) = REPLIES.with_borrow_mut(|replies| replies.waiting.remove(&ticket)) else {
        return;
    };
    let value = match reply {
        // Long answers arrive in parts, so the page does not freeze while it parses them.
        Reply::Recorder(Answer::Part(json)) => {
            waiting.parts.push(parsed(&json));
            REPLIES.with_borrow_mut(|replies| replies.waiting.insert(ticket, waiting));
            return;
        }
        Reply::Refused(why) | Reply::Recorder(Answer::Refused(why)) => return waiting.deferred.reject(&why),
        Reply::Done(node) => node.map(|id| id.0).into(),
        Reply::Outcome(outcome) => script_values::outcome(&outcome),
        Reply::Recorder(Answer::Done) => JsValue::NULL,
        Reply::Recorder(Answer::Json(json)) => {
            let value = parsed(&json);
            if !waiting.parts.is_empty() {
                let parts: Array = waiting.parts.iter().collect();
                parts.push(&browser::get(&value, "facts"));
                let _ = Reflect::set(&value, &"facts".into(), &parts.flat(1));
            }
            value
        }
        Reply::Recorder(Answer::Bytes(bytes)) => Uint8Array::from(bytes.as_slice()).into(),
        Reply::Recorder(Answer::Clusters(clusters)) => {
            let pair = |(name, bytes): &(String, f64)| Array::of2(&name.into(), &(*bytes).into());
            clusters.iter().map(pair).collect::<Array>().into()
        }
    };
    waiting.deferred.resolve(&value);
}

fn parsed(json: &[u8]) -> JsValue {
    js_sys::JSON::parse(&String::from_utf8_lossy(json)).unwrap_or(JsValue::NULL)
}
