//! The views of *Why?* and of the cards.

#![cfg(target_arch = "wasm32")]
// The component macro declares everything that it writes `pub`, whatever the component itself declares.
#![allow(unreachable_pub)]

mod asking;
mod inside;

use leptos::prelude::*;
use views::later::{self, Place, Task};
use views::layout::page::mount_each;

use self::asking::WhyButton;
use self::inside::Inside;
use self::inside::answer::AnswerPanel;

/// Adds the button *Why?* to the first screen, and listens for questions.
pub fn add_to_first_screen() {
    later::fill(Place::Player, || view! { <WhyButton /> }.into_any());
    later::provide(Task::AskWhy, asking::ask_by_key);
    asking::start();
}

/// Mounts the cards.
pub fn mount_panels() {
    mount_each(&[
        ("#inside", || view! { <Inside /> }.into_any()),
        (".reading", || view! { <AnswerPanel /> }.into_any()),
    ]);
}
