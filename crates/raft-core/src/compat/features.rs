//! The bytes of [`Features`].

use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::{Feature, Features};

/// [`Features`] as runs store them. Runs of earlier releases have six bytes of 0 or 1, and must replay without `quiet_commit`. So this
/// feature is the second bit of the first byte.
#[derive(Serialize, Deserialize)]
struct StoredFeatures(u8, [bool; 5]);

impl Serialize for Features {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let first = u8::from(self.pre_vote) | u8::from(self.quiet_commit) << 1;
        let rest = std::array::from_fn(|position| self.has(Feature::ALL[position + 1]));
        StoredFeatures(first, rest).serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Features {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Features, D::Error> {
        let StoredFeatures(first, rest) = StoredFeatures::deserialize(deserializer)?;
        if first > 0b11 {
            return Err(D::Error::custom("an unknown extension"));
        }
        let features = Features { pre_vote: first & 1 != 0, quiet_commit: first & 2 != 0, ..Features::NONE };
        let rest = Feature::ALL[1..].iter().zip(rest);
        Ok(rest.fold(features, |features, (feature, is_on)| features.with(*feature, is_on)))
    }
}
