//! A node of a key-value store for the protocol of [Maelstrom](https://github.com/jepsen-io/maelstrom): a line of JSON for each message.
//!
//! ```sh
//! cargo build --example maelstrom
//! ftq test -- target/debug/examples/maelstrom
//! ftq test -- target/debug/examples/maelstrom --without vote_once    # a planted bug, which the test finds
//! ```
//!
//! This host has a real clock and a network, but no disk. A copy of this file also needs `cargo add serde_json`.

use std::collections::BTreeMap;
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::time::{Duration, SystemTime};
use std::{env, io, thread, time};

use raft_core::{
    Features, Input, Instant, LogIndex, Machine, Message, NodeId, NodeSettings, Outbox, Outcome, Raft, Recovered, Rule,
    Rules, Ticket,
};
use serde_json::{Value, json};

/// The registers. A command is the body of a client's `write` or `cas`, and an output is the body of the answer.
#[derive(Default)]
struct Store(BTreeMap<String, Value>);

fn error(code: u32, text: &str) -> Value {
    json!({ "type": "error", "code": code, "text": text })
}

impl Store {
    fn read(&self, body: &Value) -> Value {
        let value = self.0.get(&body["key"].to_string());
        value.map_or(
            error(20, "no such key"),
            |value| json!({ "type": "read_ok", "value": value }),
        )
    }
}

impl Machine for Store {
    type Command = Value;
    type Output = Value;

    fn apply(&mut self, _: LogIndex, body: &Value) -> Value {
        let key = body["key"].to_string();
        let (value, answer) = match body["type"].as_str() {
            Some("write") => (&body["value"], "write_ok"),
            _ if self.0.get(&key) == Some(&body["from"]) => (&body["to"], "cas_ok"),
            _ => return error(22, "the key has another value"),
        };
        self.0.insert(key, value.clone());
        json!({ "type": answer })
    }

    fn snapshot(&self) -> Vec<u8> {
        json!(self.0).to_string().into_bytes()
    }

    fn restored(&self, snapshot: &[u8]) -> Option<Store> {
        serde_json::from_slice(snapshot).ok().map(Store)
    }

    fn wire_bytes(body: &Value) -> usize {
        body.to_string().len()
    }
}

/// Returns the body for a message of the core: `{"RequestVote": {"term": 1}}` becomes `{"type": "RequestVote", "term": 1}`.
fn body_of(message: &Message<Value>) -> Value {
    let tagged = json!(message);
    let (kind, fields) = tagged
        .as_object()
        .and_then(|it| it.iter().next())
        .expect("a message has one variant");
    let mut body = fields.clone();
    body["type"] = json!(kind);
    if let Message::AppendEntriesReply(_) = message {
        // The paper's name for it, which a tester understands.
        body["success"] = json!(fields["outcome"].get("Matched").is_some());
    }
    body
}

fn message_of(body: &Value) -> Option<Message<Value>> {
    serde_json::from_value(json!({ body["type"].as_str()?: body })).ok()
}

struct Node<'a> {
    raft: Raft<Store>,
    /// The names of all nodes. The first has the id 1.
    names: Vec<Value>,
    /// The clients' messages that wait for their answers.
    calls: BTreeMap<Ticket, Value>,
    numbered: u64,
    send: &'a mut dyn FnMut(Value),
}

impl Node<'_> {
    fn name(&self, id: NodeId) -> Value {
        self.names[usize::from(id.0) - 1].clone()
    }

    /// Sends a body, as the answer to `request` if it goes to the sender of that.
    fn send(&mut self, dest: Value, mut body: Value, request: &Value) {
        self.numbered += 1;
        body["msg_id"] = json!(self.numbered);
        if dest == request["src"] {
            body["in_reply_to"] = request["body"]["msg_id"].clone();
        }
        let src = self.name(self.raft.view().id);
        (self.send)(json!({ "src": src, "dest": dest, "body": body }));
    }

    fn receive(&mut self, now: Instant, line: &Value) {
        let body = &line["body"];
        let input = if let Some(peer) = self.names.iter().position(|name| *name == line["src"]) {
            let Some(message) = message_of(body) else { return };
            Input::Receive { from: NodeId(peer as u8 + 1), message }
        } else {
            self.numbered += 1;
            let ticket = Ticket(self.numbered);
            self.calls.insert(ticket, line.clone());
            match body["type"].as_str() {
                Some("read") => Input::Read { ticket },
                _ => Input::Propose { ticket, command: body.clone() },
            }
        };
        self.step(now, input, line);
    }

    /// Gives the core an input, and carries out what it asks for.
    fn step(&mut self, now: Instant, input: Input<Value>, request: &Value) {
        let mut out = Outbox::default();
        self.raft.step(now, input, &mut out);
        for (to, message) in &out.messages {
            self.send(self.name(*to), body_of(message), request);
        }
        for (ticket, outcome) in out.outcomes {
            let Some(call) = self.calls.get(&ticket).cloned() else {
                continue;
            };
            let answer = match outcome {
                Outcome::Accepted { .. } => continue,
                Outcome::Applied { output, .. } => output,
                Outcome::ReadReady { .. } => self.raft.view().machine.read(&call["body"]),
                // The command may still be committed. This code says that the outcome is unknown.
                Outcome::Lost { .. } => error(13, "the leader has changed"),
                _ => error(11, "this node is not the leader"),
            };
            self.calls.remove(&ticket);
            self.send(call["src"].clone(), answer, &call);
        }
        // Without a disk, each write is done at once. So a node must never start a second time.
        for write in out.persist {
            self.step(now, Input::Persisted(write.id), request);
        }
    }
}

/// Runs a node until its input ends. The first message must be `init`.
pub(crate) fn serve(
    rules: Rules,
    features: Features,
    lines: &Receiver<Value>,
    send: &mut dyn FnMut(Value),
) -> Option<()> {
    let init = lines.recv().ok()?;
    let names = init["body"]["node_ids"].as_array()?.clone();
    let own = names.iter().position(|name| *name == init["body"]["node_id"])?;
    let seed = SystemTime::UNIX_EPOCH.elapsed().ok()?.as_nanos() as u64;
    let mut settings = NodeSettings::new(NodeId(own as u8 + 1), (1..=names.len() as u8).map(NodeId), seed);
    settings.features = features;
    settings.empty_disk = raft_core::EmptyDisk::New;
    let started = time::Instant::now();
    let now = || Instant(started.elapsed().as_micros() as u64);
    let mut raft = Raft::new(
        settings,
        Recovered::default(),
        Store::default(),
        now(),
        &mut Outbox::default(),
    )
    .ok()?;
    raft.set_rules(rules);
    let mut node = Node { raft, names, calls: BTreeMap::new(), numbered: 0, send };
    node.send(init["src"].clone(), json!({ "type": "init_ok" }), &init);
    loop {
        match lines.recv_timeout(Duration::from_micros(node.raft.deadline().0.saturating_sub(now().0))) {
            Ok(line) => node.receive(now(), &line),
            Err(RecvTimeoutError::Timeout) => {}
            Err(RecvTimeoutError::Disconnected) => return Some(()),
        }
        node.step(now(), Input::Tick, &Value::Null);
    }
}

/// Returns the lines of the standard input, each changed by `translate`.
pub(crate) fn read_lines(translate: fn(Value) -> Value) -> Receiver<Value> {
    let (sender, lines) = mpsc::channel();
    let parsed = || {
        io::stdin()
            .lines()
            .map_while(Result::ok)
            .filter_map(|line| serde_json::from_str(&line).ok())
    };
    thread::spawn(move || parsed().try_for_each(|line| sender.send(translate(line))));
    lines
}

/// Returns the rules and the extensions that the arguments ask for. The extensions would hide some of the planted bugs.
pub(crate) fn settings() -> (Rules, Features) {
    match env::args().skip_while(|argument| argument != "--without").nth(1) {
        Some(name) => {
            let rule = Rule::ALL.iter().find(|rule| rule.name() == name);
            (
                Rules::without(*rule.expect("--without needs the name of a rule")),
                Features::NONE,
            )
        }
        None => (Rules::default(), Features::default()),
    }
}

fn main() {
    let (rules, features) = settings();
    serve(rules, features, &read_lines(|line| line), &mut |line| {
        println!("{line}")
    })
    .expect("the first line is `init`");
}
