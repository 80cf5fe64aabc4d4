//! Finds the previous and the next change of a value.

use node::Node;
use raft_core::{Instant, NodeId, Role};
use recorder::Recording;

use super::chain::Wanted;
use super::past::{Past, Since};
use super::topic::Topic;

/// The most starts of a node that the search for the previous change passes.
const STARTS_MAX: usize = 32;

/// The last change before an instant, and the first one after it.
pub(super) type Changes = (Option<Instant>, Option<Instant>);

pub(super) fn around(recording: &Recording, topic: &Topic, at: Instant) -> Changes {
    let index = &recording.run_shown().event_index;
    let id = match topic {
        Topic::Verdict => return nearest(recording.verdict().violation.map(|first| first.at), at),
        Topic::Cluster | Topic::Call(..) | Topic::Detour(_) | Topic::NothingLost(_) => return (None, None),
        _ => topic.node().or(index.leader(at).map(|(_, leader)| leader)),
    };
    let Some(id) = id else { return (None, None) };
    if let Topic::State(_) | Topic::Role(_) | Topic::Leads(_) = topic {
        return of_role(recording, id, matches!(topic, Topic::Leads(_)), at);
    }
    let past = Past::of(recording, id);
    let value_at = |at: Instant| {
        let last_running = past.stopped(at).map_or(at, before);
        past.node_at(last_running).map(|node| value(topic, &node))
    };
    let previous = || {
        let (mut at, wanted) = (before(at), value_at(before(at))?);
        for _ in 0..STARTS_MAX {
            match past.since(at, Instant(0), |node| value(topic, node) == wanted)? {
                Since::Start(started) if started > Instant(0) && value_at(before(started)) == Some(wanted) => {
                    at = before(started);
                }
                Since::Start(started) => {
                    return value_at(before(started)).filter(|_| started > Instant(0)).map(|_| started);
                }
                since @ Since::Step(_) => return Some(since.at()),
                Since::Unrecorded(_) => break,
            }
        }
        None
    };
    let now = value_at(at);
    let next = past.until(at, |node| Some(value(topic, node)) == now);
    (previous().filter(|previous| *previous < at), next)
}

fn before(at: Instant) -> Instant {
    Instant(at.0.saturating_sub(1))
}

/// Returns the value of a topic as numbers.
fn value(topic: &Topic, node: &Node) -> (u64, u64) {
    let view = node.view();
    match *topic {
        Topic::Term(_) => (view.term.0, 0),
        Topic::Vote(_) => view.voted_for.map_or((0, 0), |NodeId(id)| (view.term.0, id.into())),
        Topic::Timer(_) => (view.deadline.0, 0),
        Topic::CommitIndex(_) => (view.commit_index.0, 0),
        Topic::Entry(_, index) | Topic::Overwritten(_, index) | Topic::CaughtUp(_, index) => {
            (view.entry(index).map_or(0, |entry| entry.term.0), (index <= view.snapshot_index()).into())
        }
        Topic::Committed(_, index) => ((view.commit_index >= index).into(), 0),
        Topic::NextIndex(_, follower) => {
            let progress = view.progress.iter().find(|progress| progress.id == follower);
            progress.map_or((0, 0), |progress| (view.term.0, progress.next_index.0))
        }
        Topic::Occurrence(_, queue, item, _) => (Wanted(Some(queue), item).is_on(node).into(), 0),
        Topic::Item(_, queue, item) => (Wanted(queue, item).is_on(node).into(), 0),
        Topic::Cluster
        | Topic::State(_)
        | Topic::Role(_)
        | Topic::Leads(_)
        | Topic::Verdict
        | Topic::Call(..)
        | Topic::Detour(_)
        | Topic::NothingLost(_) => (0, 0),
    }
}

/// A role comes and goes, so a search of states could miss it. The timeline has all its changes.
fn of_role(recording: &Recording, id: NodeId, only_as_leader: bool, at: Instant) -> Changes {
    let run = recording.run_shown();
    let index = &run.event_index;
    let role_at = |at: Instant| {
        let role = index.span_at(id, at).map(|span| span.role);
        role.filter(|role| !only_as_leader || *role == Role::Leader)
    };
    let spans = index.spans(id, recording.first_known(run), run.end());
    let edges = spans.flat_map(|span| [Some(span.from), span.until]).flatten();
    nearest(edges.filter(|edge| role_at(*edge) != role_at(before(*edge))), at)
}

fn nearest(instants: impl IntoIterator<Item = Instant>, at: Instant) -> Changes {
    instants.into_iter().fold((None, None), |(previous, next), instant| {
        let later = [next, (instant > at).then_some(instant)].into_iter().flatten().min();
        (previous.max((instant < at).then_some(instant)), later)
    })
}
