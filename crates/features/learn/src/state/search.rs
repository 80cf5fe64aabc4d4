//! Compares the words of a person with the texts of cards, rules and tools.

/// The words of a question that name no topic.
const FILLERS: &str = "a an the is are be of in to my do does can what why how when who which if it happens \
                       der die das ein eine ist wer was warum wie wann kann passiert wenn";
/// The endings that a word may lack in the text, and the fewest letters that remain without one.
const ENDINGS: [&str; 4] = ["ing", "ed", "es", "s"];
const STEM_LETTERS_MIN: usize = 4;

/// The things that a search has found.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Found<T> {
    /// They, in the order in which they were given.
    pub all: Vec<T>,
    /// Whether each has all words. Otherwise each has most of them, and nothing has more.
    pub is_exact: bool,
}

/// Returns the things whose texts have the most words of a query, if that is at least half of them. Three or more words
/// that stand in some texts as they were typed find only these.
///
/// Case, signs and the small words of a question do not count. A name such as `electionTimeout` also finds its separate
/// words.
pub fn search<T>(things: Vec<(T, String)>, query: &str) -> Found<T> {
    let is_between = |sign: char| sign.is_whitespace() || matches!(sign, '-' | '_' | ',' | '?' | '[' | ']' | '(' | ')');
    let mut words: Vec<&str> = query.split(is_between).filter(|word| !word.is_empty()).collect();
    let is_filler = |word: &&str| FILLERS.split(' ').any(|filler| filler.eq_ignore_ascii_case(word));
    let phrase = (words.len() > 2).then(|| words.join(" ").to_lowercase());
    // A person may have typed only the beginning of a word.
    if !words.iter().all(is_filler) {
        words.retain(|word| !is_filler(word));
    }
    let counted: Vec<_> = things
        .into_iter()
        .map(|(thing, text)| {
            let text = text.to_lowercase();
            let has_phrase = phrase.as_ref().is_some_and(|phrase| text.contains(phrase));
            let count = words.iter().filter(|word| has_word(&text, word)).count();
            (thing, count + usize::from(has_phrase))
        })
        .collect();
    let most = counted.iter().map(|(_, count)| *count).max().unwrap_or(0);
    let best = counted.into_iter().filter(|(_, count)| *count == most && 2 * most >= words.len());
    Found { all: best.map(|(thing, _)| thing).collect(), is_exact: most >= words.len() }
}

fn has_word(text: &str, word: &str) -> bool {
    let lower = word.to_lowercase();
    let stem = ENDINGS.iter().find_map(|ending| lower.strip_suffix(ending));
    // An ending can double the last letter, as in "snapshotting".
    let stem = stem.map(|stem| stem.strip_suffix('t').filter(|rest| rest.ends_with('t')).unwrap_or(stem));
    text.contains(stem.filter(|stem| stem.len() >= STEM_LETTERS_MIN).unwrap_or(&lower)) || text.contains(&spaced(word))
}

/// Returns a name in lower case, with a space in place of each change to upper case.
fn spaced(name: &str) -> String {
    let mut words = String::new();
    let mut follows_lower = false;
    for letter in name.chars() {
        if follows_lower && letter.is_uppercase() {
            words.push(' ');
        }
        follows_lower = letter.is_lowercase();
        words.push(letter);
    }
    words.to_lowercase()
}
