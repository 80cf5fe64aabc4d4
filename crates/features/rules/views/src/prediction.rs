//! What the rows of lines and of switches share: they unfold, take a prediction, and start the search.

use leptos::prelude::*;
use model::state::rules::Row;
use rules::state::RulesCommand;
use rules::state::trial::PREDICTIONS;
use shell::browser;
use shell::host::send;
use views::common::widgets::{Flag, Text, act, pressed};

use crate::typed_lines::with_sheet;

/// Returns a row whose head unfolds it. `name` is that of its line or rule.
pub(super) fn unfolding(
    row: Row,
    name: &'static str,
    is_changed: Flag,
    head: AnyView,
    body: impl Fn() -> AnyView + Send + 'static,
) -> AnyView {
    let is_open = Memo::new(move |_| with_sheet(|sheet| sheet.row == Some(row)));
    let expanded: Text = Box::new(move || pressed(is_open.get()));
    let toggle = act(move || send(RulesCommand::Unfold((!is_open.get_untracked()).then_some(row))));
    view! {
        <div class="rule-row" data-rule=name data-changed=is_changed>
            <button aria-expanded=expanded on:click=toggle>
                {head}
            </button>
            {move || is_open.get().then(|| untrack(&body))}
        </div>
    }
    .into_any()
}

/// Returns the question for a prediction, and the button *Find out*.
pub(super) fn predict_and_find_out() -> AnyView {
    let choice = |(kind, name): (_, &'static str)| {
        let is_chosen = move || with_sheet(|sheet| sheet.expected == Some(kind));
        let chosen: Text = Box::new(move || pressed(is_chosen()));
        let choose = act(move || send(RulesCommand::Predict((!untrack(is_chosen)).then_some(kind))));
        view! {
            <button aria-pressed=chosen on:click=choose>
                {name}
            </button>
        }
    };
    let refusal: Text = Box::new(|| with_sheet(|sheet| sheet.refusal.clone()));
    view! {
        <p id="rules-expect">"What do you expect?"</p>
        <div class="rule-buttons">
            <div role="group" aria-labelledby="rules-expect">
                {PREDICTIONS.map(choice).collect_view()}
            </div>
            <button class="next" data-do="find-out" on:click=act(find_out)>
                "Find out"
            </button>
        </div>
        <p class="warn" role="alert">
            {refusal}
        </p>
    }
    .into_any()
}

/// Starts the search.
pub(super) fn find_out() {
    send(RulesCommand::FindOut);
    if untrack(|| with_sheet(|sheet| sheet.shows_trial)) {
        browser::focus("#rules");
    }
}
