//! Chooses the story of the shown run: the page tells the live run, and the recorder every other one.

use std::cell::{Cell, Ref, RefCell};

use node::codec;
use page_protocol::{LIVE, RunId};
use raft_core::{Instant, NodeId};
use story::cluster::Cluster;
use story::journal::Journal;
use story::lanes::Lanes;
use story::{RunStory, Story, ToldRun};

use crate::control::app::App;

/// The stories of runs other than the live one.
#[derive(Default)]
pub(in crate::control::app) struct OtherStories {
    /// The last one that the recorder has sent.
    told: RefCell<RunStory>,
    /// Stands in for a story that has not arrived. It stays empty.
    untold: RefCell<RunStory>,
    /// The run whose story the views have.
    run: Cell<RunId>,
}

impl App {
    /// Handles an encoded [`ToldRun`].
    pub(in crate::control::app) fn receive_story(&self, bytes: &[u8]) {
        let others = &self.other_stories;
        if let Ok(told) = codec::decode::<ToldRun>(bytes) {
            (others.told).replace(told.after(&self.live_story(), &self.narration.live.borrow().teller.lanes));
            self.forget_choices();
            self.note_new_story();
            self.story_changed();
        }
    }

    /// Tells the views if another run is shown now.
    pub(in crate::control::app) fn note_shown_run(&self) {
        if self.other_stories.run.replace(self.shown_run()) != self.shown_run() {
            self.story_changed();
        }
    }

    /// Returns the shown run.
    pub(crate) fn shown_run(&self) -> RunId {
        self.shown().moment.as_ref().map_or(LIVE, |moment| moment.run)
    }

    /// Returns the story of the shown run, unless that is the live run.
    pub(crate) fn other_story(&self) -> Option<Ref<'_, RunStory>> {
        let (others, run) = (&self.other_stories, self.shown_run());
        let told = others.told.borrow();
        (run != LIVE).then(|| if told.run == run { told } else { others.untold.borrow() })
    }

    /// Returns the story of the shown run.
    pub(crate) fn shown_story(&self) -> Ref<'_, Story> {
        match self.other_story() {
            Some(other) => Ref::map(other, |other| &other.story),
            None => self.live_story(),
        }
    }

    /// Returns the journal of the shown run.
    pub(crate) fn shown_journal(&self) -> Ref<'_, Journal> {
        match self.other_story() {
            Some(other) => Ref::map(other, |other| &other.journal),
            None => Ref::map(self.narration.live.borrow(), |live| &live.journal),
        }
    }

    /// Returns the lanes of the shown run.
    pub(crate) fn shown_lanes(&self) -> Ref<'_, Lanes> {
        match self.other_story() {
            Some(other) => Ref::map(other, |other| &other.lanes),
            None => Ref::map(self.narration.live.borrow(), |live| &live.teller.lanes),
        }
    }

    /// Returns the last instant of the shown story. For the live run, that is the present.
    pub(crate) fn story_end(&self) -> Instant {
        self.other_story().map_or_else(|| self.now(), |other| other.until)
    }

    /// Returns the nodes of the shown story, also those that join later.
    pub(crate) fn story_nodes(&self) -> Vec<NodeId> {
        let of_other = |other: Ref<RunStory>| (1..=other.node_count).map(NodeId).collect();
        self.other_story().map_or_else(|| self.members(), of_other)
    }

    /// Adds the messages of its story to an instant.
    pub(in crate::control::app) fn with_told_messages(&self, mut past: Cluster) -> Cluster {
        let Some(moment) = past.moment.as_ref() else {
            return past;
        };
        let (told, at) = (self.other_stories.told.borrow(), moment.at);
        if moment.run == LIVE {
            let live = self.narration.live.borrow();
            live.teller.lanes.complete(&mut past.flights, Instant(0), at);
            past.add_held_messages(&live.journal, at);
        } else if moment.run == told.run {
            // A message of the live run can have another fate in a branch.
            let since = told.shared_until.filter(|shared| *shared <= moment.at);
            (told.lanes).complete(&mut past.flights, since.unwrap_or_default(), at);
            past.add_held_messages(&told.journal, at);
        }
        past
    }
}
