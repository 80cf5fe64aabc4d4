//! Puts the answers about a run into words.

use observed::{Answer, Clock, Finding, Judgement, Line, Observable, Reign, Run, Verdict, duration, violation};
use readers::Files;

use crate::protocol::{Item, Judged, Leader, Place, Report, Rule, ShownStep, Source};

/// The most leaders, warnings before one election, and other items that are listed.
const LEADERS_MAX: usize = 200;
const WARNINGS_MAX: usize = 12;
const ITEMS_MAX: usize = 10;
/// The most letters of a quoted line. A request with its reply needs so many.
const QUOTE_MAX: usize = 700;

/// Fills in what a report says about the run itself.
pub(crate) fn describe(run: &Run, reigns: &[Reign], judgements: &[Judgement], files: &Files, report: &mut Report) {
    let source = |at_us, line| Source { label: label(files, line), place: Place { at_us, line } };
    let item = |position: usize, text: String| {
        let event = &run.events[position];
        Item {
            node: event.node.map_or("", |node| run.name(node)).to_owned(),
            text,
            source: Some(source(event.at_us, event.line)),
        }
    };
    let unnamed = |item: Item| Item { node: String::new(), ..item };
    let skipped = reigns.len().saturating_sub(LEADERS_MAX);
    for reign in &reigns[skipped..] {
        let warnings = reign.warnings.iter().take(WARNINGS_MAX).map(|warnings| {
            let text = run.describe(&run.events[warnings.event]);
            item(warnings.event, if warnings.count > 1 { format!("{text} ({}×)", warnings.count) } else { text })
        });
        report.leaders.push(Leader {
            at: run.clock.text(reign.from_us),
            term: reign.term,
            title: unnamed(item(reign.event, title(run, reign))),
            reason: Item {
                node: String::new(),
                text: reason(reign),
                source: reign.reason_event.and_then(|position| item(position, String::new()).source),
            },
            warnings: warnings.collect(),
        });
    }
    report.notices.extend(run.notices.iter().cloned());
    report.notices.extend(
        (skipped > 0).then(|| format!("The list leaves out the first {skipped} leaders. The timeline has all.")),
    );
    let named = observed::named_leaders(run, reigns).into_iter().take(ITEMS_MAX);
    report.remarks = named.map(|named| unnamed(item(named.event, named.sentence(run)))).collect();
    let wrong_step = observed::wrong_step(run);
    let failures = observed::failures(run, wrong_step.as_ref())
        .take(ITEMS_MAX)
        .map(|(position, _)| item(position, run.describe(&run.events[position])));
    report.failures = failures.collect();

    let evidence = |finding: &Finding| {
        let quoted = |line| {
            let all = files.quote(line).unwrap_or_default();
            Vec::from_iter(all.trim().lines().map(|text| String::from_iter(text.chars().take(QUOTE_MAX)))).join("\n")
        };
        Vec::from_iter(finding.lines.iter().map(|line| (source(finding.at_us, *line), quoted(*line))))
    };
    report.complaints = Vec::from_iter(run.complaints.iter().take(ITEMS_MAX).map(|it| {
        let quote = (source(it.at_us.unwrap_or(run.span().0), it.line), it.text.clone());
        (it.level.name().to_owned(), it.extent(), quote)
    }));
    let answer = Answer::of(run, reigns, judgements, wrong_step.as_ref());
    (report.headline, report.summary) = (answer.headline, answer.summary);
    report.details = Vec::from_iter(answer.details.into_iter().map(|it| Item {
        node: String::new(),
        source: it.event.and_then(|position| item(position, String::new()).source),
        text: it.text,
    }));
    // The card of a broken guarantee has the same sentence and the same evidence.
    let wrong_step = wrong_step.filter(|step| judgements.iter().all(|it| it.text != step.text));
    report.wrong_step =
        wrong_step.map(|step| ShownStep { lines: evidence(&step.finding), text: step.text, rule: step.rule });
    report.stall = observed::stall(run).map(|stall| ShownStep {
        lines: evidence(&stall.finding),
        text: stall.text,
        rule: String::new(),
    });

    let mut judgements: Vec<&Judgement> = judgements.iter().collect();
    judgements.sort_by_key(|it| {
        (
            it.verdict != Verdict::Broken,
            it.finding.as_ref().map_or(i64::MAX, |it| it.at_us),
            it.verdict != Verdict::Held,
        )
    });
    let with_texts = judgements.iter().filter_map(|it| Some((it, Observable::of(it.guarantee)?)));
    for (judgement, observable) in with_texts {
        report.guarantees.push(Judged {
            name: judgement.guarantee.name().to_owned(),
            statement: observable.statement.to_owned(),
            verdict: judgement.verdict,
            text: judgement.text.clone(),
            lines: judgement.finding.as_ref().map(evidence).unwrap_or_default(),
            rule: rule(observable),
        });
    }
    report.is_broken = judgements[0].verdict == Verdict::Broken || report.wrong_step.is_some();
}

fn rule(observable: Observable) -> Rule {
    let (name, title) = observable.rule;
    Rule { name: name.to_owned(), title: title.to_owned() }
}

/// Returns the sentence about the first violation in a run, if it has one.
pub(crate) fn first_violation(run: &Run, judgements: &[Judgement]) -> Option<String> {
    let broken = judgements.iter().filter(|it| it.verdict == Verdict::Broken);
    let first = broken.min_by_key(|it| it.finding.as_ref().map_or(i64::MAX, |it| it.at_us))?;
    Some(format!("{} {}", violation(run, first), first.text))
}

/// Returns a line as `n1.log:17`. Files of the same name keep their folder.
fn label(files: &Files, line: Line) -> String {
    let Some(file) = files.all.get(line.file as usize) else {
        return String::new();
    };
    let base = file.name.rsplit('/').next().unwrap_or_default();
    let is_unique = files.all.iter().filter(|other| other.name.rsplit('/').next() == Some(base)).count() == 1;
    let start = file.name.rmatch_indices('/').nth(usize::from(!is_unique)).map_or(0, |(at, _)| at + 1);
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
    [reign.reason.clone()].into_iter().chain(leaderless).collect::<Vec<_>>().join(" ")
}
