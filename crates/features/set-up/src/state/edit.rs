//! What a click does to the logs that a person sets up.

use page_protocol::{GIVEN_ENTRIES_MAX, GIVEN_NODES_MAX, GIVEN_TERM_MAX, GivenLogs, GivenNode, LogCell};

/// A change of the logs. Rows count from 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LogEdit {
    /// Repeats the last entry of a row.
    Append(usize),
    /// Adds a number to the term of an entry.
    ChangeTerm(LogCell, i8),
    /// Removes an entry and all after it.
    Cut(LogCell),
    /// Crashes or starts the node of a row.
    ToggleDown(usize),
    /// Adds a node with an empty log.
    AddNode,
    /// Removes the last node.
    RemoveNode,
}

impl LogEdit {
    /// Returns the changed logs, or `None` if they would exceed a limit.
    pub fn applied_to(self, given: &GivenLogs) -> Option<GivenLogs> {
        let mut nodes = given.nodes.clone();
        match self {
            LogEdit::Append(row) => {
                let log = &mut nodes.get_mut(row).filter(|node| node.log.len() < GIVEN_ENTRIES_MAX)?.log;
                log.push(log.last().copied().unwrap_or(1));
            }
            LogEdit::ChangeTerm(LogCell { row, index }, by) => {
                let term = nodes.get_mut(row)?.log.get_mut(index.checked_sub(1)?)?;
                *term = term.checked_add_signed(by).filter(|term| (1..=GIVEN_TERM_MAX).contains(term))?;
            }
            LogEdit::Cut(LogCell { row, index }) => {
                let node = nodes.get_mut(row)?;
                node.log.truncate(index.checked_sub(1)?);
                node.commit = node.commit.map(|commit| commit.min(node.log.len()));
            }
            LogEdit::ToggleDown(row) => nodes.get_mut(row)?.is_down ^= true,
            LogEdit::AddNode => {
                let named = |number| GivenNode { name: format!("S{number}"), ..GivenNode::default() };
                let is_free = |new: &GivenNode| nodes.iter().all(|node| node.short_name() != new.short_name());
                nodes.push((nodes.len() + 1..).map(named).find(is_free)?);
            }
            LogEdit::RemoveNode => drop(nodes.pop()),
        }
        (1..=GIVEN_NODES_MAX).contains(&nodes.len()).then_some(GivenLogs { nodes })
    }
}

#[cfg(test)]
mod tests {
    use super::LogEdit::*;
    use super::*;

    #[test]
    fn clicks_build_logs_within_the_limits() {
        let after = |edits: &[LogEdit]| {
            let given = edits.iter().try_fold(GivenLogs::default(), |given, edit| edit.applied_to(&given));
            given.map(|given| given.to_string())
        };
        let entry = |index| LogCell { row: 0, index };
        let edits = [
            AddNode,
            AddNode,
            Append(0),
            Append(0),
            ChangeTerm(entry(2), 1),
            Append(0),
            ToggleDown(1),
            Cut(entry(3)),
            RemoveNode,
        ];
        assert_eq!(after(&edits[..7]).unwrap(), "S1: 1 2 2\nS2: crashed\n");
        assert_eq!(after(&edits).unwrap(), "S1: 1 2\n");
        assert_eq!(after(&[AddNode, RemoveNode]), None);
        assert_eq!(after(&[AddNode; 10]), None);
        assert_eq!(after(&[AddNode, Append(0), ChangeTerm(entry(1), -1)]), None);
    }
}
