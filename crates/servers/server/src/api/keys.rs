//! Handles the header `Idempotency-Key`, which names a write so that it can be repeated safely.
//!
//! The IETF draft for this header wants a string in quotes, but many programs send a bare word. Both are accepted, and
//! with both the first answer to the write is final.

use axum::http::{HeaderMap, HeaderName};
use ftqueue::Operation;
use node::client::WriteKey;
use sha2::{Digest, Sha256};
use utoipa::IntoParams;

use super::problem::Problem;

const KEY: HeaderName = HeaderName::from_static("idempotency-key");
/// The maximum length of a key, in ASCII characters, with its quotes.
const KEY_LENGTH_MAX: usize = 255;

/// The header, for the OpenAPI document.
#[derive(IntoParams)]
#[into_params(parameter_in = Header)]
#[allow(dead_code, reason = "only its description is used")]
pub(super) struct KeyHeader {
    /// Names this write. Send a new key for each write, with or without double quotes. The cluster applies the write
    /// once, and gives every repetition the first answer of the queues, also a refusal. A pop needs a key, unless it
    /// has `delivery=at-most-once`
    #[param(
        rename = "Idempotency-Key",
        min_length = 1,
        max_length = 255,
        pattern = r#"^([!-~]|[!#-~][!-~]|"[!#-~]|[!-~]{3,}|"([ !#-\[\]-~]|\\["\\])+")$"#,
        example = "\"8e03978e-40d5-43e8-bc93-6894a57f9324\""
    )]
    key: Option<String>,
}

/// Reports whether a request has the header.
pub(super) fn is_in(headers: &HeaderMap) -> bool {
    headers.contains_key(KEY)
}

/// Returns the key of a request, or `None` if it has none.
///
/// # Errors
/// The key has a wrong length or wrong characters.
pub(super) fn read(headers: &HeaderMap, operation: &Operation) -> Result<Option<WriteKey>, Problem> {
    let Some(key) = headers.get(KEY) else {
        return Ok(None);
    };
    let key = key.as_bytes();
    if key == b"\"\"" {
        // All writes of a client with an unset variable would be one write.
        return Err(Problem::bad_request("Idempotency-Key is empty: send a new string for each write"));
    }
    if !(1..=KEY_LENGTH_MAX).contains(&key.len()) || !(is_quoted(key) || key.iter().all(u8::is_ascii_graphic)) {
        let why = "Idempotency-Key must have 1 to 255 printable ASCII characters, such as order-17. \
                   A key with spaces needs double quotes";
        return Err(Problem::bad_request(why));
    }
    // Clusters store these hashes, so the quotes must remain a part of the key.
    let hash = Sha256::new_with_prefix(key);
    let name = hash.clone().chain_update(format!(" {operation}"));
    Ok(Some(WriteKey { key: number(hash), name: number(name) }))
}

/// Reports whether a key is a string of a structured field (RFC 9651, 3.3.3). Each string has only one such form.
fn is_quoted(key: &[u8]) -> bool {
    let [b'"', text @ .., b'"'] = key else {
        return false;
    };
    let mut rest = text;
    loop {
        rest = match rest {
            [] => return true,
            [b'\\', b'"' | b'\\', rest @ ..] => rest,
            [b'"' | b'\\', ..] => return false,
            [b' '..=b'~', rest @ ..] => rest,
            _ => return false,
        };
    }
}

fn number(hash: Sha256) -> u64 {
    let hash = hash.finalize();
    hash.iter().take(8).fold(0, |number, byte| number << 8 | u64::from(*byte))
}

#[cfg(test)]
mod tests {
    use axum::http::HeaderValue;

    use super::*;

    fn write(key: &str, operation: &str) -> WriteKey {
        let headers = HeaderMap::from_iter([(KEY, HeaderValue::from_str(key).unwrap())]);
        let write = read(&headers, &operation.parse().unwrap());
        write.unwrap().unwrap()
    }

    /// A cluster stores these names. After an upgrade, a repeated write must have its old name.
    #[test]
    fn the_name_of_a_write_never_changes() {
        assert_eq!(write("order-17", "push 1 44").name, 6_723_971_547_203_098_642);
        assert_eq!(write("\"order-17\"", "push 1 44").name, 9_279_330_159_953_064_707);
    }

    #[test]
    fn a_key_is_quoted_or_bare_or_refused() {
        let (longest, too_long) = (format!("{:?}", "k".repeat(253)), format!("{:?}", "k".repeat(254)));
        let quoted = [r#""k""#, r#""a b""#, r#""a\" \\""#, &longest];
        let bare = ["k", r#"""#, r#""k"#, r#""k\""#, r#""a"b""#, r#""\n""#, r#""k";a=1"#];
        let refused = ["", r#""""#, "a b", r#""a b"#, r#""a" "b""#, "\"a\tb\"", "\"ö\"", &too_long];
        for (keys, is_accepted) in [(&quoted[..], true), (&bare[..], true), (&refused[..], false)] {
            for key in keys {
                let headers = HeaderMap::from_iter([(KEY, HeaderValue::from_bytes(key.as_bytes()).unwrap())]);
                let found = read(&headers, &"pop 1".parse().unwrap()).ok().flatten();
                assert_eq!(found.is_some(), is_accepted, "{key}");
            }
        }
    }
}
