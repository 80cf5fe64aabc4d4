//! The lines of Raft as a person has typed them, right or wrong.

use std::collections::BTreeMap;

use node::codec;
use raft_core::{Edit, Edits, Line};
use trace::edits::{own_text, parse};

/// The texts of the lines that a person has touched.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Draft(BTreeMap<Line, String>);

/// What is wrong with the text of a line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mistake {
    /// The text before the wrong part, this part, and the rest. The part is empty where something is missing.
    pub pieces: [String; 3],
    /// A sentence about it.
    pub why: String,
}

impl From<&Edits> for Draft {
    fn from(edits: &Edits) -> Draft {
        let body = |edit: &Edit| {
            let text = trace::edits::text(edit);
            (edit.line(), text.split_once(" = ").unwrap_or_default().1.to_owned())
        };
        Draft(edits.all().iter().map(body).collect())
    }
}

impl Draft {
    /// Returns all texts as one, for the browser's storage.
    pub fn to_stored(&self) -> String {
        let named: Vec<_> = self.0.iter().map(|(line, text)| (line.name().to_owned(), text.clone())).collect();
        codec::encode(&named).into_iter().map(char::from).collect()
    }

    /// Reads the result of [`Draft::to_stored`]. Anything else gives an empty draft.
    pub fn from_stored(stored: &str) -> Draft {
        let bytes: Vec<_> = stored.chars().map(|letter| letter as u8).collect();
        let named: Vec<(String, String)> = codec::decode(&bytes).unwrap_or_default();
        let known = |(name, text): (String, String)| Some((*Line::ALL.iter().find(|line| line.name() == name)?, text));
        Draft(named.into_iter().filter_map(known).collect())
    }

    /// Returns the text of a line: the typed one, or else Raft's.
    pub fn text(&self, line: Line) -> String {
        self.0.get(&line).cloned().unwrap_or_else(|| line.body())
    }

    /// Replaces the text of a line.
    pub fn set(&mut self, line: Line, text: String) {
        self.0.insert(line, text);
    }

    /// Returns the lines that differ from Raft's in more than spaces and parentheses.
    pub fn changed(&self) -> impl Iterator<Item = Line> {
        self.0.keys().copied().filter(|line| self.is_changed(*line))
    }

    /// Returns the first changed line, or else the first that has a text.
    pub fn first_line(&self) -> Option<Line> {
        self.changed().chain(self.0.keys().copied()).next()
    }

    /// Reports whether a line is changed.
    pub fn is_changed(&self, line: Line) -> bool {
        self.0.contains_key(&line) && self.edit(line).ok().as_ref() != own_text(line).of(line)
    }

    /// Reads the text of a line.
    ///
    /// # Errors
    /// The text is no body for this line.
    pub fn edit(&self, line: Line) -> Result<Edit, Mistake> {
        let typed = self.text(line);
        let head = [line.name(), " = "].concat();
        // A person may paste a whole edit, as the page and `ftq edit` print it.
        let after_name = typed.trim_start().strip_prefix(line.name()).map(str::trim_start);
        let body = after_name.and_then(|rest| rest.strip_prefix('=')).unwrap_or(&typed);
        let mistake = |start: usize, end: usize, why| Mistake {
            pieces: [&body[..start], &body[start..end], &body[end..]].map(str::to_owned),
            why,
        };
        match parse(&[&head, body].concat()) {
            Ok(edits) => match edits.all() {
                [edit] => Ok(edit.clone()),
                _ => Err(mistake(0, body.len(), "Change each line in its own field.".to_owned())),
            },
            Err(error) => {
                let [start, end] = [error.place.start, error.place.end].map(|at| at.saturating_sub(head.len()));
                Err(mistake(start, end, error.why))
            }
        }
    }

    /// Returns the edits of all changed lines.
    ///
    /// # Errors
    /// The first line whose text has a mistake.
    pub fn edits(&self) -> Result<Edits, Line> {
        let all = self.changed().map(|line| self.edit(line).map_err(|_| line));
        all.collect::<Result<Vec<_>, _>>().map(Edits::from)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn typed(line: Line, text: &str) -> Draft {
        let mut draft = Draft::default();
        draft.set(line, text.to_owned());
        draft
    }

    #[test]
    fn a_line_is_changed_only_if_it_means_something_else() {
        for same in ["voters/2+1", " (voters / 2) + 1\n", "votes_needed = voters / 2 + 1;"] {
            assert_eq!(typed(Line::VotesNeeded, same).edits(), Ok(Edits::default()), "{same}");
        }
        let edits = typed(Line::VotesNeeded, "votes_needed=voters").edits().unwrap();
        assert_eq!(Draft::from(&edits), typed(Line::VotesNeeded, "voters"));
        assert_eq!(typed(Line::VotesNeeded, "").edits(), Err(Line::VotesNeeded));
        assert!(typed(Line::VotesNeeded, "1; copies_needed = 1").edits().is_err());
    }

    #[test]
    fn a_mistake_is_marked_in_the_typed_text_wherever_that_is_cut() {
        let mistake = typed(Line::CopiesNeeded, "1 + votes / 2").edit(Line::CopiesNeeded);
        assert_eq!(mistake.unwrap_err().pieces, ["1 + ", "votes", " / 2"]);
        let long = "ä".repeat(trace::edits::TEXT_BYTES_MAX);
        let whole = "if (größe ≥ 3) { voters.min(2) } else { 1 }; may_commit = ü";
        let parts = whole.char_indices().flat_map(|(at, _)| [&whole[..at], &whole[at..]]);
        for text in parts.chain([&long[..]]) {
            if let Err(mistake) = typed(Line::CopiesNeeded, text).edit(Line::CopiesNeeded) {
                assert_eq!(mistake.pieces.concat(), text);
            }
        }
    }
}
