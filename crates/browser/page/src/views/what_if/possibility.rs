//! The result of the search of all states for a future.

use leptos::prelude::*;
use page_protocol::{Possibility, SearchBounds};

use crate::state::rules::exhaustive::{grouped, named_bounds};

/// What the search of all states has decided about a goal.
pub(super) fn possibility(possibility: &Possibility) -> AnyView {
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
