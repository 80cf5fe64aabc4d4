//! Lets a person click a message on the ring. The click stops time and opens a menu with what can be done to the
//! message.

use leptos::prelude::*;
use page_protocol::Request;
use web_sys::MouseEvent;

use super::{lasso, messages};
use crate::control::app::app;
use crate::control::browser;
use crate::state::inspector::selection::SideTab;
use crate::views::common::menu;
use crate::views::common::widgets::{self, act, item, panel_list, panel_text};
use crate::views::inspector::instant::{held_operations, name_of_grabbed};
use crate::views::ring;

const MENU: &str = "message-menu";
/// How close to a message a click must be, in pixels: with a mouse, and with a finger.
const REACH_PX: f64 = 11.0;
const FINGER_PX: f64 = 24.0;

/// The menu, closed. From now on, a click on a message opens it.
#[component]
pub(crate) fn MessageMenu() -> impl IntoView {
    take_clicks();
    let title = panel_text(|panel| {
        name_of_grabbed(panel).unwrap_or_else(|| "This message has arrived. Slow time down to catch one.".to_owned())
    });
    view! {
        <div id=MENU popover="auto" role="menu" class="menu" aria-label="Message"
            on:toggle=widgets::on(|event| menu::focus_menu(&event)) on:keydown=widgets::on(|event| menu::move_in_menu(&event))>
            <b>{title}</b>
            {panel_list(|panel| {
                held_operations(panel).map(|(action, _, label)| item(label.to_owned(), move || view! {
                    <button role="menuitem" on:click=act(move || { menu::hide_popover(MENU); app().request(Request::AlterMessage(action)); })>
                        {label}
                    </button>
                })).collect()
            })}
        </div>
    }
}

/// Handles clicks before links and nodes do, because these lie over the messages.
fn take_clicks() {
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
    if event.detail() == 0 || ring::is_within(event, ".node, .menu-button, [role=menu]") {
        return false;
    }
    let app = app();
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
    if flight.is_held() && !app.shows_past() {
        app.set_stopped(true);
    }
    // At full speed, the click is meant for what lies below the message.
    if !app.shows_past() && !app.hold_time() {
        return false;
    }
    if app.signals.side_tab.get_untracked() != SideTab::Inspector {
        // Otherwise the inspector would open, to explain this message in place of the last selection.
        app.clear_selection();
    }
    app.request(Request::Grab(flight.to, flight.id));
    menu::open_menu_at(MENU, x + 16.0, y + 8.0);
    true
}
