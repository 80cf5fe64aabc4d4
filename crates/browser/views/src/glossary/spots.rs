//! Finds the words and marks at a place of the window, or in a panel.
//!
//! Words in texts are measured, not wrapped in elements: the translation and the framework both need whole text nodes.

use std::cell::RefCell;

use js_sys::{Array, Function};
use leptos::prelude::untrack;
use shell::browser;
use wasm_bindgen::prelude::*;
use web_sys::{DomRect, Element, Node};

use super::glossary;

/// Elements that act on a tap. Their texts are not explained.
pub(super) const CONTROLS: &str = "button, a, summary, input, select, textarea";

/// Something to explain, with its place in the window in pixels.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Spot {
    /// Its keys in the glossary, separated by spaces.
    pub(crate) keys: String,
    /// Lines about this very thing, which stand above the explanation.
    pub(crate) facts: Vec<String>,
    pub(crate) x: f64,
    /// The top and the bottom of the area that the explanation must not cover.
    pub(crate) clear: (f64, f64),
}

impl Spot {
    /// Returns a spot whose explanation stands above or below an area.
    pub(crate) fn beside(keys: &str, area: &DomRect) -> Spot {
        Spot {
            keys: keys.to_owned(),
            facts: Vec::new(),
            x: area.left() + area.width() / 2.0,
            clear: (area.top(), area.bottom()),
        }
    }
}

/// Returns the mark at a place of the window, given the area of the picture.
type FindMark = Box<dyn Fn(&DomRect, f64, f64) -> Option<Spot>>;

thread_local! {
    static PICTURES: RefCell<Vec<(&'static str, FindMark)>> = const { RefCell::new(Vec::new()) };
}

/// Lets the picture with this selector explain its marks. `find` receives its area and the pointer's place in the window.
pub(crate) fn explain_picture(selector: &'static str, find: impl Fn(&DomRect, f64, f64) -> Option<Spot> + 'static) {
    PICTURES.with_borrow_mut(|pictures| pictures.push((selector, Box::new(find))));
}

/// Returns the element itself or its nearest ancestor for a selector.
pub(super) fn around(element: &Element, selector: &str) -> Option<Element> {
    element.closest(selector).ok()?
}

/// Returns the mark at a place of the window, or else the nearest word within `reach` pixels.
pub(super) fn at(x: f64, y: f64, reach: f64) -> Option<Spot> {
    let target = browser::document().element_from_point(x as f32, y as f32)?;
    let mark = PICTURES.with_borrow(|pictures| {
        pictures.iter().find_map(|(selector, find)| find(&around(&target, selector)?.get_bounding_client_rect(), x, y))
    });
    mark.or_else(|| marked(&around(&target, "[data-word]")?)).or_else(|| {
        if around(&target, CONTROLS).or_else(|| around(&target, ".definition dt")).is_some() {
            return None;
        }
        // The texts on the ring let the pointer through.
        let mut holders = browser::find_all(&target, ":scope > .seat > * > :is(b, span)");
        holders.push(target.clone());
        let away = |area: &DomRect| (area.left() - x).max(x - area.right()).max(area.top() - y).max(y - area.bottom());
        let near = holders.iter().flat_map(words_of).filter(|(_, area)| away(area) <= reach);
        let (key, area) = near.min_by(|one, other| away(&one.1).total_cmp(&away(&other.1)))?;
        Some(Spot::beside(&key, &area))
    })
}

/// Returns the spot of an element that names its keys.
pub(super) fn marked(element: &Element) -> Option<Spot> {
    let mut spot = Spot::beside(&element.get_attribute("data-word")?, &element.get_bounding_client_rect());
    if let Some(ring) = around(element, ".ring-stage") {
        // In the lower half, the explanation stands above its word, so that it never covers the sentence.
        let area = ring.get_bounding_client_rect();
        if spot.clear.0 > area.top() + area.height() / 2.0 {
            spot.clear.1 = f64::MAX;
        }
    }
    if element.matches("[role=img], .node, .link").unwrap_or_default() {
        spot.facts.extend(element.get_attribute("aria-label"));
    }
    Some(spot)
}

/// Returns each visible word and mark of a panel once, at its first place.
pub(super) fn within(panel: &Element) -> Vec<Spot> {
    let frame = panel.get_bounding_client_rect();
    let mut spots: Vec<Spot> = Vec::new();
    for element in browser::find_all(panel, "*") {
        let area = element.get_bounding_client_rect();
        if area.width() <= 1.0 || area.bottom() < frame.top() || area.top() > frame.bottom() {
            continue;
        }
        let named = ["data-word", "data-marks"].map(|name| element.get_attribute(name).unwrap_or_default()).join(" ");
        let named = named.split_whitespace().map(|key| (key.to_owned(), area.clone()));
        for (key, area) in named.chain(words_of(&element)) {
            if spots.iter().all(|spot| spot.keys != key) {
                spots.push(Spot::beside(&key, &area));
            }
        }
    }
    spots
}

/// Returns the key and the area of each word in an element's own texts.
fn words_of(element: &Element) -> Vec<(String, DomRect)> {
    let glossary = untrack(glossary);
    let mut words = Vec::new();
    let children = std::iter::successors(element.first_child(), Node::next_sibling);
    for node in children.filter(|node| node.node_type() == Node::TEXT_NODE) {
        let text = node.node_value().unwrap_or_default();
        for (bytes, word) in glossary.find(&text) {
            let [start, end] = [bytes.start, bytes.end].map(|byte| text[..byte].encode_utf16().count() as u32);
            let lines = areas(&node, start, end).unwrap_or_default();
            words.extend(lines.iter().map(|area| (word.key.clone(), area.unchecked_into())));
        }
    }
    words
}

/// Returns the areas of a part of a text node, one for each line.
fn areas(node: &JsValue, start: u32, end: u32) -> Option<Array> {
    let method = |object: &JsValue, name: &str| browser::get(object, name).unchecked_into::<Function>();
    let document: JsValue = browser::document().into();
    let range = method(&document, "createRange").call0(&document).ok()?;
    method(&range, "setStart").call2(&range, node, &start.into()).ok()?;
    method(&range, "setEnd").call2(&range, node, &end.into()).ok()?;
    Some(Array::from(&method(&range, "getClientRects").call0(&range).ok()?))
}
