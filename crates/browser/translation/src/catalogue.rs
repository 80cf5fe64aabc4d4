//! Reads the file with the translations of one language. `docs/internals/common-changes.md` describes its format.

use std::fmt;

use crate::template::Template;

/// An English template and its translation. Both have the same placeholders.
#[derive(Debug)]
pub struct Entry {
    /// The text as the code writes it.
    pub english: Template,
    /// Whether the code puts this text together from several literals.
    pub is_composed: bool,
    pub(crate) translated: Template,
}

/// The translations of one language. A [`crate::Translator`] applies them.
#[derive(Debug)]
pub struct Catalogue {
    entries: Vec<Entry>,
}

/// The first mistake in a catalogue.
#[derive(Debug, PartialEq, Eq)]
pub struct CatalogueError {
    /// The number of its line, from 1.
    pub line: usize,
    problem: &'static str,
}

impl fmt::Display for CatalogueError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}: {}", self.line, self.problem)
    }
}

impl std::error::Error for CatalogueError {}

impl Catalogue {
    /// Reads the text of a file.
    ///
    /// # Errors
    /// Returns the first line that is wrong, with the reason.
    pub fn parse(file: &str) -> Result<Catalogue, CatalogueError> {
        let lines = file.trim_start_matches('\u{feff}').lines().map(str::trim).zip(1..);
        let mut lines = lines.filter(|(text, _)| !text.is_empty() && !text.starts_with('#'));
        let mut entries = Vec::new();
        while let Some((english, line)) = lines.next() {
            let next = lines.next().map_or("", |(text, _)| text);
            entries.push(entry(english, next).map_err(|problem| CatalogueError { line, problem })?);
        }
        Ok(Catalogue { entries })
    }

    /// Returns the entries in the order of the file.
    pub fn entries(&self) -> &[Entry] {
        &self.entries
    }
}

fn entry(first: &str, second: &str) -> Result<Entry, &'static str> {
    const BRACES: &str = "each { needs a }, in this text and in its translation";
    let composed = first.strip_prefix("& ");
    let english = Template::parse(composed.unwrap_or(first)).ok_or(BRACES)?;
    let translated = match second.strip_prefix('=').map(str::trim) {
        None => return Err("the next line must begin with = and give the translation"),
        Some("") => return Err("the translation is empty"),
        Some(text) => Template::parse(text).ok_or(BRACES)?,
    };
    if english.literals.iter().all(String::is_empty) {
        return Err("a text needs more than placeholders");
    }
    let (ours, theirs) = (&english.names, &translated.names);
    if ours.iter().enumerate().any(|(position, name)| ours[..position].contains(name)) {
        return Err("each placeholder needs a name of its own");
    }
    if ours.iter().any(|name| !theirs.contains(name)) || theirs.iter().any(|name| !ours.contains(name)) {
        return Err("the translation must have the same placeholders as this text");
    }
    Ok(Entry { english, is_composed: composed.is_some(), translated })
}
