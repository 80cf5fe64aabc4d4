//! Plays a part of a lesson's run, or hands it to the page, which plays it with its story at a reader's pace.

use page_protocol::{Cue, CueKind, LearnReport};
use raft_core::Instant;

use super::{Learning, report};
use crate::recording::{Recording, StoryLimit};
use crate::run::GOES_ON;

/// The part that waits for the page.
#[derive(Default)]
pub(super) struct Cues {
    number: u32,
    /// The last cue, with the last instant of its part.
    last: Option<(Cue, Instant)>,
    is_sent: bool,
}

impl Cues {
    /// Drops the last cue, and gives later ones this number.
    pub(super) fn renumber(&mut self, number: u32) {
        (self.number, self.last) = (number, None);
    }

    /// Drops the last cue.
    pub(super) fn cancel(&mut self) {
        self.last = None;
    }

    /// Plays the shown run between two instants, or prepares a cue for that.
    pub(super) fn play(&mut self, recording: &mut Recording, kind: CueKind, from: Instant, until: Instant) {
        let number = self.number;
        (self.last, self.is_sent) = (Some((Cue { number, from, kind }, until)), false);
        if recording.sends_stories() && !recording.playback.jumps {
            recording.play(None);
            recording.look(Some(from));
        } else {
            self.play_last(recording);
        }
    }

    /// Plays the part of the last cue without the page.
    pub(super) fn play_last(&mut self, recording: &mut Recording) {
        let Some((cue, until)) = self.last.take() else { return };
        match cue.kind {
            CueKind::Beginning | CueKind::Sequel => recording.play_between(cue.from, until),
            CueKind::Preview => recording.preview_changes(until),
            CueKind::Solution => recording.play_changes(until),
        }
    }

    /// Sends the last cue as soon as the page has the story.
    pub(super) fn send(&mut self, recording: &mut Recording) {
        if let Some((cue, _)) = self.last.filter(|_| !self.is_sent && !recording.is_telling()) {
            self.is_sent = true;
            report(recording, LearnReport::Cue(cue));
        }
    }
}

impl Learning {
    /// Keeps the story of the lesson's run from telling more than the shown step.
    pub(crate) fn limit_story(&self, recording: &mut Recording) {
        let limit = self.open.as_ref().and_then(|open| {
            let excerpt = open.excerpt();
            let (told_until, drawn_until) = match open.judge.as_ref().and_then(|judge| judge.solved_at) {
                Some(solved) if open.is_challenge() => {
                    let last = open.bookmark.attempt.last().map_or(solved, |(at, _)| solved.max(*at));
                    (last, last)
                }
                _ if open.is_challenge() || open.runs_on => (Instant::NEVER, Instant::NEVER),
                _ => (excerpt.at, excerpt.end),
            };
            Some(StoryLimit {
                run: open.run?,
                told_until,
                drawn_until,

                is_asked: open.open_question().is_some(),
            })
        });
        recording.limit_story(limit);
    }

    /// Plays what follows the shown instant of the lesson's run, unless that would answer a question.
    pub(super) fn run_on(&mut self, recording: &mut Recording) {
        let (shown, from) = (recording.view.run, recording.shown().1);
        let open = (self.open.as_mut()).filter(|open| open.run == Some(shown) && open.open_question().is_none());
        if let Some((open, run)) = open.zip(recording.runs.get_mut(&shown)) {
            open.runs_on = true;
            run.extend(from + GOES_ON);
            let until = run.end();
            self.cues.play(recording, CueKind::Sequel, from, until);
        }
    }
}
