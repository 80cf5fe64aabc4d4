//! Writes what is known about runs for people: the answer first, and then its grounds.

use std::borrow::Cow;

use observed::{Answer, Event, Finding, Judgement, Line, Observable, Reign, Run, Stall, Verdict, WrongStep};
use readers::Files;
use recorder::AnyRun;
use trace::ReportedViolation;

use crate::out::counted;

/// The most runs that the text shows, besides broken ones; the most leaders of a run; the most warnings before an election.
const RUNS_MAX: usize = 10;
const LEADERS_MAX: usize = 40;
const WARNINGS_MAX: usize = 8;
/// The most kinds of complaints.
const COMPLAINTS_MAX: usize = 8;
/// The most letters of a quoted line.
const QUOTE_MAX: usize = 300;

/// A run with its leaders and its verdict.
pub(super) struct Judged<'a> {
    pub(super) source: &'a AnyRun,
    pub(super) run: Cow<'a, Run>,
    pub(super) answer: Answer,
    pub(super) wrong_step: Option<WrongStep>,
    pub(super) stall: Option<Stall>,
    pub(super) reigns: Vec<Reign>,
    pub(super) judgements: Vec<Judgement>,
    /// The violation of a guarantee that only our own checkers know.
    pub(super) violation: Option<ReportedViolation>,
}

impl<'a> Judged<'a> {
    pub(super) fn of(source: &'a AnyRun) -> Result<Judged<'a>, String> {
        let (run, judgements) = (source.events().map_err(|why| why.to_string())?, source.verdict());
        let violation = source.tape().and_then(|tape| tape.verdict().violation);
        let violation = violation.filter(|it| Observable::of(it.guarantee).is_none());
        let (reigns, wrong_step) = (observed::reigns(&run), observed::wrong_step(&run));
        let mut answer = Answer::of(&run, &reigns, &judgements, wrong_step.as_ref());
        if let Some(violation) = &violation {
            (answer.headline, answer.summary) = (format!("broken: {violation}"), String::new());
        }
        Ok(Judged { source, answer, wrong_step, stall: observed::stall(&run), reigns, run, judgements, violation })
    }

    fn failures(&self) -> impl Iterator<Item = &Event> {
        observed::failures(&self.run, self.wrong_step.as_ref()).map(|(position, _)| &self.run.events[position])
    }

    /// Reports whether a guarantee is broken, a step is wrong, or a tester reports a failure.
    pub(super) fn has_fault(&self) -> bool {
        self.worst() == Verdict::Broken || self.wrong_step.is_some() || self.failures().next().is_some()
    }

    pub(super) fn worst(&self) -> Verdict {
        let verdicts =
            self.judgements.iter().map(|it| it.verdict).chain(self.violation.iter().map(|_| Verdict::Broken));
        let is_suspected = self.judgements.iter().any(|it| it.finding.is_some());
        verdicts.max().filter(|worst| *worst == Verdict::Broken || !is_suspected).unwrap_or(Verdict::Unknown)
    }
}

/// Returns a text without the signs that would give orders to a terminal.
pub(crate) fn printable(text: &str) -> String {
    text.replace(|sign: char| sign.is_control() && !['\n', '\t'].contains(&sign), "\u{fffd}")
}

/// Returns a line as editors open it, such as `n1.log:17`.
fn place(files: &Files, line: Line) -> Option<String> {
    Some(format!("{}:{}", files.all.get(line.file as usize)?.name, line.number))
}

pub(super) fn text(runs: &[Judged<'_>], files: &Files, notices: &[String]) -> String {
    let mut lines: Vec<String> = Vec::new();
    let is_shown = |(number, run): &(usize, &Judged<'_>)| *number < RUNS_MAX || run.has_fault();
    let mut shown: Vec<_> = runs.iter().enumerate().filter(is_shown).collect();
    shown.sort_by_key(|(_, run)| !run.has_fault());
    let mut quoted = None;
    for (_, judged) in &shown {
        lines.extend((!lines.is_empty()).then(|| "\n".to_owned()));
        // The regions of one store have the same files.
        let is_new = quoted.replace(&judged.run.complaints) != Some(&judged.run.complaints);
        describe(judged, files, is_new, &mut lines);
    }
    if shown.len() < runs.len() {
        lines.push(format!(
            "\nNothing is broken in {} more runs. --json lists all, and --region chooses one.",
            runs.len() - shown.len()
        ));
    }
    lines.extend(notices.iter().map(|notice| format!("Note: {notice}")));
    printable(&(lines.join("\n") + "\n"))
}

fn describe(judged: &Judged<'_>, files: &Files, quotes_complaints: bool, lines: &mut Vec<String>) {
    let Judged { run, answer, .. } = judged;
    let title = if run.title.is_empty() { String::new() } else { format!("{}: ", run.title) };
    lines.push(title + &answer.headline);
    // The faults below have the same sentences.
    let is_repeated = judged.worst() == Verdict::Broken || judged.wrong_step.is_some() || judged.stall.is_some();
    lines.extend(Some(answer.summary.clone()).filter(|it| !it.is_empty() && !is_repeated));
    describe_faults(judged, files, lines);
    lines.extend((!answer.details.is_empty()).then(|| "\nAt the end of the lines:".to_owned()));
    for detail in answer.details.iter().take(LEADERS_MAX) {
        let place = detail.event.map(|at| reference(files, run.events[at].line));
        lines.push(format!("  {}{}", detail.text, place.unwrap_or_default()));
    }
    if quotes_complaints {
        describe_complaints(run, files, lines);
    }
    describe_leaders(judged, files, lines);
    lines.push(String::new());
    describe_rest(judged, lines);
    describe_files(judged, lines);
}

fn describe_complaints(run: &Run, files: &Files, lines: &mut Vec<String>) {
    lines.extend((!run.complaints.is_empty()).then(|| "\nThe lines complain of:".to_owned()));
    for complaint in run.complaints.iter().take(COMPLAINTS_MAX) {
        let at = complaint.at_us.map(|at_us| format!(", last at {}", run.clock.text(at_us)));
        let (level, extent) = (complaint.level.name(), complaint.extent());
        lines.push(format!("  {level}, {extent}{}{}", at.unwrap_or_default(), reference(files, complaint.line)));
        lines.push(format!("      {}", complaint.text));
    }
    let more = run.complaints.len().saturating_sub(COMPLAINTS_MAX);
    lines.extend((more > 0).then(|| format!("  {}; --json lists all", counted(more as u64, "more kind"))));
}

fn describe_files(judged: &Judged<'_>, lines: &mut Vec<String>) {
    let run = &judged.run;
    let (first, last) = judged.source.span();
    let mut head = vec![run.format.to_owned(), run.title.clone()];
    head.extend((!run.nodes.is_empty()).then(|| counted(run.nodes.len() as u64, "node")));
    head.extend((!run.calls.is_empty()).then(|| counted(run.calls.len() as u64, "call")));
    head.push(format!("from {} to {}", run.clock.text(first), run.clock.text(last)));
    head.retain(|part| !part.is_empty());
    lines.push(head.join(", "));
    let renamed =
        run.nodes.iter().filter(|node| node.name != node.id).map(|node| format!("{} = {}", node.name, node.id));
    lines.extend(renamed.reduce(|all, one| format!("{all}, {one}")).map(|all| format!("  {all}")));
    lines.extend(run.notices.iter().map(|notice| format!("  Note: {notice}")));
}

fn describe_leaders(judged: &Judged<'_>, files: &Files, lines: &mut Vec<String>) {
    let Judged { run, reigns, .. } = judged;
    let see = |line| reference(files, line);
    let skipped = reigns.len().saturating_sub(LEADERS_MAX);
    lines.extend((!reigns.is_empty()).then(|| "\nLeaders:".to_owned()));
    lines.extend((skipped > 0).then(|| format!("  {skipped} earlier ones are left out; --json lists all")));
    for reign in &reigns[skipped..] {
        let (at, name) = (run.clock.text(reign.from_us), run.name(reign.node));
        let term = reign.term.map_or("an unknown term".to_owned(), |term| format!("term {term}"));
        lines.push(format!("  {at}  {name} leads {term}{}", see(run.events[reign.event].line)));
        let source = reign.reason_event.map(|it| see(run.events[it].line));
        lines.extend(
            (!reign.reason.is_empty()).then(|| format!("      {}{}", reign.reason, source.unwrap_or_default())),
        );
        lines.extend(reign.leaderless.map(|leaderless| format!("      {}", leaderless.sentence())));
        for warnings in reign.warnings.iter().take(WARNINGS_MAX) {
            let event = &run.events[warnings.event];
            let (at, node) = (run.clock.text(event.at_us), event.node.map_or("fault", |node| run.name(node)));
            let times = if warnings.count > 1 { format!(", {} times", warnings.count) } else { String::new() };
            lines.push(format!("      before: {at}  {node}: {}{times}{}", run.describe(event), see(event.line)));
        }
        let more = reign.warnings.len().saturating_sub(WARNINGS_MAX);
        lines.extend((more > 0).then(|| format!("      before: {}", counted(more as u64, "more warning"))));
    }
    let named = observed::named_leaders(run, reigns);
    lines.extend((!named.is_empty()).then(|| "\nNamed as leaders, without proof:".to_owned()));
    for named in &named[named.len().saturating_sub(LEADERS_MAX)..] {
        lines.push(format!(
            "  {}  {}{}",
            run.clock.text(run.events[named.event].at_us),
            named.sentence(run),
            see(run.events[named.event].line)
        ));
    }
}

/// Returns the place of a line in brackets, to follow a sentence.
fn reference(files: &Files, line: Line) -> String {
    place(files, line).map_or_default(|place| format!("  ({place})"))
}

/// Adds the wrong step, the broken and the suspected guarantees, and the failures of a tester.
fn describe_faults(judged: &Judged<'_>, files: &Files, lines: &mut Vec<String>) {
    let run = &judged.run;
    let mut add = |title: String, sentences: &[&str], finding: Option<&Finding>| {
        let at = finding.map(|it| format!(", at {}", run.clock.text(it.at_us)));
        let node = finding.and_then(|it| Some(format!(" by {}", it.node.as_ref()?)));
        lines.push(format!("\n{title}{}{}", at.unwrap_or_default(), node.unwrap_or_default()));
        lines.extend(sentences.iter().map(|sentence| format!("  {sentence}")));
        for line in finding.iter().flat_map(|it| &it.lines) {
            for text in files.quote(*line).unwrap_or_default().trim().split('\n') {
                let text = String::from_iter(text.chars().take(QUOTE_MAX));
                lines.extend(place(files, *line).map(|place| format!("  {place}: {text}")));
            }
        }
    };
    let is_verdict = |step: &WrongStep| judged.judgements.iter().any(|it| it.text == step.text);
    if let Some(step) = judged.wrong_step.as_ref().filter(|step| !is_verdict(step)) {
        add("The first wrong step".to_owned(), &[&step.text, &step.rule], Some(&step.finding));
    }
    let mut found =
        Vec::from_iter(judged.judgements.iter().filter(|it| it.verdict == Verdict::Broken || it.finding.is_some()));
    found.sort_by_key(|it| (it.verdict != Verdict::Broken, it.finding.as_ref().map(|it| it.at_us)));
    for it in found {
        let verdict = if it.verdict == Verdict::Broken { "broken" } else { "suspected" };
        let rule = judged.wrong_step.iter().filter(|step| step.text == it.text).map(|step| &*step.rule);
        add(
            format!("{verdict}: {}", it.guarantee.name()),
            &Vec::from_iter([&*it.text].into_iter().chain(rule)),
            it.finding.as_ref(),
        );
    }
    if let Some(stall) = &judged.stall {
        add("A lead, not proven: where progress stops".to_owned(), &[&stall.text], Some(&stall.finding));
    }
    for (number, event) in judged.failures().take(LEADERS_MAX).enumerate() {
        lines.extend((number == 0).then(|| "\nThe tester reports:".to_owned()));
        lines.push(format!(
            "  {}  {}{}",
            run.clock.text(event.at_us),
            run.describe(event),
            reference(files, event.line)
        ));
    }
}

/// Adds one line for the guarantees that have held, and one for those that cannot be judged.
fn describe_rest(judged: &Judged<'_>, lines: &mut Vec<String>) {
    for (verdict, hint) in [(Verdict::Held, ""), (Verdict::Unknown, " (--json says why)")] {
        let with_it = judged.judgements.iter().filter(|it| it.verdict == verdict && it.finding.is_none());
        let names = Vec::from_iter(with_it.map(|it| it.guarantee.name())).join(", ");
        lines.extend((!names.is_empty()).then(|| format!("{}: {names}{hint}", verdict.words())));
    }
}
