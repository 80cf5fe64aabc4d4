//! The guarantees, their verdict, and the label of a run that does not follow Raft.

pub mod guarantees;
pub mod open;
pub(crate) mod verdict;

use leptos::prelude::*;
use model::Model;
use raft_core::Rules;

use crate::common::widgets::{flag, panel_text, text};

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
