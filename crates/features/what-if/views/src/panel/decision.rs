//! *When was it decided?*, behind *What if…*: the choice of an outcome, and what its futures show. The timeline has the
//! curve.

use leptos::prelude::*;
use model::Command;
use model::state::folds::Part;
use page_protocol::Request;
use shell::browser;
use shell::features::with_loaded;
use shell::host::send;
use shell::signals::signals;
use views::common::folding;
use views::common::widgets::{self, Flag, Text, act, clock, item, list};
use web_sys::Event;
use what_if::messages::{DecisionReport, OfferedOutcome};
use what_if::state::{Decision, DecisionCommand};

/// How far a person can look back, in seconds.
const SECONDS: [u8; 4] = [2, 5, 10, 30];

/// The whole section. It is folded on the simple stage.
#[component]
pub(crate) fn WhenDecided() -> impl IntoView {
    let is_open: Flag = Box::new(|| signals().unfolded.get().has(Part::Tools));
    view! {
        <details class="when-decided" open=is_open>
            <summary>"When was it decided?"</summary>
            <div class="decision">{form()}{result()}</div>
        </details>
    }
    .into_any()
}

fn with_decision<T>(look: impl FnOnce(&Decision) -> T) -> T {
    with_loaded(look)
}

fn is_running() -> bool {
    with_decision(|decision| decision.is_running)
}

fn label_of(outcome: &OfferedOutcome) -> String {
    format!("{} · {}", clock(outcome.at), outcome.title)
}

fn form() -> AnyView {
    // Until a person chooses an outcome, the list follows the shown instant.
    let picked = RwSignal::new(String::new());
    let seconds = RwSignal::new(SECONDS[0]);
    let chosen = move || {
        with_decision(|Decision { offered, .. }| {
            let own = offered.all.iter().find(|outcome| label_of(outcome) == *picked.read());
            own.or(offered.all.get(offered.latest)).cloned()
        })
    };
    let options = list(Box::new(move || {
        let option = |outcome: &OfferedOutcome| {
            let label = label_of(outcome);
            item(label.clone(), move || {
                let value = label.clone();
                let own = label.clone();
                let is_chosen: Flag = Box::new(move || chosen().is_some_and(|outcome| label_of(&outcome) == own));
                view! {
                    <option value=value prop:selected=is_chosen>
                        {label}
                    </option>
                }
            })
        };
        with_decision(|decision| decision.offered.all.iter().map(option).collect())
    }));
    let spans = SECONDS.map(|seconds| {
        view! { <option value=format!("{seconds}s")>{format!("look back {seconds} s")}</option> }
    });
    let pick = widgets::on(move |event: Event| picked.set(event_target_value(&event)));
    let look_back = widgets::on(move |event: Event| {
        seconds.set(event_target_value(&event).trim_end_matches('s').parse().unwrap_or(SECONDS[0]));
    });
    let start = act(move || {
        if untrack(is_running) {
            send(Command::CancelSearch);
        } else if let Some(outcome) = untrack(chosen) {
            send(DecisionCommand::Find(outcome, seconds.get_untracked()));
        }
    });
    let has_none = || with_decision(|decision| decision.offered.all.is_empty()) && !is_running();
    let none = move || -> Flag { Box::new(has_none) };
    let some: Flag = Box::new(move || !has_none());
    let button: Text = Box::new(move || if is_running() { "Cancel" } else { "Find out" }.to_owned());
    let refusal: Text = Box::new(|| with_decision(|decision| decision.refusal.clone()));
    view! {
        <p class="decision-note" hidden=some>
            "This run has no outcome to ask about yet: no election, no lost push and no violated guarantee."
        </p>
        <select aria-label="Outcome of the shown run" hidden=none() on:change=pick>
            {options}
        </select>
        <div class="future-limits" hidden=none()>
            <select aria-label="How far to look back" on:change=look_back>
                {spans.collect_view()}
            </select>
            <button type="button" data-do="decide" on:click=start>
                {button}
            </button>
        </div>
        <p class="refused" role="alert">
            {refusal}
        </p>
    }
    .into_any()
}

/// Returns how many futures have run, and how fast.
fn effort(decision: &Decision) -> String {
    let tried = decision.report.tried;
    let took_ms = decision.took_ms.max(1);
    let seconds = format!("{}.{}", took_ms / 1_000, took_ms % 1_000 / 100);
    format!("{tried} futures tried in {seconds} s, {} a second", tried * 1_000 / took_ms)
}

fn mean_length(report: &DecisionReport) -> String {
    let ms = report.mean_length.0 / 1_000;
    format!("{ms} ms long on average")
}

fn result() -> AnyView {
    let text = move |say: fn(&DecisionReport) -> String| -> Text {
        Box::new(move || with_decision(|decision| say(&decision.report)))
    };
    let flag = move |is: fn(&Decision) -> bool| -> Flag { Box::new(move || with_decision(is)) };
    let asked: Text = Box::new(|| with_decision(|decision| decision.asked.as_ref().map(label_of)).unwrap_or_default());
    let effort: Text = Box::new(|| with_decision(effort));
    let events = list(Box::new(move || {
        let event = |(title, detail): (String, String)| {
            item(format!("{title}{detail}"), move || {
                view! {
                    <li>
                        <span>{title}</span>
                        <small>{detail}</small>
                    </li>
                }
            })
        };
        with_decision(|decision| decision.report.events.clone()).into_iter().map(event).collect()
    }));
    let notes = list(Box::new(move || {
        let note = |note: String| item(note.clone(), move || view! { <p>{note}</p> });
        with_decision(|decision| decision.report.notes.clone()).into_iter().map(note).collect()
    }));
    let show = act(move || {
        if let Some(rise) = untrack(|| with_decision(|decision| decision.report.rise)) {
            send(Request::LookAt(Some(rise.to)));
            folding::reveal_timeline();
        }
    });
    let clear = act(move || {
        send(DecisionCommand::Clear);
        // This button disappears.
        browser::focus("[data-do=decide]");
    });
    view! {
        <p class="decision-note" hidden=flag(|decision| decision.asked.is_some() || decision.offered.all.is_empty())>
            "The page continues the run from many earlier instants with other random draws, and finds out how likely the outcome was."
        </p>
        <div class="decision-result" hidden=flag(|decision| decision.asked.is_none())>
            <p class="future-note">{asked}</p>
            <progress
                aria-label="Futures tried"
                max=text(|report| report.planned.max(1).to_string())
                value=text(|report| report.tried.to_string())
                hidden=flag(|_| !is_running())
            ></progress>
            <h4>{text(|report| report.headline.clone())}</h4>
            <ul>{events}</ul>
            {notes}
            <p hidden=flag(|decision| {
                is_running() || decision.report.is_finished
            })>"Cancelled before the curve was finished."</p>
            <p class="future-note" data-effort="" hidden=flag(|decision| decision.report.tried == 0)>
                <span>{effort}</span>
                <span>{text(mean_length)}</span>
            </p>
            <div class="future-acts">
                <button
                    class="future-main"
                    data-do="show decision"
                    hidden=flag(|decision| decision.report.rise.is_none())
                    on:click=show
                >
                    "Show this instant"
                </button>
                <button data-do="remove curve" on:click=clear>
                    "Remove the curve"
                </button>
            </div>
        </div>
    }
    .into_any()
}
