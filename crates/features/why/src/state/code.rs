//! Puts the values of one step into the lines of Rust that have decided it.

use crate::messages::CodeValue;
use crate::state::excerpt::Excerpt;

/// A line of code with values in it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ValuedLine {
    /// Its number in the file.
    pub number: usize,
    /// How many spaces it has before the text, beyond those that all lines share.
    pub indent: usize,
    /// The text in pieces. A piece with a value ends with its expression.
    pub pieces: Vec<(String, Option<CodeValue>)>,
}

/// Returns the marked lines of a function without their comments. Each value stands after the first use of its
/// expression.
pub fn with_values(excerpt: &Excerpt, values: &[CodeValue]) -> Vec<ValuedLine> {
    let lines = excerpt
        .lines
        .iter()
        .filter(|line| line.is_marked && !line.text.trim().is_empty() && !line.text.trim_start().starts_with("//"));
    let indent = |text: &str| text.len() - text.trim_start().len();
    let shared = lines.clone().map(|line| indent(&line.text)).min().unwrap_or_default();
    let mut unplaced: Vec<&CodeValue> = values.iter().collect();
    lines
        .map(|line| {
            let text = line.text.trim();
            let mut start = 0;
            let mut pieces = Vec::new();
            while let Some((end, position)) = unplaced
                .iter()
                .zip(0..)
                .filter_map(|(value, position)| Some((end_of(&value.expression, text)?, position)))
                .min()
            {
                pieces.push((text[start..end].to_owned(), Some(unplaced.remove(position).clone())));
                start = end;
            }
            pieces.push((text[start..].to_owned(), None));
            ValuedLine { number: line.number, indent: indent(&line.text) - shared, pieces }
        })
        .collect()
}

/// Returns where the first whole use of an expression ends. `term` is no part of `request.term`, `term_at` or the field
/// name `term:`.
fn end_of(expression: &str, text: &str) -> Option<usize> {
    let is_name = |sign: char| sign.is_alphanumeric() || sign == '_';
    text.match_indices(expression).find_map(|(start, _)| {
        let end = start + expression.len();
        let is_part = text[..start].ends_with(|sign| is_name(sign) || sign == '.')
            || text[end..].starts_with(|sign| is_name(sign) || sign == ':');
        (!is_part).then_some(end)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_follows_the_first_whole_use_of_its_expression() {
        let file =
            "= a | a.rs | f | 7\n|fn f(term: Term) {\n>    // term\n>    if it.term > term_at(term) {\n>        term\n";
        let values = [("term", "1"), ("it.term", "2")].map(|(expression, value)| CodeValue {
            expression: expression.to_owned(),
            value: value.to_owned(),
            question: String::new(),
        });
        let shown = with_values(&Excerpt::find_all(file, "a")[0], &values).into_iter().map(|line| {
            let pieces = line
                .pieces
                .into_iter()
                .map(|(text, value)| text + &value.map(|marked| marked.value).unwrap_or_default());
            format!("{} {} {}", line.number, line.indent, pieces.collect::<String>())
        });
        assert_eq!(shown.collect::<Vec<_>>(), ["9 0 if it.term2 > term_at(term1) {", "10 4 term"]);
    }
}
