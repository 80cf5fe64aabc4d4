//! Turns the results of the benchmarks into the tables of `docs/reference/performance.md`, and the three figures of the README.

use std::collections::BTreeMap;

use anyhow::{Context, Result};
use serde_json::Value;

/// The result of the latest run of each part.
pub(super) struct Runs {
    pub(super) core: Value,
    pub(super) servers: Value,
    pub(super) simulator: Value,
    pub(super) page: Value,
    pub(super) logs: Value,
    pub(super) load: Value,
}

/// What grows tenfold: its key in the figures of the page, the words with which the example `scale` names it, and its two columns.
const CASES: [(&str, &str, &str); 4] = [
    ("items", "100,000 and 1,000,000 items", "100,000 items | × 10"),
    ("sessions", "1,000 and 10,000 sessions", "1,000 sessions | × 10"),
    ("queues", "1,000 and 10,000 queues", "1,000 queues | × 10"),
    ("time", "360 and 3,600 seconds", "6 minutes | × 10"),
];

/// The names that `ftq bench servers` gives to the clusters that the README compares.
const OURS: &str = "ftq, sqlite";
const ETCD: &str = "etcd, gRPC";

/// The figures of the page: the key, the words, and the factor for their unit.
const PAGE: [(&str, &str, f64); 17] = [
    ("push_ms", "a push, ms", 1.0),
    ("push_recorded_ms", "a recorded push, ms", 1.0),
    ("push_floor_ms", "the floor of a push, ms", 1.0),
    ("pushes_in_flight_per_s", "recorded pushes a second, many in flight", 1.0),
    ("idle_cores", "the idle page, % of a processor", 100.0),
    ("idle_nodes_cores", "its Workers alone, % of a processor", 100.0),
    ("first_download_kb", "up to the first leader, kB", 1.0),
    ("first_leader_ms", "up to the first leader, ms", 1.0),
    ("first_leader_far_ms", "up to the first leader on a slow line, ms", 1.0),
    ("simple_layout_kb", "the whole first screen, kB", 1.0),
    ("simple_layout_far_ms", "the whole first screen on a slow line, ms", 1.0),
    ("whole_site_kb", "the whole site, kB", 1.0),
    ("link_median", "the median link to an episode, characters", 1.0),
    ("link_largest", "the longest link to an episode, characters", 1.0),
    ("episode_plays_far_ms", "until a linked election plays on a slow line, ms", 1.0),
    ("what_if_plays_far_ms", "until a linked what-if plays on a slow line, ms", 1.0),
    ("slow_motion_frames_per_s", "an election in slow motion, frames a second", 1.0),
];

/// Returns a section for each part.
pub(super) fn all(runs: &Runs) -> Result<String> {
    let section = |title: &str, run: &Value, tables: fn(&Value) -> Result<String>| {
        let machine = run["machine"].as_str().context("a run names no machine")?;
        anyhow::Ok(format!("### {title}\n\nMeasured on {machine}.\n\n{}", tables(run)?))
    };
    let sections = [
        section("Core", &runs.core, core)?,
        section("Servers", &runs.servers, servers)?,
        section("Simulator", &runs.simulator, simulator)?,
        section("Page", &runs.page, page)?,
        section("Large logs", &runs.logs, logs)?,
        section("A cluster under load", &runs.load, load)?,
    ];
    Ok(sections.join("\n"))
}

/// Returns the list for the README.
pub(super) fn headlines(runs: &Runs) -> Result<String> {
    let bench = &runs.servers["bench"];
    let writes = |name| number(&target(bench, name)?["cells"][1], "writes_per_s");
    Ok(format!(
        "- On a host with brotli, a visitor loads {} kB until the first screen is whole, and {} kB in all. After that, the page works offline.\n\
         - Three servers answer {} writes a second from 256 clients, {:.1} times as many as etcd {} over gRPC on the same machine.\n\
         - The simulator runs and checks {} events a second, with five nodes under every fault.\n",
        shown(&runs.page["figures"], "simple_layout_kb")?,
        shown(&runs.page["figures"], "whole_site_kb")?,
        short(writes(OURS)?),
        writes(OURS)? / writes(ETCD)?,
        etcd_version(bench),
        shown(&runs.simulator, "events_per_s")?,
    ))
}

fn core(run: &Value) -> Result<String> {
    const KEYS: [&str; 6] =
        ["bare_per_s", "bare_omnipaxos_ratio", "bare_ratio", "ours_per_s", "omnipaxos_ratio", "ratio"];
    let mut text = head(
        "nodes | batch | bare, commits a second | × OmniPaxos | × raft-rs | hosted, commits a second | × OmniPaxos | × raft-rs",
    );
    let mut messages = String::new();
    for cell in list(&run["bench"]["cells"])? {
        let settings = format!("{} | {}", cell["nodes"], cell["batch"]);
        text += &row(&settings, KEYS.map(|key| shown(cell, key)))?;
        if cell["batch"] == 1 {
            messages += &format!(
                "Among {} nodes, a single operation takes {:.0} messages, and {:.0} in OmniPaxos.\n",
                cell["nodes"],
                number(cell, "ours_messages_per_op")?,
                number(cell, "omnipaxos_messages_per_op")?,
            );
        }
    }
    Ok(format!("{text}\n{messages}"))
}

fn servers(run: &Value) -> Result<String> {
    let bench = &run["bench"];
    let mut text = head(
        "3 servers | clients | writes a second (slowest to fastest turn) | × etcd over gRPC | median, ms | p99, ms",
    );
    for clients in [0, 1] {
        let etcd = number(&target(bench, ETCD)?["cells"][clients], "writes_per_s")?;
        for (name, words) in [
            (OURS, "FTQueue, HTTP"),
            ("ftq, shared", "FTQueue, shared connections"),
            (ETCD, "etcd, gRPC"),
            ("etcd", "etcd, JSON gateway"),
        ] {
            let cell = &target(bench, name)?["cells"][clients];
            let (writes, [slowest, _, fastest]) =
                (number(cell, "writes_per_s")?, spread(&cell["turns_writes_per_s"])?.map(short));
            text += &format!(
                "| {words} | {} | {} ({slowest} to {fastest}) | {:.2} | {} | {} |\n",
                cell["clients"],
                short(writes),
                writes / etcd,
                shown(cell, "median_ms")?,
                shown(cell, "p99_ms")?,
            );
        }
    }
    let megabytes = |object: &Value, key| number(object, key).map(|bytes| short(bytes / 1e6));
    let [_, median, longest] = spread(&bench["outage_ms"])?;
    text += &format!(
        "\nAn idle server takes {} MB, and etcd {} takes {} MB.\n\
         After a leader's SIGKILL, a write is answered in {median} ms in the median, and in at most {longest} ms in {} kills.\n\
         Five servers write {} kB to their disks for each of 20 pushes a second.\n\n",
        megabytes(target(bench, OURS)?, "idle_bytes")?,
        etcd_version(bench),
        megabytes(target(bench, "etcd")?, "idle_bytes")?,
        list(&bench["outage_ms"])?.len(),
        shown(&run["load"], "disk_kb_per_push")?,
    );
    text += &head("items on 3 servers | memory of the largest, MB | start, election and first answer, ms");
    for full in list(&bench["full"])? {
        let cells = [shown(full, "items")?, megabytes(full, "node_bytes")?, shown(full, "start_ms")?];
        text += &format!("| {} |\n", cells.join(" | "));
    }
    Ok(text)
}

fn simulator(run: &Value) -> Result<String> {
    let mut rows = Growth::new();
    for row in list(&run["scale"])? {
        let [name, unit] = ["name", "unit"].map(|key| row[key].as_str().unwrap_or_default());
        let case = CASES.iter().position(|(_, counts, _)| name.starts_with(counts));
        let case = case.with_context(|| format!("the table has no column for {name}"))?;
        let figure = name[CASES[case].1.len()..].trim_matches([':', ' ']);
        rows.entry(format!("{figure}, {unit}")).or_default()[case] = [shown(row, "usual")?, shown(row, "tenfold")?];
    }
    Ok(format!("The simulator runs and checks {} events a second.\n\n{}", shown(run, "events_per_s")?, growth(rows)))
}

fn page(run: &Value) -> Result<String> {
    let figures = &run["figures"];
    let mut text = head("5 nodes | figure");
    for (key, words, factor) in PAGE {
        text += &format!("| {words} | {} |\n", short(number(figures, key)? * factor));
    }
    let mut rows = Growth::new();
    for (column, (case, ..)) in CASES.iter().enumerate() {
        // Processor time is no measure of growth here: the page draws fewer frames when they take longer.
        for (key, words) in [("look", "showing an earlier instant, ms"), ("memory", "memory, MB")] {
            let of = |size| shown(figures, &format!("{case}_{key}_{size}"));
            rows.entry(words.to_owned()).or_default()[column] = [of("usual")?, of("tenfold")?];
        }
    }
    Ok(format!("{text}\n{}", growth(rows)))
}

fn logs(run: &Value) -> Result<String> {
    const KEYS: [&str; 4] = ["100000_s", "1000000_s", "1000000_file_mb", "1000000_memory_mb"];
    let mut text = head("log | 100,000 lines, s | 1,000,000 lines, s | their size, MB | added memory, MB");
    for (name, words) in
        [("etcd", "etcd, as JSON"), ("course", "debug lines, with guessed patterns"), ("raft-events", "raft-events")]
    {
        text += &row(words, KEYS.map(|key| shown(&run["figures"], &format!("{name}_{key}"))))?;
    }
    Ok(text)
}

fn load(run: &Value) -> Result<String> {
    const KEYS: [&str; 5] = ["p50_ms", "p99_ms", "rpcs_per_push", "wire_kb_per_push", "disk_kb_per_push"];
    let mut text = head("pushes a second | items in each | median, ms | p99, ms | messages | sent, kB | appended, kB");
    for scenario in list(&run["scenarios"])? {
        let settings = format!("{} | {}", scenario["pushes_per_s"], scenario["items"]);
        text += &row(&settings, KEYS.map(|key| shown(scenario, key)))?;
    }
    Ok(text)
}

/// Returns a line of a table.
fn row(beginning: &str, cells: impl IntoIterator<Item = Result<String>>) -> Result<String> {
    let cells: Result<Vec<String>> = cells.into_iter().collect();
    Ok(format!("| {beginning} | {} |\n", cells?.join(" | ")))
}

/// Figures by their names: for each of the [`CASES`], at the usual size and at ten times that size.
type Growth = BTreeMap<String, [[String; 2]; CASES.len()]>;

fn growth(rows: Growth) -> String {
    let mut text = head(&format!("growth | {}", CASES.map(|(.., columns)| columns).join(" | ")));
    for (figure, cells) in rows {
        text += &format!("| {figure} | {} |\n", cells.concat().join(" | "));
    }
    text
}

/// Returns the first two lines of a table. All columns after the first have numbers.
fn head(columns: &str) -> String {
    format!("| {columns} |\n|---|{}\n", "--:|".repeat(columns.matches('|').count()))
}

fn etcd_version(bench: &Value) -> &str {
    bench["etcd_version"].as_str().unwrap_or_default()
}

fn target<'a>(bench: &'a Value, name: &str) -> Result<&'a Value> {
    let found = list(&bench["targets"])?.iter().find(|target| target["target"] == name);
    found.with_context(|| format!("`ftq bench servers` did not measure {name}"))
}

/// Returns the lowest number of a list, its median and its highest number.
fn spread(numbers: &Value) -> Result<[f64; 3]> {
    let mut numbers = Vec::from_iter(list(numbers)?.iter().filter_map(Value::as_f64));
    numbers.sort_by(f64::total_cmp);
    let highest = *numbers.last().context("a benchmark printed an empty list")?;
    Ok([numbers[0], numbers[numbers.len() / 2], highest])
}

fn list(value: &Value) -> Result<&Vec<Value>> {
    value.as_array().context("a benchmark printed no list of results")
}

fn number(object: &Value, key: &str) -> Result<f64> {
    object[key].as_f64().with_context(|| format!("no benchmark printed {key}"))
}

fn shown(object: &Value, key: &str) -> Result<String> {
    number(object, key).map(short)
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
        assert_eq!(shown, ["0.25", "10.0", "31.5", "100", "481", "3,400", "1,000,000", "1,260,000"]);
    }
}
