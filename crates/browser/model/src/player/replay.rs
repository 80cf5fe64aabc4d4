//! Replays a part of a run: the page asks the recorder for one instant after the other.

use page_protocol::{LIVE, Request, RunId};
use raft_core::{Duration, Instant};
use story::cluster::Node;
use story::{Episode, Place, Reader};

use super::Present;
use super::playhead::{Playhead, Replay};
use crate::Model;
use crate::state::stage::pace::Pace;

/// The most wall milliseconds that count between two instants of a replay.
const STEP_MS_MAX: f64 = 100.0;
/// How long a new replay expects the recorder's answers to earlier requests, in wall milliseconds.
const EARLIER_ANSWERS_MS: f64 = 1_500.0;

impl Model {
    pub(super) fn replay(&mut self, episode: u32) {
        let began = self.shown_story().episode(episode).map(|episode| episode.began);
        if let Some(began) = began {
            self.replay_rest(Place { episode, told: 0 }, began);
        }
    }

    /// Replays the rest of the episode at the shown instant, or the next episode if that one is over.
    pub(super) fn replay_from_here(&mut self) {
        if self.shows_other_end() {
            return self.replay_other_run();
        }
        let (at, place) = (self.chosen_at().unwrap_or(self.shown_at()), self.shown_place());
        let story = self.shown_story();
        let goes_on = |place: &Place| {
            let has_rest = |episode: &Episode| {
                episode.ended.is_none_or(|ended| at < ended) || place.told < episode.sentences.len()
            };
            story.episode(place.episode).is_some_and(has_rest)
        };
        let mut numbers = story.episodes().iter().map(|episode| episode.number);
        let next = numbers.find(|number| place.is_none_or(|place| *number > place.episode));
        let rest = place.filter(goes_on);
        match (rest, next) {
            (Some(place), _) => self.replay_rest(place, at),
            (None, Some(episode)) => self.replay(episode),
            (None, None) => self.show_end(),
        }
    }

    /// Reports whether a replay runs or is paused.
    pub fn is_replaying(&self) -> bool {
        self.replaying().is_some()
    }

    /// Returns the last instant of an episode of the shown run.
    fn end_of(&self, episode: u32) -> Instant {
        let ended = self.shown_story().episode(episode).and_then(|episode| episode.ended);
        ended.unwrap_or_else(|| self.story_end())
    }

    pub(super) fn replay_rest(&mut self, place: Place, from: Instant) {
        match self.may_ask_recorder() {
            Ok(()) => self.start_replay(place, from, self.end_of(place.episode), false),
            Err(why) => self.notify(format!("There is nothing to replay: {why}")),
        }
    }

    /// Lets the running replay jump to its next sentence, if that has a later instant.
    pub(super) fn replay_from_next_sentence(&mut self) -> Option<()> {
        let replay = self
            .replaying()
            .filter(|replay| !replay.is_paused && !replay.pacer.has_stills() && replay.run == self.shown_run())?;
        let (next, at) = self.shown_story().after(replay.reader.place())?;
        (at > replay.asked && (replay.run != LIVE || at <= replay.until)).then(|| {
            self.start_replay(Place { told: next.told - 1, ..next }, at, replay.until, replay.is_unasked);
            self.set_origin(replay.origin);
        })
    }

    /// Replays what server processes have done at full speed since an instant.
    pub(super) fn replay_unasked(&mut self, from: Instant) {
        let place = self.live_story().place_at(from);
        if let Some(place) = place.filter(|_| self.may_ask_recorder().is_ok()) {
            self.start_replay(Place { told: 0, ..place }, from, self.now, true);
        }
    }

    fn start_replay(&mut self, place: Place, from: Instant, until: Instant, is_unasked: bool) {
        if let Present::Unseen(_) = self.player.present {
            self.player.present = Present::Full;
        }
        let before = self.shown().moment.as_ref().map(|moment| moment.at);
        let run = if is_unasked { LIVE } else { self.shown_run() };
        self.look_at_run(run, from);
        self.start_playing(Playhead::Replaying(Replay {
            run,
            asked: from,
            before,
            asked_wall_ms: self.wall_ms,
            is_answered: false,
            until,
            pacer: self.new_pacer(from).for_replay(),
            reader: Reader::new(place),
            is_paused: false,
            is_unasked,
            origin: None,
        }));
    }

    pub(super) fn look_at_run(&mut self, run: RunId, at: Instant) {
        self.stop_playing();
        // The recorder may be on its way to another run than the shown one.
        self.request(Request::Show(run));
        self.request(Request::LookAt(Some(at)));
    }

    pub(super) fn show_end(&mut self) {
        match self.shown_run() {
            LIVE => self.show_present(),
            run => self.look_at_run(run, self.origin().unwrap_or(self.story_end())),
        }
    }

    pub(super) fn show_present(&mut self) {
        self.stop_playing();
        self.request(Request::Show(LIVE));
        self.request(Request::LookAt(None));
    }

    /// Asks for the next instant of the replay, as soon as the last one is shown.
    pub(super) fn step_replay(&mut self) {
        let shown = self.shown().moment.as_ref().map(|moment| (moment.run, moment.at, moment.end));
        if let Some(mut replay) = self.replaying() {
            let has_left_run = replay.run != LIVE && replay.run != self.shown_run();
            let expects_others = !replay.is_answered && self.wall_ms - replay.asked_wall_ms < EARLIER_ANSWERS_MS;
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
                    self.request(Request::LookAt(Some(replay.asked)));
                } else {
                    self.advance_replay(&mut replay, is_at_end);
                }
            } else if !expects_others && (has_left_run || shown.map(|(_, at, _)| at) != replay.before) {
                // A person has gone elsewhere.
                self.stop_playing();
            }
        }
    }

    /// Reports whether the live run gets longer by itself: time runs, and a node waits for a timer.
    fn does_recording_grow(&self) -> bool {
        let has_timer = |node: &Node| node.status.as_ref().is_some_and(|status| status.deadline != Instant::NEVER);
        let will_step = |node: &Node| node.is_up() && !node.paused && has_timer(node);
        !self.clock.stands() && self.live.nodes().any(will_step)
    }

    fn advance_replay(&mut self, replay: &mut Replay, is_at_end: bool) {
        let passed_ms = (self.wall_ms - replay.asked_wall_ms).min(STEP_MS_MAX);
        replay.before = Some(replay.asked);
        replay.asked_wall_ms = self.wall_ms;
        if replay.run != LIVE {
            // A further action of the same gesture changes the story.
            replay.until = self.end_of(replay.reader.place().episode);
        }
        let reached = if is_at_end { replay.until } else { replay.asked };
        if !replay.is_paused {
            let waits = self.read_story(&mut replay.reader, reached, false);
            let episode = replay.reader.place().episode;
            match replay.run {
                _ if waits => {}
                LIVE if reached >= replay.until => return self.show_present(),
                LIVE => {}
                _ if is_at_end || reached >= self.end_of(episode) => return self.replay_after(episode, reached),
                _ => {}
            }
            replay.pacer.note_seen(replay.asked);
            let is_load = self.shown_story().episode(episode).is_some_and(Episode::is_load);
            let pace = if waits {
                replay.pacer.hold(self.shown(), replay.asked, None)
            } else if is_load || (self.has_call_in_line() && self.shown().leader().is_some()) {
                // As in the present, a load is not slowed, nor is the opening of a session and of a queue.
                Pace::full(&self.settings)
            } else {
                replay.pacer.pace(self.shown(), replay.asked, self.wall_ms, None)
            };
            replay.is_paused = pace.is_still;
            if pace.is_still {
                self.touch();
            } else {
                let next = replay.asked + Duration(((passed_ms * pace.rate * 1e3) as u64).max(1));
                // The shown instant does not tell when a client or a late node sends the next message.
                let sent = self.shown_lanes().first_message(replay.asked + Duration(1));
                let sent = sent.filter(|_| !is_load);
                let sentence = self.shown_story().after(replay.reader.place());
                let stops = [pace.until, sent, sentence.map(|(_, at)| at), Some(replay.until)];
                let next = stops.into_iter().flatten().fold(next, Instant::min);
                if next > replay.asked {
                    replay.asked = next;
                    self.request(Request::LookAt(Some(next)));
                }
            }
        }
        self.set_playhead(Playhead::Replaying(*replay));
    }

    /// Leaves the playhead at the shown instant, because something else decides what is shown next.
    pub(crate) fn stop_playing(&mut self) {
        self.set_playhead(Playhead::Free);
        self.touch();
    }

    /// Shows the present at once if the live run is replayed, because an action is meant for the real cluster. A person
    /// who wants a branch chooses an instant first.
    pub(crate) fn leave_replay(&mut self) {
        if self.replaying().is_some_and(|replay| replay.run == LIVE) {
            self.show_present();
            self.show_present_at_once();
        }
    }
}
