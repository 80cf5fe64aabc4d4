//! The calls of macOS. It has no `/proc`, so most of them run `ps` or `sysctl`.

use std::io;
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

use crate::reports::{Machine, Process, ProcessorTicks, Usage};

/// A shell function that prints the ids of all processes whose environment has a variable with the value `$1`.
///
/// `-E` appends the environment to each command. The brackets keep `awk` from finding its own command.
pub(crate) const FIND_MARKED: &str =
    r#"find_marked() { ps -A -E -ww -o pid= -o command= | awk "/[=]$1/ { print \$1 }"; }"#;

/// Runs the main function of a program, and lets it open more files. The usual limit of 256 is too low for the sockets of a large cluster.
pub fn run_main<T: Send>(main: impl FnOnce() -> T + Send) -> T {
    #[cfg(target_os = "macos")]
    {
        use nix::sys::resource::{Resource, getrlimit, setrlimit};

        /// The highest limit that every version of macOS accepts (`OPEN_MAX`).
        const FILES_MAX: u64 = 10_240;
        if let Ok((soft, hard)) = getrlimit(Resource::RLIMIT_NOFILE) {
            // Small clusters also work with the old limit.
            let _ = setrlimit(Resource::RLIMIT_NOFILE, soft.max(hard.min(FILES_MAX)), hard);
        }
    }
    main()
}

/// Reports whether this machine has a desktop. Every Mac has one.
pub fn has_desktop() -> bool {
    true
}

/// Returns the name of this machine, without a domain such as `.local`.
///
/// # Errors
/// The system does not report it.
pub fn host_name() -> io::Result<String> {
    output("/bin/hostname", &["-s"])
}

/// Describes this machine.
pub fn machine() -> Machine {
    let value = |name| output("/usr/sbin/sysctl", &["-n", name]).ok();
    Machine {
        processor: value("machdep.cpu.brand_string"),
        memory_bytes: value("hw.memsize").and_then(|bytes| bytes.parse().ok()),
        release: value("kern.osrelease"),
    }
}

/// Returns `None`: macOS does not report the time that other virtual machines use.
pub fn processor_ticks() -> Option<ProcessorTicks> {
    None
}

/// Returns the resident memory of a process, in bytes.
pub fn resident_bytes(process: u32) -> Option<u64> {
    let kilobytes: u64 = column_of(process, "rss=")?.parse().ok()?;
    Some(kilobytes * 1024)
}

/// Returns the resources that a process has used. `ps` reports only its processor time.
pub fn usage(process: u32) -> Usage {
    Usage { processor: column_of(process, "time=").and_then(|time| parse_time(&time)), ..Usage::default() }
}

/// Returns `None`: macOS does not report who holds a lock on a whole file.
pub fn lock_holder(_folder: &Path) -> Option<u32> {
    None
}

/// Returns two connected sockets that hold about as many unread bytes as those of Linux.
///
/// By default, they hold 8 KiB. A node that is killed would then lose the recorded inputs that still wait in its memory.
pub(crate) fn socket_pair() -> io::Result<(UnixStream, UnixStream)> {
    let pair = UnixStream::pair()?;
    #[cfg(target_os = "macos")]
    for socket in [&pair.0, &pair.1] {
        use nix::sys::socket::{setsockopt, sockopt};

        const BUFFER_BYTES: usize = 256 * 1024;
        setsockopt(socket, sockopt::SndBuf, &BUFFER_BYTES)?;
        setsockopt(socket, sockopt::RcvBuf, &BUFFER_BYTES)?;
    }
    Ok(pair)
}

/// Returns all processes of this machine that have not ended, except the `ps` that lists them.
pub(crate) fn processes() -> Vec<Process> {
    let list = || {
        let columns = ["-o", "pid=", "-o", "ppid=", "-o", "state=", "-o", "comm="];
        let ps = command("/bin/ps", &["-A", "-ww"]).args(columns).spawn().ok()?;
        let (own, listed) = (ps.id(), ps.wait_with_output().ok()?.stdout);
        let listed = String::from_utf8_lossy(&listed);
        let processes = listed.lines().filter_map(parse_process);
        Some(processes.filter(|process| process.id != own).collect())
    };
    list().unwrap_or_default()
}

/// Returns one column of `ps` for one process.
fn column_of(process: u32, column: &str) -> Option<String> {
    output("/bin/ps", &["-o", column, "-p", &process.to_string()]).ok()
}

/// Runs a program, and returns its output without the spaces around it.
fn output(program: &str, arguments: &[&str]) -> io::Result<String> {
    let output = command(program, arguments).output()?;
    if !output.status.success() {
        return Err(io::Error::other(format!("{program} has failed ({})", output.status)));
    }
    Ok(String::from_utf8_lossy(&output.stdout).trim().to_owned())
}

/// Returns a command whose output does not depend on the user's language.
fn command(program: &str, arguments: &[&str]) -> Command {
    let mut command = Command::new(program);
    command.args(arguments).env("LC_ALL", "C");
    command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::null());
    command
}

/// Parses a line with the id, the parent, the state and the path of a process. Returns `None` if the process has ended, and only waits for its parent.
fn parse_process(line: &str) -> Option<Process> {
    let (id, rest) = line.trim_start().split_once(' ')?;
    let (parent, rest) = rest.trim_start().split_once(' ')?;
    let (state, path) = rest.trim_start().split_once(' ')?;
    let process = Process {
        id: id.parse().ok()?,
        parent: parent.parse().ok()?,
        name: path.trim().rsplit('/').next()?.to_owned(),
    };
    (!state.starts_with('Z')).then_some(process)
}

/// Parses a time of `ps`, such as `12:03.45`.
fn parse_time(time: &str) -> Option<Duration> {
    let add = |seconds: f64, part: &str| Some(seconds * 60.0 + part.parse::<f64>().ok()?);
    Duration::try_from_secs_f64(time.split(':').try_fold(0.0, add)?).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_path_of_a_program_can_have_spaces() {
        let process =
            parse_process("  512     1 S+   /Applications/Google Chrome.app/Contents/MacOS/Google Chrome").unwrap();
        assert_eq!((process.id, process.parent, &*process.name), (512, 1, "Google Chrome"));
        assert_eq!(parse_process("  513   512 Z+   <defunct>"), None);
    }

    #[test]
    fn processor_times_are_parsed() {
        assert_eq!(parse_time("0:00.25"), Some(Duration::from_millis(250)));
        assert_eq!(parse_time("123:04.50"), Some(Duration::from_millis(7_384_500)));
        assert_eq!(parse_time(""), None);
    }

    #[test]
    fn ps_reports_this_process() {
        let own = std::process::id();
        // A small container has no `ps`.
        if Path::new("/bin/ps").exists() {
            let process = processes().into_iter().find(|process| process.id == own).unwrap();
            assert_eq!(process.parent, std::os::unix::process::parent_id());
            assert!(resident_bytes(own).unwrap() > 100_000);
            assert!(usage(own).processor.is_some());
        }
    }

    #[test]
    fn only_processes_with_the_mark_in_their_environment_are_found() {
        let ps = "ps() { printf '%s\\n' '  7 node HOME=/ MARK=00ab' '  8 sh -c watchdog 7 00ab' '  9 awk /[=]00ab/' ' 10 node MARK=11cd'; }";
        let found = output("/bin/sh", &["-c", &format!("{ps}\n{FIND_MARKED}\nfind_marked 00ab")]);
        assert_eq!(found.unwrap(), "7");
    }
}
