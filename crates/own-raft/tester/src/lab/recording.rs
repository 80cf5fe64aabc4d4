//! Turns the lines that the tap has recorded of one network into a transcript.

use std::collections::{HashMap, HashSet};
use std::io::BufRead;

use observed::NODES_MAX;
use observed::published::Record;
use serde::Deserialize;
use serde_json::{Map, Value};

use crate::fields::{Fields, Rpc};
use crate::transcript::{Applied, Item, Sent, Transcript, Word, name, shortened};

/// A line of `tap.go`. Each kind uses some of the fields.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Tapped {
    us: u64,
    life: u64,
    kind: String,
    node: usize,
    nodes: usize,
    call: u64,
    on: bool,
    method: String,
    body: Value,
    index: i64,
    term: i64,
    state: u64,
    snapshot: i64,
    waited: u64,
    text: String,
}

/// A call into a node that has not returned.
#[derive(Clone)]
pub(super) struct OpenCall {
    pub(super) node: usize,
    pub(super) since_us: u64,
    /// The name of the method.
    pub(super) method: String,
    /// For a handler: the request.
    pub(super) request: Option<String>,
}

#[derive(Default)]
pub(super) struct Recording {
    pub(super) transcript: Transcript,
    /// The life in which each node runs.
    pub(super) lives: Vec<Option<u64>>,
    /// Whether the lines end before the test.
    pub(super) is_cut: bool,
    pub(super) now_us: u64,
    /// The latest command that a crashed life has applied after its node had started again.
    pub(super) applied_late: Option<(u64, Applied)>,
    /// The handler in which a node has panicked first.
    pub(super) panic: Option<OpenCall>,
    /// The latest profile of each node's goroutines, with its time.
    pub(super) stacks: HashMap<usize, (u64, String)>,
    /// The handlers that run, by the id of their call.
    handlers: HashMap<u64, OpenCall>,
    /// The tester's call that hangs in each node.
    stuck: HashMap<usize, OpenCall>,
    /// The position of each call's latest message, with its sender and its receiver.
    calls: HashMap<u64, (usize, usize, usize)>,
    /// The node of each life.
    nodes: HashMap<u64, usize>,
    /// The calls of crashed nodes. They count only if they arrive: the tester can connect such a node again.
    after_crash: HashMap<u64, Sent>,
    faults: HashSet<String>,
}

impl Recording {
    pub(super) fn read(lines: impl BufRead, fields: &Fields) -> Recording {
        let mut it = Recording::default();
        // A process can exit in the middle of its last line.
        let lines = lines.split(b'\n').map_while(Result::ok);
        for line in lines.filter_map(|line| serde_json::from_slice::<Tapped>(&line).ok()) {
            it.now_us = it.now_us.max(line.us);
            it.is_cut = line.kind == "full";
            match line.kind.as_str() {
                "end" | "full" => break,
                "loss" => it.set_fault("the network loses and delays messages".to_owned(), line.on),
                "reorder" => it.set_fault("the network holds replies back".to_owned(), line.on),
                "start" => it.start(&line),
                _ => drop(it.add_step(line, fields)),
            }
        }
        it
    }

    /// Returns the nodes that run and are connected at the end.
    pub(super) fn connected(&self) -> Vec<usize> {
        let is_connected = |node: &usize| self.lives[*node].is_some() && !self.faults.contains(&disconnected(*node));
        (0..self.lives.len()).filter(is_connected).collect()
    }

    /// Returns the calls that have not returned at the end.
    pub(super) fn open_calls(&self) -> impl Iterator<Item = &OpenCall> {
        self.handlers.values().chain(self.stuck.values())
    }

    fn crash(&mut self, node: usize) {
        self.handlers.retain(|_, call| call.node != node);
        self.stuck.remove(&node);
        self.stacks.remove(&node);
        self.push(Item::Crashed(node));
    }

    fn push(&mut self, item: Item) {
        self.transcript.push((self.now_us, item));
    }

    fn set_fault(&mut self, text: String, is_on: bool) {
        let (has_changed, kind) = match is_on {
            true => (self.faults.insert(text.clone()), "fault"),
            false => (self.faults.remove(&text), "heal"),
        };
        if has_changed {
            self.push(Item::Record(Box::new(Record { text: Some(text), ..Record::new(self.now_us, "", kind) })));
        }
    }

    fn start(&mut self, line: &Tapped) {
        if self.lives.is_empty() && line.nodes <= NODES_MAX {
            self.lives = vec![None; line.nodes];
        }
        let Some(life) = self.lives.get_mut(line.node) else {
            return;
        };
        self.nodes.insert(line.life, line.node);
        if life.replace(line.life).is_some() {
            self.crash(line.node);
        }
        self.push(Item::Record(Box::new(Record::new(self.now_us, &name(line.node), "start"))));
    }

    /// Adds what a node does. Returns `None` if the line has no effect.
    fn add_step(&mut self, line: Tapped, fields: &Fields) -> Option<()> {
        let node = *self.nodes.get(&line.life)?;
        let is_after_crash = self.lives[node] != Some(line.life);
        if let Some(word) = word(&line).filter(|_| !is_after_crash) {
            self.push(Item::Said(node, Box::new(word)));
            return Some(());
        }
        let body = match line.body {
            Value::Object(body) => body,
            _ => Map::new(),
        };
        if line.kind == "handle"
            && !is_after_crash
            && let Some(sent) = self.after_crash.remove(&line.call)
        {
            self.send(line.call, sent);
        }
        let incoming = self.calls.get(&line.call).copied().filter(|(.., to)| *to == node);
        match line.kind.as_str() {
            "call" if line.node < self.lives.len() => {
                let sent = Sent {
                    from: node,
                    to: line.node,
                    msg_id: Some(line.call),
                    in_reply_to: None,
                    original: Some(format!("{} {}", line.method, shortened(&body))),
                    rpc: request(&line.method, body, fields),
                    is_after_crash,
                };
                match is_after_crash {
                    true => drop(self.after_crash.insert(line.call, sent)),
                    false => self.send(line.call, sent),
                }
            }
            "apply" if is_after_crash && self.lives[node].is_some() => {
                self.applied_late = Some((self.now_us, applied(node, &body)?))
            }
            // The network drops the replies of a crashed node.
            _ if is_after_crash => return None,
            "crash" => {
                self.lives[node] = None;
                self.crash(node);
            }
            // The tester switches all links of a node together, also the one to the node itself.
            "link" if line.node == node => self.set_fault(disconnected(node), !line.on),
            "panic" => self.panic = self.panic.take().or(self.handlers.remove(&line.call)),
            "stacks" => drop(self.stacks.insert(node, (self.now_us, line.text))),
            "stuck" => {
                let (since_us, method) = (self.now_us.saturating_sub(line.waited), line.method);
                self.stuck.entry(node).or_insert(OpenCall { node, since_us, method, request: None });
            }
            "unstuck" => drop(self.stuck.remove(&node)),
            "reply" => {
                self.handlers.remove(&line.call);
                let original = Some(format!("reply {}", shortened(&body)));
                let rpc = match fields.recognise(&body) {
                    answer @ Rpc::Answer { .. } => answer,
                    _ => Rpc::Other { may_have_entries: false },
                };
                self.send(
                    line.call,
                    Sent {
                        from: node,
                        to: incoming?.1,
                        msg_id: None,
                        in_reply_to: Some(line.call),
                        is_after_crash,
                        rpc,
                        original,
                    },
                );
            }
            "handle" => {
                let position = incoming?.0;
                if let Item::Sent(Sent { original: request @ Some(text), .. }) = &self.transcript[position].1 {
                    let (since_us, method) = (self.now_us, text.split(' ').next()?.to_owned());
                    self.handlers.insert(line.call, OpenCall { node, since_us, method, request: request.clone() });
                }
                self.push(Item::Delivered(position));
            }
            "return" => self.push(Item::Delivered(incoming?.0)),
            "apply" => self.push(Item::Applied(Box::new(applied(node, &body)?))),
            _ => return None,
        }
        Some(())
    }

    fn send(&mut self, call: u64, sent: Sent) {
        self.calls.insert(call, (self.transcript.len(), sent.from, sent.to));
        self.push(Item::Sent(sent));
    }
}

fn disconnected(node: usize) -> String {
    format!("{} is disconnected", name(node))
}

/// Returns what a node says in a line, if it is of such a kind.
fn word(line: &Tapped) -> Option<Word> {
    let Tapped { index, term, state, on: leads, .. } = *line;
    Some(match line.kind.as_str() {
        "state" => Word::State { term, leads },
        "command" => Word::Start { command: line.body.clone(), index, term, leads },
        "snapshot" => Word::Snapshot(index.try_into().ok()?),
        "save" => Word::Saved { state, snapshot: line.snapshot.try_into().ok(), place: line.text.clone() },
        _ => return None,
    })
}

/// Recognises the arguments of a call.
fn request(method: &str, mut body: Map<String, Value>, fields: &Fields) -> Rpc {
    // In the first part of the lab, many requests have only a term and their sender.
    if body.len() <= 2 && body.values().all(Value::is_number) {
        let method = method.to_lowercase();
        if method.contains("requestvote") {
            body.extend(["last_log_index", "last_log_term"].map(|field| (field.to_owned(), 0.into())));
        } else if method.contains("append") || method.contains("heartbeat") {
            body.insert("entries".to_owned(), Value::Null);
        }
    }
    body.insert("type".to_owned(), method.into());
    match fields.recognise(&body) {
        request @ (Rpc::RequestVote { .. } | Rpc::Append(_)) => request,
        _ => Rpc::Other { may_have_entries: !method.to_lowercase().contains("vote") },
    }
}

/// Reads the course's `ApplyMsg`.
fn applied(node: usize, body: &Map<String, Value>) -> Option<Applied> {
    let is_set = |field| body.get(field) == Some(&Value::Bool(true));
    let (index, command) = if is_set("SnapshotValid") {
        ("SnapshotIndex", None)
    } else {
        ("CommandIndex", Some(body.get("Command").filter(|_| is_set("CommandValid"))?.clone()))
    };
    Some(Applied {
        node,
        index: body.get(index)?.as_u64()?,
        command,
        snapshot_term: body.get("SnapshotTerm").and_then(Value::as_u64).filter(|term| *term > 0),
        is_empty: is_set("SnapshotValid") && body.get("Snapshot").is_some_and(Value::is_array),
        original: format!("ApplyMsg {}", shortened(body)),
    })
}
