//! Connects the views of a feature to its state in the model.

use std::any::TypeId;
use std::cell::RefCell;

use leptos::prelude::*;
use model::Model;
use model::feature::{Feature, Message};

use crate::host::model;
use crate::signals::copy;

thread_local! {
    /// The version of each feature that the views know. It is 0 until the feature has arrived.
    static VERSIONS: RefCell<Vec<(TypeId, ArcRwSignal<u64>)>> = const { RefCell::new(Vec::new()) };
    static EFFECT_HANDLERS: RefCell<Vec<fn(&Message)>> = const { RefCell::new(Vec::new()) };
}

/// Returns a part of a feature's state, or `None` until the feature has arrived. A view that calls this follows the
/// state.
pub fn with_feature<F: Feature, T>(look: impl FnOnce(&F) -> T) -> Option<T> {
    version_of(TypeId::of::<F>()).track();
    model().feature().map(look)
}

/// Like [`with_feature`], for the views that arrive together with their feature.
pub fn with_loaded<F: Feature, T>(look: impl FnOnce(&F) -> T) -> T {
    with_feature(look).expect("a feature is loaded before its panels")
}

/// Calls `handle` with each effect of a feature. It ignores the types that it doesn't know.
pub fn on_effect(handle: fn(&Message)) {
    EFFECT_HANDLERS.with_borrow_mut(|handlers| handlers.push(handle));
}

pub(crate) fn carry_out(effect: &Message) {
    for handle in EFFECT_HANDLERS.with_borrow(Vec::clone) {
        handle(effect);
    }
}

/// Updates the views of the features that have changed.
pub(crate) fn follow(model: &Model) {
    for (id, version) in model.feature_versions() {
        copy(&version_of(id), &version);
    }
}

fn version_of(id: TypeId) -> ArcRwSignal<u64> {
    VERSIONS.with_borrow_mut(|versions| {
        if let Some((_, version)) = versions.iter().find(|(known, _)| *known == id) {
            return version.clone();
        }
        let version = ArcRwSignal::new(0);
        versions.push((id, version.clone()));
        version
    })
}
