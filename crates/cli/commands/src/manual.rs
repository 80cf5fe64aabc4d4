//! `ftq completions` and `ftq man`: describe the command line for shells and for `man`.

use std::io;

use clap::{Command, ValueEnum, ValueHint};
use clap_complete::Shell;
use clap_mangen::Man;
use clap_mangen::roff::{Roff, bold, roman};

use crate::exit::Exit;
use crate::out;

/// A shell that completes commands.
#[derive(Clone, Copy, Debug, ValueEnum)]
enum WhichShell {
    Bash,
    Zsh,
    Fish,
}

#[derive(Debug, clap::Args)]
pub(crate) struct Completions {
    /// The shell
    #[arg(value_name = "SHELL")]
    shell: WhichShell,
}

/// Prints the completion script of a shell.
///
/// # Errors
/// Standard output cannot be written.
pub(crate) fn completions(args: &Completions, ftq: Command) -> Result<Exit, String> {
    let shell = match args.shell {
        WhichShell::Bash => Shell::Bash,
        WhichShell::Zsh => Shell::Zsh,
        WhichShell::Fish => Shell::Fish,
    };
    let mut ftq = with_path_hints(ftq);
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut ftq, "ftq", &mut script);
    let script = String::from_utf8_lossy(&script);
    out::print(&match args.shell {
        WhichShell::Bash => with_files(&script, &ftq),
        WhichShell::Zsh | WhichShell::Fish => script.into_owned(),
    })?;
    Ok(Exit::Clean)
}

/// Tells the shells which arguments are files and which are folders. By itself, `clap` only knows that they are paths, and `bash` then splits names at spaces.
fn with_path_hints(command: Command) -> Command {
    let command = command.mut_args(|arg| {
        let is_folder = arg.get_value_names().is_some_and(|names| names == ["DIR"]);
        match arg.get_value_hint() {
            ValueHint::AnyPath if is_folder => arg.value_hint(ValueHint::DirPath),
            ValueHint::AnyPath => arg.value_hint(ValueHint::FilePath),
            _ => arg,
        }
    });
    command.mut_subcommands(with_path_hints)
}

/// Makes the script for `bash` offer files where a command takes one, as in `ftq open`. By itself, it offers only flags there.
fn with_files(script: &str, ftq: &Command) -> String {
    let takes_file = |command: &&Command| {
        let mut hints = command.get_positionals().map(|arg| arg.get_value_hint());
        hints.any(|hint| hint == ValueHint::FilePath)
    };
    let commands: Vec<&str> = ftq.get_subcommands().filter(takes_file).map(Command::get_name).collect();
    let script = script.replace("complete -F _ftq ", "complete -F _ftq_with_files ");
    format!(
        r#"{script}
# Without a reply, bash completes names of files.
_ftq_with_files() {{
    _ftq "$@"
    case "${{COMP_WORDS[1]}}" in
        {})
            if [[ "$2" != -* && "${{COMPREPLY[0]}}" == -* ]]; then
                COMPREPLY=()
            fi
            ;;
    esac
}}
"#,
        commands.join("|")
    )
}

/// Prints the manual page.
///
/// # Errors
/// Standard output cannot be written.
pub(crate) fn man(ftq: Command) -> Result<Exit, String> {
    let mut page = Vec::new();
    write_manual(ftq, &mut page).map_err(|error| format!("the manual page cannot be written: {error}"))?;
    out::print(&String::from_utf8_lossy(&page))?;
    Ok(Exit::Clean)
}

fn write_manual(ftq: Command, page: &mut Vec<u8>) -> io::Result<()> {
    let description = ftq.get_long_about().map(ToString::to_string).unwrap_or_default();
    let notes = ftq.get_after_help().map(ToString::to_string).unwrap_or_default();
    let mut commands = Roff::new();
    commands.control("SH", ["COMMANDS"]);
    for command in ftq.get_subcommands() {
        let about = command.get_about().map(ToString::to_string).unwrap_or_default();
        let name = format!("ftq {}", command.get_name());
        commands.control("TP", []).text([bold(name)]).text([roman(about)]);
    }
    let man = Man::new(ftq);
    man.render_title(page)?;
    man.render_name_section(page)?;
    man.render_synopsis_section(page)?;
    section("DESCRIPTION", &description).to_writer(page)?;
    commands.to_writer(page)?;
    man.render_options_section(page)?;
    section("NOTES", &notes).to_writer(page)?;
    man.render_version_section(page)
}

/// Returns a section of the manual page. Lines that start with a space are examples or tables, and keep their columns. `man` wraps all other lines.
fn section(title: &str, text: &str) -> Roff {
    let mut section = Roff::new();
    section.control("SH", [title]);
    let mut is_table = false;
    for line in text.lines() {
        if line.starts_with(' ') != is_table {
            is_table = !is_table;
            section.control(if is_table { "nf" } else { "fi" }, []);
        }
        if line.is_empty() {
            section.control("PP", []);
        } else {
            section.text([roman(line)]);
        }
    }
    if is_table {
        section.control("fi", []);
    }
    section
}
