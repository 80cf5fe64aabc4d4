//! Does a node start an election, win it, and stay the leader?

use std::collections::{BTreeMap, BTreeSet};

use super::phase::{Exchange, Leader, Phase};
use super::{ATTEMPTS_MIN, Lead, OVERDUE_US, duration};
use crate::transcript::name;

/// No timer of a working Raft is so short, because the course allows only ten heartbeats a second.
const TIMER_US_MIN: u64 = 130_000;

/// The requests of a candidate in one term, to connected nodes or not.
struct Candidacy<'a> {
    node: usize,
    term: u64,
    requests: Vec<&'a Exchange<'a>>,
}

impl<'a> Candidacy<'a> {
    fn at_us(&self) -> u64 {
        self.requests[0].at_us
    }

    /// Returns the votes of others that have reached it, one for each voter.
    fn votes(&self) -> Vec<&'a Exchange<'a>> {
        let granted = self.requests.iter().filter(|it| it.is_accepted() && it.returned_us.is_some());
        BTreeMap::from_iter(granted.map(|it| (it.request.to, *it))).into_values().collect()
    }

    fn lead(&self, text: String) -> Lead {
        Lead::at(self.node, self.at_us(), text)
    }
}

/// Returns the candidacies from a term on, by their terms.
fn candidacies<'a>(phase: &Phase<'a>, first_term: u64) -> Vec<Candidacy<'a>> {
    let mut all: BTreeMap<(u64, usize), Vec<&Exchange<'_>>> = BTreeMap::new();
    for exchange in phase.exchanges() {
        if let Some(term) = exchange.vote_term().filter(|term| *term >= first_term) {
            all.entry((term, exchange.request.from)).or_default().push(exchange);
        }
    }
    all.into_iter().map(|((term, node), requests)| Candidacy { node, term, requests }).collect()
}

/// Returns why no node leads a term from `first_term` on.
pub(super) fn without_leader(phase: &Phase<'_>, first_term: u64) -> Option<Lead> {
    let all = candidacies(phase, first_term);
    if !phase.is_long() && all.len() < ATTEMPTS_MIN {
        return None;
    }
    let ends = phase.log_ends();
    let is_best = |node: usize| phase.connected.iter().all(|other| ends[*other] <= ends[node]);
    let best = *phase.connected.iter().find(|node| is_best(**node))?;
    let latest_us = all.iter().filter_map(|it| Some(it.requests.last()?.at_us)).max().unwrap_or(phase.since_us);
    if let Some(lead) = wins_in_vain(phase, &all) {
        return Some(lead);
    }
    if all.is_empty() || phase.age(latest_us) >= 4 * OVERDUE_US {
        let text = format!(
            "Nobody starts an election: no connected node has asked for a vote for {}. {} has a log that is new enough to win. Look at its election timer.",
            duration(phase.age(latest_us)),
            name(best)
        );
        let last =
            phase.so_far.iter().rfind(|it| it.request.from == best || it.request.to == best && it.arrived_us.is_some());
        return Some(Lead::at(best, latest_us, text).with(last.map(Exchange::quote)));
    }
    // The very last candidacy may not have its replies yet.
    let is_over = |it: &&Candidacy<'_>| !phase.is_long() || phase.age(it.at_us()) >= TIMER_US_MIN;
    let is_recent = |it: &&Candidacy<'_>| it.requests.last().is_some_and(|last| phase.age(last.at_us) < 6 * OVERDUE_US);
    let Some(hopeful) = all.iter().filter(is_over).filter(is_recent).rfind(|it| is_best(it.node)) else {
        let refusal =
            phase.exchanges().rfind(|it| it.vote_term().is_some() && it.request.to == best && it.is_refused())?;
        let text = format!(
            "The right node starts no election. {best} rightly refuses its vote to {}, whose log is behind. {best} could win, but never asks. A refused vote must not restart its timer.",
            name(refusal.request.from),
            best = name(best)
        );
        return Some(Lead::at(best, refusal.at_us, text).with([refusal.quote()]));
    };
    Some(loses(phase, hopeful, &all))
}

/// Finds a candidate that has the votes of a majority, and does not lead.
fn wins_in_vain(phase: &Phase<'_>, all: &[Candidacy<'_>]) -> Option<Lead> {
    let won = Vec::from_iter(all.iter().filter(|it| phase.is_majority(it.votes().len() + 1)));
    // A single winner may have heard of a later term first.
    let winner = won.last().filter(|it| won.len() > 1 || all.last().is_some_and(|last| last.term == it.term))?;
    let (votes, node) = (winner.votes(), name(winner.node));
    let decided_us = votes.iter().filter_map(|it| it.returned_us).max()?;
    let stood_again = all.iter().any(|it| it.node == winner.node && it.term > winner.term && it.at_us() < decided_us);
    let (count, nodes, term) = (votes.len() + 1, phase.nodes, winner.term);
    let text = if stood_again {
        format!(
            "Nobody wins: {node} gets {count} of {nodes} votes in term {term}, but starts another election before they arrive. Its timer is too short, or it does not restart with each election."
        )
    } else if won.len() > 1 || phase.age(decided_us) >= OVERDUE_US {
        format!(
            "Nobody leads: {node} has {count} of {nodes} votes in term {term}, but sends no append. Look at how it counts votes, whether it waits for all replies, and what starts its heartbeats."
        )
    } else {
        return None;
    };
    Some(Lead::at(winner.node, decided_us, text).with(votes.last().map(|it| it.quote())))
}

/// Says why a candidate with the best log gets too few votes.
fn loses(phase: &Phase<'_>, hopeful: &Candidacy<'_>, all: &[Candidacy<'_>]) -> Lead {
    let (node, term) = (name(hopeful.node), hopeful.term);
    let asked =
        BTreeSet::from_iter(hopeful.requests.iter().map(|it| it.request.to).filter(|to| phase.connected.contains(to)));
    if !phase.is_majority(asked.len() + 1) {
        let text = format!(
            "Nobody wins: {node} asks too few of the connected nodes in term {term}. It must ask all at once, and wait for none."
        );
        return hopeful.lead(text).with([hopeful.requests[0].quote()]);
    }
    let has_voted = |voter: usize, term: u64| {
        let is_given = |it: &&Exchange<'_>| it.request.from == voter || it.request.to == voter && it.is_accepted();
        phase.so_far.iter().filter(|it| it.vote_term() == Some(term)).any(|it| is_given(&it))
    };
    let mut refusals = hopeful.requests.iter().filter(|it| it.is_refused());
    let is_free = |it: &&&Exchange<'_>| it.answer() <= Some((term, false)) && !has_voted(it.request.to, term);
    if let Some(refusal) = refusals.clone().find(is_free) {
        let text = format!(
            "Nobody wins: {} refuses its vote to {node} in term {term}, although no message shows a better log or another vote. Look at how it compares logs, and whether a new term frees its vote.",
            name(refusal.request.to)
        );
        return Lead::at(refusal.request.to, refusal.at_us, text).with([refusal.quote()]);
    }
    let ties = all.chunk_by(|one, other| one.term == other.term).filter(|same| same.len() > 1).count();
    let is_repeated = hopeful.requests.len() > ATTEMPTS_MIN * phase.nodes;
    let text = if is_repeated {
        format!("Nobody wins: {node} asks for votes in term {term} again and again. Each election needs a new term.")
    } else if ties >= ATTEMPTS_MIN {
        format!(
            "Nobody wins: in {ties} terms, several nodes start an election at once. Each timer needs a new random length, from a wide range."
        )
    } else {
        format!("Nobody wins: {node} has only {} of {} votes in term {term}.", hopeful.votes().len() + 1, phase.nodes)
    };
    hopeful.lead(text).with([refusals.next().unwrap_or(&hopeful.requests[0]).quote()])
}

/// Finds a leader that goes on although a reply has told it of a later term.
pub(super) fn clings(phase: &Phase<'_>, leader: Leader) -> Option<Lead> {
    let later_term =
        |it: &Exchange<'_>| Some((it.answer()?.0, it.returned_us?)).filter(|(term, _)| *term > leader.term);
    let (told, (term, told_us)) = phase.appends(leader).find_map(|it| Some((it, later_term(it)?)))?;
    phase.appends(leader).next_back().filter(|last| last.at_us >= told_us + OVERDUE_US)?;
    let text = format!(
        "An old leader stays: {} goes on in term {}, although a reply has told it of term {term}. Any message with a higher term makes a node a follower.",
        name(leader.node),
        leader.term
    );
    Some(Lead::at(leader.node, told_us, text).with([told.quote()]))
}

/// The end of a leader's term.
struct Overthrow<'a> {
    leader: Leader,
    /// The first request for a vote in a later term.
    request: &'a Exchange<'a>,
    /// The last append or snapshot that had reached that candidate, and how long before.
    heard: Option<(&'a Exchange<'a>, u64)>,
}

impl Overthrow<'_> {
    fn is_too_early(&self) -> bool {
        self.request.request.from == self.leader.node
            || self.heard.is_some_and(|(_, before_us)| before_us < TIMER_US_MIN)
    }

    fn lead(&self, phase: &Phase<'_>, leaders: usize) -> Lead {
        let (node, leader) = (self.request.request.from, name(self.leader.node));
        let cause = match self.heard {
            _ if node == self.leader.node => {
                format!("{leader} starts an election while it leads. A leader needs no election timer.")
            }
            Some((message, before_us)) if self.is_too_early() && message.is_snapshot() => format!(
                "{} starts an election only {} after a snapshot of {leader} has reached it. A snapshot must restart its timer, as an append does.",
                name(node),
                duration(before_us)
            ),
            Some((_, before_us)) if self.is_too_early() => format!(
                "{} starts an election only {} after an append of {leader} has reached it. Each append of the leader must restart its timer, also a refused one.",
                name(node),
                duration(before_us)
            ),
            Some((_, before_us)) => format!(
                "{} starts an election after {} without a message of {leader}. Heartbeats must come much more often than timers run out.",
                name(node),
                duration(before_us)
            ),
            None => format!(
                "{} starts an election before any message of {leader} has reached it. A new leader must send heartbeats at once, and a granted vote restarts the timer.",
                name(node)
            ),
        };
        let absent = (0..phase.nodes).find(|node| !phase.connected.contains(node) && !self.is_too_early());
        let hint = absent.map(|node| {
            format!("A call to the absent {} can take seconds, so no heartbeat may wait for it.", name(node))
        });
        let text = format!(
            "No leader stays: {leaders} are elected one after another, without a crash or a change of the links in between. {cause}"
        );
        let text = Vec::from_iter([text].into_iter().chain(hint)).join(" ");
        let evidence = self.heard.map(|(message, _)| message).into_iter().chain([self.request]);
        Lead::at(node, self.request.at_us, text).with(evidence.map(Exchange::quote))
    }
}

/// Returns the number of leaders, and how each has lost its office.
fn overthrows<'a>(phase: &Phase<'a>) -> (usize, Vec<Overthrow<'a>>) {
    let (mut all, mut leader, mut count) = (Vec::new(), None::<Leader>, 0);
    let (mut heard, mut highest): (BTreeMap<usize, Vec<&Exchange<'_>>>, _) = (BTreeMap::new(), None);
    for exchange in phase.exchanges() {
        match exchange.led_term {
            Some(term) => {
                let node = exchange.request.from;
                if Some(term) > highest {
                    highest = Some(term);
                    count += 1;
                    heard.clear();
                    let since_us = exchange.at_us;
                    leader = Some(Leader { node, term, since_us });
                }
                if leader.is_some_and(|leader| (leader.node, leader.term) == (node, term)) {
                    heard.entry(exchange.request.to).or_default().push(exchange);
                }
            }
            None => {
                let Some(leader) = leader.take_if(|it| exchange.vote_term() > Some(it.term)) else {
                    continue;
                };
                // A reply in a later term shows that the node had already started its election.
                let is_heeded = |message: &&Exchange<'_>| {
                    message.reply.is_some() && message.answer().is_none_or(|(term, _)| term <= leader.term)
                };
                let messages = heard.get(&exchange.request.from).into_iter().flatten().copied().filter(is_heeded);
                let before = messages.filter_map(|it| Some((it, exchange.at_us.checked_sub(it.arrived_us?)?)));
                all.push(Overthrow {
                    leader,
                    request: exchange,
                    heard: before.min_by_key(|(_, before_us)| *before_us),
                });
            }
        }
    }
    (count, all)
}

/// Says why one leader follows another.
pub(super) fn changes_too_often(phase: &Phase<'_>) -> Option<Lead> {
    let (leaders, all) = overthrows(phase);
    let early = all.iter().filter(|it| it.is_too_early()).count();
    let usual = all.iter().rfind(|it| it.is_too_early() == (2 * early >= all.len()))?;
    (all.len() >= ATTEMPTS_MIN).then(|| usual.lead(phase, leaders))
}

/// Like [`changes_too_often`], but only if a busy machine cannot explain it.
pub(super) fn ignores_appends(phase: &Phase<'_>) -> Option<Lead> {
    let (leaders, all) = overthrows(phase);
    let early = Vec::from_iter(all.iter().filter(|it| it.is_too_early()));
    (early.len() >= ATTEMPTS_MIN).then(|| early[0].lead(phase, leaders))
}
