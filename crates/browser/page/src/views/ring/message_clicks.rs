//! Lets a person click a message on the ring. The click stops time and opens its card.

use web_sys::MouseEvent;

use super::{lasso, messages};
use crate::model::Command;
use crate::shell::browser;
use crate::shell::host::{model, send};
use crate::state::inside::selection::Selection;
use crate::views::{asking, ring};

/// How close to a message a click must be, in pixels: with a mouse, and with a finger.
const REACH_PX: f64 = 11.0;
const FINGER_PX: f64 = 24.0;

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

/// Selects the message that was clicked. Returns whether there was one.
fn grab(event: &MouseEvent) -> bool {
    // A click that a key has caused has no place.
    if event.detail() == 0 || ring::is_within(event, ".node, .node-more, .you") {
        return false;
    }
    let Some(stage) = browser::find(".ring-stage") else {
        return false;
    };
    let around = stage.get_bounding_client_rect();
    let (x, y) = (f64::from(event.client_x()), f64::from(event.client_y()));
    let reach = if browser::is_touch() { FINGER_PX } else { REACH_PX };
    let point = (
        (x - around.left()) / around.width(),
        (y - around.top()) / around.width(),
    );
    let Some(flight) = messages::message_at(point, reach / around.width()) else {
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
    asking::open_card(Selection::Message((&flight).into()));
    true
}
