//! The controls of slow motion, below the ring.

use leptos::prelude::*;
use trace::protocol::LIVE;

use crate::control::app::{App, app};
use crate::control::stored_settings;
use crate::views::asking::WhyButton;
use crate::views::widgets::{act, flag, pressed, text};

/// The switch, and while time is slowed *Pause* and *Skip*.
#[component]
pub(crate) fn PaceControls() -> impl IntoView {
    let is_on = |app: &App| app.signals.slow_motion.get();
    let is_paused = |app: &App| {
        app.slowed()
            .map_or(app.signals.stopped.get(), |slowed| slowed.is_paused)
    };
    let pause_name = move |app: &App| match app.slowed() {
        Some(slowed) if slowed.has_stills => "Next",
        _ if is_paused(app) => "Go on",
        _ => "Pause",
    };
    let is_in_past = |app: &App| app.shows_past() && app.slowed().is_none();
    let pause = act(|| {
        // Between two stills there is nothing to pause.
        if !app()
            .slowed()
            .is_some_and(|slowed| slowed.has_stills && !slowed.is_paused)
        {
            app().toggle_time();
        }
    });
    view! {
        <div class="pace" role="group" aria-label="Slow motion">
            <button class="switch" role="switch" data-do="slow-motion" aria-checked=text(move |app| pressed(is_on(app)))
                hidden=stored_settings::address_has("speed")
                on:click=act(|| app().set_slow_motion(!app().signals.slow_motion.get_untracked()))>"Slow motion"</button>
            <span class="pace-state">{text(state)}</span>
            <button data-do="slow-pause" hidden=flag(move |app| app.slowed().is_none() && (app.shows_past() || !is_paused(app)))
                class=text(move |app| if is_paused(app) { "next" } else { "" }.to_owned()) on:click=pause>
                {text(move |app| pause_name(app).to_owned())}
            </button>
            <button data-do="slow-skip" hidden=flag(|app| app.slowed().is_none()) on:click=act(|| app().skip_slow_motion())>"Skip"</button>
            <button class="next" data-do="back-to-now" hidden=flag(move |app| !is_in_past(app)) on:click=act(|| app().show_present())>"Back to now"</button>
            <WhyButton />
        </div>
    }
}

/// Says how time runs, unless it runs as usual.
fn state(app: &App) -> String {
    let is_branch = app.shown().moment.as_ref().is_some_and(|moment| moment.run != LIVE);
    match app.slowed() {
        Some(_) if app.shows_past() => "A replay".to_owned(),
        _ if is_branch => "What would have happened".to_owned(),
        _ if app.shows_past() => "An earlier instant".to_owned(),
        _ if app.signals.stopped.get() => "Time stands still".to_owned(),
        Some(slowed) if !slowed.has_stills => format!("up to {} × slower", slowed.slowest),
        _ => String::new(),
    }
}
