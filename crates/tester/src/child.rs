//! One node as a child process, with threads for its three pipes.

use std::ffi::OsString;
use std::hash::{BuildHasher, RandomState};
use std::io::{self, BufRead, BufReader, Read, Write};
use std::os::unix::process::CommandExt;
use std::process::{self, Command, ExitStatus, Stdio};
use std::sync::mpsc::{self, SyncSender};
use std::thread;

use nix::sys::signal::{Signal, killpg};
use nix::unistd::Pid;

/// The longest line. An append can have a whole log.
const LINE_BYTES_MAX: u64 = 16 << 20;
/// The most lines that wait for a node. A node that does not read loses further ones, as in a network.
const WAITING_MAX: usize = 4_096;

/// The variable that marks all processes of a node. Some leave its process group, as `timeout` and `setsid` do.
const MARK: &str = "FTQUEUE_TEST_NODE";

/// Kills a process group and all processes with a mark, when its own standard input ends. The system closes that even if this program is
/// killed. A process can start another one during the search, so that is repeated.
const WATCHDOG: &str = r#"
read -r _
kill -s KILL -- "-$1"
for _ in 1 2 3 4 5 6 7 8; do
    marked=$(grep -lsF -- "$2" /proc/[0-9]*/environ | cut -d/ -f3)
    [ -n "$marked" ] || break
    kill -s KILL $marked
done"#;

/// What a child has written.
pub(crate) enum Output {
    /// A line of its standard output.
    Line(String),
    /// A line of its standard output that exceeds the limit.
    Endless,
    /// A line of its standard error.
    Log(String),
    /// The end of its standard error.
    LogEnded,
}

/// A running node. Dropping it kills its process, and all that this has started.
pub(crate) struct Child {
    process: process::Child,
    watchdog: process::Child,
    input: SyncSender<String>,
}

impl Child {
    /// Starts the program in a process group of its own. `send` gets its output, and returns false when no more is wanted.
    pub(crate) fn start(
        command: &[OsString],
        send: impl Fn(Output) -> bool + Clone + Send + 'static,
    ) -> io::Result<Child> {
        let (program, arguments) = command.split_first().ok_or(io::ErrorKind::NotFound)?;
        let mut process = Command::new(program);
        let mark = format!("{:016x}", RandomState::new().hash_one(process::id()));
        process.args(arguments).env(MARK, &mark).process_group(0);
        let mut process = process
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()?;
        let mut watchdog = Command::new("/bin/sh");
        watchdog
            .args(["-c", WATCHDOG, "ftq-watchdog", &process.id().to_string(), &mark])
            .process_group(0);
        let watchdog = watchdog
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn();
        let watchdog = watchdog.inspect_err(|_| drop(process.kill().and_then(|()| process.wait())))?;
        let pipes = (process.stdin.take(), process.stdout.take(), process.stderr.take());
        let (input, waiting) = mpsc::sync_channel::<String>(WAITING_MAX);
        let child = Child {
            process,
            watchdog,
            input,
        };
        let (Some(mut stdin), Some(stdout), Some(stderr)) = pipes else {
            unreachable!("all three are pipes");
        };
        let send_log = send.clone();
        thread::Builder::new().spawn(move || {
            waiting
                .iter()
                .try_for_each(|line| stdin.write_all((line + "\n").as_bytes()))
        })?;
        thread::Builder::new().spawn(move || {
            each_line(stdout, |line, is_whole| {
                send(if is_whole { Output::Line(line) } else { Output::Endless })
            })
        })?;
        thread::Builder::new().spawn(move || {
            each_line(stderr, |line, _| send_log(Output::Log(line)));
            send_log(Output::LogEnded)
        })?;
        Ok(child)
    }

    /// Writes a line to its standard input. Reports whether there was room.
    pub(crate) fn send(&self, line: String) -> bool {
        self.input.try_send(line).is_ok()
    }

    /// Suspends its processes, or lets them continue.
    pub(crate) fn set_paused(&self, is_paused: bool) {
        self.signal(if is_paused { Signal::SIGSTOP } else { Signal::SIGCONT });
    }

    fn signal(&self, signal: Signal) {
        // The only error is that all processes of the group have ended.
        let _ = killpg(Pid::from_raw(self.process.id() as i32), signal);
    }

    /// Returns how its process has ended, if it has.
    pub(crate) fn status(&mut self) -> Option<ExitStatus> {
        self.process.try_wait().ok().flatten()
    }
}

impl Drop for Child {
    fn drop(&mut self) {
        self.signal(Signal::SIGKILL);
        // Waiting closes its standard input.
        let _ = self.watchdog.wait();
        let _ = self.process.kill().and_then(|()| self.process.wait());
    }
}

/// Calls `goes_on` with each line, and with whether it is within the limit.
fn each_line(pipe: impl Read, goes_on: impl Fn(String, bool) -> bool) {
    let (mut pipe, mut line) = (BufReader::new(pipe), Vec::new());
    while (&mut pipe)
        .take(LINE_BYTES_MAX)
        .read_until(b'\n', &mut line)
        .is_ok_and(|length| length > 0)
    {
        let is_whole = (line.len() as u64) < LINE_BYTES_MAX;
        if !goes_on(String::from_utf8_lossy(&line).trim_end().to_owned(), is_whole) {
            return;
        }
        line.clear();
    }
}
