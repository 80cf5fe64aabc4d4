//! The button *What if…*. Its panel arrives after the first screen: see [`crate::panel`].

use leptos::prelude::*;
use model::Command;
use model::player::PlayerCommand;
use model::state::folds::Part;
use model::state::inside::selection::SideTab;
use shell::browser;
use shell::host::{model, send};
use views::cards::uncover;
use views::common::widgets::{act, flag};

/// The button. It appears once there is an episode.
#[component]
pub(crate) fn WhatIfButton() -> impl IntoView {
    let is_early = flag(|model| {
        let has_episode = model.shows_past() || model.has_person_acted() || model.is_unfolded(Part::Tools);
        !has_episode || model.may_ask_recorder().is_err()
    });
    view! {
        <button
            data-do="what-if"
            aria-controls="future"
            title="See what else could have happened"
            hidden=is_early
            on:click=act(open)
        >
            "What if…"
        </button>
    }
}

/// Shows the panel. It needs the end of the episode, so a story that is still being told is skipped.
pub(crate) fn open() {
    if !model().shows_past() && model().slowed().is_some() {
        send(PlayerCommand::Skip);
    }
    uncover();
    send(Command::CloseGallery);
    send(Command::ShowTab(SideTab::WhatIf));
    browser::focus("#future");
}
