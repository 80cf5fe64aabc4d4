//! Fetches the path of *Learn*. Only views call this, so the first download lacks it.

use std::cell::Cell;
use std::sync::Arc;

use learn::state::learning_path::LearningPath;
use leptos::prelude::*;
use shell::browser::{self, site_files};

use crate::cards;

thread_local! {
    static PATH: ArcRwSignal<Option<Arc<LearningPath>>> = ArcRwSignal::new(None);
    /// Whether the file is on its way, or has arrived.
    static IS_REQUESTED: Cell<bool> = const { Cell::new(false) };
}

/// Fetches the file, unless it has arrived. Without it, the gallery is one list and its search knows fewer words.
pub fn fetch() {
    if IS_REQUESTED.replace(true) {
        return;
    }
    browser::spawn(async {
        let file = site_files::text("texts/en/path.txt").await;
        if file.is_some() || PATH.with(|signal| signal.get_untracked().is_none()) {
            let path = LearningPath::parse(file.as_deref().unwrap_or_default());
            PATH.with(|signal| signal.set(Some(Arc::new(path))));
        }
        IS_REQUESTED.set(file.is_some());
    });
}

/// Returns the path, or `None` while it is on its way. A view that calls this is drawn again when it arrives.
pub fn path() -> Option<Arc<LearningPath>> {
    PATH.with(|signal| signal.get())
}

/// Returns the name of the card that a learner takes after this one.
pub fn name_after(name: &str) -> Option<String> {
    path()?.outline(cards::names()).after(name)
}
