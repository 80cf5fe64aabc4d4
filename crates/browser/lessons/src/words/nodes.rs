//! Phrases about nodes. The value of a kind or a state is the list of the nodes that fit it.

use raft_core::{LogIndex, NodeId, Role, Standing};

use super::Form;
use crate::moment::{Counted, Member, Moment};
use crate::value::Value;

pub(super) const NODES: &[Form] = &[
    ("the leader", |m, _| some(vec![m.leader()?.id])),
    ("all", |m, _| those(m, |_| Some(true))),
    ("node NUMBERS", |m, v| {
        let member = |number: &i64| Some(m.member(NodeId(u8::try_from(*number).ok()?))?.id);
        some(v[0].numbers()?.iter().map(member).collect::<Option<_>>()?)
    }),
    ("all except NODES", |m, v| {
        let all = m.members.iter().map(|one| one.id);
        some(all.filter(|id| !v[0].nodes().contains(id)).collect())
    }),
    ("all KIND", |_, v| some(v[0].nodes().to_vec())),
    ("the KIND", |_, v| some(v[0].nodes().to_vec())),
    ("COUNT KIND", |m, v| {
        let count = (1..=v[1].nodes().len()).find(|count| v[0].admits_nodes(m, &v[1].nodes()[..*count]))?;
        some(v[1].nodes()[..count].to_vec())
    }),
    ("NODES , NODES", |m, v| {
        v[0].member(m).and(v[1].member(m))?;
        some([v[0].nodes(), v[1].nodes()].concat())
    }),
];

pub(super) const KINDS: &[Form] = &[
    ("node", |m, _| those(m, |_| Some(true))),
    ("running node", |m, _| those(m, |one| Some(one.runs))),
    ("crashed node", |m, _| those(m, |one| Some(!one.runs))),
    ("follower", |m, _| followers(m)),
    ("candidate", |m, _| in_role(m, Role::Candidate)),
    ("leader", |m, _| in_role(m, Role::Leader)),
    ("pre-candidate", |m, _| in_role(m, Role::PreCandidate)),
    ("member", |m, _| members(m)),
    ("voter", |m, _| with_standing(m, Standing::Voter)),
    ("learner", |m, _| with_standing(m, Standing::Learner)),
    ("removed node", |m, _| those(m, |one| Some(m.is_removed(one)))),
    ("of NODES", |_, v| Some(v[0].clone())),
    ("KIND that STATE", |m, v| those(m, |one| Some(v[0].nodes().contains(&one.id) && v[1].nodes().contains(&one.id)))),
    ("KIND except NODES", |m, v| {
        those(m, |one| Some(v[0].nodes().contains(&one.id) && !v[1].nodes().contains(&one.id)))
    }),
];

pub(super) const STATES: &[Form] = &[
    ("runs", |m, _| those(m, |one| Some(one.runs))),
    ("is down", |m, _| those(m, |one| Some(!one.runs))),
    ("is paused", |m, _| those(m, |one| Some(one.runs && !one.is_awake()))),
    ("leads", |m, _| in_role(m, Role::Leader)),
    ("is a follower", |m, _| followers(m)),
    ("is a candidate", |m, _| in_role(m, Role::Candidate)),
    ("is a pre-candidate", |m, _| in_role(m, Role::PreCandidate)),
    ("is a member", |m, _| members(m)),
    ("is a voter", |m, _| with_standing(m, Standing::Voter)),
    ("is a learner", |m, _| with_standing(m, Standing::Learner)),
    ("is removed", |m, _| those(m, |one| Some(m.is_removed(one)))),
    ("is rejoining", |m, _| those(m, |one| Some(one.runs && one.is_rejoining()))),
    ("has a joint configuration", |m, _| those(m, |one| Some(one.view()?.configuration.is_joint))),
    ("follows NODES", |m, v| {
        those(m, |one| Some(one.is(Role::Follower) && v[0].nodes().contains(&one.view()?.leader?)))
    }),
    ("is in term NUMBER", |m, v| those(m, |one| Some(one.term().0 == v[0].number()?))),
    ("has a higher term than NODES", |m, v| compared(m, &v[0], |one, other| one.term() > other.term())),
    ("has voted for NODES", |m, v| those(m, |one| Some(v[0].nodes().contains(&one.view()?.voted_for?)))),
    ("has not voted", |m, _| those(m, |one| Some(one.view()?.voted_for.is_none()))),
    ("has COUNT votes", |m, v| those(m, |one| Some(v[0].admits_nodes(m, one.view()?.votes)))),
    ("times out next", |m, _| {
        let voters = with_standing(m, Standing::Voter)?;
        let may_stand = m.members.iter().filter(|one| voters.nodes().contains(&one.id) && !one.is_rejoining());
        let waiting = may_stand.filter(|one| one.is_awake() && !one.is(Role::Leader));
        some(vec![waiting.min_by_key(|one| one.view().map(|view| view.deadline))?.id])
    }),
    ("has ENTRY", |m, v| those(m, |one| Some(!v[0].entry()?.indexes(one).is_empty()))),
    ("lacks ENTRY", |m, v| those(m, |one| Some(v[0].entry()?.indexes(one).is_empty()))),
    ("has COUNT copies of ENTRY", |m, v| those(m, |one| Some(v[0].admits(v[1].entry()?.indexes(one).len())))),
    ("has ENTRY on disk", |m, v| those(m, |one| Some(v[0].entry()?.is_within(one, one.view()?.durable_index)))),
    ("has committed ENTRY", |m, v| those(m, |one| Some(v[0].entry()?.is_within(one, one.view()?.commit_index)))),
    ("has applied ENTRY", |m, v| those(m, |one| Some(v[0].entry()?.is_within(one, one.view()?.last_applied)))),
    ("has COUNT entries", |m, v| those(m, |one| Some(v[0].admits(one.log_end().1.0)))),
    ("has uncommitted entries", |m, _| those(m, |one| Some(one.runs && one.view()?.commit_index < one.log_end().1))),
    ("has the terms NUMBERS", |m, v| {
        those(m, |one| {
            let terms = one.view()?.log.iter().map(|entry| entry.term.0.cast_signed());
            Some(terms.eq(v[0].numbers()?.iter().copied()))
        })
    }),
    ("has the same log as NODES", |m, v| compared(m, &v[0], |one, other| one.log_end() == other.log_end())),
    ("has a longer log than NODES", |m, v| compared(m, &v[0], |one, other| one.log_end().1 > other.log_end().1)),
    ("has a newer log than NODES", |m, v| compared(m, &v[0], |one, other| one.log_end() > other.log_end())),
    ("conflicts with NODES", |m, v| compared(m, &v[0], conflict)),
    ("lags", |m, _| those(m, |one| Some(one.log_end().1 < m.leader()?.view()?.commit_index))),
    ("needs a snapshot", |m, _| those(m, |one| Some(one.log_end().1 < m.leader()?.view()?.snapshot_index()))),
    ("has a snapshot", |m, _| those(m, |one| Some(one.view()?.snapshot_index() > LogIndex::ZERO))),
    ("is writing", |m, _| those(m, |one| Some(one.runs && one.node?.awaited().is_some()))),
    ("reaches NODES", |m, v| compared(m, &v[0], |one, other| one.reaches(other.id))),
    ("is isolated", |m, _| {
        let are_linked = |one: &Member, other: &Member| {
            one.id != other.id && (one.reaches(other.id) || other.runs && other.reaches(one.id))
        };
        those(m, |one| Some(!m.in_cluster().any(|other| are_linked(one, other))))
    }),
    ("EVENT", |m, v| those(m, |one| Some(times(m, one, &v[0])? > 0))),
    ("EVENT COUNT times", |m, v| those(m, |one| Some(v[1].admits(times(m, one, &v[0])?)))),
];

pub(super) const EVENTS: &[Form] = &[
    ("crashed", |_, _| event(Counted::Crashed)),
    ("started", |_, _| event(Counted::Started)),
    ("dropped a torn write", |_, _| event(Counted::DroppedTornWrite)),
    ("started an election", |_, _| event(Counted::StartedElection)),
    ("was elected", |_, _| event(Counted::Elected)),
    ("stepped down", |_, _| event(Counted::SteppedDown)),
    ("gave a vote to NODES", |m, v| event(Counted::VotedFor(v[0].member(m)?.id))),
    ("refused a vote", |_, _| event(Counted::RefusedVote)),
    ("refused an older log", |_, _| event(Counted::RefusedOlderLog)),
    ("refused an append", |_, _| event(Counted::RefusedAppend)),
    ("retried an append", |_, _| event(Counted::RetriedAppend)),
    ("dropped entries", |_, _| event(Counted::DroppedEntries)),
    ("committed entries", |_, _| event(Counted::Committed)),
    ("held back an older entry", |_, _| event(Counted::HeldOlderEntry)),
    ("took a snapshot", |_, _| event(Counted::TookSnapshot)),
    ("sent a snapshot", |_, _| event(Counted::SentSnapshot)),
    ("installed a snapshot", |_, _| event(Counted::InstalledSnapshot)),
    ("received an operation", |_, _| event(Counted::ReceivedOperation)),
    ("started a read", |_, _| event(Counted::StartedRead)),
    ("confirmed a read", |_, _| event(Counted::ConfirmedRead)),
    ("answered a client", |_, _| event(Counted::AnsweredClient)),
    ("asked for pre-votes", |_, _| event(Counted::AskedForPreVotes)),
    ("refused a pre-vote", |_, _| event(Counted::RefusedPreVote)),
    ("stretched its timeouts", |_, _| event(Counted::StretchedTimeouts)),
    ("started a transfer", |_, _| event(Counted::StartedTransfer)),
    ("gave up a transfer", |_, _| event(Counted::GaveUpTransfer)),
    ("refused a change", |_, _| event(Counted::RefusedChange)),
];

/// Returns these nodes, unless there are none.
fn some(mut nodes: Vec<NodeId>) -> Option<Value> {
    nodes.sort();
    nodes.dedup();
    (!nodes.is_empty()).then_some(Value::Nodes(nodes))
}

fn those(moment: &Moment, fits: impl Fn(&Member) -> Option<bool>) -> Option<Value> {
    let fitting = moment.members.iter().filter(|member| fits(member) == Some(true));
    Some(Value::Nodes(fitting.map(|member| member.id).collect()))
}

fn in_role(moment: &Moment, role: Role) -> Option<Value> {
    those(moment, |member| Some(member.is(role)))
}

fn members(moment: &Moment) -> Option<Value> {
    Some(Value::Nodes(moment.in_cluster().map(|member| member.id).collect()))
}

fn with_standing(moment: &Moment, standing: Standing) -> Option<Value> {
    let configuration = moment.configuration();
    those(moment, |member| Some(configuration.standing(member.id) == standing))
}

/// Returns the voters that follow. Learners and removed nodes have the same role, but a script means none of them.
fn followers(moment: &Moment) -> Option<Value> {
    let voters = with_standing(moment, Standing::Voter)?;
    those(moment, |member| Some(member.is(Role::Follower) && voters.nodes().contains(&member.id)))
}

/// Returns the nodes that have a relation to each of `others`.
fn compared(moment: &Moment, others: &Value, relation: fn(&Member, &Member) -> bool) -> Option<Value> {
    others.member(moment)?;
    let others = || others.nodes().iter().filter_map(|id| moment.member(*id));
    those(moment, |one| Some(others().all(|other| relation(one, other))))
}

/// Reports whether two logs have different entries at an index. Then they also differ at the end of the shorter one.
fn conflict(one: &Member, other: &Member) -> bool {
    let index = one.log_end().1.min(other.log_end().1);
    matches!((one.term_at(index), other.term_at(index)), (Some(ours), Some(theirs)) if ours != theirs)
}

fn event(what: Counted) -> Option<Value> {
    Some(Value::Event(what))
}

fn times(moment: &Moment, member: &Member, event: &Value) -> Option<u64> {
    let Value::Event(what) = event else { return None };
    Some(moment.past.count(member.id, *what))
}
