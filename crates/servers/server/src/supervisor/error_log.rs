//! Copies the standard error of a supervised node to `debug/node-N.err`, and remembers why the node has ended.
//!
//! The supervisor never opens or reads this file itself, so a disk that hangs holds up neither the page nor a restart.

use std::fs::{self, File};
use std::io::{self, BufRead as _, BufReader, Read, Write as _};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Condvar, Mutex, PoisonError};
use std::time::{Duration, Instant};

use prometheus_client::metrics::counter::Counter;

use crate::outlet::Outlet;
use crate::output::{self, Log, PREFIX};
use crate::system;

/// The length after which a line is split, in bytes.
const LINE_BYTES_MAX: u64 = 64 * 1024;
/// The time for reading the rest of the pipe of a process that has ended.
const READ_MAX: Duration = Duration::from_secs(1);

/// The standard error of one node. Call [`ErrorLog::follow`] for each boot: the file starts again with it.
pub(super) struct ErrorLog {
    path: PathBuf,
    lines: Arc<Outlet<Line>>,
    latest: Arc<Ending>,
}

struct Line {
    boot: u32,
    bytes: Vec<u8>,
}

/// What a boot has said about its end.
#[derive(Default)]
struct Ending {
    said: Mutex<Said>,
    closed: Condvar,
}

#[derive(Default)]
struct Said {
    reason: Option<String>,
    is_complete: bool,
}

impl ErrorLog {
    /// Starts the thread that writes the file.
    pub(super) fn start(path: PathBuf) -> Result<ErrorLog, String> {
        let (target, mut open) = (path.clone(), None::<(u32, File)>);
        let write = move |line: &Line, gap| {
            let file = match &mut open {
                Some((boot, file)) if *boot >= line.boot => file,
                _ => &mut open.insert((line.boot, create(&target)?)).1,
            };
            if gap > 0 {
                file.write_all(output::gap_line(gap, Log::Text).as_bytes())?;
            }
            file.write_all(&line.bytes)
        };
        Ok(ErrorLog {
            path,
            lines: Arc::new(Outlet::start("log of a node", output::LINES_MAX, Counter::default(), write)?),
            latest: Arc::default(),
        })
    }

    /// Starts a thread that reads the standard error of a boot until it closes.
    pub(super) fn follow(&mut self, boot: u32, pipe: impl Read + Send + 'static) -> Result<(), String> {
        self.latest = Arc::default();
        let (lines, ending) = (Arc::clone(&self.lines), Arc::clone(&self.latest));
        system::spawn("errors of a node", move || {
            let said = || ending.said.lock().unwrap_or_else(PoisonError::into_inner);
            let (mut pipe, mut bytes) = (BufReader::new(pipe), Vec::new());
            while let Ok(1..) = pipe.by_ref().take(LINE_BYTES_MAX).read_until(b'\n', &mut bytes) {
                if let Some(reason) = bytes.strip_prefix(PREFIX.as_bytes()) {
                    said().reason = Some(String::from_utf8_lossy(reason).trim_end().to_owned());
                }
                let bytes = std::mem::take(&mut bytes);
                lines.send(Line { boot, bytes }, 1);
            }
            said().is_complete = true;
            ending.closed.notify_all();
        })
    }

    /// Returns the path of the file.
    pub(super) fn path(&self) -> &Path {
        &self.path
    }

    /// Returns the error with which the latest boot has ended. A node that was killed has given none.
    pub(super) fn reason(&self) -> Option<String> {
        self.reason_within(READ_MAX)
    }

    /// Waits until the file has the last lines of a node that has ended, or the deadline has passed.
    pub(super) fn drain(&self, deadline: Instant) {
        self.reason_within(deadline.saturating_duration_since(Instant::now()));
        self.lines.drain(deadline);
    }

    fn reason_within(&self, limit: Duration) -> Option<String> {
        let Ending { said, closed } = &*self.latest;
        let said = said.lock().unwrap_or_else(PoisonError::into_inner);
        let waited = closed.wait_timeout_while(said, limit, |said| !said.is_complete);
        waited.unwrap_or_else(PoisonError::into_inner).0.reason.clone()
    }
}

fn create(path: &Path) -> io::Result<File> {
    fs::create_dir_all(system::folder_of(path))?;
    File::create(path)
}
