//! What all cards consist of: a frame, and rows whose values can be asked about and light their entries.

use leptos::prelude::*;
use model::Command;
use page_protocol::InGeneral;
use shell::host::{model, send};
use shell::{browser, frames};
use story::cards::LogCell;
use views::cards::{self, meant};
use views::common::widgets::{self, Text, act, current, item, list};
use web_sys::{FocusEvent, PointerEvent};
use why::messages::Field;

/// Returns a title with a button that closes the card, and a body that scrolls between what stands above and below it.
pub(super) fn frame(name: &str, title: Text, close: fn(), [above, body, below]: [AnyView; 3]) -> AnyView {
    let id = format!("{name}-title");
    view! {
        <div class="card-head">
            <h3 id=id.clone()>{title}</h3>
            <button
                data-do=format!("close-{name}")
                aria-label="Close the card"
                title="Close the card"
                on:click=act(close)
            >
                "×"
            </button>
        </div>
        {above}
        <div class="card-body" tabindex="0" role="group" aria-labelledby=id>
            {body}
        </div>
        {below}
    }
    .into_any()
}

/// Closes the card of the selection.
pub(super) fn close() {
    send(Command::CloseCard);
    cards::return_focus();
}

/// Closes the card after an action if it covers a lesson, or if the ring is out of view, as on a phone.
pub(super) fn return_to_stage() {
    let is_ring_away = browser::find(".ring-stage").is_some_and(|ring| ring.get_bounding_client_rect().top() < 0.0);
    if is_ring_away {
        send(Command::CloseCard);
        browser::window().scroll_to_with_x_and_y(0.0, 0.0);
        browser::focus(".cluster");
    } else if model().shows_lesson() {
        close();
    }
}

pub(super) fn paragraphs(lines: Vec<String>) -> AnyView {
    lines.into_iter().map(|line| view! { <p>{line}</p> }).collect_view().into_any()
}

/// Sets a statement about Raft in general apart from the claims about this run.
pub(super) fn in_general(statement: &InGeneral, source: String) -> AnyView {
    view! {
        <p class="in-general">
            <b>{statement.scope()}</b>
            " "
            <span>{statement.text.clone()}</span>
            " "
            <small>{source}</small>
        </p>
        {statement.reservation().map(|text| view! { <p class="bad">{text}</p> })}
    }
    .into_any()
}

/// Lights these entries in the logs.
pub(super) fn light(cells: Vec<LogCell>) {
    meant().set(cells);
    frames::redraw();
}

/// Returns a row that lights its entries when a person points at it, taps it, or moves the focus into it.
pub(super) fn row(class: &'static str, cells: Signal<Vec<LogCell>>, content: AnyView) -> AnyView {
    let is_meant: widgets::Flag =
        Box::new(move || cells.try_with(|cells| !cells.is_empty() && *meant().read() == *cells) == Some(true));
    let point = move || {
        if let Some(cells) = cells.try_get_untracked().filter(|cells| !cells.is_empty()) {
            light(cells);
        }
    };
    view! {
        <li
            class=class
            data-meant=is_meant
            on:pointerenter=widgets::on(move |_: PointerEvent| point())
            on:focusin=widgets::on(move |_: FocusEvent| point())
        >
            {content}
        </li>
    }
    .into_any()
}

/// Returns a value whose click asks a question.
pub(super) fn value(value: Text, question: Text) -> AnyView {
    view! {
        <button class="value" title="Why?" data-why=question>
            <code>{value}</code>
        </button>
    }
    .into_any()
}

/// Like [`value`], for one that does not change. Without a question, there is nothing to show.
pub(super) fn fixed_value(shown: String, question: String) -> Option<AnyView> {
    (!question.is_empty()).then(|| value(Box::new(move || shown.clone()), Box::new(move || question.clone())))
}

/// Returns a row for each field. A row stays while its value changes, so that it can be clicked.
pub(super) fn fields(all: Memo<Vec<Field>>) -> AnyView {
    let one = move |(position, field): (usize, &Field)| {
        let name = field.name.clone();
        item(format!("{position} {name}"), move || {
            let says = move |say: fn(&Field) -> &String| -> Text {
                Box::new(move || current(all).get(position).map(say).cloned().unwrap_or_default())
            };
            let cells =
                Signal::derive(move || current(all).get(position).map(|field| field.cells.clone()).unwrap_or_default());
            let source: Text = Box::new(move || {
                let source = current(all).get(position).and_then(|field| field.own_source);
                source.map(|source| source.to_string()).unwrap_or_default()
            });
            let content = view! {
                <code>{name}</code>
                {value(says(|field| &field.value), says(|field| &field.question))}
                <span>
                    <span>{says(|field| &field.meaning)}</span>
                    " "
                    <i>{source}</i>
                </span>
            };
            row("", cells, content.into_any())
        })
    };
    view! { <ul class="card-fields">{list(Box::new(move || current(all).iter().enumerate().map(one).collect()))}</ul> }
        .into_any()
}
