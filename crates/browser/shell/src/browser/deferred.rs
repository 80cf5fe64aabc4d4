//! Promises for scripts that always settle.

use js_sys::{Error, Function, Promise};
use wasm_bindgen::prelude::*;

/// Resolves or rejects a promise. If it is dropped, it rejects the promise, so no script waits forever.
pub(crate) struct Deferred {
    settle: Option<(Function, Function)>,
}

impl Deferred {
    /// Returns a promise and the value that settles it.
    pub(crate) fn new() -> (Promise, Deferred) {
        let mut settle = None;
        let promise = Promise::new(&mut |resolve, reject| settle = Some((resolve, reject)));
        (promise, Deferred { settle })
    }

    /// Resolves the promise.
    pub(crate) fn resolve(mut self, value: &JsValue) {
        if let Some((resolve, _)) = self.settle.take() {
            let _ = resolve.call1(&JsValue::NULL, value);
        }
    }

    /// Rejects the promise, with this reason.
    pub(crate) fn reject(mut self, why: &str) {
        self.break_off(why);
    }

    fn break_off(&mut self, why: &str) {
        if let Some((_, reject)) = self.settle.take() {
            let _ = reject.call1(&JsValue::NULL, &Error::new(why));
        }
    }
}

impl Drop for Deferred {
    fn drop(&mut self) {
        self.break_off("the page can no longer answer this");
    }
}

/// Returns a promise that is already rejected.
pub(crate) fn rejected(why: &str) -> Promise {
    Promise::reject(&Error::new(why))
}
