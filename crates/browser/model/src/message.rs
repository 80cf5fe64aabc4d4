//! The messages that features get.

use std::any::Any;
use std::fmt::Debug;
use std::sync::Arc;

use page_protocol::TeachReport;

use crate::state::rules::Row;

/// A value of a type that the kernel doesn't know: a command for a feature, or a feature's effect for its views.
#[derive(Clone, Debug)]
pub struct Message(Arc<dyn Content>);

trait Content: Any + Debug + Send + Sync {}

impl<T: Any + Debug + Send + Sync> Content for T {}

impl Message {
    /// Wraps a value.
    pub fn new(value: impl Any + Debug + Send + Sync) -> Message {
        Message(Arc::new(value))
    }

    /// Returns the value if it has this type.
    pub fn get<T: Any>(&self) -> Option<&T> {
        (&*self.0 as &dyn Any).downcast_ref()
    }
}

/// A message from the kernel.
#[derive(Clone, Debug)]
pub enum Event {
    /// The card that covers the panel for reading must close.
    Uncover {
        /// Whether the page returns to the instant from which the card has led away.
        returns: bool,
    },
    /// The tab *Rules* has opened. These edits, if any, replace what is typed there.
    RulesOpened(Option<String>),
    /// It has opened for this row.
    RuleOpened(Row),
    /// The recorder has answered a request of the lesson editor.
    Teach(TeachReport),
    /// A Worker of the feature's own search has reported.
    Searched {
        /// The position of the Worker.
        position: usize,
        /// The report; `None` if the Worker has failed.
        report: Option<Vec<u8>>,
    },
    /// A person, or the search of another feature, has ended the feature's own search.
    SearchCancelled,
}
