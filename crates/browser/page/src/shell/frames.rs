//! The loop that draws the page.
//!
//! The page shares the computer with the nodes, so it draws no more often than necessary:
//!
//! - At slow speeds and in slow motion, it draws every frame.
//! - While only time passes, it draws 20 frames a second and renews its texts four times a second.
//! - While the cluster only exchanges heartbeats that are too quick for the eye, it *dozes*: it draws four frames a
//!   second. While nothing moves, it dozes and draws none. Any change wakes it at once.
//! - While a calm page dozes, the Workers collect their reports of heartbeats.
//! - After an expensive frame it pauses: messages from nodes and clients arrive through the same thread, and without a
//!   graphics card, drawing takes processor time from the nodes.

use std::cell::{Cell, RefCell};

use super::browser::{self, wall_ms};
use super::host::{self, model};
use super::nodes::workers;
use super::signals::{count, signals};
use crate::model::{Input, Model};

/// The duration of one frame of the screen, in wall milliseconds.
const FRAME_MS: f64 = 16.0;
/// The shortest time between two frames while only time passes, in wall milliseconds. This is enough for the eye.
const MOVING_FRAME_MS: f64 = 50.0;
/// The shortest time between two updates of the texts while only time passes, in wall milliseconds.
const TEXT_MS: f64 = 250.0;
/// Below this speed, the page draws every frame.
const SLOW_RATE: f64 = 0.25;
/// The pause after a frame: a multiple of the time that the frame took, and the longest pause in wall milliseconds. The
/// first is for times when clients wait for answers.
const REST_WHILE_CLIENTS_WAIT: (f64, f64) = (9.0, 250.0);
const REST: (f64, f64) = (1.0, 250.0);
/// How long after the last change the page begins to doze, in wall milliseconds.
const LIVELY_MS: f64 = 1_000.0;
/// The pause between two frames while the page dozes, in wall milliseconds. The clock must be read this often.
const DOZE_MS: i32 = node::clock::WAKE_MS_MAX as i32;
/// The attribute of the root while no frame is due. A transition of the style sheet can still run, and ask for a frame at its end.
const STILL: &str = "data-still";

/// What is drawn in each frame, and when.
#[derive(Default)]
struct Frames {
    /// Whether the next frame has a change to show.
    changed: Cell<bool>,
    /// Whether [`touch`] was called since the last frame.
    touched: Cell<bool>,
    /// The wall time of the last frame after such a call, in milliseconds.
    touched_wall_ms: Cell<f64>,
    /// The wall time of the last update of the texts, in milliseconds.
    texts_wall_ms: Cell<f64>,
    /// The timer for the next frame, while the page dozes.
    dozes: Cell<Option<u32>>,
    /// The timer for the next frame, while the page pauses after the last one.
    rests: Cell<Option<u32>>,
    /// Whether the root has [`STILL`].
    is_still: Cell<bool>,
    painters: RefCell<Vec<Box<dyn Fn()>>>,
}

fn frames() -> &'static Frames {
    thread_local! {
        static FRAMES: &'static Frames = Box::leak(Box::default());
    }
    FRAMES.with(|frames| *frames)
}

/// Asks for a new frame, and keeps the page awake. Views need this only for what the model does not know, such as a new size.
pub(crate) fn touch() {
    frames().touched.set(true);
    redraw();
}

/// Asks for one new frame.
pub(crate) fn redraw() {
    frames().changed.set(true);
    set_still(false);
    wake();
}

fn set_still(is_still: bool) {
    if frames().is_still.replace(is_still) != is_still
        && let Some(root) = browser::document().document_element()
    {
        let _ = root.toggle_attribute_with_force(STILL, is_still);
    }
}

/// Calls `paint` in each frame in which something may have changed.
pub(crate) fn on_frame(paint: impl Fn() + 'static) {
    frames().painters.borrow_mut().push(Box::new(paint));
}

/// Draws a frame if anything has changed, and schedules the next. The browser requests no frames for a hidden page.
pub(crate) fn draw() {
    let (frames, began_wall_ms) = (frames(), wall_ms());
    host::input(Input::Frame);
    let is_moving = shows_passing_time(&model());
    if frames.touched.take() {
        frames.touched_wall_ms.set(began_wall_ms);
    }
    tell_whether_dozing();
    let changed = frames.changed.take();
    if changed {
        count(signals().changes);
    }
    if changed || (is_moving && began_wall_ms - frames.texts_wall_ms.get() >= TEXT_MS) {
        frames.texts_wall_ms.set(began_wall_ms);
        count(signals().version);
    } else if !is_moving {
        return doze_without_frames();
    }
    set_still(false);
    for paint in frames.painters.borrow().iter() {
        paint();
    }
    let is_lively = frames.changed.get() || began_wall_ms - frames.touched_wall_ms.get() < LIVELY_MS;
    if is_moving && !is_lively && shows_only_quick_heartbeats(&model()) {
        return frames.dozes.set(Some(browser::after(DOZE_MS, wake)));
    }
    browser::after_frame(move || draw_next(wall_ms() - began_wall_ms, is_moving));
}

/// Reports whether the picture changes while only time passes. In the past, nothing moves by itself.
fn shows_passing_time(model: &Model) -> bool {
    !model.shows_past() && !model.is_time_stopped() && !hides_time(model) && !model.is_time_held()
}

/// Reports whether a leader restarts the election timers so often that 20 frames a second cannot show it either.
fn shows_only_quick_heartbeats(model: &Model) -> bool {
    let heartbeat_wall_ms = model.settings().heartbeat_ms as f64 / model.rate();
    heartbeat_wall_ms < 2.0 * MOVING_FRAME_MS && model.live().leader().is_some()
}

/// Dozes until something changes. Even a frame that draws nothing costs the browser more than a heartbeat.
fn doze_without_frames() {
    // A clock that nobody reads counts as stopped, and nothing else may read it now.
    host::input(Input::Tick);
    set_still(!frames().changed.get());
    tell_whether_dozing();
    let timer = browser::after(DOZE_MS, || {
        if hides_time(&model()) && !frames().changed.get() {
            doze_without_frames();
        } else {
            wake();
        }
    });
    frames().dozes.set(Some(timer));
    if frames().changed.get() {
        wake();
    }
}

/// Reports whether nothing but the recorder's reports shows that time passes.
fn hides_time(model: &Model) -> bool {
    model.is_calm() && model.clients().are_idle()
}

/// Tells the Workers whether their reports of heartbeats can wait.
pub(super) fn tell_whether_dozing() {
    let model = model();
    let is_lively = wall_ms() - frames().touched_wall_ms.get() < LIVELY_MS;
    let is_idle = hides_time(&model) && model.slowed().is_none() && !is_lively;
    workers::set_page_dozes(is_idle && browser::processes().is_none());
}

fn wake() {
    if let Some(timer) = frames().dozes.take() {
        browser::cancel(timer);
        browser::next_frame(draw);
    }
}

/// Schedules the next frame, with a pause if the last one was expensive. The browser's own part is most of its cost.
fn draw_next(took_ms: f64, is_moving: bool) {
    let model = model();
    // In slow motion, the nodes have time to spare. But a call in line runs at full speed, and its answers must get through.
    let is_slow = model.rate() < SLOW_RATE;
    if model.slowed().is_some() && (is_slow || !model.clients().has_one_in_line()) {
        return browser::next_frame(draw);
    }
    let is_idle = model.clients().are_idle();
    let (times, rest_ms_max) = if is_idle { REST } else { REST_WHILE_CLIENTS_WAIT };
    let rest_ms_min = if is_moving && !is_slow {
        MOVING_FRAME_MS - took_ms
    } else {
        0.0
    };
    let rest_ms = (took_ms * times).min(rest_ms_max).max(rest_ms_min);
    if rest_ms < FRAME_MS {
        browser::next_frame(draw);
    } else {
        frames().rests.set(Some(browser::after(rest_ms as i32, end_rest)));
    }
}

/// Asks for the next frame at once if the page pauses. Slow motion must be seen from its start.
pub(super) fn end_rest() {
    if let Some(timer) = frames().rests.take() {
        browser::cancel(timer);
        browser::next_frame(draw);
    }
}
