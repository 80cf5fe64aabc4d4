//! Sentences that are true or false at an instant.

use ftqueue::{Command, Operation};
use raft_core::{Duration, LogIndex, NodeId, Payload, Role, Standing};

use super::Form;
use super::things::calls;
use crate::moment::{Call, Member, Moment};
use crate::value::{Value, WhichEntry};

/// An answer counts as just given for this long: more than the moves of a dare take, and less than a message.
const JUST: Duration = Duration(100);

pub(super) const CONDITIONS: &[Form] = &[
    ("CONDITION or CONDITION", |_, v| truth(v[0].is_true() || v[1].is_true())),
    ("CONDITION and CONDITION", |_, v| truth(v[0].is_true() && v[1].is_true())),
    ("not CONDITION", |_, v| truth(!v[0].is_true())),
    ("the cluster is available", |m, _| truth(m.working_leader().is_some())),
    ("the cluster is unavailable", |m, _| truth(m.working_leader().is_none())),
    ("the cluster is healthy", |m, _| truth(m.is_healthy())),
    ("the cluster agrees", |m, _| truth(agrees(m)?)),
    ("the vote is split", |m, _| truth(is_split(m)?)),
    ("the configuration is joint", |m, _| truth(m.configuration().is_joint)),
    ("the members are changing", |m, _| truth(m.configuration().is_changing())),
    ("EXTENSION is on", |m, v| truth(m.features().has(v[0].feature()?))),
    ("EXTENSION is off", |m, v| truth(!m.features().has(v[0].feature()?))),
    ("a term had two leaders", |m, _| truth(m.past.had_two_leaders_in_a_term)),
    ("a guarantee is violated", |m, _| truth(m.past.violation.is_some())),
    ("all guarantees hold", |m, _| truth(m.past.violation.is_none())),
    ("an answered write is lost", |m, _| truth(has_lost(m, |_| true)?)),
    ("an answered push is lost", |m, _| truth(has_lost(m, |write| write.pushes().is_some())?)),
    ("the client is harmed", |m, _| truth(m.harms_client())),
    ("harm is done", |m, _| {
        truth(m.past.conflict.is_some() || m.past.had_two_leaders_in_a_term || !m.harms().is_empty())
    }),
    ("the client waits for a connected majority", |m, _| truth(m.awaits_connected_majority())),
    ("COUNT KIND STATE", |m, v| truth(v[0].admits_nodes(m, &common(&v[1], &v[2])))),
    ("every KIND STATE", |_, v| all_fit(&v[0], &v[1])),
    ("NODES STATE", |_, v| all_fit(&v[0], &v[1])),
    ("ENTRY is on COUNT disks", |m, v| {
        truth(v[1].admits_nodes(m, &holders(m, v[0].entry()?, |one| Some(one.view()?.durable_index))))
    }),
    ("ENTRY is in COUNT logs", |m, v| {
        truth(v[1].admits_nodes(m, &holders(m, v[0].entry()?, |one| Some(one.log_end().1))))
    }),
    ("ENTRY is committed", |m, v| truth(is_committed(m, v[0].entry()?))),
    ("ENTRY is not committed", |m, v| truth(!is_committed(m, v[0].entry()?))),
    ("CALL is answered", |m, v| any_call(m, &v[0], has_succeeded)),
    ("CALL has just been answered", |m, v| {
        // A move starts to count events again, but must not make the answer an old one.
        let is_named = |call: &Call| match &v[0] {
            Value::Operations(fits) => fits(&call.operation),
            named => named.operation().as_ref() == Some(&call.operation),
        };
        let is_fresh = |call: &Call| matches!(call.ended, Some((at, Some(Ok(_)))) if m.at.since(at) < JUST);
        truth(m.past.calls.iter().any(|call| is_fresh(call) && is_named(call)))
    }),
    ("CALL is refused", |m, v| any_call(m, &v[0], |call| matches!(call.ended, Some((_, Some(Err(_))))))),
    ("CALL waits", |m, v| any_call(m, &v[0], |call| call.ended.is_none())),
    ("CALL was given up", |m, v| any_call(m, &v[0], |call| matches!(call.ended, Some((_, None))))),
    ("NUMBERS holds NUMBERS", |_, v| truth(v[0].numbers()? == v[1].numbers()?)),
    ("COUNT MESSAGES is in flight", |_, v| truth(v[0].admits(v[1].messages().len()))),
    ("NUMBER is COUNT", |_, v| truth(v[1].admits(v[0].number()?))),
];

fn truth(is_true: bool) -> Option<Value> {
    Some(Value::Truth(is_true))
}

fn common(nodes: &Value, others: &Value) -> Vec<NodeId> {
    nodes.nodes().iter().filter(|id| others.nodes().contains(id)).copied().collect()
}

fn all_fit(nodes: &Value, fitting: &Value) -> Option<Value> {
    truth(!nodes.nodes().is_empty() && common(nodes, fitting) == nodes.nodes())
}

fn any_call(moment: &Moment, which: &Value, fits: fn(&Call) -> bool) -> Option<Value> {
    truth(calls(moment, which).into_iter().any(fits))
}

fn has_succeeded(call: &Call) -> bool {
    matches!(call.ended, Some((_, Some(Ok(_)))))
}

/// Returns the members that have an entry within the part of their log that ends at `last`.
fn holders(moment: &Moment, entry: &WhichEntry, last: impl Fn(&Member) -> Option<LogIndex>) -> Vec<NodeId> {
    let holds = |member: &&Member| last(member).is_some_and(|last| entry.is_within(member, last));
    moment.members.iter().filter(holds).map(|member| member.id).collect()
}

fn is_committed(moment: &Moment, entry: &WhichEntry) -> bool {
    let (index, term) = moment.past.committed;
    let committed = |member: &Member| {
        let own = member.view()?.commit_index;
        Some(if member.term_at(index) == Some(term) { own.max(index) } else { own })
    };
    !holders(moment, entry, committed).is_empty()
}

/// Reports whether all running members have stored and applied the whole log of the leader, and no client waits.
fn agrees(moment: &Moment) -> Option<bool> {
    let leader = moment.working_leader()?;
    let last = leader.log_end().1;
    let mut running = moment.in_cluster().filter(|one| one.runs).filter_map(Member::view);
    let are_level =
        running.all(|view| (view.leader, view.last_applied, view.durable_index) == (Some(leader.id), last, last));
    Some(are_level && moment.past.calls.iter().all(|call| call.ended.is_some()))
}

/// Reports whether all running voters have voted in the latest term, for several candidates, and none has a majority.
fn is_split(moment: &Moment) -> Option<bool> {
    let term = moment.members.iter().map(Member::term).max()?;
    let vote = |one: &Member| one.view()?.voted_for.filter(|_| one.term() == term);
    let has_won = |id| moment.is_majority(|one| vote(one) == Some(id));
    let configuration = moment.configuration();
    let may_vote = |one: &Member| one.runs && !one.is_rejoining() && configuration.standing(one.id) == Standing::Voter;
    let candidates = moment.members.iter().filter(|one| one.is(Role::Candidate)).count();
    let is_open = |one: &Member| may_vote(one) && vote(one).is_none() || has_won(one.id);
    Some(candidates > 1 && !moment.members.iter().any(is_open))
}

/// Reports whether a leader with a majority has committed a log without a write that succeeded.
fn has_lost(moment: &Moment, counts: fn(&ftqueue::Write) -> bool) -> Option<bool> {
    let leader = moment.working_leader()?;
    // A snapshot does not say which writes it contains.
    let view = leader.view().filter(|view| view.snapshot.is_none())?;
    // The log has the writes nearly in the order of their calls, so each search begins where the last one ended.
    let mut last = 0_usize;
    let mut is_in_log = |write: &ftqueue::Write| {
        let mut positions = (0..view.log.len()).flat_map(|distance| [last + distance, last.saturating_sub(distance)]);
        let found = positions.find(|position| {
            let payload = view.log.get(*position).map(|entry| &entry.payload);
            matches!(payload, Some(Payload::Command(Command::Write { write: logged, .. })) if logged == write)
        });
        last = found.unwrap_or(last);
        found.is_some()
    };
    let is_lost = |call: &Call| {
        matches!(&call.operation, Operation::Write(write)
            if has_succeeded(call) && counts(write) && !is_in_log(write))
    };
    Some(leader.term_at(view.commit_index)? == view.term && moment.past.calls.iter().any(is_lost))
}
