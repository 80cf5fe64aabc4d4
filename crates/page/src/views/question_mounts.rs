//! Puts the views that answer questions in their places, after the first screen.

use leptos::prelude::*;

use super::alterations::{self, AlterDialog, AlteredNotice};
use super::answer::AnswerPanel;
use super::asking::questions;
use super::decision::WhenDecided;
use super::exhaustive::{self, HowFound};
use super::log_setup::{self, LogSetupDialog};
use super::page::{Mount, mount_each};
use super::picture::{self, PictureDialog};
use super::question_views::{self, QuestionViews};
use crate::control::{broken_runs, browser};

/// Mounts the views, and lets the other views use them.
pub(super) fn mount() {
    let mounts: [Mount; 3] = [
        (".side", || view! { <AnswerPanel /> }.into_any()),
        ("#future", || view! { <WhenDecided /> }.into_any()),
        ("#page", || {
            view! { <PictureDialog /><LogSetupDialog /><AlterDialog /> }.into_any()
        }),
    ];
    mount_each(&mounts);
    log_setup::start();
    question_views::provide(QuestionViews {
        ask_why: |question| {
            questions().ask(question);
            browser::focus(".answer");
        },
        open_logs: log_setup::open,
        open_picture: picture::open,
        open_alterations: alterations::open,
        what_breaks: exhaustive::show_what_breaks,
        cancel_what_breaks: broken_runs::cancel,
        possibility: exhaustive::possibility,
        notices: || view! { <HowFound /><AlteredNotice /> }.into_any(),
    });
}
