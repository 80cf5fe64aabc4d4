//! What a browser keeps for the page across reloads: files and small texts.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::LazyLock;

use learn::state::progress;
use model::state::settings::Settings;
use node::disk::{MemoryLog, RawFile, Refusal};
use node::epoch_record::{EpochRecord, directory_of};
use page_protocol::{Bookmark, LessonFile};
use raft_core::NodeId;
use recorder::{FileCommand, Recorder, carry_over};
use story::Tempo;

/// The files of the gallery.
pub(super) static LESSONS: LazyLock<Vec<LessonFile>> = LazyLock::new(|| {
    let folder = std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../../../www/texts/en/lessons")).unwrap();
    let mut paths: Vec<_> = folder.map(|entry| entry.unwrap().path()).collect();
    paths.sort();
    let file = |path: std::path::PathBuf| LessonFile {
        name: progress::short_name(path.file_stem().unwrap().to_str().unwrap()).to_owned(),
        text: std::fs::read_to_string(path).unwrap(),
        translation: None,
    };
    paths.into_iter().map(file).collect()
});

/// A log file that outlives its Worker.
#[derive(Clone, Default)]
pub(super) struct File(Rc<RefCell<MemoryLog>>);

impl File {
    fn with(bytes: Vec<u8>) -> File {
        File(Rc::new(RefCell::new(bytes.into())))
    }

    fn bytes(mut self) -> Vec<u8> {
        let mut bytes = vec![0; self.size().unwrap() as usize];
        self.read_at(0, &mut bytes).unwrap();
        bytes
    }
}

impl RawFile for File {
    fn write_at(&mut self, at: u64, bytes: &[u8]) -> Result<f64, Refusal> {
        self.0.borrow_mut().write_at(at, bytes)
    }

    fn read_at(&mut self, at: u64, into: &mut [u8]) -> Result<f64, Refusal> {
        self.0.borrow_mut().read_at(at, into)
    }

    fn size(&mut self) -> Result<f64, Refusal> {
        self.0.borrow_mut().size()
    }

    fn truncate(&mut self, bytes: u64) -> Result<(), Refusal> {
        self.0.borrow_mut().truncate(bytes)
    }

    fn flush(&mut self, end: u64) -> Result<(), Refusal> {
        self.0.borrow_mut().flush(end)
    }
}

/// The storage of one site.
pub(super) struct Site {
    /// The two log files of each node, by their directory.
    pub(super) logs: BTreeMap<(String, NodeId), [File; 2]>,
    pub(super) epochs: EpochRecord,
    /// The two files of the saved visit.
    pub(super) visits: [Vec<u8>; 2],
    pub(super) settings: Settings,
    pub(super) tempo: Tempo,
    pub(super) bookmarks: BTreeMap<String, Bookmark>,
    pub(super) draft: Option<String>,
    /// What is typed in *Rules*, and in *Set up logs*.
    pub(super) typed_rules: String,
    pub(super) typed_logs: String,
    pub(super) earlier_logs: Vec<String>,
}

impl Site {
    /// Returns a site that nobody has visited.
    pub(super) fn new(nodes: usize) -> Site {
        Site {
            logs: BTreeMap::new(),
            epochs: EpochRecord::default(),
            visits: Default::default(),
            settings: Settings { nodes, ..Settings::default() },
            tempo: Tempo::Reading,
            bookmarks: BTreeMap::new(),
            draft: None,
            typed_rules: String::new(),
            typed_logs: String::new(),
            earlier_logs: Vec::new(),
        }
    }

    pub(super) fn bookmark(&self, name: &str) -> Bookmark {
        self.bookmarks.get(name).cloned().unwrap_or_default()
    }

    /// Carries out a file command, and tells the recorder its result.
    pub(super) fn carry_out(&mut self, command: FileCommand, recorder: &mut Recorder) {
        match command {
            FileCommand::Prepare { home, record, epoch, founders, logs } => {
                self.epochs = record;
                let mut carried = Vec::new();
                let new = directory_of(&home, epoch);
                self.logs.retain(|(directory, _), _| *directory != new);
                for (id, log) in logs {
                    let log = log.unwrap_or_else(|| {
                        let old = self.logs.get(&(directory_of(&home, record.present), id));
                        let [one, two] = old.cloned().unwrap_or_default().map(File::bytes);
                        let log = carry_over(&founders, id, [&one, &two], record.present, epoch).unwrap();
                        carried.push((id, log.clone()));
                        log
                    });
                    self.logs.insert((new.clone(), id), [File::with(log), File::default()]);
                }
                recorder.recording.prepared(Ok(carried));
            }
            FileCommand::Commit { to, .. } => {
                self.epochs = to;
                recorder.committed(Ok(()));
            }
            FileCommand::Keep { number, bytes, .. } => {
                self.visits[number as usize % 2] = bytes;
                recorder.kept(Ok(()));
            }
            FileCommand::Begin { .. } => recorder.recording.begun(Err("this site has one cluster".to_owned())),
            FileCommand::Delete { .. } => recorder.recording.deleted(Ok(()), Vec::new()),
            FileCommand::Rewrite { record, .. } => self.epochs = record,
            FileCommand::Tidy { .. } => {}
        }
    }
}
