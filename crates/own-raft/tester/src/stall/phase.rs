//! The requests and replies of a time in which no link changes, and no node starts or stops.

use std::collections::HashMap;

use observed::Position;

use super::{ATTEMPTS_MIN, OVERDUE_US};
use crate::fields::{Append, Rpc};
use crate::transcript::{Item, Sent, Transcript, Word};
use crate::translate::Numbering;

/// A request, and what has become of it.
#[derive(Clone, Copy)]
pub(super) struct Exchange<'a> {
    /// The position of the request in the transcript.
    pub(super) position: usize,
    pub(super) at_us: u64,
    pub(super) request: &'a Sent,
    pub(super) arrived_us: Option<u64>,
    pub(super) reply: Option<&'a Sent>,
    /// When the reply has reached the sender of the request.
    pub(super) returned_us: Option<u64>,
    /// The term that the sender leads, if the request is an append or a snapshot.
    pub(super) led_term: Option<u64>,
}

impl<'a> Exchange<'a> {
    pub(super) fn append(&self) -> Option<&'a Append> {
        match &self.request.rpc {
            Rpc::Append(append) => Some(append),
            _ => None,
        }
    }

    /// Returns the term of a request for a vote. A pre-vote is none.
    pub(super) fn vote_term(&self) -> Option<u64> {
        match self.request.rpc {
            Rpc::RequestVote { term, is_pre_vote: false, .. } => Some(term),
            _ => None,
        }
    }

    pub(super) fn is_snapshot(&self) -> bool {
        matches!(self.request.rpc, Rpc::Other { may_have_entries: true })
    }

    /// Returns the term of the reply, and whether it agrees.
    pub(super) fn answer(&self) -> Option<(u64, bool)> {
        match self.reply?.rpc {
            Rpc::Answer { term, is_ok, .. } => Some((term, is_ok)),
            _ => None,
        }
    }

    pub(super) fn is_accepted(&self) -> bool {
        self.answer().is_some_and(|(_, is_ok)| is_ok)
    }

    pub(super) fn is_refused(&self) -> bool {
        self.answer().is_some_and(|(_, is_ok)| !is_ok)
    }

    /// Returns the request and its reply in the program's own words.
    pub(super) fn quote(&self) -> String {
        let messages = [Some(self.request), self.reply].into_iter().flatten();
        Vec::from_iter(messages.filter_map(|sent| sent.original.as_deref())).join(" → ")
    }
}

/// Returns all requests between two nodes, in order. A reply without an id counts for the latest request that has arrived.
pub(super) fn exchanges(transcript: &Transcript) -> Vec<Exchange<'_>> {
    let mut all: Vec<Exchange<'_>> = Vec::new();
    // The exchange of each message by its position, and of each delivered request by its link and its id.
    let (mut of_message, mut unanswered) = (HashMap::new(), HashMap::new());
    // The fields of a snapshot are not read, so it takes the term of its sender's latest request.
    let mut terms = HashMap::new();
    for (position, (at_us, item)) in transcript.iter().enumerate() {
        match item {
            Item::Sent(sent) if sent.is_after_crash || sent.from == sent.to || sent.rpc == Rpc::Forwarded => {}
            Item::Sent(sent) if sent.in_reply_to.is_some() || matches!(sent.rpc, Rpc::Answer { .. }) => {
                if let Some(number) = unanswered.remove(&(sent.to, sent.from, sent.in_reply_to)) {
                    of_message.insert(position, number);
                    let exchange: &mut Exchange<'_> = &mut all[number];
                    exchange.reply = Some(sent);
                }
            }
            Item::Sent(request) => {
                of_message.insert(position, all.len());
                let mut exchange = Exchange {
                    position,
                    at_us: *at_us,
                    request,
                    arrived_us: None,
                    reply: None,
                    returned_us: None,
                    led_term: None,
                };
                let latest = terms.entry(request.from).or_default();
                let own = exchange.append().map(|append| append.term);
                *latest = own.or(exchange.vote_term()).max(*latest);
                exchange.led_term = if exchange.is_snapshot() { *latest } else { own };
                all.push(exchange);
            }
            Item::Delivered(message) => {
                let Some(&number) = of_message.get(message) else {
                    continue;
                };
                let exchange = &mut all[number];
                if exchange.position == *message {
                    exchange.arrived_us = Some(*at_us);
                    let Sent { from, to, msg_id, .. } = *exchange.request;
                    unanswered.extend([((from, to, msg_id), number), ((from, to, None), number)]);
                } else {
                    exchange.returned_us = Some(*at_us);
                }
            }
            _ => {}
        }
    }
    all
}

/// A node that has sent appends or snapshots in a term.
#[derive(Clone, Copy)]
pub(super) struct Leader {
    pub(super) node: usize,
    pub(super) term: u64,
    /// The time of the first of them in the phase.
    pub(super) since_us: u64,
}

pub(super) struct Phase<'a> {
    pub(super) transcript: &'a Transcript,
    /// The position of the phase's first item.
    first: usize,
    /// The exchanges from the start of the run to the end of the phase, and those of the phase.
    pub(super) so_far: &'a [Exchange<'a>],
    own: &'a [Exchange<'a>],
    pub(super) nodes: usize,
    pub(super) connected: &'a [usize],
    pub(super) since_us: u64,
    pub(super) end_us: u64,
}

fn ends_phase(item: &Item) -> bool {
    match item {
        Item::Record(record) => matches!(&*record.kind, "fault" | "heal" | "start"),
        item => matches!(item, Item::Crashed(_) | Item::Killed(_)),
    }
}

impl<'a> Phase<'a> {
    pub(super) fn last(
        transcript: &'a Transcript,
        exchanges: &'a [Exchange<'a>],
        nodes: usize,
        connected: &'a [usize],
        end_us: u64,
    ) -> Phase<'a> {
        let first = transcript.iter().rposition(|(_, item)| ends_phase(item)).unwrap_or(0);
        Phase { end_us, ..Phase::between(transcript, exchanges, nodes, connected, (first, transcript.len())) }
    }

    pub(super) fn all(
        transcript: &'a Transcript,
        exchanges: &'a [Exchange<'a>],
        nodes: usize,
        connected: &'a [usize],
    ) -> impl Iterator<Item = Phase<'a>> {
        let starts = (0..transcript.len()).filter(|position| ends_phase(&transcript[*position].1));
        let ends = starts.clone().skip(1).chain([transcript.len()]);
        starts.zip(ends).map(move |ends| Phase::between(transcript, exchanges, nodes, connected, ends))
    }

    fn between(
        transcript: &'a Transcript,
        exchanges: &'a [Exchange<'a>],
        nodes: usize,
        connected: &'a [usize],
        (first, end): (usize, usize),
    ) -> Phase<'a> {
        let [from, until] = [first, end].map(|position| exchanges.partition_point(|it| it.position < position));
        let time = |position: usize| transcript.get(position).map_or(0, |(at_us, _)| *at_us);
        Phase {
            transcript,
            first,
            so_far: &exchanges[..until],
            own: &exchanges[from..until],
            nodes,
            connected,
            since_us: time(first),
            end_us: time(end.saturating_sub(1)),
        }
    }

    pub(super) fn is_majority(&self, count: usize) -> bool {
        2 * count > self.nodes
    }

    /// Reports whether the phase is long enough for an election.
    pub(super) fn is_long(&self) -> bool {
        self.age(self.since_us) >= 3 * OVERDUE_US
    }

    /// Returns the time from an instant to the end.
    pub(super) fn age(&self, at_us: u64) -> u64 {
        self.end_us.saturating_sub(at_us)
    }

    /// Returns the exchanges that connected nodes begin in the phase.
    pub(super) fn exchanges(&self) -> impl DoubleEndedIterator<Item = &'a Exchange<'a>> + Clone + use<'a> {
        let connected = self.connected;
        self.own.iter().filter(move |it| connected.contains(&it.request.from))
    }

    /// Returns what connected nodes say in the phase: when, who, and what.
    pub(super) fn words(&self) -> impl DoubleEndedIterator<Item = (u64, usize, &'a Word)> + use<'a> {
        let connected = self.connected;
        self.transcript[self.first..].iter().filter_map(move |(at_us, item)| match item {
            Item::Said(node, word) if connected.contains(node) => Some((*at_us, *node, &**word)),
            _ => None,
        })
    }

    /// Returns the leaders of the phase, each in a higher term than the one before.
    pub(super) fn leaders(&self) -> Vec<Leader> {
        let mut leaders: Vec<Leader> = Vec::new();
        for exchange in self.exchanges() {
            if let Some(term) = exchange.led_term.filter(|term| leaders.last().is_none_or(|last| last.term < *term)) {
                leaders.push(Leader { node: exchange.request.from, term, since_us: exchange.at_us });
            }
        }
        leaders
    }

    pub(super) fn leader(&self) -> Option<Leader> {
        self.leaders().pop()
    }

    /// Returns the appends of a leader to connected nodes.
    pub(super) fn appends(
        &self,
        leader: Leader,
    ) -> impl DoubleEndedIterator<Item = &'a Exchange<'a>> + Clone + use<'a> {
        let connected = self.connected;
        self.exchanges().filter(move |it| {
            it.request.from == leader.node
                && connected.contains(&it.request.to)
                && it.append().is_some_and(|it| it.term == leader.term)
        })
    }

    /// Reports whether any append since the start of the run is of this kind.
    pub(super) fn has_had(&self, is_such: impl Fn(&Append) -> bool) -> bool {
        self.so_far.iter().filter_map(Exchange::append).any(is_such)
    }

    /// Reports whether a leader has had the time for all of its work.
    pub(super) fn has_lasted(&self, leader: Leader) -> bool {
        !self.is_challenged(leader) && self.age(leader.since_us) >= 4 * OVERDUE_US
    }

    /// Reports whether elections in later terms have had their chance to replace a leader.
    pub(super) fn is_challenged(&self, leader: Leader) -> bool {
        let mut later = self.exchanges().filter(|it| it.vote_term() > Some(leader.term));
        let highest = later.clone().filter_map(Exchange::vote_term).max();
        later.next().is_some_and(|first| {
            self.age(first.at_us) >= 2 * OVERDUE_US || highest >= Some(leader.term.saturating_add(ATTEMPTS_MIN as u64))
        })
    }

    /// Returns where the log of each node ends, as far as its messages show.
    pub(super) fn log_ends(&self) -> Vec<Position> {
        let (numbering, mut ends) = (Numbering::of(self.transcript), vec![Position::default(); self.nodes]);
        for exchange in self.so_far {
            let Sent { from, to, .. } = *exchange.request;
            if let Rpc::RequestVote { last_index, last_term, .. } = exchange.request.rpc {
                ends[from] = Position { term: last_term, index: numbering.index(last_index) };
            } else if let Some(end) = exchange.append().and_then(|append| end_of(append, &numbering)) {
                ends[from] = end.max(ends[from]);
                if exchange.is_accepted() && exchange.append().is_some_and(has_entries) {
                    ends[to] = end.max(ends[to]);
                }
            }
        }
        ends
    }
}

pub(super) fn has_entries(append: &Append) -> bool {
    append.entries.as_ref().is_some_and(|entries| !entries.is_empty())
}

/// Returns the last entry that an append has or names.
pub(super) fn end_of(append: &Append, numbering: &Numbering) -> Option<Position> {
    let (previous, entries) = (numbering.previous(append)?, append.entries.as_ref()?);
    Some(Position {
        term: entries.last().map_or(Some(previous.term), |entry| entry.term)?,
        index: previous.index + entries.len() as u64,
    })
}
