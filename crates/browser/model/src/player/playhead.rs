//! Where the player stands, and the commands that move it.

use page_protocol::{Cue, Position, Route, RunId};
use raft_core::Instant;
use story::{Place, Reader};

use super::Clicks;
use crate::Model;
use crate::effect::LaterEffect;
use crate::state::stage::pace::Pacer;

/// What decides the shown instant. The live cluster has a pace of its own, because it goes on behind each of these.
#[derive(Default)]
pub(super) enum Playhead {
    /// The page shows the present, or an instant that a person has picked on a timeline.
    #[default]
    Free,
    /// It stands at a sentence.
    AtSentence(Chosen),
    /// It moves through the past sentence by sentence, or is paused there.
    Replaying(Replay),
    /// It moves through the past by the clock.
    Gliding(Glide),
    /// It goes through a what-if beside its run.
    Comparing {
        comparison: Comparison,
        /// The reading time of each step but the last, in wall milliseconds.
        waits_ms: Vec<f64>,
    },
    /// It waits for a run from the recorder.
    Awaiting {
        awaited: Awaited,
        /// Whether the run then stands at its first sentence, and does not play.
        is_held: bool,
    },
}

/// An earlier sentence that a person has turned to.
#[derive(Clone, Copy)]
pub(super) struct Chosen {
    pub(super) run: RunId,
    pub(super) place: Place,
    pub(super) at: Instant,
    /// Whether the recorder has shown its instant.
    pub(super) is_reached: bool,
}

/// A replay that runs or is paused.
#[derive(Clone, Copy)]
pub(super) struct Replay {
    pub(super) run: RunId,
    /// The instant that the recorder was asked for, and the one that was shown then.
    pub(super) asked: Instant,
    pub(super) before: Option<Instant>,
    /// The wall time of that question, in milliseconds.
    pub(super) asked_wall_ms: f64,
    /// Whether the recorder has answered this replay. Until then, its answers can be for earlier requests.
    pub(super) is_answered: bool,
    pub(super) until: Instant,
    pub(super) pacer: Pacer,
    pub(super) reader: Reader,
    pub(super) is_paused: bool,
    /// Whether it stands in for the slow motion of server processes.
    pub(super) is_unasked: bool,
    /// The instant to which it returns, if it previews the consequence of an action in a challenge.
    pub(super) origin: Option<Instant>,
}

/// A movement by the clock.
pub(super) struct Glide {
    /// The route to follow. Without one, it moves at the speed that is set.
    pub(super) route: Option<Route>,
    /// Where the recorder stands, if that is known.
    pub(super) at: Option<Position>,
    /// The wall time of the last move, in milliseconds.
    pub(super) moved_wall_ms: f64,
    /// Whether the recorder has yet to answer that move.
    pub(super) is_asking: bool,
    /// The instant to which it returns, as in a [`Replay`].
    pub(super) origin: Option<Instant>,
}

/// Where the player stands in a what-if. A step has one sentence on each side, and the last one has the difference.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Comparison {
    /// The shown step, from 0.
    pub step: usize,
    /// The last step.
    pub last: usize,
    /// Whether the next step follows by itself.
    pub is_playing: bool,
    /// How long the step has been in view, in wall milliseconds.
    pub shown_ms: f64,
    /// The wall time of the last frame, in milliseconds.
    pub(super) frame_wall_ms: f64,
}

/// A run that is played as soon as it is shown with its story.
#[derive(Clone, Copy)]
pub(super) enum Awaited {
    /// The branch of an action at this instant. The page still has the story from before the action.
    Action(Instant),
    /// That branch, once a new story has arrived.
    Branch(Instant),
    /// Any run but this one.
    OtherThan(RunId),
    /// A run from the first of these to the second. It plays from its beginning.
    Whole(RunId, RunId),
}

/// What a person can ask of the player.
#[derive(Clone, Debug, PartialEq)]
pub enum PlayerCommand {
    /// Stops the time that is shown, or lets it run.
    PlayOrPause,
    /// Likewise, but the past runs at the speed that is set, and waits for no sentence.
    RunOrStopClock,
    /// Plays a part of a lesson.
    PlayCue(Cue),
    /// Follows a route.
    Follow(Route),
    /// Goes through a what-if whose steps have these reading times, in wall milliseconds. It stops at a step with an infinite one.
    Compare(Vec<f64>),
    /// Goes to the previous sentence, if there is one.
    Previous,
    /// Goes to the next sentence. In the present, time runs until there is one.
    Next,
    /// Shows a sentence and its instant.
    GoTo(Place, Instant),
    /// Replays an episode of the shown run. Then the live run shows its present, and any other run goes on.
    Replay(u32),
    /// Shows an instant of a run.
    LookAt(RunId, Instant),
    /// Goes to the end of the slow motion or replay that runs.
    Skip,
    /// Shows the end of the shown story. For the live run, that is the present.
    ShowEnd,
    /// Shows the present of the live run.
    ShowPresent,
}

impl Model {
    /// Carries out a command.
    pub(crate) fn command_player(&mut self, command: PlayerCommand) {
        // A person who uses the player wants to read.
        self.player.clicks = Clicks::default();
        if self.command_in_comparison(&command) {
            return;
        }
        match command {
            PlayerCommand::PlayOrPause => self.play_or_pause(false),
            PlayerCommand::RunOrStopClock => self.play_or_pause(true),
            PlayerCommand::PlayCue(cue) => self.play_cue(cue),
            PlayerCommand::Follow(route) => self.glide(Some(route), None),
            PlayerCommand::Compare(waits_ms) => self.compare(waits_ms),
            PlayerCommand::Previous => {
                if let Some((place, at)) = self.previous_sentence() {
                    self.go_to_sentence(place, at);
                }
            }
            PlayerCommand::Next => self.go_to_next_sentence(),
            PlayerCommand::GoTo(place, at) => self.go_to_sentence(place, at),
            PlayerCommand::Replay(episode) => self.replay(episode),
            PlayerCommand::LookAt(run, at) => self.look_at_run(run, at),
            PlayerCommand::Skip => self.skip_slow_motion(),
            PlayerCommand::ShowEnd => self.show_end(),
            PlayerCommand::ShowPresent => self.show_present(),
        }
    }

    /// Moves the playhead before a frame, and asks for the next such call if it goes on moving.
    pub(crate) fn step_player(&mut self) {
        self.player.is_stepping = false;
        self.step_replay();
        self.step_glide();
        if self.step_comparison() || self.is_replaying() || self.is_gliding() {
            self.keep_stepping();
        }
    }

    pub(super) fn keep_stepping(&mut self) {
        if !self.player.is_stepping {
            self.player.is_stepping = true;
            self.later_effect(LaterEffect::RequestPlayerFrame);
        }
    }

    /// Sets a playhead that moves by itself.
    pub(super) fn start_playing(&mut self, playhead: Playhead) {
        self.set_playhead(playhead);
        self.touch();
        // Until the next frame, a new story would else stand beside controls that say that it is over.
        self.later_effect(LaterEffect::ShowControls);
        self.keep_stepping();
    }

    pub(super) fn set_playhead(&mut self, playhead: Playhead) {
        self.player.playhead = playhead;
    }

    pub(super) fn replaying(&self) -> Option<Replay> {
        match self.player.playhead {
            Playhead::Replaying(replay) => Some(replay),
            _ => None,
        }
    }

    pub(super) fn chosen(&self) -> Option<Chosen> {
        match self.player.playhead {
            Playhead::AtSentence(chosen) => Some(chosen),
            _ => None,
        }
    }
}
