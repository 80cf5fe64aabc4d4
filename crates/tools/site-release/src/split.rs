//! Cuts a module in two.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result, anyhow};

/// Splits a module where its code says `wasm_split`. Writes the part that is needed at once to `first`, and what is fetched later into `out`.
///
/// # Errors
/// The module cannot be read or split.
pub fn split(module: &Path, first: &Path, out: &Path, name: &str) -> Result<()> {
    let bytes = fs::read(module).with_context(|| format!("{} cannot be read", module.display()))?;
    let glue = format!("./{name}.js");
    // The module fetches the rest of itself with this script.
    let link_script = format!("./{name}-parts.js");
    let mut options = wasm_split_cli_support::Options::new(&bytes);
    options.output_dir = out;
    options.main_out_path = first;
    options.main_module = &glue;
    options.link_name = &link_script;
    let parts = wasm_split_cli_support::transform(options);
    parts.map_err(|why| anyhow!("{} cannot be split: {why:#}", module.display()))?;
    Ok(())
}
