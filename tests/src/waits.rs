//! The waits that many tests need.

use serde_json::Value;

use crate::{Page, eventually, wait_until};

impl Page {
    /// Waits until an element shows a text.
    #[track_caller]
    pub fn shows_within(&self, seconds_max: f64, selector: &str, text: &str) {
        let mut last_seen = String::new();
        wait_until(seconds_max, &format!("“{text}” in {selector}"), || {
            let seen = self.text(selector);
            // The log of a failed test then has what was there instead.
            if !seen.contains(text) && seen != last_seen {
                eprintln!("{selector} shows: {seen:.300}");
            }
            last_seen = seen;
            last_seen.contains(text)
        });
    }

    /// Waits until the tooltip of the headline, which counts the running nodes, has a text.
    #[track_caller]
    pub fn counts_within(&self, seconds_max: f64, text: &str) {
        let has = format!("return document.querySelector('.top .headline').title.includes({text:?})");
        wait_until(seconds_max, text, || self.eval(&has) == true);
    }

    /// Waits until the page shows a branch, and returns the shown instant.
    #[track_caller]
    pub fn branch_within(&self, seconds_max: f64) -> Value {
        eventually(seconds_max, "a branch", || {
            Some(self.eval("return await ftqueue.past()")).filter(|past| past["run"].as_u64() > Some(0))
        })
    }

    /// Waits until the recorder runs.
    #[track_caller]
    pub fn recorder_within(&self, seconds_max: f64) {
        // Only the recorder can answer this question. The controls of the timeline are there before it.
        self.eval("window.hasRecorder = false; ftqueue.past().then(() => { window.hasRecorder = true; });");
        wait_until(seconds_max, "the recorder", || self.eval("return window.hasRecorder") == true);
    }
}
