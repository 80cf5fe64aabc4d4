//! What a timeline shows of a run, prepared once: the roles of each node, the ends of each message, the lanes of calls and faults.

use std::collections::{BTreeMap, HashMap, VecDeque};

use observed::{Cursor, Kind, Message, MessageKind, Node, Reign, Role, Run};

/// The most lanes for calls and for faults. Further ones share the last.
const CALL_LANES_MAX: usize = 24;
const FAULT_LANES_MAX: usize = 9;
/// A message without an id may seem to arrive this long before it is sent: some logs have only whole seconds.
const EARLY_US: i64 = 1_000_000;

/// What a node is in a stretch of time.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Standing {
    Unknown,
    Down,
    Runs(Option<Role>, Option<u64>),
}

/// A stretch of a lane. It lasts until the next one begins.
#[derive(Clone, Copy)]
pub(super) struct Stretch {
    pub(super) from_us: i64,
    pub(super) standing: Standing,
    pub(super) event: usize,
}

/// A fault: the position of its event, its end and its lane.
pub(super) type FaultSpan = (usize, i64, usize);

pub(crate) struct Chart {
    pub(super) lanes: Vec<Vec<Stretch>>,
    /// The position of the other end of each message, by the position of one end.
    pub(crate) partners: HashMap<usize, usize>,
    /// The lane of each call, and the name of each lane.
    pub(super) call_lanes: (Vec<usize>, Vec<String>),
    pub(super) faults: Vec<FaultSpan>,
}

impl Chart {
    pub(crate) fn of(run: &Run, reigns: &[Reign]) -> Chart {
        Chart { lanes: lanes(run, reigns), partners: partners(run), call_lanes: call_lanes(run), faults: faults(run) }
    }
}

fn lanes(run: &Run, reigns: &[Reign]) -> Vec<Vec<Stretch>> {
    let (mut lanes, mut cursor) = (vec![Vec::<Stretch>::new(); run.nodes.len()], Cursor::default());
    for (position, event) in run.events.iter().enumerate() {
        let Some(node) = event.node else { continue };
        let state = &cursor.after(run, position + 1)[node.index()];
        let standing = if state.is_down { Standing::Down } else { Standing::Runs(state.role, state.term) };
        let lane = &mut lanes[node.index()];
        if lane.last().is_none_or(|last| last.standing != standing) {
            let (from_us, event) = (event.at_us, position);
            lane.push(Stretch { from_us, standing, event });
        }
    }
    // A leader that has fallen silent is not drawn as one until its next line.
    for reign in reigns.iter().filter(|reign| reign.until_us < run.span().1) {
        let lane = &mut lanes[reign.node.index()];
        let next = lane.partition_point(|stretch| stretch.event <= reign.event);
        if next > 0 && lane.get(next).is_none_or(|next| next.from_us > reign.until_us) {
            let (from_us, standing, event) = (reign.until_us, Standing::Unknown, reign.event);
            lane.insert(next, Stretch { from_us, standing, event });
        }
    }
    lanes
}

/// What both ends of a message have in common: its id, or else its contents.
#[derive(PartialEq, Eq, Hash)]
enum Likeness {
    Id(u64),
    Contents(MessageKind, Option<u64>, Option<bool>, Option<u64>),
}

fn likeness(message: &Message) -> Likeness {
    let contents =
        || Likeness::Contents(message.kind, message.term, message.is_ok, message.previous.map(|it| it.index));
    message.id.map_or_else(contents, Likeness::Id)
}

fn partners(run: &Run) -> HashMap<usize, usize> {
    let mut sent: HashMap<(Option<Node>, Option<Node>, Likeness), VecDeque<usize>> = HashMap::new();
    for (position, event) in run.events.iter().enumerate() {
        if let Kind::Send(message) = &event.kind {
            sent.entry((event.node, Some(message.peer), likeness(message))).or_default().push_back(position);
        }
    }
    let mut partners = HashMap::new();
    for (position, event) in run.events.iter().enumerate() {
        let Kind::Receive(message) = &event.kind else { continue };
        let Some(waiting) = sent.get_mut(&(Some(message.peer), event.node, likeness(message))) else {
            continue;
        };
        let is_sent_by = |position: &usize, at_us: i64| run.events[*position].at_us <= at_us;
        // Without a term, the same sentence stands for many messages, and the latest is the likely one.
        while message.id.or(message.term).is_none() && waiting.get(1).is_some_and(|next| is_sent_by(next, event.at_us))
        {
            waiting.pop_front();
        }
        if let Some(send) =
            waiting.pop_front_if(|send| message.id.is_some() || is_sent_by(send, event.at_us + EARLY_US))
        {
            partners.extend([(send, position), (position, send)]);
        }
    }
    partners
}

/// Gives each client a lane. Jepsen replaces a client after each timeout, so many clients share the lanes that are free.
fn call_lanes(run: &Run) -> (Vec<usize>, Vec<String>) {
    let mut clients: BTreeMap<(usize, &str), usize> =
        run.calls.iter().map(|call| ((call.client.len(), &*call.client), 0)).collect();
    if clients.len() <= CALL_LANES_MAX {
        clients.values_mut().enumerate().for_each(|(number, lane)| *lane = number);
        let lanes = run.calls.iter().map(|call| clients[&(call.client.len(), &*call.client)]);
        return (lanes.collect(), clients.keys().map(|(_, name)| (*name).to_owned()).collect());
    }
    let mut ends = Vec::new();
    let spans = run.calls.iter().map(|call| (call.began.at_us, call.ended.unwrap_or(call.began).at_us));
    let lanes = spans.map(|span| free_lane(&mut ends, span, CALL_LANES_MAX)).collect();
    (lanes, vec![String::new(); ends.len()])
}

/// Returns the first lane that is free from the start of a span on, and takes it until the end.
fn free_lane(ends: &mut Vec<i64>, (from_us, until_us): (i64, i64), most: usize) -> usize {
    let lane = ends.iter().position(|end| *end <= from_us).unwrap_or(ends.len().min(most - 1));
    ends.resize(ends.len().max(lane + 1), until_us);
    ends[lane] = until_us;
    lane
}

fn faults(run: &Run) -> Vec<FaultSpan> {
    let (mut faults, mut open) = (Vec::<FaultSpan>::new(), HashMap::<&str, Vec<usize>>::new());
    let end_us = run.span().1;
    for (position, event) in run.events.iter().enumerate() {
        let ended = match &event.kind {
            Kind::Fault(text) => {
                open.entry(text).or_default().push(faults.len());
                faults.push((position, end_us, 0));
                continue;
            }
            Kind::Heal(Some(text)) => open.get_mut(&**text).and_then(Vec::pop).into_iter().collect(),
            Kind::Heal(None) => open.drain().flat_map(|(_, numbers)| numbers).collect::<Vec<_>>(),
            _ => continue,
        };
        ended.into_iter().for_each(|number| faults[number].1 = event.at_us);
    }
    let mut ends = Vec::new();
    for (position, until_us, lane) in &mut faults {
        *lane = free_lane(&mut ends, (run.events[*position].at_us, *until_us), FAULT_LANES_MAX);
    }
    faults
}
