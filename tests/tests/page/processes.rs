//! Measures the memory and the processor time of the browser: of all processes that this process has started.

use std::collections::BTreeMap;
use std::fs;

/// Linux counts processor time in hundredths of a second.
const TICKS_A_SECOND: f64 = 100.0;

/// Returns the memory of the browser in MB. Shared memory counts in proportion.
pub(crate) fn memory_mb() -> f64 {
    let kb: u64 = ours().into_iter().map(proportional_kb).sum();
    kb as f64 / 1000.0
}

/// Returns the processor time that the browser takes while `act` runs, in seconds. Processes that end meanwhile, such as those of an earlier page, do
/// not count.
pub(crate) fn processor_seconds(act: impl FnOnce()) -> f64 {
    // The time in user mode and in the kernel.
    let ticks = |process| -> (u32, f64) { (process, fields(process).iter().skip(11).take(2).sum()) };
    let before: BTreeMap<u32, f64> = ours().into_iter().map(ticks).collect();
    act();
    let taken = |(process, after): (u32, f64)| (after - before.get(&process).unwrap_or(&0.0)).max(0.0);
    ours().into_iter().map(ticks).map(taken).sum::<f64>() / TICKS_A_SECOND
}

/// Returns all direct and indirect child processes.
fn ours() -> Vec<u32> {
    let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
    let processes = entries.filter_map(|entry| entry.file_name().to_string_lossy().parse().ok());
    let with_parents: Vec<(u32, u32)> = processes
        .filter_map(|process| Some((process, *fields(process).get(1)? as u32)))
        .collect();
    let mut ours = vec![std::process::id()];
    let mut place = 0;
    while let Some(&parent) = ours.get(place) {
        let children = with_parents.iter().filter(|(_, of)| *of == parent);
        ours.extend(children.map(|(process, _)| *process));
        place += 1;
    }
    ours.split_off(1)
}

/// Returns what Linux reports about a process after its name: its state, which is not a number, its parent, and so on.
fn fields(process: u32) -> Vec<f64> {
    let stat = fs::read_to_string(format!("/proc/{process}/stat")).unwrap_or_default();
    let Some((_, behind_name)) = stat.rsplit_once(") ") else {
        return Vec::new();
    };
    behind_name
        .split(' ')
        .map(|field| field.trim().parse().unwrap_or(f64::NAN))
        .collect()
}

fn proportional_kb(process: u32) -> u64 {
    let rollup = fs::read_to_string(format!("/proc/{process}/smaps_rollup")).unwrap_or_default();
    let line = rollup.lines().find_map(|line| line.strip_prefix("Pss:"));
    line.and_then(|line| line.trim().trim_end_matches(" kB").parse().ok())
        .unwrap_or(0)
}
