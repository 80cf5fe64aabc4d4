//! `site-file FOLDER` adds the site in a folder to that folder, as one file. `cargo xtask` calls it.

use std::path::PathBuf;
use std::{env, fs};

fn main() -> Result<(), String> {
    let folder = PathBuf::from(env::args_os().nth(1).ok_or("usage: site-file FOLDER")?);
    let page = site_file::pack(&|path| fs::read(folder.join(path)).ok(), site_file::Inside::Nothing)?;
    let path = folder.join(site_file::NAME);
    // A server may already offer the folder.
    let unfinished = path.with_added_extension("part");
    let written = fs::write(&unfinished, page.html).and_then(|()| fs::rename(&unfinished, &path));
    written.map_err(|error| format!("{} cannot be written: {error}", path.display()))
}
