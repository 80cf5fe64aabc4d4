//! What the tab's address and the browser's history say about the page.

use page_protocol::{LIVE, RunId};
use raft_core::Instant;

/// What the page is about, as far as an address can say it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Topic {
    /// The cluster or a run.
    #[default]
    Runs,
    /// The gallery.
    Gallery,
    /// The lesson of the gallery with this name.
    Named(String),
    /// The lesson with these Base64 characters in its link.
    Linked(String),
}

/// A run and an instant of it, as the browser's history stores them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Step(pub Option<(RunId, Instant)>);

impl Step {
    /// The present of the live run.
    pub const PRESENT: Step = Step(None);

    /// Returns its run.
    pub fn run(self) -> RunId {
        self.0.map_or(LIVE, |(run, _)| run)
    }

    /// Returns its instant, unless that is the present.
    pub fn at(self) -> Option<Instant> {
        self.0.map(|(_, at)| at)
    }
}

/// What a link leads to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LinkKind {
    /// An instant of a run.
    Instant,
    /// An episode, which then plays.
    Episode,
    /// An episode beside a changed one.
    WhatIf,
}

/// What follows the `#` of an address.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Fragment {
    /// A run.
    Run(LinkKind),
    /// A lesson, with its Base64 characters.
    Lesson(String),
    /// Anything else.
    Other,
}

/// The current entry of the browser's history.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Address {
    /// The field `learn`: the name of a lesson, or an empty text for the gallery.
    pub learn: Option<String>,
    /// What follows the `#`, if anything does.
    pub fragment: Option<Fragment>,
    /// The step that the page has stored with it. An address that a person has entered has none, and neither has the present.
    pub step: Option<Step>,
}

impl Address {
    /// Returns the topic that it names. A link has priority over a named lesson, and the gallery covers both.
    pub fn topic(&self) -> Topic {
        match (&self.learn, &self.fragment) {
            (Some(name), _) if name.is_empty() => Topic::Gallery,
            (Some(name), None) => Topic::Named(name.clone()),
            (_, Some(Fragment::Lesson(base64))) => Topic::Linked(base64.clone()),
            (None, None) | (_, Some(Fragment::Run(_) | Fragment::Other)) => Topic::Runs,
        }
    }
}
