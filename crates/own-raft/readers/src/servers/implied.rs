//! Adds what the lines of servers say only together: a leader from before an excerpt, the end of a process, and a restore.

use std::collections::{BTreeMap, BTreeSet};

use observed::{Cause, Event, Kind, Node, Role, Run, Trouble};

/// A server ends within this time after the signal to shut down. Kubernetes kills it then.
const SHUTDOWN_US_MAX: i64 = 30_000_000;

pub(super) fn complete(run: &mut Run) {
    keep_one_reset_for_each_restore(run);
    settle_leaders(run);
    add_last_step_downs(run);
    add_stops(run);
}

/// Each restored node reports a reset. Only the first begins a new history, and the others have merely lost their data.
fn keep_one_reset_for_each_restore(run: &mut Run) {
    let (mut restored, mut has_past) = (BTreeSet::new(), false);
    for event in &mut run.events {
        if event.kind == Kind::Reset {
            if has_past && (restored.is_empty() || restored.contains(&event.node)) {
                (restored, has_past) = (BTreeSet::new(), false);
            } else {
                event.kind = Kind::Wipe;
            }
            restored.insert(event.node);
        }
        has_past |= event.term > Some(1);
    }
}

/// Keeps a line that only a leader writes as proof, if the node has had no role yet. Later, a thread of a deposed leader may write it.
/// A node that names itself as the leader is proof, too.
fn settle_leaders(run: &mut Run) {
    // For each node that has had a role: its highest term, and the last term that it has led.
    let mut known: BTreeMap<Node, (Option<u64>, Option<u64>)> = BTreeMap::new();
    run.events.retain_mut(|event| {
        let Some(node) = event.node else { return true };
        let is_news = |term| known.get(&node).is_none_or(|(highest, led)| *highest <= term && *led < term);
        match event.kind {
            Kind::Role(Role::Leader) if event.is_inferred && !is_news(event.term) => return false,
            Kind::Names(leader, term) if leader == node && is_news(term) => {
                (event.kind, event.term) = (Kind::Role(Role::Leader), term)
            }
            _ => {}
        }
        if let Kind::Role(_) | Kind::Start { .. } = event.kind {
            let (highest, led) = known.entry(node).or_default();
            *highest = event.term.max(*highest);
            *led = event.term.filter(|_| event.kind == Kind::Role(Role::Leader)).max(*led);
        }
        true
    });
}

/// Adds the step-down of each leader whose lines end between its cause and the new role.
fn add_last_step_downs(run: &mut Run) {
    // The position of the cause, for each node that leads.
    let mut leaders: BTreeMap<Option<Node>, Option<usize>> = BTreeMap::new();
    for (position, event) in run.events.iter().enumerate() {
        match event.kind {
            Kind::Role(Role::Leader) => _ = leaders.insert(event.node, None),
            Kind::Role(_) | Kind::Start { .. } => _ = leaders.remove(&event.node),
            Kind::Cause(Cause::NoQuorum | Cause::Outdated) => {
                _ = leaders.entry(event.node).and_modify(|it| *it = Some(position))
            }
            _ => {}
        }
    }
    for cause in BTreeSet::from_iter(leaders.into_values().flatten()).into_iter().rev() {
        let step_down = Event { kind: Kind::Role(Role::Follower), is_inferred: true, ..run.events[cause] };
        run.events.insert(cause + 1, step_down);
    }
}

/// Adds a stop after the last line of a node that shuts down.
fn add_stops(run: &mut Run) {
    // For each such node: when it was told, and the position of its last event.
    let mut stopping: BTreeMap<Option<Node>, (i64, usize)> = BTreeMap::new();
    let mut lasts = BTreeSet::new();
    for (position, event) in run.events.iter().enumerate() {
        let is_start = matches!(event.kind, Kind::Start { .. } | Kind::Wipe | Kind::Reset);
        match stopping.remove(&event.node) {
            Some((_, last)) if is_start => _ = lasts.insert(last),
            Some((told_us, _)) if event.at_us - told_us <= SHUTDOWN_US_MAX => {
                _ = stopping.insert(event.node, (told_us, position))
            }
            _ if event.kind == Trouble::Shutdown.into() => _ = stopping.insert(event.node, (event.at_us, position)),
            _ => {}
        }
    }
    lasts.extend(stopping.into_values().map(|(_, last)| last));
    if lasts.is_empty() {
        return;
    }
    let with_stop = |(position, event): (usize, Event)| {
        let stop =
            lasts.contains(&position).then_some(Event { kind: Kind::Stop, term: None, is_inferred: true, ..event });
        [event].into_iter().chain(stop)
    };
    run.events = std::mem::take(&mut run.events).into_iter().enumerate().flat_map(with_stop).collect();
}
