//! Starts the children of tests, and waits for them with a deadline.
//!
//! A child has the default action for each signal, even if the tests run under `nohup` or in the background of a script. It ends with its test, and so do
//! the processes that it has started.

#[cfg_attr(unix, path = "process/unix.rs")]
#[cfg_attr(windows, path = "process/windows.rs")]
mod system;

use std::ffi::OsStr;
use std::io::{self, PipeWriter, Read, Write as _};
use std::process::{Child, Command, ExitStatus, Output, Stdio};
use std::sync::atomic::{AtomicU8, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use std::{fmt, mem, thread};

pub use self::system::{Group, send};
use crate::waiting::{WITHIN, poll};

/// The time that a command has for all its work.
const RUN_MAX: Duration = Duration::from_secs(300);
/// The number of bytes that a failed test shows from the end of each output.
const SHOWN_BYTES: usize = 8_192;

/// Returns a command without input, whose output is collected.
pub fn command(program: impl AsRef<OsStr>) -> Command {
    let mut command = Command::new(program);
    command.stdin(Stdio::null());
    command.stdout(Stdio::piped()).stderr(Stdio::piped());
    command
}

/// Returns an address of this machine that no other cluster has. On a shared one, a new cluster could take the port of a
/// node that another test has just crashed. Only Linux has all these addresses without a setup.
pub fn own_host() -> String {
    static MADE: AtomicU8 = AtomicU8::new(1);
    let [_, _, a, b] = std::process::id().to_be_bytes();
    format!("127.{a}.{b}.{}", MADE.fetch_add(1, Ordering::Relaxed))
}

/// Starts a program that serves the page. Also returns the first address in its standard output.
#[track_caller]
pub fn serving(command: &mut Command) -> (Process, String) {
    let process = command.stderr(Stdio::inherit()).start();
    let line = process.line("http://");
    (process, line[line.find("http://").unwrap()..].trim().to_owned())
}

/// Returns a pipe that nobody reads.
pub fn closed_pipe() -> PipeWriter {
    io::pipe().unwrap().1
}

/// The ways to run a command.
pub trait Run {
    /// Starts the command, if the system can.
    fn try_start(&mut self) -> io::Result<Process>;

    /// Starts the command.
    #[track_caller]
    fn start(&mut self) -> Process {
        self.try_start().expect("the program is installed")
    }

    /// Runs the command to its end.
    #[track_caller]
    fn run(&mut self) -> Output {
        self.start().finish_within(RUN_MAX)
    }

    /// Runs the command with this input, which must fit into a pipe.
    fn run_with_input(&mut self, input: &str) -> Output;

    /// Runs the command. Returns its exit code, and everything that it prints.
    #[track_caller]
    fn code_and_text(&mut self) -> (i32, String) {
        let output = self.run();
        let printed = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        (output.status.code().expect(&printed), printed)
    }

    /// Runs a command that must succeed. Returns its standard output.
    #[track_caller]
    fn succeed(&mut self) -> String {
        let mut process = self.start();
        let status = process.end_within(RUN_MAX);
        assert!(status.success(), "{status}: {process}");
        String::from_utf8(process.stdout.take()).unwrap()
    }

    /// Reports whether the command exists and succeeds. It does not panic, so `drop` can call it.
    fn works(&mut self) -> bool {
        let ended = |mut process: Process| poll(RUN_MAX, || process.ended());
        self.try_start().ok().and_then(ended).is_some_and(|it| it.success())
    }
}

impl Run for Command {
    fn try_start(&mut self) -> io::Result<Process> {
        let group = Group::around(self)?;
        let mut child = self.spawn().map_err(|error| {
            let program = self.get_program().display();
            io::Error::new(error.kind(), format!("{program}: {error}"))
        })?;
        Ok(Process {
            name: format!("{self:?}"),
            stdout: Collected::of(child.stdout.take()),
            stderr: Collected::of(child.stderr.take()),
            child,
            group,
        })
    }

    #[track_caller]
    fn run_with_input(&mut self, input: &str) -> Output {
        let mut process = self.stdin(Stdio::piped()).start();
        process.write(input);
        process.child.stdin = None;
        process.finish_within(RUN_MAX)
    }
}

/// The bytes that a process has written to a pipe so far. A thread reads them, so the process never waits for the test.
struct Collected(Arc<Mutex<Vec<u8>>>);

impl Collected {
    fn of(pipe: Option<impl Read + Send + 'static>) -> Collected {
        let bytes = Arc::new(Mutex::new(Vec::new()));
        if let Some(mut pipe) = pipe {
            let bytes = Arc::clone(&bytes);
            thread::spawn(move || {
                let mut block = vec![0; 1 << 16];
                while let Ok(length @ 1..) = pipe.read(&mut block) {
                    bytes.lock().unwrap().extend_from_slice(&block[..length]);
                }
            });
        }
        Collected(bytes)
    }

    /// Reports whether the thread has read the end of the pipe.
    fn is_complete(&self) -> bool {
        Arc::strong_count(&self.0) == 1
    }

    /// Returns the last bytes as text.
    fn last(&self, count: usize) -> String {
        let bytes = self.0.lock().unwrap();
        String::from_utf8_lossy(&bytes[bytes.len().saturating_sub(count)..]).into_owned()
    }

    fn take(&self) -> Vec<u8> {
        mem::take(&mut self.0.lock().unwrap())
    }
}

/// A child of a test.
///
/// Wait for a line with [`Process::line`], for the end with [`Process::exit_code`], or for the whole output with [`Process::finish`]. Dropping the value
/// kills the child and its group. A failed test also shows the end of its output.
pub struct Process {
    name: String,
    child: Child,
    group: Group,
    stdout: Collected,
    stderr: Collected,
}

impl Process {
    pub fn id(&self) -> u32 {
        self.child.id()
    }

    /// Writes to the standard input. The text must fit into a pipe.
    pub fn write(&mut self, text: &str) {
        self.child.stdin.as_mut().unwrap().write_all(text.as_bytes()).unwrap();
    }

    /// Returns the standard output so far, followed by the standard error.
    pub fn printed(&self) -> String {
        self.stdout.last(usize::MAX) + &self.stderr.last(usize::MAX)
    }

    /// Waits until the process has printed a whole line with this text, and returns the line.
    #[track_caller]
    pub fn line(&self, text: &str) -> String {
        let find = |output: &Collected| {
            let printed = output.last(usize::MAX);
            let mut lines = printed.split_inclusive('\n');
            let line = lines.find(|line| line.contains(text) && line.ends_with('\n'))?;
            Some(line.trim_end_matches(['\r', '\n']).to_owned())
        };
        let found = poll(WITHIN, || {
            let is_over = self.is_complete();
            let line = find(&self.stdout).or_else(|| find(&self.stderr));
            (line.is_some() || is_over).then_some(line)
        });
        let Some(line) = found.flatten() else {
            panic!("no line has {text:?}: {self}");
        };
        line
    }

    /// Returns the status, if the process has ended.
    pub fn ended(&mut self) -> Option<ExitStatus> {
        self.child.try_wait().unwrap()
    }

    /// Waits for the end of the process, and returns its exit code. The processes that it has started keep running.
    #[track_caller]
    pub fn exit_code(&mut self) -> Option<i32> {
        self.status_within(WITHIN).code()
    }

    /// Sends a signal to the process alone, and returns its exit code.
    #[track_caller]
    pub fn stop(&mut self, signal: &str) -> Option<i32> {
        send(signal, self.id());
        self.exit_code()
    }

    /// Kills the process alone, and waits for its end. Never panics.
    pub fn kill(&mut self) {
        let _ = self.child.kill();
        poll(WITHIN, || self.child.try_wait().transpose());
    }

    /// Waits for the end of a process that has little left to do, and returns its output.
    #[track_caller]
    pub fn finish(self) -> Output {
        self.finish_within(WITHIN)
    }

    /// Waits for the end of the process, and returns its output.
    #[track_caller]
    pub fn finish_within(mut self, limit: Duration) -> Output {
        Output { status: self.end_within(limit), stdout: self.stdout.take(), stderr: self.stderr.take() }
    }

    #[track_caller]
    fn status_within(&mut self, limit: Duration) -> ExitStatus {
        let Some(status) = poll(limit, || self.ended()) else {
            panic!("the process has not ended within {limit:?}: {self}");
        };
        status
    }

    /// Waits until the process has ended and all its output is read.
    #[track_caller]
    fn end_within(&mut self, limit: Duration) -> ExitStatus {
        let status = self.status_within(limit);
        // A process that it has left behind would keep the pipes open.
        self.group.kill();
        let is_read = poll(WITHIN, || self.is_complete().then_some(())).is_some();
        assert!(is_read, "the process has ended, but its output is still open: {self}");
        status
    }

    fn is_complete(&self) -> bool {
        self.stdout.is_complete() && self.stderr.is_complete()
    }
}

impl fmt::Display for Process {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [stdout, stderr] = [&self.stdout, &self.stderr].map(|output| output.last(SHOWN_BYTES));
        write!(f, "{}\nstandard output:\n{stdout}\nstandard error:\n{stderr}", self.name)
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // The child may have left its group.
        self.kill();
        if thread::panicking() {
            eprintln!("{self}");
        }
    }
}
