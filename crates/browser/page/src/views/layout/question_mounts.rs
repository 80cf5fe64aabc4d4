//! Puts the views that answer questions in their places, after the first screen.

use leptos::prelude::*;

use super::page::{Mount, mount_each};
use crate::shell::host;
use crate::views::asking::question_views::{self, QuestionViews};
use crate::views::given_logs::{self, GivenLogsDialog};
use crate::views::inside::{Inside, why::AnswerPanel};
use crate::views::learn::editor::LessonEditor;
use crate::views::learn::gallery::home::{GalleryContent, WelcomeBack};
use crate::views::licences::{self, LicencesDialog};
use crate::views::rules::sheet::{self, RulesSheet};
use crate::views::rules::{RunActions, RunGuide, RunVerdict};
use crate::views::save_page;
use crate::views::share::episode_link::{self, LinkDialog};
use crate::views::share::picture::{self, PictureDialog};
use crate::views::what_if::side_by_side::SideBySide;
use crate::views::what_if::{WhatIfPanel, without_rule};

/// Mounts the views, and lets the other views use them.
pub(crate) fn mount() {
    host::load_question_parts();
    let mounts: [Mount; 5] = [
        ("#rules", || view! { <RulesSheet /> }.into_any()),
        ("#inside", || view! { <Inside /> }.into_any()),
        (".reading", || view! { <AnswerPanel /> }.into_any()),
        ("#future", || view! { <WhatIfPanel /> }.into_any()),
        ("#page", || {
            view! {
                <PictureDialog />
                <GivenLogsDialog />
                <LinkDialog />
                <SideBySide />
                <LicencesDialog />
            }
            .into_any()
        }),
    ];
    mount_each(&mounts);
    sheet::start();
    given_logs::start();
    question_views::provide(QuestionViews {
        open_logs: given_logs::open,
        open_picture: picture::open,
        open_licences: licences::open,
        copy_link: episode_link::open,
        save_page: save_page::save_shown,
        compare_with_rule: without_rule::compare_with_rule,
        copy_dare_link: without_rule::copy_dare_link,
        run_verdict: || view! { <RunVerdict /> }.into_any(),
        run_actions: || view! { <RunActions /> }.into_any(),
        editor: || view! { <LessonEditor /> }.into_any(),
        gallery: || view! { <GalleryContent /> }.into_any(),
        guide: || {
            view! {
                <WelcomeBack />
                <RunGuide />
            }
            .into_any()
        },
    });
}
