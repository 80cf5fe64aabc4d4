//! [`Feature`]: how a crate of `crates/features` takes part in the page.
//!
//! A feature owns its state. It gets typed [`Message`]s from its views and [`Event`]s from the kernel, reads the page
//! through a [`Context`], and asks that context for changes. These take effect, in their order, when the feature has
//! returned.
//!
//! A message is only data. So a button of the first screen can send one without the feature's code, which arrives
//! later.

mod context;

use std::any::{Any, TypeId};

pub use self::context::Context;
use crate::Model;
pub use crate::message::{Event, Message};

/// The page's half of a feature.
pub trait Feature: Any {
    /// Handles a message. Each feature gets all messages, and ignores the types that it doesn't know.
    fn update(&mut self, message: &Message, page: &mut Context<'_>);

    /// Follows what the page shows, before each frame.
    fn follow(&mut self, _page: &mut Context<'_>) {}
}

/// The features of a page.
#[derive(Default)]
pub(crate) struct Features {
    all: Vec<Installed>,
    /// The messages that were sent before the features have arrived.
    early: Vec<Message>,
}

struct Installed {
    id: TypeId,
    state: Box<dyn Feature>,
    /// Increases with each [`Context::show_changes`].
    version: u64,
}

impl Model {
    /// Adds the features, and gives them the messages that have waited. Call this after [`Model::load_later_parts`].
    pub fn load_features(&mut self, features: Vec<Box<dyn Feature>>) {
        for state in features {
            let id = (&*state as &dyn Any).type_id();
            self.features.all.push(Installed { id, state, version: 1 });
        }
        for message in std::mem::take(&mut self.features.early) {
            self.tell_features(message);
        }
        self.follow_features();
    }

    /// Returns the state of a feature, once it has arrived.
    pub fn feature<F: Feature>(&self) -> Option<&F> {
        self.features.all.iter().find_map(|feature| (&*feature.state as &dyn Any).downcast_ref())
    }

    /// Returns the type of each feature, with a number that changes when its views must read it again.
    pub fn feature_versions(&self) -> impl Iterator<Item = (TypeId, u64)> {
        self.features.all.iter().map(|feature| (feature.id, feature.version))
    }

    pub(crate) fn tell_features(&mut self, message: Message) {
        if self.features.all.is_empty() {
            return self.features.early.push(message);
        }
        for position in 0..self.features.all.len() {
            self.call_feature_at(position, |feature, page| feature.update(&message, page));
        }
    }

    /// Tells only the feature of this type.
    pub(crate) fn tell_feature(&mut self, id: TypeId, event: Event) {
        self.call_feature(id, |feature, page| feature.update(&Message::new(event), page));
    }

    pub(crate) fn follow_features(&mut self) {
        for position in 0..self.features.all.len() {
            self.call_feature_at(position, |feature, page| feature.follow(page));
        }
    }

    fn call_feature(&mut self, id: TypeId, call: impl FnOnce(&mut dyn Feature, &mut Context<'_>)) {
        if let Some(position) = self.features.all.iter().position(|feature| feature.id == id) {
            self.call_feature_at(position, call);
        }
    }

    fn call_feature_at(&mut self, position: usize, call: impl FnOnce(&mut dyn Feature, &mut Context<'_>)) {
        // The context borrows the whole model, so the feature leaves it for the time of the call.
        let mut feature = self.features.all.remove(position);
        let mut page = Context::new(self, feature.id);
        call(&mut *feature.state, &mut page);
        let Context { orders, has_changed, .. } = page;
        feature.version += u64::from(has_changed);
        self.features.all.insert(position, feature);
        for order in orders {
            order(self);
        }
    }
}
