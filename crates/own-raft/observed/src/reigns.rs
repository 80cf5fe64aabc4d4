//! Tells who led when, how long nobody did, and what came before each election.

use std::collections::{BTreeMap, HashSet};

use crate::clock::{Clock, duration};
use crate::event::{Cause, Event, Kind, Node, Role, Trouble};
use crate::run::Run;
use crate::state::NodeState;

/// How long before a leader's end a warning still counts as coming before the election.
pub(crate) const WARNINGS_US: i64 = 30_000_000;
/// How long before a leader's end a line can give the reason for it.
const CAUSE_US: i64 = 5_000_000;

/// A follower without a leader starts an election within this time, and then writes a line. Consul's election timeout is up to 10 s.
pub(crate) const TIMEOUT_US: i64 = 15_000_000;

/// The clocks of two servers seldom differ by more.
const CLOCKS_US: i64 = 100_000;

/// The time in which a node led a term.
#[derive(Clone, Debug, PartialEq)]
pub struct Reign {
    /// The leader.
    pub node: Node,
    /// The term. Some programs do not say it.
    pub term: Option<u64>,
    /// The position of the first event that shows it as the leader.
    pub event: usize,
    /// The instant of this event.
    pub from_us: i64,
    /// When it ended, or the end of the run.
    pub until_us: i64,
    /// The time without a leader before it, unless a missing log may show a leader in that time.
    pub leaderless: Option<Leaderless>,
    /// Why the leader changed, in whole sentences. It is empty if the lines were read by a guess.
    pub reason: String,
    /// The position of the event that gives this reason.
    pub reason_event: Option<usize>,
    /// The warnings before the election, in the order of their first lines.
    pub warnings: Vec<Warnings>,
    /// The position of the leader's event that has ended it.
    pub ended: Option<usize>,
}

/// A time without a leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Leaderless {
    /// Its length in microseconds.
    pub us: i64,
    /// Whether the old leader has reported its end. Otherwise the time counts from the first sign that the others missed it.
    pub is_exact: bool,
}

impl Leaderless {
    /// Returns it as a sentence.
    pub fn sentence(self) -> String {
        match self.is_exact {
            true => format!("Nobody led for {}.", duration(self.us)),
            false => format!("The others missed a leader for at least {}.", duration(self.us)),
        }
    }
}

/// Equal warnings of one node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Warnings {
    /// The position of the first event.
    pub event: usize,
    /// The number of lines.
    pub count: usize,
}

/// A node that another has called the leader of a term, although no line proves it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NamedLeader {
    /// The named node.
    pub node: Node,
    /// The term, if the line says it.
    pub term: Option<u64>,
    /// The position of the event.
    pub event: usize,
}

impl NamedLeader {
    /// Returns it as a sentence.
    pub fn sentence(&self, run: &Run) -> String {
        let believer = run.events[self.event].node.map_or("", |node| run.name(node));
        let named = run.name(self.node);
        match self.term {
            Some(term) => format!("{believer} names {named} as the leader of term {term}."),
            None => format!("{believer} names {named} as the leader."),
        }
    }
}

/// Returns the first belief about each term that is not among these reigns.
pub fn named_leaders(run: &Run, reigns: &[Reign]) -> Vec<NamedLeader> {
    let mut known: HashSet<_> = reigns.iter().map(|reign| (reign.node, reign.term)).collect();
    let (proven, mut latest) = (HashSet::<Node>::from_iter(reigns.iter().map(|reign| reign.node)), None);
    let named = run.events.iter().enumerate().filter_map(|(event, it)| {
        let Kind::Names(node, term) = it.kind else { return None };
        let is_other = latest.replace(node) != Some(node) && !proven.contains(&node);
        let is_news = term.map_or(is_other, |_| known.insert((node, term)));
        is_news.then_some(NamedLeader { node, term, event })
    });
    named.collect()
}

/// Returns all reigns in the order of their starts. A node's belief about another is no proof of one.
pub fn reigns(run: &Run) -> Vec<Reign> {
    let mut spans = find_spans(run);
    let mut by_node = vec![Vec::new(); run.nodes.len()];
    for (position, event) in run.events.iter().enumerate() {
        event.node.iter().for_each(|node| by_node[node.index()].push(position));
    }
    for number in 0..spans.len() {
        let (earlier, later) = spans.split_at_mut(number);
        let reign = &mut later[0];
        let first = earlier.last().map_or(0, |old| old.event + 1);
        let is_new_history = run.events[first..reign.event].iter().any(|event| event.kind == Kind::Reset);
        let mut since_us = reign.from_us;
        match earlier.last_mut().filter(|_| !is_new_history) {
            Some(old) => {
                let own = &by_node[old.node.index()];
                explain(run, old, own, reign);
                if may_hide_leader(run, &by_node, old, reign) {
                    reign.leaderless = None;
                }
                since_us = since_us.min(old.until_us);
            }
            None if is_new_history => reign.reason = "This is the first leader of a new history.".to_owned(),
            None => (reign.reason, reign.reason_event) = first_reason(run, reign),
        }
        if run.evidence.is_guessed {
            (reign.reason, reign.reason_event, reign.leaderless) = Default::default();
            continue;
        }
        reign.warnings = warnings(run, first..reign.event, since_us - WARNINGS_US);
    }
    spans
}

/// Reports whether a node without a log may have led in the time without a leader before `new`. `by_node` has the events of each node.
fn may_hide_leader(run: &Run, by_node: &[Vec<usize>], old: &Reign, new: &Reign) -> bool {
    let has_term_between = old.term.zip(new.term).is_none_or(|(old, new)| new > old.saturating_add(1));
    let lacks_log = by_node.len() == 1 || by_node.iter().any(Vec::is_empty);
    let Some(leaderless) = new.leaderless.filter(|_| has_term_between && lacks_log) else {
        return false;
    };
    // A node that has found a leader names it, or stops asking for votes.
    let mut asked_us = new.from_us - leaderless.us;
    let between = &run.events[old.event..new.event];
    for event in &between[between.partition_point(|event| event.at_us < asked_us)..] {
        match event.kind {
            Kind::Names(leader, _) | Kind::Trouble(Trouble::NoLeader(Some(leader)), _)
                if by_node[leader.index()].is_empty() && ![old.node, new.node].contains(&leader) =>
            {
                return true;
            }
            Kind::Role(Role::Candidate | Role::PreCandidate) | Kind::Trouble(Trouble::NoLeader(None), _)
                if event.at_us - asked_us <= TIMEOUT_US =>
            {
                asked_us = event.at_us;
            }
            _ => {}
        }
    }
    new.from_us - asked_us > TIMEOUT_US
}

/// Returns what is known of the time before the first leader: its own lines may say from whom it has taken over.
fn first_reason(run: &Run, reign: &Reign) -> (String, Option<usize>) {
    let recent = (0..reign.event).rev().take_while(|position| reign.from_us - run.events[*position].at_us <= CAUSE_US);
    let handover = recent.filter(|position| run.events[*position].node == Some(reign.node)).find_map(|position| {
        let Kind::Cause(Cause::TakesOverFrom(old)) = run.events[position].kind else {
            return None;
        };
        let name = run.name(old);
        Some((format!("{name} handed the leadership over to {}.", run.name(reign.node)), Some(position)))
    });
    handover.unwrap_or_else(|| ("This is the first leader that the files show.".to_owned(), None))
}

/// Returns how the last reign has ended, with the position of the event that says so.
pub(crate) fn end_of_last(run: &Run, last: &Reign) -> (String, Option<usize>) {
    let own = Vec::from_iter((0..run.events.len()).filter(|position| run.events[*position].node == Some(last.node)));
    // The end of the lines takes the place of the next election.
    let mut end = Reign { event: run.events.len(), from_us: run.span().1, ..last.clone() };
    explain(run, &mut last.clone(), &own, &mut end);
    (end.reason, end.reason_event)
}

fn find_spans(run: &Run) -> Vec<Reign> {
    let leads = |event: &Event| (event.kind == Kind::Role(Role::Leader)).then_some((event.node?, event.term?));
    let mut proven: HashSet<(Node, u64)> = run.events.iter().filter_map(leads).collect();
    let mut nodes = vec![NodeState::default(); run.nodes.len()];
    // The latest reign of each node since its start.
    let mut latest: Vec<Option<usize>> = vec![None; run.nodes.len()];
    let mut spans: Vec<Reign> = Vec::new();
    let end_us = run.span().1;
    for (position, event) in run.events.iter().enumerate() {
        let begin = |node, term| Reign {
            node,
            term,
            event: position,
            from_us: event.at_us,
            until_us: end_us,
            leaderless: None,
            reason: String::new(),
            reason_event: None,
            warnings: Vec::new(),
            ended: None,
        };
        if let Kind::Led(leader, term) = event.kind
            && proven.insert((leader, term))
        {
            spans.push(begin(leader, Some(term)));
        }
        if event.kind == Kind::Reset {
            for number in latest.iter_mut().filter_map(Option::take) {
                let reign = &mut spans[number];
                (reign.until_us, reign.ended) = (reign.until_us.min(event.at_us), reign.ended.or(Some(position)));
            }
            nodes.fill(NodeState::default());
        }
        let Some(node) = event.node else { continue };
        let (state, latest) = (&mut nodes[node.index()], &mut latest[node.index()]);
        state.apply_role(event);
        if let Some(reign) = latest.map(|number| &mut spans[number]) {
            let is_same = match reign.term {
                Some(_) => reign.term == state.term,
                None => reign.ended.is_none() && leads(event).is_none(),
            };
            if state.leads() && is_same {
                (reign.until_us, reign.ended) = (end_us, None);
                continue;
            } else if reign.ended.is_none() {
                (reign.until_us, reign.ended) = (event.at_us, Some(position));
            }
        }
        if state.leads() {
            *latest = Some(spans.len());
            spans.push(begin(node, state.term));
        } else if let Kind::Start { .. } | Kind::Wipe = event.kind {
            *latest = None;
        }
    }
    spans
}

/// The most events of a node between its shutdown and its last step as the leader.
const CAUSE_EVENTS: usize = 16;

/// Finds out why `new` has followed `old`. `own` has the positions of all events of the old leader.
fn explain(run: &Run, old: &mut Reign, own: &[usize], new: &mut Reign) {
    let (name, ended) = (run.name(old.node), old.ended);
    let is_start = |position: usize| matches!(run.events[position].kind, Kind::Start { .. } | Kind::Wipe);
    let bound = ended.unwrap_or(usize::MAX).min(new.event);
    let (before, after) = own.split_at(own.partition_point(|position| *position < bound));
    let has_stepped_down = ended.is_some_and(|ended| ended <= new.event && !is_start(ended));
    let is_silent = !has_stepped_down && after.first().is_none_or(|next| is_start(*next));
    let last = before.last().copied().unwrap_or(0).max(old.event);
    // A message shows only that the leader has stepped down before.
    let has_own_end = has_stepped_down && ended.is_some_and(|ended| !run.events[ended].is_inferred);
    let mut as_leader = before[before.partition_point(|position| *position < old.event)..].iter().copied();
    let has_stopped = has_stepped_down && ended.is_some_and(|ended| run.events[ended].kind == Kind::Stop);
    let is_shutdown = |position: &usize| run.events[*position].kind == Trouble::Shutdown.into();
    let shutdown = as_leader.find(|position| (is_silent || has_stopped) && is_shutdown(position));
    // KRaft resigns when it is shut down, and an excerpt may show only then that it has led.
    let shutdown = shutdown.or_else(|| {
        let is_recent = |position: &usize| {
            has_own_end && old.until_us - run.events[*position].at_us <= CAUSE_US && !is_start(*position)
        };
        before.iter().rev().take(CAUSE_EVENTS).copied().take_while(is_recent).find(is_shutdown)
    });
    let is_exact = has_own_end || shutdown.is_some();
    let from_us = if has_own_end {
        old.until_us
    } else if let Some(shutdown) = shutdown {
        run.events[shutdown].at_us
    } else {
        let between = &run.events[if is_silent { last } else { old.event }..new.event];
        first_sign(between, old.node, is_silent).unwrap_or(new.from_us)
    };
    if is_silent {
        old.until_us = from_us;
    }
    let leaderless = Leaderless { us: new.from_us - from_us, is_exact };
    new.leaderless = Some(leaderless).filter(|it| run.clock != Clock::Order && it.us > 0);
    let end = ended.filter(|_| has_stepped_down);
    let (reason, event) = match handover(run, old, after, new).or_else(|| stated_cause(run, old, end, new)) {
        Some((reason, event)) => (reason, Some(event)),
        None if shutdown.is_some() => {
            let at = run.clock.text(from_us);
            (format!("{name} was shut down as the leader, at {at}."), shutdown)
        }
        None if has_stopped => (format!("{name} has stopped as the leader."), end),
        None if let Some(term) = end.and_then(|end| learned_term(&run.events[end], old)) => {
            (format!("{name} stepped down, because it learned of the higher term {term}."), end)
        }
        None if has_stepped_down => (format!("{name} stepped down, and its lines do not say why."), end),
        None if own.is_empty() => (format!("The log of the previous leader, {name}, is missing."), None),
        None if is_silent => {
            let since = run.clock.text(run.events[last].at_us);
            let (text, event) = match after.first() {
                Some(start) => {
                    let again = run.clock.text(run.events[*start].at_us);
                    let text = format!(
                        "{name} went down, and no recognised line says why: its last one is at {since}, and it starts again at {again}."
                    );
                    (text, *start)
                }
                None => {
                    (format!("{name} fell silent, and no recognised line says why: its last one is at {since}."), last)
                }
            };
            // If nobody has missed it, it may have restarted its Raft on purpose, as Vault does when it is set up.
            let is_missed = first_sign(&run.events[last..new.event], old.node, true).is_some();
            (if is_missed { text + " A crash leaves no line." } else { text }, Some(event))
        }
        None if let Some(end) =
            ended.filter(|end| run.events[*end].at_us - new.from_us <= CLOCKS_US && !is_start(*end)) =>
        {
            (format!("{name} stepped down, and its lines do not say why."), Some(end))
        }
        None => (format!("{name} had not stepped down. The others elected a leader without it."), None),
    };
    (new.reason, new.reason_event) = (reason, event);
}

/// Returns a handover that the old leader reports only afterwards. `after` has the positions of its events since its end.
fn handover(run: &Run, old: &Reign, after: &[usize], new: &Reign) -> Option<(String, usize)> {
    let is_soon = |at_us: i64| at_us - old.until_us <= CAUSE_US;
    let soon = after.iter().map(|position| (*position, &run.events[*position]));
    let mut soon = soon.take_while(|(_, event)| is_soon(event.at_us) && event.kind != Kind::Role(Role::Leader));
    let (position, _) = soon.find(|(_, event)| event.kind == Kind::Cause(Cause::HandedOver))?;
    let name = run.name(old.node);
    let text = match new.node != old.node && is_soon(new.from_us) {
        true => format!("{name} handed the leadership over to {}.", run.name(new.node)),
        false => format!("{name} handed the leadership over."),
    };
    Some((text, position))
}

/// Returns the term in which a leader has become a follower, if that is a later one.
fn learned_term(end: &Event, old: &Reign) -> Option<u64> {
    let term = end.term.filter(|_| end.kind == Kind::Role(Role::Follower))?;
    (term > old.term?).then_some(term)
}

/// Returns when the others first missed a leader, in the last stretch of such signs before the election.
fn first_sign(between: &[Event], leader: Node, is_silent: bool) -> Option<i64> {
    let is_sign = |event: &&Event| match event.kind {
        _ if event.node == Some(leader) => false,
        Kind::Role(Role::Candidate | Role::PreCandidate) | Kind::Trouble(Trouble::NoHeartbeat, _) => true,
        Kind::Trouble(Trouble::Unreachable(peer), _) => is_silent && peer == Some(leader),
        _ => false,
    };
    // A single node can miss a leader that still serves the others. Only signs of the last candidate count then.
    let winner = between.iter().rev().find(is_sign)?.node;
    let signs = between.iter().rev().take_while(|event| {
        is_silent || event.node != winner || !matches!(event.kind, Kind::Role(Role::Follower) | Kind::Start { .. })
    });
    let signs = signs.filter(is_sign).filter(|event| is_silent || event.node == winner);
    let times = signs.map(|event| event.at_us);
    times.reduce(|later, earlier| if later - earlier > WARNINGS_US { later } else { earlier })
}

/// Returns the reason that a line gives for the end of a reign, with the position of its event.
fn stated_cause(run: &Run, old: &Reign, ended: Option<usize>, new: &Reign) -> Option<(String, usize)> {
    let name = run.name(old.node);
    let end_us = ended.map_or(new.from_us, |ended| run.events[ended].at_us);
    let recent = (old.event..new.event).rev().take_while(|position| run.events[*position].at_us >= end_us - CAUSE_US);
    let causes = recent.filter_map(|position| {
        let event = &run.events[position];
        let Kind::Cause(cause) = event.kind else { return None };
        let is_own = event.node == Some(old.node) && ended.is_some_and(|ended| position <= ended);
        let (rank, to) = match cause {
            Cause::HandsOverTo(to) if is_own => (0, Some(to)),
            Cause::TakesOverFrom(from) if from == old.node => (1, event.node),
            Cause::NoQuorum | Cause::Outdated | Cause::HigherTerm(..) if is_own => (2, None),
            _ => return None,
        };
        Some((rank, position, cause, to))
    });
    let (_, position, cause, to) = causes.min_by_key(|(rank, ..)| *rank)?;
    let text = match (cause, to) {
        (_, Some(to)) => format!("{name} handed the leadership over to {}.", run.name(to)),
        (Cause::HigherTerm(from, term), _) => {
            let is_candidate = |event: &&Event| event.node == Some(from) && event.kind == Kind::Role(Role::Candidate);
            let (tries, other) = (run.events[old.event..position].iter().filter(is_candidate).count(), run.name(from));
            let mut text = format!("{name} stepped down, because {other} had the higher term {term}.");
            let is_cut = |event: &Event| {
                event.node == Some(from)
                    && matches!(event.kind, Kind::Trouble(Trouble::Unreachable(peer), _) if peer == Some(old.node))
            };
            let earlier = run.events[old.event..position].iter().rev();
            if earlier.take_while(|event| event.at_us >= end_us - WARNINGS_US).any(is_cut) {
                text += &format!(" Before that, {other} had lost its connection to {name}.");
            }
            let starters = run.events[old.event..position].iter();
            let starters =
                starters.filter(|event| event.kind == Kind::Role(Role::Candidate) && event.term == Some(term));
            let starters: Vec<Node> = starters.filter_map(|event| event.node).collect();
            match tries {
                _ if let Some(starter) = starters.first().filter(|_| !starters.contains(&from)) => {
                    let starter = run.name(*starter);
                    text + &format!(" That term began with an election that {starter} had started.")
                }
                0 => text,
                1 => text + &format!(" {other} had started an election."),
                _ => text + &format!(" {other} had raised its term in {tries} elections that it did not win."),
            }
        }
        (Cause::Outdated, _) => format!("{name} stepped down, because a follower had a higher term."),
        _ => format!("{name} stepped down, because it no longer heard a majority."),
    };
    Some((text, position))
}

fn warnings(run: &Run, between: std::ops::Range<usize>, since_us: i64) -> Vec<Warnings> {
    let mut groups: BTreeMap<_, Warnings> = BTreeMap::new();
    for position in between.rev().take_while(|position| run.events[*position].at_us >= since_us) {
        let event = &run.events[position];
        let what = match &event.kind {
            // These belong to the election itself.
            Kind::Trouble(Trouble::NoLeader(_) | Trouble::Rejects(..) | Trouble::RejectedBy(_), _) => continue,
            Kind::Trouble(trouble, _) => Ok(*trouble),
            Kind::Warning(text) | Kind::Fault(text) => Err(text),
            _ => continue,
        };
        let group = groups.entry((event.node, what)).or_insert(Warnings { event: position, count: 0 });
        (group.event, group.count) = (position, group.count + 1);
    }
    let mut groups: Vec<Warnings> = groups.into_values().collect();
    groups.sort_by_key(|group| group.event);
    groups
}
