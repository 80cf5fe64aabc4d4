//! Chooses what a person reads first about a run, in the terminal and on the page.

use crate::complaint::Level;
use crate::ending::{Ending, Statement};
use crate::event::Kind;
use crate::reigns::Reign;
use crate::run::Run;
use crate::verdict::{Guarantee, Judgement, Verdict, WrongStep};

/// The short answer about a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Answer {
    /// The first wrong step or violation, a panic, a stall, or the failure of a test, or else the state at the end of the lines.
    pub headline: String,
    /// The sentences after it.
    pub summary: String,
    /// The failed elections, the nodes that are slow, unreachable or rejected, and what the lines cannot tell.
    pub details: Vec<Statement>,
}

impl Answer {
    /// Sums up the leaders and the verdicts of a run.
    pub fn of(run: &Run, reigns: &[Reign], judgements: &[Judgement], wrong_step: Option<&WrongStep>) -> Answer {
        let first = |verdict| {
            let found = judgements
                .iter()
                .filter(|it| it.verdict == verdict && (verdict == Verdict::Broken || it.finding.is_some()));
            found.min_by_key(|it| instant(it))
        };
        let (broken, suspected) = (first(Verdict::Broken), first(Verdict::Unknown));
        let verdict = match suspected.map(|it| it.guarantee.name()) {
            Some(name) => format!("The guarantee “{name}” may be broken: see below."),
            None if judgements.iter().any(|it| it.verdict == Verdict::Held) => {
                "No guarantee is broken in what these files show.".to_owned()
            }
            None if run.evidence.is_guessed => {
                "No guarantee is judged, because the patterns are only guessed.".to_owned()
            }
            None => "These files are not enough to judge any guarantee.".to_owned(),
        };
        let failure = failures(run, wrong_step).next().map(|(_, text)| format!("The test has failed: “{text}”"));
        // A tester ends a run wherever it likes.
        let is_tested = run.evidence.all_messages_of.is_some() || !run.calls.is_empty();
        let Ending { sentences: state, details } = if is_tested { Ending::default() } else { Ending::of(run, reigns) };
        let mut sentences = Vec::new();
        if let Some(step) = wrong_step.filter(|step| broken.is_none_or(|it| step.finding.at_us < instant(it))) {
            let (name, at) = (step.finding.node.as_deref().unwrap_or_default(), run.clock.text(step.finding.at_us));
            sentences.extend([format!("{name} breaks a rule of Raft at {at}."), step.text.clone()]);
            sentences.extend(broken.map(|it| violation(run, it)).or(failure));
        } else if let Some(broken) = broken {
            sentences.extend([violation(run, broken), broken.text.clone()]);
            sentences.extend(suspected.filter(|it| instant(it) < instant(broken)).and_then(|it| {
                let (node, name) = (it.finding.as_ref()?.node.as_ref()?, it.guarantee.name());
                Some(format!("Before that, {node} may have broken the guarantee “{name}”: see below."))
            }));
        } else if let Some(stall) = crate::check::stall(run) {
            let at = run.clock.text(stall.finding.at_us);
            sentences.extend(
                [format!("A lead, not proven: progress stops at {at}."), stall.text].into_iter().chain(failure),
            );
        } else if let Some(suspected) = suspected.filter(|_| run.evidence.is_guessed) {
            sentences.extend(failure.into_iter().chain([verdict, suspected.text.clone()]));
        } else {
            let calls = judgements.iter().filter(|it| it.guarantee == Guarantee::Linearizable && !run.calls.is_empty());
            sentences.extend(failure.into_iter().chain(state).chain([verdict]).chain(calls.map(|it| it.text.clone())));
        }
        if let Some(panic) = run.complaints.first().filter(|it| {
            it.level == Level::Panic && broken.is_none() && !sentences.iter().any(|said| said.contains(&it.text))
        }) {
            let (name, text) = (panic.files.join(", "), &panic.text);
            sentences.insert(0, format!("“{name}” has a fatal line: “{text}”"));
        }
        Answer { headline: sentences.remove(0), summary: sentences.join(" "), details }
    }
}

/// Returns the position and the text of each failure. A wrong step replaces those that are concluded from messages.
pub fn failures<'a>(run: &'a Run, wrong_step: Option<&WrongStep>) -> impl Iterator<Item = (usize, &'a str)> {
    run.events.iter().enumerate().filter_map(move |(position, event)| match &event.kind {
        Kind::Failure(text, _) if !event.is_inferred || wrong_step.is_none() => Some((position, &**text)),
        _ => None,
    })
}

fn instant(judgement: &Judgement) -> i64 {
    judgement.finding.as_ref().map_or(i64::MAX, |finding| finding.at_us)
}

/// Returns a sentence with the node and the time of a violation.
pub fn violation(run: &Run, judgement: &Judgement) -> String {
    let name = judgement.guarantee.name();
    let at = judgement.finding.as_ref().map(|finding| (run.clock.text(finding.at_us), &finding.node));
    match at {
        Some((at, Some(node))) => format!("{node} breaks the guarantee “{name}” at {at}."),
        Some((at, None)) => format!("The guarantee “{name}” is broken at {at}."),
        None => format!("The guarantee “{name}” is broken."),
    }
}
