//! The card of a link: each direction with its state, its delay and its loss.

use leptos::prelude::*;
use model::state::settings::Range;
use model::state::stage::halves::LinkChange;
use model::{Command, Model};
use page_protocol::Permission;
use raft_core::NodeId;
use shell::host::{model, send};
use shell::signals::signals;
use views::common::field;
use views::common::widgets::{act, current, flag, text};

use super::parts;

const DELAY: Range = Range { label: "Delay", unit: "ms", least: 0.0, most: 10_000.0, whole: true };
/// A link that loses everything is cut, and the ring shows it so.
const LOSS: Range = Range { label: "Loss", unit: "%", least: 0.0, most: 90.0, whole: true };

pub(super) fn body(one: NodeId, other: NodeId) -> AnyView {
    let hint = text(|model| {
        if model.can_tune_links() {
            "A change of the network in Settings makes all links alike again."
        } else {
            "You can set delay and loss in the present of your own cluster."
        }
        .to_owned()
    });
    view! {
        <div class="directions">{direction(one, other)}{direction(other, one)}</div>
        <p>
            <small>{hint}</small>
        </p>
    }
    .into_any()
}

fn direction(from: NodeId, to: NodeId) -> AnyView {
    let is_cut = move |model: &Model| model.shown().is_cut(from, to);
    let either = move |open: &'static str, cut: &'static str| {
        text(move |model| if is_cut(model) { cut } else { open }.to_owned())
    };
    // The delay in milliseconds, and the loss in percent.
    let values = Memo::new(move |_| {
        signals().changes.track();
        let link = model().link(from, to)?;
        Some(((link.delay_us as f64 / 1e3).round(), (link.loss * 100.0).round()))
    });
    let known = move || current(values).unwrap_or_default();
    let tune = move |(delay_ms, loss_percent): (f64, f64)| {
        let delay_ms = delay_ms as u64;
        let loss_percent = loss_percent as u64;
        send(Command::TuneLink { from, to, delay_ms, loss_percent });
    };
    let toggle = act(move || {
        let there = is_cut(&model());
        let back = model().shown().is_cut(to, from);
        change(from, to, !there, back);
    });
    let state = move |model: &Model| match (is_cut(model), known().1 > 0.0) {
        (true, _) => "Cut: no message arrives.",
        (false, true) => "Some messages get lost.",
        (false, false) => "Messages arrive.",
    };
    let name = move || format!("From {from} to {to}");
    view! {
        <div class=either("direction", "direction is-cut") role="group" aria-label=name() data-from=from.0.to_string()>
            <h4>{name()}</h4>
            <p>{text(move |model| state(model).to_owned())}</p>
            <button data-do="cut-direction" disabled=flag(is_forbidden) on:click=toggle>
                {either("Cut this direction", "Repair this direction")}
            </button>
            <fieldset disabled=flag(|model| !model.can_tune_links()) hidden=flag(move |_| current(values).is_none())>
                {field::number(
                    DELAY,
                    Box::new(move || known().0),
                    Box::new(move |delay| tune((delay, untrack(known).1))),
                )}
                {field::number(LOSS, Box::new(move || known().1), Box::new(move |loss| tune((untrack(known).0, loss))))}
            </fieldset>
        </div>
    }
    .into_any()
}

pub(super) fn actions(one: NodeId, other: NodeId) -> AnyView {
    let is_whole = move |model: &Model| model.shown().are_linked(one, other);
    let toggle = act(move || {
        let cuts = is_whole(&model());
        change(one, other, cuts, cuts);
    });
    let label = text(move |model| if is_whole(model) { "Cut both directions" } else { "Repair the link" }.to_owned());
    view! {
        <button data-do="cut-link" disabled=flag(is_forbidden) on:click=toggle>
            {label}
        </button>
    }
    .into_any()
}

/// Reports whether the shown challenge refuses changes of links.
fn is_forbidden(model: &Model) -> bool {
    let task = model.lesson().as_ref().filter(|view| !view.is_elsewhere).and_then(|view| view.task.as_ref());
    (task.and_then(|task| task.score.as_ref())).is_some_and(|score| !score.allowed.contains(&Permission::Links))
}

fn change(one: NodeId, other: NodeId, cuts_there: bool, cuts_back: bool) {
    parts::return_to_stage();
    send(Command::ChangeLinks(vec![LinkChange { one, other, cuts_there, cuts_back }]));
}
