//! Opens and exports files when a person asks for it. A replay doesn't need this code, so it arrives with the features.

use page_protocol::{Answer, Question, Request, ToRecorder};
use story::requests::ShownStory;

use crate::feature::Feature;
use crate::files::{Origin, RunFiles};
use crate::recording::Recording;

/// The last feature of every recorder.
struct FileRequests;

impl Feature for FileRequests {
    fn answer(&mut self, recording: &mut Recording, question: &Question) -> Option<Answer> {
        question.answer_with(|ShownStory| Ok(recording.shown_story()))
    }

    fn handle(&mut self, recording: &mut Recording, files: &mut RunFiles, message: ToRecorder) -> Option<ToRecorder> {
        match message {
            ToRecorder::OpenFile { name, bytes } => files.open_file(recording, name, bytes, Origin::Person),
            ToRecorder::OpenFoundRun { name, bytes } => files.open_file(recording, name, bytes, Origin::Verdict),
            ToRecorder::Do(Request::PlayChanges) => recording.send_route(),
            ToRecorder::Do(Request::Export(product)) => files.export(recording, product),
            ToRecorder::Do(Request::SaveState(node)) => files.save_state(recording, node),
            ToRecorder::Do(Request::SaveActivity(node)) => files.save_activity(recording, node),
            ToRecorder::Ask { number, question: Question::Trace } => files.trace(recording, number),
            ToRecorder::Ask { number, question: Question::RunFile } => files.send_run_file(recording, number),
            other => return Some(other),
        }
        None
    }

    fn work(&mut self, recording: &mut Recording, files: &mut RunFiles) -> bool {
        files.continue_export(recording)
    }
}

/// Returns these features, followed by the recorder's own, for [`crate::Recorder::take_features`].
pub fn with_file_requests(mut features: Vec<Box<dyn Feature>>) -> Vec<Box<dyn Feature>> {
    features.push(Box::new(FileRequests));
    features
}
