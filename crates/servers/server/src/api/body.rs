//! Parses the JSON bodies of requests.
//!
//! Numbers are read from their text. A floating-point number in between would round those above 2⁵³.

use ftqueue::shortened;
use serde::de::{DeserializeOwned, Error};
use serde::{Deserialize, Deserializer};
use serde_json::value::RawValue;
use utoipa::openapi::{ObjectBuilder, OneOfBuilder, RefOr, Schema, Type};
use utoipa::{PartialSchema, ToSchema};

/// Most characters of a wrong number that an error shows.
const SHOWN_MAX: usize = 60;

/// The queue to create.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewQueue {
    /// The number by which clients find the queue. Each queue has another one.
    #[schema(value_type = i64, minimum = 0, maximum = 4_294_967_295_u32)]
    pub label: Whole,
}

/// The items to push, all or none.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewItems {
    /// The items, in the order in which `pop` will return them.
    #[schema(min_items = 1, max_items = 1000)]
    pub items: Vec<NewItem>,
}

/// A whole number of 64 bits. JSON can also write it as `42.0` or `4.2e1`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Whole(pub i64);

/// An item: a whole number of 64 bits, also as text, such as `"42"`. Some languages, such as JavaScript, round JSON numbers above 2⁵³.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NewItem(pub i64);

impl<'de> Deserialize<'de> for Whole {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Whole, D::Error> {
        let json = <&RawValue>::deserialize(from)?.get();
        whole(json).map(Whole).map_err(D::Error::custom)
    }
}

impl<'de> Deserialize<'de> for NewItem {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<NewItem, D::Error> {
        let json = <&RawValue>::deserialize(from)?.get();
        let text = json.strip_circumfix('"', '"');
        // Rust would also accept a plus sign, but JSON and the pattern below do not.
        let item = text.filter(|text| !text.starts_with('+')).and_then(|text| text.parse().ok());
        item.map_or_else(|| whole(json), Ok).map(NewItem).map_err(D::Error::custom)
    }
}

impl PartialSchema for NewItem {
    fn schema() -> RefOr<Schema> {
        // An exact pattern would be very long. This one lacks the numbers from 9·10¹⁸ on, which the server accepts, too.
        let text = ObjectBuilder::new().schema_type(Type::String).pattern(Some("^-?([0-9]{1,18}|[1-8][0-9]{18})$"));
        OneOfBuilder::new()
            .item(i64::schema())
            .item(text)
            .description(Some("A whole number of 64 bits, as a number or as text"))
            .into()
    }
}

impl ToSchema for NewItem {}

/// Returns the value of a JSON number.
///
/// # Errors
/// It is not a whole number of 64 bits, or it may have been rounded.
fn whole(json: &str) -> Result<i64, String> {
    if let Ok(whole) = json.parse() {
        return Ok(whole);
    }
    let shown = shortened(json, SHOWN_MAX);
    match value_of_decimal(json) {
        // Programs write a floating-point number with as few digits as identify it. Above 2⁵³, these digits can be those of another whole number.
        Some(whole) if whole as f64 as i128 != i128::from(whole) => {
            Err(format!("{shown} may have been rounded: write all digits, without a decimal point or exponent"))
        }
        Some(whole) => Ok(whole),
        None => Err(format!("{shown} is not a whole number of 64 bits")),
    }
}

/// Returns the exact value of a JSON number with a decimal point or an exponent, if it is a whole number of 64 bits.
fn value_of_decimal(number: &str) -> Option<i64> {
    let (digits, exponent) = number.split_once(['e', 'E']).unwrap_or((number, "0"));
    let (whole, fraction) = digits.split_once('.').unwrap_or((digits, ""));
    let fraction = fraction.trim_end_matches('0');
    let digits: i128 = format!("{whole}{fraction}").parse().ok()?;
    let exponent: i32 = exponent.parse().ok()?;
    let exponent = exponent.checked_sub(i32::try_from(fraction.len()).ok()?)?;
    let power = 10_i128.checked_pow(exponent.unsigned_abs())?;
    let value =
        if exponent < 0 { (digits % power == 0).then_some(digits / power)? } else { digits.checked_mul(power)? };
    i64::try_from(value).ok()
}

/// Parses a body.
///
/// # Errors
/// The body has other contents. The error names the place and the mistake.
pub fn parse<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, String> {
    serde_json::from_slice(bytes).map_err(|error| format!("the body: {error}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn items(json: &str) -> Result<Vec<i64>, String> {
        let items = parse::<NewItems>(format!("{{\"items\": [{json}]}}").as_bytes());
        items.map(|NewItems { items }| items.iter().map(|item| item.0).collect())
    }

    #[test]
    fn numbers_are_exact() {
        for (json, item) in [
            ("9007199254740993", 9_007_199_254_740_993),
            ("\"9007199254740993\"", 9_007_199_254_740_993),
            ("\"-9223372036854775808\"", i64::MIN),
            ("-9223372036854775808", i64::MIN),
            ("42.0", 42),
            ("-4.2e1", -42),
            ("4200E-2", 42),
            ("-0.0", 0),
            ("1e18", 1_000_000_000_000_000_000),
            ("9007199254740992.0", 9_007_199_254_740_992),
        ] {
            assert_eq!(items(json), Ok(vec![item]), "{json}");
        }
    }

    /// Python writes the number 1247088365634758144 as 1.2470883656347581e+18 if it is a `float`.
    #[test]
    fn numbers_that_may_have_been_rounded_are_refused() {
        for json in ["1.2470883656347581e+18", "9007199254740993.0", "9223372036854775807.0"] {
            let why = items(json).unwrap_err();
            assert!(why.contains("may have been rounded: write all digits"), "{why}");
        }
        for json in [
            "42.00000000000000001",
            "4.2",
            "9223372036854775808",
            "1e19",
            "1e999999999999",
            "1e-999",
            "true",
            "[1]",
            "\"\"",
            "\"+1\"",
            "\"4.0\"",
            "\"1 \"",
        ] {
            let why = items(json).unwrap_err();
            assert!(why.contains("is not a whole number of 64 bits"), "{json}: {why}");
        }
        let label = parse::<NewQueue>(b"{\"label\": \"7\"}").map(|queue| queue.label);
        assert!(label.is_err(), "labels are never long enough to need text");
    }
}
