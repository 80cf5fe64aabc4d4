//! Plays a run other than the live one: from an action, from the shown instant or from its beginning, to its end.

use page_protocol::LIVE;
use raft_core::Instant;
use story::{Place, Tempo};

use super::playhead::{Awaited, Playhead};
use super::{Player, Surroundings};

impl<S: Surroundings> Player<'_, S> {
    /// Prepares for a person's action. Returns whether it belongs in a branch, because the past is shown.
    pub fn begin_action(self) -> bool {
        self.leave_replay();
        let is_in_branch = self.page.shows_past();
        if is_in_branch && !self.glide_on() {
            self.await_branch();
        }
        is_in_branch
    }

    /// Plays the branch that an action at the shown instant is about to start or continue.
    fn await_branch(self) {
        // At full speed, the new branch does not start to play. So a person can, for example, crash two nodes at the same instant.
        let stays = self.page.tempo() == Tempo::Full
            && matches!(*self.motion().playhead.borrow(), Playhead::Free)
            && !self.shows_other_end();
        self.stop();
        let awaited = Awaited::Action(self.page.shown_at());
        if !stays {
            self.set_playhead(Playhead::Awaiting(awaited, false));
        }
    }

    /// Lets the branch of the last action stand at its first sentence, until the person acts again or goes on.
    pub fn hold_branch(self) {
        if let Some((awaited, _)) = self.awaiting() {
            self.set_playhead(Playhead::Awaiting(awaited, true));
        }
    }

    /// Plays the next run that the recorder shows.
    pub fn await_run(self) {
        self.stop();
        let awaited = Awaited::OtherThan(self.page.shown_run());
        self.set_playhead(Playhead::Awaiting(awaited, false));
    }

    /// Notes that the recorder has sent a story.
    pub fn note_new_story(self) {
        if let Some((Awaited::Action(at), is_held)) = self.awaiting() {
            self.set_playhead(Playhead::Awaiting(Awaited::Branch(at), is_held));
        }
    }

    /// Starts to play the awaited run, if it has arrived.
    pub fn play_awaited_run(self) {
        let (Some((awaited, is_held)), Some(told)) = (self.awaiting(), self.page.other_story()) else {
            return;
        };
        let at = self.page.shown_at();
        let own = || (told.story.episodes().iter()).filter(|episode| episode.number >= told.first_own);
        let episode = match awaited {
            Awaited::Action(_) => None,
            Awaited::OtherThan(run) if told.run == run || told.run == LIVE => None,
            Awaited::OtherThan(_) => own().find(|episode| episode.ended.is_none_or(|ended| ended >= at)),
            Awaited::Branch(acted) => {
                let of_action = own().rfind(|episode| episode.began == acted);
                of_action.or_else(|| own().find(|episode| episode.began > acted))
            }
        };
        let Some((episode, began, count)) = episode.map(|it| (it.number, it.began, it.sentences.len())) else {
            return;
        };
        drop(told);
        if is_held {
            self.go_to_sentence(
                Place {
                    episode,
                    told: count.min(1),
                },
                began.max(at),
            );
        } else if self.page.tempo() == Tempo::Full || self.page.has_fixed_speed() {
            self.show_end();
        } else {
            self.replay_rest(Place { episode, told: 0 }, began.max(at));
        }
    }

    /// Reports whether the page shows the end of a run other than the live one.
    pub fn shows_other_end(self) -> bool {
        let is_end = self
            .page
            .other_story()
            .is_some_and(|told| self.page.shown_at() >= told.until);
        is_end && !self.is_gliding() && self.replaying().is_none() && self.chosen().is_none()
    }

    /// Plays the shown run again, from its first episode that the live run does not have.
    pub(super) fn replay_other_run(self) {
        let first = self.page.other_story().map(|told| told.first_own);
        first.into_iter().for_each(|episode| self.replay(episode));
    }

    /// Goes on with the episode after this one, and skips the idle time after the instant `at`.
    pub(super) fn replay_after(self, episode: u32, at: Instant) {
        let next = self.page.shown_story().episode(episode + 1).map(|next| next.began);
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
