//! Lays out help texts: the lists of commands, faults and rules, and the ends of lines, for which `clap` would need more crates.

use raft_core::Rule;
use sim::FaultKind;

/// The width of help texts, in characters. It fits every usual terminal.
pub(crate) const WIDTH: usize = 80;

/// The first command of each group, and its heading.
const GROUPS: [(&str, &str); 6] = [
    ("open", "Commands for the browser"),
    ("cluster", "Commands for servers"),
    ("sim", "Commands for the simulator and its runs"),
    ("check", "Commands for your own Raft"),
    ("bench", "Commands that measure"),
    ("completions", "Commands for your shell"),
];

/// Makes the help of `ftq` list its commands in groups. `clap` has only one heading for them.
pub(crate) fn with_groups(ftq: clap::Command) -> clap::Command {
    let mut list = String::new();
    for command in ftq.get_subcommands() {
        if let Some((_, heading)) = GROUPS.iter().find(|(first, _)| *first == command.get_name()) {
            list += &format!("\n{heading}:\n");
        }
        list += &format!("  {:<11}  {}\n", command.get_name(), command.get_about().cloned().unwrap_or_default());
    }
    ftq.help_template(format!("{{about}}\n\n{{usage-heading}} {{usage}}\n{list}\nOptions:\n{{options}}{{after-help}}"))
}

/// Returns a help text with all faults after it.
pub(crate) fn with_faults(help: &str) -> String {
    let lines = FaultKind::ALL.iter().map(|kind| described(kind.name(), kind.meaning()));
    format!("{help}\n\nKinds of faults:\n{}", String::from_iter(lines))
}

/// Returns the help text with all rules.
pub(crate) fn rules() -> String {
    let lines = Rule::ALL.iter().map(|rule| described(&format!("{} ({})", rule.name(), rule.source()), rule.meaning()));
    format!("Rules, with their sources:\n{}\nExample:\n  ftq ablations --rule vote_once", String::from_iter(lines))
}

/// Returns a name with its meaning below it. The lines also fit the manual page, which indents them.
fn described(name: &str, meaning: &str) -> String {
    const INDENTATION_OF_MAN: usize = 8;
    format!("  {name}\n{}", wrap_line(&format!("      {meaning}"), WIDTH - INDENTATION_OF_MAN))
}

/// Wraps the long lines of a help text. If a line has a description after a flag or a command, it continues below the description.
pub(crate) fn wrap(help: &str) -> String {
    help.lines().map(|line| wrap_line(line, WIDTH)).collect()
}

fn wrap_line(line: &str, width_max: usize) -> String {
    let (head, rest) = line.split_at(last_column(line));
    let indentation = head.chars().count();
    let (mut text, mut width) = (head.to_owned(), indentation);
    for (position, word) in rest.split(' ').enumerate() {
        let length = word.chars().count();
        if width + 1 + length > width_max && width > indentation {
            text.push('\n');
            text.push_str(&" ".repeat(indentation));
            width = indentation;
        } else if position > 0 {
            text.push(' ');
            width += 1;
        }
        text.push_str(word);
        width += length;
    }
    text.push('\n');
    text
}

/// Returns where the last column of a line starts. At least two spaces are between a flag or a command and its description.
fn last_column(line: &str) -> usize {
    let skip_spaces = |from: usize| line.len() - line[from..].trim_start().len();
    let start = skip_spaces(0);
    match line[start..].find("  ") {
        Some(gap) if start > 0 => skip_spaces(start + gap),
        _ => start,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_continue_below_their_description() {
        let words = "word ".repeat(20);
        let wrapped = wrap(&format!("{words}\n\n  --flag   {words}\n    {words}\n  short  line"));
        let lines: Vec<&str> = wrapped.lines().map(str::trim_end).collect();
        let (few, many) = (["word"; 4].join(" "), ["word"; 16].join(" "));
        assert_eq!(lines[..3], [many.as_str(), few.as_str(), ""]);
        let (first, rest) = (["word"; 14].join(" "), ["word"; 6].join(" "));
        assert_eq!(lines[3..5], [format!("  --flag   {first}"), format!("           {rest}")]);
        let (first, rest) = (["word"; 15].join(" "), ["word"; 5].join(" "));
        assert_eq!(lines[5..], [format!("    {first}"), format!("    {rest}"), "  short  line".to_owned()]);
    }
}
