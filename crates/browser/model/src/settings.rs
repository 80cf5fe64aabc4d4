//! The settings of the page, and the extensions and priorities of the live cluster.

use node::protocol::ToNode;
use raft_core::Options;
use story::Tempo;
use story::journal::{Author, ToldAct};

use super::Model;
use super::effect::LaterEffect;
use crate::state::settings::Settings;

impl Model {
    /// Returns the settings.
    pub fn settings(&self) -> Settings {
        self.settings
    }

    /// Returns how the last change of the settings had to be corrected, if it had to be.
    pub fn correction(&self) -> &Option<String> {
        &self.correction
    }

    /// Returns how fast the consequences of a person's actions are shown.
    pub fn tempo(&self) -> Tempo {
        self.tempo
    }

    /// Applies other settings to nodes and links, and stores them for the next visit.
    pub(super) fn change_settings(&mut self, wanted: Settings) {
        let before = self.settings;
        let (mut settings, correction) = wanted.corrected();
        // The number of nodes stays. A cluster of server processes can have more nodes than `corrected` allows.
        settings.nodes = before.nodes;
        self.correction = correction;
        if settings == before {
            return;
        }
        self.settings = settings;
        self.forget_slowness();
        self.store_settings();
        if settings.timing() != before.timing() {
            self.broadcast(&ToNode::SetTiming(settings.timing()));
        }
        if settings.link() != before.link() {
            self.apply_link_settings();
        }
        self.update_story();
        if settings.rate != before.rate {
            self.end_slow_motion();
            self.run_unless_awaiting();
        }
        self.touch();
    }

    pub(super) fn store_settings(&mut self) {
        self.later_effect(LaterEffect::StoreSettings(Box::new(self.lasting_settings())));
    }

    /// Changes the settings for a person. On the stage, another network or other timers begin an episode of the live run.
    pub(super) fn change_settings_and_tell(&mut self, wanted: Settings) {
        let before = self.settings.as_told();
        self.change_settings(wanted);
        for setting in self.settings.as_told() {
            if !before.contains(&setting) && !self.shows_lesson() {
                self.leave_replay();
                self.note_act(Author::Person, ToldAct::Set(setting));
            }
        }
    }

    /// Changes the extensions or priorities of the live cluster for this visit. Server processes keep theirs.
    pub(super) fn change_live_options(&mut self, change: &dyn Fn(&mut Options)) {
        if self.browser.has_processes {
            return;
        }
        change(&mut self.live.options);
        for id in self.members() {
            self.send_to_node(id, ToNode::SetOptions(Box::new(self.options_of(id))));
        }
        // A node ignores its links to added nodes while its members are fixed.
        self.send_links(self.founders() + 1);
        self.touch();
    }
}
