//! Where the player stands, and the commands that move it.

use page_protocol::RunId;
use raft_core::Instant;
use story::{Place, Reader};

use super::{Player, Surroundings};
use crate::state::stage::pace::Pacer;

/// What decides the shown instant. The live cluster has a pace of its own, because it goes on behind each of these.
#[derive(Clone, Copy, Default)]
pub(super) enum Playhead {
    /// The page shows the present, or an instant that a person has picked on a timeline.
    #[default]
    Free,
    /// It stands at a sentence.
    AtSentence(Chosen),
    /// It moves through the past, or is paused there.
    Replaying(Replay),
    /// It waits for a run from the recorder. That then plays, or stands at its first sentence if the flag is set.
    Awaiting(Awaited, bool),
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
}

/// What a person can ask of the player.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Command {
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

impl<S: Surroundings> Player<'_, S> {
    /// Carries out a command.
    pub fn command(self, command: Command) {
        match command {
            Command::Previous => self
                .previous_sentence()
                .into_iter()
                .for_each(|(place, at)| self.go_to_sentence(place, at)),
            Command::Next => self.go_to_next_sentence(),
            Command::GoTo(place, at) => self.go_to_sentence(place, at),
            Command::Replay(episode) => self.replay(episode),
            Command::LookAt(run, at) => self.look_at_run(run, at),
            Command::Skip => self.skip_slow_motion(),
            Command::ShowEnd => self.show_end(),
            Command::ShowPresent => self.show_present(),
        }
    }

    pub(super) fn playhead(self) -> Playhead {
        self.motion().playhead.get()
    }

    pub(super) fn set_playhead(self, playhead: Playhead) {
        self.motion().playhead.set(playhead);
    }

    pub(super) fn replaying(self) -> Option<Replay> {
        match self.playhead() {
            Playhead::Replaying(replay) => Some(replay),
            _ => None,
        }
    }

    pub(super) fn chosen(self) -> Option<Chosen> {
        match self.playhead() {
            Playhead::AtSentence(chosen) => Some(chosen),
            _ => None,
        }
    }
}
