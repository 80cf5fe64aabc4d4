//! Records the run of a cluster of processes in `run.ftq`, which opens on the page.
//!
//! A thread receives the inputs of all nodes from the supervisor. It replays, checks and packs them as they arrive ([`ServerRun`]), so writing the
//! file only copies bytes.

use std::fs;
use std::io::{self, Write as _};
use std::path::PathBuf;
use std::rc::Rc;
use std::sync::mpsc::{self, Receiver, SyncSender, TryRecvError};
use std::sync::{Arc, OnceLock};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use recorder::ServerRun;
use server::config::ClusterConfig;
use server::supervisor::RecorderMessage;

use crate::{files, out};

/// The number of messages that wait for the recorder. Further ones wait in the supervisor and in the nodes.
const MESSAGES_MAX: usize = 65_536;
/// The number of messages that are replayed at once.
const BATCH_MAX: usize = 2_048;
/// The time for which messages are collected. Batches take less processor time and memory than single messages.
const BATCH_PAUSE: Duration = Duration::from_millis(100);
/// The usual size of a chapter of the run before it is packed, in bytes.
const CHAPTER_BYTES: usize = 12 * 1024 * 1024;
/// The shortest and the longest pause between two writes of the file.
const WRITE_PAUSE_MIN: Duration = Duration::from_secs(1);
const WRITE_PAUSE_MAX: Duration = Duration::from_secs(60);
/// Between these pauses, the file is written when the new inputs have this fraction of its size. So an idle cluster does not wear out the disk.
const NEWS_FRACTION: usize = 16;
/// The time for the messages that still wait when the nodes have stopped.
const FINISH_MAX: Duration = Duration::from_millis(900);

/// A run that is being recorded. Call [`ClusterRun::finish`] after the supervisor has stopped.
pub(crate) struct ClusterRun {
    thread: JoinHandle<Result<Option<PathBuf>, String>>,
    /// When the thread must write the file for the last time.
    deadline: Arc<OnceLock<Instant>>,
}

impl ClusterRun {
    /// Starts to record. Returns the channel for the supervisor ([`Supervisor::with_recorder`](server::supervisor::Supervisor::with_recorder)).
    ///
    /// # Errors
    /// The nodes are not numbered from 1 without a gap, as the page needs it, or the system starts no thread.
    pub(crate) fn start(config: &ClusterConfig) -> Result<(SyncSender<RecorderMessage>, ClusterRun), String> {
        let members = config.members();
        if members.iter().zip(1..).any(|(id, number)| id.0 != number) {
            return Err(
                "the run is not recorded, because the nodes are not numbered from 1 without a gap. Each node still writes its own log to debug/"
                    .to_owned(),
            );
        }
        let (sender, messages) = mpsc::sync_channel(MESSAGES_MAX);
        let file = config.folder.join("run.ftq");
        let deadline = Arc::new(OnceLock::new());
        let until = Arc::clone(&deadline);
        let thread = thread::Builder::new()
            .name("run".to_owned())
            .spawn(move || {
                let recorder = RunRecorder {
                    run: ServerRun::new(members, CHAPTER_BYTES),
                    file,
                    file_bytes: None,
                    new_bytes: 0,
                    is_urgent: false,
                    warnings: Default::default(),
                };
                recorder.run(&messages, &until)
            })
            .map_err(|error| format!("the system starts no thread for recording the run: {error}"))?;
        Ok((sender, ClusterRun { thread, deadline }))
    }

    /// Waits until the end of the run is written, and returns the file. Returns `None` if no node ran: then the file of the previous run remains. The supervisor
    /// must have stopped: the recording ends when its channel closes.
    ///
    /// # Errors
    /// The file cannot be written.
    pub(crate) fn finish(self) -> Result<Option<PathBuf>, String> {
        self.deadline.get_or_init(|| Instant::now() + FINISH_MAX);
        self.thread.thread().unpark();
        let recorded = self.thread.join();
        recorded.map_err(|_| "the recorder of the run has crashed".to_owned())?
    }
}

struct RunRecorder {
    run: ServerRun,
    /// The file `run.ftq`.
    file: PathBuf,
    /// Its size; `None` while it still has the previous run.
    file_bytes: Option<usize>,
    /// The size of the inputs that it lacks.
    new_bytes: usize,
    /// Whether it lacks the end of a node, or the reason for a warning.
    is_urgent: bool,
    /// The warnings that apply now. Each is printed once.
    warnings: Vec<String>,
}

impl RunRecorder {
    /// Records until the channel closes or the deadline passes. Returns the file, or `None` if no node ran.
    fn run(
        mut self,
        messages: &Receiver<RecorderMessage>,
        deadline: &OnceLock<Instant>,
    ) -> Result<Option<PathBuf>, String> {
        let (mut written, mut failure) = (Instant::now(), None);
        while deadline.get().is_none_or(|deadline| Instant::now() < *deadline) {
            let received = (0..BATCH_MAX).try_for_each(|_| messages.try_recv().map(|message| self.handle(message)));
            self.run.replay();
            self.warn(failure.clone());
            if deadline.get().is_none() && self.is_write_due(written.elapsed()) {
                // If this fails, a later write tries again.
                failure = self.write().err();
                written = Instant::now();
            }
            match received {
                Ok(()) => {}
                Err(TryRecvError::Empty) => thread::park_timeout(BATCH_PAUSE),
                Err(TryRecvError::Disconnected) => break,
            }
        }
        if !self.run.has_started() {
            return Ok(None);
        }
        self.write()?;
        Ok(Some(self.file))
    }

    fn handle(&mut self, message: RecorderMessage) {
        match message {
            _ if self.run.why_stopped().is_some() => {}
            RecorderMessage::Starts { node, boot } => self.run.starts(node, boot),
            RecorderMessage::Segment { node, boot, bytes } => {
                self.new_bytes += bytes.len();
                self.run.add(node, boot, &bytes);
            }
            RecorderMessage::Incomplete(node) => self.run.stop(format!("the recorder did not keep up with {node}")),
            RecorderMessage::Ended { node, boot } => {
                self.is_urgent = true;
                self.run.ended(node, boot);
            }
        }
    }

    /// Prints new warnings. `failure` says why the last write failed.
    fn warn(&mut self, failure: Option<String>) {
        let (run, file) = (&self.run, self.file.display());
        let violation = run.violation().map(|(at, what)| {
            let seconds = at.0 as f64 / 1e6;
            format!("a guarantee was violated at {seconds} s: {what}. The run is in {file}")
        });
        let unchecked = run.why_unchecked().map(|why| format!("the guarantees are not checked for a while: {why}"));
        let stopped = run.why_stopped().map(|why| format!("the run is no longer recorded or checked: {why}"));
        let warnings: Vec<String> = [violation, unchecked, stopped, failure].into_iter().flatten().collect();
        for warning in warnings.iter().filter(|warning| !self.warnings.contains(warning)) {
            out::warn(warning);
            self.is_urgent = true;
        }
        self.warnings = warnings;
    }

    fn is_write_due(&self, pause: Duration) -> bool {
        let is_outdated = self.new_bytes > self.file_bytes.unwrap_or(0) / NEWS_FRACTION;
        let is_old = self.new_bytes > 0 && pause >= WRITE_PAUSE_MAX;
        self.run.has_started() && pause >= WRITE_PAUSE_MIN && (self.is_urgent || is_outdated || is_old)
    }

    /// Writes the run so far. The previous run remains as `run.before.ftq`.
    fn write(&mut self) -> Result<(), String> {
        (self.new_bytes, self.is_urgent) = (0, false);
        let bytes = self.run.file().map_err(|why| why.to_string());
        let written = bytes.and_then(|bytes| self.replace_file(&bytes).map_err(|why| why.to_string()));
        written.map_err(|why| format!("{} was not written: {why}", self.file.display()))
    }

    /// Replaces the file in one step. It is not flushed: that would delay the flushes of the nodes, and the end of this process.
    fn replace_file(&mut self, blocks: &[Rc<[u8]>]) -> io::Result<()> {
        // The name is always the same, so crashes leave at most one such file.
        let next = files::sibling(&self.file, "next");
        let _ = fs::remove_file(&next);
        // The file is private, because it contains the items of all queues.
        let mut output = os::private_file().write(true).create_new(true).open(&next)?;
        // On a full disk, the nodes need the space.
        let written = blocks.iter().try_for_each(|block| output.write_all(block));
        written.inspect_err(|_| drop(fs::remove_file(&next)))?;
        let bytes = blocks.iter().map(|block| block.len()).sum();
        if self.file_bytes.replace(bytes).is_none() {
            let _ = fs::rename(&self.file, files::sibling(&self.file, "before"));
        }
        fs::rename(&next, &self.file)
    }
}
