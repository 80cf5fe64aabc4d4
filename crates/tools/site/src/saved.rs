//! Prepares a site for being saved as one HTML file: writes the beginning of that file, and the list of what follows it.
//!
//! `www/save-page.js` in the browser and the crate `site-file` only append the listed files to that beginning.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;

use crate::compile::LATER_FILES;
use crate::files::{list, read, slashed, write};
use crate::workspace::{Workspace, run};
use crate::{licences, policy};

/// The whole site as one file, beside `index.html`.
pub const FILE: &str = "ftqueue.html";
/// The files of `www` from which the beginning is made.
pub(crate) const SOURCES: [&str; 2] = ["saved.html", "saved-loader.js"];
/// It does not end in `.html`, because some hosts change such files.
const HEAD: &str = "saved-head.txt";
const LIST: &str = "saved-files.json";

/// Writes the beginning and the list into `out`, which has all other files. `loader` is the text of the loader.
pub(crate) fn prepare(www: &Path, loader: &str, out: &Path) -> Result<()> {
    let notices = read(&out.join(licences::FOLDER).join(licences::THIRD_PARTY))?;
    write(&out.join(HEAD), &head(www, loader, &notices)?)?;
    let mut names = BTreeSet::from_iter(list(out)?.iter().map(|path| slashed(path)));
    // `cargo xtask serve` compiles some of them later.
    names.extend(LATER_FILES.into_iter().chain([LIST]).map(str::to_owned));
    names.retain(|name| !["index.html", "sw.js", FILE].contains(&name.as_str()) && !name.starts_with("icons/"));
    // The beginning has the notices as plain text, so that they can be read where no script runs.
    names.retain(|name| !Path::new(name).starts_with(licences::FOLDER));
    write(&out.join(LIST), &serde_json::to_string(&names)?)
}

/// Adds [`FILE`] to a finished site.
///
/// # Errors
/// The program that packs it does not compile, or fails.
pub fn add_file(workspace: &Workspace, site: &Path) -> Result<()> {
    let mut pack = Command::new(workspace.program("site-file", "site-file")?);
    run(pack.arg(site), "packing the site into one file")
}

fn head(www: &Path, loader: &str, notices: &str) -> Result<String> {
    // A browser hashes the text after it has turned the line ends of Windows into line feeds.
    let text_of = |name: &str| read(&www.join(name)).map(|text| text.replace("\r\n", "\n"));
    let (index, template) = (text_of("index.html")?, text_of(SOURCES[0])?);
    let html = ["<html", between(&index, "<html", ">")?, ">"].concat();
    let body = between(&index, "<body>\n", "</body>")?.replacen("class=\"page\"", "class=\"page\" hidden", 1);
    let icon = ["data:image/svg+xml;base64,", &STANDARD.encode(text_of("icons/icon.svg")?)].concat();
    let policy = policy::meta_of_saved_page(loader, between(&template, "<style>", "</style>")?);
    let parts = [
        ("{html}", html.as_str()),
        ("{policy}", &policy),
        ("{icon}", &icon),
        ("{body}\n", &body),
        ("{loader}", loader),
        // They come last, because a mark in their text must not be replaced.
        ("{notices}", &notices.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")),
    ];
    Ok(parts.iter().fold(template.clone(), |text, (mark, part)| text.replacen(mark, part, 1)))
}

fn between<'a>(text: &'a str, before: &str, after: &str) -> Result<&'a str> {
    let found = text.split_once(before).and_then(|(_, rest)| rest.split_once(after));
    Ok(found.with_context(|| format!("a document in www lacks {before} or {after}"))?.0)
}
