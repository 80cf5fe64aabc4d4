//! The settings for the extensions of Raft, and their form in an address.

use std::fmt::Write;

use node::protocol::WORKERS_MAX;
use raft_core::{Feature, Features, NodeId, Options, PRIORITY_DEFAULT, PRIORITY_MAX};

const PRIORITIES: &str = "priorities";

/// The features and priorities with which the nodes start when the page opens.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Extensions {
    /// The extensions that are on.
    pub features: Features,
    priorities: [u8; WORKERS_MAX],
}

impl Default for Extensions {
    fn default() -> Extensions {
        Extensions { features: Features::default(), priorities: [PRIORITY_DEFAULT; WORKERS_MAX] }
    }
}

impl Extensions {
    /// Returns the options of a new node.
    pub fn options(&self) -> Options {
        let mut options = Options::of(self.features);
        for (id, priority) in (1..).zip(self.priorities) {
            options.set_priority(NodeId(id), priority);
        }
        options
    }

    /// Sets the priority of a node. Ignores nodes that cannot be Workers.
    pub fn set_priority(&mut self, id: NodeId, priority: u8) {
        if let Some(known) = self.priorities.get_mut(usize::from(id.0).wrapping_sub(1)) {
            *known = priority;
        }
    }

    /// Applies a field of an address. Returns `None` if the name belongs to another setting.
    pub(super) fn set(&mut self, name: &str, text: &str) -> Option<Result<(), String>> {
        if name == PRIORITIES {
            let form = || format!("it must be like 1:90,3:0, with priorities from 0 to {PRIORITY_MAX}");
            return Some(self.set_priorities(text).ok_or_else(form));
        }
        let feature = Feature::ALL.iter().find(|feature| name == name_of(feature) || name == feature.name())?;
        let is_on = matches!(text, "on" | "1");
        if !is_on && !matches!(text, "off" | "0") {
            return Some(Err("it must be on or off".to_owned()));
        }
        self.features = self.features.with(*feature, is_on);
        Some(Ok(()))
    }

    fn set_priorities(&mut self, text: &str) -> Option<()> {
        let mut read = Extensions::default();
        for pair in text.split(',').filter(|pair| !pair.is_empty()) {
            let (id, priority) = pair.split_once(':')?;
            let id = id.parse().ok().filter(|id| *id > 0)?;
            read.set_priority(NodeId(id), priority.parse().ok().filter(|priority| *priority <= PRIORITY_MAX)?);
        }
        self.priorities = read.priorities;
        Some(())
    }

    /// Appends these settings as fields of an address.
    pub(super) fn write_fields(&self, text: &mut String) {
        for feature in Feature::ALL {
            let _ = write!(text, "&{}={}", name_of(feature), u8::from(self.features.has(*feature)));
        }
        let _ = write!(text, "&{PRIORITIES}=");
        for (id, priority) in self.options().priorities {
            let _ = write!(text, "{}:{priority},", id.0);
        }
    }
}

/// Returns the names of these settings in an address.
pub(super) fn names() -> impl Iterator<Item = &'static str> {
    Feature::ALL.iter().map(name_of).chain([PRIORITIES])
}

fn name_of(feature: &Feature) -> &'static str {
    match feature {
        Feature::PreVote => "prevote",
        other => other.name(),
    }
}
