//! Replaces the names of imports by numbers.
//!
//! wasm-bindgen calls an import `__wbg_NAME_HASH`, in the module and in its script. Hashes cannot be compressed, and the
//! page has hundreds.

use std::collections::BTreeMap;

use anyhow::Result;
use wasm_encoder::reencode::{Reencode, RoundtripReencoder};
use wasm_encoder::{ImportSection, SectionId};
use wasmparser::Imports;

use crate::sections::Sections;

const PREFIX: &str = "__wbg_";

/// Renames the imports of a module, and returns its script with the new names.
pub(crate) fn shorten(module: &mut Sections, script: &str) -> Result<String> {
    let mut short_names = BTreeMap::new();
    let mut imports = ImportSection::new();
    for import in module.items::<Imports>(SectionId::Import)?.into_imports() {
        let import = import?;
        let mut name = import.name.to_owned();
        if name.starts_with(PREFIX) {
            let next = format!("_{}", short_names.len());
            name = short_names.entry(name).or_insert(next).clone();
        }
        imports.import(import.module, &name, RoundtripReencoder.entity_type(import.ty)?);
    }
    module.set(&imports)?;

    let (mut renamed, mut rest) = (String::new(), script);
    while let Some(start) = rest.find(PREFIX) {
        let (before, word) = rest.split_at(start);
        let end = word.find(|letter: char| !letter.is_ascii_alphanumeric() && letter != '_');
        let (word, after) = word.split_at(end.unwrap_or(word.len()));
        renamed.extend([before, short_names.get(word).map_or(word, String::as_str)]);
        rest = after;
    }
    Ok(renamed + rest)
}
