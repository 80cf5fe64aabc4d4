//! Finds the texts in the sources that may reach the page.

use std::fs;
use std::path::{Path, PathBuf};

use translation::Template;

/// The files and folders in `crates` whose texts reach the page.
const SHOWN: [&str; 34] = [
    "browser/translation/src/link/warnings.rs",
    "browser/translation/src/saved_page.rs",
    "browser/page-protocol/src",
    "browser/causes/src",
    "browser/model/src",
    "browser/page/src",
    "browser/recorder-worker/src",
    "browser/shell/src",
    "browser/views/src",
    "features",
    "browser/story/src",
    "browser/recorder/src",
    "browser/timeline/src",
    "browser/lessons/src",
    "browser/given-logs/src",
    "simulator/guarantee/src",
    "simulator/edits/src/positions.rs",
    "simulator/edits/src/known_stalls.rs",
    "simulator/edits/src/situations.rs",
    "simulator/edits/src/stalls.rs",
    "simulator/edits/src/states.rs",
    "raft-core/src",
    "core/node/src",
    "core/ftqueue/src",
    "simulator/trace/src",
    "browser/worker/src",
    "simulator/sim/src/check",
    "simulator/sim/src/checked_run",
    "simulator/sim/src/checked_run.rs",
    "simulator/sim/src/healthy_set.rs",
    "simulator/sim/src/run.rs",
    "simulator/sim/src/fault.rs",
    "simulator/sim/src/world",
    "simulator/sim/src/disk.rs",
];
/// The same for the viewer, which has a catalogue of its own.
const SHOWN_IN_VIEWER: [&str; 13] = [
    "browser/translation/src/link/warnings.rs",
    "browser/translation/src/saved_page.rs",
    "own-raft/tester/src/lab/contract.rs",
    "own-raft/tester/src/lab/entries.rs",
    "own-raft/tester/src/lab/findings.rs",
    "own-raft/tester/src/script/probe/denial.rs",
    "own-raft/tester/src/stall.rs",
    "own-raft/tester/src/stall",
    "own-raft/tester/src/translate.rs",
    "own-raft/viewer/src",
    "simulator/guarantee/src",
    "own-raft/observed/src",
    "own-raft/readers/src/problem.rs",
];
/// Endings of the names of files and folders among them whose texts are for programs, scripts or the command line.
const FOR_OTHERS: [&str; 22] = [
    "/tests",
    "tests.rs",
    "own-raft/observed/src/published.rs",
    "browser/recorder/src/files/exports/raft_events.rs",
    "browser/recorder/src/any_run.rs",
    "browser/model/src/state/questions.rs",
    "browser/causes/src/topic.rs",
    "script_api.rs",
    "script_values.rs",
    "browser/model/src/scripts.rs",
    "server_run.rs",
    "svg.rs",
    "export",
    "export.rs",
    "core/node/src/guards.rs",
    "core/node/src/joining",
    "core/node/src/history/epochs.rs",
    "browser/recorder/src/recording/format.rs",
    "browser/lessons/src/words",
    "browser/lessons/src/words.rs",
    "browser/lessons/src/check.rs",
    "browser/lessons/src/draft.rs",
];
/// A literal after one of these is for programmers or for the browser.
const CODE_BEFORE: [&str; 30] = [
    "expect(",
    " el(",
    "[el(",
    "(el(",
    "svg(",
    "part(",
    "within(",
    ".attr(",
    ".label(",
    ".on(",
    ".set(",
    ".get(",
    "alias =",
    "NAME: &str =",
    "panic!(",
    "unreachable!(",
    "find(",
    "selector(",
    "closest(",
    "_attribute(",
    "_element(",
    "_property(",
    "set_font(",
    "debug_struct(",
    "reason =",
    "feature =",
    "target_arch =",
    "serialize =",
    "class=format!(",
    "data-do=format!(",
];
/// Endings of the names of attributes and properties that people read.
const READ_ATTRIBUTES: [&str; 7] = ["title=", "label=", "placeholder=", "description=", "text=", "hint=", "alt="];

/// One line of a string literal.
pub(crate) struct Literal {
    pub(crate) file: String,
    pub(crate) template: Template,
    /// Whether its form and its place suggest that people read it.
    pub(crate) looks_shown: bool,
}

pub(crate) fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..")
}

/// Returns the literals of the viewer's sources.
pub(crate) fn of_viewer() -> Vec<Literal> {
    let mut found = Vec::new();
    for path in SHOWN_IN_VIEWER {
        read(&format!("crates/{path}"), &mut found);
    }
    found
}

/// Returns the literals of the page's Rust sources, and the texts of the document.
pub(crate) fn all() -> Vec<Literal> {
    let mut found = Vec::new();
    for path in SHOWN {
        read(&format!("crates/{path}"), &mut found);
    }
    // The comments of Raft's lines are their questions and reasons.
    let file = "crates/raft-core/src/decisions.rs";
    let source = fs::read_to_string(root().join(file)).unwrap();
    for comment in source.lines().filter_map(|line| line.strip_prefix("    /// ")) {
        add(file, "", comment, &mut found);
    }
    let file = "www/index.html";
    let html = fs::read_to_string(root().join(file)).unwrap();
    let body = html.split_once("<body>").unwrap().1;
    scan(file, body, &mut found);
    for (_, text) in body.split('<').filter_map(|tag| tag.split_once('>')) {
        add(file, "", text, &mut found);
    }
    found
}

fn read(name: &str, found: &mut Vec<Literal>) {
    let path = root().join(name);
    if FOR_OTHERS.iter().any(|ending| name.ends_with(ending)) {
        return;
    }
    if let Ok(folder) = fs::read_dir(&path) {
        let mut files: Vec<_> = folder.map(|file| file.unwrap().file_name()).collect();
        files.sort();
        for file in files {
            read(&format!("{name}/{}", file.display()), found);
        }
    } else if name.ends_with(".rs") {
        let source = fs::read_to_string(path).unwrap();
        scan(name, source.split("mod tests {").next().unwrap(), found);
    }
}

fn scan(file: &str, source: &str, found: &mut Vec<Literal>) {
    let mut rest = source;
    while let Some(sign) = rest.chars().next() {
        let skipped = [("//", "\n"), ("r#\"", "\"#"), ("'\"", "'")]
            .into_iter()
            .find_map(|(start, end)| Some(rest.strip_prefix(start)?.split_once(end)?.1));
        rest = match skipped {
            Some(after) => after,
            None if sign == '"' => {
                let (text, after) = unescape(&rest[1..]);
                add(file, &source[..source.len() - rest.len()], &text, found);
                after
            }
            None => &rest[sign.len_utf8()..],
        };
    }
}

/// Returns the value of the literal that begins here, and the source after it.
fn unescape(source: &str) -> (String, &str) {
    let (mut text, mut signs) = (String::new(), source.chars());
    loop {
        match signs.next().unwrap() {
            '"' => return (text, signs.as_str()),
            '\\' => match signs.next().unwrap() {
                'n' => text.push('\n'),
                '\n' => signs = signs.as_str().trim_start().chars(),
                'u' => {
                    let (code, after) = signs.as_str()[1..].split_once('}').unwrap();
                    text.extend(char::from_u32(u32::from_str_radix(code, 16).unwrap()));
                    signs = after.chars();
                }
                sign => text.push(sign),
            },
            sign => text.push(sign),
        }
    }
}

fn add(file: &str, before: &str, text: &str, found: &mut Vec<Literal>) {
    let is_code = CODE_BEFORE.iter().any(|code| before.trim_end().ends_with(code))
        || before.ends_with('=') && !READ_ATTRIBUTES.iter().any(|name| before.ends_with(name))
        || before.ends_with('&')
        || text.starts_with("//");
    for template in text.lines().filter_map(|line| Template::parse(line.trim())) {
        let looks_shown = before.ends_with('>') || !is_code && !looks_like_code(&template.pattern());
        found.push(Literal { file: file.to_owned(), template, looks_shown });
    }
}

/// Recognizes selectors, identifiers, fonts and the outlines of icons.
fn looks_like_code(text: &str) -> bool {
    let starts = |first: &[char], second: fn(char) -> bool| {
        text.strip_prefix(first).is_some_and(|rest| rest.starts_with(second))
    };
    let is_camel_case = text.starts_with(char::is_lowercase) && text.contains(char::is_uppercase);
    starts(&['.', '#', '[', ':', '-'], |sign| sign != ' ')
        || starts(&['M'], |sign| sign.is_ascii_digit())
        || !text.contains(' ')
            && (is_camel_case || text.trim_end_matches('.').contains(['_', '-', '/', '=', '.', '[', '(']))
        || ["sans-serif", "monospace", "}px", ":not("].iter().any(|code| text.contains(code))
}
