//! Phrases that name entries, numbers, calls, messages and extensions.

use ftqueue::{Answer, Operation, Write};
use node::Node;
use node::protocol::MessageSummary;
use raft_core::{Duration, Feature, LogIndex, Term};

use super::Form;
use crate::moment::{Call, Counted, Member, Moment};
use crate::value::{Value, WhichEntry};

pub(super) const ENTRIES: &[Form] = &[
    ("entry NUMBER of term NUMBER", |_, v| exactly(LogIndex(v[0].number()?), Term(v[1].number()?))),
    ("entry NUMBER", |_, v| Some(Value::Entry(WhichEntry::At(LogIndex(v[0].number()?))))),
    ("the first entry of term NUMBER", |m, v| {
        let term = Term(v[0].number()?);
        let firsts = m.members.iter().filter_map(Member::view).filter_map(|view| {
            let position = view.log.iter().position(|entry| entry.term == term)?;
            Some(LogIndex(view.snapshot_index().0 + position as u64 + 1))
        });
        exactly(firsts.min()?, term)
    }),
    ("the last entry of NODES", |m, v| {
        let (term, index) = v[0].member(m)?.log_end();
        exactly(index, term)
    }),
    ("the configuration of NODES", |m, v| {
        let one = v[0].member(m)?;
        let index = one.view()?.configuration_index;
        exactly(index, one.term_at(index)?)
    }),
    ("OPERATION", |_, v| match v[0].operation()? {
        Operation::Write(write) => Some(Value::Entry(WhichEntry::With(write))),
        Operation::Read(_) => None,
    }),
];

pub(super) const COUNTS: &[Form] = &[
    ("a", |_, _| Some(Value::Count(1..=u64::MAX))),
    ("no", |_, _| Some(Value::Count(0..=0))),
    ("a majority of", |m, _| Some(Value::Majority(m.majority() as u64))),
    ("at least NUMBER", |_, v| Some(Value::Count(v[0].number()?..=u64::MAX))),
    ("at most NUMBER", |_, v| Some(Value::Count(0..=v[0].number()?))),
    ("more than NUMBER", |_, v| Some(Value::Count(v[0].number()?.checked_add(1)?..=u64::MAX))),
    ("less than NUMBER", |_, v| Some(Value::Count(0..=v[0].number()?.checked_sub(1)?))),
    ("NUMBER", |_, v| Some(Value::Count(v[0].number()?..=v[0].number()?))),
];

pub(super) const NUMBERS: &[Form] = &[
    ("NUMBER plus NUMBER", |_, v| number(v[0].number()?.checked_add(v[1].number()?)?)),
    ("NUMBER minus NUMBER", |_, v| number(v[0].number()?.checked_sub(v[1].number()?)?)),
    ("the term", |m, _| number(m.members.iter().map(Member::term).max()?.0)),
    ("the term of NODES", |m, v| number(v[0].member(m)?.term().0)),
    ("the last term of NODES", |m, v| number(v[0].member(m)?.log_end().0.0)),
    ("the last index of NODES", |m, v| number(v[0].member(m)?.log_end().1.0)),
    ("the commit index of NODES", |m, v| number(v[0].member(m)?.view()?.commit_index.0)),
    ("the snapshot index of NODES", |m, v| number(v[0].member(m)?.view()?.snapshot_index().0)),
    ("the votes of NODES", |m, v| number(v[0].member(m)?.view()?.votes.len() as u64)),
    ("the timeout of NODES", |m, v| millis(v[0].member(m)?.view()?.timeout)),
    ("the priority of NODES", |m, v| {
        let one = v[0].member(m)?;
        number(one.node?.options().priority(one.id).into())
    }),
    ("the index of ENTRY", |m, v| number(v[0].entry()?.index(m)?.0)),
    ("the number of elections", |m, _| {
        number(m.members.iter().map(|one| m.past.count(one.id, Counted::StartedElection)).sum())
    }),
    ("the number of KIND", |_, v| number(v[0].nodes().len() as u64)),
    ("the elapsed time", |m, _| millis(m.at.since(m.past.marked))),
    ("the duration of CALL", |m, v| {
        let call = *calls(m, &v[0]).last()?;
        millis(call.ended.map_or(m.at, |(at, _)| at).since(call.invoked))
    }),
    ("the answer to CALL", |m, v| match calls(m, &v[0]).last()?.ended?.1?.ok()? {
        Answer::Qid(qid) => number(qid.0),
        Answer::Item(item) => number(item.try_into().ok()?),
        Answer::Size(size) => number(size),
        Answer::Pushed => None,
    }),
];

pub(super) const LISTS: &[Form] = &[
    ("nothing", |_, _| Some(Value::Numbers(Vec::new()))),
    ("queue NUMBER", |m, v| items(m.furthest()?, v[0].number()?)),
    ("queue NUMBER of NODES", |m, v| items(v[1].member(m)?.node?, v[0].number()?)),
];

pub(super) const CALLS: &[Form] = &[
    ("OPERATION", |_, v| Some(v[0].clone())),
    ("an operation", |_, _| operations(|_| true)),
    ("a write", |_, _| operations(|it| matches!(it, Operation::Write(_)))),
    ("a read", |_, _| operations(|it| matches!(it, Operation::Read(_)))),
    ("a push", |_, _| operations(|it| matches!(it, Operation::Write(write) if write.pushes().is_some()))),
    ("a pop", |_, _| operations(|it| matches!(it, Operation::Write(Write::Pop { .. })))),
];

pub(super) const MESSAGES: &[Form] = &[("MESSAGE from NODES to NODES", |m, v| {
    let Value::MessageKind(fits) = v[0] else { return None };
    let mut messages = Vec::new();
    for to in m.members.iter().filter(|to| to.runs && v[2].nodes().contains(&to.id)) {
        let arriving = to.node?.arriving();
        let fitting = arriving.filter(|it| v[1].nodes().contains(&it.message.from) && fits(&it.summary));
        messages.extend(fitting.map(|it| (to.id, it.message)));
    }
    Some(Value::Messages(messages))
})];

pub(super) const MESSAGE_KINDS: &[Form] = &[
    ("message", |_, _| messages(|_| true)),
    ("vote request", |_, _| messages(|it| matches!(it, MessageSummary::RequestVote { .. }))),
    ("vote", |_, _| messages(|it| matches!(it, MessageSummary::Vote { granted: true, .. }))),
    ("heartbeat", |_, _| messages(|it| matches!(it, MessageSummary::Heartbeat { .. }))),
    ("append", |_, _| messages(|it| matches!(it, MessageSummary::Append { .. }))),
    ("acknowledgement", |_, _| messages(|it| matches!(it, MessageSummary::Matched { .. }))),
    ("snapshot", |_, _| messages(|it| matches!(it, MessageSummary::Snapshot { .. }))),
    ("pre-vote request", |_, _| messages(|it| matches!(it, MessageSummary::PreVote { .. }))),
    ("pre-vote", |_, _| messages(|it| matches!(it, MessageSummary::PreVoteAnswer { granted: true, .. }))),
    ("timeout-now", |_, _| messages(|it| matches!(it, MessageSummary::TimeoutNow { .. }))),
];

pub(super) const EXTENSIONS: &[Form] = &[
    ("pre_vote", |_, _| Some(Value::Feature(Feature::PreVote))),
    ("check_quorum", |_, _| Some(Value::Feature(Feature::CheckQuorum))),
    ("stretch_timeouts", |_, _| Some(Value::Feature(Feature::StretchTimeouts))),
    ("leave_stalled_disk", |_, _| Some(Value::Feature(Feature::LeaveStalledDisk))),
    ("change_members", |_, _| Some(Value::Feature(Feature::ChangeMembers))),
    ("rejoin_as_learner", |_, _| Some(Value::Feature(Feature::RejoinAsLearner))),
    ("quiet_commit", |_, _| Some(Value::Feature(Feature::QuietCommit))),
];

/// Returns the calls that a phrase names. "push 1 42" is the latest such call of the run; "a push" is each one that had
/// not ended at the last mark.
pub(super) fn calls<'a>(moment: &Moment<'a>, which: &Value) -> Vec<&'a Call> {
    let mut all = moment.past.calls.iter();
    match which {
        Value::Operation(operation) => Vec::from_iter(all.rfind(|call| call.operation == *operation)),
        Value::Operations(fits) => all.filter(|call| !call.is_old && fits(&call.operation)).collect(),
        _ => Vec::new(),
    }
}

fn exactly(index: LogIndex, term: Term) -> Option<Value> {
    Some(Value::Entry(WhichEntry::Exactly(index, term)))
}

fn number(number: u64) -> Option<Value> {
    Some(Value::Number(number))
}

/// Returns a duration in whole milliseconds, rounded as on the timeline.
fn millis(duration: Duration) -> Option<Value> {
    number(duration.0.saturating_add(500) / 1_000)
}

fn operations(fits: fn(&Operation) -> bool) -> Option<Value> {
    Some(Value::Operations(fits))
}

fn messages(fits: fn(&MessageSummary) -> bool) -> Option<Value> {
    Some(Value::MessageKind(fits))
}

fn items(node: &Node, qid: u64) -> Option<Value> {
    let queue = node.queues().queues().find(|queue| queue.qid.0 == qid)?;
    Some(Value::Numbers(queue.items.iter().copied().collect()))
}
