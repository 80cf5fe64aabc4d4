//! The panel on the right: notices and questions at the top, and below them one of its tabs.

use leptos::prelude::*;
use web_sys::KeyboardEvent;

use super::confirmations::Offers;
use super::notices::Notices;
use crate::control::app::{App, app};
use crate::control::browser;
use crate::control::layout::Layout;
use crate::state::inside::selection::SideTab;
use crate::views::asking;
use crate::views::common::widgets::{self, Flag, act, flag, text};
use crate::views::queue::console::Console;
use crate::views::rules::paper::Paper;
use crate::views::stage::next_step::NextStep;

/// The tabs: each with its name, the id of its panel, and the selector of its button.
const TABS: &[(SideTab, &str, &str, &str)] = &[
    (SideTab::Console, "Console", "console", "[aria-controls=console]"),
    (SideTab::Inside, "Inside", "inside", "[aria-controls=inside]"),
    (SideTab::Paper, "Paper", "paper", "[aria-controls=paper]"),
    (SideTab::WhatIf, "What if…", "future", "[aria-controls=future]"),
];

/// Shows a tab and moves the focus to its button.
fn turn_to(position: usize) {
    let (tab, _, _, tab_of) = TABS[position % TABS.len()];
    asking::questions().close();
    app().signals.side_tab.set(tab);
    browser::focus(tab_of);
}

/// The whole panel.
#[component]
pub(crate) fn Side() -> impl IntoView {
    let chosen = app().signals.side_tab;
    let layout = app().signals.layout;
    let shown = move || match layout.get() {
        Layout::Simple if chosen.get() == SideTab::Paper => SideTab::Console,
        _ => chosen.get(),
    };
    let is_hidden = move |tab: SideTab| -> Flag {
        // The simple layout keeps the queue above a card.
        flag(move |_| shown() != tab && (tab, layout.get()) != (SideTab::Console, Layout::Simple))
    };
    let tabs = TABS.iter().enumerate().map(|(position, (tab, name, panel, _))| {
        let is_chosen = move || chosen.get() == *tab;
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
            <button role="tab" aria-controls=*panel aria-selected=text(move |_| is_chosen().to_string())
                tabindex=text(move |_| if is_chosen() { "0" } else { "-1" }.to_owned()) on:click=act(move || turn_to(position)) on:keydown=key>
                {*name}
            </button>
        }
    });
    let waiting = |app: &App| match app.clients.borrow().waiting() {
        0 => String::new(),
        waiting => format!("{waiting} waiting"),
    };
    view! {
        <div class="tabs">
            <div role="tablist" aria-label="Side panel">{tabs.collect_view()}</div>
            <span class="num">{text(waiting)}</span>
        </div>
        <div class="notices" role="alert"><Notices /></div>
        <Offers />
        <div class="side-step" hidden=flag(move |_| ![SideTab::Console, SideTab::Inside].contains(&chosen.get()))><NextStep is_on_stage=false /></div>
        <section id="console" class="commands" role="tabpanel" aria-label="Console" hidden=is_hidden(SideTab::Console)><Console /></section>
        <section id="inside" class="inside" role="tabpanel" aria-label="Inside" tabindex="-1" hidden=is_hidden(SideTab::Inside)></section>
        <section id="paper" class="paper" role="tabpanel" aria-label="Paper" hidden=is_hidden(SideTab::Paper)><Paper /></section>
        <section id="future" class="future" tabindex="-1" role="tabpanel" aria-label="What if…" hidden=is_hidden(SideTab::WhatIf)></section>
    }
}
