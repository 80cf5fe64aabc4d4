//! The list of the features that work in the recorder.

use recorder::Feature;

/// Returns the recorder's half of each feature that has one.
pub fn features() -> Vec<Box<dyn Feature>> {
    vec![
        Box::new(learn::work::Learning::default()),
        Box::new(set_up::work::TypedLogs),
        Box::new(share::work::Passages),
        Box::new(what_if::work::WhatIfWork::default()),
        Box::new(why::work::Cards),
    ]
}
