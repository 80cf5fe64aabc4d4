//! The views of *Set up logs*.

#![cfg(target_arch = "wasm32")]
// The component macro declares everything that it writes `pub`, whatever the component itself declares.
#![allow(unreachable_pub)]

mod logs_dialog;
mod storage;

use leptos::prelude::*;
use views::common::widgets::act;
use views::later::{self, Place, Task};
use views::layout::page::mount_each;

use self::logs_dialog::GivenLogsDialog;

/// Adds the button *Set up…* to the first screen.
pub fn add_to_first_screen() {
    later::fill(Place::LogTools, || {
        view! {
            <button
                data-do="set-up-logs"
                aria-haspopup="dialog"
                title="Type logs of your own, and ask about them"
                on:click=act(|| later::start(Task::OpenLogs))
            >
                "Set up…"
            </button>
        }
        .into_any()
    });
}

/// Mounts the dialog, and opens it if the address has logs.
pub fn mount_panels() {
    shell::features::on_effect(storage::carry_out);
    mount_each(&[("#page", || view! { <GivenLogsDialog /> }.into_any())]);
    later::provide(Task::OpenLogs, logs_dialog::open);
    logs_dialog::start();
}
