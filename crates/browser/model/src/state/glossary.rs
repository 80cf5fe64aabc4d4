//! The glossary: reads `texts/LANGUAGE/glossary.txt`, and finds its words in texts.

pub mod legend;
#[cfg(test)]
mod tests;
pub mod words;

use std::ops::Range;

use legend::TIMELINE;

/// All words and marks of the page in one language, in the order of their file.
#[derive(Debug, Default)]
pub struct Glossary {
    words: Vec<Word>,
}

/// A word or a mark, with its explanation.
#[derive(Debug, Default)]
pub struct Word {
    /// The name by which the code knows it, the same in every language.
    pub key: String,
    /// The heading under which it is listed.
    pub section: String,
    /// Its name for people.
    pub title: String,
    /// Its explanation.
    pub meaning: String,
    /// Its spellings in texts, in lower case.
    forms: Vec<String>,
    /// Further names that a search knows, in lower case. They can mean something else in a text, so none is marked.
    synonyms: Vec<String>,
}

impl Glossary {
    /// Reads a glossary. The head of each file describes the format.
    ///
    /// # Errors
    /// Returns the number of the first wrong line: a text outside of a word, a word without a key, a title or an
    /// explanation, or a key that is used twice.
    pub fn parse(file: &str) -> Result<Glossary, usize> {
        let mut words: Vec<(usize, Word)> = Vec::new();
        let mut section = "";
        for (number, line) in (1_usize..).zip(file.trim_start_matches('\u{feff}').lines().map(str::trim)) {
            if let Some(name) = line.strip_prefix("==") {
                section = name.trim();
            } else if let Some(head) = line.strip_prefix('[') {
                let (key, title) = head.split_once("] ").ok_or(number)?;
                if key.is_empty() || key.contains(' ') || words.iter().any(|(_, word)| word.key == key) {
                    return Err(number);
                }
                let word = Word {
                    key: key.to_owned(),
                    section: section.to_owned(),
                    title: title.to_owned(),
                    ..Word::default()
                };
                words.push((number, word));
            } else if !line.is_empty() && !line.starts_with('#') {
                let (_, word) = words.last_mut().filter(|(_, word)| word.section == section).ok_or(number)?;
                word.add_line(line);
            }
        }
        match words.iter().find(|(_, word)| word.meaning.is_empty()) {
            Some((number, _)) => Err(*number),
            None => Ok(Glossary { words: words.into_iter().map(|(_, word)| word).collect() }),
        }
    }

    /// Returns the word with this key.
    pub fn word(&self, key: &str) -> Option<&Word> {
        self.words.iter().find(|word| word.key == key)
    }

    /// Returns the first word that has this name, in any case. From four letters on, its beginning is enough.
    pub fn named(&self, name: &str) -> Option<&Word> {
        let name = name.trim().to_lowercase();
        let with = |fits: &dyn Fn(String) -> bool| {
            self.words.iter().find(|word| word.names().any(|own| fits(own.to_lowercase())))
        };
        with(&|own| own == name).or_else(|| with(&|own| name.len() >= 4 && own.starts_with(&name)))
    }

    /// Returns the words that are named like `query`, and then those whose explanation contains it. A name of the
    /// timeline also finds all its marks.
    pub fn search(&self, query: &str) -> Vec<&Word> {
        let query = query.trim().to_lowercase();
        let has = |text: &String| text.to_lowercase().contains(&query);
        let is_named = |word: &&Word| word.names().any(has);
        let names_timeline = self.word("timeline").is_some_and(|word| is_named(&word));
        let is_mark =
            |word: &Word| names_timeline && TIMELINE.iter().any(|(_, keys)| keys.contains(&word.key.as_str()));
        let mention = self.words.iter().filter(|word| !is_named(word) && (has(&word.meaning) || is_mark(word)));
        self.words.iter().filter(is_named).chain(mention).collect()
    }

    /// Returns all words in a text, each with its bytes. Of two forms at one place, the longer one counts.
    pub fn find(&self, text: &str) -> Vec<(Range<usize>, &Word)> {
        let mut found = Vec::new();
        let mut end = 0;
        for (start, _) in text.char_indices() {
            if start < end || text[..start].ends_with(is_letter) {
                continue;
            }
            let fitting = self.words.iter().filter_map(|word| Some((word.length_in(&text[start..])?, word)));
            if let Some((length, word)) = fitting.max_by_key(|(length, _)| *length) {
                end = start + length;
                found.push((start..end, word));
            }
        }
        found
    }

    /// Cuts a text into pieces. The first occurrence of each word is a piece of its own, with the word's key.
    pub fn pieces<'a>(&'a self, text: &'a str) -> Vec<(&'a str, Option<&'a str>)> {
        let mut pieces = Vec::new();
        let mut end = 0;
        for (bytes, word) in self.find(text) {
            let key = Some(word.key.as_str());
            if pieces.iter().all(|(_, known)| *known != key) {
                pieces.push((&text[end..bytes.start], None));
                end = bytes.end;
                pieces.push((&text[bytes], key));
            }
        }
        pieces.push((&text[end..], None));
        pieces.retain(|(piece, _)| !piece.is_empty());
        pieces
    }
}

impl Word {
    /// Returns all names by which a search finds the word.
    pub fn names(&self) -> impl Iterator<Item = &String> {
        std::iter::once(&self.title).chain(&self.forms).chain(&self.synonyms)
    }

    fn add_line(&mut self, line: &str) {
        for (key, list) in [("forms:", &mut self.forms), ("search:", &mut self.synonyms)] {
            if let Some(names) = line.strip_prefix(key) {
                let names = names.split(',').map(|name| name.trim().to_lowercase());
                return list.extend(names.filter(|name| !name.is_empty()));
            }
        }
        if !self.meaning.is_empty() {
            self.meaning.push(' ');
        }
        self.meaning.push_str(line);
    }

    /// Returns the length in bytes of the longest form with which `text` begins.
    fn length_in(&self, text: &str) -> Option<usize> {
        let fits = |form: &&String| {
            text.split_at_checked(form.len()).is_some_and(|(head, rest)| {
                head.chars().flat_map(char::to_lowercase).eq(form.chars())
                    && !(head.ends_with(is_letter) && rest.starts_with(is_letter))
            })
        };
        self.forms.iter().filter(fits).map(String::len).max()
    }
}

fn is_letter(letter: char) -> bool {
    letter.is_alphanumeric() || letter == '_'
}
