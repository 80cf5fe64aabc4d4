//! Signals and process groups.

use std::io;
use std::os::unix::process::CommandExt as _;
use std::process::{Child, Command, Stdio};

use nix::sys::signal::{self, SigHandler, SigSet, Signal};
use nix::unistd::Pid;

/// Sends a signal to a process.
#[track_caller]
pub fn send(signal: &str, process: u32) {
    let signal: Signal = format!("SIG{signal}").parse().unwrap();
    signal::kill(Pid::from_raw(process.cast_signed()), signal).unwrap();
}

/// Lets a child start with no signal that is ignored or blocked. It would inherit both from the test program.
#[expect(unsafe_code, reason = "only code between fork and exec can undo an ignored signal")]
fn reset_signals(command: &mut Command) {
    let reset = || {
        for number in Signal::iterator().filter(|it| ![Signal::SIGKILL, Signal::SIGSTOP].contains(it)) {
            // SAFETY: The default action runs no code of this program.
            unsafe { signal::signal(number, SigHandler::SigDfl) }?;
        }
        Ok(SigSet::empty().thread_set_mask()?)
    };
    // SAFETY: The closure allocates nothing, and calls only functions that are async-signal-safe.
    unsafe { command.pre_exec(reset) };
}

/// A process group. Its processes are killed when this value is dropped.
///
/// Ctrl-C does not reach the group, and the test program then drops nothing. So a shell leads the group, and kills it when its input closes.
#[derive(Debug)]
pub struct Group(Child);

impl Group {
    /// Starts a group, in which the command will run.
    pub fn around(command: &mut Command) -> io::Result<Group> {
        let mut shell = Command::new("/bin/sh");
        // The system sends SIGHUP to an orphaned group in which a process is stopped.
        shell.args(["-c", "trap '' HUP; read -r _; kill -s KILL 0"]);
        shell.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
        let group = Group(shell.process_group(0).spawn()?);
        reset_signals(command.process_group(group.id().as_raw()));
        Ok(group)
    }

    fn id(&self) -> Pid {
        Pid::from_raw(self.0.id().cast_signed())
    }

    pub(super) fn kill(&self) {
        let _ = signal::killpg(self.id(), Signal::SIGKILL);
    }
}

impl Drop for Group {
    fn drop(&mut self) {
        self.kill();
        let _ = self.0.wait();
    }
}
