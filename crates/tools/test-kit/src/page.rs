//! A page without a browser: it sends a recorder the inputs of nodes and a person's requests, and receives its messages.

use std::ops::{Deref, DerefMut};

use lessons::Setup;
use node::clock::{Clock, ClockSetting};
use node::protocol::Status;
use page_protocol::{Answer, ExportKind, FromRecorder, Question, Request, RunId, Shown, ToRecorder};
use raft_core::{Features, Instant, NodeId};
use recorder::{FilePart, Recorder};
use serde_json::Value;
use sim::{Scenario, World};
use trace::UserAction;
use trace::tape::NodeSegment;
use translation::Catalogue;

use crate::runs::{members, tape_with, without_faults};

/// Returns a scenario without faults and with 40 operations a second.
pub fn scenario(nodes: u8, seconds: u32) -> Scenario {
    busy_scenario(nodes, seconds, 40)
}

/// Returns a scenario without faults and with so many operations a second.
pub fn busy_scenario(nodes: u8, seconds: u32, rate: u32) -> Scenario {
    let mut scenario = Scenario::drawn(3, without_faults(nodes, seconds, rate));
    // These are the settings of a new page.
    let settings = &mut scenario.settings;
    (settings.features, settings.priorities, settings.spares) = (Features::default(), Vec::new(), 0);
    scenario
}

/// Returns the segments that the Workers of such a run post, one for each tenth of a second.
pub fn posted(nodes: u8, seconds: u32) -> Vec<NodeSegment> {
    posted_in(&scenario(nodes, seconds), seconds)
}

/// Returns the segments that the Workers of this scenario post.
pub fn posted_in(scenario: &Scenario, seconds: u32) -> Vec<NodeSegment> {
    let mut world = World::new(scenario).unwrap();
    world.record_inputs();
    let tenths = (1..=u64::from(seconds) * 10).map(|tenth| Instant(tenth * 100_000));
    let posted = tenths.flat_map(|tenth| {
        world.run_until(tenth, |_| false).unwrap();
        world.take_segments()
    });
    posted.collect()
}

/// Runs three nodes for so many tenths of a second. Node 1 wins the first election, and each action names its tenth.
/// Returns what the nodes post to the recorder in each tenth.
pub fn live_run(tenths: u64, actions: &[(u64, UserAction)]) -> Vec<Vec<NodeSegment>> {
    seeded_run(3, 1, tenths, actions)
}

/// Like [`live_run`], with so many nodes and this seed.
pub fn seeded_run(nodes: u8, seed: u64, tenths: u64, actions: &[(u64, UserAction)]) -> Vec<Vec<NodeSegment>> {
    let ids = members(nodes);
    let setup = Setup { nodes, ..Setup::default() };
    let tape = tape_with(&ids, setup.first_disks());
    let mut world = World::from_tape(&tape, Instant(0), Vec::new(), seed, None);
    world.act(&UserAction::SetFeatures(Features::default())).unwrap();
    world.take_segments();
    for id in ids {
        world.act(&UserAction::Start(id)).unwrap();
    }
    world.act(&UserAction::FireTimer(NodeId(1))).unwrap();
    let run_tenth = |tenth: u64| {
        for (_, action) in actions.iter().filter(|(at, _)| *at == tenth) {
            world.act(action).unwrap();
        }
        world.run_until(Instant((tenth + 1) * 100_000), |_| false).unwrap();
        world.take_segments()
    };
    (0..tenths).map(run_tenth).collect()
}

/// Returns the part of a page's panel that has this variant of [`FromRecorder`].
#[macro_export]
macro_rules! part {
    ($page:expr, $variant:ident) => {{
        let found = $page.recording.panel().iter().find_map(|part| match part {
            page_protocol::FromRecorder::$variant(part) => Some(part.clone()),
            _ => None,
        });
        found.unwrap()
    }};
}

/// Returns the German texts of the page.
pub fn catalogue() -> Catalogue {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../www/texts/de/page.txt");
    Catalogue::parse(&std::fs::read_to_string(path).unwrap()).unwrap()
}

/// A page with its recorder, whose methods can be called directly, too.
pub struct Page(pub Recorder);

impl Deref for Page {
    type Target = Recorder;

    fn deref(&self) -> &Recorder {
        &self.0
    }
}

impl DerefMut for Page {
    fn deref_mut(&mut self) -> &mut Recorder {
        &mut self.0
    }
}

impl Page {
    /// Returns a page whose clock shows so many seconds. Its nodes have not reported anything yet.
    pub fn new(nodes: u8, seconds: u32) -> Page {
        let setting =
            ClockSetting { virtual_now: Instant(u64::from(seconds) * 1_000_000), ..ClockSetting::starting_at(0.0) };
        Page(Recorder::new(members(nodes), Clock::new(setting)).with_features(recorder_worker::features()))
    }

    /// Returns a page on which three nodes have run for so many seconds.
    pub fn after(seconds: u32) -> Page {
        let mut page = Page::new(3, seconds);
        page.post(posted(3, seconds));
        page
    }

    /// Records and replays segments.
    pub fn post(&mut self, segments: impl IntoIterator<Item = NodeSegment>) {
        for NodeSegment { node, boot, segment } in segments {
            self.recording.add_segment(node, boot, segment);
        }
        while self.work(1 << 16) {}
    }

    /// Returns the messages of the next frame.
    pub fn frame(&mut self) -> Vec<FromRecorder> {
        self.frame_at(1.0)
    }

    /// Returns the messages of the next frame, which comes at this wall time in milliseconds.
    pub fn frame_at(&mut self, wall_ms: f64) -> Vec<FromRecorder> {
        self.0.frame(wall_ms);
        self.recording.take_out()
    }

    /// Sends a person's request. Returns the messages of the next frame.
    pub fn wants(&mut self, request: Request) -> Vec<FromRecorder> {
        self.receive(ToRecorder::Do(request));
        self.frame()
    }

    /// Shows an instant of the shown run, in microseconds.
    pub fn look(&mut self, us: u64) -> Shown {
        let said = self.wants(Request::LookAt(Some(Instant(us))));
        shown(&said).unwrap_or_else(|| panic!("{us} µs is not shown: {said:?}"))
    }

    /// Shows an instant of any run, in microseconds.
    pub fn look_in(&mut self, run: u32, us: u64) -> Shown {
        self.receive(ToRecorder::Do(Request::Show(RunId(run))));
        self.look(us)
    }

    /// Acts at the shown instant, which must be past. Returns what is shown then.
    pub fn act(&mut self, act: UserAction) -> Shown {
        self.receive(ToRecorder::Act(act));
        shown(&self.frame()).expect("an instant is shown")
    }

    pub fn open(&mut self, name: &str, bytes: Vec<u8>) {
        let name = name.to_owned();
        self.receive(ToRecorder::OpenFile { name, bytes });
    }

    /// Returns the answer to a script's question, which must come at once.
    pub fn ask(&mut self, question: Question) -> Value {
        let question = ToRecorder::Ask { number: 0, question };
        serde_json::from_slice(&self.made_by(question)).unwrap()
    }

    /// Exports the shown run at once.
    pub fn make(&mut self, product: ExportKind) -> Vec<u8> {
        self.made_by(ToRecorder::Do(Request::Export(product)))
    }

    pub fn make_text(&mut self, product: ExportKind) -> String {
        String::from_utf8(self.make(product)).unwrap()
    }

    /// Sends a message and returns the file, link or answer that it produces.
    pub fn made_by(&mut self, message: ToRecorder) -> Vec<u8> {
        drop((self.recording.take_out(), self.files.take_parts()));
        self.receive(message.clone());
        let (said, parts) = (self.recording.take_out(), self.files.take_parts());
        made(&said, &parts).unwrap_or_else(|| panic!("{message:?} produces nothing: {said:?}"))
    }

    /// Returns everything that the page displays around the shown instant, as text.
    pub fn panel_text(&self) -> String {
        format!("{:?}", self.recording.panel())
    }
}

/// Starts so many branches of the live run. Returns the last one.
pub fn fill(page: &mut Page, branches: u64) -> RunId {
    let branches = (0..branches).map(|position| {
        page.look_in(0, 1_000_000 + position);
        page.act(UserAction::FireTimer(NodeId(1))).run
    });
    branches.last().unwrap()
}

/// Returns the shown instant, if the messages contain one and it is not the present.
pub fn shown(said: &[FromRecorder]) -> Option<Shown> {
    said.iter().rev().find_map(|message| match message {
        FromRecorder::Shown(shown) => Some(shown.as_deref().cloned()),
        _ => None,
    })?
}

pub fn status(shown: &Shown, id: usize) -> &Status {
    shown.nodes[id - 1].status.as_ref().unwrap()
}

pub fn notices(said: &[FromRecorder]) -> Vec<&str> {
    let notices = said.iter().filter_map(|message| match message {
        FromRecorder::Notice(text) | FromRecorder::LinkRefused(text) => Some(text.as_str()),
        _ => None,
    });
    notices.collect()
}

/// Returns the answers, each with the number of its question.
pub fn answers(said: &[FromRecorder]) -> Vec<(u32, Answer)> {
    let answer = |message: &FromRecorder| match message {
        FromRecorder::Answer { number, answer } => Some((*number, answer.clone())),
        _ => None,
    };
    said.iter().filter_map(answer).collect()
}

/// Returns why a question was refused, if one was.
pub fn refusal(said: &[FromRecorder]) -> Option<String> {
    answers(said).into_iter().find_map(|(_, answer)| match answer {
        Answer::Refused(why) => Some(why),
        _ => None,
    })
}

/// Returns the latest percentage of a progress bar.
pub fn percent(said: &[FromRecorder]) -> Option<u32> {
    said.iter().rev().find_map(|message| match message {
        FromRecorder::Opening(Some(progress)) | FromRecorder::Exporting(Some(progress)) => Some(progress.percent),
        _ => None,
    })
}

/// Returns the complete files with their names.
pub fn files(parts: &[FilePart]) -> Vec<(String, Vec<u8>)> {
    let (mut files, mut file) = (Vec::new(), Vec::new());
    for part in parts {
        match part {
            FilePart::Bytes(bytes) => file.extend_from_slice(bytes),
            FilePart::End { name, .. } => files.push((name.clone(), std::mem::take(&mut file))),
            FilePart::Nothing => file.clear(),
        }
    }
    files
}

/// Returns the link, the answer with all its parts, or the file that was created.
pub fn made(said: &[FromRecorder], parts: &[FilePart]) -> Option<Vec<u8>> {
    let mut facts = String::new();
    for message in said {
        match message {
            FromRecorder::Link(base64) => return Some(base64.clone().into_bytes()),
            FromRecorder::Answer { answer: Answer::Part(json), .. } => {
                facts += &format!("{},", String::from_utf8_lossy(&json[1..json.len() - 1]))
            }
            FromRecorder::Answer { answer: Answer::Json(json), .. } => {
                let text = String::from_utf8_lossy(json);
                return Some(text.replacen("[", &format!("[{facts}"), 1).into_bytes());
            }
            _ => {}
        }
    }
    files(parts).into_iter().next().map(|(_, bytes)| bytes)
}
