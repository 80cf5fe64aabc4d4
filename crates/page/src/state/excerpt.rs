//! Reads the functions of the core that the site has for the lines of the paper. The package `site` writes their file.

/// The function that carries out a line of the paper.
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
    /// Returns the excerpt for the line of the paper with this name, if the file has a sound one.
    pub fn find(excerpts: &str, name: &str) -> Option<Excerpt> {
        let start = format!("= {name} | ");
        let mut rows = excerpts.lines();
        let mut head = rows.find_map(|row| row.strip_prefix(&start))?.split(" | ");
        let (file, function) = (head.next()?.to_owned(), head.next()?.to_owned());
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

    const FILE: &str = "= log-end | a.rs | f | 1\n|fn f() {}\n= log | b.rs | g | 7\n|fn g() {\n>    // §5\n|\n|}\n= x | c.rs | h | 1\n";

    #[test]
    fn an_excerpt_has_its_own_lines_with_their_numbers() {
        let excerpt = Excerpt::find(FILE, "log").unwrap();
        assert_eq!((&*excerpt.file, &*excerpt.function), ("b.rs", "g"));
        let lines = excerpt.lines.iter().map(|it| (it.number, &*it.text, it.is_marked));
        let expected = [
            (7, "fn g() {", false),
            (8, "    // §5", true),
            (9, "", false),
            (10, "}", false),
        ];
        assert_eq!(lines.collect::<Vec<_>>(), expected);
    }

    #[test]
    fn a_file_that_is_cut_anywhere_gives_no_other_function() {
        for (cut, _) in FILE.char_indices() {
            assert!(Excerpt::find(&FILE[..cut], "log").is_none_or(|excerpt| excerpt.function == "g"));
        }
        assert_eq!(Excerpt::find("<html>", "log"), None);
    }
}
