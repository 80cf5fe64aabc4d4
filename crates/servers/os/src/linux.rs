//! The calls of Linux. Most of them read `/proc` (`man 5 proc`).

use std::os::unix::net::UnixStream;
use std::path::Path;
use std::time::Duration;
use std::{env, fs, io};

use crate::reports::{Machine, Process, ProcessorTicks, Usage};

/// The unit of the processor times in `/proc`.
const TICK: Duration = Duration::from_millis(10);

/// A shell function that prints the ids of all processes whose environment has a variable with the value `$1`.
pub(crate) const FIND_MARKED: &str = r#"find_marked() { grep -lsF -- "$1" /proc/[0-9]*/environ | cut -d/ -f3; }"#;

/// Runs the main function of a program. On every system, it gets a stack of 8 MB and can open a thousand files, as is usual on Linux.
pub fn run_main<T: Send>(main: impl FnOnce() -> T + Send) -> T {
    main()
}

/// Reports whether this machine has a desktop, on which a browser can open a window.
pub fn has_desktop() -> bool {
    let is_set = |name: &str| env::var_os(name).is_some_and(|value| !value.is_empty());
    is_set("WAYLAND_DISPLAY") || is_set("DISPLAY")
}

/// Returns the name of this machine.
///
/// # Errors
/// The system does not report it.
pub fn host_name() -> io::Result<String> {
    Ok(fs::read_to_string("/proc/sys/kernel/hostname")?.trim().to_owned())
}

/// Describes this machine.
pub fn machine() -> Machine {
    let release = fs::read_to_string("/proc/sys/kernel/osrelease");
    Machine {
        processor: value_in("/proc/cpuinfo", "model name"),
        memory_bytes: bytes_in("/proc/meminfo", "MemTotal"),
        release: release.ok().map(|release| release.trim().to_owned()),
    }
}

/// Returns the time of this machine's processors. Only Linux reports it.
pub fn processor_ticks() -> Option<ProcessorTicks> {
    parse_processor_ticks(&fs::read_to_string("/proc/stat").ok()?)
}

/// Returns the resident memory of a process, in bytes. Linux and macOS report it.
pub fn resident_bytes(process: u32) -> Option<u64> {
    bytes_in(&format!("/proc/{process}/status"), "VmRSS")
}

/// Returns the resources that a process has used.
pub fn usage(process: u32) -> Usage {
    let stat = fs::read_to_string(format!("/proc/{process}/stat"));
    let written = value_in(&format!("/proc/{process}/io"), "write_bytes");
    Usage {
        processor: stat.ok().and_then(|stat| parse_processor_time(&stat)),
        disk_bytes: written.and_then(|bytes| bytes.parse().ok()),
        peak_memory_bytes: bytes_in(&format!("/proc/{process}/status"), "VmHWM"),
    }
}

/// Returns the process that holds a lock and has this folder open. Only Linux reports it (`man 5 proc_locks`).
pub fn lock_holder(folder: &Path) -> Option<u32> {
    let (folder, locks) = (folder.canonicalize().ok()?, fs::read_to_string("/proc/locks").ok()?);
    let mut holders = locks.lines().filter_map(|line| line.split_whitespace().nth(4)?.parse().ok());
    holders.find(|pid| {
        let mut open = fs::read_dir(format!("/proc/{pid}/fd")).into_iter().flatten().flatten();
        open.any(|file| fs::read_link(file.path()).is_ok_and(|path| path == folder))
    })
}

/// Returns two connected sockets.
pub(crate) fn socket_pair() -> io::Result<(UnixStream, UnixStream)> {
    UnixStream::pair()
}

/// Returns all processes of this machine that have not ended.
pub(crate) fn processes() -> Vec<Process> {
    let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
    let ids = entries.filter_map(|entry| entry.file_name().to_str()?.parse::<u32>().ok());
    let stats = ids.filter_map(|id| fs::read(format!("/proc/{id}/stat")).ok());
    stats.filter_map(|stat| parse_process(&String::from_utf8_lossy(&stat))).collect()
}

/// Returns the value of the first line `name: value` of a file.
fn value_in(file: &str, name: &str) -> Option<String> {
    let text = fs::read_to_string(file).ok()?;
    let line = text.lines().find_map(|line| line.strip_prefix(name))?;
    Some(line.trim_start_matches([':', '\t', ' ']).to_owned())
}

/// Returns the value of the first line `name: value kB` of a file, in bytes.
fn bytes_in(file: &str, name: &str) -> Option<u64> {
    let kilobytes: u64 = value_in(file, name)?.strip_suffix(" kB")?.parse().ok()?;
    Some(kilobytes * 1024)
}

/// Parses `/proc/PID/stat`. Returns `None` if the process has ended, and only waits for its parent.
fn parse_process(stat: &str) -> Option<Process> {
    // The name can have spaces and parentheses.
    let (id, rest) = stat.split_once(" (")?;
    let (name, fields) = rest.rsplit_once(") ")?;
    let mut fields = fields.split(' ');
    fields.next().filter(|state| !["Z", "X"].contains(state))?;
    Some(Process { id: id.parse().ok()?, parent: fields.next()?.parse().ok()?, name: name.to_owned() })
}

/// Returns the processor time in `/proc/PID/stat`, in user mode and in the kernel.
fn parse_processor_time(stat: &str) -> Option<Duration> {
    let (_, fields) = stat.rsplit_once(") ")?;
    let mut times = fields.split(' ').skip(11);
    let (user, kernel): (u32, u32) = (times.next()?.parse().ok()?, times.next()?.parse().ok()?);
    Some(TICK * (user + kernel))
}

/// Parses `/proc/stat`.
fn parse_processor_ticks(stat: &str) -> Option<ProcessorTicks> {
    let line = stat.lines().next()?.strip_prefix("cpu ")?;
    // The columns are user, nice, system, idle, iowait, irq, softirq and steal. The next ones are already part of user and nice.
    let ticks: Vec<u64> = line.split_whitespace().take(8).map_while(|ticks| ticks.parse().ok()).collect();
    Some(ProcessorTicks { all: ticks.iter().sum(), stolen: *ticks.get(7)?, idle: ticks.get(3..5)?.iter().sum() })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_name_of_a_process_can_have_spaces_and_parentheses() {
        let stat = "7 (a (b) c) S 1 7 7 0 -1 4194560 100 0 0 0 25 17 0 0 20 0 5 0 1";
        let process = parse_process(stat).unwrap();
        assert_eq!((process.id, process.parent, &*process.name), (7, 1, "a (b) c"));
        assert_eq!(parse_processor_time(stat), Some(Duration::from_millis(420)));
        assert_eq!(parse_process(&stat.replace(" S ", " Z ")), None);
    }

    #[test]
    fn the_time_of_other_machines_is_calculated() {
        let before = parse_processor_ticks("cpu  10 0 10 70 0 0 0 10 0 0\ncpu0 1 1\n").unwrap();
        let after = parse_processor_ticks("cpu  30 0 20 100 10 0 0 40 5 0\n").unwrap();
        assert_eq!(after.stolen_since(before), 30.0);
        assert_eq!(after.busy_since(before), 60.0);
        assert!(parse_processor_ticks("cpu  1 2 3\n").is_none());
    }

    #[test]
    fn memory_is_reported_in_bytes() {
        let resident = resident_bytes(std::process::id()).unwrap();
        let peak = usage(std::process::id()).peak_memory_bytes.unwrap();
        let all = machine().memory_bytes.unwrap();
        assert!(100_000 < resident.min(peak) && resident.max(peak) < all);
    }
}
