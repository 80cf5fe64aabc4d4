//! `ftq bench servers`: measures writes over HTTP to three processes of FTQueue, and to three of etcd on the same disk.
//!
//! Both answer a write when two of three nodes have flushed it. The same clients write to both. The clusters take turns, so a machine that becomes slower
//! affects both. Each client has one connection to the leader, and one write in progress.
//!
//! Over HTTP, etcd translates each request to gRPC first. So `ftq-peers` also measures it over gRPC, with shared connections. The row
//! `ftq, shared` is its equal: the clients share as many connections of the protocol that front ends use.

mod etcd;
mod full;
mod load;
mod ours;
mod shared;

use std::fs;
use std::path::PathBuf;
use std::thread;
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use server::config::StorageKind;
use tempfile::TempDir;

use self::etcd::{Etcd, Interface};
use self::full::Full;
use self::ours::Ours;
use self::shared::Shared;
use super::peers;
use crate::exit::Exit;
use crate::out;
use crate::progress::Line;
use crate::signals::Signals;

#[derive(Debug, clap::Args)]
pub(crate) struct BenchServers {
    /// The program of etcd; without one, only FTQueue is measured
    #[arg(long, value_name = "PROGRAM", default_value = "etcd")]
    etcd: PathBuf,
    /// A folder on the disk to measure; the command deletes its own files afterwards
    #[arg(long, value_name = "DIR", default_value = ".")]
    dir: PathBuf,
    /// How long each of three turns writes, 1 to 600 seconds
    #[arg(long, value_name = "N", default_value_t = 5, value_parser = clap::value_parser!(u16).range(1..=600))]
    seconds: u16,
    /// How often the leader is killed, 0 to 10000
    #[arg(long, value_name = "N", default_value_t = 100, value_parser = clap::value_parser!(u16).range(0..=10_000))]
    kills: u16,
    /// Prints one JSON object
    #[arg(long)]
    json: bool,
}

/// The measured numbers of clients at the same time.
const CLIENTS: [usize; 2] = [1, 256];
/// The number of turns of each cluster.
const TURNS: u32 = 3;
/// The time that a cluster has to elect a leader.
const START_MAX: Duration = Duration::from_secs(30);
/// The time without load before the memory of the idle processes is measured.
const IDLE: Duration = Duration::from_secs(2);

/// A kind of cluster to measure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Target {
    Ours(StorageKind),
    /// SQLite, with clients that share connections.
    Shared,
    Etcd(Interface),
}

/// A running cluster. It stops when it is dropped.
trait RunningCluster {
    /// Lets clients write to the leader for `time`. Returns the latency of each write, in microseconds.
    fn load(&self, clients: usize, time: Duration, signals: &Signals) -> Result<Vec<u32>, String>;
    /// Returns the process ids of its nodes.
    fn processes(&self) -> Vec<u32>;
}

/// The measurements of one cluster with one number of clients.
#[derive(Debug, Default)]
struct Cell {
    took: Duration,
    /// The latency of each answered write, in microseconds.
    latencies: Vec<u32>,
    /// The writes a second in each turn.
    turns: Vec<f64>,
}

/// Runs the command.
///
/// # Errors
/// A cluster cannot be started or does not answer, or standard output cannot be written.
pub(crate) fn bench(args: &BenchServers) -> Result<Exit, String> {
    let signals = Signals::listen()?;
    let mut line = Line::new();
    let mut targets = vec![Target::Ours(StorageKind::Sqlite), Target::Ours(StorageKind::Log)];
    let version = etcd::version(&args.etcd).inspect_err(|why| out::warn(&format!("etcd is not measured: {why}")));
    let version = version.ok();
    if version.is_some() {
        targets.push(Target::Etcd(Interface::Json));
        match peers::find() {
            Ok(_) => targets.push(Target::Etcd(Interface::Grpc)),
            Err(why) => out::warn(&format!("etcd is measured only through its slower JSON gateway: gRPC {why}")),
        }
    }
    targets.push(Target::Shared);
    // Ctrl-C also ends the nodes. The errors that follow from this must not hide what is already measured.
    let unless_interrupted = |result: Result<(), String>| if signals.received() { Ok(()) } else { result };
    let mut rows: Vec<Row> = targets.into_iter().map(Row::of).collect();
    'all: for turn in 1..=TURNS {
        for row in &mut rows {
            line.update(|| format!("{}, turn {turn} of {TURNS}", row.name()));
            unless_interrupted(row.turn(args, &signals))?;
            if signals.received() {
                break 'all;
            }
        }
    }
    if signals.received() {
        // An incomplete measurement is worthless.
        rows.clear();
    }
    let mut full = Vec::new();
    for items in full::ITEMS.into_iter().filter(|_| !signals.received()) {
        line.update(|| format!("starting with {items} items"));
        unless_interrupted(full::measure(&args.dir, items, &signals).map(|measured| full.push(measured)))?;
    }
    let mut outages = Vec::new();
    unless_interrupted(ours::outages(args, &signals, |outage_ms| {
        outages.push(outage_ms);
        line.update(|| format!("killing the leader, {} of {}", outages.len(), args.kills));
    }))?;
    line.clear();
    let binary = |path| fs::metadata(path).map(|file| file.len()).unwrap_or_default();
    let size = binary(std::env::current_exe().map_err(|error| error.to_string())?);
    if args.json {
        out::print_json(json!({
            "targets": rows.iter().map(Row::to_json).collect::<Vec<_>>(),
            "etcd_version": version,
            "full": full,
            "outage_ms": outages,
            "binary_bytes": size,
            "interrupted": signals.received(),
        }))?;
    } else {
        let etcd =
            version.map(|version| format!("The version of etcd is {version}. The row \"etcd\" is its JSON gateway.\n"));
        out::print(&(text_of(&rows, &full, &outages, size) + &etcd.unwrap_or_default()))?;
    }
    Ok(signals.exit_code().map_or(Exit::Clean, Exit::Interrupted))
}

/// All measurements of one cluster.
struct Row {
    target: Target,
    cells: [Cell; CLIENTS.len()],
    /// The memory of each idle process, in bytes.
    idle_bytes: Vec<u64>,
}

impl Row {
    fn of(target: Target) -> Row {
        Row { target, cells: Default::default(), idle_bytes: Vec::new() }
    }

    fn name(&self) -> String {
        match self.target {
            Target::Ours(storage) => format!("ftq, {storage}"),
            Target::Shared => "ftq, shared".to_owned(),
            Target::Etcd(Interface::Json) => "etcd".to_owned(),
            Target::Etcd(Interface::Grpc) => "etcd, gRPC".to_owned(),
        }
    }

    /// Starts a new cluster and measures it with each number of clients.
    fn turn(&mut self, args: &BenchServers, signals: &Signals) -> Result<(), String> {
        let folder = TempDir::new_in(&args.dir).map_err(|error| format!("{}: {error}", args.dir.display()))?;
        let cluster: Box<dyn RunningCluster> = match self.target {
            Target::Ours(storage) => Box::new(Ours::start(folder.path(), storage, signals)?),
            Target::Shared => Box::new(Shared(Ours::start(folder.path(), StorageKind::Sqlite, signals)?)),
            Target::Etcd(interface) => Box::new(Etcd::start(&args.etcd, folder.path(), interface)?),
        };
        thread::sleep(IDLE);
        let processes = cluster.processes().into_iter();
        self.idle_bytes.extend(processes.filter_map(os::resident_bytes));
        for (cell, clients) in self.cells.iter_mut().zip(CLIENTS) {
            let (began, time) = (Instant::now(), Duration::from_secs(args.seconds.into()));
            let (latencies, took) = (cluster.load(clients, time, signals)?, began.elapsed());
            cell.turns.push(latencies.len() as f64 / took.as_secs_f64());
            cell.latencies.extend(latencies);
            cell.took += took;
        }
        Ok(())
    }

    fn to_json(&self) -> Value {
        let cells = self.cells.iter().zip(CLIENTS).map(|(cell, clients)| {
            json!({
                "clients": clients,
                "writes_per_s": cell.per_second(),
                "turns_writes_per_s": cell.turns,
                "median_ms": cell.percentile_ms(50),
                "p99_ms": cell.percentile_ms(99),
            })
        });
        json!({ "target": self.name(), "idle_bytes": median(&self.idle_bytes), "cells": cells.collect::<Vec<_>>() })
    }
}

impl Cell {
    fn per_second(&self) -> f64 {
        self.latencies.len() as f64 / self.took.as_secs_f64()
    }

    /// Returns the latency that this percentage of the writes did not exceed, in milliseconds.
    fn percentile_ms(&self, percent: usize) -> f64 {
        let mut latencies = self.latencies.clone();
        latencies.sort_unstable();
        let position = (latencies.len() * percent / 100).min(latencies.len().saturating_sub(1));
        latencies.get(position).map_or(f64::NAN, |us| f64::from(*us) / 1e3)
    }
}

fn median(numbers: &[u64]) -> Option<u64> {
    let mut numbers = numbers.to_vec();
    numbers.sort_unstable();
    numbers.get(numbers.len() / 2).copied()
}

fn megabytes(bytes: Option<u64>) -> String {
    bytes.map_or("?".to_owned(), |bytes| format!("{:.1}", bytes as f64 / 1e6))
}

fn text_of(rows: &[Row], full: &[Full], outages: &[u64], binary: u64) -> String {
    let mut text = format!(
        "{:<14}{:>9}{:>12}{:>12}{:>12}{:>14}\n",
        "3 nodes", "clients", "writes/s", "median ms", "p99 ms", "idle, MB each"
    );
    for row in rows {
        let idle = megabytes(median(&row.idle_bytes));
        for (cell, clients) in row.cells.iter().zip(CLIENTS) {
            text += &format!(
                "{:<14}{clients:>9}{:>12.0}{:>12.2}{:>12.2}{idle:>14}\n",
                row.name(),
                cell.per_second(),
                cell.percentile_ms(50),
                cell.percentile_ms(99)
            );
        }
    }
    text.push('\n');
    for Full { items, node_bytes, start_ms } in full {
        let memory = megabytes(*node_bytes);
        text +=
            &format!("With {items} items: {memory} MB a node, and {start_ms} ms from the start to the first answer\n");
    }
    if let Some(middle) = median(outages) {
        let most = outages.iter().max().copied().unwrap_or_default();
        text += &format!(
            "From killing the leader to the next answered write: median {middle} ms, at most {most} ms, in {}\n",
            out::counted(outages.len() as u64, "kill")
        );
    }
    text + &format!("Size of this program: {:.1} MB\n", binary as f64 / 1e6)
}
