//! What a person has unfolded and selected, and the notices.

use page_protocol::{Request, RunId, ViewRequest};
use story::flights::Flight;

use super::Model;
use super::effect::Effect;
use super::message::{Event, Message};
use crate::state::folds::{Part, Unfolded};
use crate::state::inside::selection::{Selection, SideTab};
use crate::state::notices::Notice;

/// The choices that the model needs. Drags, scrolling and focus stay with the views.
pub(super) struct Layout {
    unfolded: Unfolded,
    pub(super) side_tab: SideTab,
    pub(super) selected: Selection,
    pub(super) notices: Vec<Notice>,
    /// The tab that the card of a feature covers, if one does.
    covered_tab: Option<SideTab>,
    /// The message that such a card points out, with its run and its words.
    pub(super) lit_message: Option<(RunId, (Flight, String))>,
}

impl Layout {
    pub(super) fn new(unfolded: Unfolded) -> Layout {
        Layout {
            unfolded,
            side_tab: SideTab::Story,
            selected: Selection::Leader,
            notices: Vec::new(),
            covered_tab: None,
            lit_message: None,
        }
    }
}

impl Model {
    /// Returns the parts that are unfolded.
    pub fn unfolded(&self) -> Unfolded {
        self.layout.unfolded
    }

    /// Reports whether a part of the page is unfolded.
    pub fn is_unfolded(&self, part: Part) -> bool {
        self.layout.unfolded.has(part)
    }

    /// Returns the tab that the panel for reading shows.
    pub fn side_tab(&self) -> SideTab {
        self.layout.side_tab
    }

    /// Returns what a person has selected.
    pub fn selected(&self) -> &Selection {
        &self.layout.selected
    }

    /// Returns the notices that were not dismissed yet.
    pub fn notices(&self) -> &Vec<Notice> {
        &self.layout.notices
    }

    /// Reports whether the card of a feature covers the panel for reading.
    pub fn is_covered(&self) -> bool {
        self.layout.covered_tab.is_some()
    }

    /// Returns the message that this card points out, with its words, while its run is shown.
    pub fn lit_message(&self) -> Option<&(Flight, String)> {
        let (run, lit) = self.layout.lit_message.as_ref()?;
        (*run == self.shown_run()).then_some(lit)
    }

    pub(super) fn set_covered(&mut self, is_covered: bool) {
        self.layout.covered_tab = is_covered.then_some(self.layout.side_tab);
    }

    pub(super) fn uncover(&mut self, returns: bool) {
        if self.is_covered() {
            self.tell_features(Message::new(Event::Uncover { returns }));
        }
    }

    /// Closes the covering card if a person has turned to another tab, or has selected something.
    pub(super) fn uncover_other_tab(&mut self) {
        if self.layout.covered_tab != Some(self.layout.side_tab) {
            self.uncover(true);
        }
    }

    /// Shows the tab *Rules*, and tells its feature what to show there.
    pub(super) fn open_rules(&mut self, event: Event) {
        self.close_gallery();
        self.layout.side_tab = SideTab::Rules;
        self.tell_features(Message::new(event));
    }

    /// Unfolds these parts, and folds the others.
    pub(super) fn set_unfolded(&mut self, unfolded: Unfolded) {
        self.layout.unfolded = unfolded;
    }

    /// Selects something and shows it in the card.
    pub(super) fn select(&mut self, selection: Selection) {
        if selection != Selection::Leader {
            self.layout.side_tab = SideTab::Inside;
        }
        self.layout.selected = selection;
        self.touch();
    }

    /// Clears the selection, on the timeline too.
    pub(super) fn clear_selection(&mut self) {
        self.select(Selection::Leader);
        self.request(Request::View(ViewRequest::LightNothing));
    }

    /// Clears the selection if the shown cluster lacks its node. An opened run can have fewer nodes than the page's own cluster.
    pub(super) fn drop_selection_of_missing_node(&mut self) {
        if self.layout.selected.is_beyond(self.shown().nodes().count()) {
            self.layout.selected = Selection::Leader;
        }
    }

    /// Shows a notice until a person dismisses it.
    pub(super) fn show_notice(&mut self, notice: Notice) {
        notice.add_to(&mut self.layout.notices);
        self.redraw();
    }

    /// Shows a notice about the live cluster, but not beside the nodes of a simulated lesson.
    pub(super) fn notify_of_live(&mut self, text: String) {
        self.show_notice(Notice { is_of_live: true, ..Notice::plain(text) });
    }

    /// Reports whether the panel for reading shows the list of sentences.
    pub(super) fn shows_sentences(&self) -> bool {
        !self.shows_lesson() && self.layout.side_tab == SideTab::Story
    }

    /// Announces an event to screen readers, unless they read it in the story.
    pub(super) fn announce_event(&mut self, text: String) {
        if !self.shows_sentences() {
            self.effect(Effect::Announce(text));
        }
    }

    /// Reports whether a pre-vote that succeeds has no words. A lesson uses pre-votes only if it is about them.
    pub fn hides_pre_votes(&self) -> bool {
        let is_taught = self.lesson().as_ref().is_some_and(|view| !view.is_live);
        !self.is_unfolded(Part::Tools) && !is_taught
    }

    /// Reports whether the page still holds controls back, because a person has done nothing and has not unfolded the queue.
    pub fn is_untouched(&self) -> bool {
        !self.is_unfolded(Part::Queue) && !self.shows_past() && !self.has_person_acted()
    }
}
