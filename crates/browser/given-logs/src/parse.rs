//! Reads logs as exams print them: a line for each node, with the term of each entry.

mod row;

use page_protocol::{GIVEN_NODES_MAX, GivenLogs, GivenNode};

use self::row::{Row, is_number, is_reserved, read_row, shown, words};

/// The longest text, in bytes.
const TEXT_BYTES_MAX: usize = 20_000;
/// The names of the row that numbers the columns.
const HEAD_WORDS: [&str; 9] = ["index", "logindex", "idx", "slot", "entry", "eintrag", "node", "server", "knoten"];

/// The first words of a title above the logs.
const TITLE_WORDS: [&str; 5] = ["logs", "figure", "question", "abbildung", "aufgabe"];

/// Reads the logs of a cluster. Line breaks or semicolons separate the nodes.
///
/// # Errors
/// Returns the first thing that is wrong, with its line.
pub fn parse(text: &str) -> Result<GivenLogs, String> {
    parse_with_notes(text).map(|(given, _)| given)
}

/// Reads logs like [`parse()`], and also returns a sentence for each line that could have been meant otherwise.
///
/// # Errors
/// Returns the first thing that is wrong, with its line.
pub fn parse_with_notes(text: &str) -> Result<(GivenLogs, Vec<String>), String> {
    if text.len() > TEXT_BYTES_MAX {
        return Err("This text is far longer than any logs. Paste only the logs.".to_owned());
    }
    let (mut rows, mut notes) = (Vec::new(), Vec::new());
    let skipped = |line: usize| format!("Line {line} was skipped as a heading.");
    for (line, text) in lines(text) {
        if words(&text).next().is_some_and(|first| TITLE_WORDS.contains(&first.to_lowercase().as_str())) {
            notes.push(skipped(line));
        } else {
            rows.push(Row { line, ..read_row(&text).map_err(|why| at_line(line, &why))? });
        }
    }
    if has_head(&rows) {
        let Row { line, node, .. } = rows.remove(0);
        if let [first @ (2..), ..] = node.log[..] {
            return Err(format!(
                "This table begins at index {first}. Add the earlier entries, or remove the row of indexes to count from 1."
            ));
        }
        notes.push(skipped(line));
    } else if could_have_head(&rows) && rows[0].node.log.len() > 2 {
        notes.push("The first line was read as a log. If it numbers the columns, remove it.".to_owned());
    }
    Ok((named(with_names_above(rows))?, notes))
}

/// Returns the text of each row, with the number of its line.
fn lines(text: &str) -> Vec<(usize, String)> {
    let text = text.replace("\r\n", "\n").replace(['\u{feff}', '\u{200b}', '*', '`', '"'], "");
    let lines: Vec<(usize, &str)> =
        (1..).zip(text.split(['\n', '\r'])).filter(|(_, line)| line.split(';').any(has_content)).collect();
    // Spreadsheets of many countries put semicolons between their cells.
    let mut later_parts = lines.iter().flat_map(|(_, line)| line.split(';').skip(1));
    let has_cells = lines.len() > 1 && later_parts.all(|part| words(part).count() <= 1);
    // Below an empty corner stand names, even if they are numbers.
    let has_corner = lines.first().is_some_and(|(_, first)| first.starts_with(['\t', ';']));
    let mut rows = Vec::new();
    for (number, line) in lines {
        let mut line = line.replace(';', if has_cells { "\t" } else { "\n" });
        if has_corner && line.split_once('\t').is_some_and(|(name, _)| is_number(name)) {
            line = line.replacen('\t', ":\t", 1);
        }
        rows.extend(line.lines().filter(|row| has_content(row)).map(|row| (number, row.trim().to_owned())));
    }
    rows
}

/// Joins each log with the line above it, if all names have lines of their own. Text from a PDF often has this form.
fn with_names_above(mut rows: Vec<Row>) -> Vec<Row> {
    let is_name = |row: &Row| {
        !row.node.name.is_empty() && row.node == GivenNode { name: row.node.name.clone(), ..GivenNode::default() }
    };
    if !rows.chunks(2).all(|pair| matches!(pair, [name, log] if is_name(name) && log.node.name.is_empty())) {
        return rows;
    }
    for [name, log] in rows.as_chunks_mut().0 {
        log.node.name = std::mem::take(&mut name.node.name);
    }
    rows.into_iter().skip(1).step_by(2).collect()
}

/// Gives each node a name of its own, and finds the nodes that the votes name.
fn named(mut rows: Vec<Row>) -> Result<GivenLogs, String> {
    if !(1..=GIVEN_NODES_MAX).contains(&rows.len()) {
        return Err(format!("Write one line for each of 1 to {GIVEN_NODES_MAX} nodes, with the terms of its entries."));
    }
    for (number, Row { node, .. }) in (1..).zip(&mut rows) {
        match node.short_name().as_str() {
            "" => node.name = format!("S{number}"),
            "follower" => node.name = format!("F{number}"),
            _ => {}
        }
    }
    let names: Vec<String> = rows.iter().map(|row| row.node.short_name()).collect();
    let mut nodes = Vec::new();
    for (position, Row { line, node, vote }) in rows.into_iter().enumerate() {
        let short = names[position].as_str();
        if HEAD_WORDS.contains(&short) || is_reserved(short) || node.name.contains(':') {
            return Err(at_line(line, &format!("“{}” cannot be the name of a node.", node.name)));
        }
        if names[..position].contains(&names[position]) {
            return Err(at_line(line, &format!("Two nodes are called “{}”.", node.name)));
        }
        let vote = vote.map(|name| row_of(&name, &names)).transpose();
        nodes.push(GivenNode { vote: vote.map_err(|why| at_line(line, &why))?, ..node });
    }
    Ok(GivenLogs { nodes })
}

fn at_line(line: usize, why: &str) -> String {
    format!("Line {line}: {why}")
}

/// Reports whether a line is more than a blank or the border of a table.
fn has_content(line: &str) -> bool {
    line.contains(char::is_alphanumeric) || ["-", "–", "—", "[]"].contains(&line.trim())
}

fn counts_up(numbers: &[u8]) -> bool {
    !numbers.is_empty() && numbers.windows(2).all(|pair| pair[1] == pair[0] + 1)
}

/// Reports whether the first row has nothing but a number for each column.
fn could_have_head(rows: &[Row]) -> bool {
    let [Row { node: first, .. }, _, ..] = rows else {
        return false;
    };
    let covers_all = rows.iter().all(|row| row.node.log.len() <= first.log.len());
    first.name.is_empty() && first.term.is_none() && counts_up(&first.log) && covers_all
}

/// Reports whether the first row numbers the columns: its name says so, or only the other rows have names.
fn has_head(rows: &[Row]) -> bool {
    let says_so = |first: &Row| HEAD_WORDS.contains(&first.node.short_name().as_str()) && counts_up(&first.node.log);
    rows.first().is_some_and(says_so)
        || (could_have_head(rows) && rows[1..].iter().all(|row| !row.node.name.is_empty()))
}

fn row_of(name: &str, names: &[String]) -> Result<usize, String> {
    let short = GivenNode { name: name.to_owned(), ..GivenNode::default() }.short_name();
    let by_number = || name.parse::<usize>().ok()?.checked_sub(1).filter(|row| *row < names.len());
    let row = names.iter().position(|known| *known == short).or_else(by_number);
    row.ok_or_else(|| format!("The vote is for “{}”, but no node has this name.", shown(name)))
}
