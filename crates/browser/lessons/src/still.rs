//! Chooses the instant of a lesson's run that its tile shows.

use std::collections::BTreeSet;

use node::Node;
use page_protocol::{STILL_ENTRIES_MAX, Still, StillNode};
use raft_core::{LogIndex, Role};

use crate::dare::Attempt;
use crate::lesson::Lesson;
use crate::lines::LessonError;
use crate::moment::{Member, Moment};
use crate::play::play;
use crate::stage::{Simulation, Stage};

/// Returns the most eventful of the instants at which a step ends, a question waits, or the solution of a dare makes a move.
///
/// # Errors
/// The run contradicts a line.
pub fn still_of(lesson: &Lesson) -> Result<Still, LessonError> {
    let mut first = Simulation::new(&lesson.setup);
    let steps = play(lesson, &mut first)?.steps;
    let stops = steps.iter().flat_map(|step| step.asked.iter().map(|it| it.at).chain([step.at]));
    let (mut stops, mut actions) = (BTreeSet::from_iter(stops), first.actions().to_vec());
    if lesson.is_dare() {
        let solved = Attempt::solved(lesson, lesson.setup.seed)?;
        stops.extend(solved.moves().iter().map(|(at, _)| *at).chain([solved.stands_at()]));
        actions.extend_from_slice(solved.moves());
    }
    let (mut stage, mut actions) = (Simulation::new(&lesson.setup), actions.iter().peekable());
    let mut stills = Vec::new();
    for stop in stops {
        while let Some((at, action)) = actions.next_if(|(at, _)| *at <= stop) {
            stage.skip_to(*at);
            stage.act(action).map_err(|why| LessonError::at(1, why))?;
        }
        stage.skip_to(stop);
        stills.push(still_at(&stage.moment()));
    }
    Ok(stills.into_iter().rev().max_by_key(eventfulness).unwrap_or_default())
}

fn still_at(moment: &Moment<'_>) -> Still {
    let end = moment.members.iter().map(|member| member.log_end().1.0).max();
    let end = end.unwrap_or(0);
    let node = |member: &Member<'_>| {
        let entry = |index: u64| {
            let (view, index) = (member.view()?, LogIndex(index));
            Some((view.entry(index)?.term, index <= view.commit_index))
        };
        StillNode {
            role: member.view().filter(|_| member.runs).map(|view| view.role),
            term: member.term(),
            cut: member.node.map(Node::cut_outbound).unwrap_or_default(),
            log: (end.saturating_sub(STILL_ENTRIES_MAX as u64) + 1..=end).map(entry).collect(),
        }
    };
    Still(moment.members.iter().map(node).collect())
}

/// Counts what tells a still from that of a calm cluster. A running node counts most, because a dark picture shows nothing.
fn eventfulness(Still(nodes): &Still) -> usize {
    let count = |role| nodes.iter().filter(|node| node.role == role).count();
    let terms = |node: &StillNode| Vec::from_iter(node.log.iter().map(|entry| entry.map(|(term, _)| term)));
    let logs = BTreeSet::from_iter(nodes.iter().map(terms));
    let has_cut = nodes.iter().any(|node| !node.cut.is_empty());
    10 * usize::from(count(None) < nodes.len())
        + 3 * usize::from(has_cut)
        + 2 * count(Some(Role::Leader))
        + 2 * count(Some(Role::Candidate)).min(2)
        + count(None).min(2)
        + logs.len().min(3)
}
