//! Cuts the functions out of the core that the page's cards show, so that they are always those of this build.
//!
//! Each excerpt has a head, `= line | file | function | number of its first line`. Each of its lines follows after one character:
//! `>` if the line carries out the rule, otherwise `|`.

use std::ops::Range;
use std::path::Path;

use anyhow::{Context, Result};

use crate::files::read;

/// The list in `www`, and the file of the site that takes its place.
pub const FILE: &str = "paper-code.txt";
/// The folder of the listed files, from the root of the repository.
const SOURCES: &str = "crates/raft-core/src/raft";

/// Returns all excerpts that the list in `www` names.
///
/// A reader may be experimenting with the core. So a function that is gone is only left out, and a test notices it.
///
/// # Errors
/// The list cannot be read, or has a wrong row.
pub fn cut_all(www: &Path) -> Result<String> {
    let mut excerpts = String::new();
    let list = read(&www.join(FILE))?;
    for row in list.lines().filter(|row| !row.trim().is_empty() && !row.starts_with('#')) {
        let cells: Vec<&str> = row.split('|').map(str::trim).collect();
        let [line, file, function, words] = <[&str; 4]>::try_from(cells)
            .ok()
            .with_context(|| format!("a row of www/{FILE} needs four cells: {row}"))?;
        let file = if file.starts_with("crates/") { file.to_owned() } else { format!("{SOURCES}/{file}") };
        let source = read(&www.join("..").join(&file)).unwrap_or_default();
        let source: Vec<&str> = source.lines().collect();
        let Some(range) = find_function(&source, function) else {
            continue;
        };
        excerpts += &format!("= {line} | {file} | {function} | {}\n", range.start + 1);
        let code = &source[range];
        let parts: Vec<_> = words.split(" + ").filter_map(|words| find_part(code, words)).collect();
        for (number, text) in code.iter().enumerate() {
            let is_marked = parts.iter().any(|part| part.contains(&number));
            let sign = if is_marked { '>' } else { '|' };
            excerpts += &format!("{sign}{}\n", text.get(indentation(code[0])..).unwrap_or_default());
        }
    }
    Ok(excerpts)
}

/// Returns the lines of a function, with its comment. The source must be formatted by rustfmt.
fn find_function(source: &[&str], name: &str) -> Option<Range<usize>> {
    let heads = [format!("fn {name}("), format!("fn {name}<")];
    let head = (source.iter()).position(|line| heads.iter().any(|head| line.contains(head)))?;
    let is_above = |line: &&&str| ["///", "#["].iter().any(|start| line.trim_start().starts_with(start));
    let above = source[..head].iter().rev().take_while(is_above).count();
    // A short function can end in the line in which it begins.
    let is_end = |line: &&str| line.ends_with('}') && indentation(line) == indentation(source[head]);
    Some(head - above..head + source[head..].iter().position(is_end)? + 1)
}

/// Returns the lines of the comment with these words, and of the code that it explains: up to an empty line, the next such comment,
/// or the end of the block. With `first … last`, returns the lines from that with the first words to that with the last.
fn find_part(code: &[&str], words: &str) -> Option<Range<usize>> {
    if let Some((first, last)) = words.split_once('…') {
        let start = code.iter().position(|line| line.contains(first.trim()))?;
        return Some(start..start + 1 + code[start..].iter().position(|line| line.contains(last.trim()))?);
    }
    let is_comment = |line: &str| line.trim_start().starts_with("// ");
    let start = code.iter().position(|line| is_comment(line) && line.contains(words))?;
    let body = start + code[start..].iter().take_while(|line| is_comment(line)).count();
    let depth = indentation(code[start]);
    let belongs = |line: &&&str| indentation(line) > depth || (indentation(line) == depth && !is_comment(line));
    Some(start..body + code[body..].iter().take_while(belongs).count())
}

fn indentation(line: &str) -> usize {
    line.len() - line.trim_start().len()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::workspace::Workspace;

    #[test]
    fn a_function_is_cut_with_its_comment_and_a_part_ends_at_the_next_comment() {
        let source = [
            "impl A {",
            "    fn store_all() {}",
            "",
            "    /// Stores.",
            "    #[cold]",
            "    fn store<T>() {",
            "        // Step 1: first,",
            "        // and why.",
            "        if a {",
            "            // Inside.",
            "        }",
            "        // Step 2.",
            "        b();",
            "    }",
            "}",
        ];
        assert_eq!(find_function(&source, "store"), Some(3..14));
        assert_eq!(find_function(&source, "load"), None);
        assert_eq!(find_part(&source, "Step 1"), Some(6..11));
        assert_eq!(find_part(&source, "Step 2"), Some(11..13));
        assert_eq!(find_part(&source, "if a … }"), Some(8..11));
        assert_eq!(find_part(&source, "b() …"), Some(12..13));
    }

    #[test]
    fn each_row_of_the_list_has_a_function_with_a_marked_part() {
        let www = Workspace::find().unwrap().root.join("www");
        let excerpts = format!("\n{}", cut_all(&www).unwrap());
        let list = read(&www.join(FILE)).unwrap();
        let rows: Vec<&str> = list.lines().filter(|row| row.starts_with(char::is_alphabetic)).collect();
        let excerpts: Vec<&str> = excerpts.split("\n= ").skip(1).collect();
        assert_eq!(excerpts.len(), rows.len(), "a function of www/{FILE} is gone");
        for (row, excerpt) in rows.iter().zip(excerpts) {
            let marked: Vec<&str> = excerpt.lines().filter(|line| line.starts_with('>')).collect();
            assert!(marked.iter().any(|line| !line.contains("//")), "no code is marked: {row}");
            for words in row.rsplit_once("| ").unwrap().1.split(" + ").flat_map(|part| part.split('…')).map(str::trim)
            {
                assert!(marked.iter().any(|line| line.contains(words)), "{words} is gone: {row}");
            }
        }
    }
}
