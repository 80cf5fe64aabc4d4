//! Joins the small files of `www` that the page needs together, so that it fetches them in one request.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};

use crate::files::{list, read, write};

/// Reports whether a file of `www` reaches the site only as a part of a bundle.
pub(crate) fn contain(path: &Path) -> bool {
    is_later_style(path) || is_lesson(path)
}

/// Returns the style sheets in `www/later` as one. The page fetches it with its views.
pub(crate) fn later_style(www: &Path) -> Result<String> {
    let sheets = list(www)?.into_iter().filter(|path| is_later_style(path));
    sheets.map(|path| read(&www.join(path))).collect()
}

/// Writes the files in `www/texts/LANGUAGE/lessons` to `texts/LANGUAGE/lessons.json`, as a list of names and texts.
pub(crate) fn write_lessons(www: &Path, out: &Path) -> Result<()> {
    let mut folders: BTreeMap<PathBuf, Vec<[String; 2]>> = BTreeMap::new();
    for path in list(www)?.into_iter().filter(|path| is_lesson(path)) {
        let name = path.file_stem().unwrap_or_default().display().to_string();
        let language = path.iter().take(2).collect();
        folders
            .entry(language)
            .or_default()
            .push([name, read(&www.join(&path))?]);
    }
    folders.into_iter().try_for_each(|(language, lessons)| {
        let folder = out.join(language);
        fs::create_dir_all(&folder).with_context(|| format!("{} cannot be created", folder.display()))?;
        write(&folder.join("lessons.json"), &serde_json::to_string(&lessons)?)
    })
}

fn is_later_style(path: &Path) -> bool {
    path.starts_with("later") && path.extension().is_some_and(|extension| extension == "css")
}

fn is_lesson(path: &Path) -> bool {
    path.starts_with("texts") && path.iter().nth(2).is_some_and(|folder| folder == "lessons")
}
