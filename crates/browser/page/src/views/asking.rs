//! Turns a click, a key or a long press on a value into a question. [`super::why`] shows the answer.
//!
//! An element names its question in the attribute `data-why`. A canvas calls [`ask_in_picture`] instead.

pub(crate) mod question_views;
pub(crate) mod what_if_button;

use std::cell::{Cell, RefCell};

use leptos::prelude::*;
use page_protocol::{LIVE, Request};
use wasm_bindgen::JsCast;
use web_sys::{DomRect, Element, Event, KeyboardEvent, MouseEvent, PointerEvent};

use super::common::panel_tabs::{self, PanelTab};

use super::common::widgets::{act, flag, pressed, text};
use crate::control::app::app;
use crate::control::browser::{self, announcer};
use crate::control::why::Questions;
use crate::state::stage::player::Command;
use crate::state::why::completed;

/// How long a press lasts until it is a question, in wall milliseconds.
const LONG_PRESS_MS: i32 = 700;
/// How far the pointer may move during a long press, in pixels.
const STILL_PX: i32 = 8;
const HINT: &str = "Click a value to learn why it is so";

/// Returns the question for a place in a picture. It gets the picture's area and the place, in pixels of the window.
type Picker = Box<dyn Fn(&DomRect, f64, f64) -> Option<String>>;

/// A pointer that is held down on a value.
struct Press {
    timer: u32,
    at: (i32, i32),
    is_touch: bool,
    question: String,
    source: Option<Element>,
}

thread_local! {
    static QUESTIONS: Questions = Questions::default();
    static PICTURES: RefCell<Vec<(&'static str, Picker)>> = const { RefCell::new(Vec::new()) };
    static PRESS: RefCell<Option<Press>> = const { RefCell::new(None) };
    /// Whether the last press has become a question, so its release must do nothing.
    static HAS_ASKED: Cell<bool> = const { Cell::new(false) };
}

pub(super) fn questions() -> Questions {
    QUESTIONS.with(|questions| *questions)
}

/// Lets the values in the picture of a selector answer.
pub(super) fn ask_in_picture(selector: &'static str, pick: impl Fn(&DomRect, f64, f64) -> Option<String> + 'static) {
    PICTURES.with_borrow_mut(|pictures| pictures.push((selector, Box::new(pick))));
}

/// The control. In the simple layout it appears once there is something to ask about.
#[component]
pub(super) fn WhyButton() -> impl IntoView {
    let is_armed = questions().is_armed;
    let is_early = flag(|app| app.is_simple() && !app.has_person_acted() && !app.shows_past());
    view! {
        <button class="why-button" data-do="why" title="Explain the value that you click next (Y)" hidden=is_early
            aria-pressed=text(move |_| pressed(is_armed.get())) on:click=act(toggle)>"Why?"</button>
    }
}

/// Says what to do while the next click is a question.
#[component]
pub(super) fn AskingHint() -> impl IntoView {
    let is_armed = questions().is_armed;
    Effect::new(move || offer_values(is_armed.get()));
    view! { <p class="asking-hint" hidden=flag(move |_| !is_armed.get())>{HINT}</p> }
}

pub(super) fn toggle() {
    questions().is_armed.update(|is_armed| *is_armed = !*is_armed);
}

/// Starts to listen. These listeners come before all others, so a question never crashes a node.
pub(super) fn start() {
    let window = browser::window();
    browser::on_before(&window, "pointerdown", pointer_down);
    browser::on_before(&window, "pointermove", |event: PointerEvent| {
        let has_moved = |press: &Press| {
            (event.client_x() - press.at.0)
                .abs()
                .max((event.client_y() - press.at.1).abs())
                > STILL_PX
        };
        if PRESS.with_borrow(|press| press.as_ref().is_some_and(has_moved)) {
            end_press();
        }
    });
    for name in ["pointerup", "pointercancel"] {
        browser::on_before(&window, name, |_: Event| drop(end_press()));
    }
    // A finger that rests opens the menu of a node on some phones, before the timer of the press ends.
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
    browser::on_before(&window, "keydown", key_down);
}

/// Marks the values, and lets Tab reach them while the next click is a question.
fn offer_values(is_armed: bool) {
    if let Some(page) = browser::find("#page") {
        let _ = page.toggle_attribute_with_force("data-asks", is_armed);
    }
    let selector = if is_armed {
        announcer::announce(HINT);
        "[data-why]:not(button, [tabindex], [aria-hidden] *, .verdicts)"
    } else {
        "[data-why][tabindex]:not(button)"
    };
    while let Some(value) = browser::find(selector) {
        let _ = if is_armed {
            value.set_attribute("tabindex", "0")
        } else {
            value.remove_attribute("tabindex")
        };
    }
}

fn target_of(event: &Event) -> Option<Element> {
    event.target()?.dyn_into().ok()
}

fn question_of(element: &Element) -> Option<String> {
    element.closest("[data-why]").ok()??.get_attribute("data-why")
}

fn question_at(event: &MouseEvent) -> Option<String> {
    let target = target_of(event).filter(|target| !is_in(target, "[popover], dialog, .menu-button"))?;
    let (x, y) = (f64::from(event.client_x()), f64::from(event.client_y()));
    let in_picture =
        |(selector, pick): &(&str, Picker)| pick(&target.closest(selector).ok()??.get_bounding_client_rect(), x, y);
    question_of(&target).or_else(|| PICTURES.with_borrow(|pictures| pictures.iter().find_map(in_picture)))
}

fn is_in(element: &Element, selector: &str) -> bool {
    element.closest(selector).is_ok_and(|found| found.is_some())
}

fn swallow(event: &Event) {
    event.prevent_default();
    event.stop_immediate_propagation();
}

fn pointer_down(event: PointerEvent) {
    HAS_ASKED.set(false);
    end_press();
    let question = question_at(&event).filter(|_| event.button() == 0 && event.is_primary());
    if questions().is_armed.get_untracked() {
        // The ring would start a line around nodes, or grab a message.
        if target_of(&event).is_some_and(|target| is_in(&target, ".ring-stage")) {
            event.stop_immediate_propagation();
        }
    } else if let Some(question) = question {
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
    let Some(target) = target_of(&event).filter(|_| questions().is_armed.get_untracked()) else {
        return;
    };
    match question_at(&event) {
        Some(question) => {
            swallow(&event);
            ask(&question, Some(&target));
        }
        // A click that misses a node must not cut a link.
        None if is_in(&target, ".link") => swallow(&event),
        None => {}
    }
}

fn key_down(event: KeyboardEvent) {
    let Some(target) = target_of(&event).filter(|_| questions().is_armed.get_untracked()) else {
        return;
    };
    match (event.key().as_str(), question_of(&target)) {
        ("Escape", _) => questions().is_armed.set(false),
        ("Enter" | " ", Some(question)) => ask(&question, Some(&target)),
        _ => return,
    }
    swallow(&event);
}

/// Asks the question of a value, and shows the answer.
fn ask(question: &str, source: Option<&Element>) {
    let app = app();
    // The console lists the calls of the live run, whichever run is shown.
    if source.is_some_and(|source| is_in(source, ".results")) {
        if app.shown().moment.as_ref().is_some_and(|moment| moment.run != LIVE) {
            app.request(Request::Show(LIVE));
        }
        if source.is_some_and(|source| is_in(source, ".waiting")) {
            app.command(Command::ShowPresent);
        }
    }
    let question = completed(question, &app.shown());
    questions().is_armed.set(false);
    panel_tabs::show(PanelTab::Console);
    question_views::call(|views| (views.ask_why)(question));
}
