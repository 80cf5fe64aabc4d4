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
        Possibility::Possible(_) => (
            "",
            "The search of all states reaches the goal. These steps may need more faults than you have allowed, or rare timing. So the branch sets the timers by hand, and loses all other messages:"
                .to_owned(),
            None,
        ),
        Possibility::Undecided(why) => ("future-undecided", why.clone(), None),
    };
    view! {
        <p class=class>{text}</p>
        {details}
    }
    .into_any()
}

fn bound_list(bounds: &SearchBounds) -> AnyView {
    let rows = named_bounds(bounds).map(|(name, most)| {
        view! {
            <dt>{name}</dt>
            <dd>{most.to_string()}</dd>
        }
    });
    view! { <dl class="search-bounds">{rows.collect_view()}</dl> }.into_any()
}
