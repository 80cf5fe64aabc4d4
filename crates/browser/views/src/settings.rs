//! The settings dialog.

pub(crate) mod delete_dialogs;
pub(crate) mod extensions;
pub(crate) mod language_choice;
pub(crate) mod theme;

use leptos::prelude::*;
use model::state::settings::{NUMBERS, Settings as Chosen};
use model::{Command, Model};
use node::protocol::WORKERS_MAX;
use shell::browser;
use shell::host::{model, send, settings_with};
use shell::nodes::other_cluster;
use shell::signals::signals;
use story::{Headline, Tempo, headline};

use super::common::dialog::{SETTINGS, START_OVER, close, open};
use super::common::field;
use super::common::widgets::{self, act, flag, text};
use crate::later::{self, Task};
use extensions::ExtensionSettings;
use language_choice::{LanguageChoice, reload_warning};

/// With this delay, a round trip outlasts the paper's timers even if the nodes stretch them as far as they can.
const VERY_SLOW_MS: f64 = 1_600.0;

/// The dialog, closed.
#[component]
pub(crate) fn Settings() -> impl IntoView {
    let settings = signals().settings;
    let corrected = signals().corrected;
    let warning = move || corrected.get().or_else(|| settings.with(Chosen::warning));
    browser::on(&browser::window(), "pagehide", field::confirm_typed_number);
    view! {
        <dialog id="settings-dialog" class="settings" aria-labelledby="settings-title">
            <div class="settings-head">
                <h2 id="settings-title" tabindex="-1" autofocus>
                    "Settings"
                </h2>
                <button
                    data-do="start-over-now"
                    hidden=browser::processes().is_some()
                    on:click=act(|| {
                        close(SETTINGS);
                        open(START_OVER);
                    })
                >
                    "Start over"
                </button>
            </div>
            <div class="settings-groups">
                <div>
                    <PageSettings />
                </div>
                <div>
                    <h3 id="settings-timers" tabindex="-1">
                        "Timers"
                    </h3>
                    <p class="hint" hidden=flag(|model| !model.shows_past())>
                        "Timers and network are those of the live cluster, whatever the page shows."
                    </p>
                    <div class="presets" role="group" aria-label="Presets of timers">
                        <button
                            data-do="split-vote"
                            title="Fire all timers at once"
                            hidden=flag(|model| model.shows_past() || !model.can_split_vote())
                            on:click=act(|| {
                                close(SETTINGS);
                                send(Command::SplitVote);
                            })
                        >
                            "Split the vote"
                        </button>
                        <button on:click=act(|| preset((150, 300), 50))>"150–300 ms, as in the paper"</button>
                        <button on:click=act(|| preset((1_000, 5_000), 250))>"1–5 s, to watch"</button>
                    </div>
                    <Number name="election_min" />
                    <Number name="election_max" />
                    <Number name="heartbeat" />
                    <p class="notice settings-warning" role="status" hidden=flag(move |_| warning().is_none())>
                        {text(move |_| warning().unwrap_or_default())}
                    </p>
                </div>
                <div>
                    <h3>"Network"</h3>
                    <div class="presets" role="group" aria-label="Presets of the network">
                        <button on:click=act(|| set_network(Chosen::default().delay_ms, 0.0))>"Good"</button>
                        <button on:click=act(|| set_network(Chosen::default().delay_ms, 30.0))>"Lossy"</button>
                        <button on:click=act(|| set_network(200.0, 0.0))>"Slow"</button>
                        <button on:click=act(|| set_network(VERY_SLOW_MS, 0.0))>"Very slow"</button>
                    </div>
                    <Number name="delay" />
                    <Number name="jitter" />
                    <Number name="loss" />
                </div>
                <div>
                    <h3>"Nodes"</h3>
                    <label class="row">
                        <span>"When the page opens"</span>
                        <select
                            aria-label="When the page opens"
                            on:change=widgets::on(|event| {
                                let all = event_target_value(&event) == "all";
                                send(Command::ChangeSettings(settings_with(|settings| settings.start_all = all)));
                            })
                        >
                            <option value="all" selected=move || settings.with(|settings| settings.start_all)>
                                "start all nodes"
                            </option>
                            <option value="none" selected=move || settings.with(|settings| !settings.start_all)>
                                "start none"
                            </option>
                        </select>
                    </label>
                    <Number name="snapshot" />
                    <p class="hint">
                        "Applies when a node starts next. After the same number of entries once more, the node deletes the entries that the snapshot replaces. A follower that lacks them receives the snapshot (Raft §7)."
                    </p>
                </div>
                <ExtensionSettings />
            </div>
            <div class="dialog-buttons">
                <button
                    class="licences"
                    data-do="licences"
                    aria-haspopup="dialog"
                    on:click=act(|| later::start(Task::OpenLicences))
                >
                    "Licences"
                </button>
                <button on:click=act(restore_defaults)>"Defaults"</button>
                // A field that loses the focus can show a warning, which would move this button away before the click ends.
                <button
                    on:mousedown=widgets::on(|event: web_sys::MouseEvent| event.prevent_default())
                    on:click=act(|| {
                        browser::find(":focus").map(|field| field.blur());
                        close(SETTINGS);
                    })
                >
                    "Close"
                </button>
            </div>
        </dialog>
    }
}

/// Opens the dialog at the timers, which the links and the warning follow.
pub(super) fn open_at_timers() {
    open(SETTINGS);
    if let Some(heading) = browser::find("#settings-timers") {
        let _ = heading.focus();
        heading.scroll_into_view();
    }
}

/// Reports whether the timers need a badge. Doubtful ones need none while a leader works with them.
pub(super) fn are_timers_too_short(model: &Model) -> bool {
    let settings = signals().settings.get();
    settings.warning().is_some()
        && (settings.outlasts_timers() || !matches!(headline(model.shown()), Headline::Leads { .. }))
}

/// What people change most.
#[component]
fn PageSettings() -> impl IntoView {
    let settings = signals().settings;
    let here = model().founders();
    let chosen = RwSignal::new(here);
    view! {
        <h3>"This page"</h3>
        <LanguageChoice />
        <label class="row">
            <span>"Nodes"</span>
            <select
                aria-label="Nodes"
                disabled=browser::processes().is_some()
                on:change=widgets::on(move |event| {
                    chosen.set(event_target_value(&event).parse().unwrap_or(here));
                })
            >
                {(1..=WORKERS_MAX)
                    .map(|count| {
                        view! {
                            <option value=count selected=count == here>
                                {count}
                            </option>
                        }
                    })
                    .collect_view()}
            </select>
            <button
                disabled=flag(move |_| chosen.get() == here)
                on:click=act(move || other_cluster::change_founders(chosen.get_untracked()))
            >
                "Change"
            </button>
        </label>
        <p class="hint" hidden=flag(move |_| chosen.get() == here)>
            <span>
                {widgets::text(|model| {
                    reload_warning(model)
                        .unwrap_or("The page reloads with another cluster of this size, and this one keeps its logs.")
                        .to_owned()
                })}
            </span>
            " "
            <span>"To grow or shrink this one, use the card of a node (⋯)."</span>
        </p>
        <label class="row" title="After each of your actions, the cluster runs slowly until the consequence has ended.">
            <span>"Slow motion"</span>
            <input
                type="checkbox"
                aria-label="Slow motion after my actions"
                prop:checked=|| signals().tempo.get() != Tempo::Full
                on:change=widgets::on(|event| send(
                    Command::SetTempo(if event_target_checked(&event) { Tempo::Reading } else { Tempo::Full }),
                ))
            />
        </label>
        <label
            class="row"
            title="When off, keys that type a character do nothing, although the hints of buttons name them. Arrows, Enter, Space and Escape still work."
        >
            <span>"Single-letter keys"</span>
            <input
                type="checkbox"
                aria-label="Single-letter keys"
                prop:checked=move || settings.with(|settings| settings.single_keys)
                on:change=widgets::on(|event| {
                    let on = event_target_checked(&event);
                    send(Command::ChangeSettings(settings_with(|settings| settings.single_keys = on)));
                })
            />
        </label>
    }
}

/// A field for the setting with this name.
#[component]
fn Number(name: &'static str) -> impl IntoView {
    let settings = signals().settings;
    NUMBERS.iter().find(|known| known.name == name).map(|known| {
        field::number(
            known.range,
            Box::new(move || settings.with(known.read)),
            Box::new(|value| {
                send(Command::ChangeSettingsAndTell(settings_with(|settings| (known.write)(settings, value))))
            }),
        )
    })
}

fn preset(election_ms: (u64, u64), heartbeat_ms: u64) {
    send(Command::ChangeSettingsAndTell(settings_with(|settings| {
        settings.election_ms = election_ms;
        settings.heartbeat_ms = heartbeat_ms;
    })));
}

fn set_network(delay_ms: f64, loss_percent: f64) {
    send(Command::ChangeSettingsAndTell(settings_with(|settings| {
        (settings.delay_ms, settings.loss_percent) = (delay_ms, loss_percent);
        settings.jitter_ms = Chosen::default().jitter_ms;
    })));
}

fn restore_defaults() {
    send(Command::ResetOptions);
    send(Command::ChangeSettingsAndTell(settings_with(|settings| {
        let Chosen { nodes, start_all, single_keys, are_processes, .. } = *settings;
        *settings = Chosen { nodes, start_all, single_keys, are_processes, ..Chosen::default() };
    })));
}
