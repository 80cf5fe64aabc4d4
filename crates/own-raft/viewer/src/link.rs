//! Puts files into the address of the page, and takes them out again.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use percent_encoding::{percent_decode, percent_decode_str};

/// The most Base64 characters of a link. Browsers refuse an address of two million.
const CHARACTERS_MAX: usize = 1_000_000;

/// Returns the Base64 for a bundle of files, or `None` if it would be too long.
pub(crate) fn base64_of(bundle: &[u8]) -> Option<String> {
    (bundle.len() / 3 * 4 < CHARACTERS_MAX).then(|| URL_SAFE_NO_PAD.encode(bundle))
}

/// Returns the bundle in the Base64 characters of a link. Of a link that is cut, it returns a part, which the reader calls damaged.
pub fn bundle_of(base64: &str) -> Vec<u8> {
    // A chat app can escape what a browser has already escaped.
    let once: Vec<u8> = percent_decode_str(base64).collect();
    let base64: Vec<u8> = percent_decode(&once).filter(|it| it.is_ascii_alphanumeric() || b"-_".contains(it)).collect();
    let whole = || URL_SAFE_NO_PAD.decode(&base64[..base64.len() / 4 * 4]);
    URL_SAFE_NO_PAD.decode(&base64).or_else(|_| whole()).unwrap_or_default()
}
