//! Sentences that act on the cluster.

use ftqueue::{Operation, QueueId, Write};
use netem::LinkSettings;
use node::protocol::{AdminRequest, MessageAction, WORKERS_MAX};
use raft_core::{Change, Duration, NodeId, PRIORITY_MAX, Standing, Timing};
use trace::{SimulatedFault, UserAction};

use super::Form;
use crate::moment::Moment;
use crate::value::Value;

/// The most pushes that one sentence submits.
const PUSHES_MAX: u64 = 200;

pub(super) const ACTIONS: &[Form] = &[
    ("start NODES", |_, v| each(&v[0], UserAction::Start)),
    ("crash NODES", |_, v| each(&v[0], UserAction::Crash)),
    ("wipe NODES", |_, v| each(&v[0], UserAction::Wipe)),
    ("recover the cluster", |_, _| one(UserAction::Recover)),
    ("pause NODES", |_, v| each(&v[0], |id| UserAction::SetPaused(id, true))),
    ("resume NODES", |_, v| each(&v[0], |id| UserAction::SetPaused(id, false))),
    ("fire the timer of NODES", |_, v| each(&v[0], UserAction::FireTimer)),
    ("set timeouts from NUMBER to NUMBER ms", |_, v| {
        let timing = Timing { election_min: millis(&v[0])?, election_max: millis(&v[1])?, ..Timing::default() };
        timing.check().ok()?;
        one(UserAction::SetTiming(timing))
    }),
    ("cut off NODES", |m, v| cut(m, v, true, |from, to| has(&v[0], from) != has(&v[0], to))),
    ("cut between NODES and NODES", |m, v| cut(m, v, true, |from, to| leads(v, from, to) || leads(v, to, from))),
    ("cut from NODES to NODES", |m, v| cut(m, v, true, |from, to| leads(v, from, to))),
    ("repair all links", |m, v| cut(m, v, false, |_, _| true)),
    ("repair between NODES and NODES", |m, v| cut(m, v, false, |from, to| leads(v, from, to) || leads(v, to, from))),
    ("repair from NODES to NODES", |m, v| cut(m, v, false, |from, to| leads(v, from, to))),
    ("delay from NODES to NODES by NUMBER ms", |m, v| {
        let delay_us = millis(&v[2])?.0;
        let delayed = |link| LinkSettings { delay_us, jitter_us: 0, ..link }.clamped();
        change_links(m, v, |from, to| leads(v, from, to), delayed)
    }),
    ("drop the MESSAGES", |_, v| alter(&v[0], MessageAction::Drop)),
    ("hold the MESSAGES", |_, v| alter(&v[0], MessageAction::Hold)),
    ("release the MESSAGES", |_, v| alter(&v[0], MessageAction::Release)),
    ("deliver the MESSAGES", |_, v| alter(&v[0], MessageAction::Deliver)),
    ("duplicate the MESSAGES", |_, v| alter(&v[0], MessageAction::Duplicate)),
    ("OPERATION", |_, v| one(UserAction::Submit(v[0].operation()?))),
    ("push NUMBER items to queue NUMBER", |_, v| {
        let (count, qid) = (v[0].number().filter(|count| *count <= PUSHES_MAX)?, QueueId(v[1].number()?));
        let push = |item| UserAction::Submit(Operation::Write(Write::Push { qid, item }));
        some((101..).take(count as usize).map(push).collect())
    }),
    ("send OPERATION to NODES", |m, v| simulate(SimulatedFault::SubmitTo(v[1].member(m)?.id, v[0].operation()?))),
    ("OPERATION beside NODES", |m, v| simulate(SimulatedFault::Call(v[1].member(m)?.id, None, v[0].operation()?))),
    ("give up", |_, _| simulate(SimulatedFault::GiveUp)),
    ("lose the answers to clients", |_, _| simulate(SimulatedFault::LostAnswers(true))),
    ("deliver the answers to clients", |_, _| simulate(SimulatedFault::LostAnswers(false))),
    ("slow the disk of NODES to NUMBER ms", |_, v| set_disks(&v[0], Some(millis(&v[1])?))),
    ("repair the disk of NODES", |_, v| set_disks(&v[0], None)),
    ("tear the write of NODES", |_, v| each(&v[0], |id| UserAction::Simulate(SimulatedFault::TornWrite(id)))),
    ("add COUNT nodes", |m, v| change_members(&[(&newcomers(m, &v[0])?, Standing::Voter)])),
    ("add COUNT learners", |m, v| change_members(&[(&newcomers(m, &v[0])?, Standing::Learner)])),
    ("promote NODES", |_, v| change_members(&[(v[0].nodes(), Standing::Voter)])),
    ("demote NODES", |_, v| change_members(&[(v[0].nodes(), Standing::Learner)])),
    ("remove NODES", |_, v| change_members(&[(v[0].nodes(), Standing::Outside)])),
    ("replace NODES with NODES", |_, v| {
        change_members(&[(v[0].nodes(), Standing::Outside), (v[1].nodes(), Standing::Voter)])
    }),
    ("make NODES leader", |m, v| transfer(Some(v[0].member(m)?.id))),
    ("transfer the leadership", |_, _| transfer(None)),
    ("switch on EXTENSION", |m, v| switch(m, &v[0], true)),
    ("switch off EXTENSION", |m, v| switch(m, &v[0], false)),
    ("switch off the rule RULE", |m, v| one(UserAction::SetRules(m.rules().with(v[0].rule()?, false)))),
    ("set the priority of NODES to NUMBER", |_, v| {
        let priority = u8::try_from(v[1].number()?).ok().filter(|it| *it <= PRIORITY_MAX)?;
        each(&v[0], |id| UserAction::SetPriority(id, priority))
    }),
];

/// Returns the nodes to add, as the page chooses them: first the removed ones, then those with the next numbers.
fn newcomers(moment: &Moment, count: &Value) -> Option<Vec<NodeId>> {
    let count = (1..=WORKERS_MAX).find(|number| count.admits(*number))?;
    let is_free = |id: &NodeId| moment.member(*id).is_none_or(|one| moment.is_removed(one));
    let free: Vec<NodeId> = (1..=WORKERS_MAX as u8).map(NodeId).filter(is_free).take(count).collect();
    (free.len() == count).then_some(free)
}

/// Returns the one change that gives each group of nodes its goal, unless a group is empty.
fn change_members(groups: &[(&[NodeId], Standing)]) -> Option<Value> {
    let mut change = Change::default();
    for (nodes, goal) in groups {
        nodes.first()?;
        change.goals.extend(nodes.iter().map(|id| (*id, *goal)));
    }
    one(UserAction::Admin(AdminRequest::ChangeMembers(change)))
}

fn transfer(to: Option<NodeId>) -> Option<Value> {
    one(UserAction::Admin(AdminRequest::TransferLeadership(to)))
}

fn switch(moment: &Moment, extension: &Value, is_on: bool) -> Option<Value> {
    one(UserAction::SetFeatures(moment.features().with(extension.feature()?, is_on)))
}

/// Returns these actions, unless there are none.
fn some(actions: Vec<UserAction>) -> Option<Value> {
    (!actions.is_empty()).then_some(Value::Actions(actions))
}

fn one(action: UserAction) -> Option<Value> {
    some(vec![action])
}

fn simulate(fault: SimulatedFault) -> Option<Value> {
    one(UserAction::Simulate(fault))
}

fn each(nodes: &Value, action: impl Fn(NodeId) -> UserAction) -> Option<Value> {
    some(nodes.nodes().iter().copied().map(action).collect())
}

fn set_disks(nodes: &Value, flush_takes: Option<Duration>) -> Option<Value> {
    each(nodes, |id| UserAction::Simulate(SimulatedFault::SlowDisk(id, flush_takes)))
}

fn alter(messages: &Value, action: MessageAction) -> Option<Value> {
    let alter = |&(to, message)| UserAction::AlterMessage { to, message, action };
    some(messages.messages().iter().map(alter).collect())
}

fn millis(number: &Value) -> Option<Duration> {
    number.number().map(Duration::from_millis)
}

fn has(nodes: &Value, id: NodeId) -> bool {
    nodes.nodes().contains(&id)
}

/// Reports whether a link leads from the first nodes of a sentence to the second ones.
fn leads(values: &[Value], from: NodeId, to: NodeId) -> bool {
    has(&values[0], from) && has(&values[1], to)
}

fn cut(moment: &Moment, values: &[Value], cut: bool, which: impl Fn(NodeId, NodeId) -> bool) -> Option<Value> {
    change_links(moment, values, which, |link| LinkSettings { cut, ..link })
}

fn change_links(
    moment: &Moment,
    values: &[Value],
    which: impl Fn(NodeId, NodeId) -> bool,
    change: impl Fn(LinkSettings) -> LinkSettings,
) -> Option<Value> {
    if values.iter().any(|value| matches!(value, Value::Missing)) {
        return None;
    }
    let mut actions = Vec::new();
    for member in &moment.members {
        for to in moment.members.iter().map(|other| other.id).filter(|to| *to != member.id) {
            // A node need not have a link to a new node yet.
            let known = member.node?.links().find(|(peer, _)| *peer == to);
            let link = known.map(|(_, link)| link).unwrap_or_default();
            let (from, settings) = (member.id, change(link));
            if which(from, to) && settings != link {
                actions.push(UserAction::SetLink { from, to, settings });
            }
        }
    }
    Some(Value::Actions(actions))
}
