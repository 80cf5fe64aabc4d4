//! Explains a value of the shown run: one sentence, and then the chain of its causes.
//!
//! A value is a function of a node's state. So `past` searches the node's recorded steps for the one that set it, and the events of this
//! step say why. If a message brought the value, the chain continues with the same value in the sender.
//!
//! | module | job |
//! |---|---|
//! | `topic` | parses a question |
//! | `past` | finds the step in which something became true of a node |
//! | `chain` | collects the claims; its submodules have the rules for each kind of value, and for the sentences of the story |
//! | `claim`, `wording` | the claims as data, which tests hold against the simulator; their sentences |
//! | `changes`, `report` | the previous and next change; the answer for the page, scripts and terminals |
//!
//! *Architecture Invariant:* it contains no rule of Raft that decides anything. It only reads states and events.

mod chain;
mod changes;
mod claim;
pub mod past;
mod report;
mod topic;
mod wording;

use page_protocol::{Explanation, LIVE};
use raft_core::Instant;
use recorder::Recording;
use story::Sentence;

pub use self::chain::Reasons;
pub use self::claim::{Claim, Link, Message, Phase};
pub use self::report::to_json;
pub use self::topic::{EXAMPLES, Topic, WhichCall};

/// Returns the claims that explain a topic at an instant of the shown run.
///
/// # Errors
/// The run has no such node, call or instant.
pub fn reasons(recording: &Recording, topic: &Topic, at: Instant) -> Result<Reasons, String> {
    check_recorded(recording, at)?;
    chain::follow(recording, topic, at)
}

fn check_recorded(recording: &Recording, at: Instant) -> Result<(), String> {
    let run = recording.run_shown();
    if !run.checked_run.has_started() {
        return Err("Nothing is recorded yet. Try again in a moment.".to_owned());
    }
    let (first, end) = (recording.first_known(run), recording.end_of(run));
    if !(first..=end).contains(&at) {
        return Err(format!("{at} is not in the run, which is recorded from {first} to {end}."));
    }
    Ok(())
}

/// Explains the action or the event that a sentence of the shown run tells. Returns `None` if it has no cause in the cluster, such as a cut.
///
/// # Errors
/// The run does not have the instant of the sentence.
pub fn explain_sentence(recording: &Recording, sentence: &Sentence) -> Result<Option<Explanation>, String> {
    // The clock of the page can be a little ahead of the recording.
    let at = sentence.at.min(recording.end_of(recording.run_shown()));
    check_recorded(recording, at)?;
    let sentence = Sentence { at, ..sentence.clone() };
    let Some((subject, reasons)) = chain::follow_sentence(recording, &sentence) else {
        return Ok(None);
    };
    // A sentence is one fact, so it has no other changes.
    Ok(Some(Explanation {
        previous_change: None,
        next_change: None,
        ..report::in_words(recording, &subject.topic, subject.at, reasons)
    }))
}

/// Answers a question about an instant of the shown run. The question itself can name the instant. Without any, it
/// is about the shown one.
///
/// # Errors
/// The text is no question, or the run has no such node, call or instant.
pub fn explain(recording: &Recording, question: &str, at: Option<Instant>) -> Result<Explanation, String> {
    let topic: Topic = question.parse()?;
    let (run, shown) = recording.shown();
    // In the present, a call can be newer than the last step of any node.
    let is_present = run.id == LIVE && recording.view.at.is_none() && matches!(topic, Topic::Call(..));
    // The clock of the page can be a little ahead of the recording.
    let named = topic::instant_in(question).map(|named| named.min(recording.end_of(run)));
    let at = named.or(at).unwrap_or(if is_present { recording.end_of(run) } else { shown });
    let reasons = reasons(recording, &topic, at)?;
    Ok(report::in_words(recording, &topic, at, reasons))
}
