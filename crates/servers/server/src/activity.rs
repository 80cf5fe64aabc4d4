//! Writes two files about a node, for people and programs: its current state to `state/node-3.json`, and one line for each event to
//! `debug/node-3.log`, except heartbeats and other routine messages.
//!
//! A thread of its own writes them. No guarantee depends on these files, so the node never waits for them: if the disk does not keep up, some
//! reports are left out.

use std::fs::{self, File, OpenOptions};
use std::io::{self, BufWriter, Write};
use std::path::{Path, PathBuf};
use std::sync::mpsc::{Receiver, RecvTimeoutError, SyncSender, sync_channel};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use node::ActivityLine;
use node::protocol::{Report, Status};
use node::put_back::Promise;
use raft_core::{LogIndex, NodeId, Role, Term};
use serde::{Deserialize, Serialize};

use crate::roster::Part;
use crate::throttle::Throttle;

/// The number of reports that wait to be written. Further ones are left out.
const REPORTS_MAX: usize = 1_024;
/// The size from which the log is renamed to `node-3.log.1`, in bytes. That name's earlier file is deleted.
const LOG_BYTES_MAX: u64 = 16 * 1024 * 1024;

/// The state of a node, as its file contains it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct State {
    /// The node.
    pub id: NodeId,
    /// Its role.
    pub role: Role,
    /// Its term.
    pub term: Term,
    /// The node for which it voted in this term.
    pub voted_for: Option<NodeId>,
    /// The leader that it knows.
    pub leader: Option<NodeId>,
    /// The last entry of its log.
    pub last_index: LogIndex,
    /// The last entry that it knows to be committed.
    pub commit_index: LogIndex,
    /// The last entry that is both committed and flushed. No restart may lose it.
    #[serde(default)]
    pub committed_on_disk: LogIndex,
    /// The last entry that it has applied.
    pub last_applied: LogIndex,
    /// Its part in the configuration of its log.
    #[serde(default)]
    pub standing: Part,
    /// Whether it started without data, and does not vote yet.
    #[serde(default)]
    pub is_rejoining: bool,
    /// The factor of its election timeouts, 1 to 10.
    #[serde(default)]
    pub stretch: f64,
    /// The entry with its configuration; 0 for the founders.
    #[serde(default)]
    pub configuration_index: LogIndex,
    /// The voters; during a change, the old ones.
    #[serde(default)]
    pub voters: Vec<NodeId>,
    /// The voters after the change in progress.
    #[serde(default)]
    pub next_voters: Vec<NodeId>,
    /// The members that do not vote.
    #[serde(default)]
    pub learners: Vec<NodeId>,
    /// What its folder must have at the next start. Only the file has this, and not that of an earlier version.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub promised: Option<Promise>,
}

impl State {
    pub(crate) fn of(id: NodeId, status: &Status) -> State {
        State {
            id,
            role: status.role,
            term: status.term,
            voted_for: status.voted_for,
            leader: status.leader,
            last_index: status.last_index,
            commit_index: status.commit_index,
            committed_on_disk: status.commit_index.min(status.durable_index),
            last_applied: status.last_applied,
            standing: status.configuration.standing(id).into(),
            is_rejoining: status.is_rejoining,
            stretch: f64::from(status.stretch_tenths) / 10.0,
            configuration_index: status.configuration_index,
            voters: status.configuration.voters().collect(),
            next_voters: status.configuration.next_voters().collect(),
            learners: status.configuration.learners().collect(),
            promised: None,
        }
    }

    /// Reports whether only the log has grown since an earlier state. The first entry is more than that: the next start takes it as a sign that
    /// the node had data.
    fn only_advances(&self, earlier: &State) -> bool {
        let advanced = State {
            last_index: self.last_index,
            commit_index: self.commit_index,
            committed_on_disk: self.committed_on_disk,
            last_applied: self.last_applied,
            promised: (earlier.promised.clone().zip(self.promised.as_ref())).map(|(before, now)| Promise {
                committed: now.committed,
                last: now.last,
                ..before
            }),
            ..earlier.clone()
        };
        earlier.last_index > LogIndex::ZERO && advanced == *self
    }
}

/// Returns the path of a node's state file. `folder` is the folder of the cluster.
pub fn state_file(folder: &Path, id: NodeId) -> PathBuf {
    folder.join("state").join(format!("node-{}.json", id.0))
}

/// Returns the path of a node's log of events. `folder` is the folder of the cluster.
pub fn activity_file(folder: &Path, id: NodeId) -> PathBuf {
    folder.join("debug").join(format!("node-{}.log", id.0))
}

/// The writer of a node's two files. Dropping it waits until everything is written.
pub(crate) struct Activity {
    reports: Option<SyncSender<(Report, Promise)>>,
    thread: Option<JoinHandle<()>>,
    left_out: u64,
}

impl Activity {
    /// Starts the thread that writes. `folder` is the folder of the cluster.
    ///
    /// # Errors
    /// The folders or the log cannot be created.
    pub(crate) fn start(folder: &Path, id: NodeId) -> io::Result<Activity> {
        let (state, log) = (state_file(folder, id), activity_file(folder, id));
        for file in [&state, &log] {
            fs::create_dir_all(file.parent().unwrap_or(folder))?;
        }
        let mut writer = Writer {
            id,
            state_file: state,
            state: None,
            written: None,
            throttle: Throttle::default(),
            log: RotatingLog::open(log)?,
        };
        let (reports, receiver) = sync_channel(REPORTS_MAX);
        let thread = thread::Builder::new()
            .name("activity".to_owned())
            .spawn(move || writer.run(&receiver))?;
        Ok(Activity {
            reports: Some(reports),
            thread: Some(thread),
            left_out: 0,
        })
    }

    /// Passes a report to the thread. If the disk does not keep up, leaves the report out and counts it.
    pub(crate) fn record(&mut self, report: Report, promise: Promise) {
        let sent = self
            .reports
            .as_ref()
            .map(|reports| reports.try_send((report, promise)).is_ok());
        if sent != Some(true) {
            self.left_out += 1;
            if self.left_out.is_power_of_two() {
                tracing::warn!(
                    "the disk did not keep up: {} reports are missing from the activity log",
                    self.left_out
                );
            }
        }
    }
}

impl Drop for Activity {
    fn drop(&mut self) {
        drop(self.reports.take());
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}

struct Writer {
    id: NodeId,
    state_file: PathBuf,
    /// The latest state, and the one in the file.
    state: Option<State>,
    written: Option<State>,
    throttle: Throttle,
    log: RotatingLog,
}

impl Writer {
    fn run(&mut self, reports: &Receiver<(Report, Promise)>) {
        let mut failed = false;
        loop {
            let due = self.throttle.due();
            let first = reports.recv_timeout(due.map_or(Duration::MAX, |due| due - Instant::now()));
            let has_ended = matches!(first, Err(RecvTimeoutError::Disconnected));
            // Takes all reports that have arrived meanwhile: only the last state is written.
            let arrived = first.into_iter().chain(reports.try_iter().take(REPORTS_MAX));
            let (all, mut promises): (Vec<Report>, Vec<Promise>) = arrived.unzip();
            let is_due = self.update_state(all.last().zip(promises.pop())) || has_ended;
            let written = self.write_log(&all).and_then(|()| self.write_state(is_due));
            if let Err(error) = &written
                && !failed
            {
                tracing::warn!(
                    "the state and the activity log of {} cannot be written: {error}",
                    self.id
                );
            }
            failed = written.is_err();
            if has_ended {
                return;
            }
        }
    }

    /// Takes the state of the last report. Returns whether it is time to write it.
    fn update_state(&mut self, last: Option<(&Report, Promise)>) -> bool {
        let now = Instant::now();
        let state = last.map(|(report, promise)| {
            let mut state = State::of(self.id, &report.status);
            if !state.is_rejoining {
                // After a start, the node knows no commit until it has a leader.
                state.committed_on_disk = state.committed_on_disk.max(promise.committed.index);
            }
            state.promised = Some(promise);
            state
        });
        // After a failed write, each report is a reason to try again.
        if state.is_some() && (state != self.state || (self.throttle.due().is_none() && state != self.written)) {
            self.state = state;
            self.throttle.changed(now);
        }
        let both = self.state.as_ref().zip(self.written.as_ref());
        self.throttle.take_due(now) || !both.is_some_and(|(state, written)| state.only_advances(written))
    }

    fn write_log(&mut self, reports: &[Report]) -> io::Result<()> {
        self.log.find_file()?;
        for (at, event) in reports.iter().flat_map(|report| &report.events) {
            if !event.is_routine() {
                let (at, node) = (*at, self.id);
                self.log.line(&ActivityLine { at, node, event }.to_string())?;
            }
        }
        self.log.flush()
    }

    fn write_state(&mut self, is_due: bool) -> io::Result<()> {
        if is_due && self.state != self.written {
            // A reader finds the old file or the new one, never a part of it.
            let temporary = self.state_file.with_extension("new");
            fs::write(&temporary, serde_json::to_string(&self.state)? + "\n")?;
            fs::rename(&temporary, &self.state_file)?;
            self.written.clone_from(&self.state);
        }
        Ok(())
    }
}

/// A log file that is renamed to `….1` when it is long. Others may also rename, shorten or delete it.
struct RotatingLog {
    path: PathBuf,
    file: BufWriter<File>,
    bytes: u64,
}

impl RotatingLog {
    fn open(path: PathBuf) -> io::Result<RotatingLog> {
        let file = OpenOptions::new().create(true).append(true).open(&path)?;
        Ok(RotatingLog {
            bytes: file.metadata()?.len(),
            path,
            file: BufWriter::new(file),
        })
    }

    /// Starts a new file if the log was renamed or deleted. Call this before a group of lines.
    fn find_file(&mut self) -> io::Result<()> {
        let open = self.file.get_ref().metadata()?;
        let is_here = fs::metadata(&self.path).is_ok_and(|here| os::file_id(&here) == os::file_id(&open));
        if is_here {
            self.bytes = open.len();
        } else {
            fs::create_dir_all(self.path.parent().unwrap_or(Path::new(".")))?;
            *self = RotatingLog::open(self.path.clone())?;
        }
        Ok(())
    }

    fn line(&mut self, line: &str) -> io::Result<()> {
        if self.bytes > LOG_BYTES_MAX {
            self.file.flush()?;
            let mut renamed = self.path.clone().into_os_string();
            renamed.push(".1");
            fs::rename(&self.path, renamed)?;
            *self = RotatingLog::open(self.path.clone())?;
        }
        self.bytes += line.len() as u64 + 1;
        writeln!(self.file, "{line}")
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.flush()
    }
}
