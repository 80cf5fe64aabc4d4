//! Moves the lines of nodes whose clocks are behind, so that no message arrives before it is sent.

use std::collections::{BTreeMap, HashMap};

use observed::{Clock, Kind, Line, MessageKind, Node, Role, Run};

use crate::problem::Notice;

/// The differences that are left alone, in microseconds: loggers round their times. Clocks that drift need a larger one.
const TOLERANCES_US: [i64; 5] = [2_000, 20_000, 200_000, 1_000_000, 10_000_000];

/// The microseconds by which the line of each event was moved. It is empty if none was.
pub(super) type Shifts = BTreeMap<Line, i64>;

/// Moves the events. `is_coarse` says whether some lines have only whole seconds.
pub(super) fn align(run: &mut Run, is_coarse: bool) -> Shifts {
    let mut moved = Shifts::new();
    if run.clock == Clock::Order {
        return moved;
    }
    let leads = leads(run);
    let mut tolerances = TOLERANCES_US.into_iter().filter(|us| !is_coarse || *us >= 1_000_000);
    let shifts = tolerances.find_map(|tolerance_us| shifts(run.nodes.len(), &leads, tolerance_us));
    let Some(shifts) = shifts.filter(|_| !leads.is_empty()) else {
        run.notices.push(Notice::ClocksUnchecked.text());
        return moved;
    };
    let has_shift = shifts.iter().any(|shift_us| *shift_us > 0);
    for (node, shift_us) in run.nodes.iter().zip(&shifts).filter(|(_, shift_us)| **shift_us > 0) {
        run.notices.push(Notice::ClockMoved(&node.name, *shift_us).text());
    }
    for event in &mut run.events {
        let shift_us = event.node.map_or(0, |node| shifts[node.index()]);
        event.at_us = event.at_us.saturating_add(shift_us).min(Clock::US_MAX);
        moved.extend(has_shift.then_some((event.line, shift_us)));
    }
    run.events.sort_by_key(|event| event.at_us);
    run.find_span();
    moved
}

/// Returns for pairs of nodes by how much the first one's clock must at least be ahead of the second one's.
fn leads(run: &Run) -> BTreeMap<(Node, Node), i64> {
    // A sentence can occur again after a restart. The first sending and the last receipt are always in order.
    let (mut sent, mut received) = (HashMap::new(), HashMap::new());
    for event in &run.events {
        let Some(node) = event.node else { continue };
        let is_once = |kind| matches!(kind, MessageKind::RequestVote | MessageKind::Vote);
        match &event.kind {
            Kind::Send(it) if is_once(it.kind) => {
                sent.entry((node, Some(it.peer), it.kind, it.term)).or_insert(event.at_us);
            }
            Kind::Receive(it) if is_once(it.kind) => {
                received.insert((node, (it.peer, Some(node), it.kind, it.term)), event.at_us);
            }
            Kind::Role(Role::Leader) if !event.is_inferred => {
                sent.entry((node, None, MessageKind::Heartbeat, event.term)).or_insert(event.at_us);
            }
            Kind::Led(leader, term) | Kind::Names(leader, Some(term)) => {
                received.insert((node, (*leader, None, MessageKind::Heartbeat, Some(*term))), event.at_us);
            }
            _ => {}
        }
    }
    let mut leads = BTreeMap::new();
    for ((receiver, message), received_us) in received {
        if let Some(sent_us) = sent.get(&message).filter(|_| message.0 != receiver) {
            let lead = leads.entry((message.0, receiver)).or_insert(i64::MIN);
            *lead = (sent_us - received_us).max(*lead);
        }
    }
    leads
}

/// Returns the smallest shifts with which all messages are in order, or `None` if the leads contradict each other (Bellman and Ford).
fn shifts(nodes: usize, leads: &BTreeMap<(Node, Node), i64>, tolerance_us: i64) -> Option<Vec<i64>> {
    let mut shifts = vec![0_i64; nodes];
    for _ in 0..=nodes {
        let mut has_changed = false;
        for ((sender, receiver), lead_us) in leads {
            let needed_us = shifts[sender.index()].saturating_add(*lead_us);
            if needed_us.saturating_sub(shifts[receiver.index()]) > tolerance_us {
                (shifts[receiver.index()], has_changed) = (needed_us, true);
            }
        }
        if !has_changed {
            return Some(shifts);
        }
    }
    None
}
