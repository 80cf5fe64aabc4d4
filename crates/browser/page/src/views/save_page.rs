//! *Save as a page*: decides what the file opens with.

use leptos::prelude::*;
use page_protocol::{DareView, LIVE};
use translation::link::Target;

use super::share::episode_link::{self, Way};
use crate::shell::browser;
use crate::shell::host::model;
use crate::shell::learn::learning::learning;
use crate::shell::sharing::link_to;
use crate::views::rules::change_verdict;
use crate::views::what_if::without_rule;

/// Saves the page with what it shows: a won dare as its comparison, a lesson, the search in *Rules*, an episode, or else nothing.
pub(crate) fn save_shown() {
    let has_won = |view: &page_protocol::LessonView| view.dare().is_some_and(DareView::shows_win) && !view.is_elsewhere;
    let lesson = learning().lesson.get_untracked();
    let is_untouched = !model().has_person_acted() && !model().shows_past() && model().shown_run() == LIVE;
    let trial =
        browser::find("#rules:not([hidden]) .change-verdict").and_then(|_| untrack(change_verdict::address_of_trial));
    if learning().shows_gallery.get_untracked() {
        episode_link::save_with("?learn=".to_owned(), "It opens with Learn.");
    } else if lesson.as_ref().is_some_and(has_won) {
        without_rule::share_dare(Way::Page);
    } else if let Some(address) = address_of_lesson() {
        episode_link::save_with(address, "It opens with this lesson, at its beginning.");
    } else if let Some((address, content)) = trial {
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
