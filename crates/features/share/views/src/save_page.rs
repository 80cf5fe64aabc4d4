//! *Save as a page*: decides what the file opens with.

use std::cell::Cell;

use leptos::prelude::*;
use page_protocol::{DareView, LIVE};
use shell::host::model;
use shell::lesson::learning;
use shell::sharing::link_to;
use translation::link::Target;
use views::later::{self, Task};

use crate::episode_link::{self, Way};

/// Returns the ending of an address that leads back to a panel, and a sentence about what it opens, while the panel is
/// shown.
pub type PanelAddress = fn() -> Option<(String, &'static str)>;

thread_local! {
    static PANEL: Cell<PanelAddress> = const { Cell::new(|| None) };
}

/// Lets a saved page open with the panel of a feature.
pub fn offer_panel(address: PanelAddress) {
    PANEL.set(address);
}

/// Saves the page with what it shows: a won dare as its comparison, a lesson, a feature's panel, an episode, or else
/// nothing.
pub(crate) fn save_shown() {
    let has_won = |view: &page_protocol::LessonView| view.dare().is_some_and(DareView::shows_win) && !view.is_elsewhere;
    let lesson = learning().lesson.get_untracked();
    let is_untouched = !model().has_person_acted() && !model().shows_past() && model().shown_run() == LIVE;
    let panel = untrack(PANEL.get());
    if learning().shows_gallery.get_untracked() {
        episode_link::save_with("?learn=".to_owned(), "It opens with Learn.");
    } else if lesson.as_ref().is_some_and(has_won) {
        later::start(Task::SaveDare);
    } else if let Some(address) = address_of_lesson() {
        episode_link::save_with(address, "It opens with this lesson, at its beginning.");
    } else if let Some((address, content)) = panel {
        episode_link::save_with(address, content);
    } else if is_untouched {
        episode_link::save_fresh();
    } else {
        episode_link::open_as(Way::Page);
    }
}

fn address_of_lesson() -> Option<String> {
    let model = model();
    match model.link_of_own_lesson() {
        Some(base64) => Some(link_to(Target::Lesson(base64.as_ref()?)).ending().to_owned()),
        None => Some(["?learn=", model.name_in_gallery()?].concat()),
    }
}
