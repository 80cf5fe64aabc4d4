//! *When was it decided?*, behind *What if…*: the choice of an outcome, and what its futures show. The timeline has the curve.

use leptos::prelude::*;
use page_protocol::{DecisionReport, OfferedOutcome, Request};
use web_sys::Event;

use crate::shell::browser;
use crate::shell::host::send;
use crate::shell::signals::signals;
use crate::shell::what_if::decision::Decisions;
use crate::state::inside::selection::SideTab;
use crate::views::common::folding;
use crate::views::common::widgets::{self, Flag, Text, act, clock, item, list};

/// How far a person can look back, in seconds.
const SECONDS: [u8; 4] = [2, 5, 10, 30];
/// The time between two requests for the outcomes while the tab is open, in wall milliseconds.
const REFRESH_MS: i32 = 700;

/// The whole section.
#[component]
pub(crate) fn WhenDecided() -> impl IntoView {
    let decisions = Decisions::default();
    follow_outcomes(decisions);
    view! {
        <div class="decision" role="group" aria-labelledby="decision-title">
            {form(decisions)}
            {result(decisions)}
        </div>
    }
    .into_any()
}

/// Keeps the list of outcomes up to date while the tab is open.
fn follow_outcomes(decisions: Decisions) {
    let tab = signals().side_tab;
    let is_due = RwSignal::new(true);
    Effect::new(move || {
        if tab.get() == SideTab::WhatIf && is_due.get() {
            is_due.set(false);
            decisions.refresh(move || {
                browser::after(REFRESH_MS, move || is_due.set(true));
            });
        }
    });
}

fn label_of(outcome: &OfferedOutcome) -> String {
    format!("{} · {}", clock(outcome.at), outcome.title)
}

fn form(decisions: Decisions) -> AnyView {
    // Until a person chooses an outcome, the list follows the shown instant.
    let (picked, seconds) = (RwSignal::new(String::new()), RwSignal::new(SECONDS[0]));
    let chosen = move || {
        let (offered, picked) = (decisions.offered.read(), picked.read());
        let own = offered.all.iter().find(|it| label_of(it) == *picked);
        own.or(offered.all.get(offered.latest)).cloned()
    };
    let options = list(Box::new(move || {
        let option = |outcome: &OfferedOutcome| {
            let label = label_of(outcome);
            item(label.clone(), move || {
                let (value, own) = (label.clone(), label.clone());
                let is_chosen: Flag = Box::new(move || chosen().is_some_and(|it| label_of(&it) == own));
                view! { <option value=value prop:selected=is_chosen>{label}</option> }
            })
        };
        decisions.offered.read().all.iter().map(option).collect()
    }));
    let spans = SECONDS.map(|seconds| {
        view! { <option value=format!("{seconds}s")>{format!("look back {seconds} s")}</option> }
    });
    let pick = widgets::on(move |event: Event| picked.set(event_target_value(&event)));
    let look_back = widgets::on(move |event: Event| {
        seconds.set(
            event_target_value(&event)
                .trim_end_matches('s')
                .parse()
                .unwrap_or(SECONDS[0]),
        );
    });
    let start = act(move || {
        if decisions.is_running.get_untracked() {
            decisions.stop();
        } else if let Some(outcome) = untrack(chosen) {
            decisions.begin(outcome, seconds.get_untracked());
        }
    });
    let has_none = move || decisions.offered.read().all.is_empty() && !decisions.is_running.get();
    let none = move || -> Flag { Box::new(has_none) };
    let some: Flag = Box::new(move || !has_none());
    let button: Text = Box::new(move || {
        if decisions.is_running.get() {
            "Cancel"
        } else {
            "Find out"
        }
        .to_owned()
    });
    let refusal: Text = Box::new(move || decisions.refusal.get());
    view! {
        <h3 id="decision-title">"When was it decided?"</h3>
        <p class="decision-note" hidden=some>"This run has no outcome to ask about yet: no election, no lost push and no violated guarantee."</p>
        <select aria-label="Outcome of the shown run" hidden=none() on:change=pick>{options}</select>
        <div class="future-limits" hidden=none()>
            <select aria-label="How far to look back" on:change=look_back>{spans.collect_view()}</select>
            <button type="button" data-do="decide" on:click=start>{button}</button>
        </div>
        <p class="refused" role="alert">{refusal}</p>
    }
    .into_any()
}

/// Returns how many futures have run, and how fast.
fn effort(decisions: Decisions) -> String {
    let (tried, took_ms) = (decisions.report.read().tried, decisions.took_ms.get().max(1));
    let seconds = format!("{}.{}", took_ms / 1_000, took_ms % 1_000 / 100);
    format!(
        "{tried} futures tried in {seconds} s, {} a second",
        tried * 1_000 / took_ms
    )
}

fn mean_length(report: &DecisionReport) -> String {
    let ms = report.mean_length.0 / 1_000;
    format!("{ms} ms long on average")
}

fn result(decisions: Decisions) -> AnyView {
    let text = move |say: fn(&DecisionReport) -> String| -> Text { Box::new(move || decisions.report.with(say)) };
    let flag = move |is: fn(Decisions) -> bool| -> Flag { Box::new(move || is(decisions)) };
    let asked: Text = Box::new(move || decisions.asked.read().as_ref().map(label_of).unwrap_or_default());
    let effort: Text = Box::new(move || effort(decisions));
    let events = list(Box::new(move || {
        let event = |(title, detail): (String, String)| {
            item(
                format!("{title}{detail}"),
                move || view! { <li><span>{title}</span><small>{detail}</small></li> },
            )
        };
        decisions.report.get().events.into_iter().map(event).collect()
    }));
    let notes = list(Box::new(move || {
        let note = |note: String| item(note.clone(), move || view! { <p>{note}</p> });
        decisions.report.get().notes.into_iter().map(note).collect()
    }));
    let show = act(move || {
        if let Some(rise) = decisions.report.with_untracked(|report| report.rise) {
            send(Request::LookAt(Some(rise.to)));
            folding::reveal_timeline();
        }
    });
    let clear = act(move || {
        decisions.clear();
        // This button disappears.
        browser::focus("[data-do=decide]");
    });
    view! {
        <p class="decision-note" hidden=flag(|it| it.asked.read().is_some() || it.offered.read().all.is_empty())>
            "The page continues the run from many earlier instants with other random draws, and finds out how likely the outcome was."
        </p>
        <div class="decision-result" hidden=flag(|it| it.asked.read().is_none())>
            <p class="future-note">{asked}</p>
            <progress aria-label="Futures tried" max=text(|it| it.planned.max(1).to_string()) value=text(|it| it.tried.to_string())
                hidden=flag(|it| !it.is_running.get())></progress>
            <h4>{text(|it| it.headline.clone())}</h4>
            <ul>{events}</ul>
            {notes}
            <p hidden=flag(|it| it.is_running.get() || it.report.read().is_finished)>"Cancelled before the curve was finished."</p>
            <p class="future-note" data-effort="" hidden=flag(|it| it.report.read().tried == 0)><span>{effort}</span><span>{text(mean_length)}</span></p>
            <div class="future-acts">
                <button class="future-main" data-do="show decision" hidden=flag(|it| it.report.read().rise.is_none()) on:click=show>"Show this instant"</button>
                <button data-do="remove curve" on:click=clear>"Remove the curve"</button>
            </div>
        </div>
    }
    .into_any()
}
