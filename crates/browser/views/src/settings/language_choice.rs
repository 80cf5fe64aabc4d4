//! The choice of the language, in the settings.

use leptos::prelude::*;
use model::Model;
use shell::browser::{self, site_files};
use shell::host::notify;
use shell::language;

use crate::common::widgets::{self, act, flag};

/// Returns the warning beside a setting that reloads the page, if a reload deletes the cluster.
pub(super) fn reload_warning(model: &Model) -> Option<&'static str> {
    let is_in_tab = model.home().in_memory.is_some() && browser::processes().is_none();
    is_in_tab.then_some("This reloads the page. Its disks are in memory, so their items are deleted.")
}

/// A list of the languages. A button applies the choice, because an arrow key in the list must not reload the page.
#[component]
pub(crate) fn LanguageChoice() -> impl IntoView {
    let chosen = RwSignal::new(site_files::language());
    let options = language::all().into_iter().map(|(code, name)| {
        let (is_shown, lang) = (code == site_files::language(), code.clone());
        view! {
            <option value=code lang=lang selected=is_shown data-own-text="">
                {name}
            </option>
        }
    });
    let apply = act(move || {
        if let Err(error) = language::choose(&chosen.get_untracked()) {
            notify(format!("the page could not be reloaded: {}", browser::error_text(&error)));
        }
    });
    view! {
        <label class="row">
            <span>"Language"</span>
            <select
                id="language"
                aria-label="Language"
                on:change=widgets::on(move |event| chosen.set(event_target_value(&event)))
            >
                {options.collect_view()}
            </select>
            <button
                id="apply-language"
                title="Reload the page in this language"
                disabled=flag(move |_| chosen.get() == site_files::language())
                on:click=apply
            >
                "Apply"
            </button>
        </label>
        <p
            class="hint"
            hidden=flag(move |model| chosen.get() == site_files::language() || reload_warning(model).is_none())
        >
            {widgets::text(|model| reload_warning(model).unwrap_or_default().to_owned())}
        </p>
    }
}
