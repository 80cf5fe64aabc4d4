//! The button *What if…*. Its panel arrives after the first screen: see [`crate::views::what_if`].

use leptos::prelude::*;

use super::questions;
use crate::control::app::app;
use crate::control::browser;
use crate::control::learn::learning::learning;
use crate::state::inside::selection::SideTab;
use crate::state::stage::player::Command;
use crate::views::common::widgets::{Flag, act};

/// The button.
#[component]
pub(crate) fn WhatIfButton(hidden: Flag) -> impl IntoView {
    view! { <button data-do="what-if" title="See what else could have happened" hidden=hidden on:click=act(open)>"What if…"</button> }
}

/// Shows the panel. It needs the end of the episode, so a story that is still being told is skipped.
pub(crate) fn open() {
    if !app().shows_past() && app().slowed().is_some() {
        app().command(Command::Skip);
    }
    questions().close();
    learning().shows_gallery.set(false);
    app().signals.side_tab.set(SideTab::WhatIf);
    browser::focus("#future");
}
