//! The shown instant and its story. The page tells the live run, and the recorder every other one.

use node::codec;
use page_protocol::{LIVE, Question, RunId};
use raft_core::{Instant, NodeId, Options, Rules};
use story::cluster::Cluster;
use story::journal::{Journal, QueueName};
use story::lanes::Lanes;
use story::{RunStory, Sentence, Story, ToldRun};

use super::Model;

/// What the page shows in place of the present.
#[derive(Default)]
pub(super) struct Shown {
    /// The shown instant, if it is not the present of the live run.
    pub(super) past: Option<Past>,
    /// The last story that the recorder has sent. It can come before the first instant of its run.
    told: RunStory,
    /// Stands in for a story that has not arrived. It stays empty.
    untold: RunStory,
    /// Whether the next run is that of a link with a what-if.
    pub(super) awaits_what_if: bool,
    /// How many times the page has left a replay without the recorder knowing yet. Until then, the instants that arrive are of that replay.
    unconfirmed_returns: u32,
}

/// An instant of any run.
pub(super) struct Past {
    cluster: Cluster,
    pub(super) choices: Choices,
}

/// The choices of a person in one run. A branch starts with those of its parent, and any other run starts with none.
#[derive(Clone, Copy, Default)]
pub(super) struct Choices {
    /// The node whose side they have taken. Without one, the journal decides.
    pub(super) place: Option<NodeId>,
    /// The queue that they look at, likewise.
    pub(super) queue: Option<QueueName>,
    /// Whether they have acted here, so that the next run is a branch of this one.
    has_acted: bool,
}

impl Shown {
    pub(super) fn note_action(&mut self) {
        if let Some(past) = &mut self.past {
            past.choices.has_acted = true;
        }
    }

    /// Lets the journal decide again, because the person has asked for another run or has taken moves back.
    pub(super) fn forget_choices(&mut self) {
        if let Some(past) = &mut self.past {
            past.choices = Choices::default();
        }
    }
}

impl Model {
    /// Returns the rules at the shown instant.
    pub fn shown_rules(&self) -> Rules {
        if self.shows_past() { self.panel.ablation.rules } else { Rules::default() }
    }

    /// Returns the names that a person has typed for the first nodes of the shown run. It is empty in all other runs.
    pub fn given_names(&self) -> &[String] {
        let run = self.panel().runs.iter().find(|run| run.id == self.shown_run());
        run.map_or(&[], |run| &run.node_names)
    }

    /// Returns the cluster at the shown instant. Panels need not know whether this is the present.
    pub fn shown(&self) -> &Cluster {
        self.shown.past.as_ref().map_or(&self.live, |past| &past.cluster)
    }

    /// Reports whether the page shows another instant than the present of the live run.
    pub fn shows_past(&self) -> bool {
        self.shown.past.is_some()
    }

    /// Returns the shown instant.
    pub fn shown_at(&self) -> Instant {
        self.shown().moment.as_ref().map_or(self.now, |moment| moment.at)
    }

    /// Returns the shown run.
    pub fn shown_run(&self) -> RunId {
        self.shown().moment.as_ref().map_or(LIVE, |moment| moment.run)
    }

    /// Returns the extensions of Raft and the priorities at the shown instant.
    pub fn options(&self) -> Options {
        self.shown().options.clone()
    }

    /// Shows an instant of any run, or the present if there is none.
    pub(super) fn show(&mut self, cluster: Option<Cluster>) {
        let run_before = self.shown_run();
        let choices = self.shown.past.take().map(|past| past.choices).unwrap_or_default();
        self.shown.past = cluster.map(|cluster| Past { cluster, choices });
        if self.shown_run() != run_before {
            if !choices.has_acted {
                self.shown.forget_choices();
            }
            self.story_changed();
        }
        self.check_chosen_sentence();
        self.drop_selection_of_missing_node();
        self.touch();
    }

    /// Shows the present before the recorder has answered the request for it. A late instant of the past must not come in between, or the
    /// next click would begin a branch.
    pub(super) fn show_present_at_once(&mut self) {
        self.show(None);
        self.shown.unconfirmed_returns += 1;
        self.ask_and_then(Question::Settled, |model, _| model.shown.unconfirmed_returns -= 1);
    }

    /// Shows an instant that the recorder has rebuilt, with the messages of its story.
    pub(super) fn show_rebuilt(&mut self, shown: page_protocol::Shown) {
        if shown.run == LIVE && self.shown.unconfirmed_returns > 0 {
            return;
        }
        let mut cluster = Cluster::at(shown, &self.live);
        let Some((run, at)) = cluster.moment.as_ref().map(|moment| (moment.run, moment.at)) else {
            return;
        };
        let (live, told) = (&self.narration.live, &self.shown.told);
        if run == LIVE {
            live.teller.lanes.complete(&mut cluster.flights, Instant(0), at);
            cluster.add_held_messages(&live.journal, at);
        } else if run == told.run {
            // A message of the live run can have another fate in a branch.
            let since = told.shared_until.filter(|shared| *shared <= at);
            told.lanes.complete(&mut cluster.flights, since.unwrap_or_default(), at);
            cluster.add_held_messages(&told.journal, at);
        }
        if !self.shows_past() || run != self.shown_run() {
            // The gallery would cover what a person has just opened.
            self.close_gallery();
            self.note_other_run(run, at);
        }
        self.show(Some(cluster));
    }

    /// Gives the shown instant the rules of its run. They come in a message of their own.
    pub(super) fn follow_shown_rules(&mut self) {
        let ablation = &self.panel.ablation;
        if let Some(past) = &mut self.shown.past {
            past.cluster.follow(ablation);
        } else {
            self.live.has_lacked_rule = ablation.has_lacked_rule;
        }
    }

    /// Handles an encoded [`ToldRun`].
    pub(super) fn receive_story(&mut self, bytes: &[u8]) {
        let Ok(told) = codec::decode::<ToldRun>(bytes) else {
            return;
        };
        if told.run == LIVE {
            self.narration.live.next_past = Some(told);
            return;
        }
        self.shown.told = told.after(self.live_story(), &self.narration.live.teller.lanes);
        // The new journal has the queue of the last call.
        if let Some(past) = &mut self.shown.past {
            past.choices.queue = None;
        }
        self.note_new_story();
        self.story_changed();
    }

    /// Returns the story of the shown run, unless that is the live run.
    pub fn other_story(&self) -> Option<&RunStory> {
        match self.shown_run() {
            LIVE => None,
            run if run == self.shown.told.run => Some(&self.shown.told),
            _ => Some(&self.shown.untold),
        }
    }

    /// Returns the story of the shown run.
    pub fn shown_story(&self) -> &Story {
        self.other_story().map_or(self.live_story(), |other| &other.story)
    }

    /// Returns the journal of the shown run.
    pub fn shown_journal(&self) -> &Journal {
        let live = &self.narration.live.journal;
        self.other_story().map_or(live, |other| &other.journal)
    }

    /// Returns the lanes of the shown run.
    pub fn shown_lanes(&self) -> &Lanes {
        let live = &self.narration.live.teller.lanes;
        self.other_story().map_or(live, |other| &other.lanes)
    }

    /// Returns the last instant of the shown story. For the live run, that is the present.
    pub fn story_end(&self) -> Instant {
        self.other_story().map_or(self.now, |other| other.until)
    }

    /// Returns the nodes of the shown story, also those that join later.
    pub fn story_nodes(&self) -> Vec<NodeId> {
        match self.other_story() {
            Some(other) => (1..=other.node_count).map(NodeId).collect(),
            None => self.members(),
        }
    }

    /// Returns the shown sentence.
    pub fn shown_sentence(&self) -> Option<Sentence> {
        self.shown_story().sentence(self.shown_place()?).cloned()
    }

    /// Returns the node that the shown sentence is about.
    pub fn lit_node(&self) -> Option<NodeId> {
        if self.is_untouched() {
            return None;
        }
        self.shown_story().sentence(self.shown_place()?)?.claim.actor()
    }
}
