//! Puts the answers about given logs together.

use page_protocol::{Fate, GivenLogs, LogsReport};

use crate::details::{final_term, has_details, leader_has_lost_entries};
use crate::director::Director;
use crate::disks::raised_term;
use crate::obstacle::Obstacle;
use crate::plan::Turn;
use crate::possible::{UNDECIDED, in_words, judge, judge_with_details, possible_with_details};
use crate::reign::Reign;
use crate::safety::{Future, keeping, overwriting};
use crate::votes::candidacies;
use crate::witness::{empty_cluster, find_way};

/// Checks that a lesson can start from logs of [`crate::parse()`]. It needs no run to their terms, votes and commit indexes, so the
/// lesson files of all releases pass.
///
/// # Errors
/// Returns the reason why the logs cannot occur, or why that is unknown.
pub fn check(given: &GivenLogs) -> Result<(), String> {
    in_words(judge(given)).map(drop)
}

/// Returns the nodes for [`crate::disks()`], such that they start in their given terms if a run to these is known.
///
/// # Errors
/// Returns the reason why the logs cannot occur, or why that is unknown.
pub fn starting_state(given: &GivenLogs) -> Result<GivenLogs, String> {
    let (possible, start) = (possible_with_details(given)?, empty_cluster(given));
    let way = has_details(given).then(|| find_way(&start, given, &possible.history).ok());
    let completed = way.flatten().and_then(|(director, _)| completed(given, &director));
    Ok(completed.unwrap_or_else(|| given.clone()))
}

/// Takes the missing terms and votes from the end of a run, if [`crate::disks()`] would otherwise change a given term.
fn completed(given: &GivenLogs, director: &Director) -> Option<GivenLogs> {
    let raised = raised_term(given)?;
    given.nodes.iter().filter_map(final_term).find(|term| *term < raised)?;
    let mut completed = given.clone();
    for (row, node) in completed.nodes.iter_mut().enumerate() {
        let seen = director.seen(row).ok()?;
        (node.term, node.vote) = (Some(seen.term), seen.vote);
    }
    Some(completed)
}

/// Answers all questions about logs from [`crate::parse()`].
pub fn report(given: &GivenLogs) -> LogsReport {
    let mut report = LogsReport {
        given: given.clone(),
        can_occur: None,
        why: UNDECIDED.to_owned(),
        culprits: Vec::new(),
        notes: Vec::new(),
        candidates: candidacies(given).unwrap_or_default(),
        fates: Vec::new(),
    };
    let mut note = |is_needed: bool, text: &str| report.notes.extend(is_needed.then(|| text.to_owned()));
    note(
        given.nodes.iter().any(|node| final_term(node).is_none()),
        "A node without a given term can be in any term. In the table of votes, it is in the term of its last entry, and has not voted.",
    );
    note(
        given.nodes.iter().any(|node| final_term(node) != node.term),
        "A vote without a given term belongs to the term of the node's last entry.",
    );
    match judge_with_details(given) {
        Ok(None) => {}
        Err(Obstacle { why, cells }) => (report.can_occur, report.why, report.culprits) = (Some(false), why, cells),
        Ok(Some(possible)) => {
            report.fates = Vec::from_iter(given.nodes.iter().map(|node| fates(&possible.takeovers, &node.log)));
            add_way(&mut report, &possible.history);
        }
    }
    report
}

fn fates(takeovers: &[(usize, Future)], log: &[u8]) -> Vec<Fate> {
    let fate = |entries| match (overwriting(takeovers, entries), keeping(takeovers, entries)) {
        (None, _) => Fate::Safe,
        (Some(&(overwriter, _)), Some(&(committer, _))) => Fate::Open { committer, overwriter },
        (Some(&(overwriter, _)), None) => Fate::Doomed { overwriter },
    };
    (1..=log.len()).map(|index| fate(&log[..index])).collect()
}

/// Says whether a run leads to all that was given, and how the nodes of *Run it* differ from that.
fn add_way(report: &mut LogsReport, history: &[Reign]) {
    let given = &report.given;
    let (start, mut starts_from) = (empty_cluster(given), None);
    (report.can_occur, report.why) = match has_details(given).then(|| find_way(&start, given, history)) {
        None => (Some(true), "A run leads from empty disks to these logs.".to_owned()),
        Some(Err(why)) => (None, why),
        Some(Ok((director, turns))) => {
            starts_from = completed(given, &director);
            (Some(true), describe_way(given, &turns))
        }
    };
    let notes = &mut report.notes;
    if starts_from.is_some() {
        notes.push("“Run it” takes the terms and votes that are not given from the run to these logs.".to_owned());
    }
    notes.extend(raised_term(starts_from.as_ref().unwrap_or(given)).map(|term| {
        format!(
            "Term {term} has had its leader. So that it gets no second one, “Run it” starts no node in an earlier term."
        )
    }));
    if given.nodes.iter().any(|node| node.commit > Some(0)) {
        notes.push("“Run it” starts each node with commit index 0, because Raft does not store that index.".to_owned());
    }
}

fn describe_way(given: &GivenLogs, turns: &[Turn]) -> String {
    let losses = || turns.iter().filter(|turn| turn.stored < turn.reign.log.len());
    let needed = losses().find(|turn| leader_has_lost_entries(given, turn.reign.term));
    match needed.or(losses().next()).map(|turn| turn.reign.term) {
        Some(term) if needed.is_some() => format!(
            "But only if the leader of term {term} sends an entry before it stores it, and loses it in a crash. The dissertation allows that (§10.2.1). If leaders store their entries first, these terms and votes cannot occur."
        ),
        Some(term) => format!(
            "A run leads to all that is given. In it, the leader of term {term} sends an entry before it stores it, and loses it in a crash. The dissertation allows that (§10.2.1)."
        ),
        None => {
            "A run leads from empty disks to these logs, with all given terms, votes and commit indexes.".to_owned()
        }
    }
}
