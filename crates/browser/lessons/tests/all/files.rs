//! Finds the lesson files of the site, and plays texts.

use std::fs;
use std::path::Path;

use lessons::{Lesson, LessonError, Played, check};

const TEXTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../www/texts");

/// Returns the names of the folders of all languages.
pub(crate) fn languages() -> Vec<String> {
    let mut names = names_in(Path::new(TEXTS));
    names.retain(|name| Path::new(TEXTS).join(name).is_dir());
    names
}

/// Returns the name and the text of each lesson file of a language, in the order of the gallery.
pub(crate) fn files(language: &str) -> Vec<(String, String)> {
    let folder = Path::new(TEXTS).join(language).join("lessons");
    let with_text = |name: String| {
        let text = fs::read_to_string(folder.join(&name)).unwrap();
        (name, text)
    };
    names_in(&folder).into_iter().map(with_text).collect()
}

/// Reads a text and checks it with its own seed.
pub(crate) fn checked(text: &str) -> Result<Played, LessonError> {
    let lesson = Lesson::read(text, None)?;
    check(&lesson, lesson.setup.seed)
}

fn names_in(folder: &Path) -> Vec<String> {
    let entries = fs::read_dir(folder).unwrap_or_else(|why| panic!("{}: {why}", folder.display()));
    let mut names: Vec<String> = entries.map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect();
    names.sort();
    names
}
