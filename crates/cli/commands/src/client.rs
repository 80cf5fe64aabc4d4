//! `ftq client`: sends operations to a cluster, from the arguments, from a pipe or from a prompt.

mod members;

use std::fmt::Display;
use std::io::{self, IsTerminal, stdin};
use std::path::PathBuf;
use std::sync::mpsc::{self, Sender};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};
use std::{fs, thread};

use ftqueue::{Answer, Operation, QueueError, shortened};
use node::client::{Failure, OperationResult};
use node::command_line;
use rustyline::completion::{Completer, Pair};
use rustyline::error::ReadlineError;
use rustyline::highlight::Highlighter;
use rustyline::hint::Hinter;
use rustyline::history::DefaultHistory;
use rustyline::validate::Validator;
use rustyline::{Context, Editor, ExternalPrinter, Helper};
use server::cluster_client::{ClusterClient, ClusterEvent, Listener};
use server::config::ClusterConfig;
use server::system;

use self::members::MembersCommand;
use crate::cluster_file::{ClusterFile, Contacts};
use crate::exit::Exit;
use crate::out;
use crate::signals::{self, OperationSignals};

const EXAMPLES: &str = "Examples:
  ftq client create_queue 7   creates a queue with the label 7, prints its id
  ftq client push 1 42 43     adds two items to queue 1
  ftq client pop 1            removes the oldest item, and prints it
  ftq client help             lists the operations
  ftq client                  a prompt for operations
  printf 'pop 1\\nqsize 1\\n' | ftq client
                              one operation a line, one answer a line
  ftq client members          lists the nodes; `members --help` has more
  ftq client --node four      finds the cluster through the node on this host

Exit codes:
  0  the operation was answered
  1  the queues refused the operation
  2  nothing was done: no leader answered, or the line is not an operation
  3  the outcome is unknown: the operation may have been applied, or may
     still be";

#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES, disable_help_subcommand = true, mut_arg("file", |file| file.global(true)))]
pub(crate) struct Client {
    #[command(flatten)]
    config: ClusterFile,
    #[command(flatten)]
    contacts: Contacts,
    /// How long an operation is tried, 0.01 to 86400 seconds (default: --timeout, or else 10)
    #[arg(long, value_name = "SECONDS", value_parser = seconds, global = true)]
    patience: Option<f64>,
    /// Ends the command when the cluster has answered nothing for this long, in seconds
    ///
    /// Operations from a pipe end after 30 seconds if the cluster has never answered.
    #[arg(long, value_name = "SECONDS", value_parser = seconds, global = true)]
    timeout: Option<f64>,
    /// The operation; without it, operations come from a pipe or from a prompt
    #[arg(value_name = "OPERATION", allow_negative_numbers = true, trailing_var_arg = true)]
    operation: Vec<String>,
    #[command(subcommand)]
    members: Option<MembersCommand>,
}

/// The default of `--patience`, in seconds.
const PATIENCE_S: f64 = 10.0;
/// How long operations from a pipe are tried if the cluster has never answered.
const FIRST_ANSWER_MAX: Duration = Duration::from_secs(30);
/// How long the client waits for an answer before it says so.
const SILENCE_MAX: Duration = Duration::from_secs(3);

/// Parses `--patience` and `--timeout`.
fn seconds(text: &str) -> Result<f64, String> {
    let seconds = text.parse().ok().filter(|seconds| (0.01..=86_400.0).contains(seconds));
    seconds.ok_or_else(|| "use a number of seconds, 0.01 to 86400".to_owned())
}

/// Runs the command.
///
/// # Errors
/// The configuration cannot be read, or the arguments are not an operation.
pub(crate) fn client(args: &Client) -> Result<Exit, String> {
    if args.operation.first().is_some_and(|word| word == "help") {
        let text = format!("Operations:\n{}\n`ftq client --help` has examples and flags.\n", help());
        return out::print(&text).map(|()| Exit::Clean);
    }
    let config = args.contacts.config(&args.config)?;
    let timeout = args.timeout.map(Duration::from_secs_f64);
    let patience = Duration::from_secs_f64(args.patience.or(args.timeout).unwrap_or(PATIENCE_S));
    let patience = patience.min(timeout.unwrap_or(patience));
    if let Some(MembersCommand::Members(members)) = &args.members {
        let session = Session::open(&config, Box::new(|_| {}))?;
        return members.print(&session, patience);
    }
    if !args.operation.is_empty() {
        let operation = command_line::parse(&args.operation.join(" "))?;
        let session = Session::open(&config, Box::new(|_| {}))?;
        let done = session.submit(operation, patience);
        let (text, exit) = answer(&done, &session.client);
        let exit = session.signals.received().map_or(exit, Exit::Interrupted);
        return match exit {
            Exit::Clean if print_answer(&text, has_taken_item(&done)) => Ok(exit),
            Exit::Clean => Ok(Exit::Unknown),
            _ => {
                out::warn(&text);
                Ok(exit)
            }
        };
    }
    if stdin().is_terminal() {
        prompt(&config, patience)
    } else {
        run_lines(&Session::open(&config, Box::new(|_| {}))?, patience, timeout)
    }
}

/// Sends the operations of standard input, and prints one answer a line. Returns the exit code for the worst answer.
///
/// # Errors
/// Standard input or output has failed.
fn run_lines(session: &Session, patience: Duration, timeout: Option<Duration>) -> Result<Exit, String> {
    let unreadable = |error: io::Error| format!("standard input: {error}");
    let mut worst = Exit::Clean;
    // How long the cluster may be silent, and for how long it has been.
    let mut silence_max = timeout.unwrap_or(FIRST_ANSWER_MAX.max(patience));
    let mut silence = Duration::ZERO;
    for line in system::lines(stdin().lock()) {
        let line = line.map_err(unreadable)?;
        let line = command_line::without_comment(&line);
        if line.is_empty() {
            continue;
        }
        let mut is_taken = false;
        let (text, exit) = match command_line::parse(line) {
            _ if line == "help" => (help().trim_end().to_owned(), Exit::Clean),
            _ if members::is_command(line) => members::answer_line(session, line, patience),
            Ok(operation) => {
                let started = Instant::now();
                let done = session.submit(operation, patience.min(silence_max - silence));
                if let Ok(_) | Err(Failure::Queue(_)) = done.result {
                    silence = Duration::ZERO;
                    silence_max = timeout.unwrap_or(Duration::MAX);
                } else {
                    silence += started.elapsed();
                }
                is_taken = has_taken_item(&done);
                answer(&done, &session.client)
            }
            Err(error) => {
                const SHOWN_MAX: usize = 80;
                (format!("{:?}: {error}", shortened(line, SHOWN_MAX)), Exit::Refused)
            }
        };
        if !print_answer(&text, is_taken) {
            return Ok(Exit::Unknown);
        }
        worst = worst.max(exit);
        if let Some(code) = session.signals.received() {
            return Ok(Exit::Interrupted(code));
        }
        if silence >= silence_max {
            out::warn(&format!(
                "the cluster has answered nothing for {} s. Operations after this one were not sent",
                silence_max.as_secs_f64()
            ));
            break;
        }
    }
    Ok(worst)
}

/// A client whose operations a signal can cancel.
struct Session {
    client: ClusterClient,
    signals: OperationSignals,
}

impl Session {
    fn open(config: &Arc<ClusterConfig>, listener: Listener) -> Result<Session, String> {
        Ok(Session { signals: OperationSignals::listen()?, client: ClusterClient::open(config, listener)? })
    }

    /// Submits an operation and waits for its result. If that takes long, first prints the reason on standard error.
    fn submit(&self, operation: Operation, patience: Duration) -> OperationResult {
        let started = Instant::now();
        let mut has_explained = false;
        let continues = || {
            if !has_explained && started.elapsed() >= SILENCE_MAX {
                has_explained = true;
                out::warn(&format!(
                    "no answer yet: {}. The client tries for {} s",
                    why_no_answer(&self.client),
                    patience.as_secs_f64().ceil()
                ));
            }
            self.signals.received().is_none()
        };
        self.signals.during(|| self.client.submit_while(operation, patience, continues))
    }
}

/// Reports whether the answer is an item that is no longer in its queue.
fn has_taken_item(done: &OperationResult) -> bool {
    matches!(done.operation, Operation::Write(_)) && matches!(done.result, Ok(Answer::Item(_)))
}

/// Prints an answer, and reports whether that worked. If not, standard error gets the answer. A closed pipe counts only
/// for an item that `is_taken` from its queue.
fn print_answer(text: &str, is_taken: bool) -> bool {
    let print = if is_taken { out::deliver } else { out::print };
    print(&format!("{text}\n")).inspect_err(|why| out::warn(&format!("{why}. The last answer was: {text}"))).is_ok()
}

/// Returns the text for the result of an operation, and the exit code that fits.
fn answer(done: &OperationResult, client: &ClusterClient) -> (String, Exit) {
    match done.result {
        Ok(Answer::Qid(qid)) => (qid.to_string(), Exit::Clean),
        Ok(Answer::Size(size)) => (size.to_string(), Exit::Clean),
        Ok(answer) => (answer.to_string(), Exit::Clean),
        Err(Failure::Queue(error @ (QueueError::NoSuchQueue | QueueError::NoSuchLabel))) => {
            (format!("{error}. `create_queue 7` creates one with the label 7, and prints its id"), Exit::Violation)
        }
        Err(error @ (Failure::Queue(_) | Failure::KeyReused)) => (error.to_string(), Exit::Violation),
        Err(Failure::OutcomeUnknown) => {
            let text =
                "outcome unknown: there was no answer in time, so the operation may have been applied, or may still be";
            let why = client.obstacles().map(|why| format!(". {why}"));
            (format!("{text}{}", why.unwrap_or_default()), Exit::Unknown)
        }
        Err(Failure::Cancelled) => (format!("nothing was done: {}", why_no_answer(client)), Exit::Refused),
    }
}

/// Returns the reason for a missing answer, as far as it is known.
fn why_no_answer(client: &ClusterClient) -> String {
    client.obstacles().unwrap_or_else(|| "no leader answered".to_owned()) + &how_to_find(client)
}

/// Returns further sentences for a client that has reached no node, or else an empty text.
fn how_to_find(client: &ClusterClient) -> String {
    let book = client.book();
    if book.has_heard_a_node() || client.unreachable().len() < book.members().len() {
        return String::new();
    }
    let advice = "If the members have changed or moved, name any one with --node HOST[:PORT]. For another cluster, name its file with --config";
    let sentences = book.failed_contacts().into_iter().chain([advice.to_owned()]);
    sentences.fold(String::new(), |text, sentence| format!("{text}. {sentence}"))
}

/// The way to the thread that prints lines above the prompt, if the terminal allows that.
type Notices = Arc<Mutex<Option<Sender<String>>>>;

fn prompt_failed(error: impl Display) -> String {
    format!("the prompt cannot be used: {error}")
}

/// Returns an editor, and connects `notices` to it.
fn new_editor(notices: &Notices) -> Result<Editor<Operations, DefaultHistory>, String> {
    let mut editor = Editor::new().map_err(prompt_failed)?;
    editor.set_helper(Some(Operations));
    if let Ok(mut printer) = editor.create_external_printer() {
        // The printer can block until the next prompt, which a listener must not.
        let (sender, lines) = mpsc::channel();
        let print = move || lines.into_iter().try_for_each(|line| printer.print(line));
        thread::Builder::new().spawn(print).map_err(prompt_failed)?;
        *notices.lock().unwrap_or_else(PoisonError::into_inner) = Some(sender);
    }
    Ok(editor)
}

/// Reads operations from a person and prints their answers, until the person ends it. Also prints changes in the cluster.
fn prompt(config: &Arc<ClusterConfig>, patience: Duration) -> Result<Exit, String> {
    let (history, notices) = (history_file(), Notices::default());
    let mut editor = new_editor(&notices)?;
    if let Some(file) = &history {
        // Before the first prompt, there is none.
        let _ = editor.load_history(file);
    }
    let printer = Arc::clone(&notices);
    let listener: Listener = Box::new(move |event| match &*printer.lock().unwrap_or_else(PoisonError::into_inner) {
        Some(printer) => drop(printer.send(event_text(event) + "\n")),
        None => out::warn(&event_text(event)),
    });
    let session = Session::open(config, listener)?;
    out::print(
        "Type an operation, such as create_queue 7, and then push 1 42. Tab completes, `help` lists the operations, Ctrl-D ends.\n",
    )?;
    loop {
        let text = match editor.readline("ftqueue> ") {
            Ok(text) => text,
            Err(ReadlineError::Interrupted) => continue,
            Err(ReadlineError::Eof) => return Ok(Exit::Clean),
            Err(error) => return Err(prompt_failed(error)),
        };
        // Pasted text can have several lines.
        let mut lines = text.lines().map(command_line::without_comment).filter(|line| !line.is_empty());
        while let Some(line) = lines.next() {
            let _ = editor.add_history_entry(line);
            if let Some(file) = &history {
                // The prompt also works without it.
                let _ = editor.append_history(file);
            }
            match line {
                "exit" | "quit" => return Ok(Exit::Clean),
                "help" => out::print(&help())?,
                line => {
                    let mut is_taken = false;
                    let (text, signal) = match command_line::parse(line) {
                        _ if members::is_command(line) => {
                            (members::answer_line(&session, line, patience).0, session.signals.received())
                        }
                        Ok(operation) => {
                            let done = session.submit(operation, patience);
                            is_taken = has_taken_item(&done);
                            (answer(&done, &session.client).0, session.signals.received())
                        }
                        Err(error) => (error, None),
                    };
                    if !print_answer(&text, is_taken) {
                        return Ok(Exit::Unknown);
                    }
                    match signal {
                        Some(signals::CTRL_C) => {
                            // The terminal drops what was typed ahead. The editor may have read a part of that, and only a new editor forgets it.
                            let entered = std::mem::take(editor.history_mut());
                            editor = new_editor(&notices)?;
                            *editor.history_mut() = entered;
                            let left = lines.by_ref().count() as u64;
                            if left > 0 {
                                out::warn(&format!("not sent: {}", out::counted(left, "line")));
                            }
                        }
                        Some(code) => return Ok(Exit::Interrupted(code)),
                        None => {}
                    }
                }
            }
        }
    }
}

/// Returns the file that keeps the history of all prompts of this person. Returns `None` if there is no place for it.
fn history_file() -> Option<PathBuf> {
    let folder = os::state_folder()?.join("ftqueue");
    fs::create_dir_all(&folder).ok()?;
    Some(folder.join("history"))
}

fn event_text(event: &ClusterEvent) -> String {
    match event {
        ClusterEvent::NewLeader(node, term) => format!("{node} is the leader of {}", server::term_name(*term)),
        ClusterEvent::Disconnected(node, why) => format!("no connection to {node}: {why}"),
    }
}

fn help() -> String {
    let lines = Operation::HELP.iter();
    let lines = lines.map(|operation| format!("  {:<22} {}\n", operation.usage, operation.help));
    let members = format!("  {:<22} {}\n", "members", "lists the nodes; `members --help` shows how to change them");
    lines.chain([members]).collect()
}

/// Completes operations and shows hints, like the console of the page.
struct Operations;

impl Completer for Operations {
    type Candidate = Pair;

    fn complete(&self, line: &str, pos: usize, _: &Context<'_>) -> rustyline::Result<(usize, Vec<Pair>)> {
        let found = command_line::completions(&line[..pos], &[]);
        let pairs = found.into_iter().map(|found| Pair { display: found.word, replacement: found.line });
        let members = members::completions(&line[..pos])
            .map(|line| Pair { display: line.to_owned(), replacement: format!("{line} ") });
        Ok((0, pairs.chain(members).collect()))
    }
}

impl Hinter for Operations {
    type Hint = String;

    fn hint(&self, line: &str, pos: usize, _: &Context<'_>) -> Option<String> {
        let is_name = pos == line.len() && line.ends_with(' ') && line.split_whitespace().count() == 1;
        let operation = command_line::operation(line).filter(|_| is_name)?;
        let (_, arguments) = operation.usage.split_once(' ')?;
        Some(arguments.to_owned())
    }
}

impl Highlighter for Operations {}
impl Validator for Operations {}
impl Helper for Operations {}
