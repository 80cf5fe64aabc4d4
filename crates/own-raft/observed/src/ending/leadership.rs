//! Finds the leader at the end of the lines.

use crate::clock::Clock;
use crate::event::{Event, Kind, MessageKind, Node, Role, Trouble};
use crate::reigns::{NamedLeader, Reign, TIMEOUT_US};
use crate::run::Run;

/// The lines of one try to be elected lie closer together than this. No election timeout is so short.
const RETRY_US: i64 = 100_000;

/// A node that runs notices a broken connection within this time, and then writes a line.
const SILENCE_US: i64 = 2_000_000;

pub(super) enum Leader<'a> {
    Proven(&'a Reign),
    Named(NamedLeader),
}

impl Leader<'_> {
    pub(super) fn node(&self) -> Node {
        match self {
            Leader::Proven(reign) => reign.node,
            Leader::Named(named) => named.node,
        }
    }

    pub(super) fn term(&self) -> Option<u64> {
        match self {
            Leader::Proven(reign) => reign.term,
            Leader::Named(named) => named.term,
        }
    }

    pub(super) fn event(&self) -> usize {
        match self {
            Leader::Proven(reign) => reign.event,
            Leader::Named(named) => named.event,
        }
    }
}

/// What the last history of a run shows. Each number is the position of an event.
pub(super) struct Leadership<'a> {
    /// The last leader.
    pub(super) last: Option<Leader<'a>>,
    /// The start of the leader before it, or of the history.
    pub(super) previous: usize,
    /// Since when no leader is known.
    pub(super) lost: Option<usize>,
    /// Whether the lines show that nobody leads at the end.
    pub(super) is_missed: bool,
    /// The node that has kept asking for a leader longest, and its first try.
    pub(super) asking: Option<(Node, usize)>,
    /// The last sign that the others cannot reach a leader which has fallen silent, and which none of them has given up yet.
    pub(super) unreached: Option<usize>,
}

/// What the lines of one node have said so far.
#[derive(Clone, Default)]
struct Witness {
    /// The time of the last of all its lines.
    last_us: Option<i64>,
    /// The last event in which another node says that it cannot reach this one.
    missed: Option<usize>,
    role: Option<Role>,
    /// The last leader that it has lost, or itself if it has led since.
    led_by: Option<Node>,
    /// The first and the last of the signs that it misses a leader.
    signs: Option<(usize, usize)>,
    /// Whether these signs are from more than one try.
    has_retried: bool,
}

impl Witness {
    /// Reports whether it still misses a leader at an instant.
    fn misses(&self, run: &Run, at_us: i64) -> bool {
        let stands = matches!(self.role, Some(Role::Candidate | Role::PreCandidate));
        self.signs.is_some_and(|(_, last)| stands || at_us - run.events[last].at_us <= TIMEOUT_US)
    }

    /// Reports whether it has tried again, and has missed a leader for longer than it has been quiet since. After a single try, it may
    /// follow one in silence.
    fn keeps_asking(&self, run: &Run) -> bool {
        self.signs.filter(|_| self.has_retried).is_some_and(|(first, last)| {
            let (first_us, last_us) = (run.events[first].at_us, run.events[last].at_us);
            matches!(self.role, Some(Role::Candidate | Role::PreCandidate))
                || run.span().1 - last_us <= last_us - first_us
        })
    }

    /// Returns the last event in which another node cannot reach it, if it has written nothing since shortly before. It may then be dead.
    fn missed_in_silence(&self, run: &Run) -> Option<usize> {
        let is_silent = |at_us| self.last_us.is_none_or(|last_us| at_us > last_us.saturating_add(SILENCE_US));
        self.missed.filter(|missed| is_silent(run.events[*missed].at_us))
    }

    /// Returns the leader that it loses in this event, if no earlier line of it has told of that leader.
    fn loses_new_leader(&self, event: &Event) -> Option<Node> {
        match event.kind {
            Kind::Trouble(Trouble::NoLeader(Some(leader)), _) if self.led_by.is_some_and(|it| it != leader) => {
                Some(leader)
            }
            _ => None,
        }
    }

    /// Reports whether a sign begins another try than the sign before it.
    fn is_retry(&self, run: &Run, before: &Event, sign: &Event) -> bool {
        match (self.role, &sign.kind) {
            // It has won its pre-vote.
            (Some(Role::PreCandidate), Kind::Role(Role::Candidate)) => false,
            (old, Kind::Role(new)) if run.clock == Clock::Order => old == Some(*new),
            _ => sign.at_us - before.at_us >= RETRY_US,
        }
    }

    fn follow(&mut self, run: &Run, position: usize) {
        let event = &run.events[position];
        if self.loses_new_leader(event).is_some() {
            self.signs = None;
        }
        match event.kind {
            Kind::Trouble(Trouble::NoLeader(leader @ Some(_)), _) => self.led_by = leader,
            Kind::Role(Role::Leader) => self.led_by = event.node,
            _ => {}
        }
        match event.kind {
            // A request or a pre-vote can be late.
            Kind::Send(_) if self.role.is_some() => {}
            _ if names_earlier_leader(event) => {}
            _ if shows_no_leader(&event.kind) => {
                // A node that only complains does so at its own pace.
                let is_complaint = matches!(event.kind, Kind::Trouble(Trouble::NoLeader(None), _));
                let earlier = self.signs.filter(|_| is_complaint || self.misses(run, event.at_us));
                self.has_retried =
                    earlier.is_some_and(|(_, last)| self.has_retried || self.is_retry(run, &run.events[last], event));
                self.signs = Some((earlier.map_or(position, |(first, _)| first), position));
            }
            Kind::Role(Role::Leader) | Kind::Names(..) | Kind::Led(..) => self.signs = None,
            _ => {}
        }
        match event.kind {
            Kind::Role(role) => self.role = Some(role),
            Kind::Start { .. } | Kind::Stop => self.role = Some(Role::Follower),
            _ => {}
        }
    }

    /// Reports whether its own lines show that it does not lead at this event.
    fn denies_leading(&self, event: &Event) -> bool {
        self.role.is_some_and(|role| role != Role::Leader)
            && self.last_us.is_some_and(|last_us| event.at_us <= last_us + TIMEOUT_US)
    }
}

impl<'a> Leadership<'a> {
    /// `first` is the position at which the last history begins, and `reigns` are those of that history.
    pub(super) fn at_end(run: &Run, first: usize, reigns: &'a [Reign]) -> Leadership<'a> {
        let mut witnesses = vec![Witness::default(); run.nodes.len()];
        for (position, event) in run.events.iter().enumerate().skip(first) {
            event.node.iter().for_each(|node| witnesses[node.index()].last_us = Some(event.at_us));
            if let Kind::Trouble(Trouble::Unreachable(Some(peer)) | Trouble::NoAnswer(peer), _) = event.kind {
                witnesses[peer.index()].missed = Some(position);
            }
        }
        let (mut last, mut previous): (Option<Leader<'a>>, _) = (None, first);
        let mut reigns = reigns.iter().peekable();
        for (position, event) in run.events.iter().enumerate().skip(first) {
            // hashicorp/raft names a leader only when it has lost it.
            let unheard_of = event.node.and_then(|node| witnesses[node.index()].loses_new_leader(event));
            if let Some(node) = unheard_of.filter(|node| witnesses[node.index()].last_us.is_none()) {
                let named = Leader::Named(NamedLeader { node, term: None, event: position });
                if last.as_ref().is_none_or(|last| succeeds(run, &named, last)) {
                    previous = last.replace(named).map_or(previous, |it| it.event());
                    witnesses.iter_mut().for_each(|it| it.signs = None);
                }
            }
            event.node.iter().for_each(|node| witnesses[node.index()].follow(run, position));
            let next = match (reigns.next_if(|reign| reign.event == position), &event.kind) {
                (Some(reign), _) => Leader::Proven(reign),
                (None, _) if last.is_some() && names_earlier_leader(event) => continue,
                (None, &Kind::Names(node, term)) if !witnesses[node.index()].denies_leading(event) => {
                    Leader::Named(NamedLeader { node, term, event: position })
                }
                _ => continue,
            };
            if last.as_ref().is_none_or(|last| succeeds(run, &next, last)) {
                // A proof of a named leader, or another name of it, is no change.
                let is_change = |it: &Leader<'_>| {
                    matches!(it, Leader::Proven(_)) || event.at_us - run.events[it.event()].at_us > TIMEOUT_US
                };
                previous = last.replace(next).filter(is_change).map_or(previous, |it| it.event());
                witnesses.iter_mut().for_each(|it| it.signs = None);
            }
        }
        let missing = Vec::from_iter(witnesses.iter().filter(|it| it.misses(run, run.span().1)));
        let first_sign = first_common_sign(run, &missing, witnesses.len());
        let speakers = witnesses.iter().filter(|it| it.last_us.is_some()).count();
        let lost = match &last {
            Some(Leader::Proven(Reign { ended: Some(ended), .. })) => match run.events[*ended].kind {
                // The leader had crashed before.
                Kind::Start { .. } | Kind::Wipe => first_sign.into_iter().chain([*ended]).min(),
                _ => Some(*ended),
            },
            // A single node can miss a leader that still serves the others.
            Some(leader) => {
                let own_us = witnesses[leader.node().index()].last_us;
                // A follower that only a cut separates from the others goes on writing. One that is dead testifies to nothing.
                let is_content = |(node, it): (usize, &Witness)| {
                    node != leader.node().index() && it.last_us.is_some() && it.missed_in_silence(run).is_none()
                };
                let others = witnesses.iter().enumerate().filter(|it| is_content(*it)).count();
                first_sign.filter(|sign| 2 * missing.len() > others && own_us < Some(run.events[*sign].at_us))
            }
            // A guess may only have missed the lines of leaders.
            None => first_sign.filter(|_| !run.evidence.is_guessed),
        };
        let askers = (0..).map(Node).zip(&witnesses).filter(|(_, witness)| {
            witness.misses(run, run.span().1) && witness.keeps_asking(run) && !run.evidence.is_guessed
        });
        let asking =
            askers.filter_map(|(node, witness)| Some((node, witness.signs?.0))).min_by_key(|(_, first)| *first);
        // A leader from before the lines may still serve the other nodes, and the lines of one node need not name any of them.
        let is_missed_by_most = missing.len() > 1 && 2 * missing.len() > witnesses.len();
        let has_all_logs = speakers > 1 && speakers == witnesses.len();
        let is_missed = first_sign.is_some()
            && !run.evidence.is_guessed
            && (last.is_some() || is_missed_by_most)
            && (has_all_logs || asking.is_some());
        // A leader that runs notices a broken connection, too.
        let unreached = last.as_ref().filter(|_| lost.is_none()).and_then(|leader| {
            let missed = witnesses[leader.node().index()].missed_in_silence(run);
            missed.filter(|missed| *missed > leader.event())
        });
        Leadership { last, previous, lost, is_missed, asking, unreached }
    }
}

/// Returns the first sign that these nodes miss a leader. A node that was cut off long before half of all nodes missed one does not count.
fn first_common_sign(run: &Run, missing: &[&Witness], nodes: usize) -> Option<usize> {
    let mut firsts = Vec::from_iter(missing.iter().filter_map(|witness| Some(witness.signs?.0)));
    firsts.sort_unstable();
    let deciding = firsts.get(nodes.saturating_sub(1) / 2).or(firsts.first())?;
    let since_us = run.events[*deciding].at_us - TIMEOUT_US;
    firsts.iter().copied().find(|first| run.events[*first].at_us >= since_us)
}

/// Reports whether a leader that a later line shows has taken the place of `last`. A node can still believe in a deposed one.
fn succeeds(run: &Run, next: &Leader<'_>, last: &Leader<'_>) -> bool {
    let is_soon = run.events[next.event()].at_us - run.events[last.event()].at_us <= TIMEOUT_US;
    match (next, last, next.term().zip(last.term())) {
        (Leader::Proven(_), Leader::Proven(Reign { ended: None, .. }), Some((new, old))) => new >= old || !is_soon,
        (Leader::Proven(_), ..) => true,
        (Leader::Named(_), _, Some((new, old))) => new > old || (new < old && !is_soon),
        // The name may also be another name of the same node.
        (Leader::Named(named), Leader::Proven(reign), None) => {
            reign.ended.is_some_and(|ended| ended < named.event) || (named.node != reign.node && !is_soon)
        }
        (Leader::Named(_), Leader::Named(_), None) => next.node() != last.node(),
    }
}

/// Reports whether a node names the leader of a term that it has left.
fn names_earlier_leader(event: &Event) -> bool {
    matches!(event.kind, Kind::Names(_, term @ Some(_)) if term < event.term)
}

/// Reports whether only a node without a leader does this.
fn shows_no_leader(kind: &Kind) -> bool {
    match kind {
        Kind::Role(role) => matches!(role, Role::Candidate | Role::PreCandidate),
        Kind::Trouble(trouble, _) => matches!(trouble, Trouble::NoHeartbeat | Trouble::NoLeader(_)),
        Kind::Send(message) => matches!(
            (message.kind, message.is_ok),
            (MessageKind::RequestVote | MessageKind::RequestPreVote, _) | (MessageKind::PreVote, Some(true))
        ),
        _ => false,
    }
}
