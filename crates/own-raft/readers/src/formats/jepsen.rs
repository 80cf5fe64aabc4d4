//! Reads the histories of Jepsen and Maelstrom: `history.edn`, and the lines of their consoles.

use std::collections::HashMap;
use std::fmt::Write as _;

use clojure_reader::edn::{self, Edn};
use observed::{Builder, Call, Clock, Kind, Line, Moment, Operation, Outcome, Run, Text};

use crate::problem::Problem;
use crate::scan::{BadLines, Scan, step_us};
use crate::values::shortened;

/// How deep values are written out. Deeper ones cannot be registers.
const DEPTH_MAX: usize = 16;

pub(crate) fn recognises(text: &str) -> bool {
    text.contains(":invoke") && (text.contains(":process") || text.lines().any(|line| columns(line).is_some()))
}

/// One line of a history.
struct Step<'a> {
    process: String,
    r#type: &'a str,
    f: &'a str,
    value: &'a Edn<'a>,
    time_ns: Option<i64>,
    index: Option<i64>,
}

#[derive(Default)]
struct History {
    builder: Builder,
    /// The position of each process's open call.
    open: HashMap<String, usize>,
    /// Whether values are pairs of a key and a value. The first read or cas tells.
    has_keys: bool,
    /// Jepsen writes the steps of each key into the folder `independent`, with their indexes in the whole history.
    is_of_one_key: bool,
    /// The index of the latest step.
    index: Option<i64>,
    steps: u32,
    previous_us: i64,
    /// The operation whose first line the nemesis has written, and the text of the fault in force.
    nemesis: Option<String>,
    fault: Option<Text>,
}

/// Reads one history.
pub(crate) fn read(scan: &mut Scan<'_>, file: u32, title: &str) -> Result<Run, Problem> {
    let (source, mut bad) = (scan.file(file), BadLines::default());
    let mut history = History {
        builder: Builder::new("Jepsen history", title),
        is_of_one_key: source.name.split('/').any(|folder| folder == "independent"),
        ..History::default()
    };
    let mut has_keys = None;
    each_step(scan, file, &mut BadLines::default(), |step, _| {
        has_keys = match (step.r#type, step.f, pair(step.value)) {
            ("invoke", "read", pair) => Some(pair.is_some()),
            ("invoke", "cas", Some((_, second))) => Some(pair(second).is_some()),
            _ => None,
        };
        Ok(has_keys.is_none())
    })?;
    history.has_keys = has_keys == Some(true);
    each_step(scan, file, &mut bad, |step, line| {
        history.add(step, line);
        history.builder.check_size()?;
        Ok(true)
    })?;
    let run = &mut history.builder.run;
    run.evidence.lacks_calls |= bad.leave_gaps(source);
    run.notices.extend(bad.notice(source));
    Ok(history.builder.finish()?)
}

/// Calls `goes_on` with each step of a file, until it returns false.
fn each_step(
    scan: &mut Scan<'_>,
    file: u32,
    bad: &mut BadLines,
    mut goes_on: impl FnMut(&Step<'_>, Line) -> Result<bool, Problem>,
) -> Result<(), Problem> {
    let source = scan.file(file);
    let (text, mut position, mut count) = (source.text(), 0, 0);
    // The maps on a console are the test's options and its result, which repeats some steps.
    let first_call = text.lines().find(|line| line.contains(":invoke"));
    let (is_console, mut is_in_result) = (first_call.and_then(columns).is_some(), false);
    while position < text.len() {
        let line = Line { file, number: source.number_at(position) };
        let line_end = source.line_end(line.number);
        let (rest, mut next) = (&text[position..line_end], line_end + 1);
        let mut is_wanted = true;
        if position == 0 || text[..position].ends_with('\n') {
            is_in_result =
                is_in_result && rest.starts_with(' ') || rest.contains(":valid?") && !rest.contains(":invoke");
        }
        if let Some((process, r#type, f, value)) = columns(rest) {
            let value = edn::read(&rest[value..]).map_or(Edn::Nil, |(value, _)| value);
            let (process, time_ns, index) = (process.to_owned(), None, None);
            is_wanted = goes_on(&Step { process, r#type, f, value: &value, time_ns, index }, line)?;
        } else if let Some(start) = map_start(rest)
            .map(|at| position + at)
            .filter(|_| !is_console && !is_in_result)
            .filter(|at| text[at + 1..].trim_start().starts_with(':'))
        {
            // A map can have several lines. A damaged one must not swallow the rest of the file.
            let end = source.line_end(line.number + 40);
            match edn::read(&text[start..end]) {
                Ok((map, after)) => {
                    next = end - after.len();
                    is_wanted = step_of(&map).map_or(Ok(true), |step| goes_on(&step, line))?;
                }
                Err(error) => bad.add(line, format!("{:?}", error.code)),
            }
        }
        count += 1;
        scan.advance(next - position, count)?;
        position = if is_wanted { next } else { text.len() };
    }
    Ok(())
}

/// Returns the position of the first map in a line. Other braces, such as those of `{GMT}`, have no keyword after them.
fn map_start(line: &str) -> Option<usize> {
    let mut braces = line.match_indices('{').map(|(at, _)| at);
    braces.find(|at| matches!(line[at + 1..].trim_start().chars().next(), None | Some(':')))
}

/// Splits a line like `INFO jepsen.util - 3 :ok :read 2`. Returns the process, the type, the function and where the value begins.
fn columns(line: &str) -> Option<(&str, &str, &str, usize)> {
    let line = &line[..map_start(line).map_or(line.len(), |at| at + 1)];
    let (at, r#type) = line.match_indices(':').find_map(|(at, _)| {
        let r#type = ["invoke", "ok", "fail", "info"].into_iter().find(|it| line[at + 1..].starts_with(it))?;
        line[..at].ends_with([' ', '\t']).then_some((at, r#type))
    })?;
    let process = line[..at].split_whitespace().next_back()?;
    let rest = line[at + 1 + r#type.len()..].trim_start().strip_prefix(':')?;
    let f = rest.split_whitespace().next()?;
    let is_process = process == ":nemesis" || process.bytes().all(|byte| byte.is_ascii_digit());
    is_process.then(|| (process.trim_start_matches(':'), r#type, f, line.len() - rest.len() + f.len()))
}

fn step_of<'a>(map: &'a Edn<'a>) -> Option<Step<'a>> {
    static NIL: Edn<'static> = Edn::Nil;
    let get = |key: &'static str| map.get(&Edn::key(key));
    let keyword = |key| match get(key)? {
        Edn::Key(name) => Some(name.trim_start_matches(':')),
        _ => None,
    };
    let number = |key| match get(key)? {
        Edn::Int(number) => Some(*number),
        _ => None,
    };
    Some(Step {
        process: keyword("process").map(str::to_owned).or_else(|| get("process").map(written))?,
        r#type: keyword("type")?,
        f: keyword("f")?,
        value: get("value").unwrap_or(&NIL),
        time_ns: number("time"),
        index: number("index"),
    })
}

fn pair<'a>(value: &'a Edn<'a>) -> Option<(&'a Edn<'a>, &'a Edn<'a>)> {
    match value {
        Edn::Vector(items) | Edn::List(items) if items.len() == 2 => Some((&items[0], &items[1])),
        _ => None,
    }
}

/// Returns a value as EDN.
fn written(value: &Edn<'_>) -> String {
    fn depth_fits(value: &Edn<'_>, left: usize) -> bool {
        let fits = |inner| left > 0 && depth_fits(inner, left - 1);
        match value {
            Edn::Vector(items) | Edn::List(items) => items.iter().all(fits),
            Edn::Set(items) => items.iter().all(fits),
            Edn::Map(items) => items.iter().all(|(key, value)| fits(key) && fits(value)),
            Edn::Tagged(_, inner) => fits(inner),
            _ => true,
        }
    }
    let mut text = String::new();
    let is_written = depth_fits(value, DEPTH_MAX) && write!(text, "{value}").is_ok();
    if is_written { text } else { "…".to_owned() }
}

impl History {
    fn add(&mut self, step: &Step<'_>, line: Line) {
        let run = &mut self.builder.run;
        if self.steps == 0 {
            run.clock = step.time_ns.map_or(Clock::Order, |_| Clock::Seconds);
        }
        if let Some(index) = step.index.filter(|_| !self.is_of_one_key) {
            run.evidence.lacks_calls |=
                self.index.replace(index).map_or(index > 1, |before| index.checked_sub(before) != Some(1));
        }
        self.steps += 1;
        let at_us = match (run.clock, step.time_ns) {
            (Clock::Order, _) => step_us(Line { number: line.number.max(self.steps), ..line }),
            (_, time_ns) => time_ns.map_or(self.previous_us, |ns| ns / 1_000),
        };
        self.previous_us = at_us;
        let moment = Moment { at_us, line, order: self.steps };
        match (step.process.as_str(), step.r#type) {
            ("nemesis", _) => self.add_fault(step, moment),
            (_, "invoke") => self.begin(step, moment),
            _ => self.end(step, moment),
        }
    }

    fn text(&mut self, value: &Edn<'_>) -> Option<Text> {
        (*value != Edn::Nil).then(|| self.builder.text(&written(value)))
    }

    /// Returns the key and the value of a step.
    fn split<'a>(&self, step: &Step<'a>) -> (Option<&'a Edn<'a>>, &'a Edn<'a>) {
        let keyed = pair(step.value).filter(|_| self.has_keys);
        keyed.map_or((None, step.value), |(key, value)| (Some(key), value))
    }

    fn begin(&mut self, step: &Step<'_>, began: Moment) {
        let (key, value) = self.split(step);
        let operation = match (step.f, pair(value)) {
            ("read", _) => Operation::Read(None),
            ("write", _) => Operation::Write(self.text(value)),
            ("cas", Some((from, to))) => Operation::Cas(self.text(from), self.text(to)),
            (f, _) => Operation::Other(self.builder.text(shortened(&format!("{f} {}", written(value))))),
        };
        let call = Call {
            client: self.builder.text(&step.process),
            server: None,
            key: key.and_then(|key| self.text(key)),
            operation,
            outcome: Outcome::Unknown,
            began,
            ended: None,
        };
        self.open.insert(step.process.clone(), self.builder.run.calls.len());
        self.builder.run.calls.push(call);
    }

    fn end(&mut self, step: &Step<'_>, ended: Moment) {
        let Some(position) = self.open.remove(&step.process) else {
            self.builder.run.evidence.lacks_calls = true;
            return;
        };
        let result = self.text(self.split(step).1);
        let call = &mut self.builder.run.calls[position];
        call.ended = Some(ended);
        call.outcome = match step.r#type {
            "ok" => Outcome::Ok,
            "fail" => Outcome::Fail,
            _ => Outcome::Unknown,
        };
        if let Operation::Read(read) = &mut call.operation {
            *read = result;
        }
    }

    /// The nemesis writes two lines for each action. It has taken effect at the second.
    fn add_fault(&mut self, step: &Step<'_>, Moment { at_us, line, .. }: Moment) {
        if self.nemesis.take().as_deref() != Some(step.f) {
            self.nemesis = Some(step.f.to_owned());
            return;
        }
        if let Some(fault) = self.fault.take() {
            self.builder.push(at_us, line, None, None, Kind::Heal(Some(fault)));
        }
        if !["stop", "heal", "resume"].iter().any(|end| step.f.starts_with(end)) {
            let text = cut_of(step.value).unwrap_or_else(|| format!("{} {}", step.f, written(step.value)));
            let text = self.fault.insert(self.builder.text(shortened(&text))).clone();
            self.builder.push(at_us, line, None, None, Kind::Fault(text));
        }
    }
}

/// Returns a cut as its groups, such as `n1 n4 n5 | n2 n3`. Nodes that miss the same nodes are one group.
fn cut_of(value: &Edn<'_>) -> Option<String> {
    let Edn::Map(deaf_to) = pair(value)?.1 else { return None };
    let mut groups = std::collections::BTreeMap::<_, Vec<String>>::new();
    for (node, others) in deaf_to {
        groups.entry(others).or_default().push(written(node).replace('"', ""));
    }
    let mut groups: Vec<String> = groups.into_values().map(|nodes| nodes.join(" ")).collect();
    groups.sort();
    Some(groups.join(" | "))
}
