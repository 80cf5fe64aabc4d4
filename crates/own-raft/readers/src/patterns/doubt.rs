//! Says what a guess has not found, so that nobody takes its silence for an answer.

use std::collections::{HashMap, HashSet};

use observed::{Kind, Role, Run};

use super::events::FORMAT;
use super::offers::Offer;
use super::rules::Patterns;
use crate::files::Files;
use crate::go_test::lacks_debug_lines;
use crate::problem::Notice;

/// What patterns have not found, and the lines that may mend it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Doubt {
    /// The sentence that a person must read first.
    pub sentence: String,
    /// A file of patterns to start from. It has the offers as comments.
    pub start: String,
    /// The kinds of line that may show a leader, the likeliest first.
    pub offers: Vec<Offer>,
}

/// Reports whether a node leads a term after it has led a later one, or half of the nodes return to an earlier term.
fn is_mixed(run: &Run) -> bool {
    leads_earlier_term(run) || most_return(run)
}

fn most_return(run: &Run) -> bool {
    let (mut highest, mut returned) = (HashMap::new(), HashSet::new());
    for event in run.events.iter().filter(|event| matches!(event.kind, Kind::Role(_)) && event.term.is_some()) {
        let known = highest.entry(event.node).or_insert(event.term);
        returned.extend((event.term < *known).then_some(event.node));
        *known = event.term.max(*known);
    }
    // The nodes of an earlier test can still print, which has a notice of its own.
    !run.title.contains("Test (") && returned.len() > 1 && 2 * returned.len() >= highest.len()
}

fn leads_earlier_term(run: &Run) -> bool {
    let mut terms = HashMap::new();
    let mut leaders = run.events.iter().filter(|event| event.kind == Kind::Role(Role::Leader) && event.term.is_some());
    leaders.any(|event| terms.insert(event.node, event.term) > Some(event.term))
}

impl Patterns {
    /// Returns a doubt if these patterns have found no node in the runs, or if they are guessed and miss leaders. Files without any
    /// likeness to the log of a Raft get none.
    pub fn doubt(&self, files: &Files, runs: &[Run]) -> Option<Doubt> {
        let events = || runs.iter().filter(|run| run.format == FORMAT).flat_map(|run| &run.events);
        if files.all.iter().all(|file| lacks_debug_lines(file.text())) {
            return None;
        }
        let has_nodes = events().any(|event| event.node.is_some());
        if !self.is_guessed() && (has_nodes || self.names_nodes()) {
            return None;
        }
        let has_leaders = events().any(|event| event.kind == Kind::Role(Role::Leader));
        let offers = self.offers(files, has_leaders);
        let has_roles = self.is_guessed() && (self.has("role") || self.has("leader"));
        let is_mixed = runs.iter().any(is_mixed);
        if !is_mixed && offers.is_empty() && (has_leaders || runs.is_empty() && !has_roles) {
            return None;
        }
        let notice = match (has_leaders, has_nodes || self.is_guessed() && self.has("node")) {
            (true, _) if is_mixed => Notice::MixedRuns,
            (true, _) => Notice::MoreLeaders,
            (false, true) => Notice::NoLeaderLine,
            (false, false) => Notice::NoNodes,
        };
        // The first pattern that matches counts, so the offers stand before the guessed ones.
        let mut start = String::new();
        if !has_nodes && !self.has("node") {
            start += "\n# Say where a line names its own node, as in:\n# node: server {#node}\n";
        }
        start += match offers.is_empty() {
            true if has_leaders => "",
            true => "\n# Say which words a new leader prints, as in:\n# leader: has won\n",
            false => "\n# Which line does a new leader print? Remove the # before its pattern.\n",
        };
        for Offer { sample, rule, .. } in &offers {
            let text: String = sample.spans.iter().map(|span| span.text.as_str()).collect();
            start += &format!("\n# {}× {}\n# {rule}\n", sample.count, text.trim());
        }
        let mut start = self.with_rule(&start, |_| false);
        start.retain(|letter| !letter.is_control() || "\n\t".contains(letter));
        Some(Doubt { sentence: notice.text(), start, offers })
    }
}
