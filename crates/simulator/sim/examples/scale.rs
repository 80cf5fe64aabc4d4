//! Measures a node and the simulator at a usual size, and at ten times that size.
//!
//! `cargo run --release --package sim --example scale`. With `-- --json`, it prints an array of objects with the keys
//! `name`, `unit`, `usual` and `tenfold`.
//!
//! A figure for one operation or event should stay the same, and any other should grow at most tenfold. The size of the
//! log file goes up and down between two snapshots, so a start is measured when it is largest. If the queues of a
//! simulated run grow all the time, its later snapshots, restarts and rollbacks handle more items.
//!
//! Each case runs in a process of its own, so that its memory does not depend on earlier cases. Only Linux reports
//! memory.

#![allow(clippy::disallowed_methods, reason = "it measures wall time; nothing of a run depends on it")]

use std::error::Error;
use std::fs::{self, File};
use std::hint::black_box;
use std::io::{BufWriter, Write as _};
use std::path::{Path, PathBuf};
use std::process;
use std::time::Instant as Wall;

use ftqueue::{ITEMS_MAX, Label, Output, QueueId, Sequence, SessionId, Write};
use node::Epoch;
use node::protocol::{Reply, Request, RequestId};
use node::{Node, NodeConfig, NodeInput, NodeOutbox};
use raft_core::{COMPACT_AFTER_ENTRIES, Config, Instant, Machine as _, NodeId, Options, Rules, Timing};
use serde_json::json;
use sim::{FaultKinds, Scenario, ScenarioOptions};

type Result<T> = std::result::Result<T, Box<dyn Error>>;

/// A measured value: its name, its unit and the number.
type Figure = (String, String, f64);

/// What grows, and its tenfold size. A machine refuses more items than these.
const CASES: [(&str, usize); 5] = [
    ("items", ITEMS_MAX),
    ("sessions", 10_000),
    ("queues", 10_000),
    ("seconds simulated", HOUR_S),
    ("seconds simulated, queues grow", HOUR_S),
];

const HOUR_S: usize = 3_600;

/// The number of timed operations. Even the largest machine takes several snapshots meanwhile.
const OPERATIONS: usize = 600_000;
/// How often a short measurement is repeated; the fastest one counts.
const TIMES: usize = 5;
/// The name of the last log file that a snapshot has replaced.
const REPLACED: &str = "replaced.log";
/// The argument with which the example starts itself for one case.
const ONE_CASE: &str = "--one-case";

fn main() -> Result<()> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    match arguments.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        [] => print_table(&measure_all()?),
        ["--json"] => {
            let object = |((name, unit, usual), tenfold)| json!({ "name": name, "unit": unit, "usual": usual, "tenfold": tenfold });
            let objects: Vec<_> = measure_all()?.into_iter().map(object).collect();
            println!("{}", serde_json::to_string_pretty(&objects)?);
        }
        [ONE_CASE, case, size] => println!("{}", serde_json::to_string(&measure(case, size.parse()?)?)?),
        _ => return Err("the only option is --json".into()),
    }
    Ok(())
}

/// Returns each figure at the usual size, with its value at ten times that size.
fn measure_all() -> Result<Vec<(Figure, f64)>> {
    let mut rows = Vec::new();
    for (case, tenfold) in CASES {
        let usual = tenfold / 10;
        let pairs = in_new_process(case, usual)?.into_iter().zip(in_new_process(case, tenfold)?);
        for ((name, unit, small), (.., large)) in pairs {
            let name = format!("{} and {} {case}: {name}", with_commas(usual), with_commas(tenfold));
            rows.push(((name, unit, small), large));
        }
    }
    Ok(rows)
}

fn print_table(rows: &[(Figure, f64)]) {
    let width = rows.iter().map(|((name, ..), _)| name.len()).max().unwrap_or(0);
    println!("{:width$}  unit  {:>10}  {:>10}  ratio", "", "usual", "tenfold");
    for ((name, unit, usual), tenfold) in rows {
        println!("{name:width$}  {unit:4}  {usual:>10.3}  {tenfold:>10.3}  {:>5.1}", tenfold / usual);
    }
}

fn with_commas(number: usize) -> String {
    match number {
        ..1000 => number.to_string(),
        _ => format!("{},{:03}", with_commas(number / 1000), number % 1000),
    }
}

fn in_new_process(case: &str, size: usize) -> Result<Vec<Figure>> {
    let mut command = process::Command::new(std::env::current_exe()?);
    let output = command.args([ONE_CASE, case, &size.to_string()]).output()?;
    if !output.status.success() {
        let why = String::from_utf8_lossy(&output.stderr);
        return Err(format!("the measurement of {size} {case} failed: {}", why.trim()).into());
    }
    Ok(serde_json::from_slice(&output.stdout)?)
}

fn measure(case: &str, size: usize) -> Result<Vec<Figure>> {
    let (items, sessions, queues) = match case {
        "items" => (size, 10, 10),
        "sessions" => (1_000, size, 10),
        "queues" => (10 * size, 10, size),
        // The clients of seed 4 pop about as many items as they push. Those of seed 3 push more.
        "seconds simulated" => return simulation(4, size),
        _ => return simulation(3, size),
    };
    let folder = std::env::temp_dir().join(format!("ftqueue-scale-{}", process::id()));
    fs::create_dir(&folder)?;
    let figures = node(&folder, items, sessions, queues);
    fs::remove_dir_all(&folder)?;
    figures
}

/// Measures the first seconds of an hour in the simulator, with five nodes and all faults. A shorter scenario would
/// have other faults and clients, and so other events.
fn simulation(seed: u64, seconds: usize) -> Result<Vec<Figure>> {
    let options = ScenarioOptions {
        nodes: Some(5),
        seconds: Some(HOUR_S as u32),
        faults: Some(FaultKinds::all()),
        every_fault: true,
        rate: Some(100),
        ..ScenarioOptions::default()
    };
    let (scenario, end) = (Scenario::drawn(seed, options), Instant(seconds as u64 * 1_000_000));
    let started = Wall::now();
    let outcome = sim::run(&scenario, |progress| progress.now < end);
    let event_ns = started.elapsed().as_secs_f64() * 1e9 / outcome.events as f64;
    if let Some(violation) = outcome.violation {
        return Err(violation.to_string().into());
    }
    let time = figure("one event", "ns", event_ns);
    Ok([time].into_iter().chain(peak_memory()).collect())
}

/// Measures a cluster of one node that holds this much.
fn node(folder: &Path, items: usize, sessions: usize, queues: usize) -> Result<Vec<Figure>> {
    let mut host = Host::start(folder, [&[], &[]])?;
    let mut clients = Clients { sessions: Vec::new(), queues, writes: 0 };
    for nonce in 0..sessions as u64 {
        match host.ask(Request::OpenSession { nonce })? {
            Reply::SessionOpened(session) => clients.sessions.push((session, Sequence(0))),
            reply => return Err(format!("the node opened no session: {reply:?}").into()),
        }
    }
    for label in (0..queues as i64).map(Label) {
        host.write(clients.request(Write::CreateQueue { label }))?;
    }
    for number in 0..items {
        host.write(clients.push(number))?;
    }

    let started = Wall::now();
    for number in 0..OPERATIONS {
        host.write(clients.pop_or_push(number))?;
    }
    let operation_ns = started.elapsed().as_secs_f64() * 1e9 / OPERATIONS as f64;
    let memory = peak_memory();

    let machine = host.node.view().machine;
    let snapshot_ms = fastest_ms(|| Ok(machine.snapshot()))?;
    let snapshot_kb = machine.snapshot().len() as f64 / 1e3;

    let mut queues = host.node.queues().clone();
    let commands: Vec<_> = (0..OPERATIONS).filter_map(|number| clients.pop_or_push(number).command()).collect();
    let started = Wall::now();
    for (command, index) in commands.iter().zip(host.node.view().last_applied.0 + 1..) {
        if !matches!(queues.apply(index, command), Output::Answered(Ok(_))) {
            return Err(format!("the machine refused `{command}`").into());
        }
    }
    let apply_ns = started.elapsed().as_secs_f64() * 1e9 / OPERATIONS as f64;

    let replaced = folder.join(REPLACED);
    let file_kb = replaced.metadata()?.len() as f64 / 1e3;
    let spare = folder.join("restarted");
    fs::create_dir(&spare)?;
    let start_ms = fastest_ms(|| {
        let restarted = Host::start(&spare, [&fs::read(&replaced)?, &[]])?;
        if Some(restarted.node.queues().digest()) != host.replaced_digest {
            return Err("the node started with other queues than it had".into());
        }
        Ok(restarted)
    })?;
    let figures = [
        figure("one push or pop in the state machine", "ns", apply_ns),
        figure("one push or pop in a node, without a flush", "ns", operation_ns),
        figure("size of a snapshot", "kB", snapshot_kb),
        figure("taking a snapshot", "ms", snapshot_ms),
        figure("largest log file", "kB", file_kb),
        figure("start from this file", "ms", start_ms),
    ];
    Ok(figures.into_iter().chain(memory).collect())
}

fn figure(name: &str, unit: &str, value: f64) -> Figure {
    (name.to_owned(), unit.to_owned(), value)
}

fn fastest_ms<T>(mut work: impl FnMut() -> Result<T>) -> Result<f64> {
    (0..TIMES).try_fold(f64::MAX, |fastest, _| {
        let started = Wall::now();
        let _result = black_box(work()?);
        Ok(fastest.min(started.elapsed().as_secs_f64() * 1e3))
    })
}

/// Returns the most memory that this process has used, if the system reports it.
fn peak_memory() -> Option<Figure> {
    let bytes = os::usage(process::id()).peak_memory_bytes?;
    Some(figure("peak memory of the process", "MB", bytes as f64 / 1e6))
}

/// Creates requests. Sessions and queues take turns.
struct Clients {
    /// Each session, with the number of its last write.
    sessions: Vec<(SessionId, Sequence)>,
    queues: usize,
    writes: usize,
}

impl Clients {
    fn request(&mut self, write: Write) -> Request {
        self.writes += 1;
        let position = self.writes % self.sessions.len();
        let (session, sequence) = &mut self.sessions[position];
        sequence.0 += 1;
        Request::Write { session: *session, sequence: *sequence, write }
    }

    fn push(&mut self, number: usize) -> Request {
        // All items have the same length in a snapshot.
        let (qid, item) = (self.queue(number), 10_000_000 + number as i64);
        self.request(Write::Push { qid, item })
    }

    /// Returns a pop for an even number, and a push to the same queue for the next one.
    fn pop_or_push(&mut self, number: usize) -> Request {
        if number.is_multiple_of(2) {
            let qid = self.queue(number / 2);
            self.request(Write::Pop { qid })
        } else {
            self.push(number / 2)
        }
    }

    fn queue(&self, number: usize) -> QueueId {
        QueueId((number % self.queues + 1) as u64)
    }
}

/// Runs the only node of a cluster. It writes real log files, but never waits for a flush.
struct Host {
    node: Node,
    outbox: NodeOutbox,
    paths: [PathBuf; 2],
    in_use: usize,
    file: BufWriter<File>,
    /// The digest of the queues at the end of the file [`REPLACED`].
    replaced_digest: Option<u64>,
}

impl Host {
    /// Boots a node from these log files, and lets it write to this folder. Returns when it leads and has applied its
    /// whole log.
    fn start(folder: &Path, files: [&[u8]; 2]) -> Result<Host> {
        let config = NodeConfig {
            raft: Config {
                id: NodeId(1),
                members: vec![NodeId(1)],
                timing: Timing::default(),
                seed: 1,
                rules: Rules::default(),
                compact_after: COMPACT_AFTER_ENTRIES,
            },
            boot: 1,
            epoch: Epoch::default(),
            links: Vec::new(),
            options: Options::BASIC,
        };
        let paths = ["0.log", "1.log"].map(|name| folder.join(name));
        let mut outbox = NodeOutbox::default();
        let (node, _) = Node::boot(config, files, Instant(0), &mut outbox)?;
        let in_use = outbox.open_disk.as_ref().map_or(0, |open| open.file);
        let file = File::options().create(true).append(true).open(&paths[in_use])?;
        let mut host = Host { node, outbox, paths, in_use, file: BufWriter::new(file), replaced_digest: None };
        host.step(NodeInput::FireTimer)?;
        Ok(host)
    }

    fn write(&mut self, request: Request) -> Result<()> {
        match self.ask(request)? {
            Reply::Answered(Ok(_)) => Ok(()),
            reply => Err(format!("the node refused a write: {reply:?}").into()),
        }
    }

    fn ask(&mut self, body: Request) -> Result<Reply> {
        let request = RequestId(1);
        let reply = self.step(NodeInput::Request { request, body })?;
        Ok(reply.ok_or("the node did not answer")?)
    }

    /// Gives the node an input, and then all that follow from it. Returns its last reply.
    fn step(&mut self, input: NodeInput) -> Result<Option<Reply>> {
        let (mut next, mut reply) = (Some(input), None);
        while let Some(input) = next {
            self.node.step(Instant(0), input, &mut self.outbox);
            if self.outbox.switch_disk {
                self.file.flush()?;
                let path = &self.paths[self.in_use];
                fs::rename(path, path.with_file_name(REPLACED))?;
                self.replaced_digest = Some(self.node.queues().digest());
                self.in_use = 1 - self.in_use;
                self.file = BufWriter::new(File::create(&self.paths[self.in_use])?);
            }
            self.file.write_all(&self.outbox.disk)?;
            reply = self.outbox.replies.pop().map(|(_, reply)| reply).or(reply);
            let synced = self.outbox.sync.map(|write| NodeInput::Synced { write, wall_us: 0 });
            next = synced.or((self.node.deadline() <= Instant(0)).then_some(NodeInput::Tick));
            self.outbox.clear();
            self.node.take_events(&mut Vec::new());
        }
        Ok(reply)
    }
}
