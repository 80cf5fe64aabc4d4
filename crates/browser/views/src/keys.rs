//! Listens to keys and carries out their actions. [`model::state::keys`] decides which key does what.

pub(crate) mod key_help;

use std::cell::Cell;

use model::Command;
use model::player::PlayerCommand;
use model::state::folds::Part;
use model::state::inside::selection::{Selection, SideTab};
use model::state::keys::{Action, Focus, Press, action};
use page_protocol::{Gesture, Request};
use raft_core::NodeId;
use shell::browser;
use shell::host::{model, send, settings_with};
use shell::signals::signals;
use story::cluster::Node;
use wasm_bindgen::prelude::*;
use web_sys::{Element, HtmlElement, KeyboardEvent};

use super::common::dialog;
use super::timeline;
use crate::cards;
use crate::later::{self, Task};

thread_local! {
    /// Whether the last key that was pressed did something.
    static DONE: Cell<bool> = const { Cell::new(false) };
    /// Whether a pointer has moved the focus to its element. A later key press hides that from `:focus-visible`.
    static WAS_POINTED_AT: Cell<bool> = const { Cell::new(false) };
}

/// The factor of one step faster or slower.
const SPEED_STEP: f64 = 1.5;

/// Starts to listen to keys.
pub(crate) fn install() {
    let listener = Closure::<dyn FnMut(KeyboardEvent)>::new(|event: KeyboardEvent| {
        if !event.default_prevented() && pressed(&event) {
            event.prevent_default();
        }
    });
    let _ = browser::document().add_event_listener_with_callback("keydown", listener.as_ref().unchecked_ref());
    listener.forget();
    browser::on(&browser::window(), "focusin", || {
        WAS_POINTED_AT.set(browser::find(":focus-visible").is_none());
    });
}

/// Reports whether an input method is composing, or has just finished. Such a key belongs to it. Some browsers report
/// this only with the key code 229.
pub(crate) fn composes(event: &KeyboardEvent) -> bool {
    event.is_composing() || event.key() == "Process" || event.key_code() == 229
}

/// Carries out the action of a key press. Returns whether it had one.
fn pressed(event: &KeyboardEvent) -> bool {
    let is_done = handle_key(event);
    if !event.repeat() {
        DONE.set(is_done);
    }
    is_done
}

fn handle_key(event: &KeyboardEvent) -> bool {
    // In a dialog, keys belong to the dialog. A held key still gets here, so that it does not press a button there.
    if dialog::is_open() && !event.repeat() {
        return false;
    }
    let mut focused = browser::document().active_element();
    let key = event.key();
    if key == "Escape" && !composes(event) && focused.as_ref().is_some_and(close_around) {
        return true;
    }
    if key == "Escape" && !event.repeat() && decline_question(focused.as_ref()) {
        return true;
    }
    // Escape closes a card from anywhere on the stage.
    if key == "Escape"
        && focused.as_ref().is_none_or(|it| focus_on(it) != Focus::Text)
        && let Some(close) = browser::find(".answer:not([hidden]) .card-head button")
            .or_else(|| browser::find("#inside:not([hidden]) .card-head button"))
    {
        close.click();
        return true;
    }
    let settings = leptos::prelude::GetUntracked::get_untracked(&signals().settings);
    let shows_story = browser::find("#gallery:not([hidden])").is_none();
    // After a click on Push, the space bar must pause and not push again. Without the focus, its release presses nothing.
    let is_clicked = |element: &Element| WAS_POINTED_AT.get() && is(element, "button:not(details *, .bar *)");
    if key == " "
        && shows_story
        && let Some(button) = focused.take_if(|element| is_clicked(element))
    {
        let _ = button.unchecked_into::<HtmlElement>().blur();
    }
    let found = action(Press {
        key: &key,
        shift: event.shift_key(),
        modified: event.ctrl_key() || event.meta_key() || event.alt_key(),
        repeat: event.repeat(),
        was_done: DONE.get(),
        composing: composes(event),
        focus: focused.as_ref().map_or(Focus::Elsewhere, focus_on),
        on_control: focused.as_ref().is_some_and(|element| is(element, "button, a, summary, input")),
        shows_story,
        single: settings.single_keys,
    });
    found.is_some_and(carry_out)
}

/// Carries out an action. Returns whether this was possible.
fn carry_out(action: Action) -> bool {
    match action {
        Action::Toggle(id) => return toggle(id),
        Action::Pause(id) => {
            if !model().shown().node(id).is_some_and(Node::runs) {
                return false;
            }
            send(Command::PauseOrResume(id));
        }
        Action::Isolate(id) => send(Command::IsolateOrRejoin(id)),
        Action::Card(id) => cards::open_card(Selection::Node(id)),
        Action::Neighbour(id, by) => focus_neighbour(id, by),
        Action::Time if browser::find("[data-unfolded~=timeline] .timeline:focus-within").is_some() => {
            send(PlayerCommand::RunOrStopClock)
        }
        Action::Time => send(Command::ToggleTime),
        Action::Step => send(Command::StepTime),
        Action::Faster => change_speed(SPEED_STEP),
        Action::Slower => change_speed(1.0 / SPEED_STEP),
        Action::RealTime => send(Command::ChangeSettings(settings_with(|settings| settings.rate = 1.0))),
        Action::CommandLine => focus(".cmd input"),
        Action::Load => open_load(),
        Action::Settings => dialog::open(dialog::SETTINGS),
        Action::Theme => click("#theme-button"),
        Action::Why => later::start(Task::AskWhy),
        Action::Help => dialog::open(dialog::KEYS),
        Action::Timeline(key) => {
            if key == "Escape" {
                send(Command::ShowTab(SideTab::Story));
            }
            timeline::send_gesture(Gesture::Key(key));
        }
        Action::Done => {}
    }
    true
}

/// Returns where the focus is.
fn focus_on(element: &Element) -> Focus {
    let within = |selector: &str| element.closest(selector).is_ok_and(|found| found.is_some());
    if is(element, "input:not([type=range]):not([type=checkbox]), textarea, select, [contenteditable]") {
        Focus::Text
    } else if let Some(id) = focused_node(element) {
        Focus::Node(id)
    } else if is(element, "[role=slider]") {
        Focus::Slider
    } else if within(".cluster") {
        Focus::Cluster
    } else if within(".timeline") {
        Focus::Timeline
    } else {
        Focus::Elsewhere
    }
}

/// Closes the open list that contains the focus. Returns whether there was one.
fn close_around(element: &Element) -> bool {
    let Ok(Some(details)) = element.closest("details[open]") else {
        return false;
    };
    let _ = details.remove_attribute("open");
    if let Ok(Some(summary)) = details.query_selector("summary") {
        let _ = summary.unchecked_into::<HtmlElement>().focus();
    }
    true
}

/// Closes the question before an action, unless Escape belongs to a text field. Returns whether it did.
fn decline_question(focused: Option<&Element>) -> bool {
    let declines =
        model().panel().confirmation.is_some() && focused.is_none_or(|element| focus_on(element) != Focus::Text);
    if declines {
        send(Request::Decline);
    }
    declines
}

/// Crashes or starts a node. If the focus is in the panel *Cluster*, it moves to that node.
fn toggle(id: NodeId) -> bool {
    let known = model().shown().members().contains(&id);
    if known {
        if browser::document().query_selector(".cluster:focus-within").is_ok_and(|found| found.is_some()) {
            focus(&format!("[data-node=\"{}\"]", id.0));
        }
        super::ring::node_buttons::press(id);
    }
    known
}

fn focus_neighbour(id: Option<NodeId>, by: i32) {
    let members = model().shown().members();
    let count = members.len() as i32;
    let position = id.and_then(|id| members.iter().position(|&member| member == id));
    let next = match position {
        Some(position) => position as i32 + by,
        // Without a node, the focus moves to the first or the last one.
        None => by.min(0),
    };
    if count > 0 {
        focus(&format!("[data-node=\"{}\"]", members[next.rem_euclid(count) as usize].0));
    }
}

fn change_speed(factor: f64) {
    let rate = leptos::prelude::GetUntracked::get_untracked(&signals().settings).rate;
    send(Command::ChangeSettings(settings_with(|settings| settings.rate = rate * factor)));
}

fn open_load() {
    if let Some(details) = browser::find("details.load") {
        let opens = !(details.has_attribute("open") && model().is_unfolded(Part::Queue));
        let _ = details.toggle_attribute_with_force("open", opens);
        if opens {
            send(Command::Unfold(Part::Queue));
            focus("details.load input");
        }
    }
}

fn is(element: &Element, selector: &str) -> bool {
    element.matches(selector).unwrap_or(false)
}

fn focused_node(element: &Element) -> Option<NodeId> {
    element.get_attribute("data-node")?.parse().ok().map(NodeId)
}

fn focus(selector: &str) {
    if let Some(element) = browser::find(selector) {
        let _ = element.focus();
    }
}

fn click(selector: &str) {
    if let Some(element) = browser::find(selector) {
        element.click();
    }
}
