//! Binds a WebAssembly module to JavaScript, with the library half of wasm-bindgen's command line: so both halves have the version in `Cargo.lock`.
//!
//! *Architecture Invariant:* no text becomes code. [`write()`] replaces the few places where wasm-bindgen's glue would make elements or scripts of a text,
//! and fails where any other is left.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result, bail};
use wasm_bindgen_cli_support::Bindgen;

/// Binds `module` and writes `NAME.js` and `NAME_bg.wasm` into `out`. The glue begins with the script `guard`, if it needs it.
///
/// # Errors
/// The module cannot be bound, a file cannot be written, or the glue would make code of a text.
pub fn write(module: &Path, guard: &Path, name: &str, keeps_names: bool, out: &Path) -> Result<()> {
    Bindgen::new()
        .input_path(module)
        .out_name(name)
        .web(true)?
        .typescript(false)
        .omit_default_module_path(false)
        // The part of the page that is fetched later is linked with these.
        .keep_lld_exports(true)
        .remove_producers_section(true)
        .remove_name_section(!keeps_names)
        .generate(out)
        .with_context(|| format!("wasm-bindgen cannot bind {}", module.display()))?;
    let guard = fs::read_to_string(guard).with_context(|| format!("{} cannot be read", guard.display()))?;
    let glue = out.join(name).with_extension("js");
    let text = fs::read_to_string(&glue).with_context(|| format!("{} cannot be read", glue.display()))?;
    fs::write(&glue, guarded(&text, &guard)?).with_context(|| format!("{} cannot be written", glue.display()))
}

/// Calls of the glue that take a text, and the guard's functions that replace them.
const GUARDED: [(&str, &str); 2] = [
    ("arg0.innerHTML = getStringFromWasm0(arg1, arg2)", "fill(arg0, getStringFromWasm0(arg1, arg2))"),
    ("new Worker(getStringFromWasm0(arg0, arg1)", "new Worker(ownScript(getStringFromWasm0(arg0, arg1))"),
];

/// Ways by which a text becomes code. None may be left.
const FORBIDDEN: [&str; 10] = [
    ".innerHTML",
    ".outerHTML",
    "insertAdjacentHTML",
    "document.write",
    "createContextualFragment",
    "DOMParser",
    "new Worker(getString",
    "new SharedWorker(",
    "new Function(",
    "eval(",
];

/// Returns glue in which no text can become code, as the page's policy demands.
fn guarded(glue: &str, guard: &str) -> Result<String> {
    let mut text = glue.to_owned();
    for (open, closed) in GUARDED {
        text = text.replace(open, closed);
    }
    if let Some(left) = FORBIDDEN.iter().find(|open| text.contains(**open)) {
        bail!(
            "the glue of wasm-bindgen has {left:?}, which the page's policy forbids; see GUARDED in crates/tools/site-glue/src/lib.rs"
        );
    }
    Ok(if text == glue { text } else { format!("{guard}\n{text}") })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_text_becomes_code_in_the_glue() {
        let glue = "arg0.innerHTML = getStringFromWasm0(arg1, arg2);\nconst ret = new Worker(getStringFromWasm0(arg0, arg1), arg2);\n";
        assert_eq!(
            guarded(glue, "// guard").unwrap(),
            "// guard\nfill(arg0, getStringFromWasm0(arg1, arg2));\nconst ret = new Worker(ownScript(getStringFromWasm0(arg0, arg1)), arg2);\n"
        );
        assert_eq!(guarded("const ret = 1;\n", "// guard").unwrap(), "const ret = 1;\n");
        for open in ["arg0.outerHTML = text;", "arg0.innerHTML = other;", "eval(text)"] {
            let error = guarded(open, "").unwrap_err().to_string();
            assert!(error.contains("policy"), "{error}");
        }
    }
}
