//! Hands a part of a lesson's run to the page's player.

use page_protocol::{Cue, CueKind, LearnReport};
use raft_core::Instant;
use recorder::Recording;
use recorder::recording::StoryLimit;
use recorder::run::GOES_ON;

use super::{Learning, report};

/// The part that waits for the page.
#[derive(Default)]
pub(super) struct Cues {
    number: u32,
    /// The cue that is not sent yet.
    last: Option<Cue>,
    /// Whether steps jump to their end, because a person prefers reduced motion.
    pub(super) jumps: bool,
}

impl Cues {
    /// Drops the last cue, and gives later ones this number.
    pub(super) fn renumber(&mut self, number: u32) {
        self.number = number;
        self.last = None;
    }

    /// Drops the last cue.
    pub(super) fn cancel(&mut self) {
        self.last = None;
    }

    /// Prepares a cue for the shown run between two instants. Shows its end at once if there is nothing to play.
    pub(super) fn play(&mut self, recording: &mut Recording, kind: CueKind, from: Instant, until: Instant) {
        recording.look(Some(from));
        let route = recording.route(kind, until);
        if self.jumps || (route.stops.is_empty() && !recording.sends_stories()) {
            self.last = None;
            return recording.look(Some(if kind == CueKind::Preview { from } else { until }));
        }
        recording.view.on_route = (!route.stops.is_empty()).then_some(route.from);
        self.last = Some(Cue { number: self.number, kind, route });
    }

    /// Sends the last cue as soon as the page has the story.
    pub(super) fn send(&mut self, recording: &mut Recording) {
        if let Some(cue) = self.last.take_if(|_| !recording.is_telling()) {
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
                _ if open.lesson.is_dare() => (Instant::NEVER, Instant::NEVER),
                Some(solved) if open.is_challenge() => {
                    let last = open.bookmark.attempt.last().map_or(solved, |(at, _)| solved.max(*at));
                    (last, last)
                }
                _ if open.is_challenge() || open.runs_on => (Instant::NEVER, Instant::NEVER),
                _ => (excerpt.at, excerpt.end),
            };
            Some(StoryLimit { run: open.run?, told_until, drawn_until, is_asked: open.open_question().is_some() })
        });
        recording.limit_story(limit);
    }

    /// Plays what follows the shown instant of the lesson's run, unless that would answer a question.
    pub(super) fn run_on(&mut self, recording: &mut Recording) {
        let shown = recording.view.run;
        let from = recording.shown().1;
        let open = (self.open.as_mut()).filter(|open| open.run == Some(shown) && open.open_question().is_none());
        if let Some((open, run)) = open.zip(recording.runs.get_mut(&shown)) {
            open.runs_on = true;
            run.extend(from + GOES_ON);
            let until = run.end();
            self.cues.play(recording, CueKind::Sequel, from, until);
        }
    }
}
