//! The reasons for which a test ends early.

use std::fmt;
use std::time::Duration;

/// Why a test has ended early. Each text says what the program did, and what helps.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Problem {
    /// The program cannot be started: its name, and the reason.
    NotStarted(String, String),
    /// A node has not answered `init`.
    NoInit {
        /// The node.
        node: String,
        /// How long the test has waited.
        waited: Duration,
        /// The first line on its standard output that is no message.
        garbage: Option<String>,
        /// The last lines on its standard error.
        last_words: Vec<String>,
    },
    /// A node has given an answer that Maelstrom refuses.
    WrongAnswer {
        /// The node.
        node: String,
        /// The type of the request.
        request: &'static str,
        /// The start of the answer.
        answer: String,
    },
    /// The process of a node has ended.
    Exited {
        /// The node.
        node: String,
        /// Its exit code or its signal, in words.
        status: String,
        /// The last lines on its standard error.
        last_words: Vec<String>,
    },
    /// This node writes far more than any Raft needs to.
    Floods(String),
    /// This node has written nothing for so long, although it got messages. The last lines on its standard error follow.
    Hangs(String, Duration, Vec<String>),
    /// No write has succeeded for so long, although there was no fault.
    NoProgress {
        /// How long the test has waited.
        waited: Duration,
        /// The fault that had ended before.
        after: Option<&'static str>,
        /// The last error that a client got.
        error: Option<String>,
        /// The last lines on the standard error of one node.
        last_words: Vec<String>,
    },
    /// One operation has never succeeded, although there was no fault.
    NeverServed {
        /// The type of its requests.
        operation: &'static str,
        /// How long the test has tried it.
        waited: Duration,
        /// The error in the last answer, or `None` if the node did not answer.
        error: Option<String>,
        /// The last lines on the standard error of one node.
        last_words: Vec<String>,
    },
    /// The run has as many messages as a test keeps.
    Full,
    /// The caller has ended the test.
    Cancelled,
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Problem::NotStarted(program, why) => write!(
                f,
                "{program} cannot be started: {why}. A program in this folder needs ./ before its name, and a script its interpreter, as in `ftq test -- python3 raft.py`"
            ),
            Problem::NoInit { node, waited, garbage: None, .. } => write!(
                f,
                "{node} has not answered `init` within {} s. A node must print `init_ok` as one line of JSON, and flush its standard output",
                waited.as_secs()
            ),
            Problem::NoInit { node, garbage: Some(line), .. } => write!(
                f,
                "{node} has not answered `init`, and prints lines that are no messages, such as {line:?}. Standard output is only for JSON with src, dest and body: print everything else on standard error"
            ),
            Problem::WrongAnswer { node, request, answer } => write!(
                f,
                "{node} answers `{request}` with {answer}. The answer needs `src`, the client as `dest`, and a body with the type `{request}_ok` and the request's `msg_id` as `in_reply_to`"
            ),
            Problem::Exited { node, status, .. } => {
                write!(f, "{node} has exited ({status}). A node must run until its standard input ends")
            }
            Problem::Floods(node) => write!(
                f,
                "{node} floods its standard output, far beyond what a Raft needs. Look for a loop without a pause, or a line without an end"
            ),
            Problem::Hangs(node, waited, _) => write!(
                f,
                "{node} hangs: it has written nothing for {} s, although it got messages. Look for a deadlock, or an output that is not flushed",
                waited.as_secs()
            ),
            Problem::NoProgress { waited, after, error, .. } => {
                write!(f, "no write has succeeded within {} s", waited.as_secs())?;
                match after {
                    Some(fault) => write!(f, " after the fault `{fault}` had ended")?,
                    None => f.write_str(" after the start")?,
                }
                match error {
                    Some(error) => write!(f, ". The last answer was the error {error}")?,
                    None => f.write_str(". The leader commits nothing, or the nodes hang or do not answer `write`")?,
                }
                f.write_str(". If the program is only slow, use --patience")
            }
            Problem::NeverServed { operation, waited, error, .. } => {
                write!(f, "no `{operation}` has succeeded within {} s, although there was no fault", waited.as_secs())?;
                match error {
                    Some(error) => write!(f, ". The last answer was the error {error}")?,
                    None => f.write_str(". The last call got no answer in time")?,
                }
                f.write_str(". A store must serve `read`, `write` and `cas`")
            }
            Problem::Full => {
                f.write_str("the run has as many messages as a test can keep. Use fewer --rounds, or a lower --rate")
            }
            Problem::Cancelled => f.write_str("the test was interrupted"),
        }?;
        if let Problem::NoInit { last_words, .. }
        | Problem::Exited { last_words, .. }
        | Problem::Hangs(_, _, last_words)
        | Problem::NeverServed { last_words, .. }
        | Problem::NoProgress { last_words, .. } = self
            && !last_words.is_empty()
        {
            write!(f, ". Its last lines:\n  {}", last_words.join("\n  "))?;
        }
        Ok(())
    }
}

impl std::error::Error for Problem {}
