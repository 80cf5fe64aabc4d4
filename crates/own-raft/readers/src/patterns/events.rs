//! Turns the lines of logs into events, by their patterns.

use std::collections::{BTreeSet, HashMap};

use observed::{
    Append, Builder, Clock, Entry, Event, Guarantee, Kind, Line, Message, MessageKind, Node, Role, Run, Vote,
};

use super::rules::{Patterns, is_role};
use super::shape::{WINS, is_denial, words};
use super::snapshots::Snapshots;
use super::template::Match;
use crate::complaints;
use crate::files::File;
use crate::go_test::{self, TesterLine};
use crate::names::short_names;
use crate::problem::{Notice, Problem};
use crate::scan::{END_LINES, Scan, check_events, drop_if_cut, step_us};
use crate::values::{shortened, within_brackets};

/// The name of the format of such runs.
pub(crate) const FORMAT: &str = "log";
/// How many lines before one without a time are searched for it.
const LINES_BACK: u32 = 200;

/// The lines of one test, or of a whole file.
struct Section {
    builder: Builder,
    is_test: bool,
    /// Whether the program of the tests ends after it, with all its nodes.
    ends_program: bool,
    /// The latest time so far. The tester's lines have none of their own.
    latest_us: Option<i64>,
    /// The number of the first line whose time may not count in that yet.
    unread: u32,
    /// The latest term of each node.
    terms: HashMap<Node, u64>,
    /// The events and the term of each node's latest line. Many programs print the same state again and again.
    previous: HashMap<Node, (Vec<Kind>, Option<u64>)>,
    /// The time of each node's latest event.
    times_us: HashMap<Node, i64>,
    snapshots: Snapshots,
    /// The number of events before the latest line of a passed test.
    passed: usize,
    /// The node of the latest line of a leader.
    leader: Option<Node>,
    /// The number of the last line since then that may end its reign: it has a role but no node, or no pattern reads it.
    doubtful: Option<u32>,
    /// The number of events before the line `... Passed`.
    finished: Option<usize>,
    /// The number of the first line with a lower term than an earlier line of its node.
    falling: Option<u32>,
}

/// A file with its patterns.
struct Log<'a> {
    patterns: &'a Patterns,
    file: &'a File,
    /// The name of its node, if the whole file is one node.
    name: Option<&'a str>,
    /// Whether `sort` may have mixed up the lines of one instant.
    is_sorted: bool,
}

/// The result of reading a line that has events.
#[derive(PartialEq)]
enum Read {
    Added,
    /// Its node's clock counts from the start again, so the line belongs to another run.
    ClockRestarts,
}

impl Section {
    fn new(title: &str, is_test: bool, unread: u32) -> Section {
        Section {
            builder: Builder::new(FORMAT, title),
            is_test,
            ends_program: false,
            latest_us: None,
            unread,
            terms: HashMap::new(),
            previous: HashMap::new(),
            times_us: HashMap::new(),
            snapshots: Snapshots::default(),
            passed: 0,
            leader: None,
            doubtful: None,
            finished: None,
            falling: None,
        }
    }

    /// Returns the time of a line, or else the latest one before it.
    fn time_of(&mut self, patterns: &Patterns, file: &File, line: Line) -> i64 {
        let own = self.read_time(patterns, file, line.number);
        own.unwrap_or_else(|| self.latest_before(patterns, file, line))
    }

    /// Returns the latest time before a line. Reading a time is slow, so that of a line without events is read only now.
    fn latest_before(&mut self, patterns: &Patterns, file: &File, line: Line) -> i64 {
        for number in self.unread.max(line.number.saturating_sub(LINES_BACK))..line.number {
            self.read_time(patterns, file, number);
        }
        self.unread = line.number + 1;
        self.latest_us.unwrap_or(step_us(line))
    }

    fn read_time(&mut self, patterns: &Patterns, file: &File, number: u32) -> Option<i64> {
        let (_, time) = patterns.time(file.line(number)?)?;
        let run = &mut self.builder.run;
        if run.clock == Clock::Order {
            run.clock = time.clock;
            run.events.iter_mut().for_each(|event| event.at_us = time.at_us);
        }
        self.latest_us = self.latest_us.max(Some(time.at_us));
        Some(time.at_us)
    }

    /// Adds a failure. Go prints its message before or after the line `--- FAIL`. Here the message always comes first.
    fn fail(&mut self, at_us: i64, line: Line, text: &str, guarantee: Option<Guarantee>) {
        let kind = Kind::Failure(self.builder.text(text), guarantee);
        self.builder.push(at_us, line, None, None, kind);
        if let [.., head, message] = &mut self.builder.run.events[..]
            && matches!(&head.kind, Kind::Failure(head, _) if head.contains("--- FAIL"))
            && head.line.number + 1 == line.number
            && text.contains(".go:")
        {
            head.at_us = at_us;
            std::mem::swap(head, message);
        }
    }

    /// Turns the messages of a test that has passed into notes. Go prints a remark in the same form as a failure.
    fn pass(&mut self) {
        let events = &mut self.builder.run.events;
        for event in &mut events[self.passed..] {
            if let Kind::Failure(text, None) = &event.kind
                && text.contains(".go:")
            {
                event.kind = Kind::Note(text.clone());
            }
        }
        self.passed = events.len();
    }

    /// Notes a fatal line. It ends the node that has written all lines so far; among several nodes, it is unknown whose line it is.
    fn stop(&mut self, at_us: i64, line: Line) {
        match self.previous.keys().next() {
            Some(&node) if self.previous.len() == 1 => {
                self.previous.clear();
                self.builder.push(at_us, line, Some(node), None, Kind::Stop);
            }
            Some(_) => self.doubtful = Some(line.number),
            None => {}
        }
    }

    fn speakers(&self) -> BTreeSet<Node> {
        self.builder.run.events.iter().filter_map(|event| event.node).collect()
    }
}

/// Reads these files. A file with several nodes is a run of its own, and so is each test in it. All other files are one run together.
pub(crate) fn read(scan: &mut Scan<'_>, files: &[u32], patterns: &Patterns) -> Result<Vec<Run>, Problem> {
    let (mut whole, mut shared, mut count) = (Vec::new(), Builder::new(FORMAT, ""), 0);
    let (has_logs, mut is_shared_cut) = (patterns.has("log"), false);
    for (number, name) in files.iter().zip(short_names(scan.files, files)) {
        let file = scan.file(*number);
        let mut sections = vec![Section::new(if files.len() > 1 { &name } else { "" }, false, 1)];
        let has_tests = go_test::has_tests(file.text());
        let log = Log {
            patterns,
            file,
            name: (patterns.is_file_a_node(files.len()) && !has_tests).then_some(&name),
            is_sorted: file.is_sorted(),
        };
        scan.each_line_by_age(*number, log.is_newest_first(), |line, text| {
            let said = go_test::recognise(text);
            if let Some(TesterLine::Begins(test)) = said {
                let title = if files.len() > 1 { format!("{name}: {test}") } else { test.to_owned() };
                // The nodes of a test start before its title.
                let is_start = |event: &Event| {
                    matches!(event.kind, Kind::Term | Kind::Role(Role::Follower)) && event.term <= Some(1)
                };
                sections.pop_if(|last| !last.is_test && last.builder.run.events.iter().all(is_start));
                if let Some(Section { builder, finished: Some(end), .. }) = sections.last_mut() {
                    builder.run.events.extract_if(*end.., |it| is_start(it)).for_each(drop);
                }
                sections.push(Section::new(&title, true, line.number));
            }
            let mut section = sections.last_mut().expect("there is a section");
            if let Some(TesterLine::Ends) = said {
                (section.is_test, section.ends_program) = (true, true);
                sections.push(Section::new(&format!("{name}:{}", line.number + 1), false, line.number));
                return Ok(());
            }
            if let Some(TesterLine::Passes) = said {
                section.pass();
            }
            if text.starts_with(go_test::PASSED) {
                section.finished = Some(section.builder.run.events.len());
            }
            if has_logs {
                section.snapshots.hear(text);
            }
            let mut first = section.builder.run.events.len();
            // Patterns that a person has written say themselves which line ends a node.
            if patterns.is_guessed() && !has_tests && complaints::is_panic(text) {
                let at_us = section.time_of(patterns, file, line);
                section.stop(at_us, line);
            } else if let Some(TesterLine::Fails(text, guarantee)) = said {
                let at_us = section.latest_before(patterns, file, line);
                section.fail(at_us, line, text, guarantee);
            } else {
                if log.read_line(line, section) == Some(Read::ClockRestarts) {
                    let next = Section::new(&format!("{name}:{}", line.number), section.is_test, line.number);
                    (section, first) = (sections.push_mut(next), 0);
                    log.read_line(line, section);
                }
                if file.may_be_cut(line.number) {
                    drop_if_cut(&mut section.builder, first);
                }
            }
            count += section.builder.run.events.len() - first;
            check_events(count)?;
            Ok(section.builder.check_size()?)
        })?;
        let mut follows_test = false;
        for mut section in sections.into_iter().filter(|section| !section.builder.is_empty()) {
            let leftover = section.falling.filter(|_| follows_test).map(Notice::LeftoverNodes);
            section.builder.run.notices.extend(leftover.map(Notice::text));
            follows_test = section.is_test && !section.ends_program;
            let unread = section
                .doubtful
                .and_then(|number| Some(Notice::UnreadEnd(&file.name, number, shortened(file.line(number)?))));
            section.builder.run.notices.extend(unread.map(Notice::text));
            if section.is_test || section.speakers().len() > 1 {
                section.builder.run.notices.extend(section.snapshots.has_cut.then(|| Notice::ShortenedLogs.text()));
                whole.push(section.builder);
            } else {
                is_shared_cut |= section.snapshots.has_cut;
                shared.absorb(section.builder);
            }
        }
    }
    shared.run.notices.extend(is_shared_cut.then(|| Notice::ShortenedLogs.text()));
    whole.push(shared);
    // A guess that finds neither a role nor a term has read something else than the log of a Raft.
    let is_of_raft = |event: &Event| match &event.kind {
        Kind::Role(_) | Kind::Term => true,
        Kind::Failure(text, guarantee) => guarantee.is_some() || text.contains("--- FAIL"),
        _ => false,
    };
    whole.retain(|builder| {
        let (run, is_test) = (&builder.run, builder.run.title.contains("Test ("));
        let has_context = run.clock != Clock::Order || patterns.names_nodes() || files.len() > 1;
        let is_guess_sound = run.events.iter().any(|it| is_of_raft(it) && (has_context || it.node.is_none()));
        !builder.is_empty() && (!patterns.is_guessed() || is_guess_sound || is_test)
    });
    whole.into_iter().map(|builder| finish(builder, patterns)).collect()
}

fn finish(mut builder: Builder, patterns: &Patterns) -> Result<Run, Problem> {
    // One line says `S1`, and another one `1`.
    let speakers: BTreeSet<Node> = builder.run.events.iter().filter_map(|event| event.node).collect();
    for other in (0..builder.run.nodes.len() as u32).map(Node).filter(|node| !speakers.contains(node)) {
        let number = |node: Node| builder.run.name(node).trim_start_matches(|it: char| !it.is_ascii_digit());
        let same: Vec<Node> =
            speakers.iter().copied().filter(|it| !number(other).is_empty() && number(*it) == number(other)).collect();
        if let [speaker] = same[..] {
            builder.merge(other, speaker);
        }
    }
    let run = &mut builder.run;
    run.evidence.is_guessed = patterns.is_guessed();
    run.notices.extend(run.title.contains("Test (").then(|| Notice::OfCourse.text()));
    run.notices.extend(patterns.is_guessed().then(|| Notice::Guessed.text()));
    Ok(builder.finish()?)
}

impl Log<'_> {
    fn time_us(&self, number: u32) -> Option<i64> {
        Some(self.patterns.time(self.file.line(number)?)?.1.at_us)
    }

    /// Reports whether the newest line comes first. Compares nearby lines of one node, because the clocks of two nodes can differ, and
    /// the clock of a loop of tests starts again and again.
    fn is_newest_first(&self) -> bool {
        let node = |number: u32| self.patterns.find("node", self.file.line(number)?)?.get("node");
        let step = |number: u32| {
            let (own_us, own_node) = (self.time_us(number)?, node(number));
            let next = (number + 1..number + 10).filter(|it| node(*it) == own_node);
            let next_us = next.filter_map(|it| self.time_us(it)).find(|it| *it != own_us)?;
            Some((next_us - own_us).signum())
        };
        self.file.some_lines().filter_map(step).sum::<i64>() < 0
    }

    fn read_line(&self, line: Line, section: &mut Section) -> Option<Read> {
        let Log { patterns, file, .. } = *self;
        let text = file.line(line.number)?;
        let builder = &mut section.builder;
        let happenings = patterns.happenings(text);
        let in_happenings = |field| happenings.iter().find_map(|(_, found)| found.get(field));
        let anywhere = |field| in_happenings(field).or_else(|| patterns.find(field, text)?.get(field));
        // In a pattern for an entry, the term is the entry's.
        let own_terms = happenings.iter().filter(|(name, _)| !["append", "apply"].contains(name));
        let term = own_terms.into_iter().find_map(|(_, found)| found.number("term"));
        let term = term.or_else(|| patterns.find("term", text)?.number("term"));
        if happenings.is_empty()
            && patterns.is_guessed()
            && line.number + END_LINES > file.lines()
            && may_end_reign(text)
            && section.leader.is_some_and(|leader| anywhere("node").or(self.name) == Some(builder.run.name(leader)))
        {
            section.doubtful = Some(line.number);
        }
        if happenings.is_empty() && term.is_none() || happenings.iter().any(|(name, _)| *name == "ignore") {
            return None;
        }
        let (name, role) = (anywhere("node").or(self.name), happenings.iter().find(|(name, _)| is_role(name)));
        if name.is_none() && role.is_some() {
            section.doubtful = Some(line.number);
        }
        let node = builder.node(name?);
        let known_term = section.terms.get(&node).copied();
        let (mut kinds, mut has_stepped_down) = (Vec::new(), false);
        for (name, found) in &happenings {
            let lacks_index = *name == "log" && found.get("index").is_none();
            let kind = kind_of(name, found, node, term, text, patterns, builder);
            kinds.extend(kind.filter(|kind| match kind {
                Kind::Append(log) if lacks_index => section.snapshots.is_whole(node, &log.entries),
                _ => true,
            }));
        }
        if let Some((_, found)) = role.filter(|_| kinds.contains(&Kind::Role(Role::Leader))) {
            section.doubtful = None;
            let is_change = section.leader.replace(node) != Some(node);
            let has_led =
                section.previous.get(&node).is_some_and(|(kinds, _)| kinds.contains(&Kind::Role(Role::Leader)));
            // A node that wins again after another has stepped down in between, also if no line says so.
            let is_victory = || WINS.iter().any(|it| text[found.range.clone()].to_lowercase().contains(it));
            has_stepped_down = is_change && has_led && term.is_none() && is_victory();
            if has_stepped_down {
                kinds.insert(0, Kind::Role(Role::Follower));
            }
        }
        let has_own_term = kinds.iter().any(|kind| matches!(kind, Kind::Role(_) | Kind::Start { .. }));
        if let Some(term) = term {
            if Some(term) < known_term {
                section.falling.get_or_insert(line.number);
            }
            section.terms.insert(node, if has_own_term { term } else { term.max(known_term.unwrap_or(0)) });
            kinds.extend(kinds.is_empty().then_some(Kind::Term));
        }
        let said = (kinds, term);
        let is_state = |kind: &Kind| matches!(kind, Kind::Term | Kind::Role(_) | Kind::Length(_) | Kind::Commit(_));
        if section.previous.get(&node) == Some(&said) && said.0.iter().all(is_state) {
            return None;
        }
        let at_us = section.time_of(patterns, file, line);
        let before_us = section.times_us.insert(node, at_us).unwrap_or(at_us);
        if section.builder.run.clock == Clock::Seconds && at_us < (before_us - 1_000_000).max(before_us / 2 - 100_000) {
            return Some(Read::ClockRestarts);
        }
        let is_tied = || [line.number - 1, line.number + 1].map(|it| self.time_us(it)).contains(&Some(at_us));
        let is_in_doubt = |kind: &Kind| matches!(kind, Kind::Append(_)) && self.is_sorted && is_tied();
        for kind in said.0.iter().filter(|kind| !is_in_doubt(kind)).cloned() {
            // A leader without a term keeps none: many candidates print theirs before they raise it.
            let is_inferred = has_stepped_down && kind == Kind::Role(Role::Follower);
            section.builder.push(at_us, line, Some(node), term, kind).is_inferred = is_inferred;
        }
        section.previous.insert(node, said);
        Some(Read::Added)
    }
}

fn may_end_reign(line: &str) -> bool {
    let lower = line.to_lowercase();
    let has = |parts: &[&str]| parts.iter().any(|part| lower.contains(part));
    has(&["to follower", "resign", "demot", "crash", "kill", "disconnect", "退", "不再"])
        || has(&["leader"]) && words(&lower).any(|word| is_denial(&word))
}

fn kind_of(
    name: &str,
    found: &Match<'_>,
    node: Node,
    term: Option<u64>,
    line: &str,
    patterns: &Patterns,
    builder: &mut Builder,
) -> Option<Kind> {
    let append = |index, entries, is_end| {
        let previous_term = None;
        Kind::Append(Box::new(Append { index, previous_term, entries, is_end }))
    };
    Some(match name {
        "start" => Kind::Start { may_be_empty: false },
        "stop" => Kind::Stop,
        "vote" => Kind::Vote(Box::new(Vote {
            voter: node,
            candidate: builder.node(found.get("for")?),
            term: term?,
            is_sent: true,
            logs: None,
        })),
        "log" => {
            let (_, template) = patterns.rules.iter().find(|(name, _)| *name == "entry")?;
            let log = within_brackets(found.get("log")?);
            let entries: Vec<Entry> = template.find_all(log).map(|found| entry_of(&found, builder)).collect();
            // A log that the pattern cannot read is not an empty one.
            if entries.is_empty() && log.contains(char::is_alphanumeric) {
                return None;
            }
            append(found.number("index").unwrap_or(patterns.first_index), entries, true)
        }
        "append" => append(found.number("index")?, vec![entry_of(found, builder)], false),
        "length" => Kind::Length(found.number("last")?),
        "commit" => Kind::Commit(found.number("index")?),
        "apply" => Kind::Apply(found.number("index")?, Box::new(entry_of(found, builder))),
        "send" => Kind::Send(Box::new(Message::new(builder.node(found.get("to")?), MessageKind::Other, term))),
        "warning" => Kind::Warning(builder.text(shortened(&line[found.range.clone()]))),
        _ => Kind::Role(match &found.get("role").unwrap_or(name).to_ascii_lowercase()[..1] {
            "l" => Role::Leader,
            "c" => Role::Candidate,
            "p" => Role::PreCandidate,
            _ => Role::Follower,
        }),
    })
}

fn entry_of(found: &Match<'_>, builder: &mut Builder) -> Entry {
    Entry { term: found.number("term"), command: found.get("command").map(|command| builder.text(command)) }
}
