//! Reads the line of one node.

use page_protocol::{GIVEN_ENTRIES_MAX, GIVEN_TERM_MAX, GivenNode};

/// The most characters of a name.
const NAME_MAX: usize = 24;
/// A number after one of these words belongs to the name.
const NODE_WORDS: [&str; 6] = ["node", "server", "peer", "replica", "knoten", "s"];
/// Words between a key and its value, as in "voted for" and "commit index".
const FILLERS: [&str; 2] = ["for", "index"];

/// A word with a meaning of its own.
#[derive(Clone, Copy, PartialEq)]
enum Key {
    Term,
    Vote,
    Commit,
    Down,
    Nothing,
}

fn key_of(word: &str) -> Option<Key> {
    Some(match word.to_lowercase().replace('_', "").as_str() {
        "term" | "currentterm" => Key::Term,
        "vote" | "voted" | "votedfor" | "stimme" => Key::Vote,
        "commit" | "commitindex" => Key::Commit,
        "down" | "crashed" | "aus" | "ausgefallen" => Key::Down,
        "" | "-" | "–" | "—" | "empty" | "none" | "null" | "leer" => Key::Nothing,
        _ => return None,
    })
}

/// Reports whether a word has a meaning of its own, so that it cannot name a node.
pub(super) fn is_reserved(word: &str) -> bool {
    FILLERS.contains(&word) || key_of(word).is_some()
}

/// A line, before the names of the other nodes are known.
#[derive(Default)]
pub(super) struct Row {
    pub(super) line: usize,
    pub(super) node: GivenNode,
    pub(super) vote: Option<String>,
}

pub(super) fn shown(word: &str) -> String {
    ftqueue::shortened(word, NAME_MAX)
}

fn is_border(sign: char) -> bool {
    matches!(sign, '\t' | '|' | '│' | '&')
}

pub(super) fn words(text: &str) -> impl Iterator<Item = &str> {
    let separates = |sign: char| sign.is_whitespace() || is_border(sign) || ",:=[](){}\\".contains(sign);
    text.split(separates).filter(|word| !word.is_empty())
}

pub(super) fn is_number(word: &str) -> bool {
    !word.is_empty() && word.bytes().all(|byte| byte.is_ascii_digit())
}

fn is_node_word(word: &str) -> bool {
    NODE_WORDS.contains(&word.to_lowercase().as_str())
}

/// Returns the name at the start of a line, and the words after it.
fn split_name(line: &str) -> (String, Vec<&str>) {
    let line = line.trim_start_matches(|sign: char| is_border(sign) || sign.is_whitespace());
    let is_name = |text: &str| words(text).last().is_some_and(|last| key_of(last).is_none());
    let before_colon = line.split_once(':').filter(|(name, _)| is_name(name));
    let in_list = line.split_once(". ").filter(|(name, _)| is_number(name));
    let in_brackets = line.find(')').map(|end| line.split_at(end + 1));
    let in_brackets = in_brackets.filter(|(name, _)| is_name(name) && words(name).count() == 1);
    let in_cell = line.split_once(is_border);
    let in_cell = in_cell.filter(|(name, _)| is_name(name) && name.starts_with(char::is_alphabetic));
    let in_cell = in_cell.filter(|(name, _)| words(name).filter(|word| is_number(word)).count() <= 1);
    if let Some((name, rest)) = before_colon.or(in_list).or(in_brackets).or(in_cell) {
        // As in "Leader (term 8): 1 1 4".
        let with_details = name.split_once('(').filter(|(_, after)| words(after).any(|word| key_of(word).is_some()));
        let (name, details) = with_details.unwrap_or((name, ""));
        return (Vec::from_iter(name.split_whitespace()).join(" "), words(rest).chain(words(details)).collect());
    }
    let all: Vec<&str> = words(line).collect();
    let of_name = |word: &&&str| word.starts_with(char::is_alphabetic) && key_of(word).is_none();
    // A name ends with its number.
    let numbered = all.iter().position(|word| word.contains(char::is_numeric));
    let mut length = all.iter().take(numbered.map_or(usize::MAX, |at| at + 1)).take_while(of_name).count();
    length += usize::from(length == 1 && is_node_word(all[0]) && all.get(1).is_some_and(|word| is_number(word)));
    // Figure 7 has a "leader for term 8".
    let name: Vec<&str> = all[..length].iter().copied().filter(|word| *word != "for").collect();
    (name.join(" "), all[length..].to_vec())
}

pub(super) fn read_row(line: &str) -> Result<Row, String> {
    const GAP: &str = "An entry is missing between two others. A log has no gaps (§5.3).";
    let cells: Vec<&str> = line.split(is_border).map(str::trim).skip_while(|cell| !is_number(cell)).collect();
    if cells.windows(2).any(|pair| pair[0].is_empty() && is_number(pair[1])) {
        return Err(GAP.to_owned());
    }
    let groups = line.split(['(', '[', '{']).skip(1).filter_map(|it| it.split_once([')', ']', '}']));
    let is_pair = |inside: &str| words(inside).map(is_number).eq([true, true]);
    if groups.filter(|(inside, _)| is_pair(inside)).count() > 1 {
        return Err("These entries are pairs of numbers. Write only the term of each entry.".to_owned());
    }
    let (name, words) = split_name(line);
    if name.chars().count() > NAME_MAX {
        return Err(format!("“{}” is too long for the name of a node.", shown(&name)));
    }
    let mut row = Row::default();
    row.node.name = name;
    let mut words = words.into_iter().peekable();
    // A number after the value of a key could be meant for either. The "leader for term 8" of figure 7 has its log there.
    let mut takes_entries = true;
    let is_leader = line.to_lowercase().contains("for term");
    while let Some(word) = words.next() {
        takes_entries &= is_leader || !matches!(key_of(word), Some(Key::Term | Key::Commit | Key::Vote));
        let mut value = || {
            words.next_if(|next| FILLERS.contains(next));
            words.next().ok_or_else(|| format!("A value must follow “{word}”."))
        };
        match key_of(word) {
            Some(Key::Term) => row.node.term = Some(number(value()?, 0)?),
            Some(Key::Commit) => row.node.commit = Some(number(value()?, 0)?.into()),
            Some(Key::Vote) => {
                let name = value()?;
                let number = words.next_if(|next| is_node_word(name) && is_number(next));
                row.node.has_not_voted = key_of(name) == Some(Key::Nothing);
                row.vote = (!row.node.has_not_voted).then(|| [name, number.unwrap_or_default()].concat());
            }
            Some(Key::Down) => row.node.is_down = true,
            Some(Key::Nothing) if !row.node.log.is_empty() && words.peek().is_some_and(|next| is_number(next)) => {
                return Err(GAP.to_owned());
            }
            Some(Key::Nothing) => {}
            None if word.eq_ignore_ascii_case("log") => takes_entries = true,
            None if !takes_entries => {
                return Err(format!(
                    "“{}” cannot stand here. Write the entries first, and then the term, vote and commit index.",
                    shown(word)
                ));
            }
            None => row.node.log.push(number(word, 1)?),
        }
    }
    if row.node.log.len() > GIVEN_ENTRIES_MAX {
        return Err(format!("A log can have at most {GIVEN_ENTRIES_MAX} entries here."));
    }
    Ok(row)
}

fn number(word: &str, least: u8) -> Result<u8, String> {
    let number = word.parse().ok().filter(|number| (least..=GIVEN_TERM_MAX).contains(number));
    number.ok_or_else(|| {
        let word = shown(word);
        format!("“{word}” is no number from {least} to {GIVEN_TERM_MAX}. Write only the term of each entry, with spaces between them.")
    })
}
