//! Measures the memory and the processor time of the browser: of all processes that this process has started.

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;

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

/// Returns the processor time that the first Workers of the page take while `act` runs, in seconds. The nodes start
/// before the recorder, so these are the nodes.
pub(crate) fn worker_seconds(count: usize, act: impl FnOnce()) -> f64 {
    let threads = ours().into_iter().flat_map(|process| fs::read_dir(format!("/proc/{process}/task")));
    let is_worker =
        |thread: &PathBuf| fs::read_to_string(thread.join("comm")).is_ok_and(|it| it.starts_with("DedicatedWorker"));
    let mut workers: Vec<PathBuf> = threads.flatten().flatten().map(|it| it.path()).filter(is_worker).collect();
    workers.sort_by_key(|thread| thread.file_name().and_then(|id| id.to_str()?.parse::<u32>().ok()));
    let has_one_page = (count..=count + 1).contains(&workers.len());
    assert!(has_one_page, "the browser has {} Workers", workers.len());
    // The first number is the time on a processor, in nanoseconds.
    let taken = |thread: &PathBuf| {
        let schedule = fs::read_to_string(thread.join("schedstat")).expect("the Worker runs");
        schedule.split(' ').next().and_then(|ns| ns.parse::<f64>().ok()).expect("a time") / 1e9
    };
    let all = || workers[..count].iter().map(taken).sum::<f64>();
    let before = all();
    act();
    all() - before
}

/// Returns all direct and indirect child processes.
fn ours() -> Vec<u32> {
    let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
    let processes = entries.filter_map(|entry| entry.file_name().to_string_lossy().parse().ok());
    let with_parents: Vec<(u32, u32)> =
        processes.filter_map(|process| Some((process, *fields(process).get(1)? as u32))).collect();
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
    behind_name.split(' ').map(|field| field.trim().parse().unwrap_or(f64::NAN)).collect()
}

fn proportional_kb(process: u32) -> u64 {
    let rollup = fs::read_to_string(format!("/proc/{process}/smaps_rollup")).unwrap_or_default();
    let line = rollup.lines().find_map(|line| line.strip_prefix("Pss:"));
    line.and_then(|line| line.trim().trim_end_matches(" kB").parse().ok()).unwrap_or(0)
}
