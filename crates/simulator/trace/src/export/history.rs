//! Writes the calls of clients as Jepsen does.

use std::collections::BTreeMap;
use std::io::{self, Write};

use ftqueue::{Answer, Operation, QueueError};
use raft_core::Instant;

use super::Exporter;
use crate::{CallNumber, RunEvent, RunEventKind};

/// Writes one EDN map a line: `{:index 0, :time 12000, :type :invoke, :process 0, :f :push, :value [1 42]}`. Times are in nanoseconds.
///
/// A value is a pair: the label or queue, and the pushed item or the answer. The answer is `nil` before the return, and
/// for an empty queue.
///
/// - `:ok`: the call was answered. If the queues refused it, `:error` has the reason. A refusal is no `:fail`: it shows
///   the state of the queues, and checkers drop failed calls.
/// - `:info`: the call may have been applied, or may still be. Its process is never used again, because a process does
///   one thing at a time. The client continues as a new process.
#[derive(Debug)]
pub struct ClientHistory<W> {
    out: W,
    lines: u64,
    /// The process of each client that has no call in progress.
    idle: BTreeMap<u16, u64>,
    processes_begun: u64,
    /// The calls in progress.
    open: BTreeMap<CallNumber, Call>,
}

/// A call in progress.
#[derive(Clone, Debug)]
struct Call {
    client: u16,
    process: u64,
    operation: Operation,
}

impl<W: Write> ClientHistory<W> {
    /// Writes to `out`.
    pub fn new(out: W) -> ClientHistory<W> {
        ClientHistory { out, lines: 0, idle: BTreeMap::new(), processes_begun: 0, open: BTreeMap::new() }
    }

    fn invoked(&mut self, at: Instant, client: u16, number: CallNumber, operation: Operation) -> io::Result<()> {
        let process = self.idle.remove(&client).unwrap_or_else(|| {
            self.processes_begun += 1;
            self.processes_begun - 1
        });
        let call = Call { client, process, operation };
        self.write_line(at, "invoke", &call, "nil", None)?;
        // An earlier call with the same number never returns.
        self.open.insert(number, call);
        Ok(())
    }

    /// Writes the end of a call. Its process can make the client's next call, unless the outcome is unknown.
    fn ended(
        &mut self,
        at: Instant,
        kind: &str,
        number: CallNumber,
        answer: &str,
        error: Option<&str>,
    ) -> io::Result<()> {
        let Some(call) = self.open.remove(&number) else {
            return Ok(());
        };
        if kind != "info" {
            self.idle.insert(call.client, call.process);
        }
        self.write_line(at, kind, &call, answer, error)
    }

    fn write_line(
        &mut self,
        at: Instant,
        kind: &str,
        call: &Call,
        answer: &str,
        error: Option<&str>,
    ) -> io::Result<()> {
        let (index, time, process) = (self.lines, u128::from(at.0) * 1_000, call.process);
        self.lines += 1;
        // The text of an operation has its name, its label or queue, and the items that it pushes.
        let text = call.operation.to_string();
        let mut words = text.splitn(3, ' ');
        let (function, of) = (words.next().unwrap_or_default(), words.next().unwrap_or("nil"));
        let value = match words.next() {
            Some(items) if items.contains(' ') => format!("[{items}]"),
            item => item.unwrap_or(answer).to_owned(),
        };
        let error = error.map_or_default(|error| format!(", :error :{error}"));
        writeln!(
            self.out,
            "{{:index {index}, :time {time}, :type :{kind}, :process {process}, :f :{function}, :value [{of} {value}]{error}}}"
        )
    }
}

impl<W: Write> Exporter for ClientHistory<W> {
    fn write_event(&mut self, event: &RunEvent) -> io::Result<()> {
        let at = event.at;
        match event.what {
            RunEventKind::Invoked { client, call, ref operation } => self.invoked(at, client, call, operation.clone()),
            RunEventKind::Returned { call, result, .. } => match result {
                Ok(Answer::Pushed) => self.ended(at, "ok", call, "nil", None),
                Ok(Answer::Qid(qid)) => self.ended(at, "ok", call, &qid.0.to_string(), None),
                Ok(Answer::Item(item)) => self.ended(at, "ok", call, &item.to_string(), None),
                Ok(Answer::Size(size)) => self.ended(at, "ok", call, &size.to_string(), None),
                Err(QueueError::Empty) => self.ended(at, "ok", call, "nil", None),
                Err(error) => self.ended(at, "ok", call, "nil", Some(keyword(error))),
            },
            RunEventKind::GaveUp { call, .. } => self.ended(at, "info", call, "nil", Some("timeout")),
            _ => Ok(()),
        }
    }

    fn finish(&mut self) -> io::Result<()> {
        self.out.flush()
    }
}

fn keyword(error: QueueError) -> &'static str {
    match error {
        QueueError::LabelTaken { .. } => "label-taken",
        QueueError::LabelOutOfRange => "label-out-of-range",
        QueueError::NoSuchLabel => "no-such-label",
        QueueError::NoSuchQueue => "no-such-queue",
        QueueError::Empty => "empty",
        QueueError::Full => "full",
    }
}
