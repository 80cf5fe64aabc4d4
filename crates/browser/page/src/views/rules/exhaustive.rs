//! The results of the search of all states: in the dialog of the rules, beside the run that it opens, and in the search for a future.

use leptos::prelude::*;
use page_protocol::{BrokenRun, Possibility, SearchBounds, Way};
use raft_core::Rule;
use wasm_bindgen_futures::JsFuture;

use crate::model::searches::SearchCommand;
use crate::shell::browser;
use crate::shell::host::send;
use crate::shell::replies::promise_of;
use crate::state::rules::exhaustive::{effort, grouped, how_found, kind_of_run, name_of_run, named_bounds};
use crate::views::common::widgets::{self, Flag, Text, act, item, with_searches};

/// The button that opens a run without this rule, with the progress of its search. `about` is the id of the rule's title.
pub(crate) fn show_what_breaks(rule: Rule, about: String, then: fn()) -> AnyView {
    let runs = move || with_searches(|searches| searches.missing_rule() == Some(rule));
    let click = act(move || {
        if untrack(runs) {
            return send(SearchCommand::CancelBrokenRun);
        }
        let opened = JsFuture::from(promise_of(|ticket| SearchCommand::ShowBrokenRun(ticket, rule).into()));
        browser::spawn(async move {
            if opened.await.is_ok() {
                then();
            }
        });
    });
    let is_idle: Flag = Box::new(move || !runs());
    let label: Text = Box::new(move || {
        if runs() {
            "Cancel"
        } else {
            "Show what breaks without it"
        }
        .to_owned()
    });
    let progress: Text = Box::new(move || {
        let so_far = with_searches(|searches| searches.broken_runs.effort).filter(|_| runs());
        so_far.map(effort).unwrap_or_default()
    });
    let failure: Text = Box::new(move || {
        let failure = with_searches(|searches| searches.broken_runs.failure.clone());
        failure
            .filter(|(of, _)| *of == rule)
            .map(|(_, why)| why)
            .unwrap_or_default()
    });
    view! {
        <div class="rule-breaks">
            <button data-breaks=rule.name() aria-describedby=about on:click=click>{label}</button>
            <progress aria-label="Searching…" hidden=is_idle></progress>
            <span>{progress}</span><span role="alert">{failure}</span>
        </div>
    }
    .into_any()
}

/// The notice that says whether the shown run is a shortest or a reduced one.
#[component]
pub(crate) fn HowFound() -> impl IntoView {
    widgets::panel_list(|panel| {
        let is_shown = |run: &&BrokenRun| panel.shown().is_some_and(|shown| shown.name == name_of_run(run));
        let shown = with_searches(|searches| searches.broken_runs.found.iter().find(is_shown).cloned());
        Vec::from_iter(shown.map(|run| item(run.rule.name().to_owned(), move || notice(&run))))
    })
}

fn notice(run: &BrokenRun) -> AnyView {
    let details = match &run.way {
        Way::Shortest { bounds, steps } => Some(
            view! { <details><summary>"Steps and bounds"</summary>{step_list(steps)}{bound_list(bounds)}</details> },
        ),
        Way::Reduced { .. } => None,
    };
    view! { <div class="notice how-found"><b>{kind_of_run(run)}</b>" "<span>{how_found(run)}</span>{details}</div> }
        .into_any()
}

/// What the search of all states has decided about a goal.
pub(crate) fn possibility(possibility: &Possibility) -> AnyView {
    let (class, text, details) = match possibility {
        Possibility::Impossible { bounds, states } => (
            "",
            format!(
                "The goal holds in none of {} states. They cover every order of timeouts and messages, with any loss and at any speed, up to these bounds:",
                grouped(*states)
            ),
            Some(bound_list(bounds)),
        ),
        Possibility::Possible(steps) => (
            "",
            "The search of all states reaches the goal. It lets any timer end and any message arrive or get lost:"
                .to_owned(),
            Some(step_list(steps)),
        ),
        Possibility::Undecided(why) => ("future-undecided", why.clone(), None),
    };
    view! { <p class=class>{text}</p>{details} }.into_any()
}

fn bound_list(bounds: &SearchBounds) -> AnyView {
    let rows = named_bounds(bounds).map(|(name, most)| view! { <dt>{name}</dt><dd>{most.to_string()}</dd> });
    view! { <dl class="search-bounds">{rows.collect_view()}</dl> }.into_any()
}

fn step_list(steps: &[String]) -> AnyView {
    let items = steps.iter().map(|step| view! { <li>{step.clone()}</li> });
    view! { <ol class="search-steps">{items.collect_view()}</ol> }.into_any()
}
