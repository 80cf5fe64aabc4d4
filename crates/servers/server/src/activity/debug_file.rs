//! Writes one line for each event of a node to `debug/node-N.log`.

use std::fs::{self, File, OpenOptions};
use std::io::{self, BufWriter, Write};
use std::path::{Path, PathBuf};
use std::time::Instant;

use node::ActivityLine;
use node::protocol::NodeEvent;
use prometheus_client::metrics::counter::Counter;
use raft_core::{Event, MembershipEvent, NodeId, RejoinEnd};

use super::probes::Probes;
use crate::outlet::{Outlet, gap_notice};

/// The number of lines that wait to be written. A node under full load has more than 100,000 in a second.
const LINES_MAX: u64 = 256 * 1024;
/// The size from which the log is renamed to `node-3.log.1`, in bytes. That name's earlier file is deleted.
const LOG_BYTES_MAX: u64 = 16 * 1024 * 1024;

type Events = Vec<(raft_core::Instant, NodeEvent)>;

/// The debug file of a node. Call [`DebugFile::record`] with the events of each report.
pub(super) struct DebugFile {
    outlet: Outlet<Events>,
    probes: Probes,
    omitted: Counter,
    /// The number of missing lines from which the log warns again.
    next_warning: u64,
    path: PathBuf,
}

impl DebugFile {
    /// Starts the thread that opens and writes the file.
    pub(super) fn start(path: PathBuf, node: NodeId, omitted: Counter) -> Result<DebugFile, String> {
        let mut writer = Writer { node, path: path.clone(), log: None, has_failed: false };
        let write = move |events: &Events, gap| writer.write(events, gap);
        Ok(DebugFile {
            outlet: Outlet::start("debug file", LINES_MAX, omitted.clone(), write)?,
            probes: Probes::default(),
            omitted,
            next_warning: LINES_MAX / 2,
            path,
        })
    }

    /// Passes the events to the thread, except routine messages and health probes.
    pub(super) fn record(&mut self, mut events: Events) {
        events.retain(|(_, event)| !event.is_routine() && !self.probes.has_caused(event));
        if events.is_empty() {
            return;
        }
        events.shrink_to_fit();
        let lines = events.len() as u64;
        self.outlet.send(events, lines);
        let omitted = self.omitted.get();
        if omitted >= self.next_warning {
            self.next_warning = 2 * omitted;
            tracing::warn!("the disk did not keep up: {omitted} lines are missing from {}", self.path.display());
        }
    }

    /// Waits until everything is written, or the deadline has passed.
    pub(super) fn drain(&self, deadline: Instant) {
        self.outlet.drain(deadline);
    }
}

struct Writer {
    node: NodeId,
    path: PathBuf,
    log: Option<RotatingLog>,
    has_failed: bool,
}

impl Writer {
    /// Writes the events, and warns if the writes begin to fail.
    fn write(&mut self, events: &Events, gap: u64) -> io::Result<()> {
        let written = self.write_lines(events, gap);
        if let Err(error) = &written
            && !self.has_failed
        {
            tracing::warn!("{} cannot be written: {error}", self.path.display());
        }
        self.has_failed = written.is_err();
        written
    }

    fn write_lines(&mut self, events: &Events, gap: u64) -> io::Result<()> {
        // After a failure, the file is opened again: its buffer has lines that count as missing.
        let mut log = match self.log.take() {
            Some(log) => log,
            None => RotatingLog::open(self.path.clone())?,
        };
        log.find_file()?;
        let node = self.node;
        if let Some((at, _)) = events.first().filter(|_| gap > 0) {
            log.line(&format!("{at}  {node}  {}", gap_notice(gap)))?;
        }
        for (at, event) in events {
            log.line(&match reworded(event) {
                Some(text) => format!("{at}  {node}  {text}"),
                None => ActivityLine { at: *at, node, event }.to_string(),
            })?;
        }
        log.flush()?;
        self.log = Some(log);
        Ok(())
    }
}

/// Returns the text of an event whose sentence in the core speaks of a lost disk. Each new server has these events, too.
fn reworded(event: &NodeEvent) -> Option<&'static str> {
    let NodeEvent::Raft(Event::Membership(event)) = event else {
        return None;
    };
    match event {
        MembershipEvent::RejoinStarted => {
            Some("Does not vote until it knows that the cluster is new, or has caught up with a leader")
        }
        MembershipEvent::RejoinEnded(RejoinEnd::NewCluster) => {
            Some("Founds a new cluster: enough founders answer, and none of them has data")
        }
        MembershipEvent::RejoinWithoutLeader => Some("Every voter has answered: may vote for the most up-to-date log"),
        MembershipEvent::RejoinEnded(RejoinEnd::CaughtUp) => Some("Has caught up, and may vote"),
        _ => None,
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
        fs::create_dir_all(path.parent().unwrap_or(Path::new(".")))?;
        let file = OpenOptions::new().create(true).append(true).open(&path)?;
        Ok(RotatingLog { bytes: file.metadata()?.len(), path, file: BufWriter::new(file) })
    }

    /// Starts a new file if the log was renamed or deleted. Call this before a group of lines.
    fn find_file(&mut self) -> io::Result<()> {
        let open = self.file.get_ref().metadata()?;
        let is_here = fs::metadata(&self.path).is_ok_and(|here| os::file_id(&here) == os::file_id(&open));
        if is_here {
            self.bytes = open.len();
        } else {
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
