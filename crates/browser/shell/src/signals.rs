//! Tells the views when to read the model again.

use std::sync::Arc;

use leptos::prelude::*;
use model::Model;
use model::state::folds::Unfolded;
use model::state::inside::selection::{Selection, SideTab};
use model::state::notices::Notice;
use model::state::queue::results::ResultLine;
use model::state::settings::Settings;
use story::Tempo;

use super::host::model;

/// The signals that views depend on. A view is updated when a signal changes that it has read.
///
/// The first four count changes. Most others are copies of values of the model, so a view changes them only by a command.
#[derive(Clone, Copy)]
pub struct Signals {
    /// Increases when something that the page knows about the cluster changes.
    pub version: RwSignal<u64>,
    /// Increases with `version`, except when only time has passed.
    pub changes: RwSignal<u64>,
    /// Increases when the recorder reports something about the runs.
    pub panel: RwSignal<u64>,
    /// Increases when the story changes.
    pub story: RwSignal<u64>,
    /// The parts that are unfolded.
    pub unfolded: RwSignal<Unfolded>,
    /// The pace.
    pub tempo: RwSignal<Tempo>,
    /// The settings.
    pub settings: RwSignal<Settings>,
    /// How the last change of the settings had to be corrected.
    pub corrected: RwSignal<Option<String>>,
    /// Whether a person has stopped time.
    pub stopped: RwSignal<bool>,
    /// The number of nodes in the shown cluster. An opened run can have more or fewer nodes than the page's own cluster.
    pub shown_members: RwSignal<usize>,
    /// What a person has selected.
    pub selected: RwSignal<Selection>,
    /// The tab of the panel for reading.
    pub side_tab: RwSignal<SideTab>,
    /// Whether the card of a feature covers the panel for reading.
    pub covered: RwSignal<bool>,
    /// The notices that were not dismissed yet.
    pub notices: RwSignal<Vec<Notice>>,
    /// The operations that the console lists.
    pub lines: RwSignal<Vec<Arc<ResultLine>>>,
    /// The number of errors that were removed from that list.
    pub errors_removed: RwSignal<u64>,
    /// The link that a person has to copy, because the page may not use the clipboard; or an empty text.
    pub link_to_copy: RwSignal<String>,
}

thread_local! {
    static SIGNALS: Signals = Signals::of(&model());
}

/// Returns the signals. Signals end with the view that creates them, so the first call must be outside of all views.
pub fn signals() -> Signals {
    SIGNALS.with(Signals::clone)
}

impl Signals {
    fn of(model: &Model) -> Signals {
        Signals {
            version: RwSignal::new(0),
            changes: RwSignal::new(0),
            panel: RwSignal::new(0),
            story: RwSignal::new(0),
            unfolded: RwSignal::new(model.unfolded()),
            tempo: RwSignal::new(model.tempo()),
            settings: RwSignal::new(model.settings()),
            corrected: RwSignal::new(None),
            stopped: RwSignal::new(false),
            shown_members: RwSignal::new(0),
            selected: RwSignal::new(Selection::Leader),
            side_tab: RwSignal::new(model.side_tab()),
            covered: RwSignal::new(false),
            notices: RwSignal::new(Vec::new()),
            lines: RwSignal::new(Vec::new()),
            errors_removed: RwSignal::new(0),
            link_to_copy: RwSignal::new(String::new()),
        }
    }

    /// Copies the values of the model that have changed.
    pub(super) fn follow(self, model: &Model) {
        copy(&self.unfolded, &model.unfolded());
        copy(&self.tempo, &model.tempo());
        copy(&self.settings, &model.settings());
        copy(&self.corrected, model.correction());
        copy(&self.stopped, &model.is_stopped());
        copy(&self.shown_members, &model.shown().nodes().count());
        copy(&self.selected, model.selected());
        copy(&self.side_tab, &model.side_tab());
        copy(&self.covered, &model.is_covered());
        copy(&self.notices, model.notices());
    }
}

/// Sets a signal, unless it has this value.
pub(super) fn copy<T: Clone + PartialEq>(signal: &(impl WithUntracked<Value = T> + Set<Value = T>), value: &T) {
    if signal.with_untracked(|known| known != value) {
        signal.set(value.clone());
    }
}

/// Increases a signal that counts changes.
pub(super) fn count(signal: RwSignal<u64>) {
    signal.update(|count| *count += 1);
}
