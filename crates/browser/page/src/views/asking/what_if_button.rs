//! The button *What if…*. Its panel arrives after the first screen: see [`crate::views::what_if`].

use leptos::prelude::*;

use super::close_why;
use crate::model::Command;
use crate::model::player::PlayerCommand;
use crate::shell::browser;
use crate::shell::host::{model, send};
use crate::state::inside::selection::SideTab;
use crate::views::common::widgets::{Flag, act};

/// The button.
#[component]
pub(crate) fn WhatIfButton(hidden: Flag) -> impl IntoView {
    view! {
        <button
            data-do="what-if"
            aria-controls="future"
            title="See what else could have happened"
            hidden=hidden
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
    close_why();
    send(Command::CloseGallery);
    send(Command::ShowTab(SideTab::WhatIf));
    browser::focus("#future");
}
