//! The bytes of a [`Config`] with further data.

use std::fmt;
use std::marker::PhantomData;

use serde::de::{Error, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::{Config, NodeId};

/// A [`Config`] with further data, for serialization. Without further data, it has the same bytes in postcard as the `Config` alone. So
/// stored data that starts with a `Config` stays readable, and keeps its checksum.
#[derive(Debug)]
pub struct ExtendedConfig<E>(pub Config, pub Option<E>);

/// Stands in the place of the node's id if further data follows.
const EXTENDED: NodeId = NodeId(0);

impl<E: Serialize> Serialize for ExtendedConfig<E> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let ExtendedConfig(config, extension) = self;
        if extension.is_some() || config.id == EXTENDED {
            return (EXTENDED, (config, extension)).serialize(serializer);
        }
        let rest = (
            &config.members,
            config.timing,
            config.seed,
            config.rules,
            config.compact_after,
        );
        (config.id, rest).serialize(serializer)
    }
}

impl<'de, E: Deserialize<'de>> Deserialize<'de> for ExtendedConfig<E> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_tuple(2, ConfigVisitor(PhantomData))
    }
}

struct ConfigVisitor<E>(PhantomData<E>);

impl<'de, E: Deserialize<'de>> Visitor<'de> for ConfigVisitor<E> {
    type Value = ExtendedConfig<E>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("ExtendedConfig")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut parts: A) -> Result<Self::Value, A::Error> {
        let missing = || A::Error::invalid_length(0, &self);
        let id = parts.next_element()?.ok_or_else(missing)?;
        if id == EXTENDED {
            let (config, extension) = parts.next_element()?.ok_or_else(missing)?;
            return Ok(ExtendedConfig(config, extension));
        }
        let (members, timing, seed, rules, compact_after) = parts.next_element()?.ok_or_else(missing)?;
        Ok(ExtendedConfig(
            Config { id, members, timing, seed, rules, compact_after },
            None,
        ))
    }
}
