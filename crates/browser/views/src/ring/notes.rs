//! Covers the ring until the run of a link is open.

use leptos::prelude::*;
use shell::host::model;
use shell::sharing::link;
use shell::signals::signals;
use shell::{browser, frames};

use crate::common::widgets::flag;

/// The cover, with its note.
#[component]
pub(crate) fn RingNotes() -> impl IntoView {
    // Until the run of the address is open, `style.css` hides this tab's own cluster.
    let awaits_link = Memo::new(|before: Option<&bool>| {
        before.copied().unwrap_or_else(|| link().is_some()) && {
            let model = model();
            signals().version.track();
            let panel = model.panel();
            model.may_ask_recorder().is_ok() && (panel.runs.is_empty() || panel.opening.is_some())
        }
    });
    Effect::new(move || {
        if let Some(root) = browser::document().document_element().filter(|_| !awaits_link.get()) {
            let _ = root.remove_attribute("data-link");
            untrack(frames::touch);
        }
    });
    view! {
        <p class="ring-awaits" role="status" hidden=flag(move |_| !awaits_link.get())>
            "Opening the shared run…"
        </p>
    }
}
