//! Turns a click, a key or a long press on a value into a question, and opens cards. [`super::inside`] shows the cards.
//!
//! An element names its question in the attribute `data-why`. A canvas calls [`ask_in_picture`] instead.

pub(crate) mod question_views;
pub(crate) mod what_if_button;

use std::cell::{Cell, RefCell};

use leptos::prelude::*;
use page_protocol::{LIVE, Request};
use raft_core::Duration;
use story::cards::{LogCell, SentMessage};
use story::flights::Flight;
use wasm_bindgen::JsCast;
use web_sys::{DomRect, Element, Event, MouseEvent, PointerEvent};

use super::common::widgets::{act, flag, pressed, text};
use crate::model::Command;
use crate::model::player::PlayerCommand;
use crate::model::why::{Why, WhyCommand};
use crate::shell::browser;
use crate::shell::host::{model, send};
use crate::shell::signals::signals;
use crate::state::inside::selection::{Selection, SideTab};
use crate::state::why::completed;

/// How long a press lasts until it is a question, in wall milliseconds.
const LONG_PRESS_MS: i32 = 700;
/// How far the pointer may move during a long press, in pixels.
const STILL_PX: i32 = 8;
/// The values for which a click has no other meaning, and so asks.
const ASKED_BY_CLICK: &str =
    ".inside [data-why], .res-line, .progress, .queue-items i:not(.more), .own-queue i, .headline";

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
    static MEANT: ArcRwSignal<Vec<LogCell>> = ArcRwSignal::default();
    static PICTURES: RefCell<Vec<(&'static str, Picker)>> = const { RefCell::new(Vec::new()) };
    static PRESS: RefCell<Option<Press>> = const { RefCell::new(None) };
    /// Whether the last press has become a question, so its release must do nothing.
    static HAS_ASKED: Cell<bool> = const { Cell::new(false) };
    /// Whether the pointer has moved during the last press, as it does to select a text.
    static HAS_MOVED: Cell<bool> = const { Cell::new(false) };
    /// The element that had the focus when a card was opened.
    static OPENER: RefCell<Option<Element>> = const { RefCell::new(None) };
}

/// Returns the entries that the open card points at.
pub(super) fn meant() -> ArcRwSignal<Vec<LogCell>> {
    MEANT.with(ArcRwSignal::clone)
}

/// Returns a part of the card of *Why?*, or its default while the card is closed. A view that calls this follows the card.
pub(crate) fn with_why<T: Default>(look: impl FnOnce(&Why) -> T) -> T {
    signals().why.track();
    model().why().map(look).unwrap_or_default()
}

/// Closes that card, and returns to the instant from which it has led away.
pub(super) fn close_why() {
    send(Command::CloseWhy { returns: true });
}

/// Closes that card, and stays at the shown instant.
pub(super) fn close_why_here() {
    send(Command::CloseWhy { returns: false });
}

/// Asks *Why?* as soon as its views are there, and moves the focus to the card.
fn ask_why(command: WhyCommand) {
    prepare_for_card();
    question_views::call(|_| {
        send(command);
        browser::focus(".answer");
    });
}

/// Lets the values in the picture of a selector answer.
pub(super) fn ask_in_picture(selector: &'static str, pick: impl Fn(&DomRect, f64, f64) -> Option<String> + 'static) {
    PICTURES.with_borrow_mut(|pictures| pictures.push((selector, Box::new(pick))));
}

/// The control. It appears once there is something to ask about.
#[component]
pub(super) fn WhyButton() -> impl IntoView {
    let is_early = flag(|model| model.is_untouched());
    let toggle = act(|| if untrack(|| with_why(Why::follows)) { close_why() } else { ask_about_sentence() });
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

/// Reports whether a card is open, and tracks that.
pub(super) fn is_card_open() -> bool {
    with_why(|_| true) || signals().side_tab.get() == SideTab::Inside
}

/// Opens the card of a node, an entry or a message.
pub(super) fn open_card(selection: Selection) {
    prepare_for_card();
    close_why_here();
    if let Selection::Message(message) = selection {
        send(Command::ClearSelection);
        send(Request::Grab(message.to, message.id));
    }
    send(Command::Select(selection));
    browser::focus("#inside");
}

/// Returns the button by which a sentence leads to its message.
pub(super) fn message_button(flight: Flight) -> AnyView {
    let name = SentMessage::from(&flight).name();
    view! {
        <button class="message-button" title="Look inside this message" on:click=act(move || visit_message(&flight))>
            {name}
        </button>
    }
    .into_any()
}

/// Shows a message on its way, and opens its card.
fn visit_message(flight: &Flight) {
    let model = model();
    let halfway = (flight.sent + Duration(flight.ends.since(flight.sent).0 / 2)).min(model.story_end());
    send(PlayerCommand::LookAt(model.shown_run(), halfway));
    open_card(Selection::Message(flight.into()));
}

/// Brings the logs into view, and notes where the focus is.
fn prepare_for_card() {
    // An open list pushes the logs below the card, which lights them.
    if let Some(side) = browser::find(".queue-lists > [open]").and(browser::find(".side")) {
        browser::after(0, move || side.set_scroll_top(side.scroll_height()));
    }
    if let Some(element) = browser::document().active_element().filter(|element| !is_in(element, ".inside")) {
        OPENER.set(Some(element));
    }
}

/// Gives the focus back to the element from which a person has opened the card.
pub(super) fn return_focus() {
    let Some(opener) = OPENER.take() else { return };
    browser::after(0, move || {
        if !opener.is_connected() {
            return browser::focus(".cluster");
        }
        // The ⋯ of a node is visible only while its node has the focus.
        let node = opener.closest(".seat").ok().flatten().and_then(|seat| seat.first_element_child());
        for element in node.into_iter().chain([opener]) {
            let _ = element.unchecked_into::<web_sys::HtmlElement>().focus();
        }
    });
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
    let target = target_of(&event).filter(|it| {
        !is_drag
            && is_in(it, ASKED_BY_CLICK)
            && !is_in(it, ".word, button:not([data-why]), #side-by-side, [data-embed=logs]")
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
