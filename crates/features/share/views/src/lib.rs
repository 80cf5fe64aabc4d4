//! The views of *Share*: its menu, its dialogs, and the line that introduces a shared run.

#![cfg(target_arch = "wasm32")]
// The component macro declares everything that it writes `pub`, whatever the component itself declares.
#![allow(unreachable_pub)]

mod embedding;
pub mod episode_link;
mod figure;
pub mod introduction;
mod menu;
mod picture;
pub mod save_page;

use leptos::prelude::*;
use views::later::{self, Place, Task};
use views::layout::page::mount_each;

use self::embedding::EmbedDialog;
use self::episode_link::LinkDialog;
use self::introduction::Introduction;
use self::menu::Share;
use self::picture::PictureDialog;

/// Adds the menu *Share* and the introduction to the first screen.
pub fn add_to_first_screen() {
    later::fill(Place::TopLine, || view! { <Share /> }.into_any());
    later::at_start(|| {
        mount_each(&[
            (".top", || view! { <Introduction /> }.into_any()),
            ("#page", || view! { <EmbedDialog /> }.into_any()),
        ]);
    });
}

/// Mounts the dialogs.
pub fn mount_panels() {
    mount_each(&[
        ("#page", || view! { <PictureDialog /> }.into_any()),
        ("#page", || view! { <LinkDialog /> }.into_any()),
    ]);
    later::provide(Task::OpenPicture, picture::open);
    later::provide(Task::CopyLink, episode_link::open);
    later::provide(Task::SavePage, save_page::save_shown);
}
