//! Replaces the hashes in the names of imports by small numbers.
//!
//! wasm-bindgen calls an import `__wbg_NAME_HASH`, in the module and in its script. Hashes cannot be compressed, and the
//! page has hundreds. The numbers have the same length, so nothing in a module moves.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use anyhow::{Context, Result};
use site::files;

const PREFIX: &[u8] = b"__wbg_";
const HASH_DIGITS: usize = 16;

/// For each name, its hashes in the order of their numbers.
type Hashes = BTreeMap<Vec<u8>, Vec<Vec<u8>>>;

/// Renames the imports in all modules and scripts of a folder.
///
/// # Errors
/// A file cannot be read or written.
pub fn renumber_all(folder: &Path) -> Result<()> {
    let mut hashes = Hashes::new();
    for path in files::list(folder)?.into_iter().map(|name| folder.join(name)) {
        if path
            .extension()
            .is_some_and(|extension| extension == "wasm" || extension == "js")
        {
            let mut bytes = fs::read(&path).with_context(|| format!("{} cannot be read", path.display()))?;
            renumber(&mut bytes, &mut hashes);
            fs::write(&path, bytes).with_context(|| format!("{} cannot be written", path.display()))?;
        }
    }
    Ok(())
}

fn renumber(mut bytes: &mut [u8], hashes: &mut Hashes) {
    while let Some(start) = bytes.windows(PREFIX.len()).position(|window| window == PREFIX) {
        // In a module, the kind of the import follows its name, and that is no letter.
        let length = bytes[start..]
            .iter()
            .take_while(|byte| byte.is_ascii_alphanumeric() || **byte == b'_')
            .count();
        let (word, rest) = bytes[start..].split_at_mut(length);
        let (name, hash) = word.split_at_mut(length.saturating_sub(HASH_DIGITS));
        if name.ends_with(b"_") && hash.iter().all(u8::is_ascii_hexdigit) {
            let known = hashes.entry(name.to_vec()).or_default();
            let number = known.iter().position(|other| other == hash).unwrap_or(known.len());
            if number == known.len() {
                known.push(hash.to_vec());
            }
            hash.copy_from_slice(format!("{number:0HASH_DIGITS$}").as_bytes());
        }
        bytes = rest;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_names_stay_equal_and_different_ones_different() {
        let mut hashes = Hashes::new();
        let mut renumbered = |text: &str| {
            let mut bytes = text.as_bytes().to_vec();
            renumber(&mut bytes, &mut hashes);
            String::from_utf8(bytes).unwrap()
        };
        assert_eq!(
            renumbered("__wbg_new_bb74001155cb8ca8: __wbg_init(), __wbg_new_0123456789abcdef:"),
            "__wbg_new_0000000000000000: __wbg_init(), __wbg_new_0000000000000001:"
        );
        assert_eq!(
            renumbered("A__wbg_new_0123456789abcdef\0"),
            "A__wbg_new_0000000000000001\0"
        );
    }
}
