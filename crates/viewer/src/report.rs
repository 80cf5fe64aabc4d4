//! Puts the answers about a run into words.

use foreign::Files;
use observed::{Clock, Guarantee, Judgement, Kind, Line, Observable, Reign, Run, Verdict, duration};

use crate::protocol::{Item, Judged, Leader, Place, Report, Rule, Source};

/// The most leaders, warnings before one election, and other items that are listed.
const LEADERS_MAX: usize = 200;
const WARNINGS_MAX: usize = 12;
const ITEMS_MAX: usize = 10;

/// Fills in what a report says about the run itself.
pub(crate) fn describe(run: &Run, reigns: &[Reign], judgements: &[Judgement], files: &Files, report: &mut Report) {
    let source = |at_us, line| Source {
        label: label(files, line),
        place: Place { at_us, line },
    };
    let item = |position: usize, text: String| {
        let event = &run.events[position];
        Item {
            node: event.node.map_or("", |node| run.name(node)).to_owned(),
            text,
            source: Some(source(event.at_us, event.line)),
        }
    };
    let unnamed = |item: Item| Item {
        node: String::new(),
        ..item
    };
    let skipped = reigns.len().saturating_sub(LEADERS_MAX);
    for reign in &reigns[skipped..] {
        let warnings = reign.warnings.iter().take(WARNINGS_MAX).map(|warnings| {
            let text = run.describe(&run.events[warnings.event]);
            item(
                warnings.event,
                if warnings.count > 1 {
                    format!("{text} ({}×)", warnings.count)
                } else {
                    text
                },
            )
        });
        report.leaders.push(Leader {
            at: run.clock.text(reign.from_us),
            term: reign.term,
            title: unnamed(item(reign.event, title(run, reign))),
            reason: Item {
                node: String::new(),
                text: reason(reign),
                source: reign
                    .reason_event
                    .and_then(|position| item(position, String::new()).source),
            },
            warnings: warnings.collect(),
        });
    }
    report.notices.extend(run.notices.iter().cloned());
    report.notices.extend(
        (skipped > 0).then(|| format!("The list leaves out the first {skipped} leaders. The timeline has all.")),
    );
    let named = observed::named_leaders(run, reigns).into_iter().take(ITEMS_MAX);
    report.remarks = named
        .map(|named| unnamed(item(named.event, named.sentence(run))))
        .collect();
    let failures = run
        .events
        .iter()
        .enumerate()
        .filter(|(_, event)| matches!(event.kind, Kind::Failure(..)));
    let failures = failures
        .take(ITEMS_MAX)
        .map(|(position, event)| item(position, run.describe(event)));
    report.failures = failures.collect();

    let mut judgements: Vec<&Judgement> = judgements.iter().collect();
    judgements.sort_by_key(|it| {
        (
            it.verdict != Verdict::Broken,
            it.finding.as_ref().map_or(i64::MAX, |it| it.at_us),
            it.verdict != Verdict::Held,
        )
    });
    let with_texts = judgements
        .iter()
        .filter_map(|it| Some((it, Observable::of(it.guarantee)?)));
    for (judgement, observable) in with_texts {
        let lines = judgement
            .finding
            .iter()
            .flat_map(|finding| finding.lines.iter().map(|line| (finding.at_us, *line)));
        let quoted = |line| files.line(line).unwrap_or_default().trim().chars().take(240).collect();
        report.guarantees.push(Judged {
            name: judgement.guarantee.name().to_owned(),
            promise: observable.promise.to_owned(),
            verdict: judgement.verdict,
            text: judgement.text.clone(),
            lines: lines.map(|(at_us, line)| (source(at_us, line), quoted(line))).collect(),
            rule: rule(observable),
        });
    }
    report.is_broken = judgements[0].verdict == Verdict::Broken;
    (report.headline, report.summary) = first_answer(run, reigns, &judgements);
}

fn rule(observable: Observable) -> Rule {
    let (name, title) = observable.rule;
    Rule {
        name: name.to_owned(),
        title: title.to_owned(),
    }
}

/// Returns the sentence about the first violation in a run, if it has one.
pub(crate) fn first_violation(run: &Run, judgements: &[Judgement]) -> Option<String> {
    let broken = judgements.iter().filter(|it| it.verdict == Verdict::Broken);
    let first = broken.min_by_key(|it| it.finding.as_ref().map_or(i64::MAX, |it| it.at_us))?;
    Some(format!("{} {}", violation(run, first), first.text))
}

fn violation(run: &Run, judgement: &Judgement) -> String {
    let name = judgement.guarantee.name();
    let at = judgement
        .finding
        .as_ref()
        .map(|finding| (run.clock.text(finding.at_us), &finding.node));
    match at {
        Some((at, Some(node))) => format!("{node} breaks the guarantee “{name}” at {at}."),
        Some((at, None)) => format!("The guarantee “{name}” is broken at {at}."),
        None => format!("The guarantee “{name}” is broken."),
    }
}

/// Returns a line as `n1.log:17`. Files of the same name keep their folder.
fn label(files: &Files, line: Line) -> String {
    let Some(file) = files.all.get(line.file as usize) else {
        return String::new();
    };
    let base = file.name.rsplit('/').next().unwrap_or_default();
    let is_unique = files
        .all
        .iter()
        .filter(|other| other.name.rsplit('/').next() == Some(base))
        .count()
        == 1;
    let start = file
        .name
        .rmatch_indices('/')
        .nth(usize::from(!is_unique))
        .map_or(0, |(at, _)| at + 1);
    format!("{}:{}", &file.name[start..], line.number)
}

fn title(run: &Run, reign: &Reign) -> String {
    let name = run.name(reign.node);
    let title = match reign.term {
        Some(term) => format!("{name} leads term {term}"),
        None => format!("{name} leads an unknown term"),
    };
    match run.clock {
        Clock::Order => title,
        _ if reign.until_us >= run.span().1 || reign.until_us <= reign.from_us => title,
        _ => format!("{title} · {}", duration(reign.until_us - reign.from_us)),
    }
}

fn reason(reign: &Reign) -> String {
    let leaderless = reign.leaderless.map(|leaderless| leaderless.sentence());
    [reign.reason.clone()]
        .into_iter()
        .chain(leaderless)
        .collect::<Vec<_>>()
        .join(" ")
}

/// Returns the headline and the sentences after it. The earliest broken guarantee is the first of `judgements`.
fn first_answer(run: &Run, reigns: &[Reign], judgements: &[&Judgement]) -> (String, String) {
    let first = judgements[0];
    let name = first.guarantee.name();
    if first.verdict == Verdict::Broken {
        let at_us = |it: &Judgement| it.finding.as_ref().map(|finding| finding.at_us);
        let earlier = judgements
            .iter()
            .find(|it| it.verdict == Verdict::Unknown && at_us(it).is_some() && at_us(it) < at_us(first));
        let earlier = earlier.and_then(|it| {
            let (node, name) = (it.finding.as_ref()?.node.as_ref()?, it.guarantee.name());
            Some(format!(
                "Before that, {node} may have broken the guarantee “{name}”: see below."
            ))
        });
        let sentences = [first.text.clone()].into_iter().chain(earlier);
        return (violation(run, first), Vec::from_iter(sentences).join(" "));
    }
    let verdict = match judgements.iter().any(|it| it.verdict == Verdict::Held) {
        _ if first.finding.is_some() => format!("The guarantee “{name}” may be broken: see below."),
        true => "No guarantee is broken in what these files show.".to_owned(),
        false => "These files are not enough to judge any guarantee.".to_owned(),
    };
    if first.finding.is_some() && run.evidence.is_guessed {
        return (verdict, first.text.clone());
    }
    let calls = judgements.iter().find(|it| it.guarantee == Guarantee::Linearizable);
    match reigns {
        [] if let Some(named) = observed::named_leaders(run, reigns).last() => (named.sentence(run), verdict),
        [] if run.calls.is_empty() => ("These files show no leader.".to_owned(), verdict),
        [] => (verdict, calls.map(|it| it.text.clone()).unwrap_or_default()),
        [first, ..] => {
            let changes = reigns.windows(2).filter(|pair| pair[0].node != pair[1].node);
            let changes: Vec<&Reign> = changes.map(|pair| &pair[1]).collect();
            let last = changes.last().copied().unwrap_or(first);
            let (name, at) = (run.name(last.node), run.clock.text(last.from_us));
            let headline = match changes.len() {
                0 => format!("{name} is the only leader, from {at} on."),
                1 => format!("The leader changed once: to {name}, at {at}."),
                changes => format!("The leader changed {changes} times, last to {name} at {at}."),
            };
            let again = reigns.last().filter(|it| it.event != last.event).map(|it| {
                let at = run.clock.text(it.from_us);
                format!("{name} was elected again at {at}.")
            });
            let sentences = changes.last().map(|last| reason(last)).into_iter().chain(again);
            (headline, Vec::from_iter(sentences.chain([verdict])).join(" "))
        }
    }
}
