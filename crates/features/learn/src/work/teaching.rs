//! Serves the lesson editor: finds what is true at an instant, and adds the run to a draft.
//!
//! The recorder keeps no draft. It recognizes the run of one by the hashes of the nodes at the instants of its steps.

use lessons::{Condition, Lesson, Names, PlayedStep, Stage};
use page_protocol::{
    Anchor, AnswerKind, Bookmark, Draft, DraftStep, Findings, FromRecorder, LIVE, LessonFile, PREVIEW, Sentence,
    TeachReport, TeachRequest, Truth,
};
use raft_core::{Duration, Instant, Term};
use recorder::Recording;
use recorder::files::{RunFiles, add_opened, file_name, runs_of_link, saved_run};
use recorder::run::Run;
use recorder::run_file::{self, SavedRun};
use recorder::task::{self, Yielder};

use super::own_lessons::{lineage_of, play_recorded, read_own_lesson};
use super::recorded_stage::RecordedStage;
use super::{Learning, lesson_link};

/// How much of the run a lesson has before its first step and after its last one.
const MARGIN: Duration = Duration::from_millis(1_000);
/// How much it has before the first step if a condition needs earlier events, such as the cause of a violation.
const LONG_MARGIN: Duration = Duration::from_millis(20_000);
/// A true sentence counts as new if it was false so many microseconds before.
const EARLIER_US: [u64; 5] = [MARGIN.0, 300_000, 100_000, 20_000, 1];

const OTHER_RUN: &str = "All steps must be in one run. Click a step to return to its run, or start a new lesson.";
const LOST_RUN: &str =
    "The run of this step is gone. Show an instant in the run of the lesson, and move the step there.";
const SPLIT_RUN: &str =
    "These steps cannot be saved together: a rollback or a dropped part of the run lies between them.";
const NO_INSTANT: &str = "The learner must find the instant at which the condition becomes true. Choose one that is still false at the step before.";
const TOO_LONG: &str =
    "The run is too long for a lesson. Keep the steps closer together, or use a branch, which takes almost no room.";

impl Learning {
    /// Carries out a request of the lesson editor.
    pub(crate) fn teach(&mut self, recording: &mut Recording, files: &mut RunFiles, request: TeachRequest) {
        match request {
            TeachRequest::Inspect(others) => self.inspect(recording, &others),
            TeachRequest::Show(draft, position) => self.show_draft(recording, draft, position as usize),
            TeachRequest::Check(draft) => self.check_draft(recording, draft),
            TeachRequest::Pack(draft, anchor) => self.pack_draft(recording, draft, anchor),
            TeachRequest::Preview(draft) => {
                let file = LessonFile { name: PREVIEW.to_owned(), text: lessons::file_of(&draft), translation: None };
                self.open_lesson(recording, file, Bookmark::default());
            }
            TeachRequest::Save(draft) => {
                let name = file_name(&["lesson", &draft.title].join("-")) + ".txt";
                files.save_file(name, "text/plain", lessons::file_of(&draft).into_bytes());
            }
            TeachRequest::Link(draft, purpose) => {
                self.tell_editor(recording, TeachReport::Link(lesson_link::write(&lessons::file_of(&draft)), purpose));
            }
            TeachRequest::WriteDare(dare) => {
                let text = lessons::file_of_dare(&dare, &|english| recording.timeline.scene.translator.text(english));
                read_own_lesson(recording, "The lesson", text);
            }
            TeachRequest::ReadLink(link) => match lesson_link::read(&link) {
                Ok(text) => read_own_lesson(recording, "The link", text),
                Err(why) => recording.notify(why.to_owned()),
            },
        }
    }

    /// Moves a microsecond on if the instant of a step is shown. An action at that very instant would change the step.
    pub(super) fn leave_step_instant(&mut self, recording: &mut Recording) {
        let Some(at) = recording.view.at.filter(|at| self.step_instant == Some(*at)) else {
            return;
        };
        if let Some(run) = recording.runs.get_mut(&recording.view.run).filter(|run| run.end() == at) {
            run.extend(at + Duration(1));
        }
        recording.look(Some(at + Duration(1)));
    }

    fn tell_editor(&mut self, recording: &mut Recording, report: TeachReport) {
        if let TeachReport::Findings(findings) = &report {
            self.step_instant = Some(findings.anchor.0);
        }
        recording.out.push(FromRecorder::Teach(report));
    }

    fn inspect(&mut self, recording: &mut Recording, others: &[Anchor]) {
        let (run, mut at) = recording.shown();
        if (run.id, recording.view.at) == (LIVE, None) {
            at = at.min(run.checked_run.tape.covered()).max(recording.first_known(run));
        }
        self.leave_lesson_in_place(recording);
        // The editor appears only after the lesson has gone.
        self.send_lesson(recording);
        if !has_anchors(recording, recording.run_shown(), others) {
            return self.tell_editor(recording, TeachReport::Refused(OTHER_RUN.to_owned()));
        }
        recording.look(Some(at));
        self.tell_editor(recording, TeachReport::Findings(findings_at(recording, at)));
    }

    /// Shows a step. If its run is gone, as after a reload, this opens the draft's own copy.
    fn show_draft(&mut self, recording: &mut Recording, draft: Draft, position: usize) {
        let Some(at) = draft.steps.get(position).map(|step| step.anchor.0) else {
            return;
        };
        let show = move |learning: &mut Learning, recording: &mut Recording| {
            recording.look(Some(at));
            learning.tell_editor(recording, TeachReport::Findings(findings_at(recording, at)));
        };
        if let Some(run) = run_of_draft(recording, &draft) {
            recording.show(run.id);
            return show(self, recording);
        }
        let room = recording.room();
        let work = async move |yielder: &Yielder| runs_of_link(&draft.run, room, yielder).await;
        self.start_lesson_work(recording, work, move |learning, recording, opened| {
            match opened.and_then(|opened| add_opened(recording, "The lesson", opened)) {
                Ok(()) => show(learning, recording),
                Err(why) => learning.tell_editor(
                    recording,
                    TeachReport::Refused(format!("The run of the lesson cannot be opened: {why}.")),
                ),
            }
        });
    }

    fn check_draft(&mut self, recording: &mut Recording, mut draft: Draft) {
        draft.steps.sort_by_key(|step| step.anchor.0);
        if draft.steps.is_empty() {
            draft.run.clear();
            return self.tell_editor(recording, TeachReport::Checked(draft));
        }
        let parts = parts_of_draft(recording, &mut draft);
        let work = async move |yielder: &Yielder| with_run(draft, parts.ok_or(SPLIT_RUN)?, yielder).await;
        self.start_lesson_work(recording, work, |learning, recording, checked| {
            learning.tell_editor(recording, checked.map_or_else(TeachReport::Refused, TeachReport::Checked));
        });
    }

    /// Sends the run of a draft without a check. It reports no mistake, because the check of the finished step does.
    fn pack_draft(&mut self, recording: &mut Recording, mut draft: Draft, unfinished: Anchor) {
        draft.steps.sort_by_key(|step| step.anchor.0);
        let Some(part) = parts_of_draft(recording, &mut draft).into_iter().flatten().next() else {
            return;
        };
        let work = async move |yielder: &Yielder| run_file::write_in_steps(part, yielder, 1.0).await;
        self.start_lesson_work(recording, work, move |learning, recording, written| {
            let run = written.ok().map(|bytes| run_file::to_base64(&bytes));
            if let Some(run) = run.filter(|run| run.len() <= lessons::FILE_BYTES_MAX) {
                learning.tell_editor(recording, TeachReport::Packed(unfinished, run, draft.start));
            }
        });
    }
}

fn has_anchors(recording: &Recording, run: &Run, anchors: &[Anchor]) -> bool {
    anchors.iter().all(|(at, hash)| *at >= recording.first_known(run) && recording.hash_at(run, *at) == *hash)
}

/// Returns a run with all steps of a draft: the shown one if possible.
fn run_of_draft<'a>(recording: &'a Recording, draft: &Draft) -> Option<&'a Run> {
    let anchors: Vec<Anchor> = draft.steps.iter().map(|step| step.anchor).collect();
    let mut runs = [recording.run_shown()].into_iter().chain(recording.runs.values());
    runs.find(|run| !recording.is_empty_start(run.id) && has_anchors(recording, run, &anchors))
}

fn findings_at(recording: &Recording, at: Instant) -> Findings {
    let run = recording.run_shown();
    let names = Names::default();
    let from = before(at, MARGIN).max(recording.first_known(run));
    let stage =
        || task::run_to_completion(RecordedStage::new(recording.lineage(run, at).collect(), from, &Yielder::default()));
    let mut present = stage();
    let mut earlier = stage();
    present.skip_to(at);
    let moment = present.moment();
    // Each sentence with the time since it was last seen to be false.
    let mut true_ones: Vec<(u64, Condition, Sentence)> = Vec::new();
    let mut false_ones = Vec::new();
    for text in lessons::sentences_about(&moment) {
        let condition: Condition = text.parse().expect("the offered sentences are conditions");
        if condition.is_true(&moment, &names) {
            true_ones.push((u64::MAX, condition, Sentence { text, truth: Truth::True }));
        } else {
            false_ones.push(Sentence { text, truth: Truth::False });
        }
    }
    for us in EARLIER_US {
        earlier.skip_to(before(at, Duration(us)));
        let moment = earlier.moment();
        for (age, condition, sentence) in &mut true_ones {
            if !condition.is_true(&moment, &names) {
                *age = us;
                sentence.truth = Truth::New;
            }
        }
    }
    true_ones.sort_by_key(|(age, ..)| *age);
    Findings {
        anchor: (at, recording.hash_at(run, at)),
        members: moment.members.iter().map(|member| member.id).collect(),
        sentences: true_ones.into_iter().map(|(.., sentence)| sentence).chain(false_ones).collect(),
        nodes: lessons::phrases_for_nodes(&moment),
    }
}

/// Returns the parts of the run of a draft: none if that run is gone, and `None` if no part can have all steps.
fn parts_of_draft(recording: &Recording, draft: &mut Draft) -> Option<Vec<SavedRun>> {
    run_of_draft(recording, draft).map_or(Some(Vec::new()), |run| parts_for(recording, run, draft))
}

/// Returns a short and a long part of a run that have all steps. Fills in what the draft needs to know of the run.
fn parts_for(recording: &Recording, run: &Run, draft: &mut Draft) -> Option<Vec<SavedRun>> {
    let first = draft.steps.first()?.anchor.0;
    let last = draft.steps.last()?.anchor.0;
    let run = recording.run_at(run, last);
    let (root, left) = recording.lineage(run, last).find(|(run, _)| recording.needs_its_tape(run))?;
    if root.first() > first.min(left) {
        return None;
    }
    draft.start = before(first, MARGIN).max(root.first_state().min(first));
    let mut asked = draft.start;
    let mut until = left + MARGIN;
    for step in &mut draft.steps {
        let at = step.anchor.0;
        step.entry_term = term_of_lit_entry(recording, run, step);
        // The end of the run must not give away the instant that the learner looks for.
        if step.asks_for == Some(AnswerKind::Instant) && root.id == run.id {
            until = until.max(at + at.since(asked) + MARGIN);
        }
        asked = at;
    }
    let part = |margin| {
        let mut saved = saved_run(recording, run, last, before(first.min(left), margin), until)?;
        // The teacher's notes could answer the questions.
        saved.head.notes.clear();
        saved.head.branches.iter_mut().for_each(|branch| branch.notes.clear());
        Some(saved)
    };
    [MARGIN, LONG_MARGIN].into_iter().map(part).collect()
}

fn term_of_lit_entry(recording: &Recording, run: &Run, step: &DraftStep) -> Option<Term> {
    let ((id, index), at) = (step.lights.entry?, step.anchor.0);
    let nodes = recording.run_at(run, at).checked_run.tape.cluster_at(at).nodes;
    let (_, running) = nodes.into_iter().find(|(member, _)| *member == id)?;
    let node = running.or_else(|| Some(recording.disk_at(run, id, at)?.starts_as))?;
    Some(node.view().entry(index)?.term)
}

fn before(at: Instant, by: Duration) -> Instant {
    Instant(at.0.saturating_sub(by.0))
}

/// Returns the draft with the first of these parts of a run on which it plays. Without any, it keeps the run that it
/// has.
async fn with_run(mut draft: Draft, parts: Vec<SavedRun>, yielder: &Yielder) -> Result<Draft, String> {
    let mut refusal = None;
    for part in parts {
        let bytes = run_file::write_in_steps(part, yielder, 1.0).await.map_err(|_| TOO_LONG)?;
        yielder.continue_from(0.0);
        draft.run = run_file::to_base64(&bytes);
        match rehearse(&draft, yielder).await {
            Ok(()) => return Ok(draft),
            Err(why) => refusal = refusal.or(Some(why)),
        }
    }
    match refusal {
        Some(why) => Err(why),
        None if draft.run.is_empty() => Err(LOST_RUN.to_owned()),
        None => rehearse(&draft, yielder).await.map(|()| draft),
    }
}

/// Plays the file of a draft as a learner's page will.
async fn rehearse(draft: &Draft, yielder: &Yielder) -> Result<(), String> {
    /// The title can still grow after the check.
    const TITLE_BYTES: usize = 1_024;
    let text = lessons::file_of(draft);
    if text.len() + TITLE_BYTES > lessons::FILE_BYTES_MAX {
        return Err(TOO_LONG.to_owned());
    }
    let refusal = |why: String| format!("The lesson would not play: {why}.");
    let lesson = Lesson::read(&text, None).map_err(|error| refusal(error.why))?;
    let (opened, played) = play_recorded(&lesson, yielder).await.map_err(refusal)?;
    let is_answered_at_once = |(step, played): (&DraftStep, &PlayedStep)| {
        step.asks_for == Some(AnswerKind::Instant) && played.asked.as_ref().is_some_and(|asked| asked.at == played.at)
    };
    if draft.steps.iter().zip(&played.steps).any(is_answered_at_once) {
        return Err(NO_INSTANT.to_owned());
    }
    let lineage = lineage_of(&opened);
    let is_there = |(at, hash): Anchor| {
        let run = lineage.iter().find(|(run, _)| run.left() <= at);
        run.is_some_and(|(run, _)| run.checked_run.tape.cluster_at(at).hash() == hash)
    };
    if draft.steps.iter().all(|step| is_there(step.anchor)) { Ok(()) } else { Err(LOST_RUN.to_owned()) }
}
