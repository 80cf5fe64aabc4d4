//! One notice, wherever the page shows it.

use leptos::prelude::*;

use super::widgets::act;
use crate::model::Command;
use crate::shell::browser::builds;
use crate::shell::host::send;
use crate::state::notices::Notice;

/// Shows a notice with the button that dismisses it.
pub(crate) fn dismissible(notice: Notice) -> impl IntoView {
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
