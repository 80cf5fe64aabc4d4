//! The running cluster: it carries lines between the nodes and the clients, and writes them into the transcript.

use std::collections::BTreeMap;
use std::sync::mpsc::{self, Receiver, SyncSender};
use std::time::{Duration, Instant};

use observed::published::Record;
use serde_json::{Value, json};

use crate::child::{Child, Output};
use crate::clients::Clients;
use crate::fields::Rpc;
use crate::network::{Flight, Network};
use crate::options::Options;
use crate::problem::Problem;
use crate::stall;
use crate::stderr::LastWords;
use crate::transcript::{Item, Sent, Transcript, has_sent, name, node_named};
use crate::translate::{translate, unread};

/// How long a node has for `init`, as in Maelstrom.
const INIT_WITHIN: Duration = Duration::from_secs(10);
/// A node floods if it has written this many lines, and more than so many a second.
const FLOOD_LINES: u64 = 50_000;
const FLOOD_LINES_A_SECOND: u64 = 5_000;
/// The nodes also flood if they write so many lines without a pause, and no write succeeds. The test may read too slowly to see their rate.
const FLOOD_LINES_IN_A_ROW: u64 = 5_000;
/// The most items, and the most bytes of messages, in a run.
const ITEMS_MAX: usize = 1_000_000;
const BYTES_MAX: usize = 200_000_000;
/// The number of lines of each node's standard error that the run keeps.
const LOG_LINES_MAX: usize = 2_000;

/// What is known of a node's process.
#[derive(Default)]
struct Process {
    child: Option<Child>,
    /// The number of its starts. A killed process can still have lines on their way.
    starts: u32,
    is_ready: bool,
    is_paused: bool,
    lines: u64,
    /// Since when it has got messages and written none.
    silent_since: Option<Instant>,
    garbage: Option<String>,
    last_words: LastWords,
    has_log_ended: bool,
    exited_at: Option<Instant>,
}

pub(crate) struct Session<'a> {
    pub(crate) options: &'a Options,
    goes_on: &'a mut dyn FnMut(&str) -> bool,
    began: Instant,
    processes: Vec<Process>,
    sender: SyncSender<(usize, u32, Output)>,
    outputs: Receiver<(usize, u32, Output)>,
    pub(crate) network: Network,
    pub(crate) clients: Clients,
    pub(crate) transcript: Transcript,
    /// The standard error of all nodes, up to [`BYTES_MAX`].
    pub(crate) stderr: String,
    /// The number of messages so far. Maelstrom gives each its number as `id`.
    messages: u64,
    bytes: usize,
    /// The lines that the nodes have written since the test last had to wait for one, and the highest such number in the latest wait.
    lines_in_a_row: u64,
    most_lines_in_a_row: u64,
    /// The highest term in an append, and its sender.
    pub(crate) leader: Option<(u64, usize)>,
    /// What the test does now.
    pub(crate) phase: String,
    /// Each kind of mistake of the program, with the sentence about its first time, and its count.
    mistakes: BTreeMap<&'static str, (String, usize)>,
}

impl<'a> Session<'a> {
    /// Starts all nodes, and waits until they have answered `init`.
    pub(crate) fn start(
        options: &'a Options,
        goes_on: &'a mut dyn FnMut(&str) -> bool,
    ) -> Result<Session<'a>, Problem> {
        let (sender, outputs) = mpsc::sync_channel(256);
        let mut session = Session {
            options,
            goes_on,
            began: Instant::now(),
            processes: (0..options.nodes).map(|_| Process::default()).collect(),
            sender,
            outputs,
            network: Network::new(options.nodes, options.latency.as_micros() as u64, options.seed),
            clients: Clients::new(options),
            transcript: Vec::new(),
            stderr: String::new(),
            messages: 0,
            bytes: 0,
            lines_in_a_row: 0,
            most_lines_in_a_row: 0,
            leader: None,
            phase: "the nodes start".to_owned(),
            mistakes: BTreeMap::new(),
        };
        session.start_nodes(0..options.nodes)?;
        Ok(session)
    }

    pub(crate) fn start_nodes(&mut self, nodes: std::ops::Range<usize>) -> Result<(), Problem> {
        let all: Vec<String> = (0..self.options.nodes).map(name).collect();
        for node in nodes {
            let (sender, starts) = (self.sender.clone(), self.processes[node].starts + 1);
            let child = Child::start(&self.options.command, move |output| sender.send((node, starts, output)).is_ok());
            let program = || self.options.command.first().map(|it| it.display().to_string()).unwrap_or_default();
            let child = child.map_err(|error| Problem::NotStarted(program(), error.to_string()))?;
            let body = json!({ "type": "init", "msg_id": 1, "node_id": name(node), "node_ids": all });
            child.send(self.line_of(json!({ "src": "c0", "dest": name(node), "body": body })));
            let child = Some(child);
            self.processes[node] = Process { child, starts, ..Process::default() };
            self.record(Record::new(self.now_us(), &name(node), "start"));
        }
        let waited = INIT_WITHIN.max(self.options.patience / 2);
        self.wait(waited, |session| session.processes.iter().all(|it| it.is_ready))?;
        match self.processes.iter().position(|process| !process.is_ready) {
            Some(node) => {
                let last_words = self.processes[node].last_words.lines();
                let (node, garbage) = (name(node), self.processes[node].garbage.clone());
                Err(Problem::NoInit { node, waited, garbage, last_words })
            }
            None => Ok(()),
        }
    }

    /// Returns the line for a message, which must be an object.
    fn line_of(&mut self, mut message: Value) -> String {
        message["id"] = self.messages.into();
        self.messages += 1;
        message.to_string()
    }

    /// Returns the last lines on the standard error of the leader, or else of the first node.
    pub(crate) fn last_words(&self) -> Vec<String> {
        let node = self.leader.map_or(0, |(_, leader)| leader);
        let lines = self.processes[node].last_words.lines();
        lines.iter().map(|line| format!("{}: {line}", name(node))).collect()
    }

    /// Warns if a repeated message may have ended a node.
    pub(crate) fn explain_repetition(&mut self, problem: &Problem) {
        if let Problem::Exited { node, .. } = problem {
            let said = format!(
                "{node} has exited while votes arrived twice. Raft allows for that, but Maelstrom never repeats a message. --faults can leave out `repeated-vote`"
            );
            self.add_mistake("repetition", said);
        }
    }

    pub(crate) fn now_us(&self) -> u64 {
        self.began.elapsed().as_micros() as u64
    }

    pub(crate) fn record(&mut self, record: Record) {
        self.transcript.push((self.now_us(), Item::Record(Box::new(record))));
    }

    pub(crate) fn set_paused(&mut self, node: usize, is_paused: bool) {
        let process = &mut self.processes[node];
        (process.is_paused, process.silent_since) = (is_paused, None);
        process.child.iter().for_each(|child| child.set_paused(is_paused));
    }

    pub(crate) fn kill(&mut self, node: usize) {
        let process = &mut self.processes[node];
        (process.child, process.starts, process.silent_since) = (None, process.starts + 1, None);
        self.transcript.push((self.now_us(), Item::Killed(node)));
    }

    /// Runs the cluster until a condition holds, but not longer than `most`. Reports whether it holds.
    pub(crate) fn wait(
        &mut self,
        most: Duration,
        mut holds: impl FnMut(&Session<'_>) -> bool,
    ) -> Result<bool, Problem> {
        let (deadline, mut next_look) = (Instant::now() + most, Instant::now());
        self.most_lines_in_a_row = 0;
        loop {
            match self.outputs.recv_timeout(Duration::from_millis(1)) {
                Ok((node, starts, output)) if starts == self.processes[node].starts => self.take(node, output)?,
                Ok(_) => {}
                Err(_) => self.lines_in_a_row = 0,
            }
            while let Some(Flight { position, to, line }) = self.network.take_arrived(self.now_us()) {
                if self.write(to, line) {
                    self.transcript.push((self.now_us(), Item::Delivered(position)));
                }
            }
            if Instant::now() < next_look {
                continue;
            }
            next_look = Instant::now() + Duration::from_millis(1);
            self.check_processes()?;
            if self.processes.iter().all(|process| process.is_ready) {
                let (records, calls) = self.clients.act(self.now_us());
                records.into_iter().for_each(|record| self.record(record));
                for (node, call) in calls {
                    let line = self.line_of(call);
                    self.write(node, line);
                }
            }
            if !(self.goes_on)(&self.phase) {
                return Err(Problem::Cancelled);
            } else if holds(self) {
                return Ok(true);
            } else if Instant::now() >= deadline {
                return Ok(false);
            }
        }
    }

    /// Returns the node that has written the most, if the latest wait has met a flood.
    pub(crate) fn flooding_node(&self) -> Option<String> {
        let node = (0..self.processes.len()).max_by_key(|node| self.processes[*node].lines)?;
        (self.most_lines_in_a_row > FLOOD_LINES_IN_A_ROW).then(|| name(node))
    }

    /// Writes a line to a node, unless it is down or has not answered `init`. Reports whether it did.
    fn write(&mut self, node: usize, line: String) -> bool {
        let process = &mut self.processes[node];
        let Some(child) = process.child.as_ref().filter(|_| process.is_ready) else {
            return false;
        };
        if !process.is_paused {
            process.silent_since.get_or_insert_with(Instant::now);
        }
        child.send(line)
    }

    fn check_processes(&mut self) -> Result<(), Problem> {
        let patience = self.options.patience;
        for (node, process) in self.processes.iter_mut().enumerate() {
            if let Some(status) = process.child.as_mut().and_then(Child::status) {
                // Its last words may still be in the pipe, which a process that it has started can keep open.
                let waited = process.exited_at.get_or_insert_with(Instant::now).elapsed();
                if process.has_log_ended || waited > Duration::from_secs(1) {
                    let garbage = process.garbage.take().filter(|_| process.last_words.count == 0);
                    let last_words = process.last_words.lines().into_iter().chain(garbage).collect();
                    let (node, status) = (name(node), status.to_string());
                    return Err(Problem::Exited { node, status, last_words });
                }
            } else if process.silent_since.is_some_and(|since| since.elapsed() > patience) {
                return Err(Problem::Hangs(name(node), patience, process.last_words.lines()));
            }
        }
        Ok(())
    }

    fn take(&mut self, node: usize, output: Output) -> Result<(), Problem> {
        let (seconds, process) = (self.began.elapsed().as_secs() + 1, &mut self.processes[node]);
        match output {
            Output::Endless => return Err(Problem::Floods(name(node))),
            Output::LogEnded => process.has_log_ended = true,
            Output::Log(line) => self.log(node, &line),
            Output::Line(line) => {
                process.lines += 1;
                self.lines_in_a_row += 1;
                self.most_lines_in_a_row = self.most_lines_in_a_row.max(self.lines_in_a_row);
                self.bytes += line.len();
                let floods_bytes = self.bytes > BYTES_MAX && seconds < 20;
                if process.lines > FLOOD_LINES.max(FLOOD_LINES_A_SECOND * seconds) || floods_bytes {
                    return Err(Problem::Floods(name(node)));
                }
                if self.transcript.len() > ITEMS_MAX || self.bytes > BYTES_MAX {
                    return Err(Problem::Full);
                }
                // Two threads can print two messages into one line.
                for message in serde_json::Deserializer::from_str(&line).into_iter::<Value>() {
                    if !message.map_or(Ok(false), |message| self.route(node, message))? {
                        let line: String = line.chars().take(80).collect();
                        let said = format!(
                            "{} prints lines that are no messages, such as {line:?}. They are dropped: print them on standard error",
                            name(node)
                        );
                        self.add_mistake("garbage", said);
                        self.processes[node].garbage.get_or_insert(line);
                        break;
                    }
                }
            }
        }
        Ok(())
    }

    fn log(&mut self, node: usize, line: &str) {
        if self.stderr.len() < BYTES_MAX {
            self.stderr += &format!("{:.6} {} {line}\n", self.began.elapsed().as_secs_f64(), name(node));
        } else {
            self.add_mistake(
                "stderr",
                format!("lines on standard error beyond {} MB are not saved", BYTES_MAX / 1_000_000),
            );
        }
        let (line, last_words) = (line.chars().take(300).collect::<String>(), &mut self.processes[node].last_words);
        last_words.add(&line);
        if last_words.count <= LOG_LINES_MAX {
            self.record(Record { text: Some(line), ..Record::new(self.now_us(), &name(node), "note") });
        }
    }

    fn add_mistake(&mut self, kind: &'static str, sentence: String) {
        self.mistakes.entry(kind).or_insert((sentence, 0)).1 += 1;
    }

    /// Passes a message on. Reports whether it is one.
    fn route(&mut self, from: usize, message: Value) -> Result<bool, Problem> {
        let (Some(dest), Some(body), now_us) = (message["dest"].as_str(), message["body"].as_object(), self.now_us())
        else {
            return Ok(false);
        };
        let wrong = |request| Problem::WrongAnswer {
            node: name(from),
            request,
            answer: message.to_string().chars().take(200).collect(),
        };
        self.processes[from].silent_since = None;
        if let Some(to) = node_named(dest, self.options.nodes) {
            let sent = Sent::new(from, to, body, &self.options.fields);
            if let Rpc::Append(append) = &sent.rpc {
                self.leader = self.leader.filter(|(term, _)| *term > append.term).or(Some((append.term, from)));
            }
            let (position, line) = (self.transcript.len(), self.line_of(message));
            self.network.send(now_us, &sent, Flight { position, to, line });
            self.transcript.push((now_us, Item::Sent(sent)));
        } else if !self.processes[from].is_ready && (dest == "c0" || message["body"]["type"] == "init_ok") {
            let is_addressed = message["src"].as_str().is_some_and(|src| !src.is_empty()) && dest == "c0";
            if !is_addressed || message["body"]["type"] != "init_ok" || message["body"]["in_reply_to"] != 1 {
                return Err(wrong("init"));
            }
            self.processes[from].is_ready = true;
        } else if !dest.starts_with('c') {
            let said = format!(
                "{} sends messages to {dest:?}, which is neither a node nor a client. The services of Maelstrom are not there",
                name(from)
            );
            self.add_mistake("address", said);
        } else if let Some(record) = self.clients.receive(now_us, dest, body).map_err(wrong)? {
            self.record(record);
        }
        Ok(true)
    }

    /// Returns the run so far.
    pub(crate) fn records(&self) -> Vec<Record> {
        translate(&self.transcript, self.options.nodes)
    }

    /// Adds to the records where progress stops, unless a fault is in force or the messages are not those of Raft.
    pub(crate) fn add_stall(&self, records: &mut Vec<Record>, lacks_writes: bool) {
        let is_understood =
            self.leader.is_some() || !has_sent(&self.transcript, |rpc| matches!(rpc, Rpc::Other { .. }));
        let last_change = records.iter().rfind(|it| it.kind == "fault" || it.kind == "heal");
        if is_understood && last_change.is_none_or(|it| it.kind == "heal") {
            let (nodes, end_us) = (self.options.nodes, self.now_us());
            let stall = stall::at_end(&self.transcript, nodes, &Vec::from_iter(0..nodes), end_us);
            let last_resort = || lacks_writes.then(|| stall::without_writes(&self.transcript, nodes, end_us))?;
            if let Some(lead) = stall.or_else(last_resort) {
                lead.add_to(records, "stall", end_us);
            }
        }
    }

    pub(crate) fn warnings(&self) -> Vec<String> {
        let mistakes = self.mistakes.values().map(|(sentence, count)| format!("{sentence} (count: {count})"));
        let has_others = has_sent(&self.transcript, |rpc| matches!(rpc, Rpc::Other { .. }));
        let stands = has_sent(&self.transcript, |rpc| matches!(rpc, Rpc::RequestVote { .. }));
        // If all messages are those of elections, nobody has won.
        let unrecognised = (self.leader.is_none() && has_sent(&self.transcript, |_| true) && (has_others || !stands)).then(|| {
            "no message has the fields of an append, so the faults are not aimed at a leader, and only the answers to clients are judged. \
             If this is a Raft, name its fields with --fields"
                .to_owned()
        });
        mistakes.chain(unrecognised).chain(unread(&self.transcript)).collect()
    }
}
