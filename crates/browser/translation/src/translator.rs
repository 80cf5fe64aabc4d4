//! Translates texts and remembers the results.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::rc::Rc;

use crate::catalogue::Catalogue;
use crate::matcher;

/// The cache starts again when its texts take more bytes than this.
const CACHE_BYTES_MAX: usize = 1 << 20;
/// Stand-ins for the numbers of a text: the cuneiform numerals. They count as digits, and no catalogue uses them.
const STAND_INS: RangeInclusive<char> = '\u{12400}'..='\u{1246e}';

/// A text in another language.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Translation {
    /// The text. Parts that the catalogue lacks are English.
    pub text: String,
    /// Whether the catalogue has all parts.
    pub is_complete: bool,
}

/// Translates texts with a catalogue. The default has none and leaves them English. Clones share their cache.
#[derive(Clone, Debug, Default)]
pub struct Translator(Option<Rc<Language>>);

#[derive(Debug)]
struct Language {
    catalogue: Catalogue,
    /// The numbers that templates spell out, as in `1 item`.
    spelled: BTreeSet<String>,
    cache: RefCell<Cache>,
}

#[derive(Debug, Default)]
struct Cache {
    results: BTreeMap<String, (String, bool)>,
    bytes: usize,
}

impl Translator {
    /// Creates a translator into the language of a catalogue.
    pub fn new(catalogue: Catalogue) -> Translator {
        let literals = catalogue.entries().iter().flat_map(|entry| &entry.english.literals);
        let numbers = literals.flat_map(|literal| literal.split(|sign: char| !sign.is_ascii_digit()));
        let mut spelled = BTreeSet::new();
        spelled.extend(numbers.map(str::to_owned));
        Translator(Some(Rc::new(Language { catalogue, spelled, cache: RefCell::default() })))
    }

    /// Returns the text to show.
    pub fn text(&self, english: &str) -> String {
        self.translate(english).text
    }

    /// Returns the text to show, and whether all of it is translated.
    pub fn translate(&self, english: &str) -> Translation {
        let (text, is_complete) = match &self.0 {
            Some(language) if matcher::letters(english) > 0 => language.translate(english),
            _ => (english.to_owned(), true),
        };
        Translation { text, is_complete }
    }
}

impl Language {
    /// Most new texts differ from an earlier one only in their numbers, so the cache holds texts without them.
    fn translate(&self, english: &str) -> (String, bool) {
        let (masked, numbers) = self.mask(english);
        let (translated, is_complete) = self.look_up(masked);
        let mut text = String::with_capacity(translated.len());
        for sign in translated.chars() {
            let position = (sign as usize).checked_sub(*STAND_INS.start() as usize);
            match position.and_then(|position| numbers.get(position)) {
                Some(number) => text.push_str(number),
                None => text.push(sign),
            }
        }
        (text, is_complete)
    }

    /// Returns a text with stand-ins for its numbers, and these numbers.
    fn mask<'a>(&self, text: &'a str) -> (String, Vec<&'a str>) {
        if text.contains(|sign| STAND_INS.contains(&sign)) {
            return (text.to_owned(), Vec::new());
        }
        let (mut masked, mut numbers, mut rest, mut stand_ins) = (String::new(), Vec::new(), text, STAND_INS);
        while let Some(start) = rest.find(|sign: char| sign.is_ascii_digit()) {
            let end = start + rest[start..].bytes().take_while(u8::is_ascii_digit).count();
            masked.push_str(&rest[..start]);
            let number = &rest[start..end];
            if !self.spelled.contains(number)
                && let Some(stand_in) = stand_ins.next()
            {
                masked.push(stand_in);
                numbers.push(number);
            } else {
                masked.push_str(number);
            }
            rest = &rest[end..];
        }
        (masked + rest, numbers)
    }

    fn look_up(&self, text: String) -> (String, bool) {
        let mut cache = self.cache.borrow_mut();
        if let Some(known) = cache.results.get(&text) {
            return known.clone();
        }
        let result = matcher::translate(&self.catalogue, &text);
        cache.bytes += text.len() + result.0.len();
        cache.results.insert(text, result.clone());
        if cache.bytes > CACHE_BYTES_MAX {
            *cache = Cache::default();
        }
        result
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_cache_ignores_numbers_and_is_bounded() {
        let translator = Translator::new(Catalogue::parse("entry {n}\n= Eintrag {n}").unwrap());
        let cache = || translator.0.as_ref().unwrap().cache.borrow();
        for index in 0..100 {
            assert_eq!(translator.text(&format!("entry {index}")), format!("Eintrag {index}"));
        }
        assert_eq!(cache().results.len(), 1);
        for length in 10_000..10_200 {
            translator.text(&"x".repeat(length));
        }
        assert!(cache().results.keys().map(String::len).sum::<usize>() <= CACHE_BYTES_MAX);
    }
}
