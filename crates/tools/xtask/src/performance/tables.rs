//! Turns the results of the benchmarks into the tables of `docs/reference/performance.md`, and the three figures of the README.

use std::collections::BTreeMap;

use anyhow::{Context, Result};
use serde_json::Value;

/// The results of one run.
pub(super) struct Figures {
    pub(super) machine: String,
    /// The output of `ftq bench core --peers`.
    pub(super) core: Value,
    /// The output of `ftq bench servers`.
    pub(super) servers: Value,
    /// The figures of `ftq evaluate messages` for few pushes.
    pub(super) load: BTreeMap<String, f64>,
    /// The output of the example `scale`.
    pub(super) scale: Value,
    pub(super) page: BTreeMap<String, f64>,
    /// The speed of the simulator.
    pub(super) events_a_second: f64,
}

/// The work, our figure, the figure beside it, and the command.
type Row = [String; 4];

/// The figures of one cluster with one number of clients.
struct Writes {
    per_second: f64,
    median_ms: f64,
    p99_ms: f64,
}

/// Returns the tables.
pub(super) fn all(figures: &Figures) -> Result<String> {
    let mut text = format!("Measured in one run on {}.\n\n", figures.machine);
    text += "| work | FTQueue | beside | command |\n|---|---|---|---|\n";
    for row in [core(figures)?, servers(figures)?, page(figures)?].concat() {
        let [work, ours, beside, command] = row;
        text += &format!("| {work} | {ours} | {beside} | `{command}` |\n");
    }
    text += "\nTen times the size, by `cargo run --release -p sim --example scale`, for servers by `ftq bench servers`, and for the page by `cargo xtask bench`:\n\n";
    text += "| figure | usual size | ten times | ratio |\n|---|---:|---:|---:|\n";
    for (name, usual, tenfold) in sizes(figures)? {
        let ratio = tenfold / usual;
        text += &format!("| {name} | {} | {} | {ratio:.1} |\n", short(usual), short(tenfold));
    }
    Ok(text)
}

/// Returns each figure at the usual size and at ten times that size.
fn sizes(figures: &Figures) -> Result<Vec<(String, f64, f64)>> {
    let mut rows = Vec::new();
    for row in list(&figures.scale)? {
        let [name, unit] = ["name", "unit"].map(|key| row[key].as_str().unwrap_or_default());
        rows.push((
            format!("{name}, {unit}"),
            number(row, "usual")?,
            number(row, "tenfold")?,
        ));
    }
    let full = &figures.servers["full"];
    for (key, name, unit) in [
        ("node_bytes", "memory of the largest, MB", 1e6),
        (
            "start_ms",
            "from the start to the first answer, with the election, ms",
            1.0,
        ),
    ] {
        let name = format!("100,000 and 1,000,000 items on 3 servers: {name}");
        rows.push((name, number(&full[0], key)? / unit, number(&full[1], key)? / unit));
    }
    for (case, counts) in [
        ("items", "100,000 and 1,000,000 items"),
        ("sessions", "1,000 and 10,000 sessions"),
        ("queues", "1,000 and 10,000 queues"),
        ("time", "360 and 3,600 seconds"),
    ] {
        // Processor time is no measure of growth here: the page draws fewer frames when they take longer.
        for (key, name) in [("look", "showing an earlier instant, ms"), ("memory", "memory, MB")] {
            let of = |size| named(&figures.page, &format!("{case}_{key}_{size}"));
            rows.push((format!("{counts} on the page: {name}"), of("usual")?, of("tenfold")?));
        }
    }
    Ok(rows)
}

/// Returns the list for the README.
pub(super) fn headlines(figures: &Figures) -> Result<String> {
    let [ours, etcd, _] = ours_and_etcd(figures, 1)?;
    Ok(format!(
        "- On a static host, a visitor loads {} kB until the first screen is whole, and {} kB in all. After that, the page works offline.\n\
         - Three servers answer {} writes a second from 256 clients, {:.1} times as many as etcd {} over gRPC on the same machine.\n\
         - The simulator runs and checks {} events a second, with five nodes under every fault.\n",
        short(named(&figures.page, "simple_layout_kb")?),
        short(named(&figures.page, "whole_site_kb")?),
        short(ours.per_second),
        ours.per_second / etcd.per_second,
        etcd_version(figures),
        short(figures.events_a_second),
    ))
}

fn core(figures: &Figures) -> Result<Vec<Row>> {
    const COMMAND: &str = "ftq bench core --peers";
    let cells = list(&figures.core["cells"])?;
    let of = |wanted: (&str, u64), key: &str, shown: fn(f64) -> String| {
        let cells = cells.iter().filter(|cell| cell[wanted.0] == wanted.1);
        let texts: Result<Vec<String>> = cells.map(|cell| number(cell, key).map(shown)).collect();
        texts.map(|texts| texts.join(" / "))
    };
    let mut rows = Vec::new();
    let modes = [
        ("bare", "bare_per_s", "bare_omnipaxos_ratio", "bare_ratio"),
        ("hosted", "ours_per_s", "omnipaxos_ratio", "ratio"),
    ];
    let cases = modes.into_iter().flat_map(|mode| [(3, mode), (5, mode)]);
    for (nodes, (mode, speed, to_omnipaxos, to_raft_rs)) in cases {
        let ratios = |key| of(("nodes", nodes), key, |ratio| format!("{ratio:.2}"));
        rows.push(row([
            &format!("{mode} core, {nodes} nodes, batches of 1 / 64 / 256"),
            &format!("{} commits a second", of(("nodes", nodes), speed, short)?),
            &format!(
                "{} × OmniPaxos; {} × raft-rs",
                ratios(to_omnipaxos)?,
                ratios(to_raft_rs)?
            ),
            COMMAND,
        ]));
    }
    let messages = |key| of(("batch", 1), key, |count| format!("{count:.0}"));
    rows.push(row([
        "messages for a single operation, 3 / 5 nodes",
        &messages("ours_messages_per_op")?,
        &format!("OmniPaxos {}", messages("omnipaxos_messages_per_op")?),
        COMMAND,
    ]));
    rows.push(row([
        "simulator, 5 nodes, all faults and checks, 100 operations a second",
        &format!("{} events a second", short(figures.events_a_second)),
        "",
        "cargo xtask speed",
    ]));
    Ok(rows)
}

fn servers(figures: &Figures) -> Result<Vec<Row>> {
    const COMMAND: &str = "ftq bench servers";
    let text = |writes: &Writes| {
        let [count, median, p99] = [writes.per_second, writes.median_ms, writes.p99_ms].map(short);
        format!("{count} writes a second, median {median} ms, p99 {p99} ms")
    };
    let mut rows = Vec::new();
    for (cell, clients) in ["1 client", "256 clients"].into_iter().enumerate() {
        let [ours, etcd, gateway] = ours_and_etcd(figures, cell)?;
        let [ratio, to_gateway] = [&etcd, &gateway].map(|etcd| ours.per_second / etcd.per_second);
        rows.push(row([
            &format!("3 servers, SQLite, {clients}"),
            &text(&ours),
            &format!(
                "{ratio:.2} × etcd {} over gRPC, which has {}; {to_gateway:.2} × its JSON gateway",
                etcd_version(figures),
                text(&etcd)
            ),
            COMMAND,
        ]));
    }
    let (shared, etcd) = (
        writes_of(figures, "ftq, shared", 1)?,
        writes_of(figures, "etcd, gRPC", 1)?,
    );
    rows.push(row([
        "3 servers, SQLite, 256 clients on two connections",
        &text(&shared),
        &format!(
            "{:.2} × etcd {} over gRPC, which has {}",
            shared.per_second / etcd.per_second,
            etcd_version(figures),
            text(&etcd)
        ),
        COMMAND,
    ]));
    let idle = |name| number(target(figures, name)?, "idle_bytes").map(|bytes| short(bytes / 1e6));
    let (ours, etcd) = (idle("ftq, sqlite")?, idle("etcd")?);
    rows.push(row([
        "memory of an idle server",
        &format!("{ours} MB"),
        &format!("etcd {etcd} MB"),
        COMMAND,
    ]));
    let outages = list(&figures.servers["outage_ms"])?.iter();
    let mut outages: Vec<u64> = outages.filter_map(Value::as_u64).collect();
    outages.sort_unstable();
    let longest = outages.last().context("no leader was killed")?;
    rows.push(row([
        "from the SIGKILL of a leader to the next answered write",
        &format!(
            "median {} ms, at most {longest} ms in {} kills",
            outages[outages.len() / 2],
            outages.len()
        ),
        "",
        COMMAND,
    ]));
    rows.push(row([
        "written to disks for each push, 5 servers, 20 pushes a second",
        &format!("{} kB", short(named(&figures.load, "disk_kb_per_push")?)),
        "one page of 4 KiB on each node is 20.5 kB",
        "ftq evaluate messages",
    ]));
    Ok(rows)
}

fn page(figures: &Figures) -> Result<Vec<Row>> {
    const COMMAND: &str = "cargo xtask bench";
    let of = |key| named(&figures.page, key);
    let (floor, push, recorded) = (of("push_floor_ms")?, of("push_ms")?, of("push_recorded_ms")?);
    Ok(vec![
        row([
            "a push on the page, 5 nodes",
            &format!("{} ms, recorded {} ms", short(push), short(recorded)),
            &format!(
                "{:.1} × and {:.1} × the floor of {} ms: one flush and two trips through a port",
                push / floor,
                recorded / floor,
                short(floor)
            ),
            COMMAND,
        ]),
        row([
            "many pushes in flight on the page, recorded",
            &format!("{} a second", short(of("pushes_in_flight_per_s")?)),
            "",
            COMMAND,
        ]),
        row([
            "the idle simple layout, whole browser",
            &format!(
                "{:.0} % of a processor, {:.2} times its five Workers",
                100.0 * of("idle_cores")?,
                of("idle_cores")? / of("idle_nodes_cores")?
            ),
            &format!("the five Workers {:.0} %", 100.0 * of("idle_nodes_cores")?),
            COMMAND,
        ]),
        row([
            "up to the first leader",
            &format!(
                "{} kB (brotli); {} ms beside the site, {} ms at 9 Mbit/s and 60 ms",
                short(of("first_download_kb")?),
                short(of("first_leader_ms")?),
                short(of("first_leader_far_ms")?)
            ),
            "",
            COMMAND,
        ]),
        row([
            "until the simple layout is whole",
            &format!(
                "{} kB (brotli); {} ms at 9 Mbit/s and 60 ms",
                short(of("simple_layout_kb")?),
                short(of("simple_layout_far_ms")?)
            ),
            "",
            COMMAND,
        ]),
        row([
            "links to 21 pushes, elections and what-ifs of five Workers, with up to about 40 entries",
            &format!(
                "{} characters in the median, {} at most",
                short(of("link_median")?),
                short(of("link_largest")?)
            ),
            "",
            COMMAND,
        ]),
        row([
            "until the link to an election plays, and that to a what-if",
            &format!(
                "{} ms and {} ms at 9 Mbit/s and 60 ms",
                short(of("episode_plays_far_ms")?),
                short(of("what_if_plays_far_ms")?)
            ),
            "",
            COMMAND,
        ]),
        row([
            "the whole site, with the recorder, all lessons and both languages",
            &format!("{} kB (brotli)", short(of("whole_site_kb")?)),
            "",
            COMMAND,
        ]),
        row([
            "frames of an election in slow motion",
            &format!("{} a second", short(of("slow_motion_frames_per_s")?)),
            "",
            COMMAND,
        ]),
    ])
}

fn row(cells: [&str; 4]) -> Row {
    cells.map(str::to_owned)
}

fn etcd_version(figures: &Figures) -> &str {
    figures.servers["etcd_version"].as_str().unwrap_or_default()
}

/// Returns the writes of FTQueue, of etcd over gRPC, and of etcd through its JSON gateway.
fn ours_and_etcd(figures: &Figures, cell: usize) -> Result<[Writes; 3]> {
    let writes = |name| writes_of(figures, name, cell);
    Ok([writes("ftq, sqlite")?, writes("etcd, gRPC")?, writes("etcd")?])
}

fn writes_of(figures: &Figures, name: &str, cell: usize) -> Result<Writes> {
    let cell = &target(figures, name)?["cells"][cell];
    Ok(Writes {
        per_second: number(cell, "writes_per_s")?,
        median_ms: number(cell, "median_ms")?,
        p99_ms: number(cell, "p99_ms")?,
    })
}

fn target<'a>(figures: &'a Figures, name: &str) -> Result<&'a Value> {
    let mut targets = list(&figures.servers["targets"])?.iter();
    let found = targets.find(|target| target["target"] == name);
    found.with_context(|| format!("`ftq bench servers` did not measure {name}"))
}

fn list(value: &Value) -> Result<&Vec<Value>> {
    value.as_array().context("a benchmark printed no list of results")
}

fn number(object: &Value, key: &str) -> Result<f64> {
    object[key]
        .as_f64()
        .with_context(|| format!("no benchmark printed {key}"))
}

fn named(numbers: &BTreeMap<String, f64>, key: &str) -> Result<f64> {
    numbers
        .get(key)
        .copied()
        .with_context(|| format!("no benchmark printed {key}"))
}

/// Writes a number with three significant digits, and commas between thousands.
fn short(number: f64) -> String {
    if number < 99.95 {
        return format!("{number:.*}", if number < 9.995 { 2 } else { 1 });
    }
    let unit = 10_f64.powf((number.log10().floor() - 2.0).max(0.0));
    let mut text = format!("{:.0}", (number / unit).round() * unit);
    for place in (1..text.len()).rev().skip(2).step_by(3) {
        text.insert(place, ',');
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_have_three_digits() {
        let shown = [0.254, 9.996, 31.46, 99.96, 481.2, 3_396.0, 999_600.0, 1_259_321.0].map(short);
        assert_eq!(
            shown,
            ["0.25", "10.0", "31.5", "100", "481", "3,400", "1,000,000", "1,260,000"]
        );
    }
}
