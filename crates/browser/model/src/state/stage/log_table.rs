//! The logs as one table: a row for each node, and equal indexes below each other.
//!
//! Widths are in tenths of the height of a letter, and include the gap after a cell.

use ftqueue::Command;
use raft_core::{LogIndex, NodeId, Payload, Term};
use story::cluster::{Cluster, Node};
use story::write_words;

use crate::state::logs::entry::{repeated, short};

const SLIVER_WIDTH: u32 = 8;
const DOT_WIDTH: u32 = 14;
const MARK_WIDTH: u32 = 21;
/// The width of a cell with a text: for each letter, around them, and at least.
const LETTER_WIDTH: u32 = 7;
const PADDING_WIDTH: u32 = 10;
const TEXT_WIDTH_MIN: u32 = 28;

/// The width of a number that stands alone: for each digit, and around them.
const DIGIT_WIDTH: u32 = 6;
const NUMBER_PADDING_WIDTH: u32 = 8;
/// The least width of a cell with a term. The twelve columns of the paper's figure 7 then fit a narrow table.
const TERM_WIDTH_MIN: u32 = 17;

/// The room around the digits of the term that an entry carries.
const BADGE_PADDING_WIDTH: u32 = 7;

/// The width of a snapshot with its word, and with its sign alone. The word needs a table of three times its width.
pub const SNAPSHOT_WORD_WIDTH: u32 = 60;
const SNAPSHOT_SIGN_WIDTH: u32 = 21;

/// How much the table says of an entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Detail {
    /// What it does.
    Plain,
    /// Also its index, and whether it is flushed. Lessons speak of both.
    Indexes,
    /// Likewise, and each entry has a word in place of a mark.
    Words,
    /// Likewise, but with its term in place of what it does, as in the paper's figures.
    Terms,
}

/// The end of all logs.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LogTable {
    /// The width of the counts of earlier entries. It is 0 if the table shows the whole logs.
    pub fold_width: u32,
    /// The terms above the columns, each with its width. Where logs differ, there is none, and each entry has its own.
    pub terms: Vec<(Option<Term>, u32)>,
    /// The index of each column with its width, unless the table is plain.
    pub indexes: Vec<(LogIndex, u32)>,
    /// A row for each member. With indexes, a removed node keeps its row while it runs.
    pub rows: Vec<Row>,
}

/// The log of one node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Row {
    /// The node.
    pub id: NodeId,
    /// The number of its entries before the first column.
    pub folded: u64,
    /// Its other entries. What it lacks has no cell.
    pub cells: Vec<Cell>,
    /// The last entry of its snapshot, and the width of the box that stands for all entries up to that one.
    pub snapshot: Option<(LogIndex, u32)>,
}

/// An entry of a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cell {
    /// Its index.
    pub index: LogIndex,
    /// The width of its column.
    pub width: u32,
    /// Its term, unless a snapshot replaces it.
    pub term: Option<Term>,
    /// Whether it carries its term beside its sign, because the logs differ here.
    pub shows_term: bool,
    /// What it does.
    pub content: Content,
    /// Whether the node knows that it is committed. A crash erases that, except for the entries of a snapshot.
    pub is_committed: bool,
    /// Whether the table marks it as only in the node's memory.
    pub is_unflushed: bool,
}

impl Cell {
    /// Says what the entry is. Only Raft's own rules make a committed entry final.
    pub fn tooltip(&self, cluster: &Cluster) -> &'static str {
        match self.content {
            Content::Term(_) => "The term of this entry",
            Content::InSnapshot => "An old entry, kept only as its result",
            Content::SetUp => "An entry that prepares a client or a queue",
            Content::NoOp => "The first entry of a new leader",
            Content::Word(_) => "",
            Content::Members => "An entry that changes the members",
            Content::NewDisk => "An entry that admits the new disk of a node",
            Content::Repeat(_) => "The client sent this request again",
            Content::Write(_) if !self.is_committed => "An entry that this node does not know to be final",
            Content::Write(_) if cluster.follows_raft() => "A committed entry: it is final",
            Content::Write(_) => "An entry that this node believes to be final",
        }
    }
}

/// What an entry does.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Content {
    /// A snapshot replaces it.
    InSnapshot,
    /// It prepares a client or a queue.
    SetUp,
    /// It is the first entry of a leader.
    NoOp,
    /// It changes the members.
    Members,
    /// It admits the new disk of a member.
    NewDisk,
    /// It is a push or a pop, with this sign.
    Write(String),
    /// It repeats an earlier push or pop, because the client sent that again.
    Repeat(String),
    /// The table shows this word in place of a mark.
    Word(String),
    /// The table shows this term in its place. That is all that the entries of given logs have.
    Term(Term),
}

impl Content {
    fn of(node: &Node, index: LogIndex, detail: Detail) -> Option<Content> {
        let entry = node.entry(index)?;
        let continues_term = || node.entry(index.prev()).is_some_and(|before| before.term == entry.term);
        let content = match &entry.payload {
            _ if detail == Detail::Terms => Content::Term(entry.term),
            Payload::NoOp if continues_term() => Content::Term(entry.term),
            Payload::NoOp => Content::NoOp,
            Payload::Configuration(_) => Content::Members,
            Payload::Command(Command::Write { write, .. }) => match write_words::sign(write) {
                sign if sign.is_empty() => Content::SetUp,
                sign if repeated(node, index).is_some() => Content::Repeat(sign),
                sign => Content::Write(sign),
            },
            Payload::Command(Command::AdmitDisk { .. }) => Content::NewDisk,
            Payload::Command(_) => Content::SetUp,
        };
        Some(match content {
            Content::SetUp | Content::Members | Content::NewDisk if detail == Detail::Words => {
                Content::Word(short(entry))
            }
            content => content,
        })
    }

    fn width(&self) -> u32 {
        match self {
            Content::InSnapshot => SLIVER_WIDTH,
            Content::SetUp => DOT_WIDTH,
            Content::NoOp | Content::Members | Content::NewDisk => MARK_WIDTH,
            Content::Write(sign) => text_width(sign.len()),
            Content::Word(word) => word.len() as u32 * DIGIT_WIDTH + NUMBER_PADDING_WIDTH,
            Content::Repeat(sign) => text_width(sign.len() + 2),
            Content::Term(term) => number_width(term.0).max(TERM_WIDTH_MIN),
        }
    }
}

/// Returns the sign of a node's entry in the table, if that alone says what the entry does.
pub fn sign(node: &Node, index: LogIndex) -> Option<String> {
    match &node.entry(index)?.payload {
        Payload::NoOp => (Content::of(node, index, Detail::Plain)? == Content::NoOp).then(|| "★".to_owned()),
        Payload::Command(Command::Write { write, .. }) => {
            Some(write_words::sign(write)).filter(|sign| !sign.is_empty())
        }
        _ => None,
    }
}

fn text_width(letters: usize) -> u32 {
    (letters as u32 * LETTER_WIDTH + PADDING_WIDTH).max(TEXT_WIDTH_MIN)
}

fn number_width(number: u64) -> u32 {
    number.to_string().len() as u32 * DIGIT_WIDTH + NUMBER_PADDING_WIDTH
}

/// The entries of all rows at one index.
struct Column {
    index: LogIndex,
    width: u32,
    /// The terms of its entries, the earliest first.
    terms: Vec<Term>,
    /// Whether the logs differ here or before, so that each entry must show its term.
    is_disputed: bool,
    /// For each row, the entry of its log.
    contents: Vec<Option<Content>>,
}

impl Column {
    /// Returns the column at an index, unless no log has an entry there.
    fn of(nodes: &[&Node], index: LogIndex, detail: Detail) -> Option<Column> {
        let mut terms: Vec<Term> = Vec::new();
        for term in nodes.iter().filter_map(|node| Some(node.entry(index)?.term)) {
            if let Err(position) = terms.binary_search(&term) {
                terms.insert(position, term);
            }
        }
        let contents: Vec<_> = nodes.iter().map(|node| Content::of(node, index, detail)).collect();
        // Two logs that differ in their last common entry also differ in all that follows.
        let differs_from = |node: &Node, other: &Node| {
            let common = other.last_index().min(index);
            node.entry(common).zip(other.entry(common)).is_some_and(|(own, other)| own.term != other.term)
        };
        let mut holders = nodes.iter().filter(|node| node.entry(index).is_some());
        let is_disputed =
            detail != Detail::Terms && holders.any(|node| nodes.iter().any(|other| differs_from(node, other)));
        let badge = terms
            .last()
            .filter(|_| is_disputed)
            .map_or(0, |term| term.0.to_string().len() as u32 * DIGIT_WIDTH + BADGE_PADDING_WIDTH);
        let widths = contents.iter().flatten().map(Content::width);
        let index_width = if detail == Detail::Plain { 0 } else { number_width(index.0) };
        Some(Column { index, width: (widths.max()? + badge).max(index_width), terms, is_disputed, contents })
    }
}

/// Returns the last columns of the logs that fit into a width, but at least one.
pub fn log_table(cluster: &Cluster, room: u32, detail: Detail) -> LogTable {
    log_table_until(cluster, room, detail, LogIndex(u64::MAX))
}

/// Like [`log_table`], but goes back to the entry that a sentence marks if that would be folded away.
pub fn log_table_showing(cluster: &Cluster, room: u32, detail: Detail, marked: Option<LogIndex>) -> LogTable {
    let table = log_table(cluster, room, detail);
    match marked.filter(|index| table.rows.iter().any(|row| row.folded >= index.0.max(1))) {
        Some(index) => log_table_until(cluster, room, detail, index),
        None => table,
    }
}

/// Returns the first and the last index that any log has.
pub fn span(cluster: &Cluster) -> (LogIndex, LogIndex) {
    let nodes = || cluster.nodes().filter(|node| !node.is_removed() && !node.log.is_empty());
    (
        nodes().map(|node| node.snapshot_index.next()).min().unwrap_or_default(),
        nodes().map(Node::last_index).max().unwrap_or_default(),
    )
}

/// Like [`log_table`], with the columns up to an index. If the logs begin shortly before it, later columns fill the room.
pub fn log_table_until(cluster: &Cluster, room: u32, detail: Detail, until: LogIndex) -> LogTable {
    let nodes: Vec<&Node> =
        cluster.nodes().filter(|node| !node.is_removed() || (detail != Detail::Plain && node.runs())).collect();
    let last = nodes.iter().map(|node| node.last_index()).max().unwrap_or_default();
    let snapshot_of = |node: &Node| Some(node.status.as_ref()?.snapshot_index).filter(|index| *index > LogIndex::ZERO);
    let snapshot_width = match nodes.iter().find_map(|node| snapshot_of(node)) {
        None => 0,
        Some(_) if room >= 3 * SNAPSHOT_WORD_WIDTH => SNAPSHOT_WORD_WIDTH,
        Some(_) => SNAPSHOT_SIGN_WIDTH,
    };
    let fold_width = snapshot_width + text_width(last.to_string().len() + 1);
    let (end, mut last) = (last, last.min(until));
    let (mut columns, mut used) = (Vec::new(), 0);
    for column in (1..=last.0).rev().map_while(|index| Column::of(&nodes, LogIndex(index), detail)) {
        if used + column.width > room && used > 0 {
            break;
        }
        used += column.width;
        columns.push(column);
    }
    let is_folded = (columns.len() as u64) < last.0;
    while is_folded && used + fold_width > room && columns.len() > 1 {
        used -= columns.pop().map_or(0, |column| column.width);
    }

    let fold_width = if is_folded { fold_width } else { 0 };
    for column in (last.0 + 1..=end.0).map_while(|index| Column::of(&nodes, LogIndex(index), detail)) {
        if used + fold_width + column.width > room {
            break;
        }
        (used, last) = (used + column.width, column.index);
        columns.insert(0, column);
    }
    let row = |node: &&Node| {
        let folded = node.last_index().0.min(last.0 - columns.len() as u64);
        let covered = |index| columns.iter().filter(|it| it.index <= index).map(|it| it.width).sum::<u32>();
        let width = |index: LogIndex| {
            if index.0 < folded { snapshot_width } else { fold_width + covered(index) }
        };
        Row { id: node.id, folded, cells: Vec::new(), snapshot: snapshot_of(node).map(|index| (index, width(index))) }
    };
    let mut rows: Vec<Row> = nodes.iter().map(row).collect();
    let mut terms: Vec<(Option<Term>, u32)> = Vec::new();
    let numbered = columns.iter().rev().filter(|_| detail != Detail::Plain);
    let indexes = numbered.map(|column| (column.index, column.width)).collect();
    for column in columns.into_iter().rev() {
        let Column { index, width, is_disputed, .. } = column;
        let heading = column.terms.first().copied().filter(|_| !is_disputed);
        match terms.last_mut() {
            Some((before, together)) if *before == heading => *together += width,
            _ => terms.push((heading, width)),
        }
        for ((row, node), content) in rows.iter_mut().zip(&nodes).zip(column.contents) {
            if index <= node.last_index() {
                let is_unflushed = detail != Detail::Plain && content.is_some() && !node.has_flushed(index);
                let shows_term = is_disputed && content.as_ref().is_some_and(|it| !matches!(it, Content::Term(_)));
                row.cells.push(Cell { shows_term, ..cell(node, index, width, content, is_unflushed) });
            }
        }
    }
    if let Some((_, width)) = terms.last_mut() {
        *width += room.saturating_sub(used + fold_width);
    }
    LogTable { fold_width, terms: if detail == Detail::Terms { Vec::new() } else { terms }, rows, indexes }
}

fn cell(node: &Node, index: LogIndex, width: u32, content: Option<Content>, is_unflushed: bool) -> Cell {
    Cell {
        index,
        width,
        term: node.entry(index).map(|entry| entry.term),
        shows_term: false,
        content: content.unwrap_or(Content::InSnapshot),
        is_committed: node
            .status
            .as_ref()
            .is_some_and(|status| index <= if node.is_up() { status.commit_index } else { status.snapshot_index }),
        is_unflushed,
    }
}

#[cfg(test)]
mod tests {
    use ftqueue::{QueueId, Sequence, SessionId, Write};
    use raft_core::{Entry, Role};
    use story::cluster::example;

    use super::*;
    use crate::state::glossary::words;

    fn no_op(term: u64) -> Entry<Command> {
        Entry { term: Term(term), payload: Payload::NoOp }
    }

    fn push(term: u64, item: i64) -> Entry<Command> {
        let (qid, session, sequence) = (QueueId(1), SessionId { index: 1, nonce: 2 }, Sequence(item as u64));
        Entry {
            term: Term(term),
            payload: Payload::Command(Command::Write { session, sequence, write: Write::Push { qid, item } }),
        }
    }

    fn with_logs(logs: &[&[Entry<Command>]]) -> Cluster {
        let mut cluster = example(&vec![(Role::Follower, 2); logs.len()]);
        for (id, log) in (1..).zip(logs) {
            cluster.set(NodeId(id), |node| node.log = log.to_vec());
        }
        cluster
    }

    #[test]
    fn equal_indexes_have_one_width_and_entries_show_their_terms_where_logs_differ() {
        let cluster = with_logs(&[&[no_op(1), push(1, 7)], &[no_op(1), no_op(2), push(2, 19)], &[]]);
        let table = log_table(&cluster, 110, Detail::Plain);
        let cells = |row: &Row| Vec::from_iter(row.cells.iter().map(|cell| (cell.width, cell.shows_term)));
        let rows: Vec<_> = table.rows.iter().map(cells).collect();
        assert_eq!(rows, [&[(21, false), (41, true)][..], &[(21, false), (41, true), (41, true)], &[]]);
        assert_eq!((table.fold_width, table.terms), (0, vec![(Some(Term(1)), 21), (None, 89)]));
    }

    #[test]
    fn a_lesson_gets_indexes_and_unflushed_entries_and_can_get_the_term_of_each() {
        let mut cluster = with_logs(&[&[no_op(1), push(1, 7)], &[no_op(1), no_op(2)]]);
        cluster.set(NodeId(1), |node| {
            let status = node.status.as_mut().unwrap();
            (status.last_index, status.durable_index) = (LogIndex(2), LogIndex(1));
            (status.commit_index, status.last_applied) = (LogIndex(0), LogIndex(0));
        });
        let [plain, numbered, terms] =
            [Detail::Plain, Detail::Indexes, Detail::Terms].map(|it| log_table(&cluster, 100, it));
        let unflushed = |table: &LogTable| table.rows[0].cells.iter().map(|it| it.is_unflushed).collect::<Vec<_>>();
        assert_eq!((unflushed(&plain), plain.indexes), (vec![false, false], Vec::new()));
        assert_eq!(unflushed(&numbered), [false, true]);
        assert_eq!(numbered.indexes, [(LogIndex(1), 21), (LogIndex(2), 41)]);
        assert_eq!(terms.indexes, [(LogIndex(1), 17), (LogIndex(2), 17)]);
        let last: Vec<_> = terms.rows.iter().map(|row| row.cells[1].content.clone()).collect();
        assert_eq!(last, [Term(1), Term(2)].map(Content::Term));
    }

    /// A node can commit and apply an entry that only other disks have, or no disk if a rule is off.
    #[test]
    fn an_entry_that_is_only_in_memory_is_dotted_and_explained_whether_or_not_it_is_committed() {
        let log: Vec<_> = (1..=3).map(|item| push(1, item)).collect();
        let indexes = || (0..=3).map(LogIndex);
        let known = indexes().flat_map(|commit| (0..=commit.0).map(move |applied| (commit, LogIndex(applied))));
        for ((commit, applied), durable) in known.flat_map(|known| indexes().map(move |durable| (known, durable))) {
            let mut cluster = with_logs(&[&log]);
            cluster.set(NodeId(1), |node| {
                let status = node.status.as_mut().unwrap();
                (status.last_index, status.durable_index) = (LogIndex(3), durable);
                (status.commit_index, status.last_applied) = (commit, applied);
            });
            let node = cluster.node(NodeId(1)).unwrap();
            for detail in [Detail::Indexes, Detail::Words, Detail::Terms] {
                let cells = &log_table(&cluster, 600, detail).rows[0].cells;
                assert_eq!(cells.len(), log.len());
                for cell in cells {
                    let words = words::in_log(&cluster, node, cell.index);
                    let (is_committed, is_unflushed) = (cell.index <= commit, cell.index > durable);
                    assert_eq!(
                        [
                            (cell.is_committed, cell.is_unflushed),
                            (words.contains(&"committed"), words.contains(&"writing"))
                        ],
                        [(is_committed, is_unflushed); 2],
                        "entry {} with {durable} flushed, {commit} committed and {applied} applied",
                        cell.index
                    );
                }
            }
        }
    }

    #[test]
    fn only_a_committed_entry_under_the_rules_of_raft_is_called_final() {
        let mut cluster = with_logs(&[&[push(1, 1), push(1, 2)]]);
        cluster.set(NodeId(1), |node| node.status.as_mut().unwrap().commit_index = LogIndex(1));
        let are_final = |cluster: &Cluster| {
            let cells = &log_table(cluster, 600, Detail::Plain).rows[0].cells;
            Vec::from_iter(cells.iter().map(|cell| cell.tooltip(cluster).ends_with("it is final")))
        };
        assert_eq!(are_final(&cluster), [true, false]);
        cluster.rules.wait_for_fsync = false;
        assert_eq!(are_final(&cluster), [false, false]);
    }

    #[test]
    fn every_entry_of_a_long_log_can_be_shown_and_the_table_stays_full() {
        let log: Vec<_> = (1..=60).map(|item| push(1, item)).collect();
        let cluster = with_logs(&[&log, &log[..5]]);
        assert_eq!(span(&cluster), (LogIndex(1), LogIndex(60)));
        for (until, room) in (1..=60).flat_map(|until| [100, 230, 600].map(|room| (LogIndex(until), room))) {
            let LogTable { fold_width, rows, .. } = log_table_until(&cluster, room, Detail::Words, until);
            let Row { folded, cells, .. } = &rows[0];
            assert!(cells.iter().any(|cell| cell.index == until));
            assert!((folded + 1..).zip(cells).all(|(index, cell)| cell.index.0 == index));
            let used = fold_width + cells.iter().map(|cell| cell.width).sum::<u32>();
            assert!((room - TEXT_WIDTH_MIN..=room).contains(&used), "{used} of {room} up to {until}");
        }
    }

    #[test]
    fn a_write_that_was_sent_again_is_marked() {
        let table = log_table(&with_logs(&[&[push(1, 7), no_op(2), push(2, 7)]]), 100, Detail::Plain);
        let contents: Vec<_> = table.rows[0].cells.iter().map(|cell| &cell.content).collect();
        let seven = || "7".to_owned();
        assert_eq!(contents, [&Content::Write(seven()), &Content::NoOp, &Content::Repeat(seven())]);
    }

    #[test]
    fn only_the_first_entry_of_a_term_is_drawn_as_that_of_a_new_leader() {
        let table = log_table(&with_logs(&[&[1, 1, 1, 4, 4].map(no_op)]), 200, Detail::Plain);
        let contents: Vec<_> = table.rows[0].cells.iter().map(|cell| cell.content.clone()).collect();
        let (first, other) = (|| Content::NoOp, |term| Content::Term(Term(term)));
        assert_eq!(contents, [first(), other(1), other(1), first(), other(4)]);
    }

    #[test]
    fn a_snapshot_takes_the_room_of_its_entries_so_that_the_columns_stay_in_line() {
        let log: Vec<_> = (1..=12).map(|item| push(1, item)).collect();
        for (base, room) in (1..=12).flat_map(|base| [100, 200, 600].map(|room| (base, room))) {
            let mut cluster = with_logs(&[&log, &log[base as usize..]]);
            cluster.set(NodeId(2), |node| {
                node.snapshot_index = LogIndex(base);
                node.status.as_mut().unwrap().snapshot_index = LogIndex(base);
            });
            let LogTable { fold_width, rows, .. } = log_table(&cluster, room, Detail::Plain);
            let (index, width) = rows[1].snapshot.unwrap();
            assert_eq!((rows[0].snapshot, index.0), (None, base));
            let replaced: u32 = rows[0].cells.iter().filter(|it| it.index <= index).map(|it| it.width).sum();
            let count_width = if base < rows[1].folded { text_width(3) } else { 0 };
            assert_eq!(width + count_width, fold_width + replaced, "{base} in {room}");
        }
    }

    #[test]
    fn earlier_entries_are_counted_for_each_node_and_the_rest_fits() {
        let log: Vec<_> = (1..=20).map(|item| push(1, item)).collect();
        let cluster = with_logs(&[&log, &log[..5]]);
        for room in 60..600 {
            let LogTable { fold_width, rows, .. } = log_table(&cluster, room, Detail::Plain);
            for (row, entries) in rows.iter().zip([20, 5]) {
                assert_eq!(row.folded + row.cells.len() as u64, entries, "{room}");
                assert!(fold_width + row.cells.iter().map(|cell| cell.width).sum::<u32>() <= room);
            }
        }
        assert_eq!(log_table(&cluster, 0, Detail::Plain).rows[0].cells.len(), 1);
    }
}
