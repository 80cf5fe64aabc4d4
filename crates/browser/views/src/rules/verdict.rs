//! The badges with the verdict of the checkers on the shown run. A click shows the violation, or the list of
//! guarantees.

use leptos::prelude::*;
use model::state::rules::verdict::{VerdictBadge, pills};
use page_protocol::Request;

use crate::common::dialog;
use crate::common::widgets::{act, item, panel_flag, panel_list, panel_text, request};

/// All badges.
#[component]
pub(crate) fn VerdictPills() -> impl IntoView {
    panel_list(|panel| {
        let badges = pills(&panel.verdict).into_iter().enumerate();
        badges
            .map(|(position, pill)| match pill {
                VerdictBadge::Broken { at, kind, what, why, title } => {
                    item(format!("{what} {why} {title}"), move || {
                        view! {
                            <span class="verdict bad" role="alert">
                                <button
                                    data-do=format!("at {}", at.0)
                                    title=format!("{title}. Click to show this instant.")
                                    on:click=request(move || Request::LookAt(Some(at)))
                                >
                                    <b>{kind}</b>
                                    <span>{format!("✗ {what}")}</span>
                                    <span>{why}</span>
                                </button>
                            </span>
                        }
                        .into_any()
                    })
                }
                VerdictBadge::Well { .. } => item(format!("{position}+"), move || badge("verdict ok", position)),
                VerdictBadge::Open { .. } => item(position.to_string(), move || badge("verdict", position)),
            })
            .collect()
    })
}

/// The text of a red badge as a notice. The style sheet shows it in windows that are too narrow for the whole badge.
#[component]
pub(crate) fn ViolationNotice() -> impl IntoView {
    let sentence = panel_text(|panel| match pills(&panel.verdict).first() {
        Some(VerdictBadge::Broken { what, why, .. }) => format!("✗ {what} ({why})"),
        _ => String::new(),
    });
    view! {
        <p
            class="notice bad violation"
            hidden=panel_flag(|panel| panel.verdict.violation.is_none() && panel.verdict.harms().next().is_none())
        >
            {sentence}
        </p>
    }
}

/// A badge that opens the list of guarantees. The part after `·` is hidden in narrow windows.
///
/// Its element stays while its numbers change, so it keeps the focus.
fn badge(class: &'static str, position: usize) -> impl IntoView {
    let part = move |pick: fn([&str; 3]) -> &str| {
        panel_text(move |panel| match pills(&panel.verdict).get(position) {
            Some(VerdictBadge::Well { text, title } | VerdictBadge::Open { text, title }) => {
                let (first, more) = text.split_at(text.find(" · ").unwrap_or(text.len()));
                pick([first, more, title]).to_owned()
            }
            _ => String::new(),
        })
    };
    let (first, more, title) = (part(|[first, ..]| first), part(|[_, more, _]| more), part(|[.., title]| title));
    view! {
        <button
            class=class
            data-word="verdict linearizable"
            title=title
            on:click=act(|| dialog::open(dialog::GUARANTEES))
        >
            {first}
            <span>{more}</span>
        </button>
    }
}
