//! Answers questions about the leaders of a whole run, whichever part of it is in view.

use std::fmt;

use raft_core::{Instant, LogIndex, NodeId, Role};

use super::{EventIndex, Mark, MarkKind, Span};

/// The claim that no node led between two instants.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Leaderless {
    /// When the last leader stopped leading, or the first known instant.
    pub from: Instant,
    /// When the next leader was elected, or the end of the run.
    pub until: Instant,
    /// Whether its beginning is known. Otherwise it was dropped from the index.
    pub is_whole: bool,
}

impl fmt::Display for Leaderless {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ms = self.until.since(self.from).as_millis_f64();
        if self.is_whole {
            write!(f, "no leader for {ms:.0} ms")
        } else {
            write!(f, "no leader for at least {:.0} ms", ms.floor())
        }
    }
}

impl EventIndex {
    /// Returns the whole time without a leader around an instant; `None` if a node leads then. The run ends at `end`.
    pub fn leaderless(&self, at: Instant, end: Instant) -> Option<Leaderless> {
        let (mut from, mut until) = (None, end);
        for (_, reign) in self.reigns(Instant(0)) {
            if reign.from > at {
                until = until.min(reign.from);
            } else {
                from = from.max(Some(reign.until.filter(|ended| *ended <= at)?));
            }
        }
        Some(Leaderless {
            from: from.unwrap_or(self.first()),
            until,
            is_whole: from.is_some() || self.kept_from == Instant(0),
        })
    }

    /// Returns the last entry that a node has committed up to an instant, as one of the recent leaders. Entries that it
    /// lacked at a later start, or has removed since, do not count.
    pub fn committed_by(&self, node: NodeId, at: Instant) -> LogIndex {
        /// How many commits are examined. Earlier ones are below those of later leaders.
        const RECENT: usize = 16;
        let recent = self.commits.range(0..self.commits.until(at)).rev().take(RECENT);
        let Some(Mark { at: when, kind: MarkKind::Committed { to }, .. }) =
            recent.into_iter().find(|mark| mark.node == node)
        else {
            return LogIndex::ZERO;
        };
        self.kept(node, to, when, at)
    }

    /// Returns how far a node has kept the entries up to `last` from one instant to a later one.
    pub fn kept(&self, node: NodeId, last: LogIndex, from: Instant, until: Instant) -> LogIndex {
        let later = self.rare.range(self.rare.before(from)..self.rare.until(until));
        later.fold(last, |kept, mark| match mark.kind {
            MarkKind::Truncated { from: first } if mark.node == node && mark.at > from => kept.min(first.prev()),
            MarkKind::Booted { last_index } if mark.node == node => kept.min(last_index),
            _ => kept,
        })
    }

    /// Returns the instants after `from` and up to `until` at which a role, a log or a leader's commit index changed.
    pub fn changes(&self, from: Instant, until: Instant) -> Vec<Instant> {
        let lists = [&self.rare, &self.commits, &self.fine].into_iter();
        let marks = lists.flat_map(|marks| marks.range(marks.until(from)..marks.until(until.max(from))));
        let seen = marks.filter(|mark| !matches!(mark.kind, MarkKind::Synced { .. } | MarkKind::Learned { .. }));
        let mut instants: Vec<Instant> = seen.map(|mark| mark.at).collect();
        instants.sort();
        instants.dedup();
        instants
    }

    /// Returns the stretches in which a node led, from an instant on.
    pub fn reigns(&self, from: Instant) -> impl Iterator<Item = (NodeId, Span)> {
        self.members().iter().flat_map(move |&node| {
            let spans = self.spans(node, from, Instant::NEVER);
            spans.filter(|span| span.role == Role::Leader).map(move |span| (node, span))
        })
    }
}
