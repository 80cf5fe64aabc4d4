//! Joins the small files of `www` that the page needs together, so that it fetches them in one request.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};

use crate::files::{list, read, write};

/// The folders of `www` whose style sheets become one file each: for the views of the first screen, and for those that answer questions.
pub(crate) const STYLE_FOLDERS: [&str; 2] = ["later", "questions"];

/// Reports whether a file of `www` reaches the site only as a part of a bundle.
pub(crate) fn contain(path: &Path) -> bool {
    STYLE_FOLDERS.iter().any(|folder| is_style_in(folder, path)) || is_lesson(path)
}

/// Returns the style sheets in a folder of `www` and in the features' folders of the same name as one, in the order of their names.
pub(crate) fn style(www: &Path, folder: &str) -> Result<String> {
    let own = list(www)?.into_iter().filter(|path| is_style_in(folder, path));
    let mut sheets: Vec<PathBuf> = own.map(|path| www.join(path)).collect();
    let features = www.join("../crates/features");
    if features.is_dir() {
        let styles = list(&features)?
            .into_iter()
            .filter(|path| path.parent().is_some_and(|parent| parent.ends_with(Path::new("styles").join(folder))));
        sheets.extend(styles.map(|path| features.join(path)));
    }
    sheets.sort_by(|one, other| one.file_name().cmp(&other.file_name()));
    sheets.iter().map(|path| read(path)).collect()
}

/// Writes the files in `www/texts/LANGUAGE/lessons` to `texts/LANGUAGE/lessons.json`, as a list of names and texts.
pub(crate) fn write_lessons(www: &Path, out: &Path) -> Result<()> {
    let mut folders: BTreeMap<PathBuf, Vec<[String; 2]>> = BTreeMap::new();
    for path in list(www)?.into_iter().filter(|path| is_lesson(path)) {
        let name = path.file_stem().unwrap_or_default().display().to_string();
        let language = path.iter().take(2).collect();
        folders.entry(language).or_default().push([name, read(&www.join(&path))?]);
    }
    folders.into_iter().try_for_each(|(language, lessons)| {
        let folder = out.join(language);
        fs::create_dir_all(&folder).with_context(|| format!("{} cannot be created", folder.display()))?;
        write(&folder.join("lessons.json"), &serde_json::to_string(&lessons)?)
    })
}

fn is_style_in(folder: &str, path: &Path) -> bool {
    path.starts_with(folder) && path.extension().is_some_and(|extension| extension == "css")
}

fn is_lesson(path: &Path) -> bool {
    path.starts_with("texts") && path.iter().nth(2).is_some_and(|folder| folder == "lessons")
}
