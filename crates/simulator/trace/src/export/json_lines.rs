//! Writes one JSON object a line.

use std::io::{self, Write};

use serde::Serialize;
use serde_json::ser::{CompactFormatter, Formatter, Serializer};

use super::Exporter;
use crate::RunEvent;

/// Writes each event as a JSON object on a line of its own: its time, its kind, its fields, and `text`, the event in words.
///
/// Whole numbers beyond ±(2^53 − 1) are written as text, because JavaScript would round them.
#[derive(Debug)]
pub struct JsonLines<W> {
    out: W,
}

#[derive(Serialize)]
struct Line<'a> {
    #[serde(flatten)]
    event: &'a RunEvent,
    text: String,
}

impl<W: Write> JsonLines<W> {
    /// Writes to `out`.
    pub fn new(out: W) -> JsonLines<W> {
        JsonLines { out }
    }
}

impl<W: Write> Exporter for JsonLines<W> {
    fn write_event(&mut self, event: &RunEvent) -> io::Result<()> {
        let text = event.what.to_string();
        let mut serializer = Serializer::with_formatter(&mut self.out, ExactNumbers);
        Line { event, text }.serialize(&mut serializer)?;
        self.out.write_all(b"\n")
    }

    fn finish(&mut self) -> io::Result<()> {
        self.out.flush()
    }
}

/// The largest whole number up to which JavaScript represents every whole number exactly.
const EXACT_MAX: u64 = (1 << 53) - 1;

/// Writes compact JSON in which no reader rounds a number.
struct ExactNumbers;

impl Formatter for ExactNumbers {
    fn write_u64<W: ?Sized + Write>(&mut self, writer: &mut W, value: u64) -> io::Result<()> {
        if value > EXACT_MAX { write!(writer, "\"{value}\"") } else { CompactFormatter.write_u64(writer, value) }
    }

    fn write_i64<W: ?Sized + Write>(&mut self, writer: &mut W, value: i64) -> io::Result<()> {
        if value.unsigned_abs() > EXACT_MAX {
            write!(writer, "\"{value}\"")
        } else {
            CompactFormatter.write_i64(writer, value)
        }
    }
}
