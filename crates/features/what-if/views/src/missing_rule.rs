//! The notice about a run that has lacked a rule.

use leptos::prelude::*;
use page_protocol::Request;
use views::common::widgets::{self, act, panel_text};
use views::later::{self, Task};
use views::rules::guarantees;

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
            let compare = act(|| later::start(Task::CompareWithRule));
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
        (!key.is_empty()).then(|| widgets::item(key, notice)).into_iter().collect()
    })
}
