//! Opens and closes the cards in the panel for reading. The feature `why` draws them.
//!
//! An element names the question about its value in the attribute `data-why`. A canvas calls [`ask_in_picture`]
//! instead.

use std::cell::RefCell;

use leptos::prelude::*;
use model::Command;
use model::player::PlayerCommand;
use model::state::inside::selection::{Selection, SideTab};
use page_protocol::Request;
use raft_core::Duration;
use shell::browser;
use shell::host::{model, send};
use shell::signals::signals;
use story::cards::{LogCell, SentMessage};
use story::flights::Flight;
use wasm_bindgen::JsCast;
use web_sys::{DomRect, Element, MouseEvent};

use crate::common::widgets::act;

/// Returns the question for a place in a picture. It gets the picture's area and the place, in pixels of the window.
type Picker = Box<dyn Fn(&DomRect, f64, f64) -> Option<String>>;

thread_local! {
    static MEANT: ArcRwSignal<Vec<LogCell>> = ArcRwSignal::default();
    static PICTURES: RefCell<Vec<(&'static str, Picker)>> = const { RefCell::new(Vec::new()) };
    /// The element that had the focus when a card was opened.
    static OPENER: RefCell<Option<Element>> = const { RefCell::new(None) };
}

/// Returns the entries that the open card points at.
pub fn meant() -> ArcRwSignal<Vec<LogCell>> {
    MEANT.with(ArcRwSignal::clone)
}

/// Closes the card that covers the panel for reading, and returns to the instant from which it has led away.
pub fn uncover() {
    send(Command::Uncover { returns: true });
}

/// Closes that card, and stays at the shown instant.
pub fn uncover_here() {
    send(Command::Uncover { returns: false });
}

/// Lets the values in the picture of a selector answer.
pub(super) fn ask_in_picture(selector: &'static str, pick: impl Fn(&DomRect, f64, f64) -> Option<String> + 'static) {
    PICTURES.with_borrow_mut(|pictures| pictures.push((selector, Box::new(pick))));
}

/// Returns the question for the place of a click, if that lies in such a picture.
pub fn question_in_picture(target: &Element, event: &MouseEvent) -> Option<String> {
    let x = f64::from(event.client_x());
    let y = f64::from(event.client_y());
    let question =
        |(selector, pick): &(&str, Picker)| pick(&target.closest(selector).ok()??.get_bounding_client_rect(), x, y);
    PICTURES.with_borrow(|pictures| pictures.iter().find_map(question))
}

/// Reports whether a card is open, and tracks that.
pub(super) fn is_card_open() -> bool {
    signals().covered.get() || signals().side_tab.get() == SideTab::Inside
}

/// Opens the card of a node, an entry or a message.
pub fn open_card(selection: Selection) {
    prepare_for_card();
    uncover_here();
    if let Selection::Message(message) = selection {
        send(Command::ClearSelection);
        send(Request::Grab(message.to, message.id));
    }
    send(Command::Select(selection));
    browser::focus("#inside");
}

/// Returns the button by which a sentence leads to its message.
pub fn message_button(flight: Flight) -> AnyView {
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
pub fn prepare_for_card() {
    // An open list pushes the logs below the card, which lights them.
    if let Some(side) = browser::find(".queue-lists > [open]").and(browser::find(".side")) {
        browser::after(0, move || side.set_scroll_top(side.scroll_height()));
    }
    if let Some(element) = browser::document().active_element().filter(|element| !is_in(element, ".inside")) {
        OPENER.set(Some(element));
    }
}

/// Gives the focus back to the element from which a person has opened the card.
pub fn return_focus() {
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

/// Reports whether an element matches a selector, or lies inside one that does.
pub fn is_in(element: &Element, selector: &str) -> bool {
    element.closest(selector).is_ok_and(|found| found.is_some())
}
