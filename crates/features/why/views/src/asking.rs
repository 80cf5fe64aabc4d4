//! Turns a click, a key or a long press on a value into a question.

use std::cell::{Cell, RefCell};

use leptos::prelude::*;
use model::player::PlayerCommand;
use model::state::questions::completed;
use page_protocol::{LIVE, Request};
use shell::browser;
use shell::features::with_feature;
use shell::host::{model, send};
use views::cards::{self, is_in, prepare_for_card, uncover};
use views::common::widgets::{act, flag, pressed, text};
use views::later;
use wasm_bindgen::JsCast;
use web_sys::{Element, Event, MouseEvent, PointerEvent};
use why::state::{Asking, Why, WhyCommand};

/// How long a press lasts until it is a question, in wall milliseconds.
const LONG_PRESS_MS: i32 = 700;
/// How far the pointer may move during a long press, in pixels.
const STILL_PX: i32 = 8;
/// The values for which a click has no other meaning, and so asks.
const ASKED_BY_CLICK: &str =
    ".inside [data-why], .res-line, .progress, .queue-items i:not(.more), .own-queue i, .headline";

/// A pointer that is held down on a value.
struct Press {
    timer: u32,
    at: (i32, i32),
    is_touch: bool,
    question: String,
    source: Option<Element>,
}

thread_local! {
    static PRESS: RefCell<Option<Press>> = const { RefCell::new(None) };
    /// Whether the last press has become a question, so its release must do nothing.
    static HAS_ASKED: Cell<bool> = const { Cell::new(false) };
    /// Whether the pointer has moved during the last press, as it does to select a text.
    static HAS_MOVED: Cell<bool> = const { Cell::new(false) };
}

/// Returns a part of the card of *Why?*, or its default while the card is closed. A view that calls this follows the
/// card.
pub(crate) fn with_why<T: Default>(look: impl FnOnce(&Why) -> T) -> T {
    with_feature(|asking: &Asking| asking.card.as_ref().map(look)).flatten().unwrap_or_default()
}

/// Asks *Why?* as soon as its views are there, and moves the focus to the card.
fn ask_why(command: WhyCommand) {
    prepare_for_card();
    later::when_loaded(|| {
        send(command);
        browser::focus(".answer");
    });
}

/// The control. It appears once there is something to ask about.
#[component]
pub(super) fn WhyButton() -> impl IntoView {
    let is_early = flag(|model| model.is_untouched());
    let toggle = act(|| if untrack(|| with_why(Why::follows)) { uncover() } else { ask_about_sentence() });
    view! {
        <button
            class="why-button"
            data-do="why"
            title="Show the rule and the code behind this (Y)"
            hidden=is_early
            aria-pressed=text(move |_| pressed(with_why(Why::follows)))
            on:click=toggle
        >
            "Why?"
        </button>
    }
}

/// Asks about the value that has the focus, or else about the shown sentence.
pub(super) fn ask_by_key() {
    let focused = browser::find(".results:focus .res-line:last-child")
        .map(Element::from)
        .or(browser::document().active_element());
    match focused.as_ref().and_then(question_of) {
        Some(question) => ask(&question, focused.as_ref()),
        None => ask_about_sentence(),
    }
}

/// Stops at the shown sentence, and explains it.
fn ask_about_sentence() {
    if model().slowed().is_some_and(|slowed| !slowed.is_paused) {
        send(PlayerCommand::PlayOrPause);
    }
    ask_why(WhyCommand::AskAboutSentence);
}

/// Starts to listen. These listeners come before all others, so a question never crashes a node.
pub(super) fn start() {
    let window = browser::window();
    browser::on_before(&window, "pointerdown", pointer_down);
    browser::on_before(&window, "pointermove", |event: PointerEvent| {
        let has_moved =
            |press: &Press| (event.client_x() - press.at.0).abs().max((event.client_y() - press.at.1).abs()) > STILL_PX;
        if PRESS.with_borrow(|press| press.as_ref().is_some_and(has_moved)) {
            HAS_MOVED.set(true);
            end_press();
        }
    });
    for name in ["pointerup", "pointercancel"] {
        browser::on_before(&window, name, |_: Event| drop(end_press()));
    }
    // A finger that rests opens the card of a node on some phones, before the timer of the press ends.
    browser::on_before(&window, "contextmenu", |event: Event| {
        if let Some(press) = end_press().filter(|press| press.is_touch) {
            HAS_ASKED.set(true);
            ask(&press.question, press.source.as_ref());
        }
        if HAS_ASKED.get() {
            swallow(&event);
        }
    });
    browser::on_before(&window, "click", click);
}

fn target_of(event: &Event) -> Option<Element> {
    event.target()?.dyn_into().ok()
}

fn question_of(element: &Element) -> Option<String> {
    element.closest("[data-why]").ok()??.get_attribute("data-why")
}

fn question_at(event: &MouseEvent) -> Option<String> {
    let target = target_of(event).filter(|target| !is_in(target, "[popover], dialog, .node-more"))?;
    question_of(&target).or_else(|| cards::question_in_picture(&target, event))
}

fn swallow(event: &Event) {
    event.prevent_default();
    event.stop_immediate_propagation();
}

fn pointer_down(event: PointerEvent) {
    HAS_ASKED.set(false);
    end_press();
    let question = if event.button() == 0 && event.is_primary() { question_at(&event) } else { None };
    HAS_MOVED.set(false);
    if let Some(question) = question {
        let timer = browser::after(LONG_PRESS_MS, || {
            if let Some(press) = PRESS.take() {
                HAS_ASKED.set(true);
                ask(&press.question, press.source.as_ref());
            }
        });
        PRESS.set(Some(Press {
            timer,
            at: (event.client_x(), event.client_y()),
            is_touch: event.pointer_type() == "touch",
            question,
            source: target_of(&event),
        }));
    }
}

fn end_press() -> Option<Press> {
    PRESS.take().inspect(|press| browser::cancel(press.timer))
}

fn click(event: MouseEvent) {
    // A click by a key has no press before it.
    if HAS_ASKED.replace(false) && event.detail() > 0 {
        return swallow(&event);
    }
    let is_drag = HAS_MOVED.replace(false) && event.detail() > 0;
    let target = target_of(&event).filter(|target| {
        !is_drag
            && is_in(target, ASKED_BY_CLICK)
            && !is_in(target, ".word, button:not([data-why]), #side-by-side, [data-embed=logs]")
    });
    if let Some(question) = target.as_ref().and_then(question_of) {
        swallow(&event);
        ask(&question, target.as_ref());
    }
}

/// Asks the question of a value, and shows the answer.
fn ask(question: &str, source: Option<&Element>) {
    // The console lists the calls of the live run, whichever run is shown.
    if source.is_some_and(|source| is_in(source, ".results")) {
        if model().shown().moment.as_ref().is_some_and(|moment| moment.run != LIVE) {
            send(Request::Show(LIVE));
        }
        if source.is_some_and(|source| is_in(source, ".waiting")) {
            send(PlayerCommand::ShowPresent);
        }
    }
    let question = completed(question, model().shown());
    ask_why(WhyCommand::Ask(question));
}
