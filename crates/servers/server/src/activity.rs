//! Writes two files about a node, for people and programs: its current state to `state/node-3.json`, and one line for each event to
//! `debug/node-3.log`, except heartbeats and other routine messages.
//!
//! Each file has a thread of its own, and the node never waits for them. If the disk does not keep up, the state file skips to the latest state,
//! and the debug file leaves lines out.

mod debug_file;
mod probes;

use std::path::{Path, PathBuf};
use std::sync::mpsc::{Receiver, RecvTimeoutError, SyncSender, sync_channel};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};
use std::{fs, io};

use node::guards::{Doubt, StoredCopy};
use node::protocol::{Report, Status};
use node::put_back::{Lack, Promise};
use prometheus_client::metrics::counter::Counter;
use raft_core::{LogIndex, NodeId, Role, Term};
use serde::{Deserialize, Serialize};

use self::debug_file::DebugFile;
use crate::roster::Part;
use crate::stamp::{self, Stamp};
use crate::throttle::Throttle;
use crate::{compat, copies, system};

/// The time that both files have for their last writes.
const FINISH_MAX: Duration = Duration::from_secs(1);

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
    /// What tells the file from its copies. Only the file has this.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stamp: Option<Stamp>,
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
            stamp: None,
        }
    }

    /// Returns the promise in a state file, held against the data of its node.
    pub(crate) fn promise_against(self, data: StoredCopy<'_>) -> Promise {
        let Some(mut promise) = self.promised else {
            let voters = [self.voters, self.next_voters].concat();
            return compat::implied_promise(self.term, self.committed_on_disk, voters, data);
        };
        promise.hold_against(data);
        promise
    }

    /// Returns the doubt that a state file casts on the data of its node. The file must have been read before the data.
    pub(crate) fn doubt(self, data: StoredCopy<'_>) -> Option<Doubt> {
        let lack = self.promise_against(data).lack?;
        (lack != Lack::Founders).then_some(Doubt::PutBack)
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

/// The latest status of a node, with what it has promised.
type Latest = Mutex<Option<(Status, Promise)>>;

/// The writer of a node's two files. Dropping it waits until everything is written, for a second at most.
pub(crate) struct Activity {
    /// What the thread of the state file has not taken yet.
    latest: Arc<Latest>,
    /// Wakes this thread. The thread ends when the channel closes.
    wake: Option<SyncSender<()>>,
    /// Closes when this thread has ended.
    ended: Receiver<()>,
    debug_file: DebugFile,
}

impl Activity {
    /// Starts the threads that write. `folder` is the folder of the cluster. `omitted` counts the lines that the debug file lacks.
    /// `origin_file` is [stamped](copies) as soon as there is a state file.
    ///
    /// # Errors
    /// The folder of the state file cannot be created, or the system starts no thread.
    pub(crate) fn start(
        folder: &Path,
        id: NodeId,
        origin_file: Option<PathBuf>,
        omitted: Counter,
    ) -> Result<Activity, String> {
        let state_file = state_file(folder, id);
        fs::create_dir_all(system::folder_of(&state_file))
            .map_err(|error| format!("{} cannot be written: {error}", state_file.display()))?;
        let mut writer = Writer {
            id,
            state_file,
            origin_file,
            state: None,
            written: None,
            text: String::new(),
            throttle: Throttle::default(),
        };
        let latest = Arc::<Latest>::default();
        let taken = Arc::clone(&latest);
        let (wake, wakes) = sync_channel(1);
        let (end, ended) = sync_channel(0);
        system::spawn("state file", move || {
            writer.run(&wakes, &taken);
            drop(end);
        })?;
        Ok(Activity {
            latest,
            wake: Some(wake),
            ended,
            debug_file: DebugFile::start(activity_file(folder, id), id, omitted)?,
        })
    }

    /// Passes a report to the threads.
    pub(crate) fn record(&mut self, report: Report, promise: Promise) {
        *self.latest.lock().unwrap_or_else(PoisonError::into_inner) = Some((report.status, promise));
        if let Some(wake) = &self.wake {
            // If the channel is full, the thread is about to wake up.
            let _ = wake.try_send(());
        }
        self.debug_file.record(report.events);
    }
}

impl Drop for Activity {
    fn drop(&mut self) {
        let deadline = Instant::now() + FINISH_MAX;
        self.wake = None;
        let _ = self.ended.recv_timeout(FINISH_MAX);
        self.debug_file.drain(deadline);
    }
}

/// The writer of the state file.
struct Writer {
    id: NodeId,
    state_file: PathBuf,
    /// `None` once it is written.
    origin_file: Option<PathBuf>,
    /// The latest state, and the one in the file.
    state: Option<State>,
    written: Option<State>,
    /// The text of the last write.
    text: String,
    throttle: Throttle,
}

impl Writer {
    fn run(&mut self, wakes: &Receiver<()>, latest: &Latest) {
        let mut failed = false;
        loop {
            let due = self.throttle.due();
            let woken = wakes.recv_timeout(due.map_or(Duration::MAX, |due| due - Instant::now()));
            let has_ended = woken == Err(RecvTimeoutError::Disconnected);
            let last = latest.lock().unwrap_or_else(PoisonError::into_inner).take();
            // The next start relies on the file, so one that a person has deleted or replaced is written again.
            if !system::read_short(&self.state_file).is_ok_and(|text| text == self.text) {
                self.written = None;
            }
            if (self.update_state(last) || has_ended) && self.state != self.written {
                let written = self.write_state();
                if let Err(error) = &written
                    && !failed
                {
                    tracing::warn!(
                        "{} cannot be written: {error}. Without it, the node may not notice that \
                         an earlier folder is put back",
                        self.state_file.display()
                    );
                }
                failed = written.is_err();
            }
            if has_ended {
                return;
            }
        }
    }

    /// Takes the state of the last report. Returns whether it is time to write it.
    fn update_state(&mut self, last: Option<(Status, Promise)>) -> bool {
        let now = Instant::now();
        let state = last.map(|(status, promise)| {
            let mut state = State::of(self.id, &status);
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

    fn write_state(&mut self) -> io::Result<()> {
        fs::create_dir_all(system::folder_of(&self.state_file))?;
        let stamped = |stamp| {
            let state = self.state.clone()?;
            Some(State { stamp: Some(stamp), ..state })
        };
        self.text = stamp::write_with(&self.state_file, stamped)?;
        if let Some(origin_file) = &self.origin_file {
            copies::mark_as_original(origin_file, &self.state_file)?;
            self.origin_file = None;
        }
        self.written.clone_from(&self.state);
        Ok(())
    }
}
