//! Numbers the distinct nodes and messages, and remembers the result of each step.

use std::ops::Range;

use foldhash::fast::RandomState;
use hashbrown::HashMap;
use indexmap::IndexSet;
use raft_core::{Features, Instant, LogIndex, Message, NodeId, Role, Standing, Term};
use rayon::prelude::*;
use smallvec::SmallVec;

use crate::bounds::{Bounds, Budget, Cost};
use crate::fingerprint::{KeyTable, Part};
use crate::guarantees::{Summary, Violation};
use crate::host::{Done, Host, Surroundings, asked_at};
use crate::milestones::Milestone;
use crate::start::Start;
use crate::step::{Action, Content, Packet, Step};
use crate::symmetry::{Renamings, SYMMETRIC_NODES_MAX, id_at};

/// The number of a node that never runs again, and of an empty slot for a message.
pub(crate) const NONE: u32 = u32::MAX;

/// A question to the tables: the steps of a node that this packet causes, or without a packet all its other steps.
pub(crate) type Question = (u32, Option<Packet>);

/// The result of a step.
pub(crate) struct Effect {
    pub(crate) step: Step,
    /// The number of the node afterwards.
    pub(crate) host: u32,
    pub(crate) sent: SmallVec<Packet, 4>,
    pub(crate) cost: Option<Cost>,
    /// See [`Done::flushes`].
    pub(crate) flushes: u8,
    /// See [`Done::began_to_ask`].
    pub(crate) began_to_ask: bool,
    /// Whether the guarantees of the next state must be checked.
    pub(crate) changes_summary: bool,
    pub(crate) milestones: SmallVec<Milestone, 8>,
    pub(crate) violation: Option<Box<Violation>>,
}

/// A step that the core has taken, before its results have numbers.
struct Taken {
    step: Step,
    /// The node afterwards, under each renaming.
    images: Vec<(Box<[u8]>, Summary)>,
    done: Done,
}

/// Everything that the search has learned about single nodes. It only grows.
pub(crate) struct Tables {
    pub(crate) renamings: Renamings,
    /// The nodes at the start.
    pub(crate) first: Vec<u32>,
    pub(crate) host_keys: KeyTable,
    /// By content, then by sender, then by receiver.
    pub(crate) packet_keys: KeyTable,
    bounds: Bounds,
    surroundings: Surroundings,
    /// Whether any deadline but the timer can matter.
    has_deadlines: bool,
    /// The highest term and index that a node may reach.
    highest: (Term, LogIndex),
    hosts: IndexSet<Box<[u8]>>,
    /// For each node, its number under each renaming.
    images: Vec<u32>,
    /// For each node, the lowest of these numbers. No renaming changes it.
    kinds: Vec<u32>,
    /// For each node, its position in `summaries`.
    summary_of: Vec<u32>,
    summaries: IndexSet<Summary>,
    contents: IndexSet<Box<[u8]>>,
    /// For each content, whether it is a pre-vote or its answer, and the same content with an older question.
    outdated: Vec<Option<(Asker, u32)>>,
    /// For each node, the positions in `effects` of its steps without a message.
    own_steps: Vec<Option<Range<u32>>>,
    /// The same for a node and a message.
    arrivals: HashMap<(u32, Packet), Range<u32>, RandomState>,
    effects: Vec<Effect>,
    /// The number of steps that the core has taken.
    pub(crate) real_steps: u64,
    /// The approximate memory of everything that the collections point to.
    heap_bytes: usize,
}

/// Which end of a message has asked for a pre-vote.
#[derive(Clone, Copy)]
enum Asker {
    Sender,
    Receiver,
}

impl Tables {
    pub(crate) fn new(start: &Start, bounds: &Bounds) -> Tables {
        let (nodes, settings) = (start.hosts.len(), start.settings());
        // A configuration in a log names nodes, and the tables rename only senders and receivers.
        let is_symmetric = start.is_symmetric && bounds.changes == 0 && nodes <= SYMMETRIC_NODES_MAX;
        let surroundings = start.surroundings(bounds.writes);
        let decode = |bytes: &[u8]| Host::decode(bytes, &surroundings);
        let running: Vec<Host> = start.hosts.iter().flatten().map(|bytes| decode(bytes)).collect();
        let term = running.iter().map(|host| host.view().term).max().unwrap_or_default();
        let index = running.iter().map(|host| host.view().last_index()).max().unwrap_or_default();
        let renamings = if is_symmetric { Renamings::all(nodes) } else { Renamings::none(nodes) };
        let mut tables = Tables {
            host_keys: KeyTable::new(Part::Node, renamings.count()),
            packet_keys: KeyTable::new(Part::Message, renamings.count()),
            renamings,
            first: Vec::new(),
            bounds: *bounds,
            surroundings: surroundings.clone(),
            has_deadlines: settings.features != Features::NONE || bounds.transfers > 0,
            highest: (Term(term.0 + u64::from(bounds.terms)), LogIndex(index.0 + bounds.entries())),
            hosts: IndexSet::new(),
            images: Vec::new(),
            kinds: Vec::new(),
            summary_of: Vec::new(),
            summaries: IndexSet::new(),
            contents: IndexSet::new(),
            outdated: Vec::new(),
            own_steps: Vec::new(),
            arrivals: HashMap::default(),
            effects: Vec::new(),
            real_steps: 0,
            heap_bytes: 0,
        };
        for position in 0..nodes {
            let image = |renaming| {
                let bytes = start.hosts[tables.renamings.targets(renaming)[position]].as_ref()?;
                Some((bytes.clone(), decode(bytes).summary()))
            };
            let images: Option<Vec<_>> = (0..tables.renamings.count()).map(image).collect();
            let number = images.map_or(NONE, |images| tables.number_host(images));
            tables.first.push(number);
        }
        tables
    }

    /// Returns the steps that answer a question, unless the tables have yet to [learn](Tables::learn) them.
    #[inline]
    pub(crate) fn effects(&self, (host, packet): Question) -> Option<&[Effect]> {
        let positions = match packet {
            Some(packet) => self.arrivals.get(&(host, packet))?,
            None => self.own_steps[host as usize].as_ref()?,
        };
        Some(&self.effects[positions.start as usize..positions.end as usize])
    }

    #[inline]
    pub(crate) fn image(&self, host: u32, renaming: usize) -> u32 {
        self.images[host as usize * self.renamings.count() + renaming]
    }

    #[inline]
    pub(crate) fn kind(&self, host: u32) -> u32 {
        self.kinds[host as usize]
    }

    /// Returns a number that nodes with equal summaries share.
    #[inline]
    pub(crate) fn summary_number(&self, host: u32) -> u32 {
        self.summary_of[host as usize]
    }

    pub(crate) fn summary(&self, host: u32) -> &Summary {
        &self.summaries[self.summary_of[host as usize] as usize]
    }

    pub(crate) fn host(&self, host: u32) -> Host {
        Host::decode(&self.hosts[host as usize], &self.surroundings)
    }

    pub(crate) fn content(&self, packet: Packet) -> Content {
        postcard::from_bytes(&self.contents[packet.content() as usize]).expect("these bytes are a message")
    }

    /// Returns a packet as it is after `asker` has begun to ask for pre-votes anew.
    pub(crate) fn outdate(&self, packet: Packet, asker: NodeId) -> Packet {
        let (from, to) = (packet.from(), packet.to());
        match self.outdated[packet.content() as usize] {
            Some((Asker::Sender, older)) if from == asker => Packet::new(older, from, to),
            Some((Asker::Receiver, older)) if to == asker => Packet::new(older, from, to),
            _ => packet,
        }
    }

    pub(crate) fn distinct_hosts(&self) -> usize {
        self.hosts.len()
    }

    /// Returns the approximate memory of the tables.
    pub(crate) fn bytes(&self) -> usize {
        /// An entry of `hosts` with its hash and its position in the index, and what the allocator adds.
        const BYTES_FOR_HOST: usize = 64;
        let of_hosts = self.hosts.capacity() * BYTES_FOR_HOST + size_of_val(&self.images[..]);
        self.heap_bytes + of_hosts + self.host_keys.bytes() + self.packet_keys.bytes() + self.arrivals.allocation_size()
    }

    /// Lets the core take the steps that these questions ask for.
    pub(crate) fn learn(&mut self, questions: &[Question]) {
        let answers: Vec<Vec<Taken>> = questions.par_iter().map(|question| self.answer(*question)).collect();
        for (&(host, packet), answer) in questions.iter().zip(answers) {
            self.real_steps += answer.len() as u64;
            let mut effects: Vec<Effect> = Vec::new();
            for taken in answer {
                let effect = self.number_effect(host, taken);
                let does_the_same =
                    |other: &Effect| (other.host, &other.sent, other.cost) == (effect.host, &effect.sent, effect.cost);
                let does_nothing = effect.host == host && effect.sent.is_empty();
                if effect.violation.is_some() || !(does_nothing || effects.iter().any(does_the_same)) {
                    self.heap_bytes += size_of::<Effect>() + size_of_val(&effect.sent[..]);
                    effects.push(effect);
                }
            }
            let positions = self.effects.len() as u32..(self.effects.len() + effects.len()) as u32;
            self.effects.extend(effects);
            match packet {
                Some(packet) => drop(self.arrivals.insert((host, packet), positions)),
                None => self.own_steps[host as usize] = Some(positions),
            }
        }
    }

    fn answer(&self, (host, packet): Question) -> Vec<Taken> {
        let actions = packet.map_or_else(|| self.own_actions(&self.host(host)), |it| vec![Action::Receive(it)]);
        let steps = actions.into_iter().flat_map(|action| {
            let can_be_late = !matches!(
                action,
                Action::Restart | Action::Wipe | Action::PutBack | Action::Thaw | Action::Transfer(_)
            );
            let in_time = (action != Action::Wait).then_some(false);
            let late = (can_be_late && self.has_deadlines).then_some(true);
            in_time.into_iter().chain(late).map(move |is_late| Step { action, is_late })
        });
        steps.filter_map(|step| self.take_within_bounds(host, step)).collect()
    }

    /// Returns what can happen to a node without a message.
    fn own_actions(&self, host: &Host) -> Vec<Action> {
        let view = host.view();
        let mut actions = vec![Action::Timer, Action::Wait, Action::Restart];
        let may_be_wiped = self.surroundings.old_disk.is_none_or(|old| old.node == view.id);
        let loss = if host.has_copy() { Action::PutBack } else { Action::Wipe };
        actions.extend(may_be_wiped.then_some(loss));
        actions.extend(host.can_thaw().then_some(Action::Thaw));
        actions.extend(host.is_writing().then_some(Action::Flush));
        if view.role == Role::Leader {
            // So no two commands are equal.
            actions.push(Action::Propose(view.term.0 << 16 | view.last_index().0));
            for node in (0..self.first.len()).map(id_at) {
                let is_voter = view.configuration.goal(node) == Standing::Voter;
                actions.push(Action::Change(node, if is_voter { Standing::Outside } else { Standing::Voter }));
                actions.extend((node != view.id).then_some(Action::Transfer(node)));
            }
        }
        actions.retain(|action| Budget::of(&self.bounds).pay(action.cost()).is_some());
        actions
    }

    /// Takes a step, unless it leads beyond the bounds or is a request that the node does not accept.
    fn take_within_bounds(&self, host: u32, step: Step) -> Option<Taken> {
        let (after, done) = self.take(host, step);
        let view = after.view();
        let is_request = matches!(step.action, Action::Propose(_) | Action::Transfer(_) | Action::Change(..));
        if view.term > self.highest.0 || view.last_index() > self.highest.1 || (is_request && !done.has_accepted) {
            return None;
        }
        // For an edit, that is no harm. A node that is down is one to which nothing happens.
        if done.stays_down && !self.surroundings.edits.is_empty() {
            return None;
        }
        let mut images = vec![(after.encode(), after.summary())];
        if !self.hosts.contains(&images[0].0) {
            // The renamed node is what the renamed step makes of the renamed node before it.
            for renaming in 1..self.renamings.count() {
                let action = step.action.renamed(|id| self.renamings.id(renaming, id));
                let (image, _) = self.take(self.image(host, renaming), Step { action, ..step });
                images.push((image.encode(), image.summary()));
            }
        }
        Some(Taken { step, images, done })
    }

    fn take(&self, host: u32, step: Step) -> (Host, Done) {
        let content = match step.action {
            Action::Receive(packet) => Some(self.content(packet)),
            _ => None,
        };
        let mut host = self.host(host);
        let done = host.take(step, content, &self.surroundings);
        (host, done)
    }

    fn number_effect(&mut self, before: u32, Taken { step, images, done }: Taken) -> Effect {
        let host = self.number_host(images);
        let is_question = |(_, (message, _)): &(_, Content)| matches!(message, Message::InstallSnapshot(part) if part.data.is_empty());
        let cost = step.action.cost().or(done.sent.iter().any(is_question).then_some(Cost::Question));
        let from = self.summary(host).id();
        let mut sent = SmallVec::new();
        for (to, content) in done.sent {
            // The simulator numbers the messages of each link, so the others need no place.
            if self.first.get(usize::from(to.0).wrapping_sub(1)).is_some_and(|host| *host != NONE) {
                sent.push(Packet::new(self.number_content(content), from, to));
            }
        }
        Effect {
            step,
            host,
            sent,
            cost,
            flushes: done.flushes,
            began_to_ask: done.began_to_ask,
            changes_summary: self.summary_of[host as usize] != self.summary_of[before as usize],
            milestones: done.milestones[..].into(),
            violation: done.violation.map(Box::new),
        }
    }

    /// Returns the number of a node. If it is new, its images get numbers too.
    fn number_host(&mut self, images: Vec<(Box<[u8]>, Summary)>) -> u32 {
        if let Some(known) = self.hosts.get_index_of(&images[0].0) {
            return known as u32;
        }
        let (mut numbers, mut new) = (Vec::new(), Vec::new());
        for (renaming, (bytes, summary)) in images.into_iter().enumerate() {
            let length = bytes.len();
            let (number, is_new) = self.hosts.insert_full(bytes);
            numbers.push(number as u32);
            if is_new {
                new.push(renaming);
                let summary_bytes = summary.bytes();
                let (position, is_new) = self.summaries.insert_full(summary);
                self.summary_of.push(position as u32);
                self.heap_bytes += length + if is_new { summary_bytes } else { 0 };
            }
        }
        for first in new {
            let images = (0..numbers.len()).map(|second| numbers[self.renamings.both(first, second)]);
            let images = Vec::from_iter(images);
            self.host_keys.push(&images);
            self.images.extend(images);
            self.kinds.push(numbers[0]);
            self.own_steps.push(None);
        }
        numbers[0]
    }

    fn add_packet_keys(&mut self, content: u32) {
        let ids = (0..self.first.len()).map(id_at);
        for packet in (ids.clone()).flat_map(|from| ids.clone().map(move |to| Packet::new(content, from, to))) {
            let image = |renaming| packet.renamed(|id| self.renamings.id(renaming, id)).0;
            let images: Vec<u32> = (0..self.renamings.count()).map(image).collect();
            self.packet_keys.push(&images);
        }
    }

    fn number_content(&mut self, (mut message, disk): Content) -> u32 {
        let bytes = postcard::to_vec(&(&message, disk)).expect("a message can be encoded");
        let length = bytes.len();
        let (number, is_new) = self.contents.insert_full(bytes.into());
        if is_new {
            self.heap_bytes += length;
            self.outdated.push(None);
            self.add_packet_keys(number as u32);
            let asker = if matches!(message, Message::PreVote(_)) { Asker::Sender } else { Asker::Receiver };
            if let Some(asked_at) = asked_at(&mut message) {
                *asked_at = Instant(0);
                self.outdated[number] = Some((asker, self.number_content((message, disk))));
            }
        }
        number as u32
    }
}
