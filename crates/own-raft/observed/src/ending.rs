//! Tells the state at the end of the lines: the leader, or the time since the last one and the obstacles to an election.

mod elections;
mod leadership;
mod troubles;

use std::collections::BTreeSet;

use crate::clock::{Clock, duration};
use crate::event::{Kind, Node};
use crate::reigns::{Reign, WARNINGS_US, end_of_last};
use crate::run::Run;
use leadership::{Leader, Leadership};

/// The most nodes whose logs one sentence asks for.
const ASKED_MAX: usize = 4;

/// One or more sentences, with their evidence.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Statement {
    /// The sentences.
    pub text: String,
    /// The position of the event that shows them.
    pub event: Option<usize>,
}

/// The state at the end of a run.
#[derive(Default)]
pub(crate) struct Ending {
    /// The state in one sentence, and then how it came about.
    pub(crate) sentences: Vec<String>,
    /// The failed elections, the warnings, and what the lines cannot tell.
    pub(crate) details: Vec<Statement>,
}

impl Ending {
    pub(crate) fn of(run: &Run, reigns: &[Reign]) -> Ending {
        let reset = run.events.iter().rposition(|event| event.kind == Kind::Reset);
        let first = reset.map_or(0, |reset| reset + 1);
        let reigns = &reigns[reigns.partition_point(|reign| reign.event < first)..];
        let state = Leadership::at_end(run, first, reigns);
        let at_us = |position: usize| run.events[position].at_us;
        let since_us = match (state.last.as_ref().map(|it| at_us(it.event())), state.lost) {
            (Some(elected_us), Some(lost)) => elected_us.max(at_us(lost) - WARNINGS_US),
            (Some(elected_us), None) => elected_us - WARNINGS_US,
            (None, _) => i64::MIN,
        };
        let mut details = elections::failed(run, &state);
        details.extend(troubles::sum_up(run, reigns, first, since_us));
        let mut sentences = match (&state.last, state.lost) {
            (_, Some(lost)) => without_leader(run, &state, lost),
            (Some(Leader::Proven(reign)), None) if let Some(unreached) = state.unreached => {
                let (name, at) = (run.name(reign.node), run.clock.text(at_us(unreached)));
                vec![
                    format!("{name} was the last leader, and may be down."),
                    format!(
                        "At {at}, after its last line, another node cannot reach it. No election follows in these lines."
                    ),
                ]
            }
            (Some(Leader::Proven(reign)), None) => with_leader(run, reign, reigns),
            (Some(Leader::Named(named)), None) => {
                let before = reigns
                    .last()
                    .filter(|it| it.ended.is_some() && !run.evidence.is_guessed)
                    .map(|it| end_of_last(run, it).0);
                [named.sentence(run)].into_iter().chain(before).collect()
            }
            (None, None)
                if run.nodes.is_empty()
                    && !run.evidence.is_guessed
                    && run.events.iter().all(|it| matches!(it.kind, Kind::Note(_))) =>
            {
                vec![format!("These are lines of {name}, without an election.", name = run.format)]
            }
            (None, None) => {
                let worst = details.first().filter(|_| !run.evidence.is_guessed).map(|it| it.text.clone());
                worst.into_iter().chain(["These files show no leader.".to_owned()]).collect()
            }
        };
        sentences.extend(reset.map(|reset| {
            let at = run.clock.text(run.events[reset].at_us);
            format!("A new history began at {at}, as after a restore.")
        }));
        details.extend(gap(run, &state).map(|text| Statement { text, event: None }));
        Ending { sentences, details }
    }
}

fn with_leader(run: &Run, last: &Reign, reigns: &[Reign]) -> Vec<String> {
    let (name, at) = (run.name(last.node), run.clock.text(last.from_us));
    let event = &run.events[last.event];
    let shows_election = !event.is_inferred && event.node == Some(last.node);
    let mut sentences = vec![match (last.term, shows_election) {
        (Some(term), true) => format!("{name} leads term {term}, since {at}."),
        (Some(term), false) => format!("{name} leads term {term}, at least since {at}."),
        (None, true) => format!("{name} is the leader, since {at}."),
        (None, false) => format!("{name} is the leader, at least since {at}."),
    }];
    let highest = run.events[last.event..].iter().filter_map(|event| event.term).max();
    if let Some(term) = highest.filter(|_| last.term.is_some() && highest > last.term) {
        sentences.push(format!("But later lines reach term {term}, and show no leader of it."));
    }
    if (reigns.len() > 1 || last.reason_event.is_some()) && !last.reason.is_empty() {
        sentences.push(last.reason.clone());
        sentences.extend(last.leaderless.map(|it| it.sentence()));
    }
    let changes = reigns.windows(2).filter(|pair| pair[0].node != pair[1].node).count();
    sentences.extend((changes > 1).then(|| format!("The leader changed {changes} times.")));
    sentences
}

fn without_leader(run: &Run, state: &Leadership<'_>, lost: usize) -> Vec<String> {
    let lost_us = run.events[lost].at_us;
    let (at, time) = (run.clock.text(lost_us), duration(run.span().1 - lost_us));
    let headline = match state.is_missed {
        false => format!("These lines do not show who leads after {at}."),
        true if run.clock == Clock::Order || lost_us == run.span().1 => {
            format!("In these lines, nobody has led since {at}.")
        }
        true => format!("In these lines, nobody has led for {time}, since {at}."),
    };
    let before = state.last.as_ref().map(|leader| match leader {
        Leader::Proven(reign) if !run.evidence.is_guessed => end_of_last(run, reign).0,
        leader => format!("The last leader that they name is {}.", run.name(leader.node())),
    });
    let asking = state.asking.filter(|_| !state.is_missed && run.clock != Clock::Order);
    let asking = asking.map(|(node, first)| {
        let (name, time) = (run.name(node), duration(run.span().1 - run.events[first].at_us));
        format!("{name} has missed a leader for {time}.")
    });
    [headline].into_iter().chain(asking).chain(before).collect()
}

/// Returns what the lines cannot tell, and whose log would.
fn gap(run: &Run, state: &Leadership<'_>) -> Option<String> {
    let speakers = BTreeSet::from_iter(run.events.iter().filter_map(|event| event.node));
    let silent = (0..run.nodes.len() as u32).map(Node).filter(|node| !speakers.contains(node));
    let silent: Vec<&str> = silent.take(ASKED_MAX).map(|node| run.name(node)).collect();
    let unknown = match (&state.last, state.lost) {
        (Some(Leader::Named(named)), None) => {
            let name = run.name(named.node);
            return Some(format!(
                "No line proves that {name} leads, so no verdict counts it. Its own log would show that."
            ));
        }
        (Some(_), None) if silent.is_empty() => return None,
        _ if silent.is_empty() && speakers.len() != 1 => return None,
        (Some(_), None) => "These lines cannot tell the state of the other nodes.",
        _ => "These lines cannot tell whether other nodes run, or have a leader.",
    };
    let advice = match silent[..] {
        [] => "Their logs would show that.".to_owned(),
        [name] => format!("The log of {name} would show that."),
        _ => format!("The logs of {name} would show that.", name = silent.join(", ")),
    };
    Some(format!("{unknown} {advice}"))
}
