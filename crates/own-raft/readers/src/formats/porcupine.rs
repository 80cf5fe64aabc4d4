//! Reads the data in a page of Porcupine, as the tests of MIT 6.5840 write it. The page itself is never run.

use observed::{Builder, Call, Clock, Guarantee, Kind, Line, Moment, Operation, Outcome, Run};
use serde::Deserialize;

use crate::problem::Problem;
use crate::scan::Scan;
use crate::values::{after, number_after, shortened, word};

const MARKER: &str = "const data = ";
/// The background of a check that has failed.
const FAILED: &str = "#FFCDD2";

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct Data {
    partitions: Option<Vec<Partition>>,
    annotations: Option<Vec<Item>>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct Partition {
    history: Option<Vec<Item>>,
    partial_linearizations: Option<Vec<Vec<serde::de::IgnoredAny>>>,
}

/// An operation or an annotation. Only the order of `start` and `end` has a meaning.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct Item {
    client_id: i64,
    tag: String,
    start: i64,
    end: i64,
    description: String,
    details: String,
    background_color: String,
}

pub(crate) fn recognises(text: &str) -> bool {
    after(text, MARKER).is_some_and(|data| data.starts_with("{\"Partitions\"") || data.starts_with("[{\"History\""))
        || text.contains("\"PartialLinearizations\"") && text.contains(MARKER)
        || text.contains("\"Annotations\"") && text.contains(MARKER)
}

/// Reads one page.
pub(crate) fn read(scan: &mut Scan<'_>, file: u32, title: &str) -> Result<Run, Problem> {
    let source = scan.file(file);
    let json = after(source.text(), MARKER).unwrap_or_default().trim_start();
    let number = source.number_at(source.text().len() - json.len());
    let (line, mut parser) = (Line { file, number }, serde_json::Deserializer::from_str(json));
    // Before version 1.0, the data is the list of partitions.
    let data = match json.starts_with('[') {
        true => Deserialize::deserialize(&mut parser).map(|partitions| Data { partitions, annotations: None }),
        false => Data::deserialize(&mut parser),
    };
    let data = data.map_err(|_| Problem::Damaged(source.name.clone()))?;
    let (partitions, annotations) = (data.partitions.unwrap_or_default(), data.annotations.unwrap_or_default());
    let operations = || partitions.iter().flat_map(|partition| partition.history.iter().flatten());
    let mut times: Vec<i64> = operations().chain(&annotations).flat_map(|item| [item.start, item.end]).collect();
    times.sort_unstable();
    times.dedup();
    let rank = |time: i64| times.partition_point(|earlier| *earlier < time) as u32;
    let at_us = |time: i64| i64::from(rank(time)) * Clock::STEP_US;

    let mut builder = Builder::new("Porcupine page", title);
    for item in operations() {
        // Porcupine lets two calls overlap if one ends when the other starts.
        let moment = |time, is_end| Moment { at_us: at_us(time), line, order: 2 * rank(time) + u32::from(is_end) };
        let (key, operation, outcome) = operation_of(&item.description, &mut builder)
            .unwrap_or_else(|| (None, Operation::Other(builder.text(shortened(&item.description))), Outcome::Ok));
        let call = Call {
            client: builder.text(&item.client_id.to_string()),
            server: None,
            key,
            operation,
            outcome,
            began: moment(item.start, false),
            ended: Some(moment(item.end.max(item.start), true)),
        };
        builder.run.calls.push(call);
    }
    builder.run.calls.sort_by_key(|call| call.began.order);
    let verdicts = partitions.iter().map(|partition| {
        let (orders, history) = (partition.partial_linearizations.as_ref()?, partition.history.as_ref()?);
        Some(history.is_empty() || orders.iter().any(|order| order.len() == history.len()))
    });
    builder.run.evidence.calls_judged = verdicts.collect::<Option<Vec<bool>>>().map(|all| all.iter().all(|it| *it));
    for item in &annotations {
        annotate(item, [at_us(item.start), at_us(item.end.max(item.start))], line, &mut builder);
        builder.check_size()?;
    }
    Ok(builder.finish()?)
}

/// Reads the descriptions of 6.5840: `get('k') -> 'v'`, `put('k', 'v')`, `append('k', 'v')`, and those with versions.
fn operation_of(description: &str, builder: &mut Builder) -> Option<(Option<observed::Text>, Operation, Outcome)> {
    let parts: Vec<&str> = description.split('\'').skip(1).step_by(2).collect();
    let mut value = |text: &str| (!text.is_empty()).then(|| builder.text(text));
    let (operation, outcome) = match (word(description), parts.get(1..)?) {
        ("get", [read]) => (Operation::Read(value(read)), Outcome::Ok),
        ("put", [new]) => (Operation::Write(value(new)), Outcome::Ok),
        ("append", [more]) => (Operation::Append(value(more)?), Outcome::Ok),
        ("get", [read, version, "OK" | "ErrNoKey"]) => {
            (Operation::ReadVersion(value(read), version.parse().ok()?), Outcome::Ok)
        }
        ("put", [new, version, "OK"]) => (Operation::Put(value(new), version.parse().ok()?), Outcome::Ok),
        ("put", [new, version, "ErrMaybe"]) => (Operation::Put(value(new), version.parse().ok()?), Outcome::Unknown),
        ("put", [_, version, "ErrVersion" | "ErrNoKey"]) => (Operation::RefusedPut(version.parse().ok()?), Outcome::Ok),
        _ => return None,
    };
    Some((Some(builder.text(parts[0])), operation, outcome))
}

fn annotate(item: &Item, [from_us, until_us]: [i64; 2], line: Line, builder: &mut Builder) {
    let said = if item.details.is_empty() { &item.description } else { &item.details };
    let text = builder.text(shortened(said));
    if item.tag == "$ Failure" {
        builder.push(from_us, line, None, None, Kind::Fault(text.clone()));
        builder.push(until_us, line, None, None, Kind::Heal(Some(text)));
        let crashed = after(&item.description, "crash = [").and_then(|list| list.split(']').next());
        for id in crashed.unwrap_or_default().split_whitespace() {
            let node = Some(builder.node(id));
            builder.push(from_us, line, node, None, Kind::Stop);
            builder.push(until_us, line, node, None, Kind::Start { may_be_empty: false });
        }
    } else if item.background_color.eq_ignore_ascii_case(FAILED) {
        let has_two_leaders = said.contains("multiple leaders") || said.contains("(>1) leaders");
        let applies_two = said.contains("apply error") && said.contains("!=");
        let guarantee = has_two_leaders.then_some(Guarantee::ElectionSafety);
        let guarantee = guarantee.or(applies_two.then_some(Guarantee::StateMachineSafety));
        builder.push(until_us, line, None, None, Kind::Failure(text, guarantee));
    } else if item.tag == "$ Checker"
        && let Some(term) = number_after(&item.description, "leader in term ")
        && let Some(leader) = number_after(&item.description, "= ")
    {
        // The tester has asked the node itself.
        let leader = builder.node(&leader.to_string());
        builder.push(until_us, line, Some(leader), Some(term), Kind::Role(observed::Role::Leader));
    } else {
        let server = item.tag.to_lowercase().strip_prefix("server ").map(|id| builder.node(id));
        builder.push(from_us, line, server, None, Kind::Note(text));
    }
}
