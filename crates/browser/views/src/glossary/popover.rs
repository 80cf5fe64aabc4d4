//! The one popover that explains a word: when it opens, where it stands, and when it closes.
//!
//! It only watches the pointer, so every click and tap still reaches its target.

use std::cell::{Cell, RefCell};

use leptos::prelude::*;
use shell::browser;
use wasm_bindgen::JsCast;
use web_sys::{Element, Event, HtmlElement, KeyboardEvent, PointerEvent};

use super::spots::{self, CONTROLS, Spot, around};
use super::{definition, fetch, glossary};
use crate::common::widgets::act;

const ID: &str = "word-popover";
/// How long the pointer must rest before the popover opens, in wall milliseconds.
const REST_MS: i32 = 450;
/// How far a finger may miss a word, or move during a tap, in pixels.
const FINGER_PX: f64 = 12.0;
/// The distance from the word, and the least distance from the edge of the window, in pixels.
const GAP_PX: f64 = 6.0;

/// How a person asked for an explanation.
#[derive(Clone, Copy, PartialEq)]
enum Input {
    Mouse,
    Finger,
    Keyboard,
}

thread_local! {
    static SHOWN: ArcRwSignal<Option<(Spot, Input)>> = ArcRwSignal::new(None);
    /// The popover's element. It moves into an open dialog, and must outlast that dialog.
    static POPOVER: Option<HtmlElement> = browser::find("#word-popover");
    /// Increases with each input. A timer of an earlier input does nothing.
    static TURN: Cell<u32> = const { Cell::new(0) };
    /// Where the pointer rests or has tapped.
    static POINTED: Cell<Option<(f64, f64, Input)>> = const { Cell::new(None) };
    /// Where a press began that may become a tap on a word.
    static PRESSED: Cell<Option<(f64, f64)>> = const { Cell::new(None) };
    /// Where the last press was, until the pointer leaves that place. The popover must not cover what a click shows.
    static CLICKED: Cell<Option<(f64, f64)>> = const { Cell::new(None) };
    /// The focused element that the popover describes to screen readers.
    static DESCRIBED: RefCell<Option<Element>> = const { RefCell::new(None) };
}

/// The popover, closed. From now on, words explain themselves.
#[component]
pub(crate) fn WordPopover() -> impl IntoView {
    fetch();
    let window = browser::window();
    browser::on_before(&window, "pointermove", moved);
    browser::on_before(&window, "pointerdown", pressed);
    browser::on_before(&window, "pointerup", released);
    browser::on_before(&window, "keydown", key_pressed);
    browser::on_before(&window, "focusin", focused);
    for name in ["wheel", "resize", "close"] {
        browser::on_before(&window, name, |event: Event| {
            if !is_in(&event, "#word-popover") {
                close();
            }
        });
    }
    let content = || {
        let (spot, input) = SHOWN.with(|shown| shown.get())?;
        let glossary = glossary();
        let words: Vec<AnyView> = spot.keys.split(' ').filter_map(|key| glossary.word(key)).map(definition).collect();
        // Only then does the popover have its size.
        browser::next_frame(place);
        Some(view! {
            {spot.facts.into_iter().map(|fact| view! { <p class="fact">{fact}</p> }).collect_view()}
            {words}
            {(input == Input::Keyboard).then(|| view! { <p class="keys">"F2: next word · Esc: close"</p> })}
        })
    };
    view! {
        <div id=ID popover="manual" role="tooltip" on:click=act(close)>
            {content}
        </div>
    }
}

fn shown() -> Option<(Spot, Input)> {
    SHOWN.with(|shown| shown.get_untracked())
}

fn target(event: &Event) -> Option<Element> {
    event.target()?.dyn_into().ok()
}

fn is_in(event: &Event, selector: &str) -> bool {
    target(event).is_some_and(|target| around(&target, selector).is_some())
}

fn position(event: &PointerEvent) -> (f64, f64) {
    (f64::from(event.client_x()), f64::from(event.client_y()))
}

fn is_near(point: Option<(f64, f64)>, event: &PointerEvent) -> bool {
    let (x, y) = position(event);
    point.is_some_and(|point| (point.0 - x).abs().max((point.1 - y).abs()) <= FINGER_PX)
}

fn next_turn() -> u32 {
    POINTED.set(None);
    TURN.set(TURN.get().wrapping_add(1));
    TURN.get()
}

/// Waits for the pointer to rest. Until then an open popover stays, so the pointer can travel into it.
fn moved(event: PointerEvent) {
    if event.pointer_type() == "touch" || is_near(CLICKED.get(), &event) {
        return;
    }
    CLICKED.set(None);
    let turn = next_turn();
    if event.buttons() == 0 && !is_in(&event, "#word-popover") {
        let (x, y) = position(&event);
        browser::after(REST_MS, move || {
            if TURN.get() == turn {
                POINTED.set(Some((x, y, Input::Mouse)));
                look_again();
            }
        });
    }
}

fn pressed(event: PointerEvent) {
    PRESSED.set(None);
    CLICKED.set(Some(position(&event)));
    // If the popover closed now, the click would reach a control that it hides.
    if is_in(&event, "#word-popover") {
        return;
    }
    close();
    let asks = event.pointer_type() != "mouse" || is_in(&event, ".word");
    if asks
        && event.is_primary()
        && !is_in(&event, CONTROLS)
        && !is_in(&event, "label:has([type=checkbox], [type=radio])")
    {
        PRESSED.set(Some(position(&event)));
    }
}

fn released(event: PointerEvent) {
    let (x, y) = position(&event);
    if is_near(PRESSED.take(), &event) {
        let input = if event.pointer_type() == "mouse" { Input::Mouse } else { Input::Finger };
        POINTED.set(Some((x, y, input)));
        look_again();
    }
}

/// Explains the place where the pointer rests or has tapped. A picture calls this when it learns late what is there.
pub(crate) fn look_again() {
    if let Some((x, y, input)) = POINTED.get() {
        show(spots::at(x, y, if input == Input::Finger { FINGER_PX } else { 1.0 }), input);
    }
}

fn focused(event: Event) {
    let Some(element) = target(&event).filter(|element| element.matches(":focus-visible").unwrap_or_default()) else {
        return;
    };
    close();
    let turn = TURN.get();
    if element.has_attribute("data-word") {
        // By then, the browser has scrolled to the element.
        browser::after(0, move || {
            if TURN.get() != turn {
                return;
            }
            show(spots::marked(&element), Input::Keyboard);
            if !element.has_attribute("aria-describedby") {
                let _ = element.set_attribute("aria-describedby", ID);
                DESCRIBED.set(Some(element));
            }
        });
    }
}

fn key_pressed(event: KeyboardEvent) {
    match event.key().as_str() {
        "Shift" | "Control" | "Meta" | "Alt" => return,
        "F2" => step(event.shift_key()),
        "Escape" if shown().is_some() => close(),
        _ => return close(),
    }
    event.prevent_default();
    event.stop_propagation();
}

/// Explains the next word of the panel that has the focus, or the previous one.
fn step(is_back: bool) {
    let focused = browser::document().active_element();
    let Some(panel) = focused.and_then(|focused| around(&focused, "dialog, section, .panel, header, body")) else {
        return;
    };
    let current = shown().map(|(spot, _)| spot.keys);
    close();
    let mut spots = spots::within(&panel);
    if is_back {
        spots.reverse();
    }
    let next = spots.iter().position(|spot| Some(&spot.keys) == current.as_ref()).map_or(0, |position| position + 1);
    let Some(spot) = spots.get(next).or(spots.first()) else {
        return;
    };
    if let Some((word, announcer)) = untrack(glossary).word(&spot.keys).zip(browser::find("#announcer")) {
        announcer.set_text_content(Some(&[word.title.as_str(), &word.meaning].join(": ")));
    }
    show(Some(spot.clone()), Input::Keyboard);
}

fn close() {
    next_turn();
    show(None, Input::Mouse);
}

fn show(spot: Option<Spot>, input: Input) {
    let is_known = |spot: &Spot| spot.keys.split(' ').any(|key| untrack(glossary).word(key).is_some());
    let next = spot.filter(is_known).map(|spot| (spot, input));
    if next == shown() {
        return;
    }
    if let Some(element) = DESCRIBED.take() {
        let _ = element.remove_attribute("aria-describedby");
    }
    if let Some(popover) = POPOVER.with(Clone::clone) {
        let _ = popover.hide_popover();
    }
    SHOWN.with(|shown| shown.set(next));
}

/// Opens the popover beside its word and inside the window: below the word, but above a finger.
fn place() {
    let (Some((spot, input)), Some(popover)) = (shown(), POPOVER.with(Clone::clone)) else {
        return;
    };
    let Some(window) = browser::document().document_element() else {
        return;
    };
    // Outside of an open dialog, the pointer could not reach it.
    if let Some(parent) = browser::find("dialog:modal").or_else(|| browser::find("#page")) {
        let _ = parent.append_child(&popover);
    }
    let _ = popover.show_popover();
    let size = popover.get_bounding_client_rect();
    let left_max = f64::from(window.client_width()) - size.width() - GAP_PX;
    let top_max = f64::from(window.client_height()) - size.height() - GAP_PX;
    let (above, below) = (spot.clear.0 - size.height() - GAP_PX, spot.clear.1 + GAP_PX);
    let is_above = above >= GAP_PX && (input == Input::Finger || below > top_max);
    let top = if is_above { above } else { below.min(top_max) };
    for (side, px) in [("left", (spot.x - size.width() / 2.0).min(left_max)), ("top", top)] {
        let _ = HtmlElement::style(&popover).set_property(side, &format!("{}px", px.max(GAP_PX) as i32));
    }
}
