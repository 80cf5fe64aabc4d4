//! One node as a child process, with threads for its three pipes.

use std::ffi::OsString;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::process::{Command, ExitStatus, Stdio};
use std::sync::mpsc::{self, SyncSender};
use std::thread;

use os::ProcessGroup;

/// The longest line. An append can have a whole log.
const LINE_BYTES_MAX: u64 = 16 << 20;
/// The most lines that wait for a node. A node that does not read loses further ones, as in a network.
const WAITING_MAX: usize = 4_096;

/// The variable that marks all processes of a node. Some leave its process group, as `timeout` and `setsid` do.
const MARK: &str = "FTQUEUE_TEST_NODE";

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
    group: ProcessGroup,
    input: SyncSender<String>,
}

impl Child {
    /// Starts the program in a process group of its own. `send` gets its output, and returns false when no more is wanted.
    pub(crate) fn start(
        command: &[OsString],
        send: impl Fn(Output) -> bool + Clone + Send + 'static,
    ) -> io::Result<Child> {
        let (program, arguments) = command.split_first().ok_or(io::ErrorKind::NotFound)?;
        let mut command = Command::new(program);
        command.args(arguments);
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut group = ProcessGroup::start(&mut command, MARK)?;
        let process = &mut group.leader;
        let pipes = (process.stdin.take(), process.stdout.take(), process.stderr.take());
        let (input, waiting) = mpsc::sync_channel::<String>(WAITING_MAX);
        let child = Child { group, input };
        let (Some(mut stdin), Some(stdout), Some(stderr)) = pipes else {
            unreachable!("all three are pipes");
        };
        let send_log = send.clone();
        thread::Builder::new()
            .spawn(move || waiting.iter().try_for_each(|line| stdin.write_all((line + "\n").as_bytes())))?;
        thread::Builder::new().spawn(move || {
            each_line(stdout, |line, is_whole| send(if is_whole { Output::Line(line) } else { Output::Endless }))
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
        self.group.set_paused(is_paused);
    }

    /// Returns how its process has ended, if it has.
    pub(crate) fn status(&mut self) -> Option<ExitStatus> {
        self.group.leader.try_wait().ok().flatten()
    }
}

/// Calls `goes_on` with each line, and with whether it is within the limit.
fn each_line(pipe: impl Read, goes_on: impl Fn(String, bool) -> bool) {
    let (mut pipe, mut line) = (BufReader::new(pipe), Vec::new());
    while (&mut pipe).take(LINE_BYTES_MAX).read_until(b'\n', &mut line).is_ok_and(|length| length > 0) {
        let is_whole = (line.len() as u64) < LINE_BYTES_MAX;
        if !goes_on(String::from_utf8_lossy(&line).trim_end().to_owned(), is_whole) {
            return;
        }
        line.clear();
    }
}
