//! The controls of time, below the sentence.

use leptos::prelude::*;
use model::player::PlayerCommand;
use model::{Command, Model};
use page_protocol::LIVE;
use shell::host::{model, send};
use shell::layout::TEMPOS;
use shell::signals::signals;
use shell::stored_settings;
use story::Tempo;

use crate::common::widgets::{self, act, flag, text};
use crate::later::{self, Place};

/// The button that gets the focus from one that disappears.
const PAUSE: &str = "[data-do=slow-pause]";

/// *Pause* and the pace, and after a person's first action the buttons that go by sentence.
#[component]
pub(crate) fn Player() -> impl IntoView {
    let is_paused = |model: &Model| {
        let plays = model.shows_past() && model.is_gliding();
        let stands = (signals().stopped.get() || model.shows_past()) && !plays;
        model.slowed().map_or(stands, |slowed| slowed.is_paused)
    };
    let pause_name = move |model: &Model| match model.slowed() {
        Some(slowed) if slowed.has_stills => "Next",
        _ if !is_paused(model) => "Pause",
        _ if model.shows_other_end() && !model.can_run_on() => "Replay",
        _ => "Go on",
    };
    let pause = act(|| {
        let model = model();
        match model.slowed() {
            // Between two stills there is nothing to pause.
            Some(slowed) if slowed.has_stills && !slowed.is_paused => send(PlayerCommand::Next),
            _ => send(Command::ToggleTime),
        }
    });
    let is_early = move |model: &Model| {
        model.is_untouched() && !is_paused(model) && model.slowed().is_none() && !model.shows_lesson()
    };
    let back = act(|| send(PlayerCommand::Previous));
    // A disabled button would lose the focus.
    let inactive = |is_so: fn(&Model) -> bool| text(move |model| is_so(model).to_string());
    let choices = TEMPOS.map(|(tempo, value)| {
        let name = match tempo {
            Tempo::Reading => "Reading pace",
            Tempo::Quick => "Quick pace",
            Tempo::Full => "Full speed",
        };
        view! {
            <option value=value prop:selected=flag(move |_| signals().tempo.get() == tempo)>
                {name}
            </option>
        }
    });
    let choose = widgets::on(|event: web_sys::Event| {
        let value = event_target_value(&event);
        if let Some((tempo, _)) = TEMPOS.iter().find(|(_, name)| *name == value) {
            send(Command::SetTempo(*tempo));
        }
    });
    view! {
        <div
            class="pace"
            data-past=flag(|model| offers_present(model) || replays_live_run(model))
            role="group"
            aria-label="Slow motion"
        >
            <button
                class="turn"
                data-do="previous-sentence"
                aria-label="Previous sentence"
                title="Previous sentence"
                hidden=flag(is_early)
                aria-disabled=inactive(|model| model.previous_sentence().is_none())
                on:click=back
            >
                "‹"
            </button>
            <button
                data-do="slow-pause"
                class=text(move |model| if is_paused(model) { "next" } else { "" }.to_owned())
                on:click=pause
            >
                {text(move |model| pause_name(model).to_owned())}
            </button>
            <button
                class="turn"
                data-do="next-sentence"
                aria-label="Next sentence"
                title="Next sentence"
                hidden=flag(is_early)
                aria-disabled=inactive(|model| {
                    model.slowed().is_none() && (!model.shows_past() || model.shows_other_end())
                })
                on:click=act(|| send(PlayerCommand::Next))
            >
                "›"
            </button>
            <select data-do="pace" aria-label="Pace" hidden=stored_settings::address_has("speed") on:change=choose>
                {choices.collect_view()}
            </select>
            {later::slot(Place::Player)}
            <button
                data-do="slow-skip"
                data-next=PAUSE
                hidden=flag(|model| model.slowed().is_none())
                on:click=act(|| send(PlayerCommand::Skip))
            >
                {text(|model| if replays_live_run(model) { "Back to live" } else { "Skip" }.to_owned())}
            </button>
            <span class="pace-state">{text(state)}</span>
            <button
                data-do="back-to-now"
                data-next=PAUSE
                hidden=flag(|model| !offers_present(model))
                on:click=act(|| send(PlayerCommand::ShowPresent))
            >
                "Back to live"
            </button>
        </div>
    }
}

fn is_branch(model: &Model) -> bool {
    model.shown_run() != LIVE
}

fn replays_live_run(model: &Model) -> bool {
    !is_branch(model) && model.shows_past() && model.slowed().is_some()
}

/// Reports whether the player has a button that shows the present. A lesson has its own way back from another run.
fn offers_present(model: &Model) -> bool {
    if is_branch(model) { !model.shows_lesson() } else { model.shows_past() && model.slowed().is_none() }
}

/// Says how time runs, unless it runs as usual.
fn state(model: &Model) -> String {
    let is_what_if = model.other_story().is_some_and(|other| other.is_what_if);
    match model.slowed() {
        _ if is_what_if => "Branch: what would have happened".to_owned(),
        _ if is_branch(model) && model.shows_lesson() => String::new(),
        _ if is_branch(model) => "A recorded run".to_owned(),
        Some(_) if model.shows_past() => "A replay".to_owned(),
        _ if model.shows_past() => "An earlier instant".to_owned(),
        _ if signals().stopped.get() => "Time stands still".to_owned(),
        Some(slowed) if !slowed.has_stills && slowed.slowest > 1 => "Slow motion".to_owned(),
        _ => String::new(),
    }
}
