//! Undoes what web pages, chats and word processors do to the lines that people copy from them.
//!
//! Most changes are hard to see, so a reader that stumbled over them would misread a line that looks right.

use serde::de::IgnoredAny;

/// Returns the text with the spaces, quotes and dashes that a program prints, and without invisible characters.
pub(crate) fn plain(text: String) -> String {
    if text.is_ascii() {
        return text;
    }
    let mut plain = String::with_capacity(text.len());
    for line in text.split_inclusive('\n') {
        if line.is_ascii() {
            plain.push_str(line);
        } else {
            push_with_plain_punctuation(&mut plain, &with_plain_spaces(line));
        }
    }
    plain
}

/// Returns the text without the `>` that a mail or Markdown puts before each line of a quotation.
pub(crate) fn unquoted(text: String) -> String {
    let is_quoted = |line: &str| line.starts_with("> ") || matches!(line.trim_end(), "" | ">");
    if !text.lines().all(is_quoted) {
        return text;
    }
    let lines = text.split_inclusive('\n');
    lines.map(|line| line.strip_prefix("> ").unwrap_or_else(|| line.trim_start_matches('>'))).collect()
}

/// Returns the text without the indentation that all its lines share, as those of a code block do.
pub(crate) fn unindented(text: String) -> String {
    let indentation_of = |line: &str| line.len() - line.trim_start_matches(' ').len();
    let written = text.lines().filter(|line| !line.trim().is_empty());
    if !written.clone().all(|line| line.starts_with(' ')) {
        return text;
    }
    let shared = written.map(indentation_of).min().unwrap_or(0);
    let lines = text.split_inclusive('\n');
    lines.map(|line| &line[indentation_of(line).min(shared)..]).collect()
}

fn with_plain_spaces(line: &str) -> String {
    let is_space = |sign: char| sign.is_whitespace() && !sign.is_ascii() && !is_line_break(sign);
    let visible = line.chars().filter(|sign| !is_invisible(*sign));
    visible.map(|sign| if is_space(sign) { ' ' } else { sign }).collect()
}

fn push_with_plain_punctuation(plain: &mut String, line: &str) {
    // In the strings of JSON, such characters are the program's own text, and a straight quote or a line break would
    // end the string.
    let is_json = serde_json::from_str::<IgnoredAny>(line).is_ok();
    // For the same reason, curly quotes stay beside straight ones: an editor that had replaced quotes would have left
    // none.
    let has_straight_quotes = line.contains('"');
    for sign in line.chars() {
        match sign {
            // Pages use these hyphens so that a date or a name is not wrapped.
            '\u{2010}' | '\u{2011}' | '\u{2212}' => plain.push('-'),
            _ if is_json => plain.push(sign),
            _ if is_line_break(sign) => plain.push('\n'),
            '“' | '”' | '„' | '«' | '»' if !has_straight_quotes => plain.push('"'),
            '‘' | '’' | '‚' => plain.push('\''),
            '–' => plain.push('-'),
            '—' => plain.push_str("--"),
            '…' => plain.push_str("..."),
            _ => plain.push(sign),
        }
    }
}

fn is_line_break(sign: char) -> bool {
    matches!(sign, '\u{85}' | '\u{2028}' | '\u{2029}')
}

/// Reports whether this is a soft hyphen, a space or joiner without width, a mark of the writing direction, or a
/// variation selector.
fn is_invisible(sign: char) -> bool {
    matches!(
        sign,
        '\u{ad}'
            | '\u{34f}'
            | '\u{61c}'
            | '\u{180e}'
            | '\u{200b}'..='\u{200f}'
            | '\u{202a}'..='\u{202e}'
            | '\u{2060}'..='\u{206f}'
            | '\u{fe00}'..='\u{fe0f}'
            | '\u{feff}'
    )
}
