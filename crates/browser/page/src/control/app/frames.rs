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

use leptos::prelude::*;

use super::{App, app};
use crate::control::browser::{self, wall_ms};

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
pub(super) struct Frames {
    /// Whether the next frame has a change to show.
    changed: Cell<bool>,
    /// Whether [`App::touch`] was called since the last frame.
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

impl App {
    /// Asks for a new frame, because something visible may have changed. More may follow, so the page stays awake.
    pub(crate) fn touch(&self) {
        self.frames.touched.set(true);
        self.redraw();
    }

    /// Asks for one new frame, for a change that also occurs in an idle cluster.
    pub(crate) fn redraw(&self) {
        self.frames.changed.set(true);
        self.set_still(false);
        self.wake();
    }

    fn set_still(&self, is_still: bool) {
        if self.frames.is_still.replace(is_still) != is_still
            && let Some(root) = browser::document().document_element()
        {
            let _ = root.toggle_attribute_with_force(STILL, is_still);
        }
    }

    /// Calls `paint` in each frame in which something may have changed.
    pub(crate) fn on_frame(&self, paint: impl Fn() + 'static) {
        self.frames.painters.borrow_mut().push(Box::new(paint));
    }

    /// Draws a frame if anything has changed, and schedules the next. The browser requests no frames for a hidden page.
    pub(crate) fn draw(&self) {
        let (frames, began_wall_ms) = (&self.frames, wall_ms());
        // In the past, nothing moves by itself.
        let moving = !self.shows_past() && !self.is_time_stopped() && !self.hides_time() && !self.is_time_held();
        let is_idle = self.clients.borrow().are_idle();
        if let Some((lines, errors_removed)) = self.results.borrow_mut().take_changed(is_idle) {
            self.signals.lines.set(lines);
            self.signals.errors_removed.set(errors_removed);
        }
        if frames.touched.take() {
            frames.touched_wall_ms.set(began_wall_ms);
        }
        self.tell_whether_dozing();
        self.pace_frame();
        let changed = frames.changed.take();
        if changed {
            self.note_your_place();
            self.signals.changes.update(|changes| *changes += 1);
        }
        if changed || (moving && began_wall_ms - frames.texts_wall_ms.get() >= TEXT_MS) {
            frames.texts_wall_ms.set(began_wall_ms);
            self.signals.version.update(|version| *version += 1);
        } else if !moving {
            return self.doze_without_frames();
        }
        self.set_still(false);
        for paint in frames.painters.borrow().iter() {
            paint();
        }
        let is_lively = frames.changed.get() || began_wall_ms - frames.touched_wall_ms.get() < LIVELY_MS;
        if moving && !is_lively && self.shows_only_quick_heartbeats() {
            return self.doze();
        }
        browser::after_frame(move || app().draw_next(wall_ms() - began_wall_ms, moving));
    }

    /// Reports whether a leader restarts the election timers so often that 20 frames a second cannot show it either.
    fn shows_only_quick_heartbeats(&self) -> bool {
        let settings = self.signals.settings.get_untracked();
        let heartbeat_wall_ms = settings.heartbeat_ms as f64 / self.rate();
        heartbeat_wall_ms < 2.0 * MOVING_FRAME_MS && self.live.borrow().leader().is_some()
    }

    fn doze(&self) {
        self.frames.dozes.set(Some(browser::after(DOZE_MS, || app().wake())));
    }

    /// Dozes until something changes. Even a frame that draws nothing costs the browser more than a heartbeat.
    fn doze_without_frames(&self) {
        // A clock that nobody reads counts as stopped, and nothing else may read it now.
        self.now();
        self.set_still(!self.frames.changed.get());
        self.tell_whether_dozing();
        let timer = browser::after(DOZE_MS, || {
            let app = app();
            if app.hides_time() && !app.frames.changed.get() {
                app.doze_without_frames();
            } else {
                app.wake();
            }
        });
        self.frames.dozes.set(Some(timer));
    }

    /// Reports whether nothing but the recorder's reports shows that time passes.
    fn hides_time(&self) -> bool {
        self.is_calm() && self.clients.borrow().are_idle()
    }

    /// Tells the Workers whether their reports of heartbeats can wait.
    pub(super) fn tell_whether_dozing(&self) {
        let is_lively = wall_ms() - self.frames.touched_wall_ms.get() < LIVELY_MS;
        let dozes = self.hides_time() && self.slowed().is_none() && !is_lively && browser::processes().is_none();
        self.fleet.borrow().set_page_dozes(dozes);
    }

    fn wake(&self) {
        if let Some(timer) = self.frames.dozes.take() {
            browser::cancel(timer);
            browser::next_frame(|| app().draw());
        }
    }

    /// Schedules the next frame, with a pause if the last one was expensive. The browser's own part is most of its
    /// cost.
    fn draw_next(&self, took_ms: f64, moving: bool) {
        // In slow motion, the nodes have time to spare. But a call in line runs at full speed, and its answers must get through.
        let is_slow = self.rate() < SLOW_RATE;
        if self.slowed().is_some() && (is_slow || !self.clients.borrow().has_one_in_line()) {
            return browser::next_frame(|| app().draw());
        }
        let is_idle = self.clients.borrow().are_idle();
        let (times, rest_ms_max) = if is_idle { REST } else { REST_WHILE_CLIENTS_WAIT };
        let rest_ms_min = if moving && !is_slow {
            MOVING_FRAME_MS - took_ms
        } else {
            0.0
        };
        let rest_ms = (took_ms * times).min(rest_ms_max).max(rest_ms_min);
        if rest_ms < FRAME_MS {
            browser::next_frame(|| app().draw());
        } else {
            let timer = browser::after(rest_ms as i32, || app().end_rest());
            self.frames.rests.set(Some(timer));
        }
    }

    /// Asks for the next frame at once if the page pauses. Slow motion must be seen from its start.
    pub(super) fn end_rest(&self) {
        if let Some(timer) = self.frames.rests.take() {
            browser::cancel(timer);
            browser::next_frame(|| app().draw());
        }
    }
}
