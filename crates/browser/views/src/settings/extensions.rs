//! The part of the settings dialog with the extensions of Raft and the priorities. Both belong to the shown instant.

use leptos::prelude::*;
use model::state::settings::Range;
use model::{Command, Model};
use raft_core::{Feature, Features, NodeId, PRIORITY_MAX};
use shell::browser;
use shell::host::{model, send, settings_with};
use shell::signals::signals;
use trace::UserAction;
use trace::rules::feature_title;

use crate::common::field;
use crate::common::widgets::{self, flag, text};

const PRIORITY: Range = Range { label: "Priority", unit: "", least: 0.0, most: PRIORITY_MAX as f64, whole: true };

/// All switches and fields.
#[component]
pub(crate) fn ExtensionSettings() -> impl IntoView {
    let count = signals().shown_members;
    let scope = |model: &Model| {
        if model.shows_past() {
            "These are the settings of the shown instant. A change starts a branch."
        } else if are_fixed(model) {
            "Server processes take these settings from cluster.toml."
        } else {
            "Raft is correct without them. A change applies to all nodes at once."
        }
    };
    let show = widgets::on(|_: web_sys::Event| {
        if let Some(unfolded) = browser::find("#settings-extensions[open]") {
            unfolded.scroll_into_view();
        }
    });
    view! {
        <details id="settings-extensions" on:toggle=show>
            <summary>"Extensions"</summary>
            <p class="hint">
                <span>"Most come from the dissertation of Diego Ongaro, an author of the Raft paper."</span>
                " "
                <span>{text(move |model| scope(model).to_owned())}</span>
            </p>
            <fieldset class="extensions" aria-label="Extensions" disabled=flag(are_fixed)>
                {Feature::ALL.iter().copied().map(switch).collect_view()}
                <h3>"Priorities"</h3>
                <p class="hint">
                    "When the leader is gone, the voter with the highest priority (0 to 100) starts the first election."
                </p>
                <div class="priorities">{move || (1..=count.get() as u8).map(NodeId).map(priority).collect_view()}</div>
            </fieldset>
        </details>
    }
}

fn are_fixed(model: &Model) -> bool {
    browser::processes().is_some() && !model.shows_past()
}

/// Sets the extensions at the shown instant. In the present, the settings keep the changed ones for the next visit.
pub(crate) fn change_to(features: Features) {
    let before = model().options().features;
    send(UserAction::SetFeatures(features));
    if !model().shows_past() {
        send(Command::ChangeSettings(settings_with(|settings| {
            // The others may be those of a lesson's task.
            for &feature in Feature::ALL.iter().filter(|it| before.has(**it) != features.has(**it)) {
                settings.extensions.features = settings.extensions.features.with(feature, features.has(feature));
            }
        })));
    }
}

fn switch(feature: Feature) -> impl IntoView {
    let changed = widgets::on(move |event: web_sys::Event| {
        change_to(model().options().features.with(feature, event_target_checked(&event)));
    });
    view! {
        <label class="row">
            <span>{feature_title(feature)}</span>
            <input
                type="checkbox"
                data-feature=feature.name()
                prop:checked=flag(move |model| model.options().features.has(feature))
                on:change=changed
            />
            <small>
                <span>{purpose(feature)}</span>
                " "
                <i>{feature.source().to_string()}</i>
            </small>
        </label>
    }
}

/// Returns what an extension does.
pub(crate) fn purpose(feature: Feature) -> &'static str {
    match feature {
        Feature::PreVote => {
            "A node starts a new term only after it has won a pre-vote. So one that was cut off disturbs nobody."
        }
        Feature::CheckQuorum => "A leader that hears no majority steps down. A node that hears a leader gives no vote.",
        Feature::StretchTimeouts => "Election timeouts grow with the measured delays, at most tenfold.",
        Feature::LeaveStalledDisk => "A leader whose disk stalls hands its leadership to another node.",
        Feature::ChangeMembers => "Nodes can be added and removed while the cluster runs.",
        Feature::RejoinAsLearner => "A node that has lost its disk votes only when it has caught up.",
        Feature::QuietCommit => "A follower does not answer a heartbeat that only advances its commit index.",
    }
}

fn priority(id: NodeId) -> impl IntoView {
    let current = Memo::new(move |_| {
        signals().version.track();
        model().options().priority(id)
    });
    let set = move |value: f64| {
        send(UserAction::SetPriority(id, value as u8));
        if !model().shows_past() {
            send(Command::ChangeSettings(settings_with(|settings| settings.extensions.set_priority(id, value as u8))));
        }
    };
    view! {
        <div role="group" aria-label=id.to_string()>
            <span aria-hidden="true">{id.to_string()}</span>
            {field::number(PRIORITY, Box::new(move || current.get().into()), Box::new(set))}
        </div>
    }
}
