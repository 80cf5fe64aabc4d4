//! Opens dares, and sends a person's moves to the recorder.

use std::cell::RefCell;

use leptos::prelude::*;
use page_protocol::{DARES, DareView, LearnRequest};
use raft_core::Rule;
use trace::UserAction;

use crate::control::app::{App, app};
use crate::control::browser;
use crate::control::learn::learning::{self, learning};

thread_local! {
    /// The actions of the present click.
    static MOVE: RefCell<Vec<UserAction>> = RefCell::default();
}

impl App {
    /// Reports whether the open lesson is a dare.
    pub(crate) fn shows_dare(&self) -> bool {
        self.signals.needs.read_untracked().contains(&"dare")
    }

    /// Returns the position of the dare if the stage shows the instant at which time waits.
    pub(crate) fn dare_at_stop(&self) -> Option<DareView> {
        let is_there = |dare: &&DareView| self.shown_at() >= dare.stands_at && self.shows_other_end();
        (learning().lesson).with_untracked(|view| {
            let view = view.as_ref().filter(|view| view.run == Some(self.shown_run()))?;
            view.dare().filter(is_there).cloned()
        })
    }

    /// Opens the dare without a rule.
    pub(crate) fn open_dare(&self, rule: Rule) {
        if let Some(name) = page_protocol::dare_without(rule) {
            self.narration.live.borrow_mut().teller.story.note_dare();
            self.open_named_lesson(name.to_owned());
        }
    }

    /// Opens the easiest dare that the person has not won, other than the one without `except`. After all, it begins again.
    pub(crate) fn open_next_dare(&self, except: Option<Rule>) {
        let after = DARES.iter().position(|(rule, _)| Some(*rule) == except);
        let mut others = DARES.iter().filter(|(rule, _)| Some(*rule) != except);
        let open = others.find(|(_, name)| learning::bookmark(name).best.is_none());
        let (rule, _) = open.unwrap_or(&DARES[after.map_or(0, |after| (after + 1) % DARES.len())]);
        self.open_dare(*rule);
    }

    /// Adds an action to the move of this click. *Cut* and *Start all* have several, and no time may pass between them.
    pub(super) fn act_in_dare(&self, action: &UserAction) {
        if let UserAction::SetLink { .. } = action {
            // The person stays with the node that they talk to.
            self.stand_beside(self.your_node());
        }
        let count = MOVE.with_borrow_mut(|actions| {
            actions.push(action.clone());
            actions.len()
        });
        if count == 1 {
            browser::spawn(async { app().learn(LearnRequest::Move(MOVE.take())) });
        }
    }
}
