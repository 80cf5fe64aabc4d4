//! Replays a part of a run: the page asks the recorder for one instant after the other.

use page_protocol::{LIVE, Request, RunId};
use raft_core::{Duration, Instant};
use story::cluster::Node;
use story::{Episode, Place, Reader};

use super::playhead::{Playhead, Replay};
use super::{Player, Present, Surroundings};
use crate::state::stage::pace::Pace;

/// The most wall milliseconds that count between two instants of a replay.
const STEP_MS_MAX: f64 = 100.0;
/// How long a new replay expects the recorder's answers to earlier requests, in wall milliseconds.
const EARLIER_ANSWERS_MS: f64 = 1_500.0;

impl<S: Surroundings> Player<'_, S> {
    pub(super) fn replay(self, episode: u32) {
        let began = self.page.shown_story().episode(episode).map(|it| it.began);
        if let Some(began) = began {
            self.replay_rest(Place { episode, told: 0 }, began);
        }
    }

    /// Replays the rest of the episode at the shown instant, or the next episode if that one is over.
    pub(super) fn replay_from_here(self) {
        if self.shows_other_end() {
            return self.replay_other_run();
        }
        let (at, place) = (self.chosen_at().unwrap_or(self.page.shown_at()), self.shown_place());
        let story = self.page.shown_story();
        let goes_on = |place: &Place| {
            let has_rest = |it: &Episode| it.ended.is_none_or(|ended| at < ended) || place.told < it.sentences.len();
            story.episode(place.episode).is_some_and(has_rest)
        };
        let mut numbers = story.episodes().iter().map(|episode| episode.number);
        let next = numbers.find(|number| place.is_none_or(|place| *number > place.episode));
        let rest = place.filter(goes_on);
        drop(story);
        match (rest, next) {
            (Some(place), _) => self.replay_rest(place, at),
            (None, Some(episode)) => self.replay(episode),
            (None, None) => self.show_end(),
        }
    }

    /// Reports whether a replay runs or is paused.
    pub fn is_replaying(self) -> bool {
        self.replaying().is_some()
    }

    /// Returns the last instant of an episode of the shown run.
    fn end_of(self, episode: u32) -> Instant {
        let ended = self.page.shown_story().episode(episode).and_then(|it| it.ended);
        ended.unwrap_or_else(|| self.page.story_end())
    }

    pub(super) fn replay_rest(self, place: Place, from: Instant) {
        match self.page.may_ask_recorder() {
            Ok(()) => self.start_replay(place, from, self.end_of(place.episode), false),
            Err(why) => self.page.notify(format!("There is nothing to replay: {why}")),
        }
    }

    /// Lets the running replay jump to its next sentence, if that has a later instant.
    pub(super) fn replay_from_next_sentence(self) -> Option<()> {
        let replay = self
            .replaying()
            .filter(|it| !it.is_paused && !it.pacer.has_stills() && it.run == self.page.shown_run())?;
        let (next, at) = self.page.shown_story().after(replay.reader.place())?;
        (at > replay.asked && (replay.run != LIVE || at <= replay.until)).then(|| {
            self.start_replay(
                Place {
                    told: next.told - 1,
                    ..next
                },
                at,
                replay.until,
                replay.is_unasked,
            );
            self.set_origin(replay.origin);
        })
    }

    /// Replays what server processes have done at full speed since an instant.
    pub(super) fn replay_unasked(self, from: Instant) {
        let place = self.page.live_story().place_at(from);
        if let Some(place) = place.filter(|_| self.page.may_ask_recorder().is_ok()) {
            self.start_replay(Place { told: 0, ..place }, from, self.page.now(), true);
        }
    }

    fn start_replay(self, place: Place, from: Instant, until: Instant, is_unasked: bool) {
        if let Present::Unseen(_) = self.motion().present.get() {
            self.motion().present.take();
        }
        let before = self.page.shown().moment.as_ref().map(|moment| moment.at);
        let run = if is_unasked { LIVE } else { self.page.shown_run() };
        self.look_at_run(run, from);
        self.start(Playhead::Replaying(Replay {
            run,
            asked: from,
            before,
            asked_wall_ms: self.page.wall_ms(),
            is_answered: false,
            until,
            pacer: self.new_pacer(from).for_replay(),
            reader: Reader::new(place),
            is_paused: false,
            is_unasked,
            origin: None,
        }));
    }

    pub(super) fn look_at_run(self, run: RunId, at: Instant) {
        self.stop();
        // The recorder may be on its way to another run than the shown one.
        self.page.request(Request::Show(run));
        self.page.request(Request::LookAt(Some(at)));
    }

    pub(super) fn show_end(self) {
        match self.page.shown_run() {
            LIVE => self.show_present(),
            run => self.look_at_run(run, self.origin().unwrap_or(self.page.story_end())),
        }
    }

    pub(super) fn show_present(self) {
        self.stop();
        self.page.request(Request::Show(LIVE));
        self.page.request(Request::LookAt(None));
    }

    /// Asks for the next instant of the replay, as soon as the last one is shown.
    pub(super) fn step_replay(self) {
        let shown = self.page.shown().moment.as_ref().map(|it| (it.run, it.at, it.end));
        if let Some(mut replay) = self.replaying() {
            let has_left_run = replay.run != LIVE && replay.run != self.page.shown_run();
            let expects_others = !replay.is_answered && self.page.wall_ms() - replay.asked_wall_ms < EARLIER_ANSWERS_MS;
            if let Some((run, at, end)) = shown
                && run == replay.run
                && at == replay.asked.min(end)
            {
                replay.is_answered |= Some(at) != replay.before;
                // The recording can end before the present.
                let is_at_end = at < replay.asked;
                if is_at_end && run == LIVE && self.does_recording_grow() {
                    self.set_playhead(Playhead::Replaying(replay));
                    // The recorder gives up an instant whose inputs are late.
                    self.page.request(Request::LookAt(Some(replay.asked)));
                } else {
                    self.advance_replay(&mut replay, is_at_end);
                }
            } else if !expects_others && (has_left_run || shown.map(|(_, at, _)| at) != replay.before) {
                // A person has gone elsewhere.
                self.stop();
            }
        }
    }

    /// Reports whether the live run gets longer by itself: time runs, and a node waits for a timer.
    fn does_recording_grow(self) -> bool {
        let has_timer = |node: &Node| node.status.as_ref().is_some_and(|it| it.deadline != Instant::NEVER);
        let will_step = |node: &Node| node.is_up() && !node.paused && has_timer(node);
        !self.page.clock_stands() && self.page.live().nodes().any(will_step)
    }

    fn advance_replay(self, replay: &mut Replay, is_at_end: bool) {
        let passed_ms = (self.page.wall_ms() - replay.asked_wall_ms).min(STEP_MS_MAX);
        (replay.before, replay.asked_wall_ms) = (Some(replay.asked), self.page.wall_ms());
        if replay.run != LIVE {
            // A further action of the same gesture changes the story.
            replay.until = self.end_of(replay.reader.place().episode);
        }
        let reached = if is_at_end { replay.until } else { replay.asked };
        if !replay.is_paused {
            let waits = self.read(&self.page.shown_story(), &mut replay.reader, reached, false);
            let episode = replay.reader.place().episode;
            match replay.run {
                _ if waits => {}
                LIVE if reached >= replay.until => return self.show_present(),
                LIVE => {}
                _ if is_at_end || reached >= self.end_of(episode) => return self.replay_after(episode, reached),
                _ => {}
            }
            replay.pacer.note_seen(replay.asked);
            let pace = if waits {
                replay.pacer.hold(&self.page.shown(), replay.asked, None)
            } else if self.page.has_call_in_line() && self.page.shown().leader().is_some() {
                // As in the present, the opening of a session and of a queue is not slowed.
                Pace::full(&self.page.settings())
            } else {
                replay
                    .pacer
                    .pace(&self.page.shown(), replay.asked, self.page.wall_ms(), None)
            };
            replay.is_paused = pace.is_still;
            if pace.is_still {
                self.page.touch();
            } else {
                let next = replay.asked + Duration(((passed_ms * pace.rate * 1e3) as u64).max(1));
                // The shown instant does not tell when a client or a late node sends the next message.
                let sent = self.page.shown_lanes().first_message(replay.asked + Duration(1));
                let sentence = self.page.shown_story().after(replay.reader.place());
                let stops = [pace.until, sent, sentence.map(|(_, at)| at), Some(replay.until)];
                let next = stops.into_iter().flatten().fold(next, Instant::min);
                if next > replay.asked {
                    replay.asked = next;
                    self.page.request(Request::LookAt(Some(next)));
                }
            }
        }
        self.set_playhead(Playhead::Replaying(*replay));
    }

    /// Leaves the playhead at the shown instant, because something else decides what is shown next.
    pub fn stop(self) {
        self.set_playhead(Playhead::Free);
        self.page.touch();
    }

    /// Shows the present at once if the live run is replayed, because an action is meant for the real cluster. A person
    /// who wants a branch chooses an instant first.
    pub fn leave_replay(self) {
        if self.replaying().is_some_and(|replay| replay.run == LIVE) {
            self.show_present();
            self.page.drop_past();
        }
    }
}
