//! Shows the licence notices of the libraries in the page. It shows them as text, because a saved page has no address
//! for its files.

use leptos::prelude::*;
use shell::browser::{self, site_files};

use super::common::dialog;
use super::common::widgets::{act, flag, text};
use crate::later::{self, Task};
use crate::layout::page::mount_each;

/// The id of the dialog.
const DIALOG: &str = "licences-dialog";
/// The path of the notices, from the page's address.
const NOTICES: &str = "licenses/THIRD-PARTY-LICENSES.txt";

#[derive(Clone, Default)]
enum Notices {
    #[default]
    Loading,
    Loaded(String),
    Missing,
}

thread_local! {
    static STATE: ArcRwSignal<Notices> = ArcRwSignal::default();
}

/// Opens the dialog, and fetches the notices unless it has them.
pub(super) fn open() {
    let state = STATE.with(Clone::clone);
    dialog::open(DIALOG);
    if !matches!(*state.read_untracked(), Notices::Loaded(_)) {
        state.set(Notices::Loading);
        browser::spawn(async move {
            state.set(site_files::text_at(NOTICES).await.map_or(Notices::Missing, Notices::Loaded))
        });
    }
}

/// The dialog, closed.
#[component]
pub(crate) fn LicencesDialog() -> impl IntoView {
    let notices = || match STATE.with(Get::get) {
        Notices::Loaded(notices) => notices,
        Notices::Loading | Notices::Missing => String::new(),
    };
    let status = text(|_| {
        STATE
            .with(|state| match *state.read() {
                Notices::Loading => "Loading the licences…",
                Notices::Loaded(_) => {
                    "FTQueue is under the MIT licence or the Apache License 2.0, at your \
             option. These are the licences of the libraries in it."
                }
                Notices::Missing => "The licences could not be loaded. Check the connection, and open them again.",
            })
            .to_owned()
    });
    view! {
        <dialog id=DIALOG class="help" aria-labelledby="licences-title">
            <h2 id="licences-title" tabindex="-1" autofocus>
                "Licences"
            </h2>
            <p role="status">{status}</p>
            <pre
                tabindex="0"
                role="region"
                aria-labelledby="licences-title"
                lang="en"
                data-own-text=""
                hidden=flag(move |_| notices().is_empty())
            >
                {text(move |_| notices())}
            </pre>
            <div class="dialog-buttons">
                <button on:click=act(|| dialog::close(DIALOG))>"Close"</button>
            </div>
        </dialog>
    }
}

/// Mounts the dialog. The first screen doesn't need it.
pub fn mount() {
    mount_each(&[("#page", || view! { <LicencesDialog /> }.into_any())]);
    later::provide(Task::OpenLicences, open);
}
