//! The search for a future, behind *What if…*: a question, the result of its search, and the earlier questions.

use leptos::prelude::*;
use page_protocol::{FUTURES_MAX, FoundFuture, FutureFault, FutureOutcome, FutureQuestion, Request};
use raft_core::Instant;
use web_sys::{Event, KeyboardEvent};

use super::possibility::possibility;
use crate::model::searches::{SearchCommand, Searches};
use crate::shell::browser;
use crate::shell::host::send;
use crate::shell::signals::signals;
use crate::shell::typed_text;
use crate::state::rules::exhaustive::effort;
use crate::state::what_if::fault_search::{self, AllStates, GOALS, Inquiry};
use crate::views::common::widgets::{self, Text, act, clock, item, list, pressed, with_searches};

const KINDS: [(FutureFault, &str, &str); 4] = [
    (FutureFault::Crash, "crash", "A node crashes, and may restart"),
    (FutureFault::Cut, "cut", "Links are cut, and may be repaired"),
    (FutureFault::Drop, "drop", "Messages of one node are lost in flight"),
    (FutureFault::Delay, "delay", "Links from one node become slow"),
];

/// The whole section.
#[component]
pub(crate) fn AskTheFuture() -> impl IntoView {
    let shown = list(Box::new(|| {
        let is_shown = |it: &&Inquiry| it.number == with_searches(|searches| searches.futures.shown);
        let shown = with_searches(|searches| searches.futures.all.iter().find(is_shown).cloned());
        Vec::from_iter(shown.map(|it| {
            let stage = (it.outcome.is_some(), it.is_impossible());
            item(format!("{}/{stage:?}", it.number), move || result(it))
        }))
    }));
    let earlier = list(Box::new(|| {
        let all = with_searches(|searches| searches.futures.all.clone());
        Vec::from_iter(all.into_iter().map(|it| item(it.number.to_string(), move || row(&it))))
    }));
    let is_new = || with_searches(|searches| searches.futures.all.is_empty());
    view! {
        {form()}
        <p class="future-intro" hidden=move || !is_new()>
            "The search continues a copy of the cluster from the shown instant, thousands of times, each time with other faults. The cluster itself is not touched."
        </p>
        {shown}
        <div class="future-asked" hidden=is_new>
            <h3>"You have asked"</h3>
            {earlier}
        </div>
    }
}

fn goals() -> Vec<(String, String)> {
    fault_search::goals(signals().shown_members.get())
}

fn name_of(goal: &str) -> Option<String> {
    goals().into_iter().find(|(known, _)| known == goal).map(|(_, name)| name)
}

fn form() -> AnyView {
    let question = RwSignal::new(FutureQuestion {
        goal: typed_text::stored("goal").unwrap_or_else(|| GOALS[0].0.to_owned()),
        faults: 3,
        seconds: 2,
        kinds: KINDS[..3].iter().map(|(kind, ..)| *kind).collect(),
    });
    let goal = move || question.read().goal.clone();
    let set_goal = move || {
        widgets::on(move |event: Event| {
            let goal = event_target_value(&event);
            typed_text::store("goal", &goal);
            question.write().goal = goal;
            send(SearchCommand::ForgetRefusal);
        })
    };
    let options = list(Box::new(move || {
        let option = |(value, name): (String, String)| {
            item(value.clone(), move || {
                let own = value.clone();
                view! {
                    <option value=value prop:selected=move || goal() == own>
                        {name}
                    </option>
                }
            })
        };
        goals().into_iter().map(option).collect()
    }));
    let kinds = KINDS.map(|(kind, name, title)| {
        let toggle = act(move || {
            let kinds = &mut question.write().kinds;
            if kinds.contains(&kind) {
                kinds.retain(|other| *other != kind);
            } else {
                kinds.push(kind);
            }
        });
        view! {
            <button
                type="button"
                title=title
                aria-pressed=move || pressed(question.read().kinds.contains(&kind))
                on:click=toggle
            >
                {name}
            </button>
        }
    });
    let is_running = || with_searches(Searches::finds_future);
    // The form is never submitted, because the sandbox of a frame may forbid that.
    let search = move || {
        if untrack(is_running) {
            return send(SearchCommand::Cancel);
        }
        let question = question.get_untracked();
        let name = untrack(|| name_of(&question.goal));
        send(SearchCommand::FindFuture(question, name));
    };
    let enter = widgets::on(move |event: KeyboardEvent| {
        if event.key() == "Enter" && !event.is_composing() {
            event.prevent_default();
            search();
        }
    });
    view! {
        <form>
            <label for="future-goal">"Find a future in which"</label>
            <select id="future-goal" on:change=set_goal()>
                {options}
                <option value="" prop:selected=move || name_of(&goal()).is_none()>
                    "your own sentence holds"
                </option>
            </select>
            <input
                type="text"
                aria-label="The goal as a sentence that you can change"
                aria-describedby="future-refusal"
                maxlength="300"
                spellcheck="false"
                autocapitalize="off"
                autocomplete="off"
                placeholder="node 2 leads and a follower lags"
                prop:value=goal
                on:input=set_goal()
                on:keydown=enter
            />
            <div class="future-limits">
                {limit("Most faults", &[1, 2, 3, 4, 5, 6, 8], within_faults, question, |question| &mut question.faults)}
                {limit(
                    "Longest time",
                    &[1, 2, 3, 5, 10, 30],
                    within_seconds,
                    question,
                    |question| &mut question.seconds,
                )}
            </div>
            <div class="future-kinds">
                <div role="group" aria-label="Kinds of faults">
                    {kinds.collect_view()}
                </div>
                <button type="button" class="future-main" data-do="search future" on:click=act(search)>
                    {move || if is_running() { "Cancel" } else { "Search" }}
                </button>
            </div>
            <p id="future-refusal" class="refused" role="alert">
                {|| with_searches(|searches| searches.futures.refusal.clone())}
            </p>
        </form>
    }
    .into_any()
}

fn within_faults(faults: u8) -> String {
    match faults {
        1 => "within 1 fault".to_owned(),
        _ => format!("within {faults} faults"),
    }
}

fn within_seconds(seconds: u8) -> String {
    format!("within {seconds} s")
}

/// A list of the values for one field of the question.
fn limit(
    label: &'static str,
    values: &[u8],
    name: fn(u8) -> String,
    question: RwSignal<FutureQuestion>,
    field: fn(&mut FutureQuestion) -> &mut u8,
) -> AnyView {
    let first = *field(&mut question.get_untracked());
    let choose = widgets::on(move |event: Event| {
        *field(&mut question.write()) = event_target_value(&event).parse().unwrap_or(first)
    });
    let options = values.iter().map(|&value| {
        view! {
            <option value=value.to_string() selected=value == first>
                {name(value)}
            </option>
        }
    });
    view! {
        <select aria-label=label on:change=choose>
            {options.collect_view()}
        </select>
    }
    .into_any()
}

/// Returns a text that follows the progress of a search.
fn progress(number: u32, text: fn(&Inquiry) -> String) -> Text {
    Box::new(move || {
        let found = with_searches(|searches| searches.futures.all.iter().find(|it| it.number == number).map(text));
        found.unwrap_or_default()
    })
}

fn all_states_effort(inquiry: &Inquiry) -> String {
    match inquiry.all_states {
        AllStates::Running(so_far) => effort(so_far),
        _ => String::new(),
    }
}

fn goal_of(inquiry: &Inquiry) -> AnyView {
    match inquiry.name.clone() {
        Some(name) => view! { <span>{name}</span> }.into_any(),
        None => view! { <span data-own-text="">{inquiry.question.goal.clone()}</span> }.into_any(),
    }
}

fn result(inquiry: Inquiry) -> AnyView {
    let (number, found) = (inquiry.number, inquiry.found());
    let open = found.map(|found| {
        let branch = found.branch.clone();
        let open = act(move || {
            send(Request::OpenFuture(branch.clone()));
        });
        view! {
            <button class="future-main" data-do="open future" on:click=open>
                "Open as a branch"
            </button>
        }
    });
    let again = match &inquiry.outcome {
        Some(FutureOutcome::Found(found)) if !found.comes_by_itself => Some("Another"),
        Some(FutureOutcome::NotFound | FutureOutcome::Cancelled) => Some("Try more futures"),
        _ => None,
    };
    let again = again.map(|label| {
        let again = act(move || {
            send(SearchCommand::FindAnotherFuture(number));
            // This button disappears.
            browser::focus("[data-do='search future']");
        });
        view! {
            <button data-do="another future" on:click=again>
                {label}
            </button>
        }
    });
    // The limits of the question must not pass for the bounds of an "impossible".
    let is_impossible = inquiry.is_impossible();
    let from = format!("From {} at {}", inquiry.start.name, clock(inquiry.start.at));
    let class = if found.is_some_and(|found| found.violation.is_some()) { "bad" } else { "" };
    view! {
        <div class="future-result">
            <h3>{inquiry.headline()}</h3>
            <p class="future-note">
                <span>{from}</span>
                <span hidden=is_impossible>{within_faults(inquiry.question.faults)}</span>
                <span hidden=is_impossible>{within_seconds(inquiry.question.seconds)}</span>
            </p>
            <p class="future-note">{progress(number, Inquiry::effort)}</p>
            <progress
                aria-label="Futures tried"
                max=FUTURES_MAX.to_string()
                value=progress(number, |it| it.tried.to_string())
                hidden=inquiry.outcome.is_some()
            ></progress>
            <p class="future-note" hidden=inquiry.outcome.is_some() || is_impossible>
                {progress(number, all_states_effort)}
            </p>
            {inquiry.possibility().map(possibility)}
            {found.map(|found| story(found, goal_of(&inquiry)))}
            <p class=class>{inquiry.explanation().to_owned()}</p>
            <div class="future-acts">{open}{again}</div>
        </div>
    }
    .into_any()
}

fn story(found: &FoundFuture, goal: AnyView) -> AnyView {
    let line = |class: String, at: Instant, text: AnyView| {
        view! {
            <li class=class>
                <span class="num">{clock(at)}</span>
                <i></i>
                {text}
            </li>
        }
    };
    let lines = found.lines.iter().map(|it| {
        let class = it.term.map_or_default(|term| format!("decision t{}", term.0 % 5));
        line(class, it.at, view! { <span>{it.text.clone()}</span> }.into_any())
    });
    let strokes =
        found.picture.iter().map(|stroke| view! { <path class=stroke.class.clone() d=stroke.path.clone() /> });
    view! {
        <div class="future-story">
            <svg viewBox="0 0 240 110" preserveAspectRatio="none" aria-hidden="true">
                {strokes.collect_view()}
            </svg>
            <ol>{lines.collect_view()}{line("future-goal".to_owned(), found.at, goal)}</ol>
        </div>
    }
    .into_any()
}

fn row(inquiry: &Inquiry) -> AnyView {
    let number = inquiry.number;
    view! {
        <button
            aria-current=move || pressed(with_searches(|searches| searches.futures.shown) == number)
            on:click=act(move || send(SearchCommand::ShowFuture(number)))
        >
            {goal_of(inquiry)}
            <small>{progress(number, Inquiry::headline)}</small>
        </button>
    }
    .into_any()
}
