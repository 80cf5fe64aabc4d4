//! Plays a run other than the live one: from an action, from the shown instant or from its beginning, to its end.

use page_protocol::{LIVE, RunId};
use raft_core::Instant;
use story::{Place, Tempo};

use super::playhead::{Awaited, Playhead};
use crate::Model;

impl Model {
    /// Prepares for a person's action. Returns whether it belongs in a branch, because the past is shown.
    pub(crate) fn begin_action(&mut self) -> bool {
        self.leave_replay();
        let is_in_branch = self.shows_past();
        if is_in_branch && !self.glide_on() {
            self.await_branch();
        }
        is_in_branch
    }

    /// Plays the branch that an action at the shown instant is about to start or continue.
    pub(crate) fn await_branch(&mut self) {
        // At full speed, the new branch does not start to play. So a person can, for example, crash two nodes at the same instant.
        let stays =
            self.tempo == Tempo::Full && matches!(self.player.playhead, Playhead::Free) && !self.shows_other_end();
        self.stop_playing();
        if !stays {
            self.await_to_play(Awaited::Action(self.shown_at()));
        }
    }

    /// Lets the branch of the last action stand at its first sentence, until the person acts again or goes on.
    pub(crate) fn hold_branch(&mut self) {
        if let Playhead::Awaiting { is_held, .. } = &mut self.player.playhead {
            *is_held = true;
        }
    }

    /// Plays the next run that the recorder shows.
    pub(crate) fn await_run(&mut self) {
        self.stop_playing();
        self.await_to_play(Awaited::OtherThan(self.shown_run()));
    }

    /// Plays a run from its beginning, as soon as the recorder shows one from `first` to `last`.
    pub(crate) fn await_whole_run(&mut self, first: RunId, last: RunId) {
        self.await_to_play(Awaited::Whole(first, last));
        self.play_awaited_run();
    }

    fn await_to_play(&mut self, awaited: Awaited) {
        self.set_playhead(Playhead::Awaiting { awaited, is_held: false });
    }

    /// Notes that the recorder has sent a story.
    pub(crate) fn note_new_story(&mut self) {
        if let Playhead::Awaiting { awaited, .. } = &mut self.player.playhead
            && let Awaited::Action(at) = *awaited
        {
            *awaited = Awaited::Branch(at);
        }
    }

    /// Starts to play the awaited run, if it has arrived.
    pub(crate) fn play_awaited_run(&mut self) {
        let (&Playhead::Awaiting { awaited, is_held }, Some(told)) = (&self.player.playhead, self.other_story()) else {
            return;
        };
        let at = match awaited {
            Awaited::Whole(..) => Instant(0),
            _ => self.shown_at(),
        };
        let own = || (told.story.episodes().iter()).filter(|episode| episode.number >= told.first_own);
        let episode = match awaited {
            Awaited::Action(_) => None,
            Awaited::OtherThan(run) if told.run == run || told.run == LIVE => None,
            Awaited::OtherThan(_) => own().find(|episode| episode.ended.is_none_or(|ended| ended >= at)),
            Awaited::Whole(first, last) => own().next().filter(|_| (first..=last).contains(&told.run)),
            Awaited::Branch(acted) => {
                let of_action = own().rfind(|episode| episode.began == acted);
                of_action.or_else(|| own().find(|episode| episode.began > acted))
            }
        };
        let Some((episode, began, count)) = episode.map(|found| (found.number, found.began, found.sentences.len()))
        else {
            return;
        };
        if is_held {
            self.go_to_sentence(Place { episode, told: count.min(1) }, began.max(at));
        } else if self.tempo == Tempo::Full || self.browser.has_fixed_speed {
            self.show_end();
        } else {
            self.replay_rest(Place { episode, told: 0 }, began.max(at));
        }
    }

    /// Reports whether the page shows the end of a run other than the live one.
    pub fn shows_other_end(&self) -> bool {
        let is_end = self.other_story().is_some_and(|told| self.shown_at() >= told.until);
        is_end && !self.is_gliding() && self.replaying().is_none() && self.chosen().is_none()
    }

    /// Plays the shown run again, from its first episode that the live run does not have.
    pub(super) fn replay_other_run(&mut self) {
        if let Some(told) = self.other_story() {
            self.replay(told.first_own);
        }
    }

    /// Goes on with the episode after this one, and skips the idle time after the instant `at`.
    pub(super) fn replay_after(&mut self, episode: u32, at: Instant) {
        let next = self.shown_story().episode(episode + 1).map(|next| next.began);
        match next {
            Some(began) => {
                let (episode, origin) = (episode + 1, self.origin());
                self.replay_rest(Place { episode, told: 0 }, began.max(at));
                self.set_origin(origin);
            }
            None => self.show_end(),
        }
    }
}
