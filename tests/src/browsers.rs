//! Limits how many browsers run at the same time, and keeps them open for the next tests.

use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};

use crate::Page;

/// Places for browsers. A browser stays open for the next test, because starting one takes longer than many a test. Each
/// test has a site at a new address, for which the browser has stored nothing.
#[derive(Debug)]
pub(crate) struct Browsers {
    free: Mutex<Free>,
    changed: Condvar,
}

#[derive(Debug)]
struct Free {
    /// Places without a browser.
    empty: usize,
    /// Browsers that earlier tests left open.
    open: Vec<Page>,
}

/// A place for one browser. It is free again when this is dropped.
#[derive(Debug)]
pub(crate) struct Turn {
    browsers: &'static Browsers,
    /// The browser that an earlier test left open, or that the next test can use.
    pub(crate) open: Option<Page>,
}

impl Browsers {
    pub(crate) const fn new(places: usize) -> Browsers {
        let open = Vec::new();
        Browsers { free: Mutex::new(Free { empty: places, open }), changed: Condvar::new() }
    }

    /// Waits for a free place.
    pub(crate) fn turn(&'static self) -> Turn {
        let mut free = self.free();
        loop {
            let open = free.open.pop();
            if open.is_some() || free.empty > 0 {
                free.empty -= usize::from(open.is_none());
                return Turn { browsers: self, open };
            }
            free = self.changed.wait(free).unwrap_or_else(PoisonError::into_inner);
        }
    }

    fn free(&self) -> MutexGuard<'_, Free> {
        self.free.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for Turn {
    fn drop(&mut self) {
        let mut free = self.browsers.free();
        match self.open.take() {
            Some(page) => free.open.push(page),
            None => free.empty += 1,
        }
        drop(free);
        self.browsers.changed.notify_one();
    }
}
