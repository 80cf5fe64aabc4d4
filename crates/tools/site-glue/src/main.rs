//! Binds one module, for `cargo xtask`: `site-glue MODULE GUARD OUT NAME [--keep-names]`.

use std::env;
use std::path::Path;

use anyhow::{Result, bail};

fn main() -> Result<()> {
    let arguments: Vec<String> = env::args().skip(1).collect();
    let (arguments, keeps_names) = match arguments.split_last() {
        Some((last, others)) if last == "--keep-names" => (others, true),
        _ => (&arguments[..], false),
    };
    let [module, guard, out, name] = arguments else {
        bail!("usage: site-glue MODULE GUARD OUT NAME [--keep-names]; `cargo xtask serve` calls it");
    };
    site_glue::write(Path::new(module), Path::new(guard), name, keeps_names, Path::new(out))
}
