//! The bytes of [`Rules`].

use std::fmt;

use serde::de::{Error, SeqAccess, Visitor};
use serde::ser::SerializeTuple;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::{Rule, Rules};

/// The number of rules of release e68f273, which stored a byte for each: 1 if it is on, otherwise 0.
const FIRST_RULES: usize = 35;
/// Stands in the place of the first of these bytes if a later rule is off. The list of all rules that are off follows.
const LISTED: u8 = 2;

impl Serialize for Rules {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let (first, later) = Rule::ALL.split_at(FIRST_RULES);
        if later.iter().any(|rule| !self.has(*rule)) {
            return (LISTED, self.ablated()).serialize(serializer);
        }
        let mut bytes = serializer.serialize_tuple(FIRST_RULES)?;
        for rule in first {
            bytes.serialize_element(&u8::from(self.has(*rule)))?;
        }
        bytes.end()
    }
}

impl<'de> Deserialize<'de> for Rules {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Rules, D::Error> {
        deserializer.deserialize_tuple(FIRST_RULES, RulesVisitor)
    }
}

struct RulesVisitor;

impl<'de> Visitor<'de> for RulesVisitor {
    type Value = Rules;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Rules")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut parts: A) -> Result<Rules, A::Error> {
        let mut rules = Rules::default();
        for (position, rule) in Rule::ALL[..FIRST_RULES].iter().enumerate() {
            let malformed = || A::Error::invalid_length(position, &self);
            match parts.next_element()? {
                Some(LISTED) if position == 0 => {
                    let off: Vec<Rule> = parts.next_element()?.ok_or_else(malformed)?;
                    return Ok(off.into_iter().fold(rules, |rules, rule| rules.with(rule, false)));
                }
                Some(byte @ (0 | 1)) => rules = rules.with(*rule, byte == 1),
                _ => return Err(malformed()),
            }
        }
        Ok(rules)
    }
}
