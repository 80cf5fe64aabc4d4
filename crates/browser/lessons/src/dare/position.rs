//! Chooses the statement about the cluster that a dare makes at a hold.

use ftqueue::{Command, Operation, Write};
use page_protocol::DarePosition as Position;
use raft_core::{Duration, Entry, Instant, LogIndex, Payload, Role};

use crate::moment::{Call, Member, Moment};

/// For so long, an answer is the news of a stop. Each move at that stop takes a microsecond.
const NEWS: Duration = Duration::from_millis(1);

/// Returns what matters most at an instant of a dare that `began` earlier.
pub(super) fn of(moment: &Moment, began: Instant) -> Option<Position> {
    let ids = Vec::from_iter(moment.members.iter().map(|member| member.id));
    let is_cut = |from, to| moment.member(from).is_some_and(|it| it.runs && !it.reaches(to));
    let leads = |id: &_| moment.member(*id).is_some_and(|it| it.is(Role::Leader));
    let sides = Vec::from_iter(ids.iter().map(|id| trace::side_of(*id, &ids, &is_cut)));
    let is_divided = (sides.iter()).all(|side| side.len() < ids.len() && side.iter().any(leads));
    let pushes = Vec::from_iter(moment.past.calls.iter().rev().filter_map(|call| Push::of(call, moment)));
    let is_confirmed = |push: &&Push| matches!(push.call.ended, Some((at, Some(Ok(_)))) if at > began);
    let confirmed = pushes.iter().filter(is_confirmed).max_by_key(|push| push.call.ended.map(|(at, _)| at));
    let is_news = |push: &&Push| push.call.ended.is_some_and(|(at, _)| moment.at.since(at) <= NEWS);
    let all = ids.len();
    if let Some(&Push { item, .. }) = confirmed.filter(|push| push.is_in_no_log) {
        Some(Position::Vanished { item })
    } else if let Some(&Push { item, .. }) = confirmed.filter(|_| is_divided) {
        Some(Position::Divided { item })
    } else if let Some(&Push { item, disks, .. }) = confirmed.filter(is_news) {
        Some(Position::Confirmed { item, disks, all })
    } else if moment.leader().is_none() {
        Some(Position::NoLeader)
    } else if let Some(&Push { item, disks, .. }) = pushes.iter().find(|it| it.call.ended.is_none() && it.disks > 0) {
        Some(Position::Unanswered { item, disks, all })
    } else {
        (ids.iter().any(|from| ids.iter().any(|to| is_cut(*from, *to)))).then_some(Position::Cut)
    }
}

/// The only push of an item.
struct Push<'a> {
    call: &'a Call,
    item: i64,
    /// How many nodes have flushed it.
    disks: usize,
    /// Whether all logs lack it, and no snapshot can hide it.
    is_in_no_log: bool,
}

impl<'a> Push<'a> {
    fn of(call: &'a Call, moment: &Moment) -> Option<Push<'a>> {
        let Operation::Write(write @ Write::Push { item, .. }) = &call.operation else {
            return None;
        };
        let is_own = |entry: &Entry<Command>| matches!(&entry.payload, Payload::Command(Command::Write { write: own, .. }) if own == write);
        let has_flushed = |member: &&Member| {
            member.view().is_some_and(|view| {
                let mut flushed = (1..=view.durable_index.0).filter_map(|index| view.entry(LogIndex(index)));
                flushed.any(is_own)
            })
        };
        let mut views = moment.members.iter().filter_map(Member::view);
        let equal = moment.past.calls.iter().filter(|other| other.operation == call.operation);
        (equal.count() == 1).then(|| Push {
            call,
            item: *item,
            disks: moment.members.iter().filter(has_flushed).count(),
            is_in_no_log: views.all(|view| view.snapshot.is_none() && !view.log.iter().any(is_own)),
        })
    }
}
