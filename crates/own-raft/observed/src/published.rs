//! The published format *raft-events*: one JSON object a line. `docs/reference/raft-events.md` describes it.

use std::collections::{BTreeSet, HashMap};
use std::io::{self, Write};

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::builder::{Builder, TooLarge};
use crate::clock::Clock;
use crate::event::{Append, Entry, Kind, Message, MessageKind, Position, Role, Text, Vote};
use crate::history::{Call, Moment, Operation, Outcome};
use crate::line::Line;
use crate::run::Run;

/// The version that this build writes, and the highest that it reads.
pub const VERSION: u64 = 1;
/// The name of the format.
pub const NAME: &str = "raft-events";

macro_rules! record {
    ($( $(#[$attribute:meta])+ $field:ident: $kind:ty, )+) => {
        /// One line. Each kind uses some of the fields.
        #[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
        pub struct Record {
            /// The version of the format.
            pub version: u64,
            /// The name of the node or the client: a text or a number. It is empty for what concerns the whole cluster.
            pub node: Value,
            /// What happened.
            pub kind: String,
            $( $(#[$attribute])+ #[serde(skip_serializing_if = "Option::is_none")] pub $field: Option<$kind>, )+
        }
    };
}

record! {
    /// The time in seconds, or as a date in text.
    time: Value,
    /// The node's term.
    term: u64,
    /// The node's role.
    role: Role,
    /// The candidate that gets a vote.
    #[serde(rename = "for")]
    candidate: Value,
    /// Whether a vote has left its node. Without this field, it has.
    sent: bool,
    /// Where the voter's log ends.
    log: Position,
    /// Where the candidate's log ends.
    candidate_log: Position,
    /// An index of the log.
    index: u64,
    /// The term of the entry before `index`.
    previous_term: u64,
    /// The term of the entry at `index`.
    entry_term: u64,
    /// The entries from `index` on.
    entries: Vec<RecordedEntry>,
    /// The command at `index`.
    command: Value,
    /// The receiver of a message or a call.
    to: Value,
    /// The sender of a message.
    from: Value,
    /// The kind of a message.
    message: MessageKind,
    /// The term in a message.
    message_term: u64,
    /// The sender's number for a message.
    id: u64,
    /// Whether an answer agrees.
    ok: bool,
    /// The terms of the entries in a message.
    entry_terms: Vec<u64>,
    /// The operation of a call.
    f: String,
    /// The register of a call.
    key: Value,
    /// The argument or the result of a call, or a state.
    value: Value,
    /// How a call ended.
    outcome: Outcome,
    /// The number of voters, in a file with all messages.
    voters: usize,
    /// Words for people.
    text: String,
    /// The rule that a wrong step breaks.
    rule: String,
    /// Whether the writer has concluded this from messages.
    inferred: bool,
    /// The program's own message behind this record. A finding can have several, one a line.
    original: String,
}

/// An entry in a [`Record`].
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct RecordedEntry {
    /// The term of the entry.
    pub term: Option<u64>,
    /// Its command: any JSON.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub command: Option<Value>,
}

impl Record {
    /// Returns a record with the required fields and a time.
    pub fn new(at_us: u64, node: &str, kind: &str) -> Record {
        Record {
            version: VERSION,
            node: node.into(),
            kind: kind.to_owned(),
            time: Some((at_us as f64 / 1e6).into()),
            ..Record::default()
        }
    }

    /// Writes the record as a line.
    ///
    /// # Errors
    /// Those of the output.
    pub fn write(&self, mut out: impl Write) -> io::Result<()> {
        serde_json::to_writer(&mut out, self)?;
        out.write_all(b"\n")
    }
}

/// Turns records into a run. Add the records of each file in the order of its lines.
#[derive(Debug, Default)]
pub struct Reader {
    /// The run so far.
    pub builder: Builder,
    /// Whether a line could not be read, so that any event may be missing.
    pub has_gaps: bool,
    /// The time of the latest record of each node in each file, and of the latest of all.
    latest_us: HashMap<(u32, String), i64>,
    previous: (u32, i64),
    /// The position of each client's open call.
    open: HashMap<String, usize>,
    moments: u32,
    own_lines: u32,
    files_with_calls: BTreeSet<u32>,
}

impl Reader {
    /// Adds a record. `time` is the meaning of its field `time`.
    ///
    /// # Errors
    /// Returns the name of a field that this kind of record needs.
    pub fn add(&mut self, record: &Record, line: Line, time: Option<(Clock, i64)>) -> Result<(), &'static str> {
        let name = plain(&record.node);
        let at_us = self.time_of(&name, line, time);
        if let "call" | "return" = record.kind.as_str() {
            return self.add_call(record, name, line, at_us);
        }
        let node = (!name.is_empty()).then(|| self.builder.node(&name));
        let builder = &mut self.builder;
        let text = |builder: &mut Builder| builder.text(record.text.as_deref().unwrap_or(&record.kind));
        let index = record.index.ok_or("index");
        let kind = match record.kind.as_str() {
            "start" => {
                builder.run.evidence.has_starts = true;
                Ok(Kind::Start { may_be_empty: false })
            }
            "stop" => Ok(Kind::Stop),
            "wipe" => Ok(Kind::Wipe),
            "reset" => Ok(Kind::Reset),
            "role" => record.role.map(Kind::Role).ok_or("role"),
            "vote" => vote(record, builder),
            "forget_vote" => Ok(Kind::ForgetsVote),
            "state" => index.and_then(|index| {
                let state = text_of(record.value.as_ref(), builder).ok_or("value")?;
                Ok(Kind::State(index, state))
            }),
            "append" => append(record, builder),
            "truncate" => index.map(Kind::Truncate),
            "snapshot" => index.and_then(|index| {
                let term = record.entry_term.ok_or("entry_term")?;
                Ok(Kind::Snapshot(Position { term, index }))
            }),
            "commit" => index.map(Kind::Commit),
            "apply" => {
                index.map(|index| Kind::Apply(index, Box::new(entry(record.entry_term, &record.command, builder))))
            }
            "send" => message(record, &record.to, builder).map(Kind::Send).ok_or("to"),
            "receive" => message(record, &record.from, builder).map(Kind::Receive).ok_or("from"),
            "fault" => Ok(Kind::Fault(text(builder))),
            "heal" => Ok(Kind::Heal(record.text.as_ref().map(|text| builder.text(text)))),
            "warning" => Ok(Kind::Warning(text(builder))),
            "failure" => Ok(Kind::Failure(text(builder), None)),
            "wrong_step" => {
                (record.rule.as_ref().ok_or("rule")).map(|rule| Kind::WrongStep(text(builder), builder.text(rule)))
            }
            "stall" => Ok(Kind::Stall(text(builder))),
            "all_messages" => {
                builder.run.evidence.all_messages_of = record.voters;
                Ok(Kind::Note(text(builder)))
            }
            _ => Ok(Kind::Note(text(builder))),
        };
        // Only three fields are required. A record without what its kind needs still gets its mark.
        let missing = kind.as_ref().err().copied();
        let kind = kind.unwrap_or_else(|_| Kind::Note(text(builder)));
        builder.push(at_us, line, node, record.term, kind).is_inferred = record.inferred == Some(true);
        missing.map_or(Ok(()), Err)
    }

    /// Adds a record that this program has made, as the next line of file 0. Reports whether there is room for more.
    pub fn add_own(&mut self, record: &Record) -> bool {
        self.own_lines += 1;
        let time = record.time.as_ref().and_then(Value::as_f64).map(Clock::of_seconds);
        let (file, number) = (0, self.own_lines);
        // A run can begin while a call is open. Its answer has no meaning then.
        let _ = self.add(record, Line { file, number }, time);
        self.builder.check_size().is_ok()
    }

    /// Returns the time of a record. The lines of a node are in order, even if its clock is not.
    fn time_of(&mut self, name: &str, line: Line, time: Option<(Clock, i64)>) -> i64 {
        let run = &mut self.builder.run;
        let at_us = match time {
            Some((clock, at_us)) => {
                if run.clock == Clock::Order {
                    run.clock = clock;
                    run.events.iter_mut().for_each(|event| event.at_us = at_us);
                    let moments = run.calls.iter_mut().flat_map(|call| call.ended.iter_mut().chain([&mut call.began]));
                    moments.for_each(|moment| moment.at_us = at_us);
                    self.latest_us.clear();
                }
                at_us
            }
            None if run.clock == Clock::Order => i64::from(line.number) * Clock::STEP_US,
            None if self.previous.0 == line.file => self.previous.1,
            None => run.events.first().map_or(self.previous.1, |event| event.at_us),
        };
        let latest_us = self.latest_us.entry((line.file, name.to_owned())).or_insert(at_us);
        *latest_us = at_us.max(*latest_us);
        self.previous = (line.file, *latest_us);
        *latest_us
    }

    fn add_call(&mut self, record: &Record, client: String, line: Line, at_us: i64) -> Result<(), &'static str> {
        self.moments += 1;
        self.files_with_calls.insert(line.file);
        let order = self.moments;
        let (moment, builder) = (Moment { at_us, line, order }, &mut self.builder);
        let value = record.value.as_ref();
        if record.kind == "return" {
            let position = self.open.remove(&client).ok_or("call")?;
            let read = text_of(value, builder);
            let call = &mut builder.run.calls[position];
            (call.outcome, call.ended) = (record.outcome.ok_or("outcome")?, Some(moment));
            if let Operation::Read(result) = &mut call.operation {
                *result = read;
            }
            return Ok(());
        }
        let operation = match (record.f.as_deref().ok_or("f")?, value.and_then(Value::as_array).map(Vec::as_slice)) {
            ("read", _) => Operation::Read(None),
            ("write", _) => Operation::Write(text_of(value, builder)),
            ("cas", Some([from, to])) => Operation::Cas(text_of(Some(from), builder), text_of(Some(to), builder)),
            (other, _) => Operation::Other(builder.text(record.text.as_deref().unwrap_or(other))),
        };
        let call = Call {
            client: builder.text(&client),
            server: text_of(record.to.as_ref(), builder),
            key: text_of(record.key.as_ref(), builder),
            operation,
            outcome: Outcome::Unknown,
            began: moment,
            ended: None,
        };
        self.open.insert(client, builder.run.calls.len());
        builder.run.calls.push(call);
        Ok(())
    }

    /// Returns the run.
    ///
    /// # Errors
    /// It exceeds a limit.
    pub fn finish(mut self) -> Result<Run, TooLarge> {
        let run = &mut self.builder.run;
        run.format = NAME;
        // Lines that were sorted by client are not in the order of their times.
        let moments = run.calls.iter().flat_map(|call| call.ended.into_iter().chain([call.began]));
        let mut moments: Vec<Moment> = moments.collect();
        moments.sort_unstable_by_key(|moment| moment.order);
        let is_in_order = self.files_with_calls.len() <= 1 && moments.is_sorted_by_key(|moment| moment.at_us);
        let evidence = &mut run.evidence;
        evidence.has_whole_logs = !self.has_gaps && evidence.all_messages_of.is_none();
        evidence.has_starts &= evidence.has_whole_logs;
        evidence.all_messages_of.take_if(|_| self.has_gaps);
        evidence.lacks_calls = self.has_gaps || !is_in_order;
        self.builder.finish()
    }
}

/// Returns a JSON text without its quotation marks, and any other value as JSON.
fn plain(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

fn text_of(value: Option<&Value>, builder: &mut Builder) -> Option<Text> {
    let mut value = value.filter(|value| !value.is_null())?.clone();
    // Two nodes can write the keys of one command in different orders.
    value.sort_all_objects();
    if let Some(whole) = value.as_f64().filter(|number| value.is_f64() && number.fract() == 0.0 && number.abs() < 1e15)
    {
        value = (whole as i64).into();
    }
    Some(builder.text(&plain(&value)))
}

fn entry(term: Option<u64>, command: &Option<Value>, builder: &mut Builder) -> Entry {
    let command = text_of(command.as_ref(), builder);
    Entry { term, command }
}

fn vote(record: &Record, builder: &mut Builder) -> Result<Kind, &'static str> {
    Ok(Kind::Vote(Box::new(Vote {
        term: record.term.ok_or("term")?,
        voter: builder.node(&plain(&record.node)),
        candidate: builder.node(&plain(record.candidate.as_ref().ok_or("for")?)),
        is_sent: record.sent != Some(false),
        logs: record.log.zip(record.candidate_log).map(Into::into),
    })))
}

fn append(record: &Record, builder: &mut Builder) -> Result<Kind, &'static str> {
    let entries = record.entries.as_ref().ok_or("entries")?.iter();
    Ok(Kind::Append(Box::new(Append {
        index: record.index.ok_or("index")?,
        previous_term: record.previous_term,
        entries: entries.map(|it| entry(it.term, &it.command, builder)).collect(),
        is_end: false,
    })))
}

fn message(record: &Record, peer: &Option<Value>, builder: &mut Builder) -> Option<Box<Message>> {
    let previous = record.index.zip(record.previous_term);
    Some(Box::new(Message {
        peer: builder.node(&plain(peer.as_ref()?)),
        kind: record.message.unwrap_or_default(),
        term: record.message_term,
        id: record.id,
        is_ok: record.ok,
        previous: previous.map(|(index, term)| Position { term, index: index.saturating_sub(1) }),
        entry_terms: record.entry_terms.clone().unwrap_or_default(),
    }))
}
