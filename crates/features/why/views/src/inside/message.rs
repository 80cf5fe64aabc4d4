//! The card of a message: its fields, what its receiver does with it, and what a person can do to it.

use leptos::prelude::*;
use page_protocol::Request;
use shell::host::{model, send};
use shell::signals::signals;
use shell::{browser, replies};
use story::cards::SentMessage;
use views::common::widgets::{act, current, item, panel_list, text};
use why::messages::{LookInside, MessageCard};

use super::instant::{grabbed, held_operations};
use super::{parts, rule};

pub(super) fn body(sent: SentMessage) -> AnyView {
    let (card, refusal) = follow(sent);
    let fields = Memo::new(move |_| current(card).as_ref().map(|card| card.fields.clone()).unwrap_or_default());
    Effect::new(move || {
        let first = fields.read().iter().map(|field| field.cells.clone()).find(|cells| !cells.is_empty());
        untrack(|| parts::light(first.unwrap_or_default()));
    });
    let effects = move || {
        current(card).map(|card| {
            view! {
                <h4 class="when">{if card.has_arrived { "On its arrival" } else { "If it arrives now" }}</h4>
                {card.effects.into_iter().map(rule::in_short).collect_view()}
                <p>{card.remark}</p>
            }
        })
    };
    view! {
        <p class="answer-refusal" role="status">
            {text(move |_| current(refusal))}
        </p>
        <p>
            <small>
                {text(move |_| current(card).as_ref().map(|card| card.source.to_string()).unwrap_or_default())}
            </small>
        </p>
        {parts::fields(fields)}
        {effects}
    }
    .into_any()
}

/// Returns the card of a message, or why it has none. It is fetched again when the nodes change, with one request at a
/// time.
fn follow(sent: SentMessage) -> (RwSignal<Option<MessageCard>>, RwSignal<String>) {
    let card = RwSignal::new(None::<MessageCard>);
    let refusal = RwSignal::new(String::new());
    let is_asking = RwSignal::new(false);
    let state = Memo::new(move |_| {
        let model = model();
        signals().version.track();
        signals().panel.track();
        // While the present runs, only the arrival changes the card.
        let is_flying = model.shown().flights.arriving(model.shown_at()).any(|flight| flight.id == sent.id);
        let at = (model.shows_past() || model.is_time_stopped()).then(|| model.shown_at());
        let receiver = model.shown().node(sent.to).filter(|_| is_flying).map(|node| (node.label(), node.last_index()));
        (model.shown_run(), at, receiver, grabbed(model.panel()).copied())
    });
    Effect::new(move |asked: Option<Option<_>>| {
        let asked = asked.flatten();
        let state = Some(state.get());
        if is_asking.get() || asked == state {
            return asked;
        }
        is_asking.set(true);
        let answer = untrack(|| replies::ask(&LookInside(sent)));
        browser::spawn(async move {
            let answer = answer.await;
            refusal.try_set(answer.as_ref().err().cloned().unwrap_or_default());
            let answer = answer.ok();
            if card.try_with_untracked(|known| *known != answer) == Some(true) {
                card.set(answer);
            }
            is_asking.try_set(false);
        });
        state
    });
    (card, refusal)
}

pub(super) fn actions() -> AnyView {
    panel_list(|panel| {
        let button = |(action, name, label): (_, &'static str, &'static str)| {
            item(name.to_owned(), move || {
                let press = act(move || {
                    send(Request::AlterMessage(action));
                    parts::return_to_stage();
                });
                view! {
                    <button data-do=name on:click=press>
                        {label}
                    </button>
                }
            })
        };
        held_operations(panel).map(button).collect()
    })
}
