//! Programs that tests start. Every wait for one has a deadline.
//!
//! Tests end them only with SIGTERM and SIGKILL, because a program may inherit that SIGINT, SIGQUIT and SIGHUP are ignored.

use std::io::{BufRead, BufReader};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::mpsc;
use std::time::{Duration, Instant};

/// The longest wait for the output or the end of a program.
const DEADLINE: Duration = Duration::from_secs(60);

/// A running program. It is killed when this is dropped.
pub(crate) struct Program(Child);

impl Program {
    /// Starts a program without standard input.
    pub(crate) fn start(command: &mut Command) -> Program {
        let child = command.stdin(Stdio::null()).spawn();
        Program(child.unwrap_or_else(|error| panic!("{error}: {command:?}")))
    }

    /// Starts a program that serves the page. Also returns the first address that it prints.
    pub(crate) fn serving(command: &mut Command) -> (Program, String) {
        let mut program = Program::start(command.stdout(Stdio::piped()));
        let output = BufReader::new(program.0.stdout.take().expect("it is piped"));
        let (sender, addresses) = mpsc::channel();
        // The thread reads all output, because a full pipe would block the program.
        std::thread::spawn(move || {
            for line in output.lines().map_while(Result::ok) {
                if let Some(start) = line.find("http://") {
                    let _ = sender.send(line[start..].trim().to_owned());
                }
            }
        });
        let address = addresses.recv_timeout(DEADLINE);
        (
            program,
            address.unwrap_or_else(|error| panic!("{command:?} prints no address: {error}")),
        )
    }

    /// Returns the exit status, if the program has ended.
    pub(crate) fn status(&mut self) -> Option<ExitStatus> {
        self.0.try_wait().ok()?
    }

    /// Waits until the program ends.
    #[track_caller]
    pub(crate) fn end(&mut self) -> ExitStatus {
        self.end_in_time().expect("the program ends in time")
    }

    /// Sends SIGTERM, and waits until the program ends.
    #[track_caller]
    pub(crate) fn terminate(&mut self) -> ExitStatus {
        let sent = Program::start(Command::new("kill").args(["-TERM", &self.0.id().to_string()])).end();
        assert!(sent.success(), "{sent}");
        self.end()
    }

    /// Sends SIGKILL, and waits until the program ends. Never panics.
    pub(crate) fn kill(&mut self) {
        let _ = self.0.kill();
        self.end_in_time();
    }

    fn end_in_time(&mut self) -> Option<ExitStatus> {
        let started = Instant::now();
        while self.status().is_none() && started.elapsed() < DEADLINE {
            std::thread::sleep(Duration::from_millis(10));
        }
        self.status()
    }
}

impl Drop for Program {
    fn drop(&mut self) {
        self.kill();
    }
}
