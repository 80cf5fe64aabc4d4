//! The button that opens the sheet *Rules*, and the label and the notice of a run that does not follow Raft.

pub(crate) mod change_verdict;
pub(crate) mod guarantees;
mod line_row;
pub(crate) mod open;
mod prediction;
pub(crate) mod sheet;
mod switch_row;
pub(crate) mod verdict;

use leptos::prelude::*;
use page_protocol::Request;
use raft_core::Rules;

pub(crate) use self::change_verdict::{RunActions, RunGuide, RunVerdict};
use super::asking::question_views;
use super::common::widgets::{self, act, flag, panel_text, pressed, text};
use crate::model::Model;
use crate::shell::signals::signals;
use crate::state::inside::selection::SideTab;

/// The button in the top line.
#[component]
pub(crate) fn RulesButton() -> impl IntoView {
    let is_open = || signals().side_tab.get() == SideTab::Rules;
    let toggle = act(move || if untrack(is_open) { open::close() } else { open::rows(None) });
    view! {
        <button
            data-do="rules"
            aria-controls="rules"
            aria-expanded=text(move |_| pressed(is_open()))
            title="Change a rule of Raft, and find out what happens"
            on:click=toggle
        >
            "Rules"
        </button>
    }
}

/// The label of an edited, ablated or altered run, beside the verdict. It also appears if nothing is recorded.
#[component]
pub(crate) fn AblatedPill() -> impl IntoView {
    let words = |model: &Model| {
        let ablation = &model.panel().ablation;
        let is_ablated = model.panel().shown().is_some_and(|run| run.is_ablated);
        let marks = [
            (!ablation.edits.is_empty()).then_some("edited"),
            (is_ablated || model.shown_rules() != Rules::default()).then_some("rule off"),
            (!ablation.alterations.is_empty()).then_some("altered"),
        ];
        marks.into_iter().flatten().collect::<Vec<_>>().join(", ")
    };
    let title = panel_text(|panel| {
        let labels = [trace::edits::label(&panel.ablation.edits), panel.ablation.label.clone()];
        labels.into_iter().flatten().next().unwrap_or_default()
    });
    view! {
        <span class="ablated" hidden=flag(move |model| words(model).is_empty()) title=title>
            {text(words)}
        </span>
    }
}

/// The notice that names the first step that breaks a rule, and the rule that would have prevented a violation.
#[component]
pub(crate) fn MissingRule() -> impl IntoView {
    widgets::panel_list(|panel| {
        let (at, wrong_step) = panel.verdict.wrong_step.clone().unzip();
        let sentences = [panel.ablation.finding.clone(), wrong_step].map(Option::unwrap_or_default);
        let key = sentences.concat();
        let [finding, wrong_step] = sentences;
        let notice = move || {
            // Without a violation, both runs would keep all guarantees.
            let is_harmless = finding.is_empty();
            let compare = act(|| question_views::call(|views| (views.compare_with_rule)()));
            view! {
                <div class="notice missing-rule">
                    <span>
                        <span>{panel_text(guarantees::what_happened)}</span>
                        " "
                        <span>{finding}</span>
                        " "
                        <span>{wrong_step}</span>
                    </span>
                    <button data-do="same-moves" aria-haspopup="dialog" hidden=is_harmless on:click=compare>
                        "The same moves with the rule"
                    </button>
                    <button
                        data-do="wrong-step"
                        hidden=at.is_none()
                        on:click=widgets::request(move || Request::LookAt(at))
                    >
                        "Show this step"
                    </button>
                </div>
            }
        };
        Vec::from_iter((!key.is_empty()).then(|| widgets::item(key, notice)))
    })
}
