//! The clients of the workload `lin-kv`: a reader and a writer for each node. A write that waits in a minority then holds up no read.

use observed::Outcome;
use observed::published::Record;
use rand::rngs::ChaCha8Rng;
use rand::{RngExt, SeedableRng};
use serde_json::{Map, Value, json};

use crate::transcript::name;

/// The number of registers.
pub(crate) const KEYS: usize = 2;
/// How long a client waits for an answer, in microseconds. Maelstrom's clients wait as long.
const TIMEOUT_US: u64 = 1_000_000;
/// The codes of the errors that say that a call has not happened.
const DEFINITE_ERRORS: [u64; 9] = [1, 10, 11, 12, 14, 20, 21, 22, 30];

/// A call that has ended.
pub(crate) struct Ended {
    pub(crate) node: usize,
    pub(crate) key: usize,
    pub(crate) is_read: bool,
    pub(crate) is_ok: bool,
    pub(crate) began_us: u64,
}

struct Open {
    msg_id: u64,
    r#type: &'static str,
    key: usize,
    /// The value that it writes.
    value: u64,
    began_us: u64,
}

#[derive(Default)]
struct Client {
    open: Option<Open>,
    calls: usize,
    next_us: u64,
}

pub(crate) struct Clients {
    /// The reader of node `n` is at `2 * n`, and its writer follows.
    all: Vec<Client>,
    pause_us: u64,
    random: ChaCha8Rng,
    /// The last number that was used for a message. It is also the value of a write, so no value is written twice.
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
    pub(crate) fn new(nodes: usize, rate: u32, seed: u64) -> Clients {
        Clients {
            all: (0..2 * nodes).map(|_| Client::default()).collect(),
            pause_us: 2 * nodes as u64 * 1_000_000 / u64::from(rate.max(1)),
            random: ChaCha8Rng::seed_from_u64(seed),
            // `init` has the first number.
            numbered: 1,
            latest: [0; KEYS],
            ended: Vec::new(),
            last_error: None,
        }
    }

    /// Ends the calls that have waited too long, and begins the next ones. Returns their records, and the lines for the nodes.
    pub(crate) fn act(&mut self, now_us: u64) -> (Vec<Record>, Vec<(usize, String)>) {
        let (mut records, mut lines) = (Vec::new(), Vec::new());
        for number in 0..self.all.len() {
            let client = &self.all[number];
            if client
                .open
                .as_ref()
                .is_some_and(|open| now_us >= open.began_us + TIMEOUT_US)
            {
                records.extend(self.end(number, now_us, Outcome::Unknown, None));
            } else if client.open.is_none() && now_us >= client.next_us {
                let (record, line) = self.begin(number, now_us);
                records.push(record);
                lines.push((number / 2, line));
            }
        }
        (records, lines)
    }

    fn begin(&mut self, number: usize, now_us: u64) -> (Record, String) {
        self.numbered += 1;
        let client = &mut self.all[number];
        client.calls += 1;
        let (key, new) = (client.calls % KEYS, self.numbered);
        let (r#type, mut body, value) = if number.is_multiple_of(2) {
            ("read", json!({}), None)
        } else if self.random.random_ratio(1, 4) {
            (
                "cas",
                json!({ "from": self.latest[key], "to": new }),
                Some(json!([self.latest[key], new])),
            )
        } else {
            ("write", json!({ "value": new }), Some(json!(new)))
        };
        (body["type"], body["msg_id"], body["key"]) = (json!(r#type), json!(new), json!(key));
        client.open = Some(Open {
            msg_id: new,
            r#type,
            key,
            value: new,
            began_us: now_us,
        });
        let (client, node) = (client_name(number), name(number / 2));
        let record = Record {
            to: Some(node.as_str().into()),
            f: Some(r#type.to_owned()),
            key: Some(key.into()),
            value,
            ..Record::new(now_us, &client, "call")
        };
        (record, json!({ "src": client, "dest": node, "body": body }).to_string())
    }

    /// Takes a message for a client. Returns the record of the call that it ends. Any node may answer, and an answer may be too late.
    pub(crate) fn receive(&mut self, now_us: u64, client: &str, body: &Map<String, Value>) -> Option<Record> {
        let number = client.strip_prefix('c')?.parse::<usize>().ok()?.checked_sub(1)?;
        let open = self.all.get(number)?.open.as_ref()?;
        let get = |field| body.get(field).unwrap_or(&Value::Null);
        if get("in_reply_to").as_u64() != Some(open.msg_id) {
            return None;
        }
        if get("type").as_str()?.strip_suffix("_ok") == Some(open.r#type) {
            // Some programs keep their values as text.
            let number_in_text = get("value").as_str().and_then(|text| text.parse::<u64>().ok());
            let value = number_in_text.map_or_else(|| get("value").clone(), Value::from);
            return self.end(
                number,
                now_us,
                Outcome::Ok,
                Some(value).filter(|_| open.r#type == "read"),
            );
        }
        if open.r#type == "write" {
            self.last_error = Some(format!("{} {}", get("code"), get("text")).chars().take(200).collect());
        }
        let is_definite = get("code").as_u64().is_some_and(|code| DEFINITE_ERRORS.contains(&code));
        self.end(
            number,
            now_us,
            if is_definite { Outcome::Fail } else { Outcome::Unknown },
            None,
        )
    }

    fn end(&mut self, number: usize, now_us: u64, outcome: Outcome, value: Option<Value>) -> Option<Record> {
        let Open {
            r#type,
            key,
            value: written,
            began_us,
            ..
        } = self.all[number].open.take()?;
        self.all[number].next_us = now_us + self.random.random_range(0..=2 * self.pause_us);
        let (node, is_read, is_ok) = (number / 2, r#type == "read", outcome == Outcome::Ok);
        if is_ok && !is_read {
            self.latest[key] = written;
        }
        self.ended.push(Ended {
            node,
            key,
            is_read,
            is_ok,
            began_us,
        });
        Some(Record {
            outcome: Some(outcome),
            value,
            ..Record::new(now_us, &client_name(number), "return")
        })
    }
}
