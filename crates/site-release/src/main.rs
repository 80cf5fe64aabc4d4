//! The steps that only a site for visitors needs, for `cargo xtask dist`:
//! `site-release split MODULE FIRST OUT NAME`, `site-release strip FOLDER`, `site-release weigh FOLDER`.

use std::env;
use std::path::Path;
use std::process::ExitCode;

use anyhow::{Result, bail};
use site_release::weight::{BUDGET_KB, Weight};
use site_release::{imports, split};

fn main() -> Result<ExitCode> {
    let arguments: Vec<String> = env::args().skip(1).collect();
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    match arguments[..] {
        ["split", module, first, out, name] => {
            split::split(Path::new(module), Path::new(first), Path::new(out), name)?;
        }
        ["strip", folder] => {
            split::strip_all(Path::new(folder))?;
            imports::renumber_all(Path::new(folder))?;
        }
        ["weigh", folder] => {
            let weight = Weight::of(Path::new(folder))?;
            println!("{weight}");
            if !weight.is_within_budget() {
                eprintln!(
                    "error: the site is over its budget of {BUDGET_KB} kB by {} bytes",
                    weight.brotli_bytes() - BUDGET_KB * 1000
                );
                return Ok(ExitCode::FAILURE);
            }
        }
        _ => bail!("usage: site-release split|strip|weigh …; `cargo xtask dist` calls it"),
    }
    Ok(ExitCode::SUCCESS)
}
