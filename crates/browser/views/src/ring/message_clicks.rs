//! Lets a person click a message or a link on the ring, which opens its card. A click on a message also stops time.

use model::Command;
use model::state::inside::selection::Selection;
use raft_core::NodeId;
use shell::browser;
use shell::host::{model, send};
use wasm_bindgen::JsCast;
use web_sys::{Element, MouseEvent};

use super::geometry::{DRAWN_MAX, centre_of};
use super::{lasso, messages};
use crate::{cards, ring};

/// How close to a message or a link a click must be, in pixels: with a mouse, and with a finger.
const REACH_PX: f64 = 11.0;
const FINGER_PX: f64 = 24.0;
/// The radius of the visible part of a node's ⋯, in pixels.
const DOTS_PX: f64 = 7.0;

/// Handles clicks before links and nodes do, because these lie over the messages.
pub(crate) fn start() {
    let Some(stage) = browser::find(".ring-stage") else {
        return;
    };
    browser::on_before(&stage, "click", |event: MouseEvent| {
        // A click that ends a line around nodes must not press anything.
        if lasso::has_drawn() || grab(&event) {
            event.stop_propagation();
            event.prevent_default();
        }
    });
}

/// Selects the message or the link that was clicked. Returns whether there was one.
fn grab(event: &MouseEvent) -> bool {
    // A click that a key has caused has no place.
    if event.detail() == 0 || ring::is_within(event, ".node, .you") {
        return false;
    }
    let Some(stage) = browser::find(".ring-stage") else {
        return false;
    };
    let around = stage.get_bounding_client_rect();
    let (x, y) = (f64::from(event.client_x()), f64::from(event.client_y()));
    let reach = if browser::is_touch() { FINGER_PX } else { REACH_PX };
    let point = ((x - around.left()) / around.width(), (y - around.top()) / around.width());
    // The ⋯ of a node is larger than it looks. It takes a click only if nothing else is nearer.
    let button = (event.target()).and_then(|target| target.dyn_into::<Element>().ok()?.closest(".node-more").ok()?);
    let away = button.map_or(reach, |button| {
        let area = button.get_bounding_client_rect();
        js_sys::Math::hypot(area.left() + area.width() / 2.0 - x, area.top() + area.height() / 2.0 - y) - DOTS_PX
    });
    let reach = reach.min(away) / around.width();
    grab_message(point, reach) || {
        let link = link_at(point, reach);
        link.inspect(|(one, other)| cards::open_card(Selection::Link(*one, *other))).is_some()
    }
}

/// Returns the link nearest to a place, if one is within reach. No line crosses a wall, so there only a button counts.
fn link_at((x, y): (f64, f64), reach: f64) -> Option<(NodeId, NodeId)> {
    let model = model();
    let (cluster, count) = (model.shown(), model.shown().nodes().count());
    let walls = model::state::ring::cuts::walls(cluster);
    let nodes = || cluster.nodes().filter(|node| count <= DRAWN_MAX && !node.is_removed()).map(|node| node.id);
    let links = nodes().flat_map(|one| nodes().filter(move |other| *other > one).map(move |other| (one, other)));
    let away = |(one, other): (NodeId, NodeId)| {
        let ((x0, y0), (x1, y1)) = (centre_of(one, count), centre_of(other, count));
        let (across, down) = (x1 - x0, y1 - y0);
        let part = (((x - x0) * across + (y - y0) * down) / (across * across + down * down)).clamp(0.25, 0.75);
        js_sys::Math::hypot(x0 + part * across - x, y0 + part * down - y)
    };
    links
        .filter(|(one, other)| walls.iter().all(|wall| !wall.separates(*one, *other)) && away((*one, *other)) <= reach)
        .min_by(|one, other| away(*one).total_cmp(&away(*other)))
}

fn grab_message(point: (f64, f64), reach: f64) -> bool {
    let Some(flight) = messages::message_at(point, reach) else {
        return false;
    };
    if flight.is_held() && !model().shows_past() {
        send(Command::SetStopped(true));
    }
    // At full speed, the click is meant for what lies below the message.
    if !model().shows_past() {
        if !model().can_aim_at_messages() {
            return false;
        }
        send(Command::SetStopped(true));
    }
    cards::open_card(Selection::Message((&flight).into()));
    true
}
