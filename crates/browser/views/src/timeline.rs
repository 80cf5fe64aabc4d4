//! The timeline. The recorder draws it on its own canvas and handles every gesture.
//!
//! This file adds what only a page can do: it passes on gestures, sizes and colours, and provides a slider with a
//! spoken value.

pub(crate) mod mode;
pub(crate) mod runs;
pub(crate) mod toolbar;
pub(crate) mod transport;

use std::cell::RefCell;

use leptos::html::{Canvas, Div};
use leptos::prelude::*;
use model::Command;
use model::state::panel::{Panel, Spoken};
use page_protocol::{COLOURS, Gesture, TimelineView};
use raft_core::Instant;
use shell::host::{model, send};
use shell::{browser, frames, recorder};
use wasm_bindgen::JsCast;
use web_sys::{HtmlCanvasElement, MouseEvent, PointerEvent, WheelEvent};

use super::common::canvas;
use super::common::widgets::{self, Text, panel_flag, panel_text};
use super::glossary::{self, Spot};

/// The theme and the size that the recorder received last.
type Looks = (String, (f64, f64));

/// The timeline.
#[component]
pub(crate) fn Timeline() -> impl IntoView {
    let canvas = NodeRef::<Canvas>::new();
    let frame = NodeRef::<Div>::new();
    canvas.on_load(|canvas| {
        // A canvas can be handed over only once.
        recorder::set_canvas(canvas.transfer_control_to_offscreen().ok());
    });
    frame.on_load(|frame| canvas::watch_size(&frame));
    explain_marks();
    let sent = RefCell::new((String::new(), (0.0, 0.0)));
    frames::on_frame(move || {
        if let Some(canvas) = canvas.get_untracked() {
            send_looks(&canvas, &mut sent.borrow_mut());
        }
    });
    let pointer = move |gesture: fn(i32, f64, f64) -> Gesture| {
        widgets::on(move |event: PointerEvent| {
            if event.button() <= 0 {
                send_pointer(&event, gesture);
            }
        })
    };
    let spoken = |say: fn(&Spoken) -> String| panel_text(move |panel| say(&panel.spoken));
    let tip = |say: fn(&page_protocol::Tip) -> String| -> Text {
        panel_text(move |panel| panel.tip.as_ref().map(say).unwrap_or_default())
    };
    // The tooltip stands beside the pointer, on the side with more room.
    let left = move |panel: &Panel| {
        let width = canvas.get_untracked().map_or(0.0, |canvas| f64::from(canvas.client_width()));
        let x = panel.tip.as_ref().map_or(0.0, |tip| tip.x);
        if x > width * 0.6 { format!("calc({x}px - 12px - 100%)") } else { format!("{}px", x + 12.0) }
    };
    view! {
        <div
            class="timeline-view"
            node_ref=frame
            role="slider"
            tabindex="0"
            aria-label="Timeline"
            data-marks="timeline overview virtual-time term-row operation lane message request-vote vote append has refused stale-term
            install-snapshot lost stopped commit-mark election-mark start appended flush heartbeat heartbeat-row fault more guarantee"
            aria-valuemin=spoken(|spoken| seconds(spoken.first))
            aria-valuemax=spoken(|spoken| seconds(spoken.last))
            aria-valuenow=spoken(|spoken| seconds(spoken.at))
            aria-valuetext=spoken(|spoken| {
                if spoken.text.is_empty() { "0 seconds".to_owned() } else { spoken.text.clone() }
            })
            aria-keyshortcuts="A D W S F E C X M V N Comma Period Home End"
            style:min-height=panel_text(least_height)
        >
            <canvas
                node_ref=canvas
                aria-hidden="true"
                on:pointerdown=pointer(|pointer, x, y| Gesture::Press { pointer, x, y })
                on:pointermove=pointer(|pointer, x, y| Gesture::Move { pointer, x, y })
                on:pointerup=pointer(|pointer, x, y| Gesture::Release {
                    pointer,
                    x,
                    y,
                    whole: true,
                })
                on:pointercancel=pointer(|pointer, x, y| Gesture::Release {
                    pointer,
                    x,
                    y,
                    whole: false,
                })
                on:pointerleave=widgets::on(|_: PointerEvent| send_gesture(Gesture::Leave))
                on:wheel=widgets::on(send_wheel)
            ></canvas>
            <div
                class="tip"
                aria-hidden="true"
                hidden=panel_flag(|panel| panel.tip.is_none())
                style:left="0"
                style:translate=panel_text(move |panel| {
                    let y = panel.tip.as_ref().map_or(0, |tip| tip.y as i32);
                    format!("{} {}px", left(panel), y + 12)
                })
            >
                <b>{tip(|tip| tip.title.clone())}</b>
                <small>{tip(|tip| tip.when.clone())}</small>
            </div>
        </div>
    }
}

/// Lets rows and marks explain themselves. Only the recorder knows what is at the pointer.
fn explain_marks() {
    /// The free space above and below the pointer, in pixels.
    const CLEAR_PX: f64 = 14.0;
    /// Half the width of an explanation, in pixels. Beside the timeline, it would cover the card's actions on the mark.
    const HALF_WIDTH_PX: f64 = 165.0;
    glossary::explain_picture(".timeline-view", |area, x, y| {
        let model = model();
        let panel = model.panel();
        Some(Spot {
            keys: panel.words.clone(),
            facts: panel.tip.iter().flat_map(|tip| [tip.title.clone(), tip.when.clone()]).collect(),
            x: x.min(area.right() - HALF_WIDTH_PX),
            clear: (y - CLEAR_PX, y + CLEAR_PX),
        })
    });
    let mut words = panel_text(|panel| panel.words.clone());
    Effect::new(move |before: Option<String>| {
        let now = words();
        if before.as_ref() != Some(&now) {
            glossary::look_again();
        }
        now
    });
}

/// Returns the least height of the picture for the style sheet. In a low panel, the lanes get thinner to stay in sight.
fn least_height(panel: &Panel) -> String {
    let TimelineView { height_px, squeezed_px, below_lanes_px, .. } = panel.timeline;
    format!("clamp({squeezed_px}px, 100% + {below_lanes_px}px, {height_px}px)")
}

fn seconds(at: Instant) -> String {
    format!("{:.3}", at.0 as f64 / 1e6)
}

/// Sends a gesture to the recorder.
pub(crate) fn send_gesture(gesture: Gesture) {
    send(Command::Timeline(gesture));
}

/// Returns where the pointer is, in pixels.
fn point_of(event: &MouseEvent) -> (f64, f64) {
    (f64::from(event.offset_x()), f64::from(event.offset_y()))
}

fn send_wheel(event: WheelEvent) {
    // While rows are out of sight, the wheel scrolls to them. Browsers report a pinch as the wheel with Ctrl.
    let has_hidden_rows =
        browser::find(".timeline-body").is_some_and(|body| body.scroll_height() > body.client_height());
    let is_plain = !(event.ctrl_key() || event.meta_key() || event.shift_key());
    if has_hidden_rows && is_plain && event.delta_y().abs() > event.delta_x().abs() {
        return;
    }
    event.prevent_default();
    // Some browsers count lines, most count pixels.
    let unit = if event.delta_mode() == WheelEvent::DOM_DELTA_LINE { 20.0 } else { 1.0 };
    let (x, y) = point_of(&event);
    send_gesture(Gesture::Wheel {
        dx: event.delta_x() * unit,
        dy: event.delta_y() * unit,
        x,
        y,
        pans: event.shift_key(),
    });
}

fn send_pointer(event: &PointerEvent, gesture: fn(i32, f64, f64) -> Gesture) {
    let (x, y) = point_of(event);
    let gesture = gesture(event.pointer_id(), x, y);
    let canvas = event.target().and_then(|target| target.dyn_into::<HtmlCanvasElement>().ok());
    if let (Gesture::Press { .. }, Some(canvas)) = (&gesture, canvas) {
        let _ = canvas.set_pointer_capture(event.pointer_id());
    }
    send_gesture(gesture);
}

/// Sends the size and the colours to the recorder if they have changed.
fn send_looks(canvas: &HtmlCanvasElement, (sent_theme, sent_size): &mut Looks) {
    let size = (f64::from(canvas.client_width()), f64::from(canvas.client_height()));
    let theme = canvas::theme();
    if *sent_size != size {
        *sent_size = size;
        send_gesture(Gesture::Size {
            width: size.0,
            height: size.1,
            ratio: browser::window().device_pixel_ratio().max(1.0),
        });
    }
    if *sent_theme != theme {
        *sent_theme = theme;
        send_gesture(Gesture::Colours(COLOURS.map(canvas::resolved).to_vec()));
    }
}
