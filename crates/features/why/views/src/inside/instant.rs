//! The lower part of a card beside the unfolded timeline: the shown instant, with changes, messages in flight and
//! notes.

use leptos::html::Input;
use leptos::prelude::*;
use model::Model;
use model::state::inside::selection::Selection;
use model::state::panel::Panel;
use node::protocol::{Arriving, MessageAction};
use page_protocol::{ConfirmableAction, Request};
use raft_core::{Instant, NodeId};
use shell::host::{model, send};
use shell::signals::signals;
use story::flights::Flight;
use views::cards;
use views::common::field;
use views::common::widgets::{self, flag, item, panel_flag, panel_list, panel_text, pressed, request, text};

/// The whole panel.
#[component]
pub(crate) fn InstantPanel() -> impl IntoView {
    let name = NodeRef::<Input>::new();
    let note = NodeRef::<Input>::new();
    let is_present = || flag(|model| !model.shows_past());
    let run_name = Box::new(|| {
        let model = model();
        signals().panel.track();
        let panel = model.panel();
        panel.shown().map(|run| run.name.clone()).unwrap_or_default()
    });
    let pinned = Box::new(|| {
        let model = model();
        signals().version.track();
        let cluster = model.shown();
        cluster.moment.as_ref().map(|moment| moment.note.clone()).unwrap_or_default()
    });
    view! {
        <Changed />
        <OnTheWay />
        <div class="instant" role="group" aria-label="This instant" hidden=is_present()>
            <h4>"This instant"</h4>
            {field::line(note, "note", "Note at this instant", pinned, Request::Note)}
            {field::line(name, "name", "Name of this run", run_name, Request::Rename)}
            <button
                data-do="go-live"
                disabled=flag(are_processes)
                title=text(|model| {
                    if are_processes(model) {
                        "Server processes cannot be rolled back. To start a branch from here, act on a node.".to_owned()
                    } else {
                        "Let real Workers continue from this instant. The page asks first.".to_owned()
                    }
                })
                on:click=request(|| Request::Ask(ConfirmableAction::GoLive))
            >
                "Go on live from here"
            </button>
            <button
                data-do="add-step"
                title="Write a lesson about this run"
                on:click=widgets::act(learn_views::add_step)
            >
                "Add a step"
            </button>
        </div>
        <Notes />
    }
}

fn are_processes(model: &Model) -> bool {
    model.live().are_processes()
}

/// An action on the selected message: the action, the name by which tests find its button, and the label.
type Operation = (MessageAction, &'static str, &'static str);

const OPERATIONS: [Operation; 5] = [
    (MessageAction::Drop, "operate drop", "Drop it"),
    (MessageAction::Hold, "operate hold", "Hold it"),
    (MessageAction::Release, "operate release", "Release it"),
    (MessageAction::Duplicate, "operate duplicate", "Duplicate it"),
    (MessageAction::Deliver, "operate deliver", "Deliver it now"),
];

/// The messages in flight, and the timers.
#[component]
fn OnTheWay() -> impl IntoView {
    Effect::new(|| {
        signals().version.track();
    });
    let none = "Stop time or show the past to drop, hold, duplicate or deliver messages here.";
    panel_list(move |panel| {
        vec![match panel.on_the_way {
            Some(_) => item("messages".to_owned(), || view! { <Messages /> }),
            None => item(String::new(), move || view! { <p class="hint">{none}</p> }),
        }]
    })
}

#[component]
fn Messages() -> impl IntoView {
    let counted = |panel: &Panel| match &panel.on_the_way {
        Some(all) if all.messages.is_empty() => "no messages".to_owned(),
        Some(all) if all.more > 0 => format!("and {} more", all.more),
        _ => String::new(),
    };
    let fire = widgets::on(|event: web_sys::Event| {
        if let Ok(node) = event_target_value(&event).parse() {
            send(trace::UserAction::FireTimer(NodeId(node)));
        }
    });
    view! {
        <div class="surgery" role="group" aria-label="On the way">
            <h4>"On the way"</h4>
            {panel_list(|panel| {
                let messages = panel.on_the_way.iter().flat_map(|all| &all.messages);
                messages.map(|(to, arriving)| message(*to, *arriving)).collect()
            })}
            <span class="now" hidden=panel_flag(move |panel| counted(panel).is_empty())>
                {panel_text(counted)}
            </span>
            <select data-say="fire" aria-label="Fire a timer" prop:value="" on:change=fire>
                <option value="">"fire the timer of…"</option>
                {panel_list(|panel| panel.timeline.members.iter().copied().map(widgets::node_option).collect())}
            </select>
            <p
                class="hint"
                hidden=flag(|model| !model.options().features.pre_vote && !model.options().features.check_quorum)
            >
                "A fired timer elects nobody while the other nodes hear a leader: they refuse their votes. To change the leader, choose Make leader on the card of a node."
            </p>
        </div>
    }
}

/// Returns the actions that are possible for the selected message.
pub(crate) fn held_operations(panel: &Panel) -> impl Iterator<Item = Operation> {
    let held = grabbed(panel).map(|(_, arriving)| arriving.arrives == Instant::NEVER);
    OPERATIONS.into_iter().filter(move |(action, ..)| match (action, held) {
        (_, None) => false,
        (MessageAction::Hold | MessageAction::Duplicate, Some(held)) => !held,
        (MessageAction::Release, Some(held)) => held,
        (MessageAction::Drop | MessageAction::Deliver, _) => true,
    })
}

/// Returns the selected message and its receiver, if it is still in flight.
pub(crate) fn grabbed(panel: &Panel) -> Option<&(NodeId, Arriving)> {
    let all = panel.on_the_way.as_ref()?;
    all.messages.iter().find(|(_, arriving)| Some(arriving.message) == all.grabbed)
}

fn name_of(arriving: &Arriving) -> String {
    match arriving.summary.label() {
        label if label.is_empty() => "heartbeat".to_owned(),
        label => label,
    }
}

fn message(to: NodeId, arriving: Arriving) -> widgets::Item {
    let id = arriving.message;
    let held = if arriving.arrives == Instant::NEVER { " (held)" } else { "" };
    let label = format!("{} → {} {}{held}", id.from.0, to.0, name_of(&arriving));
    let name = format!("grab {} {} {} {}", to.0, id.from.0, id.boot, id.number);
    let is_grabbed = move |panel: &Panel| panel.on_the_way.as_ref().is_some_and(|all| all.grabbed == Some(id));
    item(format!("{name} {label}"), move || {
        view! {
            <button
                data-do=name
                aria-pressed=panel_text(move |panel| pressed(is_grabbed(panel)))
                title=format!("{} → {to}: {}", id.from, arriving.summary)
                on:click=widgets::act(move || cards::open_card(Selection::Message((&Flight::to(to, &arriving)).into())))
            >
                {label}
            </button>
        }
    })
}

/// The changes since the instant that was shown before.
#[component]
fn Changed() -> impl IntoView {
    view! {
        <div class="changed" role="status" hidden=panel_flag(|panel| panel.changed.is_empty())>
            <h4>"Changed "<small>"since the instant shown before"</small></h4>
            {panel_list(|panel| {
                let changes = panel.changed.iter().cloned().enumerate();
                changes
                    .map(|(position, text)| item(format!("{position} {text}"), move || view! { <span>{text}</span> }))
                    .collect()
            })}
        </div>
    }
}

/// The notes of the shown run.
#[component]
fn Notes() -> impl IntoView {
    view! {
        <div
            class="notes"
            role="group"
            aria-label="Notes"
            hidden=panel_flag(|panel| panel.shown().is_none_or(|run| run.notes.is_empty()))
        >
            {panel_list(|panel| {
                let notes = panel.shown().map(|run| run.notes.clone()).unwrap_or_default();
                notes
                    .into_iter()
                    .map(|(at, note)| {
                        let label = format!("{:.3} s: {note}", at.0 as f64 / 1e6);
                        item(
                            format!("{} {note}", at.0),
                            move || {
                                view! {
                                    <button
                                        data-do=format!("at {}", at.0)
                                        title="Show this instant"
                                        on:click=request(move || Request::LookAt(Some(at)))
                                    >
                                        <span data-own-text="">{label}</span>
                                    </button>
                                }
                            },
                        )
                    })
                    .collect()
            })}
        </div>
    }
}
