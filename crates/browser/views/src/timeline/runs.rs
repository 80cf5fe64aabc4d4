//! The row above the timeline: all runs, and the actions on the shown one. It is empty until the recorder has reported.

use leptos::html::Div;
use leptos::prelude::*;
use model::Model;
use model::state::panel::{self, Panel};
use page_protocol::{ConfirmableAction, LIVE, Request, RunSummary};
use raft_core::Instant;
use shell::browser;
use shell::host::{model, send};
use shell::signals::signals;
use wasm_bindgen::JsCast;
use wasm_bindgen::prelude::Closure;
use web_sys::ResizeObserver;

use crate::common::dialog;
use crate::common::widgets::{
    self, RequestButton, act, flag, item, panel_flag, panel_list, panel_text, pressed, request,
};

/// The whole row.
#[component]
pub(crate) fn Runs() -> impl IntoView {
    panel_list(|panel| {
        let row = panel.is_there.then(|| item(String::new(), || view! { <Row /> }));
        row.into_iter().collect()
    })
}

#[component]
fn Row() -> impl IntoView {
    let shown = Memo::new(|_| {
        let model = model();
        signals().panel.track();
        let panel = model.panel();
        (panel.shown().map(|run| run.id), panel.runs.len())
    });
    Effect::new(move || {
        shown.track();
        browser::next_frame(reveal_shown_run);
    });
    let list = NodeRef::<Div>::new();
    list.on_load(|list| {
        let resized = Closure::<dyn FnMut()>::new(reveal_shown_run).into_js_value();
        if let Ok(observer) = ResizeObserver::new(resized.unchecked_ref()) {
            observer.observe(&list);
        }
    });
    view! {
        <div class="runs" node_ref=list role="group" aria-label="Runs">
            {panel_list(|panel| panel.runs.iter().cloned().map(run).collect())}
        </div>
        <Clusters />
        <Branch />
        <span
            class="kept"
            role="note"
            title="How much of this run is stored, and how much memory this takes. When the memory is full, the oldest part is dropped. Unless the disks are in memory, branches, notes and opened runs are also saved, up to 16 MB, so a reload keeps them."
        >
            {panel_text(|panel| panel.retained.to_string())}
        </span>
        <button class="legend-button" data-do="legend" on:click=act(|| dialog::open(dialog::LEGEND))>
            "Legend"
        </button>
    }
}

/// Scrolls the list of runs until the shown one is whole.
fn reveal_shown_run() {
    if let Some((list, tab)) = browser::find(".runs").zip(browser::find(".runs > [aria-pressed=true]")) {
        let (room, tab) = (list.get_bounding_client_rect(), tab.get_bounding_client_rect());
        let by = (tab.right() - room.right()).max(0.0).ceil().min(tab.left() - room.left());
        list.set_scroll_left(list.scroll_left() + by as i32);
    }
}

/// The button that shows a run.
fn run(run: RunSummary) -> widgets::Item {
    let (id, is_edited, is_ablated, is_altered) = (run.id, run.is_edited, run.is_ablated, run.is_altered);
    let title = match (run.branched_from, run.span) {
        (Some((_, at)), _) if !run.acts.is_empty() => {
            format!("branched at {:.3} s: {}", seconds(at), run.acts.join("; "))
        }
        (_, Some((first, end))) => {
            format!("{:.3} s to {:.3} s, {:.1} MB", seconds(first), seconds(end), run.bytes as f64 / 1e6)
        }
        _ => "The real cluster".to_owned(),
    };
    let branched_from = run.branched_from.map(|(_, at)| format!("from {:.1} s", seconds(at)));
    let name = panel::label(&run);
    let is_own = panel::is_own_name(&run.name);
    let is_shown = move |panel: &Panel| panel.shown().is_some_and(|shown| shown.id == id);
    item(format!("{} {name} {title} {is_edited} {is_ablated} {is_altered}", id.0), move || {
        view! {
            <button
                data-do=format!("show {}", id.0)
                title=title
                aria-pressed=panel_text(move |panel| pressed(is_shown(panel)))
                on:click=request(move || Request::Show(id))
            >
                <span data-own-text=is_own>{name}</span>
                {(id == LIVE)
                    .then(|| {
                        view! {
                            <small hidden=flag(|model| !model.shows_past() || shows_other_run(model))>"its past"</small>
                        }
                    })}
                {branched_from.map(|text| view! { <small>{text}</small> })}
                {is_edited.then(|| view! { <small class="ablated">"edited"</small> })}
                {is_ablated.then(|| view! { <small class="ablated">"rule off"</small> })}
                {is_altered.then(|| view! { <small class="ablated">"altered"</small> })}
            </button>
        }
    })
}

/// Reports whether another run than the live one is shown.
fn shows_other_run(model: &Model) -> bool {
    model.shown().moment.as_ref().is_some_and(|moment| moment.run != LIVE)
}

/// The actions on the shown branch. While the live run is shown, the buttons are disabled but stay in place.
#[component]
fn Branch() -> impl IntoView {
    let is_live = || flag(|model| !shows_other_run(model));
    let does =
        |what: &'static str, run: Option<page_protocol::RunId>| run.map_or_default(|run| format!("{what} {}", run.0));
    let delete = act(|| {
        let model = model();
        let run = model.shown().moment.as_ref().map(|moment| moment.run);
        if let Some(run) = run.filter(|run| *run != LIVE) {
            send(Request::Delete(run));
        }
    });
    view! {
        <div class="group" role="group" aria-label="The branch that is shown">
            <button data-do="extend" disabled=is_live() data-word="extend" on:click=request(|| Request::Extend)>
                "Extend 2 s"
            </button>
            <button
                data-do=panel_text(move |panel| does(
                    "delete",
                    panel.shown().map(|run| run.id).filter(|run| *run != LIVE),
                ))
                disabled=is_live()
                data-next="[data-do=undelete]"
                title="Delete this run and its branches. You can undo this."
                on:click=delete
            >
                "Delete"
            </button>
        </div>
    }
}

/// The choice between the tab's own cluster and those that were started from other people's runs, if there are any.
#[component]
fn Clusters() -> impl IntoView {
    let choice = |name: Option<String>, label: String, title: &'static str| {
        let (does, open) = (name.clone(), name.clone());
        let named = name.map_or("cluster".to_owned(), |name| format!("cluster {name}"));
        item(format!("{named} {label}"), move || {
            view! {
                <button
                    data-do=named
                    title=title
                    aria-pressed=panel_text(move |panel| pressed(panel.clusters.open == open))
                    on:click=request(move || Request::OpenCluster(does.clone()))
                >
                    {label}
                </button>
            }
        })
    };
    let is_alone = |panel: &Panel| panel.clusters.others.is_empty() && panel.clusters.open.is_none();
    view! {
        <div class="runs clusters" role="group" aria-label="Clusters" hidden=panel_flag(is_alone)>
            {panel_list(move |panel| {
                let mut items = vec![choice(None, "Your cluster".to_owned(), "Open this tab's own cluster")];
                for cluster in panel.clusters.others.clone() {
                    let is_open = panel.clusters.open.as_ref() == Some(&cluster.name);
                    let label = format!("Beside: {}", cluster.title);
                    items.push(choice(Some(cluster.name.clone()), label, "Open this cluster"));
                    if !is_open {
                        let name = format!("drop-cluster {}", cluster.name);
                        items
                            .push(
                                item(
                                    name.clone(),
                                    move || {
                                        view! {
                                            <RequestButton
                                                name
                                                label="×"
                                                title=format!("Delete {}", cluster.title)
                                                does=Request::Ask(ConfirmableAction::DeleteCluster(cluster.name))
                                            />
                                        }
                                    },
                                ),
                            );
                    }
                }
                items
            })}
        </div>
    }
}

fn seconds(at: Instant) -> f64 {
    at.0 as f64 / 1e6
}
