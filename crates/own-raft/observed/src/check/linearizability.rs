//! Decides whether the calls on registers are linearizable.
//!
//! The search goes through the history once. It keeps all states that the register can have, and lets a call take effect as late as
//! possible (Lowe's just-in-time linearization). So it names the first answer that no order explains. The library porcupine-rs needs
//! threads for a time limit, which a Worker lacks; a test compares the two.

use std::collections::{BTreeMap, HashMap, VecDeque};

use crate::event::{Event, Kind, Role, Text};
use crate::history::{Call, Operation, Outcome};
use crate::run::Run;
use crate::state::Cursor;
use crate::verdict::{Finding, Guarantee, Judgement, Verdict};

/// The work after which the search gives up: a fixed part, and a part for each call. A unit is about one step.
const WORK_MAX: usize = 4_000_000;
const WORK_MAX_A_CALL: usize = 100;

pub(super) fn judge(run: &Run) -> Judgement {
    let mut result = search(&run.calls, None);
    let mut starts_at_zero = false;
    if let Err(Stop::Impossible(call)) = result
        && may_start_at_zero(run)
    {
        let other = search(&run.calls, Some(&"0".into()));
        if !matches!(other, Err(Stop::Impossible(other)) if end_of(other) <= end_of(call)) {
            (result, starts_at_zero) = (other, true);
        }
    }
    let (verdict, mut text, finding) = match result {
        _ if run.calls.is_empty() => (Verdict::Unknown, "The files have no calls of clients.".to_owned(), None),
        Err(Stop::Impossible(call)) => {
            let (text, finding) = explain(call, run);
            match run.evidence.lacks_calls {
                true => {
                    let doubt = "Calls may be missing or out of order. Otherwise this would break it:";
                    (Verdict::Unknown, format!("{doubt} {text}"), Some(finding))
                }
                false => (Verdict::Broken, text, Some(finding)),
            }
        }
        Err(Stop::Unknown(_)) if run.evidence.calls_judged == Some(false) => {
            let text = "Porcupine has found no order for these calls.";
            (Verdict::Broken, text.to_owned(), None)
        }
        Err(Stop::Unknown(call)) if run.evidence.calls_judged.is_none() => {
            let text = format!("Only calls on registers can be judged, and “{}” is none.", call.label());
            (Verdict::Unknown, text, None)
        }
        Err(Stop::TooHard) if run.evidence.calls_judged != Some(true) => {
            let text = "Too many calls overlap to try all their orders.";
            (Verdict::Unknown, text.to_owned(), None)
        }
        _ => {
            let (all, ok) = (run.calls.len(), run.calls.iter().filter(|it| it.outcome == Outcome::Ok).count());
            match ok {
                0 => (Verdict::Unknown, format!("None of the {all} calls succeeded."), None),
                _ if ok * 10 < all => {
                    let text = format!("Only {ok} of {all} calls succeeded, so this says little.");
                    (Verdict::Held, text, None)
                }
                _ => (Verdict::Held, format!("{ok} of {all} calls succeeded."), None),
            }
        }
    };
    if starts_at_zero {
        text += " The registers seem to start at 0.";
    }
    Judgement { guarantee: Guarantee::Linearizable, verdict, text, finding }
}

/// Reports whether the registers may have 0 before the first call. Several suites of Jepsen set them up so, outside their history.
fn may_start_at_zero(run: &Run) -> bool {
    let reads_nil = |call: &Call| call.outcome == Outcome::Ok && call.operation == Operation::Read(None);
    run.format.starts_with("Jepsen") && !run.calls.iter().any(reads_nil)
}

enum Stop<'a> {
    /// No order explains the answer to this call.
    Impossible(&'a Call),
    /// This call is not about a register.
    Unknown(&'a Call),
    TooHard,
}

/// Searches each register alone. Returns the earliest impossible answer of all.
fn search<'a>(calls: &'a [Call], initial: Option<&Text>) -> Result<(), Stop<'a>> {
    let mut registers: BTreeMap<Option<&Text>, Vec<&Call>> = BTreeMap::new();
    for call in calls {
        if let Operation::Other(_) = call.operation {
            return Err(Stop::Unknown(call));
        }
        if call.outcome == Outcome::Ok || call.outcome == Outcome::Unknown && !is_read(&call.operation) {
            registers.entry(call.key.as_ref()).or_default().push(call);
        }
    }
    let mut work_left = WORK_MAX;
    let stops = registers.values().filter_map(|calls| {
        work_left += WORK_MAX_A_CALL * calls.len();
        search_register(calls, initial, &mut work_left).err()
    });
    let first = stops.min_by_key(|stop| match stop {
        Stop::Impossible(call) => end_of(call),
        _ => u32::MAX,
    });
    first.map_or(Ok(()), Err)
}

fn is_read(operation: &Operation) -> bool {
    matches!(operation, Operation::Read(_) | Operation::ReadVersion(..) | Operation::RefusedPut(_))
}

/// Returns the position by which a call has taken effect.
fn end_of(call: &Call) -> u32 {
    let ended = call.ended.filter(|_| call.outcome == Outcome::Ok);
    ended.map_or(u32::MAX, |ended| ended.order)
}

/// The value of a register, and the number of its puts.
type Register = (Option<Text>, u64);

fn step((value, version): &Register, operation: &Operation) -> Option<Register> {
    let same = || (value.clone(), *version);
    match operation {
        Operation::Read(read) => (read == value).then(same),
        Operation::Write(new) => Some((new.clone(), *version)),
        Operation::Cas(from, to) => (from == value).then(|| (to.clone(), *version)),
        Operation::Append(text) => Some((Some([value.as_deref().unwrap_or_default(), text].concat().into()), *version)),
        Operation::ReadVersion(read, number) => (read == value && number == version).then(same),
        Operation::Put(new, number) => (number == version).then(|| (new.clone(), version.saturating_add(1))),
        Operation::RefusedPut(number) => (number != version).then(same),
        Operation::Other(_) => None,
    }
}

/// One way in which the history so far can have happened.
#[derive(Clone, Default)]
struct Way<'a> {
    register: Register,
    /// The open calls that have taken effect, with a bit for each slot.
    done: u128,
    /// How often each operation with an unknown outcome has taken effect.
    used: BTreeMap<&'a Operation, u32>,
}

/// A set of ways. Of two that differ only in `used`, it drops the one that has used more: the other can do all that it can.
#[derive(Default)]
struct Ways<'a>(BTreeMap<(Register, u128), Vec<Way<'a>>>);

impl<'a> Ways<'a> {
    /// Reports whether the way is new, and returns the work that this took.
    fn add(&mut self, way: &Way<'a>) -> (bool, usize) {
        let covers =
            |a: &Way<'a>, b: &Way<'a>| a.used.iter().all(|(operation, count)| b.used.get(operation) >= Some(count));
        let alike = self.0.entry((way.register.clone(), way.done)).or_default();
        let work =
            (1 + alike.len()) * (1 + way.used.len()) + way.register.0.as_ref().map_or(0, |value| value.len() / 64);
        let is_new = !alike.iter().any(|known| covers(known, way));
        if is_new {
            alike.retain(|known| !covers(way, known));
            alike.push(way.clone());
        }
        (is_new, work)
    }
}

fn search_register<'a>(calls: &[&'a Call], initial: Option<&Text>, work_left: &mut usize) -> Result<(), Stop<'a>> {
    let useful_until = usefulness(calls);
    let points =
        calls.iter().enumerate().flat_map(|(number, call)| [(call.began.order, number), (end_of(call), number)]);
    let mut points: Vec<(u32, usize)> = points.filter(|(order, _)| *order != u32::MAX).collect();
    points.sort_unstable();
    let mut ways = vec![Way { register: (initial.cloned(), 0), ..Way::default() }];
    // The call in each slot, and how many calls of each operation may still take effect.
    let mut open: Vec<Option<usize>> = Vec::new();
    let mut pending: BTreeMap<&Operation, u32> = BTreeMap::new();
    for (order, number) in points {
        let call = calls[number];
        if end_of(call) == u32::MAX {
            *pending.entry(&call.operation).or_default() += 1;
        } else if let Some(slot) = open.iter().position(|open| *open == Some(number)) {
            pending.retain(|operation, _| useful_until(operation) >= order);
            let operations: Vec<_> = open.iter().map(|open| open.map(|it| &calls[it].operation)).collect();
            ways = complete(ways, slot, &operations, &pending, work_left).ok_or(Stop::TooHard)?;
            if ways.is_empty() {
                return Err(Stop::Impossible(call));
            }
            open[slot] = None;
            settle(&mut ways, &mut pending);
        } else if let Some(free) = open.iter_mut().find(|open| open.is_none()) {
            *free = Some(number);
        } else if open.len() < u128::BITS as usize {
            open.push(Some(number));
        } else {
            return Err(Stop::TooHard);
        }
    }
    Ok(())
}

/// Returns all ways in which the call in `slot` has taken effect, or `None` if that is too much work.
fn complete<'a>(
    ways: Vec<Way<'a>>,
    slot: usize,
    open: &[Option<&'a Operation>],
    pending: &BTreeMap<&'a Operation, u32>,
    work_left: &mut usize,
) -> Option<Vec<Way<'a>>> {
    let (mut queue, mut seen, mut completed) = (VecDeque::from(ways), Ways::default(), Ways::default());
    let open = || open.iter().enumerate().filter_map(|(slot, operation)| Some((1_u128 << slot, (*operation)?)));
    while let Some(mut way) = queue.pop_front() {
        // A read changes nothing, so it is never wrong to let it take effect at once.
        for (bit, read) in open().filter(|(_, operation)| is_read(operation)) {
            way.done |= step(&way.register, read).map_or(0, |_| bit);
        }
        let is_complete = way.done & 1 << slot != 0;
        way.done &= !(1 << slot);
        let (is_new, work) = if is_complete { completed.add(&way) } else { seen.add(&way) };
        *work_left = work_left.checked_sub(work)?;
        if is_complete || !is_new {
            continue;
        }
        *work_left = work_left.checked_sub(pending.len())?;
        for (bit, operation) in open().filter(|(bit, operation)| way.done & bit == 0 && !is_read(operation)) {
            if let Some(register) = step(&way.register, operation) {
                let (done, used) = (way.done | bit, way.used.clone());
                queue.push_back(Way { register, done, used });
            }
        }
        for (operation, _) in pending.iter().filter(|(operation, count)| way.used.get(*operation) < Some(count)) {
            if let Some(register) = step(&way.register, operation) {
                let (done, mut used) = (way.done, way.used.clone());
                *used.entry(operation).or_default() += 1;
                queue.push_back(Way { register, done, used });
            }
        }
    }
    Some(completed.0.into_values().flatten().collect())
}

/// Forgets the pending calls that have taken effect in all ways, or no longer matter.
fn settle<'a>(ways: &mut [Way<'a>], pending: &mut BTreeMap<&'a Operation, u32>) {
    for operation in ways[0].used.clone().into_keys() {
        let used = |way: &Way<'a>| way.used.get(operation).copied().unwrap_or_default();
        let everywhere = ways.iter().map(used).min().unwrap_or_default();
        let counts = ways.iter_mut().filter_map(|way| way.used.get_mut(operation));
        counts.chain(pending.get_mut(operation)).for_each(|count| *count = count.saturating_sub(everywhere));
    }
    pending.retain(|_, count| *count > 0);
    for way in ways {
        way.used.retain(|operation, count| *count > 0 && pending.contains_key(operation));
    }
}

/// Returns a function that tells up to which position an operation with an unknown outcome can matter: until the last call that needs its
/// value has ended.
fn usefulness<'a>(calls: &[&'a Call]) -> impl Fn(&Operation) -> u32 + use<'a> {
    let is_plain =
        |call: &&Call| matches!(call.operation, Operation::Read(_) | Operation::Write(_) | Operation::Cas(..));
    let are_plain = calls.iter().all(is_plain);
    let mut needed: HashMap<&Option<Text>, u32> = HashMap::new();
    // A pending cas needs its first value as long as another call needs its second.
    let mut sources: HashMap<&Option<Text>, Vec<&Option<Text>>> = HashMap::new();
    let mut needs = Vec::new();
    for call in calls {
        match (&call.operation, end_of(call)) {
            (Operation::Cas(from, to), u32::MAX) => sources.entry(to).or_default().push(from),
            (Operation::Read(value) | Operation::Cas(value, _), end) => needs.push((end, value)),
            _ => {}
        }
    }
    needs.sort_unstable_by_key(|(end, _)| *end);
    while let Some((end, value)) = needs.pop() {
        needed.entry(value).or_insert(end);
        needs.extend(sources.remove(value).into_iter().flatten().map(|from| (end, from)));
    }
    move |operation| match operation {
        Operation::Write(value) | Operation::Cas(_, value) if are_plain => {
            needed.get(value).copied().unwrap_or_default()
        }
        _ => u32::MAX,
    }
}

/// Returns a sentence and the later election, if a call went to a leader that another had replaced.
fn deposal<'a>(call: &Call, run: &'a Run) -> Option<(String, &'a Event)> {
    let (name, at_us) = (call.server.as_deref()?, call.began.at_us);
    let server = run.nodes.iter().position(|node| node.id == name)?;
    let mut cursor = Cursor::default();
    let state = &cursor.at(run, at_us)[server];
    let term = state.term.filter(|_| state.leads())?;
    let earlier = run.events.iter().rev().skip_while(|event| event.at_us > at_us);
    let mut history = earlier.take_while(|event| event.kind != Kind::Reset);
    let election = history.find(|event| event.kind == Kind::Role(Role::Leader) && event.term > Some(term))?;
    let (other, later) = (run.name(election.node?), election.term?);
    let sentence =
        format!("{name} was deposed: it still acted as the leader of term {term}, but {other} had won term {later}.");
    Some((sentence, election))
}

/// Describes an impossible answer, with the last write that had ended before the call began.
fn explain(call: &Call, run: &Run) -> (String, Finding) {
    let calls = &run.calls;
    let is_earlier =
        |other: &&Call| other.key == call.key && !is_read(&other.operation) && end_of(other) < call.began.order;
    let latest = calls.iter().filter(is_earlier).max_by_key(|other| end_of(other));
    let (client, label) = (&call.client, call.label());
    let mut text = format!("No order of the calls explains the answer “{label}” to client {client}.");
    if let Some(latest) = latest {
        text += &format!(" Before this call began, “{}” had ended.", latest.label());
        let wrote_it = |old: &Call| match (&old.operation, &call.operation) {
            (Operation::Write(value) | Operation::Cas(_, value), Operation::Read(read)) => value == read,
            _ => false,
        };
        let is_older =
            |old: &Call| old.key == call.key && old.outcome != Outcome::Fail && old.began.order < latest.began.order;
        let is_initial = matches!(call.operation, Operation::Read(None));
        if !wrote_it(latest) && (is_initial || calls.iter().any(|old| is_older(old) && wrote_it(old))) {
            text += " So this is a stale read.";
        }
    }
    let deposal = deposal(call, run).filter(|_| is_read(&call.operation));
    if let Some((sentence, _)) = &deposal {
        text = format!("{text} {sentence}");
    }
    let ended = call.ended.unwrap_or(call.began);
    let finding = Finding {
        at_us: ended.at_us,
        node: call.server.as_ref().map(Text::to_string),
        lines: [Some(ended), latest.and_then(|it| it.ended)]
            .into_iter()
            .flatten()
            .map(|it| it.line)
            .chain(deposal.map(|(_, election)| election.line))
            .collect(),
    };
    (text, finding)
}
