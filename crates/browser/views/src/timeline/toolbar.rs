//! The tools above the timeline: how time runs, where to go, and what is drawn. They are the same for the present, the
//! past and branches.

use leptos::html::Input;
use leptos::prelude::*;
use model::state::panel::Panel;
use page_protocol::{AxisMode, Kinds, Request, ViewRequest};
use raft_core::NodeId;
use shell::host::{model, send};
use web_sys::Event;

use super::transport::Transport;
use crate::common::field;
use crate::common::widgets::{self, item, panel_flag, panel_list, panel_text, pressed, request};

/// The events to go to: the name, and the key that goes to the next one. The capital letter goes to the previous one.
const GOALS: [(&str, Option<&str>); 7] = [
    ("any event", None),
    ("election", Some("e")),
    ("commit", Some("c")),
    ("message", Some("m")),
    ("crash", Some("x")),
    ("snapshot", Some("snapshot")),
    ("violation", Some("v")),
];

/// The time axes: the name by which tests find the option, its label, and the axis.
const AXES: [(&str, &str, AxisMode); 3] = [
    ("real", "real time", AxisMode::Real),
    ("warped", "stretched where much happens", AxisMode::Warped),
    ("order", "one step an event", AxisMode::Order),
];

/// Returns the switch of one kind.
type OneKind = fn(&mut Kinds) -> &mut bool;

/// The kinds of events that can be hidden.
const KINDS: [(&str, OneKind); 6] = [
    ("messages", |kinds| &mut kinds.messages),
    ("elections", |kinds| &mut kinds.elections),
    ("log entries", |kinds| &mut kinds.log),
    ("flushes to disk", |kinds| &mut kinds.flushes),
    ("client calls", |kinds| &mut kinds.clients),
    ("faults", |kinds| &mut kinds.faults),
];

fn key(key: &str) -> Request {
    Request::View(ViewRequest::Key(key.to_owned()))
}

/// The whole row.
#[component]
pub(crate) fn Toolbar() -> impl IntoView {
    let search = NodeRef::<Input>::new();
    view! {
        <Transport />
        <Goals />
        <div class="group">
            <button data-do="key s" aria-label="Zoom out" title="Zoom out (S)" on:click=request(|| key("s"))>
                "−"
            </button>
            <button data-do="key w" aria-label="Zoom in" title="Zoom in (W)" on:click=request(|| key("w"))>
                "+"
            </button>
            <button data-do="key f" title="Show the whole run (F)" on:click=request(|| key("f"))>
                "Fit"
            </button>
            <button
                data-do="follow"
                title="Keep the present in view"
                aria-pressed=panel_text(|panel| pressed(panel.timeline.follows))
                on:click=request(follow)
            >
                "Follow"
            </button>
        </div>
        <Axis />
        <details class="filters">
            <summary>"Filter"</summary>
            <div class="files-menu">
                <Filters />
            </div>
        </details>
        {field::search(search, Box::new(|text| send(Request::View(ViewRequest::Search(text)))))}
    }
}

/// Starts or stops to follow the present.
fn follow() -> Request {
    if model().panel().timeline.follows { Request::View(ViewRequest::Stay) } else { key("End") }
}

/// Buttons for the previous and the next event of a kind.
#[component]
fn Goals() -> impl IntoView {
    let goal = RwSignal::new(0);
    let go = move |later: bool| {
        request(move || match GOALS[goal.get_untracked()].1 {
            None => Request::Step { later },
            Some(next) if later => key(next),
            Some(next) => key(&next.to_uppercase()),
        })
    };
    let choose = widgets::on(move |event: Event| goal.set(event_target_value(&event).parse().unwrap_or(0)));
    view! {
        <div class="group" role="group" aria-label="Go to">
            <button
                data-do="go before"
                aria-label="The one before"
                title="The previous one (Shift and the key of its kind)"
                on:click=go(false)
            >
                "‹"
            </button>
            <select data-say="goal" aria-label="What to go to" on:change=choose>
                {GOALS
                    .iter()
                    .enumerate()
                    .map(|(position, (name, _))| view! { <option value=position>{*name}</option> })
                    .collect_view()}
            </select>
            <button
                data-do="go after"
                aria-label="The next"
                title="The next (E election, C commit, M message, X crash, V violation)"
                on:click=go(true)
            >
                "›"
            </button>
        </div>
    }
}

#[component]
fn Axis() -> impl IntoView {
    let lay_out = widgets::on(|event: Event| {
        let chosen = event_target_value(&event);
        if let Some((_, _, mode)) = AXES.iter().find(|(name, ..)| *name == chosen) {
            send(Request::View(ViewRequest::Axis(*mode)));
        }
    });
    let axis = |panel: &Panel| {
        let shown = AXES.iter().find(|(_, _, mode)| *mode == panel.timeline.axis);
        shown.map_or("", |(name, ..)| name).to_owned()
    };
    view! {
        <select
            data-say="axis"
            aria-label="Time axis"
            title="How the time axis is drawn"
            prop:value=panel_text(axis)
            on:change=lay_out
        >
            {AXES.iter().map(|(name, label, _)| view! { <option value=*name>{*label}</option> }).collect_view()}
        </select>
    }
}

#[component]
fn Filters() -> impl IntoView {
    let client = |event: Event| {
        let client = event_target_value(&event).parse().ok();
        send(Request::View(ViewRequest::Client(client)));
    };
    let shown_client = |panel: &Panel| panel.timeline.client.map(|client| client.to_string()).unwrap_or_default();
    view! {
        {KINDS
            .iter()
            .map(|(name, of)| tick(
                (*name).to_owned(),
                move |panel| !*of(&mut panel.timeline.hidden.clone()),
                move |shown| {
                    let mut hidden = model().panel().timeline.hidden;
                    *of(&mut hidden) = !shown;
                    ViewRequest::Hide(hidden)
                },
            ))
            .collect_view()}
        {tick("each heartbeat".to_owned(), |panel| panel.timeline.heartbeats, ViewRequest::Heartbeats)}
        {panel_list(|panel| {
            panel
                .timeline
                .members
                .iter()
                .map(|&node: &NodeId| item(
                    node.0.to_string(),
                    move || tick(
                        node.to_string(),
                        move |panel| !panel.timeline.hidden_nodes.contains(&node),
                        move |shown| ViewRequest::Lane(node, shown),
                    ),
                ))
                .collect()
        })}
        <select data-say="client" aria-label="Client" prop:value=panel_text(shown_client) on:change=widgets::on(client)>
            <option value="">"every client"</option>
            {panel_list(|panel| {
                panel
                    .timeline
                    .clients
                    .iter()
                    .map(|&client| item(
                        client.to_string(),
                        move || view! { <option value=client.to_string()>{format!("client {client}")}</option> },
                    ))
                    .collect()
            })}
        </select>
    }
}

/// A checkbox for something that can be hidden.
fn tick(
    label: String,
    is_on: impl Fn(&Panel) -> bool + Send + 'static,
    does: impl Fn(bool) -> ViewRequest + 'static,
) -> AnyView {
    let changed = widgets::on(move |event: Event| send(Request::View(does(event_target_checked(&event)))));
    view! {
        <label>
            <input type="checkbox" prop:checked=panel_flag(is_on) on:change=changed />
            " "
            {label}
        </label>
    }
    .into_any()
}
