//! `ftq bench core`: prints the commits a second of FTQueue's Raft core, of raft-rs, and with `--peers` of OmniPaxos.

use std::io::{BufRead as _, BufReader};

use core_bench::{Case, Cell, OURS, OURS_BARE, RAFT_RS};
use serde_json::{Value, json};

use super::peers::{self, PEERS};
use crate::exit::Exit;
use crate::out;
use crate::progress::Line;
use crate::signals::Signals;

#[derive(Debug, clap::Args)]
pub(crate) struct BenchCore {
    /// Measures OmniPaxos, too; needs the program `ftq-peers`
    ///
    /// That program is a package of its own, so that `ftq` installs without OmniPaxos. It must be in the folder of
    /// `ftq` or on the PATH. In a clone of FTQueue, `cargo install --path crates/tools/peers` installs it.
    #[arg(long)]
    peers: bool,
    /// Prints one JSON object
    #[arg(long)]
    json: bool,
}

/// The positions of the cores in a cell, here and in `ftq-peers`.
const HOSTED: usize = 0;
const BARE: usize = 1;
const TIKV: usize = 2;
const OMNIPAXOS: usize = 3;

/// Runs the command.
///
/// # Errors
/// The cores came to different queues, `ftq-peers` is missing, or standard output cannot be written.
pub(crate) fn bench(args: &BenchCore) -> Result<Exit, String> {
    let signals = Signals::listen()?;
    let cells = if args.peers {
        measure_with_peers(&signals)?
    } else {
        collect(&signals, |case| core_bench::measure(case, &[OURS, OURS_BARE, RAFT_RS], || signals.received()))?
    };
    if args.json {
        let cells: Vec<Value> = cells.iter().map(json_of).collect();
        out::print_json(json!({ "cells": cells, "interrupted": signals.received() }))?;
    } else {
        out::print(&text_of(&cells, args.peers))?;
    }
    let slower = cells.iter().filter(|cell| ratio(cell, HOSTED, TIKV) < 1.0);
    let slower: Vec<String> = slower.map(|cell| cell.case.to_string()).collect();
    if !slower.is_empty() {
        out::warn(&format!("FTQueue's core is slower than raft-rs with {}", slower.join("; ")));
        return Ok(Exit::Violation);
    }
    Ok(signals.exit_code().map_or(Exit::Clean, Exit::Interrupted))
}

/// Measures one case after the other, until `measure` returns none or a signal arrives.
fn collect(
    signals: &Signals,
    mut measure: impl FnMut(Case) -> Result<Option<Cell>, String>,
) -> Result<Vec<Cell>, String> {
    let mut line = Line::new();
    let cases = Case::all().take_while(|_| !signals.received());
    let cells = cases.map_while(|case| {
        line.update(|| case.to_string());
        measure(case).transpose()
    });
    cells.collect()
}

/// Lets `ftq-peers` measure all cores, so that they take turns in one process.
fn measure_with_peers(signals: &Signals) -> Result<Vec<Cell>, String> {
    let mut child = peers::start(&[]).map_err(|why| format!("--peers {why}"))?;
    let output = child.stdout.take().into_iter();
    let mut lines = output.flat_map(|output| BufReader::new(output).lines());
    let cells = collect(signals, |case| {
        let cell = lines.next().and_then(|line| serde_json::from_str(&line.ok()?).ok());
        match cell.filter(|cell: &Cell| cell.case == case && cell.cores.len() == OMNIPAXOS + 1) {
            // Ctrl-C ends both programs.
            None if !signals.received() => {
                Err(format!("{PEERS} printed no result for {case}. Install it from the same version as ftq"))
            }
            cell => Ok(cell),
        }
    });
    // It has usually ended by itself.
    let _ = child.kill();
    let _ = child.wait();
    cells
}

/// Returns how many times as fast as another core one of ours is.
fn ratio(cell: &Cell, ours: usize, other: usize) -> f64 {
    cell.cores[ours].per_second / cell.cores[other].per_second
}

fn json_of(cell: &Cell) -> Value {
    let (ours, raft_rs) = (cell.cores[HOSTED], cell.cores[TIKV]);
    let mut object = json!({
        "target": "native",
        "nodes": cell.case.nodes,
        "batch": cell.case.batch,
        "ours_per_s": ours.per_second,
        "bare_per_s": cell.cores[BARE].per_second,
        "raft_rs_per_s": raft_rs.per_second,
        "ratio": ratio(cell, HOSTED, TIKV),
        "bare_ratio": ratio(cell, BARE, TIKV),
        "ours_messages_per_op": ours.messages_per_operation,
        "raft_rs_messages_per_op": raft_rs.messages_per_operation,
        "state_hash": format!("{:016x}", cell.state_hash),
    });
    if let Some(omnipaxos) = cell.cores.get(OMNIPAXOS) {
        object["omnipaxos_per_s"] = json!(omnipaxos.per_second);
        object["omnipaxos_ratio"] = json!(ratio(cell, HOSTED, OMNIPAXOS));
        object["bare_omnipaxos_ratio"] = json!(ratio(cell, BARE, OMNIPAXOS));
        object["omnipaxos_messages_per_op"] = json!(omnipaxos.messages_per_operation);
    }
    object
}

fn text_of(cells: &[Cell], has_peers: bool) -> String {
    let mut text = format!(
        "{:<8}{:>6}{:>7}{:>8}{:>14}{:>14}{:>8}{:>12}{:>12}",
        "target", "nodes", "batch", "mode", "ours/s", "raft-rs/s", "ratio", "ours msg/op", "theirs"
    );
    if has_peers {
        text += &format!("{:>14}{:>8}{:>12}", "OmniPaxos/s", "ratio", "its msg/op");
    }
    for cell in cells {
        text += &row_of(cell, BARE, "bare");
        text += &row_of(cell, HOSTED, "hosted");
    }
    text + "\n\nbare: no events, and each entry is stored once. hosted: events, and a copy for the disk, as in FTQueue's nodes.\n"
}

fn row_of(cell: &Cell, position: usize, mode: &str) -> String {
    let (ours, raft_rs) = (cell.cores[position], cell.cores[TIKV]);
    let mut row = format!(
        "\n{:<8}{:>6}{:>7}{mode:>8}{:>14.0}{:>14.0}{:>8.2}{:>12.3}{:>12.3}",
        "native",
        cell.case.nodes,
        cell.case.batch,
        ours.per_second,
        raft_rs.per_second,
        ratio(cell, position, TIKV),
        ours.messages_per_operation,
        raft_rs.messages_per_operation
    );
    if let Some(omnipaxos) = cell.cores.get(OMNIPAXOS) {
        row += &format!(
            "{:>14.0}{:>8.2}{:>12.3}",
            omnipaxos.per_second,
            ratio(cell, position, OMNIPAXOS),
            omnipaxos.messages_per_operation
        );
    }
    row
}
