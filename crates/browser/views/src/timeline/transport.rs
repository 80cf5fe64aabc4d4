//! The clock of the unfolded timeline: the shown instant, a single step, and the speed. A frame without the stage also has the player's *Pause*.

use js_sys::Math;
use leptos::html::Input;
use leptos::prelude::*;
use model::player::PlayerCommand;
use model::state::folds::Part;
use model::{Command, Model, STEP};
use node::clock::{RATE_MAX, RATE_MIN};
use page_protocol::Request;
use shell::host::{model, send, settings_with};
use shell::signals::signals;
use shell::{browser, stored_settings};
use web_sys::HtmlInputElement;

use crate::common::widgets::{self, act, clock, text};

/// The left part of the tools above the timeline.
#[component]
pub(crate) fn Transport() -> impl IntoView {
    let settings = signals().settings;
    let slider = NodeRef::<Input>::new();
    let chosen_rate =
        move |slider: &HtmlInputElement| browser::number(&slider.value()).map(|power| snapped(Math::pow(10.0, power)));
    // While a person moves the slider, the page must not. It moves the slider only if the speed differs from the
    // slider's.
    let kept: Box<dyn FnMut() + Send> = Box::new(move || {
        let rate = settings.with(|settings| settings.rate);
        if let Some(slider) = slider.get().filter(|slider| chosen_rate(slider) != Some(rate)) {
            slider.set_value(&Math::log10(rate).to_string());
        }
    });
    let rate = |model: &Model| rate_text(model.settings().rate);
    let run = act(|| send(PlayerCommand::RunOrStopClock));
    let step = act(|| {
        let model = model();
        if model.shows_past() {
            send(Request::Step { later: true });
        } else {
            send(Command::StepTime);
        }
    });
    view! {
        {stored_settings::address_says("embed", "timeline")
            .then(|| {
                view! {
                    <button id="play-button" on:click=run>
                        {text(|model| if model.shown_time_runs() { "Pause" } else { "Go on" }.to_owned())}
                    </button>
                }
                    .into_any()
            })}
        <output class="num time" aria-label="Instant that is shown">
            {text(shown_time)}
        </output>
        <button
            aria-label="Step"
            title=format!("Let {} ms of time pass, then stop (G); in the past, go to the next event", STEP.0 / 1_000)
            on:click=step
        >
            "Step"
        </button>
        <label class="stat speed">
            "speed"
            <input
                node_ref=slider
                type="range"
                min="-3"
                max="1"
                step="0.01"
                aria-label="Speed"
                aria-valuetext=text(move |model| format!("{} times", rate(model)))
                on:input=widgets::on(move |_| {
                    if let Some(rate) = slider.get_untracked().and_then(|slider| chosen_rate(&slider)) {
                        send(Command::ChangeSettings(settings_with(|settings| settings.rate = rate)));
                    }
                })
            /> {kept}
        </label>
        <button
            class="num speed-value"
            title="Back to real time (0)"
            on:click=act(|| send(Command::ChangeSettings(settings_with(|settings| settings.rate = 1.0))))
        >
            {text(move |model| format!("{} ×", rate(model)))}
        </button>
    }
}

fn shown_time(model: &Model) -> String {
    // An idle page renews its texts only when the recorder reports.
    if model.is_unfolded(Part::Timeline) {
        signals().panel.track();
    }
    clock(model.shown_at())
}

/// Rounds a speed to two digits. A slider cannot aim more precisely.
fn snapped(rate: f64) -> f64 {
    let unit = Math::pow(10.0, Math::log10(rate).floor() - 1.0);
    ((rate / unit).round() * unit).clamp(RATE_MIN, RATE_MAX)
}

fn rate_text(rate: f64) -> String {
    let text = format!("{rate:.4}");
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}
