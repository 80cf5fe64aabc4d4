//! The loop that draws the page. The model says how often, and when the page can doze.

use std::cell::{Cell, RefCell};

use model::Input;

use super::browser::{self, wall_ms};
use super::host::{self, model};
use super::nodes::workers;
use super::signals::{count, signals};

/// The shortest time between two updates of the texts while only time passes, in wall milliseconds.
const TEXT_MS: f64 = 250.0;
/// In slow motion, the shortest time between two frames that draw more than the ring, in wall milliseconds.
const WHOLE_MS: f64 = 100.0;
/// How long after the last change the page begins to doze, in wall milliseconds.
const LIVELY_MS: f64 = 1_000.0;
/// The pause between two frames while the page dozes, in wall milliseconds. The clock must be read this often.
const DOZE_MS: i32 = node::clock::WAKE_MS_MAX as i32;
/// The attribute of the root while no frame is due. A transition of the style sheet can still run, and ask for a frame at its end.
const STILL: &str = "data-still";

type Painter = Box<dyn Fn()>;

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
    /// The wall time of the last frame that has called all painters, in milliseconds.
    whole_wall_ms: Cell<f64>,
    /// The painters, each with whether it draws something that moves quickly.
    painters: RefCell<Vec<(Painter, bool)>>,
}

fn frames() -> &'static Frames {
    thread_local! {
        static FRAMES: &'static Frames = Box::leak(Box::default());
    }
    FRAMES.with(|frames| *frames)
}

/// Asks for a new frame, and keeps the page awake. Views need this only for what the model does not know, such as a new size.
pub fn touch() {
    frames().touched.set(true);
    redraw();
}

/// Asks for one new frame.
pub fn redraw() {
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
pub fn on_frame(paint: impl Fn() + 'static) {
    frames().painters.borrow_mut().push((Box::new(paint), false));
}

/// Like [`on_frame`], and also in the frames of slow motion in which only messages and timers move.
pub fn on_every_frame(paint: impl Fn() + 'static) {
    frames().painters.borrow_mut().push((Box::new(paint), true));
}

/// Draws a frame if anything has changed, and schedules the next. The browser requests no frames for a hidden page.
pub fn draw() {
    let (frames, began_wall_ms) = (frames(), wall_ms());
    host::input(Input::Frame);
    let is_moving = model().shows_passing_time();
    let is_touched = frames.touched.take();
    if is_touched {
        frames.touched_wall_ms.set(began_wall_ms);
    }
    tell_whether_dozing();
    if is_moving && !is_touched && model().slowed().is_some() && began_wall_ms - frames.whole_wall_ms.get() < WHOLE_MS {
        frames.painters.borrow().iter().filter(|(_, is_quick)| *is_quick).for_each(|(paint, _)| paint());
        return browser::after_frame(move || draw_next(wall_ms() - began_wall_ms));
    }
    frames.whole_wall_ms.set(began_wall_ms);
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
    for (paint, _) in frames.painters.borrow().iter() {
        paint();
    }
    let is_lively = frames.changed.get() || began_wall_ms - frames.touched_wall_ms.get() < LIVELY_MS;
    if is_moving && !is_lively && model().shows_only_quick_heartbeats() {
        return frames.dozes.set(Some(browser::after(DOZE_MS, wake)));
    }
    browser::after_frame(move || draw_next(wall_ms() - began_wall_ms));
}

/// Dozes until something changes. Even a frame that draws nothing costs the browser more than a heartbeat.
fn doze_without_frames() {
    // A clock that nobody reads counts as stopped, and nothing else may read it now.
    host::input(Input::Tick);
    set_still(!frames().changed.get());
    tell_whether_dozing();
    let timer = browser::after(DOZE_MS, || {
        if model().hides_time() && !frames().changed.get() {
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

/// Tells the Workers whether their reports of heartbeats can wait.
pub(super) fn tell_whether_dozing() {
    let is_lively = wall_ms() - frames().touched_wall_ms.get() < LIVELY_MS;
    workers::set_page_dozes(model().lets_reports_wait() && !is_lively);
}

fn wake() {
    if let Some(timer) = frames().dozes.take() {
        browser::cancel(timer);
        browser::next_frame(draw);
    }
}

/// Schedules the next frame, with a pause if the last one was expensive. The browser's own part is most of its cost.
fn draw_next(took_ms: f64) {
    match model().rest_after_frame(took_ms) {
        None => browser::next_frame(draw),
        Some(rest_ms) => frames().rests.set(Some(browser::after(rest_ms as i32, end_rest))),
    }
}

/// Asks for the next frame at once if the page pauses. Slow motion must be seen from its start.
pub(super) fn end_rest() {
    if let Some(timer) = frames().rests.take() {
        browser::cancel(timer);
        browser::next_frame(draw);
    }
}
