//! Finds, suspends and ends the processes that this one has started.

use std::collections::BTreeSet;
use std::hash::{BuildHasher, RandomState};
use std::os::unix::process::CommandExt as _;
use std::process::{self, Child, Command, Stdio};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};
use std::{io, thread};

use nix::sys::signal::{Signal, kill, killpg};
use nix::unistd::Pid;

use super::signals::{Wakeup, is_ignored};
use crate::kernel;
use crate::reports::Process;

/// The time that descendants have to end after SIGTERM.
const EXIT_MAX: Duration = Duration::from_secs(2);
/// The interval at which this process checks whether they have ended.
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// The most searches for new descendants. One that this process may not suspend, such as `sudo`, can start new ones forever.
const SEARCHES_MAX: usize = 100;
/// Shells report a program that a signal ended with this exit code plus the number of the signal.
const EXIT_CODE_OF_SIGNALS: i32 = 128;

/// Kills a process group and all processes with a mark, when its own standard input ends. The system closes that even if this program is
/// killed. A process can start another one during the search, so that is repeated.
const WATCHDOG: &str = r#"
read -r _
kill -s KILL -- "-$1"
for _ in 1 2 3 4 5 6 7 8; do
    marked=$(find_marked "$2")
    [ -n "$marked" ] || break
    kill -s KILL $marked
done"#;

/// Held by the thread that ends this process after a signal.
static ENDING: Mutex<()> = Mutex::new(());

/// Returns the children of this process, their children and so on, as far as they have not ended. On Windows, the list is empty.
pub fn descendants() -> Vec<Process> {
    family(process::id(), &BTreeSet::new())
}

/// Returns the descendants of the process `root`, the `known` processes that still run, and their descendants.
fn family(root: u32, known: &BTreeSet<u32>) -> Vec<Process> {
    let (mut found, mut others) = (Vec::new(), kernel::processes());
    let mut parents = BTreeSet::from([root]);
    loop {
        let before = found.len();
        found.extend(others.extract_if(.., |other| known.contains(&other.id) || parents.contains(&other.parent)));
        if found.len() == before {
            return found;
        }
        parents.extend(found[before..].iter().map(|process| process.id));
    }
}

/// Ends all [`descendants`] with SIGTERM, and kills those that still run after two seconds. Does nothing on Windows.
pub fn end_descendants() {
    end_family(process::id(), BTreeSet::new());
}

/// Ends a child and its descendants, as [`end_descendants`] does. The caller still has to wait for the child.
pub fn end_child(child: &mut Child) {
    end_family(child.id(), BTreeSet::from([child.id()]));
}

/// Never returns while [`end_descendants_on_signal`] handles a signal. Call it after a child has failed, before you start the next one or exit.
pub fn wait_if_ending() {
    drop(ENDING.lock());
}

fn end_family(root: u32, known: BTreeSet<u32>) {
    send(&known, Signal::SIGSTOP);
    let mut left = suspend_family(root, known);
    send(&left, Signal::SIGTERM);
    send(&left, Signal::SIGCONT);
    let until = Instant::now() + EXIT_MAX;
    while !left.is_empty() && Instant::now() < until {
        thread::sleep(POLL_INTERVAL);
        // A process whose parent has ended is no descendant any more, so only its id finds it.
        left = family(root, &left).iter().map(|process| process.id).collect();
    }
    send(&left, Signal::SIGSTOP);
    send(&suspend_family(root, left), Signal::SIGKILL);
}

/// Suspends the [`family`] of processes that are already `suspended`, until no new one appears. Returns all of them.
fn suspend_family(root: u32, mut suspended: BTreeSet<u32>) -> BTreeSet<u32> {
    for _ in 0..SEARCHES_MAX {
        let found: BTreeSet<u32> = family(root, &suspended).iter().map(|process| process.id).collect();
        let new = &found - &suspended;
        send(&new, Signal::SIGSTOP);
        suspended = found;
        if new.is_empty() {
            break;
        }
    }
    suspended
}

fn send(processes: &BTreeSet<u32>, signal: Signal) {
    for &id in processes {
        // The process may have ended.
        let _ = kill(Pid::from_raw(id as i32), signal);
    }
}

/// Lets SIGTERM, SIGINT and SIGHUP call [`end_descendants`], and then end this process with exit code 128 plus the number of the signal. Signals that
/// are ignored stay ignored, as `nohup` needs it. Does nothing on Windows, where Ctrl-C reaches all processes of a console.
///
/// # Errors
/// The system refuses.
pub fn end_descendants_on_signal() -> io::Result<()> {
    let (wakeup, received) = (Wakeup::new()?, Arc::new(AtomicUsize::new(0)));
    let signals = [Signal::SIGTERM, Signal::SIGINT, Signal::SIGHUP].map(|signal| signal as i32);
    for signal in signals.into_iter().filter(|signal| !is_ignored(*signal)) {
        signal_hook::flag::register_usize(signal, received.clone(), signal as usize)?;
        wakeup.wake_on(signal)?;
    }
    let watch = thread::Builder::new().name("signals".to_owned()).spawn(move || {
        if wakeup.wait().is_ok() {
            let _ending = ENDING.lock().unwrap_or_else(PoisonError::into_inner);
            end_descendants();
            process::exit(EXIT_CODE_OF_SIGNALS + received.load(Ordering::SeqCst) as i32);
        }
    });
    watch.map(drop)
}

/// A child in a process group of its own, with all processes that it starts.
///
/// Dropping it kills them all. A watchdog also kills them if this process is killed.
#[derive(Debug)]
pub struct ProcessGroup {
    /// The process that [`ProcessGroup::start`] has started.
    pub leader: Child,
    watchdog: Child,
}

impl ProcessGroup {
    /// Starts a command. Its environment gets a random value in `variable`, which marks processes that leave the group, as `timeout` and `setsid` do.
    ///
    /// # Errors
    /// The command cannot be started, or the system is not Unix.
    pub fn start(command: &mut Command, variable: &str) -> io::Result<ProcessGroup> {
        let mark = format!("{:016x}", RandomState::new().hash_one(process::id()));
        let mut leader = command.env(variable, &mark).process_group(0).spawn()?;
        let script = [kernel::FIND_MARKED, WATCHDOG].concat();
        let watchdog = Command::new("/bin/sh")
            .args(["-c", &script, "ftq-watchdog", &leader.id().to_string(), &mark])
            .process_group(0)
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn();
        let watchdog = watchdog.inspect_err(|_| drop(leader.kill().and_then(|()| leader.wait())))?;
        Ok(ProcessGroup { leader, watchdog })
    }

    /// Suspends the processes of the group, or lets them continue.
    pub fn set_paused(&self, is_paused: bool) {
        self.signal(if is_paused { Signal::SIGSTOP } else { Signal::SIGCONT });
    }

    fn signal(&self, signal: Signal) {
        // The only error is that all processes of the group have ended.
        let _ = killpg(Pid::from_raw(self.leader.id() as i32), signal);
    }
}

impl Drop for ProcessGroup {
    fn drop(&mut self) {
        self.signal(Signal::SIGKILL);
        // Waiting closes its standard input.
        let _ = self.watchdog.wait();
        let _ = self.leader.kill().and_then(|()| self.leader.wait());
    }
}

#[cfg(test)]
mod tests {
    use std::io::{BufRead as _, BufReader};
    use std::os::unix::process::ExitStatusExt as _;

    use super::*;

    /// The variable that makes [`parent`] run. It ends all descendants of its process, so it needs a process of its own.
    const IS_PARENT: &str = "FTQUEUE_TEST_PARENT";
    /// Starts a grandchild that ignores SIGTERM, and prints its id. Every process ends by itself after a minute.
    const FAMILY: &str = r#"sh -c 'trap "" TERM; echo "grandchild $$"; exec sleep 60' & wait"#;

    #[test]
    #[ignore = "another test runs it as a program"]
    fn parent() {
        if std::env::var_os(IS_PARENT).is_some() {
            end_descendants_on_signal().unwrap();
            Command::new("/bin/sh").args(["-c", FAMILY]).status().unwrap();
            wait_if_ending();
        }
    }

    /// Starts [`parent`] through a shell that runs `setup` first. Returns it with the id of its grandchild.
    fn start_parent(setup: &str) -> (Child, u32) {
        let script = format!("{setup}; exec \"$0\" --ignored --exact unix::processes::tests::parent");
        let mut command = Command::new("/bin/sh");
        command.args(["-c", &script]).arg(std::env::current_exe().unwrap());
        let mut parent = command.env(IS_PARENT, "1").stdout(Stdio::piped()).spawn().unwrap();
        let grandchild = read_grandchild(&mut parent);
        (parent, grandchild)
    }

    fn read_grandchild(child: &mut Child) -> u32 {
        let mut lines = BufReader::new(child.stdout.as_mut().unwrap()).lines();
        let id = lines.find_map(|line| line.unwrap().split_once("grandchild ")?.1.parse().ok());
        id.unwrap()
    }

    /// Reports whether a process ends within ten seconds.
    fn ends(id: u32) -> bool {
        (0..500).any(|_| {
            thread::sleep(POLL_INTERVAL);
            kernel::processes().iter().all(|process| process.id != id)
        })
    }

    #[test]
    fn a_signal_ends_all_descendants_unless_it_was_ignored_at_the_start() {
        let (mut parent, grandchild) = start_parent("trap '' HUP");
        assert!(descendants().iter().any(|process| process.id == grandchild));
        let id = BTreeSet::from([parent.id()]);
        send(&id, Signal::SIGHUP);
        thread::sleep(Duration::from_millis(200));
        send(&id, Signal::SIGTERM);
        let status = parent.wait().unwrap();
        assert_eq!((status.code(), status.signal()), (Some(143), None));
        assert!(ends(grandchild));
    }

    #[test]
    fn a_dropped_group_ends_with_all_its_processes() {
        let mut command = Command::new("/bin/sh");
        command.args(["-c", FAMILY]).stdout(Stdio::piped());
        let mut group = ProcessGroup::start(&mut command, "FTQUEUE_TEST_MARK").unwrap();
        let grandchild = read_grandchild(&mut group.leader);
        group.set_paused(true);
        drop(group);
        assert!(ends(grandchild));
    }
}
