//! The environment of every Worker: its global scope, a wall clock, timers.

use std::cell::Cell;

use js_sys::{Error, Function, JsString, Promise};
use node::batch::ClockOffset;
use wasm_bindgen::{JsCast, JsValue};
use wasm_bindgen_futures::JsFuture;
use web_sys::{DedicatedWorkerGlobalScope, DomException, Performance};

/// Returns the Worker's global scope.
pub fn global() -> DedicatedWorkerGlobalScope {
    js_sys::global().unchecked_into()
}

thread_local! {
    /// How far the Worker's own clock is ahead of the page's, in milliseconds.
    static AHEAD_MS: Cell<f64> = const { Cell::new(0.0) };
    /// The Worker's clock and its start. It is stored here because each turn of the run loop reads it a dozen times.
    static CLOCK: (Performance, f64) = {
        let performance = global().performance().expect("every Worker has a performance clock");
        let began_ms = performance.time_origin();
        (performance, began_ms)
    };
}

/// Returns the wall time by the page's clock, in milliseconds, as far as [`set_clock_offset`] knows it.
pub fn wall_ms() -> f64 {
    own_wall_ms() - AHEAD_MS.get()
}

/// Returns the wall time by the Worker's own clock, in milliseconds. The clock is set when the Worker starts, and never jumps.
pub fn own_wall_ms() -> f64 {
    CLOCK.with(|(performance, began_ms)| began_ms + performance.now())
}

/// Sets the difference between the Worker's clock and the page's for [`wall_ms`].
pub fn set_clock_offset(ahead: ClockOffset) {
    AHEAD_MS.set(ahead.estimate_ms());
}

/// Calls `run` once, after at least `delay_ms`. Returns a handle to cancel it.
pub fn set_timeout(run: &Function, delay_ms: f64) -> i32 {
    let delay_ms = delay_ms.ceil().min(f64::from(i32::MAX)) as i32;
    global()
        .set_timeout_with_callback_and_timeout_and_arguments_0(run, delay_ms)
        .expect("a timer with a function can always be set")
}

/// Waits for about `ms` milliseconds.
pub async fn sleep(ms: u32) {
    let mut set = |resolve: Function, _reject: Function| {
        set_timeout(&resolve, f64::from(ms));
    };
    JsFuture::from(Promise::new(&mut set)).await.expect("a timer does not fail");
}

/// Returns the error in words.
pub fn describe(error: &JsValue) -> String {
    if let Some(error) = error.dyn_ref::<DomException>() {
        format!("{}: {}", error.name(), error.message())
    } else if let Some(error) = error.dyn_ref::<Error>() {
        String::from(error.to_string())
    } else if let Some(text) = error.dyn_ref::<JsString>() {
        String::from(text)
    } else {
        format!("{error:?}")
    }
}
