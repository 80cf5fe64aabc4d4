//! Finds room on the ring for something that must cover no node and no label. All sizes are in pixels.

use std::rc::Rc;

use leptos::prelude::*;
use shell::{browser, frames};
use wasm_bindgen::JsCast;

use crate::common::screen::Source;

/// A place from the top left corner of the stage, or half of a size.
pub(crate) type Point = (f64, f64);

/// How much larger a node is with the arc of its timer.
const WITH_ARC: f64 = 1.28;

/// The boxes that are taken: the centre and the half size of each.
#[derive(Clone, Default, PartialEq)]
pub(crate) struct Room {
    taken: Vec<(Point, Point)>,
}

impl Room {
    /// Measures the nodes with their words, and the further elements of a selector.
    pub(crate) fn around(ring: &web_sys::Element, selector: &str) -> Room {
        let mut room = Room::default();
        room.avoid(ring, ring, &format!(".node, .node-name, .node-term, .node-caption, .node-tags, {selector}"));
        room
    }

    /// Also keeps clear of the buttons and the note in the corners of the ring's panel.
    pub(crate) fn avoid_corners(&mut self, ring: &web_sys::Element) {
        if let Ok(Some(panel)) = ring.closest(".cluster") {
            self.avoid(ring, &panel, ".cluster > button, .tools > *, .ring-foot");
        }
    }

    fn avoid(&mut self, ring: &web_sys::Element, parent: &web_sys::Element, selector: &str) {
        let stage = ring.get_bounding_client_rect();
        for element in browser::find_all(parent, selector) {
            let it = element.get_bounding_client_rect();
            let half = (it.width() / 2.0, it.height() / 2.0);
            let times = if element.class_list().contains("node") { WITH_ARC } else { 1.0 };
            if half.0 > 0.0 {
                self.taken.push((
                    (it.left() - stage.left() + half.0, it.top() - stage.top() + half.1),
                    (half.0 * times, half.1 * times),
                ));
            }
        }
    }

    /// Moves an element from where the style sheet puts it to the nearest free and allowed place in sight. `reach` is a part of the
    /// stage's width. Returns what [`shift`] does.
    pub(crate) fn nudge(
        &mut self,
        ring: &web_sys::Element,
        element: &web_sys::Element,
        reach: f64,
        is_allowed: &dyn Fn(Point) -> bool,
    ) -> bool {
        let _ = element.unchecked_ref::<web_sys::HtmlElement>().style().remove_property("transform");
        let space = ring.parent_element().unwrap_or_else(|| ring.clone());
        let [stage, space, it] = [ring, &space, element].map(web_sys::Element::get_bounding_client_rect);
        let half = (it.width() / 2.0, it.height() / 2.0);
        let wanted = (it.left() - stage.left() + half.0, it.top() - stage.top() + half.1);
        let side = (space.width() - stage.width()) / 2.0 - half.0;
        let least = (-side, half.1);
        let most = (stage.width() + side, stage.height() - half.1);
        let is_in_sight = |(x, y): Point| (least.0..=most.0).contains(&x) && (least.1..=most.1).contains(&y);
        let in_sight = (wanted.0.max(least.0).min(most.0), wanted.1.max(least.1).min(most.1));
        let mut take =
            |is_allowed: &dyn Fn(Point) -> bool| self.take(in_sight, half, stage.width() * reach, is_allowed);
        // A place that is not allowed is still better than one on a node.
        let place = take(&|place| is_in_sight(place) && is_allowed(place)).or_else(|| take(&is_in_sight));
        shift(
            element,
            "transform",
            place.map(|(x, y)| {
                format!("translate({}px, {}px)", (x - wanted.0).round() as i32, (y - wanted.1).round() as i32)
            }),
        )
    }

    /// Takes the free and allowed place for a box of this half size that is nearest to `wanted`, and returns its centre.
    /// Returns `None` if none is within `shift_max`.
    pub(crate) fn take(
        &mut self,
        wanted: Point,
        half: Point,
        shift_max: f64,
        is_allowed: &dyn Fn(Point) -> bool,
    ) -> Option<Point> {
        // The nearest free place is the wanted one, or touches a taken box.
        let (mut columns, mut rows) = (vec![wanted.0], vec![wanted.1]);
        for (centre, own) in &self.taken {
            for side in [-1.0, 1.0] {
                columns.push(centre.0 + side * (half.0 + own.0 + 1.0));
                rows.push(centre.1 + side * (half.1 + own.1 + 1.0));
            }
        }
        let is_free = |(x, y): Point| {
            let mut taken = self.taken.iter();
            taken.all(|(centre, own)| (x - centre.0).abs() > half.0 + own.0 || (y - centre.1).abs() > half.1 + own.1)
        };
        let (mut best, mut shift_min) = (None, shift_max);
        for x in columns {
            for &y in &rows {
                let shift = (x - wanted.0).abs() + (y - wanted.1).abs();
                if shift < shift_min && is_free((x, y)) && is_allowed((x, y)) {
                    (best, shift_min) = (Some((x, y)), shift);
                }
            }
        }
        self.taken.push((best?, half));
        best
    }
}

/// Sets a style that moves an element, or notes that it has no place. Returns whether its place or its size has changed.
pub(crate) fn shift(element: &web_sys::Element, property: &str, value: Option<String>) -> bool {
    let style = element.unchecked_ref::<web_sys::HtmlElement>().style();
    let placed = value.as_ref().map(|value| format!("{value} {} {}", element.client_width(), element.client_height()));
    let is_new = placed != element.get_attribute("data-placed");
    let _ = style.set_property(property, value.as_deref().unwrap_or_default());
    let _ = match placed {
        _ if !is_new => Ok(()),
        Some(placed) => element.set_attribute("data-placed", &placed),
        None => element.remove_attribute("data-placed"),
    };
    is_new
}

/// Calls `arrange` after each frame and after each change that `is_needed` tracks, while that is true. If it reports a move, the ring is drawn
/// again, so that the other things make way.
pub(crate) fn keep_arranged(source: Source, is_needed: Signal<bool>, arrange: Rc<dyn Fn() -> Option<bool>>) {
    // The elements have their sizes only after the views have been updated.
    let soon = move || {
        if is_needed.try_get() == Some(true) {
            let arrange = Rc::clone(&arrange);
            browser::after(0, move || {
                if arrange() == Some(true) {
                    frames::redraw();
                }
            });
        }
    };
    Effect::new(soon.clone());
    source.on_frame(Box::new(move || untrack(&soon)));
}
