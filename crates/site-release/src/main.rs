//! The steps that only a site for visitors needs, for `cargo xtask dist`:
//! `site-release split MODULE FIRST OUT NAME`, `site-release shrink FOLDER`, `site-release weigh FOLDER`.
//!
//! If the variable `FTQUEUE_FIGURES` names a file, `weigh` appends the size of the first download to it.

use std::env;
use std::fs::OpenOptions;
use std::io::Write;
use std::path::Path;
use std::process::ExitCode;

use anyhow::{Result, bail};
use site_release::weight::{BUDGET_KB, Weight};
use site_release::{shrink, split};

fn main() -> Result<ExitCode> {
    let arguments: Vec<String> = env::args().skip(1).collect();
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    match arguments[..] {
        ["split", module, first, out, name] => {
            split::split(Path::new(module), Path::new(first), Path::new(out), name)?;
        }
        ["shrink", folder] => shrink::shrink_all(Path::new(folder))?,
        ["weigh", folder] => {
            let weight = Weight::of(Path::new(folder))?;
            println!("{weight}");
            if let Some(file) = env::var_os("FTQUEUE_FIGURES") {
                let mut file = OpenOptions::new().create(true).append(true).open(file)?;
                writeln!(file, "first_download_kb {:.1}", weight.brotli_bytes() as f64 / 1000.0)?;
            }
            if !weight.is_within_budget() {
                eprintln!(
                    "error: the site is over its budget of {BUDGET_KB} kB by {} bytes",
                    weight.brotli_bytes() - BUDGET_KB * 1000
                );
                return Ok(ExitCode::FAILURE);
            }
        }
        _ => bail!("usage: site-release split|shrink|weigh …; `cargo xtask dist` calls it"),
    }
    Ok(ExitCode::SUCCESS)
}
