//! Draws the logs of all nodes as the paper does: a row for each node, and the term in each entry.

use cluster::node::Node;
use ftqueue::{Command, shortened};
use raft_core::{Instant, LogIndex, NodeId, Payload};
use timeline::{OVERVIEW, Palette, Pen, Surface};
use translation::Translator;

use crate::recording::Recording;
use crate::run::Run;

/// The most entries that are drawn, and the most that have room for their commands.
const COLUMNS_MAX: u64 = 48;
const WORDED_MAX: u64 = 16;
/// The width of the names, the height of a row, and the width of a column with and without commands. In pixels.
const NAMES_PX: f64 = 150.0;
const ROW_PX: f64 = 40.0;
const COLUMN_PX: (f64, f64) = (72.0, 26.0);
/// The least width, which leaves room for the caption, in pixels.
const WIDTH_PX_MIN: f64 = 560.0;
/// The most letters of a command.
const LETTERS_MAX: usize = 10;

/// The logs at one instant.
pub(super) struct LogTable {
    /// Each node, whether it runs, and its state. That of a node that is down is from its disk.
    rows: Vec<(NodeId, bool, Option<Node>)>,
    first: LogIndex,
    last: LogIndex,
}

impl LogTable {
    pub(super) fn at(recording: &Recording, run: &Run, at: Instant) -> LogTable {
        let cluster = recording.run_at(run, at).checked_run.tape.cluster_at(at);
        let row = |(id, node): (NodeId, Option<Node>)| {
            let disk = || Some(recording.disk_at(run, id, at)?.starts_as);
            (id, node.is_some(), node.or_else(disk))
        };
        let rows: Vec<_> = cluster.nodes.into_iter().map(row).collect();
        let views = || rows.iter().filter_map(|(.., node)| node.as_ref().map(Node::view));
        let last = views().map(|view| view.last_index()).max().unwrap_or_default();
        let oldest = views().map(|view| view.snapshot_index()).min().unwrap_or_default();
        let first = oldest.max(LogIndex(last.0.saturating_sub(COLUMNS_MAX))).next();
        LogTable { rows, first, last }
    }

    pub(super) fn caption(&self) -> String {
        match self.first {
            LogIndex(1) => "The logs, with the term of each entry. A filled entry is known to be committed.".to_owned(),
            first => format!(
                "The logs from entry {first} on, with the term of each entry. A filled entry is known to be committed."
            ),
        }
    }

    fn columns(&self) -> u64 {
        self.last.next().0.saturating_sub(self.first.0)
    }

    fn column_px(&self) -> f64 {
        if self.columns() <= WORDED_MAX {
            COLUMN_PX.0
        } else {
            COLUMN_PX.1
        }
    }

    pub(super) fn size(&self) -> (f64, f64) {
        let width = NAMES_PX + self.columns() as f64 * self.column_px() + 10.0;
        (
            width.max(WIDTH_PX_MIN),
            OVERVIEW + 28.0 + self.rows.len() as f64 * ROW_PX,
        )
    }

    pub(super) fn paint(&self, surface: &mut impl Surface, palette: &Palette, translator: &Translator) {
        let x = |index: LogIndex| NAMES_PX + (index.0 - self.first.0) as f64 * self.column_px();
        let indexes = || (self.first.0..=self.last.0).map(LogIndex);
        // Narrow columns have no room for each of several long numbers.
        let is_numbered =
            |index: &LogIndex| self.columns() <= WORDED_MAX || self.last.0 < 1_000 || index.0.is_multiple_of(4);
        for index in indexes().filter(is_numbered) {
            surface.text(
                Pen::new(&palette.dim),
                &index.to_string(),
                x(index) + 4.0,
                OVERVIEW + 16.0,
            );
        }
        for (position, (id, runs, node)) in self.rows.iter().enumerate() {
            let y = OVERVIEW + 22.0 + position as f64 * ROW_PX;
            surface.text(
                Pen::new(&palette.ink),
                &translator.text(&id.to_string()),
                10.0,
                y + 14.0,
            );
            let Some(view) = node.as_ref().map(Node::view) else {
                continue;
            };
            let role = if *runs {
                view.role.to_string()
            } else {
                "crashed".to_owned()
            };
            let state = translator.text(&format!("{role} · {}", view.term));
            surface.text(Pen::new(&palette.dim), &state, 10.0, y + 28.0);
            for index in indexes().filter(|index| *index <= view.last_index()) {
                let (left, width, height) = (x(index), self.column_px() - 3.0, ROW_PX - 6.0);
                let Some(entry) = view.entry(index) else {
                    surface.rectangle(Pen::new(&palette.line), [left, y, width, height]);
                    continue;
                };
                let (colour, is_committed) = (palette.term(entry.term), index <= view.commit_index);
                surface.rectangle(Pen::new(colour), [left, y, width, height]);
                if !is_committed {
                    surface.rectangle(
                        Pen::new(&palette.panel),
                        [left + 1.0, y + 1.0, width - 2.0, height - 2.0],
                    );
                }
                let ink = Pen::new(if is_committed { &palette.panel } else { colour });
                surface.text(ink, &entry.term.0.to_string(), left + 5.0, y + 14.0);
                if self.columns() <= WORDED_MAX {
                    let words = shortened(&translator.text(&words(&entry.payload)), LETTERS_MAX);
                    surface.text(ink, &words, left + 5.0, y + 28.0);
                }
            }
        }
    }
}

fn words(payload: &Payload<Command>) -> String {
    match payload {
        Payload::NoOp => "no-op".to_owned(),
        Payload::Configuration(_) => "members".to_owned(),
        Payload::Command(Command::Write { write, .. }) => write.short().replace("create_queue", "create"),
        Payload::Command(Command::OpenSession { .. } | Command::OpenKeyedSession { .. }) => "new client".to_owned(),
        Payload::Command(Command::RaiseQueueLimit | Command::NameHistory { .. }) => String::new(),
    }
}
