//! The column on the right: the queue, the logs, notices, and the panel for reading with one of its tabs.

use leptos::prelude::*;
use model::state::inside::selection::SideTab;
use model::{Command, Model};
use shell::browser;
use shell::host::send;
use shell::signals::signals;
use web_sys::KeyboardEvent;

use super::confirmations::Offers;
use super::notices::Notices;
use super::splitter;
use crate::cards;
use crate::common::screen::Source;
use crate::common::widgets::{self, Flag, act, text};
use crate::later::{self, Place};
use crate::queue::console::Console;
use crate::stage::{LogTable, StoryPanel};

/// The tabs: each with its name, the id of its panel, and the selector of its button.
const TABS: &[(SideTab, &str, &str, &str)] = &[
    (SideTab::Story, "Story", "story", "[aria-controls=story]"),
    (SideTab::Inside, "Inside", "inside", "[aria-controls=inside]"),
];

/// Shows a tab and moves the focus to its button.
fn turn_to(position: usize) {
    let (tab, _, _, tab_of) = TABS[position % TABS.len()];
    cards::uncover();
    send(Command::ShowTab(tab));
    browser::focus(tab_of);
}

/// The whole column.
#[component]
pub(crate) fn Side() -> impl IntoView {
    let chosen = signals().side_tab;
    let is_hidden = move |tab: SideTab| -> Flag { Box::new(move || chosen.get() != tab) };
    let tabs = TABS.iter().enumerate().map(|(position, (tab, name, panel, _))| {
        let is_chosen = move || chosen.get() == *tab;
        // A sheet lies over the story, and has no tab.
        let is_stop = move || (chosen.get() == SideTab::Inside) == (*tab == SideTab::Inside);
        let key = widgets::on(move |event: KeyboardEvent| {
            turn_to(match event.key().as_str() {
                "ArrowRight" => position + 1,
                "ArrowLeft" => position + TABS.len() - 1,
                "Home" => 0,
                "End" => TABS.len() - 1,
                _ => return,
            });
            event.prevent_default();
        });
        view! {
            <button
                role="tab"
                aria-controls=*panel
                aria-selected=text(move |_| is_chosen().to_string())
                tabindex=text(move |_| if is_stop() { "0" } else { "-1" }.to_owned())
                on:click=act(move || turn_to(position))
                on:keydown=key
            >
                {text(move |model| {
                    if *tab == SideTab::Story && model.shows_lesson() { "Lesson" } else { name }.to_owned()
                })}
            </button>
        }
    });
    let waiting = |model: &Model| match model.clients().waiting() {
        0 => String::new(),
        waiting => format!("{waiting} waiting"),
    };
    view! {
        <section id="console" class="commands" aria-label="Console" tabindex="-1">
            <Console />
        </section>
        {splitter::line(splitter::QUEUE)}
        <LogTable source=Source::Page />
        <div class="messages">
            <div class="notices" role="alert">
                <Notices />
            </div>
            <Offers />
        </div>
        <div class="reading">
            <div class="tabs">
                <div role="tablist" aria-label="Side panel">
                    {tabs.collect_view()}
                </div>
                <span>{text(waiting)}</span>
            </div>
            <div id="story" role="tabpanel" aria-label="Story">
                {later::slot(Place::AboveStory)}
                <StoryPanel />
                {later::slot(Place::BelowStory)}
                {later::slot(Place::Lesson)}
                {later::slot(Place::BelowLesson)}
            </div>
            <section
                id="inside"
                class="inside"
                role="tabpanel"
                aria-label="Inside"
                tabindex="-1"
                hidden=is_hidden(SideTab::Inside)
            ></section>
            <section
                id="rules"
                class="rules"
                aria-label="Rules"
                tabindex="-1"
                hidden=is_hidden(SideTab::Rules)
            ></section>
            <section
                id="future"
                class="future"
                tabindex="-1"
                aria-label="What if…"
                hidden=is_hidden(SideTab::WhatIf)
            ></section>
        </div>
    }
}
