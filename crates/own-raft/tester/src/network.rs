//! Decides when a message between two nodes arrives, and whether it does.

use std::collections::BTreeMap;

use netem::{Fate, Link, LinkSettings};

use crate::fields::Rpc;
use crate::transcript::Sent;

/// What a scripted fault does with a message.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Action {
    Pass,
    Drop,
    /// Delivers it twice.
    Repeat,
    /// Keeps it until [`Network::release`].
    Hold,
}

/// A message on its way: its position in the transcript, its receiver and its line.
#[derive(Clone)]
pub(crate) struct Flight {
    pub(crate) position: usize,
    pub(crate) to: usize,
    pub(crate) line: String,
}

type Filter = Box<dyn FnMut(&Sent) -> Action>;

pub(crate) struct Network {
    nodes: usize,
    links: Vec<Link>,
    /// The time that each message takes, besides the delay of its link.
    latency_us: u64,
    filter: Option<Filter>,
    /// By the time of arrival, and the position.
    flights: BTreeMap<(u64, usize), Flight>,
    /// The requests that a fault holds, each with its term and its sender.
    held: Vec<(u64, usize, Flight)>,
}

impl Network {
    pub(crate) fn new(nodes: usize, latency_us: u64, seed: u64) -> Network {
        let link = |number| Link::new(LinkSettings::PERFECT, seed.wrapping_add(number as u64));
        Network {
            nodes,
            links: (0..nodes * nodes).map(link).collect(),
            latency_us,
            filter: None,
            flights: BTreeMap::new(),
            held: Vec::new(),
        }
    }

    /// Gives all links these settings.
    pub(crate) fn set_links(&mut self, settings: LinkSettings) {
        self.links.iter_mut().for_each(|link| link.set(settings));
    }

    /// Lets a function decide about each further message.
    pub(crate) fn set_filter(&mut self, filter: impl FnMut(&Sent) -> Action + 'static) {
        self.filter = Some(Box::new(filter));
    }

    /// Ends all faults. Held messages are lost.
    pub(crate) fn heal(&mut self) {
        self.set_links(LinkSettings::PERFECT);
        self.filter = None;
        self.held.clear();
    }

    pub(crate) fn send(&mut self, now_us: u64, sent: &Sent, flight: Flight) {
        let filter = self.filter.as_mut().filter(|_| sent.from != sent.to);
        match (filter.map_or(Action::Pass, |filter| filter(sent)), &sent.rpc) {
            (Action::Hold, Rpc::RequestVote { term, .. }) => self.held.push((*term, sent.from, flight)),
            (Action::Hold, Rpc::Append(append)) => self.held.push((append.term, sent.from, flight)),
            (action @ (Action::Pass | Action::Repeat), _) => {
                if let Fate::Arrives { at_us, .. } = self.links[sent.from * self.nodes + sent.to].send(now_us) {
                    let at_us = at_us + self.latency_us;
                    if action == Action::Repeat {
                        self.flights.insert((at_us + 1, flight.position), flight.clone());
                    }
                    self.flights.insert((at_us, flight.position), flight);
                }
            }
            _ => {}
        }
    }

    /// Returns a term in which two candidates have asked `count` nodes each for their votes, in vain so far.
    pub(crate) fn contested_term(&self, count: usize) -> Option<u64> {
        let mut requests: BTreeMap<(u64, usize), usize> = BTreeMap::new();
        self.held.iter().for_each(|(term, from, _)| *requests.entry((*term, *from)).or_default() += 1);
        let terms: Vec<u64> =
            requests.into_iter().filter(|(_, asked)| *asked >= count).map(|((term, _), _)| term).collect();
        terms.windows(2).rev().find(|pair| pair[0] == pair[1]).map(|pair| pair[0])
    }

    /// Sends the held requests of a term now, and loses the others.
    pub(crate) fn release(&mut self, now_us: u64, term: u64) {
        let released = self.held.drain(..).filter(|(of, ..)| *of == term);
        self.flights.extend(released.map(|(.., flight)| ((now_us + self.latency_us, flight.position), flight)));
    }

    /// Returns a message that has arrived by now.
    pub(crate) fn take_arrived(&mut self, now_us: u64) -> Option<Flight> {
        let first = self.flights.first_entry().filter(|first| first.key().0 <= now_us)?;
        Some(first.remove())
    }
}
