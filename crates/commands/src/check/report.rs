//! Writes what is known about runs: as text for people, and as JSON.

use std::borrow::Cow;

use foreign::Files;
use observed::{Judgement, Line, Observable, Reign, Run, Verdict};
use recorder::AnyRun;
use serde_json::{Value, json};
use trace::protocol::ReportedViolation;

use crate::out::counted;

/// The most runs that the text shows, besides broken ones; the most leaders of a run; the most warnings before an election.
const RUNS_MAX: usize = 10;
const LEADERS_MAX: usize = 40;
const WARNINGS_MAX: usize = 8;

/// A run with its leaders and its verdict.
pub(super) struct Judged<'a> {
    source: &'a AnyRun,
    run: Cow<'a, Run>,
    reigns: Vec<Reign>,
    judgements: Vec<Judgement>,
    /// The violation of a guarantee that only our own checkers know.
    violation: Option<ReportedViolation>,
}

impl<'a> Judged<'a> {
    pub(super) fn of(source: &'a AnyRun) -> Result<Judged<'a>, String> {
        let (run, judgements) = (source.events().map_err(|why| why.to_string())?, source.verdict());
        let violation = source.tape().and_then(|tape| tape.verdict().violation);
        Ok(Judged {
            source,
            reigns: observed::reigns(&run),
            run,
            judgements,
            violation: violation.filter(|it| Observable::of(it.guarantee).is_none()),
        })
    }

    pub(super) fn worst(&self) -> Verdict {
        let verdicts = self
            .judgements
            .iter()
            .map(|it| it.verdict)
            .chain(self.violation.iter().map(|_| Verdict::Broken));
        verdicts.max().unwrap_or(Verdict::Unknown)
    }
}

/// Returns a text without the signs that would give orders to a terminal.
pub(crate) fn printable(text: &str) -> String {
    text.replace(
        |sign: char| sign.is_control() && !['\n', '\t'].contains(&sign),
        "\u{fffd}",
    )
}

/// Returns a line as editors open it, such as `n1.log:17`.
fn place(files: &Files, line: Line) -> Option<String> {
    Some(format!("{}:{}", files.all.get(line.file as usize)?.name, line.number))
}

pub(super) fn text(runs: &[Judged<'_>], files: &Files, notices: &[String]) -> String {
    let mut lines: Vec<String> = notices.iter().map(|notice| format!("Note: {notice}")).collect();
    let is_shown = |(number, run): &(usize, &Judged<'_>)| *number < RUNS_MAX || run.worst() == Verdict::Broken;
    let shown: Vec<_> = runs.iter().enumerate().filter(is_shown).collect();
    for (_, judged) in &shown {
        lines.extend((!lines.is_empty()).then(String::new));
        describe(judged, files, &mut lines);
    }
    if shown.len() < runs.len() {
        lines.push(format!(
            "\nNothing is broken in {} more runs. --json lists all, and --region chooses one.",
            runs.len() - shown.len()
        ));
    }
    printable(&(lines.join("\n") + "\n"))
}

fn describe(judged: &Judged<'_>, files: &Files, lines: &mut Vec<String>) {
    let Judged { run, reigns, .. } = judged;
    let see = |line| place(files, line).map_or(String::new(), |place| format!("  ({place})"));
    let (first, last) = judged.source.span();
    let mut head = vec![run.format.to_owned(), run.title.clone()];
    head.extend((!run.nodes.is_empty()).then(|| counted(run.nodes.len() as u64, "node")));
    head.extend((!run.calls.is_empty()).then(|| counted(run.calls.len() as u64, "call")));
    head.push(format!("from {} to {}", run.clock.text(first), run.clock.text(last)));
    head.retain(|part| !part.is_empty());
    lines.push(head.join(", "));
    let renamed = run
        .nodes
        .iter()
        .filter(|node| node.name != node.id)
        .map(|node| format!("{} = {}", node.name, node.id));
    lines.extend(
        renamed
            .reduce(|all, one| format!("{all}, {one}"))
            .map(|all| format!("  {all}")),
    );
    lines.extend(run.notices.iter().map(|notice| format!("  Note: {notice}")));

    let skipped = reigns.len().saturating_sub(LEADERS_MAX);
    lines.extend((!reigns.is_empty()).then(|| "\nLeaders:".to_owned()));
    lines.extend((skipped > 0).then(|| format!("  {skipped} earlier ones are left out; --json lists all")));
    for reign in &reigns[skipped..] {
        let (at, name) = (run.clock.text(reign.from_us), run.name(reign.node));
        let term = reign
            .term
            .map_or("an unknown term".to_owned(), |term| format!("term {term}"));
        lines.push(format!(
            "  {at}  {name} leads {term}{}",
            see(run.events[reign.event].line)
        ));
        lines.push(format!(
            "      {}{}",
            reign.reason,
            reign
                .reason_event
                .map(|it| see(run.events[it].line))
                .unwrap_or_default()
        ));
        lines.extend(
            reign
                .leaderless
                .map(|leaderless| format!("      {}", leaderless.sentence())),
        );
        for warnings in reign.warnings.iter().take(WARNINGS_MAX) {
            let event = &run.events[warnings.event];
            let (at, node) = (
                run.clock.text(event.at_us),
                event.node.map_or("fault", |node| run.name(node)),
            );
            let times = if warnings.count > 1 {
                format!(", {} times", warnings.count)
            } else {
                String::new()
            };
            lines.push(format!(
                "      before: {at}  {node}: {}{times}{}",
                run.describe(event),
                see(event.line)
            ));
        }
        let more = reign.warnings.len().saturating_sub(WARNINGS_MAX);
        lines.extend((more > 0).then(|| format!("      before: {}", counted(more as u64, "more warning"))));
    }
    for named in observed::named_leaders(run, reigns).iter().take(LEADERS_MAX) {
        lines.push(format!(
            "  {}{}",
            named.sentence(run),
            see(run.events[named.event].line)
        ));
    }
    let failures = run
        .events
        .iter()
        .filter(|event| matches!(event.kind, observed::Kind::Failure(..)));
    for (number, event) in failures.take(LEADERS_MAX).enumerate() {
        lines.extend((number == 0).then(|| "\nThe tester reports:".to_owned()));
        lines.push(format!(
            "  {}  {}{}",
            run.clock.text(event.at_us),
            run.describe(event),
            see(event.line)
        ));
    }

    lines.push("\nGuarantees, in what these files show:".to_owned());
    let mut judgements: Vec<&Judgement> = judged.judgements.iter().collect();
    judgements.sort_by_key(|it| {
        (
            it.verdict == Verdict::Broken,
            it.verdict,
            it.finding.as_ref().map(|it| it.at_us),
        )
    });
    for judgement in judgements {
        let (verdict, name) = (judgement.verdict.words(), judgement.guarantee.name());
        let Some(finding) = &judgement.finding else {
            lines.push(
                format!("  {verdict:<16}  {name:<24}  {}", judgement.text)
                    .trim_end()
                    .to_owned(),
            );
            continue;
        };
        let node = finding
            .node
            .as_ref()
            .map_or(String::new(), |node| format!(" by {node}"));
        lines.push(format!(
            "  {verdict:<16}  {name}, at {}{node}",
            run.clock.text(finding.at_us)
        ));
        lines.push(format!("      {}", judgement.text));
        for line in &finding.lines {
            let text: String = files.line(*line).unwrap_or_default().trim().chars().take(200).collect();
            lines.extend(place(files, *line).map(|place| format!("      {place}: {text}")));
        }
    }
    lines.extend(
        judged
            .violation
            .iter()
            .map(|violation| format!("  {:<16}  {violation}", Verdict::Broken.words())),
    );
}

pub(super) fn json(runs: &[Judged<'_>], files: &Files, notices: &[String]) -> Value {
    let line = |line: Line| {
        files
            .all
            .get(line.file as usize)
            .map(|file| json!({ "file": file.name, "line": line.number }))
    };
    let leaders = runs.iter().flat_map(|Judged { run, reigns, .. }| {
        reigns.iter().map(move |reign| {
            let warnings = reign.warnings.iter().map(|warnings| {
                let event = &run.events[warnings.event];
                let node = event.node.map(|node| run.name(node));
                json!({ "node": node, "text": run.describe(event), "count": warnings.count, "first": line(event.line) })
            });
            json!({
                "term": reign.term,
                "node": run.name(reign.node),
                "id": run.nodes[reign.node.index()].id,
                "run": run.title,
                "at": run.clock.text(reign.from_us),
                "at_us": reign.from_us,
                "place": line(run.events[reign.event].line),
                "reason": reign.reason,
                "leaderless_us": reign.leaderless.map(|it| it.us),
                "warnings": warnings.collect::<Vec<_>>(),
            })
        })
    });
    // Of several runs, the first with the weightiest verdict stands for all.
    let guarantees = (0..Observable::ALL.len()).filter_map(|number| {
        let worst = runs
            .iter()
            .rev()
            .max_by_key(|run| (run.judgements[number].verdict, run.judgements[number].finding.is_some()))?;
        let (judgement, run) = (&worst.judgements[number], &worst.run);
        let mut value =
            json!({ "name": judgement.guarantee.name(), "verdict": judgement.verdict, "text": judgement.text });
        if let Some(finding) = &judgement.finding {
            (value["run"], value["node"]) = (json!(run.title), json!(finding.node));
            (value["at"], value["at_us"]) = (json!(run.clock.text(finding.at_us)), json!(finding.at_us));
            value["lines"] = finding.lines.iter().filter_map(|it| line(*it)).collect();
        }
        Some(value)
    });
    let violations = runs.iter().flat_map(|run| &run.violation).map(|violation| {
        let (name, text) = (violation.guarantee.name(), violation.to_string());
        json!({ "name": name, "verdict": Verdict::Broken, "text": text })
    });
    let summaries = runs.iter().map(|judged| {
        let (run, nodes) = (&judged.run, judged.source.nodes_at(judged.source.span().1));
        let nodes = nodes
            .iter()
            .map(|it| json!({ "name": it.name, "role": it.role, "term": it.term, "commit": it.commit }));
        json!({
            "title": run.title,
            "format": run.format,
            "verdict": judged.worst(),
            "guessed": run.evidence.is_guessed,
            "nodes": nodes.collect::<Vec<_>>(),
            "calls": run.calls.len(),
            "notices": run.notices,
        })
    });
    json!({
        "leaders": leaders.collect::<Vec<_>>(),
        "guarantees": guarantees.chain(violations).collect::<Vec<_>>(),
        "runs": summaries.collect::<Vec<_>>(),
        "notices": notices,
    })
}
