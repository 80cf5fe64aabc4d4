//! Reads the functions of the core that the site has for the lines of the paper. The package `site` writes their file.

use std::str::Lines;

/// A function that carries out a line of the paper.
#[derive(Clone, Debug, PartialEq)]
pub struct Excerpt {
    /// Its file, from the root of the repository.
    pub file: String,
    /// Its name.
    pub function: String,
    /// Its source.
    pub lines: Vec<CodeLine>,
}

/// One line of a function.
#[derive(Clone, Debug, PartialEq)]
pub struct CodeLine {
    /// Its number in the file.
    pub number: usize,
    /// The code, with its indentation.
    pub text: String,
    /// Whether it carries out the rule, or explains that.
    pub is_marked: bool,
}

impl Excerpt {
    /// Returns the functions for the line of the paper with this name. The most important one is first.
    pub fn find_all(excerpts: &str, name: &str) -> Vec<Excerpt> {
        let start = format!("= {name} | ");
        let mut rows = excerpts.lines();
        std::iter::from_fn(|| Excerpt::read(rows.find_map(|row| row.strip_prefix(&start))?, rows.clone())).collect()
    }

    /// Reads an excerpt from its head and the rows after that.
    fn read(head: &str, rows: Lines) -> Option<Excerpt> {
        let mut head = head.split(" | ");
        let file = head.next()?.to_owned();
        let function = head.next()?.to_owned();
        let first: u32 = head.next()?.parse().ok()?;
        let line = |(offset, row): (usize, &str)| {
            Some(CodeLine {
                number: offset.saturating_add(first as usize),
                text: row.strip_prefix(['>', '|'])?.to_owned(),
                is_marked: row.starts_with('>'),
            })
        };
        let lines = rows.enumerate().map_while(line).collect();
        Some(Excerpt { file, function, lines })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const FILE: &str = "= log-end | a.rs | f | 1\n|fn f() {}\n= log | b.rs | g | 7\n|fn g() {\n>    // §5\n|\n|}\n= x | c.rs | h | 1\n= log | a.rs | e | 3\n>fn e() {}\n";

    #[test]
    fn an_excerpt_has_its_own_lines_with_their_numbers() {
        let [excerpt, second] = <[Excerpt; 2]>::try_from(Excerpt::find_all(FILE, "log")).unwrap();
        assert_eq!((&*second.function, second.lines.len()), ("e", 1));
        assert_eq!((&*excerpt.file, &*excerpt.function), ("b.rs", "g"));
        let lines = excerpt.lines.iter().map(|line| (line.number, &*line.text, line.is_marked));
        let expected = [(7, "fn g() {", false), (8, "    // §5", true), (9, "", false), (10, "}", false)];
        assert_eq!(lines.collect::<Vec<_>>(), expected);
    }

    #[test]
    fn a_file_that_is_cut_anywhere_gives_no_other_function() {
        for (cut, _) in FILE.char_indices() {
            let found = Excerpt::find_all(&FILE[..cut], "log");
            assert!(found.iter().zip(["g", "e"]).all(|(it, name)| it.function == name));
        }
        assert_eq!(Excerpt::find_all("<html>", "log"), []);
    }
}
