//! The question of a step: choices, nodes or an instant, and the reply of the run.

use leptos::prelude::*;
use page_protocol::{LearnRequest, NO_ANSWER, QuestionView, ReplyView, Request};
use raft_core::Instant;
use shell::browser;
use shell::host::send;
use views::common::widgets::{self, Item, clock, item, text};
use wasm_bindgen::JsCast;
use web_sys::{Element, Event, MouseEvent};

use super::{lesson_flag, paragraph, sending, with_lesson};

/// The number of positions of the slider for an instant.
const POSITIONS: u64 = 100;

pub(super) fn parts(question: &QuestionView) -> Vec<Item> {
    let mut parts = vec![paragraph(0, "asked", &question.text)];
    let key = format!("{question:?}");
    let all = question.clone();
    match (question.between, &question.reply) {
        (Some(between), None) => parts.push(item(key, move || instant(between))),
        (Some(_), Some(_)) => {}
        (None, _) => parts.push(item(key, move || choices(all))),
    }
    if let Some(given) = question.reply.clone() {
        let because = given.because.as_ref().map(|text| paragraph(0, "because", text));
        parts.push(item(format!("{given:?}"), move || reply(given)));
        parts.extend(because);
    }
    parts
}

/// Makes a click on a node answer the question for a node. It would crash the node otherwise.
pub(super) fn answer_by_click_on_ring() {
    browser::on_before(&browser::document(), "click", |event: MouseEvent| {
        let is_open = |question: &QuestionView| question.asks_for_node && question.reply.is_none();
        let is_asked =
            untrack(|| with_lesson(|view| !view.is_elsewhere && view.question.as_ref().is_some_and(is_open)));
        let clicked = event.target().filter(|_| is_asked).and_then(|target| {
            let node = target.dyn_into::<Element>().ok()?.closest(".node").ok()??;
            node.get_attribute("data-node")?.parse::<u32>().ok()?.checked_sub(1)
        });
        if let Some(position) = clicked {
            event.stop_propagation();
            send(LearnRequest::Answer(position));
        }
    });
}

fn choices(QuestionView { choices, asks_for_node, reply, .. }: QuestionView) -> impl IntoView {
    let is_answered = reply.is_some();
    let choice = |(position, text): (u32, String)| {
        let class = match &reply {
            Some(reply) if reply.right.contains(&position) => "right",
            Some(reply) if reply.chosen == position => "wrong",
            _ => "",
        };
        view! {
            <button
                class=class
                disabled=is_answered
                hidden=is_answered && class.is_empty()
                data-own-text=(!asks_for_node).then_some("")
                on:click=sending(LearnRequest::Answer(position))
            >
                {text}
            </button>
        }
    };
    view! {
        <div class=if asks_for_node { "answers nodes" } else { "answers" } role="group" aria-label="Your prediction">
            {(0..).zip(choices).map(choice).collect_view()}
            <p class="how" hidden=is_answered || !asks_for_node>
                "You can also press the node on the ring."
            </p>
        </div>
    }
}

fn instant((first, last): (Instant, Instant)) -> impl IntoView {
    let step_us = (last.since(first).0 / POSITIONS).max(1);
    let slide = widgets::on(move |event: Event| {
        let position: u64 = event_target_value(&event).parse().unwrap_or(0);
        send(Request::LookAt(Some(Instant(first.0 + position * step_us))));
    });
    // The slider follows the timeline, but not while a person moves it: the recorder's answers come later than keys.
    let position = text(move |model| match browser::find(".answers input:focus") {
        Some(slider) => browser::get(&slider, "value").as_string().unwrap_or_default(),
        None => (model.shown_at().since(first).0 / step_us).to_string(),
    });
    let is_elsewhere = || lesson_flag(|view| view.is_elsewhere);
    view! {
        <div class="answers" role="group" aria-label="Your prediction" aria-live="off">
            <p class="how">"Choose that instant on the timeline, or move this slider."</p>
            <input
                type="range"
                max=POSITIONS
                prop:value=position
                aria-label="Instant of your answer"
                disabled=is_elsewhere()
                aria-valuetext=text(|model| clock(model.shown_at()))
                on:input=slide
            />
            <button disabled=is_elsewhere() on:click=sending(LearnRequest::Answer(0))>
                {text(|model| format!("It happens here, at {}", clock(model.shown_at())))}
            </button>
        </div>
    }
}

fn reply(ReplyView { is_right, facts, chosen, .. }: ReplyView) -> impl IntoView {
    let (class, verdict) = if is_right { ("ok", "Right.") } else { ("warn", "The run says otherwise.") };
    view! {
        <p class="reply">
            <b class=class hidden=chosen == NO_ANSWER>
                {verdict}
            </b>
            {facts
                .into_iter()
                .map(|fact| {
                    view! {
                        " "
                        <span>{fact}</span>
                    }
                })
                .collect_view()}
        </p>
    }
}
