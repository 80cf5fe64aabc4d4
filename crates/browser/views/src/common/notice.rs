//! One notice, wherever the page shows it.

use leptos::prelude::*;
use model::Command;
use model::state::notices::Notice;
use shell::browser::builds;
use shell::host::send;

use super::widgets::act;

/// Shows a notice with the button that dismisses it.
pub fn dismissible(notice: Notice) -> impl IntoView {
    view! {
        <div class="notice">
            <span>{notice.text.clone()}</span>
            <button hidden=!notice.offers_reload on:click=act(builds::reload)>
                "Reload"
            </button>
            <button aria-label="Dismiss" on:click=act(move || send(Command::Dismiss(notice.clone())))>
                "✕"
            </button>
        </div>
    }
}
