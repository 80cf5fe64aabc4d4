//! Creates files, links and answers for scripts from runs.
//!
//! An export runs in small steps while the runs continue, so the page can show its progress and cancel it. It contains what the tapes had
//! when it was requested. Large files go to the browser part by part: an hour's gigabyte of JSON is never in memory as a whole.
//! Exports are created one after the other, in the order of the requests.

pub(crate) mod raft_events;

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::io::{self, ErrorKind, Write};
use std::rc::Rc;

use node::codec;
use page_protocol::{Answer, ExportKind, FromRecorder, RunId};
use raft_core::{Instant, NodeId};
use timeline::Svg;
use trace::export::Format;
use trace::{RunEvent, RunEventKind};

use super::RunFiles;
use super::earlier_runs::earlier_runs;
use super::saved_runs::{file_name, saved_run, test_of};
use crate::recording::{Recording, format};
use crate::run::Run;
use crate::run::event_stream::EventStream;
use crate::run_file::{self, LINK_CHARACTERS_MAX, RunFileError};
use crate::task::{Task, Yielder};

/// How much of the run before the shown instant a link contains, in microseconds. The next value is tried if the link is too long with the one
/// before.
const LINK_US: [u64; 5] = [60_000_000, 8_000_000, 3_000_000, 1_000_000, 250_000];
/// The number of the fault that labels the events of an ablated or altered run. No real fault has it.
const LABEL_FAULT: usize = u32::MAX as usize;
/// The maximum number of exports in the queue.
const QUEUE_MAX: usize = 16;
/// How often a shorter part of a run is tried if the run does not fit into a file.
const TRIES_MAX: usize = 8;
/// The approximate size of the parts in which a file goes to the browser, in bytes.
const PART_BYTES: usize = 1 << 20;

/// A part of a file. The parts of one file come in order, and files never mix.
#[derive(Debug, PartialEq, Eq)]
pub enum FilePart {
    /// The next bytes of the file.
    Bytes(Vec<u8>),
    /// The file is complete and can be saved.
    End {
        /// The name of the file.
        name: String,
        /// The media type of the file.
        mime: &'static str,
    },
    /// The file was cancelled or failed: discard its bytes.
    Nothing,
}

/// The queue of exports and the finished parts of files.
#[derive(Default)]
pub(super) struct Exports {
    /// The first one is being created.
    pub(super) queue: VecDeque<Export>,
    parts: Vec<FilePart>,
    /// The file name for a PNG, without its extension. Only the host can draw one.
    wants_png: Option<String>,
}

/// An export that is being created or waits for that.
pub(super) struct Export {
    to: Target,
    /// The bytes that were written and not passed on yet.
    written: Written,
    pub(super) task: Task<io::Result<()>>,
}

/// Where the bytes of an export go.
enum Target {
    File {
        name: String,
        mime: &'static str,
        /// The first instant of the run that the file contains.
        begins: Instant,
        /// Only a run file has this.
        saves: Option<Saving>,
    },
    /// A link to an instant, with its first instant once that is known.
    Link(Rc<Cell<Instant>>),
    /// The answer to a script's question. Its events are sent part by part.
    Answer { number: u32, head: String },
}

impl Target {
    /// Returns the number of the question that waits for the bytes, if one does.
    fn question(&self) -> Option<u32> {
        match self {
            Target::File { saves, .. } => saves.and_then(|saving| saving.question),
            Target::Link(_) => None,
            Target::Answer { number, .. } => Some(*number),
        }
    }
}

/// One try to fit a run into a file.
#[derive(Clone, Copy)]
struct Saving {
    run: RunId,
    /// The shown instant.
    at: Instant,
    /// The first saved instant.
    from: Instant,
    earlier_tries: usize,
    /// The number of the question that gets the file as its answer. Without one, the browser downloads it.
    question: Option<u32>,
}

impl Saving {
    fn whole(run: RunId, at: Instant, question: Option<u32>) -> Saving {
        Saving { run, at, from: Instant(0), earlier_tries: 0, question }
    }

    /// Returns the next try: it leaves out half of what came before the shown instant.
    fn shortened(self, recording: &Recording) -> Saving {
        let Saving { run, at, from, .. } = self;
        let root_at = recording.runs.get(&run).map_or(at, |run| recording.root_at(run, at));
        Saving {
            from: Instant(from.0 + root_at.0.saturating_sub(from.0) / 2),
            earlier_tries: self.earlier_tries + 1,
            ..self
        }
    }
}

/// A buffer that an export writes to, and that the recorder empties.
#[derive(Clone, Default)]
struct Written(Rc<RefCell<Vec<u8>>>);

impl Written {
    fn take(&self) -> Vec<u8> {
        self.0.take()
    }

    fn len(&self) -> usize {
        self.0.borrow().len()
    }
}

impl Write for Written {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.borrow_mut().write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl RunFiles {
    /// Returns the new parts of files, in order, and forgets them.
    pub fn take_parts(&mut self) -> Vec<FilePart> {
        std::mem::take(&mut self.exports.parts)
    }

    /// Returns the file name for a PNG, without its extension, if a person requested one.
    pub fn take_wanted_png(&mut self) -> Option<String> {
        self.exports.wants_png.take()
    }

    /// Starts to export the shown run.
    pub(crate) fn export(&mut self, recording: &mut Recording, product: ExportKind) {
        let (run, at) = recording.shown();
        let rests_on_its_root = matches!(product, ExportKind::Link | ExportKind::File | ExportKind::Test);
        if rests_on_its_root && recording.has_lost_its_root(run) {
            return recording.notify(LOST_ITS_ROOT.to_owned());
        }
        let name = run.labelled(&file_name(&run.name));
        let (id, title) = (run.id, title(product));
        let begins = story_begins(recording, run);
        let exports = |format: Format, suffix: &str, mime: &'static str| {
            let events = events_of(recording, run);
            let label = run.label().map(|text| RunEventKind::FaultBegan { fault: LABEL_FAULT, text });
            let work = move |out: Written, yielder: Rc<Yielder>| async move {
                let mut exporter = format.exporter(out);
                if let Some(what) = label {
                    exporter.write_event(&RunEvent { at: begins, what })?;
                }
                events.replay(&yielder, |event| exporter.write_event(event)).await?;
                exporter.finish()
            };
            let name = format!("{}.{suffix}", beginning(&name, begins));
            Export::new(title, file(name, mime, begins), work)
        };
        let export = match product {
            ExportKind::Link => link_export(recording, run, at),
            ExportKind::File => return self.save(recording, Saving::whole(id, at, None)),
            ExportKind::JsonLines => exports(Format::JsonLines, "jsonl", "application/jsonl"),
            ExportKind::Shiviz => exports(Format::Shiviz, "shiviz.txt", "text/plain"),
            ExportKind::Chrome => exports(Format::Chrome, "chrome.json", "application/json"),
            ExportKind::History => exports(Format::History, "edn", "application/edn"),
            ExportKind::Test => {
                let test = test_of(&format!("{name}.ftqr"));
                return self.save_file(format!("{name}.rs"), "text/rust", test.into_bytes());
            }
            ExportKind::Svg => {
                let (width, height, _) = recording.picture_size();
                let mut svg = Svg::new(width, height);
                recording.paint_picture(&mut svg);
                return self.save_file(format!("{name}.svg"), "image/svg+xml", svg.finish().into_bytes());
            }
            ExportKind::Png => {
                // Only the Worker has a canvas.
                self.exports.wants_png = Some(name);
                return;
            }
        };
        self.start_export(recording, export);
    }

    /// Answers a script's question for the trace: all events of the shown run that nodes reported, as JSON.
    pub(crate) fn trace(&mut self, recording: &mut Recording, number: u32) {
        let run = recording.run_shown();
        let (events, head) = (events_of(recording, run), format::trace_head(run.checked_run.tape.kept_from()));
        let work = |mut out: Written, yielder: Rc<Yielder>| async move {
            let write = |event: &RunEvent| {
                let Some(reported) = format::reported(event) else {
                    return Ok(());
                };
                if out.len() > 0 {
                    out.write_all(b",")?;
                }
                out.write_all(&reported)
            };
            events.replay(&yielder, write).await
        };
        let to = Target::Answer { number, head };
        self.start_export(recording, Export::new("the trace", to, work));
    }

    /// Answers the page's question for the file of the shown run.
    pub(crate) fn send_run_file(&mut self, recording: &mut Recording, number: u32) {
        let (run, at) = recording.shown();
        if recording.has_lost_its_root(run) {
            return refuse(recording, Some(number), LOST_ITS_ROOT.to_owned());
        }
        let saving = Saving::whole(run.id, at, Some(number));
        self.save(recording, saving);
    }

    /// Saves what a node did as a text file with one line for each event.
    pub(crate) fn save_activity(&mut self, recording: &mut Recording, node: NodeId) {
        let run = recording.run_shown();
        let events = events_of(recording, run);
        let work = move |mut out: Written, yielder: Rc<Yielder>| async move {
            let write = |event: &RunEvent| format::activity(event, node, &mut out);
            events.replay(&yielder, write).await
        };
        let begins = story_begins(recording, run);
        let name = format!("{}.txt", beginning(&run.labelled(&format!("node-{}-activity", node.0)), begins));
        let title = format!("the activity of {node}");
        self.start_export(recording, Export::new(&title, file(name, "text/plain", begins), work));
    }

    /// Saves a run as a file: all of it, or as much of its end as fits.
    fn save(&mut self, recording: &mut Recording, saving: Saving) {
        let Saving { at, from, question, .. } = saving;
        if saving.earlier_tries == TRIES_MAX {
            return refuse(recording, question, TOO_LARGE_FOR_A_FILE.to_owned());
        }
        let run = recording.runs.get(&saving.run);
        let saved = run.and_then(|run| Some((run, saved_run(recording, run, at, from, Instant::NEVER)?)));
        let Some((run, saved)) = saved else {
            return refuse(recording, question, "The run cannot be saved: it was deleted.".to_owned());
        };
        let earlier = earlier_runs(recording, run, at, (saving.earlier_tries == 0).then_some(&saved));
        let begins = from.max(story_begins(recording, run)).max(earlier.begins);
        let to = Target::File {
            name: format!("{}.ftqr", beginning(&run.labelled(&file_name(&run.name)), begins)),
            mime: "application/octet-stream",
            begins,
            saves: Some(saving),
        };
        let work = move |mut out: Written, yielder: Rc<Yielder>| async move {
            out.write_all(&run_file::write_sections(saved, earlier.sections, &yielder, 1.0).await?)
        };
        self.start_export(recording, Export::new(title(ExportKind::File), to, work));
    }

    /// Adds an export to the queue. If the queue is empty, short exports are finished at once.
    fn start_export(&mut self, recording: &mut Recording, mut export: Export) {
        if self.exports.queue.is_empty()
            && let Some(outcome) = export.task.start(!recording.works_in_steps)
        {
            return self.end_export(recording, export, outcome);
        }
        if self.exports.queue.len() == QUEUE_MAX {
            let why = format!("{QUEUE_MAX} exports are already waiting. Wait until one is done, or cancel one");
            return match export.to.question() {
                Some(number) => recording.answer(number, Answer::Refused(why)),
                None => recording.notify(format!("The export was not started: {why}.")),
            };
        }
        self.exports.queue.push_back(export);
        recording.view.panel_is_stale = true;
    }

    /// Continues the first export of the queue. Returns whether more work remains.
    pub(crate) fn continue_export(&mut self, recording: &mut Recording) -> bool {
        let Some(mut export) = self.exports.queue.pop_front() else {
            return false;
        };
        recording.view.panel_is_stale = true;
        match export.task.resume() {
            Some(outcome) => self.end_export(recording, export, outcome),
            None => {
                if export.written.len() >= PART_BYTES {
                    self.send_part(recording, &export);
                }
                self.exports.queue.push_front(export);
            }
        }
        !self.exports.queue.is_empty()
    }

    /// Passes on the bytes that were written so far.
    fn send_part(&mut self, recording: &mut Recording, export: &Export) {
        match &export.to {
            to @ Target::File { .. } if to.question().is_none() => {
                self.exports.parts.push(FilePart::Bytes(export.written.take()));
            }
            Target::File { .. } | Target::Link(_) => {}
            Target::Answer { number, .. } => {
                let events = [b"[", &export.written.take()[..], b"]"].concat();
                recording.answer(*number, Answer::Part(events));
            }
        }
    }

    fn end_export(&mut self, recording: &mut Recording, export: Export, outcome: io::Result<()>) {
        recording.view.panel_is_stale = true;
        let (written, question) = (export.written.take(), export.to.question());
        match (outcome, export.to) {
            (Ok(()), Target::File { begins, .. }) if let Some(number) = question => {
                recording.answer(number, Answer::Bytes(codec::encode(&(begins, written))));
            }
            (Ok(()), Target::File { name, mime, begins, .. }) => {
                if begins > Instant(0) {
                    let seconds = begins.0 as f64 / 1e6;
                    recording.notify(format!(
                        "{name} starts at {seconds:.3} s of the run. The part before is no longer available, or does not fit."
                    ));
                }
                self.save_file(name, mime, written);
            }
            (Ok(()), Target::Link(begins)) => {
                if begins.get() > Instant(0) {
                    recording.notify(format!("The link has the run from {} on.", trace::seconds(begins.get())));
                }
                let link = String::from_utf8_lossy(&written).into_owned();
                recording.out.push(FromRecorder::Link(link));
            }
            (Ok(()), Target::Answer { number, head }) => {
                recording.answer(number, Answer::Json([head.as_bytes(), &written, b"]}"].concat()));
            }
            (Err(why), Target::File { saves, .. }) => {
                self.exports.parts.push(FilePart::Nothing);
                match saves {
                    Some(saving) if why.kind() == ErrorKind::FileTooLarge => {
                        let saving = saving.shortened(recording);
                        self.save(recording, saving);
                    }
                    Some(_) => refuse(recording, question, format!("The run cannot be saved: {why}.")),
                    None => recording.notify(format!("The export failed: {why}.")),
                }
            }
            (Err(_), Target::Link(_)) => recording.notify(
                "The logs at this instant are too long for a link. Save the run as a file and send that.".to_owned(),
            ),
            (Err(_), Target::Answer { number, .. }) => {
                recording.answer(number, Answer::Refused("the answer cannot be written".to_owned()));
            }
        }
    }

    /// Cancels the first export of the queue. A script that waits for it gets an error.
    pub(crate) fn cancel_export(&mut self, recording: &mut Recording) {
        let Some(export) = self.exports.queue.pop_front() else {
            return;
        };
        if let Some(number) = export.to.question() {
            let why = format!("{} was cancelled on the page", export.task.title());
            recording.answer(number, Answer::Refused(why));
        } else if let Target::File { .. } = export.to {
            self.exports.parts.push(FilePart::Nothing);
        }
        recording.view.panel_is_stale = true;
    }

    /// Has the page save a file that ends with these bytes.
    pub fn save_file(&mut self, name: String, mime: &'static str, bytes: Vec<u8>) {
        self.exports.parts.extend([FilePart::Bytes(bytes), FilePart::End { name, mime }]);
    }

    /// Saves a node's state at the shown instant as a JSON file.
    pub(crate) fn save_state(&mut self, recording: &mut Recording, node: NodeId) {
        let (run, at) = recording.shown();
        let moment = recording.run_at(run, at).checked_run.tape.cluster_at(at);
        let found = moment.nodes.into_iter().find(|(id, _)| *id == node);
        if let Some(node) = found.and_then(|(_, node)| node) {
            let name = run.labelled(&format!("node-{}-state", node.view().id.0)) + ".json";
            self.save_file(name, "application/json", format::state(&node, moment.at));
        }
    }
}

/// Returns the events of a run, including those of the runs that it continues from.
pub(super) fn events_of(recording: &Recording, run: &Run) -> EventStream {
    let sections = recording.lineage(run, Instant::NEVER);
    let mut sections: Vec<_> = sections.map(|(run, until)| run.section(run.left(), until)).collect();
    sections.reverse();
    EventStream::of(sections)
}

/// Returns the first instant of these events. A scenario runs again from its start, so it has all of them.
fn story_begins(recording: &Recording, run: &Run) -> Instant {
    match run.scenario {
        Some(_) => Instant(0),
        None => recording.dropped_before(run),
    }
}

/// Creates a link that opens the page with this view.
fn link_export(recording: &Recording, run: &Run, at: Instant) -> Export {
    // The link contains the first run up to the start of the first branch, and half a second more.
    let root_at = recording.root_at(run, at);
    let until = Instant(root_at.0.saturating_add(500_000));
    let tries = LINK_US
        .iter()
        .map(|us| Instant(root_at.0.saturating_sub(*us)))
        .filter_map(|from| Some((from, saved_run(recording, run, at, from, until)?)));
    let mut tries: VecDeque<_> = tries.collect();
    // A scenario cannot be shortened.
    if let Some((from, _)) = tries.front_mut().filter(|(_, saved)| saved.is_scenario()) {
        *from = Instant(0);
        tries.truncate(1);
    }
    let begins = Rc::new(Cell::new(Instant(0)));
    let to = Target::Link(Rc::clone(&begins));
    let count = tries.len() as f64;
    let work = move |mut out: Written, yielder: Rc<Yielder>| async move {
        for (position, (from, kept)) in tries.into_iter().enumerate() {
            begins.set(from);
            yielder.continue_from(position as f64 / count);
            let Ok(bytes) = run_file::write_in_steps(kept, &yielder, 1.0 / count).await else {
                continue;
            };
            let base64 = run_file::to_base64(&bytes);
            if base64.len() <= LINK_CHARACTERS_MAX {
                return out.write_all(base64.as_bytes());
            }
        }
        Err(RunFileError::TooLarge.into())
    };
    Export::new("the link", to, work)
}

/// Says why there is no file: in the answer to this question, or else in a notice.
fn refuse(recording: &mut Recording, question: Option<u32>, why: String) {
    match question {
        Some(number) => recording.answer(number, Answer::Refused(why)),
        None => recording.notify(why),
    }
}

impl Export {
    fn new<F: Future<Output = io::Result<()>> + 'static>(
        title: &str,
        to: Target,
        work: impl FnOnce(Written, Rc<Yielder>) -> F,
    ) -> Export {
        let written = Written::default();
        let out = written.clone();
        Export { to, written, task: Task::new(title, |yielder| work(out, yielder)) }
    }
}

const TOO_LARGE_FOR_A_FILE: &str =
    "The run cannot be saved: the logs of its nodes at this instant are too large for a file.";

pub(super) const LOST_ITS_ROOT: &str = "This branch cannot be saved or shared: the instant where it starts was dropped to stay within the memory limit. \
     You can still export its events.";

fn file(name: String, mime: &'static str, begins: Instant) -> Target {
    Target::File { name, mime, begins, saves: None }
}

/// Adds the first second of a file to its name, unless the file starts at 0.
fn beginning(name: &str, begins: Instant) -> String {
    match begins {
        Instant(0) => name.to_owned(),
        begins => format!("{name}-from-{}s", begins.0.div_ceil(1_000_000)),
    }
}

/// Names an export for the progress bar and for notices.
fn title(product: ExportKind) -> &'static str {
    match product {
        ExportKind::Link => "the link",
        ExportKind::File => "the run's file",
        ExportKind::JsonLines => "JSON Lines",
        ExportKind::Shiviz => "the ShiViz log",
        ExportKind::Chrome => "the Chrome trace",
        ExportKind::History => "the client history",
        ExportKind::Svg | ExportKind::Png => "the picture",
        ExportKind::Test => "the test",
    }
}
