//! The controls of time, below the sentence.

use leptos::prelude::*;
use page_protocol::LIVE;
use story::Tempo;

use crate::control::app::{App, app};
use crate::control::layout::TEMPOS;
use crate::control::stored_settings;
use crate::state::stage::player::Command;
use crate::views::asking::WhyButton;
use crate::views::common::widgets::{self, act, flag, text};

/// The button that gets the focus from one that disappears.
const PAUSE: &str = "[data-do=slow-pause]";

/// The pace, and after a person's first action the buttons that go by sentence and stop time.
#[component]
pub(crate) fn Player() -> impl IntoView {
    let is_paused = |app: &App| {
        let plays = app.shows_past() && app.player().is_gliding();
        let stands = (app.signals.stopped.get() || app.shows_past()) && !plays;
        app.slowed().map_or(stands, |slowed| slowed.is_paused)
    };
    let pause_name = move |app: &App| match app.slowed() {
        Some(slowed) if slowed.has_stills => "Next",
        _ if !is_paused(app) => "Pause",
        _ if app.shows_other_end() && !app.can_run_on() => "Replay",
        _ => "Go on",
    };
    let pause = act(|| {
        let app = app();
        match app.slowed() {
            // Between two stills there is nothing to pause.
            Some(slowed) if slowed.has_stills && !slowed.is_paused => app.command(Command::Next),
            _ => app.toggle_time(),
        }
    });
    let is_early =
        move |app: &App| app.is_untouched() && !is_paused(app) && app.slowed().is_none() && !app.shows_lesson();
    let back = act(|| app().command(Command::Previous));
    // A disabled button would lose the focus.
    let inactive = |is_so: fn(&App) -> bool| text(move |app| is_so(app).to_string());
    let choices = TEMPOS.map(|(tempo, value)| {
        let name = match tempo {
            Tempo::Reading => "Reading pace",
            Tempo::Quick => "Quick pace",
            Tempo::Full => "Full speed",
        };
        view! { <option value=value prop:selected=flag(move |app| app.signals.tempo.get() == tempo)>{name}</option> }
    });
    let choose = widgets::on(|event: web_sys::Event| {
        let value = event_target_value(&event);
        if let Some((tempo, _)) = TEMPOS.iter().find(|(_, name)| *name == value) {
            app().set_tempo(*tempo);
        }
    });
    view! {
        <div class="pace" role="group" aria-label="Slow motion">
            <button class="turn" data-do="previous-sentence" aria-label="Previous sentence" title="Previous sentence" hidden=flag(is_early)
                aria-disabled=inactive(|app| app.previous_sentence().is_none()) on:click=back>"‹"</button>
            <button data-do="slow-pause" hidden=flag(is_early)
                class=text(move |app| if is_paused(app) { "next" } else { "" }.to_owned()) on:click=pause>
                {text(move |app| pause_name(app).to_owned())}
            </button>
            <button class="turn" data-do="next-sentence" aria-label="Next sentence" title="Next sentence" hidden=flag(is_early)
                aria-disabled=inactive(|app| app.slowed().is_none() && (!app.shows_past() || app.shows_other_end())) on:click=act(|| app().command(Command::Next))>"›"</button>
            <select data-do="pace" aria-label="Pace" hidden=stored_settings::address_has("speed") on:change=choose>{choices.collect_view()}</select>
            <span class="pace-state">{text(state)}</span>
            <button data-do="slow-skip" data-next=PAUSE hidden=flag(|app| app.slowed().is_none()) on:click=act(|| app().command(Command::Skip))>"Skip"</button>
            <button data-do="back-to-now" data-next=PAUSE hidden=flag(|app| !offers_present(app))
                on:click=act(|| app().command(Command::ShowPresent))>"Back to live"</button>
            <WhyButton />
        </div>
    }
}

fn is_branch(app: &App) -> bool {
    app.shown_run() != LIVE
}

/// Reports whether the player has a button that shows the present. A lesson has its own way back from another run.
fn offers_present(app: &App) -> bool {
    if is_branch(app) {
        !app.shows_lesson()
    } else {
        app.shows_past() && app.slowed().is_none()
    }
}

/// Says how time runs, unless it runs as usual.
fn state(app: &App) -> String {
    let is_what_if = app.other_story().is_some_and(|other| other.is_what_if);
    match app.slowed() {
        _ if is_what_if => "Branch: what would have happened".to_owned(),
        _ if is_branch(app) && app.shows_lesson() => String::new(),
        _ if is_branch(app) => "A recorded run".to_owned(),
        Some(_) if app.shows_past() => "A replay".to_owned(),
        _ if app.shows_past() => "An earlier instant".to_owned(),
        _ if app.signals.stopped.get() => "Time stands still".to_owned(),
        Some(slowed) if !slowed.has_stills && slowed.slowest > 1 => format!("up to {} × slower", slowed.slowest),
        _ => String::new(),
    }
}
