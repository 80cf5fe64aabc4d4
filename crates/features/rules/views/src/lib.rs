//! The views of *Rules*: the sheet, and the verdict around the story of a changed run.

#![cfg(target_arch = "wasm32")]
// The component macro declares everything that it writes `pub`, whatever the component itself declares.
#![allow(unreachable_pub)]

mod button;
mod change_verdict;
mod line_row;
mod prediction;
mod sheet;
mod switch_row;
mod typed_lines;

use leptos::prelude::*;
use share_views::save_page;
use views::later::{self, Place};
use views::layout::page::mount_each;

use self::button::RulesButton;
use self::change_verdict::{RunActions, RunGuide, RunVerdict};
use self::sheet::RulesSheet;

/// Adds the button *Rules* to the first screen.
pub fn add_to_first_screen() {
    later::fill(Place::TopLine, || view! { <RulesButton /> }.into_any());
}

/// Mounts the sheet and the verdict, and does what the address asks for.
pub fn mount_panels() {
    mount_each(&[("#rules", || view! { <RulesSheet /> }.into_any())]);
    later::fill(Place::AboveStory, || view! { <RunVerdict /> }.into_any());
    later::fill(Place::BelowStory, || view! { <RunActions /> }.into_any());
    later::fill(Place::Guide, || view! { <RunGuide /> }.into_any());
    save_page::offer_panel(change_verdict::address_of_shown_trial);
    typed_lines::start();
}
