//! In a narrow window: the selection in one line, with the actions for it. Its card has no room there.

use leptos::prelude::*;
use page_protocol::Request;
use raft_core::NodeId;

use crate::control::app::{App, app};
use crate::state::inside::selection::{Selection, SideTab};
use crate::views::common::panel_tabs::{self, PanelTab};
use crate::views::common::widgets::{act, flag, item, panel_list, text};
use crate::views::inside::instant::{grabbed, held_operations, name_of_grabbed};
use crate::views::ring::node_acts::{self, NodeAct};
use crate::views::stage::next_step::NextStep;

/// The actions on a node. Its card has further ones.
const NODE_ACTS: [NodeAct; 3] = [node_acts::CRASH, node_acts::PAUSE, node_acts::ISOLATE];

/// The whole sheet.
#[component]
pub(crate) fn Sheet() -> impl IntoView {
    let more = act(|| {
        app().signals.side_tab.set(SideTab::Inside);
        panel_tabs::show(PanelTab::Console);
    });
    let node_acts = NODE_ACTS.map(|node_act| {
        let NodeAct { label, does, .. } = node_act;
        view! {
            <button disabled=flag(move |app| chosen_node(app).is_none_or(|id| !node_act.can_be_done(app, id)))
                on:click=act(move || { chosen_node(&app()).map(does); })>
                {text(move |app| chosen_node(app).map_or("", |id| label(app, id)).to_owned())}
            </button>
        }
    });
    view! {
        <div hidden=flag(is_chosen)>
            <NextStep is_on_stage=false />
            <p class="hint">"Tap a node's row, an arrow or a log entry. It is explained here."</p>
        </div>
        <div class="chosen" hidden=flag(|app| !is_chosen(app))>
            <b>{text(|app| {
                app.signals.panel.track();
                name_of_grabbed(&app.panel.borrow()).unwrap_or_else(|| app.signals.selected.read().title(&app.shown()))
            })}</b>
            <button on:click=more>"More"</button>
            <button aria-label="Choose nothing" on:click=act(|| app().clear_selection())>"×"</button>
        </div>
        <div class="acts" hidden=flag(|app| !holds_message(app))>
            {panel_list(|panel| {
                held_operations(panel).map(|(action, name, label)| item(name.to_owned(), move || view! {
                    <button on:click=act(move || app().request(Request::AlterMessage(action)))>{label}</button>
                })).collect()
            })}
        </div>
        <div class="acts" hidden=flag(|app| holds_message(app) || chosen_node(app).is_none())>{node_acts.collect_view()}</div>
    }
}

fn is_chosen(app: &App) -> bool {
    app.signals.selected.get() != Selection::Leader || holds_message(app)
}

fn holds_message(app: &App) -> bool {
    app.signals.panel.track();
    grabbed(&app.panel.borrow()).is_some()
}

fn chosen_node(app: &App) -> Option<NodeId> {
    match app.signals.selected.get() {
        Selection::Node(id) => Some(id),
        _ => None,
    }
}
