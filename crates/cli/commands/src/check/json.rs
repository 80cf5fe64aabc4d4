//! Writes what is known about runs as JSON.

use std::collections::HashSet;

use observed::{Finding, Judgement, Line, Observable, Verdict};
use readers::Files;
use serde_json::{Value, json};

use super::report::Judged;

pub(super) fn json(runs: &[Judged<'_>], files: &Files, notices: &[String]) -> Value {
    let line =
        |line: Line| files.all.get(line.file as usize).map(|file| json!({ "file": file.name, "line": line.number }));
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
    let named = runs.iter().flat_map(|Judged { run, reigns, .. }| {
        observed::named_leaders(run, reigns).into_iter().map(move |named| {
            let event = &run.events[named.event];
            json!({
                "term": named.term,
                "node": run.name(named.node),
                "id": run.nodes[named.node.index()].id,
                "named_by": event.node.map(|node| run.name(node)),
                "run": run.title,
                "at": run.clock.text(event.at_us),
                "at_us": event.at_us,
                "place": line(event.line),
            })
        })
    });
    // Of several runs, the first with the weightiest verdict stands for all. A suspicion weighs more than a guarantee that has held.
    let guarantees = (0..Observable::ALL.len()).filter_map(|number| {
        let worst = runs.iter().rev().max_by_key(|run| {
            let Judgement { verdict, finding, .. } = &run.judgements[number];
            (*verdict == Verdict::Broken, finding.is_some(), *verdict)
        })?;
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
        let nodes =
            nodes.iter().map(|it| json!({ "name": it.name, "role": it.role, "term": it.term, "commit": it.commit }));
        let details = judged
            .answer
            .details
            .iter()
            .map(|it| json!({ "text": it.text, "place": it.event.and_then(|at| line(run.events[at].line)) }));
        let found = |text: &str, finding: &Finding| {
            json!({
                "text": text,
                "node": finding.node,
                "at": run.clock.text(finding.at_us),
                "at_us": finding.at_us,
                "lines": Vec::from_iter(finding.lines.iter().filter_map(|it| line(*it))),
            })
        };
        let wrong_step = judged.wrong_step.as_ref().map(|step| {
            let mut value = found(&step.text, &step.finding);
            value["rule"] = json!(step.rule);
            value
        });
        let stall = judged.stall.as_ref().map(|it| found(&it.text, &it.finding));
        json!({
            "title": run.title,
            "headline": judged.answer.headline,
            "summary": judged.answer.summary,
            "details": details.collect::<Vec<_>>(),
            "wrong_step": wrong_step,
            "stall": stall,
            "format": run.format,
            "verdict": judged.worst(),
            "guessed": run.evidence.is_guessed,
            "nodes": nodes.collect::<Vec<_>>(),
            "calls": run.calls.len(),
            "notices": run.notices,
        })
    });
    let mut quoted = HashSet::new();
    let complaints = runs.iter().flat_map(|Judged { run, .. }| run.complaints.iter().map(move |it| (run, it)));
    let complaints = complaints.filter(|(_, it)| quoted.insert(it.line)).map(|(run, it)| {
        json!({
            "level": it.level.name(),
            "text": it.text,
            "count": it.count,
            "files": it.files,
            "at": it.at_us.map(|at_us| run.clock.text(at_us)),
            "at_us": it.at_us,
            "place": line(it.line),
        })
    });
    json!({
        "complaints": complaints.collect::<Vec<_>>(),
        "leaders": leaders.collect::<Vec<_>>(),
        "named_leaders": named.collect::<Vec<_>>(),
        "guarantees": guarantees.chain(violations).collect::<Vec<_>>(),
        "runs": summaries.collect::<Vec<_>>(),
        "notices": notices,
    })
}
