//! What the player needs from the page.

use std::cell::Ref;

use page_protocol::{Request, RunId};
use raft_core::Instant;
use story::cluster::Cluster;
use story::lanes::Lanes;
use story::{RunStory, Sentence, Story, Tempo};

use super::Motion;
use crate::state::settings::Settings;

/// The page around a player: its clock, its nodes, the shown instant, the recorder, a person's choices, and the screen.
pub trait Surroundings {
    /// Returns the state of the player.
    fn motion(&self) -> &Motion;
    /// Returns the wall time, in milliseconds.
    fn wall_ms(&self) -> f64;
    /// Returns the virtual time of the live cluster.
    fn now(&self) -> Instant;
    /// Reports whether that time stands, for any reason.
    fn clock_stands(&self) -> bool;
    /// Reports whether that time is stopped until a person goes on.
    fn is_stopped(&self) -> bool;
    /// Stops that time, or lets it run and calls [`follow_story`](super::Player::follow_story).
    fn set_stopped(&self, stopped: bool);
    /// Ends the stop, but does not set the clock yet.
    fn forget_stop(&self);
    /// Sets the clock to [`live_pace`](super::Player::live_pace) or to full speed, unless time is stopped or waits for a node.
    fn run_unless_awaiting(&self);
    /// Returns the live cluster.
    fn live(&self) -> Ref<'_, Cluster>;
    /// Returns the story of the live run.
    fn live_story(&self) -> Ref<'_, Story>;
    /// Returns the instant up to which all running nodes have reported.
    fn reported_until(&self) -> Instant;
    /// Asks the nodes to report up to an instant, and draws their answers.
    fn call_roll(&self, until: Instant);
    /// Reports whether the nodes are server processes, whose time cannot be slowed.
    fn has_processes(&self) -> bool;
    /// Returns when a person's read began, if one waits at the shown instant.
    fn read_since(&self) -> Option<Instant>;
    /// Reports whether a call waits for an earlier one or for its queue, at the shown instant.
    fn has_call_in_line(&self) -> bool;
    /// Reports whether a script or the load waits for an operation.
    fn do_others_wait(&self) -> bool;
    /// Returns the cluster at the shown instant.
    fn shown(&self) -> Ref<'_, Cluster>;
    /// Reports whether the page shows another instant than the present of the live run.
    fn shows_past(&self) -> bool;
    /// Returns the shown instant.
    fn shown_at(&self) -> Instant;
    /// Returns the shown run.
    fn shown_run(&self) -> RunId;
    /// Returns the story of the shown run, unless that is the live run.
    fn other_story(&self) -> Option<Ref<'_, RunStory>>;
    /// Returns the story of the shown run.
    fn shown_story(&self) -> Ref<'_, Story>;
    /// Returns the lanes of the shown run.
    fn shown_lanes(&self) -> Ref<'_, Lanes>;
    /// Returns the last instant of the shown story. For the live run, that is the present.
    fn story_end(&self) -> Instant;
    /// Shows the present without waiting for the recorder.
    fn drop_past(&self);
    /// Checks that there is a recorder, or will be soon.
    ///
    /// # Errors
    /// Returns why there is none.
    fn may_ask_recorder(&self) -> Result<(), String>;
    /// Sends a request to the recorder. Its answer comes later.
    fn request(&self, request: Request);
    /// Returns the settings.
    fn settings(&self) -> Settings;
    /// Returns the pace that a person has chosen.
    fn tempo(&self) -> Tempo;
    /// Reports whether the address sets the speed.
    fn has_fixed_speed(&self) -> bool;
    /// Reports whether a person has asked the system for less motion.
    fn prefers_reduced_motion(&self) -> bool;

    /// Reports whether *Learn* or *Settings* cover the stage, or *Why?* waits for a click on it.
    fn is_covered(&self) -> bool;
    /// Reports whether the browser hides the page.
    fn is_hidden(&self) -> bool;
    /// Returns a sentence in the page's language.
    fn wording(&self, sentence: &Sentence) -> String;
    /// Shows a notice.
    fn notify(&self, text: String);
    /// Asks for a new frame. Each frame calls [`pace_frame`](super::Player::pace_frame).
    fn touch(&self);
    /// Shows the controls of slow motion at once, together with the episode.
    fn show_controls(&self);
    /// Calls [`follow_story`](super::Player::follow_story) after so many wall milliseconds, in place of a call that is still due.
    fn schedule_tick(&self, ms: f64);
    /// Calls [`step`](super::Player::step) before the next frame.
    fn schedule_step(&self);
}
