//! A tab without a browser: a recorder, and the page's state that its messages fill.

use std::fmt::Debug;

use model::state::panel::Panel;
use model::state::rules::verdict::{VerdictBadge, pills};
use node::clock::{Clock, ClockSetting};
use page_protocol::{
    Answer, Cue, ExportKind, FromRecorder, LearnReport, LessonFile, LessonView, Query, Question, Request, TeachReport,
    ToRecorder,
};
use raft_core::{Instant, NodeId};
use recorder::Recorder;
use story::cluster::Cluster;
use story::journal::{ActionId, Author, JournalAction, Record, ToldAct};
use trace::ClientEvent;
use trace::tape::NodeSegment;
use why::messages::AskWhy;

pub(crate) const LIVE_NODES: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];
const TENTH_US: u64 = 100_000;

/// The state of a page.
pub(crate) struct Tab {
    pub(crate) recorder: Recorder,
    pub(crate) panel: Panel,
    pub(crate) lesson: LessonView,
    /// The nodes of a past instant, or `None` while the page shows the live cluster.
    pub(crate) shown: Option<Cluster>,
    /// The last story that the recorder has sent, encoded.
    pub(crate) story: Option<Vec<u8>>,
    /// The last cue of a lesson.
    pub(crate) cue: Option<Cue>,
    /// The last lesson that the recorder has read or written, with its link.
    pub(crate) read: Option<(LessonFile, Option<String>)>,
    /// All notices so far.
    pub(crate) notices: Vec<String>,
    answer: Option<Answer>,
}

impl Tab {
    /// Returns a tab whose nodes have reported nothing yet.
    pub(crate) fn new() -> Tab {
        Tab::at(Instant(0), LIVE_NODES.to_vec())
    }

    fn at(virtual_now: Instant, nodes: Vec<NodeId>) -> Tab {
        let clock = Clock::new(ClockSetting { virtual_now, ..ClockSetting::starting_at(0.0) });
        Tab {
            recorder: Recorder::new(nodes, clock).with_features(recorder_worker::features()),
            panel: Panel::default(),
            lesson: LessonView::default(),
            shown: None,
            story: None,
            cue: None,
            read: None,
            notices: Vec::new(),
            answer: None,
        }
    }

    /// Returns a tab that was opened at the tenth `from` of a live run, and has checked the rest.
    pub(crate) fn watching(run: &[Vec<NodeSegment>], from: usize) -> Tab {
        let count = run[0].iter().map(|it| it.node.0).max().unwrap();
        let mut tab = Tab::at(Instant(run.len() as u64 * TENTH_US), (1..=count).map(NodeId).collect());
        for NodeSegment { node, boot, segment } in run[from..].concat() {
            tab.recorder.recording.add_segment(node, boot, segment);
        }
        // After three checks, the recorder no longer waits for nodes that have not reported.
        for _ in 0..4 {
            tab.recorder.judge();
            tab.update();
        }
        tab
    }

    /// Sends a message to the recorder, and stores its reports.
    pub(crate) fn send(&mut self, message: ToRecorder) {
        self.recorder.receive(message);
        self.update();
    }

    fn update(&mut self) {
        while self.recorder.work(1 << 16) {}
        self.recorder.frame(1.0);
        if self.recorder.recording.is_telling() {
            while self.recorder.recording.is_telling() {
                self.recorder.work(1 << 16);
            }
            self.recorder.frame(1.0);
        }
        for message in self.recorder.recording.take_out() {
            match self.panel.update(message) {
                Some(FromRecorder::Learn(LearnReport::Lesson(lesson))) => self.lesson = *lesson.unwrap_or_default(),
                Some(FromRecorder::Shown(shown)) => {
                    self.shown = shown.map(|shown| Cluster::at(*shown, &Cluster::new(LIVE_NODES)));
                }
                Some(FromRecorder::Learn(LearnReport::Cue(cue))) => self.cue = Some(cue),
                Some(FromRecorder::Teach(TeachReport::Read(file, link))) => self.read = Some((file, link)),
                Some(FromRecorder::Story(story)) => self.story = Some(story),
                Some(FromRecorder::Notice(text) | FromRecorder::LinkRefused(text)) => self.notices.push(text),
                Some(FromRecorder::Answer { answer, .. }) => self.answer = Some(answer),
                _ => {}
            }
        }
        if let Some(shown) = &mut self.shown {
            shown.follow(&self.panel.ablation);
        }
    }

    #[track_caller]
    pub(crate) fn cluster(&self) -> &Cluster {
        self.shown.as_ref().expect("the page shows a past instant")
    }

    /// Adds a record to the journal of the live run.
    pub(crate) fn write(&mut self, at: Instant, record: Record) {
        self.recorder.receive(ToRecorder::Journal(node::codec::encode(&(at, record))));
    }

    /// Records a person's push beside a node in the live run. Without a client, it waits in line.
    pub(crate) fn push(&mut self, at: Instant, item: u32, beside: NodeId, client: Option<u16>) {
        let (id, push): (_, ftqueue::Operation) = (ActionId(100 + item), format!("push 1 {item}").parse().unwrap());
        self.write(
            at,
            Record::Action(JournalAction {
                beside: Some(beside),
                ..JournalAction::new(id, Author::Person, ToldAct::Call(push.clone()))
            }),
        );
        if let Some(client) = client {
            self.write(at, Record::Begun(id, client, push.clone()));
            self.send(ToRecorder::ClientEvents(vec![(at, client, ClientEvent::Invoked(push))]));
        }
    }

    /// Records a further event of such a client.
    pub(crate) fn client_event(&mut self, at: Instant, client: u16, event: ClientEvent) {
        self.write(at, Record::Client(client, event.clone()));
        self.send(ToRecorder::ClientEvents(vec![(at, client, event)]));
    }

    /// Saves the shown run, and returns a tab that has opened the file.
    pub(crate) fn reopened(&mut self) -> Tab {
        self.send(ToRecorder::Do(Request::Export(ExportKind::File)));
        let ((name, bytes), mut reader) =
            (test_kit::page::files(&self.recorder.files.take_parts()).remove(0), Tab::new());
        reader.send(ToRecorder::OpenFile { name, bytes });
        assert_eq!(reader.notices, [""; 0]);
        reader
    }

    /// Returns the recorder's answer to a question of *Why?*.
    pub(crate) fn why(&self, question: &str) -> Result<page_protocol::Explanation, String> {
        causes::explain(&self.recorder.recording, question, None)
    }

    /// Returns the card that a long press on a sentence opens.
    pub(crate) fn why_sentence(&mut self, sentence: &story::Sentence) -> Result<why::messages::WhyCard, String> {
        let request = AskWhy { question: Some(model::state::questions::of_sentence(sentence)), sentence: None };
        Ok(node::codec::decode(&self.card(&request)?).unwrap())
    }

    /// Returns the encoded content of a card, or why there is none.
    pub(crate) fn card(&mut self, query: &(impl Query + Debug)) -> Result<Vec<u8>, String> {
        let question = Question::from(query);
        self.send(ToRecorder::Ask { number: 0, question });
        match self.answer.take() {
            Some(Answer::Bytes(bytes)) => Ok(bytes),
            other => Err(format!("{other:?} for {query:?}")),
        }
    }

    /// Returns the encoded answer to a request about episodes.
    pub(crate) fn ask(&mut self, query: &(impl Query + Debug)) -> Vec<u8> {
        let question = Question::from(query);
        self.send(ToRecorder::Ask { number: 0, question });
        match self.answer.take() {
            Some(Answer::Bytes(bytes)) => bytes,
            other => panic!("{other:?} for {query:?}"),
        }
    }

    /// Returns the texts of the verdict's badges. That of a violation begins with a cross.
    pub(crate) fn verdict(&self) -> String {
        let texts = pills(&self.panel.verdict).into_iter().map(|badge| match badge {
            VerdictBadge::Broken { what, why, .. } => format!("✗ {what} — {why}"),
            VerdictBadge::Well { text, .. } | VerdictBadge::Open { text, .. } => text,
        });
        texts.collect::<Vec<_>>().join("; ")
    }
}
