//! `ftq open`: serves the page that is inside this program, with a saved run if one is given.

use std::path::{Path, PathBuf};
use std::thread;

use clap::ValueHint;
use node::clock::{Clock, ClockSetting};
use page_protocol::{FILE_BYTES_MAX, FromRecorder};
use raft_core::NodeId;
use recorder::{Recorder, ReplayedRun};
use server::page_server::{self, SavedRun};

use crate::exit::Exit;
use crate::servers::{POLL_INTERVAL, listen_from, open_browser};
use crate::signals::Signals;
use crate::{files, out, page_files};

/// The first bytes of the files that the page opens: recorded runs, and runs of the simulator.
const BEGINNINGS: [&[u8]; 2] = [b"FTQR", &sim::file::MAGIC];
/// The text before the run in a link.
const IN_LINK: [&str; 3] = ["#run=", "#episode=", "#what-if="];
/// The maximum number of lines after a link that are taken for a part of it at first.
const WORDS_MAX: usize = 3;

const EXAMPLES: &str = "Examples:
  ftq open                        five nodes in the browser
  ftq open failure.ftq            the run that `ftq fuzz` saved, at its failure
  ftq open ftqueue-data/run.ftq   the last run of `ftq cluster`";

#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Open {
    /// The run to show: a .ftq or .ftqr file, a link that the page made, or a file with such a link
    #[arg(value_name = "RUN", value_hint = ValueHint::FilePath)]
    run: Option<String>,
    #[command(flatten)]
    page: PageFlags,
}

/// The flags for serving the page.
#[derive(Clone, Debug, clap::Args)]
pub(crate) struct PageFlags {
    /// The port of the page
    ///
    /// If it is in use, the next free port is taken. The browser stores a separate cluster for
    /// each port.
    #[arg(long, value_name = "PORT", default_value_t = 8080)]
    port: u16,
    /// Only prints the address, and opens no browser
    #[arg(long)]
    no_browser: bool,
    /// The folder of a page that `cargo xtask dist` built, instead of the program's own
    #[arg(long, value_name = "DIR")]
    site: Option<PathBuf>,
}

/// Serves the page until a signal ends the program.
///
/// # Errors
/// There is no page, `RUN` is not a complete run, or no port is free.
pub(crate) fn open(args: &Open, page: &[u8]) -> Result<Exit, String> {
    // Reads the run before signals are handled: until then, Ctrl-C must end the program at once.
    let run = args.run.as_deref().map(read).transpose()?;
    serve(&args.page, page, run, |address| {
        out::print(&format!("{address}\n"))?;
        out::warn("the nodes run in the browser, which stores a cluster for each port; Ctrl-C ends only this server");
        Ok(())
    })?;
    Ok(Exit::Clean)
}

/// Serves the page until a signal ends the program. `say` gets its address.
///
/// # Errors
/// There is no page, no port is free, or `say` fails.
pub(crate) fn serve(
    flags: &PageFlags,
    page: &[u8],
    offer: Option<Offer>,
    say: impl FnOnce(&str) -> Result<(), String>,
) -> Result<(), String> {
    let signals = Signals::listen()?;
    let files = page_files::find(flags.site.as_deref(), page)?;
    let listener = listen_from(flags.port, page_server::bind)
        .map_err(|_| format!("no port from {} on is free: choose another with --port", flags.port))?;
    let (link, file) = match offer {
        Some(Offer::Link(link)) => (link, None),
        Some(Offer::Run(file)) => (format!("#open={}", page_server::SAVED_RUN), Some(file)),
        Some(Offer::Logs(bytes)) => {
            let name = "logs".to_owned();
            (format!("#check={}", page_server::SAVED_RUN), Some(SavedRun { name, bytes }))
        }
        None => (String::new(), None),
    };
    let address = page_server::serve_alone(&files, listener, file)? + &link;
    if !flags.no_browser {
        open_browser(&address);
    }
    say(&address)?;
    while !signals.received() {
        thread::sleep(POLL_INTERVAL);
    }
    Ok(())
}

/// What the page opens.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Offer {
    Run(SavedRun),
    /// The part of a link from `#` on.
    Link(String),
    /// The files of another Raft, as a bundle.
    Logs(Vec<u8>),
}

/// Reads the argument `RUN`: a link, or the path of a file with a run or a link.
///
/// # Errors
/// It is none of them, or it is incomplete. The error names the file.
fn read(run: &str) -> Result<Offer, String> {
    if let Some(link) = find_link(run) {
        return link.map(Offer::Link);
    }
    let path = Path::new(run);
    read_file(path).map_err(|why| format!("{run}: {why}"))
}

fn read_file(path: &Path) -> Result<Offer, String> {
    let bytes = files::read(path, FILE_BYTES_MAX).map_err(|error| error.to_string())?;
    if bytes.len() > FILE_BYTES_MAX {
        return Err(format!("the file is longer than a run can be (at most {FILE_BYTES_MAX} bytes)"));
    }
    if BEGINNINGS.iter().any(|beginning| beginning.starts_with(&bytes)) {
        return Err(format!("the file is incomplete: it has only {}", out::counted(bytes.len() as u64, "byte")));
    }
    if BEGINNINGS.iter().any(|beginning| bytes.starts_with(beginning)) {
        check_run(&bytes)?;
        let name = path.file_name().unwrap_or(path.as_os_str()).to_string_lossy().into_owned();
        return Ok(Offer::Run(SavedRun { name, bytes }));
    }
    let (text, ..) = encoding_rs::UTF_8.decode(&bytes);
    let link = find_link(&text);
    link.ok_or("this is not a run: use a .ftq or .ftqr file, or a link that the page made. For the logs of another Raft, use `ftq check --open`")?
        .map(Offer::Link)
}

/// Checks that a file with a run is complete. The page checks this, too, but only in the browser.
///
/// # Errors
/// The file is incomplete or damaged, or another version of FTQueue wrote it.
fn check_run(bytes: &[u8]) -> Result<(), String> {
    if bytes.starts_with(&sim::file::MAGIC) {
        return sim::file::read(bytes).map(drop).map_err(|error| error.to_string());
    }
    // Unpacking verifies the checksum and is fast. Rebuilding the run can take long, but gives the reason at once if the checksum is wrong.
    match recorder::body_of(bytes) {
        Some(_) => Ok(()),
        None => ReplayedRun::of(bytes).map(drop).map_err(|error| error.to_string()),
    }
}

/// Finds the first link with a run in a text, such as a saved shortcut or a mail. Returns the part from `#` on. Returns `None` if there is no link.
///
/// A mail program may have wrapped the link, and words of the mail can follow it. Only the run itself shows where it ends.
///
/// # Errors
/// The link is incomplete or damaged.
fn find_link(text: &str) -> Option<Result<String, String>> {
    let (start, key) = IN_LINK.iter().filter_map(|key| Some((text.find(key)?, key))).min()?;
    let rest = &text[start + key.len()..];
    // A mail that is saved with its headers can have `=3D` instead of `=`. No run starts with these letters.
    let rest = rest.trim_prefix("3D");
    let mut parts = Vec::new();
    for line in rest.lines() {
        // Quoted lines of a mail start with `>`.
        let line = line.trim_start_matches(['>', ' ', '\t']).trim_end();
        let end = line.find(|letter: char| !is_of_link(letter)).unwrap_or(line.len());
        parts.push(&line[..end]);
        let is_wrapped = ["", "="].contains(&&line[end..]);
        if !is_wrapped || (line.is_empty() && parts.len() > 1) {
            break;
        }
    }
    let mut links = (0..=WORDS_MAX.min(parts.len())).map(|words| parts[..parts.len() - words].concat());
    let link = links.find(|link| opens(link)).map(|link| format!("{key}{link}"));
    Some(link.ok_or_else(|| {
        "the link is incomplete or damaged: copy it again completely, or ask for the run as a file".to_owned()
    }))
}

/// Reports whether a link can contain this letter. `%` starts an encoded letter.
fn is_of_link(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || "-_%".contains(letter)
}

/// Reports whether the page can open a link. `link` is the part after the `=`.
fn opens(link: &str) -> bool {
    let mut recorder = Recorder::new(vec![NodeId(1)], Clock::new(ClockSetting::starting_at(0.0)));
    recorder.open_link(link);
    recorder.frame(0.0);
    let messages = recorder.recording.take_out();
    messages.iter().any(|message| matches!(message, FromRecorder::Shown(Some(_))))
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    /// A link that release e68f273 made.
    fn link() -> String {
        let file = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../tests/released/e68f273/link.txt");
        fs::read_to_string(file).unwrap().trim_end().to_owned()
    }

    /// Returns the text in lines of 76 letters, with `end` after each line except the last.
    fn wrapped(text: &str, end: &str) -> String {
        let lines: Vec<&str> = text.as_bytes().chunks(76).map(|line| std::str::from_utf8(line).unwrap()).collect();
        lines.join(end)
    }

    #[test]
    fn a_link_is_found_in_every_kind_of_saved_text() {
        let link = link();
        let run = &link[link.find(IN_LINK[0]).unwrap()..];
        for text in [
            link.clone(),
            format!("[InternetShortcut]\r\nURL={link}\r\n"),
            format!("<a href=\"{link}\">look</a>"),
            wrapped(&link, "\n"),
            format!("Look at this:\r\n\r\n<{}>\r\n", wrapped(&link, "\r\n")),
            format!("{}\n\nBest regards\nAda", wrapped(&link, "\n")),
            format!("{}\nThanks\nAda\n", wrapped(&link, "\n")),
            format!("> {}\n> What is this?", wrapped(&link, "\n> ")),
            wrapped(&link.replace('=', "=3D"), "=\r\n"),
        ] {
            assert_eq!(find_link(&text), Some(Ok(run.to_owned())), "{text}");
        }
        assert_eq!(find_link("http://127.0.0.1/#open=run"), None);
    }

    #[test]
    fn an_incomplete_link_is_refused() {
        let link = link();
        let cut = &link[..link.len() / 2];
        for text in [cut.to_owned(), format!("{cut}\n\nBest regards")] {
            let why = find_link(&text).unwrap().unwrap_err();
            assert!(why.contains("the link is incomplete"), "{why}");
        }
    }

    #[test]
    fn the_error_names_a_file_that_is_not_a_run() {
        let error = read(concat!(env!("CARGO_MANIFEST_DIR"), "/Cargo.toml")).unwrap_err();
        assert!(error.contains("Cargo.toml: this is not a run"), "{error}");
        assert!(read("nowhere.ftq").unwrap_err().starts_with("nowhere.ftq: "));
    }
}
