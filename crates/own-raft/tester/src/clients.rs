//! The clients of the workload `lin-kv`: a reader and a writer for each node. A write that waits in a minority then holds up no read.

use std::fmt;
use std::time::Duration;

use observed::Outcome;
use observed::published::Record;
use rand::rngs::ChaCha8Rng;
use rand::{RngExt, SeedableRng};
use serde_json::{Map, Value, json};

use crate::options::Options;
use crate::transcript::name;

/// The number of registers that the regular clients share.
pub(crate) const KEYS: usize = 2;
/// How long a client waits for an answer, in microseconds, or else ten times the latency. Maelstrom's clients wait as long.
const TIMEOUT_US: u64 = 1_000_000;
/// The codes of the errors that say that a call has not happened.
const DEFINITE_ERRORS: [u64; 9] = [1, 10, 11, 12, 14, 20, 21, 22, 30];

/// The code of the error that says that a register has no value.
const NO_SUCH_KEY: u64 = 20;
/// The code of the error that says that a register has another value than a compare-and-set expects.
const PRECONDITION_FAILED: u64 = 22;

/// What a client asks of a register. The value that a write or a compare-and-set stores is always a new one.
#[derive(Clone, Copy)]
pub(crate) enum Request {
    Read,
    Write,
    Cas { from: u64 },
}

/// The error with which a node has answered a call.
#[derive(Clone)]
pub(crate) struct ErrorAnswer {
    code: Value,
    text: Value,
}

impl ErrorAnswer {
    /// Reports whether the error says that the register is empty or has another value. Other errors say nothing about
    /// it.
    pub(crate) fn denies_the_value(&self) -> bool {
        self.code == NO_SUCH_KEY || self.code == PRECONDITION_FAILED
    }
}

impl fmt::Display for ErrorAnswer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.text {
            Value::Null => write!(f, "{:.200}", self.code.to_string()),
            text => write!(f, "{:.200}", format!("{} {text}", self.code)),
        }
    }
}

/// A call that has ended.
#[derive(Clone)]
pub(crate) struct Ended {
    pub(crate) node: usize,
    pub(crate) r#type: &'static str,
    pub(crate) key: usize,
    /// The value that it writes, unless it is a read.
    pub(crate) value: u64,
    pub(crate) is_read: bool,
    pub(crate) is_ok: bool,
    pub(crate) error: Option<ErrorAnswer>,
    pub(crate) began_us: u64,
}

struct Open {
    node: usize,
    r#type: &'static str,
    key: usize,
    /// The value that it writes.
    value: u64,
    began_us: u64,
}

#[derive(Default)]
struct Client {
    open: Option<Open>,
    /// The number of its calls, which is the `msg_id` of the latest.
    calls: usize,
    next_us: u64,
}

pub(crate) struct Clients {
    /// The regular clients come first: a reader and a writer for each node in turn. The others make the calls that a fault asks for.
    all: Vec<Client>,
    regular: usize,
    nodes: usize,
    /// The calls that a fault has asked for, and that have not begun: the node, the request and the register.
    errands: Vec<(usize, Request, usize)>,
    /// Whether the regular clients begin no calls.
    pub(crate) is_quiet: bool,
    timeout_us: u64,
    pause_us: u64,
    random: ChaCha8Rng,
    /// The last number that was used as a value or as a key. No value is written twice.
    numbered: u64,
    /// The latest value that was written to each register.
    latest: [u64; KEYS],
    pub(crate) ended: Vec<Ended>,
    pub(crate) last_error: Option<String>,
}

fn client_name(client: usize) -> String {
    format!("c{}", client + 1)
}

impl Clients {
    pub(crate) fn new(options: &Options) -> Clients {
        let regular = if options.rate > 0.0 { options.clients.max(2 * options.nodes) } else { 0 };
        Clients {
            all: (0..regular).map(|_| Client::default()).collect(),
            regular,
            nodes: options.nodes,
            errands: Vec::new(),
            is_quiet: false,
            timeout_us: TIMEOUT_US.max(10 * options.latency.as_micros() as u64),
            pause_us: (regular as f64 * 1e6 / options.rate.max(0.001)) as u64,
            random: ChaCha8Rng::seed_from_u64(options.seed),
            numbered: KEYS as u64,
            latest: [0; KEYS],
            ended: Vec::new(),
            last_error: None,
        }
    }

    /// Returns the time in which the writers of one node make about ten calls.
    pub(crate) fn time_for_writes(&self) -> Duration {
        Duration::from_micros(10 * self.pause_us / (self.regular / (2 * self.nodes)).max(1) as u64)
    }

    /// Asks for one write of a register that no other call writes. Returns its key.
    pub(crate) fn write_new_register(&mut self, node: usize) -> usize {
        self.numbered += 1;
        self.ask(node, self.numbered as usize, Request::Write);
        self.numbered as usize
    }

    /// Asks for one call.
    pub(crate) fn ask(&mut self, node: usize, key: usize, request: Request) {
        self.errands.push((node, request, key));
    }

    /// Reports whether a call that a fault has asked for has not ended yet.
    pub(crate) fn has_errands(&self) -> bool {
        !self.errands.is_empty() || self.all[self.regular..].iter().any(|client| client.open.is_some())
    }

    /// Ends the calls that have waited too long, and begins the next ones. Returns their records, and the messages for the nodes.
    pub(crate) fn act(&mut self, now_us: u64) -> (Vec<Record>, Vec<(usize, Value)>) {
        let (mut records, mut calls) = (Vec::new(), Vec::new());
        for number in 0..self.all.len() {
            let client = &self.all[number];
            if client.open.as_ref().is_some_and(|open| now_us >= open.began_us + self.timeout_us) {
                records.extend(self.end(number, now_us, Outcome::Unknown, None, None));
            } else if client.open.is_none() && now_us >= client.next_us && number < self.regular && !self.is_quiet {
                let key = client.calls % KEYS;
                let request = match number % 2 {
                    0 => Request::Read,
                    _ if self.random.random_ratio(1, 4) => Request::Cas { from: self.latest[key] },
                    _ => Request::Write,
                };
                calls.push((number, (number / 2 % self.nodes, request, key)));
            }
        }
        let idle = (self.regular..).filter(|number| self.all.get(*number).is_none_or(|client| client.open.is_none()));
        calls.extend(idle.zip(self.errands.drain(..)));
        let mut messages = Vec::new();
        for (number, (node, request, key)) in calls {
            let (record, message) = self.begin(number, node, request, key, now_us);
            records.push(record);
            messages.push((node, message));
        }
        (records, messages)
    }

    fn begin(&mut self, number: usize, node: usize, request: Request, key: usize, now_us: u64) -> (Record, Value) {
        self.numbered += 1;
        self.all.resize_with(self.all.len().max(number + 1), Client::default);
        let (client, new) = (&mut self.all[number], self.numbered);
        client.calls += 1;
        let (r#type, mut body, value) = match request {
            Request::Read => ("read", json!({}), None),
            Request::Cas { from } => ("cas", json!({ "from": from, "to": new }), Some(json!([from, new]))),
            Request::Write => ("write", json!({ "value": new }), Some(json!(new))),
        };
        (body["type"], body["msg_id"], body["key"]) = (json!(r#type), json!(client.calls), json!(key));
        client.open = Some(Open { node, r#type, key, value: new, began_us: now_us });
        let (client, node) = (client_name(number), name(node));
        let record = Record {
            to: Some(node.as_str().into()),
            f: Some(r#type.to_owned()),
            key: Some(key.into()),
            value,
            ..Record::new(now_us, &client, "call")
        };
        (record, json!({ "src": client, "dest": node, "body": body }))
    }

    /// Takes a message for a client. Returns the record of the call that it ends. Any node may answer, and an answer may be too late.
    ///
    /// # Errors
    /// Returns the type of the call, if the answer has a wrong type.
    pub(crate) fn receive(
        &mut self,
        now_us: u64,
        client: &str,
        body: &Map<String, Value>,
    ) -> Result<Option<Record>, &'static str> {
        let get = |field| body.get(field).unwrap_or(&Value::Null);
        let answered = || {
            let number = client.strip_prefix('c')?.parse::<usize>().ok()?.checked_sub(1)?;
            let client = self.all.get(number).filter(|client| *get("in_reply_to") == client.calls)?;
            Some((number, client.open.as_ref()?.r#type))
        };
        let Some((number, r#type)) = answered() else {
            return Ok(None);
        };
        let error =
            (get("type") == "error").then(|| ErrorAnswer { code: get("code").clone(), text: get("text").clone() });
        let (outcome, value) = if get("type").as_str().and_then(|it| it.strip_suffix("_ok")) == Some(r#type) {
            // Some programs keep their values as text.
            let number_in_text = get("value").as_str().and_then(|text| text.parse::<u64>().ok());
            let value = number_in_text.map_or_else(|| get("value").clone(), Value::from);
            (Outcome::Ok, (r#type == "read").then_some(value))
        } else if get("type") != "error" {
            return Err(r#type);
        } else if r#type == "read" && *get("code") == NO_SUCH_KEY {
            (Outcome::Ok, Some(Value::Null))
        } else {
            if r#type == "write" {
                self.last_error = error.as_ref().map(ErrorAnswer::to_string);
            }
            let is_definite = get("code").as_u64().is_some_and(|code| DEFINITE_ERRORS.contains(&code));
            (if is_definite { Outcome::Fail } else { Outcome::Unknown }, None)
        };
        Ok(self.end(number, now_us, outcome, value, error))
    }

    fn end(
        &mut self,
        number: usize,
        now_us: u64,
        outcome: Outcome,
        value: Option<Value>,
        error: Option<ErrorAnswer>,
    ) -> Option<Record> {
        let Open { r#type, key, value: written, began_us, node } = self.all[number].open.take()?;
        self.all[number].next_us = now_us + self.random.random_range(0..=2 * self.pause_us);
        let (is_read, is_ok) = (r#type == "read", outcome == Outcome::Ok);
        if is_ok && !is_read && key < KEYS {
            self.latest[key] = written;
        }
        self.ended.push(Ended { node, r#type, key, value: written, is_read, is_ok, error, began_us });
        Some(Record { outcome: Some(outcome), value, ..Record::new(now_us, &client_name(number), "return") })
    }
}
