//! Turns a journal and the reports of the nodes into the story, for every kind of run.
//!
//! The teller goes through the instants of the run in their order, however late a report arrives. At each, it takes the entries of the
//! journal, then the reports by the numbers of their nodes, and then adds the sentences that have come true. So the story depends only on the
//! run: the live page, a file and a link tell the same.

mod nodes;

use std::collections::VecDeque;

use node::protocol::{NodeEvent, Report};
use raft_core::{Duration, Edits, Event, Instant, NodeId, Options};
use trace::ClientEvent;

use crate::client_talks::Exchange;
use crate::cluster::Cluster;
use crate::episodes::{Claim, Episode, Recall, Story};
use crate::journal::{Author, Entry, Journal, JournalAction, Record, Setup, ToldAct};
use crate::lanes::Lanes;

/// While the story waits for something, it is also updated at each multiple of this time, in microseconds.
const TICK_US: u64 = 10_000;

/// What a teller learns from a node.
#[derive(Clone, Debug)]
pub enum NodeNews {
    /// The first report of a boot. It has the whole state.
    Began(Box<Report>),
    /// The whole state with which a branch or a link goes on.
    Continued(Box<Report>),
    /// A further report.
    Report(Box<Report>),
    /// The boot has ended.
    Ended,
}

/// Tells one run. Give it entries and news in any order, and call [`Teller::tell_before`] for an instant before which none is missing.
#[derive(Debug, Default)]
pub struct Teller {
    /// The story so far.
    pub story: Story,
    /// The lanes so far.
    pub lanes: Lanes,
    /// The nodes at the last instant that was told. Those that are down know of no commits, as in a link.
    cluster: Cluster,
    setup: Setup,
    /// The last instant that was told.
    now: Instant,
    /// What is not told yet.
    entries: Journal,
    news: VecDeque<(Instant, NodeId, NodeNews)>,
    /// The nodes whose news do not count until they are started again: see [`Record::Silent`]. That includes a
    /// node that has ended while it booted.
    silent: Vec<NodeId>,
    /// The edits that the nodes do not follow yet, with their first instant.
    edits: Option<(Instant, Edits)>,
}

impl Teller {
    /// Starts at an instant, with nodes that are numbered from 1 to `count` and are down.
    pub fn new(at: Instant, count: u8) -> Teller {
        Teller { cluster: Cluster::new((1..=count).map(NodeId)), now: at, ..Teller::default() }
    }

    /// Notes the edits that the nodes follow from an instant on. No journal has them.
    pub fn set_edits(&mut self, since: Instant, edits: &Edits) {
        self.edits = Some((since, edits.clone()));
        self.follow_edits();
    }

    fn follow_edits(&mut self) {
        if let Some((_, edits)) = self.edits.take_if(|(since, _)| *since <= self.now) {
            self.cluster.set_edits(&edits);
        }
    }

    /// Takes over what lasts from before its first instant. Call this after [`Teller::introduce`].
    pub fn continue_after(&mut self, earlier: &Journal, recall: &Recall) {
        for (_, record) in earlier.between(self.now, self.now).entries() {
            match record {
                Record::Action(action) if action.call().is_some() => self.story.calls.add(action),
                Record::Action(action) => {
                    for act in &action.acts {
                        if !matches!(act, ToldAct::Start(id) if self.is_up(*id)) {
                            self.carry_out(act);
                        }
                    }
                }
                record => self.take(record),
            }
        }
        self.story.remember(recall, self.now, &self.cluster);
    }

    /// Notes an entry of the journal.
    pub fn add(&mut self, at: Instant, record: Record) {
        self.story.awaits_action |= begins_episode(&record);
        self.entries.add(at.max(self.now), record);
    }

    /// Notes news from a node.
    pub fn hear(&mut self, at: Instant, node: NodeId, news: NodeNews) {
        let at = at.max(self.now);
        if matches!(news, NodeNews::Began(_)) {
            // The clock of the last boot can have been ahead. What that did later is no news about this one.
            self.news.retain(|(then, other, _)| *other != node || *then <= at);
        }
        let position = self.news.partition_point(|(then, other, _)| (*then, *other) <= (at, node));
        self.news.insert(position, (at, node, news));
    }

    /// Returns the next instant that may add a sentence. It can be told when all nodes have got beyond it.
    pub fn awaited(&self) -> Option<Instant> {
        if self.story.is_watching() {
            return self.next_instant();
        }
        let wins = |(_, event): &(Instant, NodeEvent)| matches!(event, NodeEvent::Raft(Event::BecameLeader { .. }));
        let won = self
            .news
            .iter()
            .find(|(.., news)| matches!(news, NodeNews::Report(report) if report.events.iter().any(wins)));
        self.entries.entries().first().map(|(at, _)| *at).or(won.map(|(at, ..)| *at))
    }

    /// Adds what the checkers have found up to the last instant that was told. Reports whether the story has changed.
    pub fn tell_findings(&mut self, findings: &[(Instant, page_protocol::Finding)]) -> bool {
        let (episodes, until) = self.story.told_so_far(self.now);
        crate::harm::tell_new(episodes, findings, until)
    }

    fn next_instant(&self) -> Option<Instant> {
        let tick = Instant((self.now.0 / TICK_US + 1).saturating_mul(TICK_US));
        let firsts = [
            self.entries.entries().first().map(|(at, _)| *at),
            self.news.front().map(|(at, ..)| *at),
            self.story.is_watching().then_some(tick),
        ];
        firsts.into_iter().flatten().min()
    }

    /// Tells all instants before this one. Reports whether the story has changed.
    pub fn tell_before(&mut self, end: Instant) -> bool {
        while let Some(at) = self.next_instant().filter(|at| *at < end) {
            self.now = at;
            self.follow_edits();
            if self.silent.iter().any(|id| self.is_up(*id)) {
                self.cluster.flights.unheard_until = at;
            }
            let mut entries = self.entries.take_until(at);
            if let Some(position) = entries.iter().position(|(_, record)| *record == Record::Rollback) {
                self.tell_before_rollback(entries.drain(..position).as_slice());
            }
            let mut is_due = !entries.is_empty() || at.0.is_multiple_of(TICK_US);
            entries.iter().for_each(|(_, record)| self.take(record));
            while let Some((_, node, news)) = self.news.pop_front_if(|(then, ..)| *then == at) {
                is_due |= self.take_news(node, news);
            }
            if is_due {
                self.story.update(at, &self.cluster);
            }
        }
        self.story.awaits_action = self.entries.entries().iter().any(|(_, record)| begins_episode(record));
        std::mem::take(&mut self.story.has_changed)
    }

    /// Tells the part of the present instant that comes before a rollback: these entries, and the news of the boots that it ends.
    fn tell_before_rollback(&mut self, entries: &[Entry]) {
        let mut is_due = self.now.0.is_multiple_of(TICK_US);
        for (_, record) in entries.iter().filter(|(_, record)| !is_crash_by_page(record)) {
            self.take(record);
            is_due = true;
        }
        let count = self.news.partition_point(|(at, ..)| *at == self.now);
        let (mut resumed, mut earlier) = (Vec::new(), Vec::new());
        let later = self.news.split_off(count);
        let present = Vec::from(std::mem::take(&mut self.news));
        for (position, (at, node, news)) in present.iter().enumerate() {
            let begins_later =
                |(_, other, news): &(Instant, NodeId, NodeNews)| other == node && matches!(news, NodeNews::Began(_));
            if matches!(news, NodeNews::Began(_)) && !present[position + 1..].iter().any(begins_later) {
                resumed.push(*node);
            }
            if resumed.contains(node) {
                self.news.push_back((*at, *node, news.clone()));
            } else if !matches!(news, NodeNews::Ended) {
                earlier.push((*node, news.clone()));
            }
        }
        self.news.extend(later);
        for (node, news) in earlier {
            is_due |= self.take_news(node, news);
        }
        if is_due {
            self.story.update(self.now, &self.cluster);
        }
    }

    /// Drops everything after an instant, because the cluster was rolled back to it. The journal must lead to this instant.
    pub fn roll_back(&mut self, at: Instant, journal: &Journal) {
        self.tell_before(at);
        if self.now < at {
            self.entries.roll_back(at);
            self.news.retain(|(then, ..)| *then <= at);
        } else {
            self.continue_at(at);
            self.story.rewind(at, journal);
        }
        self.lanes.roll_back(at);
    }

    /// Takes over the episodes and the lanes of a run that has left this one. Call [`Teller::roll_back`] next, with the instant `at`.
    pub fn take_over(&mut self, fork: Instant, at: Instant, episodes: Vec<Episode>, lanes: Lanes) {
        self.tell_before(fork + Duration(1));
        self.continue_at(at);
        self.story.take_over(fork, episodes);
        self.lanes = self.lanes.continued(fork, lanes);
    }

    fn continue_at(&mut self, at: Instant) {
        self.cluster.flights.unheard_until = self.cluster.flights.unheard_until.min(at);
        self.now = at;
        self.entries = Journal::default();
        self.news.clear();
    }

    /// Ends the story with its run, and with a [`Claim::Violated`] if there is one. Returns the episodes and the lanes.
    pub fn finish(self, at: Instant, violation: Option<Claim>) -> (Vec<Episode>, Lanes) {
        (self.story.into_episodes(at, violation, &self.cluster), self.lanes)
    }

    /// Ends in the middle of a run, and drops what the episodes tell after `at`. An open episode gets no ending.
    pub fn interrupt(mut self, at: Instant) -> (Vec<Episode>, Lanes) {
        if !self.story.is_open() {
            self.story.close(self.now, &self.cluster);
        }
        self.story.roll_back(at);
        (self.story.episodes().to_vec(), self.lanes)
    }

    fn take(&mut self, record: &Record) {
        if record.ends_history() {
            if *record == Record::Rollback {
                self.story.note_rollback(self.now, &self.cluster);
            } else {
                self.story.note_recovery(self.now, &self.cluster);
            }
            // The journal goes on with the cuts that hold in the new history.
            for id in self.cluster.members() {
                self.wipe(id);
                self.cluster.set(id, |node| node.cut.clear());
            }
            self.cluster.forget_configuration();
            // The last reports of this instant get lost.
            self.cluster.flights.unheard_until = self.now + Duration(1);
        }
        match record {
            Record::Action(action) => {
                if begins_episode(record) && self.concerns_members(action) {
                    self.story.begin(self.now, action, &self.cluster);
                }
                action.acts.iter().for_each(|act| self.carry_out(act));
            }
            Record::Begun(id, client, operation) => self.story.calls.begin(*id, *client, operation, self.now),
            Record::Client(client, event) => self.follow_client(*client, event),
            Record::Load(count, failed) => self.story.count_load(*count as usize, *failed as usize),
            Record::Setup(setup) => {
                (self.setup, self.story.timing) = (*setup, setup.timing);
                setup.node_count.into_iter().for_each(|count| self.cluster.set_node_count(count.into()));
                self.cluster.set_rules(setup.rules);
                self.cluster.options = Options::of(setup.features);
                self.cluster.members().into_iter().for_each(|id| self.set_storage(id));
            }
            Record::Silent(node) => self.silent.push(*node),
            Record::Place(_) | Record::Queue(_) | Record::Rollback => {}
        }
        self.story.queue = record.queue().or(self.story.queue);
    }

    /// Reports whether an action is worth an episode. A script starts a node before it joins, and that belongs to the change.
    #[deny(clippy::wildcard_enum_match_arm)]
    fn concerns_members(&self, action: &JournalAction) -> bool {
        let is_member = |id| self.cluster.node(id).is_some_and(|node| node.is_member());
        action.acts.iter().any(|act| match *act {
            ToldAct::Start(id) => is_member(id),
            _ if action.author == Author::Person => true,
            ToldAct::Crash(id) => is_member(id) && self.cluster.node(id).is_some_and(|node| node.runs()),
            ToldAct::Wipe(id) => is_member(id),
            ToldAct::Link { from, to, cut } => is_member(from) && is_member(to) && cut != self.cluster.is_cut(from, to),
            ToldAct::Message(..) | ToldAct::GiveUp | ToldAct::Set(_) => false,
            ToldAct::SetPaused(..)
            | ToldAct::Call(_)
            | ToldAct::Admin(_)
            | ToldAct::CancelChange
            | ToldAct::FireTimer(_)
            | ToldAct::Recover => true,
        })
    }

    fn follow_client(&mut self, client: u16, event: &ClientEvent) {
        if let Some(call) = self.story.calls.follow(client, event, self.now)
            && let (Some(node), Some((_, result))) = (call.beside, call.result)
        {
            self.lanes.talks.add(self.now, node, Exchange::Ending(result.ok()));
        }
    }
}

/// Reports whether the page ends a Worker by itself, as it does for a rollback.
fn is_crash_by_page(record: &Record) -> bool {
    matches!(record, Record::Action(action) if action.author == Author::Page && matches!(action.acts[0], ToldAct::Crash(_)))
}

fn begins_episode(record: &Record) -> bool {
    matches!(record, Record::Action(action) if !matches!(action.author, Author::Page | Author::Load))
}
