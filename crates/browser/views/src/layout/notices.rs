//! Notices that a person must not miss.

use leptos::html::Input;
use leptos::prelude::*;
use model::Model;
use model::state::notices::Notice;
use page_protocol::LIVE;
use shell::browser::{self, builds};
use shell::host::{model, show_notice};
use shell::lesson::learning;
use shell::signals::signals;
use shell::site_data::ask_a_person;

use crate::common::notice::dismissible;
use crate::common::widgets::{act, flag, text};
use crate::later::{self, Place};
use crate::rules::verdict::ViolationNotice;
use crate::settings::delete_dialogs::ask_to_delete;

/// The notices that were not dismissed yet, and the notice about storage while it applies.
#[component]
pub(crate) fn Notices() -> impl IntoView {
    let notices = signals().notices;
    let beside_lesson = Memo::new(|_| {
        signals().version.track();
        shows_simulated_lesson(&model())
    });
    let shown = move || {
        let waits = move |notice: &Notice| beside_lesson.get() && notice.is_of_live;
        notices.get().into_iter().filter(move |notice| !waits(notice))
    };
    browser::spawn(async {
        if let Some(notice) = builds::replaced_site_notice().await {
            show_notice(notice);
        }
    });
    view! {
        <ViolationNotice />
        {later::slot(Place::Notices)}
        <StorageNotice />
        <LinkToCopy />
        {move || shown().map(dismissible).collect_view()}
    }
}

/// Reports whether the shown nodes belong to a lesson, and not to the live cluster.
fn shows_simulated_lesson(model: &Model) -> bool {
    let is_other_run = model.shown().moment.as_ref().is_some_and(|moment| moment.run != LIVE);
    learning().lesson.with(Option::is_some) && is_other_run
}

/// The link that the page could not copy. It is selected, so a person only has to copy it.
#[component]
fn LinkToCopy() -> impl IntoView {
    let link = signals().link_to_copy;
    let field = NodeRef::<Input>::new();
    Effect::new(move || {
        let text = link.get();
        if text.is_empty() {
            return;
        }
        // By then, the field is visible.
        browser::after(0, move || {
            if let Some(field) = field.get_untracked() {
                field.set_value(&text);
                let _ = field.focus();
                field.select();
            }
        });
    });
    view! {
        <div class="notice" hidden=flag(move |_| link.with(String::is_empty))>
            <span>"The browser does not let this page use the clipboard. Copy the link from here:"</span>
            <input node_ref=field readonly aria-label="Link" />
            <button aria-label="Hide the link" on:click=act(move || link.set(String::new()))>
                "✕"
            </button>
        </div>
    }
}

/// The notice about storage: one for all nodes.
#[component]
fn StorageNotice() -> impl IntoView {
    view! {
        <div
            class="notice bad storage-notice"
            hidden=flag(|model| model.storage_notice().is_empty() || shows_simulated_lesson(model))
        >
            <span>{text(Model::storage_notice)}</span>
            <button hidden=flag(|model| model.unused_clusters().is_none()) on:click=act(ask_to_delete)>
                {text(|model| model.unused_clusters().unwrap_or_default().0)}
            </button>
            <button hidden=flag(|model| !model.can_ask_to_keep_data()) on:click=act(ask_a_person)>
                "Ask the browser to keep this site's data"
            </button>
        </div>
    }
}
