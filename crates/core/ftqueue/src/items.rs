//! The items of a push that adds several at once.

use std::fmt;
use std::sync::Arc;

use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::ITEMS_AT_ONCE_MAX;

/// From 2 to [`ITEMS_AT_ONCE_MAX`] items, in the order in which they are pushed. Clones share the memory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Items(Arc<Vec<i64>>);

impl Items {
    /// Returns the items, or `None` if they are too few or too many.
    pub fn new(items: Vec<i64>) -> Option<Items> {
        (2..=ITEMS_AT_ONCE_MAX).contains(&items.len()).then(|| Items(Arc::new(items)))
    }

    /// Returns the items as a slice.
    pub fn as_slice(&self) -> &[i64] {
        &self.0
    }
}

impl fmt::Display for Items {
    /// Formats the items as a person types them.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (position, item) in self.0.iter().enumerate() {
            write!(f, "{}{item}", if position == 0 { "" } else { " " })?;
        }
        Ok(())
    }
}

impl Serialize for Items {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.0.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Items {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Items, D::Error> {
        let items = Vec::deserialize(deserializer)?;
        Items::new(items).ok_or_else(|| D::Error::custom("too few or too many items in one push"))
    }
}
